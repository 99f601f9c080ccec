"""The builds for the two versions of libraft form one quorum and open each other's data. OTHER_LOGSHIP names another
second build, by its absolute path."""
import os
import unittest

from cluster import LOGSHIP, Cluster
from packages import TOP
from writers import Writers

MASTERS = 1, 2, 3
OTHER = os.environ.get("OTHER_LOGSHIP", str(TOP / "build/logship-other"))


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
