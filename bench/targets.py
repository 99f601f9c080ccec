#!/usr/bin/env python3
"""Compares the speed of two builds in alternating rounds, and prints a Markdown table of medians and ranges.

The part "pods" measures chart-like pods, whole applications and bare pods. In the part "history", each build writes a
log with the workload Everyday, changes one field of a large custom resource many times, answers questions about the
past, and replays the log. This tree's build, or $LOGSHIP, generates the load for both sides.
"""
import argparse
import contextlib
import ctypes
import dataclasses
import datetime
import json
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

from aged.api_client import LOGSHIP, MASTERS, TOP, Client, Json, RequestError, wait_for

Figures = Iterator[tuple[str, float]]
Round = list[dict[str, float]]  # The figures of this build, and those of the other one.
DELIVERIES = "/apis/bench.example.com/v1/namespaces/production/deliveries"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/production/leases"
DEPLOYMENTS = "/apis/apps/v1/namespaces/production/deployments"
OBJECTS = 4  # Each question is asked about this many objects or revisions, so that no answer is a repetition.
POD_WORKLOADS = (("Chart-like pods", "ChartPods/1000Nodes_5000Pods", "pods", 5000),
                 ("Applications", "Applications/1000Nodes_200Applications", "applications", 200),
                 ("Bare pods", "BarePods/1000Nodes_10000Pods", "pods", 10000))
HISTORY_SIZES = {"nodes": 20, "crds": 5, "applications": 20, "statusUpdates": 200, "renewals": 5000, "rollouts": 40}


def run(*words: object) -> str:
    command = [str(word) for word in words]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          start_new_session=True) as process:
        try:
            output, errors = process.communicate()
        except KeyboardInterrupt:
            process.terminate()  # Unlike SIGKILL, this lets a benchmark stop its cluster.
            process.communicate()
            raise
    if process.returncode:
        raise RuntimeError(f"{' '.join(command)} failed:\n{errors[-1000:]}{output[-1000:]}")
    return output


def run_workload(name: str, params: Json, *options: object) -> Json:
    output = run(LOGSHIP, "bench", "run", TOP / "bench/workloads", "--name", name, "-o", "json", *options,
                 *(f"--param={key}={value}" for key, value in params.items()))
    return dict(json.loads(output)["workloads"][0])


def idle_cpu_seconds(client: Client) -> float:
    """Returns the CPU time of all masters, once the followers have caught up."""
    def read(pid: int) -> float:
        clock = ctypes.c_int()
        if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
            raise RuntimeError(f"the master with the process ID {pid} has exited")
        return time.clock_gettime(clock.value)

    pids, total = client.pids(), 0.0
    for _ in range(100):
        before, total = total, sum(read(pids[master]) for master in MASTERS)
        if total - before < 0.005:
            break
        time.sleep(0.03)
    return total


def log_bytes(client: Client) -> int:
    """The files grow in steps, which are filled with zeros."""
    return sum(len(file.read_bytes().rstrip(b"\0")) for file in (client.directory / client.master).glob("log/*.mdb"))


def revision(client: Client) -> int:
    return int(client.get(f"{LEASES}?limit=1")["metadata"]["resourceVersion"])


def measure_updates(client: Client, method: str, count: int) -> Figures:
    """All updates go to one object, one at a time, so the average includes any full copies that the log stores."""
    path = f"{DELIVERIES}/platform-000"
    body = client.get(path) if method == "PUT" else {"status": {}}
    cpu_seconds, size = idle_cpu_seconds(client), log_bytes(client)
    for k in range(count):
        moment = datetime.datetime(2026, 2, 1) + datetime.timedelta(seconds=181 * k)
        body["status"]["reconciledAt"] = f"{moment.isoformat()}Z"
        response = client.request(method, path, body)
        if method == "PUT":
            body = json.loads(response)
    yield f"One field of 112 KB by {method}: CPU µs", (idle_cpu_seconds(client) - cpu_seconds) * 1e6 / count
    yield f"One field of 112 KB by {method}: bytes in the log", (log_bytes(client) - size) / count


