"""Sites of one cluster, made of the machines of machines.py or lan_machines.py, and clients that write to whichever
site leads."""
import http.client
import json
import re
import threading
import time
from collections.abc import Sequence

from cluster import config_map, eventually
from machines import Machine, join_lines, tls_of

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"


def follower_tokens(leading: Machine, count: int = 1) -> list[str]:
    printed = leading.admin("token", "create", "--follower", "--count", count).stdout
    return re.findall(r"logship follow (\S+@\S+)", printed)


def follow(machine: Machine, token: str, site: str, *options: str, check: bool = True):
    return machine.run("follow", token, "--site", site, *machine.dirs, "--address", machine.address, "--name",
                       machine.name, *options, check=check)


def create_leading_site(machines: Sequence[Machine], *options: str) -> None:
    _, *tokens = join_lines(machines[0].set_up("init", "--no-node", "--masters", len(machines), *options).stdout)
    for machine, token in zip(machines[1:], tokens):
        machine.set_up("join", token, "--no-node")


def add_site(leading: Machine, machines: Sequence[Machine], site: str, *options: str) -> None:
    for machine, token in zip(machines, follower_tokens(leading, len(machines))):
        follow(machine, token, site, *options)


def await_equal_digests(machines: Sequence[Machine]) -> None:
    def compare() -> bool:
        digests = [machine.get("/logship/digest") for machine in machines]
        assert all(digest == digests[0] for digest in digests), digests
        return True
    eventually(compare)


def names_at(machine: Machine) -> dict[str, int]:
    """Returns the revision of each ConfigMap."""
    return {item["metadata"]["name"]: int(item["metadata"]["resourceVersion"])
            for item in machine.get(CONFIG_MAPS)["items"]}


def run_pod(machine: Machine, name: str, **spec: object) -> None:
    pods = "/api/v1/namespaces/default/pods"
    pod = {"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "i"}], **spec}}
    assert machine.call("POST", pods, pod)[0] == 201
    eventually(lambda: machine.get(f"{pods}/{name}")["status"]["phase"], equals="Running")


class SiteWriters:
    """Threads that create ConfigMaps, and that move on to the next machine after any failure."""

    def __init__(self, machines: Sequence[Machine], count: int = 2, pause: float = 0.02, prefix: str = "w"):
        self.machines, self.pause, self.prefix, self.stopping = machines, pause, prefix, False
        self.tls = tls_of(machines[0].kubeconfig.read_text(), machines[0].scratch)
        self.acknowledged: dict[str, tuple[int, float]] = {}  # The revision and the time of each name.
        self.refused: list[str] = []  # These got a 503, which promises that nothing was written.
        self.threads = [threading.Thread(target=self.write, args=(k,)) for k in range(count)]
        for thread in self.threads:
            thread.start()

    def write(self, k: int) -> None:
        number, turn = 0, k
        while not self.stopping:
            connection = http.client.HTTPSConnection(self.machines[turn % len(self.machines)].address, 6443,
                                                     context=self.tls, timeout=2)
            try:
                while not self.stopping:
                    number += 1
                    name = f"{self.prefix}{k}-{number}"
                    connection.request("POST", CONFIG_MAPS, json.dumps(config_map(name, k=str(k))),
                                       {"Content-Type": "application/json"})
                    response = connection.getresponse()
                    body = json.loads(response.read())
                    if response.status == 503:
                        self.refused.append(name)
                    if response.status != 201:
                        break
                    self.acknowledged[name] = int(body["metadata"]["resourceVersion"]), time.monotonic()
                    time.sleep(self.pause)
            except (OSError, http.client.HTTPException):
                pass
            connection.close()
            turn += 1
            time.sleep(self.pause)

    def await_writes(self, count: int = 10) -> None:
        wanted = len(self.acknowledged) + count
        eventually(lambda: len(self.acknowledged) >= wanted)

    def stop(self) -> None:
        self.stopping = True
        for thread in self.threads:
            thread.join()

    def longest_gap(self, after: float) -> float:
        """Returns the longest time without an acknowledged write since `after`."""
        times = [after, *sorted(at for _, at in list(self.acknowledged.values()) if at >= after)]
        return max(later - earlier for earlier, later in zip(times, times[1:]))

    def lost_at(self, machine: Machine) -> set[str]:
        """Returns the acknowledged names that the machine lacks, and checks all others."""
        found = names_at(machine)
        assert not set(self.refused) & set(found), "a refused write was carried out"
        assert all(found.get(name, revision) == revision for name, (revision, _) in self.acknowledged.items())
        return set(self.acknowledged) - set(found)
