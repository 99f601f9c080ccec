"""Replaces the values that a correct server may choose freely by placeholders, which keep how these values relate."""
import json
import re
from collections import Counter
from collections.abc import Iterable, Mapping

import field_paths
from data import Json

UID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.(?P<fraction>\d+))?Z"
TOKEN = r"eyJ[\w-]+\.eyJ[\w-]+\.[\w-]+"
CERTIFICATE = r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----"
RANDOM_SUFFIX = "[bcdfghjklmnpqrstvwxz2456789]{5}"
GENERATED_PREFIX_MAX = 58
HASH_LABELS = ("pod-template-hash", "controller-revision-hash", "controller.kubernetes.io/hash")
ELAPSED_COLUMNS = ("Age", "Duration", "First Seen", "Last Seen", "Last Schedule")


class ResourceVersion(str):
    """A resourceVersion that still knows its object when the rest of the object is not compared."""
    uid = ""


def map_at(value: Json, key: str) -> dict[str, Json]:
    child = value.get(key) if isinstance(value, dict) else None
    return child if isinstance(child, dict) else {}


def list_at(value: Json, key: str) -> list[Json]:
    child = value.get(key) if isinstance(value, dict) else None
    return child if isinstance(child, list) else []


def mask_elapsed_times(table: Json) -> None:
    for index, column in enumerate(list_at(table, "columnDefinitions")):
        if column.get("name") in ELAPSED_COLUMNS or column.get("type") == "date":
            for cells in (list_at(row, "cells") for row in list_at(table, "rows")):
                if index < len(cells) and re.fullmatch(r"(\d+[smhdy])+", str(cells[index])):
                    cells[index] = "<duration>"


def prepare_metadata(metadata: dict[str, Json]) -> None:
    # Kubernetes sorts managers by the second of their last write, so their order depends on timing.
    list_at(metadata, "managedFields").sort(
        key=lambda entry: [str(entry.get(key, "")) for key in ("manager", "operation", "subresource", "apiVersion")])
    if metadata.get("continue"):
        metadata["continue"] = "<continue>"
    if isinstance(metadata.get("resourceVersion"), str) and metadata["resourceVersion"]:
        metadata["resourceVersion"] = ResourceVersion(metadata["resourceVersion"])
        metadata["resourceVersion"].uid = str(metadata.get("uid", ""))


