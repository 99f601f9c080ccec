"""One run of one fault: a cluster, a load, the fault, and the checks afterwards."""
import contextlib
import http.client
import json
import random
import signal
import time

import checker
from cluster import eventually
from fault_cluster import FaultCluster
from load import PATHS, REPLICA_SET, Load
from network import Loopback, Network
from watchers import Watcher, log_events

WATCHED = {**PATHS, "pods": "/api/v1/namespaces/default/pods"}
EVICTOR = "node-controller"


class CheckedWatcher(Watcher):
    """Watches one kind at one master during the whole run."""

    def __init__(self, cluster, kind, master):
        self.kind = kind
        self.start_revision = int(cluster.get(WATCHED[kind])["metadata"]["resourceVersion"])
        self.end_revision = 0
        super().__init__(cluster, WATCHED[kind], self.start_revision, master)


class FaultRun:
    options = ("--keyframe-entries", "400")

    def __init__(self, seed, dir, namespaces, sandboxed, options=(), disks=None, **load):
        self.random = random.Random(seed)
        self.seed, self.dir = seed, dir
        self.fault_began = self.rejoin_seconds = None
        self.notes, self.events = [], None
        self.evictions_expected = False
        self.network = Network() if namespaces else Loopback(sandboxed)
        self.cluster = FaultCluster(self.network, dir, options=[*self.options, *options], disks=disks)
        self.load = Load(self.cluster, seed, dir / "history.jsonl", **load)
        self.watchers = [CheckedWatcher(self.cluster, kind, master) for kind in WATCHED
                         for master in range(1, self.cluster.masters + 1)]

    # For the fault functions.

    def leader(self):
        return self.cluster.leader()

    def follower(self):
        return self.random.choice(self.others(self.leader()))

    def others(self, name):
        return [m for m in self.cluster.names() if m != name]

    def nodes(self):
        return [name for name in self.cluster.argv if name.startswith("n")]

    def begin_fault(self):
        """The longest time without an acknowledged write is measured from here on."""
        self.fault_began = time.monotonic()

    def wait(self, shortest, longest=None):
        seconds = self.random.uniform(shortest, longest or shortest)
        time.sleep(seconds)
        return seconds

    def kill(self, *names):
        for name in names:
            self.cluster.kill(name)

    def stop(self, *names):
        """SIGTERM, as an operator does it; each process must exit with 0."""
        for name in names:
            code = self.cluster.kill(name, signal.SIGTERM)
            assert code == 0, f"{name} exited with {code}"

    def start(self, *names):
        for name in names:
            self.cluster.start(name)

    @contextlib.contextmanager
    def paused(self, *names):
        for name in names:
            self.cluster.kill(name, signal.SIGSTOP)
        try:
            yield
        finally:
            for name in names:
                self.cluster.kill(name, signal.SIGCONT)

    def wait_for_rejoin(self, *names, seconds=60):
        """Waits until these masters (all, without names) have every change that any master has now, and
        measures how long that takes."""
        began = time.monotonic()
        newest = eventually(lambda: max(self.revision_of(m) for m in self.cluster.names()), seconds, 0.02)
        for name in names or self.cluster.names():
            self.cluster.wait_for_revision(self.cluster.slot(name), newest, seconds)
        self.rejoin_seconds = time.monotonic() - began

    def revision_of(self, name):
        try:
            return self.cluster.get("/logship/status", self.cluster.slot(name))["revision"]
        except (OSError, AssertionError, http.client.HTTPException):
            return 0

    def wait_for_writes(self, count=20, seconds=60):
        """Waits for this many more acknowledged writes."""
        now = time.monotonic()
        eventually(lambda: len(self.load.acknowledged(now)) >= count, seconds)

    def note(self, text):
        self.notes.append(text)

    # The run.

    def execute(self, function):
        eventually(lambda: len(self.converged_pods()) == 4)
        self.load.start()
        self.wait_for_writes(60)
        function(self)
        self.wait_for_writes(40)
        self.load.stop()
        return self.check()

    def converged_pods(self):
        """The pods of the replica set; fails unless there are as many as wanted and all run."""
        wanted = self.cluster.get(f"{PATHS['replicasets.apps']}/{REPLICA_SET}")
        pods = self.cluster.get(WATCHED["pods"])["items"]
        assert len(pods) == wanted["spec"]["replicas"] == wanted["status"].get("readyReplicas", 0)
        for pod in pods:
            assert pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"]
        return pods

    def wait_until_idle(self):
        """Waits until all masters stay at one revision with one digest. Returns both."""
        eventually(self.converged_pods)

        def unchanged():
            before = self.cluster.wait_for_agreement()
            time.sleep(0.4)
            return before if self.cluster.wait_for_agreement() == before else None
        return eventually(unchanged)

    def check(self):
        """The figures of the run, with what was violated."""
        digest = self.wait_until_idle()
        # Events without a revision are about the masters' membership.
        events = self.events = [e for e in log_events(self.cluster) if "revision" in e]
        lost, wrong = checker.Checker(self.load.history, events).check()
        for watcher in self.watchers:
            watcher.end_revision = max((e["revision"] for e in events if e["kind"] == watcher.kind), default=0)
            watcher.stop_at(watcher.end_revision)
        missed = checker.watch_violations(self.watchers, events)
        broken = self.replay_mismatches(digest) + self.unexpected_evictions(events) + foreign_reports(events)
        outcomes = [r["outcome"] for r in self.load.history if r["op"] in checker.WRITES]
        return {"acknowledged": outcomes.count("ok"), "unknown": outcomes.count("unknown"),
                "refused": outcomes.count("refused"), "operations": len(self.load.history),
                "lost": len(lost), "linearizability": len(wrong), "watch": len(missed),
                "gap": round(self.load.longest_gap(self.fault_began), 3),
                "rejoin": None if self.rejoin_seconds is None else round(self.rejoin_seconds, 3),
                "broken": len(broken), "notes": self.notes,
                "violations": (lost + wrong + missed + broken)[:20]}

    def replay_mismatches(self, digest):
        """Masters whose log does not replay to the state that all of them serve."""
        found = []
        for name in self.cluster.names():
            out = self.cluster.logship("replay", "--dir", self.dir / name, "--until",
                                       digest["revision"], "--digest").stdout
            if digest["digest"] not in out:
                found.append(f"the log of {name} replays to {out.strip()}, not to {digest}")
        return found

    def unexpected_evictions(self, events):
        """Pods that were evicted, although no node was silent for its grace period."""
        if self.evictions_expected:
            return []
        return [f"{e['name']} was evicted at {e['revision']}" for e in events
                if e["kind"] == "pods" and e["event"] == "DeletionRequested" and
                EVICTOR in e["who"]]

    def export(self, prefix: str) -> None:
        """Writes the history, and the log if the run has come far enough to read it."""
        with self.load.lock:
            history = list(self.load.history)
        for name, lines in ("history", history), ("log", self.events):
            if lines is not None:
                with open(f"{prefix}.{name}.jsonl", "w") as file:
                    file.writelines(json.dumps(line) + "\n" for line in lines)

    def close(self):
        self.load.stopping = True
        self.cluster.close()


def foreign_reports(events):
    """Reports on pods from nodes that the pods were not bound to."""
    bound, found = {}, []
    for e in events:
        if e["kind"] != "pods":
            continue
        if e["event"] == "Bound" or "placedBy" in e:
            bound[e["name"]] = f"system:node:{e['node']}"
        elif e["who"].startswith("system:node:") and e["who"] != bound.get(e["name"]):
            found.append(f"{e['who']} reports on {e['name']} at {e['revision']}")
    return found


def confirms_reads(cluster, master):
    """Whether this master answers a linearizable read within a second."""
    try:
        return cluster.call("GET", PATHS["configmaps"], master=master, timeout=1)[0] == 200
    except (OSError, http.client.HTTPException):
        return False
