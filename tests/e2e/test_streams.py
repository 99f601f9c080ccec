"""kubectl exec, attach, cp, port-forward, run -it, logs -f and the proxies, with real containers. Needs root."""
import base64
import contextlib
import fcntl
import hashlib
import os
import pty
import select
import shutil
import signal
import socket
import struct
import subprocess
import termios
import time
import unittest

from cluster import HERE, Cluster, alive, eventually, kubectl_120, kubectl_current
from test_pods import box, pod

NEEDED = ("containerd", "runc", "umoci", "busybox")
PODS = "/api/v1/namespaces/default/pods"
SERVICES = "/api/v1/namespaces/default/services"


def free_port():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


class Terminal:
    """A program on a terminal of its own, as a user has it."""

    def __init__(self, args, env):
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.execvpe(args[0], args, env)
        self.seen = ""

    def read_until(self, text, seconds=60):
        deadline = time.monotonic() + seconds
        while text not in self.seen:
            if time.monotonic() > deadline:
                raise AssertionError(f"{text!r} is not in {self.seen!r}")
            if select.select([self.fd], [], [], 0.2)[0]:
                try:
                    self.seen += os.read(self.fd, 4096).decode(errors="replace")
                except OSError:  # the program has ended
                    break
        assert text in self.seen, (text, self.seen)

    def write(self, text):
        os.write(self.fd, text.encode())

    def resize(self, rows, columns):
        fcntl.ioctl(self.fd, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def end(self):
        """Waits until the program has ended, and returns its exit code."""
        with contextlib.suppress(OSError):
            while select.select([self.fd], [], [], 60)[0]:
                self.seen += os.read(self.fd, 4096).decode(errors="replace")
        try:
            eventually(lambda: not alive(self.pid))
        finally:
            os.kill(self.pid, signal.SIGKILL)
            status = os.waitpid(self.pid, 0)[1]
        os.close(self.fd)
        return os.waitstatus_to_exitcode(status)


class Streams:
    """A subclass names its kubectl."""

    @classmethod
    def setUpClass(cls):
        cls.binary = cls.find()
        cls.cluster = Cluster("--nodes", "1", "--runtime", "oci", "--audit", "all")
        cls.addClassCleanup(cls.cluster.close)
        subprocess.run([HERE.parent.parent / "scripts/make-image", cls.cluster.dir / "images", "busybox"],
                       check=True, capture_output=True)
        cls.cluster.wait_for_nodes(1)
        cls.env = {**os.environ, "KUBECONFIG": str(cls.cluster.kubeconfig), "HOME": str(cls.cluster.dir)}
        cls.create(pod("web", box("mkdir /www; echo \"hello from $(hostname)\" >/www/index.html; echo started; "
                                  "exec httpd -f -p 8080 -h /www", ports=[{"name": "http", "containerPort": 8080}])))
        cls.create(pod("shell", box("echo ready; while read line; do echo \"got $line\"; done", stdin=True, tty=True)))

    @classmethod
    def create(cls, manifest):
        status, body = cls.cluster.call("POST", PODS, manifest)
        assert status == 201, body
        name = manifest["metadata"]["name"]
        eventually(lambda: cls.cluster.get(f"{PODS}/{name}")["status"].get("phase") in ("Running", "Succeeded"))
        return name

    def k(self, *args, **kwargs):
        return self.cluster.kubectl(*args, kubectl=self.binary, **kwargs)

    def terminal(self, *args):
        return Terminal([self.binary, *args], self.env)

    # exec and cp

    def test_exec_has_output_errors_and_exit_code_apart(self):
        for master in (1, 2, 3):
            done = self.k("exec", "web", "--", "sh", "-c", "echo out; echo err >&2; exit 7", master=master, check=False)
            self.assertEqual((done.stdout, done.returncode), ("out\n", 7), done)
            self.assertTrue(done.stderr.startswith("err\n"), done)

    def test_exec_reads_its_input_to_the_end(self):
        text = "line\n" * 200_000
        done = self.k("exec", "-i", "web", "--", "md5sum", stdin=text)
        local = subprocess.run(["md5sum"], input=text, capture_output=True, text=True, check=True)
        self.assertEqual(done.stdout, local.stdout)

    def test_exec_takes_the_longest_argument_that_linux_allows(self):
        script = "echo $((6 * 7)) #".ljust(131_000, "'")  # Each quote takes three bytes in the query.
        self.assertEqual(self.k("exec", "web", "--", "sh", "-c", script).stdout, "42\n")

    def test_exec_is_recorded_once(self):
        """kubectl may try one protocol after the other."""
        self.k("exec", "web", "--", "echo", "recorded")
        question = "/logship/past/access?resource=pods&namespace=default&name=web"
        found = eventually(lambda: [i for i in self.cluster.get(question)["items"]
                                    if i.get("detail") == "echo recorded"])
        self.assertEqual([(i["who"], i["verb"]) for i in found], [("kubernetes-admin", "exec")])

    def test_exec_on_a_terminal(self):
        shell = self.terminal("exec", "-it", "web", "--", "sh")
        shell.read_until("# ")
        shell.write("tty; echo $((6 * 7))\n")
        shell.read_until("/dev/pts/")
        shell.read_until("42")
        shell.resize(37, 123)
        shell.write("until stty size | grep -q '37 123'; do sleep 0.1; done; echo resized $((7 * 7))\n")
        shell.read_until("resized 49")
        shell.write("exit 5\n")
        self.assertEqual(shell.end(), 5, shell.seen)

    def test_exec_says_what_is_wrong(self):
        for args, text in ((("exec", "missing", "--", "ls"), 'pods "missing" not found'),
                           (("exec", "web", "-c", "nope", "--", "ls"), "container nope is not valid for pod web"),
                           (("exec", "web", "--", "/no/such/program"), "/no/such/program")):
            done = self.k(*args, check=False)
            self.assertIn(text, done.stderr)
            self.assertNotEqual(done.returncode, 0)

    def test_cp_in_both_directions(self):
        there, back = self.cluster.dir / "there", self.cluster.dir / "back"
        there.write_bytes(os.urandom(20_000_000))
        self.k("cp", there, "web:/tmp/copy")
        self.k("cp", "web:/tmp/copy", back)
        self.assertEqual(there.read_bytes(), back.read_bytes())

    # attach and run

    def test_attach_talks_to_the_main_process(self):
        shell = self.terminal("attach", "-it", "shell")
        shell.read_until("try pressing enter")
        shell.write("hello\n")
        shell.read_until("got hello")
        os.kill(shell.pid, signal.SIGKILL)
        shell.end()
        self.assertEqual(self.cluster.get(f"{PODS}/shell")["status"]["phase"], "Running")

    def test_run_with_a_terminal_and_remove(self):
        shell = self.terminal("run", "visit", "-it", "--rm", "--restart=Never", "--image=busybox",
                              "--image-pull-policy=IfNotPresent", "--", "sh")
        shell.read_until("try pressing enter")
        shell.write("echo $((6 * 7)); exit\n")
        shell.read_until("42")
        shell.read_until('pod "visit" deleted')
        self.assertEqual(shell.end(), 0, shell.seen)

    # port-forward and proxies

    def test_port_forward(self):
        port = free_port()
        forward = subprocess.Popen([self.binary, "port-forward", "pod/web", f"{port}:8080"], env=self.env,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(lambda: (forward.kill(), forward.communicate()))
        self.assertIn("Forwarding from", forward.stdout.readline())
        for _ in range(3):
            out = subprocess.run(["curl", "-sf", "--max-time", "20", f"http://127.0.0.1:{port}/"], capture_output=True,
                                 text=True, check=True)
            self.assertEqual(out.stdout, "hello from web\n")

    def test_proxies_to_pod_service_and_node(self):
        self.cluster.call("POST", SERVICES, {"metadata": {"name": "web"}, "spec": {
            "selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": "http"}]}})
        self.addCleanup(lambda: self.cluster.call("DELETE", f"{SERVICES}/web"))
        for path in (f"{PODS}/web/proxy/", f"{PODS}/web:8080/proxy/index.html", f"{SERVICES}/web:80/proxy/"):
            for master in (1, 2, 3):
                eventually(lambda p=path, m=master: self.cluster.call("GET", p, master=m) == (200, "hello from web\n"))
        self.assertEqual(self.cluster.call("GET", f"{PODS}/web/proxy/none")[0], 404)
        status, body = self.cluster.call("GET", f"{PODS}/web:81/proxy/")
        self.assertEqual((status, body["reason"]), (503, "ServiceUnavailable"))
        self.assertEqual(self.cluster.call("GET", "/api/v1/nodes/n1/proxy/healthz"), (200, "ok"))
        names = {p["metadata"]["name"] for p in self.cluster.get("/api/v1/nodes/n1/proxy/pods")["items"]}
        self.assertLessEqual({"web", "shell"}, names)
        self.assertIn("node_cpu_usage_seconds_total", self.cluster.get("/api/v1/nodes/n1/proxy/metrics/resource"))

    def test_proxy_takes_a_large_upload(self):
        count = ("printf '#!/bin/sh\\necho; head -c $CONTENT_LENGTH | md5sum' >/www/cgi-bin/sum; "
                 "chmod +x /www/cgi-bin/sum")
        self.k("exec", "web", "--", "sh", "-c", f"mkdir -p /www/cgi-bin; {count}")
        content = os.urandom(20 << 20)
        upload = self.cluster.dir / "upload"
        upload.write_bytes(content)
        pki = self.cluster.dir / "pki"
        for protocol in ("--http1.1", "--http2"):
            done = subprocess.run(["curl", "-sS", "--max-time", "120", protocol, "--cacert", pki / "ca.crt", "--cert",
                                   pki / "admin.crt", "--key", pki / "admin.key", "--data-binary", f"@{upload}",
                                   f"https://127.0.0.1:{self.cluster.port}{PODS}/web/proxy/cgi-bin/sum"],
                                  capture_output=True, text=True, check=True)
            self.assertEqual(done.stdout, f"{hashlib.md5(content).hexdigest()}  -\n")

    # logs

    def follow(self, name):
        follow = subprocess.Popen([self.binary, "logs", "-f", name], env=self.env, stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE, text=True)
        self.addCleanup(lambda: (follow.kill(), follow.communicate()))
        return follow

    def test_followed_log_ends_with_its_container(self):
        self.create(pod("brief", box("echo one; sleep 3; printf 'no newline'"), restartPolicy="Never"))
        out, err = self.follow("brief").communicate(timeout=60)
        self.assertEqual((out, err), ("one\nno newline", ""))

    def test_followed_log_says_that_it_was_cut_off(self):
        follow = self.follow("web")
        self.assertEqual(follow.stdout.readline(), "started\n")
        self.cluster.kill("n1")
        _, err = follow.communicate(timeout=60)
        self.cluster.up()
        eventually(lambda: self.cluster.call("GET", "/api/v1/nodes/n1/proxy/healthz") == (200, "ok"))
        self.assertRegex(err, "unexpected EOF|stream error")  # the second one with HTTP/2
        self.assertNotEqual(follow.returncode, 0)


