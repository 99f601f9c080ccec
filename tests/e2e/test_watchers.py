"""Many watchers: each sees every event once and in order, even if leaders change or another watcher is slow."""
import socket
import time

from cluster import ClusterTest, config_map, eventually
from workload import CONFIG_MAPS, Workload
from watchers import Watcher, expected_events, wait_until_stored, watch_events

WATCHERS = 200


class Watchers(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "1", "--runtime", "sim"]
    nodes = 1

    def start(self, count):
        revision = self.cluster.get(CONFIG_MAPS)["metadata"]["resourceVersion"]
        watchers = [Watcher(self.cluster, CONFIG_MAPS, revision, k % 3 + 1) for k in range(count)]
        return int(revision), watchers

    def stop(self, watchers):
        """Stops the watchers after the last event. Returns what each has seen."""
        wait_until_stored(self.cluster)
        last = eventually(lambda: expected_events(self.cluster, "cm")[-1][0])
        return [w.stop_at(last) for w in watchers]

    def create_config_maps(self, count, name):
        """Creates config maps one after the other, at any master that answers."""
        for k in range(count):
            status, _ = self.cluster.call_with_retry("POST", CONFIG_MAPS, config_map(f"{name}-{k}"), timeout=5)
            self.assertIn(status, (201, 409))

    def test_watchers_survive_changes_of_leaders(self):
        start, watchers = self.start(WATCHERS)
        for round_ in range(3):
            self.create_config_maps(40, f"round-{round_}")
            if round_ < 2:
                self.cluster.kill(self.cluster.leader())
                self.create_config_maps(20, f"without-{round_}")
                self.cluster.up()
        seen = self.stop(watchers)
        expected = expected_events(self.cluster, "cm", since=start + 1)
        self.assertEqual([w.error for w in watchers if w.error], [])
        for watcher, events in zip(watchers, seen):
            self.assertEqual(events, expected, f"a watcher over {watcher.connections} connections")
        self.assertGreater(sum(w.connections for w in watchers), WATCHERS, "no watcher had to reconnect")
        self.assertGreaterEqual(len(expected), 160)

    def test_watcher_that_never_reads_does_not_slow_others(self):
        raw = socket.socket()
        raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        raw.connect(("127.0.0.1", self.cluster.port + self.cluster.entry - 1))
        stalled = self.cluster.tls().wrap_socket(raw, server_hostname="127.0.0.1")
        stalled.send(f"GET {CONFIG_MAPS}?watch=1 HTTP/1.1\r\nHost: x\r\n\r\n".encode())
        self.addCleanup(stalled.close)
        start, watchers = self.start(10)
        before = self.resident_kib()
        workload = Workload(self.cluster, name="loud")
        slowest = 0.0
        for k in range(100):  # 20 MB that the stalled watcher does not read
            began = time.monotonic()
            status, _ = workload.request("POST", CONFIG_MAPS, config_map(f"big-{k}", a="x" * 200_000))
            self.assertEqual(status, 201)
            slowest = max(slowest, time.monotonic() - began)
        workload.connection.close()
        seen = self.stop(watchers)
        self.assertLess(slowest, 10.0, "a write waited for the stalled watcher")
        expected = expected_events(self.cluster, "cm", since=start + 1)
        for events in seen:
            self.assertEqual(events, expected)
        self.assertGreaterEqual(len(expected), 100)
        # Objects, log cache and rings hold the config maps too; what waits for the stalled watcher is bounded.
        self.assertLess(self.resident_kib() - before, 160 * 1024)
        self.assertEqual(self.cluster.call("GET", "/readyz")[0], 200)

    def test_slow_watcher_gets_a_long_history_completely(self):
        start, _ = self.start(0)
        for k in range(60):
            status, _ = self.cluster.call_with_retry("POST", CONFIG_MAPS, config_map(f"past-{k}", a="x" * 300_000))
            self.assertEqual(status, 201)
        self.cluster.kill(f"m{self.cluster.entry}")
        self.cluster.up()  # now only the log has the old events
        wait_until_stored(self.cluster)
        expected = expected_events(self.cluster, "cm", since=start + 1)
        seen = []
        for event in watch_events(self.cluster, CONFIG_MAPS, start, self.cluster.entry):
            meta = event["object"]["metadata"]
            seen.append((int(meta["resourceVersion"]), event["type"], meta["name"]))
            time.sleep(0.02)
            if len(seen) == len(expected):
                break
        self.assertEqual(seen, expected)
        self.assertGreaterEqual(len(expected), 60)

    def resident_kib(self):
        """The memory of the master that the stalled watcher talks to."""
        pid = self.cluster.pids()[f"m{self.cluster.entry}"]
        with open(f"/proc/{pid}/status") as f:
            return next(int(line.split()[1]) for line in f if line.startswith("VmRSS"))
