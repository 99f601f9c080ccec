"""What holds for the admission of every kind. Kinds that are not in the recording have only this check."""
from collections.abc import Iterator

import compare
import field_paths
from data import Json
from kind_steps import NAMESPACE, Resource, Step, version_of
from normalize import map_at
from player import summary

PHASES = ("mutating", "validating")
OBJECTS = ("oldObject", "object")
ANNOTATION = "admitted"
# These and the status may change between the validating phase and the answer.
LATE_METADATA = ("uid", "resourceVersion", "creationTimestamp")
# These kinds are answered with a new object that has only the status.
ANSWERED_ANEW = ("SelfSubjectReview", "SelfSubjectRulesReview")


def group_and_version(version: str) -> Json:
    group, _, name = version.rpartition("/")
    return {"group": group, "version": name}


def expected_request(resource: Resource, step: Step) -> Json:
    entry = resource.subresources[step.subresource] if step.subresource else resource.entry
    version = version_of(resource, entry)
    kind = {**group_and_version(version), "kind": entry["kind"]}
    names = {**group_and_version(resource.version), "resource": resource.entry["name"]}
    has = {"object": step.operation != "DELETE", "oldObject": step.operation in ("UPDATE", "DELETE")}
    return {"kind": kind, "requestKind": kind, "resource": names, "requestResource": names,
            "subResource": step.subresource or None, "operation": step.operation,
            "dryRun": "dryRun" in step.keys or "dryRun" in (step.body or {}),
            **({"namespace": NAMESPACE} if resource.entry["namespaced"] else {}),
            **{f"{key}.apiVersion": version if has[key] else None for key in has},
            **{f"{key}.kind": entry["kind"] if has[key] else None for key in has}}


def without_late_fields(value: Json) -> Json:
    metadata = {key: child for key, child in map_at(value, "metadata").items() if key not in LATE_METADATA}
    return {**value, "metadata": metadata, "status": None}


def unequal(what: str, one: Json, other: Json) -> Iterator[str]:
    for path, left, right in compare.values(one, other):
        yield f"{what} differ at {path}: {compare.show(left)} and {compare.show(right)}"


def broken_objects(step: Step, stored: Json, answer: Json) -> Iterator[str]:
    review = answer["validating"][-1]
    if review["oldObject"] and step.subresource != "scale":
        yield from unequal("the stored object and oldObject", stored, review["oldObject"])
    if step.operation not in ("CREATE", "UPDATE") or step.subresource or answer["body"].get("kind") == "Status":
        return
    validated, answered = map(without_late_fields, (review["object"], answer["body"]))
    if answered["kind"] not in ANSWERED_ANEW:
        yield from unequal("the validated object and the answer", validated, answered)
    annotation = map_at(map_at(review["object"], "metadata"), "annotations").get(ANNOTATION)
    if step.is_mutated and annotation != step.name:
        yield f"the annotation of the mutating webhook is {annotation!r}"


def broken(resource: Resource, sample: Json, step: Step, stored: Json, answer: Json) -> Iterator[str]:
    """`stored` is the object before the step, and `answer` also has the requests of both webhooks."""
    if answer["code"] >= 300 and step.operation != "CONNECT":
        yield f"the answer is {summary(answer)}"
        return
    for phase in PHASES:
        count = int(bool(step.operation) and not sample.get("exempt") and (step.is_mutated or phase == "validating"))
        if len(answer[phase]) != count:
            yield f"the {phase} webhook got {len(answer[phase])} requests, not {count}"
        for review in answer[phase]:
            yield from (f"{phase}: {text}" for text in field_paths.unmet(review, expected_request(resource, step)))
    if answer["validating"]:
        yield from broken_objects(step, stored, answer)
