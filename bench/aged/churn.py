#!/usr/bin/env python3
"""Shows whether the memory of three masters and a real node's agent levels off under steady churn.

Each round runs a Job with its own ConfigMap, renews Leases, reads a log and opens a watch. Every fourth round restarts
a Deployment that has probes and a Service. Needs root and build/logship (or LOGSHIP=PATH).
"""
import argparse
import contextlib
import itertools
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

from api_client import MASTERS, TOP, Client, Json, RequestError, collection, running_cluster, wait_for

PODS = "/api/v1/namespaces/default/pods"
REPORTS = 24


def manifest(version: str, kind: str, name: str, **fields: object) -> Json:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "default"}, **fields}


def path_of(thing: Json) -> str:
    return f"{collection(thing)}/{thing['metadata']['name']}"


def container(script: str, **fields: object) -> Json:
    return {"name": "main", "image": "busybox", "imagePullPolicy": "Never", "command": ["sh", "-c", script], **fields}


WEB = manifest("apps/v1", "Deployment", "web", spec={
    "replicas": 2, "selector": {"matchLabels": {"app": "web"}},
    "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"terminationGracePeriodSeconds": 1, "containers": [
        container("exec httpd -f -h /etc",
                  readinessProbe={"httpGet": {"path": "/hosts", "port": 80}, "periodSeconds": 2},
                  livenessProbe={"exec": {"command": ["true"]}, "periodSeconds": 20, "timeoutSeconds": 10})]}}})
SERVICE = manifest("v1", "Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]})
LEASES = [manifest("coordination.k8s.io/v1", "Lease", f"operator-{k}") for k in range(10)]


def run_round(client: Client, number: int) -> None:
    name = f"task-{number}"
    client.master = MASTERS[number % len(MASTERS)]
    settings = manifest("v1", "ConfigMap", name, data={"text": name})
    job = manifest("batch/v1", "Job", name, spec={"ttlSecondsAfterFinished": 60, "template": {"spec": {
        "restartPolicy": "Never", "volumes": [{"name": "settings", "configMap": {"name": name}}],
        "containers": [container("cat /in/text", volumeMounts=[{"name": "settings", "mountPath": "/in"}])]}}})
    client.create(settings)
    client.create(job)
    if number % 4 == 0:
        client.request("PATCH", path_of(WEB), {"spec": {"template": {"metadata": {"annotations": {"round": name}}}}})
    for lease in LEASES:
        client.request("PATCH", path_of(lease), {"spec": {"leaseTransitions": number}})
    client.request("GET", f"{PODS}?watch=1&timeoutSeconds=2")
    wait_for(f"Job {name}", lambda: client.get(path_of(job)).get("status", {}).get("succeeded"))
    for pod in client.get(f"{PODS}?labelSelector=job-name%3D{name}")["items"]:
        client.request("GET", f"{PODS}/{pod['metadata']['name']}/log", accept="*/*")
    client.request("DELETE", path_of(settings))


def usage(pid: int) -> str:
    """Mapped files are left out, because the kernel reclaims the pages of the log when it needs them."""
    status = dict(re.findall(r"(\w+):\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text()))
    return f"{int(status['RssAnon']) / 1024:.1f} MiB, {len(os.listdir(f'/proc/{pid}/fd'))} files"


def churn(client: Client, seconds: float, pause: float) -> None:
    began, reports, failed = time.monotonic(), 0, 0
    for number in itertools.count():
        now = time.monotonic()
        if now - began >= reports * seconds / REPORTS:
            processes = "; ".join(f"{name} {usage(pid)}" for name, pid in sorted(client.pids().items()))
            print(f"{(now - began) / 60:3.0f} min, {number} rounds, {failed} failed: {processes}", flush=True)
            reports += 1
        if now - began >= seconds:
            return
        try:
            run_round(client, number)
        except RequestError as error:
            failed += 1
            print(error, file=sys.stderr)
        time.sleep(max(0, now + pause - time.monotonic()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=120, help="duration (default: 120)")
    parser.add_argument("--round-seconds", type=float, default=10, help="interval between rounds (default: 10)")
    parser.add_argument("--api-port", type=int, default=27643, help="API port of the first master (default: 27643)")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        client = stack.enter_context(running_cluster(directory, args.api_port, "--nodes", "1"))
        subprocess.run([TOP / "scripts/make-image", directory / "images", "busybox"], check=True,
                       stdout=subprocess.DEVNULL)
        for thing in WEB, SERVICE, *LEASES:
            client.create(thing)
        churn(client, 60 * args.minutes, args.round_seconds)


if __name__ == "__main__":
    main()
