"""Requires MUST_CHECK on every parser and request, so that the compiler rejects an ignored result."""
import re
import sys
from collections.abc import Iterator

from pages import TOP, line_of, tracked

UNMARKED = re.compile(r"(?<!MUST_CHECK\n)^(?:static inline )?(?:int|bool)\s(\w+)\(([^;{]*)", re.MULTILINE)
# The names of functions that turn outside bytes into values, or that fetch such bytes.
READS_INPUT = re.compile(
    r"(^|_)(parse|decode|unpack|read|load|fetch|fetcher_call|"
    r"inflate|decompress|str_to|from_(doc|texts?|json|hex))(_|$)")


def unmarked(header: str) -> Iterator[re.Match[str]]:
    for found in UNMARKED.finditer(header):
        name, params = found.groups()
        is_request = "struct error" in params and re.search(r"struct (session|past_cli|access_options) ", params)
        if is_request or READS_INPUT.search(name):
            yield found


def main() -> int:
    headers = {path: (TOP / path).read_text() for path in tracked("src/*.h")}
    lines = [f"{path}:{line_of(text, found)}: declare {found[1]} with MUST_CHECK"
             for path, text in headers.items() for found in unmarked(text)]
    print("\n".join(lines) if lines else f"the parsers and requests of {len(headers)} headers have MUST_CHECK")
    return 1 if lines else 0


if __name__ == "__main__":
    sys.exit(main())
