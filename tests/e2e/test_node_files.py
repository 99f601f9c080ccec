"""The logs and volumes of running pods through an upgrade from release 0.2.0, a rollback, a reboot and a reset.

On the first machine, all of /var is one file system, so files can move. On the second, /var/log, /var/lib/kubelet and
the node's directory are on three. tests/kubelet compares the layout itself with that of a real kubelet."""
import json
import pathlib
import unittest

import packages
import systemd_hosts
from cluster import LOGSHIP, eventually
from machines import join_lines

DEFAULT = "/api/v1/namespaces/default"
NODE_DIR, KUBELET_PODS = "/var/lib/logship/node", "/var/lib/kubelet/pods"
OTHER_UID = "01234567-89ab-cdef-0123-456789abcdef"
OTHERS_FILES = [f"/var/log/pods/shop_web_{OTHER_UID}/main/0.log", "/var/log/containers/web_shop_main-1.log",
                f"{KUBELET_PODS}/{OTHER_UID}/volumes/kubernetes.io~empty-dir/scratch/file"]
# Each run adds a line to the files in its volumes. It then counts until the file "exit" appears.
COUNT = ("for v in scratch memory data; do echo run >>/$v/runs; done; n=0; "
         "until rm /scratch/exit 2>/dev/null; do n=$((n + 1)); echo $n; sleep 0.02; "
         "while [ -e /scratch/pause ]; do echo $n >/scratch/last; sleep 0.02; done; done")
SLEEP = "exec sleep 100000"


def pod(name, host, script, volumes, **mount):
    main = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent", "command": ["sh", "-c", script],
            "volumeMounts": [{"name": volume, "mountPath": f"/{volume}", **mount} for volume in volumes]}
    return {"metadata": {"name": f"{name}-{host.name}"},
            "spec": {"nodeName": host.name, "terminationGracePeriodSeconds": 0, "containers": [main],
                     "volumes": [{"name": volume, **source} for volume, source in volumes.items()]}}


def shell(host, script):
    return host.run("sh", "-ec", script).stdout


