"""The masters with a stand-in for Kubernetes' kubelet. Needs root, for the network in which its pods' address is."""
import os
import subprocess
import unittest

from cluster import ClusterTest, config_map, eventually
from extension_server import DEMO, GROUP, ExtensionServer, api_service, make_certificate
from kubelet_stand_in import LEASES, REQUESTS, Kubelet, Server
from webhook_server import configuration

DEFAULT = "/api/v1/namespaces/default"
POD_ADDRESS = "192.0.2.50"
ROLES = "system:certificates.k8s.io:certificatesigningrequests"
BOOTSTRAP = {"kind": "ServiceAccount", "name": "default", "namespace": "default"}


@unittest.skipIf(os.geteuid() != 0, "an address for pods needs root")
class Kubelets(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "0", "--runtime", "sim", "--autoscaler-sync-ms", "500",
               "--node-grace-ms", "600000"]
    nodes = 0

    @classmethod
    def setUpClass(cls):
        if subprocess.run(["ip", "route"], check=True, capture_output=True).stdout:
            raise unittest.SkipTest("the test has no network namespace of its own")
        subprocess.run(["ip", "address", "add", POD_ADDRESS, "dev", "lo"], check=True)
        super().setUpClass()
        cls.files, cls.authority = make_certificate(cls.cluster.dir, "extension.default.svc")
        cls.kubelet = Kubelet(cls.cluster, "k1", cls.files)
        cls.addClassCleanup(cls.kubelet.server.stop)
        cls.bind("system:node-bootstrapper", BOOTSTRAP)
        token = cls.token("default")
        request = eventually(lambda: cls.kubelet.ask_for_certificate(token))
        cls.bind(f"{ROLES}:nodeclient", BOOTSTRAP)  # A request that waits is approved, too.
        cls.kubelet.take_certificate(request)
        cls.kubelet.register()

    @classmethod
    def token(cls, namespace):
        path = f"/api/v1/namespaces/{namespace}/serviceaccounts/default/token"
        return cls.cluster.call("POST", path, {"spec": {}})[1]["status"]["token"]

    @classmethod
    def bind(cls, role, subject):
        cls.cluster.create({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
                            "metadata": {"generateName": "kubelets-"}, "subjects": [subject],
                            "roleRef": {"kind": "ClusterRole", "name": role}}, None)

    def serve(self, name, server, address=POD_ADDRESS):
        """Makes the server a pod of the kubelet, behind port 443 of a Service."""
        self.addCleanup(server.stop)
        pod = self.cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"a": name}},
                                   "spec": {"nodeName": "k1", "containers": [{"name": "main", "image": "busybox"}]}})
        self.kubelet.run(pod, address)
        self.cluster.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {
            "selector": {"a": name}, "ports": [{"port": 443, "targetPort": server.server_port}]}})
        return server.server_port

    def test_its_node_gets_a_pod_range(self):
        eventually(lambda: self.cluster.get("/api/v1/nodes/k1")["spec"]["podCIDRs"], equals=["10.244.0.0/24"])

    def test_it_renews_its_own_certificate_only(self):
        self.bind(f"{ROLES}:selfnodeclient", {"kind": "Group", "name": "system:authenticated"})
        with self.assertRaisesRegex(AssertionError, "can only create a node CSR with CN=system:node:k1"):
            self.kubelet.ask_for_certificate(node="k2")
        self.bind("system:node-bootstrapper", BOOTSTRAP | {"namespace": "kube-system"})
        token = self.token("kube-system")
        foreign = eventually(lambda: self.kubelet.ask_for_certificate(token))
        own = self.kubelet.ask_for_certificate()
        self.kubelet.take_certificate(own)
        self.assertEqual(self.kubelet.call("GET", f"{REQUESTS}/{own}")["status"]["conditions"][0]["reason"],
                         "AutoApproved")
        self.assertEqual(self.cluster.get(f"{REQUESTS}/{foreign}")["status"], {})

    def test_every_master_has_its_figures_and_its_lease_as_written(self):
        self.serve("busy", Server(POD_ADDRESS, None))
        spec = {"holderIdentity": "k1", "leaseDurationSeconds": 40, "renewTime": "2026-01-02T03:04:05.000006Z"}
        self.kubelet.call("POST", LEASES, {"metadata": {"name": "k1"}, "spec": spec})
        metrics = "/apis/metrics.k8s.io/v1beta1"
        for master in (1, 2, 3):
            eventually(lambda: self.cluster.get(f"{metrics}/namespaces/default/pods/busy", master)["containers"],
                       equals=[{"name": "main", "usage": {"cpu": "250000u", "memory": "64Mi"}}])
            self.assertEqual(self.cluster.get(f"{metrics}/nodes/k1", master)["usage"],
                             {"cpu": "1500000u", "memory": "512Mi"})
            self.assertEqual(self.cluster.get(f"{LEASES}/k1", master)["spec"], spec)

    def test_proxies_lead_to_it_and_to_its_pods(self):
        port = self.serve("web", Server(POD_ADDRESS, lambda handler: (200, f"got {handler.path}")))
        self.assertEqual(self.cluster.get("/api/v1/nodes/k1/proxy/healthz"), "ok")
        self.assertEqual(self.cluster.get(f"{DEFAULT}/pods/web:{port}/proxy/a%20b?c=d"), "got /a%20b?c=d")
        eventually(lambda: self.cluster.get(f"{DEFAULT}/services/web:443/proxy/"), equals="got /")

    def test_a_pod_does_not_see_the_certificate_of_a_master(self):
        port = self.serve("secure", Server(POD_ADDRESS, lambda handler: (200, f"by {handler.connection.getpeercert()}"),
                                           self.files, self.cluster.dir / "pki/ca.crt"))
        self.assertEqual(self.cluster.get(f"{DEFAULT}/pods/https:secure:{port}/proxy/"), "by None")

    def test_a_pod_cannot_have_the_loopback_address_of_a_master(self):
        port = self.serve("local", Server("127.0.0.1", lambda handler: (200, "reached")), "127.0.0.1")
        status, answer = self.cluster.call("GET", f"{DEFAULT}/pods/local:{port}/proxy/")
        self.assertEqual((status, answer["message"]), (400, "address not allowed"))

    def test_its_pods_serve_webhooks_and_aggregated_apis(self):
        trusted = self.cluster.get("/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication")
        self.serve("extension",
                   ExtensionServer((POD_ADDRESS, 0), self.files, trusted["data"]["requestheader-client-ca-file"]))
        self.cluster.create(api_service(GROUP, "v1", "default", "extension", 443, self.authority), None)
        eventually(lambda: self.cluster.get(f"{DEMO}/namespaces/default/notes")["kind"], equals="NoteList")
        self.cluster.create(configuration("Mutating", "extension", {
            "name": "hook.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"service": {"namespace": "default", "name": "extension", "path": "/admit"},
                             "caBundle": self.authority},
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"],
                       "resources": ["configmaps"]}]}), None)
        self.assertEqual(self.cluster.create(config_map("hooked"))["metadata"]["labels"], {"release": "1"})
