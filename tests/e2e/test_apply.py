"""`kubectl apply --server-side`, with kubectl 1.20 and a current one: field managers, conflicts, merged lists."""
import json
import re

from cluster import ClusterTest, KubectlMixin, eventually, kubectl_120, kubectl_current

WEB = """
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web, labels: {app: web}}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: web
        image: busybox
        ports: [{containerPort: 80}]
"""
MAP = """
apiVersion: v1
kind: ConfigMap
metadata: {name: map}
data: {%s}
"""
SIDECAR = """
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web}
spec:
  template:
    spec:
      containers:
      - {name: log, image: busybox}
"""
LABELLED = """
apiVersion: v1
kind: Pod
metadata:
  name: %s
  labels: {mine: x}
"""


class Apply(KubectlMixin):
    """The tests of both classes below."""

    def k(self, *args, **kwargs):
        return self.cluster.kubectl(*args, kubectl=self.binary, **kwargs)

    def kn(self, *args, **kwargs):
        return self.k("-n", self.ns, *args, **kwargs)

    def apply(self, manifest, manager="one"):
        """As kubectl does it, but without its start."""
        kind, name = re.search(r"kind: (\w+)\nmetadata:\s+{?name: (\w[\w-]*)", manifest).groups()
        path = {"ReplicaSet": "apis/apps/v1", "ConfigMap": "api/v1", "Pod": "api/v1"}[kind]
        status, answer = self.cluster.call(
            "PATCH", f"/{path}/namespaces/{self.ns}/{kind.lower()}s/{name}?fieldManager={manager}", manifest,
            headers={"Content-Type": "application/apply-patch+yaml"})
        self.assertIn(status, (200, 201), answer)

    def kubectl_apply(self, manifest, *args, manager="one", **kwargs):
        return self.kn("apply", "--server-side", f"--field-manager={manager}", *args, "-f", "-",
                       stdin=manifest, **kwargs)

    def get(self, path):
        group = "apis/apps/v1" if path.startswith("replicasets") else "api/v1"
        return self.cluster.get(f"/{group}/namespaces/{self.ns}/{path}")

    def managers(self, path):
        return {e["manager"]: e["fieldsV1"]
                for e in self.get(path)["metadata"].get("managedFields", [])}

    def test_apply_creates_and_owns_the_applied_fields(self):
        made = json.loads(self.kubectl_apply(WEB, "-o", "json").stdout)["metadata"]
        self.assertEqual(
            {"one": {"f:metadata": {"f:labels": {"f:app": {}}},
                     "f:spec": {"f:replicas": {}, "f:selector": {}, "f:template": {
                         "f:metadata": {"f:labels": {"f:app": {}}},
                         "f:spec": {"f:containers": {'k:{"name":"web"}': {
                             ".": {}, "f:image": {}, "f:name": {}, "f:ports": {
                                 'k:{"containerPort":80,"protocol":"TCP"}': {
                                     ".": {}, "f:containerPort": {}}}}}}}}}},
            self.managers("replicasets/web"))
        eventually(lambda: self.get("replicasets/web")["status"].get("readyReplicas") == 2)
        self.cluster.wait_until_idle()
        before = self.get("replicasets/web")
        self.assertIn("serverside-applied", self.kubectl_apply(WEB).stdout)
        self.assertEqual(before, self.get("replicasets/web"), "applying the same manifest again changed the object")
        self.assertEqual(made["generation"], before["metadata"]["generation"])
        self.assertNotEqual(made["resourceVersion"], before["metadata"]["resourceVersion"])

    def test_scale_takes_the_replicas_from_the_applier(self):
        self.apply(WEB)
        self.kn("scale", "rs", "web", "--replicas=3")
        refused = self.kubectl_apply(WEB, check=False).stderr
        self.assertIn('with subresource "scale" using apps/v1: .spec.replicas', refused)
        self.apply(WEB.replace("  replicas: 2\n", ""))
        self.assertEqual(3, self.get("replicasets/web")["spec"]["replicas"])

    def test_fields_changed_by_another_manager_conflict_until_forced(self):
        self.apply(WEB)
        self.kn("patch", "rs", "web", "-p", '{"spec":{"replicas":3}}')
        refused = self.kubectl_apply(WEB, check=False)
        self.assertNotEqual(0, refused.returncode)
        self.assertRegex(refused.stderr, r'Apply failed with 1 conflict: conflict with "[^"]*" '
                                         r'using apps/v1: \.spec\.replicas')
        self.assertIn("Please review the fields above--they currently have other managers",
                      refused.stderr)
        self.assertEqual(3, self.get("replicasets/web")["spec"]["replicas"])
        self.kubectl_apply(WEB, "--force-conflicts")
        self.assertEqual(2, self.get("replicasets/web")["spec"]["replicas"])
        self.assertEqual(["one"], list(self.managers("replicasets/web")))

    def test_fields_left_out_keep_the_value_of_their_other_manager(self):
        self.apply(WEB)
        self.kn("patch", "rs", "web", "-p", '{"spec":{"replicas":3}}')
        self.apply(WEB.replace("  replicas: 2\n", ""))
        self.assertEqual(3, self.get("replicasets/web")["spec"]["replicas"])

    def test_two_managers_share_a_map(self):
        self.apply(MAP % "a: '1', b: '1'")
        self.apply(MAP % "a: '1', c: '1'", manager="two")
        self.apply(MAP % "b: '1'")
        self.assertEqual({"a": "1", "b": "1", "c": "1"}, self.get("configmaps/map")["data"])
        self.apply(MAP % "c: '1'", manager="two")
        self.assertEqual({"b": "1", "c": "1"}, self.get("configmaps/map")["data"])
        several = self.kubectl_apply(MAP % "b: '2', c: '2'", manager="three", check=False).stderr
        self.assertIn('Apply failed with 2 conflicts: conflicts with "one":\n- .data.b\n'
                      'conflicts with "two":\n- .data.c\n', several)

    def test_lists_are_merged_by_key(self):
        self.apply(WEB)
        self.kubectl_apply(SIDECAR, "--validate=false", manager="two")

        def names():
            spec = self.get("replicasets/web")["spec"]["template"]["spec"]
            return [c["name"] for c in spec["containers"]]

        self.assertEqual(["web", "log"], names())
        self.apply(WEB)
        self.assertEqual(["web", "log"], names())
        self.apply(SIDECAR.replace("\n      - {name: log, image: busybox}", " []"), manager="two")
        self.assertEqual(["web"], names())

    def test_dry_run_changes_nothing(self):
        self.apply(MAP % "a: '1'")
        shown = self.kubectl_apply(MAP % "a: '2'", "--dry-run=server", "-o", "json").stdout
        self.assertEqual({"a": "2"}, json.loads(shown)["data"])
        self.assertEqual({"a": "1"}, self.get("configmaps/map")["data"])
        self.kubectl_apply(MAP.replace("map}", "new}") % "a: '1'", "--dry-run=server")
        self.assertEqual(404, self.cluster.call("GET", f"/api/v1/namespaces/{self.ns}/configmaps/new")[0])

    def test_change_from_client_side_to_server_side_apply(self):
        self.kn("apply", "-f", "-", stdin=MAP % "a: '1', b: '1'")
        self.kn("apply", "--server-side", "-f", "-", stdin=MAP % "a: '2', b: '1'")
        self.assertEqual("2", self.get("configmaps/map")["data"]["a"])
        self.kn("apply", "--server-side", "-f", "-", stdin=MAP % "a: '3'")
        self.assertEqual("3", self.get("configmaps/map")["data"]["a"])

    def test_other_kubectl_commands_name_their_manager(self):
        self.kn("create", "configmap", "map", "--from-literal=a=1")
        self.kn("label", "cm", "map", "l=1")
        self.kn("annotate", "cm", "map", "n=1")
        self.kn("patch", "cm", "map", "-p", '{"data":{"a":"2"}}')
        managers = self.managers("configmaps/map")
        first = "kubectl-create" if "kubectl-create" in managers else "kubectl"
        self.assertEqual({"f:metadata": {"f:labels": {".": {}, "f:l": {}}}}, managers["kubectl-label"])
        self.assertEqual({"f:data": {"f:a": {}}}, managers["kubectl-patch"])
        self.assertEqual({"f:data": {}}, managers[first])

    def test_pods_of_a_replica_set_have_no_managed_fields(self):
        """These pods share one stored body. The first apply adds an entry for the fields that existed before."""
        self.apply(WEB)
        eventually(lambda: len(self.get("pods")["items"]) == 2)
        pod = self.get("pods")["items"][0]
        self.assertNotIn("managedFields", pod["metadata"])
        name = pod["metadata"]["name"]
        self.apply(LABELLED % name)
        self.assertIn("one", self.managers(f"pods/{name}"))
        self.assertEqual({"app": "web", "mine": "x"}, self.get(f"pods/{name}")["metadata"]["labels"])

    def test_unknown_fields_are_refused(self):
        wrong = self.kubectl_apply(MAP.replace("\ndata:", "\ndate:") % "a: '1'", "--validate=false", check=False)
        self.assertNotEqual(0, wrong.returncode)
        self.assertIn("date", wrong.stderr)


class OldKubectl(Apply, ClusterTest):
    find = staticmethod(kubectl_120)

    def test_managed_fields_are_shown(self):
        self.apply(MAP % "a: '1'")
        self.assertIn("manager: one", self.kn("get", "cm", "map", "-o", "yaml").stdout)


class CurrentKubectl(Apply, ClusterTest):
    find = staticmethod(kubectl_current)

    def test_managed_fields_are_shown_on_request(self):
        self.apply(MAP % "a: '1'")
        self.assertNotIn("manager:", self.kn("get", "cm", "map", "-o", "yaml").stdout)
        self.assertIn("manager: one", self.kn("get", "cm", "map", "-o", "yaml",
                                              "--show-managed-fields").stdout)
