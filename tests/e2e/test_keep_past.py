"""`--keep-past`: the log fits its age and size on all masters, and what is gone is said to be not kept."""
import concurrent.futures
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import unittest

import packages
from advice import advised, until_well
from cluster import LOGSHIP, QUICK_ELECTIONS, Cluster, config_map, eventually
from damage import content, history_files
from s3_server import ACCESS_KEY, SECRET_KEY, S3Server

MAPS = "/api/v1/namespaces/default/configmaps"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
SECRETS = "/api/v1/namespaces/default/secrets"
MERGE = {"Content-Type": "application/merge-patch+json"}
MIB = 1 << 20
# For tests that need a disk to stay full: compression would free space at a time that they do not control.
UNCOMPRESSED = "--history-compression", "disabled"


class KeepPast(unittest.TestCase):
    def start(self, *options, masters, **where):
        self.cluster = Cluster("--nodes", "0", "--runtime", "sim", "--keyframe-entries", "50", *options,
                               masters=masters, **where)
        self.addCleanup(self.cluster.close)
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-"))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        return self.cluster

    def restart(self, policy, *masters):
        self.cluster.kill(masters)
        self.cluster.up("--keep-past", policy)

    def write(self, method, path, body=None, **headers):
        headers.update(MERGE if method == "PATCH" else {"Content-Type": "application/json"})
        status, answer = self.cluster.call_with_retry(method, path, body, headers=headers)
        self.assertLess(status, 300, answer)
        return int(answer.get("metadata", {}).get("resourceVersion", 0))

    def fill(self, mib):
        """With changes that are nobody's own."""
        self.cluster.call("POST", LEASES, {"metadata": {"name": "noise"}})
        for _ in range(mib * 32):
            self.write("PATCH", LEASES + "/noise", {"metadata": {"annotations": {"a": os.urandom(16384).hex()}}})

    def past(self, *args, master=1):
        return self.cluster.logship("past", *args, "--kubeconfig", self.cluster.kubeconfig, "--context", f"m{master}",
                                    check=False)

    def values(self, name, master=1):
        said = self.cluster.get(f"/logship/past/changes?resource=cm&namespace=default&name={name}", master=master)
        return [(f.get("old"), f.get("new")) for item in said["items"] for f in item["fields"] if f["path"] == "data.v"]

    def log_bytes(self, master):
        """Of the closed segments, but for what even the smallest takes: a slow machine makes more of them."""
        segments = sorted((self.cluster.dir / master / "log").glob("*.mdb"))[:-1]
        return sum(max(f.stat().st_size - 28672, 1) for f in segments)

    def base(self, master):
        """The last revision that is gone, once the master has dropped all that was decided."""
        lines = [json.loads(line) for line in self.cluster.logship(
            "log", "--dir", self.cluster.dir / master, "--kind", "namespaces", "-o", "json").stdout.splitlines()]
        decided = [e["upTo"] for e in lines if e["event"] == "PastDropped"]
        return decided and lines[0]["event"] == "NotKept" and lines[0]["revision"] == decided[-1] and decided[-1]

    def holders(self, text):
        return [f for m in self.cluster.dir.glob("m*") for f in history_files(m) if text.encode() in content(f)]

    def assert_not_kept(self, *args):
        done = self.cluster.logship(*args, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn("is not kept", done.stderr)

    def test_a_size_and_the_changes_of_people(self):
        c = self.start(masters=3)
        key, heads = self.folder / "key", self.folder / "heads"
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", key], check=True)
        subprocess.run(["openssl", "pkey", "-in", key, "-pubout", "-out", f"{key}.pub"], check=True)
        sign = ("verify", "--kubeconfig", c.kubeconfig, "--sign", key)
        first = self.write("POST", MAPS, config_map("settings", v="first-value"))
        self.write("PATCH", MAPS + "/settings", {"data": {"v": "second-value"}},
                   **{"Impersonate-User": "carol", "Impersonate-Group": "system:masters"})
        self.write("POST", LEASES, {"metadata": {"name": "gone"}})
        self.write("DELETE", LEASES + "/gone")
        signed = c.logship(*sign).stdout
        self.fill(2)
        last = self.write("PATCH", MAPS + "/settings", {"data": {"v": "third-value"}})
        heads.write_text(signed + c.logship(*sign).stdout)

        # One master with the option drops nothing.
        policy = "size=1Mi,people=forever"
        self.restart(policy, "m1")
        self.assertEqual(c.call("GET", f"/logship/at/{first}{MAPS}/settings")[0], 200)
        self.restart(policy, "m2", "m3")
        base = eventually(lambda: self.base("m1"))
        for name in ("m1", "m2", "m3"):
            eventually(lambda n=name: self.base(n) == self.base("m1") and self.log_bytes(n) < MIB)
        self.assertLess(base, last)
        # The directory is marked, so that versions without this log format refuse it.
        self.assertEqual((c.dir / "m1/identity").read_bytes().partition(b"\xa5check")[0][-1], 12)

        # What is gone is said to be.
        status, said = c.call("GET", f"/logship/at/{first}{MAPS}/settings", master=2)
        self.assertEqual(status, 410)
        self.assertIn(f"is not kept (--keep-past {policy})", said["message"])
        self.assertEqual(c.call("GET", f"{MAPS}?resourceVersion={first}&resourceVersionMatch=Exact")[0], 410)
        self.assertEqual(c.get("/logship/log?name=gone&kind=leases")["event"], "NotKept")
        self.assert_not_kept("replay", "--dir", c.dir / "m1", "--until", first, "--digest")
        self.assert_not_kept("replay", "--dir", c.dir / "m1", "--until", "1h", "--digest")
        self.assert_not_kept("fork", "--from", c.dir, "--at", first, "--dir", self.folder / "fork")
        for verb in (("changes", "lease/gone"), ("why", "lease/gone"), ("diff", "--since", "1h"),
                     ("restore", "lease/gone"), ("get", "cm", "--as-of", "1h"),
                     ("outages", "svc/kubernetes", "--until", "1h"), ("erase", "lease/gone"),
                     ("blame", "lease/gone"), ("undo", "--since", first, "--dry-run"),
                     ("who-can", "get", "pods", "--at", first),
                     ("bisect", "--good", first, "cm/settings exists")):
            self.assert_not_kept("past", *verb, "--kubeconfig", c.kubeconfig)
        self.assertRegex(self.past("blame", "cm/settings").stdout, rf"\n{first} .* name: settings\n")
        self.assertRegex(self.past("blame", "lease/noise").stdout, r"\n<=\d+ .*\(not kept\).* name: noise\n")
        self.assertRegex(self.past("who-can", "get", "pods").stdout, r"/cluster-admin +<=.* before the retained")

        # All else is there: people's changes with who made them, page by page, and the states since.
        story = [("second-value", "third-value"), ("first-value", "second-value")]
        self.assertEqual(self.values("settings")[:2], story)
        self.assertIn("kubernetes-admin as carol", self.past("changes", "cm/settings").stdout)
        for order in ("newest", "oldest"):
            path = f"/logship/past/changes?resource=cm&name=settings&namespace=default&limit=1&order={order}"
            page, revisions = {"continue": ""}, []
            while not revisions or page["continue"]:
                page = c.get(f"{path}&continue={page['continue']}")
                revisions += [item["revision"] for item in page["items"]]
            self.assertEqual((sorted(revisions, reverse=order == "newest"), len(revisions)), (revisions, 3))
            self.assertEqual({min(revisions), max(revisions)}, {first, last})
        search = ("search", "st-value", "cm", "-o", "json")
        found = json.loads(self.past(*search).stdout)["items"]
        self.assertEqual({(i["from"]["revision"], i["present"]) for i in found}, {(first, False)})
        page = json.loads(self.past(*search, "--limit", 1).stdout)
        rest = json.loads(self.past(*search, "--continue", page["continue"]).stdout)
        self.assertEqual(page["items"] + rest["items"], found)
        found = json.loads(self.past("search", "second-value", "cm", "-o", "json").stdout)["items"]
        self.assertIn(last, [i.get("until", {}).get("revision") for i in found])
        self.assertEqual(c.get(f"/logship/at/{last - 1}{MAPS}/settings")["data"]["v"], "second-value")
        for where in (("--dir", c.dir), ("--kubeconfig", c.kubeconfig)):
            told = c.logship("verify", *where, "--anchor", heads, "--public-key", f"{key}.pub").stdout
            self.assertIn("1 of 2 signed heads cover history that is not kept", told)
            self.assertIn("matches the signed history up to revision", told)

        # A backup and a new master have the same, and an erasure reaches all of it.
        c.logship("backup", "--dir", c.dir, "--to", self.folder / "backup")
        self.assertIn("first-value", c.logship("log", "--dir", self.folder / "backup", "-o", "json").stdout)
        self.assertIn("is not kept", c.logship("verify", "--dir", self.folder / "backup").stdout)
        self.write("POST", LEASES, {"metadata": {"name": "small"}})
        for i in range(60):  # a newer keyframe, and a start: the leader's memory no longer has the dropped entries
            self.write("PATCH", LEASES + "/small", {"spec": {"leaseTransitions": i}})
        self.restart(policy, "m1", "m2", "m3")
        c.logship("master", "add", "--dir", c.dir)
        eventually(lambda: self.values("settings", master=4)[:2] == story)
        self.assertEqual(c.get(f"/logship/at/{last - 1}{MAPS}/settings", master=4)["data"]["v"], "second-value")
        done = self.past("erase", "cm/settings")
        self.assertEqual(done.returncode, 0, done.stderr)
        eventually(lambda: not self.holders("first-value") + self.holders("second-value"))
        self.assertIn("kubernetes-admin as carol", self.past("changes", "cm/settings").stdout)
        c.logship("verify", "--dir", c.dir)

    def read_secrets(self, *names):
        for name in names:
            self.write("POST", SECRETS, {"metadata": {"name": name}, "stringData": {"a": "b"}})
            self.cluster.get(f"{SECRETS}/{name}")
            eventually(lambda: self.accesses(f"name={name}")["items"])

    def accesses(self, query):
        return self.cluster.get(f"/logship/past/access?resource=secrets&namespace=default&{query}")

    def test_records_of_access_that_are_kept_longer_or_shorter(self):
        c = self.start("--audit", "all", masters=1)
        self.read_secrets("one", "two")
        last = c.status()["revision"]
        self.restart("1s,events=1y", "m1")
        eventually(lambda: (self.base("m1") or 0) >= last)
        self.restart("", "m1")
        self.read_secrets("three")
        page, names = {"continue": ""}, []
        while not names or page["continue"]:
            page = self.accesses(f"limit=1&continue={page['continue']}")
            names += [item["name"] for item in page["items"]]
        self.assertEqual(names, ["three", "two", "one"])
        self.assertEqual(self.accesses("name=one")["items"][0]["who"], "kubernetes-admin")

        self.write("DELETE", "/api/v1/namespaces/kube-system/events")
        self.restart("events=1s", "m1")
        eventually(lambda: not self.accesses("name=three")["items"])
        for question in (("access", "secret/three"), ("trail", "kubernetes-admin"), ("search", "secrets/three", "-A")):
            self.assertIn("the content of Events or Leases up to", self.past(*question).stderr)

    def test_a_wrong_name_of_a_custom_kind_drops_nothing(self):
        c = self.start(masters=1)
        version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
        first = self.write("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                           {"metadata": {"name": "gadgets.example.com"},
                            "spec": {"group": "example.com", "scope": "Cluster", "versions": [version],
                                     "names": {"plural": "gadgets", "kind": "Gadget"}}})
        self.restart("1s,gadget.example.com=1y", "m1")
        eventually(lambda: "Use the name gadgets.example.com" in str(c.status()["concerns"]))
        c.get(f"/logship/at/{first - 1}{MAPS}")
        right = advised(c, "CORRECT_RESOURCE").subject
        self.restart("1y,gadgets.exmple.com=2y", "m1")
        listed = advised(c, "DEFINE_RESOURCE", "gadgets.exmple.com").follow("kubectl get").stdout
        self.assertIn(right, listed)
        self.restart("1y,gadgets.example.com=2y", "m1")
        until_well(c)

    def test_keyframes_that_are_lost_after_a_drop(self):
        c = self.start("--keep-past", "1s,people=forever", masters=1)
        eventually(lambda: self.base("m1") == c.status()["revision"] - 1)
        self.restart("", "m1")
        for i in range(120):
            self.write("POST", MAPS, config_map(f"map-{i}"))
        keyframes = c.dir / "m1" / "keyframes"
        eventually(lambda: len(list(keyframes.glob("*.mdb"))) > 1)
        c.kill("m1")
        base = min(keyframes.glob("*.mdb"))
        shutil.move(base, self.folder)
        c.up("--keep-past", "")
        advised(c, "PUT_HISTORY_BACK")
        shutil.move(self.folder / base.name, base)
        self.restart("", "m1")
        until_well(c)
        c.kill("m1")
        base.unlink()
        c.up("--keep-past", "")
        eventually(lambda: "is missing, but the log has no record" in str(c.status()["concerns"]))
        self.assertNotEqual(c.logship("verify", "--dir", c.dir, check=False).returncode, 0)
        self.restart("1s", "m1")
        eventually(lambda: self.base("m1") == c.status()["revision"] - 1
                   and "is missing" not in str(c.status()["concerns"]))
        c.kill("m1")
        shutil.rmtree(keyframes)
        self.assertNotEqual(c.logship("up", "--dir", c.dir, "--detach", check=False).returncode, 0)
        self.assertIn("the snapshot with the state before it is missing", c.process_log("m1"))

    def small_disk(self):
        """Of 100 MiB, of which 20 are the reserve."""
        disk = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-disk-"))
        self.addCleanup(disk.rmdir)
        done = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100m", "logship-e2e", disk], capture_output=True)
        if done.returncode:
            self.skipTest(f"no mounts here: {done.stderr}")
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        return disk

    def creating_gives(self, status):
        return self.cluster.call("POST", MAPS, {"metadata": {"generateName": "probe-"}})[0] == status

    def leave_free(self, disk, mib):
        """Other files take the rest, and what the master frees at once."""
        def refuses():
            with tempfile.NamedTemporaryFile(dir=disk, delete=False) as other:
                os.posix_fallocate(other.fileno(), 0, max(1, shutil.disk_usage(disk).free - mib * MIB))
            return (len(list(self.cluster.dir.glob("m1/keyframes/*"))) <= 2 and self.creating_gives(507)
                    and shutil.disk_usage(disk).free < (mib + 1) * MIB)
        eventually(refuses)

    def create_large(self, mib):
        for i in range(mib * 2):
            self.write("POST", MAPS, config_map(f"large-{i}", v=os.urandom(MIB // 4).hex()))
        return [f"{MAPS}/large-{i}" for i in range(mib * 2)]

    def test_deleting_helps_on_a_disk_that_is_nearly_full(self):
        disk = self.small_disk()
        c = self.start("--keyframe-entries", "100000", *UNCOMPRESSED, masters=1, dir=disk / "cluster")

        # A drop begins in the reserve. Its copy of the state has no room, until the large objects are gone.
        large = self.create_large(14)
        self.leave_free(disk, 10)
        self.restart("size=1Mi", "m1")
        eventually(lambda: any("cannot drop its old history" in text for text in c.status()["concerns"]))
        advised(c, "ROOM_FOR_DROP")
        advised(c, "FREE_DISK")
        for path in large:
            self.write("DELETE", path)
        eventually(lambda: self.creating_gives(201))
        eventually(lambda: not any("cannot drop" in text for text in c.status()["concerns"]))

        # Without the option all of the past stays, but keyframes give their room back.
        for other in disk.glob("tmp*"):
            other.unlink()
        self.restart("", "m1")
        large = self.create_large(4)
        c.options += ["--keyframe-entries", "1"]
        self.restart("", "m1")
        eventually(lambda: self.creating_gives(201) and len(list(c.dir.glob("m1/keyframes/*.mdb"))) > 2)
        c.options += ["--keyframe-entries", "100000"]
        self.restart("", "m1")
        then = c.status()["revision"]
        self.leave_free(disk, 18)
        for path in large:
            self.write("DELETE", path)
        eventually(lambda: self.creating_gives(201))
        self.restart("", "m1")
        c.get(f"/logship/at/{then}{large[0]}")
        c.logship("verify", "--dir", c.dir)

    def test_changes_that_are_kept_longer_have_no_room(self):
        disk = self.small_disk()
        c = self.start("--keyframe-entries", "100000", *UNCOMPRESSED, masters=1, dir=disk / "cluster")
        self.write("POST", MAPS, config_map("large"))
        for _ in range(28):
            self.write("PATCH", MAPS + "/large", {"data": {"v": os.urandom(MIB // 4).hex()}})
        self.leave_free(disk, 10)
        self.restart("1s,people=1y", "m1")
        eventually(lambda: "and of the history with longer retention" in str(c.status()["concerns"]))

        # No write is needed for another policy to apply, and its size bounds them.
        self.restart("1s,size=3Mi,people=1y", "m1")
        eventually(lambda: self.creating_gives(201))
        eventually(lambda: "too small for the retention period of people" in str(c.status()["concerns"]))
        eventually(lambda: len(self.values("large")) in (1, 2))

        # With a larger size the next drops keep all new changes, and those that are lost are no longer reported.
        advised(c, "RAISE_SIZE", "the retention period of people")
        for other in disk.glob("tmp*"):
            other.unlink()
        self.restart("1s,size=30Mi,people=1y", "m1")
        written = [self.write("PATCH", MAPS + "/large", {"data": {"v": os.urandom(MIB // 4).hex()}}) for _ in range(4)]
        eventually(lambda: (self.base("m1") or 0) >= written[-1])
        page, kept = {"continue": ""}, []
        while not kept or page["continue"]:
            page = c.get(f"/logship/past/changes?resource=cm&namespace=default&name=large&continue={page['continue']}")
            kept += [item["revision"] for item in page["items"]]
        self.assertLessEqual(set(written), set(kept))
        until_well(c)

    def test_a_follower_whose_disk_is_full_serves_nobody_until_it_has_room(self):
        disk = self.small_disk()
        c = self.start(masters=3)
        c.kill("m3")
        shutil.move(c.dir / "m3", disk)
        (c.dir / "m3").symlink_to(disk / "m3")
        self.write("POST", MAPS, config_map("without-m3"))  # so it does not lead
        c.up()
        (disk / "m3/ballast").unlink()
        with open(disk / "other", "wb", buffering=0) as other, self.assertRaisesRegex(OSError, "No space"):
            while True:
                other.write(bytes(MIB))
        self.create_large(2)
        eventually(lambda: "m3: it is behind the other masters and its disk is full" in str(c.status()["concerns"]))
        self.assertRegex(c.logship("status", "--dir", c.dir, check=False).stdout, r"\nm3 +NotReady .* of 100Mi ")
        advised(c, "ROOM_TO_CATCH_UP")
        self.assertEqual(c.call("GET", MAPS + "/without-m3", master=3)[0], 503)
        (disk / "other").unlink()
        eventually(lambda: c.get(MAPS + "/large-3", master=3))
        eventually(lambda: "it is behind" not in str(c.status()["concerns"]))

    def create_between_elections(self, master):
        """The status of the answer, or None if the master had no leader."""
        status = self.cluster.call("POST", MAPS, {"metadata": {"generateName": "goes-on-"}}, master=master)[0]
        return None if status in (503, 504) else status

    def test_a_leader_whose_disk_is_full_hands_over(self):
        disks = {name: self.small_disk() for name in ("m1", "m2", "m3")}
        c = self.start(*QUICK_ELECTIONS, masters=3)  # After a leader has resigned, the others wait for their timeout.
        c.logship("down", "--dir", c.dir)
        for name, disk in disks.items():
            shutil.move(c.dir / name, disk)
            (c.dir / name).symlink_to(disk / name)
        c.up()
        for free in (10 * MIB, 0):
            full = c.leader()
            with open(disks[full] / "other", "wb") as other:
                os.posix_fallocate(other.fileno(), 0, shutil.disk_usage(disks[full]).free - free)
            roomy = int(full[1:]) % 3 + 1
            eventually(lambda: c.status(roomy)["leader"] not in (full, None, ""))
            for _ in range(5):
                self.assertEqual(eventually(lambda: self.create_between_elections(roomy)), 201)

            advised(c, "FREE_DISK", about=full)
            (disks[full] / "other").unlink()
            until_well(c)

    def test_the_first_drop_while_a_master_is_down(self):
        policy = "size=3Mi"
        # Only a cluster of an old release can have a log format without drops.
        c = self.start(masters=3, program=packages.older_program())
        c.program = LOGSHIP
        commands = [pathlib.Path(f"/proc/{c.pids()[name]}/cmdline").read_text().split("\0")[1:-1]
                    for name in ("m1", "m2")]
        running = []

        def stop():
            while running:
                process = running.pop()
                process.kill()
                process.wait()

        def start_without_m3():
            running.extend(subprocess.Popen([c.program, *command, "--keep-past", policy], stdout=subprocess.DEVNULL,
                                            stderr=subprocess.DEVNULL) for command in commands)
        self.addCleanup(stop)

        # The option is new, and nobody knows which build m3 runs.
        c.kill(["m1", "m2", "m3"])
        start_without_m3()
        self.assertEqual(advised(c, "START_UNHEARD").subject, "m3")
        stop()
        c.up("--keep-past", policy)
        until_well(c)
        c.wait_until_idle()
        self.write("POST", MAPS, config_map("settings"))

        # Once all masters have had the option, the log says so, and drops no longer wait for m3.
        c.kill(["m1", "m2", "m3"])
        start_without_m3()
        self.write("POST", LEASES, {"metadata": {"name": "noise"}})
        eventually(lambda: c.get(LEASES + "/noise"))
        self.fill(3)
        eventually(lambda: self.base("m1"))

    def test_a_state_that_a_client_keeps_reading_is_dropped_too(self):
        c = self.start("--keep-past", "size=3Mi", masters=1)
        first = self.write("POST", MAPS, config_map("settings"))
        path = f"/logship/at/{first}{MAPS}/settings"
        self.assertEqual(c.call("GET", path)[0], 200)
        self.fill(4)
        eventually(lambda: c.call("GET", path)[0] == 410)

    def drop_everything_so_far(self):
        """Writes more than a limit of 2 MiB keeps, and waits until the earlier entries are gone."""
        first = min(self.write("PATCH", MAPS + "/large", {"data": {"v": os.urandom(100_000).hex()}}) for _ in range(15))
        eventually(lambda: self.cluster.call("GET", f"/logship/at/{first}{MAPS}/large")[0], equals=410)

    def test_a_drop_does_not_fail_an_erasure(self):
        c, done = self.start("--keep-past", "size=2Mi", masters=1), threading.Event()
        c.create(config_map("large"))
        self.drop_everything_so_far()

        def plan_erasures():
            while not done.is_set():
                status, said = c.call("POST", "/logship/past/erase?resource=cm&namespace=default&name=large"
                                              "&dryRun=true")
                self.assertEqual(status, 200, said)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            planning = pool.submit(plan_erasures)
            try:
                for _ in range(3):
                    self.drop_everything_so_far()
            finally:
                done.set()
        planning.result()

    def test_a_drop_does_not_fail_a_scheduled_backup(self):
        c = self.start("--keep-past", "size=2Mi", masters=1)
        c.create(config_map("large"))
        self.drop_everything_so_far()
        s3, parts, secrets = S3Server(self, self.folder), [], self.folder / "secrets"
        secrets.write_text(f"[default]\naws_access_key_id={ACCESS_KEY}\naws_secret_access_key={SECRET_KEY}\n")

        def drop_during_first_part(request, key):
            if request.command == "PUT" and "/full/" in key and not parts:
                parts.append(key)
                self.drop_everything_so_far()
        s3.intercept = drop_during_first_part
        c.logship("backup", "schedule", "--kubeconfig", c.kubeconfig, "--to", "s3://backups/a", *s3.options,
                  "--s3-credentials", secrets, "--passphrase-file", secrets)
        self.assertTrue(parts)
        self.assertNotIn("cannot store a backup", c.process_log("m1"))

    def test_ages(self):
        c = self.start("--keep-past", "leases=1s", masters=1)
        old = self.write("POST", LEASES, {"metadata": {"name": "held"}, "spec": {"holderIdentity": "first-holder"}})
        self.write("PATCH", LEASES + "/held", {"spec": {"holderIdentity": "second-holder"}})
        self.write("POST", MAPS, config_map("settings", v="first-value"))
        self.write("PATCH", MAPS + "/settings", {"data": {"v": "second-value"}})
        self.fill(1)
        eventually(lambda: 0 < self.log_bytes("m1") < MIB / 2)
        self.assertNotIn("no such custom resource", c.process_log("m1"))
        eventually(lambda: not [f for f in self.holders("first-holder") if "log" in f.parts])
        then = c.get(f"/logship/at/{old}{LEASES}/held")
        self.assertEqual(then["metadata"]["annotations"], {"past.logship/erased": "not kept"})
        self.assertIn("some leases of that time is not kept", self.past("get", "leases", "--as-of", old).stderr)
        self.assertIn("(not kept)", c.logship("log", "--dir", c.dir, "--name", "held").stdout)
        self.assertIn(("first-value", "second-value"), self.values("settings"))
        self.assertIn("Leases is not kept", c.logship("verify", "--dir", c.dir).stdout)

        # All of the log grows old. What objects hold now stays, and then the cluster is idle again.
        self.restart("1s", "m1")
        eventually(lambda: self.base("m1") == c.status()["revision"] - 1)
        eventually(lambda: not self.holders("first-value"))
        self.assertEqual(c.get(f"/logship/at/now{MAPS}/settings")["data"], {"v": "second-value"})
        self.restart("", "m1")
        self.assertEqual(c.get(LEASES + "/held")["spec"]["holderIdentity"], "second-holder")
        self.write("PATCH", MAPS + "/settings", {"data": {"v": "third-value"}})
        eventually(lambda: self.values("settings") == [("second-value", "third-value")])
        c.logship("verify", "--dir", c.dir)

        done = c.logship("up", "--dir", c.dir, "--keep-past", "30d,pods=1d", check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("Only events and leases may", done.stderr)


if __name__ == "__main__":
    unittest.main()
