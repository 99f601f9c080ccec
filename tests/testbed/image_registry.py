"""A read-only registry for the images of an OCI layout, which are tagged as `scripts/make-image` does it."""
import http.server
import json
import pathlib
import re
import urllib.parse

PORT = 5000
TAG = "org.opencontainers.image.ref.name"


class Registry(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, address: str, layout: pathlib.Path) -> None:
        super().__init__((address, PORT), Handler)
        self.layout = layout

    def digest_of(self, image: str) -> str:
        short = image.removeprefix("docker.io/").removeprefix("library/")
        tags = {re.sub("[/:]", "_", name) for name in (image, short, short.removesuffix(":latest"))}
        entries = json.loads((self.layout / "index.json").read_text())["manifests"]
        return next((entry["digest"] for entry in entries if entry.get("annotations", {}).get(TAG) in tags), "")


class Handler(http.server.BaseHTTPRequestHandler):
    server: Registry

    def do_GET(self) -> None:
        path, _, query = self.path.partition("?")
        parts = re.fullmatch(r"/v2/(.+)/(manifests|blobs)/(sha256:\w+|[\w.-]+)", path)
        if not parts:
            return self.send_error(404)
        name, kind, reference = parts.groups()
        host = dict(urllib.parse.parse_qsl(query)).get("ns")  # containerd tells a mirror which registry it stands for.
        digest = reference if ":" in reference else self.server.digest_of(f"{host}/{name}:{reference}")
        blob = self.server.layout / "blobs" / digest.replace(":", "/")
        if not blob.is_file():
            return self.send_error(404)
        self.send_response(200)
        self.send_header("Content-Type", "application/vnd.oci.image.manifest.v1+json" if kind == "manifests"
                         else "application/octet-stream")
        self.send_header("Content-Length", str(blob.stat().st_size))
        self.send_header("Docker-Content-Digest", digest)
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(blob.read_bytes())

    do_HEAD = do_GET

    def log_message(self, format: str, *args: object) -> None:
        pass
