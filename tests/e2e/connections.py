"""Makes TLS handshakes cheap and rare, because one takes as much CPU time as ten requests."""
import collections
import contextlib
import select
import ssl
import time

# A server closes no connection this early for being idle, and a change of its certificates is soon noticed.
REUSED_FOR_SECONDS = 1.0


def client_context(**authority):
    """Returns a TLS context that trusts `cafile` or `cadata`, and exchanges keys on the curve P-256. A system may
    prefer P-384, for which OpenSSL 3.0 has no fast code, so that a handshake takes several times as long."""
    context = ssl.create_default_context(**authority)
    context.set_ecdh_curve("prime256v1")
    return context


class Connections:
    """Keeps HTTP connections for a moment. Several threads may use one instance."""

    def __init__(self):
        self.idle = collections.defaultdict(list)  # (connection, the time at which it was opened), by key

    def take_idle(self, key):
        with contextlib.suppress(IndexError):
            while True:
                connection, opened = self.idle[key].pop()
                closed_by_server = select.poll()
                closed_by_server.register(connection.sock, select.POLLIN)
                if time.monotonic() - opened < REUSED_FOR_SECONDS and not closed_by_server.poll(0):
                    return connection, opened
                connection.close()
        return None

    @contextlib.contextmanager
    def borrow(self, key, connect):
        """Lends a connection for one whole exchange. connect() makes one if none with this key is idle."""
        connection, opened = self.take_idle(key) or (connect(), time.monotonic())
        try:
            yield connection
        except BaseException:
            connection.close()
            raise
        if connection.sock:
            self.idle[key].append((connection, opened))

    def close(self):
        for key in list(self.idle):
            for connection, _ in self.idle.pop(key):
                connection.close()
