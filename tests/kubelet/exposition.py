"""Parses the Prometheus text format, and refuses what would make Prometheus drop a scrape."""
import collections
import re

Sample = collections.namedtuple("Sample", "family type name labels value")
LABEL = r'(\w+)="((?:[^"\\\n]|\\[\\"n])*)"'
LINE = re.compile(rf"(?P<name>\w+)(?:{{(?P<labels>{LABEL}(?:,{LABEL})*)}})? (?P<value>\S+)(?: \d+)?")


def parse(text):
    """Returns the samples. Like Prometheus, it treats an empty label as an absent one."""
    samples, seen, family, kind = [], set(), None, None
    for line in text.splitlines():
        if line.startswith("# TYPE "):
            family, kind = line.split()[2:]
            assert family not in seen, f"the family is repeated: {line}"
            seen.add(family)
        elif not line.startswith("#"):
            match = LINE.fullmatch(line)
            assert match, f"not a sample: {line}"
            assert re.fullmatch(f"{family}(_bucket|_sum|_count)?", match["name"]), f"not of {family}: {line}"
            labels = {name: value for name, value in re.findall(LABEL, match["labels"] or "") if value}
            series = match["name"], frozenset(labels.items())
            assert series not in seen, f"the series is repeated: {line}"
            seen.add(series)
            samples.append(Sample(family, kind, match["name"], labels, float(match["value"])))
    return samples