def measure_question(title: str, expected: str, ask: Callable[[int], str]) -> Figures:
    start = time.monotonic()
    for k in range(OBJECTS):
        if expected not in (answer := ask(k)):
            raise RuntimeError(f"{title}: the answer lacks {expected!r}:\n{answer[:1000]}")
    yield f"{title}: ms", (time.monotonic() - start) * 1e3 / OBJECTS


def break_deployments(client: Client) -> None:
    for k in range(OBJECTS):
        client.request("PATCH", f"{DEPLOYMENTS}/app-{k:04}",
                       {"spec": {"template": {"spec": {"nodeSelector": {"pool": "missing"}}}}})
    wait_for("pods that fit no node", lambda: client.request(
        "GET", "/api/v1/pods?fieldSelector=spec.nodeName%3D").count(b'"Unschedulable"') >= OBJECTS, 60)


@dataclasses.dataclass
class Side:
    program: pathlib.Path
    args: argparse.Namespace

    def scaled(self, count: int) -> int:
        return max(OBJECTS, round(count * float(self.args.scale)))

    def pods(self) -> Figures:
        for title, name, param, count in POD_WORKLOADS:
            params = {param: self.scaled(count), "nodes": self.scaled(1000)}
            result = run_workload(name, params, "--program", self.program)["measurements"][0]
            yield f"{title}: CPU µs a pod", result["cpu_us_per_pod"]
            yield f"{title}: pods/s", result["pods_per_s"]

    @contextlib.contextmanager
    def cluster(self, directory: pathlib.Path, compression: str) -> Iterator[Client]:
        try:
            run(self.program, "up", "--dir", directory, "--api-port", self.args.api_port, "--nodes", 0, "--detach",
                "--runtime", "sim", "--node-grace-ms", 604800000, "--history-compression", compression)
            client = Client(directory, self.args.api_port)
            client.master = max(MASTERS, key=lambda master: client.metric("logship_leads", master)[""])
            yield client
        finally:
            subprocess.run([self.program, "down", "--dir", directory], check=False, stdout=subprocess.DEVNULL)

    def questions(self, client: Client, first: int, last: int) -> Figures:
        def past(*words: str) -> str:
            return run(self.program, "past", *words, "-n", "production",
                       "--kubeconfig", client.directory / "kubeconfig")

        def old_list(path: str, k: int, offset: int) -> str:
            at = first + (last - first) * (OBJECTS - k) // OBJECTS - offset
            return client.request("GET", f"{path}?resourceVersion={at}&resourceVersionMatch=Exact").decode()

        idle_cpu_seconds(client)
        for what, name, field, path in (("custom resource", "deliveries/platform-{:03}", "reconciledAt", DELIVERIES),
                                        ("Lease", "leases/operator-{}", "renewTime", LEASES)):
            for command in "blame", "changes":
                yield from measure_question(f"past {command} of a {what}", field,
                                            lambda k: past(command, name.format(k)))
            yield from measure_question(f"List of {what}s at an old revision", field,
                                        lambda k: old_list(path, k, int(path == LEASES)))
        yield from measure_question("past what-broke", "nodeSelector",
                                    lambda k: past("what-broke", f"deploy/app-{k:04}"))

    def replay(self, directory: pathlib.Path) -> Figures:
        """Without keyframes, the replay folds the whole log."""
        shutil.rmtree(directory / "keyframes", ignore_errors=True)
        (directory / "keyframes").mkdir()
        start = time.monotonic()
        run(self.program, "replay", "--dir", directory, "--digest")
        yield "Replay of the whole log: ms", (time.monotonic() - start) * 1e3

    def history(self) -> Figures:
        params = {"clients": OBJECTS, "leases": 50, "duration": "0s",
                  **{name: self.scaled(count) for name, count in HISTORY_SIZES.items()}}
        with tempfile.TemporaryDirectory(prefix="logship-targets-") as temporary:
            directory = pathlib.Path(temporary) / "cluster"
            # Compression would change the size of the log while it is measured.
            with self.cluster(directory, "disabled") as client:
                run_workload("Everyday/2Applications", params, "--dir", directory, "--keep", "--heartbeat", 0,
                             "--connections", 8)
                first = int(client.get(f"{DELIVERIES}/platform-000")["metadata"]["resourceVersion"])
                for method in "PATCH", "PUT":
                    yield from measure_updates(client, method, self.scaled(150))
                last = revision(client)
                break_deployments(client)
                if not self.args.compressed:
                    yield from self.questions(client, first, last)
            if self.args.compressed:
                with self.cluster(directory, "enabled") as client:
                    wait_for("the compression of the log, which needs at least 2 MiB", lambda: all(
                        client.metric("logship_history_compressed_files", master)[""] for master in MASTERS), 120)
                    yield from self.questions(client, first, last)
            yield from self.replay(directory / client.master)


