"""How the cluster's settings reach masters that were not given them: joined and restored ones."""
import re
import unittest

import advice
from cluster import eventually
from machines import Machines
from test_settings import SETTINGS, apply, settings, shown, write


class Spread(unittest.TestCase):
    def setUp(self):
        self.machines = Machines()
        self.addCleanup(self.machines.close)
        self.first = self.machines.add("a")

    def test_a_restored_master_starts_with_the_applied_ranges(self):
        m, document = self.first, {"service-cluster-ip-range": "10.80.0.0/16", "node-grace-ms": 50000}
        m.set_up("init", "--no-node", "--settings", write(self.machines.dir, document))
        m.kill("master")
        options = m.config / "master"
        text, removed = re.subn(r"--(service-cluster-ip-range|node-grace-ms)[ =][^\s\"]+", "", options.read_text())
        self.assertEqual(removed, 2)
        options.write_text(text)
        m.set_up("init", "--no-node", "--restore", m.data / "m1")
        self.assertNotIn("10.80.", options.read_text())
        self.assertEqual(m.get(SETTINGS)["masters"][0]["needsRestart"], [])
        service = {"metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}}
        created = m.call("POST", "/api/v1/namespaces/default/services", service)[1]
        self.assertRegex(created["spec"]["clusterIP"], r"^10\.80\.")
        self.assertEqual(shown(m)["node-grace-ms"], 50000)

    def test_a_revoked_token_ends_on_joined_masters(self):
        a, tokens = self.first, self.machines.dir / "tokens.csv"
        tokens.write_text("leaked,carol,1,system:masters\n")
        a.set_up("init", "--no-node", f"--master-arg=--tokens={tokens}")
        apply(a, "authorization: open")
        apply(a, "authorization: rbac")
        b, c = self.machines.add("b"), self.machines.add("c")
        for m in b, c:
            m.set_up("join", a.token("--master"), "--no-node")
        self.assertNotIn("may do everything", b.log("master"))
        self.assertIn("rbac", settings(b, "show", "--token", "leaked"))
        a.kill("master")
        eventually(lambda: apply(c, "keep-past: forever"))  # The master with the file no longer leads.
        tokens.write_text("fresh,carol,1,system:masters\n")
        a.start("master")
        eventually(lambda: "fresh" in str(b.get(SETTINGS)["settings"]["tokens"]))
        eventually(lambda: "401" in settings(b, "show", "--token", "leaked", status=1))
        advice.until_well(b)
