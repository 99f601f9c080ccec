#!/usr/bin/env python3
"""Finds new seeds for the rows of marks.tsv, proofs.tsv and lies.tsv after a change of the product.

usage: tests/sim/renew.py build/logship-sim [marks] [proofs] [lies]

One seed takes ten times as long as another, and each proves as much if it offers the occasion, so cheap seeds come
first. Results are kept beside the program until it changes, so an interrupted run continues where it stopped."""
import functools
import json
import pathlib
import re
import resource
import subprocess
import sys
from collections.abc import Callable, Iterable
from typing import NamedTuple

FOLDER = pathlib.Path(__file__).parent
SEEDS = range(1, 401)
LIE_SEEDS = range(1, 41)
CHEAP_SECONDS = 1
LIE_SECONDS_MAX = 8


class Outcome(NamedTuple):
    passed: bool
    verdict: str
    marks: list[str]
    seconds: float


def cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run(profile: str, seed: int, *options: str, limit: int = 600) -> Outcome:
    sim = pathlib.Path(sys.argv[1])
    arguments = ["--profile", profile, "--seed", str(seed), *options]
    kept = sim.with_name("sim-outcomes") / "_".join([str(sim.stat().st_mtime_ns), *arguments])
    if kept.exists():
        outcome = Outcome(*json.loads(kept.read_text()))
        if outcome.passed or outcome.verdict or limit <= LIE_SECONDS_MAX:
            return outcome
    before = cpu_seconds()
    done = subprocess.run(["prlimit", f"--cpu={limit}", sim, *arguments], stdout=subprocess.PIPE, text=True,
                          errors="replace")
    outcome = Outcome(done.returncode == 0, "".join(re.findall(r"(?m)^seed .*FAILED.*", done.stdout)),
                      re.findall(r"(\w+)=", "".join(re.findall(r"(?m)^marks reached.*", done.stdout))),
                      cpu_seconds() - before)
    kept.parent.mkdir(exist_ok=True)
    kept.write_text(json.dumps(outcome))
    if not outcome.passed and not options and (outcome.verdict or limit != CHEAP_SECONDS):
        print(f"{profile} {seed} fails: {outcome.verdict}", flush=True)
    return outcome


def rows(table: str) -> list[list[str]]:
    return [line.split("\t") for line in (FOLDER / f"{table}.tsv").read_text().splitlines() if not line.startswith("#")]


@functools.cache
def tested_seeds() -> list[tuple[str, int]]:
    """These seeds run anyway, so a mark that one of them reaches costs nothing."""
    seeds = [(profile, seed) for profile, first, last in rows("seeds") for seed in range(int(first), int(last) + 1)]
    seeds += [(profile, int(seed)) for seed, profile, _ in rows("regressions")]
    return [seed for seed in seeds if run(*seed).passed]


def renew_mark(mark: str, profile: str, seed: str) -> Iterable[list[str]]:
    if profile == "-":
        yield [mark, profile, seed]
        return
    tested = sorted(tested_seeds(), key=lambda t: (t[0] != profile, t[1] != int(seed)))
    for candidate in [*tested, *((profile, n) for n in [int(seed), *SEEDS])]:
        if run(*candidate).passed and mark in run(*candidate).marks:
            yield [mark, candidate[0], str(candidate[1])]


def renew_proof(guard: str, profile: str, seed: str, other_libraft: str) -> Iterable[list[str]]:
    for n in [int(seed), *SEEDS]:
        if not run(profile, n, "--guard-off", guard).passed and run(profile, n).passed:
            yield [guard, profile, str(n), other_libraft]


def renew_lie(lie: str, options: str, words: str) -> Iterable[list[str]]:
    given = dict(re.findall(r"--(\w+) (\S+)", options))
    profile = given.get("profile", "swarm")
    timed = {n: run(profile, n, limit=CHEAP_SECONDS) for n in LIE_SEEDS if profile == "swarm"}
    cheap = sorted((n for n in timed if timed[n].passed and timed[n].seconds <= CHEAP_SECONDS),
                   key=lambda n: timed[n].seconds)
    for n in [*cheap, int(given["seed"]), *LIE_SEEDS]:
        if words in run(profile, n, "--lie", lie, limit=LIE_SECONDS_MAX).verdict:
            yield [lie, re.sub(r"--seed \d+", f"--seed {n}", options), words]


TABLES: dict[str, Callable[..., Iterable[list[str]]]] = {"marks": renew_mark, "proofs": renew_proof, "lies": renew_lie}


def renew(table: str) -> None:
    path = FOLDER / f"{table}.tsv"
    for row in rows(table):
        found = next(iter(TABLES[table](*row)), None)
        if not found:
            print(f"{path.name}: no seed was found for {row[0]}", flush=True)
        old, new = "\t".join(row), "\t".join(found or row)
        path.write_text(path.read_text().replace(f"\n{old}\n", f"\n{new}\n"))


if __name__ == "__main__":
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(TABLES):
        sys.exit(__doc__)
    for name in sys.argv[2:] or TABLES:
        renew(name)
