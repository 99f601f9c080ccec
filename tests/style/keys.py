"""Checks well_known_keys.tsv: each honored key has its test, and the manual's page is current. --write updates it."""
import re
import sys
from collections.abc import Iterator

from pages import TOP, schema_table

PAGE = TOP / "docs/reference/well-known-keys.md"
INTRODUCTION = """# Well-known labels, annotations and taints

<!-- tests/style/keys.py --write generates this page from src/proto/schema/well_known_keys.tsv. -->

This page covers the keys in Kubernetes 1.37's reference of well-known labels, annotations and taints. A `*` stands for
the rest of a key. A warning about a pod is also given for a pod template, and an empty value gets none.
"""
SECTIONS = {"honored": ("Honored", "Effect"), "warned": ("Stored with a warning", "The key is kept, but"),
            "unread": ("Not needed by Logship", "Reason")}
Row = dict[str, str]


def table_row(row: Row) -> str:
    keys = ", ".join(f"`{key}`" for key in row["keys"].split(","))
    place = {"*": "Various kinds", "": "Audit events"}.get(row["on"], row["on"].replace(",", ", "))
    return f"| {keys} | {place}{' (taint)' * (row['type'] == 'taint')} | {row['text']} |\n"


def page_of(rows: list[Row]) -> str:
    return INTRODUCTION + "".join(f"\n## {title}\n\n| Key | On | {column} |\n|---|---|---|\n"
                                  + "".join(table_row(row) for row in rows if row["treatment"] == treatment)
                                  for treatment, (title, column) in SECTIONS.items())


def test_exists(row: Row) -> bool:
    """A recording has no functions, so it must contain the keys instead."""
    path, _, function = row["test"].partition(":")
    if not (TOP / "tests" / path).is_file():
        return False
    text = (TOP / "tests" / path).read_text()
    if function:
        return bool(re.search(rf"\b{function}\((void \*\*|self)", text))
    return "/recordings/" in path and all(key in text for key in row["keys"].split(","))


def violations(rows: list[Row]) -> Iterator[str]:
    for row in rows:
        if row["treatment"] not in SECTIONS or not row["text"]:
            yield f"{row['keys']}: needs a text, and one of the treatments {', '.join(SECTIONS)}"
        elif (row["treatment"] == "honored" or row["test"]) and not test_exists(row):
            yield f"{row['keys']}: the test \"{row['test']}\" does not exist"


def main() -> int:
    rows = schema_table("well_known_keys.tsv")
    if sys.argv[1:] == ["--write"]:
        PAGE.write_text(page_of(rows))
    found = [f"well_known_keys.tsv: {text}" for text in violations(rows)]
    if PAGE.read_text() != page_of(rows):
        found.append(f"{PAGE.relative_to(TOP)} is out of date: run python3 tests/style/keys.py --write")
    print("\n".join(found) or f"{len(rows)} rows of well-known keys agree with the tests and the manual")
    return bool(found)


if __name__ == "__main__":
    sys.exit(main())
