"""Admission webhooks: what they refuse, change and see, and a cluster whose webhook does not answer."""
import json
import re
import socket
import time

from advice import advised, until_well
from cluster import ClusterTest, config_map, eventually, kubectl_120, kubectl_current, replica_set
from webhook_server import WebhookServer, configuration, patch

CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1"


class Webhooks(ClusterTest):
    def setUp(self):
        self.ns = self.id().rsplit(".", 1)[1].replace("_", "-")[-50:].strip("-")
        self.cluster.create_namespace(self.ns)

    def register(self, kind, *webhooks):
        """For the namespace of this test only."""
        for webhook in webhooks:
            webhook.setdefault("namespaceSelector", {"matchLabels": {"kubernetes.io/metadata.name": self.ns}})
        self.cluster.create(configuration(kind, self.ns, *webhooks), namespace=None)
        self.addCleanup(self.cluster.call, "DELETE",
                        f"{CONFIGURATIONS}/{kind.lower()}webhookconfigurations/{self.ns}")

    def post(self, manifest, query="", **kwargs):
        plural = manifest["kind"].lower() + "s"
        place = "apis/apps/v1" if manifest["apiVersion"] == "apps/v1" else "api/v1"
        return self.cluster.call("POST", f"/{place}/namespaces/{self.ns}/{plural}{query}", manifest, **kwargs)

    def test_status_names_a_webhook_while_it_fails(self):
        server = WebhookServer(self, flaky=lambda request: b"no review")
        self.register("Validating", server.webhook("flaky"))
        self.assertEqual(self.post(config_map("m"))[0], 500)
        for master in ("m1", "m2", "m3"):
            advised(self.cluster, "REPAIR_WEBHOOK", "flaky.example.com fails", args=["--context", master])
        server.answers["flaky"] = lambda request: {"allowed": True}
        self.assertEqual(self.post(config_map("m"))[0], 201)
        until_well(self.cluster)

        # A server that was unreachable is found to be back without another write.
        late = WebhookServer(self)
        webhook = late.webhook("late", failurePolicy="Ignore")
        port = late.server.server_port
        context = late.server.socket.context
        late.stop()
        with socket.socket() as reserved:
            reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            reserved.bind(("127.0.0.1", port))
            self.register("Mutating", webhook)
            self.assertEqual(self.post(config_map("n"))[0], 201)
            advised(self.cluster, "REPAIR_WEBHOOK", "late.example.com fails, so requests pass")
            late.listen(port, context)
        until_well(self.cluster)

        server.answers["flaky"] = lambda request: b"no review"
        self.assertEqual(self.post(config_map("o"))[0], 500)
        advised(self.cluster, "REPAIR_WEBHOOK", "flaky.example.com fails").follow("kubectl delete")
        self.cluster.call("DELETE", f"{CONFIGURATIONS}/mutatingwebhookconfigurations/{self.ns}")
        until_well(self.cluster)

    def test_a_refusal_reads_as_in_kubernetes(self):
        server = WebhookServer(self, no=lambda request: {
            "allowed": False, "status": {"code": 403, "message": "not today"}, "warnings": ["think again"]})
        self.register("Validating", server.webhook("no"))
        refused = self.cluster.kubectl("-n", self.ns, "create", "configmap", "m", check=False)
        self.assertIn('admission webhook "no.example.com" denied the request: not today', refused.stderr)
        self.assertIn("Warning: think again", refused.stderr)
        for master in (1, 2, 3):
            self.assertEqual(self.post(config_map("m"), master=master)[0], 403)
        metrics = self.cluster.call("GET", "/metrics", master=int(self.cluster.leader()[1:]))[1]
        self.assertIn('rejection_count{name="no.example.com",type="validating",operation="CREATE",'
                      'error_type="no_error",rejection_code="403"} ', metrics)
        request = server.requests("no")[0]
        self.assertEqual(request["operation"], "CREATE")
        self.assertEqual(request["resource"], {"group": "", "version": "v1", "resource": "configmaps"})
        self.assertEqual(request["userInfo"]["username"], "kubernetes-admin")
        self.assertEqual((request["namespace"], request["name"], request["oldObject"]), (self.ns, "m", None))

    def test_kubectl_prints_why_an_object_is_invalid(self):
        details = {"name": "x", "kind": "Thing", "causes": [{"field": "data.size", "message": "too large"}]}
        statuses = {"causes": {"code": 422, "reason": "Invalid", "message": "é" * 3000, "details": details},
                    "plain": {"code": 422, "message": "too large"},
                    "bare": {"code": 400, "reason": "Invalid", "message": "too large", "details": {"name": "x"}},
                    "later": {"code": 403, "message": "busy", "details": {"retryAfterSeconds": 7, "odd": 1}}}
        server = WebhookServer(self, no=lambda request: {
            "allowed": False, "status": statuses[request["name"]], "warnings": ['keep "it" <= 5 && > 0']})
        self.register("Validating", server.webhook("no"))
        for master in (1, 2, 3):
            refusal = self.post(config_map("causes"), master=master)[1]
            self.assertEqual((refusal["details"], refusal["message"].count("é")), (details, 3000))
            self.assertEqual(self.post(config_map("later"), master=master)[1]["details"], {"retryAfterSeconds": 7})
        for name, kubectl in ("causes", kubectl_120()), ("plain", kubectl_120()), ("bare", kubectl_current()):
            said = self.cluster.kubectl("-n", self.ns, "create", "-f", "-", "--validate=false", kubectl=kubectl,
                                        stdin=json.dumps(config_map(name)), check=False).stderr
            self.assertIn("too large", said)
            self.assertIn('Warning: keep "it" <= 5 && > 0', said)

    def test_the_object_is_changed_before_it_is_checked(self):
        def label(request):
            labels = {**request["object"]["metadata"].get("labels", {}), "by": "webhook"}
            return patch({"op": "add", "path": "/metadata/labels", "value": labels})
        server = WebhookServer(self, label=label, look=lambda request: {"allowed": True})
        self.register("Mutating", server.webhook("label", operations=["CREATE", "UPDATE"]))
        self.register("Validating", server.webhook("look"))
        status, made = self.post(config_map("m", a="1"))
        self.assertEqual((status, made["metadata"]["labels"]), (201, {"by": "webhook"}), made)
        self.assertEqual(server.requests("look")[0]["object"]["metadata"]["labels"], {"by": "webhook"})
        change = '{"metadata":{"labels":{"by":null,"b":"2"}}}'
        self.cluster.kubectl("-n", self.ns, "patch", "configmap", "m", "-p", change)
        got = self.cluster.get(f"/api/v1/namespaces/{self.ns}/configmaps/m")
        self.assertEqual(got["metadata"]["labels"], {"by": "webhook", "b": "2"})

    def test_pods_of_controllers_get_a_sidecar(self):
        sidecar = {"name": "sidecar", "image": "proxy"}
        server = WebhookServer(self, inject=lambda request: patch(
            {"op": "add", "path": "/spec/containers/-", "value": sidecar}))
        self.register("Mutating", server.webhook("inject", resources=["pods"]))
        self.assertEqual(self.post(replica_set("web", 3))[0], 201)

        def pods():
            found = self.cluster.get(f"/api/v1/namespaces/{self.ns}/pods")["items"]
            return found if len(found) == 3 and all(p["status"]["phase"] == "Running" for p in found) else None
        for pod in eventually(pods):
            self.assertEqual([c["name"] for c in pod["spec"]["containers"]], ["main", "sidecar"])
            self.assertEqual(pod["spec"]["containers"][1]["imagePullPolicy"], "Always")  # defaults come again
        seen = server.requests("inject")[0]
        self.assertIn("system:serviceaccounts", seen["userInfo"]["groups"])
        self.assertIn("kube-api-access", str(seen["object"]["spec"]["volumes"]))  # built-in plugins come before

    def past(self, *args):
        return self.cluster.logship("past", *args, "-n", self.ns, "--kubeconfig", self.cluster.kubeconfig,
                                    check=False).stdout

    def test_the_past_names_who_changed_and_who_refused(self):
        server = WebhookServer(
            self, label=lambda request: patch({"op": "add", "path": "/metadata/annotations", "value": {"a": "b"}}),
            idle=lambda request: {"allowed": True},
            no=lambda request: {"allowed": "no" not in request["object"]["data"], "status": {"message": "hush"}})
        self.register("Mutating", server.webhook("label", resources=["configmaps", "pods"]), server.webhook("idle"))
        self.register("Validating", server.webhook("no", operations=["CREATE", "UPDATE"]))
        self.assertEqual(self.post(config_map("m", a="1"))[0], 201)
        self.assertEqual(self.post(config_map("never", no="1"), master=2)[0], 400)
        path = f"/api/v1/namespaces/{self.ns}/configmaps/m"
        self.assertEqual(self.cluster.call("PUT", path, config_map("m", no="1"), master=3)[0], 400)
        eventually(lambda: "update configmaps" in self.past("why", "cm/m"))
        refusal, creation = self.past("why", "cm/m").splitlines()
        self.assertTrue(refusal.endswith("by kubernetes-admin was refused by webhook no.example.com"), refusal)
        self.assertTrue(creation.endswith("modified during admission by webhook label.example.com"), creation)
        self.assertIn("(changed by webhook label.example.com)", self.past("changes", "cm/m"))
        eventually(lambda: "refused by webhook no.example.com" in self.past("why", "cm/never"))
        self.post(replica_set("web", 1))
        eventually(lambda: "(changed by webhook label.example.com)" in self.past("changes", "pods"))

    def test_wrong_answers_count_by_the_failure_policy(self):
        server = WebhookServer(self, bad=lambda request: b"{", huge=lambda request: b"x" * 4_000_000,
                               invalid=lambda request: patch({"op": "add", "path": "/data", "value": 5}))
        for name, words in (("bad", 'failed calling webhook "bad.example.com"'), ("huge", "larger than 3 MiB"),
                            ("invalid", "the patch of webhook")):
            with self.subTest(name):
                self.register("Mutating", server.webhook(name))
                status, answer = self.post(config_map(name))
                self.assertEqual(status, 500, answer)
                self.assertIn(words, answer["message"])
                self.cluster.call("DELETE", f"{CONFIGURATIONS}/mutatingwebhookconfigurations/{self.ns}")
        server.answers["odd"] = lambda request: {**patch(), "patch": "e30="}  # {} is not a list of operations.
        self.register("Mutating", server.webhook("bad", failurePolicy="Ignore"),
                      server.webhook("odd", failurePolicy="Ignore"))
        self.assertEqual(self.post(config_map("ignored"))[0], 201)
        server.answers["odd"] = lambda request: {**patch(), "patch": "e30=", "allowed": False}
        self.assertEqual(self.post(config_map("refused"))[0], 400)

    def test_conditions_spare_requests(self):
        server = WebhookServer(self, look=lambda request: {"allowed": False})
        conditions = [{"name": "marked", "expression": "object.metadata.name.startsWith('x')"},
                      {"name": "may", "expression": "authorizer.requestResource.check('delete').allowed()"}]
        self.register("Validating", server.webhook("look", matchConditions=conditions))
        self.assertEqual(self.post(config_map("a"))[0], 201)
        self.assertEqual(len(server.requests("look")), 0)
        self.assertEqual(self.post(config_map("x"))[0], 400)
        self.assertEqual(len(server.requests("look")), 1)
        conditions[0]["expression"] = "object.metadata.labels.missing == 'x'"
        self.cluster.call("DELETE", f"{CONFIGURATIONS}/validatingwebhookconfigurations/{self.ns}")
        self.register("Validating", server.webhook("look", matchConditions=conditions))
        status, answer = self.post(config_map("b"))
        self.assertEqual((status, len(server.requests("look"))), (403, 1), answer)
        self.assertIn("resulted in error: no such key: labels", answer["message"])

    def test_a_slow_webhook_delays_only_what_it_is_for(self):
        server = WebhookServer(self, slow=lambda request: time.sleep(3) or {"allowed": True})
        selector = {"matchLabels": {"slow": "yes"}}
        self.register("Validating", server.webhook("slow", timeoutSeconds=1, objectSelector=selector))
        slow = config_map("slow")
        slow["metadata"]["labels"] = {"slow": "yes"}

        def seconds_outside_the_sli():
            text = self.cluster.get("/metrics")
            sums = r'_duration_seconds_sum{verb="POST".*"configmaps".* (.*)'
            whole, sli = (sum(map(float, re.findall(name + sums, text))) for name in ("_request", "_request_sli"))
            return round(whole - sli, 6)
        before = seconds_outside_the_sli()
        status, answer = self.post(slow)
        self.assertEqual(status, 500, answer)
        eventually(lambda: seconds_outside_the_sli() > before)
        self.assertIn("?timeout=1s\": context deadline exceeded", answer["message"])
        self.assertEqual(self.post(config_map("other"))[0], 201)
        eventually(lambda: len(server.requests("slow")), equals=1)

    def test_dry_runs_ask_only_webhooks_without_effects(self):
        server = WebhookServer(self, look=lambda request: {"allowed": True})
        self.register("Validating", server.webhook("look", sideEffects="NoneOnDryRun"))

        def asked():  # each master decides on dry runs by what it knows
            self.assertEqual(self.post(config_map("m"), query="?dryRun=All", master=2)[0], 201)
            return server.requests("look")
        self.assertTrue(eventually(asked)[0]["dryRun"])

    def test_secrets_are_shown_and_kept_sealed(self):
        server = WebhookServer(self, more=lambda request: patch(
            {"op": "add", "path": "/data/more", "value": request["object"]["data"]["a"]}))
        self.register("Mutating", server.webhook("more", resources=["secrets"]))
        self.assertEqual(self.post({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"},
                                    "data": {"a": "aGlkZGVu"}})[0], 201)
        self.assertEqual(self.cluster.get(f"/api/v1/namespaces/{self.ns}/secrets/s")["data"],
                         {"a": "aGlkZGVu", "more": "aGlkZGVu"})


