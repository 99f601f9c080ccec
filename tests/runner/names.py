"""Finds the tests that a name on the command line means."""
import dataclasses
import difflib
import pathlib
import re

import catalog
from job import TOP, Job

# A name without its group means the first of these that has it.
GROUPS = "", "unit/", "integration/", "sanitized/", "e2e/", "faults/", "style/", "sim/", "system/"

JOB_OF_SEED = {"combined": catalog.combined_job, "procedures": catalog.procedures_job, "mutant": catalog.mutant_job}


class UnknownName(Exception):
    pass


def name_of_file(name: str) -> str:
    """A test may be named by its source file, which a shell can complete."""
    path = pathlib.Path(name).resolve()
    if not path.is_file() or not path.is_relative_to(TOP / "tests"):
        return name
    parts = path.relative_to(TOP / "tests").parts
    folder = parts[1] if parts[0] in catalog.LEVELS else parts[0]
    folder = "system/release" if folder == "release" else folder
    return f"e2e/{path.stem}" if folder == "e2e" else f"{folder}/{catalog.topic_of(path)}"


def matching(name: str, jobs: list[Job]) -> list[Job]:
    for group in GROUPS:
        if found := [job for job in jobs if f"{job.name}/".startswith(f"{group}{name}/")]:
            return found
    return []


def only_case(job: Job, case: str) -> Job:
    if catalog.PYTHON_TESTS[1] in job.command or job.system:
        command = *job.command[:-1], f"{job.command[-1]}.{case}"
        return dataclasses.replace(job, command=command, name=f"{job.name}:{case}")
    return dataclasses.replace(job, env=(*job.env, ("TEST_CASE", case)), name=f"{job.name}:{case}")


def find(given: str, jobs: list[Job]) -> list[Job]:
    """Names are those that the runner prints, or their beginnings up to a slash. `:CASE` picks a case of a test file,
    as does `.Class.test` after a Python module. Any seed of the simulation or of JOB_OF_SEED has a name."""
    if seeds := re.fullmatch(rf"({'|'.join(JOB_OF_SEED)})/(\d+)(?:\.\.(\d+))?", given):
        first, last = sorted((int(seeds[2]), int(seeds[3] or seeds[2])))
        return list(map(JOB_OF_SEED[seeds[1]], range(first, last + 1)))
    if seed := re.fullmatch(r"(sanitized/)?sim/([\w-]+)/(\d+)", given):
        return [catalog.seed_job(seed[2], int(seed[3]), "sanitized" if seed[1] else "release")]
    name, _, case = given.partition(":")
    name = name_of_file(name).rstrip("/")
    if not case and (python := re.fullmatch(r"((?:e2e/)?test_\w+)\.([A-Z].*)", name)):
        name, case = python[1], python[2]
    found = matching(name, jobs)
    if not found:
        endings = {job.name.partition("/")[2]: job.name for job in reversed(jobs)}
        close = [endings[ending] for ending in difflib.get_close_matches(name, endings)]
        hint = f"Similar names: {', '.join(close)}." if close else "--list shows the names of any suite."
        raise UnknownName(f"no test is named {name}. {hint}")
    if case and len(found) > 1:
        raise UnknownName(f"{name} names {len(found)} tests, but a case belongs to one file.")
    return [only_case(found[0], case)] if case else found
