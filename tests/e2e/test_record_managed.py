"""The routine signals of a managed cluster cost `logship record` neither a gap nor its running watches."""
import json
import os
import subprocess
import time
import unittest

from cluster import LOGSHIP, Cluster, config_map, eventually, kubectl_current
from connect_proxy import ConnectProxy, SocksHandler
from managed_front import ManagedFront
from recorder import Recorder, definition

MAPS = "/api/v1/namespaces/default/configmaps"
TOKEN_SECONDS = 4
RULES = """
  acl maps path_end /configmaps
  acl continued urlp(continue) -m found
  http-request set-var(proc.pages) var(proc.pages,0),add(1) if maps continued
  http-request return status 429 if maps continued { var(proc.pages) -m int 1 }
  http-request return status 502 if maps continued { var(proc.pages) -m int 3 }
  http-request return status 410 if { path_end /serviceaccounts } continued
  acl watch urlp(watch) true
  http-request set-var(proc.watches) var(proc.watches,0),add(1) if watch { path_end /widgets }
  http-request return status 410 if watch { path_end /widgets } { var(proc.watches) -m int 1 }
"""


class Managed(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source = Cluster("--nodes", "0", "--runtime", "sim", "--legacy-behavior", "disabled", masters=1)
        cls.addClassCleanup(cls.source.close)
        for n in range(260):
            cls.source.create(config_map(f"c{n}"))
        for n in range(130):
            cls.source.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": f"s{n}"}})
        cls.front = ManagedFront(cls.source.dir / "pki", cls.source.port, token_seconds=TOKEN_SECONDS, throttled=30,
                                 idle_seconds=3, idle_paths="/events$", streams=20, rules=RULES)
        cls.addClassCleanup(cls.front.close)
        cls.proxy = ConnectProxy(cls.addClassCleanup, SocksHandler)
        cls.config = json.loads(cls.front.kubeconfig.read_text())
        cls.config["clusters"][0]["cluster"]["proxy-url"] = cls.proxy.url
        cls.front.kubeconfig.write_text(json.dumps(cls.config))
        cls.began = time.time()
        cls.recorder = Recorder(cls.front.kubeconfig)
        cls.addClassCleanup(cls.recorder.close)

    def tearDown(self) -> None:
        eventually(self.recorder.gaps, equals=[])
        self.assertEqual(self.recorder.metric("logship_recorder_connections_total"), 1, self.recorder.output())

    def check_recording(self, name: str) -> None:
        self.source.create(config_map(name))
        self.recorder.wait_for(self.source, f"{MAPS}/{name}")

    def test_a_login_prompt_is_shown_while_watches_go_on(self) -> None:
        pending = self.front.folder / "login-pending"
        pending.touch()
        try:
            eventually(lambda: "QX7-42" in self.recorder.output())
            self.source.create(config_map("during-login"))
            # A watch that has reached its time limit meanwhile has to wait for the login.
            eventually(lambda: self.recorder.call("GET", f"{MAPS}/during-login")[0] == 200
                       or ["configmaps"] in [gap.get("resources") for gap in self.recorder.gaps()])
        finally:
            pending.unlink()
        self.assertLessEqual(self.front.plugin_runs(), (time.time() - self.began) / (TOKEN_SECONDS - 1) + 1)

    def test_a_list_outlasts_failed_pages_and_expired_tokens(self) -> None:
        self.assertEqual(len(self.front.requests(r"/configmaps\?limit=128(?!&continue)")), 1)
        self.assertEqual([len(self.front.requests("continue=", status)) for status in (410, 502)], [1, 1])
        for path in MAPS, "/api/v1/serviceaccounts":
            eventually(lambda: self.recorder.get(path)["items"] == self.source.get(path)["items"])

    def test_a_new_crd_loses_nothing_before_its_cache_starts(self) -> None:
        self.source.create(definition("widgets"), namespace=None)
        widget = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "brief"}}
        eventually(lambda: self.source.create(widget))
        self.source.call("DELETE", "/apis/example.com/v1/namespaces/default/widgets/brief")
        eventually(lambda: self.front.requests(r"/widgets\?watch"))
        eventually(lambda: [event["event"] for event in self.recorder.events("--name", "brief")], every=0.5,
                   equals=["Created", "Removed"])
        self.assertEqual(len(self.front.requests("/widgets", 410)), 1)

    def test_new_requests_take_a_new_connection_after_goaway(self) -> None:
        ports, tunnels = {port for _, port in self.front.requests()}, self.proxy.tunnels
        self.front.go_away()
        eventually(lambda: {port for _, port in self.front.requests()} - ports)
        self.check_recording("after-goaway")
        self.assertGreater(self.proxy.tunnels, tunnels)

    def test_watches_become_shorter_than_an_idle_timeout(self) -> None:
        eventually(lambda: self.front.requests(r"/events\?watch=.*timeoutSeconds=[12]&"))
        self.check_recording("after-timeout")

    def test_a_plugin_gets_what_kubectl_gives_it(self) -> None:
        folder, config = self.front.folder, json.loads(json.dumps(self.config))
        config["clusters"][0]["cluster"] |= {"tls-server-name": "front", "extensions": [
            {"name": "client.authentication.k8s.io/exec", "extension": {"audience": "prod"}}]}
        script = 'read -r typed; echo "$KUBERNETES_EXEC_INFO" >info; ls /proc/self/fd >files; echo "$typed" >>files'
        config["users"][0]["user"]["exec"] = {
            "apiVersion": "client.authentication.k8s.io/v1", "interactiveMode": "Always", "provideClusterInfo": True,
            "command": "sh", "args": ["-c", script]}
        (folder / "asking").write_text(json.dumps(config))
        seen = []
        for command in [kubectl_current(), "get", "--raw", "/version"], [LOGSHIP, "past", "changes"]:
            keyboard, terminal = os.openpty()
            with open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb") as stdin:
                keys.write(b"123456\n" * 9)
                subprocess.run([*command, "--kubeconfig", "asking"], cwd=folder, stdin=stdin, capture_output=True,
                               pass_fds=[keyboard] if seen else [], timeout=120)
            seen.append((json.loads((folder / "info").read_text()), (folder / "files").read_text()))
            (folder / "info").unlink()
        self.assertEqual(seen[1], seen[0])
        self.assertIn("123456", seen[1][1])
