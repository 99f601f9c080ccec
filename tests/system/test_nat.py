"""Tests a node behind NAT that reaches nothing but a real HAProxy in front of three masters, and prints how long each
step takes. All hosts are namespaces."""
import contextlib
import json
import os
import re
import socket
import subprocess
import time
import unittest

import systemd_hosts
from cluster import LOGSHIP, eventually, kubectl_current
from extension_server import DEMO, GROUP, api_service, make_certificate
from hosts import ROUTER, inside
from machines import join_lines
from system import die_with_parent
from test_extension_pods import SYSTEM, deployment
from webhook_server import configuration

PRIVATE, GATEWAY = "198.51.100.77", "198.51.100.254"
NAT = """table inet nat {{
  chain out {{ type nat hook postrouting priority srcnat; ip saddr {private} masquerade random; }}
  chain own {{ type filter hook input priority 0; meta l4proto tcp drop; }}
  chain through {{
    type filter hook forward priority 0; policy drop
    ct state established accept
    ip saddr {private} ip daddr {balancer} tcp dport 6443 tcp flags syn accept
  }}
}}
"""
HAPROXY = """defaults
  mode tcp
  timeout connect 1s
  timeout client 4h
  timeout server 4h
  option redispatch 1
listen api
  bind {balancer}:6443
  balance roundrobin
  default-server check inter 1s fall 2 on-marked-down shutdown-sessions
{servers}
"""
SCRIPT = "hostname >/tmp/index.html; httpd -p 8080 -h /tmp; while :; do echo tick; sleep 0.2; done"


