"""The list of accepted differences: what it excuses, which of its entries are stale, and its tables in the docs."""
import pathlib
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

import data
import field_paths
from compare import Difference
from data import Error, Json

HERE = pathlib.Path(__file__).resolve().parent
LIST = HERE / "accepted.yaml"
PAGE = HERE.parent.parent / "docs" / "reference" / "differences.md"
# The keys that the entries of each group need.
GROUPS = {"kept from 1.20": ("kubernetes", "logship"),
          "deliberate": ("logship", "reason"),
          "newer than the recordings": ("reason", "seen")}
# The columns of each table in the docs. The last group has no table, because it does not differ from 1.36.
TABLES = {"kept from 1.20": {"what": "Case", "kubernetes": "Kubernetes 1.36 and `disabled`", "logship": "`enabled`"},
          "deliberate": {"what": "Case", "logship": "In Logship", "reason": "Reason"}}


def glob(pattern: str, text: str) -> bool:
    """Only `*` is special, because paths are full of brackets."""
    return bool(re.fullmatch(".*".join(map(re.escape, pattern.split("*"))), text))


@dataclass(frozen=True)
class Pattern:
    """One place where the scenarios show an accepted difference."""
    what: str
    keys: Mapping[str, Json]

    def covers(self, scenario: str) -> bool:
        return glob(self.keys["scenario"], scenario)

    def matches(self, difference: Difference) -> bool:
        both = {"recorded": difference.recorded, "actual": difference.actual}
        return (self.covers(difference.scenario) and glob(self.keys.get("step", "*"), difference.step)
                and glob(self.keys["path"], difference.path)
                and all(field_paths.same(self.keys[side], both[side]) for side in both if side in self.keys))


@dataclass(frozen=True)
class Accepted:
    entries: Sequence[Json] = ()

    def patterns(self) -> list[Pattern]:
        return [Pattern(entry["what"], keys) for entry in self.entries for keys in entry.get("seen", [])]

    def unexplained(self, differences: Iterable[Difference]) -> list[Difference]:
        patterns = self.patterns()
        return [each for each in differences if not any(pattern.matches(each) for pattern in patterns)]

    def stale(self, differences: Sequence[Difference], not_played: Iterable[str] = ()) -> list[str]:
        """Describes the patterns that match nothing, except those that a scenario which was not played might need."""
        not_played = list(not_played)
        return [f"{LIST.name}: '{pattern.what}' is no longer seen at {dict(pattern.keys)}; remove that from the list"
                for pattern in self.patterns()
                if not any(map(pattern.covers, not_played)) and not any(map(pattern.matches, differences))]

    def table(self, group: str) -> str:
        columns = TABLES[group]
        rows = [[" ".join(entry[key].split()).replace("|", "\\|") for key in columns]
                for entry in self.entries if entry["group"] == group]
        lines = [f"| {' | '.join(row)} |\n" for row in [list(columns.values()), *rows]]
        return "".join([lines[0], "|---" * len(columns) + "|\n", *lines[1:]])

    def page(self, text: str) -> str:
        """Returns the page with current tables. Each table follows a comment that names its group."""
        for group in TABLES:
            marker = f"<!-- Generated from tests/differential/{LIST.name}: {group} -->\n\n"
            before, found, after = text.partition(marker)
            if not found:
                raise Error(f"{PAGE} needs this line and an empty one before the table: {marker.strip()}")
            text = before + marker + self.table(group) + re.sub(r"\A(\|.*\n)*", "", after)
        return text


def parse(entries: Json) -> Accepted:
    if not isinstance(entries, list):
        raise Error(f"{LIST.name}: must be a list")
    for number, entry in enumerate(entries, 1):
        where = f"{LIST.name}, entry {number}"
        group = entry.get("group") if isinstance(entry, dict) else None
        if not isinstance(group, str) or group not in GROUPS:
            raise Error(f"{where}: needs one of these groups: {', '.join(GROUPS)}")
        required = ("what", "group", *GROUPS[group])
        data.check_keys(entry, where, {**dict.fromkeys(required, str), "seen": list}, required)
        for key in required:
            if not entry[key]:
                raise Error(f"{where}: '{key}' is empty")
        for pattern in entry.get("seen", []):
            data.check_keys(pattern, f"{where}: seen",
                            {"scenario": str, "step": str, "path": str, "recorded": object, "actual": object},
                            ("scenario", "path"))
    return Accepted(entries)


def load() -> Accepted:
    return parse(data.read(LIST))
