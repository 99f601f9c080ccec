"""Nodes keep spare connections to the followers, so that a change of leader costs no handshakes."""
import pathlib
import signal
import unittest

from cluster import QUICK_ELECTIONS, Cluster, config_map, eventually, replica_set

NODES = 5
ESTABLISHED = "01"


class Spares(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = Cluster("--nodes", "0", "--sim-nodes", NODES, "--node-grace-ms", "3000", *QUICK_ELECTIONS)
        self.addCleanup(self.cluster.close)
        self.cluster.wait_for_nodes(NODES)

    def source_ports(self, master: int) -> set[int]:
        """Identifies the connections to a master's port for nodes."""
        rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:])
        return {int(row[1][-4:], 16) for row in rows
                if int(row[2][-4:], 16) == self.cluster.port + 199 + master and row[3] == ESTABLISHED}

    def wait_for_spares(self) -> dict[str, set[int]]:
        def complete() -> dict[str, set[int]]:
            ports = {f"m{k}": self.source_ports(k) for k in (1, 2, 3)}
            return ports if all(len(each) == NODES for each in ports.values()) else {}
        ports: dict[str, set[int]] = eventually(complete)
        return ports

    def joined_ports(self, master: str) -> set[int]:
        lines = [line for line in self.cluster.process_log(master).splitlines() if " joined from " in line]
        return {int(line.rsplit(":", 1)[1]) for line in lines[-NODES:]}

    def run_pods(self, name: str) -> None:
        self.cluster.create(replica_set(name, NODES))
        path = f"/apis/apps/v1/namespaces/default/replicasets/{name}"
        eventually(lambda: self.cluster.get(path)["status"].get("readyReplicas"), equals=NODES)

    def test_nodes_leave_a_hung_leader_on_their_spares(self) -> None:
        c = self.cluster
        ports = self.wait_for_spares()
        self.run_pods("before")
        old = c.leader()
        c.talk_to(int(old[1:]) % 3 + 1)
        c.kill(["sim", old], signal.SIGSTOP)
        c.create(config_map("elected"))
        c.kill("sim", signal.SIGCONT)
        leader = c.status(c.entry)["leader"]
        eventually(lambda: self.joined_ports(leader), equals=ports[leader])

    def test_nodes_return_on_their_spares_again_and_again(self) -> None:
        c = self.cluster
        for turn in range(3):
            ports = self.wait_for_spares()
            self.run_pods(f"before-{turn}")
            c.wait_for_agreement()
            old = c.leader()
            c.talk_to(int(old[1:]) % 3 + 1)
            # The nodes wait for a call only briefly, so they must not see how long the election takes.
            c.kill("sim", signal.SIGSTOP)
            c.kill(old)
            c.create(config_map(f"elected-{turn}"))
            c.kill("sim", signal.SIGCONT)
            leader = c.leader()
            eventually(lambda: self.joined_ports(leader), equals=ports[leader])
            c.up()
        self.wait_for_spares()
        c.kill(["m1", "m2", "m3"], settle=False)
        c.up()
        self.run_pods("without-spares")
