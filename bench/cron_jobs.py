#!/usr/bin/env python3
"""Lets many CronJobs start in the same minute, on simulated nodes: when their Jobs exist, run and are complete.

bench/cron_jobs.py [--logship PROGRAM] [--jobs N] [--nodes N]
"""

import argparse
import datetime
import json
import pathlib
import shutil
import subprocess
import tempfile
import time

TOP = pathlib.Path(__file__).resolve().parent.parent


def run(*command: object) -> str:
    return subprocess.run([str(part) for part in command], check=True, capture_output=True, text=True).stdout


def cron_job(number: int, minute: datetime.datetime) -> dict:
    pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": "busybox"}]}
    template = {"metadata": {"annotations": {"sim.logship/runs-ms": "1000"}}, "spec": pod}
    spec = {"schedule": f"{minute.minute} {minute.hour} * * *", "jobTemplate": {"spec": {"template": template}}}
    return {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": f"c{number}"}, "spec": spec}


def seconds_after(minute: datetime.datetime, event: dict) -> float:
    return (datetime.datetime.fromisoformat(event["time"].replace("Z", "+00:00")) - minute).total_seconds()


def complete(job: dict) -> bool:
    conditions = job.get("status", {}).get("conditions", [])
    return any(c["type"] == "Complete" and c["status"] == "True" for c in conditions)


def measure(logship: pathlib.Path, folder: pathlib.Path, jobs: int, nodes: int) -> None:
    kubectl: list[object] = ["kubectl", "--kubeconfig", folder / "kubeconfig"]
    run(logship, "up", "--dir", folder, "--nodes", 0, "--runtime", "sim", "--sim-nodes", nodes, "--api-port", 7900,
        "--detach")
    began = datetime.datetime.now(datetime.timezone.utc)
    minute = began.replace(second=0, microsecond=0) + datetime.timedelta(minutes=2 + jobs // 1000)
    manifest = folder / "cron-jobs.json"
    items = [cron_job(number, minute) for number in range(jobs)]
    manifest.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    run(*kubectl, "create", "-f", manifest)
    if datetime.datetime.now(datetime.timezone.utc) >= minute:
        raise SystemExit("creating the CronJobs took too long")
    while True:
        listed = json.loads(run(*kubectl, "get", "jobs", "-o", "json"))["items"]
        if len(listed) == jobs and all(map(complete, listed)):
            break
        time.sleep(2)
    log = ["log", "--dir", folder, "-o", "json", "--since", minute.strftime("%Y-%m-%dT%H:%M:%SZ")]
    of_jobs = [json.loads(line) for line in run(logship, *log, "--kind", "job").splitlines()]
    of_pods = [json.loads(line) for line in run(logship, *log, "--kind", "pod").splitlines()]
    for what, events in {
        "Jobs created": [e for e in of_jobs if e["event"] == "Created"],
        "pods bound": [e for e in of_pods if e["event"] == "Bound" or "placedBy" in e],
        "Jobs complete": [e for e in of_jobs if complete(e)],
    }.items():
        times = [seconds_after(minute, event) for event in events]
        print(f"{what}: {len(times)}, {min(times):.2f} to {max(times):.2f} s after the minute")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--logship", type=pathlib.Path, default=TOP / "build/logship")
    parser.add_argument("--jobs", type=int, default=1000)
    parser.add_argument("--nodes", type=int, default=100)
    options = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="logship-bench-"))
    try:
        measure(options.logship, folder, options.jobs, options.nodes)
    finally:
        subprocess.run([options.logship, "down", "--dir", folder], check=False, capture_output=True)
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
