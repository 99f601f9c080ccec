#!/usr/bin/env python3
"""Gives the lies of the default profile in lies.tsv the cheapest seeds in which a checker notices them.

usage: tests/sim/renew_lies.py build/logship-sim

One seed takes ten times as long as another, and each proves as much if it offers the occasion for the lie. A change of
the product changes which seeds are cheap, so run this when tests/sim/checkers has become slow or names other seeds."""
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile

TABLE = pathlib.Path(__file__).with_name("lies.tsv")
SEEDS = range(1, 41)
CPU_SECONDS_MAX = 1  # A longer run is ended, because its seed is of no interest.
CANDIDATES = 8


def cpu_seconds(sim: str, seed: int) -> float | None:
    """Returns what a run without a lie takes, or None if it does not pass within the limit."""
    with tempfile.TemporaryFile() as output:
        run = subprocess.Popen(["prlimit", f"--cpu={CPU_SECONDS_MAX}", sim, "--seed", str(seed)], stdout=output)
        _, status, usage = os.wait4(run.pid, 0)
        run.returncode = os.waitstatus_to_exitcode(status)
    return None if run.returncode else usage.ru_utime + usage.ru_stime


def is_noticed(sim: str, seed: int, lie: str, words: str) -> bool:
    run = subprocess.run([sim, "--seed", str(seed), "--lie", lie], stdout=subprocess.PIPE, text=True, errors="replace")
    return any(words in verdict for verdict in re.findall(r"^seed .*FAILED.*", run.stdout, re.MULTILINE))


def renewed(sim: str, seeds: list[int], line: str) -> str:
    """A line keeps its seed if none of the cheap ones offers the occasion."""
    row = re.fullmatch(r"([^#\t]+)\t--seed \d+\t(.*)", line)
    if not row:
        return line
    seed = next((seed for seed in seeds if is_noticed(sim, seed, row[1], row[2])), None)
    return line if seed is None else f"{row[1]}\t--seed {seed}\t{row[2]}"


def main(sim: str) -> None:
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        times = zip(pool.map(lambda seed: cpu_seconds(sim, seed), SEEDS), SEEDS)
        seeds = [seed for _, seed in sorted((time, seed) for time, seed in times if time is not None)][:CANDIDATES]
        print("the cheapest seeds:", *seeds, flush=True)
        lines = list(pool.map(lambda line: renewed(sim, seeds, line), TABLE.read_text().splitlines()))
    TABLE.write_text("".join(f"{line}\n" for line in lines))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
