"""Runs end-to-end tests of Kubernetes, and reports each as a case.

KUBERNETES_CONFORMANCE is a directory with `e2e.test`, `ginkgo`, the OCI layout `images`, and optionally `kubectl`.
CONFORMANCE_FOCUS is a regular expression that selects some tests, and CONFORMANCE_PROCESSES is the number that run side
by side. CONTAINERD_BIN is a directory with a newer runtime than the machine's. The cluster's hosts reach no other
network, so every image must be in the layout."""
import functools
import http.server
import os
import pathlib
import re
import shutil
import socketserver
import subprocess
import tempfile
import threading
import unittest
from xml.etree import ElementTree

import hosts
import plugin_hosts
from cluster import kubectl_current
from old_cluster import write
from packages import TOP, run

SUITE = pathlib.Path(os.environ.get("KUBERNETES_CONFORMANCE", "/nonexistent"))
PROCESSES = int(os.environ.get("CONFORMANCE_PROCESSES", 3 * len(os.sched_getaffinity(0))))
LIMIT_SECONDS = 2 * 3600
ROUTER_ADDRESS = f"{hosts.NETWORKS['near'][0]}{hosts.ROUTER_NUMBER}"


class NoSuchName(socketserver.BaseRequestHandler):
    """The nodes' name server. Without one, each lookup of an outside name would wait for a timeout."""

    def handle(self):
        query, sender = self.request
        question = query[12:query.find(b"\0", 12) + 5]
        sender.sendto(query[:2] + b"\x81\x83\0\1\0\0\0\0\0\0" + question, self.client_address)


class EmptyPage(http.server.BaseHTTPRequestHandler):
    """The suite's HTTP proxy. Some tests first check that they can load a public page, which they do not use."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


@functools.cache
def is_old():
    """Suites with Ginkgo 1, such as that of 1.20, get legacy behavior and the kubectl of their time."""
    return "Version 1." in run(SUITE / "ginkgo", "version", timeout=60)


def read_reports(folder):
    """Maps each test that was not skipped to its failure, or to None. Ginkgo 1 writes a report for each process."""
    results = {}
    for file in folder.glob("junit*.xml"):
        for case in ElementTree.parse(file).iter("testcase"):
            # The report adds the kubelet versions that a test needs, which --focus does not see.
            name = " ".join(re.sub(r"^\[It\] | \[kubelet: .*\]$", "", case.get("name")).split())
            if case.find("skipped") is None and not results.get(name):
                failures = [ElementTree.tostring(part, "unicode", "text") or "failed"
                            for part in case if part.tag in ("failure", "error")]
                results[name] = failures[0] if failures else None
    return results


def list_tests(pattern):
    """Returns the names that match both the pattern and CONFORMANCE_FOCUS."""
    with tempfile.TemporaryDirectory() as folder:
        run(SUITE / "e2e.test", "--ginkgo.dryRun" if is_old() else "--ginkgo.dry-run", "--provider=skeleton",
            f"--ginkgo.focus={pattern}", f"--report-dir={folder}", f"--kubeconfig={os.devnull}", timeout=600)
        names = [name for name in read_reports(pathlib.Path(folder)) if re.search(pattern, name)]
    if not names:
        raise AssertionError(f"{SUITE}/e2e.test has no test that matches {pattern}")
    return sorted(name for name in names if re.search(os.environ.get("CONFORMANCE_FOCUS", ""), name))


def focus_on(names):
    """Go's regular expressions reject some of the escapes of re.escape."""
    patterns = (re.sub(r"[][(){}.*+?^$|\\]", r"\\\g<0>", name).replace(" ", " +") for name in names)
    return f"(?:{'|'.join(patterns)}) *$"


