"""Machines for `logship init` and `join` that each have a network namespace on one Ethernet (hosts.py), as a floating
address needs. The test's own thread is on the host "client". Needs root."""
import http.client
import os
import signal
import ssl
import subprocess

from cluster import alive, eventually
from hosts import ROUTER, Hosts, inside
from machines import Machine, Machines, exchange, tls_of


class LanMachine(Machine):
    def __init__(self, lan: "Lan", name: str):
        super().__init__(lan, name, lan.hosts.addresses[name])
        self.hosts, self.prefix = lan.hosts, lan.hosts.command(name, [])

    def run(self, *args, prefix=(), **options) -> subprocess.CompletedProcess:
        return super().run(*args, prefix=[*self.prefix, *prefix], **options)

    def start(self, verb: str, prefix=()) -> None:
        super().start(verb, [*self.prefix, *prefix])

    def has(self, ip: str) -> bool:
        shown = subprocess.run([*self.prefix, "ip", "-o", "address"], capture_output=True, text=True, check=True)
        return f" {ip}/" in shown.stdout

    def plug(self, connected: bool) -> None:
        """Connects or disconnects the machine's cable at the switch."""
        self.hosts.run(ROUTER, "ip", "link", "set", self.name, "up" if connected else "down")

    def stop(self) -> None:
        """Stops the master as `systemctl stop` does."""
        pid = self.pid("master")
        assert pid
        os.kill(pid, signal.SIGTERM)
        eventually(lambda: not alive(pid), every=0.01)

    def tls(self) -> ssl.SSLContext:
        return tls_of(self.kubeconfig.read_text(), self.scratch)


class Lan(Machines):
    def __init__(self, test):
        self.hosts = Hosts()
        test.addCleanup(self.hosts.close)
        super().__init__()
        test.addCleanup(self.close)
        self.hosts.add("client")
        test.enterContext(inside(self.hosts.namespace("client")))

    def add(self, name: str, network: str = "near") -> LanMachine:
        self.hosts.add(name, network)
        self.all.append(LanMachine(self, name))
        return self.all[-1]


def responder(host: str, tls: ssl.SSLContext, port: int = 6443) -> str:
    """Returns the name of the master that responds at this address, whose certificate must be valid for it."""
    connection = http.client.HTTPSConnection(host, port, context=tls, timeout=1)
    return exchange(connection, "GET", "/logship/status")[1]["self"]
