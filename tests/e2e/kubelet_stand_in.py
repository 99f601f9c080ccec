"""Stands in for Kubernetes' kubelet: it asks for its certificate, registers its Node, and serves the kubelet's paths.
Requests and answers are those of a kubelet 1.34, reduced to the fields that matter. It runs no containers."""
import base64
import http.server
import json
import ssl
import subprocess
import threading

from cluster import eventually, exchange

REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
STRATEGIC = {"Content-Type": "application/strategic-merge-patch+json"}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, text = self.server.answer(self)
        self.send_response(status)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *args):
        pass


class Server(http.server.ThreadingHTTPServer):
    """Answers a GET with answer(handler). With `files` it speaks TLS and asks for a certificate of `authority`."""

    def __init__(self, address, answer, files=None, authority=None):
        super().__init__((address, 0), Handler)
        self.answer = answer
        if files:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*files)
            context.load_verify_locations(authority)
            context.verify_mode = ssl.CERT_OPTIONAL
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def server_bind(self):
        """Without the search for its own name."""
        self.socket.bind(self.server_address)
        self.server_port = self.socket.getsockname()[1]

    def handle_error(self, *args):
        """Clients leave when they like."""

    def stop(self):
        self.shutdown()
        self.server_close()


def stats(millicores, mebibytes):
    return {"cpu": {"usageNanoCores": millicores * 10**6}, "memory": {"workingSetBytes": mebibytes * 2**20}}


class Kubelet:
    def __init__(self, cluster, name, files):
        self.cluster, self.name, self.tls, self.pods = cluster, name, cluster.anonymous(), []
        self.server = Server("127.0.0.1", self.answer, files, cluster.dir / "pki/ca.crt")

    def answer(self, handler):
        if not handler.connection.getpeercert():
            return 401, "Unauthorized"
        summary = {"node": {"nodeName": self.name, **stats(1500, 512)}, "pods": self.pods}
        pages = {"/healthz": "ok", "/stats/summary?only_cpu_and_memory=true": json.dumps(summary)}
        return (200, pages[handler.path]) if handler.path in pages else (404, "404 page not found")

    def call(self, method, path, body=None, headers=None):
        connection = self.cluster.connect(tls=self.tls)
        try:
            status, answer = exchange(connection, method, path, body, headers)
        finally:
            connection.close()
        assert status < 300, answer
        return answer

    def ask_for_certificate(self, token=None, node=None):
        """Returns the name of the request. Without a token the kubelet shows the certificate that it has."""
        key = self.cluster.dir / f"{self.name}.key"
        request = subprocess.run(
            ["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout",
             key, "-subj", f"/O=system:nodes/CN=system:node:{node or self.name}"], check=True, capture_output=True)
        spec = {"request": base64.b64encode(request.stdout).decode(), "usages": ["digital signature", "client auth"],
                "signerName": "kubernetes.io/kube-apiserver-client-kubelet"}
        headers = {"Authorization": f"Bearer {token}"} if token else None
        made = self.call("POST", REQUESTS, {"metadata": {"generateName": "csr-"}, "spec": spec}, headers)
        return made["metadata"]["name"]

    def take_certificate(self, request):
        """Waits for the certificate of its latest request, and uses it from now on."""
        certificate = eventually(lambda: self.cluster.get(f"{REQUESTS}/{request}")["status"]["certificate"])
        file = self.cluster.dir / f"{self.name}.crt"
        file.write_bytes(base64.b64decode(certificate))
        self.tls = self.cluster.anonymous()
        self.tls.load_cert_chain(file, file.with_suffix(".key"))

    def register(self):
        self.call("POST", "/api/v1/nodes", {"metadata": {"name": self.name}, "status": {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "allocatable": {"cpu": "2", "memory": "1Gi", "pods": "110"},
            "conditions": [{"type": "Ready", "status": "True", "reason": "KubeletReady"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self.server.server_port}},
            "nodeInfo": {"kubeletVersion": "v1.34.3", "containerRuntimeVersion": "containerd://1.6.20"}}})

    def run(self, pod, address):
        """Reports that the pod runs with this address."""
        metadata = pod["metadata"]
        self.call("PATCH", f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}/status", {"status": {
            "phase": "Running", "podIP": address, "podIPs": [{"ip": address}],
            "conditions": [{"type": "Ready", "status": "True"}]}}, STRATEGIC)
        self.pods.append({"podRef": {key: metadata[key] for key in ("name", "namespace", "uid")},
                          "containers": [{"name": "main", **stats(250, 64)}]})
