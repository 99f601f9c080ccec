"""Runs the conformance tests of Kubernetes on three masters and two nodes, and reports each as a case.

KUBERNETES_CONFORMANCE is a directory with `e2e.test`, `ginkgo`, the OCI layout `images`, and optionally `kubectl`.
CONFORMANCE_FOCUS is a regular expression that selects some tests, and CONFORMANCE_PROCESSES is the number that run side
by side. The cluster's host reaches no other network, so every image must be in the layout."""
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
import systemd_hosts
from cluster import LOGSHIP, kubectl_120, kubectl_current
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
            name = " ".join(case.get("name").removeprefix("[It] ").split())
            if case.find("skipped") is None and not results.get(name):
                failures = [ElementTree.tostring(part, "unicode", "text") or "failed"
                            for part in case if part.tag in ("failure", "error")]
                results[name] = failures[0] if failures else None
    return results


def list_tests():
    with tempfile.TemporaryDirectory() as folder:
        run(SUITE / "e2e.test", "--ginkgo.dryRun" if is_old() else "--ginkgo.dry-run", "--provider=skeleton",
            r"--ginkgo.focus=\[Conformance\]", f"--report-dir={folder}", f"--kubeconfig={os.devnull}", timeout=600)
        names = [name for name in read_reports(pathlib.Path(folder)) if "[Conformance]" in name]
    return sorted(name for name in names if re.search(os.environ.get("CONFORMANCE_FOCUS", ""), name))


def focus_on(names):
    """Go's regular expressions reject some of the escapes of re.escape."""
    patterns = (re.sub(r"[][(){}.*+?^$|\\]", r"\\\g<0>", name).replace(" ", " +") for name in names)
    return f"(?:{'|'.join(patterns)}) *$"


class Run(unittest.TestCase):
    """Runs all tests of a subclass at once on a new cluster. Each case then looks up its result."""
    names, processes = [], 1

    @classmethod
    def serve(cls, host, server_class, address, handler):
        with hosts.inside(cls.network.hosts.namespace(host)):
            server = cls.enterClassContext(server_class(address, handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.shutdown)
        return server.server_address[1]

    @classmethod
    def start_cluster(cls, host, folder):
        cls.serve(hosts.ROUTER, socketserver.UDPServer, (ROUTER_ADDRESS, 53), NoSuchName)
        write(host, "/etc/resolv.conf", f"nameserver {ROUTER_ADDRESS}\n")
        host.run("mount", "--make-rshared", "/")
        shutil.copytree(SUITE / "images", folder / "images")
        # As a service, the cluster's processes are in the host's own control groups.
        write(host, "/etc/systemd/system/cluster.service",
              f"[Service]\nType=oneshot\nRemainAfterExit=yes\nTimeoutStartSec=300\nTasksMax=infinity\n"
              f"StandardOutput=append:{folder}.log\nExecStart={LOGSHIP} up --dir {folder} --masters 3 --nodes 2 "
              f"--detach --legacy-behavior {'enabled' if is_old() else 'disabled'}\n")
        host.run("sh", "-c", f"systemctl start cluster || {{ cat {folder}.log; exit 1; }}")

    @classmethod
    def setUpClass(cls):
        cls.network = systemd_hosts.Network(1)
        cls.addClassCleanup(cls.network.close)
        host, = cls.network.all
        cluster, reports = cls.network.dir / "cluster", cls.network.dir / "reports"
        cls.start_cluster(host, cluster)
        proxy = cls.serve(host.name, socketserver.ThreadingTCPServer, ("127.0.0.1", 0), EmptyPage)
        kubectl = shutil.which(SUITE / "kubectl") or (kubectl_120() if is_old() else kubectl_current())
        command = [SUITE / "ginkgo", f"-nodes={min(cls.processes, len(cls.names))}", f"-timeout={LIMIT_SECONDS}s",
                   "-noColor" if is_old() else "-no-color", f"-focus={focus_on(cls.names)}", SUITE / "e2e.test", "--",
                   f"--kubeconfig={cluster}/kubeconfig", f"--kubectl-path={kubectl}", f"--report-dir={reports}",
                   "--provider=skeleton", "--num-nodes=2", "--node-schedulable-timeout=2m", "--disable-log-dump",
                   "--system-pods-startup-timeout=1m", *["--kube-api-content-type=application/json"] * is_old()]
        variables = {"HOME": str(cls.network.dir), "http_proxy": f"http://127.0.0.1:{proxy}",
                     "no_proxy": "127.0.0.0/8,10.0.0.0/8,192.0.2.0/24,fd00::/8,localhost", "PATH": os.environ["PATH"]}
        cls.log = TOP / f"build/test-logs/system/conformance-{cls.__name__.lower()}.log"
        with open(cls.log, "w") as log:
            cls.status = subprocess.run(cls.network.hosts.command(host.name, command), stdout=log, stderr=log,
                                        cwd=cls.network.dir, env=variables, timeout=LIMIT_SECONDS + 600).returncode
        cls.results = read_reports(reports)

    @classmethod
    def tearDownClass(cls):
        if cls.status and not any(cls.results.get(name, True) for name in cls.names):
            raise AssertionError(f"every test passed, but ginkgo exited with status {cls.status}; see {cls.log}")

    def check(self, name):
        """A conformance test may not skip itself."""
        if failure := self.results.get(name, "it was skipped, or the run ended early"):
            self.fail(f"{name}: {failure[:2000]}\nSee {self.log}.")


class Parallel(Run):
    names, processes = [], PROCESSES


class Serial(Run):
    names = []


def add_cases(names):
    for number, name in enumerate(names, 1):
        group = Serial if "[Serial]" in name or "[Disruptive]" in name else Parallel
        group.names.append(name)
        words = "_".join(re.findall(r"[A-Za-z0-9]+", re.sub(r"\[\w*Conformance\]", "", name)))
        setattr(group, f"test_{number:03}_{words}", lambda self, name=name: self.check(name))


if (SUITE / "e2e.test").exists():
    add_cases(list_tests())
else:
    class Suite(unittest.TestCase):
        def test_all(self):
            """Stands for the tests that only the suite can list. The runner skips it if the variable is not set."""
            self.fail(f"{SUITE} has no e2e.test")
