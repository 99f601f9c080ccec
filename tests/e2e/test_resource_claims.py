"""Who may read and write ResourceClaims, and what restores, undos, capsules and imports do with them."""
import json
import unittest
from typing import Any

from cluster import PATIENT_QUERIES, Cluster, eventually, exchange
from test_backup import Fork

API = "resource.k8s.io/v1"
RBAC = "rbac.authorization.k8s.io/v1"
MERGE = {"Content-Type": "application/merge-patch+json"}
SHARED, GENERATED = {"resourceClaimName": "shared"}, {"resourceClaimTemplateName": "one"}


def create(cluster: Cluster, version: str, kind: str, ns: str | None, name: str, **fields: Any) -> dict:
    return cluster.create({"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}, ns)


def add_pod(cluster: Cluster, ns: str, name: str, source: dict) -> None:
    create(cluster, "v1", "Pod", ns, name, spec={
        "terminationGracePeriodSeconds": 0, "resourceClaims": [{"name": "gpu", **source}],
        "containers": [{"name": "main", "image": "app:1", "resources": {"claims": [{"name": "gpu"}]}}]})


def holders(cluster: Cluster, ns: str) -> list[list[str]]:
    """Returns the pods of each claim, and checks that no device has two claims."""
    statuses = [claim["status"] for claim in cluster.get(f"/apis/{API}/namespaces/{ns}/resourceclaims")["items"]]
    devices = [s["allocation"]["devices"]["results"][0]["device"] for s in statuses if "allocation" in s]
    assert len(devices) == len(set(devices)), statuses
    return sorted([pod["name"] for pod in s.get("reservedFor", [])] for s in statuses)


class ResourceClaims(unittest.TestCase):
    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Cluster("--nodes", "0", "--sim-nodes", "2", "--runtime", "sim", *PATIENT_QUERIES, masters=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.wait_for_nodes(2)

    def run_command(self, *args: Any) -> str:
        return self.cluster.logship(*args, "--kubeconfig", self.cluster.kubeconfig).stdout

    def revision(self) -> str:
        return self.cluster.get("/api/v1/pods")["metadata"]["resourceVersion"]

    def stage(self, ns: str) -> None:
        """Creates a driver with two devices on sim-0. Pod `a` holds one by a named claim, and `b` by a template."""
        c, driver = self.cluster, f"{ns}.example.com"
        c.create_namespace(ns)
        selector = f"device.driver == '{driver}' && device.attributes['{driver}'].model == 'Zorblax 9000x'"
        create(c, API, "DeviceClass", None, ns, spec={"selectors": [{"cel": {"expression": selector}}]})
        create(c, API, "ResourceSlice", None, ns, spec={
            "driver": driver, "nodeName": "sim-0", "pool": {"name": "p", "generation": 1, "resourceSliceCount": 1},
            "devices": [{"name": f"gpu-{i}", "attributes": {"model": {"string": "Zorblax 9000x"}}} for i in (0, 1)]})
        spec = {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": ns}}]}}
        create(c, API, "ResourceClaim", ns, "shared", spec=spec)
        create(c, API, "ResourceClaimTemplate", ns, "one", spec={"spec": spec})
        add_pod(c, ns, "a", SHARED)
        add_pod(c, ns, "b", GENERATED)
        eventually(lambda: holders(c, ns), equals=[["a"], ["b"]])

    def test_an_undo_and_a_restore_bring_back_no_allocation(self) -> None:
        c, ns = self.cluster, "undone"
        self.stage(ns)
        before = self.revision()
        claims = f"/apis/{API}/namespaces/{ns}/resourceclaims"

        def refusal(claim):
            done = c.logship("past", "undo", "--revision", claim["metadata"]["resourceVersion"], "--yes",
                             "--kubeconfig", c.kubeconfig, check=False)
            self.assertEqual(done.returncode, 1)
            return done.stdout + done.stderr
        shared = c.get(f"{claims}/shared")
        self.assertIn("cannot be undone", refusal(shared))
        # Kubernetes' scheduler adds the finalizer with an update of its own.
        for finalizers in None, shared["metadata"]["finalizers"]:
            _, protected = c.call("PATCH", f"{claims}/shared", {"metadata": {"finalizers": finalizers}},
                                  headers={"Content-Type": "application/merge-patch+json"})
        self.assertIn("its devices are allocated", refusal(protected))
        bob = {"Impersonate-User": "bob", "Impersonate-Group": "system:masters"}
        c.call("DELETE", claims, headers=bob)
        c.call("DELETE", f"/api/v1/namespaces/{ns}/pods", headers=bob)
        for name in "cd":
            add_pod(c, ns, name, GENERATED)
        eventually(lambda: holders(c, ns), equals=[["c"], ["d"]])
        self.run_command("past", "undo", "-n", ns, "--since", before, "--user", "bob", "--yes")
        eventually(lambda: holders(c, ns), equals=[[], [], ["c"], ["d"]])
        self.assertNotIn("finalizers", c.get(f"{claims}/shared")["metadata"])

        c.call("DELETE", f"/api/v1/namespaces/{ns}")
        eventually(lambda: c.call("GET", f"/api/v1/namespaces/{ns}")[0], equals=404)
        self.run_command("past", "restore", f"ns/{ns}", "--at", before)
        eventually(lambda: holders(c, ns), equals=[["a"], ["b"]])

    def test_a_capsule_allocates_and_an_import_takes_the_class(self) -> None:
        c, capsule = self.cluster, self.cluster.dir / "capsule"
        self.stage("masked")
        self.run_command("capsule", "-n", "masked", "--since", self.revision(), "--out", capsule)
        self.assertNotIn(b"Zorblax", capsule.read_bytes())
        fork = Fork("--from", capsule, masters=1)
        self.addCleanup(fork.close)
        add_pod(fork, "masked", "c", GENERATED)
        eventually(lambda: holders(fork, "masked"), equals=[[], ["a"], ["b"]])
        fork.call("DELETE", "/api/v1/namespaces/masked/pods/b")
        eventually(lambda: holders(fork, "masked"), equals=[["a"], ["c"]])

        self.stage("moved")
        c.logship("import", "moved", "--from-kubeconfig", c.kubeconfig, "--kubeconfig", fork.kubeconfig, "--yes")
        fork.get(f"/apis/{API}/deviceclasses/moved")
        eventually(lambda: holders(fork, "moved"), equals=[[], []])

    def test_a_node_reaches_only_its_own_claims_and_slices(self) -> None:
        c = self.cluster
        self.stage("nodes")

        def call(node: str, method: str, path: str, body: dict | None = None) -> int:
            user = {"Impersonate-User": f"system:node:{node}", "Impersonate-Group": "system:nodes"}
            return c.call(method, path, body, headers={**user, **(MERGE if body else {})})[0]

        claims = f"/apis/{API}/namespaces/nodes/resourceclaims"
        paths = [f"{claims}/{claim['metadata']['name']}" for claim in c.get(claims)["items"]]
        for path in *paths, f"/apis/{API}/resourceslices/nodes":
            self.assertEqual([call(node, "GET", path) for node in ("sim-0", "sim-1")], [200, 403], path)
        self.assertEqual(call("sim-0", "GET", claims), 403)
        other = {"status": {"resourceClaimStatuses": [{"name": "gpu", "resourceClaimName": "other"}]}}
        self.assertEqual(call("sim-0", "PATCH", "/api/v1/namespaces/nodes/pods/b/status", other), 403)

        node = create(c, "v1", "Node", None, "retired")
        owner = {"apiVersion": "v1", "kind": "Node", "name": "retired", "uid": node["metadata"]["uid"]}
        c.call("PATCH", path, {"metadata": {"ownerReferences": [owner]}}, headers=MERGE)
        c.call("DELETE", "/api/v1/nodes/retired")
        eventually(lambda: c.call("GET", path)[0], equals=404)

    def test_a_driver_writes_only_its_device_statuses_on_its_node(self) -> None:
        c, ns = self.cluster, "drivers"
        self.stage(ns)
        path = f"/apis/{API}/namespaces/{ns}/resourceclaims/shared/status"
        create(c, "v1", "Pod", ns, "far", spec={"nodeName": "sim-1", "containers": [{"name": "c", "image": "i"}]})

        def grant(name: str, verb: str, part: str, *names: str) -> None:
            create(c, RBAC, "ClusterRole", None, name, rules=[{
                "apiGroups": ["resource.k8s.io"], "resources": [f"resourceclaims/{part}"], "verbs": [verb],
                "resourceNames": names}])
            create(c, RBAC, "ClusterRoleBinding", None, name, roleRef={"kind": "ClusterRole", "name": name},
                   subjects=[{"kind": "ServiceAccount", "namespace": ns, "name": "default"}])

        def write(pod: str, **status: Any) -> str:
            """Returns the reason why the pod's token may not write this, or "allowed"."""
            token = c.call("POST", f"/api/v1/namespaces/{ns}/serviceaccounts/default/token", {
                "spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": pod}}})[1]["status"]["token"]
            connection = c.connect(tls=c.anonymous())
            self.addCleanup(connection.close)
            code, answer = exchange(connection, "PATCH", f"{path}?dryRun=All", json.dumps({"status": status}),
                                    {"Authorization": f"Bearer {token}", **MERGE})
            return "allowed" if code == 200 else answer["message"]

        result = c.get(path)["status"]["allocation"]["devices"]["results"][0]
        devices = [{key: result[key] for key in ("driver", "pool", "device")}]
        grant("other-driver", "arbitrary-node:patch", "driver", "other.example.com")
        grant("status", "patch", "status")
        eventually(lambda: "cannot associated-node:patch" in write("a", devices=devices))
        grant("own-node", "associated-node:patch", "driver", result["driver"])
        eventually(lambda: write("a", devices=devices), equals="allowed")
        self.assertRegex(write("far", devices=devices), "is forbidden: User .* cannot arbitrary-node:patch")
        self.assertRegex(write("a", reservedFor=None), "is forbidden: User .*resourceclaims/binding")
        self.assertEqual(c.call("PATCH", path, {"status": {"devices": devices}}, headers=MERGE)[0], 200)
        self.assertIn("cannot arbitrary-node:patch", write("far", devices=None))
        grant("binding", "patch", "binding")
        eventually(lambda: write("far", reservedFor=None, allocation=None), equals="allowed")


if __name__ == "__main__":
    unittest.main()
