"""When and for how long webhooks are called, and a webhook that changes the replica sets of a Deployment."""
import contextlib
import json
import threading

from cluster import ClusterTest, config_map, eventually, replica_set
from webhook_server import WebhookServer, configuration, patch

APPS = "/apis/apps/v1/namespaces/default"
CONFIGURATION = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/sets"


class ChangedReplicaSets(ClusterTest):
    options = ["--nodes", "0"]
    nodes = 0
    alternates = False

    def sets(self):
        self.cluster.wait_until_idle()
        return len(self.cluster.get(f"{APPS}/replicasets")["items"])

    def failure(self):
        conditions = self.cluster.get(f"{APPS}/deployments/web").get("status", {}).get("conditions", [])
        return "".join(c["message"] for c in conditions if c["type"] == "ReplicaFailure")

    def change(self, path, at, value):
        status, answer = self.cluster.call("PATCH", path, [{"op": "add", "path": at, "value": value}],
                                           headers={"Content-Type": "application/json-patch+json"})
        self.assertEqual(status, 200, answer)

    def test_a_changed_template_halts_the_rollout(self):
        server = WebhookServer(
            self, host=lambda r: patch({"op": "add", "path": "/spec/template/spec/hostname", "value": "h"}),
            label=lambda r: patch({"op": "add", "path": "/metadata/labels/seen", "value": "yes"}))
        self.cluster.create(configuration("Mutating", "sets", server.webhook("host", ["replicasets"])), namespace=None)
        self.cluster.create({**replica_set("web", 0), "kind": "Deployment"})
        first = eventually(self.failure, seconds=20)
        self.assertIn("changed by webhook host.example.com", first)
        eventually(lambda: [e for e in self.cluster.get("/api/v1/namespaces/default/events")["items"]
                            if e["type"] == "Warning" and e["message"] == first])
        self.assertEqual(self.sets(), 1)

        leader = self.cluster.leader()
        self.cluster.talk_to(int(leader[1:]) % 3 + 1)
        self.cluster.kill(leader)
        self.cluster.up()
        self.change(f"{APPS}/deployments/web", "/spec/minReadySeconds", 1)
        eventually(lambda: self.cluster.get(f"{APPS}/deployments/web")["status"]["observedGeneration"], equals=2)
        self.assertEqual((self.sets(), self.failure()), (1, first))

        self.change(f"{APPS}/deployments/web", "/spec/template/spec/subdomain", "s")
        eventually(lambda: self.failure() not in ("", first))
        self.assertEqual(self.sets(), 2)

        # A change of the set's own metadata is harmless.
        self.change(CONFIGURATION, "/webhooks", [server.webhook("label", ["replicasets"])])
        eventually(lambda: not self.failure())
        self.assertEqual((self.sets(), self.failure()), (3, ""))


