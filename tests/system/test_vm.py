"""The Debian package on a stock Debian 13 machine under QEMU (tests/system/vm), beside Docker and through a reboot.

The package is made from this build, unless VM_PACKAGE gives the absolute path of a release's. The cases share the
machine, and run in the order of their numbers."""
import json
import os
import pathlib
import re
import sys
import tempfile
import unittest

import manifests
import packages
from cluster import eventually, kubectl_current
from packages import BUILD, TOP, run

sys.path.append(str(TOP / "packaging/release"))
from common import ARCHITECTURES  # noqa: E402
from main import Build  # noqa: E402
from sysroot import Root  # noqa: E402

ADDRESS, NODE_PORT, HOST_PORT, PUBLISHED_PORT = "198.51.100.2", 30080, 8081, 8082
SECONDS = 900  # Emulation is about twenty times slower than the machine that does it.
WORST_EXPOSURE = 2.5
DOCKER_CONTAINER = f"""
tar -C / -c usr/bin/busybox | docker import - local/busybox
docker run --detach --name neighbor --publish {PUBLISHED_PORT}:80 local/busybox /usr/bin/busybox sh -c \
  'echo docker >/name; /usr/bin/busybox httpd -p 81 -h /; exec /usr/bin/busybox httpd -f -p 80 -h /'"""


def vm(*words, stdin=""):
    return run(TOP / "tests/system/vm", *words, input=stdin, timeout=2 * SECONDS).strip()


def shell(script):
    return vm("run", "sh", "-ec", script)


def until(read, **options):
    return eventually(read, SECONDS, 5, **options)


def make_package(folder):
    """The package brings this machine's libraries, so that a program built on Debian 12 runs on Debian 13."""
    with packages.locked():
        Build(BUILD, Root(pathlib.Path("/"), ARCHITECTURES["amd64"])).pack_debian(folder, folder)
    package, = folder.glob("*.deb")
    return package


class StockDebian(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        package = os.environ.get("VM_PACKAGE") or make_package(cls.folder)
        vm("forget")
        cls.addClassCleanup(vm, "stop")
        vm("start")
        print(shell("grep PRETTY /etc/os-release; uname -r; systemctl --version | head -n 1; docker --version"))
        shell("systemctl enable --now docker")
        vm("install", package)
        shell("/usr/share/logship/make-image /var/lib/images")
        cls.addClassCleanup(cls.print_journal)
        print(shell("logship init --node-arg=--images=/var/lib/images"), flush=True)
        (cls.folder / "admin.conf").write_text(shell("cat /etc/logship/admin.conf"))
        service = manifests.service("web", None)
        service["spec"]["type"], service["spec"]["ports"][0]["nodePort"] = "NodePort", NODE_PORT
        # A graceful shutdown ends pods for good, so only those of a workload return after the reboot.
        ports = [{"containerPort": 8080, "hostPort": HOST_PORT}]
        specs = {"web": manifests.pod_spec(container={"ports": ports}, hostname="web"), "client": manifests.pod_spec()}
        workloads = [manifests.workload("Deployment", name, None, spec) for name, spec in specs.items()]
        until(lambda: cls.kubectl("get", "serviceaccount", "default"))
        cls.kubectl("create", "-f", "-", stdin="\n".join(map(json.dumps, (service, *workloads))))
        until(lambda: cls.kubectl("wait", "--for=condition=Available", "deployment/web", "deployment/client"))

    @classmethod
    def print_journal(cls):
        print(shell("journalctl --no-pager --lines 100 --unit logship-master --unit logship-node"), flush=True)

    @classmethod
    def kubectl(cls, *words, stdin=""):
        """Runs beside the machine, where it is not emulated."""
        return vm("beside", kubectl_current(), "--kubeconfig", cls.folder / "admin.conf", "--server",
                  f"https://{ADDRESS}:6443", "--cache-dir", cls.folder / "cache", *words, stdin=stdin)

    def fetch_in_pod(self, host):
        return self.kubectl("exec", "deployment/client", "--", "timeout", "10", "wget", "-qO-", f"http://{host}/name")

    def check_the_pod_is_reached(self):
        until(lambda: self.fetch_in_pod("web.default.svc.cluster.local"), equals="web")
        for port in NODE_PORT, HOST_PORT:
            until(lambda: vm("beside", "curl", "-sS", "--noproxy", "*", "-m", 30, f"http://{ADDRESS}:{port}/name"),
                  equals="web")

    def check_the_master_is_not_root(self):
        pid = shell("systemctl show --property MainPID --value logship-master.service")
        self.assertNotEqual(pid, "0", "the master is not running")
        status = dict(line.split(":", 1) for line in shell(f"cat /proc/{pid}/status").splitlines())
        self.assertEqual(status["Uid"].split(), [shell("id -u logship")] * 4)
        self.assertNotIn("0", (status["Uid"] + status["Gid"] + status["Groups"]).split())

    def test_1_the_machine_is_stock_and_docker_drops_forwarded_packets(self):
        self.assertEqual(shell(". /etc/os-release; echo $VERSION_ID"), "13")
        self.assertEqual(shell("stat -f -c %T /sys/fs/cgroup"), "cgroup2fs")
        self.assertEqual(shell("cat /sys/module/apparmor/parameters/enabled"), "Y")
        self.assertIn("-P FORWARD DROP", shell("iptables -S FORWARD"))

    def test_2_a_pod_is_reached_by_its_service_name_and_by_both_ports(self):
        self.check_the_pod_is_reached()

    def test_3_the_master_is_not_root(self):
        self.check_the_master_is_not_root()

    def test_4_systemd_rates_the_sandbox_of_the_master(self):
        report = shell("systemd-analyze security --no-pager logship-master.service")
        exposure = float(re.search(r"Overall exposure level for \S+ (\d+\.\d)", report)[1])
        print(f"systemd rates the exposure of the master as {exposure}")
        self.assertLessEqual(exposure, WORST_EXPOSURE, report)

    def test_5_a_pod_reaches_only_the_published_port_of_a_docker_container(self):
        shell(DOCKER_CONTAINER)
        container = shell("docker inspect --format '{{.NetworkSettings.Networks.bridge.IPAddress}}' neighbor")
        until(lambda: self.fetch_in_pod(f"{ADDRESS}:{PUBLISHED_PORT}"), equals="docker")
        self.assertEqual(shell(f"curl -sS -m 30 http://{container}:81/name"), "docker")
        self.assertEqual(self.kubectl("exec", "deployment/client", "--", "sh", "-c",
                                      f"timeout 5 wget -qO- http://{container}:81/name || echo blocked"), "blocked")
        shell("docker rm --force neighbor")

    def test_6_the_pod_is_reached_after_docker_restarts(self):
        shell("systemctl restart docker")
        self.check_the_pod_is_reached()

    def test_7_everything_returns_after_a_reboot(self):
        vm("reboot")
        until(lambda: shell("systemctl is-active docker logship-master logship-node").split(), equals=["active"] * 3)
        self.check_the_pod_is_reached()
        self.check_the_master_is_not_root()

    def test_8_a_reset_leaves_no_firewall_rule(self):
        """Docker sets this policy only if it is the first to turn forwarding on, which it need not be at a boot."""
        def rules():
            return set(re.findall(r"chain LOGSHIP|table inet ls|chain CNI-DN", shell("nft list ruleset")))
        shell("iptables -P FORWARD DROP")
        until(lambda: len(rules()), equals=3)
        shell("logship reset --yes")
        self.assertEqual(rules(), set())
