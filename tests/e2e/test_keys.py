"""Certificates that renew themselves, and `logship keys`: each key is changed to the end while clients write."""
import base64
import itertools
import json
import re
import subprocess
import threading
import unittest

from advice import until_well
from cluster import STEADY_ELECTION_MS, eventually
from fake_clock import FAKETIME, wall_clock_ahead
from machines import Machines, join_lines, tls_of

DEFAULT = "/api/v1/namespaces/default"


def openssl(*args):
    return subprocess.run(["openssl", *map(str, args)], capture_output=True, text=True)


def lasts(file, days):
    return openssl("x509", "-in", file, "-checkend", days * 86400).returncode == 0


def is_signed(file, authority):
    return openssl("verify", "-CAfile", authority, file).returncode == 0


class Changes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machines = Machines()
        cls.addClassCleanup(cls.machines.close)
        cls.masters = [cls.machines.add(name) for name in ("one", "two", "three")]
        cls.one, cls.two, cls.three = cls.masters
        cls.node = cls.machines.add("node")
        steady = f"--master-arg=--election-ms={STEADY_ELECTION_MS}"
        tokens = join_lines(cls.one.set_up("init", "--masters", 3, "--no-node", steady).stdout)
        cls.node.set_up("join", tokens[0])
        cls.two.set_up("join", tokens[1], "--no-node")
        cls.three.set_up("join", tokens[2], "--no-node")

    def keys(self, verb, kind):
        """Meanwhile a client writes a Secret at one master and reads it at the next. No master restarts."""
        stop, failures, pids = threading.Event(), [], [m.pid("master") for m in self.masters]

        def write():
            for n in itertools.count():
                secret = {"metadata": {"generateName": "load-"}, "stringData": {"n": str(n)}}
                try:
                    made = self.masters[n % 3].call("POST", f"{DEFAULT}/secrets", secret)[1]
                    self.masters[(n + 1) % 3].get(f"{DEFAULT}/secrets/{made['metadata']['name']}")
                except (AssertionError, OSError, KeyError) as e:
                    failures.append(repr(e))
                if stop.wait(0.02):
                    return
        writer = threading.Thread(target=write)
        writer.start()
        try:
            self.two.admin("keys", verb, kind)
        finally:
            stop.set()
            writer.join()
        self.assertEqual(failures, [])
        self.assertEqual([m.pid("master") for m in self.masters], pids)

    def test_authority(self):
        old, old_ca = tls_of(self.one.kubeconfig.read_text(), self.machines.dir), self.one.anonymous()
        off = self.machines.add("off")
        off.set_up("join", self.one.token())
        off.kill()
        for _ in range(2):
            self.keys("rotate", "ca")
        self.assertEqual(self.three.call("GET", DEFAULT, tls=old)[0], 200)
        self.keys("retire", "ca")
        for master in self.masters:
            self.assertEqual((master.config / "ca.crt").read_text().count("BEGIN"), 1)
            self.assertEqual((master.config / "ca.key").read_text().count("BEGIN PRIVATE"), 1)
            self.assertEqual(master.call("GET", DEFAULT, tls=old)[0], 401)
            self.assertEqual(master.call("GET", "/version", tls=old_ca)[0], 200)  # as pods that have not reloaded
        authority = self.one.config / "ca.crt"
        published = f"{DEFAULT}/configmaps/kube-root-ca.crt"
        eventually(lambda: self.one.get(published)["data"]["ca.crt"] == authority.read_text())
        eventually(lambda: is_signed(self.node.config / "node.pem", authority))

        self.assertFalse(is_signed(off.config / "node.pem", authority))
        off.start("node")
        eventually(lambda: is_signed(off.config / "node.pem", authority))
        self.assertEqual((off.config / "node-ca.crt").read_text(), authority.read_text())
        pod = {"metadata": {"name": "back"}, "spec": {"nodeName": "off", "containers": [{"name": "c", "image": "i"}]}}
        self.assertEqual(self.one.call("POST", f"{DEFAULT}/pods", pod)[0], 201)
        eventually(lambda: self.one.get(f"{DEFAULT}/pods/back")["status"]["phase"] == "Running")

    def test_authority_that_a_node_no_longer_trusts(self):
        away = self.machines.add("away")
        away.set_up("join", self.one.token())
        pod = {"metadata": {"name": "kept"}, "spec": {"nodeName": "away", "containers": [{"name": "c", "image": "i"}]}}
        uid = self.one.call("POST", f"{DEFAULT}/pods", pod)[1]["metadata"]["uid"]
        away.kill()
        for _ in range(5):
            self.one.admin("keys", "rotate", "ca")
            self.one.admin("keys", "retire", "ca")
        away.start("node")
        eventually(lambda: re.search("cannot join: .*CA was replaced.*'logship token create'", away.log("node")))
        away.set_up("join", self.one.token())
        eventually(lambda: self.one.get(f"{DEFAULT}/pods/kept")["status"]["phase"] == "Running")
        self.assertEqual(self.one.get(f"{DEFAULT}/pods/kept")["metadata"]["uid"], uid)

    def test_account_key(self):
        def stored():
            name = self.one.get(f"{DEFAULT}/serviceaccounts/default")["secrets"][0]["name"]
            return base64.b64decode(self.one.get(f"{DEFAULT}/secrets/{name}")["data"]["token"]).decode()

        def statuses(token):
            return {m.call("GET", "/api", tls=m.anonymous(), token=token)[0] for m in self.masters}
        old = eventually(stored)
        self.keys("rotate", "account")
        new = eventually(lambda: stored() != old and stored())
        self.assertEqual((statuses(old), statuses(new)), ({200}, {200}))
        self.assertEqual(len(self.three.get("/openid/v1/jwks")["keys"]), 2)
        self.keys("retire", "account")
        self.assertEqual((statuses(old), statuses(new)), ({401}, {200}))
        self.assertEqual(len(self.three.get("/openid/v1/jwks")["keys"]), 1)

    def test_seal_key(self):
        secret = {"metadata": {"name": "fixed"}, "immutable": True, "data": {"password": "c2VzYW1l"}}
        self.assertEqual(self.one.call("POST", f"{DEFAULT}/secrets", secret)[0], 201)
        old = (self.one.config / "seal.key").read_bytes()

        def front_proxy():
            path = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"
            return self.one.get(path)["data"]["requestheader-client-ca-file"]
        derived = eventually(lambda: front_proxy().count("BEGIN") == 1 and front_proxy())
        self.keys("rotate", "seal")
        eventually(lambda: front_proxy().count("BEGIN") == 2 and derived in front_proxy())
        self.assertRegex(self.three.admin("keys", "list").stdout, r"m3 +seal +\w{8} +\w{8} *\n")
        self.assertEqual(len(json.loads(self.three.admin("keys", "list", "-o", "json").stdout)["masters"]), 3)
        self.keys("retire", "seal")
        eventually(lambda: derived not in front_proxy())
        for master in self.masters:
            self.assertNotIn(base64.b64encode(old), (master.config / "seal.key").read_bytes())
            master.kill()
        # They start from states whose Secrets only the old key opens.
        for master in self.masters:
            master.start("master")
        for master in self.masters:
            self.assertEqual(eventually(lambda: master.get(f"{DEFAULT}/secrets/fixed"))["data"], secret["data"])
        eventually(lambda: self.one.admin("keys", "list").stdout.count("down") == 0)

    def test_a_step_waits_for_all_masters(self):
        key = "logship seal keys\nkey " + base64.b64encode(bytes(range(32))).decode()
        status, added = self.one.call("POST", "/logship/keys?add=seal", key)
        self.assertEqual(status, 200)
        self.assertEqual(self.one.call("POST", f"/logship/keys?use=seal&key={added['key']}")[0], 409)
        self.three.kill()
        eventually(lambda: "down" in self.one.admin("keys", "list").stdout)
        self.assertIn("m3 is down", self.one.admin("keys", "rotate", "seal", check=False).stderr)
        eventually(lambda: self.one.call("POST", "/logship/keys?retire=seal")[0] == 409)
        self.three.start("master")
        eventually(lambda: self.one.admin("keys", "retire", "seal"))
        eventually(lambda: added["key"][:8] not in self.two.admin("keys", "list").stdout)
        eventually(lambda: self.three.get(DEFAULT))


