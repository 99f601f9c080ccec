"""Runs jobs side by side until all have ended. A failure stops nothing but the jobs that need the failed step, and no
job runs a second time."""
import dataclasses
import os
import pathlib
import shutil
import signal
import tempfile
import time
from collections.abc import Callable, Iterator

import sandbox
import schedule
from counting import count
from job import Counts, Job, Result


@dataclasses.dataclass(frozen=True)
class Started:
    job: Job
    began: float
    log: pathlib.Path
    scratch: str


def start(job: Job, logs: pathlib.Path) -> tuple[int, Started]:
    log = logs / f"{job.name}.log"
    log.parent.mkdir(parents=True, exist_ok=True)
    scratch = tempfile.mkdtemp(prefix="lt")  # short, because the path of a socket has at most 107 bytes
    os.chmod(scratch, 0o1777)  # some tests run programs as another user
    return sandbox.start(job, log, scratch), Started(job, time.monotonic(), log, scratch)


def remove_scratch(started: Started) -> None:
    if not os.environ.get("KEEP") or not os.listdir(started.scratch):
        shutil.rmtree(started.scratch, ignore_errors=True)


def result_of(started: Started, status: int, cpu_seconds: float) -> Result:
    job, output = started.job, started.log.read_text(errors="replace")
    problems = {0: None, sandbox.TIMED_OUT: f"did not end within {job.timeout:.0f} s"}
    problem = problems.get(status, f"exit status {status}")
    counts = count(output, problem) if job.is_test or problem else Counts()
    return Result(job, counts, time.monotonic() - started.began, cpu_seconds, output)


def run(jobs: list[Job], cores: int, logs: pathlib.Path, may_start: Callable[[Job], bool] = lambda job: True,
        lookahead: int | None = None) -> Iterator[Result]:
    """Starts the jobs in the given order as far as they fit, and yields their results as they end. Only the first
    `lookahead` of the waiting jobs may start."""
    waiting, running = list(jobs), dict[int, Started]()
    succeeded = dict[str, bool]()
    try:
        while True:
            while job := schedule.next_job(waiting[:lookahead], [s.job for s in running.values()], succeeded, cores):
                waiting.remove(job)
                if broken := [step for step in job.needs if not succeeded[step]]:
                    succeeded[job.name] = False
                    yield Result(job, Counts(failed=[f"not run, because {broken[0]} failed"]))
                elif may_start(job):
                    pid, started = start(job, logs)
                    running[pid] = started
            if not running:
                return
            pid, status, usage = os.wait4(-1, 0)
            started = running.pop(pid)
            remove_scratch(started)
            result = result_of(started, os.waitstatus_to_exitcode(status), usage.ru_utime + usage.ru_stime)
            succeeded[result.job.name] = not result.counts.failed
            yield result
    finally:
        for pid, started in running.items():
            os.kill(pid, signal.SIGTERM)
            os.waitpid(pid, 0)
            remove_scratch(started)
