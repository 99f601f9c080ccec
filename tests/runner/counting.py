"""Counts the test cases in the output of a job. The formats are those of cmocka (which python_tests.py also prints)
and the totals of Node.js's test runner. Any other program is one test."""
import re

from job import Counts

CASE = re.compile(r"\[ +(OK|FAILED|SKIPPED) +\] ([A-Za-z_][\w./-]*)(?:: (?!\d+ test\(s\))(.*))?$", re.MULTILINE)
SKIP_REASON = re.compile(r"^skipped: (.*)$", re.MULTILINE)  # cmocka's skip() takes none, so C tests print it before
NODE_TOTAL = re.compile(r"^(?:#|ℹ) (pass|fail|cancelled|skipped|todo) (\d+)$", re.MULTILINE)


def count_cases(output: str) -> Counts:
    counts = Counts()
    end_of_previous = 0
    for case in CASE.finditer(output):
        verdict, name, reason = case.groups()
        printed, end_of_previous = SKIP_REASON.search(output, end_of_previous, case.start()), case.end()
        if verdict == "OK":
            counts.passed += 1
        elif verdict == "SKIPPED":  # cmocka names skipped and failed cases twice
            counts.skipped[name] = counts.skipped.get(name) or reason or (printed[1] if printed else "see its output")
        elif name not in counts.failed:
            counts.failed.append(name)
    return counts


def count_node_totals(output: str) -> Counts:
    totals = {name: int(number) for name, number in NODE_TOTAL.findall(output)}
    failed = totals.get("fail", 0) + totals.get("cancelled", 0)
    skipped = totals.get("skipped", 0) + totals.get("todo", 0)
    return Counts(totals.get("pass", 0), [f"case {n + 1}" for n in range(failed)],
                  {f"case {n + 1}": "see its output" for n in range(skipped)})


def count(output: str, problem: str | None) -> Counts:
    """`problem` says how the job ended, unless its exit status was 0. It counts as a failure even if every case passed:
    a sanitizer reports leaks after the last case."""
    counts = count_cases(output)
    if counts == Counts():
        counts = count_node_totals(output)
    if problem and not counts.failed:
        counts.failed.append(problem)
    return Counts(passed=1) if counts == Counts() else counts
