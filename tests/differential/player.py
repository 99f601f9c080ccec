"""Plays a scenario against a server, in a namespace of its own, and deletes what it created."""
import contextlib
import json
import time
import urllib.parse
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

import field_paths
import scenarios
from admission_server import AdmissionServer
from api_client import Client, Server
from data import Error, Json
from normalize import Normalizer, list_at, map_at
from scenarios import Scenario, Step, Target

WAIT_SECONDS = 60.0
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
METHODS = {"create": "POST", "update": "PUT", "apply": "PATCH", "patch": "PATCH", "delete": "DELETE"}


@dataclass
class Outcome:
    answers: dict[str, Json] = field(default_factory=dict)  # The normalized answer of each step that was played.
    problems: list[str] = field(default_factory=list)  # Why the scenario or its cleanup did not finish.
    surprises: list[str] = field(default_factory=list)  # Answers that the scenario's author did not intend.


def poll(attempt: Callable[[], tuple[Json, list[str]]], seconds: float) -> Json:
    """Repeats an attempt, which returns a result and what is still wrong with it, until nothing is wrong."""
    began = time.monotonic()
    while True:
        result, failures = attempt()
        if not failures:
            return result
        waited = time.monotonic() - began
        if waited > seconds:
            raise Error(f"after {seconds:g} s, {'; '.join(failures)}")
        time.sleep(min(0.02 + waited / 5, 0.5))


def summary(answer: Json) -> str:
    body = answer["body"]
    return f"{answer['code']} {body.get('message', '') if isinstance(body, dict) else body}".strip()


def wait_for_code(client: Client, path: str, code: int, seconds: float) -> None:
    def attempt() -> tuple[Json, list[str]]:
        answer = client.send("GET", path)
        return answer, [] if answer["code"] == code else [f"GET {path} answers {summary(answer)}, not {code}"]
    poll(attempt, seconds)


def wait_for_cleanup(server: Server, scenario: Scenario, seconds: float = WAIT_SECONDS) -> None:
    """Kubernetes takes seconds to delete a namespace, so play() only begins that."""
    with contextlib.closing(Client(server)) as client:
        wait_for_code(client, f"/api/v1/namespaces/{scenario.namespace}", 404, seconds)


def headers_of(verb: str, keys: Mapping[str, Json]) -> list[tuple[str, str]]:
    headers = {"Accept": TABLE} if keys.get("table") else {}
    if verb == "apply":
        headers["Content-Type"] = "application/apply-patch+yaml"
    headers |= {"Content-Type": media for key, media in scenarios.PATCH_TYPES.items() if key in keys}
    headers |= {name.title(): str(value) for name, value in keys.get("headers", {}).items()}
    user = {"user": keys["as"]} if isinstance(keys.get("as"), str) else keys.get("as", {})
    return [*headers.items(),
            *((f"Impersonate-{key.title()}", user[key]) for key in ("user", "uid") if key in user),
            *(("Impersonate-Group", group) for group in user.get("groups", [])),
            *((f"Impersonate-Extra-{urllib.parse.quote(key, safe='')}", value)
              for key, values in user.get("extra", {}).items()
              for value in (values if isinstance(values, list) else [values]))]


def query_of(verb: str, keys: Mapping[str, Json]) -> str:
    query = {"fieldManager": keys.get("manager"), "force": keys.get("force"), "watch": verb == "watch" or None,
             "dryRun": "All" if keys.get("dryRun") and verb != "delete" else None, **keys.get("query", {})}
    return urllib.parse.urlencode({key: value if isinstance(value, str) else json.dumps(value)
                                   for key, value in query.items() if value is not None})


def body_of(verb: str, keys: Mapping[str, Json]) -> Json:
    if verb == "delete" and keys.get("dryRun"):  # Kubernetes ignores the query of a DELETE that has a body.
        return {**keys.get("options", {}), "dryRun": ["All"]}
    if verb in ("create", "update", "apply"):
        return keys[verb]
    return next((keys[key] for key in (*scenarios.PATCH_TYPES, "options", "body") if key in keys), None)


