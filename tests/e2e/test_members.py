"""Masters are added, removed and moved while clients write."""
import json
import unittest

from cluster import QUICK_ELECTIONS, Cluster, eventually
from writers import Writers


class Members(unittest.TestCase):
    def start(self, masters, *options):
        """Removing the leader needs QUICK_ELECTIONS: it resigns, and the others wait for their election timeout."""
        self.cluster = Cluster("--nodes", "0", "--sim-nodes", "2", "--runtime", "sim",
                               "--keyframe-entries", "100", *options, masters=masters)
        self.addCleanup(self.cluster.close)
        self.writers = Writers(self.cluster, 4)
        self.addCleanup(self.writers.stop)
        self.writers.wait_for_writes()

    def change(self, *args, **kwargs):
        done = self.cluster.logship("master", args[0], "--dir", self.cluster.dir, *args[1:], **kwargs)
        self.writers.wait_for_writes()
        return done

    def members(self, master=1):
        return {m["name"]: m for m in self.cluster.get("/logship/masters", master=master)["members"]}

    def voters(self, master=1):
        return sorted(name for name, m in self.members(master).items() if m["votes"])

    def test_one_master_becomes_three_and_one_again(self):
        self.start(1, *QUICK_ELECTIONS)
        self.assertIn("m2 has caught up and votes", self.change("add").stdout)
        self.assertIn("m3 has caught up and votes", self.change("add").stdout)
        self.cluster.masters = 3
        self.assertEqual(self.voters(), ["m1", "m2", "m3"])
        eventually(lambda: self.voters(3) == ["m1", "m2", "m3"])
        eventually(lambda: self.cluster.logship("master", "list", "--dir", self.cluster.dir).stdout.count("follower")
                   == 2)

        # Any one of them may fail now, the first one too.
        self.cluster.kill("m1")
        self.writers.wait_for_writes()
        self.cluster.up()
        eventually(lambda: self.members(2)["m1"]["up"])

        # All start again, the first one with the list of before.
        self.cluster.kill(["m1", "m2", "m3"])
        self.cluster.up()
        self.writers.wait_for_writes()

        for name in ("m1", "m2"):
            self.assertIn("not a master of this cluster any more", self.change("remove", name).stdout)
            self.assertFalse((self.cluster.dir / "pids").read_text().startswith(name + " "))
        self.assertEqual(self.voters(3), ["m3"])
        self.writers.stop().check(self, 3)
        self.cluster.logship("verify", "--dir", self.cluster.dir / "m3")

    def test_removed_master_that_still_runs_ends(self):
        self.start(3, *QUICK_ELECTIONS)
        leader = self.cluster.leader()
        other = next(m for m in ("m1", "m2", "m3") if m != leader)
        remove = f"/logship/masters?remove={other}"
        eventually(lambda: self.cluster.call("POST", remove, master=int(leader[1]))[0] == 200)
        eventually(lambda: not self.cluster.running(other))
        self.assertIn("was removed from the cluster", self.cluster.process_log(other))
        # The leader can be removed, too: another one leads first.
        self.change("add")
        self.change("remove", leader)
        self.writers.stop()

    def test_master_that_was_down_at_the_first_change_comes_back(self):
        self.start(3)
        self.cluster.kill("m1")
        self.assertIn("m3", self.change("list").stdout)
        self.assertEqual(len(json.loads(self.change("list", "-o", "json").stdout)["members"]), 3)
        self.change("add")
        self.writers.stop()
        self.cluster.masters = 4
        self.cluster.up()
        eventually(lambda: self.voters(1) == ["m1", "m2", "m3", "m4"])
        self.writers.check(self, 1)

    def test_cluster_whose_masters_have_changed_is_restored(self):
        self.start(1, *QUICK_ELECTIONS)
        self.change("add")
        self.change("add")
        self.cluster.masters = 3
        self.change("remove", "m1")
        self.change("add")  # m4, in the place of the first one
        self.writers.stop()
        backup = self.cluster.dir / "backup"
        self.cluster.logship("backup", "--dir", self.cluster.dir, "--to", backup)
        self.cluster.kill(["m2", "m3", "m4"])
        self.cluster.logship("restore", "--from", backup, "--dir", self.cluster.dir)
        self.cluster.up()
        eventually(lambda: len(self.voters()) == 3)
        self.assertFalse({"m1", "m2", "m3", "m4"} & set(self.voters()))
        self.writers.check(self, 2)

    def test_mistakes_are_explained(self):
        self.start(1)
        for args, why in ((("remove", "m1"), "the only voting master"),
                          (("remove", "m7"), "there is no master m7"),
                          (("move", "m1", "nowhere"), "it must be HOST:PORT")):
            done = self.cluster.logship("master", args[0], "--dir", self.cluster.dir, *args[1:], check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(why, done.stderr)
        self.writers.stop()


if __name__ == "__main__":
    unittest.main()
