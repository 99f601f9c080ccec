"""The location of scheduled backups over time: shared history, files that disappear, and a promoted site's backups."""
import json
import os
import pathlib
import shutil
import unittest

from advice import advised, run, until_well
from cluster import config_map, eventually
from machines import Machine, Machines
from site_machines import CONFIG_MAPS, add_site, await_equal_digests, create_leading_site


def backups(machine: Machine, state: str = "Verified") -> list[str]:
    listed = json.loads(machine.admin("backup", "list", "-o", "json").stdout)["backups"]
    return [backup["name"] for backup in listed if backup["state"] == state]


class Location(unittest.TestCase):
    def setUp(self) -> None:
        machines = Machines()
        self.addCleanup(machines.close)
        self.east, self.west = machines.add("a"), machines.add("b")
        self.location, passphrase = machines.dir / "backups", machines.dir / "passphrase"
        self.location.mkdir()
        passphrase.write_text("a long enough passphrase")
        self.source = self.location, "--passphrase-file", passphrase
        create_leading_site([self.east])
        self.write_history("first", 1200_000)
        self.east.admin("backup", "schedule", "--to", *self.source, "--log-interval", "100ms",
                        "--schedule", "@every 24h")

    def write_history(self, name: str, size: int) -> None:
        for n in range(2):
            body = config_map(f"{name}-{n}", k=os.urandom(size // 4).hex())
            self.assertEqual(self.east.call("POST", CONFIG_MAPS, body)[0], 201)

    def shared(self) -> set[tuple[pathlib.Path, int]]:
        return {(file, file.stat().st_mtime_ns) for file in (self.location / "history").iterdir()}

    def test_an_erasure_reaches_shared_history_and_losses_are_repaired(self) -> None:
        a, untouched = self.east, self.shared()
        self.write_history("leak", 200_000)
        a.admin("backup", "now")
        leaked, = self.shared() - untouched
        a.call("DELETE", f"{CONFIG_MAPS}/leak-0")
        run(a, ["logship", "past", "erase", "configmap/leak-0"])
        a.admin("backup", "now")
        self.assertIn(leaked, self.shared())
        *older, newest = backups(a)
        a.admin("backup", "delete", older[1])
        self.assertFalse(leaked[0].exists())
        self.assertLess(untouched, self.shared())

        # The cluster is idle from here on. The new backup repairs the oldest one too.
        untouched.pop()[0].unlink()
        problem = advised(a, "DELETE_BACKUP", f"{newest}.* is missing")
        replacement = eventually(lambda: [name for name in backups(a) if name > newest])[0]
        a.run("backup", "verify", "--from", *self.source, "--backup", older[0])
        problem.follow("logship backup delete")

        (self.location / replacement / "manifest").unlink()
        eventually(lambda: backups(a)[-1] > replacement)
        for folder in sorted(self.location.iterdir(), reverse=True):
            shutil.move(folder, a.scratch)
        eventually(lambda: backups(a))
        for name in backups(a, "Damaged"):
            a.admin("backup", "delete", name)
        until_well(a)
        a.run("backup", "verify", "--from", *self.source)

    def test_the_backups_of_a_promoted_site_stop_the_old_one(self) -> None:
        a, b, before = self.east, self.west, self.shared()
        add_site(a, [b], "west")
        eventually(lambda: a.get("/logship/sites")["view"]["masters"][1].get("key"))
        await_equal_digests([a, b])
        a.kill()
        b.admin("promote", "--yes")
        promoted = eventually(lambda: backups(b)[1])
        self.assertEqual({entry for entry in self.shared() if entry[0].stat().st_size > 100_000}, before)
        b.kill()

        # Without its view, the backup looks like one of an older version.
        view = self.location / promoted / "site"
        view.rename(a.scratch / "view")
        a.start("master")
        self.assertNotIn("backup delete", advised(a, "REPAIR_BACKUPS", "written by a promoted site").line)
        self.assertIn("keep it", a.admin("backup", "delete", promoted, check=False).stderr)

        (a.scratch / "view").rename(view)
        eventually(lambda: "site west" in a.call("POST", CONFIG_MAPS, config_map("late"))[1]["message"])
        eventually(lambda: "keep it" in a.admin("backup", "delete", promoted, check=False).stderr)
        b.start("master")
        await_equal_digests([a, b])
        eventually(lambda: promoted in backups(b))

    def test_the_backups_of_a_removed_site_do_not_stop_the_leading_one(self) -> None:
        a, b = self.east, self.west
        add_site(a, [b], "west")
        b.kill()
        a.admin("site", "remove", "west")
        a.kill()
        b.start("master")
        eventually(lambda: b.get(CONFIG_MAPS))
        b.admin("promote", "--yes")
        eventually(lambda: backups(b)[1])
        b.run("reset", "--yes", *b.dirs)
        a.start("master")
        advised(a, "REPAIR_BACKUPS", "written by site west")
        add_site(a, [b], "west")
        a.kill()  # A master reads the location as soon as it leads.
        a.start("master")
        advised(a, "REPAIR_BACKUPS", "written by site west")
        self.assertEqual(a.call("POST", CONFIG_MAPS, config_map("still-leading"))[0], 201)


if __name__ == "__main__":
    unittest.main()
