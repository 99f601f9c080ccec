"""Two clusters form a cluster set and exchange Services. They have no real nodes: system/multicluster sends packets.

A comment that starts with "Conformance" names the required case of the standard's suite that the next lines cover."""
import base64
import http.server
import signal
import ssl
import threading
import time
import unittest

from advice import advised, until_well
from cluster import Cluster, eventually
from machines import Machines
from site_machines import add_site, await_equal_digests

MCS = "/apis/multicluster.x-k8s.io/v1beta1/namespaces"
MEMBERS = "/apis/logship.io/v1alpha1/clustersetmembers"
OF_IMPORT = "labelSelector=multicluster.kubernetes.io/service-name"
MERGE = {"Content-Type": "application/merge-patch+json"}
HTTP = {"name": "http", "port": 80, "protocol": "TCP"}


class Member(Cluster):
    """The pod range is 10.NUMBER.0.0/16."""

    def __init__(self, name, number, masters=1):
        super().__init__("--nodes", "0", masters=masters)
        self.name, self.number, self.word = name, number, f"{name}={self.kubeconfig}"
        self.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"},
                     "spec": {"podCIDRs": [f"10.{number}.1.0/24"]}}, namespace=None)

    def serve(self, name, ports=(HTTP,), addresses=None, namespace="default", **spec):
        """Creates a Service whose one endpoint is 10.NUMBER.1.7 and listens on the Service's ports plus 8000."""
        self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "labels": {"own": "1"}},
                     "spec": {"ports": list(ports), **spec}}, namespace)
        self.create({"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
                     "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
                     "ports": [port | {"port": port["port"] + 8000} for port in ports],
                     "endpoints": [{"addresses": [a]} for a in addresses or [f"10.{self.number}.1.7"]]}, namespace)

    def export(self, name, namespace="default", **spec):
        self.create({"apiVersion": "multicluster.x-k8s.io/v1beta1", "kind": "ServiceExport",
                     "metadata": {"name": name}, "spec": spec}, namespace)

    def change(self, method, path, body=None):
        status, answer = self.call_with_retry(method, path, body, headers=MERGE)
        assert status == 200, answer

    def unexport(self, name):
        self.change("DELETE", f"{MCS}/default/serviceexports/{name}")

    def imported(self, name, namespace="default"):
        """Returns the ServiceImport if it is ready, and None if there is none."""
        status, found = self.call("GET", f"{MCS}/{namespace}/serviceimports/{name}")
        assert status == 404 or (status == 200 and condition(found, "Ready")[0] == "True"), found
        return found if status == 200 else None

    def sources(self, name):
        return [c["cluster"] for c in (self.imported(name) or {"status": {"clusters": []}})["status"]["clusters"]]

    def slices(self, name):
        return self.get(f"/apis/discovery.k8s.io/v1/endpointslices?{OF_IMPORT}={name}")["items"]

    def targets(self, name):
        return sorted(f"{s['metadata']['labels']['multicluster.kubernetes.io/source-cluster']} {p['name']} "
                      f"{e['addresses'][0]}:{p['port']}" for s in self.slices(name) for p in s["ports"]
                      for e in s["endpoints"])

    def export_condition(self, name, kind):
        return condition(self.get(f"{MCS}/default/serviceexports/{name}"), kind)[:2]

    def state_of(self, other):
        return condition(self.get(f"{MEMBERS}/{other.name}"), "Ready")[1:]


def condition(thing, kind):
    found = [c for c in thing["status"]["conditions"] if c["type"] == kind][0]
    return found["status"], found["reason"], found["message"]


def start_pair(add_cleanup, masters=1):
    east = Member("east", 10, masters)
    add_cleanup(east.close)
    west = Member("west", 20)
    add_cleanup(west.close)
    east.logship("clusterset", "join", east.word, west.word)
    return east, west


