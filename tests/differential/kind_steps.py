"""Makes the requests that cover all that discovery lists, from the samples in kinds/samples.yaml."""
import hashlib
import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

import data
from data import Error, Json
from scenarios import HERE

NAME = "every-kind"
NAMESPACE = f"diff-{NAME}"
SAMPLES = HERE / "kinds" / "samples.yaml"
WRITE_VERBS = {"create", "update", "patch", "delete", "deletecollection"}
LABEL = "example.com/sample"


@dataclass(frozen=True)
class Resource:
    """An entry of discovery, with those of its subresources."""
    version: str
    entry: Json
    subresources: Mapping[str, Json]

    def __str__(self) -> str:
        return f"{self.version} {self.entry['name']}"

    @property
    def collection(self) -> str:
        namespace = f"/namespaces/{NAMESPACE}" if self.entry["namespaced"] else ""
        return f"{root_of(self.version)}{namespace}/{self.entry['name']}"


@dataclass(frozen=True)
class Step:
    name: str
    method: str
    path: str
    operation: str  # Of the AdmissionReview. It is empty for a read.
    body: Json = None  # For a PUT, this is merged into the present object.
    subresource: str = ""
    keys: Mapping[str, Json] = field(default_factory=dict)  # As in a step of a scenario.
    is_mutated: bool = True  # If it is false, only the validating webhook matches.


def root_of(version: str) -> str:
    return f"/apis/{version}" if "/" in version else f"/api/{version}"


def version_of(resource: Resource, entry: Json) -> str:
    """Returns the apiVersion of a subresource's objects, which may be of another group."""
    return f"{entry.get('group', '')}/{entry['version']}".lstrip("/") if "version" in entry else resource.version


def writable(version: str, entries: Sequence[Json]) -> list[Resource]:
    named = {entry["name"]: entry for entry in entries if WRITE_VERBS & set(entry["verbs"])}
    parents = {name.partition("/")[0] for name in named}
    return [Resource(version, entry, {name.partition("/")[2]: sub for name, sub in named.items()
                                      if name.startswith(entry["name"] + "/")})
            for entry in sorted(entries, key=lambda entry: str(entry["name"])) if entry["name"] in parents]


def load() -> Json:
    samples = data.read(SAMPLES)
    data.check_keys(samples, SAMPLES.name, {"prepared": dict, "kinds": dict}, ("prepared", "kinds"))
    for kind, sample in samples["kinds"].items():
        data.check_keys(sample, f"{SAMPLES.name}: {kind}", {
            "name": str, "object": dict, "change": dict, "subresources": dict, "settled": dict, "settledHere": dict,
            "exempt": bool, "omit": list})
    return samples


def digest(samples: Json) -> str:
    return hashlib.sha256(json.dumps(samples).encode()).hexdigest()[:16]


def sample_of(resource: Resource, samples: Json) -> Json:
    """Refuses a resource that its sample does not cover, so that a new kind or subresource cannot go untested."""
    kind = resource.entry["kind"]
    sample = samples["kinds"].get(f"{resource.version} {kind}", samples["kinds"].get(kind))
    if sample is None:
        raise Error(f"{SAMPLES.name} has no sample of the kind {kind}")
    if missing := sorted(resource.subresources.keys() - sample.get("subresources", {}).keys()):
        raise Error(f"the sample of {kind} in {SAMPLES.name} lacks the subresources {', '.join(missing)}")
    return {"name": "sample", **sample}


def subresource_steps(resource: Resource, name: str, sub: str, given: Json) -> Iterator[Step]:
    entry, path = resource.subresources[sub], f"{resource.collection}/{name}/{sub}"
    if isinstance(given, str):
        for method in ("GET", "POST"):
            yield Step(f"{method} {sub}", method, path + given, "CONNECT", subresource=sub)
        return
    if "create" in entry["verbs"]:
        body = {"apiVersion": version_of(resource, entry), "kind": entry["kind"], "metadata": {"name": name}, **given}
        yield Step(f"create {sub}", "POST", path, "CREATE", body, sub)
        return
    given = {"metadata": {"labels": {"through": sub}}, **given}  # Only some subresources can change the metadata.
    if "patch" in entry["verbs"]:
        yield Step(f"try to patch {sub}", "PATCH", path, "UPDATE", given, sub, {"merge": given, "dryRun": True})
    if "update" in entry["verbs"]:
        yield Step(f"update {sub}", "PUT", path, "UPDATE", given, sub)


def steps_of(resource: Resource, sample: Json) -> Iterator[Step]:
    name, verbs, collection = sample["name"], resource.entry["verbs"], resource.collection
    path = f"{collection}/{name}"
    named = {"apiVersion": resource.version, "kind": resource.entry["kind"], "metadata": {"name": name} if name else {}}
    new = {**named, **sample.get("object", {})}
    if "create" in verbs:
        yield Step("try to create", "POST", collection, "CREATE", new, keys={"dryRun": True}, is_mutated=False)
        yield Step("create", "POST", collection, "CREATE", new)
    if "update" in verbs:
        yield Step("update", "PUT", path, "UPDATE", sample.get("change", {}))
    if "patch" in verbs:
        patch = {"metadata": {"labels": {LABEL: "patched"}}}
        yield Step("patch", "PATCH", path, "UPDATE", patch, keys={"merge": patch}, is_mutated=False)
        applied = {**named, "metadata": {"name": name, "labels": {"applied": "yes"}}}
        yield Step("apply", "PATCH", path, "UPDATE", applied, keys={"apply": applied, "manager": "applier"})
    for sub, given in sample.get("subresources", {}).items():
        if sub in resource.subresources:
            yield from subresource_steps(resource, name, sub, given)
    if "get" in verbs:
        yield Step("get", "GET", path, "")
    options = {"propagationPolicy": "Background", "gracePeriodSeconds": 5}
    if "deletecollection" in verbs:
        yield Step("try to delete all", "DELETE", f"{collection}?labelSelector={LABEL}", "DELETE",
                   {"dryRun": ["All"], **options})
    if "delete" in verbs:
        yield Step("delete", "DELETE", path, "DELETE", options)
