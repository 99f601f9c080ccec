"""Mistakes that concern whole masters and agents: missing data disks, wrong clocks, two agents for one node."""
import datetime
import fcntl
import os
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest

from advice import advised, until_well
from cluster import LOGSHIP, QUICK_ELECTIONS, Cluster, config_map, eventually
from fake_clock import FAKETIME, wall_clock_ahead
from machines import Machines

AN_HOUR_AHEAD = wall_clock_ahead("+3600")


class Story(unittest.TestCase):
    def cluster(self, *options, **more):
        c = Cluster(*(options or ("--nodes", "0")), **more)
        self.addCleanup(c.close)
        return c

    def command(self, cluster, name):
        """The command line with which a process of the cluster runs."""
        words = pathlib.Path(f"/proc/{cluster.pids()[name]}/cmdline").read_bytes().split(b"\0")[1:-1]
        return [w.decode() for w in words]

    def start(self, words, env=None):
        """Starts `logship words...`. Returns a function that reads what it has said."""
        out = tempfile.TemporaryFile("w+")
        process = subprocess.Popen([LOGSHIP, *words], stdout=out, stderr=out, env={**os.environ, **(env or {})})
        self.addCleanup(lambda: (process.kill(), process.wait(), out.close()))

        def said(*parts):
            text = os.pread(out.fileno(), 1 << 20, 0).decode()  # A seek would also move the place where it writes.
            assert all(p in text for p in parts), text
            return text
        said.process = process
        return said


def age(cluster, name, master=1):
    """How many seconds ago a config map was created, according to the masters."""
    found = eventually(lambda: cluster.get(f"/api/v1/namespaces/default/configmaps/{name}", master))
    created = found["metadata"]["creationTimestamp"]
    return time.time() - datetime.datetime.fromisoformat(created.replace("Z", "+00:00")).timestamp()


@unittest.skipIf(not FAKETIME, "libfaketime is not installed")
class Clocks(Story):
    maps = "/api/v1/namespaces/default/configmaps"

    def restart(self, cluster, name, env=None):
        command = self.command(cluster, name)
        cluster.kill(name)
        return self.start(command, env)

    def test_a_master_that_is_an_hour_ahead_leaves_leading_to_others(self):
        c = self.cluster("--nodes", "0", *QUICK_ELECTIONS)
        leader = c.leader()
        wrong = next(k for k in (1, 2, 3) if f"m{k}" != leader)
        ahead = self.restart(c, f"m{wrong}", AN_HOUR_AHEAD)
        eventually(lambda: "ahead of those of the other masters" in "".join(c.status(wrong)["concerns"]))
        clocks = {m["name"]: m["clockAheadSeconds"] for m in c.status(wrong)["masters"]}
        self.assertTrue(-3700 < clocks[leader] < -3500, clocks)
        self.assertEqual(c.call_with_retry("POST", self.maps, config_map("young"))[0], 201)
        eventually(lambda: c.get(f"{self.maps}/young", wrong))
        shown = c.kubectl("get", "configmap", "young", "--no-headers", master=wrong).stdout
        self.assertRegex(shown, r" \d+s$")
        recent = c.get("/logship/past/changes?resource=configmaps&name=young&since=10m", wrong)
        self.assertEqual(len(recent["items"]), 1)
        leader = eventually(lambda: (name := c.leader()) != f"m{wrong}" and name)
        c.kill(leader, 19)  # SIGSTOP: the others elect one of them
        third = next(k for k in (1, 2, 3) if k != wrong and f"m{k}" != leader)
        eventually(lambda: c.status(third)["leader"] == f"m{third}")
        eventually(lambda: c.call("POST", self.maps, config_map("new"), master=third)[0] in (201, 409))
        self.assertTrue(abs(age(c, "new", third)) < 60)
        c.kill(leader, 18)
        advised(c, "SET_CLOCK", f"^- m{wrong}: ")
        ahead.process.kill()
        ahead.process.wait()
        c.up()
        until_well(c)

    def test_two_masters_cannot_tell_whose_clock_is_right(self):
        c = self.cluster()
        c.kill("m3")
        ahead = self.restart(c, "m2", AN_HOUR_AHEAD)
        advised(c, "COMPARE_CLOCKS")
        ahead.process.kill()
        ahead.process.wait()
        c.up()
        until_well(c)

    def test_new_changes_get_the_right_time_when_a_clock_is_set_right(self):
        c = self.cluster(masters=1)
        ahead = self.restart(c, "m1", AN_HOUR_AHEAD)
        self.assertEqual(c.call_with_retry("POST", self.maps, config_map("ahead"))[0], 201)
        self.assertTrue(age(c, "ahead") < -3500)
        ahead.process.kill()
        ahead.process.wait()
        c.up()
        self.assertEqual(c.call_with_retry("POST", self.maps, config_map("right"))[0], 201)
        self.assertTrue(abs(age(c, "right")) < 60)
        since = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(minutes=1)
        moment = since.strftime("%Y-%m-%dT%H:%M:%SZ")
        later = c.logship("log", "--dir", c.dir, "--since", moment, "--kind", "configmaps").stdout
        self.assertIn("right", later)
        before = c.logship("log", "--dir", c.dir, "--until", moment, "--kind", "configmaps").stdout
        self.assertNotIn("right", before)


