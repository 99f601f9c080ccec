"""Runs a file of a system suite like python_tests.py, and skips each case whose needs are not met.

usage: system_tests.py SUITE FOLDER MODULE[.CLASS[.TEST]]"""
import sys
import unittest

import python_tests
from job import TOP
from system_needs import needs_by_class, prepare_environment, what_is_missing


def main(suite: str, folder: str, name: str) -> int:
    needs = needs_by_class(suite)
    for of_class in needs.values():
        prepare_environment(of_class)
    missing = {class_name: what_is_missing(of_class) for class_name, of_class in needs.items()}
    sys.path.append(str(TOP / "tests/e2e"))

    def why_skipped(test: unittest.TestCase) -> str:
        is_import_error = type(test).__module__ == "unittest.loader"
        return "" if is_import_error else missing.get(type(test).__name__, missing[""])
    return python_tests.main(folder, name, why_skipped)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
