"""Keeps the words in retired_words.tsv out of the names and comments of src/, and out of the documentation."""
import functools
import re
import sys
from collections.abc import Iterator

from pages import TOP, blank, line_of, prose, tracked

# The diagnosis still has its own vocabulary.
EXEMPT = "src/history/diagnosis/"
COMMENT_OR_STRING = re.compile(r"""(/\*.*?\*/|//[^\n]*)|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])+'""", re.DOTALL)


@functools.cache
def retired() -> tuple[re.Pattern[str], list[str]]:
    """One pattern with a named group for each row, and the replacement for each row."""
    lines = (TOP / "tests/style/retired_words.tsv").read_text().splitlines()
    rows = [line.split("\t") for line in lines if not line.startswith("#")]
    groups = "|".join(f"(?P<row{i}>{row[0]})" for i, row in enumerate(rows)).replace(" ", r"[\s*]+")
    return re.compile(rf"\b(?:{groups})\b"), [row[1] for row in rows]


def names_and_comments(source: str) -> str:
    """Leaves out strings, also those that a comment quotes, and splits names into words."""
    def keep_comment(found: re.Match[str]) -> str:
        return re.sub(r'"[^"]*"', blank, found[1]) if found[1] else ""
    return COMMENT_OR_STRING.sub(keep_comment, source).replace("_", " ")


def violations(path: str, content: str) -> Iterator[str]:
    pattern, replacements = retired()
    text = (prose(content) if path.endswith(".md") else names_and_comments(content)).lower()
    for found in pattern.finditer(text):
        word = " ".join(found[0].replace("*", " ").split())
        better = replacements[int(str(found.lastgroup).removeprefix("row"))]
        yield f'{path}:{line_of(text, found)}: "{word}" is retired; write: {better}'


def main() -> int:
    paths = [path for path in tracked("src/*.[ch]", "src/*.cpp", "*.md") if not path.startswith(EXEMPT)]
    found = [line for path in paths for line in violations(path, (TOP / path).read_text())]
    print("\n".join(found) if found else f"{len(paths)} files have no retired words")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