class Run(unittest.TestCase):
    """Runs all tests of a subclass at once on a new cluster. Each case then looks up its result."""
    names, processes = (), 1

    @classmethod
    def start_cluster(cls):
        """Sets `network`, and returns a kubeconfig that works on its first host."""
        raise NotImplementedError

    @classmethod
    def kubectl(cls):
        return kubectl_current()

    @classmethod
    def serve(cls, host, server_class, address, handler):
        with hosts.inside(cls.network.hosts.namespace(host)):
            server = cls.enterClassContext(server_class(address, handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.shutdown)
        return server.server_address[1]

    @classmethod
    def prepare_hosts(cls):
        cls.serve(hosts.ROUTER, socketserver.UDPServer, (ROUTER_ADDRESS, 53), NoSuchName)
        for host in cls.network.all:
            write(host, "/etc/resolv.conf", f"nameserver {ROUTER_ADDRESS}\n")
            if runtime := os.environ.get("CONTAINERD_BIN"):
                host.run("cp", "-RT", runtime, "/usr/local/bin")

    @classmethod
    def setUpClass(cls):
        kubeconfig = cls.start_cluster()
        host, reports = cls.network.all[0], cls.network.dir / "reports"
        proxy = cls.serve(host.name, socketserver.ThreadingTCPServer, ("127.0.0.1", 0), EmptyPage)
        kubectl = shutil.which(SUITE / "kubectl") or cls.kubectl()
        command = [SUITE / "ginkgo", f"-nodes={min(cls.processes, len(cls.names))}", f"-timeout={LIMIT_SECONDS}s",
                   "-noColor" if is_old() else "-no-color", f"-focus={focus_on(cls.names)}", SUITE / "e2e.test", "--",
                   f"--kubeconfig={kubeconfig}", f"--kubectl-path={kubectl}", f"--report-dir={reports}",
                   "--provider=skeleton", "--num-nodes=2", "--node-schedulable-timeout=2m", "--disable-log-dump",
                   "--system-pods-startup-timeout=1m", *["--kube-api-content-type=application/json"] * is_old()]
        variables = {"HOME": str(cls.network.dir), "http_proxy": f"http://127.0.0.1:{proxy}",
                     "no_proxy": "127.0.0.0/8,10.0.0.0/8,192.0.2.0/24,fd00::/8,localhost", "PATH": os.environ["PATH"]}
        cls.log = TOP / f"build/test-logs/system/{cls.__module__.removeprefix('test_')}-{cls.__name__.lower()}.log"
        with open(cls.log, "w") as log:
            cls.status = subprocess.run(cls.network.hosts.command(host.name, command), stdout=log, stderr=log,
                                        cwd=cls.network.dir, env=variables, timeout=LIMIT_SECONDS + 600).returncode
        cls.results = read_reports(reports)

    @classmethod
    def tearDownClass(cls):
        if cls.status and not any(cls.results.get(name, True) for name in cls.names):
            raise AssertionError(f"every test passed, but ginkgo exited with status {cls.status}; see {cls.log}")

    def check(self, name):
        """A test may not skip itself."""
        if failure := self.results.get(name, "it was skipped, or the run ended early"):
            self.fail(f"{name}: {failure[:2000]}\nSee {self.log}.")


class RunOnTwoHosts(Run):
    """Drivers of devices name fixed directories, so each node has a host of its own."""
    legacy_behavior = "disabled"

    @classmethod
    def start_cluster(cls):
        machines = plugin_hosts.PluginTest()
        cls.addClassCleanup(machines.doCleanups)
        machines.boot(2)
        cls.network = machines.network
        cls.prepare_hosts()
        shutil.rmtree(cls.network.images)
        shutil.copytree(SUITE / "images", cls.network.images)
        machines.init({"legacy-behavior": cls.legacy_behavior})
        return machines.master.config / "admin.conf"


def add_cases(names, parallel, serial):
    for number, name in enumerate(names, 1):
        group = serial if "[Serial]" in name or "[Disruptive]" in name else parallel
        group.names += (name,)
        words = "_".join(re.findall(r"[A-Za-z0-9]+", re.sub(r"\[(\w*Conformance|Feature\w*:\w+)\]", "", name)))
        setattr(group, f"test_{number:03}_{words}", lambda self, name=name: self.check(name))


def is_supplied(module):
    """Without the suite, gives the module, as its globals, one case that stands for the tests that only the suite can
    list. The runner skips that case if the variable is not set."""
    if (SUITE / "e2e.test").exists():
        return True
    module["Suite"] = type("Suite", (unittest.TestCase,), {
        "__module__": module["__name__"], "test_all": lambda self: self.fail(f"{SUITE} has no e2e.test")})
    return False
