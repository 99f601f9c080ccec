"""Watchers that reconnect after every interruption, as client libraries do, and record what they saw."""
import http.client
import json
import threading
import time

from cluster import eventually


def watch_events(cluster, path, revision, master=1, timeout=20):
    """Yields the events of one watch request until the connection ends."""
    connection = cluster.connect(master, timeout)
    try:
        separator = "&" if "?" in path else "?"
        connection.request("GET", f"{path}{separator}watch=1&resourceVersion={revision}")
        answer = connection.getresponse()
        if answer.status != 200:
            raise OSError(f"watch: {answer.status} {answer.read()[:300]}")
        while line := answer.readline():
            yield json.loads(line)
    finally:
        connection.close()


class Watcher(threading.Thread):
    """Records every event from a revision on. After a connection ends, it continues at the next master after the last
    revision that it saw."""

    def __init__(self, cluster, path, revision, master=1):
        super().__init__(daemon=True)
        self.cluster, self.path, self.last, self.master = cluster, path, int(revision), master
        self.seen = []  # (revision, type, name)
        self.connections = 0
        self.error = None
        self.stopping = False
        self.start()

    def take(self, event):
        """Returns whether to go on."""
        if event["type"] == "ERROR":
            self.error = event["object"]
            return False
        meta = event["object"]["metadata"]
        if event["type"] != "BOOKMARK":
            self.seen.append((int(meta["resourceVersion"]), event["type"], meta["name"]))
        self.last = max(self.last, int(meta["resourceVersion"]))
        return not self.stopping

    def run(self):
        while not self.stopping and not self.error:
            try:
                self.connections += 1
                for event in watch_events(self.cluster, self.path, self.last, self.master):
                    if not self.take(event):
                        return
            except (OSError, http.client.HTTPException, ValueError):
                time.sleep(0.1)
            self.master = self.master % self.cluster.masters + 1

    def stop_at(self, revision, seconds=60):
        """Waits until this revision was seen, then stops. Returns the events up to it."""
        deadline = time.monotonic() + seconds
        while self.last < revision and not self.error and time.monotonic() < deadline:
            time.sleep(0.02)
        self.stopping = True
        return [s for s in self.seen if s[0] <= revision]


def current_revision(cluster):
    return int(cluster.get("/api/v1/namespaces?limit=1")["metadata"]["resourceVersion"])


def wait_until_stored(cluster):
    """Waits until the entry has all acknowledged writes in its log. A master answers questions about the past from
    its own files, which may be a moment behind the quorum."""
    revision = current_revision(cluster)
    eventually(lambda: cluster.get("/logship/past/changes?resource=namespaces&limit=1")["to"]["revision"] >= revision)


def log_events(cluster, *args):
    """The decoded output of `logship log`."""
    out = cluster.logship("log", "--dir", cluster.dir, "-o", "json", *args).stdout
    return [json.loads(line) for line in out.splitlines()]


def is_change(event):
    """An erasure changes only the past of an object."""
    return event["event"] != "Erased"


WATCH_TYPE = {"Created": "ADDED", "Removed": "DELETED"}


def whole_writes(events):
    """Leaves out the events that the next one of the same write completes. A watch shows only the last."""
    def continues(a, b):
        same = all(a.get(key) == b.get(key) for key in ("kind", "namespace", "name", "time", "who", "request", "cause"))
        is_first_part = a["event"] in ("Updated", "DeletionRequested") and b["event"] in ("Bound", "StatusChanged")
        is_last_version = a["event"] in ("Updated", "StatusChanged") and b["event"] == "Removed"
        return same and b["revision"] == a["revision"] + 1 and (is_first_part or is_last_version)
    return [a for a, b in zip(events, [*events[1:], None]) if not (b and continues(a, b))]


def expected_events(cluster, kind, since=1, namespace="default"):
    """The events that a watch of this kind must see, according to the log."""
    events = whole_writes(log_events(cluster, "--kind", kind, "--namespace", namespace, "--since", since))
    return [(e["revision"], WATCH_TYPE.get(e["event"], "MODIFIED"), e["name"]) for e in events if is_change(e)]
