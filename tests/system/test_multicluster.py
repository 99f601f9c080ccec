"""Sends packets between two dual-stack clusters that form a cluster set. All hosts are network namespaces.

The class Conformance runs the Multi-Cluster Services conformance suite, with the options in MCS_CONFORMANCE_OPTIONS.
Its images are replaced by ones with this machine's `socat`, `nslookup` and `nc.openbsd`."""
import copy
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
import unittest

from cluster import HERE, LOGSHIP, eventually
from hosts import ROUTER, HostCluster, Hosts, shell

WEB = "hostname >/tmp/index.html; httpd -p 8080 -h /tmp; exec sleep 100000"
SUITE_IMAGES = {"alpine/socat:1.7.4.4": {"socat": "socat"},
                "nicolaka/netshoot:v0.15": {"nslookup": "nslookup", "nc": "nc.openbsd"}}


def add_image(layout, name, programs):
    """Adds a busybox image that also has these programs of this machine, with their libraries."""
    shell(HERE.parent.parent / "scripts/make-image", layout, name)
    image = f"{layout}:{re.sub('[/:]', '_', name)}"
    with tempfile.TemporaryDirectory() as work:
        shell("umoci", "unpack", "--image", image, f"{work}/b")
        for program, source in programs.items():
            libraries = re.findall(r"(/\S+) \(", shell("ldd", shutil.which(source)).stdout)
            for file, target in [(shutil.which(source), f"/bin/{program}"), *zip(libraries, libraries)]:
                path = pathlib.Path(f"{work}/b/rootfs{target}")
                path.parent.mkdir(parents=True, exist_ok=True)
                path.unlink(missing_ok=True)
                shutil.copy(file, path)
        # Busybox's shell would prefer its own nc and nslookup to those on PATH.
        os.unlink(f"{work}/b/rootfs/bin/sh")
        shutil.copy(shutil.which("dash"), f"{work}/b/rootfs/bin/sh")
        shell("umoci", "repack", "--image", image, f"{work}/b")


class TwoClusters(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.hosts = Hosts()
        cls.addClassCleanup(cls.hosts.close)
        cls.east, cls.west = cls.start("near", 10, nodes=2), cls.start("far", 20, nodes=1)
        cls.kubeconfig = cls.east.dir / "both.conf"
        clusters = {"east": cls.east, "west": cls.west}
        cls.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config",
            "contexts": [{"name": n, "context": {"cluster": n, "user": n}} for n in clusters],
            "clusters": [{"name": n, "cluster": {"server": f"https://{c.hosts.addresses[c.home]}:{c.port}",
                                                 "certificate-authority": f"{c.dir}/pki/ca.crt"}}
                         for n, c in clusters.items()],
            "users": [{"name": n, "user": {"client-certificate": f"{c.dir}/pki/admin.crt",
                                           "client-key": f"{c.dir}/pki/admin.key"}} for n, c in clusters.items()]}))
        join = LOGSHIP, "clusterset", "join", "east", "west", "--kubeconfig", cls.kubeconfig
        print(cls.hosts.run(ROUTER, *join).stdout)

    @classmethod
    def start(cls, network, number, nodes):
        """The router sends the cluster's pod ranges to its first node, which forwards to the others."""
        site = copy.copy(cls.hosts)  # each cluster calls its hosts n1, n2 and so on
        site.pids, site.addresses = {}, {}
        for name in (f"n{k + 1}" for k in range(nodes)):
            host = f"{network}-{name}"
            cls.hosts.add(host, network)
            site.pids[name], site.addresses[name] = cls.hosts.pids[host], cls.hosts.addresses[host]
        ranges = f"10.{number}.0.0/16", f"fd00:{number}::/48"
        cluster = HostCluster(site, {name: [] for name in site.pids},
                              ["--cluster-cidr", ",".join(ranges),
                               "--service-cluster-ip-range", "10.96.0.0/16,fd00:96::/108"])
        cls.addClassCleanup(cluster.close)
        found = json.loads(site.run("n1", "ip", "-j", "address", "show", "eth0", "scope", "global").stdout)
        for cidr, address in zip(ranges, [a["local"] for a in found[0]["addr_info"] if a]):
            cls.hosts.run(ROUTER, "ip", "route", "add", cidr, "via", address)
        return cluster


