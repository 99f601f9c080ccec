"""Joins a cluster as a node agent does, and gets its access to the API. It runs no pods."""
import http.client
import json
import socket
import struct

from connections import client_context

HELLO, REDIRECT, REFUSE, API_ACCESS = 1, 17, 18, 23


class Refused(AssertionError):
    """The masters have refused the node's hello."""


def pack(value):
    """msgpack, as far as the messages of a node need it."""
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, bytes):
        return struct.pack(">BB", 0xC4, len(value)) + value
    if isinstance(value, int):
        return struct.pack(">BI", 0xCE, value)
    if isinstance(value, str):
        return struct.pack(">BI", 0xDB, len(value.encode())) + value.encode()
    if isinstance(value, dict):
        return struct.pack(">BI", 0xDF, len(value)) + b"".join(pack(k) + pack(v) for k, v in value.items())
    return struct.pack(">BI", 0xDD, len(value)) + b"".join(map(pack, value))


class Unpacker:
    """Reads texts, small numbers and arrays; anything else ends it."""

    def __init__(self, data):
        self.data = data

    def take(self, n):
        head, self.data = self.data[:n], self.data[n:]
        return head

    def value(self):
        tag = self.take(1)[0]
        if tag < 0x80:
            return tag
        if 0x90 <= tag < 0xA0:
            return [self.value() for _ in range(tag & 15)]
        if 0xA0 <= tag < 0xC0:
            return self.take(tag & 31).decode()
        sizes = {0xD9: 1, 0xDA: 2, 0xDB: 4}
        return self.take(int.from_bytes(self.take(sizes[tag]), "big")).decode()


class FakeNode:
    """Connected from the start until close()."""

    def __init__(self, cluster, name, status=None, host="127.0.0.1", body=None, token=None):
        self.cluster, self.name, self.status, self.socket = cluster, name, status or {}, None
        self.host, self.body = host, body or {}
        self.join_token = token or (cluster.dir / "join-token").read_text().split()[0]
        ports = [cluster.port + 200 + k for k in range(cluster.masters)]
        while not self.socket:
            self.token, self.addresses = self.join(ports.pop(0), ports)

    def join(self, port, others):
        context = client_context(cafile=self.cluster.dir / "pki/ca.crt")
        link = context.wrap_socket(socket.create_connection((self.host, port), 20), server_hostname=self.host)
        hello = pack([HELLO, 1, self.join_token, self.name, "boot", self.body, self.status, 1])
        link.sendall(struct.pack(">I", len(hello)) + hello)
        stream = link.makefile("rb")
        while True:
            frame = stream.read(struct.unpack(">I", stream.read(4))[0])
            kind = frame[1]  # after the head of a short array
            if kind in (REDIRECT, REFUSE):
                stream.close()
                link.close()
                if kind == REFUSE:
                    raise Refused(frame)
                assert others, frame
                return None, None
            if kind == API_ACCESS:
                self.socket, self.stream = link, stream
                return Unpacker(frame).value()[1:]

    def close(self):
        self.stream.close()
        self.socket.close()

    def send(self, *message):
        self.socket.sendall(struct.pack(">I", len(pack(message))) + pack(message))

    def refusal(self):
        """Waits until the master closes the connection, and returns its reason."""
        while head := self.stream.read(4):
            frame = self.stream.read(struct.unpack(">I", head)[0])
            if frame[1] == REFUSE:
                return Unpacker(frame).value()[1]
        return None

    def call(self, method, path, body=None, address=None):
        """Calls the API as the node. Returns (status, decoded JSON)."""
        context = client_context(cafile=self.cluster.dir / "pki/ca.crt")
        connection = http.client.HTTPSConnection(address or self.addresses[0], context=context, timeout=20)
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Authorization": f"Bearer {self.token}", "Content-Type": kind})
            answer = connection.getresponse()
            return answer.status, json.loads(answer.read())
        finally:
            connection.close()
