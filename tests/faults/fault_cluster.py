"""The cluster of a run: the processes that `logship up` would start, each on its own host of the network."""
import http.client
import os
import shutil
import signal
import subprocess

from cluster import LOGSHIP, Cluster, alive, eventually
from system import die_with_parent


TUNING_OPTIONS = ("--election-ms", "--node-grace-ms", "--keyframe-entries", "--edges")


def command_line(pid):
    """The command line of a process; None while it is still `logship up`, and after it has exited."""
    try:
        with open(f"/proc/{pid}/cmdline") as f:
            args = f.read().split("\0")[1:-1]
    except OSError:
        return None
    return [LOGSHIP, *args] if args and args[0] != "up" else None


class AdoptedProcess:
    """A process that `logship` started itself, with the interface of subprocess.Popen."""

    def __init__(self, pid):
        self.pid = pid
        self.returncode = None

    def send_signal(self, signal_number):
        os.kill(self.pid, signal_number)

    def kill(self):
        self.send_signal(signal.SIGKILL)

    def poll(self):
        return None if alive(self.pid) else 0

    def wait(self, seconds=60):
        eventually(lambda: not alive(self.pid), seconds, 0.01)
        return 0


class FaultCluster(Cluster):
    """`logship up` makes the directory and shows the command line of each process. Then the processes are started
    again with the addresses of their own hosts, as children of this one, which can kill, pause and restart them."""
    election_ms = 1000  # the product's default, because faults are there to cause elections

    def __init__(self, network, dir, nodes=3, options=(), disks=None):
        self.network, self.processes = network, {}
        self.tls_context = None
        dir.mkdir(mode=0o700)
        super().__init__("--nodes", nodes, "--runtime", "sim", *options, dir=dir)
        self.slots = [f"m{k}" for k in range(1, self.masters + 1)]  # the master in each member slot
        self.argv = self.stop_and_take_command_lines()
        for name in self.argv:
            network.add(name)
        self.argv = {name: [self.with_host_address(arg) for arg in args]
                     for name, args in self.argv.items()}
        if disks:
            disks(self)
        for name in self.argv:
            self.start(name)
        eventually(lambda: self.status().get("leader"))
        self.wait_for_nodes(nodes)

    def stop_and_take_command_lines(self):
        """Kills the processes of `logship up` and removes what they wrote. Returns their command lines."""
        pids = super().pids()
        argv = {name: eventually(lambda p=pid: command_line(p)) for name, pid in pids.items()}
        for pid in pids.values():
            os.kill(pid, signal.SIGKILL)
        for name, pid in pids.items():
            eventually(lambda p=pid: not command_line(p))
            shutil.rmtree(self.dir / name, ignore_errors=True)
            (self.dir / "logs" / f"{name}.log").unlink()
        return argv

    def with_host_address(self, arg):
        """127.0.0.1:PORT, where PORT is a master's, becomes the address of that master's host."""
        host, _, port = arg.rpartition(":")
        if host != "127.0.0.1":
            return arg
        return f"{self.network.address(f'm{(int(port) - self.port) % 100 + 1}')}:{port}"

    def start(self, name):
        with open(self.dir / "logs" / f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(
                self.network.command(name, self.argv[name]), stdout=log, stderr=log,
                stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)

    def kill(self, name, signal_number=signal.SIGKILL):
        self.processes[name].send_signal(signal_number)
        if signal_number in (signal.SIGKILL, signal.SIGTERM):
            return self.processes[name].wait(60)
        return None

    def replace(self, name):
        """`logship master replace`, for a master that has lost its data. Returns the name of its successor."""
        tuning = [arg for k in range(0, len(self.options), 2) if self.options[k] in TUNING_OPTIONS
                  for arg in self.options[k:k + 2]]
        self.logship("master", "replace", "--dir", self.dir, name, *tuning)
        self.processes.pop(name)
        self.argv.pop(name)
        (new, pid), = [(n, p) for n, p in super().pids().items() if n not in self.processes]
        self.slots[self.slot(name) - 1] = new
        self.processes[new], self.argv[new] = AdoptedProcess(pid), eventually(lambda: command_line(pid))
        return new

    def slot(self, name):
        """The member slot of a master: it decides the port, and a successor takes it over."""
        return (int(name[1:]) - 1) % self.masters + 1

    def has_exited(self, name):
        return self.processes[name].poll() is not None

    def running(self, name):
        return not self.has_exited(name)

    def pids(self):
        return {name: p.pid for name, p in self.processes.items()}

    def close(self):
        for process in self.processes.values():
            if process.poll() is None:
                process.kill()
                process.wait()
        for s in self.port_sockets:
            s.close()

    def tls(self):
        if not self.tls_context:
            self.tls_context = super().tls()
            self.tls_context.check_hostname = False  # the certificates name the loopback address
        return self.tls_context

    def connect(self, master=1, timeout=20):
        return http.client.HTTPSConnection(self.network.address(f"m{master}"),
                                           self.port + master - 1, context=self.tls(),
                                           timeout=timeout)

    def call(self, *args, timeout=10, **kwargs):
        return super().call(*args, timeout=timeout, **kwargs)

    def names(self):
        """The masters, by slot."""
        return list(self.slots)

    def wait_for_revision(self, master, revision, seconds=60):
        """Waits until this master has a leader and every change up to a revision."""
        def caught_up():
            status = self.get("/logship/status", master=master)
            return status.get("leader") and status["revision"] >= revision
        eventually(caught_up, seconds, 0.02)
