"""Kubernetes' audit log: its file, its webhook, a policy that changes, a full disk, and wrong options."""
import http.server
import json
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
import threading
import unittest

from advice import advised, status
from cluster import LOGSHIP, Cluster, ClusterTest, config_map, eventually
from webhook_server import WebhookServer, configuration, patch

MAPS = "/api/v1/namespaces/default/configmaps"
POLICY = """apiVersion: audit.k8s.io/v1
kind: Policy
rules:
- level: None
  userGroups: ["system:nodes"]
- level: RequestResponse
  resources: [{group: "", resources: [configmaps]}]
- level: Metadata
"""


class Webhook(http.server.ThreadingHTTPServer):
    """Keeps the events that it gets; refuses them while `works` is false."""

    def __init__(self, address="127.0.0.1", tls=None):
        super().__init__((address, 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.events, self.refused, self.works = [], 0, False
        self.refusal = 503
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *args):
        """A master that is killed resets its connection."""

    def kubeconfig(self) -> dict[str, object]:
        return {"apiVersion": "v1", "kind": "Config", "current-context": "audit",
                "contexts": [{"name": "audit", "context": {"cluster": "audit"}}],
                "clusters": [{"name": "audit", "cluster": {"server": f"http://127.0.0.1:{self.server_port}/audit"}}]}

    def ids(self):
        return {event["auditID"] for event in list(self.events)}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        assert (self.path, body["kind"], body["apiVersion"]) == ("/audit", "EventList", "audit.k8s.io/v1")
        if self.server.works:
            self.server.events += body["items"]
        else:
            self.server.refused += 1
        self.send_response(200 if self.server.works else self.server.refusal)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *args):
        pass


class Settings(unittest.TestCase):
    """The audit log's destinations as cluster settings, which change while the master runs."""

    def setUp(self) -> None:
        self.cluster = Cluster("--nodes", "0", "--edges", "2", masters=1)
        self.addCleanup(self.cluster.close)

    def apply(self, document: dict[str, object]) -> None:
        path = self.cluster.dir / "settings.json"
        path.write_text(json.dumps({"audit-policy": POLICY, "audit-webhook-batch-max-wait": "10ms", **document}))
        self.cluster.logship("settings", "apply", "--dir", self.cluster.dir, "-f", path)

    def use_webhook(self, works: bool) -> Webhook:
        webhook = Webhook()
        webhook.works = works
        self.addCleanup(webhook.server_close)
        self.addCleanup(webhook.shutdown)
        self.apply({"audit-webhook-config": webhook.kubeconfig()})
        return webhook

    def test_no_event_is_lost_when_the_destination_changes(self) -> None:
        c = self.cluster
        broken = self.use_webhook(works=False)
        c.get(f"{MAPS}?labelSelector=first")
        eventually(lambda: broken.refused)
        working = self.use_webhook(works=True)
        eventually(lambda: "=first" in str(working.events))
        self.assertFalse((c.dir / "m1/audit.log").exists())
        for name in "second", "third":
            self.apply({"audit-log-path": f"audit/{name}.log"})
            c.get(f"{MAPS}?labelSelector={name}")
            eventually(lambda: f"={name}" in (c.dir / f"m1/audit/{name}.log").read_text())
        self.apply({"audit-policy": None})
        c.get(f"{MAPS}?labelSelector=unseen")
        self.apply({})
        c.get(f"{MAPS}?labelSelector=last")
        eventually(lambda: "=last" in (c.dir / "m1/audit.log").read_text())
        self.assertNotIn("=second", str(working.events))
        self.assertFalse([path for path in c.dir.glob("m1/**/*.log") if "=unseen" in path.read_text()])


