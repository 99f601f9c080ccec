"""kubectl top on every master, and a HorizontalPodAutoscaler that follows the load of simulated pods."""
import json
import subprocess

from cluster import ClusterTest, eventually, kubectl_120, kubectl_current

REPLICA_SETS = "/apis/apps/v1/namespaces/default/replicasets"
WEB = {
    "metadata": {"name": "web"},
    "spec": {
        "replicas": 2,
        "selector": {"matchLabels": {"app": "web"}},
        "template": {
            "metadata": {"labels": {"app": "web"}, "annotations": {"sim.logship/cpu": "200m"}},
            "spec": {"containers": [{"name": "main", "image": "i", "resources": {"requests": {"cpu": "100m"}}}]},
        },
    },
}
AUTOSCALER = {
    "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "web"},
    "spec": {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web"},
        "minReplicas": 1, "maxReplicas": 5,
        "metrics": [{"type": "Resource", "resource": {
            "name": "cpu", "target": {"type": "Utilization", "averageUtilization": 100}}}],
        "behavior": {"scaleDown": {"stabilizationWindowSeconds": 0}},
    },
}


class Autoscaler(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "2", "--node-grace-ms", "2000", "--autoscaler-sync-ms", "500"]
    nodes = 2

    def kubectl(self, path, *args):
        return subprocess.run([path, "--kubeconfig", self.cluster.kubeconfig, *args], capture_output=True,
                              text=True, check=True, timeout=30).stdout

    def replicas(self):
        return self.cluster.get(f"{REPLICA_SETS}/web")["spec"]["replicas"]

    def test_pods_follow_their_load(self):
        c = self.cluster
        self.assertEqual(c.call("POST", REPLICA_SETS, WEB)[0], 201)
        eventually(lambda: len(c.get("/apis/metrics.k8s.io/v1beta1/namespaces/default/pods")["items"]), equals=2)
        stable = c.get("/apis/metrics.k8s.io/v1/namespaces/default/pods")
        self.assertEqual((stable["apiVersion"], len(stable["items"][0]["containers"])), ("metrics.k8s.io/v1", 1))
        for path in (kubectl_120(), kubectl_current()):
            for master in ("m1", "m2", "m3"):  # one leads, and the others ask it
                with self.subTest(path=path, master=master):
                    lines = eventually(lambda: self.two_pods(path, master))
                    self.assertEqual({line.split()[1] for line in lines}, {"200m"})
                    nodes = self.kubectl(path, "--context", master, "top", "nodes", "--no-headers")
                    self.assertEqual(sum(int(line.split()[1][:-1]) for line in nodes.splitlines()), 400)
        self.assertEqual(c.call("POST", "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers",
                                AUTOSCALER)[0], 201)
        eventually(lambda: self.replicas() == 5)
        quiet = {"metadata": {"annotations": {"sim.logship/cpu": "10m"}}}
        self.kubectl(kubectl_current(), "patch", "rs", "web", "-p", json.dumps({"spec": {"template": quiet}}))
        self.kubectl(kubectl_current(), "annotate", "pods", "--all", "--overwrite", "sim.logship/cpu=10m")
        eventually(lambda: self.replicas() == 1)

    def two_pods(self, path, master):
        lines = self.kubectl(path, "--context", master, "top", "pods", "--no-headers").splitlines()
        return lines if len(lines) == 2 else None
