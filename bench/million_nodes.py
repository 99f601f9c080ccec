#!/usr/bin/env python3
"""How fast three durable masters place as many pods as there are nodes, up to a million of each.

    bench/million_nodes.py [--nodes N] [--pods N] [--deployments] [--dir DIR]     needs build/logship (or LOGSHIP=PATH)

The nodes are Node objects without an agent, like those of KWOK. They send no heartbeats, so the grace period is set to
a day, and their pods are bound but never started. Each pod is created by its own request, unless --deployments is
given. Finally, the leader is killed, unless --no-failover is given. With --dir, the cluster's data is kept, and a later
run adds the missing nodes and its own pods.
"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import selectors
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

LOGSHIP = os.environ.get("LOGSHIP", str(pathlib.Path(__file__).resolve().parent.parent / "build" / "logship"))
MASTERS, CONNECTIONS, REPLICAS, START_S, DAY_MS = ("m1", "m2", "m3"), 200, 1000, 120, 24 * 3600 * 1000
NUMBER = "NUMBER"  # Each request replaces this word in the template with its own number.
RESOURCES = {"cpu": "32", "memory": "256Gi", "pods": "110"}
POD_SPEC = {"containers": [{"name": "main", "image": "app:1",
                            "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}}}]}


class RequestError(Exception):
    pass


class Cluster:
    def __init__(self, directory: str, port: int) -> None:
        self.directory, self.first_port, self.port = pathlib.Path(directory), port, port
        pki = self.directory / "pki"
        self.tls = ssl.create_default_context(cafile=pki / "ca.crt")
        self.tls.load_cert_chain(pki / "admin.crt", pki / "admin.key")
        self.leader = self.wait_for_leader()
        wait_until_idle(self)
        self.connections = [self.connect() for _ in range(CONNECTIONS)]

    def wait_for_leader(self) -> str:
        """Returns the leader's name, and directs new connections to it."""
        deadline = time.monotonic() + START_S
        while time.monotonic() < deadline:
            for k, name in enumerate(MASTERS):
                self.port = self.first_port + k
                with contextlib.suppress(OSError, RequestError), self.connect() as connection:
                    connection.sendall(self.request("GET", "/logship/status"))
                    if json.loads(read_response(connection))["leads"]:
                        return name
            time.sleep(0.1)
        raise RequestError(f"the masters have no leader after {START_S} s; see {self.directory / 'logs'}")

    def connect(self) -> ssl.SSLSocket:
        plain = socket.create_connection(("127.0.0.1", self.port))
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.tls.wrap_socket(plain, server_hostname="127.0.0.1")

    def request(self, method: str, path: str, body: str = "") -> bytes:
        return (f"{method} {path} HTTP/1.1\r\nHost: logship\r\nContent-Type: application/json\r\n"
                f"Content-Length: {len(body)}\r\n\r\n{body}").encode()

    def get(self, path: str) -> str:
        self.connections[0].sendall(self.request("GET", path))
        return read_response(self.connections[0]).decode()

    def metric(self, name: str) -> int:
        return int(re.findall(rf"\n{name} (\d+)", self.get("/metrics"))[0])

    def pids(self) -> dict[str, str]:
        return dict(line.split()[:2] for line in (self.directory / "pids").read_text().splitlines())

    def usage(self) -> list[tuple[float, float]]:
        """Returns the CPU time in seconds and the resident memory in GB of each master."""
        pids = self.pids()
        stats = [pathlib.Path(f"/proc/{pids[name]}/stat").read_text().rpartition(")")[2].split() for name in MASTERS]
        return [((int(stat[11]) + int(stat[12])) / os.sysconf("SC_CLK_TCK"),
                 int(stat[21]) * os.sysconf("SC_PAGE_SIZE") / 1e9) for stat in stats]


def read_response(connection: ssl.SSLSocket) -> bytes:
    data = b""
    while True:
        more = connection.recv(1 << 16)
        if not more:
            raise RequestError("the master closed the connection")
        data += more
        head, complete, body = data.partition(b"\r\n\r\n")
        if complete and len(body) >= int(head.lower().partition(b"content-length:")[2].split()[0]):
            if not head.startswith(b"HTTP/1.1 20"):
                raise RequestError(f"a request failed: {data.decode()}")
            return body


def create_all(c: Cluster, path: str, bodies: Iterator[str]) -> None:
    """Posts the bodies over many connections, each of which has one request in flight."""
    with selectors.DefaultSelector() as waiting:
        for connection, body in zip(c.connections, bodies):
            connection.sendall(c.request("POST", path, body))
            waiting.register(connection, selectors.EVENT_READ, connection)
        while waiting.get_map():
            for key, _ in waiting.select():
                read_response(key.data)
                if body := next(bodies, ""):
                    key.data.sendall(c.request("POST", path, body))
                else:
                    waiting.unregister(key.data)


def numbered(template: Any, numbers: range) -> Iterator[str]:
    text = json.dumps(template, separators=(",", ":"))
    return (text.replace(NUMBER, str(n)) for n in numbers)


def create_nodes(c: Cluster, numbers: range) -> None:
    node = {"metadata": {"name": f"node-{NUMBER}", "labels": {"kubernetes.io/hostname": f"node-{NUMBER}"}},
            "status": {"capacity": RESOURCES, "allocatable": RESOURCES,
                       "conditions": [{"type": "Ready", "status": "True"}]}}
    create_all(c, "/api/v1/nodes", numbered(node, numbers))


