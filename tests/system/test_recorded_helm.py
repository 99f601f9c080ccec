"""Records real Kubernetes around runs of real Helm: no value of a Secret is stored, and changes name their release."""
import base64
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import zlib
from typing import Iterator

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "testbed"))

import real_kubernetes  # noqa: E402
from cluster import eventually  # noqa: E402
from recorder import Recorder  # noqa: E402

CANARY, CONTROL = "canary-password", "this-text-is-no-secret"
SECRET = """
apiVersion: v1
kind: Secret
metadata:
  name: NAME
  labels: {copy: "{{ .Values.password }}"}
  annotations: {example.com/url: "db://u:{{ .Values.password }}@db", HOOK}
data: {user: YWRtaW4=, password: "{{ .Values.password | b64enc }}"}
"""
WORKLOAD = """
apiVersion: apps/v1
kind: KIND
metadata: {name: web}
spec:
  selector: {matchLabels: {app: KIND}}
  template:
    metadata: {labels: {app: KIND}}
    spec: {containers: [{name: web, image: "web:{{ .Values.tag }}", resources: {requests: {cpu: 0.5}}}]}
"""
CHART = {
    "Chart.yaml": "{apiVersion: v2, name: shop, version: 1.0.0}",
    "values.yaml": f"password: {CANARY}-default",
    "templates/NOTES.txt": "The password is {{ .Values.password }}.",
    "templates/secret.yaml": SECRET.replace("NAME", "db").replace("HOOK", "a: b"),
    "templates/hook.yaml": SECRET.replace("NAME", "hook").replace("HOOK", "helm.sh/hook: pre-upgrade"),
    "templates/deployment.yaml": WORKLOAD.replace("KIND", "Deployment"),
    "templates/statefulset.yaml": WORKLOAD.replace("KIND", "StatefulSet"),
    "templates/config.yaml": """
apiVersion: v1
kind: ConfigMap
metadata: {name: config}
data:
  tag: "{{ .Values.tag }}"
  control: {{ "CONTROL" | b64enc | b64enc }}
  embedded: {{ include "shop/templates/secret.yaml" . | b64enc }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: "only-{{ .Values.tag }}"}
""".replace("CONTROL", CONTROL),
}


def decodings(data: bytes) -> Iterator[bytes]:
    """Yields the data, and whatever Base64, gzip and zstd hide in it at any depth."""
    yield data
    for text in set(re.findall(rb"[A-Za-z0-9+/]{20,}", data)):
        for shift in range(4):
            yield from decodings(base64.b64decode(text[shift:] + b"A" * ((shift - len(text)) % 4)))
    for found in re.finditer(b"\x1f\x8b\x08", data):
        with contextlib.suppress(zlib.error):
            yield from decodings(zlib.decompressobj(31).decompress(data[found.start():]))
    for found in re.finditer(re.escape(b"\x28\xb5\x2f\xfd"), data):
        yield from decodings(subprocess.run(["zstd", "-dc"], input=data[found.start():], capture_output=True).stdout)


class RecordedHelm(unittest.TestCase):
    home: pathlib.Path
    kubeconfig: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.home = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.enterClassContext(real_kubernetes.running(cls.home, cls.home / "kubernetes"))
        cls.kubeconfig = cls.home / "kubernetes/kubeconfig"
        (cls.home / "shop/templates").mkdir(parents=True)
        for name, text in CHART.items():
            (cls.home / "shop" / name).write_text(text)

    def tool(self, *words: object) -> str:
        env = {**os.environ, "KUBECONFIG": str(self.kubeconfig), "HELM_DRIVER": self.driver}
        return subprocess.check_output([*map(str, words), "-n", self.namespace], env=env, text=True)

    def deploy(self, tag: int) -> None:
        self.tool("helm", "upgrade", "--install", "--create-namespace", "shop", self.home / "shop",
                  "--set", f"tag={tag},password={CANARY}-{tag}")
        eventually(lambda: self.tool("kubectl", "get", "rs,controllerrevisions", "-o", "name").count("\n") == 2 * tag)

    def record(self, namespace: str, driver: str, *options: object) -> None:
        """Deploys two revisions before the recording starts, and one afterward."""
        self.namespace, self.driver = namespace, driver
        self.deploy(1)
        self.deploy(2)
        self.recorder = Recorder(self.kubeconfig, "-n", namespace, *options)
        self.addCleanup(self.recorder.close)
        self.deploy(3)
        self.tool("kubectl", "create", "secret", "generic", "last", "--save-config", f"--from-literal=a={CANARY}")
        eventually(lambda: self.recorder.call("GET", f"/api/v1/namespaces/{namespace}/secrets/last")[0] == 200)

    def releases(self, target: str) -> list[int]:
        output = self.recorder.past("changes", target, "-n", self.namespace, "-o", "json").stdout
        return sorted(c["release"]["version"] for c in json.loads(output)["items"] if "release" in c)

    def check_recording(self) -> None:
        history = ["helm", "history", "shop", "-o", "json"]
        self.assertEqual(self.tool(*history, "--kubeconfig", self.recorder.kubeconfig), self.tool(*history))
        for target in "deployment/web", "statefulset/web", "configmap/config":
            self.assertEqual(self.releases(target), [2, 3], target)
        self.assertEqual(self.releases("serviceaccount/only-2"), [3])
        self.recorder.stop()
        files = [path for path in self.recorder.dir.rglob("*") if path.is_file()]
        found = {text for path in files for data in decodings(path.read_bytes())
                 for text in (CANARY, CANARY.encode().hex(), CONTROL) if text.encode() in data}
        self.assertEqual(found, {CONTROL})
        self.assertNotIn("digest.key", [path.name for path in files])

    def test_records_in_secrets(self) -> None:
        self.record("secrets", "secret")
        self.check_recording()

    def test_records_in_configmaps(self) -> None:
        self.record("configmaps", "configmap")
        self.check_recording()

    def test_kept_values_are_encrypted(self) -> None:
        self.record("kept", "secret", "--keep-secret-values")
        secret = self.recorder.get(f"/api/v1/namespaces/{self.namespace}/secrets/last")
        self.assertEqual(base64.b64decode(secret["data"]["a"]).decode(), CANARY)
        self.check_recording()
