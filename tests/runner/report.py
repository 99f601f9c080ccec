"""Puts results into words: one test as it ends, and the summary of a run."""
import collections
import dataclasses
import fnmatch
import re

from job import Counts, Kind, Result

SLOWEST = 20
OUTPUT_LINES = 150
CAUSE = re.compile(r"^(?:[\w.]*(?:Error|Exception|Expired)\b|\[ +(?:ERROR|LINE) +\]"
                   r"|SUMMARY: |\S+ (?:runtime )?error: |logship [a-z -]+: ).*", re.MULTILINE)
TEST_FRAME = re.compile(r'^  File "[^"]*/(test_\w+\.py)", line (\d+), in test_\w+$', re.MULTILINE)
PASSED_CASE = re.compile(r"^\[ +RUN +\].*\n(?:(?!\[ +(?:RUN|FAILED) +\]).*\n)*?\[ +OK +\].*\n?", re.MULTILINE)
CAUSE_LINES, CAUSE_WIDTH = 4, 500
RECORDED_FROM_SECONDS = 3.0
LOW_DISK = 0.17  # Nodes need 15%, and a job frees its files before the space is measured.


def with_skips_failed(result: Result, allowed: list[str]) -> Result:
    """Turns each skipped case into a failure, unless a pattern matches its name, TEST:CASE."""
    counts = Counts(result.counts.passed, list(result.counts.failed))
    for case, reason in result.counts.skipped.items():
        if any(fnmatch.fnmatchcase(f"{result.job.name}:{case}", pattern) for pattern in allowed):
            counts.skipped[case] = reason
        else:
            counts.failed.append(f"{case} was skipped ({reason}), which tests/skips.tsv does not allow")
    return dataclasses.replace(result, counts=counts)


def line(result: Result) -> str:
    counts = result.counts
    verdict = "FAIL" if counts.failed else "skip" if counts.skipped and not counts.passed else "ok"
    return f"{verdict:<4} {result.job.name:<48} {result.seconds:6.1f} s"


def without_passed_cases(output: str) -> str:
    """Cases that pass may print expected errors, which would push out those of the case that failed. If only the exit
    status reports a failure, its cause can be anywhere."""
    return PASSED_CASE.sub("", output) if "[  FAILED  ]" in output else output


def failure(result: Result, log: str) -> str:
    """The end of the output, without the lines that only show progress."""
    progress = "[   RUN    ]", "[ RUN      ]", "[    OK    ]", "[       OK ]"
    lines = without_passed_cases(result.output).splitlines()
    lines = [text for text, following in zip(lines, [*lines[1:], ""])
             if not (text.startswith(progress) and (following.startswith(progress) or "OK" in text[:12]))]
    shown = [f"    {text}" for text in lines[-OUTPUT_LINES:]]
    return "\n".join([*shown, f"    The whole output is in {log}."])


def verdicts(result: Result) -> list[str]:
    """The failed cases with their lines and error messages, repeated because CI may show only the last lines."""
    if not result.counts.failed:
        return []
    output = without_passed_cases(result.output)
    places = [f"at {file}:{number}" for file, number in TEST_FRAME.findall(output)]
    causes = [*places[-CAUSE_LINES:], *CAUSE.findall(output)[-CAUSE_LINES:]]
    return [*(f"FAILED {result.job.name}: {case}" for case in result.counts.failed),
            *(f"    {cause[:CAUSE_WIDTH]}" for cause in causes)]


def skips(result: Result) -> list[str]:
    """One line for each reason, because a missing program skips every case of a suite."""
    cases = collections.defaultdict(list)
    for case, why in result.counts.skipped.items():
        cases[why].append(case)
    return [f"skipped {result.job.name}:{names[0]}{f' and {len(names) - 1} more' * (len(names) > 1)}: {why}"
            for why, names in cases.items()]


def disk_warning(results: list[Result]) -> list[str]:
    """Tests whose pods never start only report timeouts, which do not point to the disk."""
    free = min((r.free_disk for r in results if r.counts.failed and r.job.kind is Kind.REAL_TIME), default=1.0)
    return [f"Only {free:.1%} of the disk was free when a test failed. Below 15%, nodes evict their pods and start no "
            "new ones. Free some space, or set TMPDIR to a directory on another disk."] if free < LOW_DISK else []


def times(results: list[Result]) -> list[str]:
    tests = sorted((result for result in results if result.job.is_test), key=lambda result: -result.seconds)
    lines = [f"{f'The {SLOWEST} slowest tests':<50} wall s   CPU s"]
    lines += [f"  {r.job.name:<48} {r.seconds:6.1f}  {r.cpu_seconds:6.1f}" for r in tests[:SLOWEST]]
    parts = collections.defaultdict(list)
    for result in results:
        name = result.job.name
        parts[name if name.startswith("build/") else name.partition("/")[0]].append(result)
    lines += ["", f"{'Where the time went':<42}    jobs wall s   CPU s"]
    for part, of_part in sorted(parts.items(), key=lambda item: -sum(r.cpu_seconds for r in item[1])):
        wall, cpu = sum(r.seconds for r in of_part), sum(r.cpu_seconds for r in of_part)
        lines.append(f"  {part:<40} {len(of_part):7} {wall:6.0f}  {cpu:6.0f}")
    return [*lines, ""]


def summary(results: list[Result], seconds: float) -> str:
    lines = ["", *times(results)] if sum(result.job.is_test for result in results) > SLOWEST else []
    lines += [text for result in results for text in skips(result)]
    not_run = collections.Counter(r.counts.failed[0] for r in results if r.counts.failed and not r.seconds)
    lines += [text for r in results if r.seconds for text in verdicts(r)]
    lines += [f"FAILED {number} jobs: {reason}" for reason, number in not_run.items()]
    lines += disk_warning(results)
    passed = sum(result.counts.passed for result in results)
    failed = sum(len(result.counts.failed) for result in results)
    skipped = sum(len(result.counts.skipped) for result in results)
    return "\n".join([*lines, f"{passed} passed, {failed} failed, {skipped} skipped in {seconds:.0f} s"])


def times_table(results: list[Result], earlier: list[list[str]]) -> str:
    """The contents of tests/times.tsv. Jobs that did not run or pass keep their earlier rows."""
    rows = {name: (wall, cpu) for name, wall, cpu in earlier}
    for result in results:
        is_build = result.job.kind is Kind.BUILD
        if (is_build or result.job.is_test and result.counts.passed) and not result.counts.failed:
            rows.pop(result.job.name, None)
            # A computing job waits only for a core, which says nothing about the job.
            wall = result.cpu_seconds if result.job.kind is Kind.COMPUTE else result.seconds
            if wall >= RECORDED_FROM_SECONDS:
                rows[result.job.name] = f"{wall:.0f}", f"{max(result.cpu_seconds, 1):.0f}"
    head = ("# Seconds of wall time and of CPU time of the longer tests, so that the longest start first and the\n"
            "# cores are not overloaded. They need not be exact. To renew them, run .ci/run in a new clone with a\n"
            "# warm compiler cache, and copy build/times.tsv here. The rows of the builds are only for information.\n")
    return head + "".join(f"{name}\t{wall}\t{cpu}\n" for name, (wall, cpu) in sorted(rows.items()))
