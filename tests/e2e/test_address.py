"""The API's floating address and certificate names. The suite system/address measures the failover, and covers
HAProxy, restores and masters behind NAT."""
import http.client
import json
import re
import socket
import unittest

from advice import advised, until_well
from cluster import eventually
from hosts import missing
from lan_machines import Lan, responder
from machines import join_lines

FLOATING, FLOATING6, GATEWAY = "192.0.2.100", "fd00:a::100", "192.0.2.254"


def current_server(kubeconfig):
    context = re.search(r'current-context: "?([^"\n]+)', kubeconfig)[1]
    return re.search(rf'name: "?{context}"?\n +cluster:\n +server: "?([^"\n]+)', kubeconfig)[1]


def names_of(machine):
    with socket.create_connection((machine.address, 6443)) as plain:
        with machine.anonymous().wrap_socket(plain, server_hostname=machine.address) as secure:
            return {name for _, name in secure.getpeercert()["subjectAltName"]}


@unittest.skipIf(missing(), missing())
class Address(unittest.TestCase):
    def setUp(self):
        self.lan = Lan(self)

    def assert_refused(self, done, text):
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(text, done.stderr)

    def test_one_master(self):
        a = self.lan.add("n1")
        self.assert_refused(a.set_up("init", "--api-address", GATEWAY, check=False), "already uses it")
        self.assertFalse(a.config.exists())
        a.set_up("init", "--no-node", "--tls-san", "First.Example")
        for words, cause in [([GATEWAY], "already uses it"), (["fd00:a::fe"], "already uses it"),
                             ([a.address], "address of m1"), (["192.0.2.255"], "broadcast"),
                             (["198.51.100.9"], "not in the subnet of any"), (["10.244.0.9"], "range for pods"),
                             (["api.example"], "--load-balancer"), (["--load-balancer", GATEWAY], "does not answer")]:
            self.assert_refused(a.admin("address", "set", *words, check=False), cause)
        self.assertEqual(current_server(a.kubeconfig.read_text()), f"https://{a.address}:6443")

        self.assertIn("which m1 holds", a.admin("address", "set", f"[{FLOATING6}]:443").stdout)
        self.assertEqual(eventually(lambda: responder(FLOATING6, a.tls(), 443)), "m1")
        self.assertEqual(current_server(a.kubeconfig.read_text()), f"https://[{FLOATING6}]:443")
        self.assertEqual(current_server(a.admin("kubeconfig", "ann", "--context", "m1").stdout),
                         f"https://[{FLOATING6}]:443")
        self.assertEqual(a.call("PUT", "/logship/address?revision=0", {})[0], 409)

        a.admin("address", "add-name", "second.example", "localhost", a.address)
        a.admin("address", "remove-name", "first.example", "localhost", a.address)
        self.assertEqual(json.loads(a.admin("address", "-o", "json").stdout)["setting"]["names"], ["second.example"])
        self.assertEqual(names_of(a) & {"First.Example", "first.example", "second.example", "localhost", a.address},
                         {"second.example", "localhost", a.address})

        # An edit of the Secret skips the checks, but no master takes the address from its owner.
        secret = "/api/v1/namespaces/kube-system/secrets/api-address"
        setting = json.dumps({"address": f"{GATEWAY}:6443", "floating": True})
        patch = {"metadata": {"annotations": {"logship.io/setting": setting}}}
        self.assertEqual(a.call("PATCH", secret, patch)[0], 200)
        advised(a, "AWAIT_HOLDER", GATEWAY, args=["--context", "m1"])
        problem = advised(a, "CHANGE_ADDRESS", "already uses it", args=["--context", "m1"])
        self.assertFalse(a.has(GATEWAY) or a.has(FLOATING6))
        problem.follow("logship address set", ADDRESS=FLOATING)
        self.assertIn(f"https://{FLOATING}:6443, which m1 holds", until_well(a))
        self.assertNotIn(GATEWAY, names_of(a))

        problem.follow("logship address unset")
        self.assertFalse(a.has(FLOATING))
        self.assertEqual(current_server(a.kubeconfig.read_text()), f"https://{a.address}:6443")

    def test_the_address_outlives_its_holder(self):
        a, b, c = (self.lan.add(name) for name in ("n1", "n2", "n3"))
        masters = {"m1": a, "m2": b, "m3": c}
        _, *tokens = join_lines(a.set_up("init", "--no-node", "--masters", 3, "--api-address", FLOATING,
                                         "--tls-san", "api.example").stdout)
        for machine, token in zip((b, c), tokens):
            self.assertTrue(token.endswith(f"@{FLOATING}:6443"), token)
            machine.set_up("join", token, "--no-node")
        eventually(lambda: {FLOATING, "api.example"} <= names_of(c))
        eventually(lambda: current_server(c.kubeconfig.read_text()), equals=f"https://{FLOATING}:6443")

        tls = a.tls()
        first = masters[eventually(lambda: responder(FLOATING, tls))]
        first.kill()
        second = masters[eventually(lambda: responder(FLOATING, tls))]
        eventually(lambda: [m for m in masters.values() if m.has(FLOATING)], equals=[second])

        # The last master cannot keep the address without a majority, and tells its clients so.
        watch = http.client.HTTPSConnection(FLOATING, 6443, context=tls, timeout=60)
        self.addCleanup(watch.close)
        watch.request("GET", "/api/v1/namespaces/default/podtemplates?watch=true")
        events = watch.getresponse()
        next(m for m in masters.values() if m not in (first, second)).kill()
        with self.assertRaises((http.client.IncompleteRead, ConnectionError)):
            events.read()
        eventually(lambda: not second.has(FLOATING))
