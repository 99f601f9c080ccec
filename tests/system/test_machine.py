"""Tests the end of a machine's life on hosts with a real systemd and real containers: `logship reset`, a poweroff
under requests, reserved memory, and the checks of `logship join`."""
import collections
import contextlib
import http.client
import re
import threading
import time
import unittest

import hosts
import systemd_hosts
from cluster import HERE, LOGSHIP, eventually
from machines import join_lines

DEFAULT = "/api/v1/namespaces/default"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
SERVER = "trap exit TERM; echo $NODE >/tmp/node; httpd -f -p 8080 -h /tmp & wait"
STATE = """
ip -br link | cut -d" " -f1; ip -br address; ip neigh show proxy; nft list ruleset
ip route show table all | grep -v "^local fe80:.* dev eth0"  # which the kernel adds a moment after the boot
cut -d' ' -f4,5 /proc/self/mountinfo; ps -eo comm= | grep -vx -e ps -e sh -e grep
find /sys/fs/cgroup/ -type d ! -name system.slice
systemctl list-units --all --plain --no-legend 'logship*' | grep -v inactive
find /etc/logship /etc/systemd/system /var/lib/logship /var/lib/kubelet /var/lib/cni /var/log/pods /var/log/containers \
  /run $HOME -path /run/systemd -prune -o -print
"""


def container(script: str, **fields: object) -> dict:
    return {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent", "command": ["sh", "-c", script],
            "env": [{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}], **fields}


def state_of(host: systemd_hosts.Host) -> collections.Counter:
    return collections.Counter(host.run("sh", "-c", STATE, check=False).stdout.splitlines())


