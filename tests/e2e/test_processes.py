"""`logship up` and `logship down` with zombies, and short runs of the benches."""
import contextlib
import ctypes
import json
import os
import select
import socketserver
import ssl
import subprocess
import threading
import time
import unittest
import unittest.mock

from cluster import LOGSHIP, Cluster

PR_SET_CHILD_SUBREAPER = 36


def adopt_orphans(yes):
    """Makes this process the parent of orphans below it. It does not wait for them, so they stay zombies."""
    ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, int(yes), 0, 0, 0)


def reap_orphans():
    adopt_orphans(False)
    try:
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    except ChildProcessError:
        pass


class SlowAnswers(socketserver.BaseRequestHandler):
    """Passes plain HTTP on to the first master, and holds back the answers to POST."""

    def handle(self):
        master = self.server.cluster.connect()
        master.connect()
        delay = 0
        with master.sock as onward, contextlib.suppress(OSError):
            while True:
                source = select.select([self.request, onward], [], [])[0][0]
                onward.setblocking(False)  # a session ticket makes it readable, and gives no data
                try:
                    data = source.recv(1 << 16)
                except ssl.SSLWantReadError:
                    continue
                onward.setblocking(True)
                if not data:
                    return
                if source is onward:
                    time.sleep(delay)
                    self.request.sendall(data)
                else:
                    delay = 1 if data.startswith(b"POST") else delay
                    onward.sendall(data)


class Processes(unittest.TestCase):
    def test_zombies_count_as_stopped(self):
        """As in a container whose first process does not reap orphans."""
        adopt_orphans(True)
        self.addCleanup(reap_orphans)
        cluster = Cluster("--nodes", "0", "--runtime", "sim")
        self.addCleanup(cluster.close)
        cluster.kill("m1")
        self.assertIn("m1   started", cluster.up().stdout)
        down = cluster.logship("down", "--dir", cluster.dir).stdout
        self.assertEqual(down.count(" stopped"), 3, down)

    def test_a_master_uses_large_pages_unless_told_otherwise(self):
        for given, used in (None, "1"), ("glibc.malloc.hugetlb=0", "0"), ("glibc.malloc.arena_max=9", "1"):
            variables = {"GLIBC_TUNABLES": given} if given else {}
            with self.subTest(given=given), unittest.mock.patch.dict(os.environ, variables):
                cluster = Cluster("--nodes", "0", masters=1)
                self.addCleanup(cluster.close)
                with open("/proc/%s/environ" % cluster.pids()["m1"], encoding="utf-8") as environment:
                    self.assertIn("glibc.malloc.hugetlb=" + used, environment.read())
                with open("/proc/%s/comm" % cluster.pids()["m1"], encoding="utf-8") as name:
                    self.assertEqual(name.read(), "logship\n")  # as `ps` and `top` show it


