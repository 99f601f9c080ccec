"""Certificates that the masters sign after their approval."""
import base64
import http.client
import json
import ssl
import subprocess

import pod_signer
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

    def grant(self, user, verbs, resources, names=()):
        name = f"{user}-{verbs[0]}"
        rbac = {"apiVersion": "rbac.authorization.k8s.io/v1", "metadata": {"name": name}}
        self.cluster.create({**rbac, "kind": "ClusterRole", "rules": [
            {"apiGroups": ["certificates.k8s.io"], "verbs": verbs, "resources": resources,
             "resourceNames": list(names)}]}, None)
        self.cluster.create({**rbac, "kind": "ClusterRoleBinding", "subjects": [{"kind": "User", "name": user}],
                             "roleRef": {"kind": "ClusterRole", "name": name}}, None)

    def assert_refused(self, answer, code, words):
        self.assertEqual(answer[0], code, answer)
        self.assertIn(words, answer[1]["message"])

    def test_a_trust_bundle_needs_the_permission_to_attest(self):
        signer, path = pod_signer.PodSigner(self.cluster.dir), f"{pod_signer.API}/clustertrustbundles"

        def post(bundle):
            return self.cluster.call("POST", path, bundle, headers={"Impersonate-User": "ann"})
        self.grant("ann", ["create"], ["clustertrustbundles"])
        eventually(lambda: "not permitted to attest" in post(signer.bundle())[1]["message"])
        self.grant("ann", ["attest"], ["signers"], ["example.com/*"])
        eventually(lambda: post(signer.bundle())[0], equals=201)
        self.assert_refused(post(signer.bundle("live")), 422, "must be named with prefix example.com:pods:")
        self.assert_refused(post({**signer.bundle(), "spec": {"trustBundle": ""}}), 422, 'must not have ":"')
        leaked = post({**signer.bundle("key"), "spec": {"trustBundle": signer.key.read_text()}})
        self.assert_refused(leaked, 422, "entry 0 has bad block type: PRIVATE KEY")
        self.assertNotIn(signer.key.read_text().splitlines()[1], json.dumps(leaked))
        account = {"Impersonate-User": "system:serviceaccount:default:default"}
        status, listed = self.cluster.call("GET", f"{path}?fieldSelector=spec.signerName=example.com/pods",
                                           headers=account)
        self.assertEqual((status, [item["spec"] for item in listed["items"]]), (200, [signer.bundle()["spec"]]))

    def test_a_signer_decides_once_and_consistently(self):
        signer = pod_signer.PodSigner(self.cluster.dir)
        path = f"{pod_signer.API}/namespaces/default/podcertificaterequests"

        def ask(name, *key):
            stub = pod_signer.openssl("req", "-new", "-nodes", "-keyout", self.cluster.dir / "pod.key", "-subj", "/",
                                      "-outform", "DER", "-newkey", *key)
            spec = {"signerName": pod_signer.NAME, "stubPKCS10Request": base64.b64encode(stub).decode(),
                    "maxExpirationSeconds": 90000,
                    **{of + field: "x" for of in ("pod", "node", "serviceAccount") for field in ("Name", "UID")}}
            return self.cluster.call("POST", path, {"metadata": {"name": name}, "spec": spec})

        def decide(status):
            return self.cluster.call("PUT", f"{path}/one/status", {**request, "status": status},
                                     headers={"Impersonate-User": "sam"})
        self.assert_refused(ask("weak", "ec", "-pkeyopt", "ec_paramgen_curve:P-224"), 422, "the key must be")
        request, other = ask("one", "ed25519")[1], ask("other", "ed25519")[1]
        good = signer.issued_status(request)
        self.grant("sam", ["update"], ["podcertificaterequests/status"])
        eventually(lambda: 'User "sam" is not permitted to "sign"' in decide(good)[1]["message"])
        self.grant("sam", ["sign"], ["signers"], [pod_signer.NAME])
        eventually(lambda: "not issued to the requested" in decide(signer.issued_status(other))[1]["message"])
        denied = [{**good["conditions"][0], "type": "Denied"}]
        for change, words in (({"notBefore": good["notAfter"]}, "lifetime must be >= 1 hour"),
                              ({"notAfter": good["notAfter"][:-3] + f"{(int(good['notAfter'][-3:-1]) + 1) % 60:02}Z"},
                               "NotAfter time encoded in the leaf"),
                              ({"beginRefreshAt": good["notAfter"]}, "10 minutes before status.notAfter"),
                              ({"conditions": []}, "immutable unless transitioning"),
                              ({"conditions": denied}, "must be empty when denying"),
                              ({"conditions": good["conditions"] + denied}, "at most one condition")):
            self.assert_refused(decide(good | change), 422, words)
        status, request = decide(good)
        self.assertEqual((status, request["status"]), (200, good))
        self.assert_refused(decide({"conditions": denied}), 422, "immutable after")
        node = {"Impersonate-User": "system:node:x", "Impersonate-Group": "system:nodes"}
        self.assertEqual([self.cluster.call("GET", f"{path}?fieldSelector=spec.nodeName={name}", headers=node)[0]
                          for name in "xy"], [200, 403])
