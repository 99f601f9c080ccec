#!/usr/bin/env python3
"""Measures the memory, CPU time and disk use of `logship record` on a real API server with pods like those of a chart.

The benchmark itself acts as controllers, scheduler and kubelets. Nobody else watches or audits, so the API server uses
less CPU time than that of a real cluster. LOGSHIP names the program."""
import argparse
import collections
import contextlib
import datetime
import itertools
import os
import pathlib
import re
import secrets
import sys
import time
from typing import Any

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / "tests" / name) for name in ("differential", "e2e")]

import control_plane  # noqa: E402
from api_client import Client  # noqa: E402
from recorder import Recorder  # noqa: E402

CORE, APPS = "/api/v1/namespaces/default", "/apis/apps/v1/namespaces/default"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
REPLICAS, PODS_PER_NODE, RENEW_SECONDS, DAY_SECONDS = 10, 50, 10, 86400


def now(fraction: str = "") -> str:
    return datetime.datetime.now(datetime.timezone.utc).strftime(f"%Y-%m-%dT%H:%M:%S{fraction}Z")


def template(app: str) -> dict[str, Any]:
    labels = {f"app.kubernetes.io/{key}": value for key, value in
              {"name": app, "instance": app, "version": "1.4.2", "component": "server", "managed-by": "Helm"}.items()}
    probe = {"httpGet": {"path": "/healthz", "port": "http"}, "initialDelaySeconds": 5}
    container = {
        "name": "main", "image": f"registry.example.com/shop/{app}:1.4.2", "args": ["--config=/etc/app/config.yaml"],
        "env": [{"name": f"SETTING_{n}", "value": f"{app}-value-{n}"} for n in range(12)],
        "ports": [{"name": "http", "containerPort": 8080}, {"name": "metrics", "containerPort": 9090}],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}},
        "livenessProbe": probe, "readinessProbe": probe,
        "securityContext": {"runAsNonRoot": True, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}},
        "volumeMounts": [{"name": "config", "mountPath": "/etc/app"}, {"name": "tmp", "mountPath": "/tmp"}]}
    return {"metadata": {"labels": labels, "annotations": {"checksum/config": secrets.token_hex(32)}},
            "spec": {"containers": [container], "securityContext": {"fsGroup": 1001},
                     "volumes": [{"name": "config", "configMap": {"name": app}}, {"name": "tmp", "emptyDir": {}}]}}


def pod_status(number: int, image: str, is_ready: bool) -> dict[str, Any]:
    conditions = {"PodReadyToStartContainers": True, "Initialized": True, "PodScheduled": True,
                  "Ready": is_ready, "ContainersReady": is_ready}
    return {"phase": "Running", "hostIP": "192.0.2.1", "podIP": f"10.244.{number // 250 % 250}.{number % 250 + 1}",
            "startTime": now(),
            "conditions": [{"type": name, "status": str(value), "lastTransitionTime": now()}
                           for name, value in conditions.items()],
            "containerStatuses": [{"name": "main", "ready": is_ready, "started": True, "restartCount": 0,
                                   "image": image, "imageID": f"{image}@sha256:{'5c' * 32}",
                                   "containerID": f"containerd://{secrets.token_hex(32)}",
                                   "state": {"running": {"startedAt": now()}}}]}


def owned_by(owner: Any) -> list[dict[str, Any]]:
    return [{"apiVersion": "apps/v1", "kind": owner["kind"], "controller": True,
             "name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"]}]


