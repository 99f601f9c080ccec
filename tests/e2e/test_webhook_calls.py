"""A webhook that changes the replica sets of a Deployment."""
from cluster import ClusterTest, eventually, replica_set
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
