"""The running cluster: its API, its command-line clients, its nodes and its images."""
import dataclasses
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any

from api_client import Client, read_kubeconfig
from case import Json
from data import Error
from images import Images
from manifests import CLUSTER_KINDS, VERSIONS, ZONE, make

ZONES = {"h1": "a", "h2": "b", "h3": "b"}
TIMEOUT_SECONDS = 120
# The pages are in /dev/shm, because charts make the root file system read-only.
SERVER = """trap 'exit 0' TERM
mkdir -p /dev/shm/www/- && cd /dev/shm/www && touch index.html healthz livez readyz ./-/ready ./-/healthy || exit 1
for port in ${PORT:-8080}; do httpd -p $port || exit 1; done
sleep 1000000 & wait"""
PROGRAMS = {"app:1": SERVER, "app:2": SERVER, "task:1": "true", "writer:1": f"mkdir /cache || exit 1\n{SERVER}",
            "exporter:1": f"PORT='8080 8081 9091 9093 9100 9115'\n{SERVER}"}
CORES = 8
# The kubelet counts the processors in these files. The mounts are visible only on its node.
ENLARGE = f"""for core in $(seq 0 {CORES - 1}); do
  topology=/run/numa/node0/cpu$core/topology
  mkdir -p $topology; echo $core >$topology/core_id; echo 0 >$topology/physical_package_id
done
echo 0-{CORES - 1} >/run/online
mount --bind /run/numa /sys/devices/system/node
mount --bind /run/online /sys/devices/system/cpu/online
systemctl restart kubelet"""


@dataclasses.dataclass
class Output:
    command: list[str]
    code: int
    stdout: str
    stderr: str
    seconds: float


def absolute(text: str) -> pathlib.Path:
    return pathlib.Path(text).resolve()


def run_again_in_cluster(binaries: pathlib.Path) -> int:
    """Starts a cluster, and runs this program again in its network, with the additional option --cluster DIR."""
    launcher = absolute(__file__).parents[2] / "tests/testbed/real_kubernetes.py"
    with tempfile.TemporaryDirectory(prefix="logship-plan-") as folder:
        return subprocess.run([
            sys.executable, "-B", launcher, "--bin", binaries, "--dir", folder,
            "--kubelet", str(len(ZONES)), "--flag", "kube-controller-manager:pvclaimbinder-sync-period=2s",
            "--flag", "kube-apiserver:audit-log-path=",
            "--", sys.executable, "-B", *sys.argv, "--cluster", folder]).returncode


def path_of(kind: str, namespace: str = "", name: str = "", version: str = "") -> str:
    version = version or VERSIONS.get(kind, "v1")
    place = "" if kind in CLUSTER_KINDS else f"namespaces/{namespace}/"
    plural = kind.lower() + ("es" if kind.endswith("s") else "s")
    return f"/api{'s' if '/' in version else ''}/{version}/{place}{plural}/{name}".rstrip("/")


def wait(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise Error(f"timed out waiting for {what}")
        time.sleep(0.3)


class Testbed:
    def __init__(self, folder: pathlib.Path, charts: pathlib.Path) -> None:
        self.folder, self.charts, self.kubeconfig = folder, charts, folder / "kubeconfig"
        self.server, self.local = read_kubeconfig(self.kubeconfig), threading.local()
        status = self.call("GET", path_of("Node", name="h1"))["status"]
        self.memory_kib = int(status["allocatable"]["memory"].removesuffix("Ki"))
        self.version: str = status["nodeInfo"]["kubeletVersion"]

    def prepare(self) -> None:
        images = Images(self.folder / "images")
        for image, script in PROGRAMS.items():
            name, tag = image.split(":")
            images.push(name, tag, script)
        for node, zone in ZONES.items():
            self.call("PATCH", path_of("Node", name=node), {"metadata": {"labels": {ZONE: zone}}})
        self.create(make("StorageClass", "disk", provisioner="kubernetes.io/no-provisioner"))

    def enlarge_nodes(self) -> None:
        """Makes each node report CORES processors, whatever this machine has."""
        for line in (self.folder / "pids").read_text().splitlines():
            subprocess.run(["nsenter", "--target", line.split()[1], "--all", "sh", "-ec", ENLARGE], check=True)
        wait(lambda: all(node["status"]["allocatable"]["cpu"] == str(CORES) and not node["spec"].get("taints")
                         for node in self.items("Node", "")), "the larger nodes")

    def call(self, method: str, path: str, body: Json | None = None, accept: Sequence[int] = (), user: str = "") -> Any:
        """Raises an error unless the request succeeds or its status code is in `accept`."""
        if not hasattr(self.local, "client"):
            self.local.client = Client(self.server)
        elif time.monotonic() - self.local.used > 30:  # The server closes idle connections.
            self.local.client.close()
        self.local.used = time.monotonic()
        headers = [("Content-Type", "application/merge-patch+json")] if method == "PATCH" else []
        response = self.local.client.send(method, path, body, headers + ([("Impersonate-User", user)] if user else []))
        if response["code"] >= 300 and response["code"] not in accept:
            raise Error(f"{method} {path}: {response['body']}")
        return response["body"] if response["code"] != 404 else {}

    def create(self, item: Json) -> None:
        """Creates a cluster-scoped object unless it exists."""
        self.call("POST", path_of(item["kind"]), item, accept=[409])

    def items(self, kind: str, namespace: str, version: str = "", query: str = "") -> list[Json]:
        """Only a custom resource, for which the caller gives the version, may have lost its definition."""
        found = self.call("GET", path_of(kind, namespace, version=version) + query, accept=[404] if version else [])
        return [{**item, "kind": kind} for item in found.get("items", [])]

    def expand(self, text: str, namespace: str) -> str:
        return re.sub(r"\$MEMORY(\d+)", lambda found: f"{self.memory_kib * int(found[1]) // 102400}Mi",
                      text.replace("$NS", namespace))

    def run(self, command: list[str], stdin: str = "") -> Output:
        """A command that does not end gets the exit code 124, as with timeout(1)."""
        started = time.monotonic()
        environment = {**os.environ, "KUBECONFIG": str(self.kubeconfig), "KUBECACHEDIR": str(self.folder / "cache")}
        try:
            done = subprocess.run(command, input=stdin, capture_output=True, text=True, errors="replace",
                                  env=environment, timeout=TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            return Output(command, 124, "", "timed out", TIMEOUT_SECONDS)
        return Output(command, done.returncode, done.stdout, done.stderr, round(time.monotonic() - started, 2))
