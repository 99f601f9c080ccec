#!/usr/bin/env python3
"""Times the questions of `logship past` on the long history that diagnosis.py writes.

    bench/aged/questions.py DIR [--revisions N] [--programs OLD NEW] [--rounds N] [--only REGEX]

The history is written only if DIR does not exist. Each program then starts a master on it, and waits for its index.
Every round asks about another application and revision, so that it finds no cached state. A row has the median and the
range of the elapsed seconds and of the master's CPU seconds, and the size of the first answer. The exit status is 1 if
an answer failed or was incomplete. `get` needs kubectl."""
import argparse
import dataclasses
import json
import pathlib
import re
import statistics
import subprocess
import sys
import time

import api_client
from api_client import Client, RequestError, running_cluster, wait_for
from diagnosis import CLUSTER, CRASHING, LATE, NAMESPACES, PENDING, cpu_seconds, is_idle, write_history

QUESTIONS = (
    "changes deploy/{app} -n {ns}",
    "changes -n {ns}",
    "changes configmaps -n {ns}",
    "changes -n {ns} --people",
    "changes -A",
    "changes -A --people --limit 20",
    "audit --user kubernetes-admin -A",
    "audit --user nobody -A",
    "trail --user kubernetes-admin",
    "access -n {ns}",
    "/logship/past/activity?namespace={ns}&people=true",
    "blame deploy/{app} -n {ns}",
    "why deploy/{app} -n {ns}",
    "who-can get secrets -n {ns}",
    "who-can get secrets -n {ns} --since {start}",
    "undo svc/{broken} -n {broken_ns} --since {middle} --dry-run",
    "get pods -n {ns} --at {middle}",
    "get pods -A --at {third}",
    "diff deploy/{app} -n {ns} --since {start}",
    "diff -n {ns} --since {start}",
    "search {broken}x -n {broken_ns}",
    "search {app} -n {ns}",
    "search carol@example.com -n {ns}",
    "search carol@example.com deploy/{app} -n {ns}",
    "search carol@example.com -A",
    "devices -n {ns}",
    "devices -n {ns} --since {start}",
    "devices -A --since {start}",
    "what-broke svc/{broken} -n {broken_ns} --since 24h",
    "what-broke -n {broken_ns} --since 24h",
    "what-broke -n {crashing_ns} --since 24h",
    "what-broke -A --since 24h",
    "outages svc/{broken} -n {broken_ns}",
    "outages -n {broken_ns}",
    "outages -A",
)
START = 30_000  # All applications exist at this revision.
SIGNS_OF_GAPS = "incomplete", "searchedFrom", "notKept"


@dataclasses.dataclass
class Sample:
    elapsed: float
    cpu: float
    size: str
    flaw: str


def fill_in(question: str, turn: int, revisions: int) -> str:
    app = PENDING + 1 + turn
    shift = turn * revisions // 97
    return question.format(app=f"app-{app}", ns=f"team-{app % NAMESPACES}", broken=f"app-{LATE}",
                           broken_ns=f"team-{LATE}", crashing_ns=f"team-{CRASHING}",
                           start=min(START, revisions // 4) + turn,
                           middle=revisions // 2 + shift, third=revisions // 3 - shift)


def fetch(client: Client, question: str, timeout: float) -> bytes:
    if question.startswith("/"):
        return client.request("GET", question)
    # Formatting thousands of pods as JSON would mostly measure kubectl.
    output = [] if question.startswith("get ") else ["-o", "json"]
    result = subprocess.run([api_client.LOGSHIP, "past", *question.split(), *output, "--kubeconfig",
                             client.directory / "kubeconfig"], check=False, capture_output=True, timeout=timeout)
    # An incomplete diagnosis has an answer as well as an exit status. Damage to the log is only a warning.
    if result.returncode and not result.stdout.startswith(b"{") or b"left out: " in result.stderr:
        raise RequestError(result.stderr.decode().strip())
    return result.stdout


def ask(client: Client, question: str, timeout: float) -> Sample:
    began, cpu, output, flaw = time.monotonic(), cpu_seconds(client), b"", ""
    try:
        output = fetch(client, question, timeout)
    except RequestError as error:
        flaw = f"FAILED: {error}"[:200]
    except subprocess.TimeoutExpired:
        flaw = "FAILED: no answer in time"
    sample = Sample(time.monotonic() - began, cpu_seconds(client) - cpu, f"{len(output.splitlines())} lines", flaw)
    answer = json.loads(output) if output.startswith(b"{") else {}
    if "items" in answer:
        sample.size = f"{len(answer['items'])} items" + (" and more" if answer.get("continue") else "")
    if any(map(answer.get, SIGNS_OF_GAPS)):
        sample.flaw = "INCOMPLETE"
    return sample


def spread(values: list[float]) -> str:
    return f"{statistics.median(values):6.2f} ({min(values):.2f}-{max(values):.2f})".ljust(21)


def memory(client: Client) -> str:
    status = pathlib.Path(f"/proc/{client.pids()['m1']}/status").read_text()
    megabytes = {name: int(size) // 1024 for name, size in re.findall(r"(\w+):\s+(\d+) kB", status)}
    return f"{megabytes['RssAnon']} MB of anonymous memory, at most {megabytes['VmHWM']} MB resident"


def measure(client: Client, options: argparse.Namespace) -> bool:
    """Prints the table, and returns whether all answers were complete."""
    revisions = int(client.get("/api/v1/namespaces")["metadata"]["resourceVersion"])
    print(f"{api_client.LOGSHIP}: {revisions} revisions, {memory(client)}\n{'':64}{'elapsed':21}CPU")
    is_complete = True
    for question in filter(re.compile(options.only).search, QUESTIONS):
        samples = [ask(client, fill_in(question, turn, revisions), options.timeout) for turn in range(options.rounds)]
        flaws = sorted({s.flaw for s in samples if s.flaw})
        is_complete &= not flaws
        print(f"  {question:60}{spread([s.elapsed for s in samples])}{spread([s.cpu for s in samples])}"
              f"{', '.join([samples[0].size, *flaws])}", flush=True)
    print(f"  afterwards: {memory(client)}")
    return is_complete


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=pathlib.Path)
    parser.add_argument("--revisions", type=int, default=1_000_000)
    parser.add_argument("--programs", nargs="*", default=[api_client.LOGSHIP])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", default="", help="ask only the questions that match this regular expression")
    parser.add_argument("--timeout", type=float, default=60, help="the seconds after which a command counts as failed")
    parser.add_argument("--port", type=int, default=7900)
    options = parser.parse_args()
    if not options.directory.exists():
        with running_cluster(options.directory, options.port, *CLUSTER) as client:
            write_history(client, options.revisions, ["rollouts"])
    is_complete = True
    for program in options.programs:
        api_client.LOGSHIP = program
        with running_cluster(options.directory, options.port, *CLUSTER) as client:
            wait_for("the index, which another version may have written", lambda: is_idle(client))
            is_complete &= measure(client, options)
    return 0 if is_complete else 1


if __name__ == "__main__":
    sys.exit(main())
