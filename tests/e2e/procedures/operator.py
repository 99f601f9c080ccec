"""An operator who knows nothing, and does what `logship status` says. If that does not help, they read the log of a
master that does not start. Of several pieces of advice, they follow the mildest first."""
import pathlib
import random
import re
import shlex
import shutil
import time

from cluster import eventually
from machines import join_lines
from procedures.quorum import Master, Quorum, copy_files, writes_in

PATIENCE_SECONDS = 30
REMEDIES_MAX = 12
FORKED = "not replace"  # Advice about a master with committed changes that the others lack has these words.


def command_in(text: str, beginning: str) -> list[str] | None:
    """Returns the arguments of the first quoted command that begins so."""
    quoted = re.search(rf"'logship ({beginning}[^']*)'", text)
    return shlex.split(quoted[1]) if quoted else None


class Operator:
    def __init__(self, q: Quorum, chance: random.Random):
        self.q, self.chance = q, chance
        self.started: dict[Master, int] = {}  # The length of each master's log before the operator started it.
        self.screen = ""

    def recover(self) -> None:
        """Returns when the status is healthy on every machine."""
        for _ in range(REMEDIES_MAX):
            deadline = time.monotonic() + PATIENCE_SECONDS
            while True:
                machine = self.find_problem()
                if not machine:
                    return
                if self.start() or self.accept_loss(machine) or self.change_disk() or self.replace() or self.restore():
                    break
                assert time.monotonic() < deadline, f"dead end: no advice can be followed\n{self.advice()}"
                time.sleep(0.3)
        raise AssertionError(f"dead end: the advice does not help\n{self.screen}")

    def find_problem(self) -> Master | None:
        """Returns the first machine whose status is not healthy, and keeps that status on the screen."""
        for machine in sorted(self.q.machines, key=lambda m: not m.pid("master")):
            done = machine.admin("status", check=False)
            self.screen = done.stdout + done.stderr
            if done.returncode:
                return machine
        return None

    def named(self, pattern: str) -> list[Master]:
        """Returns the machines whose masters are named in a problem that matches the pattern."""
        lines = [line for line in self.screen.splitlines() if line.startswith("- ") and re.search(pattern, line)]
        names = re.findall(r"(?<![/\w])m\d+\b", "\n".join(lines))
        return [machine for machine in self.q.machines if machine.directory.name in names]

    def failing(self) -> list[Master]:
        return [machine for machine in self.started if not machine.pid("master")]

    def advice(self) -> str:
        """Returns the status, and the logs of the masters that have failed to start."""
        return "\n".join([self.screen, *(m.log("master")[self.started[m]:] for m in self.failing())])

    def start(self) -> bool:
        stopped = [m for m in self.q.machines if not m.pid("master") and m not in self.started]
        if not stopped or not re.search("Start (it|them)|connection refused", self.screen):
            return False
        self.q.note(f"operator: start {stopped}")
        for machine in stopped:
            self.started[machine] = len(machine.log("master"))
            machine.start("master")
        return True

    def accept_loss(self, machine: Master) -> bool:
        command = command_in(self.screen, "repair accept-loss")
        if not command:
            return False
        done = machine.admin(*command, "--yes", check=False)
        self.q.note(f"operator: {shlex.join(command)}: {done.returncode}")
        if done.returncode:  # Masters that are still starting refuse it. If that lasts, it is a dead end.
            self.screen += done.stderr
            return False
        # Masters learn of each other's problems with a delay, so the same advice may stay for a moment.
        eventually(lambda: not self.find_problem() or shlex.join(command) not in self.screen, every=0.3)
        return True

    def change_disk(self) -> bool:
        slow = [machine for machine in self.named("faster disk") if machine.delay.exists()]
        for machine in slow:
            self.q.note(f"operator: give {machine} a faster disk")
            machine.delay.unlink()
        worn = [machine for machine in self.named("file repairs") if (machine.directory / "repairs").exists()]
        for machine in worn:
            self.q.note(f"operator: give {machine} a new disk, and delete its record of repairs")
            (machine.directory / "repairs").unlink()
        return bool(slow or worn)

    def replace(self) -> bool:
        command = command_in(self.screen, "token create")
        broken = [machine for machine in self.named("token create") if machine in self.failing()]
        running = [machine for machine in self.q.machines if machine.pid("master")]
        # Status may have counted a master that has exited since.
        if not command or not broken or len(running) <= self.q.masters // 2 or FORKED in self.advice():
            return False
        self.q.note(f"operator: replace {broken[0].directory.name} on {broken[0]}")
        done = running[0].admin(*command, check=False)
        if done.returncode:  # The quorum has been lost since, so the next status has other advice.
            self.q.note(done.stderr.strip())
            return True
        shutil.rmtree(broken[0].directory)
        broken[0].set_up("join", *join_lines(done.stdout))
        del self.started[broken[0]]
        return True

    def restore(self) -> bool:
        """Restores only if most masters have failed to start, or their logs diverge. The other machines then join."""
        q, advice = self.q, self.advice()
        command = command_in(advice, "init --restore")
        if not command or (len(self.failing()) <= q.masters // 2 and FORKED not in advice):
            return False
        q.kill()
        machine = self.chance.choice(q.machines)
        disks = q.dir / f"disks{len(q.steps)}"
        for each in q.machines:
            copy_files(each.directory, disks / each.directory.name)
        command = [str(disks) if word == "DIRS" else word for word in command]
        q.note(f"operator: {shlex.join(command)} on {machine}")
        done = machine.set_up(*command, check=False)
        if done.returncode and "--branch" in done.stderr:
            branch = self.choose_branch(disks, done.stdout + done.stderr)
            done = machine.set_up(*command, "--branch", branch, check=False)
        assert not done.returncode, f"dead end: the restore fails\n{done.stdout}{done.stderr}"
        self.started.clear()
        for other in q.machines:
            if other is not machine:
                other.set_up("join", machine.token("--master"))
        return True

    def choose_branch(self, disks: pathlib.Path, refusal: str) -> str:
        """This is the only choice that gives up writes with a good copy."""
        offered = [disks / name for name in re.findall(r"(?m)^  branch (m\d+):", refusal)]
        chosen = self.chance.choice(offered)
        dropped = set().union(*map(writes_in, offered)) - writes_in(chosen)
        self.q.note(f"operator: choose the branch {chosen.name}, and give up {len(dropped)} writes")
        self.q.excused |= dropped
        return chosen.name
