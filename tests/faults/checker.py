"""Checks a history of client operations (see README.md) and what watchers saw against the masters' log.

The log orders all versions by revision. A history is linearizable in that order if each revision can be given a
point in time such that the points rise with the revisions, and every operation has its point between its request
and its answer. Each operation bounds these points:
  - an acknowledged write bounds the point of its revision from both sides;
  - a write of unknown outcome bounds it only from below, if the log has it, and else not at all;
  - a read says that its version existed before the read ended, and that the next version did not exist before the
    read began.
The bounds can be met if and only if no lower bound of a revision exceeds an upper bound of the same or a later
revision."""
import bisect
import math

from watchers import WATCH_TYPE, is_change

WRITES = ("create", "update", "delete")


class Version:
    """One version of an object. `value` is the id of the write that made it (see README.md)."""

    def __init__(self, revision, value, deleted, previous):
        self.revision, self.value, self.deleted = revision, value, deleted
        self.previous, self.next = previous, None
        # A client wrote it; otherwise a controller or a node changed the object and kept the id.
        self.by_client = previous is None or previous.deleted or previous.value != value
        if previous:
            previous.next = self


class LoggedVersions:
    """The versions of each object that the clients wrote to, from the log."""

    def __init__(self, events, keys):
        self.objects = {}  # (kind, name) -> [Version]
        self.by_revision, self.by_value, self.duplicates = {}, {}, []
        self.revisions = [e["revision"] for e in events]
        for e in events:
            if e.get("namespace") == "default" and (e["kind"], e["name"]) in keys:
                self.add(e)

    def add(self, e):
        versions = self.objects.setdefault((e["kind"], e["name"]), [])
        previous = versions[-1] if versions else None
        deleted = e["event"] == "Removed"
        value = None if deleted else previous.value if "body" not in e and previous else \
            e["body"]["metadata"].get("annotations", {}).get("op")
        version = Version(e["revision"], value, deleted, previous)
        versions.append(version)
        self.by_revision[version.revision] = version
        if version.by_client and not deleted:
            if value in self.by_value:
                self.duplicates.append(value)
            self.by_value[value] = version

    def at(self, key, revision):
        """The version of an object in the state at a revision; None before its creation."""
        versions = self.objects.get(key, [])
        k = bisect.bisect_right(versions, revision, key=lambda v: v.revision)
        return versions[k - 1] if k else None

    def next_revision(self, revision):
        k = bisect.bisect_right(self.revisions, revision)
        return self.revisions[k] if k < len(self.revisions) else None


class Bounds:
    """The earliest and the latest point in time of each revision."""

    def __init__(self):
        self.lower, self.upper = {}, {}

    def not_before(self, revision, time, reason):
        if revision is not None and time > self.lower.get(revision, (-math.inf, None))[0]:
            self.lower[revision] = (time, reason)

    def not_after(self, revision, time, reason):
        if revision and time < self.upper.get(revision, (math.inf, None))[0]:
            self.upper[revision] = (time, reason)

    def resolve(self):
        """Returns the violations. After it, earliest() and latest() work for any revision."""
        revisions = sorted({*self.lower, *self.upper})
        found, highest = [], (-math.inf, None)
        self.order, self.highest = revisions, []
        for r in revisions:
            highest = max(highest, self.lower.get(r, highest), key=lambda b: b[0])
            self.highest.append(highest[0])
            least = self.upper.get(r)
            if least and least[0] < highest[0]:
                found.append(f"revision {r} existed by {least[0]:.4f} ({least[1]}), but the same or an earlier "
                             f"revision did not exist before {highest[0]:.4f} ({highest[1]})")
        lowest, self.lowest = math.inf, [math.inf] * len(revisions)
        for k in range(len(revisions) - 1, -1, -1):
            lowest = min(lowest, self.upper.get(revisions[k], (math.inf,))[0])
            self.lowest[k] = lowest
        return found

    def earliest(self, revision):
        k = bisect.bisect_right(self.order, revision)
        return self.highest[k - 1] if k else -math.inf

    def latest(self, revision):
        k = bisect.bisect_left(self.order, revision)
        return self.lowest[k] if k < len(self.order) else math.inf


def describe(record):
    return " ".join(str(record.get(f)) for f in ("client", "op", "name", "id", "revision", "status"))


