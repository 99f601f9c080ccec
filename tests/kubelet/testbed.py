"""A machine with one node that runs the sample pods: either a real kubelet, or Logship as `logship init` sets it up.

The machine is a host of systemd_hosts.py. It has its own network, mounts, processes and cgroups, so both kinds of node
use their usual directories, and a kubelet cannot mistake the pods of other tests for leftovers of its own."""
import contextlib
import json
import pathlib
import re
import shutil
import sys

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parent.parent
sys.path += [str(TOP / "tests" / folder) for folder in ("e2e", "system")]

import old_cluster  # noqa: E402
import systemd_hosts  # noqa: E402
from cluster import LOGSHIP  # noqa: E402
from sample_pods import LOCAL_DISK  # noqa: E402

KUBERNETES_PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet")


def missing(kind):
    """Returns why this kind of node cannot run here, or None."""
    absent = [name for name in KUBERNETES_PROGRAMS if kind == "kubelet" and not shutil.which(name)]
    return f"not on PATH: {', '.join(absent)}" if absent else systemd_hosts.missing()


def bind_to_disk(host, path):
    """Gives the host an empty directory on a real file system, in place of the machine's own or of an overlay."""
    host.run("mkdir", "-p", path, host.dir / f"disk{path}")
    host.run("mount", "--bind", host.dir / f"disk{path}", path)


def start_kubelet(network, host):
    host.run("umoci", "config", "--image", f"{network.images}:busybox", "--tag", "pause",
             "--config.cmd=sleep", "--config.cmd=1000000")
    old_cluster.KUBELET["volumeStatsAggPeriod"] = "5s"  # With the default, a recording would wait for two minutes.
    old_cluster.start_control_plane(host, network.dir)
    old_cluster.join(host, host, network.dir, network.images)
    return network.dir / "old.conf"


def start_logship(network, host):
    for path in ("/var/log", "/var/lib/kubelet"):
        bind_to_disk(host, path)
    host.run("mount", "--make-rshared", "/")
    host.run("ln", "-sf", pathlib.Path(LOGSHIP).resolve(), "/usr/bin/logship")
    for unit in TOP.glob("packaging/*.service*"):
        text = re.sub(r"@\w*BINDIR@", "/usr/bin", unit.read_text())
        old_cluster.write(host, f"/lib/systemd/system/{unit.name.removesuffix('.in')}", text)
    host.run("systemctl", "daemon-reload")
    host.run("logship", "init", "--legacy-behavior", "disabled", f"--node-arg=--images={network.images}")
    return "/etc/logship/admin.conf"


KINDS = {"kubelet": start_kubelet, "logship": start_logship}


class Testbed:
    def __init__(self, host, kubeconfig):
        self.host, self.kubeconfig = host, kubeconfig

    def run(self, *command, **options):
        """Runs a command on the machine, with the administrator's kubeconfig."""
        return self.host.run("env", f"KUBECONFIG={self.kubeconfig}", *command, **options)

    def call(self, *arguments):
        return json.loads(self.run(sys.executable, "-B", HERE / "on_machine.py", *arguments).stdout)

    def observe(self, observer):
        return self.call("observe", observer)

    def get(self, path):
        """Returns the body of the API's response, decoded if it is JSON."""
        return self.call("get", path)


@contextlib.contextmanager
def running(kind):
    """Yields a Testbed on which every sample pod has reached its lasting state."""
    with contextlib.closing(systemd_hosts.Network(1)) as network:
        host, = network.all
        old_cluster.write(host, "/etc/resolv.conf", "")
        bind_to_disk(host, LOCAL_DISK)
        testbed = Testbed(host, KINDS[kind](network, host))
        testbed.call("start")
        yield testbed