class Workload:
    def __init__(self, client: Client, pods: int) -> None:
        self.client, self.numbers, self.writes = client, itertools.count(), 0
        self.nodes = [f"node-{n}" for n in range(max(pods // PODS_PER_NODE, 1))]
        self.pods: collections.deque[tuple[str, Any]] = collections.deque()
        self.send("POST", f"{CORE}/serviceaccounts", {"metadata": {"name": "default"}})
        for node, path in itertools.product(self.nodes, ("/api/v1/nodes", LEASES)):
            self.send("POST", path, {"metadata": {"name": node}}, "kubelet")
        for app in (f"app-{n}" for n in range(pods // REPLICAS)):
            pod = template(app)
            spec = {"replicas": REPLICAS, "selector": {"matchLabels": pod["metadata"]["labels"]}, "template": pod}
            deployment = self.send("POST", f"{APPS}/deployments", {"metadata": {"name": app}, "spec": spec}, "helm")
            owner = self.send("POST", f"{APPS}/replicasets",
                              {"metadata": {"name": f"{app}-1", "ownerReferences": owned_by(deployment)}, "spec": spec})
            for _ in range(REPLICAS):
                self.start_pod(owner, step_by_step=False)

    def send(self, method: str, path: str, body: Any, agent: str = "kube-controller-manager") -> Any:
        media = "application/merge-patch+json" if method == "PATCH" else "application/json"
        answer = self.client.send(method, path, body, [("Content-Type", media), ("User-Agent", agent)])
        assert answer["code"] < 300, answer
        self.writes += 1
        return answer["body"]

    def start_pod(self, owner: Any, step_by_step: bool) -> None:
        pod, number = owner["spec"]["template"], next(self.numbers)
        node, image = self.nodes[number % len(self.nodes)], pod["spec"]["containers"][0]["image"]
        name = self.send("POST", f"{CORE}/pods", {
            "metadata": {**pod["metadata"], "generateName": f"{owner['metadata']['name']}-",
                         "ownerReferences": owned_by(owner)},
            "spec": {**pod["spec"], "nodeName": "" if step_by_step else node}})["metadata"]["name"]
        if step_by_step:
            self.send("POST", f"{CORE}/pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": node}})
            self.send("PATCH", f"{CORE}/pods/{name}/status", {"status": pod_status(number, image, False)}, "kubelet")
            for reason in "Scheduled", "Pulled", "Created", "Started":
                self.send("POST", f"{CORE}/events", {
                    "metadata": {"generateName": f"{name}-"}, "reason": reason, "message": f"{reason} {image}",
                    "involvedObject": {"kind": "Pod", "namespace": "default", "name": name}, "type": "Normal",
                    "firstTimestamp": now(), "lastTimestamp": now(), "source": {"host": node}}, "kubelet")
        self.send("PATCH", f"{CORE}/pods/{name}/status", {"status": pod_status(number, image, True)}, "kubelet")
        self.pods.append((name, owner))

    def churn(self, seconds: int, pods_per_second: int) -> None:
        began = time.monotonic()
        for second in range(seconds):
            for _ in range(pods_per_second):
                name, owner = self.pods.popleft()
                for grace in 30, 0:
                    self.send("DELETE", f"{CORE}/pods/{name}", {"gracePeriodSeconds": grace})
                self.start_pod(owner, step_by_step=True)
            for node in self.nodes[second % RENEW_SECONDS::RENEW_SECONDS]:
                self.send("PATCH", f"{LEASES}/{node}", {"spec": {"renewTime": now(".%f")}}, "kubelet")
            time.sleep(max(began + second + 1 - time.monotonic(), 0))


def cpu_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def memory(pid: int) -> str:
    kib = dict(re.findall(r"(\w+):\s+(\d+) kB", pathlib.Path(f"/proc/{pid}/status").read_text()))
    return ", ".join(f"{int(kib[key]) * 1024 / 1e6:.0f} MB {meaning}" for key, meaning in
                     {"RssAnon": "without mapped files", "VmRSS": "resident", "VmHWM": "at the peak"}.items())


def uncompressed_bytes(recorder: Recorder) -> float:
    return float(re.findall(r"(?m)^logship_history_uncompressed_bytes (\S+)", recorder.get("/metrics"))[0])


def compressed_rate(data: pathlib.Path, since: float) -> float:
    """The bytes per second of the segments that were filled and compressed after that time."""
    files = [file.stat() for file in sorted(data.glob("log/*.mdb"))[:-1] if not file.with_suffix(".mdb-lock").exists()]
    files = [file for file in files if file.st_mtime > since]
    if len(files) < 2:
        sys.exit("too few segments were compressed to measure the disk use; raise --seconds")
    return sum(file.st_size for file in files[1:]) / (files[-1].st_mtime - files[0].st_mtime)


def measure(workload: Workload, recorder: Recorder, server: int, args: argparse.Namespace) -> None:
    began = time.monotonic()
    recorder.start(seconds=900)
    assert recorder.process
    pid, data = recorder.process.pid, recorder.dir / "m1"
    print(f"First lists: {time.monotonic() - began:.1f} s, {cpu_seconds(pid):.1f} s of CPU time; {memory(pid)}")
    workload.churn(args.warm_up, args.rate)

    def sample() -> list[float]:
        return [cpu_seconds(pid), cpu_seconds(server), workload.writes, uncompressed_bytes(recorder)]

    since = time.time()
    before = sample()
    workload.churn(args.seconds, args.rate)
    own, servers, writes, raw = (after - start for start, after in zip(before, sample()))
    print(f"Churn: {writes:.0f} writes in {args.seconds} s, {len(recorder.gaps())} gaps; {memory(pid)}")
    print(f"CPU time: {own:.2f} s, which is {own / servers:.1%} of the API server's {servers:.1f} s")
    keyframe = max((file.stat().st_size for file in data.glob("keyframes/*.mdb")), default=0)
    print(f"A day with {args.rate * DAY_SECONDS} replaced pods: {raw * DAY_SECONDS / args.seconds / 1e6:.0f} MB, "
          f"compressed to {compressed_rate(data, since) * DAY_SECONDS / 1e6:.0f} MB. "
          f"Each keyframe adds {keyframe / 1e6:.1f} MB.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", default="", metavar="DIR", help="where etcd and kube-apiserver are, if not on PATH")
    parser.add_argument("--pods", type=int, default=10000)
    parser.add_argument("--rate", type=int, default=1, help="the pods that are replaced each second")
    parser.add_argument("--seconds", type=int, default=300, help="the duration of the measured churn")
    parser.add_argument("--warm-up", type=int, default=30, metavar="SECONDS")
    args = parser.parse_args()
    if args.bin:
        os.environ["PATH"] = f"{os.path.abspath(args.bin)}:{os.environ['PATH']}"
    with control_plane.running(controllers=False) as plane:
        plane.wait_for(CORE)
        workload = Workload(Client(plane.server), args.pods)
        with contextlib.closing(Recorder(plane.kubeconfig, start=False)) as recorder:
            measure(workload, recorder, plane.processes["kube-apiserver"].pid, args)


if __name__ == "__main__":
    main()
