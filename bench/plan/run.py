#!/usr/bin/env python3
"""Scores `logship plan` and kubectl's dry run against what changes do to real Kubernetes. It needs root."""
import argparse
import concurrent.futures
import fnmatch
import json
import pathlib
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "bench/incidents"), str(ROOT / "tests/differential")]

from case import Case, Lane, Release  # noqa: E402
from cases import CASES  # noqa: E402
from data import Error  # noqa: E402
from score import Result, summary  # noqa: E402
from testbed import Testbed, absolute, run_again_in_cluster  # noqa: E402
from trial import Trial, define_resources  # noqa: E402


def parse() -> tuple[argparse.Namespace, list[Case]]:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=absolute, required=True, metavar="DIR", help="Kubernetes, etcd and Helm")
    parser.add_argument("--charts", type=absolute, required=True, metavar="DIR", help="charts, as DIR/CHART-VERSION")
    planner = parser.add_mutually_exclusive_group(required=True)
    planner.add_argument("--logship", type=absolute, metavar="PROGRAM")
    planner.add_argument("--no-plan", action="store_true", help="only check the labels against the judge")
    parser.add_argument("--only", nargs="+", default=["*"], metavar="PATTERN", help="names of cases, with wildcards")
    parser.add_argument("--keep", type=absolute, metavar="DIR", help="save manifests, plans and verdicts")
    parser.add_argument("--verdicts", type=absolute, metavar="DIR", help="only plan, and use the verdicts kept in DIR")
    parser.add_argument("--jobs", type=int, default=8, help="how many cases run at once (default: 8)")
    parser.add_argument("--cluster", type=absolute, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if unknown := [each for each in args.only if not fnmatch.filter([case.name for case in CASES], each)]:
        parser.error(f"no case matches {', '.join(unknown)}")
    if args.keep and args.keep == args.verdicts:
        parser.error("--keep would overwrite the run in --verdicts")
    cases = [case for case in CASES if any(fnmatch.fnmatch(case.name, each) for each in args.only)]
    needed = {args.charts / step.chart for case in cases for step in (*case.history, case.change)
              if isinstance(step, Release) and step.chart}
    needed |= {args.verdicts / case.name / "verdict.json" for case in cases if args.verdicts}
    if missing := sorted(str(path) for path in needed | {args.logship} if path and not path.exists()):
        parser.error(f"not found: {', '.join(missing)}")
    return args, cases


def run_cases(args: argparse.Namespace, cases: list[Case]) -> list[Result]:
    bed = Testbed(args.cluster, args.charts)
    bed.prepare()
    define_resources(bed, cases)

    def run(case: Case) -> Result:
        started = time.monotonic()
        verdict = json.loads((args.verdicts / case.name / "verdict.json").read_text()) if args.verdicts else None
        trial = Trial(bed, case, (args.keep or args.cluster / "cases") / case.name)
        try:
            result = Result(case, *trial.run(args.logship, verdict))
        except Error as error:
            result = Result(case, failure=str(error))
        print(f"{case.name:30} {time.monotonic() - started:3.0f} s  {result.describe()}\n", end="", flush=True)
        return result

    lanes = {lane: [case for case in cases if case.lane == lane] for lane in Lane}
    results = list(map(run, lanes[Lane.ALONE]))
    with concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        serial = pool.submit(lambda: list(map(run, lanes[Lane.SERIAL])))
        return results + list(pool.map(run, lanes[Lane.SHARED])) + serial.result()


def main() -> int:
    args, cases = parse()
    if not args.cluster:
        return run_again_in_cluster(args.bin)
    results = run_cases(args, cases)
    print(f"\n{summary(results)}")
    return int(any(result.invalid() for result in results))


if __name__ == "__main__":
    sys.exit(main())
