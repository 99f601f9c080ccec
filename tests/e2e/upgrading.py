"""Runs `logship upgrade` for tests, and plays the operator who restarts what the command cannot."""
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Sequence


def quick_options(pause: str = "0") -> list[str]:
    """Masters report it as a problem if the test machine's own disk is nearly full."""
    disk = shutil.disk_usage(tempfile.gettempdir())
    return ["--yes", "--pause", pause, *(["--ignore-check", "health"] if disk.free < disk.total * 0.25 else [])]


def drive(command: Sequence[object], on_line: Callable[[str], object] = lambda line: None,
          cwd: object = None) -> tuple[int, str]:
    """Returns the exit status and the output. The command is killed when `on_line` returns True."""
    lines = []
    with subprocess.Popen([*map(str, command)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, cwd=cwd and str(cwd)) as process:
        try:
            for line in process.stdout or []:
                print(line, end="", flush=True)
                lines.append(line)
                if on_line(line) is True:
                    process.kill()
                    break
        except BaseException:
            process.kill()
            raise
    return process.returncode, "".join(lines)


def asked_master(line: str) -> str | None:
    """Returns the name or API address of the master that the line asks the operator to restart."""
    found = re.search(r"master (\S+) .*cannot be asked to restart", line)
    return found[1] if found else None
