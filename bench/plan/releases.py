#!/usr/bin/env python3
"""Scores `logship plan` against what Helm does with public charts on real Kubernetes. It needs root."""
import argparse
import dataclasses
import fnmatch
import json
import os
import pathlib
import shutil
import sys
import time
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "bench/incidents"), str(ROOT / "tests/differential")]

from case import Json  # noqa: E402
from data import Error, read  # noqa: E402
from public_charts import SETS, Chart  # noqa: E402
from release_trial import CHANGES, INSTALL, Cleaner, ReleaseTrial  # noqa: E402
from score import report  # noqa: E402
from stand_ins import StandIns  # noqa: E402
from testbed import Testbed, absolute, run_again_in_cluster  # noqa: E402

COLUMNS = ["Changes", "Succeed", "Exit not 0", "With warnings", "Fail", "Found"]


@dataclasses.dataclass
class Result:
    chart: str
    change: str
    plan: Json = dataclasses.field(default_factory=dict)
    verdict: Json = dataclasses.field(default_factory=dict)
    failure: str = ""  # This says why the change cannot be scored.

    def warns(self) -> bool:
        try:
            return any(each["severity"] == "warning" for each in json.loads(self.plan["stdout"])["consequences"])
        except (ValueError, KeyError, TypeError):
            return False

    def is_wrong(self) -> bool:
        return bool(self.plan) and self.plan["code"] != int(bool(self.verdict["harmed"]))

    def describe(self) -> str:
        name = f"{self.chart:22} {self.change:8}"
        if self.failure:
            return f"{name} NOT SCORED: {self.failure}"
        parts = [self.verdict["verdict"]]
        if self.plan:
            parts.append(f"plan: exit {self.plan['code']}{' with warnings' * self.warns()}")
        if self.is_wrong():
            parts.append("MISSED" if self.verdict["harmed"] else "FALSE ALARM")
        reasons = [f"\n    {ref}: {' '.join(text.split())[:300]}" for ref, text in self.verdict["harmed"].items()]
        return f"{name} {', '.join(parts)}{''.join(reasons[:3])}"


def summary(results: list[Result]) -> str:
    rows = [COLUMNS]
    for group in *CHANGES, "all":
        scored = [each for each in results if not each.failure and group in (each.change, "all")]
        good, bad = ([each for each in scored if bool(each.verdict["harmed"]) == fails] for fails in (False, True))
        alarms, warned, found = (str(sum(flags)) if any(each.plan for each in scored) else "-" for flags in (
            map(Result.is_wrong, good), map(Result.warns, good), (not each.is_wrong() for each in bad)))
        rows.append([group, str(len(good)), alarms, warned, str(len(bad)), found])
    return report(rows, [each.plan["seconds"] for each in results if each.plan],
                  [each.describe() for each in results if each.failure or each.is_wrong()])


def parse() -> tuple[argparse.Namespace, list[Chart]]:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=absolute, required=True, metavar="DIR", help="Kubernetes and etcd")
    parser.add_argument("--helm", type=absolute, metavar="PROGRAM", help="the default is the Helm in --bin")
    parser.add_argument("--charts", type=absolute, required=True, metavar="DIR", help="charts, as DIR/CHART-VERSION")
    planner = parser.add_mutually_exclusive_group(required=True)
    planner.add_argument("--logship", type=absolute, metavar="PROGRAM")
    planner.add_argument("--no-plan", action="store_true", help="only judge")
    parser.add_argument("--set", nargs="+", choices=SETS, default=list(SETS), help="the default is every set")
    parser.add_argument("--only", nargs="+", default=["*"], metavar="PATTERN", help="names of charts, with wildcards")
    parser.add_argument("--keep", type=absolute, metavar="DIR", help="save values, plans and verdicts")
    parser.add_argument("--verdicts", type=absolute, metavar="DIR", help="only plan, and use the verdicts kept in DIR")
    parser.add_argument("--pause", choices=CHANGES, help="leave the cluster running before this change of one chart")
    parser.add_argument("--cluster", type=absolute, help=argparse.SUPPRESS)
    args = parser.parse_args()
    args.helm = args.helm or args.bin / "helm"
    charts = [chart for name in args.set for chart in SETS[name]]
    if unknown := [each for each in args.only if not fnmatch.filter([chart.name for chart in charts], each)]:
        parser.error(f"no chart matches {', '.join(unknown)}")
    charts = [chart for chart in charts if any(fnmatch.fnmatch(chart.name, each) for each in args.only)]
    if args.keep and args.keep == args.verdicts:
        parser.error("--keep would overwrite the run in --verdicts")
    if args.pause and len(charts) > 1:
        parser.error("--pause needs --only with one chart")
    needed = {args.charts / each.folder(change): f", which is {each.source(change)}"
              for chart in charts for each in (chart.after, chart) if each for change in CHANGES}
    needed |= {args.verdicts / chart.name / INSTALL / "verdict.json": "" for chart in charts if args.verdicts}
    needed |= {args.helm: "", args.logship: ""}
    if missing := [f"\n  {path}{source}" for path, source in needed.items() if path and not path.exists()]:
        parser.error(f"not found:{''.join(missing)}")
    return args, charts


def run_chart(args: argparse.Namespace, stand_ins: StandIns, chart: Chart) -> Iterator[Result]:
    folder = (args.keep or args.cluster / "releases") / chart.name
    shutil.rmtree(folder, ignore_errors=True)
    for change in CHANGES:
        trial, result = ReleaseTrial(stand_ins, chart, change, folder / change), Result(chart.name, change)
        try:
            trial.set_up()
            if args.pause == change:
                return trial.pause(args.logship)
            if args.pause:
                trial.perform(trial.step)
                continue
            result.plan = trial.plan(args.logship) if args.logship else {}
            if args.verdicts:
                result.verdict = read(args.verdicts / chart.name / change / "verdict.json")
                if change == INSTALL and not result.verdict["helmFails"]:
                    trial.perform(trial.step)
            result.verdict = trial.save("verdict", result.verdict or trial.verdict())
        except Error as error:
            result.failure = str(error)
        yield result
        if result.failure or result.verdict["helmFails"]:
            return


def run_charts(args: argparse.Namespace, charts: list[Chart]) -> list[Result]:
    programs = args.cluster / "bin"
    programs.mkdir()
    (programs / "helm").symlink_to(args.helm)
    os.environ["PATH"] = f"{programs}:{os.environ['PATH']}"
    bed = Testbed(args.cluster, args.charts)
    bed.enlarge_nodes()
    stand_ins = StandIns(bed)
    cleaner, results = Cleaner(bed), []
    for chart in charts:
        started = time.monotonic()
        cleaner.clean()
        stand_ins.serve(chart.namespace, chart.programs)
        for result in run_chart(args, stand_ins, chart):
            print(f"{time.monotonic() - started:3.0f} s  {result.describe()}", flush=True)
            results.append(result)
            started = time.monotonic()
        stand_ins.serve("")
    return results


def main() -> int:
    args, charts = parse()
    if not args.cluster:
        return run_again_in_cluster(args.bin)
    if results := run_charts(args, charts):
        print(f"\n{summary(results)}")
    return int(any(result.failure for result in results))


if __name__ == "__main__":
    sys.exit(main())
