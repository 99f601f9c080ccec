"""`logship status` when a firewall is in the way. Each test has a network namespace of its own."""
import http.client
import socket
import subprocess
import unittest

from advice import advised, status, until_well
from cluster import Cluster, eventually
from fake_node import FakeNode
from hosts import HostCluster, Hosts, inside, missing
from machines import Machines, join_lines
from site_machines import add_site, run_pod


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
        """Only the older agent needs its port. The current one opens tunnels, here across two edge threads."""
        cluster = HostCluster(self.hosts, {"n1": []}, ["--edges", "2"])
        self.addCleanup(cluster.close)
        self.addCleanup(cluster.wipe, "n1")
        cluster.run_pod("web", "n1", "echo started; sleep 100000")
        port = cluster.get("/api/v1/nodes/n1")["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]
        address = self.hosts.addresses["n1"]
        old_port = self.enterContext(socket.create_server((address, 0))).getsockname()[1]
        block(f"tcp dport {port}", f"tcp dport {old_port}")
        reported = {"addresses": [{"type": "InternalIP", "address": address}],
                    "daemonEndpoints": {"kubeletEndpoint": {"Port": old_port}},
                    "conditions": [{"type": "Ready", "status": "True"}]}
        self.addCleanup(FakeNode(cluster, "old", reported, address).close)
        cluster.pod_addresses("web")
        eventually(lambda: cluster.kubectl("logs", "web").stdout, equals="started\n")
        text = "many buffers full\n" * 100_000
        self.assertTrue(cluster.kubectl("exec", "-i", "web", "--", "cat", stdin=text).stdout == text)
        self.assertIn("open this port for the masters or upgrade the agent",
                      cluster.call("GET", "/api/v1/nodes/old/proxy/healthz")[1]["message"])
        advised(cluster, "OPEN_NODE_PORT", f"node old at .*:{old_port} ")
        self.assertNotIn("node n1", status(cluster).stdout)
        unblock()
        eventually(lambda: "nodes are ready" in (shown := status(cluster).stdout) and "node old" not in shown)

    def test_a_node_that_reaches_only_the_api(self):
        machines = Machines()
        self.addCleanup(machines.close)
        master, node = machines.add("a"), machines.add("b")
        master.set_up("init", "--no-node")
        block("meta skgid 4242 tcp dport 7100")
        node.set_up("join", master.token(), prefix=["setpriv", "--regid", "4242", "--clear-groups"])
        self.assertIn(f"is relayed by the API at {master.address}:6443", node.log("node"))

        def relay(tls, to):
            connection = http.client.HTTPSConnection(master.address, 6443, context=tls, timeout=30)
            self.addCleanup(connection.close)
            connection.request("GET", f"/logship/relay?to={to}", headers={"Connection": "Upgrade", "Upgrade": "tcp"})
            return connection.getresponse().status
        as_node = master.anonymous()
        as_node.load_cert_chain(node.config / "node.pem")
        self.assertEqual(relay(as_node, f"{master.address}:7100"), 101)
        self.assertEqual(relay(as_node, f"{master.address}:7000"), 503)
        self.assertEqual(relay(as_node, ""), 400)
        self.assertEqual(relay(master.anonymous(), f"{master.address}:7100"), 401)

        # After a switch, the old site relays the node to a site that it cannot reach at all.
        other = machines.add("c")
        block(f"meta skgid 4242 ip daddr {other.address}")
        add_site(master, [other], "other")
        other.admin("switch")
        run_pod(other, "relayed")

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
