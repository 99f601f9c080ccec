#!/usr/bin/env python3
"""Measures what 20 usual validation rules add to the creation of a custom object, in CPU time of the thread that
serves clients. Two kinds differ only in the rules; blocks of their objects are created in turn.

bench/custom_rules.py [--build FOLDER] [--objects N] [--connections N]
"""

import argparse
import glob
import http.client
import json
import pathlib
import shutil
import ssl
import statistics
import subprocess
import tempfile
import time
from typing import Any

Json = dict[str, Any]
TOP = pathlib.Path(__file__).resolve().parent.parent
PORT = 7800
GROUP = "bench.example.com"
KINDS = "Plain", "Ruled"
BLOCK = 64  # objects


class Client:
    def __init__(self, folder: pathlib.Path, connections: int) -> None:
        tls = ssl.create_default_context(cafile=folder / "pki/ca.crt")
        tls.load_cert_chain(folder / "pki/admin.crt", folder / "pki/admin.key")
        self.connections = [http.client.HTTPSConnection("127.0.0.1", PORT, context=tls) for _ in range(connections)]

    def create(self, path: str, objects: list[Json]) -> None:
        """One object on each connection, all at once."""
        for connection, body in zip(self.connections, objects):
            connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
        for connection, _ in zip(self.connections, objects):
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status != 201:
                raise SystemExit(text)


def definition(kind: str, schema: Json) -> Json:
    plural = kind.lower() + "s"
    names = {"kind": kind, "listKind": kind + "List", "plural": plural, "singular": kind.lower()}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    spec = {"group": GROUP, "scope": "Cluster", "names": names, "versions": [version]}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.{GROUP}"}, "spec": spec}


def thread(folder: pathlib.Path, name: str) -> pathlib.Path:
    """The master's thread of this name."""
    pid = next(line.split()[1] for line in (folder / "pids").read_text().splitlines() if line.startswith("m1 "))
    return next(pathlib.Path(task) for task in glob.glob(f"/proc/{pid}/task/*")
                if (pathlib.Path(task) / "comm").read_text() == name + "\n")


def microseconds(task: pathlib.Path) -> float:
    return int((task / "schedstat").read_text().split()[0]) / 1000


def measure(folder: pathlib.Path, given: Json, objects: int, connections: int) -> None:
    client = Client(folder, connections)
    rules = [{"rule": rule} for rule in given["rules"]]
    client.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", [definition(KINDS[0], given["schema"])])
    client.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                  [definition(KINDS[1], {**given["schema"], "x-kubernetes-validations": rules})])
    time.sleep(1)  # until both are served
    task = thread(folder, "logship-api")
    used: dict[str, list[float]] = {kind: [] for kind in KINDS}
    for first in range(0, objects, BLOCK):
        for kind in KINDS if first // BLOCK % 2 else reversed(KINDS):
            before = microseconds(task)
            for start in range(first, first + BLOCK, connections):
                names = [f"o{number}" for number in range(start, min(start + connections, first + BLOCK))]
                client.create(f"/apis/{GROUP}/v1/{kind.lower()}s", [
                    {**given["object"], "apiVersion": GROUP + "/v1", "kind": kind, "metadata": {"name": name}}
                    for name in names])
            used[kind].append((microseconds(task) - before) / BLOCK)
    plain, ruled = (statistics.median(used[kind]) for kind in KINDS)
    added = statistics.median(b - a for a, b in zip(*used.values()))
    print(f"{objects} objects of each kind, {connections} at once: {plain:.0f} us without rules, {ruled:.0f} us with "
          f"{len(rules)}; the rules add {added:.0f} us")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=TOP / "build")
    parser.add_argument("--objects", type=int, default=16000, help="of each kind")
    parser.add_argument("--connections", type=int, default=32, help="requests that the server has at once")
    options = parser.parse_args()
    given = json.loads(subprocess.check_output([options.build / "bench/bench_cel", "definition"]))
    folder = pathlib.Path(tempfile.mkdtemp(prefix="logship-bench-"))
    logship = options.build / "logship"
    try:
        subprocess.run([logship, "up", "--dir", folder, "--masters", "1", "--nodes", "0", "--api-port", str(PORT),
                        "--detach"], check=True, capture_output=True)
        measure(folder, given, options.objects, options.connections)
    finally:
        subprocess.run([logship, "down", "--dir", folder], check=False, capture_output=True)
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