class Packets(TwoClusters):
    def serve(self, cluster, host, pod):
        cluster.run_pod(pod, host, WEB, hostname=pod, subdomain="peers")
        cluster.kubectl("label", "pod", pod, "role=web")
        for name, spec in ("web", {}), ("peers", {"clusterIP": "None"}):
            cluster.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {
                "selector": {"role": "web"}, "ports": [{"port": 8080}], "ipFamilyPolicy": "RequireDualStack", **spec}})
            cluster.kubectl("apply", "-f", "-", stdin=json.dumps({
                "apiVersion": "multicluster.x-k8s.io/v1alpha1", "kind": "ServiceExport", "metadata": {"name": name}}))

    def expect(self, step, cluster, host, *pods):
        """Waits until 20 requests of the cluster's client are answered by exactly these pods."""
        script = f"for i in $(seq 20); do timeout 1 wget -qO- http://{host}:8080/ || {{ echo none; exit; }}; done"
        began = time.monotonic()
        eventually(lambda: set(cluster.kubectl("exec", "client", "--", "sh", "-c", script).stdout.split()),
                   seconds=90, equals=set(pods))
        print(f"{time.monotonic() - began:6.2f} s  {step}", flush=True)

    def test_packets(self):
        east, west, name = self.east, self.west, "web.default.svc.clusterset.local"
        east.run_pod("client", "n2")
        west.run_pod("client", "n1")
        self.serve(west, "n1", "w")
        self.expect("a Service of the other cluster answers", east, name, "w")
        self.expect("cluster.local does not lead to it", east, "web.default.svc.cluster.local", "none")
        four, six = east.get("/apis/multicluster.x-k8s.io/v1beta1/namespaces/default/serviceimports/web")["spec"]["ips"]
        self.expect("by IPv4", east, four, "w")
        self.expect("by IPv6", east, f"[{six}]", "w")
        self.serve(east, "n2", "e")
        self.expect("a local endpoint is preferred", east, name, "e")
        self.expect("a headless pod behind the other cluster's first node", west, f"e.east.peers{name[3:]}", "e")
        self.expect("the other cluster prefers its own", west, name, "w")
        for cluster in east, west:
            cluster.kubectl("patch", "serviceexport", "web", "--type=merge", "-p",
                            '{"spec": {"exportedAnnotations": {"logship.io/clusterset-traffic": "Spread"}}}')
        self.expect("Spread uses both clusters", west, name, "e", "w")
        east.kubectl("label", "pod", "e", "role-")
        self.expect("without a local endpoint, the other cluster takes over", east, name, "w")
        print(east.kubectl("get", "serviceexports,serviceimports,clustersetmembers,clusterproperties").stdout)

        cut = f"table inet cut {{ chain api {{ type filter hook forward priority 0; tcp dport {west.port} drop; }}; }}"
        self.hosts.run(ROUTER, "nft", "-f", "-", stdin=cut)
        self.expect("the endpoints of a silent cluster expire", east, name, "none")
        self.hosts.run(ROUTER, "nft", "delete", "table", "inet", "cut")
        self.expect("they return when it answers", east, name, "w")


class Conformance(TwoClusters):
    def test_the_conformance_suite(self):
        for cluster in self.east, self.west:
            for name, programs in SUITE_IMAGES.items():
                add_image(cluster.dir / "images", name, programs)
        program, options = os.environ["MCS_CONFORMANCE"], os.environ.get("MCS_CONFORMANCE_OPTIONS", "").split()
        command = [program, "--kubeconfig", self.kubeconfig, "--contexts", "east,west", "--ginkgo.no-color", *options]
        self.assertEqual(subprocess.run(self.hosts.command(ROUTER, command), cwd=self.east.dir).returncode, 0)