class Normalizer:
    """Normalizes the answers of one run of a scenario, in the order of its steps."""

    def __init__(self, scenario_text: str = "", placeholders: Mapping[str, str] | None = None) -> None:
        self.scenario_text = scenario_text
        self.placeholders = dict(placeholders or {})
        self.chosen: dict[str, str] = dict.fromkeys(self.placeholders, "fixed")  # What kind of value each one is.
        self.objects: dict[str, str] = {}  # The kind and name for each uid.
        self.counts: Counter[str] = Counter()
        self.versions: dict[str, list[str]] = {}
        self.pattern = self.compile()
        self.plain: set[str] = set()  # Texts in which the pattern finds nothing. Most texts come again and again.

    def answer(self, answer: Json, keep: Iterable[str], omit: Iterable[str] = (),
               unordered: Iterable[str] = ()) -> Json:
        return self.render(field_paths.select(self.prepare(answer, unordered), keep, omit), final=True)

    def whole(self, value: Json) -> Json:
        return self.render(self.prepare(value, ()), final=True)

    def prepare(self, answer: Json, unordered: Iterable[str]) -> Json:
        """Learns the chosen values, and returns a copy in which no order is left to chance."""
        answer = json.loads(json.dumps(answer))
        for item in field_paths.maps_in(answer):
            if all(key.startswith(("f:", "k:", ".")) for key in item):  # Most maps are such parts of managedFields.
                continue
            self.learn(item)
            prepare_metadata(map_at(item, "metadata"))
            mask_elapsed_times(item)
        if (pattern := self.compile()) != self.pattern:
            self.pattern, self.plain = pattern, set()
        found = {place: value for path in unordered for place, value in field_paths.find(answer, path).items()}
        inner_first = [found[place] for place in sorted(found, key=len, reverse=True)]
        for items in inner_first + self.lists_in_random_order(map_at(answer, "body")):
            if isinstance(items, list):
                items.sort(key=self.sort_key)
        return answer

    def is_literal(self, value: str) -> bool:
        """A value that the scenario itself wrote was not chosen by the server, and must come back unchanged."""
        return bool(re.search(rf"(?<![\w.]){re.escape(value)}(?![\w.])", self.scenario_text))

    def choose(self, value: Json, what: str) -> None:
        if value and str(value) not in self.chosen and not self.is_literal(str(value)):
            self.chosen[str(value)] = what

    def learn(self, item: dict[str, Json]) -> None:
        """Finds the chosen values in one map, so that they are also recognized in messages and table cells."""
        metadata = map_at(item, "metadata")
        for member in list_at(item, "items"):  # The items of a list of built-in objects have no kind.
            self.learn_uid(str(item.get("kind", "")).removesuffix("List"), map_at(member, "metadata"))
        self.learn_uid(item.get("kind"), metadata)
        if str(item.get("uid")) not in self.objects:  # A reference may be wrong, so the object's own word counts.
            self.learn_uid(item.get("kind"), item)
        prefix = str(metadata.get("generateName", ""))[:GENERATED_PREFIX_MAX]
        if prefix and re.fullmatch(re.escape(prefix) + RANDOM_SUFFIX, str(metadata.get("name"))):
            self.choose(metadata["name"], "generated")
        if re.fullmatch(rf"(kube-api-access|.+-token)-{RANDOM_SUFFIX}", str(item.get("name"))):
            self.choose(item["name"], "generated")
        for label in HASH_LABELS:
            self.choose(str(item.get(label, "")).rpartition("-")[2], "hash")
        for address in [item.get("clusterIP"), *list_at(item, "clusterIPs")]:
            if isinstance(address, str) and re.fullmatch(r"\d+(\.\d+){3}|[0-9a-f]*:[0-9a-f:]+", address):
                self.choose(address, "IPv6 address" if ":" in address else "IPv4 address")
        for key in ("nodePort", "healthCheckNodePort"):
            if isinstance(item.get(key), int):
                self.choose(item[key], "node port")

    def learn_uid(self, kind: Json, named: dict[str, Json]) -> None:
        if kind and isinstance(kind, str) and isinstance(named.get("uid"), str) and named.get("name"):
            self.objects[named["uid"]] = f"{kind} {named['name']}"

    def lists_in_random_order(self, body: Json) -> list[Json]:
        """Lists are sorted by name, which is no order if a name has a generated part."""
        def is_random(item: Json) -> bool:
            return bool(self.pattern.search(str(map_at(map_at(item, "object") or item, "metadata").get("name", ""))))
        return [items for items in (list_at(body, "items"), list_at(body, "rows")) if any(map(is_random, items))]

    def sort_key(self, item: Json) -> str:
        name = map_at(map_at(item, "object") or item, "metadata").get("name", "")
        return json.dumps(self.render([name, item], final=False), sort_keys=True)

    def compile(self) -> re.Pattern[str]:
        chosen = "|".join(map(re.escape, sorted(self.chosen, key=len, reverse=True))) or "(?!)"
        return re.compile(rf"(?P<uid>{UID})|(?P<time>{TIME})|(?P<token>{TOKEN})|(?P<certificate>{CERTIFICATE})"
                          rf"|(?<![A-Za-z0-9])(?:{chosen})(?![A-Za-z0-9])")

    def render(self, value: Json, final: bool, key: str = "") -> Json:
        """Replaces the chosen values. Unless `final` is set it numbers no new ones, as is needed for sorting."""
        if isinstance(value, dict):
            # Keys can contain uids, as in managedFields, and are numbered in an order that does not depend on them.
            names = sorted(value, key=lambda name: self.text(name, False))
            return {self.text(name, final): self.render(value[name], final, name) for name in names}
        if isinstance(value, list):
            return [self.render(child, final) for child in value]
        if isinstance(value, ResourceVersion) and value.uid and final:
            return self.version(value)
        if key == "resourceVersion" and isinstance(value, str) and value.isdigit():
            return "<version>"
        if key in ("nodePort", "healthCheckNodePort") and isinstance(value, int) and str(value) in self.chosen:
            return self.placeholder(str(value), final)
        return self.text(value, final) if isinstance(value, str) else value

    def version(self, version: ResourceVersion) -> str:
        """Relates a version to the earlier ones of its object. Numbers would let one extra write shift all others."""
        seen = self.versions.setdefault(version.uid, [])
        if version in seen:
            return "<same version>" if version == seen[-1] else "<earlier version>"
        seen.append(version)
        return "<new version>"

    def text(self, text: str, final: bool) -> str:
        if text in self.plain or not self.pattern.search(text):
            self.plain.add(text)
            return text

        def replace(found: re.Match[str]) -> str:
            if found.lastgroup and self.is_literal(found[0]):
                return found[0]
            if found["time"]:
                return f"<time with {len(found['fraction'])} decimals>" if found["fraction"] else "<time>"
            if found["token"] or found["certificate"]:
                return f"<{found.lastgroup}>"
            return self.placeholder(found[0], final)
        return self.pattern.sub(replace, text)

    def placeholder(self, value: str, final: bool) -> str:
        if value in self.placeholders:
            return self.placeholders[value]
        what = self.chosen.get(value, "uid")
        prefix = self.text(value[:-5], final) if what == "generated" else ""
        if value in self.objects:
            what = f"uid of {self.text(self.objects[value], final)}"
        if not final:
            return f"{prefix}<{what}>"
        self.counts[prefix + what] += 1
        number = self.counts[prefix + what]
        self.placeholders[value] = f"{prefix}<{what}>" if number == 1 else f"{prefix}<{what} #{number}>"
        return self.placeholders[value]