def number(value: float) -> str:
    return f"{value:,.{int(value < 100)}f}"


def table(rounds: list[Round]) -> str:
    lines = ["| Work | This build | Other build | Ratio |", "|---|--:|--:|--:|"]
    for title in rounds[0][0]:
        here, there = ([each[side][title] for each in rounds] for side in (0, 1))
        cells = [f"{number(statistics.median(x))} ({number(min(x))}–{number(max(x))})" for x in (here, there)]
        ratio = f"{statistics.median(here) / statistics.median(there):.3g}" if statistics.median(there) else "-"
        lines.append(f"| {title} | {cells[0]} | {cells[1]} | {ratio} |")
    return "\n".join([*lines, "", f"Median and range of {len(rounds)} round{'s' * (len(rounds) > 1)}.", ""])


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--against", type=pathlib.Path, required=True, help="the other logship binary")
    parser.add_argument("--program", type=pathlib.Path, default=LOGSHIP, help="the binary to measure")
    parser.add_argument("--rounds", type=int, default=5, help="number of runs on each side (default: 5)")
    parser.add_argument("--scale", type=float, default=1, help="factor for all sizes (default: 1)")
    parser.add_argument("--only", choices=["pods", "history"], help="run only this part")
    parser.add_argument("--compressed", action="store_true",
                        help="restart the masters and let them compress the log before the questions")
    parser.add_argument("--save", type=pathlib.Path, metavar="DIR",
                        help="write the results here as Markdown and JSON after each round")
    parser.add_argument("--api-port", type=int, default=17600, help="API port of the first master (default: 17600)")
    args = parser.parse_args()
    if args.rounds < 1 or not args.scale > 0:
        parser.error("--rounds and --scale must be positive")
    for program in args.program, args.against:
        if not program.is_file():
            parser.error(f"there is no program {program}")
    return args


def main() -> None:
    args = parse_arguments()
    sides = [Side(program.resolve(), args) for program in (args.program, args.against)]
    parts = [part for part in (Side.pods, Side.history) if args.only in (None, part.__name__)]
    rounds: list[Round] = []
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        if args.save:
            args.save.mkdir(parents=True, exist_ok=True)
        for k in range(args.rounds):
            figures: Round = [{}, {}]
            for part in parts:
                for side in k % 2, 1 - k % 2:
                    print(f"round {k + 1} of {args.rounds}, {part.__name__}, {sides[side].program}", file=sys.stderr)
                    figures[side].update(part(sides[side]))
            rounds.append(figures)
            if args.save:
                for suffix, text in ("json", json.dumps(rounds)), ("md", table(rounds)):
                    (args.save / f"targets.{suffix}").write_text(text, encoding="utf-8")
    except KeyboardInterrupt:
        sys.exit(130)
    except (OSError, RequestError, RuntimeError) as error:
        sys.exit(str(error))
    finally:
        if rounds:
            print(table(rounds), end="")


if __name__ == "__main__":
    main()
