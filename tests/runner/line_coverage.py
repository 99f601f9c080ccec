"""Measures which lines and branches of src the tests reach, for scripts/test --coverage.

usage: line_coverage.py PATH...    prints the lines below these paths that did not run in the last measurement

The counters are clang's, because gcov loses those of a process that is killed. lcov renders the pages."""
import collections
import dataclasses
import functools
import json
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterable, Iterator

import catalog
from job import TOP, Job

FOLDER = TOP / catalog.BUILD_FOLDERS["coverage"]
COUNTS = FOLDER / "counts"  # one file for each test
TRACEFILE = FOLDER / "lcov.info"
PAGES = FOLDER / "html"
# A mistake in these parts loses data or grants access, so they have a higher target, and mutation testing.
CORE = ("raft", "store", "proto/log", "actors/system", "history/retention", "history/erasure",
        "history/backup/single", "history/backup/archive", "api/auth")
CORE_TARGET, TARGET = 95, 90
ASSERTION = re.compile(r"\s*assert\w*\(")


@dataclasses.dataclass
class Source:
    """Whether each line has run, and each branch, which is named by its line and its number in that line."""
    lines: dict[int, bool] = dataclasses.field(default_factory=dict)
    branches: dict[tuple[int, int], bool] = dataclasses.field(default_factory=dict)


def counts_file(name: str) -> pathlib.Path:
    return COUNTS / f"{name}.profdata"


def counted(job: Job) -> Job:
    """The program logship is always built, because the table would otherwise lack the modules that no test needs."""
    job = catalog.in_build(job, "coverage")
    return dataclasses.replace(job, command=("tests/runner/count-lines", str(counts_file(job.name)), *job.command),
                               needs=(*job.needs, "coverage:logship", "setup/coverage"),
                               seconds=2 * job.seconds, cpu_seconds=2 * job.cpu_seconds)


@functools.cache
def compile_commands(folder: pathlib.Path) -> dict[str, str]:
    """The command for each file that a build compiles into a module."""
    entries = json.loads((folder / "compile_commands.json").read_text())
    return {entry["file"]: entry["command"] for entry in entries if " -o CMakeFiles/module_" in entry["command"]}


def object_of(command: str) -> pathlib.Path:
    """llvm-cov gets object files, because it rejects the members of a library that are not aligned."""
    words = shlex.split(command)
    return FOLDER / words[words.index("-o") + 1]


def has_run(count: str) -> bool:
    """Some counts are differences of counters, which a killed process leaves negative. Those are printed unsigned."""
    return count != "-" and 0 < int(count) < 1 << 63


def parse_tracefile(text: str) -> dict[str, Source]:
    """The files of src, by their path below it. The compiler cache may have recorded the path of another clone."""
    sources: dict[str, Source] = {}
    source, seen = Source(), collections.Counter[int]()
    for line in text.splitlines():
        key, _, value = line.partition(":")
        if key == "SF":
            _, found, path = value.rpartition("/src/")
            source = sources.setdefault(path, Source()) if found and (TOP / "src" / path).exists() else Source()
            seen.clear()
        elif key == "DA":
            number, count = value.split(",")
            source.lines[int(number)] = source.lines.get(int(number), False) or has_run(count)
        elif key == "BRDA":
            number, _, _, count = value.split(",")
            branch = int(number), seen[int(number)]
            seen[int(number)] += 1
            source.branches[branch] = source.branches.get(branch, False) or has_run(count)
    return sources


def export(profile: pathlib.Path, objects: Iterable[pathlib.Path], *options: str) -> dict[str, Source]:
    first, *others = objects
    done = subprocess.run(["llvm-cov-22", "export", "-format=lcov", "-skip-functions", f"-instr-profile={profile}",
                           first, *(f"-object={each}" for each in others), *options], cwd=FOLDER, capture_output=True,
                          text=True)
    if done.returncode:
        raise RuntimeError(f"llvm-cov failed for {profile}: {done.stderr}")
    return parse_tracefile(done.stdout)


