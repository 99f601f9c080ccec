"""A master that gets SIGTERM lets its running requests finish."""
import concurrent.futures
import contextlib
import json
import signal
import socket
import threading

from cluster import ClusterTest, config_map, eventually
from webhook_server import WebhookServer, configuration

MAPS = "/api/v1/namespaces/default/configmaps"


class Shutdown(ClusterTest):

    def refuses_connections(self, master):
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", self.cluster.port + master - 1)) != 0

    def create_over_http1(self, name, master):
        with contextlib.closing(self.cluster.connect(master, timeout=60)) as connection:
            connection.request("POST", MAPS, json.dumps(config_map(name)), {"Content-Type": "application/json"})
            answer = connection.getresponse()
            return answer.status, answer.getheader("Connection")

    def open_stream(self, path, master):
        connection = self.cluster.connect(master, timeout=60)
        self.addCleanup(connection.close)
        connection.request("GET", path)
        return connection.getresponse()

    def begin_readiness_probe(self, master):
        """Returns a function that completes a request for /readyz and returns the answer. A draining master takes no
        new connections, but it waits for the body of a request that has begun."""
        connection = self.cluster.connect(master, timeout=60)
        self.addCleanup(connection.close)
        connection.request("GET", "/readyz", headers={"Content-Length": "1", "Expect": "100-continue"})
        self.assertIn(b" 100 ", connection.sock.recv(1024))

        def complete():
            connection.send(b" ")
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        return complete

    def stop_with_requests(self, master):
        """One request of HTTP/1.1 and one of kubectl, which speaks HTTP/2, wait for the webhook meanwhile."""
        c, names = self.cluster, [f"one-{master}", f"two-{master}"]
        self.release.clear()
        watch = self.open_stream(f"{MAPS}?watch=true&allowWatchBookmarks=true", master)
        self.open_stream("/logship/log?follow=true", master)
        complete_probe = self.begin_readiness_probe(master)
        plain = self.pool.submit(self.create_over_http1, names[0], master)
        multiplexed = self.pool.submit(c.kubectl, "create", "configmap", names[1], master=master)
        eventually(lambda: {r["name"] for r in self.webhook.requests("hold")} >= set(names))
        for _ in range(2):
            c.kill(f"m{master}", signal.SIGTERM, settle=False)
        watch.read()  # This fails unless the stream has its proper end.
        eventually(lambda: self.refuses_connections(master))
        self.release.set()
        status, text = complete_probe()
        self.assertEqual(status, 500)
        self.assertIn("[-]shutdown failed", text)
        self.assertEqual(plain.result(), (201, "close"))
        multiplexed.result()
        eventually(lambda: not c.running(f"m{master}"))
        self.assertNotIn("requests are still running", c.process_log(f"m{master}"))

    def test_requests_that_wait_for_a_webhook_get_their_answers(self):
        c = self.cluster
        self.release, self.pool = threading.Event(), concurrent.futures.ThreadPoolExecutor()
        self.addCleanup(self.pool.shutdown)
        self.addCleanup(self.release.set)
        self.webhook = WebhookServer(self, hold=lambda request: {
            "allowed": request["name"].startswith("probe") or self.release.wait(60)})
        c.create(configuration("Validating", "hold", self.webhook.webhook("hold", timeoutSeconds=30)), namespace=None)
        eventually(lambda: c.call("POST", MAPS, {"metadata": {"generateName": "probe"}}) and self.webhook.seen)

        self.stop_with_requests(int(c.leader()[1:]) % 3 + 1)
        c.up()
        self.stop_with_requests(int(c.leader()[1:]))

        # `down` stops the masters that such a request needs, so it does not wait for it, and need not kill them.
        self.release.clear()
        self.pool.submit(self.create_over_http1, "last", int(c.leader()[1:]))
        eventually(lambda: "last" in {r["name"] for r in self.webhook.requests("hold")})
        self.assertNotIn("killed", c.logship("down", "--dir", c.dir).stdout)
