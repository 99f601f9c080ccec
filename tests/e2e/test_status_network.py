"""`logship status` when a firewall is in the way. Each test has a network namespace of its own."""
import subprocess
import unittest

from advice import advised, status, until_well
from cluster import Cluster, eventually
from hosts import HostCluster, Hosts, inside, missing
from machines import Machines, join_lines


def block(*rules):
    chain = "".join(f"{rule} drop\n" for rule in rules)
    subprocess.run(["nft", "-f", "-"], check=True, text=True,
                   input=f"table inet blocked {{\nchain out {{\ntype filter hook output priority 0\n{chain}}}\n}}\n")


def unblock():
    subprocess.run(["nft", "delete", "table", "inet", "blocked"], check=True)


@unittest.skipIf(missing(), missing())
class Network(unittest.TestCase):
    def setUp(self):
        self.hosts = Hosts()
        self.addCleanup(self.hosts.close)
        self.hosts.add("n1")
        self.enterContext(inside(self.hosts.namespace("n1")))

    def test_blocked_ports_of_a_master(self):
        cluster = Cluster("--nodes", "0")
        self.addCleanup(cluster.close)
        block(f"tcp dport {cluster.port + 1}", f"tcp dport {cluster.port + 202}")
        self.assertEqual(advised(cluster, "OPEN_MASTER_PORT", "for clients").subject, "m2")
        self.assertEqual(advised(cluster, "OPEN_MASTER_PORT", "for nodes").subject, "m3")
        unblock()
        until_well(cluster)

    def test_a_blocked_port_of_a_node(self):
        cluster = HostCluster(self.hosts, {"n1": []})
        self.addCleanup(cluster.close)
        self.addCleanup(cluster.wipe, "n1")
        port = cluster.get("/api/v1/nodes/n1")["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]
        block(f"tcp dport {port}")
        advised(cluster, "OPEN_NODE_PORT", f"node n1 at .*:{port} ")
        unblock()
        eventually(lambda: "nodes are ready" in (shown := status(cluster).stdout) and "node n1" not in shown)

    def test_a_master_that_is_cut_off(self):
        machines = Machines()
        self.addCleanup(machines.close)
        a, b, c = (machines.add(name) for name in "abc")
        _, *tokens = join_lines(a.set_up("init", "--no-node", "--masters", 3).stdout)
        for machine, token in zip((b, c), tokens):
            machine.set_up("join", token, "--no-node")
        eventually(lambda: all(f"//{one.address}:6443" in m.kubeconfig.read_text()
                               for m in (a, b) for one in (a, b, c)))
        a.kill()
        a.start("master", prefix=["setpriv", "--regid", "4242", "--clear-groups"])  # the rules find it by its group
        until_well(a)
        between_masters = ["meta skgid 4242 tcp dport 7000", f"ip daddr {a.address} tcp dport 7000"]
        block(*between_masters, f"ip daddr {{ {b.address}, {c.address} }} tcp dport 6443")
        advised(a, "ASK_ANOTHER_MASTER", args=["--request-timeout", "500ms"])
        subprocess.run(["nft", "flush", "table", "inet", "blocked"], check=True)
        block(*between_masters)
        self.assertEqual(advised(b, "REACH_MASTER", "m1 is down").subject, f"{a.address}:7000")
        advised(a, "RECONNECT_MASTER", "is cut off")
        self.assertNotIn("--restore", status(a).stdout)
        unblock()
        until_well(a)
