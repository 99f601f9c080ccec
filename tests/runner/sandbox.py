"""Runs a job so that it cannot disturb another: with a network, mounts and a temporary directory of its own.

Each job has a supervisor, a fork of the runner. It adopts the daemons that the job starts, so their CPU time counts as
the job's, and it kills whatever is left when the job or the runner ends."""
import contextlib
import ctypes
import fcntl
import functools
import os
import pathlib
import shutil
import signal
import socket
import struct
import sys
import traceback
from typing import NoReturn

from job import FAST_KEYS, TOP, Job, Kind

CLONE_NEWNS, CLONE_NEWUSER, CLONE_NEWNET = 0x00020000, 0x10000000, 0x40000000
MS_REC, MS_PRIVATE, MS_SHARED = 1 << 14, 1 << 18, 1 << 20
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
SIOCSIFFLAGS, IFF_UP = 0x8914, 0x1
COMPUTE_NICENESS = 5  # enough to let builds and servers go first, and too little to starve on a busy machine
TIMED_OUT = 124  # the exit status that timeout(1) uses, too
STOP_SIGNALS = {signal.SIGALRM, signal.SIGINT, signal.SIGTERM, signal.SIGHUP}

libc = ctypes.CDLL(None, use_errno=True)


def check(status: int) -> None:
    if status != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def enter_namespaces() -> None:
    """Without root this takes a user namespace, in which the user keeps their own id."""
    uid, gid = os.geteuid(), os.getegid()
    check(libc.unshare(CLONE_NEWNET | CLONE_NEWNS | (CLONE_NEWUSER if uid else 0)))
    if uid:
        for name, text in ("setgroups", "deny"), ("uid_map", f"{uid} {uid} 1"), ("gid_map", f"{gid} {gid} 1"):
            pathlib.Path("/proc/self", name).write_text(text)
    # The first call keeps the job's mounts from the machine. The second lets them reach the job's containers.
    for propagation in MS_PRIVATE, MS_SHARED:
        check(libc.mount(None, b"/", None, ctypes.c_ulong(MS_REC | propagation), None))
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))


@functools.cache
def has_namespaces() -> bool:
    pid = os.fork()
    if pid == 0:
        try:
            enter_namespaces()
        except OSError:
            os._exit(1)
        os._exit(0)
    return os.waitpid(pid, 0)[1] == 0


def children() -> list[int]:
    found = []
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                found.append(int(stat.parent.name))
    return found


def kill_descendants() -> None:
    """The children of a killed process become the supervisor's own, so it repeats until it has none."""
    with contextlib.suppress(ChildProcessError):
        while True:
            if os.waitpid(-1, os.WNOHANG)[0]:
                continue
            for pid in children():
                os.kill(pid, signal.SIGKILL)
            signal.sigtimedwait({signal.SIGCHLD}, 0.1)


def wait_for(pid: int, timeout: float) -> int:
    """Returns the exit status as a shell would. Daemons that end meanwhile are reaped."""
    signal.alarm(int(timeout))
    while (received := signal.sigwait(STOP_SIGNALS | {signal.SIGCHLD})) == signal.SIGCHLD:
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            if ended[0] == pid:
                code = os.waitstatus_to_exitcode(ended[1])
                return code if code >= 0 else 128 - code
    return TIMED_OUT if received == signal.SIGALRM else 128 + received


def environment(job: Job, scratch: str, isolated: bool) -> dict[str, str]:
    """The files are copied, because some processes run as a user who may not read the checkout. A job that can reach
    other machines keeps the system's settings for TLS."""
    variables = {**os.environ, "TMPDIR": scratch, **dict(job.env)}
    if job.fast_crypto:
        variables["LD_PRELOAD"] = shutil.copy(FAST_KEYS, scratch)
    if job.fast_crypto and isolated:
        variables["OPENSSL_CONF"] = shutil.copy("tests/support/openssl.cnf", scratch)
    return variables


def supervise(job: Job, log: pathlib.Path, scratch: str, isolated: bool) -> NoReturn:
    status = 1
    try:
        output = os.open(log, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_APPEND, 0o666)
        for source, target in (os.open(os.devnull, os.O_RDONLY), 0), (output, 1), (output, 2):
            os.dup2(source, target)
        signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS | {signal.SIGCHLD})
        os.chdir(TOP)
        if isolated:
            enter_namespaces()
        if isolated and job.in_memory and not os.environ.get("KEEP"):
            check(libc.mount(b"scratch", scratch.encode(), b"tmpfs", ctypes.c_ulong(0), None))
        check(libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0))
        check(libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM, 0, 0, 0))
        if job.kind is Kind.COMPUTE:
            os.nice(COMPUTE_NICENESS)
        # Linux divides CPU time between sessions first, so a session of its own protects a test from the builds.
        pid = os.posix_spawnp(job.command[0], job.command, environment(job, scratch, isolated),
                              setsid=job.kind is Kind.REAL_TIME, setsigmask=(),
                              setsigdef=(signal.SIGPIPE, signal.SIGXFSZ, signal.SIGINT))
        status = wait_for(pid, job.timeout)
        kill_descendants()
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(status)


def start(job: Job, log: pathlib.Path, scratch: str) -> int:
    """Returns the process id of the job's supervisor, which ends with the job's exit status."""
    isolated = job.isolated and has_namespaces()
    sys.stdout.flush()
    return os.fork() or supervise(job, log, scratch, isolated)
