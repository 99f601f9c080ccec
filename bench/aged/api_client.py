"""A small client for the masters of a `logship up` directory."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

TOP = pathlib.Path(__file__).resolve().parents[2]
LOGSHIP = os.environ.get("LOGSHIP", str(TOP / "build" / "logship"))
MASTERS = "m1", "m2", "m3"
IDLE_SECONDS = 10  # An older connection is not reused, because the server may be about to close it.
METADATA_ONLY = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"
Json = dict[str, Any]


class RequestError(Exception):
    pass


class Client:
    """Several threads may use one instance. Each has its own connections."""

    def __init__(self, directory: pathlib.Path, port: int) -> None:
        self.directory, self.port = directory, port
        self.master = MASTERS[0]  # This master gets the requests that name none.
        self.local = threading.local()
        self.tls = ssl.create_default_context(cafile=directory / "pki/ca.crt")
        self.tls.set_ecdh_curve("prime256v1")
        self.tls.load_cert_chain(directory / "pki/admin.crt", directory / "pki/admin.key")

    def request(self, method: str, path: str, body: Json | None = None, master: str = "",
                accept: str = "application/json") -> bytes:
        master = master or self.master
        connection, used = vars(self.local).pop(master, (None, 0))
        if not connection or time.monotonic() - used > IDLE_SECONDS:
            connection = http.client.HTTPSConnection("127.0.0.1", self.port + MASTERS.index(master), context=self.tls,
                                                     timeout=120)
        media = "application/merge-patch+json" if method == "PATCH" else "application/json"
        try:
            connection.request(method, path, body and json.dumps(body, separators=(",", ":")).encode(),
                               {"Content-Type": media, "Accept": accept})
            response = connection.getresponse()
            data = bytes(response.read())
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            raise RequestError(f"{method} {path} at {master}: {error!r}") from error
        vars(self.local)[master] = connection, time.monotonic()
        if response.status > 299:
            raise RequestError(f"{method} {path} at {master}: {response.status} {data[:500].decode()}")
        return data

    def get(self, path: str, master: str = "") -> Json:
        return dict(json.loads(self.request("GET", path, master=master)))

    def create(self, manifest: Json, master: str = "") -> Json:
        """Returns the metadata of the new object."""
        return dict(json.loads(self.request("POST", collection(manifest), manifest, master, METADATA_ONLY))["metadata"])

    def metric(self, name: str, master: str) -> dict[str, float]:
        """Returns the values of a metric by the text of their labels."""
        text = self.request("GET", "/metrics", master=master, accept="*/*").decode()
        return {labels: float(value) for labels, value in re.findall(rf"(?m)^{name}(?:{{(.*)}})? (\S+)$", text)}

    def pids(self) -> dict[str, int]:
        return {name: int(pid) for name, pid in map(str.split, (self.directory / "pids").read_text().splitlines())}


def collection(manifest: Json) -> str:
    """Returns the path at which the object is created."""
    version, namespace = manifest["apiVersion"], manifest["metadata"].get("namespace")
    scope = f"namespaces/{namespace}/" if namespace else ""
    plural = manifest["kind"].lower() + ("es" if manifest["kind"].endswith("s") else "s")
    return f"/api{'s' if '/' in version else ''}/{version}/{scope}{plural}"


def wait_for(what: str, condition: Callable[[], object], seconds: float = 600) -> None:
    """A request that fails counts as "not yet"."""
    deadline, reason = time.monotonic() + seconds, ""
    while time.monotonic() < deadline:
        try:
            if condition():
                return
            reason = ""
        except RequestError as error:
            reason = f": {error}"
        time.sleep(0.1)
    raise RequestError(f"waited {seconds} s for {what}{reason}")


def start_processes(directory: pathlib.Path, port: int, *options: str) -> None:
    subprocess.run([LOGSHIP, "up", "--dir", directory, "--api-port", str(port), "--detach", *options], check=True,
                   stdout=subprocess.DEVNULL)


@contextlib.contextmanager
def running_cluster(directory: pathlib.Path, port: int, *options: str) -> Iterator[Client]:
    try:
        start_processes(directory, port, *options)
        yield Client(directory, port)
    finally:
        subprocess.run([LOGSHIP, "down", "--dir", directory], check=False, stdout=subprocess.DEVNULL)