class Exports(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.east, cls.west = cls.both = start_pair(cls.addClassCleanup)

    def test_an_export_is_imported_everywhere_as_long_as_one_cluster_exports_it(self):
        copied = {"sessionAffinity": "ClientIP", "sessionAffinityConfig": {"clientIP": {"timeoutSeconds": 10}},
                  "internalTrafficPolicy": "Cluster", "trafficDistribution": "PreferClose"}
        metadata = {"exportedLabels": {"team": "shop"}, "exportedAnnotations": {"note": 'a "b"\n'}}
        for cluster in self.both:
            cluster.serve("web", **copied)
        # Conformance: a Service that is not exported is inaccessible.
        self.assertEqual([c.imported("web") for c in self.both], [None, None])
        self.east.export("web", **metadata)
        for cluster in self.both:
            # Conformance: the type, the affinity, both traffic fields, the IPs and the ports of a ClusterSetIP import.
            found = eventually(lambda: cluster.imported("web"))
            derived, = cluster.get(f"/api/v1/services?{OF_IMPORT}=web")["items"]
            self.assertEqual(found["spec"], {"type": "ClusterSetIP", "ports": [HTTP], "ipFamilies": ["IPv4"],
                                             "ips": derived["spec"]["clusterIPs"], **copied})
            self.assertEqual(found["metadata"]["labels"], {"team": "shop", "logship.io/imported": "true"})
            self.assertEqual(found["metadata"]["annotations"]["note"], 'a "b"\n')
            eventually(lambda: cluster.targets("web"), equals=["east http 10.10.1.7:8080"])
            # The controller's objects bypass validation, so they must pass it unchanged when a client writes them.
            written = {f"{MCS}/default/serviceimports": found, "/api/v1/namespaces/default/services": derived,
                       "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices": cluster.slices("web")[0]}
            for path, thing in written.items():
                status, again = cluster.call("PUT", f"{path}/{thing['metadata']['name']}?dryRun=All", thing)
                self.assertEqual((status, again.get("spec")), (200, thing.get("spec")), again)
        eventually(lambda: self.east.export_condition("web", "Valid"), equals=("True", "Valid"))
        ips = self.east.imported("web")["spec"]["ips"]

        # Conformance: a ServiceImport exists as long as there is at least one exporting cluster.
        self.west.export("web", **metadata)
        eventually(lambda: self.east.targets("web"), equals=["east http 10.10.1.7:8080", "west http 10.20.1.7:8080"])
        self.assertEqual([s["endpoints"][0]["addresses"] for s in self.east.slices("web")
                          if "logship.io/fallback" in s["metadata"]["labels"]], [["10.20.1.7"]])
        self.assertEqual(self.east.export_condition("web", "Conflict"), ("False", "NoConflicts"))
        self.east.unexport("web")
        eventually(lambda: self.east.targets("web"), equals=["west http 10.20.1.7:8080"])
        self.assertEqual(self.east.imported("web")["spec"]["ips"], ips)
        self.west.unexport("web")
        for cluster in self.both:
            eventually(lambda: (cluster.imported("web"), cluster.slices("web")), equals=(None, []))

    def test_the_oldest_export_wins_and_ports_are_merged(self):
        other, moved = {"name": "sctp", "port": 142, "protocol": "SCTP"}, HTTP | {"port": 81}
        cases = {"union": {"ports": [HTTP, other]}, "clash": {"ports": [moved]},
                 "kind": {"clusterIP": "None", "ipFamilyPolicy": "SingleStack"}}
        for name in cases:
            self.west.serve(name)
            self.west.export(name)
        time.sleep(1.1)  # creation times are in seconds, and east would win a tie
        for name, spec in cases.items():
            self.east.serve(name, **spec)
            self.east.export(name)
        for cluster in self.both:
            # Conformance: the union of ports, conflicting ports, and conflicting headlessness.
            for name, reason, ports in (("union", "PortConflict", [HTTP, other]), ("clash", "PortConflict", [HTTP]),
                                        ("kind", "TypeConflict", [HTTP])):
                eventually(lambda: cluster.export_condition(name, "Conflict"), equals=("True", reason))
                eventually(lambda: [cluster.imported(name)["spec"][key] for key in ("type", "ports")],
                           equals=["ClusterSetIP", ports])
            eventually(lambda: cluster.targets("union"),
                       equals=["east http 10.10.1.7:8080", "east sctp 10.10.1.7:8142", "west http 10.20.1.7:8080"])
            eventually(lambda: cluster.targets("clash"), equals=["west http 10.20.1.7:8080"])
        # Conformance: a headless Service gives an import of type Headless without an IP, until it is unexported.
        self.west.unexport("kind")
        for cluster in self.both:
            eventually(lambda: [cluster.imported("kind")["spec"].get(key) for key in ("type", "ips")],
                       equals=["Headless", None])
        self.east.unexport("kind")
        eventually(lambda: [c.imported("kind") for c in self.both], equals=[None, None])

    def test_an_invalid_export_says_why(self):
        self.east.export("alias")
        eventually(lambda: self.east.export_condition("alias", "Valid"), equals=("False", "NoService"))
        # Conformance: an ExternalName Service makes its export invalid.
        self.east.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "alias"},
                          "spec": {"type": "ExternalName", "externalName": "example.com"}})
        eventually(lambda: self.east.export_condition("alias", "Valid"), equals=("False", "InvalidServiceType"))
        self.east.serve("labels")
        self.east.export("labels", exportedLabels={"a": "not a value"})
        eventually(lambda: self.east.export_condition("labels", "Valid"), equals=("False", "InvalidExport"))
        self.assertEqual([self.east.imported(name) for name in ("alias", "labels")], [None, None])

    def test_an_import_waits_for_its_namespace_and_takes_only_endpoints_in_the_peers_ranges(self):
        self.west.create_namespace("late")
        self.west.serve("db", addresses=["10.20.1.7", "10.10.1.7", "192.0.2.7"], namespace="late")
        self.west.export("db", "late")
        self.west.serve("sign")
        self.west.export("sign")
        eventually(lambda: self.east.imported("sign"))
        self.east.create_namespace("late")
        eventually(lambda: self.east.targets("db"), equals=["west http 10.20.1.7:8080"])
        eventually(lambda: "additionalRanges" in condition(self.east.imported("db", "late"), "Ready")[2])
        self.east.change("PATCH", f"{MEMBERS}/west", {"spec": {"additionalRanges": ["10.10.1.0/24"]}})
        eventually(lambda: (self.east.state_of(self.west)[0], self.east.targets("db")), equals=("RangesOverlap", []))
        self.east.change("PATCH", f"{MEMBERS}/west", {"spec": {"additionalRanges": ["192.0.2.0/24"]}})
        eventually(lambda: self.east.targets("db"), equals=["west http 10.20.1.7:8080", "west http 192.0.2.7:8080"])

    def test_the_token_opens_only_the_feed(self):
        secret = self.east.get("/api/v1/namespaces/kube-system/secrets/clusterset-west")
        token = base64.b64decode(secret["data"]["token"]).decode()

        def status(path, bearer):
            connection = self.west.connect(tls=self.west.anonymous())
            self.addCleanup(connection.close)
            connection.request("GET", path, headers={"Authorization": f"Bearer {bearer}"})
            return connection.getresponse().status
        self.assertEqual(status("/logship/exports?cluster=east", token), 200)
        self.assertEqual([status(path, token) for path in ("/api/v1/services", "/api", "/logship/clusterset",
                                                           "/logship/exports?cluster=west")], [401] * 4)
        self.assertEqual([status("/logship/exports?cluster=east", wrong) for wrong in ("", token[1:])], [401] * 2)


