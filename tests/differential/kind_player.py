"""Writes every kind of a cluster while two webhooks watch, of which the mutating one annotates all that it sees."""
import contextlib
import json
from collections.abc import Collection

import compare
import field_paths
import kind_recording
import kind_rules
import kind_steps
from admission_server import AdmissionServer
from api_client import Client, Server
from data import Error, Json
from kind_rules import ANNOTATION, OBJECTS, PHASES
from kind_steps import NAME, NAMESPACE, Resource, Step
from normalize import Normalizer, list_at, map_at
from player import WAIT_SECONDS, Outcome, headers_of, poll, query_of, summary, wait_for_code

CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1"
# The value of --controllers that leaves only what kube-apiserver itself does.
NO_CONTROLLERS = ",".join("-" + name for name in """
    scheduler namespace serviceaccount-token root-ca-cert-publisher replicaset replicationcontroller
    garbagecollector endpoint endpointslice endpointslicemirroring resourcequota pvc-protection pv-protection disruption
    attachdetach nodeipam device-taint-eviction storage-version-migrator-controller""".split())
# The webhooks match only these users, so that they do not see what the cluster itself writes.
USERS = {"mutating": ["ann"], "validating": ["ann", "val"]}


def merged(value: Json, change: Json) -> Json:
    if not isinstance(value, dict) or not isinstance(change, dict):
        return change
    return {**value, **{key: merged(value.get(key), child) for key, child in change.items()}}


def annotating_rules(text: str) -> list[Json]:
    def rule(parent: str, path: str, value: Json) -> Json:
        return {"when": {parent: field_paths.ANY}, "response": {"patch": [{"op": "add", "path": path, "value": value}]}}
    return [rule("object.metadata.annotations", "/metadata/annotations/" + ANNOTATION, text),
            rule("object.metadata", "/metadata/annotations", {ANNOTATION: text})]