@unittest.skipIf(systemd_hosts.missing(), systemd_hosts.missing())
class NodeFiles(unittest.TestCase):
    def setUp(self):
        self.network = systemd_hosts.Network(2)
        self.addCleanup(self.network.close)
        self.hosts = self.joined, self.split = self.network.all
        self.pods = {}

    def mount_disks(self, host):
        for path in ("/var",) if host is self.joined else ("/var/lib/kubelet",):
            host.run("mkdir", "-p", path, host.dir / f"disk{path}")
            host.run("mount", "--bind", host.dir / f"disk{path}", path)
        if host is self.split:
            host.run("mount", "-t", "tmpfs", "none", "/var/log")
        shell(host, "mkdir -p /var/lib/logship /var/log; mount --make-rshared /")

    def install(self, program):
        for host in self.hosts:
            host.run("ln", "-sf", pathlib.Path(program).resolve(), "/usr/bin/logship")
            for unit in "logship-master.service", "logship-node.service":
                (host.dir / "units" / unit).write_text(packages.packaging_file(program, f"{unit}.in"))
            host.run("systemctl", "daemon-reload")

    def set_up_cluster(self):
        self.install(packages.older_program())
        for host in self.hosts:
            self.mount_disks(host)
        images = f"--node-arg=--images={self.network.images}"
        line, = join_lines(self.joined.run("logship", "init", images).stdout)
        self.split.run("logship", "join", line, images)
        eventually(lambda: self.joined.get(f"{DEFAULT}/serviceaccounts/default"))

    def restart_nodes(self):
        for host in self.hosts:
            host.run("systemctl", "restart", "logship-node")

    def upgrade_nodes(self):
        """The new agent restarts containerd, which loses the lines that it has read but not yet written. So the pod is
        silent until then, and writes again while the agent moves its log."""
        for host in self.hosts:
            scratch = f"{NODE_DIR}/pods/{self.uid('app', host)}/volumes/scratch"
            shell(host, f"rm -f {scratch}/last; touch {scratch}/pause")
            eventually(lambda: self.kubectl("logs", "--tail=1", f"app-{host.name}").split()[0]
                       == shell(host, f"cat {scratch}/last").strip())
            shell(host, "old=$(pidof -s containerd); systemctl restart --no-block logship-node; "
                        f"timeout 60 tail --pid=$old -s 0.02 -f /dev/null; rm {scratch}/pause")

    def create(self, resource, body):
        status, answer = self.joined.call("POST", f"{DEFAULT}/{resource}", body)
        self.assertEqual(status, 201, answer)
        if resource == "pods":
            self.pods[answer["metadata"]["name"]] = answer["metadata"]["uid"]

    def delete(self, name, host):
        path = f"{DEFAULT}/pods/{name}-{host.name}"
        self.assertEqual(self.joined.call("DELETE", path)[0], 200)
        eventually(lambda: self.joined.call("GET", path)[0], equals=404)

    def container(self, name, host):
        status, = self.joined.get(f"{DEFAULT}/pods/{name}-{host.name}")["status"]["containerStatuses"]
        assert "running" in status["state"], status
        return status["containerID"].partition("://")[2], status["restartCount"]

    def kubectl(self, *arguments):
        return self.joined.run("kubectl", "--kubeconfig=/etc/logship/admin.conf", *arguments).stdout

    def inside(self, name, host, script):
        return eventually(lambda: [self.kubectl("exec", f"{name}-{host.name}", "--", "sh", "-ec", script)])[0]

    def uid(self, name, host):
        return self.pods[f"{name}-{host.name}"]

    def traces(self, name, host):
        """Returns the files and mounts that a pod has left on its node."""
        uid = self.uid(name, host)
        return shell(host, f"find /var/log /var/lib/kubelet {NODE_DIR} -path {NODE_DIR}/containerd -prune -o "
                           f"'(' -name '*{uid}' -o -lname '*{uid}*' ')' -print; grep {uid} /proc/mounts || true")

    def start_pods(self):
        self.create("configmaps", {"metadata": {"name": "settings"}, "data": {"color": "blue\n"}})
        for host in self.hosts:
            self.create("persistentvolumeclaims", {"metadata": {"name": host.name}, "spec": {
                "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}})
            self.create("pods", pod("app", host, COUNT, {
                "scratch": {"emptyDir": {}}, "memory": {"emptyDir": {"medium": "Memory"}},
                "config": {"configMap": {"name": "settings", "optional": True}},
                "data": {"persistentVolumeClaim": {"claimName": host.name}}}))
            self.create("pods", pod("shipper", host, SLEEP, {"logs": {"hostPath": {"path": "/var/log"}}},
                                    mountPath="/var/log"))
            self.create("pods", pod("backup", host, SLEEP, {"pods": {"hostPath": {"path": KUBELET_PODS}}},
                                    mountPropagation="HostToContainer"))
            self.create("pods", pod("doomed", host, SLEEP, {"scratch": {"emptyDir": {}}}))
            shell(host, "".join(f"mkdir -p $(dirname {file}); touch {file}; " for file in OTHERS_FILES))

    def expect_complete_log(self, host):
        """`kubectl logs` has every line of the current run once, up to one that is written after this call."""
        def numbers():
            return [int(line) for line in self.kubectl("logs", f"app-{host.name}").split()]

        def complete():
            now = numbers()
            self.assertEqual([(a, b) for a, b in zip([0, *now], now) if b != a + 1], [])
            return len(now) > before
        before = eventually(lambda: numbers()[-1])
        eventually(complete)

    def expect_published(self, host, runs, runs_in_memory):
        uid, (container, restarts) = self.uid("app", host), self.container("app", host)
        volume = self.joined.get(f"{DEFAULT}/persistentvolumeclaims/{host.name}")["spec"]["volumeName"]
        files = ["empty-dir/scratch/runs", f"local-volume/{volume}/runs", "empty-dir/memory/runs"]
        script = "".join(f"wc -l <kubernetes.io~{file}; " for file in files) + "cat *~configmap/config/color"
        eventually(lambda: self.inside("backup", host, f"cd /pods/{uid}/volumes; {script}").split(),
                   equals=[str(runs), str(runs), str(runs_in_memory), "blue"])
        log = f"default_app-{host.name}_{uid}/main/{restarts}.log"
        link = f"/var/log/containers/app-{host.name}_default_main-{container}.log"
        self.assertEqual(self.inside("shipper", host, f"grep -q stdout {link}; readlink {link}"),
                         f"/var/log/pods/{log}\n")
        shell(host, f"test {NODE_DIR}/logs/{log} -ef /var/log/pods/{log}; test -S /run/logship/containerd.sock")
        self.expect_complete_log(host)

    def restart_containers(self, runs):
        for host in self.hosts:
            shell(host, f"touch {NODE_DIR}/pods/{self.uid('app', host)}/volumes/scratch/exit")
        for host in self.hosts:
            eventually(lambda: self.container("app", host)[1], equals=runs - 1)
            eventually(lambda: self.inside("app", host, "wc -l </scratch/runs"), equals=f"{runs}\n")

    def upgrade(self):
        def containers():
            names = "app", "shipper", "backup", "doomed"
            return [self.container(name, host) for host in self.hosts for name in names]
        before = eventually(containers, 120)
        for host in self.hosts:
            self.expect_complete_log(host)
        self.install(LOGSHIP)
        self.joined.run("systemctl", "restart", "logship-master")
        self.upgrade_nodes()
        eventually(lambda: self.joined.get(DEFAULT))
        for host in self.hosts:
            self.expect_published(host, 1, 1)
        self.assertEqual(containers(), before)
        scratch = f"{KUBELET_PODS}/{self.uid('app', self.joined)}/volumes/kubernetes.io~empty-dir/scratch"
        self.assertNotIn(scratch, shell(self.joined, "cat /proc/mounts"))

    def roll_back_and_forward(self):
        self.install(packages.older_program())
        self.restart_nodes()
        self.restart_containers(3)
        for host in self.hosts:
            self.expect_complete_log(host)
            self.delete("doomed", host)
            eventually(lambda: shell(host, f"test ! -e {NODE_DIR}/state/{self.uid('doomed', host)}") == "")
        self.install(LOGSHIP)
        self.upgrade_nodes()
        for host in self.hosts:
            self.expect_published(host, 3, 3)
            # These pods write more than their limits, which are enforced wherever the bytes are.
            full = pod("full", host, f"head -c 2000000 /dev/zero >/scratch/file; {SLEEP}",
                       {"scratch": {"emptyDir": {"sizeLimit": "1Mi"}}})
            loud = pod("loud", host, f"head -c 2000000 /dev/zero | tr '\\0' x; {SLEEP}", {})
            loud["spec"]["containers"][0]["resources"] = {"limits": {"ephemeral-storage": "1Mi"}}
            self.create("pods", full)
            self.create("pods", loud)
        for host in self.hosts:
            eventually(lambda: self.traces("doomed", host), 120, equals="")
            for name in ("full", "loud"):
                eventually(lambda: self.joined.get(f"{DEFAULT}/pods/{name}-{host.name}")["status"].get("reason"),
                           equals="Evicted")
                self.delete(name, host)
                eventually(lambda: self.traces(name, host), equals="")
            host.run("ls", *OTHERS_FILES)

    def reboot(self):
        for host in self.hosts:
            host.run("systemctl", "disable", "logship-master", "logship-node")
            shell(host, "sync -f /var/lib/logship")
            host.power_off()
            host.boot()
            self.mount_disks(host)
            host.run("systemctl", "start", "logship-master", "logship-node")
        for host in self.hosts:
            eventually(lambda: self.container("app", host)[1], 120, equals=3)
            self.expect_published(host, 4, 1)

    def make_way_for_a_kubelet(self, host):
        socket, scratch = "/var/lib/kubelet/device-plugins/kubelet.sock", f"{self.uid('app', host)}/volumes"
        shell(host, f"rm {socket}; touch {socket}; systemctl restart logship-node")
        eventually(lambda: shell(host, f"ls {KUBELET_PODS}").split(), equals=[OTHER_UID])
        self.assertEqual(shell(host, f"find {NODE_DIR}/pods/{scratch} -name runs -exec cat {{}} +"), "run\n" * 4)
        self.create("pods", pod("later", host, SLEEP, {"scratch": {"emptyDir": {}}}))
        eventually(lambda: self.container("later", host))
        self.assertNotRegex(self.traces("later", host), "/var/log/|/var/lib/kubelet/")
        shell(host, f"rm -r $(dirname {socket}); systemctl restart logship-node")
        self.expect_published(host, 4, 1)

    def change_directories(self, host):
        def restart_with(options):
            shell(host, f"sed 's|--dir |{options} --dir |' /etc/node >/etc/logship/node")
            host.run("systemctl", "restart", "logship-node")
        host.run("cp", "/etc/logship/node", "/etc/node")
        restart_with("--kubelet-dir /var/lib/other --pod-logs-dir /var/lib/logs")
        runs = f"/var/lib/other/pods/{self.uid('app', host)}/volumes/kubernetes.io~empty-dir/scratch/runs"
        eventually(lambda: shell(host, f"cat {runs}"), equals="run\n" * 4)
        self.create("pods", pod("elsewhere", host, SLEEP, {}))
        eventually(lambda: shell(host, "readlink /var/log/containers/elsewhere-*").startswith("/var/lib/logs/"))
        restart_with("--kubelet-dir /var/lib/kubelet")
        self.expect_published(host, 4, 1)
        self.delete("elsewhere", host)
        eventually(lambda: shell(host, "ls /var/lib/logs /var/lib/other/pods | grep -e - || true"), equals="")

    def clean_var_log(self, host):
        shell(host, f"rm -r /var/log/pods/default_app-{host.name}_*")
        eventually(lambda: shell(host, f"grep -q stdout /var/log/containers/app-{host.name}_*-"
                                       f"{self.container('app', host)[0]}.log") == "")
        self.assertTrue(self.kubectl("logs", f"app-{host.name}").split())

    def test_life(self):
        self.set_up_cluster()
        self.start_pods()
        self.upgrade()
        self.restart_containers(2)
        for host in self.hosts:
            self.expect_published(host, 2, 2)
        self.roll_back_and_forward()
        self.reboot()
        self.make_way_for_a_kubelet(self.joined)
        self.change_directories(self.joined)
        self.clean_var_log(self.joined)
        events = self.joined.get(f"{DEFAULT}/events")["items"]
        self.assertNotIn("FailedPublishFiles", json.dumps(events))
        # The reboot has emptied /var/log on the second machine.
        for host, kept in (self.split, OTHERS_FILES[2:]), (self.joined, OTHERS_FILES):
            host.run("logship", "reset", "--yes")
            left = shell(host, "find /var/log /var/lib/kubelet /var/lib/logship/node* ! -type d ! -name node.log "
                               "2>/dev/null || true; grep /var/lib/kubelet/ /proc/mounts || true; "
                               "ls -A /run | grep logship || true")
            self.assertCountEqual(left.split(), kept)


if __name__ == "__main__":
    unittest.main()
