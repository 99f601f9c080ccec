"""Servers that stand for systems outside the cluster. They listen in the incident's private network namespace."""
import base64
import http.server
import json
import pathlib
import ssl
import subprocess
import threading
from typing import Any, Callable

import tenant

ADDRESS = f"203.0.113.{tenant.NUMBER}" if tenant.NUMBER else "192.0.2.10"
Respond = Callable[[str, str, bytes], tuple[int, bytes]]  # It takes the path, the Authorization header and the body.


def certificate(directory: pathlib.Path, name: str, *options: str) -> tuple[pathlib.Path, pathlib.Path]:
    """Creates a certificate, self-signed unless the options name a CA. Returns its file and the key's."""
    crt, key = directory / f"{name}.crt", directory / f"{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-days", "30", "-subj", f"/CN={name}", "-out", crt, "-keyout", key, *options],
                   check=True, capture_output=True)
    return crt, key


class Server:
    def __init__(self, port: int, respond: Respond = lambda *_: (200, b"ok"),
                 tls: ssl.SSLContext | None = None) -> None:
        self.respond = respond
        self.url = f"http{'s' if tls else ''}://{ADDRESS}:{port}"
        owner = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, body = owner.respond(self.path, self.headers.get("Authorization", ""), request)
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_POST = do_GET

            def log_message(self, format: str, *args: Any) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer((ADDRESS, port), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def fail(self, status: int) -> None:
        self.respond = lambda *_: (status, b"error")

    def stop(self) -> None:
        self.server.shutdown()
        self.server.server_close()


def webhook(directory: pathlib.Path, host: str) -> tuple[Server, str]:
    """Starts an admission webhook on port 8443 that allows everything. Returns it and its caBundle."""
    def allow(path: str, authorization: str, body: bytes) -> tuple[int, bytes]:
        review = json.loads(body)
        review["response"] = {"uid": review.pop("request")["uid"], "allowed": True}
        return 200, json.dumps(review).encode()

    crt, key = certificate(directory, host, "-addext", f"subjectAltName=DNS:{tenant.localize(host)},IP:{ADDRESS}")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(crt, key)
    return Server(8443, allow, tls), base64.b64encode(crt.read_bytes()).decode()
