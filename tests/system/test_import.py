"""Imports a namespace in use and Helm releases from a real Kubernetes control plane, with interruptions, and then
deploys to the copy. HELM_CHARTS may name further charts that need no values: absolute directories, separated by colons.
"""
import http.client
import json
import os
import pathlib
import ssl
import subprocess
import tempfile
import time
import unittest

import import_shop as shop
import manifests
from cluster import LOGSHIP, Cluster, eventually, exchange, kubectl_current

CHARTS = [pathlib.Path(chart) for chart in os.environ.get("HELM_CHARTS", "").split(":") if chart]
PALLET = shop.make("example.org/v1", "Pallet", "one", spec={"boxes": 3})


def run(*command, stdin=None):
    done = subprocess.run(list(map(str, command)), input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True)
    assert done.returncode == 0, f"{command}: {done.returncode}\n{done.stdout}"
    return done.stdout


class Kubernetes:
    """A control plane without nodes on the loopback interface. Its audit log has the requests of the user `mover`."""

    def __init__(self, test):
        self.dir = pathlib.Path(test.enterClassContext(tempfile.TemporaryDirectory()))
        self.test, self.kubeconfig, self.mover = test, self.dir / "admin.conf", self.dir / "mover.conf"
        key, cert = self.dir / "key", self.dir / "cert"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=old", "-keyout", key,
            "-out", cert, "-addext", "subjectAltName=IP:127.0.0.1")
        self.tls = ssl.create_default_context(cafile=cert)
        (self.dir / "tokens").write_text("admin,admin,admin,system:masters\nmover,mover,mover,system:masters\n")
        (self.dir / "policy").write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy",
                                                     "rules": [{"level": "Metadata", "users": ["mover"]}]}))
        for file in self.kubeconfig, self.mover:
            file.write_text(json.dumps({
                "apiVersion": "v1", "kind": "Config", "current-context": "old",
                "contexts": [{"name": "old", "context": {"cluster": "old", "user": "old"}}],
                "users": [{"name": "old", "user": {"token": file.stem}}],
                "clusters": [{"name": "old", "cluster": {"server": "https://127.0.0.1:6443",
                                                         "certificate-authority": str(cert)}}]}))
        self.start("etcd", "--unsafe-no-fsync")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--advertise-address=127.0.0.1",
                   "--endpoint-reconciler-type=none", f"--tls-cert-file={cert}", f"--tls-private-key-file={key}",
                   "--token-auth-file=tokens", "--authorization-mode=RBAC", "--allow-privileged",
                   "--service-cluster-ip-range=10.96.0.0/12", "--service-account-issuer=https://old",
                   f"--service-account-key-file={cert}", f"--service-account-signing-key-file={key}",
                   "--audit-policy-file=policy", "--audit-log-path=audit")
        eventually(lambda: self.get("/readyz"), 180)
        self.start("kube-controller-manager", f"--kubeconfig={self.kubeconfig}", "--secure-port=0",
                   "--leader-elect=false", f"--root-ca-file={cert}", f"--service-account-private-key-file={key}",
                   "--kube-api-qps=1000")

    def start(self, *command):
        with open(self.dir / f"{os.path.basename(command[0])}.log", "w") as log:
            process = subprocess.Popen(command, cwd=self.dir, stdout=log, stderr=log)
        self.test.addClassCleanup(lambda: (process.kill(), process.wait()))

    def call(self, method, path, body=None, headers=None):
        connection = http.client.HTTPSConnection("127.0.0.1", 6443, context=self.tls, timeout=60)
        try:
            return exchange(connection, method, path, body,
                            {"Authorization": "Bearer admin", "Content-Type": "application/json", **(headers or {})})
        finally:
            connection.close()

    def get(self, path):
        status, body = self.call("GET", path)
        assert status == 200, (status, body)
        return body


def finish_job(cluster):
    shop.apply(cluster, shop.JOB)
    pod = eventually(lambda: cluster.get("/api/v1/namespaces/shop/pods?labelSelector=app=migrate")["items"][0])
    shop.merge(cluster, f"/api/v1/namespaces/shop/pods/{pod['metadata']['name']}/status",
               {"status": {"phase": "Succeeded"}})
    eventually(lambda: cluster.get(shop.path_of(shop.JOB))["status"]["completionTime"])


def helm(cluster, chart, *args):
    return run("helm", "--kubeconfig", cluster.kubeconfig, "--namespace", chart.name, *args)


def released_objects(cluster, chart, manifest):
    """Objects without a namespace are in the release's. It is set in a kubeconfig, because kubectl's --namespace would
    reject the objects that name another one."""
    config = json.loads(subprocess.check_output([kubectl_current(), "--kubeconfig", cluster.kubeconfig, "config",
                                                 "view", "--minify", "--flatten", "-o", "json"]))
    config["contexts"][0]["context"]["namespace"] = chart.name
    with tempfile.NamedTemporaryFile("w") as file:
        print(json.dumps(config), file=file, flush=True)
        get = kubectl_current(), "--kubeconfig", file.name, "get", "-f", "-", "-o", "json", "--show-managed-fields"
        return json.loads(subprocess.check_output(get, input=manifest, text=True))["items"]


