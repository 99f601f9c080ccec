"""Damaged files, swapped directories, full disks, and a follower that is far behind."""
import errno
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from cluster import QUICK_ELECTIONS, Cluster, alive, config_map, eventually
from damage import flip_text
from workload import CONFIG_MAPS, MERGE, Workload

OPTIONS = ["--nodes", "0", "--sim-nodes", "1", "--runtime", "sim", "--keyframe-entries", "100"]
MIB = 1 << 20


def flip_bit(file, text=None):
    """Flips one bit: in the middle of the file, or in every copy of a text (LMDB leaves old pages in the file)."""
    data = bytearray(file.read_bytes())
    offsets = [m.start() for m in re.finditer(text, data)] if text else [len(data) // 2]
    assert offsets, f"{file} does not contain {text}"
    for offset in offsets:
        data[offset + 2] ^= 4
    file.write_bytes(data)


class Damage(unittest.TestCase):
    """One master's files are damaged while it is down. The damage is reported and never served, and the other two
    masters go on. test_repair.py has the repairs."""

    def setUp(self):
        self.cluster = Cluster(*OPTIONS)
        self.addCleanup(self.cluster.close)
        Workload(self.cluster).steps(450)
        for k in range(5):
            self.cluster.call_with_retry("POST", CONFIG_MAPS, config_map(f"last-{k}", text=f"needle-{k}-" * 9))
        self.m1 = self.cluster.dir / "m1"
        eventually(lambda: len(self.keyframes()) > 1)

    def keyframes(self):
        return sorted((self.m1 / "keyframes").glob("*.mdb"))

    def stop_cluster(self):
        self.before = self.cluster.wait_for_agreement()
        self.cluster.logship("down", "--dir", self.cluster.dir)

    def check_verify_reports(self, *texts):
        done = self.cluster.logship("verify", "--dir", self.cluster.dir, check=False)
        self.assertEqual(done.returncode, 1)
        damaged = [line for line in done.stdout.splitlines() if "DAMAGED" in line]
        for text in texts:
            self.assertTrue(any(text in line for line in damaged), done.stdout)
        self.assertEqual(done.stdout.count("  good"), 2, done.stdout)

    def write_one(self):
        status, body = self.cluster.call_with_retry("POST", CONFIG_MAPS, config_map("after"))
        self.assertIn(status, (201, 409), body)

    def check_all_masters_work(self):
        self.write_one()
        eventually(lambda: self.cluster.get(CONFIG_MAPS + "/after", master=1))
        self.assertGreater(self.cluster.wait_for_agreement()["revision"], self.before["revision"])

    def check_repaired(self):
        eventually(lambda: self.cluster.logship("verify", "--dir", self.m1), every=0.5)

    def test_start_skips_a_damaged_keyframe(self):
        self.stop_cluster()
        newest = self.keyframes()[-1]
        flip_bit(newest)
        self.check_verify_reports(newest.name)
        self.cluster.up()
        self.check_all_masters_work()
        self.assertIn(newest.name, self.cluster.process_log("m1"), "the damage is not in its log")
        self.check_repaired()

    def test_start_without_any_intact_keyframe_folds_the_whole_log(self):
        self.stop_cluster()
        files = self.keyframes()
        for n, file in enumerate(files):
            if n % 2:
                flip_bit(file)
            else:
                os.truncate(file, file.stat().st_size // 2)
        self.check_verify_reports(files[0].name, files[1].name)
        self.cluster.up()
        self.check_all_masters_work()
        self.assertIn("no snapshot is intact", self.cluster.process_log("m1"))
        self.check_repaired()

    def test_a_damaged_log_is_not_read_while_another_is_intact(self):
        self.stop_cluster()
        needle = b"-needle-3-needle-3"
        segment = [s for s in (self.m1 / "log").glob("*.mdb") if needle in s.read_bytes()][0]
        flip_bit(segment, needle)
        self.check_verify_reports(segment.name)
        self.assertIn("configmaps default/last-3", self.cluster.logship("log", "--dir", self.cluster.dir).stdout)

    def test_master_that_has_lost_its_votes_does_not_start(self):
        self.stop_cluster()
        (self.m1 / "slots").write_bytes(bytes(1024))
        out = self.cluster.up().stdout
        self.assertRegex(out, r"m1 +has ended: .*slots.*\n.*\n +logship master replace --dir \S+ m1\n")
        eventually(lambda: not self.cluster.running("m1"))
        self.write_one()
        for master in (2, 3):
            eventually(lambda m=master: self.cluster.get(CONFIG_MAPS + "/after", master=m))

    def test_a_damaged_entry_costs_only_its_own_events(self):
        """No master has a good copy. They are stopped first, because a commit may copy the page with the entry."""
        self.stop_cluster()
        for name in "m3", "m2", "m1":
            segment = flip_text(self.cluster.dir / name, "-needle-3-needle-3")
        self.cluster.up()
        status, log = self.cluster.call("GET", "/logship/log?output=text&kind=cm", master=1)
        self.assertEqual(status, 200)
        for present in ("configmaps default/last-2", "configmaps default/last-4"):
            self.assertIn(present, log)
        # The message names the file until the repair has found that no other copy exists.
        self.assertRegex(log, rf"LeftOut .*({segment.name}|no copy is left of log entry \d+)")
        self.assertNotIn("default/last-3", log)
        past = self.cluster.logship("past", "changes", "cm", "--kubeconfig", self.cluster.kubeconfig, "--context", "m1")
        self.assertIn("last-2", past.stdout)
        self.assertIn("last-4", past.stdout)
        self.assertRegex(past.stderr, r"Warning: left out: .*entry \d+")

    def test_directory_of_another_master_is_refused(self):
        self.stop_cluster()
        m3 = self.cluster.dir / "m3"
        shutil.move(m3, self.cluster.dir / "backup")
        shutil.copytree(self.cluster.dir / "m2", m3)
        self.cluster.up()
        eventually(lambda: re.search(r"m3.*(server|master) 2|(server|master) 2.*m3",
                                     self.cluster.process_log("m3").splitlines()[-1]))
        eventually(lambda: not self.cluster.running("m3"))
        self.write_one()
        shutil.rmtree(m3)
        shutil.move(self.cluster.dir / "backup", m3)
        self.cluster.up()
        eventually(lambda: self.cluster.get(CONFIG_MAPS + "/after", master=3))
        self.cluster.wait_for_agreement()


class Behind(unittest.TestCase):
    def test_follower_far_behind_catches_up_by_keyframe(self):
        cluster = Cluster("--nodes", "0", "--runtime", "sim", "--keyframe-entries", "50")
        self.addCleanup(cluster.close)
        workload = Workload(cluster)
        follower = next(m for m in ("m3", "m2") if m != cluster.leader())
        number = int(follower[1:])
        workload.steps(20)
        cluster.kill(follower)
        for k in range(60):  # more than a leader keeps in memory for followers
            name = f"large-{k % 4}"
            status, _ = cluster.call_with_retry("PUT" if k > 3 else "POST",
                                                f"{CONFIG_MAPS}/{name}" if k > 3 else CONFIG_MAPS,
                                                config_map(name, a=os.urandom(200_000).hex()))
            self.assertIn(status, (200, 201, 409))
        workload.steps(300)
        cluster.up()
        cluster.wait_for_agreement()
        self.assertIn("sending it snapshot", "".join(cluster.process_log(m) for m in ("m1", "m2", "m3")))
        self.assertEqual(len(cluster.get(CONFIG_MAPS, master=number)["items"]),
                         len(cluster.get(CONFIG_MAPS)["items"]))
        workload.steps(50)
        cluster.wait_for_agreement()
        out = cluster.logship("verify", "--dir", cluster.dir / follower).stdout
        self.assertIn("  good", out)
        self.assertIn("log/00000000000000000001.mdb", out, "its log does not begin with the first entry")
        last = cluster.wait_for_agreement()["revision"]
        for revision in (20, last // 3, last * 3 // 4):  # also revisions that it missed while it was down
            old = [cluster.logship("replay", "--dir", cluster.dir / m, "--until", revision,
                                   "--digest").stdout for m in (follower, cluster.leader())]
            self.assertEqual(old[0], old[1])
            self.assertIn(f'"revision":{revision},', old[0])
        cluster.kill(follower)  # it also restarts from the state that it received
        cluster.up()
        cluster.wait_for_agreement()


@unittest.skipUnless(os.geteuid() == 0, "mounting a small disk needs root")
class FullDisk(unittest.TestCase):
    """All three masters on one disk of 192 MiB."""

    def setUp(self):
        self.disk = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-disk-"))
        self.addCleanup(self.disk.rmdir)
        done = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=192m", "logship-e2e", self.disk],
                              capture_output=True, text=True)
        if done.returncode:
            self.skipTest(f"no mounts here: {done.stderr}")
        self.addCleanup(subprocess.run, ["umount", "-l", self.disk], check=True)

    def start(self, *options):
        self.cluster = Cluster("--nodes", "0", "--runtime", "sim", "--keyframe-entries", "200", *options,
                               dir=self.disk / "cluster")
        self.addCleanup(self.cluster.close)

    def fill(self, leave):
        """Fills the disk until only `leave` bytes are free."""
        stat = os.statvfs(self.disk)
        size = stat.f_bavail * stat.f_frsize - leave
        number = len(list(self.disk.glob("filler-*")))
        try:
            with open(self.disk / f"filler-{number}", "wb") as f:
                for _ in range(max(0, size) // 4096):
                    f.write(b"\0" * 4096)
        except OSError as e:  # a full disk may not even have room for another file
            if e.errno != errno.ENOSPC:
                raise

    def free(self):
        for filler in self.disk.glob("filler-*"):
            filler.unlink()

    def create(self, name):
        return self.cluster.call("POST", CONFIG_MAPS, config_map(name, a="x" * 500))

    def delete(self, name, timeout=20):
        return self.cluster.call("DELETE", f"{CONFIG_MAPS}/{name}", timeout=timeout)[0]

    @staticmethod
    def names_in(found):
        """The names in a list, without the config map that every namespace has."""
        return {i["metadata"]["name"] for i in found["items"]} - {"kube-root-ca.crt"}

    def names(self, master=1):
        return self.names_in(self.cluster.get(CONFIG_MAPS, master))

    def test_full_disk_refuses_creates_and_loses_nothing(self):
        self.start()
        wanted = set()
        for k in range(60):
            self.assertEqual(self.create(f"c{k}")[0], 201)
            wanted.add(f"c{k}")
        self.fill(leave=20 * MIB)
        status, body = eventually(lambda: next(iter([a for a in [self.create("probe")] if a[0] == 507]),
                                               self.delete("probe") and None))
        self.assertEqual((status, body["kind"], body["reason"]), (507, "Status", "InsufficientStorage"))
        self.assertIn("nearly full", body["message"])
        patch = self.cluster.call("PATCH", f"{CONFIG_MAPS}/c0", {"data": {"b": "1"}}, headers=MERGE)
        self.assertEqual(patch[0], 507, patch)
        refused = self.cluster.kubectl("create", "configmap", "new", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("nearly full", refused.stderr)
        for k in range(10):
            self.assertEqual(self.delete(f"c{k}"), 200)
            wanted.discard(f"c{k}")
        self.assertEqual(self.names(), wanted)
        self.fill(leave=0)  # only the masters' ballast files are left to free
        for k in range(10, 30):
            self.assertEqual(self.delete(f"c{k}"), 200)
            wanted.discard(f"c{k}")
        self.assertEqual(self.names(2), wanted)
        self.free_and_check_recovery(wanted)

    def free_and_check_recovery(self, wanted):
        self.free()
        eventually(lambda: self.create("room")[0] in (201, 409))
        wanted.add("room")
        for master in (1, 2, 3):
            eventually(lambda m=master: self.names(m) == wanted)
        self.cluster.wait_for_agreement()
        self.cluster.logship("down", "--dir", self.cluster.dir)
        verified = self.cluster.logship("verify", "--dir", self.cluster.dir).stdout
        self.assertEqual(verified.count("  good"), 3, verified)
        self.cluster.up()
        self.assertEqual(eventually(self.names), wanted)
        self.cluster.wait_for_agreement()

    def patch_status(self, text):
        """Changes a pod's status, which masters accept until the disk is quite full. Returns the HTTP status, or 0
        without an answer within a second."""
        body = {"status": {"phase": "Pending", "message": text}}
        try:
            return self.cluster.call("PATCH", "/api/v1/namespaces/default/pods/p/status", body,
                                     headers=MERGE, timeout=1)[0]
        except OSError:
            return 0

    def test_masters_survive_a_disk_without_any_free_byte(self):
        self.start(*QUICK_ELECTIONS)  # A leader gives up when its disk has been stuck for an election timeout.
        wanted = {f"c{k}" for k in range(5)}
        for name in sorted(wanted):
            self.assertEqual(self.create(name)[0], 201)
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"},
               "spec": {"containers": [{"name": "c", "image": "i"}]}}
        self.assertEqual(self.cluster.call("POST", "/api/v1/namespaces/default/pods", pod)[0], 201)
        before = self.cluster.pids()
        acknowledged = requested = ""
        for k in range(60):
            self.fill(leave=0)  # also the space that the masters free by deleting their ballast files
            requested = f"{k:03}" + "x" * 400_000
            status = self.patch_status(requested)
            if status != 200:
                break
            acknowledged = requested
        self.assertIn(status, (0, 503, 504), "all writes were accepted, so the disk is not full")
        for pid in before.values():
            self.assertTrue(alive(pid), "a master has exited")
        stale = self.cluster.call("GET", f"{CONFIG_MAPS}?resourceVersion=0")[1]
        self.assertEqual(self.names_in(stale), wanted)
        self.cluster.kill(self.cluster.status().get("leader") or "m1", settle=False)  # No vote can be stored.
        self.free()
        self.cluster.up()
        eventually(lambda: self.create("room")[0] in (201, 409))
        pod = self.cluster.get("/api/v1/namespaces/default/pods/p")
        self.assertIn(pod["status"].get("message", ""), (acknowledged, requested), "an acknowledged write was lost")
        self.free_and_check_recovery(wanted)
