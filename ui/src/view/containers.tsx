// What only a pod that is there now has: logs, and a shell.
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { ask, askStream } from "../api.ts";
import { useLoaded } from "../data.ts";
import { addText, mostLines, showLines } from "../model/lines.ts";
import { Choice } from "./choice.tsx";
import { Problem } from "./problem.tsx";

interface Pod {
  metadata: { annotations?: Record<string, string> };
  spec: Partial<Record<"containers" | "initContainers" | "ephemeralContainers", { name: string }[]>>;
}

/** The names of a pod's containers; first the one that kubectl would take. */
async function loadContainers(path: string, signal: AbortSignal): Promise<string[]> {
  const { metadata, spec } = await ask<Pod>(path, { signal });
  const names = [spec.containers, spec.initContainers, spec.ephemeralContainers].flatMap((list) => list ?? []);
  const usual = metadata.annotations?.["kubectl.kubernetes.io/default-container"];
  return names.map((c) => c.name).sort((a, b) => Number(b === usual) - Number(a === usual));
}

/** `container` is undefined until it is known, and "" if the pod cannot be read: the cluster chooses then. */
function useContainer(path: string): { container: string | undefined; choice: ComponentChildren } {
  const { value: names, error } = useLoaded(path, (signal) => loadContainers(path, signal));
  const [chosen, choose] = useState<string>();
  const container = chosen ?? names?.[0] ?? (error ? "" : undefined);
  const options = names?.map((name): [string, string] => [name, name]) ?? [];
  return {
    container,
    choice: options.length > 1 && <Choice name="Container" options={options} value={container} choose={choose} />,
  };
}

interface Log {
  lines: string[];
  state: "opening" | "following" | "ended";
  error?: unknown;
}

const firstLines = 1000;
const drawMs = 200; // a busy container does not keep the page busy

function useLog(path: string, container: string | undefined, previous: boolean, round: number): Log {
  const [log, setLog] = useState<Log>({ lines: [], state: "opening" });
  // biome-ignore lint/correctness/useExhaustiveDependencies: each round reads it again
  useEffect(() => {
    if (container === undefined) return;
    const stop = new AbortController();
    let latest: Log = { lines: [], state: "opening" };
    const timer = setInterval(() => setLog(latest), drawMs);
    const params = { container, previous: String(previous), follow: String(!previous), tailLines: firstLines };
    const end = (error?: unknown): void => {
      latest = { ...latest, state: "ended", error };
    };
    askStream(`${path}/log`, { params, accept: "*/*", signal: stop.signal }, (text) => {
      latest = { lines: addText(latest.lines, text), state: "following" };
    }).then(end, end);
    return () => {
      stop.abort();
      clearInterval(timer);
    };
  }, [path, container, previous, round]);
  return log;
}

export function Logs({ path }: { path: string }) {
  const { container, choice } = useContainer(path);
  const [previous, setPrevious] = useState(false);
  const [round, setRound] = useState(0);
  const [part, setPart] = useState("");
  const { lines, state, error } = useLog(path, container, previous, round);
  const text = useMemo(() => showLines(lines, part), [lines, part]);
  const pre = useRef<HTMLPreElement>(null);
  const atEnd = useRef(true); // who has scrolled back is left there
  // biome-ignore lint/correctness/useExhaustiveDependencies: with each new line
  useLayoutEffect(() => {
    if (pre.current && atEnd.current) pre.current.scrollTop = pre.current.scrollHeight;
  }, [text]);
  const scrolled = ({ scrollTop, clientHeight, scrollHeight }: Element): void => {
    atEnd.current = scrollTop + clientHeight >= scrollHeight - 8;
  };
  return (
    <>
      <div class="bar">
        {choice}
        <input
          type="search"
          aria-label="Only lines with"
          placeholder="Only lines with…"
          onInput={(event) => setPart(event.currentTarget.value)}
        />
        <label>
          <input type="checkbox" checked={previous} onChange={() => setPrevious(!previous)} /> before the last restart
        </label>
      </div>
      {error !== undefined && <Problem error={error} what="The log cannot be read" />}
      {(text || !error) && (
        <pre class="log" ref={pre} onScroll={(event) => scrolled(event.currentTarget)}>
          {text}
        </pre>
      )}
      <p class="quiet">
        {state !== "ended" &&
          `Streaming, starting with the last ${firstLines} lines. At most ${mostLines} lines are shown.`}
        {state === "ended" && !error && "The log ends here. "}
        {state === "ended" && (
          <button type="button" class="link" onClick={() => setRound(round + 1)}>
            Read again
          </button>
        )}
      </p>
    </>
  );
}

/** The frame reads from its element where to go: see shell.ts. */
export function Shell({ path }: { path: string }) {
  const { container, choice } = useContainer(path);
  const [round, setRound] = useState(0);
  return (
    <>
      <div class="bar">
        {choice}
        <button type="button" class="link" onClick={() => setRound(round + 1)}>
          New shell
        </button>
      </div>
      {container !== undefined && (
        <iframe
          key={`${container}/${round}`}
          title="Shell"
          src="shell.html"
          data-path={`${path}/exec`}
          data-container={container}
        />
      )}
    </>
  );
}
