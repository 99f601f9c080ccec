#!/usr/bin/env python3
"""Runs the fuzzers' inputs once, and prints the line coverage of the files in before_authentication.tsv:
coverage.py BUILD [FILE ...]. For each FILE, it also prints the lines that did not run."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from typing import NamedTuple

TOP = pathlib.Path(__file__).resolve().parent.parent.parent
Lines = dict[int, bool]  # Says whether each line of code has run.


class Area(NamedTuple):
    name: str
    fuzzers: list[str]
    files: list[pathlib.Path]


def read_areas() -> list[Area]:
    areas = []
    for line in (TOP / "tests/fuzz/before_authentication.tsv").read_text().splitlines():
        if line.startswith("#"):
            continue
        name, fuzzers, patterns = line.split("\t")
        matches = {pattern: sorted((TOP / "src").glob(pattern)) for pattern in patterns.split()}
        if missing := [pattern for pattern, files in matches.items() if not files]:
            sys.exit(f"before_authentication.tsv names the missing file {missing[0]}")
        areas.append(Area(name, fuzzers.split(), [file for files in matches.values() for file in files]))
    return areas


def run_inputs(build: pathlib.Path, fuzzer: str, profile: pathlib.Path) -> None:
    folders = [TOP / "tests/fuzz/corpus" / fuzzer, build / "fresh" / fuzzer]
    done = subprocess.run([build / f"tests/cover_{fuzzer}", *folders], capture_output=True, text=True, errors="replace",
                          env={**os.environ, "LLVM_PROFILE_FILE": str(profile)})
    if done.returncode:
        sys.exit(f"{done.stderr[-4000:]}\nAn input of fuzz_{fuzzer} fails.")


def read_lcov(text: str) -> dict[pathlib.Path, Lines]:
    """A compiler cache may supply objects from another clone, so only the end of a file's path counts."""
    return {TOP / "src" / path.rpartition("/src/")[2]:
            {int(number): int(count) > 0 for number, count in re.findall(r"^DA:(\d+),(\d+)", record, re.M)}
            for path, record in re.findall(r"^SF:(.*?)$(.*?)^end_of_record", text, re.M | re.S)}


def print_row(name: str, files: list[Lines]) -> None:
    covered, count = sum(sum(lines.values()) for lines in files), sum(map(len, files))
    print(f"{name:<48}{covered:6} of {count:5} lines{100 * covered / count:7.1f}%")


def print_table(areas: list[Area], ran: dict[pathlib.Path, Lines]) -> None:
    total = []
    for area in areas:
        files = [file for file in area.files if file in ran]  # Only one of the two HTTP parsers is compiled.
        print_row(area.name, [ran[file] for file in files])
        for file in files:
            print_row(f"  {file.relative_to(TOP / 'src')}", [ran[file]])
        total += [ran[file] for file in files]
    print_row(f"Total of {len(total)} files", total)


def print_missed(file: pathlib.Path, lines: Lines) -> None:
    print(f"{file.relative_to(TOP)}:")
    for number, text in enumerate(file.read_text().split("\n"), 1):
        if not lines.get(number, True):
            print(f"{number:5} {text}")


def main() -> None:
    build, wanted = pathlib.Path(sys.argv[1]), [pathlib.Path(file).resolve() for file in sys.argv[2:]]
    if not shutil.which("llvm-cov-22"):
        sys.exit("The coverage needs llvm-cov. Install the package llvm-22.")
    areas = read_areas()
    fuzzers = sorted({fuzzer for area in areas for fuzzer in area.fuzzers})
    with tempfile.TemporaryDirectory() as folder:
        profiles, merged = [pathlib.Path(folder, fuzzer) for fuzzer in fuzzers], pathlib.Path(folder, "merged")
        for fuzzer, profile in zip(fuzzers, profiles):
            run_inputs(build, fuzzer, profile)
        subprocess.run(["llvm-profdata-22", "merge", "-o", merged, *profiles], check=True)
        # Each program has all the files, so any of them serves.
        ran = read_lcov(subprocess.run(["llvm-cov-22", "export", "-format=lcov", f"-instr-profile={merged}",
                                        build / f"tests/cover_{fuzzers[0]}"],
                                       stdout=subprocess.PIPE, text=True, check=True).stdout)
    print_table(areas, ran)
    for file in wanted:
        if file not in ran:
            sys.exit(f"{file} is not among the files of before_authentication.tsv.")
        print_missed(file, ran[file])


if __name__ == "__main__":
    main()
