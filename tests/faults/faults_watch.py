"""Very many watchers, and one that never reads."""
import collections
import concurrent.futures
import functools
import re
import selectors
import socket
import ssl
import threading
import time

from cluster import config_map, eventually
from registry import fault
from load import PATHS
from watchers import WATCH_TYPE, log_events

CONFIG_MAPS = PATHS["configmaps"]
ALL_NAMESPACES = "/api/v1/configmaps"
OTHER_NAMESPACE = "/api/v1/namespaces/kube-public/configmaps"
WATCHERS = 1000
CHANGES = 50
LARGE, LARGE_BYTES = 40, 200_000  # more than the kernels buffer for a connection
EVENT = re.compile(rb'"type":"([A-Z]+)".*?"resourceVersion":"(\d+)"')
GROWTH_MAX_MIB = 96
RECORDS_A_TURN = 16  # of TLS, each up to 16 KiB


@functools.cache
def revision_and_type(line):
    found = EVENT.search(line)
    return (int(found[2]), found[1].decode()) if found else (0, line.decode())


class RawWatcher:
    """A socket, and the revisions and types of the events received. It has to cost little: one thread reads from
    all of them, and a master disconnects those that wait 30 s for their turn."""

    def __init__(self, cluster, master, path, revision, receive_buffer=None):
        raw = socket.socket()
        if receive_buffer:
            raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
        raw.settimeout(60)
        raw.connect((cluster.network.address(f"m{master}"), cluster.port + master - 1))
        self.socket = cluster.tls().wrap_socket(raw)
        self.port = self.socket.getsockname()[1]
        self.socket.sendall(f"GET {path}?watch=1&resourceVersion={revision} HTTP/1.1\r\n"
                            "Host: x\r\n\r\n".encode())
        self.seen, self.ended = [], False
        self.buffer, self.line, self.has_headers = b"", b"", False

    def receive(self):
        """Reads a limited amount, so that a watcher that is far behind does not keep the others waiting."""
        records = []
        try:
            while len(records) < RECORDS_A_TURN and not self.ended:
                records.append(self.socket.recv(65536))
                self.ended = not records[-1]
        except (ssl.SSLWantReadError, TimeoutError):
            pass
        except OSError:
            self.ended = True
        self.buffer += b"".join(records)
        self.parse()

    def parse(self):
        """One event is one line; a chunk may end anywhere in it."""
        if not self.has_headers:
            head, self.has_headers, rest = self.buffer.partition(b"\r\n\r\n")
            self.buffer = rest if self.has_headers else head
        data, at, chunks = self.buffer, 0, [self.line]
        while self.has_headers and (end := data.find(b"\r\n", at)) >= 0:
            chunk_end = end + 2 + int(data[at:end], 16)
            if len(data) < chunk_end + 2:
                break
            chunks.append(data[end + 2:chunk_end])
            at = chunk_end + 2
        *lines, self.line = b"".join(chunks).split(b"\n")
        self.buffer = data[at:]
        self.seen += map(revision_and_type, lines)


class Collector(threading.Thread):
    """Reads from all watchers that are added, until each has seen the revision `last`, which is set at the end."""

    def __init__(self):
        super().__init__(daemon=True)
        self.added, self.reading, self.last = collections.deque(), set(), None
        self.selector = selectors.DefaultSelector()
        self.start()

    def add(self, watcher):
        watcher.socket.setblocking(False)
        self.added.append(watcher)
        return watcher

    def run(self):
        while not self.last or self.reading or self.added:
            while self.added:
                watcher = self.added.popleft()
                self.reading.add(watcher)
                self.selector.register(watcher.socket, selectors.EVENT_READ, watcher)
            for key, _ in self.selector.select(0.05):
                key.data.receive()
                if key.data.ended:
                    self.selector.unregister(key.fileobj)
            if self.last:
                self.reading = {w for w in self.reading
                                if not w.ended and (not w.seen or w.seen[-1][0] < self.last)}


