"""Cuts the power of a single master in the middle of writes to a real ext4 filesystem. The master has no other copy to
repair from, so every acknowledged write must be on its disk, and nothing may look damaged.

POWER_CUTS is the number of cuts, and SEED selects them."""
import os
import pathlib
import random
import shutil
import signal
import subprocess
import tempfile
import unittest

from cluster import Cluster, config_map
from logged_disk import LoggedDisk, apply_writes, torn
from workload import CONFIG_MAPS, MERGE

DISK_MIB = 192
WRITES = 2400


def run(*words):
    subprocess.run([*map(str, words)], check=True, stdout=subprocess.DEVNULL)


class PowerCuts(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster("--nodes", "0", "--runtime", "sim", "--keyframe-entries", "500", masters=1)
        self.addCleanup(self.cluster.close)
        self.cluster.kill("m1", signal.SIGTERM)
        self.master = self.cluster.dir / "m1"
        self.image = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm"))) / "disk"
        self.image.write_bytes(bytes(DISK_MIB << 20))
        (self.master / "ballast").unlink()
        run("mkfs.ext4", "-q", "-m", "0", "-b", "4096", "-E", "nodiscard,lazy_itable_init=0",
            "-d", self.master, self.image)
        shutil.rmtree(self.master)
        self.master.mkdir()
        self.chance = random.Random(int(os.environ.get("SEED", "1")))

    def unmount(self):
        if self.cluster.running("m1"):
            self.cluster.kill("m1", settle=False)
        run("umount", self.master)

    def write(self, number):
        """Most writes are small. Others need several blocks, or go directly to the segment."""
        c, size = self.cluster, self.chance.choices([300, 6000, 300_000], [300, 30, 1])[0]
        padding = self.chance.randbytes(size).hex()
        status, answer = c.call_with_retry("PATCH", f"{CONFIG_MAPS}/counter",
                                           {"data": {"number": str(number), "padding": padding}}, headers=MERGE)
        self.assertEqual(status, 200, answer)

    def record(self):
        """Returns the disk, and for each write the number of flushes before it was acknowledged."""
        c, disk, acknowledged = self.cluster, LoggedDisk(self.image), []
        try:
            run("mount", "-o", "loop", self.image, self.master)
            try:
                c.up()
                c.create(config_map("counter", number="-1"))
                for number in range(WRITES):
                    self.write(number)
                    acknowledged.append(len(disk.epochs) - 1)
                    if number % 800 == 200:
                        c.create(config_map(f"old-{number}", v="erased"))
                        c.call("PATCH", f"{CONFIG_MAPS}/old-{number}", {"data": {"v": "new"}}, headers=MERGE)
                        c.logship("past", "erase", f"configmaps/old-{number}", "--kubeconfig", c.kubeconfig)
                    if number % 400 == 399:
                        c.kill("m1", signal.SIGTERM if number % 800 == 399 else signal.SIGKILL)
                        c.up()
            finally:
                self.unmount()
        finally:
            disk.close()
        return disk, acknowledged

    def check(self, last):
        c = self.cluster
        c.logship("verify", "--dir", self.master)
        (c.dir / "logs/m1.log").write_text("")
        c.up()
        self.assertIn(int(c.get(f"{CONFIG_MAPS}/counter")["data"]["number"]), (last, last + 1))
        self.write(WRITES)
        self.assertNotRegex(c.process_log("m1"), "damage|repair")

    def test_no_acknowledged_write_is_lost(self):
        disk, acknowledged = self.record()
        count, epochs = int(os.environ.get("POWER_CUTS", "500")), range(acknowledged[0], len(disk.epochs) - 1)
        # Half of the cuts hit the rarer epochs with more than one block: large writes, checkpoints, stops and starts.
        large = [n for n in epochs if sum(len(data) for _, data in disk.epochs[n]) > 4096]
        cuts = sorted(self.chance.choices(epochs, k=count // 2) + self.chance.choices(large, k=count - count // 2))
        durable, flushed = bytearray(disk.initial), 0
        for cut in cuts:
            for writes in disk.epochs[flushed:cut]:
                apply_writes(durable, writes)
            flushed = cut
            with open(self.image, "r+b") as image:
                image.write(durable)
                for offset, data in torn(disk.epochs[cut], self.chance):
                    image.seek(offset)
                    image.write(data)
            with self.subTest(flush=cut):
                run("mount", "-o", "loop", self.image, self.master)
                try:
                    self.check(sum(flushes <= cut for flushes in acknowledged) - 1)
                finally:
                    self.unmount()
        print(f"{len(cuts)} power cuts among {len(epochs)} flushes")


if __name__ == "__main__":
    unittest.main()
