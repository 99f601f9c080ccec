"""levels.tsv must have a row for everything that can be stored today and that an earlier release does not know."""
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
SCHEMA = "src/proto/schema"
sys.path.insert(0, str(TOP / "tools"))
import schemagen  # noqa: E402

# The last release is the one that the upgrade tests start from. Release 0.3.0 is the oldest that levels.tsv covers.
RELEASES = ("13d5d5c1", re.search(r"release=\$\{2:-(\w+)\}", (TOP / "scripts/build-earlier").read_text())[1])
# Clients can send these fields, but every write drops them (tests/unit/api/write/test_data_sources.c).
NEVER_STORED = {("core.v1.TypedObjectReference", "namespace")}


def file_of(release, path):
    return subprocess.run(["git", "-C", TOP, "show", f"{release}:{path}"], check=True, capture_output=True,
                          text=True).stdout


def newest_level(features):
    return int(re.search(r"LEVEL_NEWEST = (\d+)", features)[1])


def rows_of(release, name):
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, name).write_text(file_of(release, f"{SCHEMA}/{name}"))
        return list(schemagen.read_table(folder, name))


def unguarded(schema, release):
    """Returns the kinds and fields that the release lacks, and that could be stored at its level."""
    level = newest_level(file_of(release, "src/proto/log/features.h"))
    known = {(row["type"], row["field"]) for row in rows_of(release, "types.tsv")}
    kinds = {(row["group"], row["resource"]) for row in rows_of(release, "kinds.tsv")}
    guarded = {(row["type"], row["field"]) for rows in schema.levels.values() for row in rows
               if int(row["level"]) > level and (row["effect"] == "drop" or not row["value"])}
    found, todo, seen = set(), [], set()
    for kind in schema.kinds.values():
        stored = kind["list"][0][2]
        if (kind["group"], kind["resource"]) in kinds:
            todo.append(stored)
        elif (stored, "") not in guarded:
            found.add(stored)
    while todo:
        name = todo.pop()
        seen.add(name)
        for field, row in schema.types[name].items():
            if (name, field) in known:
                todo += {row["target"]} - seen - {None}
            elif (name, field) not in guarded | NEVER_STORED:
                found.add(f"{name}.{field}")
    return found


class Levels(unittest.TestCase):
    def setUp(self):
        self.schema = schemagen.Schema(TOP / SCHEMA)

    def test_everything_new_has_a_level(self):
        for release in RELEASES:
            self.assertEqual(unguarded(self.schema, release), set(), f"levels.tsv must keep these from {release}")

    def test_every_level_exists(self):
        highest = max(int(row["level"]) for rows in self.schema.levels.values() for row in rows)
        self.assertLessEqual(highest, newest_level((TOP / "src/proto/log/features.h").read_text()))

    def test_a_missing_row_and_a_released_level_are_found(self):
        self.schema.types["core.v1.PodSpec"].update(one={"target": None}, other={"target": None})
        self.schema.levels["core.v1.PodSpec"] = [
            {"type": "core.v1.PodSpec", "field": "one", "level": "9", "effect": "drop", "value": ""}]
        del self.schema.levels["resource.v1.DeviceTaintRule"]
        self.assertEqual(unguarded(self.schema, RELEASES[0]),
                         {"core.v1.PodSpec.one", "core.v1.PodSpec.other", "resource.v1.DeviceTaintRule"})


if __name__ == "__main__":
    unittest.main()
