"""An admission webhook for tests: a web server whose answers are functions of the review's request."""
import base64
import http.server
import json
import ssl
import subprocess
import tempfile
import threading


def patch(*operations):
    encoded = base64.b64encode(json.dumps(operations).encode()).decode()
    return {"allowed": True, "patchType": "JSONPatch", "patch": encoded}


class WebhookServer:
    """Its paths are the names in `answers`. Keeps each request that it got in `seen`, as (path, request)."""

    def __init__(self, test, **answers):
        self.answers, self.seen = answers, []
        folder = tempfile.TemporaryDirectory()
        test.addCleanup(folder.cleanup)
        files = f"{folder.name}/crt", f"{folder.name}/key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-days", "2", "-subj", "/CN=webhook", "-addext", "subjectAltName=IP:127.0.0.1",
                        "-out", files[0], "-keyout", files[1]], check=True, capture_output=True)
        with open(files[0], "rb") as file:
            self.authority = base64.b64encode(file.read()).decode()
        owner = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                name = self.path.split("?")[0].strip("/")
                review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                owner.seen.append((name, review["request"]))
                answer = owner.answers[name](review["request"])
                body = answer if isinstance(answer, bytes) else json.dumps(
                    {**review, "request": None, "response": {"uid": review["request"]["uid"], **answer}}).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *args):
                pass

        self.handler = Handler
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*files)
        self.listen(0, context)
        test.addCleanup(self.stop)

    def listen(self, port, context):
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), self.handler)
        self.server.handle_error = lambda *args: None  # masters leave when they have waited long enough
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()

    def requests(self, name):
        return [request for path, request in self.seen if path == name]

    def webhook(self, name, resources=("configmaps",), operations=("CREATE",), groups=("*",), **more):
        return {"name": f"{name}.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
                "clientConfig": {"url": f"https://127.0.0.1:{self.server.server_port}/{name}",
                                 "caBundle": self.authority},
                "rules": [{"operations": operations, "apiGroups": groups, "apiVersions": ["*"],
                           "resources": resources}],
                **more}


def configuration(kind, name, *webhooks):
    return {"apiVersion": "admissionregistration.k8s.io/v1", "kind": f"{kind}WebhookConfiguration",
            "metadata": {"name": name}, "webhooks": list(webhooks)}
