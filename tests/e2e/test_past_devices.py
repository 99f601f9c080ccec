"""`kubectl past devices`, `why` and `what-broke` for pods with resource claims and extended resources."""
import csv
import json
import time
import unittest

from cluster import PATIENT_QUERIES, Cluster, eventually
from incidents import Stage


class PastDevices(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster("--nodes", "0", "--sim-nodes", "1", "--runtime", "sim", *PATIENT_QUERIES, masters=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.wait_for_nodes(1)

    def past(self, *args):
        return self.cluster.logship("past", *args, "--kubeconfig", self.cluster.kubeconfig)

    def holders(self, *args):
        items = json.loads(self.past("devices", *args, "-o", "json").stdout)["items"]
        return [(item.get("device", item["count"]), item.get("pod"), "to" in item) for item in items]

    def revision(self):
        return self.cluster.get("/api/v1/pods")["metadata"]["resourceVersion"]

    def stage(self, name, devices, **reach):
        """A namespace with the template `gpu`, for a class and a driver of its own."""
        s, driver = Stage(self.cluster, name), f"{name}.example.com"
        s.create("setup", "DeviceClass", name,
                 spec={"selectors": [{"cel": {"expression": f"device.driver == '{driver}'"}}]})
        s.create("setup", "ResourceSlice", name, spec={
            "driver": driver, **(reach or {"nodeName": s.node(0)}),
            "pool": {"name": "pool", "generation": 1, "resourceSliceCount": 1},
            "devices": [{"name": f"gpu-{i}"} for i in range(devices)]})
        self.add_template(s, name)
        return s

    def add_template(self, s, device_class):
        s.create("setup", "ResourceClaimTemplate", "gpu", spec={
            "spec": {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": device_class}}]}}})

    CLAIMS = {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": "gpu"}]}

    def run_pod(self, s, name, **template):
        template = s.template(name, terminationGracePeriodSeconds=1, **template)
        s.create("setup", "Pod", name, metadata={"name": name, **template["metadata"]}, spec=template["spec"])

    def wait_for_shortage(self, s, app):
        eventually(lambda: "cannot allocate all claims" in json.dumps(s.pods(app)))

    def test_a_device_of_a_claim_changes_hands(self):
        s = self.stage("turns", 1)
        start = self.revision()
        self.run_pod(s, "first", **self.CLAIMS)
        s.wait_ready("first", 1)
        self.run_pod(s, "second", **self.CLAIMS)
        self.wait_for_shortage(s, "second")
        crowded = self.revision()
        s.delete("setup", "Pod", "first")
        s.wait_ready("second", 1)

        self.assertEqual(self.holders("-n", s.ns, "--at", start), [])
        self.assertEqual(self.holders("-n", s.ns, "--at", crowded), [("pool/gpu-0", "first", False)])
        self.assertEqual(self.holders("-n", s.ns), [("pool/gpu-0", "second", False)])
        both = [("pool/gpu-0", "first", True), ("pool/gpu-0", "second", False)]
        self.assertEqual(self.holders("--device", "turns.example.com/pool/gpu-0", "--since", start), both)
        self.assertEqual(self.holders(f"node/{s.node(0)}", "-n", s.ns, "--since", crowded), both)
        self.assertEqual(self.holders("pod/first", "-n", s.ns, "--since", start), both[:1])
        self.assertEqual(self.holders("node/other", "--since", start), [])
        self.assertRegex(self.past("devices", "-n", s.ns, "--at", crowded).stdout,
                         r"(?s)pool/gpu-0 +first .*WAITING POD.*\nsecond .*cannot allocate all claims")
        self.assertIn("cannot allocate all claims", self.past("why", "pod/second", "-n", s.ns, "--at", crowded).stdout)
        table = self.past("devices", "-n", s.ns, "--since", start, "-o", "csv").stdout
        first, second = csv.DictReader(table.splitlines())
        self.assertLess(int(first["toRevision"]), int(second["fromRevision"]))

        s.create("setup", "Role", "past", rules=[
            {"apiGroups": [""], "resources": ["namespaces/past", "pods"], "verbs": ["get", "list"]}])
        s.create("setup", "RoleBinding", "past", subjects=[{"kind": "User", "name": "ann"}],
                 roleRef={"kind": "Role", "name": "past"})

        def ask(query):
            return self.cluster.call("GET", f"/logship/past/devices?{query}", headers={"Impersonate-User": "ann"})
        eventually(lambda: ask("namespace=turns")[0], equals=200)
        answer = ask("namespace=turns&since=1")[1]
        self.assertEqual((answer["items"], answer["incomplete"]), ([], True))
        self.assertIn("resourceclaims", answer["notes"][0])
        self.assertEqual(ask("since=1")[0], 403)

    def test_a_network_attached_device_is_listed_with_the_node_of_its_pod(self) -> None:
        s = self.stage("fabric", 1, allNodes=True)
        start, node = self.revision(), f"node/{s.node(0)}"
        self.run_pod(s, "user", **self.CLAIMS)
        s.wait_ready("user", 1)
        for period in (), ("--since", start):
            self.assertEqual(self.holders(node, "-n", s.ns, *period), [("pool/gpu-0", "user", False)])
            self.assertEqual(self.holders("node/other", "-n", s.ns, *period), [])
        s.delete("setup", "Pod", "user")
        eventually(lambda: self.holders(node, "-n", s.ns, "--since", start), equals=[("pool/gpu-0", "user", True)])

    def test_the_ids_of_a_device_plugin_replace_the_count(self):
        s = Stage(self.cluster, "plugin")
        s.create("setup", "Node", "without-agent")
        start = self.revision()

        def report(phase, *ids):
            devices = [{"name": "example.com/gpu", "resources": [{"resourceID": i, "health": "Healthy"} for i in ids]}]
            status = {"phase": phase, "containerStatuses": [{"name": "main", "allocatedResourcesStatus": devices}]}
            s.call("setup", "PATCH", s.path("Pod", "train/status"), {"status": status}, "application/merge-patch+json")
            return self.holders("-n", s.ns, "--since", start)
        self.run_pod(s, "plain", nodeName="without-agent")
        self.run_pod(s, "train", nodeName="without-agent", container={"resources": {"limits": {"example.com/gpu": 2}}})
        self.assertEqual(self.holders("-n", s.ns), [(2, "train", False)])
        self.assertEqual(report("Running", "a"), [(1, "train", False), ("a", "train", False)])
        self.assertEqual(report("Running", "a", "b"), [("a", "train", False), ("b", "train", False)])
        self.assertEqual(report("Running"), [("a", "train", False), ("b", "train", False)])
        self.assertEqual(report("Succeeded", "a", "b"), [("a", "train", True), ("b", "train", True)])
        self.assertEqual(self.holders("-n", s.ns), [])
        s.delete("setup", "Node", "without-agent")

    def assert_cause(self, s, text):
        s.patch("ivan", "Deployment", "web", spec={"replicas": 2})
        self.wait_for_shortage(s, "web")
        self.assertRegex(self.past("what-broke", "deploy/web", "-n", s.ns).stdout, f"^Likely cause: {text}.* mallory")

    def serving(self, name):
        s = self.stage(name, 3)
        s.deploy("setup", "web", 1, **self.CLAIMS)
        s.wait_ready("web", 1)
        time.sleep(1)  # A pod without a readiness probe counts as having worked only after a second.
        return s

    def test_an_edited_class_is_the_cause(self):
        s = self.serving("edited")
        s.patch("mallory", "DeviceClass", "edited", spec={"selectors": [{"cel": {"expression": "false"}}]})
        self.assert_cause(s, "DeviceClass edited was changed")

    def test_a_workload_that_took_the_devices_is_the_cause(self):
        s, other = self.serving("crowded"), Stage(self.cluster, "greedy")
        self.add_template(other, "crowded")
        other.deploy("mallory", "train", 2, **self.CLAIMS)
        other.wait_ready("train", 2)
        self.assert_cause(s, "Deployment train was created")
