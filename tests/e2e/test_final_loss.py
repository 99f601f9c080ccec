"""A log entry of which no copy is left costs its own changes and nothing else, and an operator can accept that."""
import json
import pathlib
import signal
import tempfile
import time
import unittest

from advice import advised, until_well
from cluster import config_map, eventually
from damage import checkpoint, flip_text, segments
from machines import Machines
from site_machines import add_site, await_equal_digests, create_leading_site
from test_repair import NAMES, RepairTest, text_of
from test_replay import audit_keys
from workload import CONFIG_MAPS, MERGE

OTHERS = "/api/v1/namespaces/other/configmaps"


class Loss(RepairTest):
    def change(self, path, value):
        status, changed = self.cluster.call_with_retry("PATCH", path, {"data": {"v": text_of(value)}}, headers=MERGE)
        self.assertEqual(status, 200, changed)
        return int(changed["metadata"]["resourceVersion"])

    def write_history(self):
        """The change of default/victim is the one to lose. Its padding makes its versions deltas."""
        c = self.cluster
        c.create_namespace("other")
        c.create(config_map("bystander", v=text_of("bystander-1")), "other")
        c.create(config_map("victim", v=text_of("victim-1"), padding=" ".join(map(str, range(500)))))
        self.before = self.fill(3)
        self.lost = self.change(f"{CONFIG_MAPS}/victim", "LOST")
        self.after = self.change(f"{OTHERS}/bystander", "bystander-2")
        self.change(f"{OTHERS}/bystander", "bystander-3")
        self.fill(3, "later")
        c.wait_for_agreement()

    def damage(self):
        for name in self.names:
            flip_text(self.cluster.dir / name, "LOST")

    def damage_running_masters(self):
        """They are paused, because one could otherwise repair its copy from another that is still intact."""
        # LMDB keeps the page that it last wrote in memory, and may write it again, so the entry must not be on it.
        self.fill(30, "beyond")
        checkpoint(self.cluster)
        self.cluster.kill(NAMES, signal.SIGSTOP, settle=False)
        try:
            self.damage()
        finally:
            self.cluster.kill(NAMES, signal.SIGCONT, settle=False)
        for k in 1, 2, 3:
            eventually(lambda k=k: self.log(k))

    def read(self, path, master):
        """Returns the status, the warnings and the body."""
        connection = self.cluster.connect(master)
        self.addCleanup(connection.close)
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.getheader("Warning", ""), response.read().decode()

    def watch(self, path, master):
        lines = self.read(f"{path}?watch=1&resourceVersion={self.before}&timeoutSeconds=1", master)[2].splitlines()
        return [json.loads(line)["object"] for line in lines]

    def check_questions(self, master):
        exact = f"?resourceVersion={self.after}&resourceVersionMatch=Exact"
        for path in f"/logship/at/{self.after}{OTHERS}/bystander", OTHERS + exact:
            status, warning, body = self.read(path, master)
            self.assertEqual((status, warning), (200, ""), body)
            self.assertIn(text_of("bystander-2"), body)
        for path in (f"/logship/at/{self.after}{CONFIG_MAPS}/victim", f"/logship/at/{self.lost}{CONFIG_MAPS}",
                     CONFIG_MAPS + exact):
            status, warning, body = self.read(path, master)
            self.assertEqual(status, 200, body)
            self.assertRegex(warning, f"no copy is left of revision {self.lost} .* configmaps default/victim")
        self.assertEqual([seen["data"]["v"] for seen in self.watch(OTHERS, master)][:2],
                         [text_of("bystander-2"), text_of("bystander-3")])
        self.assertEqual(self.watch(CONFIG_MAPS, master)[-1]["code"], 410)

    def check_erasure(self, path, *old_values):
        self.admin("past", "erase", "-n", path.split("/")[-3], "configmaps/" + path.split("/")[-1])
        for value in old_values:
            eventually(lambda value=value: self.holders(value), equals=[])

    def check_restores(self):
        """Each source has the history on both sides of the loss. Only a state that is unknown is refused."""
        def restore(source, *options, check=True):
            into = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
            done = self.cluster.logship("restore", "--from", source, *options, "--dir", into, check=check)
            return done.stderr + (self.cluster.logship("log", "--dir", into, "--kind", "cm", check=False).stdout)

        self.admin("backup", "--to", self.folder / "single")
        self.assertIn("known loss: ", self.cluster.logship("verify", "--dir", self.folder / "single").stdout)
        scheduled = self.folder / "backups", "--passphrase-file", self.folder / "passphrase"
        for source in [self.folder / "single"], scheduled:
            self.assertRegex(restore(*source), r"(?s)default/item-1\b.*default/later-1\b")
        self.assertRegex(restore(*scheduled, "--at", self.before), r"default/item-2\b(?!(?s:.*)later)")
        self.assertIn("choose another --at", restore(*scheduled, "--at", self.after, check=False))

    def check_exports(self):
        key, _ = audit_keys(self.folder)
        export = "verify", "--dir", self.cluster.dir / "m1", "--sign", key, "--export"
        self.assertIn("export the revisions before and after", self.cluster.logship(*export, check=False).stderr)
        self.assertIn("item-1", self.cluster.logship(*export, "--until", self.before).stdout)
        self.assertIn("later-1", self.cluster.logship(*export, "--since", self.after).stdout)

    def keep_past(self, policy):
        settings = self.folder / "settings"
        settings.write_text(f"keep-past: {policy}\n")
        self.admin("settings", "apply", "-f", settings, "--yes")

    def await_retention(self, seconds=2):
        """Every master drops the loss, and keeps the changes of people from both sides of it."""
        self.keep_past(f"{seconds}s,people=1h")
        eventually(lambda: [self.metric("logship_lost_entries", k) for k in (1, 2, 3)], equals=[0, 0, 0])
        until_well(self.cluster)
        for k in 1, 2, 3:
            self.assertRegex(self.log(k), r"(?s)default/item-1\b.*default/later-1\b")
        self.check_files()

    def test_everything_works_across_a_loss_that_a_start_finds(self):
        c = self.start()
        self.write_history()
        self.crash()
        self.damage()
        c.up()
        problem = advised(c, "ACCEPT_LOSS", "m1, m2, m3.*default/victim")
        for k in 1, 2, 3:
            self.check_questions(k)
        restored = self.admin("past", "restore", "-n", "other", "configmaps/bystander", "--at", self.after, "--yes")
        self.assertEqual(c.get(f"{OTHERS}/bystander")["data"]["v"], text_of("bystander-2"), restored)
        self.schedule_backups()
        self.await_backup_of(self.create("backed-up"))
        self.check_restores()
        self.check_erasure(f"{OTHERS}/bystander", "bystander-1", "bystander-3")
        self.assertEqual(c.logship("verify", "--dir", c.dir, check=False).returncode, 1)

        refused = c.logship("repair", "accept-loss", "lost-entries-1-2", "--yes", "--dir", c.dir, check=False)
        self.assertIn("no master reports a loss with the ID lost-entries-1-2", refused.stderr)
        self.admin(*problem.command("logship repair")[1:], "--yes")
        until_well(c)
        self.assertRegex(self.admin("log", "--kind", "secrets").stdout, f"admin.*logship-accepted-{problem.subject}")
        self.crash()
        c.up()
        until_well(c)
        self.assertEqual((self.metric("logship_damaged_files"), self.metric("logship_lost_entries")), (0, 1))
        self.assertIn("known loss: a lost change is of configmaps default/victim",
                      c.logship("verify", "--dir", c.dir).stdout)
        self.assertRegex(self.read(f"/logship/at/{self.after}{CONFIG_MAPS}", 1)[1], "no copy is left")
        self.check_exports()
        self.await_retention()

    def test_everything_works_across_a_loss_that_running_masters_find(self):
        """Only memory has the lost version, and each master saves it at another revision."""
        c = self.start()
        self.write_history()
        self.damage_running_masters()
        advised(c, "ACCEPT_LOSS", "m1, m2, m3.*default/victim")
        for name in NAMES:
            eventually(lambda name=name: max(int(file.stem) for file in (c.dir / name / "keyframes").glob("*.mdb"))
                       >= self.after)
        self.check_erasure(f"{CONFIG_MAPS}/victim", "victim-1")
        self.change(f"{CONFIG_MAPS}/victim", "victim-3")
        self.check_erasure(f"{CONFIG_MAPS}/victim", "LOST")
        self.crash()
        c.up()
        self.assertEqual(c.get(f"{CONFIG_MAPS}/victim")["data"]["v"], text_of("victim-3"))
        self.check_questions(1)
        self.await_retention()

    def test_a_master_whose_snapshot_is_later_copies_the_base(self):
        c = self.start()
        self.write_history()
        self.damage_running_masters()
        late = next(name for name in NAMES if name != c.leader())
        advised(c, "ACCEPT_LOSS", "m1, m2, m3")
        for name in NAMES:
            eventually(lambda name=name: list((c.dir / name / "keyframes").glob("*.mdb")))
        saved = time.monotonic()
        c.kill(late)  # After a restart, it no longer checks whether its snapshot has been written.
        c.up()
        advised(c, "ACCEPT_LOSS", "m1, m2, m3")
        for keyframe in (c.dir / late / "keyframes").glob("*.mdb"):
            keyframe.unlink()
        # The first drop must end before the master's next snapshot, which follows the new setting.
        time.sleep(max(0, saved + 15 - time.monotonic()))
        self.await_retention(15)
        self.assertIn("repaired keyframes/", c.process_log(late))

    def test_history_that_is_missing_everywhere_can_be_accepted(self):
        c = self.start("--keyframe-entries", "20", masters=1)
        self.fill(30)
        self.erase("item-0")
        self.fill(50, "later")
        self.crash()
        segments(c.dir / "m1")[0].unlink()
        c.up()
        problem = advised(c, "ACCEPT_LOSS", "no record that it was dropped")
        self.assertEqual(c.logship("verify", "--dir", c.dir, check=False).returncode, 1)
        self.admin(*problem.command("logship repair")[1:], "--yes")
        until_well(c)
        self.assertRegex(c.logship("verify", "--dir", c.dir).stdout, "known loss: the (history|snapshot) before")

    def test_a_standby_site_is_added_after_a_loss(self):
        machines = Machines()
        self.addCleanup(machines.close)
        a, b = machines.add("a"), machines.add("b")
        create_leading_site([a])
        for name in "first", "victim", "last":
            self.assertEqual(a.call("POST", CONFIG_MAPS, config_map(name, v=text_of(name)))[0], 201)
        a.kill("master")
        flip_text(next(a.data.rglob("log")).parent, text_of("victim"))
        a.start("master")
        eventually(lambda: a.call("POST", CONFIG_MAPS, config_map("afterwards"))[0], equals=201)
        add_site(a, [b], "west")
        await_equal_digests([a, b])


if __name__ == "__main__":
    unittest.main()
