"""scripts/test --changed: from a difference to its functions, and from those to the tests."""
import pathlib
import subprocess
import tempfile
import unittest
from unittest import mock

import affected
import c_source
import catalog
import changes
import ranking
import reach
from job import TOP, Job, read_table

SOURCE = """#include "base/a.h"
#define TWICE(n) \\
    (2 * (n))
static const int sizes[] = {1, 2};

/* Not a function: fake(void)
{
} */
__attribute__((format(printf, 1, 2))) static void (*handler(const char *format, ...))(int)
{
    return find("a  b");
}

int a_size(int k,
           void (*each)(int))
{
    return k < A_LIMIT ? sizes[k] : 0;
}
"""
JOBS = [job for job in catalog.all_jobs() if job.quick or job.full]


def map_of(**blocks):
    """Each test reaches the given blocks of the function `f` in src/base/a.c."""
    coverage = reach.Map()
    for name, has_run in blocks.items():
        coverage.add(name.replace("__", "/"), [(("src/base/a.c", "f"), [mark == "x" for mark in has_run])])
    return coverage


class Sources(unittest.TestCase):
    def test_functions_are_found_by_their_names(self):
        self.assertEqual([function.name for function in c_source.functions(SOURCE)], ["handler", "a_size"])

    def test_comments_and_layout_are_no_change(self):
        other = SOURCE.replace("k,\n           void", "k, /* the index */ void").replace("Not a", "No")
        self.assertEqual(changes.difference(SOURCE, other.replace("{1, 2}", "{\n1,\n2}")), (set(), []))

    def test_each_kind_of_change_is_seen(self):
        for old, new, functions, has_others in (("k < A", "k <= A", {"a_size"}, False),
                                                ("a  b", "a b", {"handler"}, False),
                                                ("int a_size", "long a_size", {"a_size"}, False),
                                                ("a_size", "a_count", {"a_size", "a_count"}, False),
                                                ("{1, 2}", "{2, 1}", set(), True), ("2 * (n)", "3 * (n)", set(), True),
                                                (SOURCE, "", {"a_size", "handler"}, True)):
            found, others = changes.difference(SOURCE, SOURCE.replace(old, new))
            self.assertEqual((found, bool(others)), (functions, has_others), new)


class Repository(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(changes, "TOP", self.top))
        self.git("init")
        self.first = self.commit({"src/base/a.c": SOURCE, "src/base/b.h": "enum { A_LIMIT = 2 };\n",
                                  "tests/e2e/tools.py": "", "tests/e2e/more.py": "from tools import x\n",
                                  "tests/e2e/test_a.py": "import os\nimport more\n",
                                  "tests/e2e/test_b.py": "# tools\n"})

    def git(self, *arguments):
        return subprocess.check_output(["git", "-c", "user.name=t", "-c", "user.email=t@example.com", *arguments],
                                       cwd=self.top, text=True, stderr=subprocess.DEVNULL).strip()

    def write(self, files):
        for path, text in files.items():
            (self.top / path).parent.mkdir(parents=True, exist_ok=True)
            (self.top / path).write_text(text)

    def commit(self, files):
        self.write(files)
        self.git("add", "--all")
        self.git("commit", "--message", "A change")
        return self.git("rev-parse", "--short", "HEAD")

    def test_the_change_is_what_upstream_lacks_or_else_the_last_commit(self):
        self.git("branch", "upstream")
        self.assertEqual(changes.base(None), self.first)
        second = self.commit({"a": "1"})
        third = self.commit({"a": "2"})
        self.assertEqual(changes.base(None), second)
        self.write({"a new file": ""})
        self.assertEqual(changes.base(None), third)
        self.git("branch", "--set-upstream-to", "upstream")
        self.assertEqual(changes.files_since(changes.base(None)), ["a", "a new file"])

    def test_an_unknown_commit_is_refused(self):
        for name in "nowhere", "--all":
            self.assertRaises(changes.UnknownCommit, changes.base, name)

    def test_a_constant_of_a_header_counts_for_the_functions_that_name_it(self):
        self.write({"src/base/b.h": "enum { A_LIMIT = 3 };\n"})
        self.assertEqual(changes.functions_since(self.first, ["src/base/b.h"]),
                         {("src/base/b.c", None), ("src/base/a.c", "a_size")})

    def test_users_are_found_through_other_files(self):
        self.assertEqual([*changes.users_of("tests/e2e/tools.py")], [{"tests/e2e/more.py"}, {"tests/e2e/test_a.py"}])


