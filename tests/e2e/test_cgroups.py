"""A node whose containerd has the systemd cgroup driver, on a host with a real systemd. Needs root."""
import copy
import json
import pathlib
import unittest

import systemd_hosts
from cluster import LOGSHIP, eventually
from system import shell

SOCKET = "/run/runtime/containerd.sock"
CONFIG = """version = 2
root = "{dir}/runtime"
state = "/run/runtime"
[grpc]
address = "{socket}"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/local:pause"
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "{dir}/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = {{ SystemdCgroup = true }}
"""
NETWORK = {"cniVersion": "0.4.0", "name": "none", "plugins": [{"type": "loopback"}]}
POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": {
    "hostNetwork": True, "automountServiceAccountToken": False, "containers": [{
        "name": "main", "image": "localhost/local:busybox", "imagePullPolicy": "Never",
        "command": ["sh", "-c", "trap exit TERM; cat /proc/self/oom_score_adj; sleep 1000 & wait"],
        "resources": {"requests": {"cpu": "500m", "memory": "1Mi"}, "limits": {"cpu": "1", "memory": "64Mi"}}}]}}


@unittest.skipIf(systemd_hosts.missing(), systemd_hosts.missing())
class SystemdDriver(unittest.TestCase):
    def setUp(self):
        self.network = systemd_hosts.Network(1)
        self.addCleanup(self.network.close)
        self.host, = self.network.all
        self.dir = self.host.dir / "home"
        self.start_runtime()
        self.host.run(LOGSHIP, "up", "--dir", self.dir / "up", "--masters", "1", "--nodes", "0", "--api-port", "6443",
                      "--detach")
        self.agent = [LOGSHIP, "node", "--name", "n1", "--dir", self.dir / "n1", "--master", "127.0.0.1:6643",
                      "--token-file", self.dir / "up/join-token", "--ca", self.dir / "up/pki/ca.crt", "--cri", SOCKET,
                      "--address", self.host.address, "--cpu", "1250m", "--memory", "640Mi",
                      "--system-reserved", "cpu=250m,memory=100Mi", "--kube-reserved", "memory=28Mi,pid=3000",
                      "--pod-max-pids", "500", "--shutdown-grace-period", "5m"]

    def start(self, name, *command, after=""):
        """Runs a service, whose OOM score is one that the agent has to lower."""
        (self.host.dir / "enabled" / f"{name}.service").write_text(
            f"[Unit]\nAfter={after}\n"
            f"[Service]\nExecStart={' '.join(map(str, command))}\nKillMode=process\nDelegate=yes\nOOMScoreAdjust=500\n"
            f"StandardOutput=append:{self.dir}/{name}.log\n")
        self.host.run("systemctl", "start", name)

    def start_runtime(self):
        images = self.network.images
        (self.dir / "cni").mkdir()
        (self.dir / "cni/none.conflist").write_text(json.dumps(NETWORK))
        (self.dir / "config.toml").write_text(CONFIG.format(dir=self.dir, socket=SOCKET))
        self.start("runtime", "/usr/bin/containerd", "--config", self.dir / "config.toml")
        shell("umoci", "config", "--image", f"{images}:busybox", "--tag", "pause", "--config.cmd=sleep",
              "--config.cmd=1000")
        shell("tar", "-C", images, "-cf", self.dir / "images.tar", ".")
        eventually(lambda: self.host.run("ctr", "--address", SOCKET, "--namespace", "k8s.io", "images", "import",
                                         "--base-name", "localhost/local", self.dir / "images.tar"))

    def api(self, path, *options):
        pki = self.dir / "up/pki"
        return self.host.run("curl", "-fsS", "--cacert", pki / "ca.crt", "--cert", pki / "admin.crt", "--key",
                             pki / "admin.key", *options, "https://127.0.0.1:6443/api/v1/" + path).stdout

    def limits(self, group):
        """The memory limit and the share of the CPU, as the kernel has them."""
        files = (f"{group}/memory.max", f"{group}/cpu.weight") if systemd_hosts.UNIFIED else \
            (f"memory/{group}/memory.limit_in_bytes", f"cpu/{group}/cpu.shares")
        return self.host.run("cat", *(systemd_hosts.CGROUPS / file for file in files)).stdout.split()

    def test_pods_run_in_slices_with_their_limits(self):
        refused = self.host.run(*self.agent, "--cgroup-driver", "cgroupfs", check=False)
        self.assertIn("it uses the cgroup driver systemd, but --cgroup-driver says cgroupfs", refused.stderr)
        self.start("agent", *self.agent, after="runtime.service")
        pods = "namespaces/default/pods"
        pod = json.loads(eventually(lambda: self.api(pods, "--json", json.dumps(POD))))
        self.assertEqual(eventually(lambda: self.api(f"{pods}/app/log")), "999\n")
        agent = self.host.run("systemctl", "show", "--value", "-p", "MainPID", "agent").stdout.strip()
        may_lower = not shell("choom", "-n", "-999", "true", check=False).returncode
        self.assertEqual(self.host.run("cat", f"/proc/{agent}/oom_score_adj").stdout, "-999\n" if may_lower else "0\n")

        unit = f"kubepods-burstable-pod{pod['metadata']['uid'].replace('-', '_')}.slice"
        burstable = pathlib.Path("kubepods.slice/kubepods-burstable.slice")
        half, whole = ("20", "39") if systemd_hosts.UNIFIED else ("512", "1024")
        self.host.run("systemctl", "daemon-reload")  # which undoes what is written behind systemd's back
        self.assertEqual(self.limits(burstable / unit), [str(64 << 20), half])
        eventually(lambda: self.limits(burstable)[1], equals=half)
        self.assertEqual(self.limits("kubepods.slice"), [str(512 << 20), whole])
        capacity = min(map(int, self.host.run("cat", "/proc/sys/kernel/pid_max",
                                              "/proc/sys/kernel/threads-max").stdout.split()))
        pids = systemd_hosts.CGROUPS / ("" if systemd_hosts.UNIFIED else "pids")
        self.assertEqual(self.host.run("cat", pids / burstable / unit / "pids.max").stdout, "500\n")
        self.assertLessEqual(int(self.host.run("cat", pids / "kubepods.slice/pids.max").stdout), capacity - 3000)
        allocatable = json.loads(self.api("nodes/n1"))["status"]["allocatable"]
        self.assertEqual((allocatable["cpu"], allocatable["memory"]), ("1", "412Mi"))
        self.assertEqual(self.host.run("systemctl", "show", "--value", "-p", "CPUQuotaPerSecUSec", unit).stdout, "1s\n")
        eventually(lambda: 'container="main"' in self.api("nodes/n1/proxy/metrics/resource"))

        for memory, cpu, quota in (("128Mi", "2", "2s\n"), ("32Mi", "500m", "500ms\n"), ("32Mi", "0", "infinity\n")):
            resources = {"limits": {"cpu": cpu, "memory": memory}, "requests": {"cpu": "0"}}
            self.api(f"{pods}/app/resize", "-X", "PATCH", "-H", "Content-Type: application/strategic-merge-patch+json",
                     "-d", json.dumps({"spec": {"containers": [{"name": "main", "resources": resources}]}}))
            eventually(lambda: "PodResize" not in self.api(f"{pods}/app") and self.host.run(
                "systemctl", "show", "--value", "-p", "CPUQuotaPerSecUSec", unit).stdout, equals=quota)
        self.assertEqual(self.limits(burstable / unit)[0], str(32 << 20))

        self.api(f"{pods}/app", "-X", "DELETE")
        eventually(lambda: not json.loads(self.api(pods))["items"])
        eventually(lambda: self.host.run("find", systemd_hosts.CGROUPS, "/run/systemd", "-name", f"*{unit}*").stdout,
                   equals="")
        self.check_shutdown(pods)

    def check_shutdown(self, pods):
        """A restart of the agent leaves pods alone, even if a reset was interrupted long ago. A poweroff terminates
        critical pods last."""
        events = self.dir / "events"
        for name, priority in (("critical", "system-node-critical"), ("regular", "")):
            pod = copy.deepcopy(POD)
            pod["metadata"]["name"] = name
            pod["spec"].update(priorityClassName=priority, terminationGracePeriodSeconds=60,
                               volumes=[{"name": "home", "hostPath": {"path": str(self.dir)}}])
            pod["spec"]["containers"][0].update(
                command=["sh", "-c", f"trap 'echo {name} TERM >>/home/events; exit' TERM; echo up; sleep 1000 & wait"],
                lifecycle={"preStop": {"exec": {"command": ["sh", "-c", f"echo {name} preStop >>/home/events"]}}},
                resources={"requests": {"cpu": "1m"}}, volumeMounts=[{"name": "home", "mountPath": "/home"}])
            self.api(pods, "--json", json.dumps(pod))
        for name in ("critical", "regular"):
            eventually(lambda: self.api(f"{pods}/{name}/log"))
        left_by_a_reset = self.dir / "n1/leaving"
        self.host.run("touch", "--date=1 hour ago", left_by_a_reset)
        self.host.run("systemctl", "restart", "agent")
        eventually(lambda: (self.dir / "agent.log").read_text().count("joined through") > 1)
        self.assertFalse(events.exists())
        self.assertFalse(left_by_a_reset.exists())
        self.host.stop_units()
        self.assertEqual(events.read_text(), "regular preStop\nregular TERM\ncritical preStop\ncritical TERM\n")
        status = json.loads(self.api(f"{pods}/regular"))["status"]
        self.assertEqual((status["phase"], status["reason"]), ("Failed", "Terminated"))
        self.assertIn("DisruptionTarget", [c["type"] for c in status["conditions"]])
        self.assertIn("node is shutting down", self.api("nodes/n1"))


if __name__ == "__main__":
    unittest.main()
