"""Checks that some code acts on each field that a client can set in a built-in kind.

A field counts as read if one module names both the field and its parent in string literals. That finds a field that was
added to the schema and forgotten, but not one that shares both names with another. Fields that are refused as
unsupported need no reader, and neither do those in unread_fields.tsv."""
import collections
import re
import sys
from collections.abc import Iterator

from pages import TOP, schema_table, tracked

ACTING = [f"src/{module}/*.[ch]" for module in ("actors", "api", "kube", "master", "node", "proto")]
# This code checks, converts, prints or imitates objects, or authorizes by them, which gives a field no effect.
PASSIVE = re.compile(r"src/(kube/(validation|defaults|conversion|table|openapi|apply|protobuf|patch|references|manifest"
                     r"|recreate|admission/pod_security)|node/sim|proto/(schema|log|codec))/"
                     r"|src/api/auth/nodes/")
TOKEN = re.compile(r'/\*.*?\*/|\'(?:\\.|[^\'])\'|"((?:[^"\\\n]|\\.)*)"', re.DOTALL)
Field = tuple[str, str]  # The type's name and the field's.


def names_in(source: str) -> set[str]:
    """The parts of the string literals that are paths rather than messages."""
    return {name for text in TOKEN.findall(source) if " " not in text for name in re.findall(r"[\w$-]+", text)}


def unread(types: dict[str, dict[str, str]], roots: list[str], readers: dict[str, set[str]],
           excused: set[Field]) -> set[Field]:
    """`readers` maps a name to the modules that have it. The fields below an excused or unread one are left out."""
    reached, read, seen, todo = set(), set(), set(), [(root, "") for root in roots]
    while todo:
        owner, parent = place = todo.pop()
        if place in seen:
            continue
        seen.add(place)
        for name, inner in types.get(owner, {}).items():
            if name in ("-", "metadata", "status") or not parent and name in ("apiVersion", "kind"):
                continue
            reached.add((owner, name))
            modules = readers.get(name, set())
            if modules & readers.get(parent, modules):
                read.add((owner, name))
            if modules and not excused & {(owner, name), (owner, "*")}:
                todo.append((inner, name))
    return reached - read


def violations() -> Iterator[str]:
    types: dict[str, dict[str, str]] = collections.defaultdict(dict)
    readers: dict[str, set[str]] = collections.defaultdict(set)
    for row in schema_table("types.tsv"):
        types[row["type"]][row["field"]] = re.sub(r"\[]|map<|>", "", row["field_type"])
    for path in tracked(*ACTING):
        for name in () if PASSIVE.match(path) else names_in((TOP / path).read_text()):
            readers[name].add(path.split("/")[1])
    roots = [f"{row['group'].split('.')[0] or 'core'}.{row['versions'].split(',')[0]}.{row['kind']}"
             for row in schema_table("kinds.tsv")]
    refused = {(row["type"], row["field"]) for row in schema_table("rules.tsv")
               if row["rule"] == "unsupported" and row["argument"].startswith(":")}
    listed = {(row["type"], name) for row in schema_table("unread_fields.tsv") if row["reason"]
              for name in row["fields"].split(",")}
    found = unread(types, roots, readers, refused | listed) - refused
    for owner, name in sorted(found - listed):
        if (owner, "*") not in listed:
            yield f"nothing reads {owner}.{name}: honor it, refuse it, or give the reason in unread_fields.tsv"
    for owner, name in sorted(listed - found - {(owner, "*") for owner, _ in found}):
        yield f"unread_fields.tsv: remove {owner}.{name}, which is read or does not exist"


if __name__ == "__main__":
    problems = list(violations())
    print("\n".join(problems) or "each field of the built-in kinds is read, refused or explained")
    sys.exit(bool(problems))
