"""Serves the admission webhooks of a scenario on the loopback address, and keeps the requests that they get."""
import base64
import http.server
import json
import pathlib
import ssl
import subprocess
import tempfile
import threading
from collections.abc import Mapping, Sequence

import field_paths
from data import Error, Json


def make_certificate(folder: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """Makes a self-signed certificate for 127.0.0.1. Returns its file and that of its key."""
    certificate, key = folder / "tls.crt", folder / "tls.key"
    try:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-days", "2", "-subj", "/CN=differential", "-addext", "subjectAltName=IP:127.0.0.1",
                        "-out", str(certificate), "-keyout", str(key)], check=True, capture_output=True)
    except (OSError, subprocess.CalledProcessError) as error:
        raise Error(f"cannot make a certificate with openssl: {error}") from None
    return certificate, key


def respond(rules: Sequence[Json], request: Json) -> Json:
    """Returns the response of the first rule that matches. A request is allowed unless that says otherwise."""
    matching = [rule["response"] for rule in rules if not field_paths.unmet(request, rule.get("when", {}))]
    response = {"uid": request["uid"], "allowed": True, **(matching[0] if matching else {})}
    if isinstance(response.get("patch"), list):
        response["patch"] = base64.b64encode(json.dumps(response["patch"]).encode()).decode()
        response.setdefault("patchType", "JSONPatch")
    return response


class Handler(http.server.BaseHTTPRequestHandler):
    server: "AdmissionServer"
    protocol_version = "HTTP/1.1"  # Connections are kept, because a handshake costs more than a review.
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        name = self.path.partition("?")[0].strip("/")
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.received[name].append(review["request"])
        body = json.dumps({"apiVersion": review["apiVersion"], "kind": review["kind"],
                           "response": respond(self.server.webhooks[name], review["request"])}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Json) -> None:
        pass


class AdmissionServer(http.server.ThreadingHTTPServer):
    def __init__(self, webhooks: Mapping[str, Sequence[Json]]) -> None:
        self.webhooks = webhooks
        self.received: dict[str, list[Json]] = {name: [] for name in webhooks}
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        with tempfile.TemporaryDirectory() as folder:
            certificate, key = make_certificate(pathlib.Path(folder))
            tls.load_cert_chain(certificate, key)
            self.authority = base64.b64encode(certificate.read_bytes()).decode()
        super().__init__(("127.0.0.1", 0), Handler)
        # The handshake is left to the thread of each connection, so that an idle one does not block the others.
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.address = f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def client_configs(self) -> Json:
        return {name: {"url": f"https://{self.address}/{name}", "caBundle": self.authority} for name in self.webhooks}

    def placeholders(self) -> dict[str, str]:
        return {self.address: "<webhook address>", self.authority: "<webhook authority>"}
