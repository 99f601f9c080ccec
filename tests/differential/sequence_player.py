"""Plays generated sequences of writes against two API servers, and finds the first step whose answers differ."""
import copy
import pathlib
import re
from collections.abc import Iterable, Iterator, Sequence

import compare
import data
from api_client import Client
from data import Error, Json
from player import wait_for_code
from sequences import Write, walk

NAMESPACE = "diff-sequences"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MEDIA_TYPES = {"apply": "application/apply-patch+yaml", "merge": "application/merge-patch+json",
               "strategic": "application/strategic-merge-patch+json"}
# These kinds change how a server treats other requests, make it call other servers, or take long to delete.
LEFT_OUT = re.compile(r"Webhook|AdmissionPolicy|^(APIService|CustomResourceDefinition|Namespace|ResourceQuota|"
                      r"LimitRange|PersistentVolume(Claim)?|Pod|List)$")
CHOSEN_BY_SERVER = ("uid", "resourceVersion", "creationTimestamp", "clusterIP", "clusterIPs", "nodePort",
                    "healthCheckNodePort", "time", "controller-uid", "batch.kubernetes.io/controller-uid")


def read_manifests(paths: Iterable[pathlib.Path]) -> list[Json]:
    """Reads files with many documents, as `helm template` writes them, and keeps each distinct manifest once."""
    found: dict[str, Json] = {}
    for path in paths:
        try:
            documents = list(data.yaml.load_all(path.read_text(encoding="utf-8"), data.Loader))
        except (OSError, data.yaml.YAMLError) as error:
            raise Error(f"cannot read {path}: {error}") from None
        found |= {str(document): document for document in documents
                  if isinstance(document, dict) and document.get("kind") and document.get("metadata", {}).get("name")}
    return list(found.values())


def identity(entry: Json) -> tuple[str, ...]:
    return tuple(entry.get(key, "") for key in ("manager", "operation", "subresource", "apiVersion"))


def repeats_a_manager(answer: Json) -> bool:
    """Kubernetes can store one manager twice, and then loses the fields of one of the entries."""
    entries = answer["body"].get("metadata", {}).get("managedFields", [])
    return len({identity(entry) for entry in entries}) < len(entries)


def comparable(answer: Json) -> Json:
    """Keeps an object and its owners, the conflicts of an apply, and only the code of any other refusal.
    A null counts as a missing field, as it does for clients."""
    body = answer["body"]
    if answer["code"] == 409:
        causes = body.get("details", {}).get("causes", [])
        return {"code": 409, "conflicts": sorted(f"{cause['field']}: {cause['message']}" for cause in causes)}
    if answer["code"] == 500 and body["message"].startswith("failed to convert new object"):
        return {"code": 400}  # Kubernetes reports a malformed quantity or base64 text in an apply as its own failure.
    if answer["code"] >= 300:
        return {"code": answer["code"]}
    for value in [body, *(value for _, value in walk(body))]:
        if isinstance(value, dict):
            for key in [key for key, member in value.items() if key in CHOSEN_BY_SERVER or member is None]:
                del value[key]
    if body.get("kind") == "HorizontalPodAutoscaler":
        body.get("status", {}).setdefault("currentReplicas", 0)
    body["metadata"].get("managedFields", []).sort(key=identity)
    return {"code": answer["code"], "body": body}


class SequencePlayer:
    def __init__(self, clients: Sequence[Client], seconds: float) -> None:
        self.clients, self.seconds = clients, seconds
        self.cut_short = 0  # the sequences that ended early, because the first server had repeated a manager
        self.collections: dict[tuple[str, str], str | None] = {}

    def prepare(self, manifests: Sequence[Json]) -> list[Json]:
        """Creates the namespace and the definitions of custom resources. Returns the manifests that can be played."""
        kinds = {manifest["kind"] for manifest in manifests}
        for client in self.clients:
            client.send("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
        for manifest in manifests:
            if manifest["kind"] == "CustomResourceDefinition" and manifest["spec"]["names"]["kind"] in kinds:
                self.define(manifest)
        return [manifest for manifest in manifests
                if not LEFT_OUT.search(manifest["kind"]) and self.collection(manifest)]

    def define(self, definition: Json) -> None:
        spec: Json = {**definition["spec"], "conversion": {"strategy": "None"}}
        version = next(version["name"] for version in spec["versions"] if version["served"])
        for client in self.clients:
            client.send("POST", DEFINITIONS, {**definition, "spec": spec})
            wait_for_code(client, f"/apis/{spec['group']}/{version}/{spec['names']['plural']}", 200, self.seconds)

    def collection(self, manifest: Json) -> str | None:
        """Returns the path of the manifest's kind, or None if the first server does not have it."""
        version, kind = key = manifest["apiVersion"], manifest["kind"]
        if key not in self.collections:
            prefix = f"/apis/{version}" if "/" in version else f"/api/{version}"
            answer = self.clients[0].send("GET", prefix)
            self.collections[key] = next(
                (f"{prefix}/{f'namespaces/{NAMESPACE}/' if resource['namespaced'] else ''}{resource['name']}"
                 for resource in (answer["body"]["resources"] if answer["code"] == 200 else [])
                 if resource["kind"] == kind and "/" not in resource["name"]), None)
        return self.collections[key]

    @staticmethod
    def send(client: Client, collection: str, name: str, write: Write) -> Json:
        body = copy.deepcopy(write.body)
        body["metadata"] = {**body.get("metadata", {}), "name": name}
        body["metadata"].pop("namespace", None)
        path, query = f"{collection}/{name}/{write.subresource}".rstrip("/"), f"?fieldManager={write.manager}"
        if write.verb == "create":
            return client.send("POST", collection + query, body)
        if write.verb == "update":
            body["metadata"]["resourceVersion"] = client.send("GET", path)["body"]["metadata"].get("resourceVersion")
            return client.send("PUT", path + query, body)
        query += "&force=true" if write.force and write.verb == "apply" else ""
        return client.send("PATCH", path + query, body, [("Content-Type", MEDIA_TYPES[write.verb])])

    def steps(self, collection: str, name: str, writes: Sequence[Write]) -> Iterator[tuple[str, list[Json]]]:
        for number, write in enumerate(writes, 1):
            step = f"{number}, {write.verb} {write.body['kind']} {write.subresource}".rstrip()
            yield step, [self.send(client, collection, name, write) for client in self.clients]
            if write.subresource == "scale":
                yield step, [client.send("GET", f"{collection}/{name}") for client in self.clients]

    def play(self, seed: int, writes: Sequence[Write], codes: list[int]) -> list[compare.Difference]:
        """Appends the first server's status codes to `codes`."""
        collection, name = self.collection(writes[0].body) or "", f"sequence-{seed}"
        try:
            for step, answers in self.steps(collection, name, writes):
                codes.append(answers[0]["code"])
                if repeats_a_manager(answers[0]):
                    self.cut_short += 1
                    break
                expected, actual = map(comparable, answers)
                if expected["code"] != actual["code"]:
                    said = (f"{answer['code']} {answer['body'].get('message', '')}" for answer in answers)
                    return [compare.Difference("sequences", f"seed {seed}, write {step}", "code", *said)]
                if expected != actual:
                    return [compare.Difference("sequences", f"seed {seed}, write {step}", *found)
                            for found in compare.values(expected, actual)]
            return []
        finally:
            for client in self.clients:
                client.send("PATCH", f"{collection}/{name}", {"metadata": {"finalizers": None}},
                            [("Content-Type", MEDIA_TYPES["merge"])])
                client.send("DELETE", f"{collection}/{name}", {"propagationPolicy": "Background"})
