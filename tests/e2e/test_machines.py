"""A cluster's life on machines with systemd, by the commands of docs/install.md. HOSTS=5 takes more than three."""
import contextlib
import http.client
import itertools
import os
import threading
import time
import unittest

import systemd_hosts
from cluster import until
from machines import join_lines

HOSTS = int(os.environ.get("HOSTS", 3))
DEFAULT = "/api/v1/namespaces/default"
TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount/token"
# Serves the name of its node, and its token.
SERVER = f"mkdir /tmp/www; echo $NODE >/tmp/www/node; ln -s {TOKEN} /tmp/www/token; exec httpd -f -p 8080 -h /tmp/www"
CONTAINER = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent", "command": ["sh", "-c", SERVER],
             "env": [{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}],
             "ports": [{"containerPort": 8080, "hostPort": 8080}]}  # so that each node gets one
DEPLOYMENT = {"metadata": {"name": "web"}, "spec": {
    "replicas": HOSTS, "selector": {"matchLabels": {"app": "web"}},
    "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [CONTAINER]}}}}
SERVICE = {"metadata": {"name": "web"},
           "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}}


@unittest.skipIf(systemd_hosts.missing(), systemd_hosts.missing())
class Life(unittest.TestCase):
    @contextlib.contextmanager
    def step(self, name):
        began = time.monotonic()
        yield
        print(f"{time.monotonic() - began:6.1f} s  {name}", flush=True)

    @contextlib.contextmanager
    def load(self, host):
        """A client writes at this host's master, and asks the Service. No request may fail."""
        stop, failures = threading.Event(), []

        def work():
            while not stop.wait(0.05):
                name = f"load-{next(self.numbers)}"
                try:
                    status, answer = host.call("POST", f"{DEFAULT}/configmaps", {"metadata": {"name": name}})
                    assert status == 201, answer
                    self.written.add(name)
                    self.fetch(host, "node")
                except (AssertionError, OSError, http.client.HTTPException) as e:
                    failures.append(repr(e))
        client = threading.Thread(target=work)
        client.start()
        try:
            yield
        finally:
            stop.set()
            client.join()
        self.assertEqual(failures, [])

    def fetch(self, host, page):
        with contextlib.closing(host.connect(http.client.HTTPConnection(self.service, timeout=20))) as connection:
            connection.request("GET", f"/{page}")
            return connection.getresponse().read().decode().strip()

    def reaches_all(self, host, expected):
        seen = set()
        until(lambda: seen.add(self.fetch(host, "node")) or seen == {h.name for h in expected}, 120)

    def join(self, host, line):
        return host.run("logship", "join", line, f"--node-arg=--images={self.network.images}").stdout

    def join_as_master(self, host, at):
        return self.join(host, *join_lines(at.run("logship", "token", "create", "--master").stdout))

    def voters(self, host):
        return sum(m["votes"] and m["up"] for m in host.get("/logship/masters")["members"])

    def test_life(self):
        self.numbers, self.written = itertools.count(), set()
        with self.step(f"{HOSTS} hosts boot"):
            self.network = systemd_hosts.Network(HOSTS)
            self.addCleanup(self.network.close)
        hosts = first, *others = self.network.all
        with self.step("init"):
            line, = join_lines(first.run("logship", "init", f"--node-arg=--images={self.network.images}").stdout)
            self.assertEqual(first.run("systemctl", "is-enabled", "logship-master", "logship-node").stdout.split(),
                             ["enabled"] * 2)
        with self.step(f"{len(others)} nodes join"):
            for host in others:
                self.join(host, line)
        with self.step("a Deployment answers from all hosts through a Service"):
            self.assertEqual(first.call("POST", "/apis/apps/v1/namespaces/default/deployments", DEPLOYMENT)[0], 201)
            self.service = first.call("POST", f"{DEFAULT}/services", SERVICE)[1]["spec"]["clusterIP"]
            for host in hosts:
                self.reaches_all(host, hosts)
        with self.step(f"from 1 to {HOSTS} masters, under load"), self.load(first):
            for host in others:
                self.join_as_master(host, first)
            self.assertEqual(self.voters(first), HOSTS)
        with self.step("all three keys are changed and the old ones retired, under load"), self.load(first):
            self.change_keys(first, hosts)
        with self.step("backup"):
            first.run("logship", "backup", "--to", self.network.dir / "backup")
        self.lose_and_restore(first, others)

    def change_keys(self, at, hosts):
        old = {self.fetch(at, "token") for _ in range(5 * HOSTS)}
        for kind in ("ca", "account", "seal"):
            at.run("logship", "keys", "rotate", kind)
            at.run("logship", "keys", "retire", kind)
        signers = {token.split(".")[0] for token in old}
        until(lambda: all(self.fetch(at, "token").split(".")[0] not in signers for _ in range(5 * HOSTS)))
        for pod in at.get(f"{DEFAULT}/pods")["items"]:  # masters and nodes still trust each other
            until(lambda: at.run("kubectl", "exec", pod["metadata"]["name"], "--", "true"))

    def lose_and_restore(self, first, others):
        lost = others[:HOSTS // 2 + 1]
        with self.step(f"{len(lost) - 1} of the masters lose power, and come back"):
            for host in lost[1:]:
                host.power_off()
            until(lambda: first.call("POST", f"{DEFAULT}/configmaps", {"metadata": {"generateName": "x"}})[0] == 201)
            for host in lost[1:]:
                host.boot()
            until(lambda: first.run("logship", "status"))
        with self.step(f"{len(lost)} masters are lost with their disks; restore"):
            for host in lost:
                host.lose_disk()
            restored = first.run("logship", "init", "--restore", self.network.dir / "backup", "--masters", HOSTS)
        with self.step("the other masters join again, and all hosts serve"):
            for host in lost:
                first.call("DELETE", f"/api/v1/nodes/{host.name}")
                host.boot()
            for host, line in zip(others, join_lines(restored.stdout)[1:]):
                self.join(host, line)
            self.assertEqual(self.voters(first), HOSTS)
            self.reaches_all(first, self.network.all)
            until(lambda: others[-1].run("logship", "status"))
        kept = {c["metadata"]["name"] for c in others[-1].get(f"{DEFAULT}/configmaps")["items"]}
        self.assertTrue(self.written and self.written <= kept)
        print(f"{len(self.written)} writes and requests to the Service under load, none failed or was lost")
