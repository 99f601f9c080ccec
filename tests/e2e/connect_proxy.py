"""An HTTP proxy on loopback that requires a login. It connects every tunnel to the requested port on 127.0.0.1."""
import base64
import http.server
import select
import socket
import threading


class Handler(http.server.BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def log_message(self, *args):
        pass

    def do_CONNECT(self):
        if self.headers["Proxy-Authorization"] != "Basic " + base64.b64encode(b"ann:p@ss").decode():
            self.send_error(407)
            return
        with socket.create_connection(("127.0.0.1", int(self.path.rsplit(":", 1)[1]))) as server:
            self.server.tunnels += 1
            self.send_response(200)
            self.end_headers()
            other = {server: self.connection, self.connection: server}
            while data := (source := select.select(other, [], [])[0][0]).recv(1 << 16):
                other[source].sendall(data)


class ConnectProxy(http.server.ThreadingHTTPServer):
    def __init__(self, add_cleanup):
        super().__init__(("127.0.0.1", 0), Handler)
        self.tunnels = 0
        self.url = f"http://ann:p%40ss@127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        add_cleanup(self.server_close)
        add_cleanup(self.shutdown)

    def handle_error(self, request, client_address):
        """Either end of a tunnel may be killed."""
