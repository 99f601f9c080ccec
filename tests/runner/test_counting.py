"""The counts at the end of a run are true."""
import pathlib
import subprocess
import sys
import tempfile
import textwrap
import unittest

import report
from counting import count
from job import TOP, Counts, Job, Result

CMOCKA = """[==========] tests: Running 3 test(s).
[ RUN      ] good
[       OK ] good
[ RUN      ] needs_root
skipped: only root may mount
[  SKIPPED ] needs_root
[ RUN      ] bad
[  ERROR   ] --- 1 != 2
[  FAILED  ] bad
[==========] tests: 3 test(s) run.
[  PASSED  ] 1 test(s).
[  SKIPPED ] tests: 1 test(s), listed below:
[  SKIPPED ] needs_root
[  FAILED  ] tests: 1 test(s), listed below:
[  FAILED  ] bad
"""


class Output(unittest.TestCase):
    def test_each_case_of_cmocka_counts_once(self):
        self.assertEqual(count(CMOCKA, "exit status 1"), Counts(1, ["bad"], {"needs_root": "only root may mount"}))

    def test_a_leak_after_the_last_case_is_a_failure(self):
        self.assertEqual(count("[       OK ] good\n", "exit status 23"), Counts(1, ["exit status 23"]))

    def test_any_other_program_is_one_test(self):
        self.assertEqual(count("fine\n", None), Counts(passed=1))
        self.assertEqual(count("", "exit status 1"), Counts(failed=["exit status 1"]))

    def test_the_totals_of_node(self):
        counts = count("# tests 9\n# pass 6\n# fail 1\n# cancelled 1\n# skipped 1\n# todo 0\n", "exit status 1")
        self.assertEqual((counts.passed, len(counts.failed), len(counts.skipped)), (6, 2, 1))

    def test_only_listed_skips_are_allowed_in_ci(self):
        result = Result(Job("e2e/test_a", ()), Counts(1, [], {"A.test_listed": "why", "A.test_other": "why"}))
        counts = report.with_skips_failed(result, ["e2e/test_a:*listed", "e2e/test_b:*"]).counts
        self.assertEqual((counts.passed, list(counts.skipped)), (1, ["A.test_listed"]))
        self.assertRegex("".join(counts.failed), "^A.test_other was skipped")

    def test_the_summary_ends_with_the_sums(self):
        results = [Result(Job(name, ()), Counts(2, ["bad"], {"x": "why"}), seconds=1) for name in "abc"]
        self.assertEqual(report.summary(results, 7).splitlines()[-1], "6 passed, 3 failed, 3 skipped in 7 s")

    def test_the_summary_repeats_why_a_test_failed(self):
        output = ('Traceback (most recent call last):\n  File "/e2e/test_join.py", line 7, in test_bad\n'
                  '  File "/e2e/cluster.py", line 9, in eventually\nAssertionError: 1 != 2\n'
                  'logship backup fetch: no manifest\n[  FAILED  ] bad\n')
        results = [Result(Job("a", ()), Counts(failed=["bad"]), seconds=1, output=output),
                   Result(Job("b", ()), Counts(1), seconds=1, output="OSError: intended\n")]
        self.assertEqual(report.summary(results, 7).splitlines()[:-1],
                         ["FAILED a: bad", "    at test_join.py:7", "    AssertionError: 1 != 2",
                          "    logship backup fetch: no manifest"])

    def test_expected_errors_of_later_cases_do_not_hide_the_cause(self):
        passed = "[   RUN    ] good\nlogship upgrade: expected\n[    OK    ] good: 0.1 s\n" * 200
        failed = "[   RUN    ] bad\nlogship upgrade: the cause\n[  FAILED  ] bad\n"
        result = Result(Job("a", ()), Counts(failed=["bad"]), seconds=1, output=passed + failed + passed)
        self.assertEqual(report.verdicts(result), ["FAILED a: bad", "    logship upgrade: the cause"])
        self.assertIn("the cause", report.failure(result, "log"))
        crashed = Result(Job("a", ()), Counts(1, ["exit status 1"]), seconds=1, output=passed)
        self.assertIn("    logship upgrade: expected", report.verdicts(crashed))


class PythonTests(unittest.TestCase):
    def counts_of(self, source):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "sample").with_suffix(".py").write_text("import unittest\n" + textwrap.dedent(source))
            done = subprocess.run([sys.executable, TOP / "tests/runner/python_tests.py", folder, "sample"],
                                  capture_output=True, text=True)
        return count(done.stdout, f"exit status {done.returncode}" if done.returncode else None)

    def test_each_test_of_a_class_that_cannot_start_is_counted(self):
        counts = self.counts_of("""
            class Tests:
                def test_a(self): pass
                def test_b(self): pass
            class Broken(Tests, unittest.TestCase):
                @classmethod
                def setUpClass(cls): raise OSError()
            class Good(Tests, unittest.TestCase): pass
            class Skipped(Tests, unittest.TestCase):
                @classmethod
                def setUpClass(cls): raise unittest.SkipTest("no root")
            """)
        self.assertEqual(counts, Counts(2, ["Broken.test_a", "Broken.test_b"],
                                        {"Skipped.test_a": "no root", "Skipped.test_b": "no root"}))

    def test_failed_subtests_and_cleanups_are_failures(self):
        counts = self.counts_of("""
            class A(unittest.TestCase):
                @classmethod
                def tearDownClass(cls): raise OSError()
                def test_parts(self):
                    for n in range(3):
                        with self.subTest(n): self.assertEqual(n, 2)
            """)
        self.assertEqual(counts, Counts(0, ["A.test_parts", "A.tearDownClass"]))

    def test_a_file_without_tests_fails(self):
        self.assertEqual(self.counts_of(""), Counts(failed=["exit status 1"]))
