#!/usr/bin/env python3
"""Tests that two builds, such as those for two versions of libraft, form one quorum and open each other's data:
tests/platforms/mixed_quorum OTHER_LOGSHIP. The first build is build/logship. Both must run on this machine, for example
with the other system's libraries in LD_LIBRARY_PATH."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "e2e"))
from cluster import LOGSHIP, Cluster  # noqa: E402
from writers import Writers  # noqa: E402

MASTERS = 1, 2, 3


class MixedQuorum(unittest.TestCase):
    def start(self, master, program):
        self.cluster.program = self.programs[master] = program
        self.cluster.up()

    def test_each_build_leads_the_other_and_opens_its_directory(self):
        c = self.cluster = Cluster("--nodes", "0", "--sim-nodes", "2", "--runtime", "sim", "--keyframe-entries", "100")
        self.addCleanup(c.close)
        self.programs = dict.fromkeys(MASTERS, LOGSHIP)
        writers = Writers(c)
        self.addCleanup(writers.stop)
        # The leader is killed under load and returns as the other build, so each build opens the other's directory.
        # The cluster's leader has followers of the other build whenever the builds are mixed.
        opened, led = set(), set()
        while len(opened) < 2 or len(led) < 2:
            leader = int(c.leader()[1:])
            before = self.programs[leader]
            c.kill(f"m{leader}")
            writers.wait_for_writes(400)
            self.start(leader, OTHER if before == LOGSHIP else LOGSHIP)
            opened.add(before)
            # A follower of the other build misses several keyframes, and has to catch up from this leader.
            leader = int(c.leader()[1:])
            for follower in [m for m in MASTERS if self.programs[m] != self.programs[leader]]:
                c.kill(f"m{follower}")
                writers.wait_for_writes(400)
                self.start(follower, self.programs[follower])
                led.add(self.programs[leader])
            print(f"m{leader} leads;", *(f"m{m}: {program}" for m, program in self.programs.items()))
        writers.stop()
        for master in MASTERS:
            writers.check(self, master)
        c.wait_for_agreement()
        for c.program in LOGSHIP, OTHER:
            c.logship("verify", "--dir", c.dir)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    OTHER = str(pathlib.Path(sys.argv.pop()).resolve())
    unittest.main()
