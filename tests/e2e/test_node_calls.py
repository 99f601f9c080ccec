"""The identity with which masters call a node is worth nothing at any other address that the node may name."""
import json
import subprocess

from cluster import ClusterTest, exchange
from kubelet_stand_in import Server

OLDER_AGENT = "v1.36.0+logship.0.3.0"
SECRETS = "/api/v1/namespaces/kube-system/secrets"


def subject_of_client(handler):
    names = {}
    for (key, value), in (handler.connection.getpeercert() or {}).get("subject", ()):
        names.setdefault(key, []).append(value)
    return 200, json.dumps(names)


class NodeCalls(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "0", "--runtime", "sim", "--node-grace-ms", "600000"]
    nodes = 0

    def certificate(self, subject, *options):
        files = self.cluster.dir / "server.crt", self.cluster.dir / "server.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-out", files[0], "-keyout", files[1], "-subj", subject, *options], check=True,
                       capture_output=True)
        return files

    def proxy(self, name, port, version, path="/"):
        """Makes a node name this port as that of its server, and returns the result of a request for it."""
        self.cluster.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"},
                          {"type": "Hostname", "address": "host-name.example"}],
            "nodeInfo": {"kubeletVersion": version},
            "daemonEndpoints": {"kubeletEndpoint": {"Port": port}}}}, None)
        self.cluster.wait_for_agreement()
        return self.cluster.call("GET", f"/api/v1/nodes/{name}/proxy{path}")

    def call_server(self, name, subject, version="v1.34.3"):
        server = Server("127.0.0.1", subject_of_client, self.certificate(subject), self.cluster.dir / "pki/ca.crt")
        self.addCleanup(server.stop)
        return self.proxy(name, server.server_port, version)

    def test_a_node_that_names_the_api_gets_no_request_forwarded(self):
        for name, version in [("kubelet", "v1.34.3"), ("localhost", "v1.34.3"), ("agent", OLDER_AGENT)]:
            with self.subTest(name=name):
                status, answer = self.proxy(name, self.cluster.port, version, SECRETS)
                self.assertEqual(status, 503, answer)
                self.assertIn("does not have the node's certificate", answer["message"])

    def test_a_kubelet_sees_an_identity_for_its_node_alone(self):
        def allowed(client, **attributes):
            spec = {"user": client["commonName"][0], "groups": client["organizationName"],
                    "resourceAttributes": {"verb": "create", "resource": "nodes", **attributes}}
            return self.cluster.call("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews",
                                     {"spec": spec})[1]["status"]["allowed"]
        for name, subject in ("k1", "/CN=k1@1700000000"), ("k2", "/CN=host-name@1700000000"):
            with self.subTest(subject=subject):
                status, client = self.call_server(name, subject)
                self.assertEqual((status, client["organizationName"]), (200, ["system:logship-node-clients"]))
                self.assertTrue(allowed(client, name=name, subresource="proxy"))
                self.assertFalse(allowed(client, name="another", subresource="proxy"))
                self.assertFalse(allowed(client, name=name))

    def test_only_the_server_of_an_older_agent_itself_sees_the_group_of_administrators(self):
        status, client = self.call_server("old", "/CN=old", OLDER_AGENT)
        self.assertEqual(status, 200)
        self.assertIn("system:masters", client["organizationName"])
        self.assertEqual(self.call_server("thief", "/CN=old", OLDER_AGENT)[0], 503)
        self.assertEqual(self.call_server("k3", "/CN=system:node:k4")[0], 503)
        self.assertEqual(self.call_server("k5", "/CN=k4@1700000000")[0], 503)

    def test_the_api_takes_that_identity_for_no_user(self):
        pki = self.cluster.dir / "pki"
        tls = self.cluster.anonymous()
        tls.load_cert_chain(*self.certificate("/O=system:masters/CN=logship-node-client-0", "-CA", pki / "ca.crt",
                                              "-CAkey", pki / "ca.key"))
        connection = self.cluster.connect(tls=tls)
        self.addCleanup(connection.close)
        self.assertEqual(exchange(connection, "GET", SECRETS)[0], 401)