def with_countable_branches(path: str, source: Source) -> Source:
    """No test can take the failing branch of an assertion that holds. The branches of a header are listed again for
    each file that includes it, and cannot be told apart."""
    if path.endswith(".h"):
        return Source(source.lines)
    text = ["", *(TOP / "src" / path).read_text().splitlines()]
    return Source(source.lines, {branch: taken for branch, taken in source.branches.items()
                                 if not ASSERTION.match(text[min(branch[0], len(text) - 1)])})


def tracefile(sources: dict[str, Source]) -> Iterator[str]:
    for path, source in sorted(sources.items()):
        yield f"SF:{TOP}/src/{path}\n"
        yield from (f"DA:{number},{int(ran)}\n" for number, ran in sorted(source.lines.items()))
        yield from (f"BRDA:{number},0,{k},{int(taken)}\n" for (number, k), taken in sorted(source.branches.items()))
        yield "end_of_record\n"


def table(sources: dict[str, Source]) -> Iterator[str]:
    def row(name: str, prefix: str, target: int | None) -> str:
        chosen = [source for path, source in sources.items() if path.startswith(prefix)]
        lines = [ran for source in chosen for ran in source.lines.values()]
        branches = [taken for source in chosen for taken in source.branches.values()]
        # Rounding down keeps a figure that misses its target from looking as if it met it.
        shares = [1000 * sum(items) // max(len(items), 1) / 10 for items in (lines, branches)]
        note = f"  target {target}%" + (", missed" if shares[0] < target else "") if target else ""
        return f"{name:<22} {len(lines):7} {shares[0]:6.1f}% {len(branches):9} {shares[1]:6.1f}%{note}"

    yield f"{'Module':<22} {'Lines':>7} {'run':>7} {'Branches':>9} {'taken':>7}"
    for module in catalog.MODULES:
        yield row(module, f"{module}/", CORE_TARGET if module in CORE else None)
        yield from (row(f"  {part}", f"{part}/", CORE_TARGET) for part in CORE if part.startswith(f"{module}/"))
    yield row("all of src", "", TARGET)


def forget() -> None:
    shutil.rmtree(COUNTS, ignore_errors=True)


def report(suite: list[Job]) -> str:
    """Adds up the last counts of every test, writes the tracefile and the pages, and returns the table."""
    files = sorted(COUNTS.rglob("*.profdata"))
    if not files:
        return "No test has left counts."
    profile = FOLDER / "all.profdata"
    subprocess.run(["llvm-profdata-22", "merge", "-sparse", "-o", profile, *files], check=True)
    objects = sorted(map(object_of, compile_commands(FOLDER).values()))
    sources = {path: with_countable_branches(path, source) for path, source in export(profile, objects).items()}
    TRACEFILE.write_text("".join(tracefile(sources)))
    shutil.rmtree(PAGES, ignore_errors=True)
    subprocess.run(["genhtml", "--quiet", "--branch-coverage", "--no-function-coverage", "--title", "Logship",
                    "--prefix", TOP / "src", "--output-directory", PAGES, TRACEFILE], check=True)
    built = max(each.stat().st_mtime for each in objects)
    older = sum(file.stat().st_mtime < built for file in files)
    return "\n".join([*table(sources), "",
                      f"{sum(counts_file(job.name).exists() for job in suite)} of the {len(suite)} tests have counts."
                      + f" {older} are from an earlier build, and miss the functions that changed since." * bool(older),
                      f"The pages begin at {PAGES.relative_to(TOP)}/index.html."])


def missed_lines(paths: list[str]) -> Iterator[str]:
    """Each run of missed lines follows the line before it, which is usually its condition."""
    wanted = [pathlib.Path(path).resolve() for path in paths]
    for path, source in parse_tracefile(TRACEFILE.read_text()).items():
        missed = {number for number, ran in source.lines.items() if not ran}
        if missed and any((TOP / "src" / path).is_relative_to(each) for each in wanted):
            yield f"src/{path}: {len(missed)} of {len(source.lines)} lines did not run"
            for number, text in enumerate((TOP / "src" / path).read_text().splitlines(), 1):
                if number in missed or number + 1 in missed:
                    yield f"{number:5}{'!' if number in missed else ' '} {text}"


if __name__ == "__main__":
    if len(sys.argv) < 2 or not TRACEFILE.exists():
        sys.exit("Run scripts/test --coverage, and then this command with files or folders of src.")
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    print(*missed_lines(sys.argv[1:]), sep="\n")
