#!/usr/bin/env python3
"""Runs real Kubernetes from a directory of binaries, until COMMAND ends or a signal arrives."""
import argparse
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator, Sequence

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / name) for name in ("differential", "e2e", "system")]

import kubelet_node  # noqa: E402
from audited_plane import LOOPBACK, AuditedPlane, add_user  # noqa: E402
from control_plane import PROGRAMS  # noqa: E402
from data import Error  # noqa: E402


@contextlib.contextmanager
def running(binaries: pathlib.Path, folder: pathlib.Path, controllers: bool = True, kubelet: int = 0,
            flags: Sequence[str] = ()) -> Iterator[AuditedPlane]:
    """Yields a cluster with `kubelet` nodes, whose files stay in the folder. A flag is PROGRAM:FLAG=VALUE."""
    os.environ["PATH"] = f"{binaries.resolve()}:{os.environ['PATH']}"
    needed = [*PROGRAMS[:None if controllers else 2], *(["kubelet", "kube-proxy"] if kubelet else [])]
    if missing := [program for program in needed if not shutil.which(program)]:
        raise Error(f"neither in {binaries} nor on PATH: {', '.join(missing)}")
    if (folder / "pki").exists():
        raise Error(f"{folder} has the files of another cluster; name a new directory")
    folder.mkdir(parents=True, exist_ok=True)
    with contextlib.ExitStack() as stack:
        machines = stack.enter_context(kubelet_node.machines(kubelet)) if kubelet else None
        plane = AuditedPlane(folder.resolve(), machines.address if machines else LOOPBACK)
        for flag in flags:
            program, _, setting = flag.partition(":")
            name, _, value = setting.partition("=")
            plane.flags[program][name] = value
        stack.callback(plane.stop)
        plane.start(controllers)
        if machines:
            machines.join(plane)
        yield plane


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--dir", type=pathlib.Path, required=True, help="the directory of the cluster's files")
    action, size = parser.add_mutually_exclusive_group(required=True), parser.add_mutually_exclusive_group()
    action.add_argument("--bin", type=pathlib.Path, metavar="DIR", help="start a cluster from these binaries")
    action.add_argument("--add-user", nargs="+", metavar=("NAME", "GROUP"), help="print a new user's kubeconfig path")
    size.add_argument("--api-only", action="store_true", help="run no controller manager and no scheduler")
    size.add_argument("--kubelet", type=int, nargs="?", const=1, default=0, metavar="N",
                      help="add one node or N, and run everything in their network")
    parser.add_argument("--flag", action="append", default=[], metavar="PROGRAM:FLAG=VALUE")
    parser.add_argument("command", nargs="*", metavar="COMMAND")
    return parser.parse_args()


def main(args: argparse.Namespace) -> int:
    if args.add_user:
        print(add_user(args.dir.resolve(), *args.add_user))
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with running(args.bin, args.dir, not args.api_only, args.kubelet, args.flag) as plane:
        signal.signal(signal.SIGUSR1, lambda *_: plane.restart_api_server())
        (plane.folder / "pid").write_text(f"{os.getpid()}\n")
        print(f"Kubernetes {plane.version} is ready: {plane.kubeconfig}", file=sys.stderr)
        while not args.command:
            signal.pause()
        return subprocess.run(args.command, env={**os.environ, "KUBECONFIG": str(plane.kubeconfig)}).returncode


if __name__ == "__main__":
    try:
        sys.exit(main(parse()))
    except Error as error:
        sys.exit(str(error))
