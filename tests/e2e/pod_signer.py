"""A signer of PodCertificateRequests, made of the openssl command."""
import base64
import datetime
import subprocess

API = "/apis/certificates.k8s.io/v1"
NAME = "example.com/pods"


def openssl(*args, given=b""):
    return subprocess.run(["openssl", *args], input=given, check=True, capture_output=True).stdout


def stamp(time):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ")


class PodSigner:
    def __init__(self, folder):
        self.key, self.certificate = folder / "pod-signer.key", folder / "pod-signer.crt"
        openssl("req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", self.key, "-out", self.certificate,
                "-subj", "/CN=pod signer", "-addext", "basicConstraints=critical,CA:TRUE")

    def bundle(self, name="example.com:pods:live"):
        return {"apiVersion": "certificates.k8s.io/v1", "kind": "ClusterTrustBundle", "metadata": {"name": name},
                "spec": {"signerName": NAME, "trustBundle": self.certificate.read_text()}}

    def issued_status(self, request):
        chain = openssl("x509", "-req", "-inform", "DER", "-CA", self.certificate, "-CAkey", self.key, "-days", "1",
                        "-subj", f"/CN={request['spec']['podName']}",
                        given=base64.b64decode(request["spec"]["stubPKCS10Request"]))
        begin, end = (datetime.datetime.strptime(line.partition("=")[2], "%b %d %H:%M:%S %Y GMT")
                      for line in openssl("x509", "-noout", "-dates", given=chain).decode().splitlines())
        return {"certificateChain": chain.decode(), "notBefore": stamp(begin), "notAfter": stamp(end),
                "beginRefreshAt": stamp(begin + (end - begin) / 2),
                "conditions": [{"type": "Issued", "status": "True", "reason": "Signed", "message": "",
                                "lastTransitionTime": stamp(begin)}]}
