#!/usr/bin/env python3
"""What the informers of one Go client cost a master: bench/informers.py KUBE_CONTROLLER_MANAGER [LOGSHIP ...]

The client is Kubernetes' garbage collector, which has an informer for each kind; 100 custom kinds are added. For each
build and protocol it prints the connections, and the master's memory and CPU time until all informers are in
step."""
import json
import os
import pathlib
import subprocess
import sys
import time

from watch_connections import LOGSHIP, Master, connections, started_master

KINDS = 100
IN_STEP = "Proceeding to collect garbage"


def define_kind(master: Master, number: int) -> None:
    schema = {"openAPIV3Schema": {"type": "object"}}
    master.post("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", json.dumps({
        "metadata": {"name": f"k{number}s.example.com"},
        "spec": {"group": "example.com", "scope": "Namespaced",
                 "names": {"kind": f"K{number}", "plural": f"k{number}s"},
                 "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}}))


def wait_until_in_step(client: "subprocess.Popen[bytes]", log: pathlib.Path) -> None:
    while IN_STEP not in log.read_text():
        assert client.poll() is None, log.read_text()
        time.sleep(0.2)


def measure(program: str, http2: bool, master: Master) -> str:
    for number in range(KINDS):
        define_kind(master, number)
    others, kib, cpu_s = connections(), master.memory_kib(), master.cpu_s()
    command = [program, f"--kubeconfig={master.folder}/kubeconfig", "--controllers=garbagecollector",
               "--leader-elect=false", "--secure-port=0", "--kube-api-qps=1000", "--kube-api-burst=1000"]
    log = master.folder / "client.log"
    with log.open("w") as output:
        client = subprocess.Popen(command, stderr=output, env=os.environ | ({} if http2 else {"DISABLE_HTTP2": "1"}))
    try:
        wait_until_in_step(client, log)
        time.sleep(3)  # the watches follow the lists
        return (f"{connections() - others} connections, {master.memory_kib() - kib} KiB more memory, "
                f"{(master.cpu_s() - cpu_s) * 1000:.0f} ms of CPU time")
    finally:
        client.kill()
        client.wait()


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    for build in sys.argv[2:] or [LOGSHIP]:
        for http2 in (False, True):
            with started_master(build) as master:
                print(f"{build}, client {'offers HTTP/2' if http2 else 'with HTTP/1.1'}:",
                      measure(sys.argv[1], http2, master), flush=True)


if __name__ == "__main__":
    main()
