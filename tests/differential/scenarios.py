"""Reads scenarios and refuses mistakes in them before anything is sent. README.md describes the format."""
import hashlib
import json
import pathlib
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import data
import field_paths
from data import Error, Json, Types

HERE = pathlib.Path(__file__).resolve().parent
VARIABLE = re.compile(r"\$\$\{|\$\{([^{}]*)\}")  # `$${` stands for a literal `${`.
TARGET = re.compile(r"(?P<version>\S+) (?P<kind>[A-Z]\w*)(?: (?P<name>[^\s/]+)(?:/(?P<subresource>\S+))?)?")
REQUEST = re.compile(r"(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) /\S*")
PATCH_TYPES = {"merge": "application/merge-patch+json", "strategic": "application/strategic-merge-patch+json",
               "json": "application/json-patch+json"}

PATHS: dict[str, Types] = {"compare": (str, list), "omit": (str, list), "unordered": (str, list)}
EVERY_STEP: dict[str, Types] = {"name": str, "save": str, **PATHS}
SENT: dict[str, Types] = {"as": (str, dict), "query": dict, "headers": dict, "until": dict, "refused": bool}
WRITE: dict[str, Types] = {**SENT, "manager": str, "dryRun": bool}
VERBS: dict[str, dict[str, Types]] = {
    "create": {"create": dict, "at": str, **WRITE},
    "update": {"update": dict, "at": str, **WRITE},
    "apply": {"apply": dict, "at": str, "force": bool, **WRITE},
    "patch": {"patch": str, "merge": dict, "strategic": dict, "json": list, **WRITE},
    "delete": {"delete": str, "options": dict, "dryRun": bool, **SENT},
    "get": {"get": str, "table": bool, **SENT},
    "list": {"list": str, "table": bool, "count": int, **SENT},
    "wait": {"wait": str, "count": int, **SENT},
    "watch": {"watch": str, "count": int, "as": (str, dict), "query": dict, "headers": dict},
    "request": {"request": str, "body": object, **SENT},
    "reviews": {"reviews": str, "where": dict, "count": int},
}


@dataclass(frozen=True)
class Target:
    """The object or collection that a step is sent to."""
    version: str
    kind: str
    name: str = ""
    subresource: str = ""


@dataclass(frozen=True)
class Step:
    name: str
    verb: str
    keys: Mapping[str, Json]

    def paths(self, key: str) -> list[str]:
        value = self.keys.get(key, [])
        return [value] if isinstance(value, str) else list(value)

    def compared(self) -> list[str]:
        narrowed = "compare" in self.keys or self.verb == "wait"
        return ["code", "warnings", *(self.paths("compare") if narrowed else ["body"])]


@dataclass(frozen=True)
class Scenario:
    name: str
    about: str
    webhooks: Mapping[str, Sequence[Json]]
    steps: Sequence[Step]

    @property
    def namespace(self) -> str:
        return f"diff-{self.name}"

    @property
    def text(self) -> str:
        """All that decides the answers. Comments, layout and the description are not part of it."""
        return json.dumps([self.name, self.webhooks, [step.keys for step in self.steps]], sort_keys=True)

    @property
    def digest(self) -> str:
        return hashlib.sha256(self.text.encode()).hexdigest()[:16]


def target_of(verb: str, keys: Mapping[str, Json]) -> Target:
    subject = keys.get("at", keys[verb])
    if isinstance(subject, dict):
        if not all(isinstance(subject.get(key), str) for key in ("apiVersion", "kind")):
            raise Error("the object needs apiVersion and kind")
        metadata = subject.get("metadata")
        name = metadata.get("name", "") if isinstance(metadata, dict) else ""
        return Target(subject["apiVersion"], subject["kind"], str(name))
    found = TARGET.fullmatch(subject)
    if not found:
        raise Error(f"cannot read '{subject}'; write it like 'v1 Pod', 'v1 Pod web' or 'apps/v1 Deployment web/scale'")
    return Target(**found.groupdict(""))


def default_name(verb: str, keys: Mapping[str, Json]) -> str:
    """Steps are named after what they do and not numbered, so that a new step does not rename the later ones."""
    if verb == "request":
        return str(keys[verb])
    if verb == "reviews":
        return f"reviews of {keys[verb]}"
    target = target_of(verb, keys)
    return f"{verb} {target.kind} {target.name}/{target.subresource}".rstrip("/ ")


def check_verb(verb: str, keys: Mapping[str, Json], webhooks: Mapping[str, Json]) -> None:
    if verb == "request":
        if not REQUEST.fullmatch(keys[verb]):
            raise Error("write a request like 'GET /version'")
        return
    if verb == "reviews":
        if keys[verb] not in webhooks:
            raise Error(f"the scenario has no webhook '{keys[verb]}'")
        return
    named = bool(target_of(verb, keys).name)
    if not named and verb in ("update", "apply", "patch", "get"):
        raise Error(f"{verb} needs the name of an object")
    if named and (verb in ("list", "watch") or "count" in keys):
        raise Error("list, watch and count are for collections; leave out the name")
    if verb == "patch" and len(PATCH_TYPES.keys() & keys.keys()) != 1:
        raise Error(f"a patch needs exactly one of {', '.join(PATCH_TYPES)}")
    if verb == "apply" and "manager" not in keys:
        raise Error("apply needs a manager")
    if verb == "wait" and not keys.get("until") and "count" not in keys:
        raise Error("wait needs a condition: until or count")
    if verb == "watch" and "count" not in keys:
        raise Error("watch needs the count of events to read")


