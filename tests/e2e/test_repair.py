"""Masters repair their log from other copies, and say what is lost if there is none. test_repair_trials.py and the
simulation have random damage."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

from advice import advised, until_well
from cluster import Cluster, config_map, eventually
from damage import checkpoint, content, cut_before_text, flip_text, history_files, records, segments
from machines import Machines
from site_machines import add_site, await_equal_digests, create_leading_site
from workload import CONFIG_MAPS, MERGE

NAMES = "m1", "m2", "m3"


def text_of(name):
    return f"text-of-{name}-end"


class RepairTest(unittest.TestCase):
    def start(self, *options, masters=3):
        # The folder is removed last, because the masters may be writing backups into it.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="logship-e2e-")))
        self.cluster = Cluster("--nodes", "0", "--runtime", "sim", "--election-ms", "2000", *options, masters=masters)
        self.addCleanup(self.cluster.close)
        self.names = NAMES[:masters]
        return self.cluster

    def create(self, *names):
        """Returns the revision of the last one."""
        for name in names:
            status, made = self.cluster.call_with_retry("POST", CONFIG_MAPS, config_map(name, v=text_of(name)))
            self.assertEqual(status, 201, made)
        return int(made["metadata"]["resourceVersion"])

    def fill(self, count, prefix="item"):
        return self.create(*(f"{prefix}-{k}" for k in range(count)))

    def erase(self, name):
        """Each erasure also starts a new segment."""
        self.cluster.call_with_retry("PATCH", f"{CONFIG_MAPS}/{name}", {"data": {"v": "other"}}, headers=MERGE)
        self.admin("past", "erase", f"configmaps/{name}")

    def admin(self, *args):
        return self.cluster.logship(*args, "--kubeconfig", self.cluster.kubeconfig)

    def crash(self):
        self.cluster.wait_for_agreement()
        self.cluster.kill(self.names, settle=False)

    def flip(self, master, name):
        return flip_text(self.cluster.dir / master, text_of(name))

    def cut_before(self, master, name):
        cut_before_text(self.cluster.dir / master, text_of(name))

    def log(self, master=1):
        return self.cluster.get("/logship/log?output=text&kind=cm", master=master)

    def await_in_log(self, name, master=1):
        """A query that meets damage names the file instead."""
        eventually(lambda: re.search(rf"default/{name}\b", self.log(master)) and ".mdb" not in self.log(master))

    def metric(self, name, master=1):
        return float(re.findall(rf"(?m)^{name} (\S+)", self.cluster.get("/metrics", master=master))[0])

    def holders(self, name):
        return [file for file in history_files(self.cluster.dir) if text_of(name).encode() in content(file)]

    def check_files(self):
        eventually(lambda: self.cluster.logship("verify", "--dir", self.cluster.dir), every=0.5)

    def schedule_backups(self):
        (self.folder / "backups").mkdir()
        (self.folder / "passphrase").write_text("a passphrase that is long enough\n")
        self.admin("backup", "schedule", "--to", self.folder / "backups", "--passphrase-file",
                   self.folder / "passphrase", "--log-interval", "100ms", "--schedule", "@every 24h")

    def await_backup_of(self, revision):
        def reach():
            listed = json.loads(self.admin("backup", "list", "-o", "json").stdout)["backups"]
            return max(backup.get("untilRevision", 0) for backup in listed)
        eventually(lambda: reach() >= revision)

    def start_without_waiting(self):
        """`logship up` waits for a leader."""
        c = self.cluster
        waiting = subprocess.Popen([c.program, "up", "--dir", c.dir, "--detach", *c.options], stdout=subprocess.DEVNULL)
        self.addCleanup(waiting.wait)
        self.addCleanup(waiting.kill)
        return waiting


class Repair(RepairTest):
    def test_three_masters_with_different_bad_entries_start(self):
        c = self.start()
        self.fill(40)
        self.crash()
        for k, name in enumerate(NAMES):
            self.flip(name, f"item-{k + 1}0")
        shutil.copytree(c.dir, self.folder / "disks", ignore=shutil.ignore_patterns("ballast"))
        c.up()
        for k in 1, 2, 3:
            self.assertEqual(c.get(f"{CONFIG_MAPS}/item-{k}0", master=k)["data"]["v"], text_of(f"item-{k}0"))
            self.assertRegex(c.process_log(f"m{k}"), r"repaired log/\d+\.mdb with 1 entry from m\d")
            self.assertEqual(self.metric("logship_repaired_entries_total", k), 1)
        until_well(c)
        self.check_files()

        done = c.logship("restore", "--from", self.folder / "disks", "--dir", self.folder / "restored")
        self.assertNotIn("lost", done.stderr)
        restored = c.logship("log", "--dir", next((self.folder / "restored").glob("m*")), "--kind", "cm").stdout
        self.assertEqual(len(set(re.findall(r"default/item-\d+", restored))), 40)
        self.assertEqual(list(self.folder.glob("disks/*combined*")), [])

    def test_a_disk_that_needs_repairs_repeatedly(self):
        """A query meets each damage, while the master runs."""
        c = self.start()
        self.fill(5)
        checkpoint(c)
        for k in range(3):
            time.sleep(2.5 if k else 0)  # Repairs in closer succession count as one incident.
            self.flip("m1", f"item-{k}")
            self.await_in_log(f"item-{k}")
        self.assertEqual(advised(c, "REPLACE_DISK", "m1.*3 times").subject, str(c.dir.resolve() / "m1"))
        (c.dir / "m1" / "repairs").unlink()
        until_well(c)

    def test_the_damage_of_one_start_counts_once(self):
        """The end of m1's log counts as repaired only when m1 has caught up, seconds after the other repair."""
        c = self.start()
        self.fill(5)
        for k in range(2):
            self.create(f"middle-{k}", f"end-{k}")
            self.crash()
            self.flip("m1", f"middle-{k}")
            self.flip("m1", f"item-{k}")
            self.cut_before("m1", f"end-{k}")
            waiting = self.start_without_waiting()
            eventually(lambda k=k: c.process_log("m1").count("can be loaded now") > k, every=0.01)
            c.kill("m1", signal.SIGSTOP, settle=False)
            time.sleep(2.5)
            c.kill("m1", signal.SIGCONT, settle=False)
            waiting.wait()
            eventually(lambda: c.process_log("m1").rpartition("can be loaded now")[2].count("repaired the end"))
        until_well(c)

    def test_a_master_that_lost_its_end_does_not_help_to_elect_a_stale_one(self):
        c = self.start()
        self.fill(5)
        c.wait_for_agreement()
        c.kill("m3")
        self.create("acknowledged")
        c.kill(["m1", "m2"], settle=False)
        # Without the file `committed`, only the damage itself shows that the log may have been longer.
        self.cut_before("m2", "acknowledged")
        (c.dir / "m2" / "committed").unlink()
        shutil.move(c.dir / "m1" / "slots", self.folder)  # This keeps m1 from starting.
        waiting = self.start_without_waiting()
        c.talk_to(2)
        advised(c, "START_OTHERS", "m2.*lost the end of its log")
        self.assertFalse(c.status(3)["leader"])
        waiting.kill()
        shutil.move(self.folder / "slots", c.dir / "m1")
        c.up()
        eventually(lambda: c.get(f"{CONFIG_MAPS}/acknowledged", master=2))
        until_well(c)

    def test_missing_history_is_filled(self):
        """m1 ends up like a master that an earlier version has left with a gap."""
        c = self.start("--keyframe-entries", "20")
        self.fill(30)
        self.erase("item-0")
        self.fill(50, "later")
        self.crash()
        oldest = segments(c.dir / "m1")[0]
        oldest.unlink()
        # The message depends on whether a snapshot happens to precede the first entry that is left.
        self.assertRegex(c.logship("verify", "--dir", c.dir / "m1", check=False).stdout,
                         r"DAMAGED .*(no record that it was dropped|the snapshot before entry \d+ is missing)")
        c.up()
        self.await_in_log("item-1")
        self.assertIn("(created)", self.admin("past", "changes", "cm/item-1", "--context", "m1").stdout)
        until_well(c)
        self.check_files()
        self.assertEqual(self.holders("item-0"), [])

    def test_an_erasure_waits_until_missing_history_is_filled(self):
        """Only m3 has the old value, and it does not start."""
        c = self.start("--keyframe-entries", "20")
        self.create("secret", "roll")
        self.erase("roll")
        c.call_with_retry("PATCH", f"{CONFIG_MAPS}/secret", {"data": {"v": "second"}}, headers=MERGE)
        self.fill(50)
        self.crash()
        for name in "m1", "m2":
            segments(c.dir / name)[0].unlink()
        shutil.move(c.dir / "m3" / "slots", self.folder)
        waiting = self.start_without_waiting()
        eventually(lambda: all("no record that it was dropped" in str(c.status(k)["concerns"]) for k in (1, 2)))
        with self.assertRaisesRegex(AssertionError, "no record that it was dropped"):
            self.erase("secret")
        waiting.kill()
        shutil.move(self.folder / "slots", c.dir / "m3")
        c.up()
        until_well(c)
        self.erase("secret")
        eventually(lambda: self.holders("secret"), equals=[])

    def test_an_erasure_goes_on_after_damage(self):
        """The other masters have erased the base of m1's deltas before m1 asks for it."""
        c = self.start()
        body = config_map("large", v=text_of("large"), padding=os.urandom(4000).hex())
        self.assertEqual(c.call_with_retry("POST", CONFIG_MAPS, body)[0], 201)
        for k in range(3):
            self.create(f"roll-{k}")
            self.erase(f"roll-{k}")
            c.call_with_retry("PATCH", f"{CONFIG_MAPS}/large", {"data": {"n": str(k)}}, headers=MERGE)
        eventually(lambda: all(c.status(k)["scrub"]["rounds"] for k in (1, 2, 3)))
        flip_text(c.dir / "m1", body["data"]["padding"][:20])
        c.talk_to(2)
        self.erase("large")
        eventually(lambda: self.holders("large"), equals=[])
        until_well(c)
        self.check_files()

    def test_a_single_master_uses_its_backups(self):
        c = self.start(masters=1)
        self.fill(5)
        self.schedule_backups()
        self.erase("item-1")
        self.await_backup_of(self.create("recent", "last"))
        self.crash()
        # The backup was taken before the erasure.
        segments(c.dir / "m1")[0].unlink()
        self.cut_before("m1", "recent")
        c.up()
        self.assertLessEqual({"item-4", "recent", "last"}, {m["metadata"]["name"] for m in c.get(CONFIG_MAPS)["items"]})
        self.assertIn("from the backups", c.process_log("m1"))
        self.await_in_log("item-1")
        until_well(c)
        self.check_files()
        eventually(lambda: self.holders("item-1"), equals=[])


