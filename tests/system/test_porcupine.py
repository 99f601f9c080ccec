"""Porcupine and our own checker agree on the history of every fault run: both accept it, and both reject it after each
falsification. PORCUPINE_CHECK is the program porcupine/main.go. FAULT_HISTORIES may name the directory of an earlier
`tests/faults/run --export`, which is then checked instead of new runs."""
import collections
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import unittest

from packages import TOP

sys.path.append(str(TOP / "tests/faults"))

import falsify  # noqa: E402
from checker import Checker  # noqa: E402

PROGRAM = os.environ.get("PORCUPINE_CHECK", "")
SOURCE = TOP / "tests/system/porcupine/main.go"
RUN = sys.executable, TOP / "tests/faults/run"
SEED = os.environ.get("SEED", "1")
EXPORT = pathlib.Path(os.environ.get("FAULT_HISTORIES") or TOP / "build/test-logs/system/histories")


def read(path):
    return [json.loads(line) for line in path.read_text().splitlines()]


def porcupine(history, timeout="5m"):
    """Returns the program's exit status and its report."""
    with tempfile.NamedTemporaryFile("w") as file:
        file.writelines(json.dumps(record) + "\n" for record in history)
        file.flush()
        done = subprocess.run([PROGRAM, "-timeout", timeout, file.name], stdout=subprocess.PIPE, timeout=600)
    return done.returncode, json.loads(done.stdout or "{}")


def setUpModule():
    if subprocess.check_output([PROGRAM, "-source"]) != SOURCE.read_bytes():
        raise AssertionError(f"{PROGRAM} has another model; build it again from {SOURCE}")


class Model(unittest.TestCase):
    """The rules of the model that the falsifications do not reach."""
    CREATE = {"op": "create", "id": "a", "value": "a", "revision": 5}

    def verdict(self, *records):
        """Each operation ends before the next begins."""
        common = {"kind": "configmaps", "name": "c", "status": 200}
        return porcupine({**common, "began": k + 1, "ended": k + 1.5, **r} for k, r in enumerate(records))[0]

    def test_a_write_with_an_open_outcome_takes_effect_late_or_never_but_not_early_or_briefly(self):
        old, new = {"op": "get", "value": "a", "revision": 5}, {"op": "get", "value": "b", "revision": 8}
        update = {"op": "update", "id": "b", "expect": 5, "status": 503}
        for write, after in (update, new), ({"op": "delete", "expect": 5, "status": 0}, {"op": "get", "status": 404}):
            self.assertEqual(self.verdict(self.CREATE, write, old), 0)
            self.assertEqual(self.verdict(self.CREATE, write, old, after), 0)
            self.assertEqual(self.verdict(self.CREATE, after, write), 1)
            self.assertEqual(self.verdict(self.CREATE, write, after, old), 1)
            self.assertEqual(self.verdict(self.CREATE, {**write, "status": 429}, after), 1)
        self.assertEqual(self.verdict(self.CREATE, update, new, {**new, "revision": 9}), 1)

    def test_refusals_and_lists_match_the_state(self):
        listed = {"op": "list", "revision": 7, "items": {"c": 5}, "values": {"c": "a"}}
        self.assertEqual(self.verdict(self.CREATE, listed, {"op": "delete", "expect": 4, "status": 409}), 0)
        for wrong in ([{"op": "delete", "expect": 5, "status": 409}], [{"op": "get", "status": 404}],
                      [{"op": "delete", "expect": 4}], [{**self.CREATE, "revision": 6}],
                      [{"op": "create", "name": "d", "id": "b", "status": 409}], [{**listed, "items": {}}],
                      [listed, {**listed, "revision": 6}]):
            self.assertEqual(self.verdict(self.CREATE, *wrong), 1, wrong)

    def test_a_response_may_show_only_a_later_version_that_was_written(self):
        overtaken = {**self.CREATE, "value": "b", "revision": 6, "ended": 9}
        self.assertEqual(self.verdict(overtaken, {"op": "update", "id": "b", "value": "b", "expect": 5, "revision": 6}),
                         0)
        self.assertEqual(self.verdict(overtaken), 1)

    def test_an_empty_or_damaged_history_gets_no_verdict(self):
        self.assertEqual(self.verdict(), 2)
        self.assertEqual(self.verdict({"op": "get"}), 2)

    def test_a_timeout_is_no_verdict(self):
        """Forty concurrent reads can be ordered in too many ways to refute the last operation."""
        reads = [{"op": "get", "status": 404, "began": 1, "ended": 2}] * 40
        history = [*reads, {"op": "delete", "status": 200, "began": 3, "ended": 4}]
        status, report = porcupine(history, timeout="100ms")
        self.assertEqual((status, report["verdict"]), (2, "Unknown"))


class Histories(unittest.TestCase):
    totals = collections.Counter()

    @classmethod
    def setUpClass(cls):
        cls.status = 0
        if not os.environ.get("FAULT_HISTORIES"):
            shutil.rmtree(EXPORT, ignore_errors=True)
            cls.status = subprocess.run([*RUN, "--seed", SEED, "--jobs", "2", "--export", EXPORT]).returncode

    @classmethod
    def tearDownClass(cls):
        print(", ".join(f"{count} {name}" for name, count in cls.totals.items()))
        if cls.status:
            raise AssertionError("a fault run failed; see above")

    def judge(self, history, log, is_correct):
        status, report = porcupine(history)
        self.assertEqual((status, report.pop("verdict", None)), (0, "Ok") if is_correct else (1, "Illegal"))
        lost, wrong = Checker(history, log).check()
        self.assertEqual(not lost and not wrong, is_correct, f"our checker disagrees: {(lost + wrong)[:5]}")
        return report

    def check(self, fault):
        files = sorted(EXPORT.glob(f"{fault}.*.history.jsonl"))
        self.assertTrue(files, f"{EXPORT} has no history of {fault}")
        for file in files:
            history, log = read(file), read(file.with_name(file.name.replace(".history.", ".log.")))
            self.totals.update(histories=1, **self.judge(history, log, is_correct=True))
            for defect in falsify.DEFECTS:
                with self.subTest(file.name, defect=defect.__name__):
                    self.judge(*defect(history, log, random.Random(file.name)), is_correct=False)
                    self.totals.update(rejected_falsifications=1)
            with self.subTest(file.name, defect="none, but the same edits as for two winners"):
                self.judge(*falsify.with_rival(history, log, random.Random(file.name), True), is_correct=True)


for line in subprocess.check_output([*RUN, "--list"], text=True).splitlines():
    name = line.split()[0]
    setattr(Histories, f"test_{name.replace('-', '_')}", lambda self, name=name: self.check(name))
