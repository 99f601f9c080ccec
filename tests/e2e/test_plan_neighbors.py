"""A plan has only outlines of running pods. These changes harm such pods, or are stopped by them, across namespaces."""
import json

from cluster import Cluster, eventually
from plan_objects import RBAC, binding, manifest, service, variable, workload
from planning import CONTAINER, POD, Planning, edit

HOST = "kubernetes.io/hostname"


def within(namespace, *manifests):
    return [edit(one, "metadata.namespace", namespace) for one in manifests]


def repelling(original, app):
    term = {"topologyKey": HOST, "namespaceSelector": {}, "labelSelector": {"matchLabels": {"app": app}}}
    return edit(original, f"{POD}.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution", [term])


def asking(original, cpu):
    return edit(original, f"{CONTAINER}.resources.requests.cpu", cpu)


NEW, API = workload("new"), workload("api")
HOST_PORT = [{"containerPort": 9100, "hostPort": 9100}]
AGENT = edit(workload("agent", kind="DaemonSet", ports=HOST_PORT), "spec.replicas", None)
STORE = repelling(asking(workload("store", kind="StatefulSet", env=[{"name": "API", "value": "http://api.shop:80"}]),
                         "20"), "noisy")
# The pod keeps its references when the template loses them, and gets them again when it is replaced.
PINNED = edit(workload("pinned", kind="StatefulSet"), "spec.updateStrategy", {"rollingUpdate": {"partition": 1}})
READER = edit(PINNED, f"{POD}.volumes",
              [{"name": "files", "projected": {"sources": [{"configMap": {"name": "files"}}]}}])
READER["spec"]["template"]["spec"]["containers"][0] |= {
    "env": variable("configMap", "one", "a"), "envFrom": [{"configMapRef": {"name": "all"}}],
    "volumeMounts": [{"name": "files", "mountPath": "/files"}]}
CONFIGS = [manifest("v1", "ConfigMap", name, data={"a": "1"}) for name in ("one", "all", "files")]
WEBHOOK = manifest("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "check", webhooks=[{
    "name": "check.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
    "clientConfig": {"service": {"namespace": "other", "name": "store", "port": 80}},
    "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["limitranges"]}]}])
ANN = {"apiGroup": RBAC, "kind": "User", "name": "ann"}
PLACEMENT = [manifest(f"{RBAC}/v1", "ClusterRole", "placement",
                      rules=[{"apiGroups": [""], "resources": ["pods", "nodes"], "verbs": ["list"]}]),
             binding("ClusterRole", "placement", **ANN) | {"kind": "ClusterRoleBinding"}]
CLUSTER = [manifest("v1", "Namespace", "shop"), manifest("v1", "Namespace", "other"), WEBHOOK, *PLACEMENT,
           *within("shop", API, service("api"), binding("ClusterRole", "view", **ANN)),
           *within("other", *CONFIGS, AGENT, STORE, service("store"), READER)]


class Neighbors(Planning):
    @classmethod
    def setUpClass(cls):
        cls.cluster = c = Cluster("--nodes", "0", "--sim-nodes", "1", masters=1)
        cls.addClassCleanup(c.close)
        c.wait_for_nodes(1)
        c.kubectl("apply", "-f", "-", stdin="\n".join(map(json.dumps, CLUSTER)))
        eventually(lambda: [pod["status"]["phase"] for pod in c.get("/api/v1/pods")["items"]], equals=["Running"] * 4)
        c.kubectl("apply", "-n", "other", "-f", "-", stdin=json.dumps(PINNED))
        c.wait_until_idle()

    def test_a_list_has_outlines_only_of_the_pods_that_were_asked_for(self):
        def by_name(headers=None):
            pods = self.cluster.call("GET", "/api/v1/pods", headers=headers)[1]["items"]
            return {pod["metadata"]["labels"]["app"]: pod for pod in pods}
        whole, outlined = by_name(), by_name({"Outline-Pods-Of": "ReplicaSet StatefulSet"})
        self.assertEqual(outlined["agent"], whole["agent"])
        store = outlined["store"]
        self.assertEqual(set(store["spec"]["containers"][0]), {"name", "image", "resources", "ports"})
        self.assertEqual(store["status"]["podIP"], whole["store"]["status"]["podIP"])
        self.assertEqual(store["spec"]["nodeName"], "sim-0")

    def test_neighbors_keep_their_room_and_their_ports(self):
        self.assertEqual(self.harm(asking(NEW, "5")), {})
        self.assertIn("now full Deployment/new", self.harm(asking(NEW, "20")))
        self.assertEqual([name.split()[-1] for name in self.harm(workload("new", ports=HOST_PORT))], ["Deployment/new"])

    def test_neighbors_repel_and_are_avoided(self):
        self.assertIn("now placement Deployment/noisy", self.harm(workload("noisy")))
        self.assertIn("now placement Deployment/new", self.harm(repelling(NEW, "store")))

    def test_a_neighbor_is_preempted_and_takes_its_webhook_along(self):
        urgent = edit(asking(NEW, "20"), f"{POD}.priorityClassName", "urgent")
        harm = self.harm(manifest("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=1000), urgent)
        self.assertLessEqual({"StatefulSet/store", "Service/store"}, {name.split()[-1] for name in harm})

    def test_a_webhook_of_a_neighbor_counts_as_running(self):
        self.assertEqual(self.harm(manifest("v1", "LimitRange", "none", spec={"limits": []})), {})

    def test_a_neighbor_is_a_client_even_if_its_controller_is_unreadable(self):
        moved = edit(service("api"), "spec.ports.0.port", 81)
        for user, client in ((), "store"), (("--as", "ann"), "store-0"):
            harm = [one for one in self.plan(moved, *user)["consequences"] if one["severity"] == "harm"]
            self.assertIn(client, {other["name"] for one in harm for other in [one["object"], *one["affected"]]})

    def test_a_pod_of_an_old_revision_keeps_its_references(self):
        for one in CONFIGS:
            with self.subTest(one["metadata"]["name"]):
                self.assertIn("restart config StatefulSet/pinned",
                              self.harm("--delete", f"cm/{one['metadata']['name']}", "-n", "other"))

    def test_a_pod_that_is_changed_itself_stays_whole(self):
        pod = self.cluster.get("/api/v1/namespaces/other/pods/store-0")
        changed = manifest("v1", "Pod", "store-0", spec=pod["spec"])
        self.assertEqual(self.harm(edit(changed, "metadata.labels", {"new": "label"}), "-n", "other"), {})
