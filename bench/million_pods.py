#!/usr/bin/env python3
"""How long usual commands take with a million running pods on 5,000 simulated nodes, also with a new leader.

    bench/million_pods.py [PODS] [--no-commands]     needs build/logship (or LOGSHIP=PATH), kubectl and 6 GB of memory

The pods belong to 1,000 Deployments in 100 namespaces.
"""
import argparse
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any

LOGSHIP = os.environ.get("LOGSHIP", str(pathlib.Path(__file__).resolve().parent.parent / "build" / "logship"))
NODES, NAMESPACES, WORKLOADS = 5000, 100, 10
COMMANDS = ["get nodes", "get deployments -A", "get pods -n team-7 -l app=app-3", "get pods -n team-7",
            "get pod -n team-7 {pod}", "describe pod -n team-7 {pod}",
            "get pods -A --field-selector spec.nodeName={node}",
            "describe node {node}", "get pods -A -l app=none", "get pods -A --field-selector status.phase=Pending",
            "get --raw /api/v1/pods?limit=500", "describe deployment -n team-7 app-3", "get events -n team-7",
            "label pod -n team-7 {pod} --overwrite seen={now}",
            "scale deployment -n team-8 app-3 --replicas={replicas}", "get --raw /logship/status", "get --raw /metrics"]


class Cluster:
    def __init__(self, folder: str, port: int) -> None:
        self.folder = pathlib.Path(folder)
        self.first_port = self.server = port

    def kubectl(self, *args: str, given: Any = None, check: bool = True) -> str:
        command = ["kubectl", "--kubeconfig", str(self.folder / "kubeconfig"),
                   f"--server=https://127.0.0.1:{self.server}", *args]
        return subprocess.run(command, input=json.dumps(given) if given else None, check=check, text=True,
                              capture_output=True).stdout

    def get(self, path: str) -> Any:
        return json.loads(self.kubectl("get", "--raw", path))

    def pid(self, name: str) -> int:
        return int(dict(line.split()[:2] for line in (self.folder / "pids").read_text().splitlines())[name])

    def ready_pods(self) -> int:
        return sum(d["status"].get("readyReplicas", 0) for d in self.get("/apis/apps/v1/deployments")["items"])


def deployment(team: int, name: str, replicas: int) -> Any:
    labels = {"app": name}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": "app:1"}]}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": f"team-{team}"},
            "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": pod}}


def fill(c: Cluster, replicas: int) -> None:
    began = time.monotonic()
    items = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": f"team-{team}"}}
             for team in range(NAMESPACES)]
    items += [deployment(team, f"app-{n}", replicas) for team in range(NAMESPACES) for n in range(WORKLOADS)]
    c.kubectl("create", "--validate=false", "-f", "-", given={"apiVersion": "v1", "kind": "List", "items": items})
    while c.ready_pods() < NAMESPACES * WORKLOADS * replicas:
        time.sleep(5)
    print(f"{c.ready_pods()} pods are ready after {time.monotonic() - began:.0f} s", flush=True)


def run_commands(c: Cluster, replicas: int) -> None:
    pod = c.get("/api/v1/namespaces/team-7/pods?limit=1")["items"][0]
    for command in COMMANDS:
        words = command.format(pod=pod["metadata"]["name"], node=pod["spec"]["nodeName"],
                               now=int(time.time()), replicas=replicas + 1)
        began, before = time.monotonic(), os.times()
        c.kubectl(*words.split())
        own = sum(os.times()[2:4]) - sum(before[2:4])
        print(f"{time.monotonic() - began:6.2f} s  ({own:.2f} s in kubectl)  {command}", flush=True)


def kill_leader(c: Cluster) -> None:
    leader = c.get("/logship/status")["leader"]
    c.server = c.first_port + int(leader[1:]) % 3
    name = f"after-{int(time.time())}"
    os.kill(c.pid(leader), signal.SIGKILL)
    began = time.monotonic()
    while not c.kubectl("run", name, "--image=app:1", check=False):
        time.sleep(0.05)
    print(f"{time.monotonic() - began:6.2f} s  from the leader's death to the next write", flush=True)
    while not c.kubectl("get", "pod", name, "-o", "jsonpath={.spec.nodeName}"):
        time.sleep(0.2)
    print(f"{time.monotonic() - began:6.2f} s  until this pod has a node", flush=True)


def start(c: Cluster) -> subprocess.Popen[bytes]:
    """The nodes of `logship up` have room for too few pods, so others join in the same way."""
    subprocess.run([LOGSHIP, "up", "--dir", c.folder, "--api-port", str(c.first_port), "--nodes", "0",
                    "--sim-nodes", "1", "--detach"], check=True, stdout=subprocess.DEVNULL)
    words = pathlib.Path(f"/proc/{c.pid('sim')}/cmdline").read_text().split("\0")
    joining = [word for pair in zip(words, words[1:]) if pair[0] in ("--master", "--token-file", "--ca")
               for word in pair]
    return subprocess.Popen([LOGSHIP, "simnodes", "--count", str(NODES - 1), "--prefix", "big-", "--pods", "250",
                             *joining], stderr=subprocess.DEVNULL)


def measure(c: Cluster, replicas: int, with_commands: bool, pause_s: float) -> None:
    while c.kubectl("get", "nodes").count(" Ready ") < NODES:
        time.sleep(5)
    fill(c, replicas)
    for name in ("m1", "m2", "m3"):
        print(name, *re.findall(r"VmRSS:\s+(.*)", pathlib.Path(f"/proc/{c.pid(name)}/status").read_text()))
    if with_commands:
        run_commands(c, replicas)
    time.sleep(pause_s)
    kill_leader(c)
    if with_commands:
        run_commands(c, replicas + 1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("pods", type=int, nargs="?", default=1000000, help="number of pods (default: 1000000)")
    parser.add_argument("--no-commands", action="store_true", help="measure only the change of leader")
    parser.add_argument("--pause", type=float, default=0, metavar="SECONDS",
                        help="time for the masters to compress their history before the leader is killed (default: 0)")
    parser.add_argument("--api-port", type=int, default=26643, help="API port of the first master (default: 26643)")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with tempfile.TemporaryDirectory() as folder:
        c = Cluster(folder, args.api_port)
        nodes = start(c)
        try:
            measure(c, args.pods // (NAMESPACES * WORKLOADS), not args.no_commands, args.pause)
        finally:
            nodes.kill()
            subprocess.run([LOGSHIP, "down", "--dir", folder], stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    main()
