"""Scheduled backups in an object store that throttles, breaks connections and refuses single objects."""
import collections
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import unittest
import unittest.mock

from advice import advised, until_well
from cluster import Cluster, config_map, eventually
from s3_server import ACCESS_KEY, SECRET_KEY, Handler, S3Server
from test_scheduled_backups import backups, create, logship, wait_until_copied


def cut_short(request: Handler) -> None:
    request.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nLSBACKU")
    request.close_connection = True


class Downloads(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Cluster("--nodes", "0", masters=1)
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="logship-e2e-")))
        self.s3 = S3Server(self, self.folder)
        (self.folder / "passphrase").write_text("a passphrase for tests")
        (self.folder / "credentials").write_text(f"aws_access_key_id={ACCESS_KEY}\naws_secret_access_key={SECRET_KEY}")
        self.location = ("s3://backups/prod", *self.s3.options, "--s3-credentials", self.folder / "credentials",
                         "--passphrase-file", self.folder / "passphrase")
        self.addCleanup(logship, self.cluster, "backup", "unschedule", check=False)

    def schedule(self, *options: str, check: bool = True) -> subprocess.CompletedProcess:
        return logship(self.cluster, "backup", "schedule", "--to", *self.location, "--log-interval", "100ms",
                       "--schedule", "@every 24h", *options, check=check)

    def fetch(self, *options: str, to: str = "fetched", check: bool = True) -> subprocess.CompletedProcess:
        done = self.cluster.logship("backup", "fetch", "--from", *self.location, "--to", self.folder / to, *options,
                                    check=check)
        self.assertEqual(done.returncode == 0, check, done.stdout)
        return done

    def write(self) -> None:
        self.revision = create(self.cluster, f"map-{os.urandom(4).hex()}")
        wait_until_copied(self.cluster, self.revision)

    def assert_fetched_everything(self) -> None:
        self.assertGreaterEqual(json.loads((self.folder / "fetched/backup").read_text())["revision"], self.revision)

    def store_log_files(self, count: int) -> list[str]:
        self.schedule()
        for _ in range(count):
            self.write()
        logship(self.cluster, "backup", "unschedule")
        return sorted(key for key in list(self.s3.objects) if "/log/" in key)

    def test_parallel_requests_outlast_temporary_failures(self) -> None:
        faults = [[lambda r: r.refuse(503, "SlowDown")] * 4, [lambda r: r.refuse(400, "RequestTimeout"), cut_short],
                  [lambda r: r.refuse(307, "TemporaryRedirect"), lambda r: r.refuse(200, "InternalError")],
                  [lambda r: r.reply(200, b"garbled")] * 2]
        pending = dict(zip(self.store_log_files(len(faults)), faults, strict=False))
        together = threading.Barrier(len(faults), timeout=60)
        requests = collections.Counter()

        def fail(request: Handler, key: str) -> None:
            requests[key] += 1
            if key in pending and requests[key] == 1:
                together.wait()
            if pending.get(key):
                pending[key].pop()(request)

        self.s3.intercept = fail
        self.assertRegex(self.fetch().stderr, r"(?s)retrying prod/\S+/log/.*downloaded (\d+) of \1 files")
        self.assertFalse(together.broken or any(faults))
        self.assert_fetched_everything()

    def test_a_download_resumes(self) -> None:
        last = self.store_log_files(3)[-1]
        self.s3.archived = {last}
        _, name, file = last.split("/", 2)
        self.assertRegex(self.fetch(check=False).stderr, f"(?s)resumes.*{name}.*{file}.*InvalidObjectState")
        keys = {content: key for key, content in self.s3.objects.copy().items()}
        cached = {keys[path.read_bytes()]: path for path in (self.folder / "fetched.download").iterdir()}
        torn, swapped, *intact = sorted(cached)
        cached[swapped].write_bytes(cached[torn].read_bytes())
        cached[torn].write_bytes(b"")
        self.s3.archived = set(intact)
        self.assertIn(f"({len(intact)} already on disk)", self.fetch().stderr)
        self.assert_fetched_everything()
        self.assertFalse((self.folder / "fetched.download").exists())

    def test_an_unreadable_backup_affects_only_itself(self) -> None:
        c = self.cluster
        self.s3.missing = 403, "AccessDenied"
        self.schedule()
        logship(c, "backup", "now")
        old = backups(c)[0]["name"]
        self.s3.archived = {key for key in list(self.s3.objects) if f"prod/{old}/" in key}
        self.assertEqual([b["state"] for b in backups(c)], ["Unreadable", "Verified"])
        self.assertRegex(backups(c)[0]["problem"], "manifest: .*InvalidObjectState")
        logship(c, "backup", "now")
        self.write()
        self.fetch()
        self.assert_fetched_everything()
        logship(c, "backup", "delete", old)
        eventually(lambda: len(backups(c)) == 2)

        # An older state is restored only on request.
        older, newest = (b["name"] for b in backups(c))
        logship(c, "backup", "unschedule")
        self.s3.archived = {f"prod/{newest}/manifest"}
        self.assertRegex(self.fetch(to="older", check=False).stderr, f"{newest}.*manifest.*--backup NAME")
        self.fetch("--backup", older, to="older")

    def test_the_leader_replaces_and_expires_unreadable_backups(self) -> None:
        c = self.cluster
        self.schedule("--keep", "2")
        first = backups(c)[0]["name"]
        self.s3.archived = set(self.s3.objects)
        advised(c, "DELETE_BACKUP", f"{first} is unreadable: manifest")
        eventually(lambda: [b["state"] for b in backups(c)] == ["Unreadable", "Verified"])
        self.write()
        self.fetch()
        self.assert_fetched_everything()

        # Lifecycle rules move only large objects, and an object that cannot be deleted keeps no other backup.
        second = backups(c)[1]["name"]
        self.s3.archived.add(f"prod/{second}/full/000000")
        self.s3.intercept = lambda r, key: (r.command == "DELETE" and f"prod/{first}/" in key and
                                            r.refuse(403, "AccessDenied"))
        logship(c, "backup", "now")
        advised(c, "DELETE_BACKUP", f"{second} is unreadable: full/000000")
        logship(c, "backup", "now")
        eventually(lambda: not any(f"prod/{second}/" in key for key in list(self.s3.objects)))
        self.s3.intercept = lambda r, key: None
        until_well(c)

    def test_with_a_lifecycle_rule_a_backup_needs_no_older_object(self) -> None:
        for name in "large-1", "large-2":
            self.cluster.call("POST", "/api/v1/namespaces/default/configmaps", config_map(name, k=name * 100_000))
        self.schedule()
        older = list(self.s3.objects)
        self.assertTrue(any("/history/" in key for key in older))
        self.s3.expiration = 'expiry-date="Fri, 21 Dec 2035 00:00:00 GMT", rule-id="by-age"'
        logship(self.cluster, "backup", "now")
        self.write()
        logship(self.cluster, "backup", "unschedule")
        for key in older:
            self.s3.objects.pop(key, None)
        self.fetch()
        self.assert_fetched_everything()

    def test_a_listing_that_lags_is_not_damage(self) -> None:
        self.schedule()
        self.write()
        self.write()
        listings = []

        def lag(request: Handler, key: str) -> None:
            if request.path.endswith("%2Flog%2F"):
                listings.append(request.path)
                if len(listings) == 1:
                    request.reply(200, b"<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>")

        self.s3.intercept = lag
        eventually(lambda: len(listings) > 1)
        self.assertEqual([b["state"] for b in backups(self.cluster)], ["Verified"])

    def store_two_backups(self) -> list[dict[str, bytes]]:
        """Returns the objects of each backup. Both have a log, and the cluster no longer uses the bucket."""
        self.schedule()
        self.write()
        logship(self.cluster, "backup", "now")
        self.write()
        names = [b["name"] for b in backups(self.cluster)]
        logship(self.cluster, "backup", "unschedule")
        objects = self.s3.objects.copy()
        self.s3 = S3Server(self, self.folder)
        self.s3.objects.update(objects)
        self.location = (self.location[0], *self.s3.options, *self.location[3:])
        return [{key: objects[key] for key in objects if key.startswith(f"prod/{name}/")} for name in names]

    def test_a_backup_is_completed_during_the_fetch(self) -> None:
        _, newer = self.store_two_backups()
        del self.s3.objects[next(key for key in newer if key.endswith("/manifest"))]
        self.s3.intercept = lambda r, key: r.path.endswith("%2Flog%2F") and self.s3.objects.update(newer)
        self.fetch()
        self.assert_fetched_everything()

    def test_a_backup_expires_during_the_fetch(self) -> None:
        older, newer = self.store_two_backups()
        both = self.s3.objects
        for folder in "full", "log":
            def replace(request: Handler, key: str, folder: str = folder) -> None:
                if f"/{folder}/" in key:
                    self.s3.objects.update(newer)
                    for expired in older:
                        self.s3.objects.pop(expired, None)

            self.s3.objects, self.s3.intercept = {key: both[key] for key in both.keys() - newer.keys()}, replace
            self.fetch()
            self.assert_fetched_everything()
            shutil.rmtree(self.folder / "fetched")

    def test_the_empty_folders_of_a_versioned_bucket_are_not_backups(self) -> None:
        c = self.cluster
        self.s3.lists_empty_folders = True
        self.schedule("--keep", "2")
        first = backups(c)[0]["name"]
        logship(c, "backup", "now")
        second = backups(c)[1]["name"]
        self.s3.archived = {f"prod/{second}/full/000000"}
        logship(c, "backup", "now")
        advised(c, "DELETE_BACKUP", f"{second} is unreadable")
        eventually(lambda: first not in [b["name"] for b in backups(c)])
        logship(c, "backup", "delete", second)
        until_well(c)
        eventually(lambda: [b["state"] for b in c.get("/logship/backups")["backups"]], equals=["Verified"])

    def test_mistakes_are_named(self) -> None:
        self.s3.intercept = lambda r, key: r.command == "DELETE" and r.refuse(403, "ObjectLockedByBucketPolicy")
        self.assertIn("it forbids deleting", self.schedule(check=False).stderr)
        self.s3.intercept = lambda r, key: r.reply(404, b"<html>Not found</html>")
        self.assertRegex(self.fetch(check=False).stderr, r"\A.*the address of an S3 API\?\)\n\Z")
        (self.folder / "passphrase").write_text("x" * 100_000)
        self.assertIn("is larger than 64 KiB", self.fetch(check=False).stderr)

    def test_the_region_comes_from_the_aws_configuration(self) -> None:
        config = self.folder / "config"
        config.write_text("[default]\nregion = us-west-2\n[profile prod]\nregion = eu-north-1\n")
        regions = []
        self.s3.intercept = lambda r, key: regions.append(r.headers["Authorization"].split("/")[2])
        with unittest.mock.patch.dict(os.environ, AWS_CONFIG_FILE=str(config), AWS_PROFILE="prod", AWS_REGION="",
                                      AWS_DEFAULT_REGION=""):
            for options in (), ("--s3-region", "given"):
                self.cluster.logship("backup", "list", "--from", *self.location, *options)
        self.assertEqual(list(dict.fromkeys(regions)), ["eu-north-1", "given"])


if __name__ == "__main__":
    unittest.main()
