#!/usr/bin/env python3
"""Kills the leader of an aged cluster again and again, while clients write and Deployments roll out.

The three masters have default options, and there are as many simulated nodes as Deployments. generator.py describes
the objects. Needs build/logship (or LOGSHIP=PATH), and about 8 GB of memory at the default size.
"""
import argparse
import contextlib
import dataclasses
import itertools
import json
import os
import pathlib
import random
import signal
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from api_client import MASTERS, Client, Json, RequestError, running_cluster, start_processes, wait_for
from generator import DEVICE_API, SHARED, Generator, application_place, manifest

STATUS = "/logship/status"
METADATA_LIST = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"


def names(client: Client, path: str, master: str = "") -> set[str]:
    listed = json.loads(client.request("GET", path, master=master, accept=METADATA_LIST))
    return {item["metadata"]["name"] for item in listed["items"]}


class Load:
    """Up to 150 writes, 20 Lease renewals, 2 rollouts and 4 replaced pods of StatefulSets per second."""

    def __init__(self, cluster: Generator) -> None:
        self.cluster, self.client = cluster, cluster.client
        self.acknowledged: dict[str, tuple[float, float]] = {}  # When each write was sent and answered.
        self.stopping = threading.Event()

    def write(self, master: str, _: random.Random) -> None:
        name, sent = f"write-{time.time_ns()}-{master}", time.monotonic()
        self.client.create(manifest("v1", "ConfigMap", "default", name), master)
        self.acknowledged[name] = sent, time.monotonic()

    def renew(self, master: str, chance: random.Random) -> None:
        name = f"operator-{chance.randrange(self.cluster.share(50))}"
        self.client.request("PATCH", f"/apis/coordination.k8s.io/v1/namespaces/{SHARED}/leases/{name}",
                            {"spec": {"renewTime": time.strftime("%FT%T.000000Z", time.gmtime())}}, master)

    def disturb(self, master: str, chance: random.Random) -> None:
        number = chance.randrange(self.cluster.size)
        roll_out(self.client, number, master)
        for pod in f"cache-{number}", f"inference-{number // 2}":
            self.client.request("DELETE", f"/api/v1/namespaces/{SHARED}/pods/{pod}", master=master)

    def repeat(self, action: Callable[[str, random.Random], None], pause: float, master: str) -> None:
        chance = random.Random(f"{self.cluster.seed} {master}")
        while not self.stopping.wait(pause):
            with contextlib.suppress(RequestError):  # Each master is down for a while.
                action(master, chance)

    @contextlib.contextmanager
    def running(self) -> Iterator["Load"]:
        threads = [threading.Thread(target=self.repeat, args=(action, pause, master)) for master in MASTERS
                   for action, pause in ((self.write, 0.02), (self.renew, 0.15), (self.disturb, 1.5))]
        for thread in threads:
            thread.start()
        try:
            yield self
        finally:
            self.stopping.set()
            for thread in threads:
                thread.join()

    def longest_pause(self, since: float) -> float:
        answers = sorted(answered for sent, answered in list(self.acknowledged.values()) if sent > since)
        return max(later - earlier for earlier, later in itertools.pairwise([since, *answers, time.monotonic()]))

    def lost(self) -> set[str]:
        path = "/api/v1/namespaces/default/configmaps"
        return {name for master in MASTERS for name in self.acknowledged.keys() - names(self.client, path, master)}


def roll_out(client: Client, number: int, master: str) -> str:
    """Restarts an application, and returns the path of its Deployment."""
    path = "/apis/apps/v1/namespaces/{}/deployments/{}".format(*application_place(number))
    annotations = {"checksum/config": str(time.time_ns())}
    client.request("PATCH", path, {"spec": {"template": {"metadata": {"annotations": annotations}}}}, master)
    return path


def is_rolled_out(deployment: Json) -> bool:
    status, wanted = deployment["status"], deployment["spec"]["replicas"]
    return (status["observedGeneration"] == deployment["metadata"]["generation"] and
            all(status.get(count) == wanted for count in ("replicas", "updatedReplicas", "availableReplicas")))


def wait_for_pods(cluster: Generator, nodes: int) -> None:
    def all_run() -> bool:
        time.sleep(cluster.size / 1000)  # The list is long, so it should not become the main load.
        running = names(cluster.client, "/api/v1/pods?fieldSelector=status.phase%3DRunning")
        return len(running) == cluster.running_pods(nodes)
    wait_for("all pods to run", all_run)


def wait_for_gpus(cluster: Generator) -> None:
    """Waits until the claims of deleted pods have released their GPUs. Fails if two claims have the same one."""
    def all_released() -> bool:
        claims = cluster.client.get(f"/apis/{DEVICE_API}/resourceclaims")["items"]
        held = [(result["pool"], result["device"]) for claim in claims if "allocation" in claim.get("status", {})
                for result in claim["status"]["allocation"]["devices"]["results"]]
        assert len(held) == len(set(held)), "a GPU is allocated twice"
        return len(held) == cluster.share(2)
    wait_for("one allocated GPU for each pod that claims one", all_released)


