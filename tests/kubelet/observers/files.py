"""The files that log collectors and backup agents read: paths, types, modes, owners, links, mounts and contents."""
from __future__ import annotations

import os
import re
import stat
from collections.abc import Iterator
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from on_machine import Node

ROOTS = ("/var/log/pods", "/var/log/containers", "/var/lib/kubelet/pods")
TYPES = {stat.S_IFDIR: "directory", stat.S_IFREG: "file"}
# Names that a node chooses at random or from the time.
VARYING = [(r"-[0-9a-f]{64}\.log$", "-<unknown container>.log"), (r"kube-api-access-\w{5}", "kube-api-access-<id>"),
           (r"\.\.\d{4}(_\d\d){5}\.\w+", "..<version>"), (r"(<uid of \w+>/containers/\w+)/\w+$", r"\1/<run>")]
LOG_PREFIX = re.compile(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d+(Z|[+-]\d\d:\d\d) ", re.MULTILINE)
SMALL_FILE = 400


def names_of_ids(node: Node) -> dict[str, str]:
    """Maps the UIDs of pods and the IDs of containers to placeholders."""
    names = {}
    for name, pod in node.pods().items():
        names[pod["metadata"]["uid"]] = f"<uid of {name}>"
        for status in pod["status"].get("initContainerStatuses", []) + pod["status"].get("containerStatuses", []):
            previous = status.get("lastState", {}).get("terminated", {})
            for run, placeholder in (previous, "<previous id>"), (status, "<id>"):
                if "containerID" in run:
                    names[run["containerID"].partition("://")[2]] = placeholder
    return names


def normalized(text: str, names: dict[str, str]) -> str:
    for value, placeholder in names.items():
        text = text.replace(value, placeholder)
    for pattern, placeholder in VARYING:
        text = re.sub(pattern, placeholder, text)
    return text


def paths_below(root: str) -> Iterator[str]:
    yield root
    for folder, folders, files in os.walk(root):
        yield from (os.path.join(folder, name) for name in folders + files)


def content(path: str) -> str:
    """Returns the text of a file. Credentials and addresses vary, and the two streams of a log have no order."""
    if os.path.basename(path) in ("token", "ca.crt") or os.path.getsize(path) > SMALL_FILE:
        return "<not empty>" if os.path.getsize(path) else ""
    with open(path, encoding="utf-8") as file:
        text = file.read()
    if path.endswith("/etc-hosts"):
        return text.partition("\n")[0]
    return "".join(sorted(LOG_PREFIX.sub("<time> ", text).splitlines(keepends=True)))


def facts(path: str, mounts: dict[str, str]) -> Iterator[tuple[str, str]]:
    status = os.lstat(path)
    if stat.S_ISLNK(status.st_mode):
        yield "link", os.readlink(path)
        return
    kind = TYPES.get(stat.S_IFMT(status.st_mode), "other")
    yield kind, f"{stat.S_IMODE(status.st_mode):04o} {status.st_uid}:{status.st_gid}"
    if kind == "file" and (text := content(path)):
        yield "content", text
    if path in mounts:
        yield "mount", "tmpfs" if mounts[path] == "tmpfs" else "disk"


def observe(node: Node) -> dict[str, str]:
    names = names_of_ids(node)
    with open("/proc/self/mounts", encoding="utf-8") as table:
        mounts = {fields[1]: fields[2] for fields in map(str.split, table)}
    found = {}
    for root in ROOTS:
        for path in paths_below(root):
            for fact, value in facts(path, mounts):
                found[f"{normalized(path, names)} ({fact})"] = normalized(value, names)
    return found