@unittest.skipUnless(FAKETIME, "libfaketime is not installed")
class Years(unittest.TestCase):
    def test_machines_that_were_off_for_years_renew_everything(self):
        machines = Machines()
        self.addCleanup(machines.close)
        master, node = machines.add("master"), machines.add("node")
        node.set_up("join", *join_lines(master.set_up("init", "--no-node").stdout))
        files = [master.config / "master.pem", master.config / "admin.conf.pem", node.config / "node.pem"]
        for days in (250, 3000):  # in the last third of the certificates; after their end, and in that of the CA
            self.assertEqual([f for f in files if lasts(f, days + 300)], [])
            later = ["env", *(f"{name}={value}" for name, value in wall_clock_ahead(f"+{days}d").items())]
            master.kill()
            node.kill()
            master.start("master", later)
            node.start("node", later)
            eventually(lambda: all(lasts(f, days + 300) for f in files))
        self.assertIn("publicExponent", openssl("pkey", "-in", files[1], "-noout", "-text").stdout)
        self.assertTrue(lasts(master.config / "ca.crt", 6000) and lasts(node.config / "node-ca.crt", 6000))
        until_well(master, prefix=later)

        # The clocks were wrong, and are set right.
        master.kill()
        node.kill()
        master.start("master")
        node.start("node")
        eventually(lambda: all(is_signed(f, master.config / "ca.crt") for f in files))
        eventually(lambda: master.get(DEFAULT))

    def test_a_node_that_slept_through_the_end_of_the_ca_names_the_remedy(self):
        machines = Machines()
        self.addCleanup(machines.close)
        master, node = machines.add("master"), machines.add("node")
        node.set_up("join", *join_lines(master.set_up("init", "--no-node").stdout))
        later = ["env", *(f"{name}={value}" for name, value in wall_clock_ahead("+4000d").items())]
        node.kill()
        master.kill()
        master.start("master", later)
        eventually(lambda: lasts(master.config / "ca.crt", 6000))
        node.start("node", later)
        for failure in ("cannot join", "cannot renew"):
            eventually(lambda: re.search(failure + r".*node-ca.crt, expired at .*a master's ca.crt", node.log("node")))
        self.assertNotIn("issue the masters", node.log("node"))
        (node.config / "node-ca.crt").write_bytes((master.config / "ca.crt").read_bytes())
        eventually(lambda: lasts(node.config / "node.pem", 4300))
