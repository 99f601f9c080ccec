"""A staged incident, and `kubectl past`: each question about it has one command and its answer."""
import base64
import json
import os
import pathlib
import re
import subprocess
import tempfile
import time

from cluster import LOGSHIP, SHORT_TOLERATIONS, ClusterTest, eventually, kubectl_current

SHOP = """
apiVersion: v1
kind: Namespace
metadata: {name: payments}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web-config, namespace: payments}
data: {url: "http://db:5432", timeout: "30"}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: payments}
stringData: {password: first}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: payments}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: payments}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: busybox}]
      tolerations: %s
""" % json.dumps(SHORT_TOLERATIONS)
CONFIG = "/api/v1/namespaces/payments/configmaps/web-config"


class Incident(ClusterTest):
    """Everything happens once, before the tests; they only ask, but for those that restore."""
    options = ["--nodes", "0", "--sim-nodes", "2", "--runtime", "sim", "--node-grace-ms", "2000"]
    nodes = 2

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        c = cls.cluster
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name)
        (cls.folder / "manifests").mkdir()
        (cls.folder / "manifests/shop.yaml").write_text(SHOP)
        (cls.folder / "kubectl-past").symlink_to(LOGSHIP)
        cls.kubectl_as("mallory", "create", "namespace", "old")
        cls.kubectl_as("mallory", "-n", "old", "create", "configmap", "notes", "--from-literal=a=1")
        cls.kubectl_as("mallory", "delete", "namespace", "old", "--wait=false")
        cls.kubectl_as("dave", "apply", "-f", "-", stdin=SHOP)
        cls.wait_for_endpoints(2)
        # The endpoints can be published before the Deployment's last status, which must not count as a change.
        cls.kubectl_as("dave", "-n", "payments", "rollout", "status", "deployment/web")
        cls.calm = c.status(c.entry)["revision"]
        cls.patch_as("carol", "configmap/web-config", {"data": {"url": "http://bd:5432"}})
        cls.patch_as("dave", "secret/db", {"stringData": {"password": "second"}})
        cls.patch_as("erin", "deployment/web", {"spec": {"replicas": 0}})
        cls.wait_for_endpoints(0)
        time.sleep(1)
        cls.patch_as("erin", "deployment/web", {"spec": {"replicas": 2}})
        cls.wait_for_endpoints(2)
        cls.lose_a_node()

    @classmethod
    def kubectl_as(cls, user, *args, **kwargs):
        return cls.cluster.kubectl(f"--as={user}", "--as-group=system:masters", *args, **kwargs)

    @classmethod
    def patch_as(cls, user, target, patch):
        cls.kubectl_as(user, "-n", "payments", "patch", target, "-p", json.dumps(patch))

    @classmethod
    def addresses(cls):
        endpoints = cls.cluster.get("/api/v1/namespaces/payments/endpoints/web")
        return sum(len(s.get("addresses", [])) for s in endpoints.get("subsets") or [])

    @classmethod
    def wait_for_endpoints(cls, count):
        eventually(lambda: cls.addresses() == count)

    @classmethod
    def lose_a_node(cls):
        """A pod runs on a node whose process is killed, and is evicted."""
        c = cls.cluster
        masters = [arg for k in range(3) for arg in ("--master", f"127.0.0.1:{c.port + 200 + k}")]
        process = subprocess.Popen(
            [LOGSHIP, "simnodes", "--count", "1", "--prefix", "lost-", "--token-file", c.dir / "join-token", "--ca",
             c.dir / "pki/ca.crt", *masters], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(process.kill)
        eventually(lambda: c.call("GET", "/api/v1/nodes/lost-0")[0] == 200)
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "tool"},
               "spec": {"nodeName": "lost-0", "tolerations": SHORT_TOLERATIONS,
                        "containers": [{"name": "main", "image": "busybox"}]}}
        path = "/api/v1/namespaces/payments/pods"
        assert c.call("POST", path, pod)[0] == 201
        eventually(lambda: c.get(f"{path}/tool")["status"]["phase"] == "Running")
        process.kill()
        eventually(lambda: c.call("GET", f"{path}/tool")[0] == 404 or
                   "deletionTimestamp" in c.get(f"{path}/tool")["metadata"])

    def past(self, *args, code=0, kubeconfig=None, **env):
        """Runs `kubectl past` as a plugin that is found in PATH, with nothing but a kubeconfig."""
        done = subprocess.run(
            [kubectl_current(), "past", *map(str, args)], text=True, capture_output=True, timeout=120,
            env={**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}", "TZ": "UTC", "HOME": str(self.folder),
                 "KUBECONFIG": str(kubeconfig or self.cluster.kubeconfig), **env})
        self.assertEqual(done.returncode, code, (args, done.stdout, done.stderr))
        return done.stderr if code > 1 or not done.stdout else done.stdout

    def items(self, *args, **kwargs):
        return json.loads(self.past(*args, "-o", "json", **kwargs))["items"]

    # The questions.

    def test_who_changed_the_url(self):
        out = self.past("changes", "cm/web-config", "-n", "payments")
        self.assertRegex(out, r"carol +data\.url +http://db:5432 +http://bd:5432\n")
        self.assertRegex(out, r"dave +\(created\)\n")

    def test_what_else_did_she_change(self):
        found = {(i["resource"], i["name"]) for i in self.items("audit", "--user", "carol")}
        self.assertEqual(found, {("configmaps", "web-config")})

    def test_when_was_the_service_down_and_by_whom(self):
        outage = self.items("outages", "svc/web", "-n", "payments", "--since", self.calm)[0]
        self.assertGreater(outage["seconds"], 1)
        out = self.past("outages", "svc/web", "-n", "payments", "--since", self.calm)
        self.assertRegex(out, r"Pod web-\S+ was marked for deletion by the replicaset controller\n +"
                              r"\d s before: Deployment web was changed by kubernetes-admin as erin: "
                              r"spec\.replicas 2 -> 0\n")

    def test_why_is_the_pod_gone(self):
        self.assertRegex(self.past("why", "pod/tool", "-n", "payments"), r"[Nn]ode lost-0")

    def test_who_rotated_the_password(self):
        out = self.past("changes", "secret", "db", "-n", "payments")
        self.assertRegex(out, r"dave +data\.password +\*\*\* +\*\*\*\n")
        old = self.past("get", "secret", "db", "-n", "payments", "--as-of", self.calm, "-o",
                        "jsonpath={.data.password}")
        self.assertEqual(base64.b64decode(old), b"first")

    def test_what_differs_from_the_manifests(self):
        out = self.past("drift", "-f", self.folder / "manifests", code=1)
        self.assertRegex(out, r"configmaps/web-config +data\.url +http://db:5432 +http://bd:5432 +"
                              r"kubernetes-admin as carol")
        self.assertRegex(out, r"secrets/db +data\.password +\*\*\* +\*\*\* +kubernetes-admin as dave")
        self.assertEqual(out.count("\n"), 3, out)

    def test_what_changed_in_between(self):
        out = self.past("diff", "-n", "payments", "--since", self.calm + 1)
        self.assertRegex(out, r"configmaps/web-config +changed +kubernetes-admin as carol\S* +data\.url +"
                              r"http://db:5432 +http://bd:5432\n")
        self.assertRegex(out, r"deployments\.apps/web +reverted +kubernetes-admin as erin,")

    def test_the_cluster_as_it_was(self):
        out = self.past("get", "pods", "-n", "payments", "--as-of", self.calm)
        self.assertEqual(len(re.findall(r"^web-\S+ +1/1 +Running", out, re.M)), 2, out)
        out = self.past("describe", "cm", "web-config", "-n", "payments", "--as-of", self.calm)
        self.assertIn("http://db:5432", out)

    def test_get_the_namespace_back(self):
        eventually(lambda: self.cluster.call("GET", "/api/v1/namespaces/old")[0] == 404)
        self.assertIn("configmaps/notes created (dry run)", self.past("restore", "ns/old", "--dry-run"))
        for result in ("created", "unchanged"):  # it can be repeated
            self.assertIn(f"configmaps/notes {result}\n", self.past("restore", "ns/old"))
        self.assertEqual(self.cluster.get("/api/v1/namespaces/old/configmaps/notes")["data"], {"a": "1"})

    def test_get_a_claim_back_with_its_data(self):
        """Its volume was kept, and belongs to the new claim of the same name."""
        volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"},
                  "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "",
                           "persistentVolumeReclaimPolicy": "Retain", "hostPath": {"path": "/data"}}}
        claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
                 "spec": {"accessModes": ["ReadWriteOnce"], "storageClassName": "",
                          "resources": {"requests": {"storage": "1Gi"}}}}
        claims = "/api/v1/namespaces/default/persistentvolumeclaims"
        for path, body in (("/api/v1/persistentvolumes", volume), (claims, claim)):
            self.assertEqual(self.cluster.call("POST", path, body)[0], 201)
        eventually(lambda: self.cluster.get(f"{claims}/data")["status"]["phase"] == "Bound")
        self.cluster.call("DELETE", f"{claims}/data")
        eventually(lambda: self.cluster.get("/api/v1/persistentvolumes/disk")["status"]["phase"] == "Released")
        self.assertIn("with its volume and data", self.past("restore", "pvc/data"))
        eventually(lambda: self.cluster.get(f"{claims}/data")["status"]["phase"] == "Bound")

    def test_undo_the_bad_edit(self):
        self.addCleanup(self.patch_as, "carol", "configmap/web-config", {"data": {"url": "http://bd:5432"}})
        args = ("restore", "cm/web-config", "-n", "payments", "--as-of", self.calm)
        self.assertRegex(self.past(*args, "--dry-run"), r"data\.url +http://bd:5432 +http://db:5432\n")
        self.assertEqual(self.cluster.get(CONFIG)["data"]["url"], "http://bd:5432")
        self.assertEqual(self.past(*args), "configmaps/web-config changed\n")
        self.assertEqual(self.cluster.get(CONFIG)["data"], {"url": "http://db:5432", "timeout": "30"})

    # Ways to reach the cluster.

    def test_kubeconfig_in_parts(self):
        """Contexts, clusters and users in files of their own; certificates beside them; another name in the
        certificate; a token from a file."""
        pki, config = self.cluster.dir / "pki", self.folder / "parts"
        config.mkdir()
        (config / "ca.crt").write_bytes((pki / "ca.crt").read_bytes())
        (config / "token").write_text((self.cluster.dir / "tokens.csv").read_text().split(",")[0] + "\n")
        (config / "a").write_text("contexts: [{name: c, context: {cluster: k, user: u, namespace: payments}}]\r\n"
                                  "current-context: c\r\n")
        (config / "b").write_text("users: [{name: u, user: {tokenFile: token}}]\nclusters: [{name: k, cluster: {"
                                  "certificate-authority: ca.crt, tls-server-name: kubernetes.default, "
                                  f"server: 'https://localhost:{self.cluster.port}'}}}}]\n")
        files = f"{config}/a:{config}/missing:{config}/b"
        self.assertIn("carol", self.past("changes", "cm/web-config", kubeconfig=files))
        (config / "b").write_text((config / "b").read_text().replace("kubernetes.default", "elsewhere"))
        done = subprocess.run([LOGSHIP, "past", "changes"], env={"KUBECONFIG": files}, capture_output=True, text=True)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "TLS: hostname mismatch")

    def test_without_the_right(self):
        done = subprocess.run([LOGSHIP, "past", "changes", "--as", "nobody"], capture_output=True, text=True,
                              env={"KUBECONFIG": str(self.cluster.kubeconfig)})
        self.assertEqual(done.returncode, 1)
        self.assertIn("kubectl create clusterrole past", done.stderr)


if __name__ == "__main__":
    import unittest
    unittest.main()
