"""The masters of the trial, their writer, and the record of which writes must survive."""
import contextlib
import http.client
import os
import pathlib
import re
import shutil
import signal
import time

from cluster import HERE, eventually, exchange, process_state
from connections import Connections
from damage import content, segments
from lan_machines import Lan, LanMachine
from workload import CONFIG_MAPS
from writers import Writers

ODD_DISK = HERE.parent.parent / "build/odd_disk.so"


def copy_files(source: pathlib.Path, target: pathlib.Path) -> pathlib.Path:
    shutil.rmtree(target, ignore_errors=True)
    return shutil.copytree(source, target, ignore=shutil.ignore_patterns("ballast", "master.pid", "master.log"))


def writes_in(directory: pathlib.Path) -> set[str]:
    """Returns the writer's names that the uncompressed segments of a data directory contain."""
    files = [directory / "wal", *segments(directory)]
    return {name.decode() for file in files for name in re.findall(rb"w0-\d{6}", content(file))}


class Master(LanMachine):
    """A machine without a node, whose disk can become slow."""

    def __init__(self, lan: Lan, name: str):
        super().__init__(lan, name)
        self.delay = lan.dir / f"{name}.delay"
        preloaded = f"{os.environ.get('LD_PRELOAD', '')} {ODD_DISK}"
        self.prefix += ["env", f"LD_PRELOAD={preloaded}", f"ODD_DISK_SLOW={self.delay}"]

    def __repr__(self) -> str:
        return self.name

    def set_up(self, *args, **options):
        return self.run(*args, *self.dirs, "--name", self.name, "--no-node", **options)

    @property
    def directory(self) -> pathlib.Path:
        """The data directory, which has the master's name, such as m1."""
        return pathlib.Path(re.search(r"--dir (\S+)", (self.config / "master").read_text())[1])

    def delay_syncs(self, milliseconds: int) -> None:
        self.delay.write_bytes(bytes(milliseconds))

    @contextlib.contextmanager
    def paused(self):
        pid = self.pid("master")
        assert pid, f"the master of {self} has exited"
        os.kill(pid, signal.SIGSTOP)
        eventually(lambda: all(process_state(thread) == "T" for thread in os.listdir(f"/proc/{pid}/task")), every=0.002)
        yield
        os.kill(pid, signal.SIGCONT)


class Quorum(Lan):
    def __init__(self, test, masters: int):
        super().__init__(test)
        self.began, self.steps = time.monotonic(), []
        self.masters, self.machines = masters, [self.add(f"host{k + 1}") for k in range(masters)]
        first, *others = self.machines
        first.set_up("init")
        for machine in others:
            machine.set_up("join", first.token("--master"))
        self.tls, self.connections = first.tls(), Connections()
        test.addCleanup(self.connections.close)
        self.writers = Writers(self, count=1)
        test.addCleanup(self.writers.stop)
        self.excused: set[str] = set()  # These writes have no good copy, or the operator has chosen to give them up.
        self.wanted: set[str] = set()  # No fault touches the writes that an earlier check has found.

    def add(self, name: str, network: str = "near") -> Master:
        self.hosts.add(name, network)
        self.all.append(Master(self, name))
        return self.all[-1]

    def note(self, step: str) -> None:
        self.steps.append(f"{time.monotonic() - self.began:5.1f} s  {step}")

    def call(self, method: str, path: str, body=None, master: int = 1, timeout: float = 5):
        address = self.machines[master - 1].address
        with self.connections.borrow(address, lambda: http.client.HTTPSConnection(
                address, 6443, context=self.tls, timeout=timeout)) as connection:
            return exchange(connection, method, path, body)

    def read(self, machine: Master, path: str):
        status, answer = self.call("GET", path, master=self.machines.index(machine) + 1)
        assert status == 200, f"{machine}: GET {path}: {status} {answer}"
        return answer

    def acknowledged(self) -> list[str]:
        """Returns the names of the acknowledged writes, oldest first."""
        return list(self.writers.acknowledged)

    def write(self, count: int) -> list[str]:
        """Waits for so many new writes, until every master has them, and returns their names."""
        self.writers.wait_for_writes(count + 1)  # The first may have been sent before a fault.
        names = self.acknowledged()[-count:]
        for machine in self.machines:
            eventually(lambda m=machine: self.read(m, f"{CONFIG_MAPS}/{names[-1]}"))
        return names

    def kill(self) -> None:
        for machine in self.machines:
            machine.kill()

    def check_writes(self) -> None:
        self.wanted |= set(self.acknowledged()) - self.excused
        self.write(1)
        for machine in self.machines:
            items = eventually(lambda m=machine: self.read(m, CONFIG_MAPS))["items"]
            lost = sorted(self.wanted - {item["metadata"]["name"] for item in items})
            assert not lost, f"{machine} has lost {len(lost)} acknowledged writes, from {lost[0]} to {lost[-1]}"