class HostsTest(unittest.TestCase):
    def start(self, count: int) -> list:
        self.network = systemd_hosts.Network(count)
        self.addCleanup(self.network.close)
        for host in self.network.all:
            for verb in ("master", "node"):
                unit = (HERE.parent.parent / f"packaging/logship-{verb}.service.in").read_text()
                (host.dir / f"units/logship-{verb}.service").write_text(
                    unit.replace("@CMAKE_INSTALL_FULL_BINDIR@/logship", LOGSHIP))
            host.run("systemctl", "daemon-reload")
        self.images = f"--node-arg=--images={self.network.images}"
        return self.network.all

    def create(self, at, path, body):
        eventually(lambda: at.call("POST", path, body)[0], equals=201)

    def pods(self, at):
        return {pod["metadata"]["name"]: pod for pod in at.get(f"{DEFAULT}/pods")["items"]}

    def deploy(self, at, replicas, **fields):
        spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
                  "labelSelector": {"matchLabels": {"app": "web"}}}
        self.create(at, DEPLOYMENTS, {"metadata": {"name": "web"}, "spec": {
            "replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": {
                "metadata": {"labels": {"app": "web"}},
                "spec": {"containers": [container(SERVER, **fields)], "topologySpreadConstraints": [spread]}}}})
        self.create(at, f"{DEFAULT}/services", {"metadata": {"name": "web"}, "spec": {
            "selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}})
        self.service = at.get(f"{DEFAULT}/services/web")["spec"]["clusterIP"]
        eventually(lambda: at.get(f"{DEPLOYMENTS}/web")["status"]["readyReplicas"], equals=replicas)

    def fetch(self, host):
        with contextlib.closing(host.connect(http.client.HTTPConnection(self.service, timeout=2))) as connection:
            connection.request("GET", "/node")
            return connection.getresponse().read().decode().strip()


class Reset(HostsTest):
    def reset(self, host, *options, left=()):
        """Resets the host, and compares it with its state before `init` or `join`."""
        print(output := host.run(LOGSHIP, "reset", *options, stdin="yes\n").stdout)

        def differences():
            now = state_of(host)
            return sorted(now - self.before[host]), sorted(self.before[host] - now)
        eventually(differences, 10, equals=(sorted(left), []))
        return output

    def test_a_node_a_master_the_refusal_and_the_last_master(self):
        first, second, third, node = self.start(4)
        node.run("sh", "-ec", "mkdir -p $HOME/shared/disk; mount -t tmpfs none $HOME/shared/disk; "
                 "echo kept >$HOME/shared/disk/file; mount --make-rshared /")
        self.before = {host: state_of(host) for host in self.network.all}
        for_nodes, *for_masters = join_lines(first.run(LOGSHIP, "init", "--masters", 3, self.images).stdout)
        for host, token in zip((second, third, node), (*for_masters, for_nodes)):
            host.run(LOGSHIP, "join", token, self.images)
        self.deploy(first, 4, ports=[{"containerPort": 8080, "hostPort": 8080}])
        self.create(first, f"{DEFAULT}/persistentvolumeclaims", {"metadata": {"name": "data"}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}})
        mounts = [{"name": "data", "mountPath": "/data"}, {"name": "host", "mountPath": "/host", "subPath": "shared"}]
        self.create(first, f"{DEFAULT}/pods", {"metadata": {"name": "db"}, "spec": {
            "nodeSelector": {"kubernetes.io/hostname": node.name},
            "containers": [container("trap exit TERM; echo x >/data/x; sleep 1000 & wait", volumeMounts=mounts)],
            "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}},
                        {"name": "host", "hostPath": {"path": str(node.dir / "home")}}]}})
        eventually(lambda: self.pods(first)["db"]["status"]["phase"], equals="Running")

        # The agent is down, so the pods still have all their mounts. An administrator's disk is among the volumes.
        disk = "/var/lib/logship/node/storage/fast"
        node.run("sh", "-ec", f"systemctl stop logship-node; mkdir {disk}; mount -t tmpfs none {disk}; touch {disk}/x")
        left = [f"/ {disk}", "/var/lib/logship/node", "/var/lib/logship/node/storage", disk, f"{disk}/x"]
        self.assertIn("of the claim default/data", self.reset(node, left=left))
        node.run("sh", "-ec", f"umount {disk}; rm -r /var/lib/logship/node")
        node.run(LOGSHIP, "join", for_nodes, self.images)
        eventually(lambda: self.fetch(node))
        self.assertIn("no longer in the cluster", self.reset(node, "--kubeconfig", first.config / "admin.conf"))

        third.power_off()
        eventually(lambda: not all(m["up"] for m in first.get("/logship/masters")["members"]))
        refused = second.run(LOGSHIP, "reset", "--yes", check=False)
        print(refused.stderr)
        self.assertIn("First start m3", refused.stderr)
        third.boot()
        eventually(lambda: all(m["up"] for m in second.get("/logship/masters")["members"]))
        self.reset(first)
        self.assertEqual([n["metadata"]["name"] for n in second.get("/api/v1/nodes")["items"]], ["h2", "h3"])
        self.reset(third)
        self.assertIn("last copy", self.reset(second))

        self.assertTrue(second.run(LOGSHIP, "init", "--node-arg=--cpu=much", check=False).returncode)
        self.reset(second)
        second.run(LOGSHIP, "init", self.images)


class Shutdown(HostsTest):
    @contextlib.contextmanager
    def requests(self, host):
        stop, results = threading.Event(), collections.Counter()

        def work():
            while not stop.wait(0.01):
                try:
                    results[self.fetch(host)] += 1
                except (OSError, http.client.HTTPException):
                    results["lost"] += 1
        client = threading.Thread(target=work)
        client.start()
        try:
            yield results
        finally:
            stop.set()
            client.join()

    def power_off_under_requests(self, *options):
        first, node = self.start(2)
        manifests = node.dir / "home/manifests"
        manifests.mkdir()
        (manifests / "static.yaml").write_text(
            "apiVersion: v1\nkind: Pod\nmetadata: {name: static}\nspec:\n  containers:\n"
            "  - {name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, '1000']}\n")
        # The shutdown outlasts this timeout, because the static pod ignores SIGTERM.
        (node.dir / "units/logship-node.service.d/short.conf").write_text("[Service]\nTimeoutStopSec=4\n")
        node.run("systemctl", "daemon-reload")
        token, = join_lines(first.run(LOGSHIP, "init", self.images).stdout)
        node.run(LOGSHIP, "join", token, self.images, f"--node-arg=--pod-manifest-path={manifests}", *options)
        self.deploy(first, 4)
        self.assertEqual([p["spec"]["nodeName"] for n, p in self.pods(first).items() if "web" in n].count("h2"), 2)
        eventually(lambda: self.fetch(first), equals="h2")
        with self.requests(first) as results:
            node.run("systemctl", "restart", "logship-node")
            eventually(lambda: (node.data / "node.log").read_text().count("joined through") > 1)
            self.assertEqual({p["status"]["phase"] for p in self.pods(first).values()}, {"Running"})
            began = time.monotonic()
            node.stop_units()
            node.power_off()
            took = time.monotonic() - began
            endpoints = f"{DEFAULT}/endpoints/web"
            eventually(lambda: {a["nodeName"] for a in first.get(endpoints)["subsets"][0]["addresses"]},
                       120, equals={"h1"})
            enough = results["h1"] + 100
            eventually(lambda: results["h1"] > enough)
        print(f"the poweroff took {took:.1f} s; {results['lost']} of {results.total()} requests were lost")
        return first, node, results

    def test_no_request_is_lost_and_the_node_works_after_a_reboot(self):
        first, node, results = self.power_off_under_requests()
        self.assertEqual(results["lost"], 0)
        self.assertIn("all pods have terminated", (node.data / "node.log").read_text())
        eventually(lambda: first.get(f"{DEPLOYMENTS}/web")["status"]["readyReplicas"], equals=4)
        self.assertEqual([p["status"].get("reason") for p in self.pods(first).values()].count("Terminated"), 2)
        node.boot()
        eventually(lambda: [(c["restartCount"], c["ready"]) for c in self.pods(first)["static-h2"]["status"][
            "containerStatuses"]], equals=[(1, True)])
        first.call("PATCH", f"{DEPLOYMENTS}/web", {"spec": {"replicas": 6}})
        eventually(lambda: self.fetch(first), equals="h2")

    def test_requests_are_lost_without_a_grace_period(self):
        *_, results = self.power_off_under_requests("--node-arg=--shutdown-grace-period=0")
        self.assertGreater(results["lost"], 0)


class Sites(HostsTest):
    def test_containers_outlive_a_switch_and_move_after_a_promotion(self):
        east, west = self.start(2)
        east.run(LOGSHIP, "init", self.images)
        token = east.run(LOGSHIP, "token", "create", "--follower").stdout.split("logship follow ")[1].split()[0]
        print(west.run(LOGSHIP, "follow", token, "--site", "west", "--leading-site", "east").stdout)
        west.run(LOGSHIP, "join", join_lines(east.run(LOGSHIP, "token", "create").stdout)[0], self.images)
        eventually(lambda: "2 of 2 nodes are ready" in east.run(LOGSHIP, "status", check=False).stdout)
        self.deploy(east, 2)

        def containers(at):
            return {name: pod["status"]["containerStatuses"] for name, pod in self.pods(at).items()}
        before = containers(east)
        print(west.run(LOGSHIP, "switch").stdout)
        eventually(lambda: {self.fetch(east) for _ in range(10)}, equals={east.name, west.name})
        self.assertEqual(containers(west), before)
        self.assertEqual(west.run("systemctl", "show", "-P", "NRestarts", "logship-master").stdout, "0\n")

        west.power_off()
        east.run(LOGSHIP, "promote", "--yes")
        taint = {"key": "node.kubernetes.io/out-of-service", "value": "nodeshutdown", "effect": "NoExecute"}
        self.assertEqual(east.call("PATCH", f"/api/v1/nodes/{west.name}", {"spec": {"taints": [taint]}})[0], 200)
        eventually(lambda: [(pod["spec"]["nodeName"], pod["status"]["phase"]) for pod in self.pods(east).values()],
                   120, equals=[(east.name, "Running")] * 2)
        eventually(lambda: {self.fetch(east) for _ in range(10)}, equals={east.name})
        west.boot()
        eventually(lambda: re.search(r"west +Ready +standby", west.run(LOGSHIP, "status").stdout))


class Resources(HostsTest):
    def test_pods_are_evicted_before_they_use_reserved_memory(self):
        host, = self.start(1)
        host.run(LOGSHIP, "init", self.images, "--node-arg=--memory=1Gi", "--node-arg=--system-reserved=memory=824Mi")
        self.assertEqual(host.get("/api/v1/nodes/h1")["status"]["allocatable"]["memory"], "100Mi")
        hungry = container("dd if=/dev/zero bs=130M count=1 | sleep 1000")
        self.create(host, f"{DEFAULT}/pods", {"metadata": {"name": "hungry"}, "spec": {"containers": [hungry]}})
        eventually(lambda: self.pods(host)["hungry"]["status"]["reason"], equals="Evicted")
        limit = "kubepods/memory.max" if systemd_hosts.UNIFIED else "memory/kubepods/memory.limit_in_bytes"
        self.assertEqual(int(host.run("cat", systemd_hosts.CGROUPS / limit).stdout), 200 << 20)


class Checks(HostsTest):
    def findings(self, host, *args):
        done = host.run(LOGSHIP, *args, "--check", check=False)
        print(done.stderr + done.stdout)
        return done.stderr

    def test_addresses_ports_and_mtu(self):
        first, other = self.start(2)
        self.assertEqual(self.findings(first, "init"), "")
        first.run("sh", "-ec", "ip link add eth1 type veth peer name end1; ip address add 10.0.2.15/24 dev eth1; "
                  "ip link set eth1 up")
        self.assertIn("also has 10.0.2.15 on eth1", self.findings(first, "init"))
        self.assertIn("VirtualBox", self.findings(first, "init", "--address", "10.0.2.15"))
        self.assertIn("exceeds the MTU of eth0", self.findings(first, "init", "--mtu", 9000))
        for_nodes, for_master, _ = join_lines(first.run(LOGSHIP, "init", "--masters", 3, "--mtu", 1450).stdout)
        self.assertEqual(self.findings(other, "join", for_master), "")
        self.assertIn("the cluster's is 1450", self.findings(other, "join", for_nodes, "--mtu", 1500))

        first.run("nft", "add table ip wall; add chain ip wall in { type filter hook input priority 0; }; "
                  "add rule ip wall in iif eth0 tcp dport { 7000, 7100 } drop")
        self.assertRegex(self.findings(other, "join", for_master), "^error: the master at .*:7000 cannot be reached")
        self.assertEqual(self.findings(other, "join", for_nodes), "")
        first.run("nft", "flush chain ip wall in; add rule ip wall in iif eth0 udp length > 1380 drop")
        self.assertIn("Give --mtu 1400", self.findings(other, "join", for_nodes))
        first.run("nft", "delete table ip wall")

        # This switch port drops large packets silently, so even the TLS handshake hangs.
        self.network.hosts.run(hosts.ROUTER, "ip", "link", "set", first.name, "mtu", 600)
        self.assertIn("ip link set eth0 mtu 576", self.findings(other, "join", for_nodes))
        self.network.hosts.run(hosts.ROUTER, "ip", "link", "set", first.name, "mtu", 1500)
        other.run(LOGSHIP, "join", for_nodes)
        self.assertIn('"mtu":1450', (other.data / "node/containerd/cni/logship.conflist").read_text())
