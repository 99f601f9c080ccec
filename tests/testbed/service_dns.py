"""Answers queries for the IPv4 addresses of Services, in place of CoreDNS. It forwards nothing."""
import contextlib
import socket
import struct
import time

from api_client import Client, Server
from data import Error, Json

CLUSTER_IP = "10.96.0.10"
SUFFIX = ".svc.cluster.local"
TTL_SECONDS = 5
HEADER_BYTES = 12


class ServiceDns:
    def __init__(self, address: str, server: Server) -> None:
        self.server, self.client = server, Client(server)
        self.cache: dict[str, tuple[float, Json]] = {}
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        ports = [{"name": "dns", "port": 53, "protocol": "UDP"}]
        self.client.send("POST", "/api/v1/namespaces/kube-system/services",
                         {"metadata": {"name": "kube-dns"}, "spec": {"clusterIP": CLUSTER_IP, "ports": ports}})
        self.client.send("POST", "/api/v1/namespaces/kube-system/endpoints", {
            "metadata": {"name": "kube-dns"}, "subsets": [{"addresses": [{"ip": address}], "ports": ports}]})

    def get(self, path: str) -> Json:
        if path not in self.cache or self.cache[path][0] < time.monotonic():
            response = self.client.send("GET", path)
            self.cache[path] = time.monotonic() + TTL_SECONDS, response["body"] if response["code"] == 200 else None
        return self.cache[path][1]

    def addresses(self, name: str, aliases: int = 4) -> list[str]:
        labels = name.removesuffix(SUFFIX).split(".")
        if not name.endswith(SUFFIX) or len(labels) not in (2, 3) or not aliases:
            return []
        host, service, namespace = ["", *labels][-3:]
        found = self.get(f"/api/v1/namespaces/{namespace}/services/{service}?resourceVersion=0")
        if not found:
            return []
        if found["spec"]["type"] == "ExternalName":
            return self.addresses(found["spec"]["externalName"].rstrip("."), aliases - 1)
        if found["spec"]["clusterIP"] != "None":
            return [] if host else [found["spec"]["clusterIP"]]
        slices = self.get(f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices?resourceVersion=0"
                          f"&labelSelector=kubernetes.io/service-name%3D{service}") or {"items": []}
        return [endpoint["addresses"][0] for each in slices["items"] for endpoint in each["endpoints"] or []
                if endpoint["conditions"].get("ready", True) and host in ("", endpoint.get("hostname"))]

    def respond(self, query: bytes) -> bytes:
        labels, at = [], HEADER_BYTES
        while length := query[at]:
            labels.append(query[at + 1:at + 1 + length].decode().lower())
            at += 1 + length
        found = self.addresses(".".join(labels))
        asks_for_ipv4 = query[at + 1:at + 3] == b"\0\1"
        records = [struct.pack("!HHHIH", 0xc000 | HEADER_BYTES, 1, 1, TTL_SECONDS, 4) + socket.inet_aton(address)
                   for address in found if asks_for_ipv4]
        flags = 0x8580 if found else 0x8583  # The answer is authoritative, with the code NOERROR or NXDOMAIN.
        return b"".join([query[:2], struct.pack("!5H", flags, 1, len(records), 0, 0), query[HEADER_BYTES:at + 5],
                         *records])

    def serve_forever(self) -> None:
        while True:
            query, sender = self.socket.recvfrom(4096)
            with contextlib.suppress(IndexError, ValueError, OSError):
                try:
                    self.socket.sendto(self.respond(query), sender)
                except Error:  # The API server is restarting, and the resolver will ask again.
                    self.client = Client(self.server)
