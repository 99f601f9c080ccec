"""An HTTP or SOCKS5 proxy on loopback that requires a login. Every tunnel leads to the requested port on 127.0.0.1."""
import base64
import http.server
import select
import socket
import threading


class Handler(http.server.BaseHTTPRequestHandler):
    disable_nagle_algorithm = True
    scheme = "http"

    def log_message(self, *args):
        pass

    def do_CONNECT(self):
        if self.headers["Proxy-Authorization"] != "Basic " + base64.b64encode(b"ann:p@ss").decode():
            self.send_error(407)
            return
        self.relay(int(self.path.rsplit(":", 1)[1]), b"HTTP/1.0 200 OK\r\n\r\n")

    def relay(self, port, reply):
        with socket.create_connection(("127.0.0.1", port)) as server:
            server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.server.tunnels += 1
            self.wfile.write(reply)
            other = {server: self.connection, self.connection: server}
            while data := (source := select.select(other, [], [])[0][0]).recv(1 << 16):
                other[source].sendall(data)


class SocksHandler(Handler):
    scheme = "socks5"

    def handle(self):
        for expected, reply in (b"\5\2\0\2", b"\5\2"), (b"\1\3ann\4p@ss", b"\1\0"), (b"\5\1\0\1\x7f\0\0\1", b""):
            assert self.rfile.read(len(expected)) == expected
            self.wfile.write(reply)
        self.relay(int.from_bytes(self.rfile.read(2), "big"), b"\5\0\0\1" + bytes(6))


class ConnectProxy(http.server.ThreadingHTTPServer):
    def __init__(self, add_cleanup, handler=Handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.tunnels = 0
        self.url = f"{handler.scheme}://ann:p%40ss@127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        add_cleanup(self.server_close)
        add_cleanup(self.shutdown)

    def handle_error(self, request, client_address):
        """Either end of a tunnel may be killed."""
