"""A reproducible random mixture of API requests, for tests that need a history."""
import http.client
import json
import random
import threading
import time

from cluster import config_map, replica_set, seed

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
REPLICA_SETS = "/apis/apps/v1/namespaces/default/replicasets"
MERGE = {"Content-Type": "application/merge-patch+json"}


class Workload:
    """Creates, patches and deletes config maps and scales a replica set. The seed is printed and repeats the requests;
    the timing inside the masters still differs."""

    def __init__(self, cluster, name="workload"):
        self.cluster, self.name = cluster, name
        self.seed = seed()
        self.random = random.Random(self.seed)
        self.connection = None
        self.counts = {}
        status, made = self.request("POST", REPLICA_SETS, replica_set(name, 3))
        assert status == 201, made

    def request(self, method, path, body=None, headers=None):
        """Sends one request over a persistent connection. Returns (status, body)."""
        if not self.connection:
            self.connection = self.cluster.connect()
        try:
            self.connection.request(method, path, json.dumps(body) if body else None,
                                    headers or {"Content-Type": "application/json"})
            answer = self.connection.getresponse()
            return answer.status, json.loads(answer.read())
        except (OSError, http.client.HTTPException):
            self.connection.close()
            self.connection = None
            raise

    def step(self):
        action = self.random.choices(["create", "patch", "delete", "scale"], [5, 8, 3, 1])[0]
        name = f"{self.name}-{self.random.randrange(12)}"
        value = "x" * self.random.randrange(200)
        if action == "create":
            status, _ = self.request("POST", CONFIG_MAPS, config_map(name, a=value))
        elif action == "patch":
            status, _ = self.request("PATCH", f"{CONFIG_MAPS}/{name}", {"data": {"b": value}}, MERGE)
        elif action == "delete":
            status, _ = self.request("DELETE", f"{CONFIG_MAPS}/{name}")
        else:
            status, _ = self.request("PATCH", f"{REPLICA_SETS}/{self.name}",
                                     {"spec": {"replicas": self.random.randrange(8)}}, MERGE)
        if status in (503, 504):  # no leader at the moment; other tests check how long that lasts
            time.sleep(0.2)
        self.counts[status] = self.counts.get(status, 0) + 1

    def steps(self, count):
        for _ in range(count):
            self.step()
        self.connection.close()
        self.connection = None
        assert set(self.counts) <= {200, 201, 404, 409, 503, 504}, self.counts
        return self


class DigestSampler:
    """Reads the digest of each master again and again during a workload: revision -> digests."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.digests = {}
        self.stopping = False
        self.threads = [threading.Thread(target=self.sample, args=(m,))
                        for m in range(1, cluster.masters + 1)]
        for thread in self.threads:
            thread.start()

    def sample(self, master):
        while not self.stopping:
            try:
                d = self.cluster.digest(master)
                self.digests.setdefault(d["revision"], set()).add(d["digest"])
            except (OSError, AssertionError, http.client.HTTPException):
                pass
            time.sleep(0.02)

    def stop(self):
        self.stopping = True
        for thread in self.threads:
            thread.join()
        return self.digests
