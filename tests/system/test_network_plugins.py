"""Runs Flannel and Multus from their own manifests on two hosts. Only the names of the images are changed.

$NETWORK_PLUGINS has the manifests, and the OCI layout images/. needs.tsv lists the tags."""
import json
import os
import pathlib
import re
import shutil

import manifests
import plugin_hosts
from cluster import eventually, kubectl_current
from plugin_hosts import DEFAULT, NETWORKING
from system import shell

SUPPLIED = pathlib.Path(os.environ.get("NETWORK_PLUGINS", ""))
MACVLAN = {"cniVersion": "0.3.1", "type": "macvlan", "master": "eth0", "capabilities": {"ips": True},
           "ipam": {"type": "static"}}


class Plugins(plugin_hosts.PluginTest):
    def setUp(self) -> None:
        self.boot(2)
        shutil.rmtree(self.network.images)
        shutil.copytree(SUPPLIED / "images", self.network.images)
        shell(pathlib.Path(__file__).parents[2] / "scripts/make-image", self.network.images, "busybox")

    def kubectl(self, *args: str, stdin: str | None = None) -> str:
        return self.network.hosts.run(self.master.name, kubectl_current(), "--cache-dir", self.network.dir / "cache",
                                      "--kubeconfig", self.master.config / "admin.conf", *args, stdin=stdin).stdout

    def manifest(self, name: str) -> str:
        return re.sub(r"(?m)^(\s*image:) \S*/(?:mirrored-flannelcni-)?([^/:\s]+):\S+", r"\1 \2:local",
                      (SUPPLIED / name).read_text())

    def install(self, manifest: str, file: str) -> None:
        self.kubectl("apply", "-f", "-", stdin=self.manifest(manifest))
        for host in self.hosts:
            eventually(lambda: host.run("sh", "-c", f"ls {file}"), 120, every=0.5)

    def await_providers(self, message: str | None) -> None:
        for host in self.hosts:
            eventually(lambda: self.condition(host, "NetworkProviders").get("message"), equals=message)

    def check_multus(self, manifest: str) -> None:
        self.install(manifest, "/etc/cni/net.d/00-multus.conf*")
        self.create("/apis/k8s.cni.cncf.io/v1/namespaces/default/network-attachment-definitions", manifests.make(
            "k8s.cni.cncf.io/v1", "NetworkAttachmentDefinition", "second", spec={"config": json.dumps(MACVLAN)}))
        for number, host in enumerate(self.hosts, 1):
            wanted = json.dumps([{"name": "second", "ips": [f"203.0.113.{number}/24"]}])
            self.run_pod(f"twice-{number}", host, annotations={"k8s.v1.cni.cncf.io/networks": wanted})
        self.expect("twice-1", f"{self.address('twice-2')}:8080/cgi-bin/peer", self.address("twice-1"))
        self.expect("twice-1", "203.0.113.2:8080/cgi-bin/peer", "203.0.113.1")
        notes = self.master.get(f"{DEFAULT}/pods/twice-1")["metadata"]["annotations"]
        self.assertEqual([n["interface"] for n in json.loads(notes["k8s.v1.cni.cncf.io/network-status"])],
                         ["eth0", "net1"])

    def check_ingress(self) -> None:
        self.kubectl("label", "node", self.master.name, "node-restriction.kubernetes.io/ingress=true")
        self.create(f"{DEFAULT}/services", manifests.service("friend", None))
        self.create(f"{NETWORKING}/ingresses", {"metadata": {"name": "friend"}, "spec": {
            "defaultBackend": {"service": {"name": "friend", "port": {"number": 80}}}}})
        self.expect(self.hosts[1], f"{self.master.address}/name", "friend")

    def test_flannel_and_multus(self) -> None:
        self.init({"pod-network": "external"})
        self.run_web_and_clients()
        self.install("kube-flannel.yml", "/run/flannel/subnet.env")
        self.check_services_and_policies()
        self.assertIn("flannel.1", self.master.run("ip", "route", "get", self.address("friend")).stdout)
        self.check_ingress()
        self.check_multus("multus-daemonset.yml")

        node = self.hosts[1]
        node.run("systemctl", "restart", "logship-node")
        self.expect("friend", "web/name", "web")
        self.assertEqual(self.condition(node, "NetworkUnavailable")["reason"], "FlannelIsUp")
        node.run("logship", "reset", "--yes")
        node.run("sh", "-ec", "ip link show flannel.1; ls /etc/cni/net.d/10-flannel.conflist /opt/cni/bin/flannel")
        self.assertNotIn("10.244.", node.run("logship", "join", self.token, "--check").stderr)

    def test_multus_on_the_built_in_network(self) -> None:
        self.init({})
        self.run_pod("earlier", self.master)
        address = self.address("earlier")
        self.apply({"pod-network": "extensible"})
        self.await_providers("pods=extensible services=builtin policies=builtin")
        self.check_multus("multus-daemonset.yml")
        self.expect("twice-2", f"{address}:8080/name", "earlier")
        self.run_web_and_clients()
        self.check_services_and_policies()
        self.delete_pods()

    def test_the_thick_plugin_of_multus(self) -> None:
        self.init({"pod-network": "extensible"})
        self.check_multus("multus-daemonset-thick.yml")
        node = self.hosts[1]
        self.assertNotIn("force-removing", node.run("logship", "reset", "--yes").stderr)
        self.assertNotIn("logship", node.run("find", "/etc/cni").stdout)

    def test_a_cluster_switches_to_flannel_and_back(self) -> None:
        def check_pods(refused: str) -> None:
            self.run_pod("web", self.master)
            self.run_pod("friend", self.hosts[1])
            self.expect("friend", "web/cgi-bin/peer", self.address("friend"))
            self.assertIn("Drain all nodes", self.apply({"pod-network": refused}, check=False))
            eventually(self.concerns, every=0.2, equals=[])
            self.delete_pods()

        self.init({})
        self.create(f"{DEFAULT}/services", manifests.service("web", None))
        check_pods("external")
        self.apply({"pod-network": "external"})
        self.await_providers("pods=external services=builtin policies=builtin")
        self.install("kube-flannel.yml", "/run/flannel/subnet.env")
        check_pods("builtin")
        self.kubectl("delete", "--ignore-not-found", "-f", "-", stdin=self.manifest("kube-flannel.yml"))
        for host in self.hosts:
            host.run("sh", "-ec", "ip link del cni0; ip link del flannel.1; iptables -F; iptables -t nat -F")
        self.apply({})
        self.await_providers(None)
        check_pods("external")

    def test_kube_proxy_serves_the_services(self) -> None:
        self.init({"service-proxy": "external"})
        for thing in manifests.kube_proxy(f"https://{self.master.address}:6443"):
            self.kubectl("create", "-f", "-", stdin=json.dumps(thing))
        self.run_web_and_clients()
        self.check_services_and_policies()
        table = re.findall(r"\S+-services-\S+", self.master.run("nft", "list", "tables").stdout)[0]
        self.assertNotIn(self.service, self.master.run("nft", "list", "table", "inet", table).stdout)
        self.assertNotIn("NOT IN FORCE", self.explain("friend"))
        self.assertIn(self.service, self.kubectl("exec", "friend", "--", "nslookup", "-type=a",
                                                 "web.default.svc.cluster.local", "10.96.0.10"))

    def test_flannel_in_a_local_cluster(self) -> None:
        host, folder = self.master, self.master.data / "ship"
        (host.config / "admin.conf").symlink_to(folder / "kubeconfig")
        (host.dir / "settings.yaml").write_text("pod-network: external")
        host.run("logship", "up", "--dir", folder, "--masters", 1, "--nodes", 1, "--detach",
                 "--settings", host.dir / "settings.yaml")
        shutil.copytree(self.network.images, folder / "images", dirs_exist_ok=True)
        eventually(lambda: "NotReady" in self.kubectl("get", "nodes"))
        own = self.kubectl("get", "node", "n1", "-o", "jsonpath={.spec.podCIDR}").rsplit(".", 2)[0]
        self.kubectl("apply", "-f", "-", stdin=self.manifest("kube-flannel.yml").replace("10.244", own))
        self.kubectl("create", "-f", "-", stdin=json.dumps(manifests.pod("client")))
        self.kubectl("wait", "--for=condition=Ready", "--timeout=100s", "pod/client")
        self.kubectl("exec", "client", "--", "nc", "-w", "20", "kubernetes", "443", "-e", "true")

        host.run("logship", "up", "--dir", folder, "--nodes", 2, "--detach")
        eventually(lambda: "node n2: another node of this machine" in "".join(self.concerns()), every=0.2)
