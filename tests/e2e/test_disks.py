"""What masters do and report if their disks are slow, read-only or remote, or lose files that a start needs."""
import os
import pathlib
import ssl
import subprocess
import tempfile
import unittest

from advice import advised, status, until_well
from cluster import HERE, LOGSHIP, QUICK_ELECTIONS, config_map, eventually
from test_status import MAPS, Story

NO_MARGIN = "The quorum tolerates no further failure"


class DiskStory(Story):
    def odd_disk(self, *variables):
        """Returns the prefix of a command that gets tests/support/odd_disk.c, with these variables."""
        library = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "odd_disk.so"
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library, HERE.parent / "support/odd_disk.c"],
                       check=True)
        return ["env", f"LD_PRELOAD={library} {os.environ.get('LD_PRELOAD', '')}", *variables]

    def command(self, cluster, name):
        return pathlib.Path(f"/proc/{cluster.pids()[name]}/cmdline").read_text().split("\0")[1:-1]


class SlowDisks(DiskStory):
    def test_a_slow_leader_hands_over_and_slow_masters_elect_one(self):
        cluster = self.start(*QUICK_ELECTIONS)
        slow = {n: cluster.dir / f"slow-{n}" for n in (1, 2, 3)}
        prefix = self.odd_disk()
        masters = {n: self.restart(cluster, f"m{n}", prefix=[*prefix, f"ODD_DISK_SLOW={slow[n]}"]) for n in slow}
        until_well(cluster)
        first = int(cluster.status()["leader"][1:])
        slow[first].touch()
        cluster.call_with_retry("POST", MAPS, config_map("one"))
        advised(cluster, "SPEED_UP_DISK", rf"m{first}: its disk is slow: a sync takes about \d+ ms.*leaves the lead")
        second = int(eventually(lambda: cluster.status()["leader"].replace(f"m{first}", ""))[1:])
        for flag in slow.values():
            flag.touch()
        masters[second].kill()
        cluster.talk_to(first)
        cluster.call_with_retry("POST", MAPS, config_map("two"))
        for flag in slow.values():
            flag.unlink()
        eventually(lambda: "is slow" not in str(cluster.status()["concerns"]))


class Files(DiskStory):
    def test_lost_files_are_rewritten_or_reported(self):
        cluster = self.start()
        self.assertNotIn(NO_MARGIN, until_well(cluster))
        files = [cluster.dir / "m2" / name for name in ("slots", "past", "identity")]
        for file in files:
            file.unlink()
        eventually(lambda: all(file.exists() for file in files))
        cluster.kill("m2")
        eventually(lambda: f"{NO_MARGIN}: it needs 2 of 3 masters, and 2 are up" in status(cluster).stdout)
        cluster.up()
        until_well(cluster)

        words = self.command(cluster, "m2")
        certificate, seal_key = (pathlib.Path(words[words.index(option) + 1]) for option in ("--cert", "--seal-key"))
        aside = certificate.rename(cluster.dir / "aside")
        advised(cluster, "PUT_KEY_BACK", f"m2: {certificate} is missing, so the master would fail to restart")
        self.assertIn(f"{NO_MARGIN}: it needs 2 of 3 masters, and 2 are up", status(cluster).stdout)
        aside.rename(certificate)
        tokens = pathlib.Path(words[words.index("--join-tokens") + 1])
        tokens.rename(aside)
        advised(cluster, "PUT_KEY_BACK", f"{tokens} is missing")
        aside.rename(tokens)
        key = seal_key.read_bytes()
        for wrong, cause in (bytes([key[0] ^ 1]) + key[1:], "lacks the key that is in use"), (key[:9], "9 bytes"):
            seal_key.write_bytes(wrong)
            advised(cluster, "PUT_KEY_BACK", cause)
        seal_key.write_bytes(key)
        good = certificate.read_text()
        der = ssl.PEM_cert_to_DER_cert(good)
        certificate.write_text(ssl.DER_cert_to_PEM_cert(der[:-1] + bytes([der[-1] ^ 1])))
        advised(cluster, "PUT_KEY_BACK", "m2: .* is no longer signed by a CA")
        certificate.write_text(good)
        self.assertNotIn(NO_MARGIN, until_well(cluster))

    def test_two_masters_are_healthy_but_tolerate_no_failure(self):
        self.assertIn(f"{NO_MARGIN}: it needs 2 of 2 masters. With a third", until_well(self.start(masters=2)))

    def test_a_disk_that_becomes_read_only(self):
        cluster = self.start(masters=1)
        data = cluster.dir / "m1"
        if subprocess.run(["mount", "--bind", data, data]).returncode:
            self.skipTest("no mounts here")
        self.addCleanup(subprocess.run, ["umount", "-l", data], check=True)
        subprocess.run(["mount", "-o", "remount,bind,ro", data], check=True)
        advised(cluster, "MAKE_WRITABLE", "Read-only file system, so the master would fail to restart")
        subprocess.run(["mount", "-o", "remount,bind,rw", data], check=True)
        self.assertNotIn(NO_MARGIN, until_well(cluster))

    def test_a_network_filesystem(self):
        cluster = self.start(masters=1)
        master = self.restart(cluster, "m1", prefix=self.odd_disk("ODD_DISK_NFS=1"))
        advised(cluster, "USE_LOCAL_DISK", r"m1: its data directory is on a network filesystem \(NFS\)")
        master.kill()
        master.wait()
        cluster.up()
        until_well(cluster)

    def test_a_limit_on_the_address_space_is_named(self):
        cluster = self.start(masters=1)
        words = self.command(cluster, "m1")
        cluster.kill("m1")
        done = subprocess.run(["prlimit", f"--as={1 << 30}", LOGSHIP, *words], capture_output=True, text=True,
                              timeout=60)
        self.assertIn("the address space of this process is limited to 1024 MiB", done.stderr)
        self.assertNotIn("disk", done.stderr.replace(str(cluster.dir), ""))


if __name__ == "__main__":
    unittest.main()
