"""Flow control: a client that floods the masters is limited, and other clients are not."""
import http.client
import json
import threading
import time

from cluster import ClusterTest, config_map, eventually
from workload import CONFIG_MAPS

MAPS = 600
FLOOD = 16    # connections that list everything in a loop
WRITES = 100
STALLED = 300  # more than the concurrent and queued requests that one user may have
TOKENS = "flood-token,flood,901\ncalm-token,calm,902\n"


class Flow(ClusterTest):
    options = ["--nodes", "0"]
    nodes = 0

    @classmethod
    def setUpClass(cls):
        """Adds two users who are not administrators, and many config maps to list."""
        super().setUpClass()
        cls.cluster.logship("down", "--dir", cls.cluster.dir)
        with open(cls.cluster.dir / "tokens.csv", "a") as f:
            f.write(TOKENS)
        cls.cluster.up()
        cls.cluster.kubectl("create", "clusterrolebinding", "flow", "--clusterrole=edit", "--user=flood",
                            "--user=calm")
        connection = cls.connect()
        eventually(lambda: cls.request(connection, "calm-token", "GET")[0], equals=200)
        for k in range(MAPS):
            status, _, body = cls.request(connection, "calm-token", "POST",
                                          config_map(f"much-{k}", a="x" * 8000))
            assert status == 201, body
        connection.close()

    @classmethod
    def connect(cls):
        return cls.cluster.connect(timeout=60, tls=cls.cluster.anonymous())

    @classmethod
    def request(cls, connection, token, method, body=None):
        cls.send(connection, token, method, body)
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read()

    @staticmethod
    def send(connection, token, method, body=None):
        connection.request(method, CONFIG_MAPS, json.dumps(body) if body else None,
                           {"Authorization": f"Bearer {token}",
                            "Content-Type": "application/json"})

    def flood(self, stop, counts, k):
        connection = self.connect()
        while not stop.is_set():
            status, _, _ = self.request(connection, "flood-token", "GET")
            counts[k] += status == 200
        connection.close()

    def test_writes_are_not_delayed_by_a_flood_of_lists(self):
        stop, counts = threading.Event(), [0] * FLOOD
        threads = [threading.Thread(target=self.flood, args=(stop, counts, k))
                   for k in range(FLOOD)]
        connection = self.connect()
        alone = self.write_all(connection, "alone")
        for thread in threads:
            thread.start()
        while sum(counts) < FLOOD:
            stop.wait(0.05)
        before = sum(counts)
        together = self.write_all(connection, "together")
        lists = sum(counts) - before
        stop.set()
        for thread in threads:
            thread.join()
        connection.close()
        # A write that waited behind the whole flood would see FLOOD lists finish. Lists that finish during the time
        # that the writes need anyway do not count.
        self.assertLess(lists * (1 - alone / together), WRITES * FLOOD / 4)

    def write_all(self, connection, name):
        """Returns how many seconds the writes take."""
        began = time.monotonic()
        for k in range(WRITES):
            status, _, body = self.request(connection, "calm-token", "POST", config_map(f"{name}-{k}"))
            self.assertEqual(status, 201, body)
        return time.monotonic() - began

    def test_full_queues_refuse_with_retry_after(self):
        stalled = [self.connect() for _ in range(STALLED)]
        for connection in stalled:
            self.send(connection, "flood-token", "GET")  # never reads the answer
        status, _, body = self.read_all_as("calm-token")
        self.assertEqual(status, 200)
        self.assertGreaterEqual(len(json.loads(body)["items"]), MAPS)
        status, headers, body = self.refusal()
        self.assertEqual(headers["Retry-After"], "1")
        answer = json.loads(body)
        self.assertEqual((status, answer["code"], answer["reason"]), (429, 429, "TooManyRequests"))
        self.assertEqual(answer["details"]["retryAfterSeconds"], 1)
        for connection in stalled:
            connection.close()
        eventually(lambda: self.read_all_as("flood-token")[0], equals=200)  # Closed connections no longer count.

    def read_all_as(self, token):
        connection = self.connect()
        try:
            return self.request(connection, token, "GET")
        finally:
            connection.close()

    def refusal(self):
        """Sends requests until one is refused, as the user's queues are full."""
        for _ in range(20):
            connection = self.connect()
            try:
                got = self.request(connection, "flood-token", "GET")
                if got[0] == 429:
                    return got
            except (OSError, http.client.HTTPException):
                pass
            finally:
                connection.close()
        raise AssertionError("no request was refused")
