"""The manifests that the pages of the documentation show."""
import pathlib
import re
import textwrap

TOP = pathlib.Path(__file__).resolve().parent.parent.parent
PAGES = [TOP / "README.md", *sorted(TOP.glob("docs/*.md"))]
# From an apiVersion to the end of its code block or here-document.
MANIFEST = re.compile(r"^( *)apiVersion: .*\n(?:\1(?![A-Z]+$|```).+\n)*", re.MULTILINE)


def manifests(page):
    """The YAML of each example of the page, which may hold several objects."""
    return [textwrap.dedent(found[0]) for found in MANIFEST.finditer(page.read_text())]
