#!/usr/bin/env python3
"""Measures how often a recorder names the right user, a wrong one, or nobody. Three users with the same program write
to a running cluster of tests/testbed/real_kubernetes.py. It fails if a wrong user is named."""

import argparse
import collections
import concurrent.futures
import http.client
import json
import pathlib
import random
import ssl
import subprocess
import sys
import time
import uuid

ROOT = pathlib.Path(__file__).resolve().parent.parent
USERS = "writer-a", "writer-b", "writer-c"
# The test bed's audit policy decides the level of each resource.
LEVELS = {"configmaps": "Metadata", "serviceaccounts": "RequestResponse"}
# For each load: the objects, the concurrent writers and the rounds of each, and the longest pause in seconds.
LOADS = {"calm": (10, 1, 8, 6.0), "busy": (1, 3, 60, 0.2)}


class Cluster:
    def __init__(self, folder: pathlib.Path) -> None:
        self.address = (folder / "kubeconfig").read_text().split("https://")[1].split()[0].split('"')[0]
        self.contexts = {user: ssl.create_default_context(cafile=folder / "pki/ca.crt") for user in USERS}
        for user, context in self.contexts.items():
            subprocess.run([ROOT / "tests/testbed/real_kubernetes.py", "--dir", folder, "--add-user", user,
                            "system:masters"], check=True, stdout=subprocess.DEVNULL)
            context.load_cert_chain(folder / f"pki/{user}.crt", folder / f"pki/{user}.key")

    def call(self, user: str, method: str, path: str, **metadata: object) -> None:
        connection = http.client.HTTPSConnection(self.address, context=self.contexts[user])
        form = "application/merge-patch+json" if method == "PATCH" else "application/json"
        connection.request(method, "/api/v1/namespaces" + path, json.dumps({"metadata": metadata}),
                           {"Content-Type": form, "User-Agent": "writer/1"})
        response = connection.getresponse()
        body = response.read()
        connection.close()
        assert response.status < 300, body


def patch(cluster: Cluster, path: str, rounds: int, pause: float, seed: int) -> None:
    """A fifth of the patches have no effect, and a tenth are dry runs."""
    chance = random.Random(f"{path.rpartition('/')[2]}{seed}")
    for _ in range(rounds):
        time.sleep(chance.uniform(0, pause))
        user, sort = chance.choice(USERS), chance.random()
        labels = {} if sort < 0.2 else {"by": user, "nonce": uuid.uuid4().hex}
        cluster.call(user, "PATCH", path + "?dryRun=All" * (sort > 0.9), labels=labels)


def live(cluster: Cluster, collection: str, load: str, number: int) -> None:
    """The object's label names its last writer, and its name says who deletes it."""
    _, writers, rounds, pause = LOADS[load]
    creator, deleter = USERS[number % 3], USERS[(number + 1) % 3]
    name = f"{load}.{number}.{deleter}"
    cluster.call(creator, "POST", collection, name=name, labels={"by": creator})
    with concurrent.futures.ThreadPoolExecutor(writers) as pool:
        list(pool.map(lambda seed: patch(cluster, f"{collection}/{name}", rounds, pause, seed), range(writers)))
    cluster.call(deleter, "DELETE", f"{collection}/{name}")


def report(lines: list[str]) -> bool:
    counts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for event in map(json.loads, lines):
        load, *rest = event["name"].split(".")
        if load in LOADS:
            author = rest[1] if event["event"] == "Removed" else event["body"]["metadata"]["labels"]["by"]
            verdict = "right" if event["who"] == author else "wrong" if event["who"] in USERS else "unnamed"
            counts[f"{LEVELS[event['kind']]}, {load}"][verdict] += 1
    for row, count in sorted(counts.items()):
        print(f"{row:22} right {count['right']:4}  wrong {count['wrong']:4}  unnamed {count['unnamed']:4}")
    return bool(counts) and not any(count["wrong"] for count in counts.values())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cluster", type=pathlib.Path, required=True, help="the directory of the test bed")
    parser.add_argument("--dir", required=True, help="a new directory for the recording")
    parser.add_argument("--logship", default=ROOT / "build/logship")
    args = parser.parse_args()
    cluster, namespace = Cluster(args.cluster), f"attribution-{uuid.uuid4().hex[:6]}"
    cluster.call(USERS[0], "POST", "", name=namespace)
    with subprocess.Popen([args.logship, "record", "--kubeconfig", args.cluster / "kubeconfig", "--dir", args.dir, "-n",
                           namespace, "--audit-log", args.cluster / "audit.log"], stdout=subprocess.PIPE) as recorder:
        try:
            assert recorder.stdout and any(line.startswith(b"Recording") for line in recorder.stdout)
            with concurrent.futures.ThreadPoolExecutor(32) as pool:
                for work in [pool.submit(live, cluster, f"/{namespace}/{resource}", load, number)
                             for resource in LEVELS for load in LOADS for number in range(LOADS[load][0])]:
                    work.result()
            time.sleep(10)
        finally:
            recorder.terminate()
            cluster.call(USERS[0], "DELETE", f"/{namespace}")
    log = subprocess.check_output([args.logship, "log", "--dir", args.dir, "-n", namespace, "-o", "json"], text=True)
    return not report(log.splitlines())


if __name__ == "__main__":
    sys.exit(main())