def create_pods(c: Cluster, count: int, deployments: bool) -> None:
    name = f"app-{int(time.time())}-{NUMBER}"
    labels = {"app": name}
    deployment = {"metadata": {"name": name},
                  "spec": {"replicas": REPLICAS, "selector": {"matchLabels": labels},
                           "template": {"metadata": {"labels": labels}, "spec": POD_SPEC}}}
    if deployments:
        create_all(c, "/apis/apps/v1/namespaces/default/deployments", numbered(deployment, range(count // REPLICAS)))
    else:
        create_all(c, "/api/v1/namespaces/default/pods",
                   numbered({"metadata": {"name": name}, "spec": POD_SPEC}, range(count)))
    while c.metric(r'scheduler_schedule_attempts_total\{.*result="scheduled"\}') < count:
        time.sleep(0.2 if count <= REPLICAS else 0.5)


def wait_until_idle(c: Cluster) -> None:
    """Masters that start with a large state first index, check and compress it."""
    def cpu_seconds() -> float:
        return sum(cpu for cpu, _ in c.usage())

    for _ in range(START_S):
        before = cpu_seconds()
        time.sleep(1)
        if cpu_seconds() - before < 0.1:
            return


def measure(c: Cluster, count: int, what: str, work: Callable[[], None]) -> None:
    if count <= 0:
        return
    began, before = time.monotonic(), c.usage()
    work()
    seconds, after = time.monotonic() - began, c.usage()
    cpu_s = sum(cpu for cpu, _ in after) - sum(cpu for cpu, _ in before)
    memory = ", ".join(f"{name} {gb:.2f} GB" for name, (_, gb) in zip(MASTERS, after))
    print(f"{count} {what} in {seconds:.1f} s: {count / seconds:.0f}/s, {cpu_s / count * 1e6:.0f} us of CPU time each; "
          f"{memory}; {c.leader} leads", flush=True)


def describe_leader(c: Cluster) -> str:
    turn = re.findall(r'_longest_turn_cpu_seconds{thread="core"} (\S+)', c.get("/metrics"))[0]
    return (f"{c.leader} has seen {c.metric('etcd_server_leader_changes_seen_total')} leaders, "
            f"and its longest turn took {float(turn):.2f} s of CPU time")


def fail_over(c: Cluster) -> None:
    print(describe_leader(c), flush=True)
    os.kill(int(c.pids()[c.leader]), signal.SIGKILL)
    killed = time.monotonic()
    c.leader = c.wait_for_leader()
    c.connections = [c.connect()]
    create_all(c, "/api/v1/namespaces/default/configmaps", numbered({"metadata": {"generateName": "after-"}}, range(1)))
    written = time.monotonic()
    create_pods(c, REPLICAS, deployments=True)
    print(f"after the leader was killed, a write succeeded in {written - killed:.1f} s, and a new Deployment's pods "
          f"were bound in {time.monotonic() - killed:.1f} s; {describe_leader(c)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=1000000, help="number of nodes (default: 1000000)")
    parser.add_argument("--pods", type=int, help="number of pods (default: the number of nodes)")
    parser.add_argument("--deployments", action="store_true", help=f"create Deployments of {REPLICAS} pods")
    parser.add_argument("--no-failover", action="store_true",
                        help="keep the leader, and raise the election timeout to a minute, as older versions need")
    parser.add_argument("--api-port", type=int, default=26643, help="API port of the first master (default: 26643)")
    parser.add_argument("--dir", help="directory that keeps the cluster (default: a temporary one)")
    args = parser.parse_args()
    pods = args.nodes if args.pods is None else args.pods
    if args.nodes < 1 or not 0 <= pods <= args.nodes * int(RESOURCES["pods"]):
        parser.error(f"give at least 1 node, and at most {RESOURCES['pods']} pods for each node")
    if args.deployments and pods % REPLICAS:
        parser.error(f"with --deployments, the number of pods must be a multiple of {REPLICAS}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    election = ["--election-ms", "60000"] if args.no_failover else []
    with tempfile.TemporaryDirectory() as temporary:
        directory = args.dir or temporary
        # With a large state, the "up" of older versions stops waiting before the masters have started.
        is_restart = args.no_failover and pathlib.Path(directory, "pki").exists()
        try:
            subprocess.run([LOGSHIP, "up", "--dir", directory, "--api-port", str(args.api_port), "--nodes", "0",
                            "--node-grace-ms", str(DAY_MS), "--detach", *election], check=not is_restart,
                           stdout=subprocess.DEVNULL)
            c = Cluster(directory, args.api_port)
            missing = range(json.loads(c.get("/logship/status"))["nodes"]["count"], args.nodes)
            measure(c, len(missing), "nodes created", lambda: create_nodes(c, missing))
            measure(c, pods, "pods bound", lambda: create_pods(c, pods, args.deployments))
            if not args.no_failover:
                fail_over(c)
        except (RequestError, subprocess.CalledProcessError) as error:
            sys.exit(str(error))
        finally:
            subprocess.run([LOGSHIP, "down", "--dir", directory], stdout=subprocess.DEVNULL, check=False)


if __name__ == "__main__":
    main()