class Checker:
    def __init__(self, history, events):
        self.keys = {(r["kind"], r["name"]) for r in history if r["op"] in WRITES}
        self.history, self.logged, self.bounds = history, LoggedVersions(events, self.keys), Bounds()
        self.lost, self.wrong = [], []
        self.deletes = {}  # revision of the version to be deleted -> the requests

    def check(self):
        """Two lists of sentences: writes that were acknowledged and lost, and violations of linearizability."""
        for record in self.history:
            if record["op"] == "delete":
                self.add_delete(record)
            elif record["op"] in WRITES:
                self.check_write(record)
            elif record["outcome"] == "ok":
                self.check_read(record)
        self.check_deletes()
        requested = {r["id"] for r in self.history if "id" in r}
        self.wrong += [f"no client requested {value}" for value in self.logged.by_value
                       if value not in requested]
        self.wrong += [f"{value} was carried out twice" for value in self.logged.duplicates]
        self.wrong += self.bounds.resolve()
        for record in self.history:
            if record["outcome"] == "refused":
                self.check_refusal(record)
        return self.lost, self.wrong

    def check_write(self, r):
        version = self.logged.by_value.get(r["id"])
        if r["outcome"] == "ok" and not version:
            self.lost.append(describe(r))
            return
        if not version:
            return
        if r["outcome"] == "refused":
            self.wrong.append(f"refused, but carried out: {describe(r)}")
        self.bounds.not_before(version.revision, r["began"], describe(r))
        if r["outcome"] == "ok":
            self.check_answer(r, version)
        previous = version.previous
        if r["op"] == "create" and previous and not previous.deleted:
            self.wrong.append(f"created over existing version {previous.revision}: {describe(r)}")
        if r["op"] == "update" and (not previous or previous.revision != r["expect"]):
            self.wrong.append(f"updated another version than the expected one: {describe(r)}")

    def check_answer(self, r, version):
        """The answer to a write shows the version that it made. If the request was repeated after the leader
        was lost, it may show a later version of the object."""
        shown = self.logged.by_revision.get(r["revision"])
        if not shown or shown.deleted or shown.value != r["value"] or \
                shown.revision < version.revision:
            self.wrong.append(f"answered with a wrong version: {describe(r)}")
        self.bounds.not_after(r["revision"], r["ended"], describe(r))

    def add_delete(self, r):
        if r["outcome"] != "refused":
            self.deletes.setdefault(r["expect"], []).append(r)

    def check_deletes(self):
        for expect, requests in self.deletes.items():
            acknowledged = [r for r in requests if r["outcome"] == "ok"]
            version = self.logged.by_revision.get(expect)
            end = version.next if version else None
            if acknowledged and not (end and end.deleted):
                self.lost.append(describe(acknowledged[0]))
            elif len(acknowledged) > 1:
                self.wrong.append(f"deleted twice: {describe(acknowledged[0])} and {describe(acknowledged[1])}")
            elif end and end.deleted:
                self.bounds.not_before(end.revision, min(r["began"] for r in acknowledged or requests),
                                       "its deletion")
                for r in acknowledged:
                    self.bounds.not_after(end.revision, r["ended"], describe(r))
        for versions in self.logged.objects.values():
            self.wrong += [f"no client requested the deletion at {v.revision}" for v in versions
                           if v.deleted and v.previous.revision not in self.deletes]

    def check_read(self, r):
        if r["op"] == "list":
            self.check_list(r)
            return
        version = self.logged.by_revision.get(r["revision"])
        if not version or version.deleted or version.value != r["value"]:
            self.wrong.append(f"read a version that never existed: {describe(r)}")
            return
        self.bounds.not_after(version.revision, r["ended"], describe(r))
        if version.next:
            self.bounds.not_before(version.next.revision, r["began"], describe(r))

    def check_list(self, r):
        state = {}
        for kind, name in self.logged.objects:
            version = self.logged.at((kind, name), r["revision"])
            if kind == r["kind"] and version and not version.deleted:
                state[name] = version.revision, version.value
        items = {n: (revision, r["values"][n]) for n, revision in r["items"].items() if (r["kind"], n) in self.keys}
        if state != items:
            self.wrong.append(f"listed another state than the one at its revision: {describe(r)}")
        self.bounds.not_after(r["revision"], r["ended"], describe(r))
        self.bounds.not_before(self.logged.next_revision(r["revision"]), r["began"], describe(r))

    def may_be_current(self, version, r):
        """Whether this version (None: before the first) may have been the newest at some point of the operation."""
        following = version.next if version else self.first_version(r)
        return (not version or self.bounds.earliest(version.revision) <= r["ended"]) and \
               (not following or self.bounds.latest(following.revision) >= r["began"])

    def first_version(self, r):
        return next(iter(self.logged.objects.get((r["kind"], r["name"]), [])), None)

    def check_refusal(self, r):
        """There must be a point during the operation at which the refusal was right."""
        versions = [None, *self.logged.objects.get((r["kind"], r["name"]), [])]
        current = [v for v in versions if self.may_be_current(v, r)]
        absent = [v for v in current if not v or v.deleted]
        other = [v for v in current if v and not v.deleted and v.revision != r.get("expect")]
        if r["status"] == 404 and not absent:
            self.wrong.append(f"not found, but it existed all the time: {describe(r)}")
        if r["status"] == 409 and not other and not (absent and r["op"] != "create"):
            self.wrong.append(f"refused without a conflict: {describe(r)}")


def watch_violations(watchers, events):
    """Sentences about watchers that did not see exactly the events of the log, in its order."""
    found = []
    for watcher in watchers:
        expected = [(e["revision"], WATCH_TYPE.get(e["event"], "MODIFIED"), e["name"]) for e in events
                    if e["kind"] == watcher.kind and is_change(e) and e.get("namespace") == "default" and
                    watcher.start_revision < e["revision"] <= watcher.end_revision]
        seen = [s for s in watcher.seen if s[0] <= watcher.end_revision]
        if watcher.error:
            found.append(f"{watcher.kind}: {watcher.error}")
        elif seen != expected:
            at = next((k for k, (a, b) in enumerate(zip(seen, expected)) if a != b),
                      min(len(seen), len(expected)))
            found.append(f"{watcher.kind}: saw {seen[at:at + 2]}, but the log has {expected[at:at + 2]}")
    return found
