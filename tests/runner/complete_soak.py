"""Plans scripts/test --soak HOURS --complete: a fixed list of jobs for each part, which may take several runs.

The record file holds the seed of the plan and the verdict of every job that has ended. A later run plans the same
seeds and leaves out the jobs that have passed, so a seed that failed is never replaced by another."""
import dataclasses
import pathlib
import random
import subprocess
from collections.abc import Collection, Iterator

import catalog
import soak
from job import TOP, Job, Result, read_table
from report import with_skips_failed

RECORD = TOP / "build/complete-soak.tsv"
FUZZ_SECONDS = 120
SEEDS_PER_PROFILE = 10
COMBINED_SEEDS = 3
PROCEDURES_SEEDS = 200
MUTANTS = 200
NAMES_SHOWN = 10


def plan(jobs: list[Job], seed: str) -> dict[str, list[Job]]:
    """Each job's seed depends only on its own name, so that a new test does not change the others."""
    def seeds(name: str, count: int = 1) -> list[int]:
        chance = random.Random(f"{seed}/{name}")
        return [int(soak.new_seed(chance)) for _ in range(count)]

    def seeded(job: Job) -> Job:
        return soak.with_seed(job, str(seeds(job.name)[0]))
    return {
        "sim": [catalog.seed_job(profile, number) for profile in catalog.sim_profiles()
                for number in seeds(profile, SEEDS_PER_PROFILE)],
        "fuzz": [catalog.fuzz_job(name, FUZZ_SECONDS, "0") for name in catalog.fuzzers() + catalog.other_fuzzers()],
        "faults": [seeded(catalog.fault_job(name, str(seeds(f"faults/{name}")[0]))) for name in catalog.faults()],
        "combined": [catalog.combined_job(number) for number in seeds("combined", COMBINED_SEEDS)],
        "procedures": [catalog.procedures_job(number) for number in seeds("procedures", PROCEDURES_SEEDS)],
        "oldest": list(soak.oldest_upgrade(jobs)),
        "random": [seeded(job) for job in jobs if soak.is_seeded(job)],
        "mutants": [catalog.mutant_job(number) for number in seeds("mutants", MUTANTS)],
        "tidy": list(soak.deep_analysis(random.Random(seed))),
        "threads": list(soak.thread_sanitizer(random.Random(seed))),
    }


def current_commit() -> str:
    return subprocess.check_output(["git", "describe", "--always", "--dirty"], cwd=TOP, text=True).strip()


@dataclasses.dataclass
class Record:
    file: pathlib.Path
    seed: str
    rows: list[list[str]]  # the verdict, the job and the commit

    @classmethod
    def read(cls, file: pathlib.Path) -> "Record":
        seed, *lines = file.read_text().splitlines() if file.exists() else [soak.new_seed(random.Random())]
        return cls(file, seed, [line.split("\t") for line in lines])

    def add(self, result: Result) -> None:
        """A job that could not start, because its build failed, counts as not reached."""
        if not result.job.is_test or not result.seconds:
            return
        allowed = [row[0] for row in read_table("tests/skips.tsv")]
        is_whole = result.counts.passed and not with_skips_failed(result, allowed).counts.failed
        verdict = "failed" if result.counts.failed else "passed" if is_whole else "skipped"
        self.rows.append([verdict, result.job.name, current_commit()])
        new = self.file.with_suffix(".new")
        new.write_text("".join(f"{line}\n" for line in [self.seed, *map("\t".join, self.rows)]))
        new.replace(self.file)

    def by_verdict(self, jobs: list[Job]) -> dict[str, list[Job]]:
        latest = {name: verdict for verdict, name, _ in self.rows}
        return {verdict: [job for job in jobs if latest.get(job.name, "not reached") == verdict]
                for verdict in ("passed", "failed", "skipped", "not reached")}

    def remaining(self, parts: dict[str, list[Job]], chosen: Collection[str]) -> list[Job]:
        return [job for part in chosen for verdict, jobs in self.by_verdict(parts[part]).items()
                if verdict != "passed" for job in jobs]

    def report(self, parts: dict[str, list[Job]]) -> Iterator[str]:
        """Covers all parts and all runs since the record was begun."""
        for part, jobs in parts.items():
            found = self.by_verdict(jobs)
            yield f"{part:<9}{len(jobs):4} jobs: " + ", ".join(f"{len(of)} {verdict}" for verdict, of in found.items())
            failed_once = {name for verdict, name, _ in self.rows if verdict == "failed"}
            found["passed only after a failure"] = [job for job in found.pop("passed") if job.name in failed_once]
            for verdict, of in found.items():
                if of and (verdict != "not reached" or len(of) < len(jobs)):
                    shown = of[:NAMES_SHOWN] if verdict == "not reached" else of
                    yield f"    {verdict}: " + " ".join(job.name for job in shown) + " ..." * (len(shown) < len(of))
        commits = ", ".join(dict.fromkeys(commit for _, _, commit in self.rows)) or "no commit"
        left = len(self.remaining(parts, parts))
        state = f"not complete: {left} jobs have not passed" if left else "complete"
        now = current_commit()
        if earlier := {name for verdict, name, commit in self.rows if verdict == "passed" and commit != now}:
            yield f"{len(earlier)} jobs passed at another commit than {now}; delete {self.file.name} to repeat them."
        yield f"The soak is {state}. It ran at {commits}."