def longest_turns(client: Client, unit: str) -> dict[str, float]:
    """Returns the longest turn of each event loop of the running masters, in "work" or "cpu_seconds"."""
    return {f"{master} {labels.split('=')[1][1:-1]}": value for master in MASTERS
            for labels, value in client.metric(f"logship_event_loop_longest_turn_{unit}", master).items()}


def count_leaders(client: Client) -> int:
    return sum((client.directory / f"logs/{master}.log").read_text().count(" leads in term ") for master in MASTERS)


def count_spares(client: Client) -> dict[str, int]:
    """Counts the established connections to each follower's port for nodes."""
    rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:])
    ports = [int(row[1][-4:], 16) for row in rows if row[3] == "01"]
    leader = client.get(STATUS)["leader"]
    return {master: ports.count(client.port + 200 + k) for k, master in enumerate(MASTERS) if master != leader}


@dataclasses.dataclass
class Failover:
    leaders: int  # The number of times that a master became the leader.
    pause: float  # The longest time without an acknowledged write.
    nodes: float  # The time until all nodes were connected to the new leader.


def fail_over(load: Load, nodes: int, restart: Callable[[], object]) -> Failover:
    """Kills the leader, waits until its successor does all its work, and lets the old leader rejoin."""
    client = load.client
    old, leaders = client.get(STATUS)["leader"], count_leaders(client)
    client.master = next(master for master in MASTERS if master != old)
    os.kill(client.pids()[old], signal.SIGKILL)
    killed = time.monotonic()
    wait_for("a new leader", lambda: client.get(STATUS)["leader"] in set(MASTERS) - {old})
    path = roll_out(client, load.cluster.size - 1, client.master)
    wait_for("the nodes", lambda: client.metric("logship_nodes_connected", client.get(STATUS)["leader"])[""] == nodes)
    connected = time.monotonic() - killed
    wait_for("a rollout", lambda: is_rolled_out(client.get(path)))
    restart()
    wait_for(f"{old} to rejoin", lambda: client.get(path, old))
    return Failover(count_leaders(client) - leaders, load.longest_pause(killed), connected)


def describe_turns(client: Client) -> str:
    turns = longest_turns(client, "cpu_seconds")
    return "longest turns in ms of CPU time: " + ", ".join(f"{name} {1000 * s:.0f}" for name, s in turns.items())


def measure(cluster: Generator, kills: int, pause: float, restart: Callable[[], object]) -> None:
    client, began = cluster.client, time.monotonic()
    client.master = client.get(STATUS)["leader"]
    if SHARED not in names(client, "/api/v1/namespaces"):
        cluster.run()
    wait_for_pods(cluster, cluster.size)
    print(f"{cluster.running_pods(cluster.size)} pods run after {time.monotonic() - began:.0f} s; "
          f"{describe_turns(client)}", flush=True)
    with Load(cluster).running() as load:
        for kill in range(1, kills + 1):
            time.sleep(pause)
            spares = ", ".join(f"{count} to {master}" for master, count in count_spares(client).items())
            result = fail_over(load, cluster.size, restart)
            print(f"kill {kill}: {result.leaders} new leader, writes paused for {result.pause:.2f} s, nodes back after "
                  f"{result.nodes:.1f} s; spares at the kill: {spares}; {describe_turns(client)}", flush=True)
    wait_for_pods(cluster, cluster.size)
    wait_for_gpus(cluster)
    lost = load.lost()
    print(f"{len(lost)} of {len(load.acknowledged)} acknowledged writes were lost")
    sys.exit(bool(lost))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--size", type=int, default=5000, help="number of Deployments and of nodes (default: 5000)")
    parser.add_argument("--seed", type=int, default=1, help="seed of all random choices (default: 1)")
    parser.add_argument("--kills", type=int, default=10, help="number of failovers (default: 10)")
    parser.add_argument("--pause", type=float, default=2, help="seconds of load before each kill (default: 2)")
    parser.add_argument("--api-port", type=int, default=28643, help="API port of the first master (default: 28643)")
    parser.add_argument("--dir", help="directory that keeps the cluster for a later run of the same size")
    args = parser.parse_args()
    if args.size < 1:
        parser.error("--size must be at least 1")
    if args.pause < 0:
        parser.error("--pause must not be negative")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    options = "--nodes", "0", "--sim-nodes", str(args.size)
    with tempfile.TemporaryDirectory() as temporary:
        directory = pathlib.Path(args.dir or temporary)
        try:
            with running_cluster(directory, args.api_port, *options) as client:
                measure(Generator(client, args.size, args.seed), args.kills, args.pause,
                        lambda: start_processes(directory, args.api_port, *options))
        except RequestError as error:
            sys.exit(str(error))


if __name__ == "__main__":
    main()
