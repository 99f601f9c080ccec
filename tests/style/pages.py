"""Reads the parts of a Markdown page that the style checks look at. Line numbers are preserved."""
import csv
import pathlib
import re
import subprocess

TOP = pathlib.Path(__file__).resolve().parent.parent.parent
CODE_BLOCK = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)


def tracked(*patterns: str) -> list[str]:
    listing = subprocess.run(["git", "ls-files", *patterns], cwd=TOP, stdout=subprocess.PIPE, text=True, check=True)
    return listing.stdout.splitlines()


def schema_table(name: str) -> list[dict[str, str]]:
    with open(TOP / "src/proto/schema" / name, encoding="utf-8") as file:
        return list(csv.DictReader(file, delimiter="\t", quoting=csv.QUOTE_NONE, restval=""))


def blank(found: re.Match[str]) -> str:
    return "\n" * found[0].count("\n")


def without_blocks(page: str) -> str:
    return CODE_BLOCK.sub(blank, page)


def prose(page: str) -> str:
    """The page without code blocks and code spans."""
    return re.sub(r"`[^`]*`", blank, without_blocks(page))


def line_of(text: str, found: re.Match[str]) -> int:
    return text.count("\n", 0, found.start()) + 1


def anchors(page: str) -> set[str]:
    """The fragments that link to the page's headings, formed as GitHub forms them."""
    headings = re.findall(r"^#+ (.*)", without_blocks(page), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}