class BehindNat(unittest.TestCase):
    def setUp(self):
        self.network = systemd_hosts.Network(5)
        self.addCleanup(self.network.close)
        *self.masters, self.balancer, self.edge = self.network.all
        self.hosts, self.kubeconfig = self.network.hosts, self.masters[0].config / "admin.conf"
        self.hosts.run(ROUTER, "ip", "link", "set", self.edge.name, "master", "far-lan")
        self.edge.run("sh", "-ec", f"ip address flush dev eth0; ip address add {PRIVATE}/24 dev eth0; "
                                   f"ip route add default via {GATEWAY}")
        # The router's namespace also holds the switches, whose packets must not pass through its firewall.
        self.hosts.run(ROUTER, "sysctl", "-qew", "net.bridge.bridge-nf-call-iptables=0")
        self.hosts.run(ROUTER, "nft", "-f", "-", stdin=NAT.format(private=PRIVATE, balancer=self.balancer.address))
        servers = "\n".join(f"  server {m.name} {m.address}:6443" for m in self.masters)
        (self.network.dir / "haproxy.cfg").write_text(HAPROXY.format(balancer=self.balancer.address, servers=servers))
        self.blob = self.network.dir / "blob"
        self.blob.write_bytes(os.urandom(4 << 20))

    @contextlib.contextmanager
    def step(self, name):
        began = time.monotonic()
        with self.subTest(name):
            yield
        print(f"{time.monotonic() - began:6.2f} s  {name}", flush=True)

    def spawn(self, *args):
        process = subprocess.Popen(self.hosts.command(self.balancer.name, args), stdin=subprocess.DEVNULL, text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, preexec_fn=die_with_parent)
        self.addCleanup(lambda: (process.kill(), process.stdout.close(), process.wait()))
        return process

    def kubectl_at(self, master):
        return [kubectl_current(), "--kubeconfig", self.kubeconfig, "--cache-dir", self.network.dir / "cache",
                "--server", f"https://{master.address}:6443"]

    def kubectl(self, master, *args, check=True, stdin=None):
        done = subprocess.run(self.hosts.command(self.balancer.name, [*self.kubectl_at(master), *args]), input=stdin,
                              capture_output=True, text=True, timeout=120)
        assert not (check and done.returncode), f"kubectl {args}: {done.stdout}{done.stderr}"
        return done.stdout if check else done.stderr

    def create(self, thing, namespace="default"):
        self.kubectl(self.masters[0], "create", "-n", namespace, "-f", "-", stdin=json.dumps(thing))

    def join_node(self, host, address, *options):
        token = join_lines(self.masters[0].run(LOGSHIP, "token", "create").stdout)[0].split("@")[0]
        host.run(LOGSHIP, "join", f"{token}@{address}:6443", f"--node-arg=--images={self.network.images}", *options)

    def start_cluster(self):
        first, options = self.masters[0], ["--no-node", "--tls-san", self.balancer.address]
        _, *tokens = join_lines(first.run(LOGSHIP, "init", "--masters", 3, *options).stdout)
        for master, token in zip(self.masters[1:], tokens):
            master.run(LOGSHIP, "join", token, *options)
        self.spawn("haproxy", "-db", "-f", self.network.dir / "haproxy.cfg")
        eventually(lambda: self.kubectl(self.balancer, "get", "--raw", "/readyz"))

    def start_pods(self):
        master, authority = self.masters[0], {}
        self.kubectl(master, "run", "web", "--image=busybox", "--image-pull-policy=IfNotPresent", "--port=8080",
                     "--expose", "--command", "--", "sh", "-c", SCRIPT)
        for name in "hook", "api":
            files, authority[name] = make_certificate(self.network.dir, f"{name}.{SYSTEM}.svc")
            self.kubectl(master, "create", "configmap", "-n", SYSTEM, name, *(f"--from-file={file}" for file in files))
            self.create(deployment(name, "first"), SYSTEM)
            self.kubectl(master, "expose", "deployment", "-n", SYSTEM, name, "--port=443", "--target-port=8443")
        self.create(api_service(GROUP, "v1", SYSTEM, "api", 443, authority["api"]))
        self.create(configuration("Mutating", "hook", {
            "name": "hook.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 3,
            "clientConfig": {"service": {"namespace": SYSTEM, "name": "hook", "path": "/admit"},
                             "caBundle": authority["hook"]},
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"]}]}))
        eventually(lambda: self.exec_works(master))
        self.await_extensions(master)

    def exec_works(self, master):
        return self.kubectl(master, "exec", "web", "--", "hostname") == "web\n"

    def await_extensions(self, master):
        def both():
            secret = {"metadata": {"generateName": "s"}}
            status, made = master.call("POST", "/api/v1/namespaces/default/secrets", secret)
            assert status == 201, made
            return made["metadata"]["labels"]["release"], master.get(f"{DEMO}/whoami")["release"]
        eventually(both, equals=("first", "first"))

    def check_everything(self, master):
        follower = self.spawn(*self.kubectl_at(master), "logs", "-f", "--tail=0", "web")
        self.assertEqual([follower.stdout.readline() for _ in range(2)], ["tick\n"] * 2)
        follower.kill()
        self.assertTrue(self.exec_works(master))
        attached = self.spawn(*self.kubectl_at(master), "attach", "-q", "web")
        self.assertEqual(attached.stdout.readline(), "tick\n")
        attached.kill()
        copy = self.network.dir / f"copy-{time.monotonic_ns()}"
        self.kubectl(master, "cp", self.blob, "web:/tmp/blob")
        self.kubectl(master, "cp", "web:/tmp/blob", copy)
        self.assertTrue(copy.read_bytes() == self.blob.read_bytes())
        forwarder = self.spawn(*self.kubectl_at(master), "port-forward", "web", ":8080")
        with inside(self.hosts.namespace(self.balancer.name)):
            client = socket.create_connection(("127.0.0.1", int(re.search(r":(\d+)", forwarder.stdout.readline())[1])))
        with client, client.makefile("rb") as response:
            client.sendall(b"GET / HTTP/1.0\r\n\r\n")
            self.assertTrue(response.read().endswith(b"web\n"))
        forwarder.kill()
        for path in "pods/web:8080", "services/web:8080":
            self.assertEqual(self.kubectl(master, "get", "--raw", f"/api/v1/namespaces/default/{path}/proxy/"), "web\n")
        began = time.monotonic()
        self.assertIn("pods", master.get(f"/api/v1/nodes/{self.edge.name}/proxy/stats/summary"))
        print(f"{time.monotonic() - began:6.2f} s    one request to the node", flush=True)
        self.await_extensions(master)

    def leader(self):
        return next(m for m in self.masters if m.get("/logship/status")["role"] == "leader")

    def check_stalled_streams(self):
        """Nobody reads these streams, so each fills every buffer on its way."""
        def resident():
            pids = [(h, (h.data / f"{verb}.pid").read_text().strip())
                    for h, verb in ((self.leader(), "master"), (self.edge, "node"))]
            return [int(h.run("awk", "/VmRSS/ {print $2}", f"/proc/{pid}/status").stdout) >> 10 for h, pid in pids]

        def sent():
            return int(self.edge.run("awk", "/^ *eth0:/ {print $10}", "/proc/net/dev").stdout) >> 20
        before, losses = resident(), self.link_losses()
        floods = [self.spawn(*self.kubectl_at(m), "exec", "web", "--", "cat", "/dev/zero") for m in self.masters]
        for flood in floods:
            flood.stdout.read(1)
        totals = [None]
        eventually(lambda: totals.append(sent()) or totals[-1] == totals[-2], every=2)
        self.assertTrue(self.exec_works(self.masters[0]))
        self.assertEqual(self.link_losses(), losses)
        print(f"          MiB resident in the leader and the agent: {before}, then {resident()}", flush=True)
        for flood in floods:
            flood.kill()
        eventually(lambda: self.assertNotRegex(self.edge.run("ss", "-Htn").stdout, r"(?m)^\S+ +\d+ +\d{5}") is None, 15)

    def link_losses(self):
        return (self.edge.data / "node.log").read_text().count(" lost: ")

    def check_slow_uplink(self):
        """The command ends long before its output has left the node."""
        self.edge.run(*"tc qdisc add dev eth0 root tbf rate 2mbit burst 32k latency 50ms".split())
        losses = self.link_losses()
        command = [*self.kubectl_at(self.masters[0]), "exec", "web", "--", "cat", "/tmp/blob"]
        done = subprocess.run(self.hosts.command(self.balancer.name, command), capture_output=True)
        self.edge.run("tc", "qdisc", "delete", "dev", "eth0", "root")
        self.assertEqual((done.stderr, len(done.stdout)), (b"", self.blob.stat().st_size))
        self.assertTrue(done.stdout == self.blob.read_bytes())
        self.assertEqual(self.link_losses(), losses)

    def check_namesake(self):
        """In the masters' network, the private address belongs to another node, which must not get the requests."""
        self.balancer.run("ip", "address", "add", f"{PRIVATE}/32", "dev", "eth0")
        for master in self.masters:
            master.run("ip", "route", "add", PRIVATE, "via", self.balancer.address)
        self.join_node(self.balancer, self.masters[0].address, "--address", PRIVATE)
        for host in self.edge, self.balancer:
            summary = self.masters[0].get(f"/api/v1/nodes/{host.name}/proxy/stats/summary")
            self.assertEqual(summary["node"]["nodeName"], host.name)

    def test_a_node_needs_only_the_load_balancer(self):
        self.start_cluster()
        with self.step("logship join"):
            self.join_node(self.edge, self.balancer.address)
        self.assertIn(f"relayed by the API at {self.balancer.address}:6443", (self.edge.data / "node.log").read_text())
        with inside(self.hosts.namespace(self.masters[0].name)), self.assertRaises(TimeoutError):
            socket.create_connection((PRIVATE, 10250), 1)
        self.start_pods()
        for master in self.masters:
            with self.step(f"logs -f, exec, attach, cp, port-forward, proxies and extensions through {master.name}"):
                self.check_everything(master)
        with self.step("a pod reaches the Service 'kubernetes'"):
            reply = self.kubectl(self.masters[0], "exec", "web", "--", "sh", "-c",
                                 "nc -w 3 kubernetes.default 443 -e true && echo open")
            self.assertEqual(reply, "open\n")
        self.assertNotIn(self.edge.name, self.masters[0].run(LOGSHIP, "status", check=False).stdout)
        with self.step("three stalled streams"):
            self.check_stalled_streams()
        with self.step("4 MiB over an uplink of 2 Mbit/s"):
            self.check_slow_uplink()
        with self.step("exec, started right after the NAT has dropped its mappings"):
            self.hosts.run(ROUTER, "conntrack", "-F")
            self.assertTrue(self.exec_works(self.masters[0]))
        with self.step("the webhook and the aggregated API respond again"):
            self.await_extensions(self.masters[0])
        leader = self.leader()
        self.masters.remove(leader)
        with self.step("exec works again after the leader has lost power"):
            self.hosts.run(ROUTER, "ip", "link", "set", leader.name, "down")
            leader.power_off()
            eventually(lambda: self.exec_works(self.masters[0]))
        for master in self.masters:
            with self.step(f"everything again through {master.name}"):
                self.check_everything(master)
        with self.step("another node with the same private address"):
            self.check_namesake()
        self.masters[0].run("ip", "route", "delete", PRIVATE)
        self.edge.run("kill", (self.edge.data / "node.pid").read_text().strip())
        eventually(lambda: self.kubectl(self.masters[0], "logs", "web", check=False))
        with self.step("the error when the agent has stopped"):
            message = self.kubectl(self.masters[0], "logs", "web", check=False)
        print(message)
        self.assertIn("start the agent", message)
