"""Limits the C files that name many resources in strings, because such lists miss new kinds and come to disagree.

A fact about kinds belongs in a column of src/proto/schema/kinds.tsv. The files that remain have code for each kind."""
import re
import sys

from fields import TOKEN
from pages import TOP, schema_table, tracked

MANY, FILES_MAX = 7, 8


def resources_in(source: str, resources: set[str]) -> set[str]:
    texts = TOKEN.findall(re.sub(r"^#include.*", "", source, flags=re.MULTILINE))
    return resources & {word for text in texts for word in re.findall(r"[A-Za-z]+", text)}


def main() -> int:
    resources = {row["resource"] for row in schema_table("kinds.tsv")}
    counts = {path: len(resources_in((TOP / path).read_text(), resources)) for path in tracked("src/*.[ch]")}
    lines = [f"{path}: names {count} resources" for path, count in counts.items() if count >= MANY]
    print(*lines, f"{len(lines)} files name {MANY} or more resources, and at most {FILES_MAX} may. "
          "src/proto/schema/README.md says where traits of kinds belong.", sep="\n")
    return 1 if len(lines) > FILES_MAX else 0


if __name__ == "__main__":
    sys.exit(main())
