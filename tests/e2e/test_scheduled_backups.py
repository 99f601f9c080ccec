"""`logship backup schedule`: backups that the masters take by themselves, and restores to a chosen second."""
import base64
import datetime
import json
import pathlib
import shutil
import tempfile
import time
import unittest

import advice
from advice import advised, until_well
from cluster import Cluster, config_map, eventually
from machines import Machines, join_lines
from s3_server import ACCESS_KEY, SECRET_KEY, S3Server

MAPS = "/api/v1/namespaces/default/configmaps"
SECRETS = "/api/v1/namespaces/default/secrets"
SCHEDULE = "/api/v1/namespaces/kube-system/secrets/logship-backups"
PASSPHRASE = "correct horse battery stäple"


def logship(place, *words, check=True):
    return advice.run(place, ["logship", *words], check=check)


def backups(place):
    listed = json.loads(logship(place, "backup", "list", "-o", "json").stdout)["backups"]
    return [backup for backup in listed if backup["state"] != "Incomplete"]


def create(place, name, path=MAPS, body=None):
    status, made = place.call("POST", path, body or config_map(name))
    assert status == 201, made
    return int(made["metadata"]["resourceVersion"])


def names(place):
    return {m["metadata"]["name"] for m in place.get(MAPS)["items"]} - {"kube-root-ca.crt"}


def wait_until_copied(place, revision):
    eventually(lambda: max(b.get("untilRevision", 0) for b in backups(place)) >= revision)


def finish_this_second():
    """Returns the current second once it is over, so that all later changes are in a later one."""
    second = int(time.time())
    eventually(lambda: int(time.time()) > second)
    return datetime.datetime.fromtimestamp(second, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Story(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="logship-e2e-")))
        self.passphrase = self.folder / "passphrase"
        self.passphrase.write_text(PASSPHRASE + "\n")

    def assert_refused(self, done, words):
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertRegex(done.stderr, words)


