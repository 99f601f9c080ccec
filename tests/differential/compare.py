"""Finds the differences between recorded and actual answers, and prints them."""
import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

import field_paths
from data import Json

ABSENT = "<absent>"
ORDER = " (order)"
SHOWN_MAX = 600
# The items of two lists are paired by the first of these that tells them apart, so one missing item is one difference.
IDENTITIES = (("manager",), ("manager", "operation"), ("manager", "operation", "subresource"), ("name",), ("type",),
              ("field",), ("key",))


@dataclass(frozen=True)
class Difference:
    scenario: str
    step: str
    path: str
    recorded: Json
    actual: Json


def by_identity(items: list[Json], fields: tuple[str, ...]) -> dict[str, Json] | None:
    if not all(isinstance(item, dict) and isinstance(item.get(fields[0]), str) for item in items):
        return None
    result = {",".join(f"{field}={item.get(field, '')}" for field in fields): item for item in items}
    return result if len(result) == len(items) else None


def lists(recorded: list[Json], actual: list[Json], path: str) -> Iterator[tuple[str, Json, Json]]:
    for fields in IDENTITIES:
        left, right = by_identity(recorded, fields), by_identity(actual, fields)
        if left is None or right is None:
            continue
        orders = [name for name in left if name in right], [name for name in right if name in left]
        if orders[0] != orders[1]:
            yield path + ORDER, orders[0], orders[1]
        for name in {**left, **right}:
            yield from values(left.get(name, ABSENT), right.get(name, ABSENT), f"{path}[{name}]")
        return
    for index in range(max(len(recorded), len(actual))):
        one, other = (items[index] if index < len(items) else ABSENT for items in (recorded, actual))
        yield from values(one, other, f"{path}[{index}]")


def values(recorded: Json, actual: Json, path: str = "") -> Iterator[tuple[str, Json, Json]]:
    """Yields the path and both values of each difference. Absent, null and empty are all different."""
    is_scalar = not isinstance(recorded, (dict, list))
    if recorded == actual and (type(recorded) is type(actual) if is_scalar else field_paths.same(recorded, actual)):
        return
    if isinstance(recorded, dict) and isinstance(actual, dict):
        for key in sorted(recorded.keys() | actual.keys()):
            yield from values(recorded.get(key, ABSENT), actual.get(key, ABSENT), field_paths.with_key(path, key))
    elif isinstance(recorded, list) and isinstance(actual, list):
        yield from lists(recorded, actual, path)
    else:
        yield path, recorded, actual


def answers(scenario: str, recorded: Mapping[str, Json], actual: Mapping[str, Json]) -> list[Difference]:
    """Compares the steps that were played. Whoever played them reports why the others were not."""
    return [Difference(scenario, step, *found) for step in actual for found in values(recorded[step], actual[step])]


def show(value: Json) -> str:
    text = ABSENT if value == ABSENT else json.dumps(value, ensure_ascii=False)
    return text if len(text) <= SHOWN_MAX else f"{text[:SHOWN_MAX]}... ({len(text)} characters)"


def report(differences: Iterable[Difference]) -> list[str]:
    lines, heading = [], ""
    for difference in differences:
        if heading != (heading := f"scenario {difference.scenario}, step '{difference.step}':"):
            lines.append(heading)
        lines += [f"  {difference.path}", f"    recorded: {show(difference.recorded)}",
                  f"    actual:   {show(difference.actual)}"]
    return lines
