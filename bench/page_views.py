#!/usr/bin/env python3
"""The page in Chromium, on a cluster of 1,000 simulated nodes with 30,000 pods: how long each view takes.

    bench/page_views.py [FOLDER]     needs build/logship (or LOGSHIP=PATH), chromium and node; FOLDER gets screenshots
"""
import concurrent.futures
import gzip
import http.client
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parent.parent
LOGSHIP = os.environ.get("LOGSHIP", str(ROOT / "build" / "logship"))
PORT, NODES, NAMESPACES, WORKLOADS, REPLICAS = 26543, 1000, 30, 10, 100
PEOPLE = ("alice", "bob", "carol", "dave")


class Master:
    def __init__(self, folder: pathlib.Path) -> None:
        self.tls = ssl.create_default_context(cafile=folder / "pki/ca.crt")
        self.tls.load_cert_chain(folder / "pki/admin.crt", folder / "pki/admin.key")
        self.pid = int((folder / "pids").read_text().split()[1])

    def call(self, method: str, path: str, body: Any = None, user: str = "") -> tuple[int, bytes]:
        headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json",
                   "Accept-Encoding": "gzip"}
        if user:
            headers |= {"Impersonate-User": user, "Impersonate-Group": "system:masters"}
        connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=self.tls, timeout=120)
        connection.request(method, path, body and json.dumps(body), headers)
        answer = connection.getresponse()
        status, text = answer.status, answer.read()
        connection.close()
        return status, text

    def ask(self, method: str, path: str, body: Any = None, user: str = "") -> Any:
        status, text = self.call(method, path, body, user)
        assert status < 300, text
        return json.loads(gzip.decompress(text) if text.startswith(b"\x1f\x8b") else text)

    def wait_for_pods(self, count: int) -> None:
        while count != sum(d["status"].get("readyReplicas", 0)
                           for d in self.ask("GET", "/apis/apps/v1/deployments")["items"]):
            time.sleep(1)

    def processor_seconds(self) -> float:
        fields = pathlib.Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def deployments(team: int) -> str:
    return f"/apis/apps/v1/namespaces/team-{team}/deployments"


def fill(master: Master) -> None:
    for team in range(NAMESPACES):
        user = PEOPLE[team % len(PEOPLE)]
        master.ask("POST", "/api/v1/namespaces", {"metadata": {"name": f"team-{team}"}}, user)
        for name in (f"app-{n}" for n in range(WORKLOADS)):
            labels = {"app": name}
            pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": "app:1"}]}}
            master.ask("POST", deployments(team), {"metadata": {"name": name}, "spec": {
                "replicas": REPLICAS, "selector": {"matchLabels": labels}, "template": pod}}, user)
            master.ask("POST", f"/api/v1/namespaces/team-{team}/services",
                       {"metadata": {"name": name}, "spec": {"selector": labels, "ports": [{"port": 80}]}}, user)
    master.wait_for_pods(NAMESPACES * WORKLOADS * REPLICAS)


def break_two(master: Master) -> None:
    """One Service loses all of its endpoints, and one a quarter."""
    unready = {"metadata": {"annotations": {"sim.logship/ready": "false"}}}
    master.ask("PATCH", f"{deployments(3)}/app-1", {"spec": {"replicas": 0}}, "dave")
    master.ask("PATCH", f"{deployments(7)}/app-2", {"spec": {"template": unready}}, "carol")
    master.wait_for_pods((NAMESPACES * WORKLOADS - 1) * REPLICAS - REPLICAS // 4)


def read_moments(master: Master, revisions: range) -> None:
    """Each reader asks for another moment, all at once."""
    began, used = time.monotonic(), master.processor_seconds()
    with concurrent.futures.ThreadPoolExecutor(len(revisions)) as pool:
        answers = list(pool.map(lambda n: master.call("GET", f"/logship/at/{n}/logship/overview"), revisions))
    print(f"{len(answers)} readers of an earlier moment each: {time.monotonic() - began:.2f} s until the last answer, "
          f"{master.processor_seconds() - used:.2f} s of CPU time, {len(answers[0][1]) // 1000} kB, "
          f"{sum(status != 200 for status, _ in answers)} refused", flush=True)


def time_writes(master: Master, what: str) -> None:
    connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=master.tls)
    body, times = json.dumps({"metadata": {"generateName": "w-"}}), []
    for _ in range(500):
        began = time.monotonic()
        connection.request("POST", "/api/v1/namespaces/default/configmaps", body, {"Content-Type": "application/json"})
        connection.getresponse().read()
        times.append((time.monotonic() - began) * 1000)
        time.sleep(0.005)
    times.sort()
    print(f"a write {what}: p50 {times[250]:.1f} ms, p99 {times[495]:.1f} ms", flush=True)


def write_beside_questions(master: Master) -> None:
    time_writes(master, "alone")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writing = pool.submit(time_writes, master, "while what-broke is asked without a pause")
        while not writing.done():
            master.ask("GET", "/logship/past/what-broke")
        writing.result()


def browse(folder: pathlib.Path, master: Master, pictures: str | None) -> None:
    subprocess.run([ROOT / "ui/install-packages"], check=True)
    command = [LOGSHIP, "ui", "--no-browser", "--kubeconfig", str(folder / "kubeconfig")]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout
            facts = {"chromium": shutil.which("chromium"), "page": server.stdout.readline().strip(),
                     "master": master.pid, "pictures": pictures}
            subprocess.run(["node", ROOT / "ui/tests/figures.mjs", json.dumps(facts)], check=True)
        finally:
            server.kill()


def main() -> None:
    with tempfile.TemporaryDirectory() as name:
        try:
            subprocess.run([LOGSHIP, "up", "--dir", name, "--masters", "1", "--api-port", str(PORT), "--nodes", "0",
                            "--sim-nodes", str(NODES), "--runtime", "sim", "--detach"], check=True,
                           stdout=subprocess.DEVNULL)
            master = Master(pathlib.Path(name))
            fill(master)
            break_two(master)
            last = master.ask("GET", "/logship/overview")["revision"]
            print(f"{last} revisions; load {os.getloadavg()[0]:.1f}", flush=True)
            for readers in (1, 6, 20):
                last -= 1 + readers
                read_moments(master, range(last, last + readers))
            browse(pathlib.Path(name), master, sys.argv[1] if sys.argv[1:] else None)
            write_beside_questions(master)
        finally:
            subprocess.run([LOGSHIP, "down", "--dir", name], stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    main()
