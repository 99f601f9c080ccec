#!/usr/bin/env python3
"""The bytes that a new master receives for each renewal of a Lease in the history.

bench/lease_transfer.py [--logship PROGRAM] [--renewals N] [--port PORT]: needs `ss` from iproute2.

Fifty service accounts renew a Lease each, as client-go does, with one renewal in each log entry. The kernel counts what
the TCP connections of a new master receive, which includes TLS, heartbeats, the keyframe and the built-in objects.
"""

import argparse
import dataclasses
import datetime
import heapq
import http.client
import json
import pathlib
import random
import re
import ssl
import subprocess
import tempfile
import time
import uuid
from typing import Any, Callable

TOP = pathlib.Path(__file__).resolve().parent.parent
LEASES, PERIOD_S = 50, 2
RENEWALS_A_YEAR = LEASES * 365 * 24 * 3600 // PERIOD_S


@dataclasses.dataclass
class Result:
    """Bytes for each renewal."""
    history: float  # Before the newest keyframe, like nearly all of a year's log.
    recent: float  # After the newest keyframe.


class Client:
    def __init__(self, folder: pathlib.Path, port: int, admin: bool) -> None:
        tls = ssl.create_default_context(cafile=folder / "pki/ca.crt")
        if admin:
            tls.load_cert_chain(folder / "pki/m1.crt", folder / "pki/m1.key")
        self.connection = http.client.HTTPSConnection("127.0.0.1", port, context=tls, timeout=60)

    def call(self, method: str, path: str, body: object = None, **headers: str) -> Any:
        self.connection.request(method, path, None if body is None else json.dumps(body).encode(),
                                {"Content-Type": "application/json", **headers})
        response = self.connection.getresponse()
        text = response.read()
        if response.status >= 300:
            raise OSError(f"{method} {path}: {response.status} {text!r}")
        return json.loads(text)


def micro_time(seconds: float) -> str:
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


class Holder:
    """An operator with its own namespace, token and Lease."""

    def __init__(self, admin: Client, client: Client, rng: random.Random) -> None:
        name = "".join(rng.choices("abcdefghiklmnoprstu", k=rng.randint(4, 12)))
        accounts = f"/api/v1/namespaces/{name}-system/serviceaccounts"
        leases = f"/apis/coordination.k8s.io/v1/namespaces/{name}-system/leases"
        admin.call("POST", "/api/v1/namespaces", {"metadata": {"name": f"{name}-system"}})
        admin.call("POST", accounts, {"metadata": {"name": name}})
        token = admin.call("POST", f"{accounts}/{name}/token", {"spec": {}})["status"]["token"]
        self.client = client
        self.headers = {"Authorization": f"Bearer {token}",
                        "User-Agent": f"{name}/v0.0.0 (linux/amd64) kubernetes/$Format/leader-election"}
        now = micro_time(time.time())
        spec = {"holderIdentity": f"{name}-{rng.getrandbits(60):x}_{uuid.UUID(int=rng.getrandbits(128))}",
                "leaseDurationSeconds": 15, "acquireTime": now, "renewTime": now, "leaseTransitions": 0}
        metadata = {"name": f"{rng.getrandbits(32):08x}.{name}.io"}
        self.lease = client.call("POST", leases, {"metadata": metadata, "spec": spec}, **self.headers)
        self.path = f"{leases}/{metadata['name']}"

    def renew(self, seconds: float) -> None:
        self.lease["spec"]["renewTime"] = micro_time(seconds)
        self.lease = self.client.call("PUT", self.path, self.lease, **self.headers)


def write_history(folder: pathlib.Path, port: int, renewals: int) -> None:
    """The renewals have the times and the order of real ones, but are sent without the pauses."""
    rng = random.Random(1)
    admin, client = Client(folder, port, admin=True), Client(folder, port, admin=False)
    holders = [Holder(admin, client, rng) for _ in range(LEASES)]
    due = sorted((time.time() + rng.uniform(0, PERIOD_S), number) for number in range(LEASES))
    for _ in range(renewals):
        seconds, number = due[0]
        holders[number].renew(seconds)
        heapq.heapreplace(due, (seconds + PERIOD_S + rng.uniform(0.003, 0.03), number))


def wait_for(what: str, is_done: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while not is_done():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {what}")
        time.sleep(0.05)


def received_bytes(folder: pathlib.Path, master: str) -> int:
    words = (folder / "pids").read_text().split()
    pid = words[words.index(master) + 1]
    sockets = subprocess.run(["ss", "-tinpOH"], check=True, capture_output=True, text=True).stdout
    counts = re.findall(rf"pid={pid},.* bytes_received:(\d+)", sockets)
    if not counts:
        raise OSError(f"ss shows no connection of {master}")
    return sum(map(int, counts))


def measure(logship: pathlib.Path, renewals: int = 15000, port: int = 27443) -> Result:
    """Runs a cluster of its own, which uses the ports from `port` to `port` + 202."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)

        def run(*args: str) -> None:
            subprocess.run([str(logship), *args, "--dir", name], check=True, stdout=subprocess.DEVNULL)

        def restart(*options: str) -> None:
            run("down")
            run("up", "--detach", *options)

        try:
            run("up", "--detach", "--masters", "1", "--nodes", "0", "--api-port", str(port), "--authorization", "open",
                "--legacy-behavior", "disabled")
            write_history(folder, port, renewals)
            run("master", "add")  # This returns when the new master has caught up.
            recent = received_bytes(folder, "m2")
            # A master that starts from a keyframe holds no older entries in memory, as if they were a year old.
            restart("--keyframe-entries", "1")
            Client(folder, port, admin=True).call("POST", "/api/v1/namespaces", {"metadata": {"name": "last"}})
            wait_for("keyframes", lambda: all(
                any(int(file.stem) > renewals for file in folder.glob(f"{master}/keyframes/*.mdb"))
                for master in ("m1", "m2")))
            restart("--keyframe-entries", "100000")
            run("master", "add")
            return Result(history=received_bytes(folder, "m3") / renewals, recent=recent / renewals)
        finally:
            run("down")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--logship", type=pathlib.Path, default=TOP / "build/logship")
    parser.add_argument("--renewals", type=int, default=15000)
    parser.add_argument("--port", type=int, default=27443)
    args = parser.parse_args()
    result = measure(args.logship, args.renewals, args.port)
    print(f"{result.history:7.1f} bytes for a renewal before the newest keyframe")
    print(f"{result.recent:7.1f} bytes for a renewal after it")
    print(f"{result.history * RENEWALS_A_YEAR / 1e9:7.1f} GB for a year of {LEASES} Leases, calculated")


if __name__ == "__main__":
    main()
