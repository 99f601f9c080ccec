"""Observes the statuses of pods in many states, the Node, the node's list of pods at /pods, and the node's Events."""
import json
import re
from collections.abc import Iterator
from typing import Any

import sample_pods
import troubled_pods
from cluster import eventually
from troubled_pods import Json

TROUBLED = f"/api/v1/namespaces/{troubled_pods.NAMESPACE}"
START_SECONDS = 180
VARYING = {
    r"20\d\d-\d\d-\d\dT[\d:.]+Z": "TIME",
    r"[0-9a-f]{64}": "ID",
    r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}": "UID",
    r"\d+\.\d+\.\d+\.\d+": "IP",
    r"kube-api-access-\w{5}": "kube-api-access-X",
    r"back-off \w+": "back-off DELAY",
    r"used: \d+, capacity: \d+": "used: N, capacity: N",
    r"failed to (pull and unpack image|create containerd task).*": "ERROR OF THE RUNTIME",
}
# The values of these fields of the Node describe the machine.
MACHINE = re.compile(r"node status\.(capacity|allocatable|nodeInfo)\.(?!pods|operatingSystem|kubeProxy)|.*/arch$")
# A pod is recorded with the fields of its status. For these, /pods is recorded too.
LISTED = ("host", "terminating", "finished", "rejected")


def normalized(value: Any) -> Any:
    if isinstance(value, dict):
        # Logship's API omits null fields such as lastProbeTime, whoever has written the status.
        return {key: normalized(each) for key, each in value.items() if each is not None}
    if isinstance(value, list):
        return [normalized(each) for each in value]
    for pattern, text in VARYING.items() if isinstance(value, str) else ():
        value = re.sub(pattern, text, value)
    return value


def start(node: Any) -> None:
    node.send("POST", "/api/v1/namespaces", sample_pods.make("Namespace", troubled_pods.NAMESPACE))
    eventually(lambda: node.get(f"{TROUBLED}/serviceaccounts/default"))
    for pod in troubled_pods.pods(node.name):
        node.send("POST", f"{TROUBLED}/pods", pod)

    def change(name: str, method: str, subresource: str, fields: Json) -> Any:
        pod = node.get(f"{TROUBLED}/pods/{name}")
        assert pod["status"]["phase"] == "Running"
        pod["spec"].update(fields)
        return node.send(method, f"{TROUBLED}/pods/{name}{subresource}", pod if fields else None)

    for name, how in troubled_pods.CHANGES.items():
        eventually(lambda name=name, how=how: change(name, *how), START_SECONDS)


def settled_pods(node: Any) -> dict[str, Json]:
    """Takes each pod at a moment of its own, because those that restart leave their state now and then."""
    found: dict[str, Json] = {}

    def missing() -> set[str]:
        listed = node.get(f"{TROUBLED}/pods")["items"]
        found.update({pod["metadata"]["name"]: pod for pod in listed if troubled_pods.is_settled(pod)})
        return troubled_pods.SETTLED.keys() - found.keys()

    eventually(missing, START_SECONDS, every=0.5, equals=set())
    found["crashing"]["status"]["containerStatuses"][0]["restartCount"] = "varies"
    return found


def line(value: Any) -> Any:
    """Keeps a nested value on one line of the recording."""
    return json.dumps(value, sort_keys=True) if isinstance(value, (dict, list)) else value


def status_fields(status: Json) -> Iterator[tuple[str, Any]]:
    for key, value in status.items():
        if key == "conditions":
            yield "conditions order", [each["type"] for each in value]
            yield from ((f"conditions[{each['type']}]", each) for each in value)
        elif key.endswith("Statuses"):
            yield f"{key} order", [each["name"] for each in value]
            yield from ((f"{key}[{each['name']}].{field}", each[field])
                        for each in value for field in each if field != "name")
        else:
            yield key, value


def node_fields(found: Json) -> Iterator[tuple[str, Any]]:
    for group in ("labels", "annotations"):
        yield from ((f"{group} {key}", value) for key, value in found["metadata"].get(group, {}).items())
    for key, value in found["status"].items():
        if key == "conditions":
            yield from ((f"status.conditions[{each['type']}].{field}", each[field]) for each in value for field in each)
        elif key == "images":
            busybox, = (each for each in value if "docker.io/library/busybox:latest" in each["names"])
            plausible = 0 < busybox["sizeBytes"] < 10**7
            yield "status.images[busybox]", {"fields": sorted(busybox), "plausible size": plausible}
        elif isinstance(value, dict):
            yield from ((f"status.{key}.{field}", each) for field, each in value.items())
        else:
            yield f"status.{key}", value


def listed_fields(listed: Json, pod: Json) -> Iterator[tuple[str, Any]]:
    for key, value in listed["metadata"].items():
        yield f"metadata.{key}", bool(value) if key in ("resourceVersion", "managedFields") else value
    yield "spec fields that differ from the API", sorted(
        key for key in listed["spec"].keys() | pod["spec"].keys() if listed["spec"].get(key) != pod["spec"].get(key))
    yield "status.phase", listed["status"]["phase"]


def event_fields(events: list[Json]) -> Iterator[tuple[str, Any]]:
    messages: dict[str, set[str]] = {}
    for event in events:
        about = event["involvedObject"]
        # The first pods may wait for their image, and on a busy machine they can get a warning while they start.
        passing = about["name"] not in ("waiting", *troubled_pods.SETTLED) and (
            event["type"] == "Warning" or event["reason"] in ("Pulling", "Pulled"))
        if event.get("source", {}).get("component") != "kubelet" or passing:
            continue
        name = "node" if about["kind"] == "Node" else about["name"]
        key = " ".join(filter(None, (name, about.get("fieldPath"), event["type"], event["reason"])))
        messages.setdefault(key, set()).add(normalized(event["message"]))
        if key == "host spec.containers{main} Normal Started":
            yield "fields", sorted(field for field in event if event[field])
            yield "involvedObject", sorted(about)
    yield from ((key, sorted(texts)) for key, texts in messages.items())


def observe(node: Any) -> Json:
    if not node.get(f"{TROUBLED}/pods")["items"]:
        start(node)
    pods = {**node.pods(), **settled_pods(node)}
    listed = {pod["metadata"]["name"]: pod for pod in node.endpoint("/pods")["items"]}
    groups = {
        **{f"pod {name}": status_fields(pod["status"]) for name, pod in sorted(pods.items())},
        "node": node_fields(node.get(f"/api/v1/nodes/{node.name}")),
        "/pods": iter([("names", sorted(listed))]),
        **{f"/pods {name}": listed_fields(listed[name], pods[name]) for name in LISTED if name in listed},
        "event": event_fields(node.get("/api/v1/events")["items"]),
    }
    observed = {f"{group} {key}": line(normalized(value)) for group, fields in groups.items() for key, value in fields}
    return {key: bool(value) if MACHINE.match(key) else value for key, value in sorted(observed.items())}
