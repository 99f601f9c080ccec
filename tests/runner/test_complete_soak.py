"""The complete soak covers everything, continues where it ended, and admits what it has not reached."""
import pathlib
import tempfile
import unittest

import catalog
import complete_soak
from complete_soak import Record
from job import Counts, Job, Result

JOBS = catalog.all_jobs()
PARTS = complete_soak.plan(JOBS, "1")


class Plan(unittest.TestCase):
    def test_it_has_every_fuzzer_profile_and_folder(self):
        self.assertEqual({job.name for job in PARTS["fuzz"]}, {job.name for job in JOBS if job.name[:5] == "fuzz/"})
        self.assertEqual({job.command[3] for job in PARTS["fuzz"]}, {"120"})
        self.assertEqual({job.command[2] for job in PARTS["sim"]}, set(catalog.sim_profiles()))
        self.assertEqual({job.name for job in PARTS["tidy"]}, {job.name for job in JOBS if job.name[:5] == "tidy/"})
        self.assertEqual({job.command[1] for job in PARTS["tidy"]}, {"--deep"})
        names = [job.name for jobs in PARTS.values() for job in jobs]
        self.assertEqual(len(names), len(set(names)))

    def test_the_seed_of_the_record_decides_all_others(self):
        self.assertEqual(complete_soak.plan(JOBS, "1"), PARTS)
        self.assertFalse(set(complete_soak.plan(JOBS, "2")["sim"]) & set(PARTS["sim"]))


class Resuming(unittest.TestCase):
    def test_a_later_run_has_all_jobs_that_have_not_passed(self):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "record")
        good, bad, skipped, unbuilt, late = jobs = [Job(name, ()) for name in "abcde"]
        first, parts = Record.read(file), {"part": jobs}
        first.add(Result(good, Counts(1), seconds=1))
        first.add(Result(bad, Counts(1, ["case"]), seconds=1))
        first.add(Result(skipped, Counts(skipped={"case": "why"}), seconds=1))
        first.add(Result(unbuilt, Counts(failed=["not run"])))
        second = Record.read(file)
        self.assertEqual((second.seed, second.remaining(parts, ["part"])), (first.seed, [bad, skipped, unbuilt, late]))
        self.assertRegex("\n".join(second.report(parts)),
                         "(?s)1 passed, 1 failed, 1 skipped, 2 not reached.*not reached: d e\n.*not complete: 4 jobs")
        for job in jobs[1:]:
            second.add(Result(job, Counts(1), seconds=1))
        self.assertRegex("\n".join(Record.read(file).report(parts)), "only after a failure: b\nThe soak is complete")