class EmptyDirectories(Story):
    def test_two_masters_without_their_disks_begin_no_new_cluster(self):
        c = self.cluster("--nodes", "0", "--sim-nodes", "1", "--runtime", "sim")
        self.assertEqual(c.call_with_retry("POST", "/api/v1/namespaces/default/configmaps", config_map("kept"))[0], 201)
        c.wait_until_idle()
        commands = [self.command(c, name) for name in ("m1", "m2")]
        c.kill(["m1", "m2", "m3"])
        for name in ("m1", "m2"):
            (c.dir / name).rename(c.dir / f"{name}-unmounted")
        masters = [self.start(words) for words in commands]
        for said in masters:
            eventually(lambda: said("has an empty directory", "m3 is not connected", "mount"))
        advised(c, "MOUNT_DISK")
        self.assertEqual(c.status(1)["leader"], "")
        self.assertEqual(c.call("GET", "/readyz")[0] // 100, 5)
        for said in masters:
            said.process.kill()
            said.process.wait()
        for name in ("m1", "m2"):
            (c.dir / name).rename(c.dir / f"{name}-empty")
            (c.dir / f"{name}-unmounted").rename(c.dir / name)
        c.up()
        eventually(lambda: c.get("/api/v1/namespaces/default/configmaps/kept")["metadata"]["name"], equals="kept")
        until_well(c)

    def test_masters_that_start_one_after_another_begin_a_cluster(self):
        c = self.cluster()
        commands = [self.command(c, name) for name in ("m1", "m2", "m3")]
        c.kill(["m1", "m2", "m3"])
        for name in ("m1", "m2", "m3"):
            (c.dir / name).rename(c.dir / f"{name}-old")
        for master, words in enumerate(commands, 1):
            self.start(words)
            eventually(lambda: c.status(master))
        self.assertRegex(eventually(c.leader), "m[123]")


class TwoAgents(Story):
    def test_a_second_agent_is_refused_with_the_address_of_the_first(self):
        c = self.cluster("--nodes", "0", "--sim-nodes", "1", "--runtime", "sim", masters=1)
        c.wait_for_nodes(1)
        node = c.get("/api/v1/nodes")["items"][0]["metadata"]["name"]
        words = ["node", "--driver", "sim", "--name", node, "--master", f"127.0.0.1:{c.port + 200}", "--token-file",
                 str(c.dir / "join-token"), "--ca", str(c.dir / "pki/ca.crt"), "--dir", str(c.dir / "second")]
        second = self.start(words)
        eventually(lambda: second(f"another agent runs the node {node}", "connected from 127.0.0.1:", "--name"))
        self.assertNotIn("lost", (c.dir / "logs/sim.log").read_text())
        self.assertEqual([n["status"]["conditions"][-1]["status"] for n in c.get("/api/v1/nodes")["items"]], ["True"])

    def test_a_simulated_node_replaces_its_connection_from_before_a_power_loss(self) -> None:
        machines = Machines()
        self.addCleanup(machines.close)
        m = machines.add("a")
        m.set_up("init")
        eventually(lambda: m.get("/api/v1/nodes/a")["status"]["conditions"])
        old = m.pid("node")
        self.addCleanup(os.kill, old, signal.SIGKILL)
        os.kill(old, signal.SIGSTOP)  # Its connection stays open, as after a power loss.
        m.start("node")
        pods, spec = "/api/v1/namespaces/default/pods", {"nodeName": "a", "containers": [{"name": "c", "image": "i"}]}
        self.assertEqual(m.call("POST", pods, {"metadata": {"name": "p"}, "spec": spec})[0], 201)
        eventually(lambda: "another agent" in m.log("node") or m.get(f"{pods}/p")["status"]["phase"] == "Running")
        self.assertNotIn("Give this agent another --name", m.log("node"))

    def test_a_second_agent_in_the_same_directory_does_not_start(self):
        with tempfile.TemporaryDirectory() as folder, open(f"{folder}/agent.lock", "w") as lock:
            lock.write("4711")
            lock.flush()
            fcntl.flock(lock, fcntl.LOCK_EX)
            second = self.start(["node", "--name", "n1", "--master", "127.0.0.1:9", "--token", "t", "--ca", "none",
                                 "--dir", folder])
            self.assertNotEqual(second.process.wait(60), 0)
            second("is in use by another agent (pid 4711)")
