"""Runs the console blocks of the tutorial and of every guide, and compares their output with what the pages show.

A command must succeed, unless the page shows a line that starts with "error" or its comment says "exits with 1". It
runs once, unless its comment starts with "repeat until". The pages alternate between Debian 12's kubectl and a current
one, depending on the seed.

The guides in docs/use query a recording of the tutorial's cluster. A recording lags, so a page must repeat its first
query after a write until the output shows that write.
"""
import os
import pathlib
import re
import select
import shlex
import subprocess
import tempfile
import unittest

from cluster import LOGSHIP, eventually, kubectl_120, kubectl_current, seed
from doc_examples import TOP, Command, commands, first_missing_line, typed_values

TUTORIAL = TOP / "docs/run/tutorial.md"
QUICK_START = TOP / "docs/use/record.md"
# The guide to Argo CD needs its programs, so system/argocd follows it.
GUIDES = [page for page in sorted(TOP.glob("docs/*/*.md"))
          if "```console" in page.read_text() and page not in (TUTORIAL, QUICK_START, TOP / "docs/run/argo-cd.md")]
# The pages use fixed ports, and no process may outlive the test.
SANDBOX = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
COMMAND_TIMEOUT_SECONDS = 120


def tutorial_step(title: str) -> str:
    return re.search(rf"^## \d+\. {title}\n(.*?)(?=^## |\Z)", TUTORIAL.read_text(), re.MULTILINE | re.DOTALL)[1]


class Terminal:
    """A reader's shell, in a stand-in for a clone that is already built. A temporary directory replaces /tmp."""

    def __init__(self) -> None:
        self.directory = tempfile.TemporaryDirectory(prefix="manual-")
        self.home = pathlib.Path(self.directory.name)
        (self.home / "build").mkdir()
        for name in "scripts", "examples":
            (self.home / name).symlink_to(TOP / name)
        for name in "logship", "kubectl-past":
            (self.home / "build" / name).symlink_to(pathlib.Path(LOGSHIP).resolve())
        # The two settings of Go each save a tenth of kubectl's CPU time.
        environment = {**os.environ, "HOME": str(self.home), "TMPDIR": str(self.home), "GOMAXPROCS": "1", "GOGC": "off"}
        self.shell = subprocess.Popen([*SANDBOX, "bash", "-o", "pipefail"], cwd=self.home, text=True,
                                      env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.run("ip link set lo up")

    def close(self) -> None:
        """Stops a cluster that still runs, since its cgroups would outlive the namespaces."""
        try:
            if self.shell.poll() is None:
                self.run("build/logship down --dir /tmp/ship")
        finally:
            self.shell.communicate()
            self.directory.cleanup()

    def choose_kubectl(self, page_number: int) -> None:
        link = self.home / "build/kubectl"
        link.unlink(missing_ok=True)
        link.symlink_to(kubectl_120() if (page_number + seed()) % 2 else kubectl_current())

    def run(self, command: str) -> tuple[int, str]:
        """Returns the exit status and the output. The output goes to a file, because daemons would keep a pipe open."""
        output = self.home / "output"
        output.unlink(missing_ok=True)
        quoted = shlex.quote(command.replace("/tmp/", f"{self.home}/"))
        print(f"eval {quoted} </dev/null >{shlex.quote(str(output))} 2>&1; echo $?", file=self.shell.stdin, flush=True)
        if not select.select([self.shell.stdout], [], [], COMMAND_TIMEOUT_SECONDS)[0]:
            self.shell.kill()
            self.shell.wait()
            raise AssertionError(f"$ {command}\ndid not finish. Its output:\n{output.read_text()}")
        return int(self.shell.stdout.readline()), output.read_text().replace(f"{self.home}/", "/tmp/")

    def check(self, command: Command, constants: set[str]) -> bool:
        status, output = self.run(command.text)
        if bool(status) != command.is_shown_failing:
            raise AssertionError(f"$ {command.text}\nexited with {status}. Its output:\n{output}")
        if missing := first_missing_line(command.shown, output, constants):
            raise AssertionError(f"$ {command.text}\ndid not print\n{missing}\nIts output:\n{output}")
        return True

    def follow(self, markdown: str) -> None:
        session = commands(markdown)
        if not session:
            raise AssertionError("the page has no commands")
        constants = typed_values(session)
        for command in session:
            if command.is_repeated:
                eventually(lambda: self.check(command, constants), every=1)
            else:
                self.check(command, constants)


@unittest.skipUnless(os.geteuid() == 0, "only root can run containers")
class Manual(unittest.TestCase):
    def setUp(self) -> None:
        self.terminal = Terminal()
        self.addCleanup(self.terminal.close)
        self.terminal.choose_kubectl(0)

    def test_tutorial(self) -> None:
        """The build is not in a console block; test_readme runs it."""
        self.terminal.follow(TUTORIAL.read_text())

    def follow_guides(self, guides: list[pathlib.Path]) -> None:
        self.assertTrue(guides)
        for number, guide in enumerate(guides):
            with self.subTest(str(guide.relative_to(TOP))):
                self.terminal.choose_kubectl(number)
                self.terminal.follow(guide.read_text())

    def test_guides(self) -> None:
        """The guides share one cluster and one recording, because each has its own namespace."""
        recorded = [guide for guide in GUIDES if guide.parent == QUICK_START.parent]
        start_recording, stop_recording = QUICK_START.read_text().split("\n## Stop recording\n")
        self.terminal.follow(tutorial_step("Start a cluster"))
        self.terminal.follow(start_recording)
        self.follow_guides(recorded)
        self.terminal.follow(stop_recording)
        self.assertEqual(self.terminal.run("wait $!"), (0, ""))
        self.follow_guides([guide for guide in GUIDES if guide not in recorded])


class Comparison(unittest.TestCase):
    def test_a_here_document_belongs_to_its_command(self) -> None:
        page = "1. Step\n\n   ```console\n   $ cat <<'END'\n   $ a\n   END\n   b\n   $ true\n   ```\n"
        self.assertEqual(commands(page), [Command("cat <<'END'\n$ a\nEND", ["b"]), Command("true", [])])

    def test_only_variable_words_and_elided_text_may_differ(self) -> None:
        output = "REVISION   WHO\n17         carol set 8080\n"
        for shown, missing in ((["REVISION WHO", "...", "243 carol ... 8080"], None),
                               (["243 dave set 8080"], "243 dave set 8080"),
                               (["243 carol set 9090"], "243 carol set 9090"),
                               (["243 carol"], "243 carol"),
                               (["243 carol ...", "REVISION WHO"], "REVISION WHO")):
            self.assertEqual(first_missing_line(shown, output, {"8080", "9090"}), missing)


if __name__ == "__main__":
    unittest.main()
