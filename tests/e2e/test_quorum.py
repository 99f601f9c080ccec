"""Three masters of which one or more are killed or paused: no acknowledged write is lost."""
import signal
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster import QUICK_ELECTIONS, STEADY_ELECTION_MS, Cluster, eventually
from writers import Writers

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
# This is far more than a failover takes, and too little to wait for the election timeout of a steady cluster.
LONGEST_OUTAGE_SECONDS = STEADY_ELECTION_MS / 1000 / 2


class Failover(unittest.TestCase):
    def start(self, *options):
        self.cluster = Cluster("--nodes", "0", "--sim-nodes", "1", "--runtime", "sim",
                               "--keyframe-entries", "300", *options)
        self.addCleanup(self.cluster.close)

    def check_masters_agree(self):
        """All masters have one revision and one digest, and the log of each replays to the same state."""
        digest = self.cluster.wait_for_agreement()
        for k in (1, 2, 3):
            out = self.cluster.logship("replay", "--dir", self.cluster.dir / f"m{k}", "--until",
                                       digest["revision"], "--digest").stdout
            self.assertIn(digest["digest"], out)

    def check_outage(self, victim, signal_number, repair):
        """Writes go on while the victim is away, and none is lost."""
        writers = Writers(self.cluster)
        writers.wait_for_writes()
        began = time.monotonic()
        self.cluster.kill(victim, signal_number)
        writers.wait_for_writes()
        writers.stop()
        gap = writers.longest_gap(began)
        print(f"{gap:.2f} s without an acknowledged write")
        repair()
        self.check_nothing_is_lost(writers)
        self.assertLess(gap, LONGEST_OUTAGE_SECONDS)

    def check_nothing_is_lost(self, writers):
        for master in (1, 2, 3):
            eventually(lambda m=master: self.cluster.status(m).get("leader"))
            writers.check(self, master)
        self.check_masters_agree()

    def test_leader_is_killed_while_clients_write(self):
        """The followers see the connection close, and do not wait for the election timeout."""
        self.start()
        self.check_outage(self.cluster.leader(), signal.SIGKILL, self.cluster.up)

    def test_follower_is_killed_while_clients_write(self):
        """No master waits for the follower, and there is no election."""
        self.start()
        leader, term = self.cluster.leader(), self.cluster.status()["term"]
        self.check_outage(self.others(leader)[0], signal.SIGKILL, self.cluster.up)
        self.assertEqual((self.cluster.leader(), self.cluster.status()["term"]), (leader, term))

    def test_leader_is_paused_and_resumed(self):
        self.start(*QUICK_ELECTIONS)
        leader = self.cluster.leader()
        self.check_outage(leader, signal.SIGSTOP, lambda: self.cluster.kill(leader, signal.SIGCONT))

    @staticmethod
    def others(name):
        return [m for m in ("m1", "m2", "m3") if m != name]

    def test_racing_patches_of_a_large_object_each_apply_once(self) -> None:
        """Followers patch their own copies, which are often stale, and forward deltas against them."""
        self.start()
        data = {f"key{i}": str(i) * 100 for i in range(200)}
        body = {"metadata": {"name": "large", "finalizers": ["example.com/first"]}, "data": data}
        self.assertEqual(self.cluster.call("POST", CONFIG_MAPS, body)[0], 201)
        names = [f"example.com/f{i:02}" for i in range(18)]

        def append(i: int) -> int:
            patch = [{"op": "add", "path": "/metadata/finalizers/-", "value": names[i]}]
            return self.cluster.call("PATCH", CONFIG_MAPS + "/large", patch, master=i % 3 + 1,
                                     headers={"Content-Type": "application/json-patch+json"})[0]

        with ThreadPoolExecutor(3) as pool:
            self.assertEqual(set(pool.map(append, range(len(names)))), {200})
        stored = self.cluster.get(CONFIG_MAPS + "/large")
        self.assertEqual(sorted(stored["metadata"]["finalizers"][1:]), names)
        self.assertEqual(stored["data"], data)

    def test_all_masters_are_killed_at_once(self):
        self.start()
        writers = Writers(self.cluster)
        writers.wait_for_writes()
        self.cluster.kill(["m1", "m2", "m3"])
        writers.stop()
        self.cluster.up()
        self.check_nothing_is_lost(writers)

    def test_masters_are_killed_one_after_the_other(self):
        self.start(*QUICK_ELECTIONS)
        writers = Writers(self.cluster)
        for round_ in range(6):
            self.cluster.kill(f"m{round_ % 3 + 1}", settle=False)
            time.sleep(0.4)
            self.cluster.up(settle=False)
        writers.wait_for_writes()
        writers.stop()
        self.check_nothing_is_lost(writers)

    def test_without_a_quorum_writes_wait_and_reads_are_refused(self):
        self.start(*QUICK_ELECTIONS)
        leader = self.cluster.leader()
        self.cluster.kill(self.others(leader))
        survivor = int(leader[1:])
        status, body = self.cluster.call("GET", "/api/v1/namespaces", master=survivor, timeout=60)
        self.assertIn(status, (503, 504), body)
        status, _ = self.cluster.call("GET", "/api/v1/namespaces?resourceVersion=0",
                                      master=survivor)
        self.assertEqual(status, 200, "a client that accepts any state is refused")
        self.cluster.up()
        eventually(lambda: self.cluster.get("/api/v1/namespaces", master=survivor))
