// A shell in a container. It is a document of its own in a frame of the page, so the terminal is loaded only when it
// is needed. The frame names the container: no address does, so no link can open a shell.
import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { openSocket } from "./api.ts";
import { Channel, endingOf, frame } from "./model/channels.ts";

const command = ["sh", "-c", "export TERM=xterm-256color; command -v bash >/dev/null && exec bash || exec sh"];

function connect(terminal: Terminal, path: string, container: string): void {
  const params = new URLSearchParams({ container, stdin: "true", stdout: "true", tty: "true" });
  for (const word of command) params.append("command", word);
  const socket = openSocket(`${path}?${params}`, "v4.channel.k8s.io");
  const send = (channel: number, text: string): void => {
    if (socket.readyState === WebSocket.OPEN) socket.send(frame(channel, text));
  };
  const tellSize = (): void => send(Channel.size, JSON.stringify({ Width: terminal.cols, Height: terminal.rows }));
  // Browsers do not tell why a WebSocket was refused.
  let ending = "No shell could be opened: the container is not running, or its node is unreachable.";
  socket.onopen = () => {
    ending = "The connection has ended.";
    tellSize();
  };
  socket.onmessage = ({ data }: MessageEvent<ArrayBuffer>) => {
    const bytes = new Uint8Array(data);
    if (bytes[0] !== Channel.status) terminal.write(bytes.subarray(1));
    else if (bytes.length > 1) ending = endingOf(new TextDecoder().decode(bytes.subarray(1)));
  };
  socket.onclose = () => {
    terminal.options.disableStdin = true;
    terminal.write(`\r\n\x1b[33m${ending}\x1b[0m\r\n`);
  };
  terminal.onData((text) => send(Channel.input, text));
  terminal.onResize(tellSize);
}

const place = document.getElementById("terminal");
const path = window.frameElement?.getAttribute("data-path");
if (place && path) {
  const terminal = new Terminal({
    fontFamily: 'ui-monospace, "DejaVu Sans Mono", monospace',
    fontSize: 13,
    scrollback: 5000,
    theme: { background: "#12171b", foreground: "#e3e8eb" },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(place);
  fit.fit();
  new ResizeObserver(() => fit.fit()).observe(place);
  connect(terminal, path, window.frameElement?.getAttribute("data-container") ?? "");
  terminal.focus();
}
