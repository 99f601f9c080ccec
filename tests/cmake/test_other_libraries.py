"""The programs of other_libraries.cmake contain the libraries that this machine lacks, and call no shared copy."""
import pathlib
import re
import subprocess
import unittest

BUILD = pathlib.Path(__file__).resolve().parents[2] / "build"


def symbols(program, option):
    return set(subprocess.check_output(["nm", "--just-symbols", option, BUILD / "tests" / program], text=True).split())


def unpacked_version(library):
    file, = BUILD.glob(f"other-libraries/usr/lib/*/pkgconfig/{library}.pc")
    return re.search(r"^Version: +(\S+)", file.read_text(), re.MULTILINE)[1]


def configured(name):
    return re.search(rf"^{name}:INTERNAL=(.*)", (BUILD / "CMakeCache.txt").read_text(), re.MULTILINE)[1]


class Versions(unittest.TestCase):
    def assert_no_shared(self, program, prefixes):
        self.assertEqual([name for name in symbols(program, "--undefined-only") if name.startswith(prefixes)], [])

    def test_the_two_builds_cover_both_versions_of_libraft(self):
        other = unpacked_version("raft")
        print(f"libraft {other}")
        self.assertEqual({configured("RAFT_VERSION"), other}, {"0.15.0", "0.22.1"})
        self.assert_no_shared("raft_tests-other", "raft_")
        # Only version 0.22 has the first function, and only the adapter for that version has the second.
        newer = {"raft_step", "step_event"}
        self.assertEqual(symbols("raft_tests-other", "--defined-only") & newer, newer if other == "0.22.1" else set())

    def test_the_two_builds_cover_both_parsers(self):
        """The linker takes a function from a static library only if the program refers to it."""
        other = "http_parser_execute" if configured("LLHTTP_FOUND") else "llhttp_execute"
        print(other)
        self.assert_no_shared("net_tests-other", ("llhttp_", "http_parser_"))
        self.assertEqual(symbols("net_tests-other", "--defined-only") & {"llhttp_execute", "http_parser_execute"},
                         {other})