class Calls(ClusterTest):
    options = ["--nodes", "0", "--legacy-behavior", "disabled"]
    nodes = 0
    alternates = False

    def register(self, kind, *webhooks):
        self.cluster.create(configuration(kind, "calls", *webhooks), namespace=None)
        return f"/apis/admissionregistration.k8s.io/v1/{kind.lower()}webhookconfigurations/calls"

    def test_the_timeout_of_a_request_limits_its_webhooks(self):
        ended = threading.Event()
        server = WebhookServer(self, slow=lambda r: ended.wait() and {"allowed": True})
        self.addCleanup(ended.set)
        follower = int(self.cluster.leader()[1:]) % 3 + 1
        maps = "/api/v1/namespaces/default/configmaps"
        for kind in "Mutating", "Validating":
            path = self.register(kind, server.webhook("slow", timeoutSeconds=5, failurePolicy="Ignore",
                                                      objectSelector={"matchLabels": {"slow": "yes"}}))
            slow = {**config_map("m"), "metadata": {"name": "m", "labels": {"slow": "yes"}}}
            status, answer = self.cluster.call("POST", f"{maps}?timeout=300ms", slow, master=follower)
            self.cluster.call("DELETE", path)
            self.assertEqual(status, 504, answer)
            self.assertIn('waiting for webhook "slow.example.com"', answer["message"])
            self.assertEqual(self.cluster.call("GET", f"{maps}/m")[0], 404)

    def test_a_connection_that_fails_late_in_a_short_timeout_does_not_skip_the_webhook(self):
        def hang_up(request):
            threading.Event().wait(0.6)
            raise ConnectionError
        server = WebhookServer(self, late=hang_up)
        path = self.register("Validating", server.webhook("late", failurePolicy="Ignore"))
        self.addCleanup(self.cluster.call, "DELETE", path)
        status, answer = self.cluster.call("POST", "/api/v1/namespaces/default/configmaps?timeout=2s", config_map("l"))
        self.assertEqual(status, 504, answer)

    def test_a_duplicate_is_reviewed_and_a_collection_has_no_name(self):
        maps = "/api/v1/namespaces/default/configmaps"
        twice = {"metadata": {"name": "twice", "labels": {"twice": "yes"}}}
        server = WebhookServer(self, check=lambda r: {"allowed": not (r["object"] or {}).get("data")})
        path = self.register("Validating", server.webhook("check", operations=["CREATE", "DELETE"],
                                                          objectSelector={"matchLabels": {"twice": "yes"}}))
        self.addCleanup(self.cluster.call, "DELETE", path)
        for body, code in (twice, 201), (twice, 409), ({**twice, "data": {"a": "b"}}, 400):
            status, answer = self.cluster.call("POST", maps, body)
            self.assertEqual(status, code, answer)
        self.assertEqual(self.cluster.call("DELETE", f"{maps}?labelSelector=twice")[0], 200)
        seen = server.requests("check")
        self.assertEqual([r.get("name") for r in seen], ["twice"] * 3 + [None])
        self.assertEqual(seen[3]["oldObject"]["metadata"]["name"], "twice")

    def test_a_webhook_is_not_blamed_for_the_short_timeout_of_a_request(self):
        ended = threading.Event()
        server = WebhookServer(self, slow=lambda r: ended.wait() and {"allowed": True}, broken=lambda r: b"")
        self.addCleanup(ended.set)
        path = self.register("Validating", server.webhook("slow"), server.webhook("broken", ["secrets"]))
        self.addCleanup(self.cluster.call, "DELETE", path)
        for target, code in ("configmaps?timeout=1ms", 504), ("secrets", 500):
            status, answer = self.cluster.call("POST", f"/api/v1/namespaces/default/{target}",
                                               {"metadata": {"name": "hurried"}})
            self.assertEqual(status, code, answer)

        def report():
            text = str(self.cluster.status(int(self.cluster.leader()[1:])))
            return "webhook broken.example.com fails" in text and text

        self.assertNotIn("slow.example.com", eventually(report))

    def test_a_denial_with_the_code_of_a_lost_leader_is_final(self):
        server = WebhookServer(self, busy=lambda r: {"allowed": False, "status": {"code": 503, "message": "later"}})
        self.addCleanup(self.cluster.call, "DELETE", self.register("Validating", server.webhook("busy", ["services"])))
        service = {"metadata": {"name": "s"}, "spec": {"ports": [{"port": 80}]}}
        for master in 1, 2, 3:
            status, answer = self.cluster.call("POST", "/api/v1/namespaces/default/services", service, master=master)
            self.assertEqual((status, answer["message"]),
                             (503, 'admission webhook "busy.example.com" denied the request: later'))

    def test_a_reinvoked_webhook_sees_the_defaults_for_its_changes(self):
        sidecar = {"op": "add", "path": "/spec/containers/-", "value": {"name": "sidecar", "image": "app"}}
        server = WebhookServer(
            self, inject=lambda r: patch(*[sidecar] if len(r["object"]["spec"]["containers"]) == 1 else []))
        path = self.register("Mutating", server.webhook("inject", ["pods"], reinvocationPolicy="IfNeeded"))
        self.addCleanup(self.cluster.call, "DELETE", path)
        self.cluster.create({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "limits"},
                             "spec": {"limits": [{"type": "Container", "default": {"cpu": "1"}}]}})
        self.cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "own"},
                             "spec": {"containers": [{"name": "main", "image": "app"}]}})
        self.cluster.create(replica_set("web", 1))
        eventually(lambda: len(self.cluster.get("/api/v1/namespaces/default/pods")["items"]), equals=2)
        limits = [[c["resources"]["limits"] for c in r["object"]["spec"]["containers"][1:]]
                  for r in server.requests("inject")]
        self.assertEqual(limits[:4], [[], [{"cpu": "1"}]] * 2)

    def test_an_owner_that_a_webhook_repeats_is_dropped_with_a_warning(self):
        owner = self.cluster.get("/api/v1/namespaces/default")["metadata"]["uid"]
        owners = [{"apiVersion": "v1", "kind": "Namespace", "name": "default", "uid": owner}]
        repeated = [{**owners[0], "unknown": "dropped"}] * 2
        server = WebhookServer(
            self, own=lambda r: patch({"op": "add", "path": "/metadata/ownerReferences", "value": repeated}))
        path = self.register("Mutating", server.webhook("own", ["secrets"], ["CREATE", "UPDATE"]))
        self.addCleanup(self.cluster.call, "DELETE", path)
        secrets = "/api/v1/namespaces/default/secrets"
        for method, path in ("POST", secrets), ("PUT", f"{secrets}/owned"):
            with contextlib.closing(self.cluster.connect(1, 20)) as connection:
                connection.request(method, path, '{"metadata": {"name": "owned"}}',
                                   {"Content-Type": "application/json"})
                answer = connection.getresponse()
                self.assertEqual(json.load(answer)["metadata"]["ownerReferences"], owners)
                self.assertIn("duplicate entries after mutating admission", answer.getheader("Warning", ""))

    def test_a_patch_of_a_connection_may_add_only_what_is_dropped_again(self):
        server = WebhookServer(self)
        path = self.register("Mutating", server.webhook("mark", ["pods/exec"], ["CONNECT"]))
        self.addCleanup(self.cluster.call, "DELETE", path)
        for field, code in ("/unknown", 404), ("/container", 500):
            server.answers["mark"] = lambda r: patch({"op": "add", "path": field, "value": "other"})
            status, answer = self.cluster.call("POST", "/api/v1/namespaces/default/pods/none/exec?command=a&stdout=1")
            self.assertEqual(status, code, answer)
