"""Tests what `kubectl past undo` does about the objects made under a change, and what it says that it deletes."""
import json
import subprocess
from typing import Any

from cluster import LOGSHIP, Cluster, ClusterTest, eventually

Doc = dict[str, Any]
GROUPS = {"apps": "Deployment StatefulSet", "batch": "CronJob Job", "policy": "PodDisruptionBudget",
          "scheduling.k8s.io": "PriorityClass", "node.k8s.io": "RuntimeClass", "storage.k8s.io": "StorageClass",
          "admissionregistration.k8s.io": "MutatingAdmissionPolicy MutatingAdmissionPolicyBinding",
          "apiextensions.k8s.io": "CustomResourceDefinition", "ops.example.com": "Cache Flow Ledger Pool Quorum"}
NOWHERE = {"nodeSelector": {"pool": "missing"}}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


def api_version(kind: str) -> str:
    return next((f"{group}/v1" for group, kinds in GROUPS.items() if kind in kinds.split()), "v1")


def template(name: str, container: Doc | None = None, **spec: Any) -> Doc:
    return {"metadata": {"labels": {"app": name}}, "spec": {"terminationGracePeriodSeconds": 0, **spec, "containers": [
        {"name": "c", "image": "busybox", "imagePullPolicy": "Never", "command": ["sleep", "1d"],
         **(container or {})}]}}


def reading(config: str) -> Doc:
    return template("web", {"envFrom": [{"configMapRef": {"name": config}}]})


def owned_by(owner: Doc) -> Doc:
    return {"ownerReferences": [{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True,
                                 "name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"]}]}


def listed(report: Doc, group: str = "pods") -> list[tuple[str, bool]]:
    """Returns the first word of each object's name, and whether it was replaced."""
    return [(item["name"].split("-")[0], item["replaced"]) for item in report.get(group, [])]


