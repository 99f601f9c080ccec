"""A small server that extends a cluster: an aggregated API with notes, metrics APIs, and an admission webhook.

Tests run it in their own process, or as a pod: extension_server.py CERTIFICATE KEY FRONT_PROXY_CA RELEASE"""
import base64
import http.server
import json
import queue
import signal
import ssl
import subprocess
import sys
import threading
import urllib.parse

GROUP = "demo.example.com"
DEMO = f"/apis/{GROUP}/v1"
NOTE = {"group": GROUP, "version": "v1", "kind": "Note"}
RESOURCES = {
    GROUP: [{"name": "notes", "singularName": "note", "namespaced": True, "kind": "Note", "shortNames": ["nt"],
             "verbs": ["create", "delete", "get", "list", "watch"]},
            {"name": "notes/echo", "namespaced": True, "kind": "Note", "verbs": ["get"]}],
    "metrics.k8s.io": [{"name": "pods", "namespaced": True, "kind": "PodMetrics", "verbs": ["get", "list"]}],
    "custom.metrics.k8s.io": [{"name": "pods/hits", "namespaced": True, "kind": "MetricValueList", "verbs": ["get"]}],
    "external.metrics.k8s.io": [{"name": "jobs", "namespaced": True, "kind": "ExternalMetricValueList",
                                 "verbs": ["get"]}]}
OPENAPI = {
    "swagger": "2.0", "info": {"title": "demo", "version": "1"},
    "paths": {f"{DEMO}/namespaces/{{namespace}}/notes": {"get": {
        "operationId": "listNotes", "responses": {"200": {"description": "OK"}},
        "x-kubernetes-group-version-kind": NOTE}}},
    "definitions": {
        "com.example.Text": {"type": "string"},
        "com.example.Note": {"type": "object", "x-kubernetes-group-version-kind": [NOTE], "properties": {
            "apiVersion": {"type": "string"}, "kind": {"type": "string"}, "metadata": {"type": "object"},
            "text": {"$ref": "#/definitions/com.example.Text", "description": "What the note says."}}}}}


def make_certificate(folder, name):
    """Returns the files of a certificate and its key, and the certificate as a caBundle."""
    files = f"{folder}/tls.crt", f"{folder}/tls.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                    "-days", "2", "-subj", f"/CN={name}", "-addext", f"subjectAltName=DNS:{name}",
                    "-out", files[0], "-keyout", files[1]], check=True, capture_output=True)
    with open(files[0], "rb") as file:
        return files, base64.b64encode(file.read()).decode()


def api_service(group, version, namespace, name, port, authority):
    return {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": f"{version}.{group}"},
            "spec": {"group": group, "version": version, "groupPriorityMinimum": 2000, "versionPriority": 10,
                     "service": {"namespace": namespace, "name": name, "port": port}, "caBundle": authority}}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def setup(self):
        self.request = self.server.context.wrap_socket(self.request, server_side=True)
        super().setup()

    def finish(self):
        super().finish()
        self.request.close()

    def log_message(self, *args):
        pass

    def answer(self, status, value, **headers):
        body = json.dumps(value).encode()
        self.send_response(status)
        for name, text in {"Content-Type": "application/json", "Content-Length": len(body), **headers}.items():
            self.send_header(name, text)
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status):
        self.answer(status, {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": status})

    def serve(self):
        url = urllib.parse.urlsplit(self.path)
        path, query = urllib.parse.unquote(url.path), dict(urllib.parse.parse_qsl(url.query))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if path == "/admit":
            return self.admit(json.loads(body))
        subject = dict(part[0] for part in (self.request.getpeercert() or {}).get("subject", ()))
        if subject.get("commonName") != "front-proxy-client":
            return self.refuse(401)
        self.server.seen.append((self.headers["X-Remote-User"], path, query))
        parts = path.split("/")
        if path in self.server.answers:
            return self.answer(200, self.server.answers[path])
        if len(parts) == 4 and parts[1] == "apis":
            return self.answer(200, {"kind": "APIResourceList", "apiVersion": "v1", "resources": RESOURCES[parts[2]],
                                     "groupVersion": f"{parts[2]}/{parts[3]}"})
        if path == f"{DEMO}/whoami":
            return self.answer(200, {"release": self.server.release,
                                     "headers": [[name.lower(), text] for name, text in self.headers.items()]})
        if path == f"{DEMO}/elsewhere":
            return self.answer(302, {}, Location="https://localhost/")
        if path.startswith(f"{DEMO}/namespaces/") and parts[6:7] == ["notes"]:
            return self.notes(parts[5], parts[7:], query, body)
        return self.refuse(404)

    do_GET = do_POST = do_DELETE = serve

    def admit(self, review):
        change = [{"op": "add", "path": "/metadata/labels", "value": {"release": self.server.release}}]
        self.answer(200, {**review, "request": None, "response": {
            "uid": review["request"]["uid"], "allowed": True, "patchType": "JSONPatch",
            "patch": base64.b64encode(json.dumps(change).encode()).decode()}})

    def notes(self, namespace, rest, query, body):
        notes = self.server.notes.setdefault(namespace, {})
        if self.command == "POST":
            note = json.loads(body)
            notes[note["metadata"]["name"]] = note
            for watch in self.server.watches:
                watch.put({"type": "ADDED", "object": note})
            return self.answer(201, note)
        if rest[1:] == ["echo"]:
            return self.echo()
        if rest and rest[0] not in notes:
            return self.refuse(404)
        if rest:
            return self.answer(200, notes.pop(rest[0]) if self.command == "DELETE" else notes[rest[0]])
        if "watch" in query:
            return self.watch()
        return self.answer(200, {"apiVersion": f"{GROUP}/v1", "kind": "NoteList", "metadata": {},
                                 "items": list(notes.values())})

    def watch(self):
        events = queue.Queue()
        self.server.watches.append(events)
        self.send_response(200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        while True:
            line = json.dumps(events.get()).encode() + b"\n"
            self.wfile.write(b"%x\r\n%s\r\n" % (len(line), line))

    def echo(self):
        self.send_response(101)
        self.send_header("Connection", "Upgrade")
        self.send_header("Upgrade", "echo")
        self.end_headers()
        for line in self.rfile:
            self.wfile.write(self.headers["X-Remote-User"].encode() + b": " + line)


class ExtensionServer(http.server.ThreadingHTTPServer):
    """Trusts clients of `front_proxy`, an authority in PEM. `answers` has fixed ones by their path; `seen` gets
    (user, path, query) of each request."""

    def __init__(self, address, files, front_proxy, release="1"):
        super().__init__(address, Handler)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(*files)
        self.context.load_verify_locations(cadata=front_proxy)
        self.context.verify_mode = ssl.CERT_OPTIONAL
        self.release, self.notes, self.watches, self.seen = release, {}, [], []
        self.answers = {"/openapi/v2": OPENAPI}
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


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *args: sys.exit())
    with open(sys.argv[3]) as trusted:
        ExtensionServer(("", 8443), sys.argv[1:3], trusted.read(), sys.argv[4])
    signal.pause()