class Sites(unittest.TestCase):
    def test_two_sites_repair_each_other(self):
        machines = Machines()
        self.addCleanup(machines.close)
        a, b = machines.add("a1"), machines.add("b1")
        create_leading_site([a])
        add_site(a, [b], "west")
        for name in "first", "second", "last":
            self.assertEqual(a.call("POST", CONFIG_MAPS, config_map(name, v=text_of(name)))[0], 201)
        await_equal_digests([a, b])
        for machine, name in (a, "first"), (b, "second"):
            machine.kill("master")
            flip_text(next(machine.data.rglob("log")).parent, text_of(name))
        for machine in a, b:
            machine.start("master")
        for machine, name, other in (a, "first", b), (b, "second", a):
            eventually(lambda m=machine, n=name: m.get(f"{CONFIG_MAPS}/{n}")["data"]["v"], equals=text_of(name))
            self.assertIn(f"with 1 entry from {other.address}", machine.log("master"))
        eventually(lambda: a.call("POST", CONFIG_MAPS, config_map("afterwards"))[0], equals=201)
        await_equal_digests([a, b])
        until_well(a)


class Lost(RepairTest):
    def test_an_entry_that_is_lost_on_every_master(self):
        """No keyframe has its effect, so the masters must go on without the object."""
        c = self.start()
        self.fill(3)
        revision = self.create("victim")
        self.fill(3, "later")
        self.crash()
        for name in NAMES:
            self.flip(name, "victim")
        c.up()
        problem = advised(c, "CHECK_LOST", rf"revision {revision} \(log entry \d+\), .* configmaps default/victim")
        self.assertNotIn("later", problem.line)
        self.create("afterwards")
        c.wait_for_agreement()
        for k in 1, 2, 3:
            self.assertEqual(c.call("GET", f"{CONFIG_MAPS}/victim", master=k)[0], 404)
            self.assertIn("default/item-1", self.log(k))
            self.assertIn("default/later-1", self.log(k))
            eventually(lambda k=k: self.metric("logship_lost_entries", k), equals=1)
        self.assertIn("configmaps default/victim", c.logship("verify", "--dir", c.dir / "m1", check=False).stdout)
        self.admin("backup", "--to", self.folder / "backup")
        self.crash()
        c.up()
        advised(c, "CHECK_LOST", "default/victim")

    def test_the_revisions_of_a_lost_end_are_not_used_again(self):
        c = self.start()
        kept = self.fill(60)
        self.create("victim")
        seen = self.create("last")
        c.wait_until_idle()
        self.crash()
        for name in NAMES:
            for lost in "victim", "last":
                self.flip(name, lost)
        c.up()
        advised(c, "CHECK_LOST", f"changes that followed revision {kept} .*default/victim")
        self.assertGreater(self.create("afterwards"), seen + 1000)
        self.assertEqual(c.get(f"{CONFIG_MAPS}/item-59")["data"]["v"], text_of("item-59"))

    def test_a_large_loss_needs_an_operator(self):
        c = self.start()
        self.create("kept", "first")
        self.erase("first")
        self.fill(1100)
        self.create("last")
        self.erase("last")
        self.create("after-the-loss")
        self.crash()
        for name in NAMES:
            shutil.rmtree(c.dir / name / "keyframes")
            max(segments(c.dir / name), key=lambda file: len(records(file.read_bytes()))).unlink()
        waiting = self.start_without_waiting()
        problem = advised(c, "RESTORE_DIRECTORIES", advised(c, "RESTORE_REST", "no other master or backup").advice)
        waiting.kill()
        c.kill(NAMES, settle=False)
        done = c.logship(*problem.command("logship restore", DIRS=c.dir, DIR=self.folder / "restored")[1:])
        self.assertRegex(done.stderr, r"warning: the changes after revision \d+ are lost")
        restored = c.logship("log", "--dir", next((self.folder / "restored").glob("m*")), "--kind", "cm").stdout
        self.assertIn("default/kept", restored)


if __name__ == "__main__":
    unittest.main()