class UndoEffects(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Cluster("--nodes", "0", "--sim-nodes", "1", "--runtime", "sim",
                              "--history-query-ms", "60000", masters=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.wait_for_nodes(1)

    def setUp(self) -> None:
        self.ns = self.id().split(".test_")[-1].replace("_", "-")[:40].strip("-")
        self.cluster.create_namespace(self.ns)
        eventually(lambda: self.get("ServiceAccount", "default"))

    def path(self, kind: str) -> str:
        plural = kind.lower().removesuffix("y") + {"y": "ies", "s": "es"}.get(kind[-1], "s")
        is_global = ".k8s.io" in api_version(kind) or kind in ("Namespace", "Node", "PersistentVolume")
        root = "/api/v1" if api_version(kind) == "v1" else f"/apis/{api_version(kind)}"
        return f"{root}/{plural}" if is_global else f"{root}/namespaces/{self.ns}/{plural}"

    def get(self, kind: str, name: str) -> Doc:
        status, answer = self.cluster.call("GET", f"{self.path(kind)}/{name}")
        return answer if status == 200 else {}

    def create(self, kind: str, name: str, metadata: Doc | None = None, **body: Any) -> Doc:
        status, answer = self.cluster.call("POST", self.path(kind), {
            "apiVersion": api_version(kind), "kind": kind, "metadata": {"name": name, **(metadata or {})}, **body})
        self.assertEqual(status, 201, answer)
        return answer

    def change(self, kind: str, name: str, **body: Any) -> Doc:
        status, answer = self.cluster.call("PATCH", f"{self.path(kind)}/{name}", body,
                                           headers={"Content-Type": "application/merge-patch+json"})
        self.assertEqual(status, 200, answer)
        return answer

    def pod(self, app: str, phase: str = "Running") -> Doc:
        return eventually(lambda: [
            pod for pod in self.cluster.get(f"{self.path('Pod')}?labelSelector=app={app}")["items"]
            if pod["status"]["phase"] == phase and pod["status"].get("conditions")
            and "deletionTimestamp" not in pod["metadata"]])[0]

    def start(self, name: str, pod: Doc | None = None, phase: str = "Running", kind: str = "Deployment",
              metadata: Doc | None = None, **spec: Any) -> Doc:
        workload = self.create(kind, name, metadata, spec={
            "selector": {"matchLabels": {"app": name}}, "template": pod or template(name), **spec})
        self.pod(name, phase)
        return workload

    def define(self, kind: str) -> Doc:
        plural = f"{kind.lower()}s"
        crd = self.create("CustomResourceDefinition", f"{plural}.ops.example.com", spec={
            "group": "ops.example.com", "scope": "Namespaced", "names": {"plural": plural, "kind": kind},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
                "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]})
        eventually(lambda: self.cluster.call("GET", self.path(kind))[0] == 200)
        return crd

    def command(self, change: Doc, *options: str) -> list[str]:
        return [str(LOGSHIP), "past", "undo", "--kubeconfig", str(self.cluster.kubeconfig), "--wait=false",
                "--revision", change["metadata"]["resourceVersion"], *options]

    def text(self, change: Doc, *options: str, answers: str = "") -> str:
        done = subprocess.run(self.command(change, *options), input=answers, capture_output=True, text=True,
                              timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def undo(self, change: Doc, *options: str) -> Doc:
        return json.loads(self.text(change, "--yes", "-o", "json", *options))

    def test_jobs_go_only_on_request(self) -> None:
        def run(name: str) -> Doc:
            change = self.change("CronJob", "report", spec={"jobTemplate": {"spec": {"template": template(name)}}})
            self.create("Job", name, owned_by(change), spec=change["spec"]["jobTemplate"]["spec"])
            self.pod(name)
            return change
        self.create("CronJob", "report", spec={"schedule": "@daily", "suspend": True, "jobTemplate": {
            "spec": {"template": template("report", restartPolicy="Never")}}})
        run("good")
        report = self.undo(run("kept"))
        self.assertEqual((listed(report, "jobs"), listed(report)), ([("kept", False)], []))
        self.assertEqual(report["jobs"][0]["command"], f"kubectl -n {self.ns} delete job kept")
        self.assertIn("jobs/asked deleted", self.text(run("asked"), answers="y\ny\n"))
        self.create("PodDisruptionBudget", "b", spec={"minAvailable": 1, "selector": {"matchLabels": {"app": "safe"}}})
        self.assertIn("disruption budget", self.undo(run("safe"), "--replace-pods", "all")["jobs"][0]["error"])
        self.assertEqual([job["metadata"]["name"] for job in self.cluster.get(self.path("Job"))["items"]],
                         ["good", "kept", "safe"])

    def test_a_return_to_an_earlier_volume_is_no_conflict(self) -> None:
        mounts = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
        self.create("PersistentVolumeClaim", "data", spec=CLAIM)
        self.start("web", template("web", mounts, volumes=[{"name": "data", "emptyDir": {}}]))
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
        change = self.change("Deployment", "web", spec={"template": {"spec": {"volumes": volumes}}})
        eventually(lambda: self.get("PersistentVolumeClaim", "data")["status"]["phase"], equals="Bound")
        self.assertIn("starts without the DATA", json.dumps(self.undo(change)))
        self.assertIn("emptyDir", self.get("Deployment", "web")["spec"]["template"]["spec"]["volumes"][0])

    def test_a_scheduled_job_has_one_status(self) -> None:
        self.create("CronJob", "tick", spec={"schedule": "@every 1s", "concurrencyPolicy": "Forbid", "jobTemplate": {
            "spec": {"template": template("tick", restartPolicy="Never")}}})
        eventually(lambda: [job for job in self.cluster.get(self.path("Job"))["items"] if job["status"]])
        listing = subprocess.check_output(["kubectl", "--kubeconfig", self.cluster.kubeconfig, "get", "--raw",
                                           self.path("Job")], text=True)
        self.assertEqual(listing.count('"status":{'), 1)

    def test_readers_of_a_config_map(self) -> None:
        def reader(name: str, file: str, **spec: Any) -> Doc:
            items = [{"key": key, "path": f"{key}.conf"} for key in "xy"]
            return template(name, {"volumeMounts": [{"name": "v", "mountPath": "/conf", "subPath": file}]},
                            volumes=[{"name": "v", "configMap": {"name": "a", "items": items}}], **spec)
        created = self.create("ConfigMap", "a", data={"x": "1", "y": "1"})
        self.start("other", reader("other", "y.conf"))
        self.assertIn("would need ConfigMap a", self.undo(created, "--dry-run")["pods"][0]["obstacle"])
        bad = self.change("ConfigMap", "a", data={"x": "2"})
        for name, file in ("part", "x.conf"), ("whole", ""), ("unaffected", "y.conf"):
            self.start(name, reader(name, file))
        self.create("Job", "once", spec={"backoffLimit": 0, "template": reader("once", "", restartPolicy="Never")})
        self.pod("once")
        self.assertEqual(listed(self.undo(bad, "--replace-pods", "all")),
                         [("once", False), ("part", True), ("whole", True)])

    def test_built_in_admission(self) -> None:
        self.create("RuntimeClass", "sandbox", handler="runc")
        self.start("earlier")
        changes = [self.change("ServiceAccount", "default", automountServiceAccountToken=False),
                   self.create("PriorityClass", "low", value=-5, globalDefault=True),
                   self.create("LimitRange", "l", spec={"limits": [{"type": "Container", "default": {"cpu": "50m"}}]}),
                   self.change("RuntimeClass", "sandbox", scheduling=NOWHERE)]
        self.start("own", template("own", {"resources": {"limits": {"cpu": "50m"}}}, automountServiceAccountToken=True,
                                   priorityClassName="system-cluster-critical"))
        self.start("web", template("web", runtimeClassName="sandbox"), "Pending")
        for change in changes:
            self.pod("web", "Pending")
            self.assertEqual(listed(self.undo(change)), [("web", True)], change["kind"])
        self.pod("web")

    def test_inputs_of_a_policy(self) -> None:
        self.create("ConfigMap", "pool", data={"name": "first"})
        self.create("MutatingAdmissionPolicy", "pool", spec={
            "reinvocationPolicy": "Never", "paramKind": {"apiVersion": "v1", "kind": "ConfigMap"},
            "matchConstraints": {"resourceRules": [
                {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]},
            "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {
                "expression": "Object{spec: Object.spec{nodeSelector: {'pool': params.data.name}}}"}}]})
        binding = self.create("MutatingAdmissionPolicyBinding", "pool", spec={
            "policyName": "pool", "matchResources": {"namespaceSelector": {"matchLabels": {"pooled": "yes"}}},
            "paramRef": {"name": "pool", "namespace": self.ns, "parameterNotFoundAction": "Deny"}})
        parameter = self.change("ConfigMap", "pool", data={"name": "second"})
        self.start("unselected", template("unselected", **NOWHERE), "Pending")
        self.ns = "pooled"
        self.cluster.create_namespace(self.ns)
        harmless, label = (self.change("Namespace", self.ns, metadata={"labels": {key: "yes"}})
                           for key in ("billed", "pooled"))
        eventually(lambda: "second" in str(self.cluster.call("POST", f"{self.path('Pod')}?dryRun=All", {
            **template("probe"), "metadata": {"name": "probe"}})[1]))
        self.start("web", phase="Pending")
        self.assertEqual(listed(self.undo(harmless)), [])
        for change in binding, parameter, label:
            self.assertRegex(self.text(change, "--dry-run"),
                             r"replaced:\n  pods/web-.* spec.nodeSelector: will be replaced\nNothing")

    def mutate(self, expression: str, binding: Doc | None = None, **spec: Any) -> None:
        """Creates a policy for the pods of the test's namespace, with the name of that namespace."""
        self.create("MutatingAdmissionPolicy", self.ns, spec={
            "reinvocationPolicy": "Never", **spec, "matchConstraints": {"resourceRules": [
                {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]},
            "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": expression}}]})
        self.create("MutatingAdmissionPolicyBinding", self.ns, spec={
            "policyName": self.ns, **(binding or {}),
            "matchResources": {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.ns}}}})
        for kind in "MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding":
            self.addCleanup(self.cluster.call, "DELETE", f"{self.path(kind)}/{self.ns}")

    def test_custom_parameters_of_a_policy(self) -> None:
        self.define("Pool")
        self.create("Pool", "chosen", {"labels": {"for": "pods"}}, spec={"size": 1})
        self.mutate("Object{metadata: Object.metadata{annotations: {'size': string(params.spec.size * 2)}}}",
                    {"paramRef": {"selector": {"matchLabels": {"for": "pods"}}, "parameterNotFoundAction": "Deny"}},
                    paramKind={"apiVersion": api_version("Pool"), "kind": "Pool"},
                    matchConditions=[{"name": "only", "expression": "object.metadata.labels.app == 'db'"}])
        harmless, bad = self.change("Pool", "chosen", note="a"), self.change("Pool", "chosen", spec={"size": 2})
        self.start("unmatched")
        self.start("db", template("db", {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}), "Pending",
                   "StatefulSet", volumeClaimTemplates=[
                       {"metadata": {"name": "data"}, "spec": {**CLAIM, "storageClassName": "missing"}}])
        self.assertEqual(listed(self.undo(harmless, "--dry-run")), [])
        report = self.undo(bad, "--dry-run")
        self.assertEqual([(pod["name"], pod["reason"]) for pod in report["pods"]], [
            ("db-0", "was admitted after the change of Pool chosen, which affects its metadata.annotations")])
        self.assertNotIn("staleIncomplete", report)

    def test_an_operator_hides_its_template(self) -> None:
        self.define("Quorum")
        owner = owned_by(self.create("Quorum", "q"))
        bad = self.change("ServiceAccount", "default", imagePullSecrets=[{"name": "wrong"}])
        for name, spec in ("inherits", {}), ("own", {"imagePullSecrets": [{"name": "right"}]}):
            self.create("Pod", name, {**owner, "labels": {"app": name}}, spec=template(name, **spec)["spec"])
            self.pod(name)
        self.assertEqual(listed(self.undo(bad, "--dry-run")), [("inherits", False)])

    def test_pods_wait_for_their_operator(self) -> None:
        crd = self.define("Cache")
        self.create("Cache", "c", spec={"size": 1})
        bad = self.change("Cache", "c", spec={"pool": "missing"})
        self.start("db", template("db", **NOWHERE), "Pending", "StatefulSet", owned_by(bad),
                   updateStrategy={"type": "OnDelete"})
        with subprocess.Popen(self.command(bad, "--yes"), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as undo:
            self.assertIn("Waiting for the undo to take effect", undo.stderr.readline())
            self.change("StatefulSet", "db", spec={"template": {"spec": {"nodeSelector": None}}})
            self.assertIn("pods/db-0 deleted", undo.communicate(timeout=120)[0])
        self.pod("db")
        plan = self.cluster.get(f"/logship/past/undo?since={crd['metadata']['resourceVersion']}")
        self.assertRegex(str(plan["deletes"]), "Definition caches.ops.example.com, with [^']*1 pod, [^']*1 caches.ops")
        self.assertNotIn("stale", plan)  # That member says that the master is behind the leader.

    def test_only_empty_claims_are_replaced(self) -> None:
        default = {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
        for name, options in ("kept", ["--replace-pods", "all", "--timeout", "1s"]), ("data", ["--replace-claims"]):
            bad = self.create("StorageClass", f"a-{name}", default, provisioner="example.com/missing")
            self.create("PersistentVolumeClaim", f"alone-{name}", spec=CLAIM)
            self.create("PersistentVolumeClaim", f"bound-{name}", spec={**CLAIM, "volumeName": name})
            self.start(name, phase="Pending", kind="StatefulSet",
                       volumeClaimTemplates=[{"metadata": {"name": name}, "spec": CLAIM}])
            self.assertEqual(listed(self.undo(bad, *options), "claims"),
                             [("alone", False), ("bound", False), (name, name == "data")])
        self.pod("data")

    def test_a_prepared_claim_stays(self) -> None:
        bad = self.create("StorageClass", "a-clone", {"annotations": {
            "storageclass.kubernetes.io/is-default-class": "true"}}, provisioner="example.com/missing")
        self.create("PersistentVolumeClaim", "data-db-0", spec={
            **CLAIM, "dataSource": {"kind": "PersistentVolumeClaim", "name": "backup"}})
        self.start("db", phase="Pending", kind="StatefulSet",
                   volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}])
        self.assertEqual(listed(self.undo(bad, "--replace-claims", "--replace-pods", "none"), "claims"),
                         [("data", False)])

    def test_pods_that_may_not_come_back(self) -> None:
        def run(name: str, container: Doc | None = None, **spec: Any) -> None:
            self.create("Pod", name, {**owned_by(flow), "labels": {"app": name}},
                        spec=template(name, container, **spec)["spec"])
            self.pod(name)
        reads = {"envFrom": [{"configMapRef": {"name": "a"}}]}
        self.define("Flow")
        flow = self.create("Flow", "f")
        created = self.create("ConfigMap", "b", data={"x": "1"})
        self.create("ConfigMap", "a", data={"x": "1"})
        bad = self.change("ConfigMap", "a", data={"x": "2"})
        run("server", {"envFrom": [{"configMapRef": {"name": "b"}}]})
        run("task", reads, restartPolicy="Never")
        self.create("Job", "indexed", spec={
            "completionMode": "Indexed", "completions": 1, "backoffLimitPerIndex": 0,
            "template": template("indexed", reads, restartPolicy="Never")})
        self.pod("indexed")
        preview = self.text(bad, "--dry-run")
        self.assertRegex(preview, "pods/indexed.*: stays, because its Job would fail")
        self.assertRegex(preview, "pods/task.*: stays, unless you add")
        self.assertRegex(self.text(created, "--dry-run"), "pods/server.*: stays, because .* need ConfigMap b")

    def test_a_deletion_is_announced(self) -> None:
        created = self.start("db", kind="StatefulSet", persistentVolumeClaimRetentionPolicy={"whenDeleted": "Delete"},
                             volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}])
        eventually(lambda: self.get("PersistentVolumeClaim", "data-db-0")["metadata"].get("ownerReferences"))
        shared = owned_by(created)
        shared["ownerReferences"].append({**owned_by(self.create("Secret", "s"))["ownerReferences"][0],
                                          "controller": False})
        self.create("ConfigMap", "shared", shared)
        deletion, = self.undo(created, "--dry-run")["deletes"]
        self.assertRegex(deletion["text"], r"^StatefulSet db in .*1 pod, .*the DATA of 1 claim: data-db-0$")
        self.assertNotIn("configmap", deletion["text"])
        self.assertEqual(self.text(created, "--yes").splitlines()[1:3],
                         ["This undo DELETES 1 object:", f"  {deletion['text']}"])

    def test_the_announcement_stays_out_of_the_document(self) -> None:
        for name, stderr in ("apart", subprocess.PIPE), ("joined", subprocess.STDOUT):
            done = subprocess.run(self.command(self.create("ConfigMap", name), "--yes", "-o", "json"), text=True,
                                  stdout=subprocess.PIPE, stderr=stderr, timeout=120, check=True)
            self.assertEqual(json.loads(done.stdout)["deletes"][0]["name"], name)
            if name == "apart":
                self.assertIn("This undo DELETES 1 object:\n  ConfigMap apart", done.stderr)

    def past(self, *args: str, code: int = 0) -> str:
        done = self.cluster.logship("past", *args, "-n", self.ns, "--kubeconfig", self.cluster.kubeconfig, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def await_ready(self, name: str, count: int | None = 1) -> None:
        eventually(lambda: (d := self.get("Deployment", name))["status"].get("readyReplicas") == count
                   and d["status"].get("observedGeneration") == d["metadata"]["generation"]
                   and d["status"].get("updatedReplicas"))

    def test_new_harm_is_a_conflict(self) -> None:
        self.create("ConfigMap", "a")
        self.start("web", reading("a"), strategy={"type": "Recreate"})
        changes = [self.create("ConfigMap", "b"), self.create("ConfigMap", "innocent"),
                   self.change("Deployment", "web", spec={"template": reading("b")})]
        revisions = [change["metadata"]["resourceVersion"] for change in changes]
        self.await_ready("web")
        self.cluster.call("DELETE", f"{self.path('ConfigMap')}/a")
        self.assertIn("(conflict", self.past("restore", "deploy/web", "--at", revisions[0], code=1))
        self.assertIn("cannot start", self.cluster.get(
            f"/logship/past/restore?resource=deploy&namespace={self.ns}&name=web&at={revisions[0]}")["conflict"])
        undo = "undo", "--revision", ",".join(revisions), "--yes", "--wait=false"
        self.assertRegex(self.past(*undo, code=1), r'web.*cannot start.*"a" not found \(conflict')
        self.assertEqual([name for name in ("b", "innocent") if self.get("ConfigMap", name)], ["b"])
        self.assertEqual(self.get("Deployment", "web")["metadata"]["generation"], 2)
        self.assertRegex(self.past(*undo, "--force"), "Warning: .*cannot start")
        self.assertEqual(self.get("Deployment", "web")["metadata"]["generation"], 3)

    def test_a_conflict_holds_back_records_and_ready_pods(self) -> None:
        self.create("ServiceAccount", "old")
        self.create("ConfigMap", "a", data={"mode": "good"})
        self.start("api", template("api", serviceAccountName="old"), replicas=2, strategy={"type": "Recreate"},
                   metadata={"labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": {
                       "meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": self.ns}})
        self.await_ready("api", 2)
        changes = [self.change("Deployment", "api", spec={"template": template("api", serviceAccountName="default")}),
                   self.change("ConfigMap", "a", data={"mode": "bad"}),
                   self.create("Secret", "sh.helm.release.v1.shop.v2")]
        self.start("web", reading("a"))
        # The undo does not revert this, so it is no remedy for a workload that is too small.
        self.change("Deployment", "api", spec={"replicas": 1})
        self.await_ready("api")
        self.await_ready("web")
        self.cluster.call("DELETE", f"{self.path('ServiceAccount')}/old")
        pod = self.pod("web")["metadata"]["uid"]
        self.assertIn("or add --force", self.past(
            "undo", "--revision", ",".join(change["metadata"]["resourceVersion"] for change in changes), "--yes",
            "--wait=false", "--replace-pods", "all", code=1))
        self.assertEqual(self.get("ConfigMap", "a")["data"], {"mode": "good"})
        self.assertTrue(self.get("Secret", "sh.helm.release.v1.shop.v2"))
        self.assertEqual(self.pod("web")["metadata"]["uid"], pod)

    def test_targets_are_planned_together(self) -> None:
        self.create("Secret", "a", stringData={"key": "old"})
        self.start("web", template("web", {"env": [
            {"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "a", "key": "key"}}}]}))
        at = "--at", self.create("ConfigMap", "mark")["metadata"]["resourceVersion"]
        self.change("Deployment", "web", spec={"template": template("web")})
        self.await_ready("web")
        self.cluster.call("DELETE", f"{self.path('Secret')}/a")
        self.create("Secret", "a", stringData={"other": "new"})
        with self.subTest("a dry run succeeds"):
            self.assertIn("(conflict", self.past("restore", "deploy/web", *at, "--dry-run"))
        output = self.past("restore", "deploy/web", "secret/a", *at)
        self.assertRegex(output, "Warning: secrets/a: a new object")
        self.assertNotIn("consequences", output)
        self.assertEqual(self.get("Secret", "a")["data"], {"key": "b2xk"})

    def test_a_lost_object_is_no_remedy(self) -> None:
        self.create("ConfigMap", "a")
        self.start("web", reading("a"), strategy={"type": "Recreate"})
        # No node agent starts the new pod, so it stays as it is in the middle of a rollout.
        self.create("Node", "slow", spec={"unschedulable": True},
                    status={"conditions": [{"type": "Ready", "status": "True"}]})
        self.addCleanup(self.cluster.call, "DELETE", f"{self.path('Node')}/slow")
        change = self.change("Deployment", "web", spec={"template": template("web", nodeName="slow")})
        self.await_ready("web", None)
        self.cluster.call("DELETE", f"{self.path('ConfigMap')}/a")
        self.assertIn('"a" not found', self.undo(change, "--dry-run")["items"][0].get("conflict", ""))

    def test_earlier_harm_is_only_a_warning(self) -> None:
        self.start("web", template("web", **NOWHERE), "Pending", strategy={"type": "Recreate"})
        fix = self.change("Deployment", "web", spec={"template": {"spec": {"nodeSelector": None}}})
        self.await_ready("web")
        self.assertIn("cannot place", self.undo(fix)["warnings"][0])

    def test_later_data_is_not_pruned(self) -> None:
        def allow(*fields: str) -> Doc:
            version["schema"] = {"openAPIV3Schema": {"type": "object", "properties": {
                field: {"type": "string"} for field in fields}}}
            return self.change("CustomResourceDefinition", "ledgers.ops.example.com", spec={"versions": [version]})
        version, = self.define("Ledger")["spec"]["versions"]
        allow("size")
        added = allow("size", "backup")
        self.create("Ledger", "books")
        eventually(lambda: self.change("Ledger", "books", backup="nightly").get("backup"))
        self.assertRegex(self.undo(added, "--dry-run")["items"][0]["reason"], "books loses fields.*backup")

    def test_restore_keeps_successors_and_owners(self) -> None:
        owner = self.create("Service", "owner", spec={"ports": [{"port": 80}]})
        reference = {**owned_by(owner)["ownerReferences"][0], "controller": False}
        self.create("ConfigMap", "owned", {"ownerReferences": [reference]})
        self.create("ConfigMap", "taken", data={"by": "alice"})
        self.cluster.call("DELETE", f"{self.path('Namespace')}/{self.ns}")
        eventually(lambda: not self.get("Namespace", self.ns))
        self.create("Namespace", self.ns)
        self.create("ConfigMap", "taken", data={"by": "bob"})
        with self.subTest("the successor stays"):
            self.assertIn("taken left out: a new object", self.past("restore", f"ns/{self.ns}", code=1))
            self.assertEqual(self.get("ConfigMap", "taken")["data"], {"by": "bob"})
        self.assertEqual(self.get("ConfigMap", "owned")["metadata"].get("ownerReferences"),
                         [{**reference, "uid": self.get("Service", "owner")["metadata"]["uid"]}])
        self.past("restore", f"ns/{self.ns}", "--force")
        self.assertEqual(self.get("ConfigMap", "taken")["data"], {"by": "alice"})

    def test_advice_replaces_ready_pods(self) -> None:
        self.create("ConfigMap", "a", data={"mode": "good"})
        self.start("web", reading("a"))
        self.change("ConfigMap", "a", data={"mode": "bad"})
        self.cluster.call("DELETE", f"{self.path('Pod')}/{self.pod('web')['metadata']['name']}")
        self.pod("web")
        eventually(lambda: "--replace-pods all" in self.past("what-broke", "deploy/web"))

    def test_advice_after_a_recreation(self) -> None:
        spec = {"selector": {"app": "web"}, "ports": [{"port": 80}]}
        self.start("web")
        old = self.create("Service", "web", spec=spec)["spec"]["clusterIP"]
        eventually(lambda: self.cluster.get(f"/api/v1/namespaces/{self.ns}/endpoints/web").get("subsets"))
        self.cluster.call("DELETE", f"{self.path('Service')}/web")
        self.create("Service", "squatter", spec={**spec, "clusterIP": old})
        new = self.create("Service", "web", spec=spec)["spec"]["clusterIP"]
        self.assertRegex(self.past("what-broke", "svc/web", "-o", "wide"),
                         f"(?s)address {new} instead of {old}.*does not help")

    def test_what_is_deleted_need_not_recover(self) -> None:
        self.start("web")
        made = self.create("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]})
        eventually(lambda: self.cluster.get(f"/api/v1/namespaces/{self.ns}/endpoints/web").get("subsets"))
        self.change("Service", "web", spec={"selector": {"app": "none"}})
        eventually(lambda: "Likely cause" in self.past("what-broke", "svc/web"))
        self.assertIn("Service web is gone", self.past("undo", "--since", made["metadata"]["resourceVersion"], "--yes",
                                                       "--timeout", "3s"))

    def test_a_diagnosed_pod_may_recover(self) -> None:
        node = self.cluster.get(self.path("Node"))["items"][0]["metadata"]["name"]
        self.change("Node", node, metadata={"labels": {"disk": "fast"}})
        self.start("web", template("web", nodeSelector={"disk": "fast"}))
        bad = self.change("Node", node, metadata={"labels": {"disk": None}})
        self.cluster.call("DELETE", f"{self.path('Pod')}/{self.pod('web')['metadata']['name']}")
        name = self.pod("web", "Pending")["metadata"]["name"]
        eventually(lambda: name in self.text(bad, "--dry-run"))
        self.assertIn(("web", False), listed(self.undo(bad)))
        self.assertEqual(self.pod("web")["metadata"]["name"], name)
