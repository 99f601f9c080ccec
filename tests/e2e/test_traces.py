"""Who reads old Secrets is in the log before they are shown, whatever happens to the masters afterwards."""
import json
import unittest

from cluster import Cluster, config_map, eventually
from watchers import wait_until_stored

MAPS = "/api/v1/namespaces/default/configmaps"
SECRETS = "/api/v1/namespaces/default/secrets"
QUESTION = "/logship/past/changes?resource=secrets&namespace=default&name="
OLD = "Zmlyc3Q="  # "first"


class Traces(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster("--nodes", "0", "--sim-nodes", "0")
        self.addCleanup(self.cluster.close)

    def rotate(self, name):
        """Makes a Secret and changes it. Returns the revision in between."""
        status, made = self.cluster.call("POST", SECRETS, {"metadata": {"name": name}, "data": {"p": OLD}})
        self.assertEqual(status, 201, made)
        body = {"metadata": {"name": name}, "data": {"p": "c2Vjb25k"}}
        self.assertEqual(self.cluster.call("PUT", f"{SECRETS}/{name}", body)[0], 200)
        self.cluster.wait_for_agreement()
        return int(made["metadata"]["resourceVersion"])

    def traces(self):
        """What the files of the masters say about reads of the past."""
        lines = self.cluster.logship("log", "--dir", self.cluster.dir, "--kind", "events").stdout.splitlines()
        return "\n".join(line for line in lines if "read the past" in line)

    def test_each_read_is_in_the_log_when_it_is_answered(self):
        c = self.cluster
        # A new leader writes this Secret, which must not come between the revisions below.
        eventually(lambda: c.get("/api/v1/namespaces/kube-system/secrets/logship-settings"))
        old = {name: self.rotate(name) for name in ("a", "b", "c")}
        wait_until_stored(c)
        answers = [c.call("GET", QUESTION + "a")[1], c.call("GET", f"/logship/at/{old['b']}{SECRETS}/b")[1],
                   c.call("GET", f"{SECRETS}?resourceVersion={old['c']}&resourceVersionMatch=Exact")[1],
                   c.call("GET", f"/logship/past/diff?since={old['a'] + 1}&resource=secrets")[1]]
        c.kill(["m1", "m2", "m3"])
        for answer in answers:
            self.assertIn(OLD, json.dumps(answer))
        traces = self.traces()
        for text in (f"secrets default/a: revisions {old['a']} to {old['a'] + 1}",
                     f"secrets default/b: revision {old['b']}", f"secrets in default: revision {old['c']}",
                     f"secrets default/a, default/b, default/c: what differs between {old['a'] + 1} and 2"):
            self.assertIn(f"kubernetes-admin read the past: {text}", traces)

    def test_without_a_quorum(self):
        c = self.cluster
        old = self.rotate("a")
        leader = c.leader()
        survivor = int(leader[1:])
        c.kill({"m1", "m2", "m3"} - {leader})
        with self.assertRaises(OSError):  # this write stays in the leader's log, and never counts
            c.call("POST", MAPS, config_map("never"), master=survivor, timeout=1.5)
        for recent in (f"/logship/at/1s{MAPS}", "/logship/past/changes?since=1s"):
            status, answer = c.call("GET", recent, master=survivor)
            self.assertEqual(status, 200, answer)
        status, answer = c.call("GET", f"/logship/at/{old}{SECRETS}/a", master=survivor)
        self.assertEqual(status, 503, answer)
        self.assertIn("only after the access is recorded in the log", answer["message"])
        status, answer = c.call("GET", QUESTION + "a", master=survivor)
        self.assertEqual(status, 200, answer)
        self.assertEqual(answer["items"][0]["fields"], [{"path": "data.p", "old": "(hidden)", "new": "(hidden)"}])


if __name__ == "__main__":
    unittest.main()
