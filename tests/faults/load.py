"""Clients that keep working during a fault and record what they did: one record an operation, with the times of
its request and of its answer. README.md defines the records."""
import http.client
import json
import random
import threading
import time
from typing import Any

from cluster import SHORT_TOLERATIONS, eventually, replica_set

PATHS = {"configmaps": "/api/v1/namespaces/default/configmaps",
         "replicasets.apps": "/apis/apps/v1/namespaces/default/replicasets"}
NAMES = [f"c{k}" for k in range(16)]
REPLICA_SET = "web"
REFUSALS = {400, 404, 409, 410, 422, 429, 507}


def value_of(item: dict[str, Any]) -> str | None:
    return item["metadata"].get("annotations", {}).get("op")


class Client(threading.Thread):
    """One thread with one connection at a time, to one of `masters`; after an error it uses the next one."""
    timeout = 2.0

    def __init__(self, load, name, masters):
        super().__init__(name=name, daemon=True)
        self.load, self.masters = load, masters
        self.random = random.Random(f"{load.seed}-{name}")
        self.current = self.random.randrange(len(masters))
        self.connection = None
        self.count = 0

    def request(self, method, path, body):
        """(status, decoded body), or None without an answer."""
        try:
            if not self.connection:
                self.connection = self.load.cluster.connect(self.masters[self.current], self.timeout)
            self.connection.request(method, path, json.dumps(body) if body else None,
                                    {"Content-Type": "application/json"})
            answer = self.connection.getresponse()
            text = answer.read()
            if answer.status >= 500 and answer.status != 507:
                self.use_next_master()
            return answer.status, json.loads(text)
        except (OSError, http.client.HTTPException, ValueError):
            self.use_next_master()
            return None

    def use_next_master(self):
        if self.connection:
            self.connection.close()
        self.connection = None
        self.current = (self.current + 1) % len(self.masters)
        time.sleep(0.02)

    def perform(self, op, method, kind, name=None, body=None, **fields):
        """Carries out one operation and records it. Returns (status, body) or None."""
        path = PATHS[kind] + (f"/{name}" if name and op != "create" else "")
        began = time.monotonic()
        answer = self.request(method, path, body)
        record = {"client": self.name, "op": op, "kind": kind, "name": name, **fields,
                  "began": began, "ended": time.monotonic(), "outcome": "unknown"}
        if answer:
            status, got = answer
            record["status"] = status
            if status < 300:
                record["outcome"] = "ok"
                record.update(self.result_fields(op, got))
            elif status in REFUSALS:
                record["outcome"] = "refused"
        self.load.add_record(record)
        return answer

    @staticmethod
    def result_fields(op, got):
        meta = got.get("metadata", {})
        if op == "delete":
            return {}
        if op == "list":
            return {"revision": int(meta["resourceVersion"]),
                    "items": {i["metadata"]["name"]: int(i["metadata"]["resourceVersion"])
                              for i in got["items"]},
                    "values": {i["metadata"]["name"]: value_of(i) for i in got["items"]}}
        return {"revision": int(meta["resourceVersion"]), "value": value_of(got)}

    def next_id(self):
        self.count += 1
        return f"{self.name}-{self.count}"

    def run(self):
        while not self.load.stopping:
            self.step()
            if self.load.pause:
                time.sleep(self.load.pause)