class Audit(ClusterTest):
    nodes = 0

    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.webhook = Webhook()
        cls.addClassCleanup(cls.webhook.server_close)
        cls.addClassCleanup(cls.webhook.shutdown)
        cls.policy = cls.folder / "policy.yaml"
        cls.policy.write_text(POLICY)
        (cls.folder / "webhook").write_text(json.dumps(cls.webhook.kubeconfig()))
        cls.options = ["--nodes", "0", "--runtime", "sim", "--audit-policy-file", cls.policy,
                       "--audit-webhook-config-file", cls.folder / "webhook"]
        super().setUpClass()

    def request(self, method, path, body=None, master=None, **headers):
        """Returns the Audit-Id of the answer."""
        connection = self.cluster.connect(master)
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json", **headers})
        answer = connection.getresponse()
        answer.read()
        connection.close()
        self.assertLess(answer.status, 300)
        return answer.headers["Audit-Id"]

    def events(self, audit_id, count, master=None):
        """The events of a request, once there are so many."""
        def found():
            lines = (self.cluster.dir / f"logs/m{master or self.cluster.entry}-audit.log").read_text().splitlines()
            events = [json.loads(line) for line in lines]
            mine = [event for event in events if event["auditID"] == audit_id]
            return mine if len(mine) >= count else None
        return eventually(found)

    def test_the_file_and_the_past_name_the_same_caller(self):
        audit_id = self.request("POST", MAPS, config_map("a", key="value"), master=2,
                                **{"Impersonate-User": "alice", "Impersonate-Group": "system:masters",
                                   "User-Agent": "tool/1"})
        received, complete = self.events(audit_id, 2, master=2)
        self.assertEqual((received["stage"], complete["stage"]), ("RequestReceived", "ResponseComplete"))
        self.assertEqual(complete["objectRef"], {"resource": "configmaps", "namespace": "default", "name": "a",
                                                 "apiVersion": "v1"})
        self.assertEqual(complete["responseStatus"], {"metadata": {}, "code": 201})
        self.assertEqual(complete["requestObject"]["data"], {"key": "value"})
        self.assertEqual(complete["responseObject"]["metadata"]["name"], "a")
        self.assertEqual(complete["impersonatedUser"]["username"], "alice")
        log = eventually(lambda: self.cluster.logship("log", "--dir", self.cluster.dir, "-o", "json", "--request",
                                                      audit_id).stdout)
        caller = json.loads(log)["caller"]
        self.assertEqual(complete["user"]["username"], caller["user"])
        self.assertEqual(complete["user"]["extra"],
                         {"authentication.kubernetes.io/credential-id": [caller["credential"]]})
        self.assertEqual((complete["sourceIPs"], complete["userAgent"]), ([caller["address"]], caller["agent"]))

    def test_the_long_uri_of_a_stranger_is_cut(self):
        path = "/api?x=" + "y" * 500000
        connection = self.cluster.connect(tls=ssl._create_unverified_context())
        self.addCleanup(connection.close)
        connection.request("GET", path)
        event = self.events(connection.getresponse().headers["Audit-Id"], 1)[0]
        self.assertEqual((event["requestURI"], event["annotations"]["audit.k8s.io/truncated"]), (path[:32768], "true"))
        self.assertEqual(self.events(self.request("GET", path), 2)[0]["requestURI"], path)

    def test_admission_webhooks_add_annotations(self):
        server = WebhookServer(self, look=lambda request: {"allowed": True, "auditAnnotations": {"why": "it is fine"}})
        self.cluster.create(configuration("Validating", "look", server.webhook("look")), namespace=None)
        self.addCleanup(self.cluster.call, "DELETE", "/apis/admissionregistration.k8s.io/v1/"
                        "validatingwebhookconfigurations/look")
        events = self.events(self.request("POST", MAPS, config_map("seen")), 2)
        self.assertEqual(events[-1]["annotations"]["look.example.com/why"], "it is fine")

    def test_patches_of_webhooks_are_told_only_where_objects_are(self):
        operation = {"op": "add", "path": "/metadata/labels", "value": {"a": "b"}}
        server = WebhookServer(self, idle=lambda request: {"allowed": True}, edit=lambda request: patch(operation))
        hooks = (server.webhook(name, resources=["configmaps", "secrets"]) for name in ("idle", "edit"))
        self.cluster.create(configuration("Mutating", "both", *hooks), namespace=None)
        self.addCleanup(self.cluster.call, "DELETE", "/apis/admissionregistration.k8s.io/v1/"
                        "mutatingwebhookconfigurations/both")

        def told(path):
            notes = self.events(self.request("POST", path, {"metadata": {"name": "edited"}}), 2)[-1]["annotations"]
            return {key.replace(".webhook.admission.k8s.io/round_0_index_", ""): json.loads(value)
                    for key, value in notes.items() if ".webhook." in key}
        idle, edit = ({"configuration": "both", "webhook": f"{name}.example.com"} for name in ("idle", "edit"))
        calls = {"mutation0": {**idle, "mutated": False}, "mutation1": {**edit, "mutated": True}}
        self.assertEqual(told(MAPS), {**calls, "patch1": {**edit, "patch": [operation], "patchType": "JSONPatch"}})
        self.assertEqual(told("/api/v1/namespaces/default/secrets"), calls)

    def test_an_issued_token_is_named(self):
        account = "/api/v1/namespaces/default/serviceaccounts/default"
        eventually(lambda: self.cluster.get(account))
        audit_id = self.request("POST", f"{account}/token", {"spec": {}})
        notes = self.events(audit_id, 2)[-1]["annotations"]
        self.assertEqual(notes["authentication.kubernetes.io/issued-credential-id"], f"JTI={audit_id}")

    def list_maps(self, times):
        """Returns the Audit-Ids of the answers. Each request makes two events, and a full batch has 400."""
        connection, ids = self.cluster.connect(), []
        for _ in range(times):
            connection.request("GET", MAPS)
            answer = connection.getresponse()
            answer.read()
            ids.append(answer.headers["Audit-Id"])
        connection.close()
        return ids

    def test_the_webhook_gets_all_events_although_it_fails_at_first(self):
        ids = self.list_maps(400)  # two batches, since the first may be filled with earlier events
        eventually(lambda: self.webhook.refused)
        self.webhook.works = True
        eventually(lambda: len(self.webhook.ids() & set(ids)) >= 190)
        ids += self.list_maps(10)
        self.addCleanup(self.cluster.up)
        self.cluster.kill(f"m{self.cluster.entry}", signal.SIGTERM)  # the rest does not wait for a full batch then
        eventually(lambda: self.webhook.ids() >= set(ids))

    def test_the_webhook_refuses_events_for_good(self):
        entry = f"m{self.cluster.entry}"
        self.webhook.works, self.webhook.refusal = False, 400
        self.list_maps(200)
        advised(self.cluster, "REPAIR_AUDIT_WEBHOOK",
                rf"{entry}.*: its audit webhook has lost \d+ events: .* with HTTP status 400")
        self.webhook.works, self.webhook.refusal = True, 503
        self.list_maps(200)
        eventually(lambda: "nodes are ready" in (shown := status(self.cluster).stdout)
                   and not re.search(f"(?m)^- [^:]*{entry}.*audit webhook", shown), every=0.5)

    def test_a_changed_policy_is_used_without_a_restart(self):
        def level():
            audit_id = self.request("GET", MAPS, master=3)
            return self.events(audit_id, 2, master=3)[0]["level"]
        self.assertEqual(level(), "RequestResponse")
        self.policy.write_text(POLICY.replace("RequestResponse", "Request"))
        eventually(lambda: level() == "Request")
        self.policy.write_text(POLICY.replace("Metadata", "Metdata"))
        concerns = eventually(lambda: [text for text in self.cluster.status(3)["concerns"] if "audit policy" in text])
        self.assertIn("rules[2].level: 'Metdata' is not a valid level", concerns[0])
        advised(self.cluster, "CORRECT_FILE")
        self.assertEqual(level(), "Request")
        self.policy.write_text(POLICY)
        eventually(lambda: level() == "RequestResponse")
        eventually(lambda: not any("audit policy" in text for text in self.cluster.status(3)["concerns"]))

    def restart_with_log(self, replacement):
        """Starts m2 again with another file as its audit log."""
        self.cluster.kill("m2", signal.SIGTERM)
        replacement.replace(self.cluster.dir / "logs" / "m2-audit.log")
        self.cluster.up()
        eventually(lambda: self.request("GET", MAPS, master=2))

    def test_a_full_disk_is_told_and_stops_nobody(self):
        kept, full = self.cluster.dir / "kept", self.cluster.dir / "full"
        kept.hardlink_to(self.cluster.dir / "logs" / "m2-audit.log")
        full.symlink_to("/dev/full")
        self.addCleanup(self.restart_with_log, kept)  # the next test would read /dev/full for ever
        self.restart_with_log(full)
        errors = 'apiserver_audit_error_total{plugin="log"} '
        eventually(lambda: int(self.cluster.call("GET", "/metrics", master=2)[1].split(errors)[1].split()[0]) > 0)
        eventually(lambda: any("No space left on device" in text for text in self.cluster.status(2)["concerns"]))
        advised(self.cluster, "REPAIR_AUDIT_FILE", "^- m2: ")
        self.doCleanups()  # gives it a file that can be written
        eventually(lambda: "No space left on device" not in str(self.cluster.status(2)["concerns"]))

    def test_wrong_options_are_refused_with_the_cure(self):
        wrong = self.folder / "wrong.yaml"
        wrong.write_text(POLICY.replace("level: None", "level: None\n  users: ann"))
        needed = ["--dir", self.folder / "m1", "--id", "1", "--cluster", "5b2b2a3e-0000-4000-8000-000000000001",
                  *(f"--{name}=127.0.0.1:1" for name in ("peer", "node-port-of", "api", "node")),
                  *(f"--{name}=none" for name in ("ca", "cert", "key", "join-tokens", "seal-key"))]
        for options, text in [
                (["--audit-policy-file", wrong, "--audit-log-path", "-"], "rules[0].users: must be a list of strings"),
                (["--audit-policy-file", self.policy], "needs a destination for the audit log"),
                (["--audit-log-path", "-"], "needs --audit-policy-file"),
                (["--audit-policy-file", self.policy, "--audit-log-path", "-", "--audit-log-format", "legacy"],
                 "must be json")]:
            done = subprocess.run([LOGSHIP, "master", *needed, *options], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(text, done.stderr)
        done = self.cluster.logship("up", "--dir", self.cluster.dir, "--audit-policy-file", wrong, check=False)
        self.assertEqual(done.returncode, 2, done.stderr)
