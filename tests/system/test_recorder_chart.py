"""Installs the recorder's Helm chart, with an image of this build, on real Kubernetes with a kubelet."""
import base64
import importlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from typing import Any

from cluster import LOGSHIP, eventually, kubectl_current
from packages import BUILD, TOP

sys.path += [str(TOP / "tests/testbed"), str(TOP / "packaging/release")]
real_kubernetes: Any = importlib.import_module("real_kubernetes")
release: Any = importlib.import_module("main")

IMAGE = "ghcr.io/example/logship"
VOLUME = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"}, "spec": {
    "capacity": {"storage": "20Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/var/lib/kubelet/disk"},
    "nodeAffinity": {"required": {"nodeSelectorTerms": [
        {"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}]}}}}
MAKE_DISK = {"spec": {"volumes": [
    {"name": "disk", "hostPath": {"path": "/var/lib/kubelet/disk", "type": "DirectoryOrCreate"}}],
    "initContainers": [{"name": "disk", "image": "busybox", "volumeMounts": [{"name": "disk", "mountPath": "/d"}]}]}}


class Chart(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        binaries = pathlib.Path(str(shutil.which("kube-apiserver"))).parent
        os.environ["PATH"] = f"{pathlib.Path(kubectl_current()).parent}:{os.environ['PATH']}"
        self.plane = self.enterContext(real_kubernetes.running(binaries, self.dir / "k8s", kubelet=True))
        self.publish_image()

    def run_as(self, kubeconfig: pathlib.Path, line: str, *more: object, stdin: str = "", fails: bool = False) -> str:
        done = subprocess.run([*line.split(), *map(str, more)], input=stdin, capture_output=True, text=True,
                              env={**os.environ, "KUBECONFIG": str(kubeconfig), "HOME": str(self.dir)})
        self.assertEqual(bool(done.returncode), fails, done)
        return done.stdout + done.stderr if fails else done.stdout

    def admin(self, line: str, *more: object, stdin: str = "", fails: bool = False) -> str:
        return self.run_as(self.plane.kubeconfig, line, *more, stdin=stdin, fails=fails)

    def publish_image(self) -> None:
        root = release.Root(pathlib.Path("/"), release.ARCHITECTURES[self.admin("dpkg --print-architecture").strip()])
        release.Build(BUILD, root).pack_portable(self.dir, self.dir)
        archive, = self.dir.glob("*.oci.tar")
        self.admin(f"skopeo copy oci-archive:{archive} oci:{self.plane.folder}/images:{IMAGE.replace('/', '_')}_1")

    def install(self, *values: str) -> None:
        try:
            self.admin("helm upgrade --install --wait --timeout 2m -n logship recorder",
                       TOP / "packaging/helm/logship-recorder",
                       '--set-json=access.subjects=[{"kind": "User", "name": "alice"}]',
                       *(f"--set={value}" for value in (f"image.repository={IMAGE}", "image.tag=1", *values)))
            self.admin("kubectl -n logship rollout status statefulset/recorder --timeout 2m")
            eventually(lambda: "\nRecording" in "\n" + self.admin("kubectl -n logship logs recorder-0"))
        finally:
            print(self.admin("kubectl -n logship get events"))
            print(self.admin("kubectl -n logship logs recorder-0"))

    def connect(self, kubeconfig: pathlib.Path) -> str:
        """Does what `logship connect` prints, and returns the option that selects the recording."""
        printed = self.run_as(kubeconfig, f"{LOGSHIP} connect logship/recorder")
        for line in printed.splitlines():
            if "port-forward" in line:
                forward = self.enterContext(subprocess.Popen([*line.split(), f"--kubeconfig={kubeconfig}"],
                                                             stdout=subprocess.DEVNULL))
                self.addCleanup(forward.kill)
        option = f"--context={printed.split()[-1]}"
        eventually(lambda: self.run_as(kubeconfig, f"kubectl {option} get --raw /readyz"))
        return option

    def test_users_read_their_history_across_an_upgrade(self) -> None:
        for line in ("create namespace logship", "create namespace shop",
                     "label namespace logship pod-security.kubernetes.io/enforce=restricted",
                     "-n shop create configmap prices --from-literal tea=3",
                     "-n shop create rolebinding team --clusterrole admin --user alice --serviceaccount shop:default"):
            self.admin(f"kubectl {line}")
        eventually(lambda: self.admin("kubectl -n shop run web --image busybox --overrides", json.dumps(MAKE_DISK),
                                      "--", "sh", "-c", "echo hello; sleep 9999"))
        self.admin("kubectl -n shop wait pod/web --for condition=Ready --timeout 2m")
        self.admin("kubectl create -f -", stdin=json.dumps(VOLUME))
        self.install()
        account = "--as system:serviceaccount:logship:recorder"
        for access in "get nodes --subresource proxy", "get pods --subresource exec", "patch configmaps":
            self.admin(f"kubectl auth can-i {access} {account}", fails=True)

        alice = real_kubernetes.add_user(self.plane.folder, "alice")
        recording = self.connect(alice)
        self.run_as(alice, "kubectl -n shop label configmap prices sale=yes")
        changes = f"{LOGSHIP} past changes cm/prices -n shop {recording}"
        eventually(lambda: "sale" in self.run_as(alice, changes))
        revision = max(item["revision"] for item in json.loads(self.run_as(alice, changes, "-o", "json"))["items"])
        token = self.admin("kubectl -n shop create token default").strip()
        self.assertIn("sale", self.run_as(alice, changes, "--token", token))
        self.assertEqual(self.run_as(alice, f"kubectl {recording} -n shop logs web"), "hello\n")
        self.assertIn("forbidden", self.run_as(alice, f"{LOGSHIP} past changes -n logship {recording}", fails=True))
        self.run_as(alice, f"{LOGSHIP} past undo -n shop --revision {revision} --yes {recording}")
        self.assertNotIn("sale", self.admin("kubectl -n shop get configmap prices --show-labels"))

        keys = "kubectl -n logship get secret recorder-tls recorder-digest-key -o jsonpath={..data}"
        before = self.admin(keys)
        url = "https://" + self.admin("kubectl -n logship get service recorder -o jsonpath={.spec.clusterIP}")
        self.install("secrets.record=nothing", "retention=7d", f"access.url={url}", "auditWebhook.enabled=true",
                     f"auditWebhook.url={url}:8443")
        self.assertEqual(self.admin(keys), before)
        self.admin(f"kubectl auth can-i list secrets {account}", fails=True)
        self.connect(alice)
        self.assertIn("sale", self.run_as(alice, changes))
        self.send_audit_log()
        self.run_as(alice, "kubectl -n shop label configmap prices audited=yes")
        eventually(lambda: "alice" in self.run_as(alice, changes), every=1)

    def send_audit_log(self) -> None:
        file = self.dir / "webhook.kubeconfig"
        file.write_bytes(base64.b64decode(
            self.admin("kubectl -n logship get secret recorder-audit -o jsonpath={.data.kubeconfig}")))
        self.plane.flags["kube-apiserver"] |= {"audit-webhook-config-file": file, "audit-webhook-batch-max-wait": "1s"}
        self.plane.restart_api_server()