class Directory(Story):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster("--nodes", "0", masters=1)
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        super().setUp()
        # The master may still be writing when a test ends, so the location is removed together with the cluster.
        self.location = pathlib.Path(tempfile.mkdtemp(prefix="my backups", dir=self.cluster.dir))
        self.source = "--from", self.location, "--passphrase-file", self.passphrase
        self.addCleanup(logship, self.cluster, "backup", "unschedule", check=False)

    def schedule(self, *options, check=True):
        return logship(self.cluster, "backup", "schedule", "--to", *self.source[1:],
                       "--log-interval", "100ms", "--schedule", "@every 24h", *options, check=check)

    def fetch(self, *options, check=True):
        fetched = self.folder / "fetched"
        shutil.rmtree(fetched, ignore_errors=True)
        done = self.cluster.logship("backup", "fetch", *self.source, "--to", fetched, *options, check=check)
        return json.loads((fetched / "backup").read_text()) if check else done

    def test_every_revision_comes_back_with_its_digest(self):
        c = self.cluster
        points = [create(c, "before-the-first-backup")]
        self.schedule("--keep", "2")
        points.append(create(c, "in-the-first-log"))
        logship(c, "backup", "now")
        points += [create(c, f"in-the-second-log-{n}") for n in range(2)]
        wait_until_copied(c, points[-1])
        for revision in points:
            digest = json.loads(c.logship("replay", "--dir", c.dir, "--until", revision, "--digest").stdout)
            fetched = self.fetch("--at", revision)
            self.assertEqual({key: fetched[key] for key in digest}, digest)
        self.assertRegex(until_well(c), r"The last verified backup is \w+ old, and the log was last copied \w+ ago")
        self.assertIn("logship_backup_last_verified_timestamp_seconds 1", c.get("/metrics"))

        # The oldest backup expires, and nothing in the location is readable.
        first, second = (b["name"] for b in backups(c))
        logship(c, "backup", "now")
        eventually(lambda: not (self.location / first).exists())
        self.assertEqual([b["name"] for b in backups(c)][:-1], [second])
        stored = b"".join(file.read_bytes() for file in self.location.rglob("*") if file.is_file())
        for text in b"kube-system", b"PRIVATE KEY", (c.dir / "seal.key").read_bytes():
            self.assertNotIn(text, stored)

        # The passphrase works however it was saved, and no other does.
        self.passphrase.write_text(f" {PASSPHRASE}\r\n\r\n", encoding="utf-16")
        self.assertEqual(c.logship("backup", "verify", *self.source).stdout.count("  good\n"), 2)
        self.assert_refused(self.fetch("--at", "2001-01-01", check=False), "did not exist yet")
        self.assert_refused(self.fetch("--at", "2101-01-01", check=False), "is in the future")
        c.logship("restore", *self.source, "--dir", self.folder / "restored")
        self.assertEqual((self.folder / "restored/keys/seal.key").read_bytes(), (c.dir / "seal.key").read_bytes())
        self.assertEqual(sorted(p.name for p in (self.folder / "restored").iterdir()), ["keys", "m2"])
        self.passphrase.write_text("another passphrase")
        self.assert_refused(self.fetch(check=False), "encrypted with another passphrase")

    def test_a_rehearsal_reports_what_came_back(self):
        c, kept, single = self.cluster, self.folder / "kept", self.folder / "single"
        create(c, "db", SECRETS, {"metadata": {"name": "db"}, "stringData": {"password": "first"}})
        self.schedule()
        revision = create(c, "rehearsed")
        wait_until_copied(c, create(c, "after-the-rehearsed-time"))
        rehearse = "backup", "rehearse", *self.source, "--at", revision, "--dir", kept
        self.assertRegex(c.logship(*rehearse).stdout,
                         rf"(?s)opened in .* revision {revision} .* \d+ configmaps\n.*decrypt ([1-9]\d*) of \1 Secrets")
        master, = kept.iterdir()
        c.logship("verify", "--dir", master)
        log = c.logship("log", "--dir", master, "--last", 20).stdout
        self.assertIn("default/rehearsed", log)
        self.assertNotIn("after-the-rehearsed-time", log)
        self.assert_refused(c.logship(*rehearse, check=False), "nothing is overwritten")

        logship(c, "backup", "--dir", c.dir, "--to", single)
        rehearse = "backup", "rehearse", "--from", single
        self.assertIn("the Secrets were not checked", c.logship(*rehearse).stdout)
        c.logship(*rehearse, "--seal-key", c.dir / "seal.key")
        (self.folder / "wrong").write_bytes(bytes(range(32)))
        self.assert_refused(c.logship(*rehearse, "--seal-key", self.folder / "wrong", check=False), "default/db")

    def test_a_damaged_backup(self):
        c = self.cluster
        self.schedule()
        wait_until_copied(c, create(c, "intact"))
        intact = backups(c)[0]["untilRevision"]
        wait_until_copied(c, create(c, "lost"))
        name = backups(c)[0]["name"]
        file = next(f for f in sorted((self.location / name / "log").iterdir()) if int(f.name.split("-")[2]) > intact)
        damaged = bytearray(file.read_bytes())
        damaged[-20] ^= 1
        file.write_bytes(damaged)
        self.assert_refused(self.fetch(check=False), f"damaged.* --at {intact} restores them")
        self.assertEqual(self.fetch("--at", intact)["revision"], intact)
        self.assert_refused(logship(c, "backup", "delete", name, check=False), "is still needed")
        logship(c, "backup", "now")
        advised(c, "DELETE_BACKUP", name).follow("logship backup delete")
        until_well(c)

    def test_a_location_that_fails(self):
        c = self.cluster
        self.schedule()
        for options, words in [(("--to", self.folder / "missing"), "does not exist: mount or create it"),
                               (("--keep", "0"), "--keep must be"), (("--schedule", "daily"), "--schedule must be"),
                               (("--s3-region", "x"), "a directory takes no --s3 options")]:
            self.assert_refused(self.schedule(*options, check=False), words)
        (self.folder / "20200101-000000.000_00000000_5").mkdir()
        self.assert_refused(self.schedule("--to", self.folder, check=False), "backups of another cluster")

        self.location.rename(self.folder / "unmounted")
        during = create(c, "during-the-outage")
        advised(c, "REPAIR_BACKUPS", "cannot copy the log: the directory .* does not exist")
        (self.folder / "unmounted").rename(self.location)
        until_well(c)
        wait_until_copied(c, during)
        self.assertEqual(len(backups(c)), 1)

    def test_a_backup_that_is_too_old(self):
        self.schedule("--max-age", "1s")
        problem = advised(self.cluster, "BACK_UP_NOW", "is too old")
        problem.follow("logship backup now")
        eventually(lambda: self.cluster.status()["backups"]["verifiedTime"] == backups(self.cluster)[1]["time"])
        self.schedule("--schedule", "@every 1s", "--max-age", "1h")
        eventually(lambda: len(backups(self.cluster)) > 3)
        until_well(self.cluster)

    def test_only_administrators_reach_the_schedule(self):
        c = self.cluster
        self.schedule()
        c.kubectl("create", "clusterrolebinding", "ann", "--clusterrole=cluster-admin", "--user=ann")
        eventually(lambda: self.assert_refused(logship(c, "backup", "list", "--as", "ann", check=False),
                                               "system:masters") or True)
        self.assertNotIn(b"my backups", base64.b64decode(c.get(SCHEDULE)["data"]["schedule"]))
        c.call("PATCH", SCHEDULE, {"data": {"schedule": "Zm9yZ2Vk"}},
               headers={"Content-Type": "application/merge-patch+json"})
        advised(c, "SCHEDULE_BACKUPS", "was edited").follow("logship backup unschedule")
        until_well(c)
        self.assertEqual(len(list(self.location.iterdir())), 1)


