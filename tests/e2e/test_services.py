"""Connections to Services, with real containers. Needs root."""
import json
import os
import shutil
import subprocess
import unittest

from cluster import HERE, Cluster, eventually
from test_pods import NEEDED, box, pod

LOST = "lost"


def web(version):
    """Answers with its version. A pod that ends serves a little longer, until all nodes know that it goes."""
    container = box(f"mkdir /www; echo {version} >/www/index.html; exec httpd -f -p 8080 -h /www",
                    readinessProbe={"tcpSocket": {"port": 8080}, "periodSeconds": 1},
                    lifecycle={"preStop": {"exec": {"command": ["sleep", "3"]}}})
    template = pod("web", container, terminationGracePeriodSeconds=10)
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
            "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "web"}},
                     "strategy": {"rollingUpdate": {"maxUnavailable": 0, "maxSurge": 3}},
                     "template": {"metadata": template["metadata"], "spec": template["spec"]}}}


@unittest.skipIf(os.geteuid() != 0, "containers need root")
@unittest.skipIf([n for n in NEEDED if not shutil.which(n)], "containerd, umoci or busybox is not installed")
class Services(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster("--nodes", "2", "--runtime", "oci")
        cls.addClassCleanup(cls.cluster.close)
        subprocess.run([HERE.parent.parent / "scripts/make-image", cls.cluster.dir / "images", "busybox"],
                       check=True, capture_output=True)
        cls.cluster.wait_for_nodes(2)

    def apply(self, manifest):
        self.cluster.apply(json.dumps(manifest))

    def logs(self, name):
        return self.cluster.get(f"/api/v1/namespaces/default/pods/{name}/log")

    def test_nothing_is_lost_while_pods_are_replaced_and_agents_restart(self):
        self.apply(web("first"))
        self.cluster.kubectl("rollout", "status", "deployment/web")
        self.cluster.kubectl("expose", "deployment", "web", "--port=80", "--target-port=8080")
        ask = "timeout 3 wget -qO- http://$WEB_SERVICE_HOST/"
        self.apply(pod("client", box(
            f"until {ask}; do sleep 0.1; done; while [ ! -e /stop ]; do {ask} >/last || echo {LOST}; "
            "sleep 0.02; done; cat /last; nslookup web | grep -o $WEB_SERVICE_HOST; echo end; sleep 1000")))
        eventually(lambda: "first" in self.logs("client"))

        self.apply(web("second"))
        self.cluster.kubectl("rollout", "status", "deployment/web")
        self.cluster.kill(["n1", "n2"])
        self.cluster.up()
        self.cluster.wait_for_nodes(2)
        self.cluster.kubectl("scale", "deployment/web", "--replicas=1")
        eventually(lambda: len(self.cluster.get("/api/v1/namespaces/default/pods?labelSelector=app=web")["items"]) == 1)

        self.cluster.kubectl("exec", "client", "--", "touch", "/stop")
        eventually(lambda: "end" in self.logs("client"))
        address = self.cluster.get("/api/v1/namespaces/default/services/web")["spec"]["clusterIP"]
        self.assertEqual(self.logs("client").split(), ["first", "second", address, "end"])

    def test_the_masters_are_not_needed_to_restart_a_container(self):
        shared = self.cluster.dir / "shared"
        shared.mkdir()
        self.apply(pod("crasher", box(
            "echo $KUBERNETES_SERVICE_HOST >>/shared/starts; until rm /shared/exit 2>/dev/null; do sleep 0.1; done",
            volumeMounts=[{"name": "shared", "mountPath": "/shared"}]),
            restartPolicy="Always", volumes=[{"name": "shared", "hostPath": {"path": str(shared)}}]))
        address = self.cluster.get("/api/v1/namespaces/default/services/kubernetes")["spec"]["clusterIP"]
        eventually(lambda: (shared / "starts").read_text().split(), equals=[address])
        self.addCleanup(self.cluster.up)
        self.cluster.kill(["m1", "m2", "m3"])
        (shared / "exit").touch()
        eventually(lambda: (shared / "starts").read_text().split(), equals=[address, address])


if __name__ == "__main__":
    unittest.main()
