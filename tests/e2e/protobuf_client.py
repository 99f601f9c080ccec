"""A client of the API that speaks protobuf wherever client-go does, and protobuf's wire form by field numbers."""
import calendar
import collections
import functools
import http.client
import json
import ssl
import time

from cluster import HERE
from connections import client_context

MEDIA = "application/vnd.kubernetes.protobuf"
MAGIC = b"k8s\0"
EMBEDDED = {"persistentVolumeSource", "volumeSource", "localObjectReference"}  # JSON has their fields one level up
TIME = "%Y-%m-%dT%H:%M:%S"


def varint(n):
    n &= (1 << 64) - 1
    return bytes([n]) if n < 0x80 else bytes([n & 0x7f | 0x80]) + varint(n >> 7)


def pack(fields):
    """{number: value}; a value is a number, a text, bytes, such a dict, or a list of these."""
    out = b""
    for number, values in fields.items():
        for value in values if isinstance(values, list) else [values]:
            if isinstance(value, int):
                out += varint(number << 3) + varint(value)
                continue
            data = pack(value) if isinstance(value, dict) else value.encode() if isinstance(value, str) else value
            out += varint(number << 3 | 2) + varint(len(data)) + data
    return out


def unpack(data):
    """{number: [a number or bytes, ...]}"""
    fields, at = collections.defaultdict(list), 0

    def take():
        nonlocal at
        n = shift = 0
        while True:
            n, shift, at = n | (data[at] & 0x7f) << shift, shift + 7, at + 1
            if data[at - 1] < 0x80:
                return n
    while at < len(data):
        tag, value = take(), take()
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        fields[tag >> 3].append(value)
    return fields


@functools.cache
def messages():
    """{"core.v1.Pod": {field: (number, whether it repeats, type)}}"""
    table = collections.defaultdict(dict)
    for line in (HERE.parent.parent / "src/proto/schema/protobuf.tsv").read_text().splitlines()[1:]:
        package, message, name, number, label, type = line.split("\t")[:6]
        table[f"{package}.{message}"][name] = int(number), label == "repeated", type
    return dict(table)


@functools.cache
def resolve(type, within):
    local = within.rpartition(".")[0] + "." + type
    return local if local in messages() else next((m for m in messages() if type.endswith(m)), type)


def encode(type, value):
    if type.endswith("Quantity"):
        return {1: value}
    if type.endswith("Time"):
        return {1: calendar.timegm(time.strptime(value[:19], TIME))}
    if type.endswith("FieldsV1"):
        return {1: json.dumps(value)}
    if type not in messages():
        return value
    out = {}
    for name, (number, repeats, inner) in messages()[type].items():
        if name in EMBEDDED:
            out[number] = encode(resolve(inner, type), value)
        elif name in value and inner.startswith("map<"):
            inner = resolve(inner[:-1].split(", ")[1], type)
            out[number] = [{1: key, 2: encode(inner, one)} for key, one in value[name].items()]
        elif name in value:
            out[number] = [encode(resolve(inner, type), one) for one in (value[name] if repeats else [value[name]])]
    return out


def decode(type, data):
    if type not in messages():
        return data.decode() if type == "string" else bool(data) if type == "bool" else data
    fields, out = unpack(data), {}
    if type.endswith("Quantity"):
        return fields[1][0].decode()
    if type.endswith("Time"):
        return time.strftime(TIME + "Z", time.gmtime(fields[1][0])) if fields[1] else None
    if type.endswith("FieldsV1"):
        return json.loads(fields[1][0])
    for name, (number, repeats, inner) in messages()[type].items():
        if inner.startswith("map<") and fields[number]:
            inner = resolve(inner[:-1].split(", ")[1], type)
            out[name] = {e[1][0].decode(): decode(inner, (e[2] or [b""])[0]) for e in map(unpack, fields[number])}
        elif values := [decode(resolve(inner, type), one) for one in fields[number]]:
            out.update(values[0] if name in EMBEDDED else {name: values if repeats else values[0]})
    return {name: value for name, value in out.items() if value not in (None, "")}


def type_of(version, kind):
    group, _, version = version.rpartition("/")
    return "apis.meta.v1.Status" if kind == "Status" else f"{group.split('.')[0] or 'core'}.{version}.{kind}"


def encode_object(value):
    return MAGIC + pack({1: {1: value["apiVersion"], 2: value["kind"]},
                         2: encode(type_of(value["apiVersion"], value["kind"]), value)})


def decode_object(data):
    assert data.startswith(MAGIC), data[:200]
    envelope = unpack(data[len(MAGIC):])
    version, kind = (unpack(envelope[1][0])[number][0].decode() for number in (1, 2))
    value = {"apiVersion": version, "kind": kind, **decode(type_of(version, kind), envelope[2][0])}
    for item in value.get("items", []):
        item.update(apiVersion=version, kind=kind.removesuffix("List"))
    return value


class Client:
    """With a token, on one connection. Custom kinds have no protobuf form."""

    def __init__(self, cluster, token):
        context = client_context(cafile=cluster.dir / "pki/ca.crt")
        self.connect = lambda: http.client.HTTPSConnection("127.0.0.1", cluster.port, context=context, timeout=60)
        self.connection = self.connect()
        self.headers = {"Authorization": f"Bearer {token}", "Accept": MEDIA}
        self.warnings = []

    def call(self, method, path, body=None, patch=None, allow=()):
        """Returns the answer; None for a status in `allow`. patch: "merge", "strategic-merge" or "json"."""
        custom = path.startswith("/apis/snapshot.")
        media = f"application/{patch}-patch+json" if patch else "application/json" if custom else MEDIA
        data = None if body is None else encode_object(body) if media == MEDIA else json.dumps(body)
        headers = {**self.headers, "Content-Type": media, "Accept": "application/json" if custom else MEDIA}
        try:
            self.connection.request(method, path, data, headers)
            answer = self.connection.getresponse()
        except (ConnectionError, ssl.SSLError):  # it was idle for long
            self.connection.close()
            self.connection.request(method, path, data, headers)
            answer = self.connection.getresponse()
        data = answer.read()
        self.warnings += answer.headers.get_all("Warning", [])
        if answer.status in allow:
            return None
        if answer.status == 409:  # `eventually` tries again, as the sidecars do
            raise ValueError(f"{method} {path}: {data!r}")
        if answer.status >= 300:
            raise RuntimeError(f"{method} {path}: {answer.status} {data!r}")
        return json.loads(data) if custom else decode_object(data)

    def list(self, path):
        return self.call("GET", path).get("items", [])

    def watch_list(self, path):
        """The objects that a watch sends first, as informers ask for them."""
        connection, objects = self.connect(), []
        connection.request("GET", path + "?watch=true&allowWatchBookmarks=true&sendInitialEvents=true"
                           "&resourceVersionMatch=NotOlderThan", headers=self.headers)
        try:
            answer = connection.getresponse()
            assert (answer.status, answer.headers["Content-Type"]) == (200, MEDIA + ";stream=watch"), answer.read(300)
            while True:
                event = unpack(answer.read(int.from_bytes(answer.read(4), "big")))
                if event[1] == [b"BOOKMARK"]:
                    return objects
                objects.append(decode_object(unpack(event[2][0])[1][0]))
        finally:
            connection.close()
