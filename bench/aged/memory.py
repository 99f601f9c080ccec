#!/usr/bin/env python3
"""Prints a master's anonymous memory with 4,000 pods, after histories of several lengths and questions about them.

    bench/aged/memory.py [--revisions N ...] [--traffic KIND ...] [--programs OLD NEW]

A longer history leaves more Events and ReplicaSets. They are live objects, so they are counted. With
`--traffic cleanup rollouts`, they are deleted before each round, so that all histories end with about as many."""
import argparse
import itertools
import pathlib
import re
import subprocess
import tempfile
import time

import api_client
from api_client import Client, running_cluster
from diagnosis import CLUSTER, TRAFFIC, write_history

QUESTIONS = ("changes deploy/app-7 -n team-7", "blame deploy/app-7 -n team-7", "why deploy/app-7 -n team-7",
             "who-can get secrets -n team-7", "changes -A --people --limit 20", "get pods -n team-7 --at {middle}",
             "search app:1 -n team-7", "audit --user admin -A", "diff -n team-7 --since 1000",
             "what-broke -n team-2", "what-broke -A", "outages -A")


def print_memory(client: Client, when: str) -> None:
    status = pathlib.Path(f"/proc/{client.pids()['m1']}/status").read_text()
    mib = {name: int(kib) / 1024 for name, kib in re.findall(r"(\w+):\s+(\d+) kB", status)}
    print(f"  {when:20}{mib['RssAnon']:5.0f} MiB anonymous, at most {mib['VmHWM']:.0f} MiB resident, "
          f"{count(client, 'events')} Events, {count(client, 'replicasets.apps')} ReplicaSets", flush=True)


def count(client: Client, resource: str) -> int:
    """Reads a metric, because the first page of a list would make the master keep all objects for the next pages."""
    return int(client.metric("etcd_object_counts", "m1").get(f'resource="{resource}"', 0))


def ask(client: Client, question: str) -> None:
    command = [api_client.LOGSHIP, "past", *question.split(), "--kubeconfig", str(client.directory / "kubeconfig")]
    result = subprocess.run(command, check=False, capture_output=True, text=True)
    if result.returncode and not result.stdout:  # Some commands also report a finding by their exit status.
        print(f"  FAILED: {question}: {result.stderr.strip()}")


def measure(directory: pathlib.Path, revisions: int, options: argparse.Namespace) -> None:
    with running_cluster(directory, options.port, *CLUSTER) as client:
        write_history(client, revisions, options.traffic)
        print_memory(client, "after the history")
        for question in QUESTIONS:
            ask(client, question.format(middle=revisions // 2))
        print_memory(client, "after the questions")
        time.sleep(options.rest)
        print_memory(client, f"{options.rest} s later")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--revisions", type=int, nargs="+", default=[72_000, 720_000])
    parser.add_argument("--traffic", nargs="+", choices=TRAFFIC, default=["rollouts"])
    parser.add_argument("--programs", nargs="+", default=[api_client.LOGSHIP])
    parser.add_argument("--rest", type=int, default=15, metavar="SECONDS")
    parser.add_argument("--port", type=int, default=7900)
    options = parser.parse_args()
    for program, revisions in itertools.product(options.programs, options.revisions):
        api_client.LOGSHIP = program
        print(f"{program}, {revisions} revisions")
        with tempfile.TemporaryDirectory() as scratch:
            measure(pathlib.Path(scratch) / "cluster", revisions, options)


if __name__ == "__main__":
    main()
