"""A master that has lost its disk is replaced by one with a new id."""
import os
import json
import shutil
import signal
import unittest

from advice import advised, until_well
from cluster import Cluster, config_map, eventually
from machines import Machines
from workload import CONFIG_MAPS


class Replace(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster("--nodes", "0", "--sim-nodes", "1", "--runtime", "sim",
                               "--keyframe-entries", "100")
        self.addCleanup(self.cluster.close)

    def write(self, name, master=1):
        maps, seen = "/api/v1/namespaces/default/configmaps", []

        def created():
            seen.append(self.cluster.call("POST", maps, config_map(name), master=master)[0])
            return seen[-1] in (201, 409)
        eventually(created)
        self.assertTrue(seen[-1] == 201 or len(seen) > 1, "the config map existed before")

    def replace(self, name, **kwargs):
        return self.cluster.logship("master", "replace", "--dir", os.path.relpath(self.cluster.dir), name, **kwargs)

    def masters(self, master=1):
        return self.cluster.get("/logship/masters", master=master)

    def wipe(self, name):
        self.cluster.kill(name)
        shutil.rmtree(self.cluster.dir / name)

    def test_wiped_master_is_replaced_and_its_successor_votes(self):
        leader = self.cluster.leader()
        lost = next(m for m in ("m1", "m2", "m3") if m != leader)
        slot = int(lost[1])
        other = next(k for k in (1, 2, 3) if k not in (slot, int(leader[1])))
        for n in range(150):
            self.write(f"before-{n}", int(leader[1]))

        # A master that still runs cannot be replaced.
        refused = self.replace(lost, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("only a master that has lost its data can be replaced", refused.stderr)
        status, body = self.cluster.call_with_retry("POST", f"/logship/masters?replace={lost}")
        self.assertEqual(status, 409)
        self.assertRegex(body["leader"], "m[123]")
        self.assertIn("alive", body["message"])

        self.wipe(lost)
        self.write("between", int(leader[1]))
        up = self.cluster.logship("up", "--dir", self.cluster.dir, "--detach", check=False)
        self.assertEqual(up.returncode, 1, up.stdout)
        self.assertIn(f"logship master replace --dir {self.cluster.dir} {lost}", up.stdout)

        done = self.replace(lost)
        successor = f"m{slot + 3}"
        self.assertIn(f"{successor} has caught up and votes", done.stdout)
        eventually(lambda: self.masters(slot)["masters"][slot - 1] == successor)
        self.assertEqual(self.cluster.get("/logship/status", master=slot)["self"], successor)
        self.cluster.wait_for_agreement()
        self.assertIn("is running", self.replace(lost).stdout)  # repeating the command is harmless

        # The successor votes: with another master down, there is no majority without it.
        self.cluster.kill(f"m{other}")
        self.write("with-its-vote", slot)
        self.assertEqual(self.cluster.up().returncode, 0)
        self.cluster.wait_for_agreement()
        self.cluster.kill(leader)
        eventually(lambda: self.cluster.status(slot).get("leader") not in (None, "", leader))
        self.write("without-the-leader", slot)
        self.assertEqual(self.cluster.up().returncode, 0)
        self.cluster.wait_for_agreement()

        log = self.cluster.logship("log", "--dir", self.cluster.dir / successor).stdout
        self.assertIn(f"Replaced masters {lost} by={successor}", log)
        log = self.cluster.logship("log", "--dir", self.cluster.dir, "-o", "json").stdout
        found = [e for e in map(json.loads, log.splitlines()) if e["event"] == "Replaced"]
        self.assertEqual([(e["name"], e["by"]) for e in found], [(lost, successor)])
        self.cluster.logship("verify", "--dir", self.cluster.dir)

    def test_restored_copy_is_refused_and_the_master_replaced(self):
        leader = self.cluster.leader()
        lost = next(m for m in ("m1", "m2", "m3") if m != leader)
        slot = int(lost[1])
        self.cluster.kill(lost)
        copy = self.cluster.dir / "copy"
        shutil.copytree(self.cluster.dir / lost, copy)
        self.cluster.up()
        for n in range(20):
            self.write(f"since-{n}", int(leader[1]))
        eventually(lambda: self.cluster.status(slot).get("leader"))
        self.cluster.kill(lost)
        shutil.rmtree(self.cluster.dir / lost)
        shutil.copytree(copy, self.cluster.dir / lost)
        self.cluster.up()
        eventually(lambda: f"'logship master replace --dir DIR {lost}'" in self.cluster.process_log(lost))
        eventually(lambda: not self.cluster.running(lost))
        self.replace(lost)
        # A follower learns of the change with the next message from the leader.
        eventually(lambda: self.masters()["masters"][slot - 1] == f"m{slot + 3}")
        self.cluster.wait_for_agreement()


class LostMemberLists(unittest.TestCase):
    def test_every_master_rebuilds_its_list_from_the_log(self):
        machines = Machines()
        self.addCleanup(machines.close)
        a, *others = everyone = [machines.add(name) for name in "abc"]
        a.set_up("init", "--no-node")
        for machine in others:
            machine.set_up("join", a.token("--master"), "--no-node")
        for machine in everyone:
            until_well(machine)
        for machine in everyone:
            machine.kill()
        files = [next(machine.data.glob("m[0-9]/members")) for machine in everyone]
        for machine, file in zip(everyone, files):
            file.unlink()
            machine.start("master")
        until_well(a)
        eventually(lambda: all(file.exists() for file in files))


class OlderCopies(unittest.TestCase):
    def test_a_majority_of_older_copies_does_not_overwrite_the_intact_master(self):
        """The intact master has not saved what it saw of the others, so nobody is refused."""
        def create(machine, name):
            eventually(lambda: machine.call("POST", CONFIG_MAPS, config_map(name))[0] in (201, 409))

        machines = Machines()
        self.addCleanup(machines.close)
        a, b, c = everyone = [machines.add(name) for name in "abc"]
        a.set_up("init", "--no-node")
        for machine in b, c:
            machine.set_up("join", a.token("--master"), "--no-node")
        data = {machine: next(machine.data.glob("m[0-9]")) for machine in everyone}
        for machine in everyone:
            os.kill(machine.pid("master"), signal.SIGSTOP)
            shutil.copytree(data[machine], machine.data / "copy", ignore=shutil.ignore_patterns("ballast"))
            os.kill(machine.pid("master"), signal.SIGCONT)
        for name in "only-intact-1", "only-intact-2":
            create(c, name)
        for machine in everyone:
            machine.kill()
        shutil.copy(c.data / "copy" / "past", data[c])
        for machine in a, b:
            shutil.rmtree(data[machine])
            (machine.data / "copy").rename(data[machine])
            machine.start("master")
        create(a, "only-copies")
        c.start("master")
        advised(a, "CHOOSE_BRANCH", "m3: it has committed changes that the leader lacks")
        self.assertEqual(c.call("GET", CONFIG_MAPS)[0], 503)

        restore = advised(a, "RESTORE_DIRECTORIES").command("logship init", DIRS=machines.dir / "disks")[1:]
        for machine in everyone:
            machine.kill()
            shutil.copytree(data[machine], machines.dir / "disks" / data[machine].name)
        refused = c.set_up(*restore, "--no-node", check=False)
        self.assertRegex(refused.stderr, r"(?s)branch m[12]: .*kubernetes-admin.*branch m3: .*--branch NAME")
        self.assertIn("it lacks the", c.set_up(*restore, "--no-node", "--branch", "m3").stdout)
        until_well(c)
        self.assertEqual([c.call("GET", f"{CONFIG_MAPS}/{name}")[0] for name in ("only-intact-2", "only-copies")],
                         [200, 404])


if __name__ == "__main__":
    unittest.main()