class CoverageMap(unittest.TestCase):
    def test_a_profile_names_static_functions_by_their_unit(self):
        record = "{}\n# Func Hash:\n7\n# Num Counters:\n2\n# Counter Values:\n3\n0\n\n"
        places = {("u.c", "f"): ("src/a.c", "f"), ("", "f"): ("src/b.c", "f"), ("", "g"): ("src/c.h", "g")}
        profile = "".join(map(record.format, ["u.c:f", "f", "test_a.c:f", "u.c:g", "main"]))
        self.assertEqual([*reach.counts_in(profile, places)],
                         [(place, [True, False]) for place in (("src/a.c", "f"), ("src/b.c", "f"), ("src/c.h", "g"))])

    def test_new_counts_replace_those_of_one_test_and_survive_the_file(self):
        coverage = map_of(**{f"e2e__t{n}": "x.." for n in range(reach.RARE_TESTS_MAX)}, e2e__a="xx.", e2e__b="x.x")
        coverage.forget(["e2e/a"])
        coverage.add("e2e/a", [(("src/base/a.c", "f"), [True, False, True])])
        with tempfile.TemporaryDirectory() as folder:
            coverage.write(file := pathlib.Path(folder, "reach.json.xz"))
            self.assertEqual(reach.read(file), coverage)
            file.write_bytes(file.read_bytes()[:-9])
            self.assertRaisesRegex(SystemExit, "reach.json.xz is damaged", reach.read, file)
        common, unreached, rare = coverage.sources["src/base/a.c"]["f"].blocks
        self.assertEqual((common, unreached, coverage.names(rare)), (None, 0, ["e2e/a", "e2e/b"]))

    def test_the_committed_map_knows_most_sources_and_tests(self):
        """To renew it, run scripts/test --coverage, and copy build/reach.json.xz to tests."""
        coverage = reach.read(reach.COMMITTED)
        for known, present in ((coverage.sources, {str(file.relative_to(TOP)) for file in TOP.glob("src/**/*.c")}),
                               (coverage.tests, {job.name for job in catalog.product_jobs()})):
            self.assertGreater(len(present & set(known)), 0.8 * len(present))


class Ranking(unittest.TestCase):
    def order(self, coverage, changed=("src/base/a.c", "f"), **cpu_seconds):
        jobs = [Job(name, (), cpu_seconds=cpu_seconds.get(name.split("/")[-1], 1))
                for name in [*coverage.tests, "e2e/z"]]
        return [job.name.split("/")[-1] for job in ranking.ranked(ranking.risks_of(coverage, [changed]), jobs)]

    def test_the_only_test_of_a_block_comes_before_those_that_repeat_others(self):
        coverage = map_of(**{f"e2e__t{n:02}": "xx." for n in range(30)}, e2e__y="x.x")
        self.assertIn("y", self.order(coverage, y=2)[:5])

    def test_cheap_tests_and_those_of_the_module_come_first(self):
        self.assertEqual(self.order(map_of(e2e__a="x", e2e__b="x"), a=9), ["b", "a"])
        self.assertEqual(self.order(map_of(unit__api__a="x", unit__base__b="x")), ["b", "a"])

    def test_new_code_is_judged_by_its_neighbors(self):
        for changed in ("src/base/a.c", "new"), ("src/base/new/b.c", "new"), ("src/base/a.c", None):
            self.assertEqual(self.order(map_of(e2e__a="x"), changed), ["a"])


