"""An HTTP proxy that looks into its tunnels to the masters. It records the requests, and can damage responses."""
import base64
import contextlib
import dataclasses
import http.client
import http.server
import re
import socket
import ssl
import subprocess
import threading

from machines import tls_of


@dataclasses.dataclass
class Request:
    master: str
    method: str
    path: str
    headers: http.client.HTTPMessage


class Api(http.server.BaseHTTPRequestHandler):
    """Serves the inside of one tunnel. Its client_address is the host and port of the master."""
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *args):
        pass

    def handle(self):
        self.upstream = http.client.HTTPSConnection(*self.client_address, context=self.server.admin_tls, timeout=120)
        with contextlib.closing(self.upstream):
            super().handle()

    def forward(self):
        request = Request(self.server.names[self.client_address[0]], self.command, self.path, self.headers)
        self.server.requests.append(request)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault = self.server.fault(request)
        if isinstance(fault, tuple):
            self.reply(*fault)
            return
        self.upstream.putrequest(self.command, self.path, skip_host=True, skip_accept_encoding=True)
        for name, value in self.headers.items():
            self.upstream.putheader(name, value)
        self.upstream.endheaders(body)
        response = self.upstream.getresponse()
        headers = {name: value for name, value in response.getheaders()
                   if name.lower() not in ("content-length", "transfer-encoding")}
        if fault:
            start = response.read1()
            self.reply(response.status, headers, start[:len(start) // 2], missing=fault == "disconnect")
            self.close_connection = True
            return
        self.begin(response.status, {**headers, "Transfer-Encoding": "chunked"})
        while data := response.read1():
            self.wfile.write(b"%x\r\n%s\r\n" % (len(data), data))
        response.close()
        self.wfile.write(b"0\r\n\r\n")

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = forward

    def begin(self, status, headers):
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def reply(self, status, headers, body, missing=0):
        self.begin(status, {**headers, "Content-Length": len(body) + missing, "Connection": "close"})
        self.wfile.write(body)


class Tunnel(http.server.BaseHTTPRequestHandler):
    def log_message(self, *args):
        pass

    def do_CONNECT(self):
        host, _, port = self.path.rpartition(":")
        if host not in self.server.names:
            self.send_error(403)
            return
        try:
            socket.create_connection((host, int(port))).close()
        except OSError:
            self.send_error(502)
            return
        self.send_response(200)
        self.end_headers()
        with self.server.tls.wrap_socket(self.connection, server_side=True) as inside:
            Api(inside, (host, int(port)), self.server)


class ApiGateway(http.server.ThreadingHTTPServer):
    """fault(request) decides each response. With "disconnect", the connection ends in the middle of the body. With
    "shorten", half of the body is sent as if it were whole. (status, headers, body) answers instead of the master."""
    request_queue_size = 128

    def __init__(self, masters, add_cleanup):
        super().__init__(("127.0.0.1", 0), Tunnel)
        self.names, folder = {m.address: m.name for m in masters}, masters[0].scratch
        admin = masters[0].kubeconfig.read_text()
        self.admin_tls = tls_of(admin, folder)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=logship-ca-gateway",
                        "-addext", "subjectAltName=" + ",".join(f"IP:{address}" for address in self.names),
                        "-keyout", "gateway.key", "-out", "gateway.crt"], cwd=folder, check=True, capture_output=True)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(folder / "gateway.crt", folder / "gateway.key")
        # This kubeconfig trusts only the gateway, so a client that ignores the proxy cannot talk to any master.
        ca = base64.b64encode((folder / "gateway.crt").read_bytes()).decode()
        self.kubeconfig = folder / "gateway.conf"
        self.kubeconfig.write_text(re.sub(r"( +)(certificate-authority-data:) \S+",
                                          rf"\1proxy-url: http://127.0.0.1:{self.server_port}\n\1\2 {ca}", admin))
        self.reset()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        add_cleanup(self.server_close)
        add_cleanup(self.shutdown)

    def reset(self, fault=lambda request: None):
        self.requests, self.fault = [], fault

    def handle_error(self, request, client_address):
        """Either end of a tunnel may go away at any time."""
