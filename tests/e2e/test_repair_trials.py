"""Seeded trials on real files: bits are flipped, pages zeroed, and files cut or deleted on all three masters, so that
each entry keeps one good copy. No version may be lost, and nobody may have to act.

TRIALS=FIRST-LAST selects the seeds."""
import os
import pathlib
import random
import shutil
import tempfile
import unittest

import damage
from cluster import Cluster, config_map, eventually
from workload import CONFIG_MAPS, MERGE, Workload

NAMES = "m1", "m2", "m3"
ERASED = "a-value-that-was-erased"


class Trials(unittest.TestCase):
    def write(self, method, path, body=None):
        status, answer = self.cluster.call_with_retry(method, path, body, headers=MERGE if method == "PATCH" else None)
        self.assertLess(status, 300, answer)

    def erase_a_value(self, name):
        """Each erasure also starts a new segment."""
        self.write("POST", CONFIG_MAPS, config_map(name, v=ERASED))
        self.write("PATCH", f"{CONFIG_MAPS}/{name}", {"data": {"v": "harmless"}})
        self.cluster.logship("past", "erase", f"configmaps/{name}", "--kubeconfig", self.cluster.kubeconfig)

    def make_history(self):
        """The log gets compressed and uncompressed segments, deltas, erased entries and several keyframes."""
        c = self.cluster
        workload = Workload(c)
        for k in range(3):
            workload.steps(60)
            for _ in range(4):
                self.write("POST", CONFIG_MAPS, config_map("large", v=os.urandom(64).hex() * 6000))
                self.write("DELETE", f"{CONFIG_MAPS}/large")
            self.erase_a_value(f"old-{k}")
        eventually(lambda: all(c.status(k)["history"]["compressedFiles"] > 2 for k in (1, 2, 3)))
        for k in range(2):
            workload.steps(80)
            self.erase_a_value(f"new-{k}")
        workload.steps(130)
        self.revision = c.wait_until_idle()["revision"]
        self.history = self.read_history(1)
        self.assertIn("default/new-1", self.history)

    def read_history(self, master):
        return self.cluster.get(f"/logship/log?output=text&until={self.revision}", master=master)

    def setUp(self):
        self.cluster = Cluster("--nodes", "0", "--runtime", "sim", "--keyframe-entries", "100", "--election-ms", "2000")
        self.addCleanup(self.cluster.close)
        self.make_history()
        self.cluster.kill(NAMES, settle=False)
        self.saved = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="logship-e2e-")))
        self.masters = [self.cluster.dir / name for name in NAMES]
        for master in self.masters:
            shutil.copytree(master, self.saved / master.name, ignore=shutil.ignore_patterns("ballast"))

    def reset(self):
        self.cluster.kill([name for name in NAMES if self.cluster.running(name)], settle=False)
        for master in self.masters:
            shutil.rmtree(master)
            shutil.copytree(self.saved / master.name, master)
            (self.cluster.dir / "logs" / f"{master.name}.log").write_text("")

    def await_history(self):
        for master in 1, 2, 3:
            eventually(lambda k=master: self.read_history(k) == self.history, every=0.2)

    def is_scrubbed_and_well(self, master):
        status = self.cluster.status(master)
        problems = [line for line in status["concerns"] if "disk" not in line and "elect" not in line]
        assert status["serves"] and not problems and not status["scrub"]["damaged"], status["concerns"]
        return status["scrub"]["rounds"]

    def trial(self, seed):
        """For every fourth seed, the damage hits running masters, whose queries meet it before the scrub does."""
        c, while_running = self.cluster, seed % 4 == 0
        self.reset()
        if while_running:
            c.up()
            c.wait_for_agreement()
        self.plan = damage.plan(random.Random(seed), self.masters)
        for one in self.plan:
            one.apply()
        if while_running:
            self.write("POST", CONFIG_MAPS, config_map("meanwhile"))
            self.await_history()
            c.kill(NAMES, settle=False)
        c.logship("up", "--dir", c.dir, "--masters", 3, "--api-port", c.port, "--detach", *c.options)
        self.write("POST", CONFIG_MAPS, config_map("afterwards"))
        for master in 1, 2, 3:
            eventually(lambda k=master: self.is_scrubbed_and_well(k), every=0.3)
        self.await_history()
        self.assertLess(c.wait_for_agreement()["revision"], self.revision + 100, "revisions were skipped")
        eventually(lambda: c.logship("verify", "--dir", c.dir), seconds=10, every=0.5)
        for master in self.masters:
            self.assertFalse([file for file in damage.segments(master) if ERASED.encode() in file.read_bytes()])
            self.assertNotIn(ERASED.encode(), damage.wal_records(master)[0])

    def test_trials(self):
        first, last = map(int, os.environ.get("TRIALS", "1-4").split("-"))
        for seed in range(first, last + 1):
            with self.subTest(seed=seed):
                try:
                    self.trial(seed)
                    print(f"trial {seed} passed", flush=True)
                except Exception as error:
                    logs = ["\n".join(self.cluster.process_log(name).splitlines()[-15:]) for name in NAMES]
                    print(f"trial {seed} FAILED: {error}", *self.plan, *logs, sep="\n", flush=True)
                    raise


if __name__ == "__main__":
    unittest.main()
