"""Backups of running clusters, and new quorums from them or from what is left of a lost one."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from cluster import LOGSHIP, Cluster, config_map, eventually, replica_set
from writers import Writers

MAPS = "/api/v1/namespaces/default/configmaps"
PODS = "/api/v1/namespaces/default/pods"
SECRETS = "/api/v1/namespaces/default/secrets"
CRONJOBS = "/apis/batch/v1/namespaces/default/cronjobs"


class Story(unittest.TestCase):
    def cluster(self, *options, masters=3):
        c = Cluster(*(options or ("--nodes", "0")), masters=masters)
        self.addCleanup(c.close)
        return c

    def folder(self):
        path = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-"))
        self.addCleanup(shutil.rmtree, path, ignore_errors=True)
        return path

    def backup(self, cluster, path, *source, **kwargs):
        """The file `backup` of a new backup."""
        cluster.logship("backup", *(source or ("--dir", cluster.dir)), "--to", path, **kwargs)
        return json.loads((path / "backup").read_text())

    def refuses(self, cluster, words, *args):
        done = cluster.logship(*args, check=False)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertRegex(done.stderr, words)

    def lose(self, cluster, *masters):
        cluster.kill(masters)
        for name in masters:
            shutil.rmtree(cluster.dir / name)

    def names(self, cluster):
        return {m["metadata"]["name"] for m in cluster.get(MAPS)["items"]}


class LostCluster(Story):
    def test_a_backup_under_load_brings_everything_back(self):
        c = self.cluster("--nodes", "0", "--sim-nodes", "2", "--runtime", "sim")
        folder = self.folder()
        c.wait_for_nodes(2)
        c.call("POST", "/apis/apps/v1/namespaces/default/replicasets", replica_set("web", 3))
        running = eventually(lambda: self.running_pods(c, 3))
        writers = Writers(c)
        writers.wait_for_writes()
        before = set(writers.acknowledged)
        pki = c.dir / "pki"
        made = self.backup(c, folder / "asked", "--server", f"https://127.0.0.1:{c.port + 1}", "--ca", pki / "ca.crt",
                           "--cert", pki / "admin.crt", "--key", pki / "admin.key")
        read = self.backup(c, folder / "read")
        writers.wait_for_writes()
        writers.stop()
        eventually(lambda: "kubernetes-admin read the past: /logship/backup" in
                   c.logship("log", "--dir", c.dir, "--kind", "events").stdout)
        self.assertEqual(c.logship("replay", "--dir", c.dir, "--until", read["revision"], "--digest").stdout.strip(),
                         json.dumps({"revision": read["revision"], "digest": read["digest"]}, separators=(",", ":")))
        last = int(c.get(MAPS)["metadata"]["resourceVersion"])
        self.lose(c, "m1", "m2", "m3")
        (pki / "ca.key").rename(folder / "ca.key")  # in a safe place: the masters keep their certificates

        told = c.logship("restore", "--from", folder / "asked", "--dir", c.dir).stdout
        self.assertIn(f"up to revision {made['revision']} ", told)
        c.up()
        names = self.names(c)
        kept = {name for name, (revision, _) in writers.acknowledged.items() if revision <= made["revision"]}
        self.assertLessEqual(before, kept)
        self.assertEqual(kept, {n for n in names if n.startswith("w")} - set(writers.unknown))

        # Clients: revisions go on above all that were given out, and who saw a lost one lists anew.
        status, new = c.call("POST", MAPS, config_map("after"))
        self.assertEqual(status, 201)
        self.assertGreater(int(new["metadata"]["resourceVersion"]), last)
        for seen in (made["revision"] + 1, last):
            status, event = c.call("GET", f"{MAPS}?watch=true&resourceVersion={seen}")
            self.assertEqual((event["type"], event["object"]["code"]), ("ERROR", 410))

        # Nodes find their pods, and the past is still there.
        c.wait_for_nodes(2)
        self.assertEqual(eventually(lambda: self.running_pods(c, 3)), running)
        log = c.logship("log", "--dir", c.dir, "--kind", "configmaps", "--name", min(kept)).stdout
        self.assertRegex(log, r"^\d+ \S+ kubernetes-admin Created configmaps default/" + min(kept))
        self.assertIn("Restored masters", c.logship("log", "--dir", c.dir, "--since", last).stdout)
        self.assertEqual(c.logship("verify", "--dir", folder / "read").stdout.split("\n")[-2], "  good")

    def running_pods(self, cluster, count):
        pods = {p["metadata"]["uid"] for p in cluster.get(PODS)["items"] if p["status"].get("phase") == "Running"}
        return pods if len(pods) == count else None

    def test_the_last_master_makes_a_new_quorum(self):
        c = self.cluster()
        writers = Writers(c)
        writers.wait_for_writes()
        hot = self.folder() / "hot"
        subprocess.run(["cp", "-a", c.dir, hot], check=False)
        writers.wait_for_writes(20)
        self.lose(c, "m1", "m2")
        writers.stop()
        c.kill("m3")
        told = c.logship("restore", "--from", c.dir / "m3", "--dir", c.dir).stdout
        self.assertIn("later changes may be lost", told)
        revision = int(re.search(r"up to revision (\d+) of 20", told)[1])
        c.up()
        kept = {name for name, (at, _) in writers.acknowledged.items() if at <= revision}
        self.assertGreater(len(kept), 60)
        self.assertLessEqual(kept, self.names(c))
        self.assertEqual(c.get("/logship/masters")["masters"], ["m4", "m5", "m6"])

        # A copy of the files of running masters fits together or not: nothing in between.
        new = hot.parent / "new"
        done = c.logship("restore", "--from", hot, "--dir", new, check=False)
        if done.returncode:
            self.assertIn("take a copy with 'logship backup'", done.stderr)
            self.assertFalse(any(new.glob("m*")))
        else:
            self.assertRegex(done.stdout, r"m4  replaces master 1:  --id 4 --cluster [0-9a-f-]{36}\n")
            c.logship("verify", "--dir", new)


class LostMaster(Story):
    def test_log_and_backup_continue_on_another_master(self):
        c = self.cluster()
        config = ["--kubeconfig", str(c.kubeconfig)]
        readers = []
        for output in ([], ["-o", "json"]):
            reader = subprocess.Popen(["timeout", "120", LOGSHIP, "log", "-f", "--name", "seen", *config, *output],
                                      stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
            self.addCleanup(reader.communicate)
            self.addCleanup(reader.terminate)
            readers.append(reader)
        c.call("POST", MAPS, config_map("seen"))
        for reader in readers:
            self.assertIn("Created", reader.stdout.readline())
        c.kill(["m1"])
        c.call_with_retry("DELETE", f"{MAPS}/seen")
        for reader in readers:
            self.assertIn("Removed", reader.stdout.readline())
        self.backup(c, self.folder() / "a", *config, "--as", "ann", "--as-group", "system:masters")
        self.backup(c, self.folder() / "b", "--dir", c.dir, "--server", f"https://127.0.0.1:{c.port + 1}")
        self.assertIn("did you mean 'logship backup list'", c.logship("backup", "lst", check=False).stderr)


class Fork(Cluster):
    """`logship fork` with these options."""
    def up(self):
        return self.logship("fork", "--dir", self.dir, "--api-port", self.port, *self.options)

    def places(self):
        """The node of each pod, once all are running."""
        pods = self.get(PODS)["items"]
        assert all(p["status"].get("phase") == "Running" and "deletionTimestamp" not in p["metadata"] for p in pods)
        return {p["metadata"]["name"]: p["spec"]["nodeName"] for p in pods}


class Forks(Story):
    def fork(self, *options):
        f = Fork(*options, masters=1)
        self.addCleanup(f.close)
        return f

    def patch(self, cluster, path, changes):
        status, answer = cluster.call("PATCH", path, changes, headers={"Content-Type": "application/merge-patch+json"})
        self.assertEqual(status, 200, answer)

    def drain(self, fork, node):
        """How many pods each node has afterwards."""
        fork.kubectl("drain", node, "--force")
        places = eventually(lambda: len(fork.places()) == 6 and fork.places())
        return sorted(places.values())

    def test_an_earlier_moment_runs_in_a_sandbox(self):
        c = self.cluster("--nodes", "0", "--sim-nodes", "3", "--runtime", "sim", masters=1)
        c.wait_for_nodes(3)
        self.patch(c, "/api/v1/nodes/sim-2", {"spec": {"taints": [{"key": "kept", "effect": "NoSchedule"}]}})
        self.patch(c, "/api/v1/nodes/sim-0", {"metadata": {"labels": {"zone": "a"}}})
        c.call("POST", SECRETS, {"metadata": {"name": "password"}, "stringData": {"key": "value"}})
        c.call("POST", "/apis/apps/v1/namespaces/default/replicasets", replica_set("web", 6))
        before = eventually(lambda: len(Fork.places(c)) == 6 and Fork.places(c))
        then = c.get(PODS)["metadata"]["resourceVersion"]
        self.patch(c, "/apis/apps/v1/namespaces/default/replicasets/web", {"spec": {"replicas": 1}})
        self.patch(c, "/api/v1/nodes/sim-2", {"spec": {"taints": None}})
        after = eventually(lambda: len(Fork.places(c)) == 1 and Fork.places(c))

        fork = self.fork("--from", c.dir, "--at", then)
        self.assertEqual(eventually(fork.places), before)
        nodes = {n["metadata"]["name"]: n for n in fork.get("/api/v1/nodes")["items"]}
        self.assertEqual(sorted(nodes), ["sim-0", "sim-1", "sim-2"])
        self.assertEqual(nodes["sim-0"]["metadata"]["labels"]["zone"], "a")
        self.assertEqual(nodes["sim-0"]["status"]["allocatable"]["cpu"], "32")
        self.assertNotIn("data", fork.get(f"{SECRETS}/password"))
        done = c.kubectl("--server", f"https://127.0.0.1:{fork.port}", "--certificate-authority",
                         fork.dir / "pki/ca.crt", "get", "pods", check=False)
        self.assertIn("You must be logged in to the server", done.stderr)
        moved = self.drain(fork, "sim-0")
        self.assertEqual(moved, ["sim-1"] * 6)  # not to sim-2, which had a taint then
        self.assertEqual(Fork.places(c), after)
        told = c.logship("fork", "compare", "--dir", fork.dir).stdout
        self.assertRegex(told, r"default +ReplicaSet/web +sim-0 +3 +0\n")
        self.assertIn("\n3 pods are on other nodes\n", told)

        # The same again, from the running master, gives the same.
        again = self.fork("--kubeconfig", c.kubeconfig, "--at", then)
        self.assertEqual(self.drain(again, "sim-0"), moved)
        self.assertEqual(c.logship("fork", "compare", "--dir", fork.dir, "--with", again.dir).stdout,
                         "0 pods are on other nodes\n")
        self.assertEqual(list(again.dir.parent.glob(again.dir.name + ".*")), [])

        self.refuses(c, "exists, and nothing is overwritten", "fork", "--from", c.dir, "--dir", fork.dir)
        self.refuses(c, "is in the future", "fork", "--from", c.dir, "--at", "2999-01-01", "--dir", c.dir / "new")
        self.assertFalse((c.dir / "new").exists())

    def test_a_sandbox_with_another_scoring_strategy(self):
        c = self.cluster("--nodes", "0", "--sim-nodes", "3", masters=1)
        c.wait_for_nodes(3)
        c.kubectl("create", "deployment", "web", "--image=none", "--replicas=6")
        before = eventually(lambda: len(Fork.places(c)) == 6 and Fork.places(c))
        self.assertEqual(len(set(before.values())), 3)
        then = c.get(PODS)["metadata"]["resourceVersion"]
        c.kubectl("delete", "deployment", "web")

        used = {}
        for name in "LeastAllocated", "MostAllocated":
            fork = self.fork("--from", c.dir, "--at", then, "--scoring-strategy", name)
            self.assertEqual(eventually(fork.places), before)
            fork.kubectl("rollout", "restart", "deployment", "web")
            fork.kubectl("rollout", "status", "deployment", "web")
            after = eventually(lambda: len(fork.places()) == 6 and fork.places())
            self.assertFalse(set(before) & set(after))
            used[name] = len(set(after.values()))
        self.assertEqual(used, {"LeastAllocated": 3, "MostAllocated": 1})
        self.assertIn("\nnodes in use: BEGIN 3, NOW 1\n", c.logship("fork", "compare", "--dir", fork.dir).stdout)

        # The original goes on as before, and a fork of the fork packs, too.
        self.assertNotIn("MostAllocated", (c.dir / "cluster").read_text())
        second = self.fork("--from", fork.dir)
        self.assertIn("MostAllocated", (second.dir / "cluster").read_text())

    def cron_job(self, cluster, name):
        """A yearly one that has not run for years, and would catch up as soon as it is not suspended."""
        template = {"spec": {"restartPolicy": "Never", "containers": [{"name": "main", "image": "none"}]}}
        cluster.call("POST", CRONJOBS, {"metadata": {"name": name}, "spec": {
            "schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": {"spec": {"template": template}}}})
        self.patch(cluster, f"{CRONJOBS}/{name}/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})

    def test_a_sandbox_does_not_catch_up_on_cron_jobs(self):
        c = self.cluster("--nodes", "0", "--sim-nodes", "1", masters=1)
        self.cron_job(c, "early")
        fork = self.fork("--from", c.dir)
        self.cron_job(fork, "late")
        for name in "early", "late":
            self.patch(fork, f"{CRONJOBS}/{name}", {"spec": {"suspend": False}})
        jobs = eventually(lambda: fork.get("/apis/batch/v1/namespaces/default/jobs")["items"])
        self.assertEqual([j["metadata"]["name"].split("-")[0] for j in jobs], ["late"])


class BadInput(Story):
    def test_nothing_is_lost_or_overwritten(self):
        c, other, folder = self.cluster(masters=1), self.cluster(masters=1), self.folder()
        c.call("POST", MAPS, config_map("kept"))
        good, foreign = folder / "good", folder / "foreign"
        self.backup(c, good)
        self.backup(other, foreign)
        self.refuses(c, "good exists, and nothing is overwritten", "backup", "--dir", c.dir, "--to", good)
        self.refuses(c, "m1 is running; stop the masters first", "restore", "--from", good, "--dir", c.dir)
        self.refuses(c, "'logship backup' copies a running", "restore", "--from", c.dir, "--dir", folder / "new")
        self.refuses(c, "has expired or belongs to another cluster", "backup",
                     "--server", f"https://127.0.0.1:{c.port}", "--ca", c.dir / "pki/ca.crt",
                     "--cert", other.dir / "pki/admin.crt", "--key", other.dir / "pki/admin.key", "--to",
                     folder / "new")
        self.assertEqual(c.call("GET", "/logship/backup", headers={"Impersonate-User": "jane"})[0], 403)
        c.logship("down", "--dir", c.dir)
        self.refuses(c, "is from cluster .* belongs to cluster", "restore", "--from", foreign, "--dir", c.dir)
        self.refuses(c, "neither a backup nor", "restore", "--from", folder, "--dir", c.dir)

        log = next((good / "log").iterdir())
        for change in (lambda f: f.truncate(5 * 4096),
                       lambda f: (f.seek(9 * 4096), f.write(bytes(30 * 4096)))):
            broken = folder / "broken"
            shutil.copytree(good, broken)
            with open(broken / "log" / log.name, "r+b") as f:
                change(f)
            self.assertEqual(c.logship("verify", "--dir", broken, check=False).returncode, 1)
            self.refuses(c, "this backup is damaged", "restore", "--from", broken, "--dir", c.dir)
            shutil.rmtree(broken)

        key = (c.dir / "seal.key").read_bytes()
        (c.dir / "seal.key").write_bytes(bytes(32))
        self.refuses(c, "is not the key that encrypts the Secrets", "restore", "--from", good, "--dir", c.dir)
        (c.dir / "seal.key").write_bytes(key)
        self.assertEqual([p.name for p in c.dir.glob("m*")], ["m1"])
        c.logship("restore", "--from", good, "--dir", c.dir)  # a single master gets a new id, too
        c.up()
        self.assertIn("kept", self.names(c))

    @unittest.skipIf(os.geteuid() != 0, "only root can mount a small disk")
    def test_a_full_disk(self):
        c, disk = self.cluster(masters=1), self.folder()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100k", "tmpfs", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", disk])
        self.refuses(c, "[Nn]o space", "backup", "--dir", c.dir, "--to", disk / "copy")
        self.assertEqual(list(disk.iterdir()), [])
        c.logship("down", "--dir", c.dir)
        self.refuses(c, "[Nn]o space", "restore", "--from", c.dir, "--dir", disk / "new")
        self.assertEqual(list(disk.glob("new/*")), [])


if __name__ == "__main__":
    unittest.main()
