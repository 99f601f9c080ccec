"""A cluster on systemd hosts, each with CNI directories of its own, and checks that hold with any pod network."""
import json
import subprocess
import unittest
from typing import Any

import systemd_hosts
from cluster import HERE, LOGSHIP, eventually
from machines import join_lines
from systemd_hosts import Host

Document = dict[str, Any]
DEFAULT = "/api/v1/namespaces/default"
NETWORKING = "/apis/networking.k8s.io/v1/namespaces/default"
# The page /cgi-bin/peer shows the client's address, and /cgi-bin/get?URL makes the pod fetch that URL.
SERVER = r"""mkdir -p /tmp/www/cgi-bin; cd /tmp/www; hostname >name
printf '#!/bin/sh\necho; echo $REMOTE_ADDR | tr -d "[]:f"' >cgi-bin/peer
printf '#!/bin/sh\necho; timeout 1 wget -qO- http://$QUERY_STRING || echo failed' >cgi-bin/get
chmod +x cgi-bin/*; exec httpd -f -p 8080"""


def policy(server: str, client: str) -> Document:
    return {"metadata": {"name": server}, "spec": {
        "podSelector": {"matchLabels": {"app": server}},
        "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": client}}}]}]}}


@unittest.skipIf(systemd_hosts.missing(), systemd_hosts.missing())
class PluginTest(unittest.TestCase):
    def boot(self, count: int) -> None:
        self.network = systemd_hosts.Network(count)
        self.addCleanup(self.network.close)
        self.hosts: list[Host] = self.network.all
        self.master = self.hosts[0]
        self.homes: dict[str, Host] = {}
        for host in self.hosts:
            # The machine that runs the tests may have a network plugin, and systemd shares mounts on a real one.
            host.run("sh", "-ec", "rm -rf /etc/cni /opt/cni; mount --make-rshared /")
            for verb in "master", "node":
                unit = (HERE.parent.parent / f"packaging/logship-{verb}.service.in").read_text()
                (host.dir / f"units/logship-{verb}.service").write_text(
                    unit.replace("@CMAKE_INSTALL_FULL_BINDIR@/logship", "/usr/bin/logship"))
            host.run("install", LOGSHIP, "/usr/bin/logship")
            host.run("systemctl", "daemon-reload")

    def init(self, settings: Document) -> None:
        file = self.network.dir / "settings.yaml"
        file.write_text(json.dumps(settings))
        self.images = f"--node-arg=--images={self.network.images}"
        self.token = join_lines(self.master.run("logship", "init", "--settings", file, self.images).stdout)[0]
        for host in self.hosts[1:]:
            host.run("logship", "join", self.token, self.images)
        eventually(lambda: self.master.get(f"{DEFAULT}/serviceaccounts/default"))

    def admin(self, *args: str, **options: Any) -> subprocess.CompletedProcess[str]:
        return self.master.run("logship", *args, "--kubeconfig", "/etc/logship/admin.conf", **options)

    def apply(self, settings: Document, check: bool = True) -> str:
        return self.admin("settings", "apply", "-f", "-", stdin=json.dumps(settings), check=check).stderr

    def concerns(self) -> list[str]:
        found = json.loads(self.admin("status", "-o", "json", check=False).stdout)["concerns"]
        return [text for text in found if "of the disk with its data is free" not in text]

    def condition(self, host: Host, kind: str) -> Document:
        conditions = self.master.get(f"/api/v1/nodes/{host.name}")["status"]["conditions"]
        return next((c for c in conditions if c["type"] == kind), {})

    def create(self, path: str, body: Document) -> Document:
        status, answer = self.master.call("POST", path, body)
        self.assertEqual(status, 201, answer)
        return answer

    def run_pod(self, name: str, host: Host, container: Document | None = None, annotations: Document | None = None,
                **spec: Any) -> None:
        main = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent", "command": ["sh", "-c", SERVER]}
        self.homes[name] = host
        self.create(f"{DEFAULT}/pods", {
            "metadata": {"name": name, "labels": {"app": name}, "annotations": annotations or {}},
            "spec": {"nodeName": host.name, "terminationGracePeriodSeconds": 1,
                     "containers": [main | (container or {})], **spec}})

    def delete_pods(self) -> None:
        self.master.call("DELETE", f"{DEFAULT}/pods")
        eventually(lambda: self.master.get(f"{DEFAULT}/pods")["items"], equals=[])

    def address(self, pod: str) -> str:
        return eventually(lambda: self.master.get(f"{DEFAULT}/pods/{pod}")["status"]["podIP"], 120)

    def fetch(self, client: Host | str, url: str) -> str:
        """Returns the page as a host or a pod gets it, or "failed"."""
        if isinstance(client, str):
            return self.fetch(self.homes[client], f"{self.address(client)}:8080/cgi-bin/get?{url}")
        return client.run("timeout", "5", "busybox", "wget", "-qO-", f"http://{url}").stdout.strip()

    def expect(self, client: Host | str, url: str, page: str) -> None:
        eventually(lambda: self.fetch(client, url), every=0.2, equals=page)

    def run_web_and_clients(self) -> None:
        """The pods `web` and `stranger` share the first host, and `friend` runs on the last one."""
        self.run_pod("web", self.master, {"ports": [{"containerPort": 8080, "hostPort": 8081}]})
        self.run_pod("stranger", self.master)
        self.run_pod("friend", self.hosts[-1])
        self.service = self.create(f"{DEFAULT}/services", {"metadata": {"name": "web"}, "spec": {
            "type": "NodePort", "selector": {"app": "web"},
            "ports": [{"port": 80, "targetPort": 8080, "nodePort": 30080}]}})["spec"]["clusterIP"]

    def check_services_and_policies(self) -> None:
        last = self.hosts[-1]
        for client in "friend", "stranger":
            self.expect(client, "web/cgi-bin/peer", self.address(client))
        self.expect("web", f"{self.service}/name", "web")
        for url in self.service, f"{last.address}:30080", f"{self.master.address}:8081":
            self.expect(last, f"{url}/name", "web")
        self.expect("stranger", f"{last.address}:30080/name", "web")
        self.create(f"{NETWORKING}/networkpolicies", policy("web", "friend"))
        self.expect("stranger", f"{self.address('web')}:8080/name", "failed")
        self.expect("friend", "web/name", "web")
        eventually(self.concerns, every=0.2, equals=[])

    def explain(self, client: str) -> str:
        return self.master.run("logship", "node", "explain", "--dir", "/var/lib/logship/node", "--from",
                               f"default/{client}", "web:80", check=False).stdout