class Bucket(Story):
    server_class = S3Server

    def setUp(self):
        super().setUp()
        self.machines = Machines()
        self.addCleanup(self.machines.close)
        self.s3 = self.server_class(self, self.folder)
        self.credentials = self.folder / "credentials"
        self.credentials.write_text(f"[default]\naws_access_key_id = {ACCESS_KEY}\n"
                                    f"aws_secret_access_key = {SECRET_KEY}\n")
        self.url = "s3://backups/R&D cluster/é+1"
        self.options = *self.s3.options, "--s3-credentials", self.credentials, "--passphrase-file", self.passphrase

    def schedule(self, place, *options, check=True):
        return logship(place, "backup", "schedule", "--to", self.url, *self.options, "--log-interval", "100ms",
                       "--schedule", "@every 24h", *options, check=check)

    def test_a_restore_needs_only_the_bucket_and_the_passphrase(self):
        old = [self.machines.add(name) for name in "abc"]
        a = old[0]
        tokens = join_lines(a.set_up("init", "--masters", 3, "--no-node", "--master-arg=--keep-past=30d").stdout)
        self.assertIn("No backups are scheduled", until_well(a))
        self.assert_refused(self.schedule(a, "--to", "s3://missing", check=False), "NoSuchBucket.*create the bucket")
        self.schedule(a)
        for machine, token in zip(old[1:], tokens[1:], strict=True):
            machine.set_up("join", token, "--no-node")
        create(a, "db", SECRETS, {"metadata": {"name": "db"}, "stringData": {"password": "first"}})

        # The server stops in the middle of a backup. Writes go on, and are copied when it is back.
        self.s3.stop_during_upload()
        self.assert_refused(logship(a, "backup", "now", check=False), "cannot store a backup: no answer from")
        create(a, "during-the-outage")
        advised(old[1], "REPAIR_BACKUPS")
        self.s3.start_again()
        until_well(a)
        second = finish_this_second()

        # The key of that time is retired, and the next leader continues the log.
        create(a, "too-late")
        a.admin("keys", "rotate", "seal")
        a.admin("keys", "retire", "seal")
        logship(a, "backup", "now")
        leader = old[int(a.get("/logship/status")["leader"][1:]) - 1]
        survivor = next(machine for machine in old if machine is not leader)
        count = len(backups(a))
        leader.kill()
        wait_until_copied(survivor, eventually(lambda: create(survivor, f"later-{time.time_ns()}")))
        self.assertEqual(len(backups(survivor)), count)
        kubeconfig = survivor.kubeconfig.read_text()
        for machine in old:
            machine.lose_disk()

        new = self.machines.add("new")
        self.credentials.rename(self.folder / "right")
        self.credentials.write_text(f"export AWS_ACCESS_KEY_ID={ACCESS_KEY}\r\nexport AWS_SECRET_ACCESS_KEY='wrong'")
        self.assert_refused(new.set_up("init", "--restore", self.url, *self.options, check=False),
                            "check the secret access key")
        (self.folder / "right").rename(self.credentials)
        new.set_up("init", "--restore", self.url, *self.options, "--at", second)
        self.assertEqual(names(new), {"during-the-outage"})
        self.assertEqual(new.get(f"{SECRETS}/db")["data"], {"password": "Zmlyc3Q="})
        self.assertIn("--keep-past 30d", (new.config / "master").read_text())
        (self.folder / "old.conf").write_text(kubeconfig)
        new.run("backup", "list", "--kubeconfig", self.folder / "old.conf", "--server", f"https://{new.address}:6443")

        # A rehearsal must not touch the backups, so they wait for a person. Afterwards both histories are there.
        problem = advised(new, "RESUME_BACKUPS")
        self.assert_refused(logship(new, "backup", "now", check=False), "backups are paused")
        before_resuming = create(new, "before-resuming")
        create(new, "just-before-resuming")
        self.assert_refused(logship(new, "backup", "resume", "--passphrase-file", self.credentials, check=False),
                            "has another passphrase")
        problem.follow("logship backup resume", FILE=self.passphrase)
        until_well(new)
        end_of_old = backups(new)[count - 1]["untilTime"]
        for options, wanted in (("--at", before_resuming), False), (("--at", end_of_old), True):
            fetched = self.folder / f"fetched-{time.time_ns()}"
            new.run("backup", "fetch", "--from", self.url, *self.options, "--to", fetched, *options)
            log = new.run("log", "--dir", fetched, "--kind", "configmaps").stdout
            self.assertEqual("default/later-" in log, wanted)


if __name__ == "__main__":
    unittest.main()
