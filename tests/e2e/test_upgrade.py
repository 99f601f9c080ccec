"""A cluster of an earlier release is upgraded one master at a time, under load, and goes back.

scripts/build-earlier makes the old program, unless LOGSHIP_OLD names one. The soak also runs these tests with the
oldest release. test_combined.py upgrades a cluster that has every feature turned on."""
import pathlib
import re
import signal
import unittest

import cluster
import packages
from cluster import Cluster, config_map, eventually, replica_set
from writers import Writers

PODS = "/api/v1/namespaces/default/pods"
# The format in a data directory's file `identity`, as a msgpack integer. A release refuses formats above its own.
FORMAT = re.compile(rb"(?<=\xa6format)(?:[\x00-\x7f]|\xce....)", re.DOTALL)


def format_of(directory: pathlib.Path) -> int:
    return int.from_bytes(FORMAT.findall((directory / "identity").read_bytes())[0][-4:])


def supported_format(c: Cluster) -> int:
    return c.get("/logship/status", master=1)["masters"][0]["format"]


def pod(name, cpu, **spec):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
        "containers": [{"name": "a", "image": "i", "resources": {"requests": {"cpu": cpu}}}], **spec}}


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.old = packages.earlier_program()
        self.cluster = Cluster("--nodes", "0", "--sim-nodes", "2", "--runtime", "sim", "--keyframe-entries", "300",
                               program=self.old)
        self.addCleanup(self.cluster.close)
        self.cluster.program = cluster.LOGSHIP

    def builds(self):
        return {m["name"]: m.get("build") for m in self.cluster.get("/logship/status")["masters"]}

    def stop(self, master):
        self.cluster.kill(f"m{master}", signal.SIGTERM)
        eventually(lambda: not self.cluster.running(f"m{master}"))

    def start_with(self, program, master):
        """As `systemctl restart` does after another package was installed."""
        self.stop(master)
        self.start(program, master)

    def start(self, program, master):
        c = self.cluster
        c.program = program
        try:
            c.up()
        finally:
            c.program = cluster.LOGSHIP
        eventually(lambda: c.call("GET", "/readyz", master=master)[0] == 200)

    def create(self, path, body):
        status, said = self.cluster.call_with_retry("POST", path, body)
        self.assertIn(status, (201, 409), said)

    def make_changes(self, step):
        """Of many kinds: each is one that builds might fold differently."""
        ns = "/api/v1/namespaces/default"
        self.create(ns + "/secrets", {**config_map(f"s{step}", k="dmFsdWU="), "kind": "Secret"})
        self.create("/apis/apps/v1/namespaces/default/replicasets", replica_set(f"set{step}", 3))
        self.create("/apis/batch/v1/namespaces/default/jobs", {
            "kind": "Job", "apiVersion": "batch/v1", "metadata": {"name": f"job{step}"},
            "spec": {"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "a", "image": "i"}]}}}})
        self.create("/api/v1/namespaces", {"metadata": {"name": f"ns{step}"}})
        self.cluster.call_with_retry("DELETE", f"/api/v1/namespaces/ns{step}")
        self.create(PODS, pod(f"huge{step}", "1000"))  # fits nowhere
        # Needs the room of others: builds that know preemption note on which node.
        self.create(PODS, pod(f"urgent{step}", "3", priorityClassName="urgent"))

    def check(self, writers, step):
        writers.wait_for_writes(200)
        self.make_changes(step)
        writers.wait_for_writes(200)

    def test_one_master_after_the_other(self):
        c = self.cluster
        c.wait_for_nodes(2)
        self.create("/apis/scheduling.k8s.io/v1/priorityclasses",
                    {"metadata": {"name": "urgent"}, "value": 1000})
        for node in c.get("/api/v1/nodes")["items"]:  # leaves no room, so that urgent pods need that of others
            cpu = int(node["status"]["allocatable"]["cpu"])
            for k in range(4):
                self.create(PODS, pod(f"fills-{node['metadata']['name']}-{k}", f"{cpu * 240}m"))
        writers = Writers(c)
        self.addCleanup(writers.stop)
        self.check(writers, 0)
        old, old_format = self.builds()["m1"], supported_format(c)
        for done, master in enumerate((2, 1, 3), 1):
            self.stop(master)
            writers.wait_for_writes(400)  # more than a keyframe
            c.up()
            eventually(lambda m=master: c.call("GET", "/readyz", master=m)[0] == 200)
            self.check(writers, master)
            self.assertEqual([k for k in (1, 2, 3) if not c.running(f"m{k}")], [])
            eventually(lambda n=done: list(self.builds().values()).count(old) == 3 - n)
            if done == 2:  # the way back is still open, whatever the new masters have written
                self.start_with(self.old, 2)
                self.check(writers, 4)
                eventually(lambda: self.builds()["m2"] == old)
                self.start_with(cluster.LOGSHIP, 2)
        writers.stop()
        eventually(lambda: c.get(PODS + "/urgent0")["spec"].get("nodeName"))

        def healthy(master):
            said = c.get("/logship/status", master=master)
            concerns = [text for text in said["concerns"] if "disk" not in text]  # of the machine that runs the tests
            self.assertEqual((said["serves"], concerns), (True, []))
            return said
        for master in (1, 2, 3):
            writers.check(self, master)
            said = eventually(lambda: healthy(master))
            self.assertEqual(len({(m["build"], m["format"]) for m in said["masters"]}), 1)
        eventually(lambda: c.logship("past", "erase", "pod/urgent0", "--kubeconfig", c.kubeconfig))
        last = c.wait_until_idle()
        for master in (1, 2, 3):
            out = c.logship("replay", "--dir", c.dir / f"m{master}", "--until", last["revision"], "--digest").stdout
            self.assertIn(last["digest"], out)

        # Without a new format, the way back stays open. The test then marks the directory as a later version would.
        identity = c.dir / "m2/identity"
        marked = identity.read_bytes()
        if format_of(c.dir / "m2") <= old_format:
            self.start_with(self.old, 2)
            c.wait_for_agreement()
            self.stop(2)
            identity.write_bytes(FORMAT.sub(bytes([old_format + 1]), marked))
        else:
            self.stop(2)

        # Now the old build ends before it has touched the data, or the cluster.
        with self.assertRaises(AssertionError):
            self.start(self.old, 2)
        self.assertIn("was written by a version of logship with another format", c.process_log("m2"))
        identity.write_bytes(marked)
        c.up()
        c.wait_for_agreement()


class CompressedHistory(unittest.TestCase):
    def test_versions_without_compression_are_refused_until_the_history_is_expanded(self) -> None:
        old = packages.earlier_program()
        knows_compression = "--history-compression" in packages.run(old, "master", "--help")
        # Two masters keep the old version, so that the cluster level cannot be the reason for a refusal.
        c = Cluster("--nodes", "0", "--runtime", "sim", "--keyframe-entries", "10", program=old)
        self.addCleanup(c.close)
        old_format = supported_format(c)

        def restart(program: str, *options: str) -> None:
            c.kill("m1", signal.SIGTERM)
            eventually(lambda: not c.running("m1"))
            c.program = program
            c.up(*options)

        def history() -> dict:
            return c.get("/logship/status", master=1)["history"]

        def check_with_old_version() -> None:
            c.program = old
            c.logship("verify", "--dir", c.dir / "m1")
            replayed = c.logship("replay", "--dir", c.dir / "m1", "--until", before["revision"], "--digest").stdout
            self.assertIn(before["digest"], replayed)

        if knows_compression:  # The new version must be the one that compresses.
            restart(old, "--history-compression", "disabled")
        for k in range(10):
            c.create(config_map(f"large{k}", text=f"line {k}\n" * 130000))
        c.create(config_map("last"))
        before = c.wait_until_idle()

        restart(cluster.LOGSHIP, *(["--history-compression", "enabled"] if knows_compression else []))
        eventually(lambda: 0 < history()["diskBytes"] < history()["uncompressedBytes"] / 8)
        status = c.logship("status", "--kubeconfig", c.kubeconfig, "--server", f"https://127.0.0.1:{c.port}",
                           check=False)
        self.assertIn("The history of m1 is compressed from", status.stdout)
        c.logship("verify", "--dir", c.dir / "m1")
        self.assertGreater(format_of(c.dir / "m1"), old_format)
        if knows_compression:
            check_with_old_version()
        else:
            c.program = old
            refusal = c.logship("replay", "--dir", c.dir / "m1", "--digest", check=False).stderr
            self.assertIn("with another format", refusal)

        restart(cluster.LOGSHIP, "--history-compression", "disabled")
        eventually(lambda: "history is expanded" in c.process_log("m1"))
        self.assertFalse(history()["compressed"])
        self.assertLessEqual(format_of(c.dir / "m1"), old_format)
        check_with_old_version()


if __name__ == "__main__":
    unittest.main()
