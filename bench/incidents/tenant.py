"""Keeps apart the incidents that share a Kubernetes cluster, each of which is staged by its own process.

The process's number ends the names of its namespaces and people, as in `shop-7`. Without one, no name changes."""
import json
import os
import re

VARIABLE, JOURNAL_VARIABLE = "INCIDENT_TENANT", "INCIDENT_JOURNAL"
NUMBER = int(os.environ.get(VARIABLE, 0))
SUFFIX = f"-{NUMBER}" if NUMBER else ""
SHARED = "default", "kube-public", "kube-system"
NAMESPACES: set[str] = set()  # Those that the incident has mentioned so far, without the suffix.


def people(*names: str) -> list[str]:
    return [name + SUFFIX for name in names]


def namespace(name: str) -> str:
    if name in SHARED or name.endswith(SUFFIX):
        return name
    NAMESPACES.add(name)
    return name + SUFFIX


def object_name(kind: str, name: str) -> str:
    """The nodes of `logship up` begin with n1 or sim-0, and those of the test bed with h1."""
    if NUMBER and kind == "node" and (parts := re.fullmatch(r"(n|sim-)(\d+)", name)):
        return f"h{int(parts[2]) + (parts[1] == 'sim-')}"
    return namespace(name) if kind == "ns" and name else name


def uses(name: str) -> bool:
    return name in SHARED or name.endswith(SUFFIX)


def localize(text: str) -> str:
    """Adds the suffix to the namespaces in a manifest or script, also in host names such as `postgres.data`."""
    if not NUMBER:
        return text
    names = "|".join(sorted(NAMESPACES))
    return re.sub(rf'("namespace": "|metadata\.name": "|\w\.)({names})(?=\.svc|[:/"\\\s])', rf"\g<0>{SUFFIX}", text)


def note_write(user: str, path: str, *versions: str) -> None:
    """Notes who wrote an object, with the first and last version that the write can have. A deletion has none."""
    if NUMBER:
        with open(os.environ[JOURNAL_VARIABLE], "a") as journal:
            journal.write(json.dumps({"user": user, "path": path, "versions": list(map(int, versions))}) + "\n")


def note_request(user: str, method: str, target: str, response: str) -> None:
    path = re.sub(r"(/scale|/status)?(\?.*)?$", "", target)
    metadata = json.loads(response).get("metadata", {})
    if method == "DELETE" or path.endswith("/eviction"):
        note_write(user, path.removesuffix("/eviction"))
    elif version := metadata.get("resourceVersion"):
        note_write(user, f"{path}/{metadata['name']}" if method == "POST" else path, version, version)