class Benches(unittest.TestCase):
    """Each bench finishes; its figures are not checked here."""

    def bench(self, *args):
        done = subprocess.run([LOGSHIP, "bench", *args], capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_schedule(self):
        self.assertIn("bound", self.bench("schedule", "--nodes", "2", "--pods", "20", "--sim-delay-ms", "0"))

    def test_rollout(self):
        """It fails if fewer pods are available than maxUnavailable allows."""
        rollout = self.bench("rollout", "--nodes", "2", "--pods", "40", "--sim-delay-ms", "0")
        self.assertIn("(maxUnavailable allows 30)", rollout)

    def test_failures(self):
        """Pods and nodes fail, and all pods find other places: made by the benchmark, or by a Deployment."""
        options = "schedule", "--nodes", "5", "--pods", "40", "--sim-delay-ms", "0"
        lost = self.bench(*options, "--fail-pods", "50%", "--lose-nodes", "2:rate=9,ms=500", "-o", "json")
        figures = json.loads(lost)
        self.assertEqual(figures["nodes_lost"], 2)
        self.assertGreaterEqual(figures["pods_failed"], 5)
        self.assertEqual(figures["placed_again"], figures["pods_failed"] + figures["pods_on_them"])
        lost = self.bench(*options, "--workload", "deployment", "--lose-nodes", "2:rate=9,ms=500", "-o", "json")
        self.assertGreaterEqual(json.loads(lost)["placed_again"], 2)

    def test_comparison(self):
        """The other side is a cluster that a kubeconfig names; two shapes of nodes, and pods that arrive slowly."""
        cluster = Cluster("--nodes", "0", "--sim-nodes", "2", masters=1)
        self.addCleanup(cluster.close)
        table = self.bench("schedule", "--node-shape", "1:cpu=4", "--node-shape=1:disk=ssd", "--pods", "20",
                           "--rate", "500", "--against", cluster.kubeconfig, "--rounds", "1")
        self.assertRegex(table, r"bound_per_s +\d+ \(.*\) +\d+ \(")

    def test_the_same_cluster_again(self):
        """The pods of the first run do not count in the second."""
        cluster = Cluster("--nodes", "0", "--sim-nodes", "2", masters=1)
        self.addCleanup(cluster.close)
        for _ in range(2):
            text = self.bench("schedule", "--dir", cluster.dir, "--nodes", "2", "--pods", "20", "-o", "json")
            self.assertGreater(json.loads(text)["created_per_s"], 0, text)

    def test_the_watch_is_quicker_than_the_answers(self):
        cluster = Cluster("--nodes", "0", "--sim-nodes", "2", masters=1)
        self.addCleanup(cluster.close)
        with socketserver.ThreadingTCPServer(("127.0.0.1", 0), SlowAnswers) as proxy:
            proxy.cluster, proxy.daemon_threads = cluster, True
            proxy.socket.listen(64)  # all requests at once
            kubeconfig = cluster.dir / "slow"
            kubeconfig.write_text(json.dumps({
                "current-context": "slow", "contexts": [{"name": "slow", "context": {"cluster": "slow"}}],
                "clusters": [{"name": "slow", "cluster": {"server": "http://%s:%d" % proxy.server_address}}]}))
            threading.Thread(target=proxy.serve_forever).start()
            try:
                text = self.bench("schedule", "--kubeconfig", kubeconfig, "--pods", "8", "--connections", "8",
                                  "-o", "json")
            finally:
                proxy.shutdown()
        self.assertTrue(0 < json.loads(text)["created_per_s"] <= 8, text)

    def test_http2_log_and_memory(self):
        cluster = Cluster("--nodes", "0", "--sim-nodes", "2", masters=1)
        self.addCleanup(cluster.close)
        options = "schedule", "--dir", cluster.dir, "--nodes", "2", "--pods", "40", "--http2"
        began = time.monotonic()
        figures = json.loads(self.bench(*options, "--connections", "1", "--memory", "-o", "json"))
        self.assertGreaterEqual(time.monotonic() - began, 10)
        self.assertEqual((figures["protocol"], figures["failed"]), ("HTTP/2", 0))
        # One request at a time: no two pods are created in the same entry.
        self.assertGreaterEqual(figures["entries_per_pod"], 1)
        self.assertGreaterEqual(figures["events_per_pod"], 1)
        self.assertAlmostEqual(figures["pods_per_entry"], 1 / figures["entries_per_pod"], delta=0.01)
        self.assertGreater(figures["masters_rss_mb"], 1)
        # Only a server that is spoken to in HTTP/2 has this limit.
        done = subprocess.run([LOGSHIP, "bench", *options, "--connections", "250"], capture_output=True, text=True,
                              timeout=60)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("takes 250 requests at a time", done.stderr)

    def test_list(self):
        self.assertIn("MB/s", self.bench("list", "--nodes", "1", "--pods", "50", "--sim-delay-ms", "0"))

    def test_watch(self):
        watch = self.bench("watch", "--nodes", "0", "--watchers", "20", "--events", "5", "--connections", "2")
        self.assertIn("100 events delivered: all", watch)

    def test_place(self):
        self.assertIn("templates", self.bench("place", "--nodes", "5", "--pods", "50"))
        self.assertIn("preemption alone", self.bench("place", "--full", "--nodes", "5", "--pods", "50"))
        for rules in ["--anti-affinity"], ["--spread"], ["--anti-affinity", "--spread", "--preferred"]:
            figures = json.loads(self.bench("place", *rules, "--nodes", "12", "--pods", "50", "--replicas", "5",
                                            "-o", "json"))
            self.assertEqual((figures["pods"], figures["replicas"], figures["with_rules_per_s"] > 0), (50, 5, True))
