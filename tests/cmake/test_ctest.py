"""ctest knows the same unit tests as scripts/test, and runs them."""
import json
import pathlib
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "runner"))
import catalog  # noqa: E402
from job import TOP  # noqa: E402


def ctest(*options):
    return subprocess.run(["ctest", "--preset", "default", *options], cwd=TOP, stdout=subprocess.PIPE, text=True)


class CTest(unittest.TestCase):
    def test_it_lists_every_unit_test(self):
        listed = [test["name"] for test in json.loads(ctest("--show-only=json-v1").stdout)["tests"]]
        self.assertCountEqual(listed, [job.name for job in catalog.c_unit_jobs("release")
                                       if job.name.startswith("unit/")])

    def test_it_runs_a_topic_and_a_test_that_reads_a_file_of_the_checkout(self):
        done = ctest("--tests-regex", "^unit/(base/map|kube/cel_table)$", "--verbose")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("[  PASSED  ]", done.stdout)
        self.assertIn("100% tests passed out of 2", done.stdout)