def resident_mib(pid):
    with open(f"/proc/{pid}/status") as f:
        return next(int(line.split()[1]) for line in f if line.startswith("VmRSS")) / 1024


def connections(pid, port):
    """The sockets (inodes) on a process's host that are connected to a client's port. Inodes, because another
    connection may use the same port later."""
    with open(f"/proc/{pid}/net/tcp") as f:
        rows = [line.split() for line in f.readlines()[1:]]
    return {r[9] for r in rows if int(r[2].rpartition(":")[2], 16) == port and r[3] == "01"}


def create(cluster, path, name, text):
    status, made = cluster.call_with_retry("POST", path, config_map(name, text=text), timeout=10)
    if status == 409:  # an earlier attempt was carried out, but its answer was lost
        made = eventually(lambda: cluster.get(f"{path}/{name}"))
    return int(made["metadata"]["resourceVersion"])


def change_config_maps(cluster):
    """Creates and deletes config maps. Returns the revision of the last change."""
    for k in range(CHANGES):
        create(cluster, CONFIG_MAPS, f"many-{k}", "x" * 2000)
    for k in range(CHANGES):
        assert cluster.call_with_retry("DELETE", f"{CONFIG_MAPS}/many-{k}", timeout=10)[0] in (200, 404)
    return create(cluster, CONFIG_MAPS, "last", "x")


def first_difference(watcher, expected):
    at = next((k for k, (a, b) in enumerate(zip(watcher.seen, expected)) if a != b), len(watcher.seen))
    return f"after {at} events {watcher.seen[at:at + 3]}, but the log has {expected[at:at + 3]}; ended: {watcher.ended}"


def check_seen(run, watchers, start, last):
    expected = [(e["revision"], WATCH_TYPE.get(e["event"], "MODIFIED"))
                for e in log_events(run.cluster, "--kind", "cm", "--namespace", "default",
                                    "--since", start + 1)]
    expected = [e for e in expected if e[0] <= last]
    wrong = [w for w in watchers if [e for e in w.seen if e[0] <= last] != expected]
    assert not wrong, f"{len(wrong)} watchers saw wrong events: {first_difference(wrong[0], expected)}"
    run.note(f"{len(watchers)} saw {len(expected)} events each")


@fault("watchers", f"{WATCHERS} watchers, and one that never reads",
       load={"writers": 1, "readers": 0, "scalers": 0, "pause": 0.03})
def many_watchers(run):
    cluster = run.cluster
    before = {name: resident_mib(cluster.pids()[name]) for name in cluster.names()}
    start = int(cluster.get(CONFIG_MAPS)["metadata"]["resourceVersion"])
    run.begin_fault()
    stalled = RawWatcher(cluster, 1, ALL_NAMESPACES, start, receive_buffer=4096)
    its_sockets = connections(cluster.pids()["m1"], stalled.port)
    assert its_sockets
    for k in range(LARGE):
        create(cluster, OTHER_NAMESPACE, f"large-{k}", "x" * LARGE_BYTES)
    collector = Collector()
    # Several at a time: the longer it takes, the more events of the load there are for all of them.
    with concurrent.futures.ThreadPoolExecutor(30) as pool:
        watchers = list(pool.map(
            lambda k: collector.add(RawWatcher(cluster, k % cluster.masters + 1, CONFIG_MAPS, start)), range(WATCHERS)))
    collector.last = change_config_maps(cluster)
    collector.join(90)
    check_seen(run, watchers, start, collector.last)
    grown = max(resident_mib(cluster.pids()[name]) - before[name] for name in cluster.names())
    run.note(f"masters grew by at most {grown:.0f} MiB")
    assert grown < GROWTH_MAX_MIB, "memory for slow watchers is not bounded"
    eventually(lambda: not its_sockets & connections(cluster.pids()["m1"], stalled.port))
    run.note(f"the one that never reads was disconnected after {time.monotonic() - run.fault_began:.0f} s")
    for w in (*watchers, stalled):
        w.socket.close()