class DeadWebhook(ClusterTest):
    def test_the_cluster_lives_on_and_can_be_repaired(self):
        cluster = self.cluster
        cluster.create(replica_set("web", 2))
        web = "/api/v1/namespaces/default/pods?labelSelector=app=web"
        eventually(lambda: len(cluster.get(web)["items"]) == 2)
        server = WebhookServer(self)
        everything = server.webhook("gone", resources=["*/*"], operations=["*"], timeoutSeconds=1)
        server.stop()
        cluster.create(configuration("Validating", "all", everything), namespace=None)
        cluster.create(configuration("Mutating", "all", everything), namespace=None)
        eventually(lambda: cluster.call("POST", "/api/v1/namespaces/default/configmaps", config_map("m"))[0] == 500)
        cluster.kill(["m1", "m2", "m3"])
        cluster.up()
        cluster.wait_for_nodes(3)
        eventually(lambda: [pod["status"]["phase"] for pod in cluster.get(web)["items"]].count("Running"), equals=2)
        for kind in ("validating", "mutating"):
            status, answer = cluster.call_with_retry("DELETE", f"{CONFIGURATIONS}/{kind}webhookconfigurations/all")
            self.assertEqual(status, 200, answer)
        self.assertEqual(cluster.call("POST", "/api/v1/namespaces/default/configmaps", config_map("m"))[0], 201)

    def test_its_own_pods_come_back(self):
        cluster = self.cluster
        server = WebhookServer(self)
        webhook = server.webhook("own", resources=["*/*"], operations=["*"], timeoutSeconds=2)
        webhook["clientConfig"] = {"service": {"namespace": "default", "name": "hook"}, "caBundle": server.authority}
        webhook["namespaceSelector"] = {"matchLabels": {"kubernetes.io/metadata.name": "default"}}
        cluster.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "hook"},
                        "spec": {"selector": {"app": "hook"}, "ports": [{"port": 443}]}})
        cluster.create(configuration("Validating", "own", webhook), namespace=None)
        self.addCleanup(cluster.call, "DELETE", f"{CONFIGURATIONS}/validatingwebhookconfigurations/own")
        found = cluster.logship("preflight", "--kubeconfig", cluster.kubeconfig, check=False)
        self.assertIn("webhook own.example.com fails, since its Service has no ready pod", found.stdout)
        status, answer = cluster.call("POST", "/api/v1/namespaces/default/configmaps", config_map("blocked"))
        self.assertEqual(status, 500, answer)
        self.assertIn('no endpoints available for service "hook"', answer["message"])
        made = cluster.kubectl("create", "-f", "-", stdin=json.dumps(replica_set("hook", 2)))
        self.assertIn("was skipped for its own pods", made.stderr)
        hooks = "/api/v1/namespaces/default/pods?labelSelector=app=hook"
        eventually(lambda: [pod["status"]["phase"] for pod in cluster.get(hooks)["items"]].count("Running"), equals=2)
