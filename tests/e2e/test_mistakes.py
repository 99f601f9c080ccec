"""Ordinary mistakes of an operator: each is refused or survived, with the cause and the cure."""
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import unittest

from advice import advised, until_well
from cluster import HERE, LOGSHIP, Cluster, alive, config_map, eventually, reserve_ports

ROOT = os.geteuid() == 0


def run(*words, env=None, timeout=60):
    """(exit status, everything it said)"""
    done = subprocess.run([LOGSHIP, *map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=timeout, env=env)
    return done.returncode, done.stdout


def running(folder):
    """The ids of the processes with this folder on their command line."""
    found = set()
    for entry in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            words = entry.read_bytes()
        except OSError:
            continue
        if f"{folder}/".encode() in words and b"logship" in words and alive(int(entry.parent.name)):
            found.add(int(entry.parent.name))
    return found


class Story(unittest.TestCase):
    def cluster(self, *options, masters=1, **more):
        c = Cluster(*(options or ("--nodes", "0")), masters=masters, **more)
        self.addCleanup(c.close)
        return c

    def folder(self):
        path = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-"))
        self.addCleanup(shutil.rmtree, path, ignore_errors=True)
        return path

    def ports(self):
        base, held = reserve_ports()
        self.addCleanup(lambda: [s.close() for s in held])
        return base

    def said_by(self, program, *parts):
        """Starts `logship program...` and waits until it has said all parts; then ends it."""
        with tempfile.TemporaryFile("w+") as out:
            process = subprocess.Popen([LOGSHIP, *map(str, program)], stdout=out, stderr=out)
            try:
                def said():
                    text = os.pread(out.fileno(), 1 << 20, 0).decode()
                    assert all(p in text for p in parts), text
                    return text
                return eventually(said)
            finally:
                process.kill()
                process.wait()


class Up(Story):
    def test_no_master_runs_that_the_directory_does_not_know(self):
        c = self.cluster()
        c.logship("down", "--dir", c.dir)
        (c.dir / "pids.tmp").mkdir()  # the file cannot be written, as on a full disk
        done = c.logship("up", "--dir", c.dir, "--detach", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("m1 was not started", done.stderr)
        self.assertEqual(running(c.dir), set())
        (c.dir / "pids.tmp").rmdir()
        c.up()
        self.assertEqual(running(c.dir), {c.pids()["m1"]})

    @unittest.skipIf(not ROOT, "only root can mount a small disk")
    def test_up_on_a_full_disk(self):
        disk = self.folder()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256m", "none", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        c = self.cluster(dir=disk)
        c.logship("down", "--dir", disk)
        with open(disk / "fills", "wb") as fills:
            try:
                while fills.write(bytes(1 << 16)):
                    pass
            except OSError:
                pass
        done = c.logship("up", "--dir", disk, "--detach", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("No space left", done.stderr)
        self.assertEqual(running(disk), set())
        (disk / "fills").unlink()
        c.up()

    def test_changed_options_are_refused_or_applied(self):
        c = self.cluster("--nodes", "1", "--runtime", "sim")
        for option, value, cure in (("--masters", 3, "leave the option out"),
                                    ("--api-port", c.port + 1, "another --dir"),
                                    ("--nodes", 0, "logship down"),
                                    ("--runtime", "oci", "logship down")):
            done = c.logship("up", "--dir", c.dir, option, value, "--detach", check=False)
            self.assertEqual(done.returncode, 1, done.stdout)
            self.assertIn(f"{option} ", done.stderr)
            self.assertIn(cure, done.stderr)
        c.logship("up", "--dir", c.dir, "--nodes", 2, "--detach")
        self.assertIn("nodes=2", (c.dir / "cluster").read_text())
        self.check_that_nodes_are_awaited(c)

    def check_that_nodes_are_awaited(self, c):
        """When `up` returns, its nodes have joined; a node that was ready before the last stop does not count."""
        def last_heartbeat(node):
            conditions = c.get(f"/api/v1/nodes/{node}")["status"]["conditions"]
            ready = next(condition for condition in conditions if condition["type"] == "Ready")
            self.assertEqual(ready["status"], "True")
            return ready["lastHeartbeatTime"]
        last_heartbeat("n2")
        c.kill("n1")
        time.sleep(1)  # times are whole seconds
        began = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self.assertNotIn("joined", c.logship("up", "--dir", c.dir, "--detach").stdout)
        self.assertGreaterEqual(last_heartbeat("n1"), began)
        said = c.logship("up", "--dir", c.dir, "--sim-nodes", 120, "--detach").stdout
        self.assertIn("the other simulated nodes, up to sim-119, are joining in the background", said)
        self.assertNotIn("not joined", said)
        c.kill("n1")
        time.sleep(1)  # The last heartbeat must not be of the second in which the node starts again.
        (c.dir / "join-token").rename(c.dir / "away")
        self.assertIn("not joined: n1; see", c.logship("up", "--dir", c.dir, "--detach").stdout)

    def test_ports_of_another_cluster_are_named(self):
        c = self.cluster()
        folder = self.folder() / "other"
        for port, purpose in ((c.port, "the API"), (c.port - 100, "+ 100"), (c.port - 200, "+ 200")):
            status, said = run("up", "--dir", folder, "--masters", 1, "--nodes", 0, "--api-port", port, "--detach")
            self.assertEqual(status, 1, said)
            self.assertIn(f"port {c.port} ", said)
            self.assertIn(purpose, said)
            self.assertIn(f"the Logship cluster in {c.dir};", said)
            self.assertFalse(folder.exists())
        self.assertIn("+ 200", run("up", "--help")[1])

    @unittest.skipUnless(ROOT, "a network namespace needs root")
    def test_a_master_in_another_network_namespace_is_not_named_as_the_owner_of_a_port(self):
        folder, port = self.folder(), self.ports()
        elsewhere = "unshare", "--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh"
        options = "--masters", "1", "--nodes", "0", "--api-port", str(port), "--detach"
        self.addCleanup(run, "down", "--dir", folder / "elsewhere")
        subprocess.run([*elsewhere, LOGSHIP, "up", "--dir", folder / "elsewhere", *options], check=True,
                       capture_output=True, timeout=60)
        with socket.create_server(("127.0.0.1", port)):
            status, said = run("up", "--dir", folder / "here", *options)
        self.assertEqual(status, 1, said)
        self.assertIn(f"port {port} (the API) is in use by another program", said)

    def test_without_a_runtime_the_nodes_are_named_and_simulated_ones_offered(self):
        folder, port = self.folder(), self.ports()
        tools = folder / "tools"
        tools.mkdir()
        for name in ("runc", "crun"):
            (tools / name).write_text("#!/bin/sh\nexit 1\n")
            (tools / name).chmod(0o755)
        env = {**os.environ, "PATH": f"{tools}:{os.environ['PATH']}"}
        self.addCleanup(run, "down", "--dir", folder / "c")
        status, said = run("up", "--dir", folder / "c", "--masters", 1, "--api-port", port, "--detach", env=env)
        self.assertEqual(status, 0, said)  # the API is there, and no nodes were asked for
        self.assertIn("n1, n2", said)
        self.assertNotIn("n1   started", said)
        self.assertIn(f"logship up --dir {folder}/c --runtime sim", said)
        status, said = run("up", "--dir", folder / "c", "--nodes", 2, "--detach", env=env)
        self.assertEqual(status, 1, said)
        status, said = run("up", "--dir", folder / "c", "--runtime", "sim", "--detach", env=env)
        self.assertEqual(status, 0, said)
        self.assertIn("n2   started", said)


@unittest.skipIf(not ROOT or not shutil.which("umoci"), "containers need root and umoci")
class Down(Story):
    def test_nothing_of_its_pods_stays_in_the_machines_network(self):
        def left():
            commands = (["iptables", "-t", "nat", "-S"], ["nft", "list", "tables"], ["ip", "route"])
            rules = "".join(subprocess.run(command, capture_output=True, text=True, check=True).stdout
                            for command in commands)
            mounts = pathlib.Path("/proc/mounts").read_text()
            return [line for line in rules.splitlines() if bridge in line] + \
                   [line for line in mounts.splitlines() if str(c.dir) in line] + \
                   [name for _, name in socket.if_nameindex() if name == bridge]
        c = self.cluster("--nodes", "1", "--runtime", "oci")
        subprocess.run([HERE.parent.parent / "scripts/make-image", c.dir / "images", "busybox"], check=True,
                       capture_output=True)
        c.wait_for_nodes(1)
        c.kubectl("run", "stays", "--image=busybox", "--image-pull-policy=IfNotPresent", "--command", "--", "sleep",
                  "1000")
        c.kubectl("wait", "--for=condition=Ready", "pod/stays", "--timeout=60s")
        bridge, = os.listdir(c.dir / "n1/cni")
        self.assertGreater(len(left()), 5)
        c.logship("down", "--dir", c.dir)
        self.assertEqual(left(), [])


class Nodes(Story):
    def node(self, c, *more, master=None, ca=None):
        return ["node", "--name", "late", "--driver", "sim", "--dir", c.dir / "late", "--master",
                master or f"127.0.0.1:{c.port + 200}", "--ca", ca or c.dir / "pki/ca.crt", *more]

    def test_nonsense_is_refused_at_once(self):
        c = self.cluster()
        token = ("--token-file", c.dir / "join-token")
        for wrong in (("--cpu", "lots"), ("--memory", "4 GB"), ("--label", "a b=c"), ("--address", "here")):
            status, said = run(*self.node(c, *token, *wrong))
            self.assertEqual(status, 1, said)
            self.assertIn(f'{wrong[0]} "{wrong[1]}"', said)
        self.said_by(self.node(c, *token, "--cpu", "1.5"), "connecting")
        c.kubectl("describe", "nodes")

    def test_what_is_missing_is_named(self):
        c = self.cluster()
        nowhere = c.dir / "nowhere"
        self.assertIn("--token-file", run(*self.node(c))[1])
        self.assertIn(f"{nowhere}: No such file", run(*self.node(c, "--token-file", nowhere))[1])
        self.assertIn(f"{nowhere}: No such file", run(*self.node(c, "--token", "x", ca=nowhere))[1])

    def test_a_node_that_cannot_join_says_why_and_what_to_do(self):
        c, other = self.cluster(), self.cluster()
        token = ("--token-file", c.dir / "join-token")
        self.said_by(self.node(c, *token, ca=other.dir / "pki/ca.crt"), "late cannot join", "--ca must be")
        self.said_by(self.node(c, *token, master=f"127.0.0.1:{c.port}"), "late cannot join", "API port + 200")
        self.said_by(self.node(c, *token, master=f"127.0.0.1:{c.port + 100}"), "late cannot join", "API port + 200")
        self.said_by(self.node(c, *token, master="nobody..invalid:1"), "late cannot join", "nobody..invalid")
        self.said_by(self.node(c, "--token", "wrong"), "the join token is wrong")

    def test_it_does_not_repeat_itself_all_the_time(self):
        c = self.cluster()
        with tempfile.TemporaryFile("w+") as out, socket.socket() as deaf:
            deaf.bind(("127.0.0.1", 0))  # it does not listen, so connections are refused
            words = map(str, self.node(c, "--token", "x", master="127.0.0.1:%d" % deaf.getsockname()[1]))
            node = subprocess.Popen([LOGSHIP, *words], stdout=out, stderr=out)
            try:
                time.sleep(4)  # in which it tries again and again
                eventually(lambda: b"cannot join" in os.pread(out.fileno(), 1 << 20, 0))
            finally:
                node.kill()
                node.wait()
            out.seek(0)
            self.assertEqual(out.read().count("cannot join"), 1)


class Masters(Story):
    def command(self, c, name):
        """The command line of a running master, which is then killed."""
        words = pathlib.Path(f"/proc/{c.pids()[name]}/cmdline").read_text().split("\0")[1:-1]
        c.kill(name)
        return words

    def test_a_hangup_does_not_end_one(self):
        c = self.cluster()
        c.kill("m1", signal.SIGHUP)
        eventually(lambda: "SIGHUP has no effect" in c.process_log("m1"))
        self.assertTrue(c.running("m1"))
        c.get("/readyz")

    def test_another_order_of_masters_is_named(self):
        c = self.cluster(masters=3)
        words = self.command(c, "m3")
        first, second = (f"127.0.0.1:{c.port + 100 + k}" for k in (0, 1))
        places = [i for i, w in enumerate(words) if w in (first, second)]
        words[places[0]], words[places[1]] = second, first
        self.said_by(words, "master 2 is at this address",
                     f"its --peer number 1 is {first}, here it is {second}")
        words[places[0]], words[places[1]] = first, second
        more = [w for k in (3, 4) for w in ("--peer", f"127.0.0.1:{c.port + 100 + k}",
                                            "--node-port-of", f"127.0.0.1:{c.port + 200 + k}")]
        status, said = run(*words, *more)
        self.assertEqual(status, 1, said)
        self.assertIn("the data belongs to a cluster with 3 masters, but --peer is given 5 times", said)
        c.up()
        eventually(lambda: c.status(3)["leader"])
        eventually(lambda: all(m["revision"] > 0 for m in c.get("/logship/masters", master=3)["members"]))

    def test_missing_files_are_named(self):
        c = self.cluster()
        words = self.command(c, "m1")
        for option in ("--ca", "--cert", "--key", "--tokens", "--join-tokens", "--seal-key", "--account-key"):
            wrong = list(words)
            wrong[words.index(option) + 1] = "/nowhere/file"
            status, said = run(*wrong)
            self.assertEqual(status, 1, said)
            self.assertIn("/nowhere/file: No such file", said, option)

    def test_settings_with_too_many_masters_are_refused(self):
        folder = self.folder()
        (folder / "cluster").write_text(f"id={'0' * 36}\nmasters=8\napi-port=6443\n")
        status, said = run("master", "add", "--dir", folder)
        self.assertEqual((status, "masters is more than 7" in said), (1, True), said)

    def test_files_without_an_end_are_refused(self):
        c = self.cluster()
        huge = c.dir / "huge"
        huge.touch()
        os.truncate(huge, 8 << 30)
        commands = [("status", "--kubeconfig", huge), ("past", "changes", "--kubeconfig", "/dev/zero"),
                    ("past", "drift", "-f", huge, "--kubeconfig", c.kubeconfig),
                    ("past", "changes", "--client-key", "/dev/zero", "--kubeconfig", c.kubeconfig)]
        for words in commands:
            self.assertIn("is larger than 64 MiB", run(*words)[1], words)
        master = self.command(c, "m1")
        for option in ("--ca", "--cert", "--key", "--tokens", "--join-tokens", "--account-key", "--audit-policy-file"):
            for file in huge, "/dev/zero":
                words = master + ([option, "", "--audit-log-path", "-"] if "audit" in option else [])
                words[words.index(option) + 1] = file
                self.assertIn(f"{file} is larger than 64 MiB", run(*words)[1], option)

    def test_a_seal_key_of_another_size_is_refused_except_where_it_was_used(self):
        c = self.cluster()
        c.call("POST", "/api/v1/namespaces/default/secrets",
               {**config_map("s", word="aHVudGVy"), "kind": "Secret"})
        with open(c.dir / "seal.key", "ab") as key:
            key.write(b" and more, as an earlier build took it")
        words = self.command(c, "m1")
        c.up()
        self.assertEqual(c.get("/api/v1/namespaces/default/secrets/s")["data"], {"word": "aHVudGVy"})
        self.assertIn("the extra bytes are ignored", c.process_log("m1"))
        c.kill("m1")
        words[words.index("--dir") + 1] = str(c.dir / "new")
        status, said = run(*words)
        self.assertEqual(status, 1, said)
        self.assertIn("the exact size", said)


class Keys(Story):
    """One master of three is started with another key than the others."""
    SECRETS = "/api/v1/namespaces/default/secrets"

    def restart(self, c, name, option, file):
        words = pathlib.Path(f"/proc/{c.pids()[name]}/cmdline").read_text().split("\0")[1:-1]
        c.kill(name)
        words[words.index(option) + 1] = str(file)
        with open(c.dir / "logs" / f"{name}.log", "ab") as log:
            process = subprocess.Popen([LOGSHIP, *words], stdout=log, stderr=log)

        def stop():
            process.kill()
            process.wait()
        self.addCleanup(stop)
        return stop

    def assert_withheld(self, c, master, option):
        """It serves no objects and does not lead, and says why wherever one would look."""
        eventually(lambda: f"does not serve clients: {option}" in c.process_log(f"m{master}"))
        self.assertIn(option, c.call("GET", "/readyz", master=master)[1])
        for method, path in (("GET", self.SECRETS), ("GET", self.SECRETS + "/s"), ("GET", "/api/v1/pods?watch=1"),
                             ("PUT", self.SECRETS + "/s")):
            status, said = c.call(method, path, {} if method == "PUT" else None, master=master)
            self.assertEqual((status, option in said["message"]), (503, True), said)
        said = c.get("/logship/status", master=master)
        self.assertFalse(said["serves"])
        self.assertIn(option, said["concerns"][0])
        eventually(lambda: c.status(master)["leader"] not in ("", f"m{master}"))

    def test_another_seal_key_neither_hides_nor_empties_secrets(self):
        c = self.cluster(masters=3)
        c.call("POST", self.SECRETS, {**config_map("s", word="aHVudGVy"), "kind": "Secret"})
        (c.dir / "other.key").write_bytes(os.urandom(32))
        stop = self.restart(c, "m2", "--seal-key", c.dir / "other.key")
        self.assert_withheld(c, 2, "--seal-key")
        done = c.kubectl("annotate", "secret", "s", "note=1", master=2, check=False)
        self.assertIn("--seal-key", done.stderr)
        advised(c, "USE_SEAL_KEY")
        stop()
        c.up()
        until_well(c)
        for master in (1, 2, 3):
            eventually(lambda m=master: c.call("GET", "/readyz", master=m)[0] == 200)
            self.assertEqual(c.get(self.SECRETS + "/s", master=master)["data"], {"word": "aHVudGVy"})

    def test_another_account_key(self):
        c = self.cluster(masters=3)
        subprocess.run(["openssl", "genrsa", "-out", c.dir / "other.key", "2048"], check=True, capture_output=True)
        leader = int(c.leader()[1:])
        stop = self.restart(c, f"m{leader}", "--account-key", c.dir / "other.key")
        self.assert_withheld(c, leader, "--account-key")
        advised(c, "USE_ACCOUNT_KEY")
        stop()
        c.up()
        until_well(c)
        eventually(lambda: c.call("GET", "/readyz", master=leader)[0] == 200)

    def test_a_single_master(self):
        c = self.cluster()
        c.call("POST", self.SECRETS, {**config_map("s", word="aHVudGVy"), "kind": "Secret"})
        (c.dir / "other.key").write_bytes(os.urandom(32))
        stop = self.restart(c, "m1", "--seal-key", c.dir / "other.key")
        eventually(lambda: "--seal-key" in c.call("GET", "/readyz")[1])
        self.assertEqual(c.call("GET", self.SECRETS)[0], 503)
        advised(c, "AWAIT_ELECTION")
        stop()
        c.up()
        until_well(c)


if __name__ == "__main__":
    unittest.main()
