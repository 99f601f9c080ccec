"""Fails if tests/ has a script or a file of Python tests that scripts/test never runs, unless tests/tools.tsv explains
it."""
import subprocess
import sys
from collections.abc import Iterable, Iterator

import catalog
from job import TOP, Job, read_table


def is_runnable(path: str) -> bool:
    name = path.rpartition("/")[2]
    if name.startswith("test_") and name.endswith(".py"):
        return True
    if path.startswith("tests/fuzz/corpus/") or not (TOP / path).is_file():
        return False
    with open(TOP / path, "rb") as file:
        return file.read(2) == b"#!" or bool((TOP / path).stat().st_mode & 0o100)


def files_of(job: Job) -> set[str]:
    """A command names a file of Python tests in its last two words, as a folder and a module."""
    return {*job.command, "/".join(job.command[-2:]) + ".py"}


def violations(runnable: set[str], jobs: Iterable[Job], tools: set[str]) -> Iterator[str]:
    others = runnable - {file for job in jobs for file in files_of(job)}
    for path in sorted(others - tools):
        yield f"{path}: scripts/test never runs this; add it to tests/runner/catalog.py, or a tool to tests/tools.tsv"
    for path in sorted(tools - others):
        yield f"tests/tools.tsv: remove {path}, which is in the catalog or is no script"


def main() -> int:
    listing = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "tests"],
                                      cwd=TOP, text=True)
    runnable = set(filter(is_runnable, listing.split("\0")))
    found = list(violations(runnable, catalog.all_jobs(), {row[0] for row in read_table("tests/tools.tsv")}))
    print("\n".join(found) if found else f"{len(runnable)} scripts and test files are in the catalog or are tools")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
