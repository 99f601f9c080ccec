"""Compares an observation of Logship with the recorded one of a kubelet, and applies the accepted differences."""
import json
import pathlib
import re
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "differential"))

import data  # noqa: E402

KINDS = ("missing", "extra", "different")


def observers():
    return sorted((file.stem for file in (HERE / "observers").glob("*.py")), key=lambda name: (stage(name), name))


def stage(observer):
    """The observer of statuses adds pods to the node, so it runs after the others."""
    return 2 if observer == "statuses" else 1


def recording_file(observer):
    return HERE / "recordings" / f"{observer}.yaml"


def read_accepted(observer):
    file = HERE / "accepted" / f"{observer}.yaml"
    entries = data.read(file) if file.exists() else []
    for entry in entries:
        data.check_keys(entry, str(file), {"reason": str, "depends-on-machine": bool, **dict.fromkeys(KINDS, list)},
                        required=("reason",))
    return entries


def differences(recorded, observed):
    """Returns a line of text for each pair of a kind of difference and a key."""
    found = {}
    for key in sorted(recorded.keys() | observed.keys()):
        theirs, ours = json.dumps(recorded.get(key), sort_keys=True), json.dumps(observed.get(key), sort_keys=True)
        if key not in observed:
            found["missing", key] = f"the kubelet has {theirs}"
        elif key not in recorded:
            found["extra", key] = f"Logship has {ours}"
        elif theirs != ours:
            found["different", key] = f"the kubelet has {theirs}, Logship has {ours}"
    return found


def matches(pattern, key):
    """Only * is special in a pattern, because keys often contain brackets."""
    return re.fullmatch(".*".join(map(re.escape, pattern.split("*"))), key, re.DOTALL)


def problems(recorded, observed, accepted):
    """Returns a line for each difference that is not accepted, and for each accepted pattern that matches nothing."""
    found, explained, unused = differences(recorded, observed), set(), []
    for entry in accepted:
        for kind in KINDS:
            for pattern in entry.get(kind, []):
                matched = {each for each in found if each[0] == kind and matches(pattern, each[1])}
                explained |= matched
                if not matched and not entry.get("depends-on-machine"):
                    unused.append(f"no longer {kind}, so remove it from the accepted differences: {pattern}")
    return [f"{kind}: {key}: {text}" for (kind, key), text in found.items() if (kind, key) not in explained] + unused


def check(observer, observed):
    return problems(data.read(recording_file(observer))["observation"], observed, read_accepted(observer))


def record(observer, version, observed):
    recording_file(observer).write_text(data.dump({"kubelet": version, "observation": observed}))
