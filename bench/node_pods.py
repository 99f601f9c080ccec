#!/usr/bin/env python3
"""Fills one node with real pods: time until all are ready and until all are gone, memory and CPU.

bench/node_pods.py [--logship PROGRAM] [--pods N] [--idle SECONDS]: needs root, as nodes with containers do.
"""

import argparse
import ctypes
import json
import pathlib
import shutil
import subprocess
import tempfile
import time

TOP = pathlib.Path(__file__).resolve().parent.parent
PARTS = {"agent": "logship node", "containerd": "containerd --config", "shims": "containerd-shim"}


def run(*command: object) -> str:
    return subprocess.run([str(part) for part in command], check=True, capture_output=True, text=True).stdout


def deployment(pods: int) -> str:
    container = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent", "command": ["sleep", "100000"]}
    template = {"metadata": {"labels": {"app": "full"}},
                "spec": {"containers": [container], "terminationGracePeriodSeconds": 1}}
    spec = {"replicas": pods, "selector": {"matchLabels": {"app": "full"}}, "template": template}
    return json.dumps({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "full"}, "spec": spec})


def processes(folder: pathlib.Path) -> dict[str, list[pathlib.Path]]:
    """The processes of the node in this folder, by part."""
    found: dict[str, list[pathlib.Path]] = {part: [] for part in PARTS}
    sockets = {str(folder), str((folder / "n1/containerd/containerd.sock").resolve())}
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            line = (process / "cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")
        except OSError:
            continue
        for part, text in PARTS.items():
            if text in line and any(socket in line for socket in sockets):
                found[part].append(process)
    return found


def memory_mib(process: pathlib.Path) -> float:
    """The process's share of memory, with shared pages divided among their users."""
    for line in (process / "smaps_rollup").read_text().splitlines():
        if line.startswith("Pss:"):
            return int(line.split()[1]) / 1024
    return 0.0


def cpu_seconds(process: pathlib.Path) -> float:
    """Unlike /proc/PID/stat, the process's clock is not rounded to hundredths of a second."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(int(process.name), ctypes.byref(clock)):
        raise ProcessLookupError(process)
    return time.clock_gettime(clock.value)


def measure_idle(folder: pathlib.Path, seconds: int) -> None:
    time.sleep(65)  # For a minute after a container has started, the agent measures disks more often.
    parts = processes(folder)
    before = {part: sum(map(cpu_seconds, members)) for part, members in parts.items()}
    time.sleep(seconds)
    for part, members in parts.items():
        print(f"{part}, idle: {(sum(map(cpu_seconds, members)) - before[part]) * 1000 / seconds:.2f} ms of CPU/s")


def wait_for(kubectl: list[object], pods: int, ready: bool) -> None:
    while True:
        listed = json.loads(run(*kubectl, "get", "pods", "-o", "json"))["items"]
        states = [condition["status"] for pod in listed for condition in pod["status"].get("conditions", [])
                  if condition["type"] == "Ready"]
        if (states.count("True") if ready else len(listed)) == pods:
            return
        time.sleep(0.5)


def measure(logship: pathlib.Path, folder: pathlib.Path, pods: int, idle_seconds: int) -> None:
    kubectl: list[object] = ["kubectl", "--kubeconfig", folder / "kubeconfig"]
    options = ["--masters", 1, "--nodes", 1, "--runtime", "oci", "--api-port", 7900, "--detach"]
    run(logship, "up", "--dir", folder, *options)
    run(TOP / "scripts/make-image", folder / "images", "busybox")
    manifest = folder / "full.json"
    manifest.write_text(deployment(pods))
    began = time.monotonic()
    run(*kubectl, "apply", "-f", manifest)
    wait_for(kubectl, pods, ready=True)
    print(f"{pods} pods ready after {time.monotonic() - began:.1f} s")
    for part, members in processes(folder).items():
        used = sum(map(memory_mib, members))
        print(f"{part}: {len(members)} processes, {used:.0f} MiB, {sum(map(cpu_seconds, members)):.1f} s of CPU")
    if idle_seconds:
        measure_idle(folder, idle_seconds)
    began = time.monotonic()
    run(*kubectl, "delete", "deployment", "full")
    wait_for(kubectl, 0, ready=False)
    print(f"all gone after {time.monotonic() - began:.1f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--logship", type=pathlib.Path, default=TOP / "build/logship")
    parser.add_argument("--pods", type=int, default=110)
    parser.add_argument("--idle", type=int, default=0, metavar="SECONDS", help="also measure the idle node")
    options = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="logship-bench-"))
    try:
        measure(options.logship, folder, options.pods, options.idle)
    finally:
        subprocess.run([options.logship, "down", "--dir", folder], check=False, capture_output=True)
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