class Writer(Client):
    """Creates, updates and deletes config maps that all writers share, each time over the version last seen."""

    def __init__(self, *args):
        super().__init__(*args)
        self.known = {}

    def remember(self, name, answer):
        if answer and answer[0] < 300 and "resourceVersion" in answer[1].get("metadata", {}):
            self.known[name] = int(answer[1]["metadata"]["resourceVersion"])
        elif answer and answer[0] == 404 or answer and answer[0] == 200:
            self.known[name] = None  # it does not exist, or was just deleted
        else:
            self.known.pop(name, None)

    def step(self):
        name = self.random.choice(NAMES)
        if name not in self.known:
            self.remember(name, self.perform("get", "GET", "configmaps", name))
        elif self.known[name] is None:
            id = self.next_id()
            self.remember(name, self.perform("create", "POST", "configmaps", name, self.body(name, id), id=id))
        elif self.random.random() < 0.25:
            expect = self.known[name]
            body = {"preconditions": {"resourceVersion": str(expect)}}
            self.remember(name, self.perform("delete", "DELETE", "configmaps", name, body, expect=expect))
        else:
            id, expect = self.next_id(), self.known[name]
            body = self.body(name, id)
            body["metadata"]["resourceVersion"] = str(expect)
            self.remember(name, self.perform("update", "PUT", "configmaps", name, body, id=id, expect=expect))

    def body(self, name, id):
        return {"apiVersion": "v1", "kind": "ConfigMap",
                "metadata": {"name": name, "annotations": {"op": id}},
                "data": {"text": id * self.random.randrange(1, 9)}}


class Scaler(Client):
    """Scales one replica set up and down, each time over the version that it has just read."""

    def step(self):
        got = self.perform("get", "GET", "replicasets.apps", REPLICA_SET)
        if not got or got[0] != 200:
            return
        id, body = self.next_id(), got[1]
        body["metadata"].setdefault("annotations", {})["op"] = id
        body["spec"]["replicas"] = self.random.randrange(3, 10)
        self.perform("update", "PUT", "replicasets.apps", REPLICA_SET, body, id=id,
                     expect=int(body["metadata"]["resourceVersion"]))
        time.sleep(0.1)


class Reader(Client):
    def step(self):
        if self.random.random() < 0.3:
            self.perform("list", "GET", "configmaps")
        else:
            self.perform("get", "GET", "configmaps", self.random.choice(NAMES))


class Load:
    """The clients of one run. Their history is kept in memory and in a file."""

    def __init__(self, cluster, seed, file, writers=5, readers=2, scalers=1,
                 pause=0.004):
        self.cluster, self.seed, self.pause = cluster, seed, pause
        self.lock = threading.Lock()
        self.file = open(file, "w")
        self.history = []
        self.stopping = False
        all_masters = list(range(1, cluster.masters + 1))
        first = Writer(self, "first", all_masters)
        body = replica_set(REPLICA_SET, 4, tolerations=SHORT_TOLERATIONS)
        body["metadata"]["annotations"] = {"op": "first-0"}
        made = None
        for _ in all_masters * 3:  # one of them may not listen yet
            made = made or first.perform("create", "POST", "replicasets.apps", REPLICA_SET, body, id="first-0")
        assert made and made[0] == 201, made
        self.clients = [Writer(self, f"w{k}", all_masters) for k in range(writers)]
        self.clients += [Reader(self, f"r{k}", all_masters) for k in range(readers)]
        self.clients += [Scaler(self, f"s{k}", all_masters) for k in range(scalers)]

    def start(self):
        for client in self.clients:
            client.start()

    def add_record(self, record):
        with self.lock:
            self.history.append(record)
            self.file.write(json.dumps(record) + "\n")

    def stop(self):
        """Ends with a read of every object, so that the history alone shows whether a late write was lost."""
        self.stopping = True
        for client in self.clients:
            client.join()
        last = Reader(self, "last", self.clients[0].masters)
        for kind, op, name in ("configmaps", "list", None), ("replicasets.apps", "get", REPLICA_SET):
            eventually(lambda: (last.perform(op, "GET", kind, name) or [None])[0], equals=200)
        self.file.close()

    def acknowledged(self, since=0.0):
        """The times at which writes were acknowledged, sorted."""
        with self.lock:
            return sorted(r["ended"] for r in self.history
                          if r["outcome"] == "ok" and r["op"] in ("create", "update", "delete") and
                          r["ended"] >= since)

    def longest_gap(self, since):
        """The longest time without an acknowledged write, in seconds."""
        times = [since, *self.acknowledged(since)]
        return max((b - a for a, b in zip(times, times[1:])), default=float("inf"))
