"""Each promise of docs/internals/threat-model.md names a test. Those that belong to no other feature are here."""
import pathlib
import re
import unittest
import urllib.parse

from cluster import HERE, ClusterTest, eventually
from fake_node import FakeNode, Refused

TOP = HERE.parent.parent


def table(heading):
    section = (TOP / "docs/internals/threat-model.md").read_text().partition(f"\n## {heading}\n")[2].split("\n## ")[0]
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in re.findall(r"(?m)^\|.*", section)[2:]]


class Page(unittest.TestCase):
    def test_each_promise_names_a_test_that_exists(self):
        rows = table("What a compromise does not give") + table("What masters show to other servers")
        self.assertGreater(len(rows), 20)
        for *promise, test in rows:
            with self.subTest(promise=promise):
                name, path = re.fullmatch(r"\[`(\w+)`\]\(\.\./\.\./(tests/\S+)\)", test).groups()
                self.assertRegex((TOP / path).read_text(), rf"(?m)^(    def|static void) {name}\(")

    def test_the_role_of_the_recorder_changes_nothing(self):
        text = "".join(file.read_text() for file in (TOP / "packaging/helm/logship-recorder/templates").iterdir())
        rules = re.findall(r"resources: \[([^]]*)\][^{]*?verbs: \[([^]]*)\]", text)
        self.assertGreater(len(rules), 5)
        self.assertEqual({resources for resources, verbs in rules if set(verbs.split(", ")) - {"get", "list", "watch"}},
                         {"tokenreviews", "subjectaccessreviews"})


class Promises(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "0", "--runtime", "sim"]
    nodes = 0

    def test_a_pod_passes_for_neither_a_node_nor_a_master(self):
        token = self.cluster.call("POST", "/api/v1/namespaces/default/serviceaccounts/default/token",
                                  {"spec": {}})[1]["status"]["token"]
        with self.assertRaisesRegex(Refused, "the join token is wrong"):
            FakeNode(self.cluster, "pretender", token=token)
        for path, headers in [("/api/v1/services", {"Impersonate-User": "system:node:n1"}), ("/logship/keys", {}),
                              ("/logship/site-link", {}), ("/logship/network", {})]:
            connection = self.cluster.connect(tls=self.cluster.anonymous())
            self.addCleanup(connection.close)
            connection.request("GET", path, headers={"Authorization": f"Bearer {token}", **headers})
            self.assertIn(connection.getresponse().status, (403, 404), path)

    def test_a_node_reads_no_history(self):
        node = FakeNode(self.cluster, "curious")
        self.addCleanup(node.close)
        eventually(lambda: node.call("GET", "/api/v1/services")[0], equals=200)
        for path in ("/logship/past/changes", "/logship/past/changes?namespace=default", "/logship/log",
                     "/logship/backup", "/logship/at/1/api/v1/services"):
            self.assertEqual(node.call("GET", path)[0], 403, path)

    def test_a_request_for_a_restart_chooses_neither_program_nor_options(self):
        def command():
            process = pathlib.Path(f"/proc/{self.cluster.pids()['m3']}")
            return (process / "exe").resolve(), (process / "cmdline").read_text().split("\0")[1:]
        before, page = command(), self.cluster.get("/logship/process", master=3)
        query = urllib.parse.urlencode({"instance": page["instance"], "version": page["installed"]["version"]})
        path = f"/logship/process/restart?{query}"
        self.assertEqual(self.cluster.call("POST", f"{path}&program=/bin/sh", master=3)[0], 400)
        eventually(lambda: self.cluster.call("POST", path, {"program": "/bin/sh"}, master=3)[0] < 300)
        eventually(lambda: self.cluster.get("/logship/process", master=3)["instance"] != page["instance"])
        self.assertEqual(command(), before)
