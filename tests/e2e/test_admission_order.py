"""Admission judges the request of every writer, in Kubernetes' order. The tests write through a follower."""
import base64
import contextlib
import json
import ssl

from cluster import ClusterTest, config_map, eventually, exchange, replica_set
from webhook_server import WebhookServer, configuration, patch

CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1"
ALLOWED = {"allowed": True}


def annotate(request):
    annotations = {**request["object"]["metadata"].get("annotations", {}), "seen": "yes"}
    return patch({"op": "add", "path": "/metadata/annotations", "value": annotations})


def pod(name, **spec):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
            "spec": {"containers": [{"name": "main", "image": "app"}], **spec}}


class AdmissionOrder(ClusterTest):
    def setUp(self):
        self.ns = self.id().rsplit(".", 1)[1].replace("_", "-")[-50:].strip("-")
        self.cluster.create_namespace(self.ns)
        self.follower = int(self.cluster.leader()[1:]) % 3 + 1
        self.selector = {"matchLabels": {"kubernetes.io/metadata.name": self.ns}}
        self.core = f"/api/v1/namespaces/{self.ns}"
        self.apps = f"/apis/apps/v1/namespaces/{self.ns}"

    def call(self, method, path, body=None, expect=None):
        status, answer = self.cluster.call(method, path, body, master=self.follower)
        if expect:
            self.assertEqual(status, expect, answer)
        return answer

    def register(self, kind, *webhooks):
        for webhook in webhooks:
            webhook.setdefault("namespaceSelector", self.selector)
        self.call("POST", f"{CONFIGURATIONS}/{kind.lower()}webhookconfigurations",
                  configuration(kind, self.ns, *webhooks), 201)
        self.addCleanup(self.cluster.call, "DELETE",
                        f"{CONFIGURATIONS}/{kind.lower()}webhookconfigurations/{self.ns}")

    def forbid(self, resource, operation, expression, group=""):
        rule = {"apiGroups": [group], "apiVersions": ["*"], "operations": [operation], "resources": [resource]}
        specs = {"validatingadmissionpolicies": {
                     "matchConstraints": {"resourceRules": [rule], "namespaceSelector": self.selector},
                     "validations": [{"expression": expression, "message": "not allowed here"}]},
                 "validatingadmissionpolicybindings": {"policyName": self.ns, "validationActions": ["Deny"]}}
        for plural, spec in specs.items():
            self.call("POST", f"{CONFIGURATIONS}/{plural}", {"metadata": {"name": self.ns}, "spec": spec}, 201)
            self.addCleanup(self.cluster.call, "DELETE", f"{CONFIGURATIONS}/{plural}/{self.ns}")

    def events(self, reason):
        return [e["message"] for e in self.cluster.get(f"{self.core}/events")["items"] if e["reason"] == reason]

    def test_a_mutation_completes_and_names_an_invalid_pod(self):
        server = WebhookServer(self, look=lambda request: ALLOWED, complete=lambda request: patch(
            {"op": "add", "path": "/spec/containers/0/image", "value": "app"},
            {"op": "add", "path": "/metadata/name", "value": "chosen"}))
        self.register("Mutating", server.webhook("complete", resources=["pods"]))
        self.register("Validating", server.webhook("look", resources=["pods"]))
        sent = {"metadata": {"generateName": "p-"}, "spec": {"containers": [{"name": "main"}]}}
        made = self.call("POST", f"{self.core}/pods", sent, 201)
        self.assertEqual((made["metadata"]["name"], made["spec"]["containers"][0]["image"]), ("chosen", "app"))
        early, late = server.requests("complete")[0], server.requests("look")[0]
        self.assertNotIn("name", early)
        self.assertEqual(set(early["object"]["metadata"]), {"generateName", "namespace", "managedFields"})
        self.assertEqual((early["object"]["spec"]["dnsPolicy"], early["object"]["spec"]["serviceAccountName"]),
                         ("ClusterFirst", "default"))
        self.assertEqual((late["name"], late["object"]["status"]["phase"]), ("chosen", "Pending"))

    def test_a_mutated_job_gets_its_selector_afterwards(self):
        server = WebhookServer(self, suspend=lambda request: patch(
            {"op": "add", "path": "/spec/suspend", "value": True}))
        self.register("Mutating", server.webhook("suspend", resources=["jobs"]))
        job = {"metadata": {"name": "j"}, "spec": {"template": {"spec": pod("", restartPolicy="Never")["spec"]}}}
        made = self.call("POST", f"/apis/batch/v1/namespaces/{self.ns}/jobs", job, 201)
        self.assertTrue(made["spec"]["suspend"])
        self.assertIn(made["metadata"]["uid"], made["spec"]["selector"]["matchLabels"].values())
        self.assertNotIn("selector", server.requests("suspend")[0]["object"]["spec"])

    def test_updates_that_change_nothing_or_end_an_object_are_shown(self):
        manifest = config_map("m", a="1")
        manifest["metadata"]["finalizers"] = ["example.com/keep"]
        path = f"{self.core}/configmaps/m"
        self.call("POST", f"{self.core}/configmaps", manifest, 201)
        null = {**patch(), "patch": base64.b64encode(b"null").decode()}
        server = WebhookServer(self, change=lambda request: null, look=lambda request: ALLOWED)
        self.register("Mutating", server.webhook("change", operations=["UPDATE"]))
        self.register("Validating", server.webhook("look", operations=["UPDATE"]))
        self.call("PUT", path, manifest, 200)
        self.assertEqual((len(server.requests("change")), len(server.requests("look"))), (1, 1))
        server.answers["change"] = annotate
        self.assertEqual(self.call("PUT", path, manifest, 200)["metadata"]["annotations"], {"seen": "yes"})
        last = self.call("DELETE", path, expect=200)
        last["metadata"]["finalizers"] = []
        self.call("PUT", path, last, 200)
        self.call("GET", path, expect=404)
        for name in "change", "look":
            self.assertEqual(server.requests(name)[-1]["object"]["data"], {"a": "1"})

    def test_a_mutation_can_remove_the_owners_of_fields(self):
        server = WebhookServer(self, drop=lambda request: patch({"op": "remove", "path": "/metadata/managedFields"}))
        self.register("Mutating", server.webhook("drop", operations=["CREATE"]))
        made = self.call("POST", f"{self.core}/configmaps", config_map("m", a="1"), 201)
        self.assertEqual((made["metadata"]["name"], made["data"]), ("m", {"a": "1"}))
        self.assertNotIn("managedFields", made["metadata"])

    def test_a_denial_with_the_code_of_a_conflict_is_final(self):
        self.call("POST", f"{self.core}/configmaps", config_map("old"), 201)
        server = WebhookServer(self, no=lambda request: {"allowed": False, "status": {"code": 409, "message": "taken"}})
        self.register("Validating", server.webhook("no", operations=["CREATE", "UPDATE"]))
        for name in "new", "old":
            said = self.cluster.kubectl("-n", self.ns, "apply", "--server-side", "--request-timeout=10s", "-f", "-",
                                        stdin=json.dumps(config_map(name, a="1")), check=False).stderr
            self.assertIn("denied the request: taken", said)
            self.assertEqual(sum(request["name"] == name for request in server.requests("no")), 1)

    def test_a_node_that_waited_for_admission_reports_its_status(self):
        self.forbid("nodes", "CREATE", "true")
        path = "/api/v1/nodes/" + self.cluster.get("/api/v1/nodes")["items"][0]["metadata"]["name"]
        self.call("DELETE", path, expect=200)
        self.cluster.kill([self.cluster.leader()])  # A node registers when it connects.
        self.cluster.up()
        eventually(lambda: self.cluster.get(path)["status"]["capacity"])

    def test_a_scale_a_binding_and_an_eviction_can_be_patched(self):
        server = WebhookServer(
            self, bind=annotate,
            cap=lambda request: patch({"op": "replace", "path": "/spec/replicas", "value": 2}),
            spare=lambda request: patch({"op": "add", "path": "/deleteOptions", "value": {"dryRun": ["All"]}}))
        self.register("Mutating", server.webhook("cap", resources=["replicasets/scale"], operations=["UPDATE"]),
                      server.webhook("bind", resources=["pods/binding"]),
                      server.webhook("spare", resources=["pods/eviction"]))
        self.call("POST", f"{self.apps}/replicasets", replica_set("web", 0), 201)
        scale = {"metadata": {"name": "web"}, "spec": {"replicas": 9}}
        self.assertEqual(self.call("PUT", f"{self.apps}/replicasets/web/scale", scale, 200)["spec"]["replicas"], 2)
        self.call("POST", f"{self.core}/pods", pod("scheduled"), 201)
        self.call("POST", f"{self.core}/pods", pod("by-hand", schedulerName="other"), 201)
        self.call("POST", f"{self.core}/bindings", {"metadata": {"name": "by-hand"}, "target": {"name": "n1"}}, 201)
        eventually(lambda: [p["metadata"].get("annotations") for p in self.cluster.get(f"{self.core}/pods")["items"]],
                   equals=[{"seen": "yes"}] * 4)
        self.assertIn("system:kube-scheduler", {r["userInfo"]["username"] for r in server.requests("bind")})
        self.call("POST", f"{self.core}/pods/scheduled/eviction", {"metadata": {"name": "scheduled"}}, 201)
        self.assertNotIn("deletionTimestamp", self.call("GET", f"{self.core}/pods/scheduled", expect=200)["metadata"])

    def test_a_protected_object_outlives_its_owner_and_holds_its_namespace(self):
        owner = self.call("POST", f"{self.core}/configmaps", config_map("owner"), 201)
        kept = config_map("kept")
        kept["metadata"]["ownerReferences"] = [
            {"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner["metadata"]["uid"]}]
        self.call("POST", f"{self.core}/configmaps", kept, 201)
        self.forbid("configmaps", "DELETE", "oldObject.metadata.name != 'kept'")
        self.call("DELETE", f"{self.core}/configmaps/owner", expect=200)
        self.assertIn("not allowed here", eventually(lambda: self.events("FailedDelete"))[0])
        self.call("DELETE", self.core, expect=200)
        eventually(lambda: "not allowed here" in str(self.cluster.get(self.core)["status"]))
        self.call("GET", f"{self.core}/configmaps/kept", expect=200)

    def test_the_pods_of_a_controller_can_be_named(self):
        server = WebhookServer(self, name=lambda request: patch(
            {"op": "add", "path": "/metadata/name", "value": "pod-" + request["uid"]}))
        self.register("Mutating", server.webhook("name", resources=["pods"]))
        self.call("POST", f"{self.apps}/replicasets", replica_set("web", 2), 201)
        eventually(lambda: [p["metadata"]["name"][:4] for p in self.cluster.get(f"{self.core}/pods")["items"]],
                   equals=["pod-"] * 2)

    def test_a_policy_sees_the_whole_user_and_the_options(self):
        self.call("POST", f"{self.core}/configmaps", config_map("m"), 201)
        self.forbid("configmaps", "DELETE", "!('last' in request.userInfo.groups && request.userInfo.uid == 'u-1' && "
                    "request.userInfo.extra.team == ['a'] && request.options.gracePeriodSeconds == 0)")
        groups = [f"--as-group={group}" for group in ["system:masters", *(f"{i:036}" for i in range(40)), "last"]]
        config = json.loads(self.cluster.kubectl("config", "view", "--raw", "-o", "json").stdout)
        config["users"][0]["user"].update({"as": "ann", "as-uid": "u-1", "as-user-extra": {"team": ["a"]}})
        with open(f"{self.cluster.dir}/ann", "w") as file:
            json.dump(config, file)
        command = ["--kubeconfig", file.name, "--context", f"m{self.follower}", *groups, "-n", self.ns,
                   "delete", "configmap", "m"]
        said = self.cluster.kubectl(*command, "--force", "--grace-period=0", check=False).stderr
        self.assertIn("not allowed here", said)
        self.cluster.kubectl(*command, "--grace-period=1")

    def test_tokens_reviews_and_connections_are_admitted(self):
        self.forbid("serviceaccounts/token", "CREATE", "object.spec.expirationSeconds <= 3600")
        path = f"{self.core}/serviceaccounts/default/token"
        self.call("POST", path, {"spec": {"expirationSeconds": 7200}}, 422)
        token = self.call("POST", path, {"spec": {}}, 201)["status"]["token"]
        server = WebhookServer(self, no=lambda request: {"allowed": False, "status": {"code": 403}})
        self.register("Validating", server.webhook(
            "no", resources=["localsubjectaccessreviews", "selfsubjectreviews", "pods/exec"], operations=["*"]))
        review = {"spec": {"user": "ann", "resourceAttributes": {"namespace": self.ns, "verb": "get"}}}
        self.call("POST", f"/apis/authorization.k8s.io/v1/namespaces/{self.ns}/localsubjectaccessreviews", review, 403)
        self.call("POST", f"{self.core}/pods/p/exec?command=ls&stdout=true", expect=403)
        shell = server.requests("no")[-1]
        self.assertEqual((shell["dryRun"], shell["object"]["command"]), (False, ["ls"]))
        without_certificate = ssl.create_default_context(cafile=self.cluster.dir / "pki/ca.crt")
        with contextlib.closing(self.cluster.connect(self.follower, tls=without_certificate)) as connection:
            status, _ = exchange(connection, "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews",
                                 {"metadata": {}}, {"Authorization": f"Bearer {token}"})
        self.assertEqual(status, 403)
        user = server.requests("no")[-1]["userInfo"]
        self.assertEqual(user["uid"], self.cluster.get(f"{self.core}/serviceaccounts/default")["metadata"]["uid"])
        self.assertIn("authentication.kubernetes.io/credential-id", user["extra"])

    def test_a_rule_counts_at_once_on_every_master(self):
        server = WebhookServer(self, mark=annotate)
        webhook = server.webhook("mark", namespaceSelector=self.selector)
        plural = f"{CONFIGURATIONS}/mutatingwebhookconfigurations"
        for i in range(20):
            self.cluster.call("POST", plural, configuration("Mutating", self.ns, webhook), master=i % 3 + 1)
            made = self.call("POST", f"{self.core}/configmaps", config_map(f"m{i}"), 201)
            self.cluster.call("DELETE", f"{plural}/{self.ns}")
            self.assertEqual(made["metadata"].get("annotations"), {"seen": "yes"})

    def test_a_rule_for_exempt_writes_gets_a_warning(self):
        server = WebhookServer(self)
        for resource, warns in ("pods/status", True), ("pods", False):
            manifest = configuration("Validating", self.ns, server.webhook("w", [resource], ["UPDATE"]))
            said = self.cluster.kubectl("create", "--dry-run=server", "-f", "-", stdin=json.dumps(manifest)).stderr
            self.assertEqual("exempt from admission" in said, warns, said)