def check_paths(step: Step) -> None:
    for path in [*step.keys.get("until", {}), *(path for key in PATHS for path in step.paths(key))]:
        if not isinstance(path, str) or field_paths.parse(path)[0] not in ("code", "warnings", "body"):
            raise Error(f"the path '{path}' must begin with code, warnings or body")
    for path in step.keys.get("where", {}):
        field_paths.parse(path)


def check_variables(value: Json, known: set[str]) -> None:
    for _, child in field_paths.children(value):
        check_variables(child, known)
    for path in VARIABLE.findall(value) if isinstance(value, str) else ():
        if path and field_paths.parse(path)[0] not in known:
            raise Error(f"unknown variable in ${{{path}}}; known here: {', '.join(sorted(known))}")


def parse_step(source: Json, where: str, defaults: Json, webhooks: Json, variables: set[str]) -> Step:
    verbs = [verb for verb in VERBS if isinstance(source, dict) and verb in source]
    if len(verbs) != 1:
        raise Error(f"{where}: a step needs exactly one of {', '.join(VERBS)}")
    verb = verbs[0]
    allowed = {**EVERY_STEP, **VERBS[verb]}
    data.check_keys(source, where, allowed)
    keys = {**{key: value for key, value in defaults.items() if key in allowed}, **source}
    if isinstance(keys.get("as"), dict):
        data.check_keys(keys["as"], f"{where}: as", {"user": str, "groups": list, "uid": str, "extra": dict}, ("user",))
    try:
        check_verb(verb, keys, webhooks)
        step = Step(keys.get("name") or default_name(verb, keys), verb, keys)
        check_paths(step)
        check_variables(keys, variables)
    except Error as error:
        raise Error(f"{where}: {error}") from None
    return step


def check_webhooks(webhooks: Json, where: str) -> None:
    for name, rules in webhooks.items():
        if not re.fullmatch(field_paths.PLAIN_KEY, name) or not isinstance(rules, list):
            raise Error(f"{where}: the webhook '{name}' needs a plain name and a list of rules, which may be empty")
        for rule in rules:
            data.check_keys(rule, f"{where}: webhook {name}", {"when": dict, "response": dict}, ("response",))
            try:
                check_variables(rule, {"namespace"})
                for path in rule.get("when", {}):
                    field_paths.parse(path)
            except Error as error:
                raise Error(f"{where}: webhook {name}: {error}") from None


def parse(name: str, source: Json) -> Scenario:
    where = f"scenario {name}"
    if not re.fullmatch(r"[a-z]([a-z0-9-]{0,48}[a-z0-9])?", name):
        raise Error(f"{where}: the name becomes part of a namespace; use up to 50 lower-case letters, digits and '-'")
    data.check_keys(source, where, {"about": str, "defaults": dict, "webhooks": dict, "steps": list},
                    ("about", "steps"))
    defaults, webhooks = source.get("defaults", {}), source.get("webhooks", {})
    data.check_keys(defaults, f"{where}: defaults", {"as": (str, dict), "manager": str, **PATHS})
    check_webhooks(webhooks, where)
    steps: dict[str, Step] = {}
    variables = {"namespace", "webhooks"}
    for number, item in enumerate(source["steps"], 1):
        step = parse_step(item, f"{where}, step {number}", defaults, webhooks, variables)
        if step.name in steps:
            raise Error(f"{where}, step {number}: an earlier step is also called '{step.name}'; give this one a name")
        steps[step.name] = step
        if "save" in step.keys:
            if step.keys["save"] in variables:
                raise Error(f"{where}, step {number}: the variable '{step.keys['save']}' exists already")
            variables.add(step.keys["save"])
    if not steps:
        raise Error(f"{where}: has no steps")
    return Scenario(name, source["about"], webhooks, list(steps.values()))


def names(folder: pathlib.Path = HERE) -> list[str]:
    files = sorted((folder / "scenarios").glob("*"))
    for file in files:
        if file.suffix != ".yaml" and not file.name.startswith("."):
            raise Error(f"{file} would never run; the name of a scenario's file ends in .yaml")
    return sorted(file.stem for file in files if file.suffix == ".yaml")


def load(name: str, folder: pathlib.Path = HERE) -> Scenario:
    if name not in names(folder):
        raise Error(f"there is no scenario '{name}'; there are: {', '.join(names(folder))}")
    return parse(name, data.read(folder / "scenarios" / f"{name}.yaml"))


def substitute(value: Json, variables: Mapping[str, Json]) -> Json:
    """Replaces each ${path}. A string that is only one variable becomes its value, which may be of any type."""
    def look_up(found: re.Match[str]) -> Json:
        if found[1] is None:
            return "${"
        values = list(field_paths.find(variables, found[1]).values())
        if len(values) != 1:
            raise Error(f"{found[0]} selects {len(values)} values, and must select one")
        return values[0]

    if isinstance(value, dict):
        return {key: substitute(child, variables) for key, child in value.items()}
    if isinstance(value, list):
        return [substitute(child, variables) for child in value]
    if not isinstance(value, str):
        return value
    whole = VARIABLE.fullmatch(value)
    return look_up(whole) if whole else VARIABLE.sub(lambda found: str(look_up(found)), value)
