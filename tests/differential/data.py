"""Reads and writes YAML files as JSON values, and checks the keys of what was read."""
import importlib
import pathlib
from collections.abc import Mapping
from typing import Any

yaml: Any = importlib.import_module("yaml")  # Imported by name, so that mypy needs no stubs for it.

Json = Any
Types = type | tuple[type, ...]
TYPE_NAMES = {str: "a string", int: "a number", bool: "true or false", list: "a list", dict: "a map"}


class Error(Exception):
    """A problem that the user can correct. The commands print it without a traceback."""


def construct_map(loader: Any, node: Any) -> Json:
    """Refuses a repeated key, of which PyYAML would silently keep the last, and a key that JSON cannot have."""
    seen = set()
    for key, _ in node.value:
        where = f"line {key.start_mark.line + 1}: the key {key.value!r}"
        if not key.tag.endswith((":str", ":merge")):
            raise yaml.YAMLError(f"{where} is not a string; put it in quotes")
        if key.value in seen:
            raise yaml.YAMLError(f"{where} is repeated")
        seen.add(key.value)
    return loader.construct_mapping(node, deep=True)


Loader: Any = type("Loader", (getattr(yaml, "CSafeLoader", yaml.SafeLoader),), {})
Loader.add_constructor("tag:yaml.org,2002:map", construct_map)
Loader.add_constructor("tag:yaml.org,2002:timestamp", lambda loader, node: node.value)
Dumper: Any = type("Dumper", (yaml.SafeDumper,), {"ignore_aliases": lambda self, value: True})


def parse(text: str, where: str) -> Json:
    try:
        return yaml.load(text, Loader)
    except yaml.YAMLError as error:
        raise Error(f"{where}: {error}") from None


def read(path: pathlib.Path) -> Json:
    try:
        return parse(path.read_text(encoding="utf-8"), str(path))
    except OSError as error:
        raise Error(f"cannot read {path}: {error.strerror}") from None


def dump(value: Json) -> str:
    """Writes one value on each line and sorts the keys, so that a change gives a small diff."""
    return str(yaml.dump(value, Dumper=Dumper, sort_keys=True, allow_unicode=True, width=1_000_000))


def dump_line(value: Json) -> str:
    """Writes a list or map on one line, in the order of its keys."""
    return str(yaml.dump(value, Dumper=Dumper, sort_keys=False, default_flow_style=True, width=1_000_000))


def check_keys(value: Json, where: str, allowed: Mapping[str, Types], required: tuple[str, ...] = ()) -> None:
    """Refuses anything but a map with the allowed keys and their types. The type `object` allows every value."""
    if not isinstance(value, dict):
        raise Error(f"{where}: must be a map")
    for key, item in value.items():
        if key not in allowed:
            raise Error(f"{where}: unknown key '{key}'; the keys here are {', '.join(sorted(allowed))}")
        wanted = allowed[key]
        types = wanted if isinstance(wanted, tuple) else (wanted,)
        if object not in types and type(item) not in types:
            raise Error(f"{where}: '{key}' must be {' or '.join(TYPE_NAMES[each] for each in types)}")
    for key in required:
        if key not in value:
            raise Error(f"{where}: the key '{key}' is missing")
