"""A node serves the network while no master answers, and tells why a connection fails."""
import signal
import unittest

from cluster import LOGSHIP, eventually
from hosts import HostCluster, Hosts, missing

WEB = "hostname >/tmp/index.html; httpd -p 8080 -h /tmp; exec sleep 100000"
SERVICES = "/api/v1/namespaces/default/services"
POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"


@unittest.skipIf(missing(), missing())
class Outage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.hosts = Hosts()
        cls.addClassCleanup(cls.hosts.close)
        for name in ("n1", "n2"):
            cls.hosts.add(name)
        cls.cluster = HostCluster(cls.hosts, {"n1": [], "n2": []})
        cls.addClassCleanup(cls.cluster.close)
        for name, host in (("web", "n1"), ("client", "n2")):
            cls.cluster.run_pod(name, host, WEB)
        cls.web, cls.client = (cls.cluster.pod_addresses(name)[0] for name in ("web", "client"))
        cls.make_service("web")

    @classmethod
    def make_service(cls, name):
        status, service = cls.cluster.call("POST", SERVICES, {
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}})
        assert status == 201, service
        return service["spec"]["clusterIP"]

    def explain(self, to, *options):
        """The exit status, and what `logship node explain` says on the client's node."""
        done = self.hosts.run("n2", LOGSHIP, "node", "explain", "--dir", self.cluster.dir / "n2",
                              *options, to, check=False)
        return done.returncode, done.stdout + done.stderr

    def test_a_restarted_agent_serves_what_it_knew(self):
        address = self.make_service("known")
        eventually(lambda: "in force" in self.explain("known")[1])
        master = self.cluster.children["m1"]
        master.send_signal(signal.SIGSTOP)
        try:
            self.cluster.stop("n2")
            self.cluster.start_node("n2")
            eventually(lambda: "in force" in self.explain("known")[1]
                       and "is not running" not in self.explain("known")[1])
            got = self.hosts.run("n2", "busybox", "wget", "-qO-", f"http://{address}/").stdout
            self.assertEqual(got.strip(), "web")
        finally:
            master.send_signal(signal.SIGCONT)
        eventually(lambda: self.cluster.call("DELETE", f"{SERVICES}/known")[0] in (200, 404))
        eventually(lambda: "knows no Service" in self.explain("known")[1])

    def test_the_policy_that_drops_a_connection_is_named(self):
        eventually(lambda: self.explain("web.default:80", "--from", self.client)[0] == 0)
        self.cluster.call("POST", POLICIES, {
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "closed"},
            "spec": {"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Ingress"]}})
        self.addCleanup(self.cluster.call, "DELETE", f"{POLICIES}/closed")
        why = "network policy default/closed isolates pod default/web"
        status, text = eventually(lambda: why in self.explain("web", "--from", "default/client")[1]
                                  and self.explain("web", "--from", "default/client"))
        self.assertEqual(status, 1, text)
        url = f"http://{self.web}:8080/"
        ask = "exec", "client", "--", "timeout", "2", "wget", "-qO-", url
        eventually(lambda: self.cluster.kubectl(*ask, check=False).returncode != 0)  # the other node enforces it


if __name__ == "__main__":
    unittest.main()
