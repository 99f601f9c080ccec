#!/usr/bin/env python3
"""What the watches of one client cost a master, over HTTP/2 and over HTTP/1.1: bench/watch_connections.py [WATCHES]

Starts a cluster of one master for each protocol. Prints the connections, the master's memory
for a watch, and its CPU time for each event that a watch gets."""
import contextlib
import http.client
import os
import pathlib
import select
import socket
import ssl
import subprocess
import sys
import tempfile
from collections.abc import Iterator

LOGSHIP = os.environ.get("LOGSHIP", str(pathlib.Path(__file__).parent.parent / "build/logship"))
PORT, EVENTS = 27443, 500
PATH = "/api/v1/namespaces/default/configmaps"
WATCH = PATH + "?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan"
STREAMS = 250  # of one connection
DATA, HEADERS, SETTINGS, WINDOW_UPDATE = 0, 1, 4, 8  # frames of HTTP/2


class Master:
    def __init__(self, folder: pathlib.Path, program: str) -> None:
        self.folder = folder
        subprocess.run([program, "up", "--dir", folder, "--masters", "1", "--nodes", "0", "--runtime", "sim",
                        "--api-port", str(PORT), "--detach"], check=True, stdout=subprocess.DEVNULL)
        self.token = (folder / "tokens.csv").read_text().split(",")[0]
        self.pid = int((folder / "pids").read_text().split()[1])
        self.tls = ssl.create_default_context(cafile=str(folder / "pki/ca.crt"))
        self.connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=self.tls)

    def cpu_s(self) -> float:
        fields = pathlib.Path(f"/proc/{self.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def memory_kib(self) -> int:
        status = pathlib.Path(f"/proc/{self.pid}/status").read_text()
        return int(status.split("VmRSS:")[1].split()[0])

    def create(self, name: str) -> None:
        self.post(PATH, f'{{"metadata":{{"name":"{name}"}}}}')

    def post(self, path: str, body: str) -> None:
        self.connection.request("POST", path, body,
                                {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
        answer = self.connection.getresponse()
        answer.read()
        assert answer.status == 201, answer.status


@contextlib.contextmanager
def started_master(program: str) -> Iterator[Master]:
    with tempfile.TemporaryDirectory() as folder:
        try:
            yield Master(pathlib.Path(folder), program)
        finally:
            subprocess.run([program, "down", "--dir", folder], check=True, stdout=subprocess.DEVNULL)


def connections() -> int:
    command = ["ss", "-tnH", "state", "established", f"sport = :{PORT}"]
    sockets = subprocess.run(command, check=True, capture_output=True)
    return len(sockets.stdout.splitlines())


def connect(master: Master, protocol: str) -> ssl.SSLSocket:
    master.tls.set_alpn_protocols([protocol])
    return master.tls.wrap_socket(socket.create_connection(("127.0.0.1", PORT)), server_hostname="127.0.0.1")


def frame(kind: int, flags: int, stream: int, body: bytes) -> bytes:
    return len(body).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + body


class Watches:
    """Begins the watches as informers do, and keeps the end of what each has got."""

    def __init__(self, master: Master, protocol: str, count: int) -> None:
        self.http2 = protocol == "h2"
        self.count = count
        self.tails: dict[tuple[int, int], bytes] = {}
        self.unread: dict[ssl.SSLSocket, bytes] = {}
        for first in range(0, count, STREAMS if self.http2 else 1):
            link = connect(master, protocol)
            self.unread[link] = b""
            link.sendall(self.streams(master.token, min(STREAMS, count - first)) if self.http2 else
                         f"GET {WATCH} HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer {master.token}\r\n\r\n".encode())

    @staticmethod
    def streams(token: str, count: int) -> bytes:
        """With windows so large that they need no update. Each text of the head is shorter than 127 bytes."""
        fields = {":method": "GET", ":scheme": "https", ":authority": "h", ":path": WATCH,
                  "authorization": f"Bearer {token}"}
        head = b"".join(bytes([0, len(k)]) + k.encode() + bytes([len(v)]) + v.encode() for k, v in fields.items())
        window = (1 << 30).to_bytes(4, "big")
        return (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"\0\4" + window) +
                frame(WINDOW_UPDATE, 0, 0, window) + b"".join(frame(HEADERS, 5, 2 * i + 1, head) for i in range(count)))

    def keep(self, link: ssl.SSLSocket, stream: int, data: bytes) -> None:
        key = link.fileno(), stream
        self.tails[key] = (self.tails.get(key, b"") + data)[-4000:]

    def read(self, link: ssl.SSLSocket) -> None:
        data = self.unread[link] + link.recv(1 << 16)
        if not self.http2:
            self.keep(link, 0, data)
            return
        while len(data) >= (end := 9 + int.from_bytes(data[:3], "big")):
            if data[3] == DATA:
                self.keep(link, int.from_bytes(data[5:9], "big"), data[9:end])
            data = data[end:]
        self.unread[link] = data

    def wait_for(self, name: str) -> None:
        while sum(f'"{name}"'.encode() in tail for tail in self.tails.values()) < self.count:
            ready = select.select(list(self.unread), [], [], 60)[0]
            assert ready, f"not all watches have seen {name}"
            for link in ready:
                self.read(link)


def measure(protocol: str, watches: int, master: Master) -> None:
    master.create("first")
    before_kib, others, cpu_s = master.memory_kib(), connections(), master.cpu_s()
    client = Watches(master, protocol, watches)
    client.wait_for("first")
    begin_ms = (master.cpu_s() - cpu_s) * 1000
    open_now, kib, cpu_s = connections() - others, master.memory_kib() - before_kib, master.cpu_s()
    for i in range(EVENTS):
        master.create(f"c{i}")
    client.wait_for(f"c{EVENTS - 1}")
    each_us = (master.cpu_s() - cpu_s) / EVENTS / watches * 1e6
    print(f"{protocol}: {watches} watches, {open_now} connections, {kib / watches:.0f} KiB of memory a watch, "
          f"{begin_ms:.0f} ms of CPU time to begin them all, "
          f"{each_us:.1f} us an event and watch", flush=True)


def main() -> None:
    watches = int(sys.argv[1]) if len(sys.argv) > 1 else 100
    for protocol in ("http/1.1", "h2"):
        with started_master(LOGSHIP) as master:
            measure(protocol, watches, master)


if __name__ == "__main__":
    main()
