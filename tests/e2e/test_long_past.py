"""In a long log, a read of the past rebuilds only what it asks for, and still equals what was served then."""
import json
import unittest

from cluster import Cluster, config_map, eventually, replica_set
from workload import CONFIG_MAPS, MERGE, REPLICA_SETS

EVENTS = "/api/v1/namespaces/default/events"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
TREES = "/apis/example.com/v1/namespaces/default/trees"
PATHS = (CONFIG_MAPS, f"{CONFIG_MAPS}/a", "/api/v1/configmaps", "/api/v1/namespaces/default", TREES, f"{TREES}/oak",
         "/apis/example.com/v1", f"{REPLICA_SETS}/web/scale", f"{EVENTS}?fieldSelector=involvedObject.name%3Da",
         "/apis/events.k8s.io/v1/namespaces/default/events?fieldSelector=regarding.name%3Da")


class LongPast(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = Cluster("--nodes", "0", "--sim-nodes", "20", "--runtime", "sim", masters=1)
        self.addCleanup(self.cluster.close)

    def read_all(self, prefix: str = "") -> list[object]:
        return [answer.get("items", answer) for answer in (self.cluster.get(prefix + path) for path in PATHS)]

    def scale(self, replicas: int) -> None:
        self.cluster.call("PATCH", f"{REPLICA_SETS}/web", {"spec": {"replicas": replicas}}, headers=MERGE)
        eventually(lambda: self.cluster.get(f"{REPLICA_SETS}/web")["status"].get("readyReplicas", 0) == replicas)

    def test_parts_of_a_state(self) -> None:
        c = self.cluster
        version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
        c.call("POST", DEFINITIONS, {"metadata": {"name": "trees.example.com"}, "spec": {
            "group": "example.com", "scope": "Namespaced", "names": {"plural": "trees", "kind": "Tree"},
            "versions": [version]}})
        oak = {"apiVersion": "example.com/v1", "kind": "Tree", "metadata": {"name": "oak"}}
        eventually(lambda: c.call("POST", TREES, oak)[0] == 201)
        c.call("POST", CONFIG_MAPS, config_map("a", k="1"))
        c.call("POST", EVENTS, {"metadata": {"name": "e"}, "involvedObject": {"name": "a", "namespace": "default"}})
        c.call("POST", REPLICA_SETS, replica_set("web", 0))
        while c.status()["revision"] < 34_000:
            self.scale(1000)
            self.scale(0)
        revision = c.wait_until_idle()["revision"]
        then = self.read_all()
        self.assertTrue(all(then), then)
        c.call("DELETE", f"{CONFIG_MAPS}/a")
        self.assertEqual(self.read_all(f"/logship/at/{revision}"), then)
        self.assertTrue(list(c.dir.glob("m*/past-index/1.span")))
        exact = c.get(f"{CONFIG_MAPS}?resourceVersion={revision}&resourceVersionMatch=Exact")
        self.assertEqual(exact["items"], then[0])
        c.call("DELETE", f"{DEFINITIONS}/trees.example.com")
        eventually(lambda: c.call("GET", TREES)[0] == 404)
        self.assertEqual(self.read_all(f"/logship/at/{revision - 1}")[4:7], then[4:7])

        diff = "past", "diff", "-A", "--since", "1", "--until", str(revision), "--kubeconfig", str(c.kubeconfig)
        self.assertRegex(c.logship(*diff).stdout, "configmaps/a +created")
        whole, first = (c.logship(*diff, "-o", "json", *limit) for limit in ((), ("--limit", "510")))
        self.assertEqual(json.loads(first.stdout)["items"], json.loads(whole.stdout)["items"][:510])
        self.assertIn("Only the first 2 ", c.logship(*diff, "--limit", "2").stderr)

        pages = "/logship/at/now/api/v1/namespaces?limit=1"
        token = c.get(pages)["metadata"]["continue"]
        c.call("POST", REPLICA_SETS, replica_set("many", 5001))
        eventually(lambda: c.get(f"{REPLICA_SETS}/many")["status"].get("replicas") == 5001)
        self.assertEqual(c.call("GET", f"{pages}&continue={token}")[0], 200)
        large = "past", "diff", "pods", "--since", str(revision + 1), "--kubeconfig", str(c.kubeconfig)
        self.assertEqual(c.logship(*large, check=False).returncode, 3)
        self.assertEqual(len(json.loads(c.logship(*large, "-o", "json").stdout)["items"]), 5001)