class Membership(unittest.TestCase):
    def test_imports_survive_silence_and_elections_and_end_when_a_cluster_leaves(self):
        east, west = start_pair(self.addCleanup, masters=3)
        west.serve("web")
        west.export("web")
        eventually(lambda: east.targets("web"), equals=["west http 10.20.1.7:8080"])
        before = eventually(lambda: east.imported("web"))

        # A new leader that has never heard from the peer keeps what its predecessor imported.
        west.kill("m1", signal.SIGKILL, settle=False)
        leader = east.leader()
        east.kill(leader)
        east.entry = int(leader[1:]) % 3 + 1
        eventually(lambda: east.state_of(west)[0], equals="Unreachable")
        self.assertEqual((east.imported("web"), east.targets("web")), (before, ["west http 10.20.1.7:8080"]))
        east.change("PATCH", f"{MEMBERS}/west", {"spec": {"expireSeconds": 3}})
        eventually(lambda: (east.state_of(west)[0], east.targets("web")), equals=("Expired", []))
        self.assertEqual(east.imported("web")["spec"], before["spec"])
        self.assertIn("Expired", west.logship("clusterset", "status", self.kubeconfig_of(east), check=False).stdout)
        west.up()
        eventually(lambda: (east.state_of(west)[0], east.targets("web")),
                   equals=("Connected", ["west http 10.20.1.7:8080"]))

        east.serve("own")
        east.export("own")
        eventually(lambda: west.imported("own"))
        west.logship("clusterset", "leave", "west", west.kubeconfig, self.kubeconfig_of(east))
        eventually(lambda: (east.imported("web"), east.sources("own")), equals=(None, ["east"]))
        for path in "/api/v1/services", "/apis/discovery.k8s.io/v1/endpointslices", f"{MCS}/default/serviceimports":
            eventually(lambda: west.get(f"{path}?labelSelector=logship.io/imported")["items"], equals=[])
        eventually(lambda: west.get(f"{MCS}/default/serviceexports/web")["status"], equals={})
        west.get("/api/v1/namespaces/default/services/web")
        self.assertEqual(east.call("GET", "/api/v1/namespaces/kube-system/secrets/clusterset-west")[0], 404)

        # Outside a cluster set, the objects may belong to another implementation.
        west.create({"apiVersion": "multicluster.x-k8s.io/v1alpha1", "kind": "ServiceImport",
                     "metadata": {"name": "web"}, "spec": {"type": "Headless", "ports": []}})
        west.export("missing")
        west.wait_until_idle()
        for path in "serviceimports/web", "serviceexports/missing":
            self.assertNotIn("status", west.get(f"{MCS}/default/{path}"))
        self.assertIn("another implementation", west.logship("clusterset", "join", west.word, check=False).stderr)

    def test_a_member_follows_a_rotation_of_its_peers_ca(self):
        machines = Machines()
        self.addCleanup(machines.close)
        east, west = machines.add("east"), machines.add("west")
        for number, machine in (10, east), (20, west):
            machine.set_up("init", "--no-node", "--cluster-cidr", f"10.{number}.0.0/16")
        east.run("clusterset", "join", f"east={east.kubeconfig}", f"west={west.kubeconfig}")
        for verb, authorities in ("rotate", 2), ("retire", 1):
            before = east.get(f"{MEMBERS}/west")["spec"]["caBundle"]
            west.admin("keys", verb, "ca")
            eventually(lambda: east.get(f"{MEMBERS}/west")["spec"]["caBundle"] != before)
            eventually(lambda: east.get(f"{MEMBERS}/west")["spec"]["caBundle"].count("BEGIN"), equals=authorities)
        eventually(lambda: east.admin("clusterset", "status"))

    def test_a_member_is_silent_until_its_follower_is_promoted(self):
        machines = Machines()
        self.addCleanup(machines.close)
        east, west, standby = machines.add("east"), machines.add("west"), machines.add("standby")
        for number, machine in (10, east), (20, west):
            machine.set_up("init", "--no-node", "--cluster-cidr", f"10.{number}.0.0/16")
        add_site(west, [standby], "standby")
        east.run("clusterset", "join", f"east={east.kubeconfig}", f"west={west.kubeconfig}")
        east.call("PATCH", f"{MEMBERS}/west", {"spec": {"expireSeconds": 3}})
        await_equal_digests([west, standby])
        west.kill()
        eventually(lambda: condition(east.get(f"{MEMBERS}/west"), "Ready")[1], equals="Expired")
        advised(east, "REACH_MEMBER", "member west of the cluster set is Expired")
        standby.admin("promote", "--yes")
        eventually(lambda: condition(east.get(f"{MEMBERS}/west"), "Ready")[1], equals="Connected")
        until_well(east)

    def kubeconfig_of(self, cluster):
        """Returns a kubeconfig for the master that gets the test's own requests."""
        path = cluster.dir / "running.conf"
        port = cluster.port + cluster.entry - 1
        path.write_text(cluster.kubeconfig.read_text().replace(f":{cluster.port}", f":{port}"))
        return path

    def test_overlapping_clusters_are_refused_and_a_lying_peer_is_reported(self):
        east, west = Member("east", 10), Member("west", 10)
        self.addCleanup(east.close)
        self.addCleanup(west.close)
        refusal = east.logship("clusterset", "join", east.word, west.word, check=False).stderr
        self.assertIn("pod range 10.10.0.0/16 of east overlaps with 10.10.0.0/16, the --cluster-cidr of west", refusal)
        self.assertEqual(east.call("GET", MEMBERS)[0], 404)

        bodies = [b""]

        class Liar(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                head = b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n"
                body = bodies[-1]
                self.wfile.write(head % len(body) + body)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Liar)
        server.handle_error = lambda *_: None  # the master hangs up on a large response
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(west.dir / "pki/m1.crt", west.dir / "pki/m1.key")
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        east.logship("clusterset", "join", east.word)
        east.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "clusterset-west"},
                     "stringData": {"token": "t"}}, "kube-system")
        east.create({"apiVersion": "logship.io/v1alpha1", "kind": "ClusterSetMember", "metadata": {"name": "west"},
                     "spec": {"addresses": [f"127.0.0.1:{server.server_port}"]}}, namespace=None)
        for body, trusted, complaint in ((b"", east, "is not signed by spec.caBundle"),
                                         (b"\xc1", west, "not a feed of exports"),
                                         (bytes(9 << 20), west, "larger than 8 MiB")):
            bodies.append(body)
            east.change("PATCH", f"{MEMBERS}/west", {"spec": {"caBundle": (trusted.dir / "pki/ca.crt").read_text(),
                                                              "expireSeconds": 100 + len(bodies)}})
            eventually(lambda: complaint in east.state_of(west)[1])


if __name__ == "__main__":
    unittest.main()
