"""Turns a correct history and its log into those of a cluster with one defect, which every checker must reject.

Each function changes the responses and the log together, as that defect would. A checker therefore cannot find it from
a mere disagreement between the two. The arguments stay unchanged."""
import random
from collections.abc import Callable
from typing import Any

Record = dict[str, Any]
Run = tuple[list[Record], list[Record]]  # A history and its log.


def acknowledged(history: list[Record]) -> list[Record]:
    """The creations and updates of ConfigMaps whose responses show their own version, in the order of revisions."""
    return sorted((r for r in history if r["kind"] == "configmaps" and r["outcome"] == "ok" and "id" in r and
                   r["value"] == r["id"]), key=lambda r: r["revision"])


def overwrites(history: list[Record]) -> list[tuple[Record, Record]]:
    """Pairs of an acknowledged write and the acknowledged update that replaced its version."""
    writes = {r["revision"]: r for r in acknowledged(history)}
    return [(writes[r["expect"]], r) for r in writes.values() if r.get("expect") in writes]


def renumbered(history: list[Record], log: list[Record], new: Callable[[int], int]) -> Run:
    def changed(r: Record) -> Record:
        r = {**r, **{field: new(r[field]) for field in ("revision", "expect") if field in r}}
        return {**r, "items": {name: new(n) for name, n in r["items"].items()}} if "items" in r else r
    events = ({**e, "revision": new(e["revision"])} for e in log)
    return [*map(changed, history)], sorted(events, key=lambda e: e["revision"])


def lost_write(history: list[Record], log: list[Record], chance: random.Random) -> Run:
    """An object's last update is acknowledged, but neither the log nor any read has it."""
    newest = {e["name"]: e["revision"] for e in log if e["kind"] == "configmaps" and e.get("namespace") == "default"}
    old, lost = chance.choice([(a, b) for a, b in overwrites(history) if newest[b["name"]] == b["revision"]])
    name, kept = lost["name"], []
    for r in history:
        if r.get("items", {}).get(name) == lost["revision"]:
            kept.append({**r, "items": {**r["items"], name: old["revision"]},
                         "values": {**r["values"], name: old["value"]}})
        elif r is lost or r is old or r["name"] != name or r["ended"] < lost["began"] or \
                r["outcome"] != "refused" and r.get("revision") != lost["revision"]:
            kept.append(r)
    return kept, [e for e in log if e["revision"] != lost["revision"]]


def stale_read(history: list[Record], log: list[Record], chance: random.Random) -> Run:
    """A read that begins after an update was acknowledged returns the version before it."""
    pairs = {new["revision"]: (old, new) for old, new in overwrites(history)}
    reads = [r for r in history if r["op"] == "get" and r.get("revision") in pairs and
             r["began"] > pairs[r["revision"]][1]["ended"]]
    if reads:
        read = chance.choice(reads)
        old = pairs[read["revision"]][0]
        return [{**r, "revision": old["revision"], "value": old["value"]} if r is read else r for r in history], log
    # A load without readers gets one more read.
    old, new = chance.choice([*pairs.values()])
    read = {field: old[field] for field in ("kind", "name", "outcome", "revision", "value")}
    return [*history, {**read, "client": "late", "op": "get", "status": 200, "began": new["ended"] + 0.001,
                       "ended": new["ended"] + 0.002}], log


def backward_revision(history: list[Record], log: list[Record], chance: random.Random) -> Run:
    """A write gets a lower revision than an earlier write of another object. Each object's own history stays right."""
    writes = acknowledged(history)
    earlier, later = chance.choice([(a["revision"], b["revision"]) for _, b in overwrites(history) for a in writes
                                    if b["expect"] < a["revision"] and a["ended"] < b["began"]])
    changed, log = renumbered(history, log, lambda n: 2 * earlier - 1 if n == later else 2 * n)
    # The revision of a list is the cluster's, which is not meant to go backwards as well.
    return [{**r, "revision": 2 * later} if r["op"] == "list" and r.get("revision") == 2 * earlier - 1 else r
            for r in changed], log


def with_rival(history: list[Record], log: list[Record], chance: random.Random, is_chained: bool) -> Run:
    """Adds an update that succeeds at the same time as a real one, just before it. Doubling all revisions makes room.
    If is_chained is set, the real update expects the new one's version, and the history is correct."""
    history, log = renumbered(history, log, lambda n: 2 * n)
    winner = chance.choice(overwrites(history))[1]
    revision = winner["revision"] - 1
    history.append({**winner, "client": "rival", "id": "rival-1", "value": "rival-1", "revision": revision})
    if is_chained:
        winner["expect"] = revision
    at = next(k for k, e in enumerate(log) if e["revision"] == winner["revision"])
    log.insert(at, {**log[at], "revision": revision, "body": {"metadata": {"annotations": {"op": "rival-1"}}}})
    return history, log


def two_winners(history: list[Record], log: list[Record], chance: random.Random) -> Run:
    """Two updates that expect the same revision both succeed."""
    return with_rival(history, log, chance, is_chained=False)


DEFECTS = lost_write, stale_read, backward_revision, two_winners
