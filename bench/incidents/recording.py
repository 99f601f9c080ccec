"""Saves the container logs of a staged cluster, and later presents the cluster as it was at the question."""
import contextlib
import http.client
import http.server
import json
import pathlib
import re
import ssl
import threading
import urllib.parse
from typing import Any, Iterator

import tenant
from api import ApiError, User
from outside import certificate

LOG_PATH = re.compile("/api/v1/namespaces/([^/]+)/pods/([^/]+)/log")


def read_logs(admin: User) -> dict[str, str]:
    """Returns the logs of all containers. The keys are NAMESPACE/POD/CONTAINER/PREVIOUS."""
    logs = {}
    for pod in admin.call("GET", "/api/v1/pods")["items"]:
        namespace, name, status = pod["metadata"]["namespace"], pod["metadata"]["name"], pod["status"]
        if not tenant.uses(namespace):
            continue
        for container in status.get("initContainerStatuses", []) + status.get("containerStatuses", []):
            for previous in ("false", "true") if container.get("restartCount") else ("false",):
                query = f"tailLines=200&container={container['name']}&previous={previous}"
                with contextlib.suppress(ApiError, OSError, http.client.HTTPException):
                    logs[f"{namespace}/{name}/{container['name']}/{previous}"] = admin.request(
                        "GET", f"/api/v1/namespaces/{namespace}/pods/{name}/log?{query}", timeout=3)
    return logs


class Proxy(http.server.ThreadingHTTPServer):
    def __init__(self, pki: pathlib.Path, port: int, until: object, logs: dict[str, str]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.master_port, self.until, self.logs = port, until, logs
        self.admin = ssl.create_default_context(cafile=pki / "ca.crt")
        self.admin.load_cert_chain(pki / "admin.crt", pki / "admin.key")
        self.certificate, key = certificate(pki, "recording", "-addext", "subjectAltName=IP:127.0.0.1")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.certificate, key)
        self.socket = tls.wrap_socket(self.socket, server_side=True)


class Handler(http.server.BaseHTTPRequestHandler):
    server: Proxy
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        path, _, text = self.path.partition("?")
        query = dict(urllib.parse.parse_qsl(text))
        if pod := LOG_PATH.fullmatch(path):
            self.send_log(f"{pod[1]}/{pod[2]}/{query.get('container')}/{query.get('previous', 'false')}",
                          int(query.get("tailLines", 0)), int(query.get("limitBytes", 1 << 30)))
        elif path.endswith("/what-broke") and "until" not in query:
            self.forward(f"{path}?until={self.server.until}&{text}".rstrip("&"))
        else:
            self.forward(self.path)

    def send_log(self, key: str, lines: int, size: int) -> None:
        if key in self.server.logs:
            self.reply(200, "text/plain", "".join(self.server.logs[key].splitlines(True)[-lines:]).encode()[:size])
        else:
            self.reply(404, "text/plain", b"this log was not saved")

    def forward(self, target: str) -> None:
        headers = {k: v for k, v in self.headers.items() if k.lower() not in ("host", "accept-encoding")}
        master = http.client.HTTPSConnection("127.0.0.1", self.server.master_port, context=self.server.admin)
        with contextlib.closing(master):
            master.request("GET", target, headers=headers)
            response = master.getresponse()
            self.reply(response.status, response.getheader("Content-Type", ""), response.read())

    def reply(self, status: int, media: str, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Type", media)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Connection", "close")
        with contextlib.suppress(OSError):  # The client does not wait long for its second query.
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:
        pass


@contextlib.contextmanager
def as_recorded(directory: pathlib.Path, port: int, until: object, logs: dict[str, str]) -> Iterator[pathlib.Path]:
    """Yields the kubeconfig of a proxy to the master. With `--until` instead, the client would not read logs."""
    pki, kubeconfig = directory / "pki", directory / "recording.kubeconfig"
    with Proxy(pki, port, until, logs) as proxy:
        kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"https://127.0.0.1:{proxy.server_port}",
                                                   "certificate-authority": str(proxy.certificate)}}],
            "users": [{"name": "u", "user": {"client-certificate": str(pki / "admin.crt"),
                                             "client-key": str(pki / "admin.key")}}]}))
        threading.Thread(target=proxy.serve_forever, args=[0.05], daemon=True).start()
        try:
            yield kubeconfig
        finally:
            proxy.shutdown()