class Player:
    def __init__(self, client: Client, scenario: Scenario, admission: AdmissionServer | None, seconds: float) -> None:
        self.client, self.scenario, self.admission, self.seconds = client, scenario, admission, seconds
        self.variables = {"namespace": scenario.namespace, "webhooks": admission.client_configs() if admission else {}}
        self.normalizer = Normalizer(scenario.text, admission.placeholders() if admission else {})
        self.resources: dict[tuple[str, str], Json] = {}
        self.namespace_path = f"/api/v1/namespaces/{scenario.namespace}"
        self.created: list[tuple[str, str]] = []  # The path and uid of each object outside of the namespace.
        self.outcome = Outcome()

    def play(self) -> Outcome:
        where = "creating its namespace"
        try:
            self.create_namespace()
            for step in self.scenario.steps:
                where = f"step '{step.name}'"
                self.play_step(step)
        except Error as error:
            self.outcome.problems.append(f"scenario {self.scenario.name}, {where}: {error}")
        finally:
            self.clean_up()
        return self.outcome

    def create_namespace(self) -> None:
        if map_at(self.client.send("GET", self.namespace_path)["body"], "metadata").get("deletionTimestamp"):
            wait_for_code(self.client, self.namespace_path, 404, self.seconds)
        answer = self.client.send("POST", "/api/v1/namespaces", {"metadata": {"name": self.scenario.namespace}})
        if answer["code"] != 201:
            advice = "; delete it if an interrupted run left it" if answer["code"] == 409 else ""
            raise Error(summary(answer) + advice)
        self.created.append((self.namespace_path, answer["body"]["metadata"]["uid"]))
        for path in ("serviceaccounts/default", "configmaps/kube-root-ca.crt"):
            wait_for_code(self.client, f"{self.namespace_path}/{path}", 200, self.seconds)

    def clean_up(self) -> None:
        self.client.close()  # An interruption may have left a request without its answer on this connection.
        for path, uid in reversed(self.created):
            try:
                answer = self.client.send("DELETE", path, {"preconditions": {"uid": uid}})
                if answer["code"] not in (200, 202, 404, 409):
                    raise Error(f"DELETE {path} answers {summary(answer)}")
                if path != self.namespace_path and answer["code"] < 300:
                    wait_for_code(self.client, path, 404, self.seconds)
            except Error as error:
                self.outcome.problems.append(f"scenario {self.scenario.name}, cleaning up: {error}")

    def play_step(self, step: Step) -> None:
        keys = scenarios.substitute(step.keys, self.variables)
        answer = self.reviews(keys) if step.verb == "reviews" else self.request(step.verb, keys)
        if "save" in keys:
            self.variables[keys["save"]] = answer
        self.outcome.answers[step.name] = self.normalizer.answer(
            answer, step.compared(), step.paths("omit"), step.paths("unordered"))
        where = f"scenario {self.scenario.name}, step '{step.name}'"
        refused = answer["code"] >= 400
        if refused != keys.get("refused", False) and "code" not in keys.get("until", {}):
            advice = "say `refused: true` if that is intended" if refused else "but the step says `refused: true`"
            self.outcome.surprises.append(f"{where}: the answer is {summary(answer)}; {advice}")
        self.outcome.surprises += [f"{where}: the compared path {path} selects nothing"
                                   for path in step.paths("compare") if not field_paths.find(answer, path)]

    def reviews(self, keys: Mapping[str, Json]) -> Json:
        def attempt() -> tuple[Json, list[str]]:
            assert self.admission
            found = [request for request in self.admission.received[keys["reviews"]]
                     if not field_paths.unmet(request, keys.get("where", {}))]
            count = keys.get("count", 1)
            return found, [] if len(found) >= count else [f"the webhook has got {len(found)} of {count} requests"]
        return {"code": 200, "warnings": [], "body": poll(attempt, self.seconds)}

    def request(self, verb: str, keys: Mapping[str, Json]) -> Json:
        if verb == "request":
            method, path = keys[verb].split(" ", 1)
        else:
            method, path = METHODS.get(verb, "GET"), self.path_of(verb, keys)
        if query := query_of(verb, keys):
            path += ("&" if "?" in path else "?") + query
        writes = method not in ("GET", "HEAD") and not keys.get("dryRun") and "dryRun=All" not in path

        def attempt() -> tuple[Json, list[str]]:
            answer = self.client.send(method, path, body_of(verb, keys), headers_of(verb, keys),
                                      events=keys["count"] if verb == "watch" else None)
            failures = field_paths.unmet(answer, keys.get("until", {}))
            count = len(list_at(answer["body"], "rows" if keys.get("table") else "items"))
            if verb != "watch" and count != keys.get("count", count):
                failures.append(f"the list has {count} items, not {keys['count']}")
            if writes and answer["code"] < 300:
                self.remember(method, path, answer)
                if failures:
                    raise Error(f"{'; '.join(failures)}; a write that succeeded is not repeated")
            if failures and answer["code"] >= 400:
                failures.append(f"the answer is {summary(answer)}")
            return answer, failures
        return poll(attempt, self.seconds)

    def remember(self, method: str, path: str, answer: Json) -> None:
        """Notes a new object that the deletion of the namespace would leave behind."""
        metadata, path = map_at(answer["body"], "metadata"), path.partition("?")[0]
        if answer["code"] == 201 and metadata.get("uid") and f"/namespaces/{self.scenario.namespace}/" not in path:
            name = urllib.parse.quote(metadata.get("name", ""), safe=":")
            self.created.append((f"{path}/{name}" if method == "POST" else path, metadata["uid"]))

    def path_of(self, verb: str, keys: Mapping[str, Json]) -> str:
        target = scenarios.target_of(verb, keys)
        root = f"/apis/{target.version}" if "/" in target.version else f"/api/{target.version}"
        resource = self.discover(root, target)
        parts = [root, f"namespaces/{self.scenario.namespace}" if resource["namespaced"] else "", resource["name"]]
        if verb != "create" or target.subresource:
            parts += [urllib.parse.quote(target.name, safe=":"), target.subresource]
        return "/".join(filter(None, parts))

    def discover(self, root: str, target: Target) -> Json:
        """Waits for the kind, because a custom resource appears in discovery some time after its definition."""
        def attempt() -> tuple[Json, list[str]]:
            for resource in list_at(self.client.send("GET", root)["body"], "resources"):
                if "/" not in resource["name"]:
                    self.resources[root, resource["kind"]] = resource
            return None, [] if (root, target.kind) in self.resources else [f"{root} has no kind {target.kind}"]
        if (root, target.kind) not in self.resources:
            poll(attempt, self.seconds)
        return self.resources[root, target.kind]


def play(server: Server, scenario: Scenario, seconds: float = WAIT_SECONDS) -> Outcome:
    webhooks = scenarios.substitute(scenario.webhooks, {"namespace": scenario.namespace})
    admission = AdmissionServer(webhooks) if webhooks else None
    client = Client(server)
    try:
        return Player(client, scenario, admission, seconds).play()
    finally:
        client.close()
        if admission:
            admission.close()
