"""`logship status` reports the problems of every site at every site, or says that it cannot learn them."""
import shutil
import unittest

from advice import advised, status, until_well
from cluster import config_map, eventually
from machines import Machine, Machines
from site_machines import CONFIG_MAPS, add_site, create_leading_site


class Sites(unittest.TestCase):
    def await_problem(self, machine: Machine, pattern: str) -> None:
        eventually(lambda: self.assertRegex(status(machine).stdout, f"(?m)^- .*{pattern}") or True, every=0.2)

    def test_each_site_reports_the_other(self) -> None:
        machines = Machines()
        self.addCleanup(machines.close)
        a, b = machines.add("a"), machines.add("b")
        create_leading_site([a])
        a.admin("backup", "--to", machines.dir / "single")
        add_site(a, [b], "west", "--leading-site", "east")
        location, passphrase = machines.dir / "backups", machines.dir / "passphrase"
        location.mkdir()
        passphrase.write_text("a long enough passphrase")
        a.admin("backup", "schedule", "--to", location, "--passphrase-file", passphrase, "--log-interval", "100ms")
        eventually(lambda: "The last verified backup is" in until_well(b))

        location.rename(machines.dir / "unmounted")
        a.call("POST", CONFIG_MAPS, config_map("not-copied"))
        advised(b, "REPAIR_BACKUPS", f"master {a.address}:6443 of site east reports: m1: backups to")
        a.admin("backup", "unschedule")
        self.assertNotIn("Not checked", until_well(b))

        a.kill()
        self.await_problem(b, r"of site east has not answered for \w+.*, so its health is unknown")
        self.assertIn("Not checked", status(b).stdout)

        # The restore cannot know about the other site, which is down and is newer than the backup.
        b.admin("promote", "--yes")
        b.kill()
        shutil.rmtree(a.data)
        a.set_up("init", "--no-node", "--restore", machines.dir / "single")
        b.start("master")
        advised(b, "STOP_ONE_COPY", f"two leaders: master {a.address}:6443 of site east leads a restored copy")
        advised(a, "STOP_ONE_COPY", f"two leaders: {b.address}:6443")
        a.kill()
        eventually(lambda: "two leaders" not in str(b.get("/logship/status")["concerns"]))

    def test_a_follower_advises_a_promotion_instead_of_a_restore(self) -> None:
        machines = Machines()
        self.addCleanup(machines.close)
        a, lost, b = machines.add("a"), machines.add("lost"), machines.add("b")
        create_leading_site([a])
        lost.set_up("join", a.token("--master"), "--no-node")
        add_site(a, [b], "west")
        lost.kill()
        eventually(lambda: self.assertRegex("\n".join(b.get("/logship/status")["concerns"]),
                                            "reports: there is no leader.*do not restore") or True)
