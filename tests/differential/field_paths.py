"""Paths into JSON values, such as `body.spec.containers[name=web].image`, and conditions made of them."""
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from data import Error, Json

Place = tuple[str | int, ...]  # The keys and indexes that lead to one value.
ANY = "<any>"
PLAIN_KEY = r"[A-Za-z_][\w:-]*"
SEGMENT = re.compile(rf'\.(?P<key>{PLAIN_KEY})|\[(?P<quoted>"(?:[^"\\]|\\.)*")\]|\[(?P<index>\d+)\]'
                     r"|\[(?P<fields>\w+=[^\],]*(?:,\w+=[^\],]*)*)\]|\[\*\]|\.\*")


@dataclass(frozen=True)
class Filter:
    """Selects the children whose fields have these values. Without fields it selects all children."""
    fields: tuple[tuple[str, str], ...] = ()

    def accepts(self, child: Json) -> bool:
        return all(isinstance(child, dict) and str(child.get(key, "")) == text for key, text in self.fields)


def parse(path: str) -> list[str | int | Filter]:
    text, position = path if path.startswith("[") else "." + path, 0
    segments: list[str | int | Filter] = []
    while position < len(text):
        found = SEGMENT.match(text, position)
        if not found:
            raise Error(f"cannot read the path '{path}' at '{text[position:]}'; "
                        'its parts are .key, ["any.key"], [0], [name=value], [*] and .*')
        if found["key"] or found["quoted"]:
            segments.append(found["key"] or json.loads(found["quoted"]))
        elif found["index"]:
            segments.append(int(found["index"]))
        else:
            segments.append(Filter(tuple(re.findall(r"(\w+)=([^,]*)", found["fields"] or ""))))
        position = found.end()
    return segments


def with_key(path: str, key: str) -> str:
    """Returns the path of a map's entry."""
    if not re.fullmatch(PLAIN_KEY, key):
        return f"{path}[{json.dumps(key)}]"
    return f"{path}.{key}" if path else key


def children(value: Json) -> Iterable[tuple[str | int, Json]]:
    return value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()


def find(root: Json, path: str) -> dict[Place, Json]:
    found: dict[Place, Json] = {(): root}
    for segment in parse(path):
        found = {place + (key,): child for place, value in found.items() for key, child in children(value)
                 if (segment.accepts(child) if isinstance(segment, Filter) else key == segment)}
    return found


def maps_in(value: Json) -> Iterator[dict[str, Json]]:
    """Yields all maps within a value, the outer ones first."""
    waiting = [value]
    while waiting:
        value = waiting.pop()
        if isinstance(value, dict):
            yield value
            waiting += reversed(value.values())
        elif isinstance(value, list):
            waiting += reversed(value)


def select(root: Json, keep: Iterable[str], omit: Iterable[str] = ()) -> Json:
    """Returns a copy that has only what the paths in `keep` select, less what those in `omit` select."""
    kept = {place for path in keep for place in find(root, path)}
    omitted = {place for path in omit for place in find(root, path)}
    parents = {place[:length] for place in kept for length in range(len(place))}

    def copy(value: Json, place: Place, whole: bool) -> Json:
        if not isinstance(value, (dict, list)):
            return value
        result = {}
        for key, child in children(value):
            below = place + (key,)
            if below not in omitted and (whole or below in kept or below in parents):
                result[key] = copy(child, below, whole or below in kept)
        return result if isinstance(value, dict) else list(result.values())

    return copy(root, (), False)


def same(one: Json, other: Json) -> bool:
    """Compares as JSON does, for which `true` is not 1."""
    return json.dumps(one, sort_keys=True) == json.dumps(other, sort_keys=True)


def unmet(root: Json, conditions: Mapping[str, Json]) -> list[str]:
    """Describes the conditions that do not hold. A condition on a path that selects nothing holds only for null."""
    failures = []
    for path, wanted in conditions.items():
        values = list(find(root, path).values()) or [None]
        if not all(value is not None if wanted == ANY else same(value, wanted) for value in values):
            failures.append(f"{path} is {', '.join(map(json.dumps, values))}, not {json.dumps(wanted)}")
    return failures