class Choosing(unittest.TestCase):
    def choose(self, *paths, functions=(), seconds=600):
        coverage = map_of(unit__base__map="x", e2e__test_log="x", e2e__test_combined="x")
        coverage.add("e2e/test_apply", [])
        with mock.patch.object(reach, "read", lambda: coverage):
            choice = affected.choose(list(paths), set(functions), JOBS, seconds, 2)
        self.assertCountEqual([*choice.chosen, *choice.without_time, *choice.unmeasured, *choice.unaffected], JOBS)
        return choice, {job.name for job in choice.chosen}

    def test_a_function_gets_its_tests_and_the_rest_is_explained(self):
        choice, chosen = self.choose("src/base/a.c", functions=[("src/base/a.c", "f")])
        self.assertLessEqual({"unit/base/map", "sanitized/base/map", "e2e/test_log", "tidy/base", "style/c-format"},
                             chosen)
        for name, group in (("e2e/test_combined", choice.without_time), ("e2e/test_apply", choice.unaffected),
                            ("sim/checkers", choice.unmeasured)):
            self.assertIn(name, [job.name for job in group])
        self.assertRegex(" ".join(affected.explanation(choice)), "lack of time.* 1 e2e.* e2e/test_combined")

    def test_a_changed_test_runs_however_long_it_takes(self):
        self.assertIn("e2e/test_combined", self.choose("tests/e2e/test_combined.py", seconds=1)[1])
        self.assertLessEqual({"unit/base/map", "sanitized/base/map"}, self.choose("tests/unit/base/test_map.c")[1])

    def test_a_page_gets_the_tests_that_read_it_and_no_others(self):
        _, chosen = self.choose("docs/reference/pod-fields.md")
        self.assertLessEqual({"unit/kube/support", "style/manual"}, chosen)
        self.assertFalse([name for name in chosen if name.startswith(("sim/", "tidy/", "unit/base/"))])

    def test_the_one_reader_of_a_table_is_not_crowded_out(self):
        self.assertIn("sim/checkers", self.choose("tests/sim/lies.tsv")[1])

    def test_files_that_are_not_c_sources_find_their_tests(self):
        self.enterContext(mock.patch.object(reach, "read", return_value=reach.read(reach.COMMITTED)))
        for path, wanted in (("src/proto/settings/settings.def", "unit/master/settings_rules"),
                             ("src/node/csi/csi.proto", "e2e/test_csi"),
                             ("src/proto/codec/json_parse.cpp", "fuzz/json"),
                             ("packaging/helm/logship-recorder/templates/NOTES.txt", "e2e/test_threat_model"),
                             ("bench/incidents/recorded/deleted.tar.xz", "e2e/test_incidents"),
                             ("packaging/hardening.cmake", "sim/swarm/9"), (".clang-tidy", "tidy/base")):
            functions = changes.functions_since("HEAD", [path]) if affected.SOURCE.fullmatch(path) else set()
            choice = affected.choose([path], functions, JOBS, 600, 2)
            self.assertIn(wanted, [job.name for job in (*choice.chosen, *choice.without_time)], path)

    def test_a_system_test_is_named_as_left_out(self):
        choice, _ = self.choose("tests/system/test_nat.py")
        self.assertRegex(next(affected.explanation(choice)), "--system runs tests/system/test_nat.py")

    def test_a_file_of_cases_counts_for_the_test_that_reads_its_directory(self):
        choice, chosen = self.choose("tests/unit/history/diagnosis/window/a-new-file.txt")
        self.assertEqual(choice.unknown_files, [])
        self.assertIn("unit/history/window", chosen)

    def test_an_unknown_file_counts_for_the_quick_suite(self):
        choice, chosen = self.choose(".gitattributes")
        self.assertEqual(choice.unknown_files, [".gitattributes"])
        self.assertLessEqual({job.name for job in JOBS if job.quick},
                             chosen | {job.name for job in choice.without_time})

    def test_every_rule_names_tests(self):
        for _, tests in read_table(affected.RULES):
            self.assertEqual([name for name in tests.split() if not affected.named(name, JOBS)], [])