def changed(chart, revision):
    """The arguments that deploy a chart with another label on its pods. No node runs the hooks."""
    keys = "podLabels", "podAnnotations", "server.extraLabels", "commonLabels"
    release = [f"--set-string=release={revision}"] if chart.name == "own-chart" else []
    return [chart.name, chart, "--no-hooks", *release, *(f"--set-string={key}.revision={revision}" for key in keys)]


class Import(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.old = Kubernetes(cls)
        cls.new = Cluster("--nodes", "0", "--sim-nodes", "3", "--runtime", "sim", masters=1)
        cls.addClassCleanup(cls.new.close)
        CHARTS.append(cls.old.dir / "own-chart")
        manifests.write_chart(CHARTS[-1])
        shop.populate(cls.old, finish_job)
        for chart in CHARTS:
            helm(cls.old, chart, "install", "--create-namespace", *changed(chart, 1))
            helm(cls.old, chart, "upgrade", *changed(chart, 2))
        down = {"group": "down.example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
                "service": {"namespace": "default", "name": "down"}}
        shop.apply(cls.old, shop.make("apiregistration.k8s.io/v1", "APIService", "v1.down.example.com", spec=down))
        cls.add_versions()
        cls.command = [LOGSHIP, "import", "--from-kubeconfig", cls.old.mover, "--kubeconfig", cls.new.kubeconfig,
                       "shop", *(chart.name for chart in CHARTS)]
        print(run(*cls.command, "--dry-run"))
        for path in "configmaps/settings", "services/web", "pods":
            cls.interrupt(f"/api/v1/namespaces/shop/{path}")
        began = time.monotonic()
        print(run(*cls.command, "--yes").rpartition("\nWrote")[2], f"in {time.monotonic() - began:.1f} s")
        cls.repetition = run(*cls.command)

    @classmethod
    def add_versions(cls):
        """The source prefers v2 of this CRD, which only a conversion webhook without a server could provide."""
        crd = json.loads(json.dumps(shop.crd("Pallet")).replace("example.com", "example.org"))
        shop.apply(cls.old, crd)
        eventually(lambda: shop.apply(cls.old, PALLET))
        crd["spec"]["versions"].append({**crd["spec"]["versions"][0], "name": "v2", "storage": False})
        crd["spec"]["conversion"] = {"strategy": "Webhook", "webhook": {
            "conversionReviewVersions": ["v1"], "clientConfig": {"service": {"namespace": "shop", "name": "absent"}}}}
        shop.apply(cls.old, crd)

    @classmethod
    def interrupt(cls, path):
        """Kills an import as soon as the target has something at this path."""
        with subprocess.Popen([*cls.command, "--yes"], stdout=subprocess.DEVNULL) as process:
            eventually(lambda: cls.new.get(path).get("items", True), every=0.002)
            process.kill()

    def test_1_the_source_was_only_read(self):
        verbs = {json.loads(line)["verb"] for line in (self.old.dir / "audit").read_text().splitlines()}
        self.assertEqual({"get", "list"}, verbs)
        self.assertIn("There is nothing to write", self.repetition)
        self.assertIn("the aggregated API down.example.com/v1", self.repetition)

    def test_2_released_objects_have_the_same_field_owners(self):
        compared = 0
        for chart in CHARTS:
            manifest = helm(self.old, chart, "get", "manifest", chart.name)
            sides = [released_objects(cluster, chart, manifest) for cluster in (self.old, self.new)]
            for before, after in zip(*sides, strict=True):
                self.assertEqual(shop.managers(before), shop.managers(after), shop.path_of(before))
                compared += 1
        print(f"\n{compared} objects of {len(CHARTS)} releases have the same managedFields")

    def test_3_the_shop_has_arrived(self):
        shop.check_copy(self, self.old, self.new)
        self.assertEqual(PALLET["spec"], self.new.get(shop.path_of(PALLET))["spec"])

    def test_4_helm_and_kubectl_deploy_without_conflicts(self):
        for chart in CHARTS:
            helm(self.new, chart, "upgrade", *changed(chart, 3))
            helm(self.new, chart, "rollback", "--no-hooks", chart.name, 1)
            history = json.loads(helm(self.new, chart, "history", chart.name, "-o", "json"))
            self.assertEqual(["superseded"] * 3 + ["deployed"], [entry["status"] for entry in history])
        kubectl = kubectl_current(), "--kubeconfig", self.new.kubeconfig
        run(*kubectl, "apply", "--server-side", "--field-manager=deployer", "-f", "-",
            stdin=json.dumps(shop.web("busybox:5")))
        run(*kubectl, "-n", "shop", "rollout", "undo", "deployment/web", "--to-revision=1")
        pod = self.new.get(shop.path_of(shop.web("")))["spec"]["template"]["spec"]
        self.assertEqual("busybox:1", pod["containers"][0]["image"])

    def test_5_all_namespaces_through_kubectl_proxy(self):
        self.old.start(kubectl_current(), "proxy", f"--kubeconfig={self.old.kubeconfig}")
        eventually(lambda: "Starting to serve" in (self.old.dir / "kubectl.log").read_text())
        print(run(LOGSHIP, "import", "--from-server", "http://127.0.0.1:8001", "--kubeconfig", self.new.kubeconfig,
                  "--all-namespaces", "--keep-existing", "--yes").rpartition("\nWrote")[2])
        self.new.get(shop.path_of(shop.make("v1", "ConfigMap", "elsewhere", "default")))
