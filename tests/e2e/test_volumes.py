"""Volumes on demand: a StatefulSet with claims on simulated nodes, without any preparation."""
import json

from cluster import ClusterTest, eventually

SET = {
    "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"},
    "spec": {
        "replicas": 3, "serviceName": "db", "selector": {"matchLabels": {"app": "db"}},
        "template": {
            "metadata": {"labels": {"app": "db"}},
            "spec": {"containers": [{"name": "db", "image": "i", "volumeMounts": [
                {"name": "data", "mountPath": "/data"}]}]},
        },
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}],
    },
}


class Volumes(ClusterTest):
    def k(self, *args, **kwargs):
        return self.cluster.kubectl("-n", "shop", *args, **kwargs).stdout

    def items(self, plural, place="namespaces/shop/"):
        return {o["metadata"]["name"]: o for o in self.cluster.get(f"/api/v1/{place}{plural}")["items"]}

    def places(self):
        """Claim -> (volume, node), of the pods that run."""
        claims, pods = self.items("persistentvolumeclaims"), self.items("pods")
        return {f"data-{name}": (claims[f"data-{name}"]["spec"]["volumeName"], pod["spec"]["nodeName"])
                for name, pod in pods.items() if pod["status"]["phase"] == "Running"}

    def scale(self, replicas):
        self.k("scale", "statefulset/db", f"--replicas={replicas}")
        return eventually(lambda: len(self.items("pods")) == replicas and len(self.places()) == replicas
                          and self.places())

    def test_a_stateful_set_finds_its_data_again(self):
        self.cluster.create_namespace("shop")
        self.k("apply", "-f", "-", stdin=json.dumps(SET))
        first = eventually(lambda: len(self.places()) == 3 and self.places())
        self.assertRegex(self.k("get", "storageclass"), r"local-path \(default\) +logship.io/local-path +Delete")
        self.assertRegex(self.k("get", "pvc", "data-db-0"), r"data-db-0 +Bound +pvc-\S+ +1Gi +RWO +local-path")
        for volume, node in first.values():
            spec = self.items("persistentvolumes", "")[volume]["spec"]
            self.assertEqual(spec["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0]["values"],
                             [node])
        self.scale(1)
        self.assertEqual(len(self.items("persistentvolumeclaims")), 3)
        self.assertEqual(self.scale(3), first)
        self.cluster.kubectl("delete", "namespace", "shop")
        eventually(lambda: self.items("persistentvolumes", "") == {})
