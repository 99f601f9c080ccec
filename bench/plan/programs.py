"""What the real program of a container does that others wait for. Each action may be repeated without effect."""
import base64
import copy
import dataclasses
import functools
import subprocess
from collections.abc import Sequence
from typing import Any, Protocol
from urllib.parse import quote

from case import Json
from manifests import make
from testbed import Testbed, path_of


@functools.cache
def key_pair(namespace: str) -> tuple[bytes, bytes]:
    """Returns a key and a self-signed certificate for every Service of the namespace."""
    both = subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                           "-subj", "/CN=stand-in", "-addext", f"subjectAltName=DNS:*.{namespace}.svc",
                           "-keyout", "-"], check=True, capture_output=True).stdout
    start = both.index(b"-----BEGIN CERTIFICATE")
    return both[:start], both[start:]


@dataclasses.dataclass
class Account:
    """A program's access to the API. It has the permissions of its pod, and its own name as a field manager."""
    bed: Testbed
    namespace: str
    name: str
    manager: str

    def read(self, kind: str, name: str) -> Any:
        """The administrator reads, because a real program may have the right to watch but not to get."""
        return self.bed.call("GET", path_of(kind, self.namespace, name), accept=[404])

    def write(self, method: str, path: str, item: Json, query: str = "") -> None:
        self.bed.call(method, f"{path}?fieldManager={self.manager}{query}", item,
                      user=f"system:serviceaccount:{self.namespace}:{self.name}")


class Action(Protocol):
    def do(self, account: Account) -> None:
        """Raises an error if the action cannot be done yet."""


@dataclasses.dataclass
class Creates:
    item: Json

    def do(self, account: Account) -> None:
        if not account.read(self.item["kind"], self.item["metadata"]["name"]):
            account.write("POST", path_of(self.item["kind"], account.namespace), self.item)


@dataclasses.dataclass
class Issues:
    """Creates a Secret, or fills one that the chart has left empty.

    Its entries whose names end in `key` get a private key, and the others a certificate."""
    name: str
    keys: str = "ca.crt tls.crt tls.key"

    def do(self, account: Account) -> None:
        key, certificate = (base64.b64encode(each).decode() for each in key_pair(account.namespace))
        data = {name: key if name.endswith("key") else certificate for name in self.keys.split()}
        if not (found := account.read("Secret", self.name)):
            Creates(make("Secret", self.name, data=data)).do(account)
        elif not found.get("data"):
            account.write("PUT", path_of("Secret", account.namespace, self.name), found | {"data": data})


@dataclasses.dataclass
class Injects:
    """Writes the `caBundle` and any further fields of an APIService, a conversion or a configuration's webhooks."""
    kind: str
    name: str
    fields: Json = dataclasses.field(default_factory=dict)
    method: str = "PUT"  # A program's role usually allows only the method that it uses.

    def do(self, account: Account) -> None:
        path = path_of(self.kind, name=self.name)
        before = account.bed.call("GET", path)
        item, bundle = copy.deepcopy(before), base64.b64encode(key_pair(account.namespace)[1]).decode()
        for part in item.get("webhooks") or [item["spec"].get("conversion", {}).get("webhook", item["spec"])]:
            part.get("clientConfig", part)["caBundle"] = bundle
            part.update(self.fields)
        if item != before:
            account.write(self.method, path, item)


@dataclasses.dataclass
class Labels:
    """Adds labels to the objects of a kind that a selector finds."""
    kind: str
    selector: str
    labels: dict[str, str]
    method: str = "PUT"

    def do(self, account: Account) -> None:
        for item in account.bed.items(self.kind, account.namespace, query=f"?labelSelector={quote(self.selector)}"):
            metadata = item["metadata"]
            if not self.labels.items() <= metadata["labels"].items():
                metadata["labels"] |= self.labels
                account.write(self.method, path_of(self.kind, account.namespace, metadata["name"]), item)


@dataclasses.dataclass
class Tries:
    """Creates a custom resource in a dry run, which needs its definition and its webhooks."""
    item: Json

    def do(self, account: Account) -> None:
        path = path_of(self.item["kind"], account.namespace, version=self.item["apiVersion"])
        account.write("POST", path, self.item, "&dryRun=All")


@dataclasses.dataclass
class Program:
    container: str
    manager: str  # This is the name of the executable, which Kubernetes records as the owner of the fields it writes.
    actions: Sequence[Action]

    def run(self, bed: Testbed, namespace: str, account: str) -> None:
        for action in self.actions:
            action.do(Account(bed, namespace, account, self.manager))
