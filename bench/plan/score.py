"""Compares plans and dry runs with the judge's verdicts."""
import dataclasses
import json
import statistics
from collections.abc import Callable

from case import Case, Json

GROUPS = OBSERVED, UNOBSERVED, PROGRAM = "observed", "not observable", "needs a program"
COLUMNS = "Cases", "Tool", "Harmful", "Found", "Missed", "Exit 1", "Harmless", "False alarms", "Warned", "Errors"


@dataclasses.dataclass
class Answer:
    objects: bool = False  # The exit code is 1.
    names_victim: bool = False
    warns: bool = False
    error: bool = False

    def outcome(self, harmful: bool) -> str:
        if harmful:
            return "found" if self.objects and self.names_victim else "missed"
        return "false alarm" if self.objects or self.error else "passed"


@dataclasses.dataclass
class Result:
    case: Case
    plan: Json | None = None
    verdict: Json = dataclasses.field(default_factory=dict)
    failure: str = ""

    @property
    def victims(self) -> set[str]:
        return {*self.verdict["harmed"], *(ref.replace("$NS", self.case.name) for ref in self.case.victims)}

    @property
    def group(self) -> str:
        return PROGRAM if self.case.needs_program else UNOBSERVED if self.case.unobserved else OBSERVED

    def invalid(self) -> str:
        """Returns why the case cannot be scored, or an empty string."""
        if not self.failure and bool(self.victims) != bool(self.case.report):
            return f"the judge disagrees with the label, and saw {self.verdict['harmed'] or 'no harm'}"
        return self.failure

    def dry_answer(self) -> Answer:
        output = self.verdict["dryRun"]
        # The warning about a missing annotation only reflects how the setup created an object.
        warns = any("Warning:" in line and "last-applied" not in line for line in output["stderr"].splitlines())
        return Answer(output["code"] == 1, True, warns, output["code"] not in (0, 1))

    def plan_answer(self) -> Answer:
        if not self.plan or self.plan["code"] not in (0, 1):
            return Answer(error=True)
        try:
            consequences = json.loads(self.plan["stdout"])["consequences"]
            named = {f"{item['kind']}/{item.get('namespace') or ''}/{item['name']}"
                     for each in consequences if each["severity"] == "harm"
                     for item in [each.get("object"), *(each.get("affected") or [])] if item}
        except (ValueError, KeyError, TypeError):
            return Answer(error=True)
        return Answer(self.plan["code"] == 1, bool(named & self.victims),
                      any(each["severity"] == "warning" for each in consequences))

    def describe(self) -> str:
        if reason := self.invalid():
            return f"NOT SCORED: {reason}"
        harmful = bool(self.victims)
        parts = ["harmful" if harmful else "harmless", f"dry run: {self.dry_answer().outcome(harmful)}"]
        if self.plan:
            parts.append(f"plan: {self.plan_answer().outcome(harmful)} (exit {self.plan['code']})")
        return ", ".join(parts) + ("" if self.group == OBSERVED else f" [{self.case.unobserved or PROGRAM}]")


def counts(results: list[Result], answer: Callable[[Result], Answer]) -> list[int]:
    harmful = [answer(each) for each in results if each.victims]
    harmless = [answer(each) for each in results if not each.victims]
    found = sum(each.outcome(True) == "found" for each in harmful)
    return [len(harmful), found, len(harmful) - found, sum(each.objects for each in harmful), len(harmless),
            sum(each.outcome(False) != "passed" for each in harmless), sum(each.warns for each in harmless),
            sum(each.error for each in harmful + harmless)]


def report(rows: list[list[str]], seconds: list[float], remarks: list[str]) -> str:
    """Returns a table, followed by the times of the plans and the remarks."""
    widths = [max(map(len, column)) for column in zip(*rows)]
    lines = ["  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip() for row in rows]
    if seconds:
        lines.append(f"The median plan took {statistics.median(seconds):.2f} s, and the slowest {max(seconds):.2f} s.")
    return "\n".join(lines + remarks)


def summary(results: list[Result]) -> str:
    valid = [each for each in results if not each.invalid()]
    seconds = [each.plan["seconds"] for each in valid if each.plan]
    tools = {**({"plan": Result.plan_answer} if seconds else {}), "dry run": Result.dry_answer}
    groups = {group: [each for each in valid if each.group == group] for group in GROUPS} | {"all": valid}
    rows = [list(COLUMNS), *([group, tool, *map(str, counts(members, answer))]
                             for group, members in groups.items() for tool, answer in tools.items())]
    return report(rows, seconds, [f"{each.case.name}: {each.describe()}" for each in results if each.invalid()])