@unittest.skipIf(os.geteuid() != 0, "containers need root")
@unittest.skipIf([n for n in NEEDED if not shutil.which(n)], "programs for containers are not installed")
class Streams120(Streams, unittest.TestCase):
    find = staticmethod(kubectl_120)


@unittest.skipIf(os.geteuid() != 0, "containers need root")
@unittest.skipIf([n for n in NEEDED if not shutil.which(n)], "programs for containers are not installed")
class StreamsCurrent(Streams, unittest.TestCase):
    find = staticmethod(kubectl_current)

    def test_kubectl_needs_no_fallback_to_spdy(self):
        done = self.k("exec", "-v=6", "-i", "web", "--", "wc", "-c", stdin="12345")
        self.assertEqual(done.stdout, "5\n")
        self.assertRegex(done.stderr, r"GET.*/exec\?.*101 Switching Protocols")
        self.assertNotIn("POST", done.stderr)
        forward = subprocess.Popen([self.binary, "port-forward", "-v=6", "pod/web", ":8080"], env=self.env,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(forward.kill)
        self.assertIn("Forwarding from", forward.stdout.readline())
        forward.terminate()
        log = forward.communicate()[1]
        self.assertRegex(log, r"GET.*/portforward.*101 Switching Protocols")
        self.assertNotIn("POST", log)

    def test_websocket_of_client_libraries(self):
        try:
            from kubernetes import client, config
            from kubernetes.stream import stream
        except ImportError:
            self.skipTest("python3-kubernetes is not installed")
        config.load_kube_config(str(self.cluster.kubeconfig))
        api = client.CoreV1Api()
        command = stream(api.connect_get_namespaced_pod_exec, "web", "default", stdout=True, stderr=True, stdin=False,
                         command=["sh", "-c", "echo out; echo err >&2; exit 3"], _preload_content=False)
        command.run_forever(timeout=60)
        self.assertEqual((command.read_stdout(), command.read_stderr(), command.returncode), ("out\n", "err\n", 3))

    def test_only_the_page_gets_a_shell_through_logship_ui(self):
        try:
            import websocket
        except ImportError:
            self.skipTest("python3-websocket is not installed")
        address = self.cluster.serve_page(self)
        if not address:
            self.skipTest("this build has no page")
        host, secret = address.split("/")[2], address.split("#token=")[1]

        def connect(origin=f"http://{host}", secret=secret, verb="exec"):
            token = base64.urlsafe_b64encode(secret.encode()).decode().rstrip("=")
            return websocket.create_connection(
                f"ws://{host}{PODS}/web/{verb}?command=cat&stdin=true&stdout=true", timeout=60, origin=origin,
                subprotocols=["v4.channel.k8s.io", f"base64url.bearer.authorization.k8s.io.{token}"])

        for wrong in ({"origin": "http://example.org"}, {"secret": "0" * len(secret)}, {"verb": "portforward"}):
            with self.assertRaisesRegex(websocket.WebSocketBadStatusException, "403"):
                connect(**wrong)
        shell = connect()
        self.addCleanup(shell.shutdown)
        shell.send_binary(b"\0hello\n")
        self.assertIn(b"\1hello\n", iter(shell.recv, None))

    def test_a_log_over_a_websocket_answers_pings_and_closes(self):
        try:
            import websocket
        except ImportError:
            self.skipTest("python3-websocket is not installed")
        pki = self.cluster.dir / "pki"
        log = websocket.create_connection(
            f"wss://127.0.0.1:{self.cluster.port}{PODS}/web/log?follow=true", timeout=60,
            subprotocols=["binary.k8s.io"], sslopt={"ca_certs": pki / "ca.crt", "certfile": pki / "admin.crt",
                                                    "keyfile": pki / "admin.key"})
        self.addCleanup(log.shutdown)
        log.ping("are you there")
        frames = iter(lambda: log.recv_data(control_frame=True), None)
        self.assertIn((websocket.ABNF.OPCODE_PONG, b"are you there"), frames)
        log.send_close(1001)
        self.assertIn((websocket.ABNF.OPCODE_CLOSE, b"\x03\xe9"), frames)
