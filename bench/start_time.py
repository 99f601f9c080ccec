#!/usr/bin/env python3
"""From the start of a master's process to its first list, after a long past: with its keyframes, and without any.

    bench/start_time.py [EVENTS]     default: 5 million; needs build/logship and build/bench/bench_long_log
"""
import os
import pathlib
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.request

BUILD = pathlib.Path(__file__).resolve().parent.parent / "build"
LOGSHIP = os.environ.get("LOGSHIP", str(BUILD / "logship"))
LONG_LOG = os.environ.get("LONG_LOG", str(BUILD / "bench" / "bench_long_log"))
PORT = 26443


def processor_seconds(pid: int) -> float:
    """With that of the children which check the log."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def measure(what: str, folder: pathlib.Path, command: list[str]) -> None:
    tls = ssl.create_default_context(cafile=folder / "pki/ca.crt")
    tls.load_cert_chain(folder / "pki/m1.crt", folder / "pki/m1.key")
    began = time.monotonic()
    with open(folder / "logs/m1.log", "a") as log, subprocess.Popen(command, stderr=log) as master:
        while master.poll() is None:
            try:
                urllib.request.urlopen(f"https://127.0.0.1:{PORT}/api/v1/pods?limit=500", context=tls).read()
                break
            except OSError:
                time.sleep(0.02)
        print(f"{what}: {time.monotonic() - began:.2f} s, {processor_seconds(master.pid):.2f} s of CPU time")
        while not list((folder / "m1/keyframes").glob("*.mdb")):
            time.sleep(0.1)
        master.terminate()


def forget_pages(folder: pathlib.Path) -> None:
    """As after a reboot."""
    for path in folder.glob("*.mdb"):
        with open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def main() -> None:
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        subprocess.run([LOGSHIP, "up", "--dir", name, "--masters", "1", "--nodes", "0", "--api-port", str(PORT),
                        "--controllers", "*,-scheduler", "--detach"], check=True, stdout=subprocess.DEVNULL)
        pid = (folder / "pids").read_text().split()[1]
        command = [LOGSHIP, *pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:-1]]
        subprocess.run([LOGSHIP, "down", "--dir", name], check=True, stdout=subprocess.DEVNULL)
        subprocess.run([LONG_LOG, str(folder / "m1"), sys.argv[1] if len(sys.argv) > 1 else "5000000"], check=True)
        shutil.rmtree(folder / "m1/keyframes")
        os.sync()  # the log was written without waiting for the disk, which a master never does
        measure("without a keyframe", folder, command)
        measure("with one", folder, command)
        shutil.rmtree(folder / "m1/keyframes")
        forget_pages(folder / "m1/log")
        measure("without a keyframe, and the log not in memory", folder, command)


if __name__ == "__main__":
    main()
