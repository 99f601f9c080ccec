"""What the player sends, waits for and deletes, against a fake client; and the forms of a kubeconfig."""
import base64
import contextlib
import http.server
import json
import pathlib
import ssl
import tempfile
import threading
import unittest

import api_client
from admission_server import make_certificate
from data import Error
from player import Player
from test_scenarios import scenario

NAMESPACE = "/api/v1/namespaces/diff-test"
NODE = "create: {apiVersion: v1, kind: Node, metadata: {name: n}}"


class FakeClient:
    """Stores what is posted, and remembers each write."""

    def __init__(self, *existing):
        self.writes = []
        self.objects = {path: {} for path in existing}
        self.objects["/api/v1"] = {"resources": [{"name": "nodes", "kind": "Node", "namespaced": False}]}
        self.objects |= {f"{NAMESPACE}/serviceaccounts/default": {}, f"{NAMESPACE}/configmaps/kube-root-ca.crt": {}}

    def close(self):
        pass

    def send(self, method, path, body=None, headers=(), events=None):
        if method != "GET":
            self.writes.append(f"{method} {path}")
        if method == "POST":
            path += "/" + body["metadata"]["name"]
            code = 409 if path in self.objects else 201
            body = self.objects.setdefault(path, {"metadata": {**body["metadata"], "uid": "u"}})
        else:
            code = 200 if path in self.objects else 404
            body = self.objects.pop(path, {}) if method == "DELETE" else self.objects.get(path, {})
        return {"code": code, "warnings": [], "body": body}


def play(client, *steps):
    return Player(client, scenario(*steps), None, seconds=0).play()


class Playing(unittest.TestCase):
    def test_an_unmet_condition_stops_the_scenario_which_still_cleans_up(self):
        client = FakeClient()
        outcome = play(client, NODE, "wait: v1 Node n, until: {body.ready: true}", "list: v1 Node")
        self.assertEqual(outcome.problems,
                         ["scenario test, step 'wait Node n': after 0 s, body.ready is null, not true"])
        self.assertEqual(list(outcome.answers), ["create Node n"])
        self.assertEqual(client.writes[2:], ["DELETE /api/v1/nodes/n", f"DELETE {NAMESPACE}"])

    def test_objects_and_namespaces_of_others_are_not_deleted(self):
        client = FakeClient("/api/v1/nodes/n")
        play(client, NODE)
        self.assertIn("/api/v1/nodes/n", client.objects)
        client = FakeClient(NAMESPACE)
        self.assertIn("creating its namespace: 409", play(client, NODE).problems[0])
        self.assertEqual(client.writes, ["POST /api/v1/namespaces"])

    def test_a_write_that_succeeded_is_not_repeated(self):
        client = FakeClient()
        self.assertIn("is not repeated", play(client, NODE + ", until: {code: 403}").problems[0])
        self.assertNotIn("/api/v1/nodes/n", client.objects)

    def test_answers_that_would_test_nothing_are_reported(self):
        outcome = play(FakeClient(), "get: v1 Node other", NODE + ", refused: true",
                       "get: v1 Node n, compare: body.spek")
        for surprise, expected in zip(outcome.surprises, ("404", "201", "body.spek selects nothing"), strict=True):
            self.assertIn(expected, surprise)


class WhoAmI(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Warning", "first")
        self.send_header("Warning", "second")
        self.end_headers()
        self.wfile.write(json.dumps([bool(self.connection.getpeercert()), self.headers["Authorization"]]).encode())

    def log_message(self, *args):
        pass


class Kubeconfigs(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.files = make_certificate(self.folder)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*self.files)
        tls.load_verify_locations(self.files[0])
        tls.verify_mode = ssl.CERT_OPTIONAL
        self.server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), WhoAmI))
        self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(self.server.shutdown)

    def ask(self, cluster, user):
        path, url = self.folder / "kubeconfig", f"https://127.0.0.1:{self.server.server_port}"
        path.write_text(json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}],
            "clusters": [{"name": "k", "cluster": {"server": url, **cluster}}],
            "users": [{"name": "u", "user": user}]}))
        with contextlib.closing(api_client.Client(api_client.read_kubeconfig(path))) as client:
            return client.send("GET", "/")

    def test_certificates_and_tokens_inline_or_in_files(self):
        certificate, key = (base64.b64encode(file.read_bytes()).decode() for file in self.files)
        (self.folder / "token").write_text("secret\n")
        for cluster in {"certificate-authority": "tls.crt"}, {"certificate-authority-data": certificate}:
            for user, seen in (({"client-certificate": "tls.crt", "client-key": str(self.files[1])}, [True, None]),
                               ({"client-certificate-data": certificate, "client-key-data": key}, [True, None]),
                               ({"token": "secret"}, [False, "Bearer secret"]),
                               ({"tokenFile": "token"}, [False, "Bearer secret"])):
                self.assertEqual(self.ask(cluster, user), {"code": 200, "warnings": ["first", "second"], "body": seen})

    def test_what_cannot_work_is_refused(self):
        for user, message in (({"exec": {"command": "login"}}, "'exec' is not supported"),
                              ({"tokenFile": "missing"}, "cannot load the credentials"),
                              ({"token": "secret"}, "CERTIFICATE_VERIFY_FAILED")):
            with self.assertRaisesRegex(Error, message):
                self.ask({}, user)
