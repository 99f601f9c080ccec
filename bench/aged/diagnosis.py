#!/usr/bin/env python3
"""Times `what-broke` and `outages` after much healthy traffic, with incidents before, amid and after it.

    bench/aged/diagnosis.py DIR [--revisions N] [--traffic KIND ...] [--programs OLD NEW]

The history is written only if DIR does not exist. Each program then starts a master on it."""
import argparse
import itertools
import json
import os
import pathlib
import subprocess
import time

import api_client
from api_client import Client, Json, collection, running_cluster, wait_for

NAMESPACES, DEPLOYMENTS, REPLICAS = 20, 400, 10
CLUSTER = "--masters", "1", "--nodes", "0", "--runtime", "sim", "--sim-nodes", "200"
TRAFFIC = "rollouts", "scaling", "jobs", "configmaps", "cleanup"
EARLY, MIDDLE, LATE, CRASHING, PENDING = range(5)  # The applications with an incident.
QUESTIONS = "what-broke -A", "outages -A", f"what-broke -n team-{LATE}", f"what-broke -n team-{LATE} svc/app-{LATE}"


def manifest(version: str, kind: str, app: int, suffix: str = "", **members: object) -> Json:
    metadata = {"name": f"app-{app}{suffix}", "namespace": f"team-{app % NAMESPACES}"}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **members}


def patch(client: Client, change: Json) -> None:
    client.request("PATCH", f"{collection(change)}/{change['metadata']['name']}", change)


def pod_spec(app: int, version: int) -> Json:
    return {"containers": [{"name": "main", "image": f"app:{version}",
                            "envFrom": [{"configMapRef": {"name": f"app-{app}"}}]}]}


def deployment(app: int, **spec: object) -> Json:
    return manifest("apps/v1", "Deployment", app, spec=spec)


def service(app: int, typo: str = "") -> Json:
    return manifest("v1", "Service", app, spec={"selector": {"app": f"app-{app}{typo}"}, "ports": [{"port": 80}]})


def settle(client: Client) -> int:
    """Waits for all rollouts, and returns the revision."""
    def is_done(d: Json) -> bool:
        counts = {d["status"].get(count) for count in ("replicas", "updatedReplicas", "readyReplicas")}
        is_observed: bool = d["status"].get("observedGeneration") == d["metadata"]["generation"]
        return is_observed and counts == {d["spec"]["replicas"]}

    wait_for("the rollouts", lambda: all(map(is_done, client.get("/apis/apps/v1/deployments")["items"])))
    return int(client.get("/api/v1/namespaces")["metadata"]["resourceVersion"])


def add_traffic(client: Client, kind: str, app: int, turn: int) -> None:
    if kind == "rollouts":
        patch(client, deployment(app, template={"spec": pod_spec(app, turn)}))
    elif kind == "scaling":
        patch(client, deployment(app, replicas=REPLICAS + turn % 2 * 5))
    elif kind == "cleanup":
        patch(client, deployment(app, revisionHistoryLimit=1))
        if app >= DEPLOYMENTS - NAMESPACES:
            client.request("DELETE", f"/api/v1/namespaces/team-{app % NAMESPACES}/events")
    elif kind == "jobs":
        template = {"metadata": {"annotations": {"sim.logship/runs-ms": "100"}},
                    "spec": {**pod_spec(app, 0), "restartPolicy": "Never"}}
        client.create(manifest("batch/v1", "Job", app, f"-{turn}",
                               spec={"template": template, "completions": 3, "ttlSecondsAfterFinished": 5}))
    else:
        for step in range(REPLICAS):
            patch(client, manifest("v1", "ConfigMap", app, data={"state": f"{turn}.{step}"}))


def write_history(client: Client, revisions: int, traffic: list[str]) -> None:
    for number in range(NAMESPACES):
        client.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": f"team-{number}"}})
    for app in range(DEPLOYMENTS):
        labels = {"app": f"app-{app}"}
        client.create(manifest("v1", "ConfigMap", app, data={"mode": "good"}))
        client.create(service(app))
        client.create(deployment(app, replicas=REPLICAS, selector={"matchLabels": labels},
                                 template={"metadata": {"labels": labels}, "spec": pod_spec(app, 0)}))
    settle(client)
    patch(client, service(EARLY, "x"))
    patch(client, manifest("v1", "ConfigMap", CRASHING, data={"mode": "bad"}))
    turns = itertools.count(1)
    for goal, change in (0.5, service(MIDDLE, "x")), (0.6, service(MIDDLE)), (1, service(LATE, "x")):
        while settle(client) < goal * revisions:
            turn = next(turns)
            for kind, app in itertools.product(traffic, range(DEPLOYMENTS)):
                if app != CRASHING:
                    add_traffic(client, kind, app, turn)
        patch(client, change)
    # A simulated container reads no ConfigMap, so annotations make it fail.
    failing = {"sim.logship/runs-ms": "100", "sim.logship/exit-code": "1"}
    patch(client, deployment(CRASHING, template={"metadata": {"annotations": failing}}))
    patch(client, deployment(PENDING, template={"spec": {"nodeSelector": {"disk": "none"}}}))
    time.sleep(10)


def cpu_seconds(client: Client) -> float:
    fields = pathlib.Path(f"/proc/{client.pids()['m1']}/stat").read_text().split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def is_idle(client: Client) -> bool:
    before = cpu_seconds(client)
    time.sleep(6)
    return cpu_seconds(client) - before < 0.3


def ask(client: Client, question: str) -> None:
    began, cpu = time.monotonic(), cpu_seconds(client)
    command = [api_client.LOGSHIP, "past", *question.split(), "--since", "24h", "-o", "json",
               "--kubeconfig", str(client.directory / "kubeconfig")]
    answer = json.loads(subprocess.run(command, check=False, stdout=subprocess.PIPE).stdout)
    state = "INCOMPLETE" if {"incomplete", "searchedFrom"} & set(answer) else "complete"
    names = " ".join(sorted({item["name"] for item in answer["items"]}))
    elapsed, cpu = time.monotonic() - began, cpu_seconds(client) - cpu
    print(f"  {question:34}{elapsed:6.2f} s, {cpu:.2f} s of CPU, {state}: {names}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=pathlib.Path)
    parser.add_argument("--revisions", type=int, default=1_000_000)
    parser.add_argument("--traffic", nargs="+", choices=TRAFFIC, default=["rollouts"])
    parser.add_argument("--programs", nargs="*", default=[api_client.LOGSHIP])
    parser.add_argument("--port", type=int, default=7900)
    options = parser.parse_args()
    if not options.directory.exists():
        with running_cluster(options.directory, options.port, *CLUSTER) as client:
            write_history(client, options.revisions, options.traffic)
    for program in options.programs:
        api_client.LOGSHIP = program
        print(program)
        with running_cluster(options.directory, options.port, *CLUSTER) as client:
            wait_for("the index, which another version may have written", lambda: is_idle(client))
            for question in QUESTIONS:
                ask(client, question)


if __name__ == "__main__":
    main()
