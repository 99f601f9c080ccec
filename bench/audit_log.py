#!/usr/bin/env python3
"""Measures what Kubernetes' audit log adds to a request, in CPU time of the master's threads. Of two namespaces
one is recorded; blocks of their objects are created and read in turn.

bench/audit_log.py [--build FOLDER] [--requests N] [--connections N] [--level LEVEL]
"""

import argparse
import json
import pathlib
import shutil
import statistics
import subprocess
import tempfile

from custom_rules import BLOCK, PORT, Client, microseconds, thread

NAMESPACES = "plain", "recorded"


def measure(folder: pathlib.Path, requests: int, connections: int) -> None:
    client = Client(folder, connections)
    for name in NAMESPACES:
        client.create("/api/v1/namespaces", [{"metadata": {"name": name}}])
    api, writer = thread(folder, "logship-api"), thread(folder, "logship-audit")
    used: dict[str, list[float]] = {name: [] for name in NAMESPACES}
    written = 0.0
    for first in range(0, requests, BLOCK):
        for name in NAMESPACES if first // BLOCK % 2 else reversed(NAMESPACES):
            before, before_writing = microseconds(api), microseconds(writer)
            for start in range(first, first + BLOCK, connections):
                names = [f"o{number}" for number in range(start, min(start + connections, first + BLOCK))]
                client.create(f"/api/v1/namespaces/{name}/configmaps",
                              [{"metadata": {"name": name}, "data": {"key": "value"}} for name in names])
            used[name].append((microseconds(api) - before) / BLOCK)
            written += microseconds(writer) - before_writing
    plain, recorded = (statistics.median(used[name]) for name in NAMESPACES)
    added = statistics.median(b - a for a, b in zip(*used.values()))
    print(f"{requests} ConfigMaps created in each namespace, {connections} at once: {plain:.0f} us without the audit "
          f"log, {recorded:.0f} us with it; it adds {added:.1f} us to the thread that serves clients, and "
          f"{written / requests:.1f} us to its own")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path(__file__).resolve().parent.parent / "build")
    parser.add_argument("--requests", type=int, default=16000, help="in each namespace")
    parser.add_argument("--connections", type=int, default=32, help="requests that the server has at once")
    parser.add_argument("--level", default="Metadata")
    options = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="logship-bench-"))
    logship, policy = options.build / "logship", folder / "policy"
    policy.write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy",
                                  "rules": [{"level": options.level, "namespaces": [NAMESPACES[1]]}]}))
    try:
        subprocess.run([logship, "up", "--dir", folder, "--masters", "1", "--nodes", "0", "--api-port", str(PORT),
                        "--audit-policy-file", policy, "--detach"], check=True, capture_output=True)
        measure(folder, options.requests, options.connections)
    finally:
        subprocess.run([logship, "down", "--dir", folder], check=False, capture_output=True)
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
