"""Erasures, truncations and expansions on small disks: they say what they need, and wait without causing a 507."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from advice import advised, run
from cluster import Cluster, config_map, eventually
from damage import content, history_files
from machines import Machines
from site_machines import CONFIG_MAPS, await_equal_digests, create_leading_site, follow, follower_tokens

MIB = 1 << 20
RESERVE_MIB = 20
ERASE = ["logship", "past", "erase", "configmap/big", "--field", "data.password"]


def leave_above_reserve(disk, mib):
    with open(disk / "other", "wb") as other:
        os.posix_fallocate(other.fileno(), 0, shutil.disk_usage(disk).free - (RESERVE_MIB + mib) * MIB)


def holds(directory, text):
    return any(text.encode() in content(file) for file in history_files(directory))


class Room(unittest.TestCase):
    def small_disk(self, disk):
        disk.mkdir(parents=True, exist_ok=True)
        done = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={5 * RESERVE_MIB}m", "logship-e2e", disk],
                              capture_output=True)
        if done.returncode:
            self.skipTest(f"no mounts here: {done.stderr}")
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        return disk

    def two_sites_with_a_leak(self):
        """Returns a master and its standby. The versions of the leaking object would take 30 MB without deltas."""
        machines = Machines()
        self.addCleanup(machines.close)
        a, b = machines.add("a"), machines.add("b")
        for machine in a, b:
            self.small_disk(machine.data)
            self.addCleanup(machine.kill)
        create_leading_site([a])
        follow(b, follower_tokens(a)[0], "west", "--leading-site", "east")
        a.call("POST", CONFIG_MAPS, config_map("big", text=os.urandom(100_000).hex(), password="leaked-value"))
        for data in [{"n": str(n)} for n in range(150)] + [{"password": "harmless"}]:
            self.assertEqual(a.call("PATCH", f"{CONFIG_MAPS}/big", {"data": data})[0], 200)
        await_equal_digests([a, b])
        return a, b

    def single_master(self, *options):
        folder = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-disk-"))
        self.addCleanup(folder.rmdir)
        cluster = Cluster("--nodes", "0", "--runtime", "sim", *options, masters=1, dir=self.small_disk(folder) / "c")
        self.addCleanup(cluster.close)
        return cluster, folder

    def test_an_erasure_says_what_it_needs_and_is_refused_without_it(self):
        a, b = self.two_sites_with_a_leak()
        said = re.search(r"needs (\d+) MiB .* at most (\d+) KiB", run(a, [*ERASE, "--dry-run"]).stdout)
        self.assertLess(int(said[1]), 8)
        self.assertLess(int(said[2]), 200)
        for full, name in (a, "m1"), (b, f"{b.address}:6443"):
            leave_above_reserve(full.data, 3)
            eventually(lambda: f"but {name} has only" in run(a, [*ERASE, "--dry-run"], check=False).stderr)
            self.assertIn("the erasure needs", run(a, ERASE, check=False).stderr)
            (full.data / "other").unlink()
        eventually(lambda: run(a, [*ERASE, "--dry-run"], check=False).returncode, equals=0)
        self.assertIn("151 old versions erased", run(a, ERASE).stdout)
        for machine in a, b:
            self.assertFalse(holds(machine.data / "m1", "leaked-value"))
            self.assertLess(sum(file.stat().st_size for file in machine.data.glob("m1/log/*.mdb")), 4 * MIB)
            machine.run("verify", "--dir", machine.data / "m1")
            changes = machine.get("/logship/past/changes?resource=cm&namespace=default&name=big&limit=200")["items"]
            self.assertEqual(sum(field["path"] == "data.n" for c in changes for field in c.get("fields", [])), 150)

    def test_a_master_that_returns_without_room_waits(self):
        a, b = self.two_sites_with_a_leak()
        b.kill()
        leave_above_reserve(b.data, 2)
        eventually(lambda: "Down" in a.admin("site", "list").stdout)
        run(a, ERASE)
        b.start("master")
        advised(b, "ROOM_FOR_ERASURE", r"needs \d+ MiB")
        segments, attempts = list(b.data.glob("m1/log/*.mdb")), b.log("master").count("trying again")
        a.call("POST", CONFIG_MAPS, config_map("later"))
        await_equal_digests([a, b])
        eventually(lambda: b.log("master").count("trying again") > attempts)
        self.assertEqual(list(b.data.glob("m1/log/*.mdb")), segments)
        self.assertFalse(b.get("/logship/status")["lowSpace"])
        (b.data / "other").unlink()
        eventually(lambda: "erased" not in str(b.get("/logship/status")["concerns"]))
        self.assertFalse(holds(b.data / "m1", "leaked-value"))

    def test_a_truncation_waits_for_room(self):
        c, disk = self.single_master("--history-compression", "disabled")
        for i in range(32):
            c.call("POST", CONFIG_MAPS, config_map(f"large-{i}", v=os.urandom(MIB // 4).hex()))
        c.kill("m1")
        leave_above_reserve(disk, 4)
        c.up("--keep-past", "1s")
        advised(c, "ROOM_FOR_DROP", r"needs \d+ MiB")
        self.assertEqual(c.call("POST", CONFIG_MAPS, config_map("small"))[0], 201)
        # With this much, the state of 16 MiB fits by borrowing from the reserve.
        os.truncate(disk / "other", (disk / "other").stat().st_size - 9 * MIB)

        def has_dropped():
            statuses.add(c.call("POST", CONFIG_MAPS, {"metadata": {"generateName": "probe-"}})[0])
            return "dropped up to revision" in c.process_log("m1")
        statuses = set()
        eventually(has_dropped)
        self.assertEqual(statuses, {201})
        self.assertNotIn("nearly full", c.process_log("m1"))

    def test_an_expansion_waits_for_room(self):
        c, disk = self.single_master()
        for i in range(10):
            c.call("POST", CONFIG_MAPS, config_map(f"large-{i}", v="x" * 900_000))
        eventually(lambda: c.status()["history"]["compressedFiles"])
        c.kill("m1")
        leave_above_reserve(disk, 6)
        c.up("--history-compression", "disabled")
        advised(c, "ROOM_FOR_EXPANSION", r"needs \d+ MiB")
        self.assertEqual(c.call("POST", CONFIG_MAPS, config_map("small"))[0], 201)
        self.assertNotIn("nearly full", c.process_log("m1"))


if __name__ == "__main__":
    unittest.main()
