"""Restores of clusters that have changed since the backup: another site leads, or the keys are new."""
import json
import pathlib
import shutil
import unittest

from cluster import config_map, eventually
from machines import Machine, Machines
from site_machines import CONFIG_MAPS, add_site, create_leading_site, names_at


def create(machine: Machine, name: str) -> int:
    status, made = machine.call("POST", CONFIG_MAPS, config_map(name))
    assert status == 201, made
    return int(made["metadata"]["resourceVersion"])


def wait_until_copied(machine: Machine, revision: int) -> None:
    eventually(lambda: any(backup.get("untilRevision", 0) >= revision for backup in
                           json.loads(machine.admin("backup", "list", "-o", "json").stdout)["backups"]))


class Restore(unittest.TestCase):
    def setUp(self) -> None:
        self.machines = Machines()
        self.addCleanup(self.machines.close)
        self.first, self.spare = self.machines.add("first"), self.machines.add("spare")
        self.location = self.machines.dir / "backups"
        self.location.mkdir()
        create_leading_site([self.first])

    def schedule(self, name: str) -> tuple[str, pathlib.Path]:
        """Schedules backups with a new passphrase, and returns the option that names it."""
        passphrase = self.machines.dir / name
        passphrase.write_text(f"the passphrase called {name}")
        option = "--passphrase-file", passphrase
        self.first.admin("backup", "schedule", "--to", self.location, *option, "--log-interval", "100ms")
        return option

    def test_another_site_leads(self) -> None:
        east, west, single = self.first, self.machines.add("west"), self.machines.dir / "single"
        passphrase = self.schedule("only")
        before_sites = create(east, "before-sites")
        add_site(east, [west], "west")
        east.admin("backup", "--to", single)
        east.admin("address", "add-name", "east.example")
        west.admin("switch")
        west.admin("address", "add-name", "west.example")
        wait_until_copied(west, create(west, "at-west"))
        eventually(lambda: "leader" in [m["role"] for m in east.get("/logship/status")["sites"]["masters"]])
        restore = "init", "--no-node", "--restore"
        shutil.copytree(east.config, self.spare.config, ignore=shutil.ignore_patterns("master", "admin.conf*"))
        for machine, source in ((east, [single]), (self.spare, [single]),
                                (self.spare, [self.location, *passphrase, "--at", before_sites])):
            refused = machine.set_up(*restore, *source, check=False)
            self.assertNotEqual(refused.returncode, 0)
            self.assertRegex(refused.stderr, "a second cluster.*logship backup rehearse")
        written = east.run("restore", "--from", single, "--dir", self.machines.dir / "written")
        self.assertIn("a second cluster", written.stderr)

        west.kill()
        self.spare.address = west.address
        restored = self.spare.set_up(*restore, self.location, *passphrase)
        self.assertRegex(restored.stderr, f"a standby master runs at {east.address}:6443.*logship site promote")
        self.assertIn("at-west", names_at(self.spare))
        self.assertEqual(self.spare.get("/logship/address")["setting"]["names"], ["west.example"])
        site = east.get("/logship/status")["sites"]["self"]
        self.assertIn("east.example", str(self.spare.get(f"/api/v1/namespaces/kube-system/secrets/api-address-{site}")))

    def test_the_passphrase_and_the_ca_were_replaced(self) -> None:
        first, spare = self.first, self.spare
        leaked = self.schedule("leaked")
        revision = create(first, "early")
        wait_until_copied(first, create(first, "late"))
        fresh = self.schedule("fresh")
        first.admin("keys", "rotate", "ca")
        first.admin("keys", "retire", "ca")
        wait_until_copied(first, create(first, "after-the-rotation"))
        first.kill()
        source = self.location, "--at", revision
        self.assertIn("a retired CA", spare.run("backup", "rehearse", "--from", *source, *leaked).stderr)
        self.assertNotIn("a retired CA", spare.set_up("init", "--no-node", "--restore", *source, *fresh).stderr)
        self.assertEqual((spare.config / "ca.crt").read_text(), (first.config / "ca.crt").read_text())
        self.assertEqual({"early", "late"} & set(names_at(spare)), {"early"})
        self.assertIn("the newest backup has another passphrase",
                      spare.admin("backup", "resume", *leaked, check=False).stderr)
        spare.admin("backup", "resume", *fresh)
        wait_until_copied(spare, create(spare, "resumed"))
        spare.run("backup", "rehearse", "--from", self.location, *fresh)


if __name__ == "__main__":
    unittest.main()
