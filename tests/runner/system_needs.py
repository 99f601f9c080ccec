"""Finds and installs what the suites of tests/system need, according to suites.tsv and needs.tsv there.

usage: system_needs.py SUITE

The command installs what it can. It also succeeds if something is still missing, because the cases that need it then
report that themselves."""
import dataclasses
import fcntl
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile

import sandbox
from job import TOP, read_table

CONDA = TOP / "build/conda"
ADVICE = {
    "debian": "install Debian's package {}, or put the program on PATH",
    "conda": "put it on PATH, or put micromamba there, which then installs {} of conda-forge",
    "command": "run {}",
    "user": "{}",
}


@dataclasses.dataclass(frozen=True)
class Need:
    name: str
    supplier: str  # a key of ADVICE
    source: str

    @property
    def conda_prefix(self) -> str:
        """Each package has its own environment, so that the requirements of two cannot conflict."""
        return str(CONDA / re.sub(r"[<>=]+", "-", self.source))

    def problem(self) -> str | None:
        name = self.name
        if name == "root":
            return None if os.geteuid() == 0 and sandbox.has_namespaces() else "root's privileges are missing"
        if name == "x86_64":
            return None if platform.machine() == name else f"this machine is {platform.machine()}"
        if name.startswith("$"):
            value = os.environ.get(name[1:])
            if not value:
                return f"the variable {name[1:]} is not set"
            return None if (TOP / value).exists() else f"the variable {name[1:]} names the missing file {value}"
        if "/" in name:
            return None if (TOP / name).exists() else f"{name} does not exist"
        return None if shutil.which(name) else f"{name} is not on PATH"


def suites() -> list[str]:
    return [name for name, _ in read_table("tests/system/suites.tsv") if ":" not in name]


def needs_by_class(suite: str) -> dict[str, list[Need]]:
    """Returns the needs of each class that has a row, and under the key "" those of every other class."""
    known = {row[0]: Need(*row) for row in read_table("tests/system/needs.tsv")}
    rows = {name.partition(":")[2]: [known[word] for word in words.split() if word != "-"]
            for name, words in read_table("tests/system/suites.tsv") if name.partition(":")[0] == suite}
    return {name: rows[""] + needs if name else needs for name, needs in rows.items()}


def prepare_environment(needs: list[Need]) -> None:
    """Programs of the user's own come first on PATH. Variables become absolute, because tests change the directory."""
    for need in needs:
        if need.supplier == "conda" and need.conda_prefix not in os.environ["PATH"]:
            os.environ["PATH"] += f":{need.conda_prefix}/bin"
        if need.name.startswith("$") and os.environ.get(need.name[1:]):
            os.environ[need.name[1:]] = str(TOP / os.environ[need.name[1:]])


def what_is_missing(needs: list[Need]) -> str:
    """Names each unmet need with the way to supply it. The result is empty if all are met."""
    return "; ".join(f"{problem} ({ADVICE[need.supplier].format(need.source)})"
                     for need in needs if (problem := need.problem()))


def install(need: Need) -> None:
    if need.supplier == "command":
        subprocess.run(need.source.split(), cwd=TOP)
    elif need.supplier == "debian" and need.problem():
        with tempfile.NamedTemporaryFile("w") as packages:
            print(need.source, file=packages, flush=True)
            subprocess.run([TOP / "scripts/setup", packages.name])
    elif need.supplier == "conda" and need.problem() and shutil.which("micromamba"):
        CONDA.mkdir(parents=True, exist_ok=True)
        with open(CONDA / "lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if need.problem():  # Another suite may have installed it meanwhile.
                shutil.rmtree(need.conda_prefix, ignore_errors=True)
                subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", need.conda_prefix,
                                "--override-channels", "--channel", "conda-forge", need.source])


def main(suite: str) -> None:
    """Installs nothing for a class that will be skipped anyway, because the user has not supplied one of its needs."""
    for needs in needs_by_class(suite).values():
        prepare_environment(needs)
        if not what_is_missing([need for need in needs if need.supplier == "user"]):
            for need in needs:
                install(need)


if __name__ == "__main__":
    main(*sys.argv[1:])
