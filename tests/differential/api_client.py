"""A client of the Kubernetes API that is configured by a kubeconfig and returns answers as they are."""
import base64
import http.client
import json
import pathlib
import ssl
import tempfile
import urllib.parse
from collections.abc import Sequence
from dataclasses import dataclass

import data
from data import Error, Json

Headers = Sequence[tuple[str, str]]
TIMEOUT_SECONDS = 60
UNSUPPORTED = ("exec", "auth-provider", "username", "as", "proxy-url", "tls-server-name")


@dataclass(frozen=True)
class Server:
    url: urllib.parse.SplitResult
    tls: ssl.SSLContext
    token: str = ""


def entry(config: Json, section: str, name: Json) -> Json:
    for item in config.get(section + "s") or []:
        if item.get("name") == name:
            return item.get(section) or {}
    raise Error(f"the kubeconfig has no {section} '{name}'")


def read_kubeconfig(path: pathlib.Path, context_name: str | None = None) -> Server:
    config = data.read(path)
    if not isinstance(config, dict):
        raise Error(f"{path} is not a kubeconfig")
    context = entry(config, "context", context_name or config.get("current-context"))
    settings = {**entry(config, "cluster", context.get("cluster")), **entry(config, "user", context.get("user"))}
    for key in UNSUPPORTED:
        if settings.get(key):
            raise Error(f"{path}: '{key}' is not supported; connect directly, with a client certificate or a token")
    url = urllib.parse.urlsplit(settings.get("server", ""))
    if url.scheme != "https" or not url.hostname:
        raise Error(f"{path}: the server must be a URL that begins with https://")

    def content(key: str) -> str:
        if settings.get(key + "-data"):
            return base64.b64decode(settings[key + "-data"]).decode()
        return str((path.parent / settings[key]).read_text()) if settings.get(key) else ""

    try:
        tls = ssl.create_default_context(cadata=content("certificate-authority") or None)
        if settings.get("insecure-skip-tls-verify"):
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        if certificate := content("client-certificate"):
            with tempfile.NamedTemporaryFile("w") as file:  # The ssl module reads keys only from files.
                print(certificate, content("client-key"), sep="\n", file=file, flush=True)
                tls.load_cert_chain(file.name)
        return Server(url, tls, settings.get("token") or content("tokenFile").strip())
    except (OSError, ValueError) as error:
        raise Error(f"{path}: cannot load the credentials: {error}") from None


def decode(raw: bytes) -> Json:
    try:
        return json.loads(raw)
    except ValueError:
        return raw.decode(errors="backslashreplace")


class Client:
    """Sends requests over one connection. It never repeats a request."""

    def __init__(self, server: Server) -> None:
        self.server = server
        self.connection = http.client.HTTPSConnection(server.url.netloc, context=server.tls, timeout=TIMEOUT_SECONDS)

    def close(self) -> None:
        self.connection.close()

    def send(self, method: str, path: str, body: Json = None, headers: Headers = (), events: int | None = None) -> Json:
        """Returns a map of code, warnings and body. A body that is a string is sent as it is, any other as JSON.
        With `events`, the answer is a watch, and its body is the list of so many events."""
        content = b"" if body is None else (body if isinstance(body, str) else json.dumps(body)).encode()
        defaults = {"Accept": "application/json", "User-Agent": "differential"}
        if body is not None:
            defaults |= {"Content-Type": "application/json", "Content-Length": str(len(content))}
        elif method in ("POST", "PUT", "PATCH"):
            defaults["Content-Length"] = "0"
        if self.server.token:
            defaults["Authorization"] = f"Bearer {self.server.token}"
        given = {name.lower() for name, _ in headers}
        try:
            self.connection.putrequest(method, self.server.url.path.rstrip("/") + path)
            for name, value in [*(pair for pair in defaults.items() if pair[0].lower() not in given), *headers]:
                self.connection.putheader(name, value)
            self.connection.endheaders(content)
            response = self.connection.getresponse()
            if events is not None and response.status == 200:
                answer = [decode(response.readline()) for _ in range(events)]
                self.close()
            else:
                answer = decode(response.read())
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise Error(f"{method} {path} got no answer from {self.server.url.netloc}: {error!r}") from None
        return {"code": response.status, "warnings": response.headers.get_all("Warning") or [], "body": answer}