class KindPlayer:
    def __init__(self, client: Client, admission: AdmissionServer, samples: Json, recorded: Collection[str] | None,
                 seconds: float) -> None:
        self.client, self.admission, self.samples, self.seconds = client, admission, samples, seconds
        self.recorded = recorded
        self.outcome = Outcome()

    def require(self, method: str, path: str, body: Json = None) -> Json:
        answer = self.client.send(method, path, body)
        if answer["code"] >= 300:
            raise Error(f"{method} {path} answers {summary(answer)}")
        return answer["body"]

    def prepare(self) -> None:
        for path, body in self.samples["prepared"].items():
            self.require("POST", path, body)
        for phase, config in self.admission.client_configs().items():
            self.require("POST", f"{CONFIGURATIONS}/{phase}webhookconfigurations", {
                "metadata": {"name": NAMESPACE},
                "webhooks": [{
                    "name": f"{phase}.example.com", "clientConfig": config, "admissionReviewVersions": ["v1"],
                    "sideEffects": "None",
                    "matchConditions": [{"name": "user", "expression": f"request.userInfo.username in {USERS[phase]}"}],
                    "rules": [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*/*"]}]}]})
        probe = Step("probe", "POST", f"/apis/kinds.example.com/v1/namespaces/{NAMESPACE}/widgets", "CREATE",
                     {"apiVersion": "kinds.example.com/v1", "kind": "Widget", "metadata": {"name": "probe"}},
                     keys={"dryRun": True})
        poll(lambda: (None, [] if all(self.send(probe, probe.body)[phase] for phase in PHASES)
                      else ["the webhooks are not called for a Widget"]), self.seconds)

    def discover(self) -> list[Resource]:
        groups = self.require("GET", "/apis")["groups"]
        versions = sorted(version["groupVersion"] for group in groups for version in group["versions"])
        return [resource for version in ["v1", *versions] for resource in kind_steps.writable(
            version, list_at(self.require("GET", kind_steps.root_of(version)), "resources"))]

    def send(self, step: Step, body: Json) -> Json:
        """Returns the answer, with the requests that each webhook got meanwhile."""
        user = {"user": "ann" if step.is_mutated else "val", "groups": ["system:masters"]}
        keys = {"as": user, "manager": "writer" if step.operation in ("CREATE", "UPDATE") else None, **step.keys}
        verb = "apply" if "apply" in keys else "request"
        query = query_of(verb, keys)
        self.admission.webhooks = {"mutating": annotating_rules(step.name), "validating": []}
        self.admission.received = {phase: [] for phase in PHASES}
        answer = self.client.send(step.method, step.path + (query and "?" + query), body, headers_of(verb, keys))
        return {**answer, **self.admission.received}

    def read(self, path: str, conditions: Json) -> Json:
        """Waits for what the API server itself writes into the status of some kinds."""
        def attempt() -> tuple[Json, list[str]]:
            body = self.require("GET", path)
            return body, field_paths.unmet(body, conditions)
        return poll(attempt, self.seconds)

    def play_resource(self, resource: Resource) -> None:
        sample = kind_steps.sample_of(resource, self.samples)
        normalizer, path = Normalizer(json.dumps(sample)), f"{resource.collection}/{sample['name']}"
        is_stored, stored = "get" in resource.entry["verbs"], None
        settled = {**sample.get("settled", {}), **(sample.get("settledHere", {}) if self.recorded else {})}
        if settled:  # The object of another version of this kind may not be gone yet.
            wait_for_code(self.client, path, 404, self.seconds)
        for step in kind_steps.steps_of(resource, sample):
            body = step.body
            if step.method == "PUT":
                body = merged(self.require("GET", step.path) if step.subresource == "scale" else stored, body)
            answer = self.send(step, body)
            if step.name == "create":  # The uid and addresses of the dry run before it are not counted.
                normalizer = Normalizer(json.dumps(sample))
            name = f"{resource}: {step.name}"
            self.outcome.surprises += [f"scenario {NAME}, step '{name}': {text}"
                                       for text in kind_rules.broken(resource, sample, step, stored, answer)]
            if self.recorded is None or name in self.recorded:
                self.outcome.answers[name] = normalized(normalizer, step, answer, sample.get("omit", []))
            if is_stored and step.operation in ("CREATE", "UPDATE") and not step.keys.get("dryRun"):
                shows_it = not settled and map_at(answer, "body").get("kind") == resource.entry["kind"]
                stored = answer["body"] if shows_it else self.read(path, settled)
                if settled:  # Whether the status has taken a write of its own is not compared.
                    normalizer.whole(stored)

    def play(self) -> Outcome:
        self.prepare()
        for resource in self.discover():
            try:
                self.play_resource(resource)
            except Error as error:
                self.outcome.problems.append(f"scenario {NAME}, {resource}: {error}")
        return self.outcome


def normalized(normalizer: Normalizer, step: Step, answer: Json, omit: list[str]) -> Json:
    """Keeps the last request of each webhook: Kubernetes asks again when its cache had an outdated object."""
    result = {}
    if isinstance(answer["body"], dict):  # Only the answer says whose uid the selector of a new Job has.
        normalizer.learn(answer["body"])
    known: dict[str, Json] = {}  # Most objects come twice in a step, and normalizing them takes most of the time.

    def once(value: Json) -> Json:
        if (text := json.dumps(value)) not in known:
            known[text] = normalizer.whole(value)
        return known[text]

    for phase in filter(answer.get, PHASES):
        review = answer[phase][-1]
        result[phase] = {**once({key: review[key] for key in review if key not in ("uid", *OBJECTS)}),
                         **{key: once(review[key]) for key in OBJECTS}}
    # A connection fails after its admission, for lack of a node. Other scenarios compare lists.
    has_body = step.operation != "CONNECT" and "labelSelector" not in step.path
    own = {key: answer[key] for key in ("code", "warnings", "body") if key != "body" or has_body}
    return {**result, **(normalizer.answer(own, own, omit) if omit else normalizer.whole(own))}


def play(server: Server, samples: Json, recorded: Collection[str] | None = None,
         seconds: float = WAIT_SECONDS) -> Outcome:
    """Needs a new cluster without controllers, and leaves objects in it. The `surprises` are the broken kind_rules.
    If the steps of a recording are given, only their answers are kept."""
    with contextlib.closing(Client(server)) as client, \
            contextlib.closing(AdmissionServer({phase: [] for phase in PHASES})) as admission:
        return KindPlayer(client, admission, samples, recorded, seconds).play()


def check(server: Server) -> tuple[list[compare.Difference], list[str]]:
    """Returns the differences from the recording, and all else that is wrong."""
    samples = kind_steps.load()
    recorded = kind_recording.load(samples)
    outcome = play(server, samples, recorded)
    skipped = dict.fromkeys(step.partition(":")[0] for step in recorded if step not in outcome.answers)
    return compare.answers(NAME, recorded, outcome.answers), [
        *outcome.problems, *outcome.surprises,
        *(f"scenario {NAME}, {resource}: not all recorded steps were played" for resource in skipped)]
