"""Certificates that the masters sign after their approval."""
import base64
import http.client
import json
import ssl
import subprocess

from cluster import ClusterTest, eventually

CLIENT = "kubernetes.io/kube-apiserver-client"


class Certificates(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "0", "--runtime", "sim"]
    nodes = 0

    def ask(self, name, subject, signer=CLIENT, usage="client auth", **spec):
        """Asks for a certificate. Returns what kubectl said."""
        request = subprocess.run(
            ["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout",
             self.cluster.dir / f"{name}.key", "-subj", subject], check=True, capture_output=True).stdout
        spec |= {"request": base64.b64encode(request).decode(), "signerName": signer, "usages": [usage]}
        made = {"apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest", "metadata": {"name": name},
                "spec": spec}
        return self.cluster.kubectl("create", "-f", "-", stdin=json.dumps(made), check=False)

    def status(self, name):
        return self.cluster.get(f"/apis/certificates.k8s.io/v1/certificatesigningrequests/{name}")["status"]

    def test_an_approved_certificate_identifies_its_user(self):
        asked = self.ask("jane", "/O=devs/CN=jane", expirationSeconds=600)
        self.assertEqual(asked.returncode, 0, asked.stderr)
        self.assertNotIn("certificate", self.status("jane"))
        self.cluster.kubectl("certificate", "approve", "jane")
        pem = eventually(lambda: base64.b64decode(self.status("jane")["certificate"]))
        (self.cluster.dir / "jane.crt").write_bytes(pem)
        ends = subprocess.run(["openssl", "x509", "-checkend", "601", "-noout"], input=pem, check=False)
        self.assertEqual(ends.returncode, 1, "it is valid for longer than was asked")
        context = ssl.create_default_context(cafile=self.cluster.dir / "pki/ca.crt")
        context.load_cert_chain(self.cluster.dir / "jane.crt", self.cluster.dir / "jane.key")
        connection = http.client.HTTPSConnection("127.0.0.1", self.cluster.port, context=context, timeout=20)
        connection.request("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", "{}",
                           {"Content-Type": "application/json"})
        user = json.loads(connection.getresponse().read())["status"]["userInfo"]
        connection.close()
        self.assertEqual((user["username"], user["groups"]), ("jane", ["devs", "system:authenticated"]))

    def test_nobody_asks_for_the_rights_of_an_administrator(self):
        refused = self.ask("root", "/O=system:masters/CN=root")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("signer with system:masters group is not allowed", refused.stderr)

    def test_nobody_gets_the_name_of_a_master(self):
        self.ask("fake-master", "/O=devs/CN=logship-master-2")
        self.cluster.kubectl("certificate", "approve", "fake-master")

        def decided():
            status = self.status("fake-master")
            return status if "certificate" in status or len(status["conditions"]) > 1 else None
        status = eventually(decided)
        self.assertNotIn("certificate", status)
        self.assertIn("reserved for masters", status["conditions"][1]["message"])

    def test_a_request_that_its_signer_does_not_allow_fails(self):
        self.ask("fake-node", "/O=devs/CN=system:node:x", "kubernetes.io/kube-apiserver-client-kubelet")
        self.cluster.kubectl("certificate", "approve", "fake-node")
        failed = eventually(lambda: [c for c in self.status("fake-node")["conditions"] if c["type"] == "Failed"])
        self.assertEqual(failed[0]["message"], "subject organization is not system:nodes")
