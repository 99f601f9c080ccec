"""A missing need skips a system test and says how to supply it, and no script stays outside the catalog."""
import os
import subprocess
import sys
import unittest
from unittest import mock

import catalog
import names
import report
import system_needs
import uncataloged
from counting import count
from job import TOP, Job, Result, read_table
from system_needs import Need

JOBS = list(catalog.system_jobs())


class Tables(unittest.TestCase):
    def test_every_suite_has_a_row_and_every_need_a_source(self):
        self.assertEqual({job.name.split("/")[1] for job in JOBS}, set(system_needs.suites()))
        used = {need for suite in system_needs.suites() for needs in system_needs.needs_by_class(suite).values()
                for need in needs}
        self.assertEqual(used, {Need(*row) for row in read_table("tests/system/needs.tsv")})
        self.assertLessEqual({need.supplier for need in used}, set(system_needs.ADVICE))

    def test_rows_name_classes_that_exist(self):
        for suite in system_needs.suites():
            for name in filter(None, system_needs.needs_by_class(suite)):
                self.assertIn(f"\nclass {name}(", (TOP / f"tests/system/test_{suite}.py").read_text())

    def test_a_class_of_a_suite_has_a_name(self):
        job, = names.find("system/s3:Load", JOBS)
        self.assertEqual(job.command[-1], "test_s3.Load")


class Missing(unittest.TestCase):
    def test_only_unmet_needs_are_named(self):
        needs = [Need("sh", "debian", "dash"), Need("no-such-program", "debian", "its-package"),
                 Need("$THERE", "user", "set it"), Need("$WRONG", "user", "set it"), Need("$UNSET", "user", "set it")]
        with mock.patch.dict(os.environ, THERE="tests", WRONG="/nonexistent", UNSET=""):
            self.assertEqual(system_needs.what_is_missing(needs).split("; "), [
                "no-such-program is not on PATH (install Debian's package its-package, or put the program on PATH)",
                "the variable WRONG names the missing file /nonexistent (set it)",
                "the variable UNSET is not set (set it)"])

    def test_each_case_is_skipped_and_fails_in_ci(self):
        job, = names.find("system/kube_prometheus", JOBS)
        output = subprocess.check_output(["env", "KUBE_PROMETHEUS_CHART=", *job.command], cwd=TOP, text=True)
        counts = count(output, None)
        self.assertEqual((counts.passed, counts.failed, len(counts.skipped)), (0, [], 1))
        self.assertIn("the variable KUBE_PROMETHEUS_CHART is not set (set it to", *counts.skipped.values())
        allowed = [row[0] for row in read_table("tests/skips.tsv")]
        self.assertEqual(len(report.with_skips_failed(Result(job, counts), allowed).counts.failed), 1)

    def test_every_suite_can_be_imported(self):
        """The suites do not run in CI, so this notices when a helper that they import is renamed."""
        modules = ", ".join(file.stem for file in (TOP / "tests/system").glob("test_*.py"))
        subprocess.run(["env", "-u", "KUBERNETES_CONFORMANCE", f"PYTHONPATH={TOP}/tests/e2e", sys.executable, "-c",
                        f"import {modules}"], cwd=TOP / "tests/system", check=True)


class Uncataloged(unittest.TestCase):
    def test_scripts_and_test_files_need_a_job_or_a_row(self):
        jobs = [Job("a", ("tests/a/run", "--all")), Job("b", (*catalog.PYTHON_TESTS, "tests/b", "test_b"))]
        files = {"tests/a/run", "tests/b/test_b.py", "tests/b/test_new.py", "tests/new/run", "tests/tool"}
        found = uncataloged.violations(files, jobs, {"tests/tool", "tests/gone"})
        self.assertEqual([line.partition(": ")[0] for line in found],
                         ["tests/b/test_new.py", "tests/new/run", "tests/tools.tsv"])

    def test_what_counts_as_runnable(self):
        paths = "tests/e2e/run", "tests/e2e/test_log.py", "tests/e2e/cluster.py", "tests/README.md"
        self.assertEqual([uncataloged.is_runnable(path) for path in paths], [True, True, False, False])
