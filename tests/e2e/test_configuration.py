"""A machine's configuration file, as docs/run/configuration.md describes it."""
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import unittest
import uuid

import advice
import packages
import printed_commands
import systemd_hosts
from cluster import eventually
from machines import Machine, Machines, join_lines

NODE = "node:\n  driver: sim\n  label: {zone: a}\n"
FIRST = """# The first master.
init:
  masters: 2
  service-cluster-ip-range: 10.99.0.0/16
master:
  kubernetes-version: 1.20
  history-query-ms: 9000
""" + NODE


class OnLoopback(unittest.TestCase):
    def setUp(self) -> None:
        self.machines = Machines()
        self.addCleanup(self.machines.close)
        self.file = self.machines.dir / "given.yaml"
        self.first = self.machines.add("a")

    def run_with(self, machine: Machine, command: str, text: str, *options: object, check: bool = True):
        self.file.write_text(text)
        identity = ["--address", machine.address, "--name", machine.name] if command != "configure" else []
        return machine.run(command, "--config", self.file, *machine.dirs, *identity, *options, check=check)

    def pids(self) -> list[int | None]:
        return [self.first.pid("master"), self.first.pid("node")]

    def labels(self, name: str) -> dict[str, str]:
        return self.first.get(f"/api/v1/nodes/{name}")["metadata"]["labels"]

    def policy(self):
        path = self.machines.dir / "policy"
        path.write_text("apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: None}]")
        return path

    def files(self) -> list[str]:
        return [(self.first.config / name).read_text() for name in ("master", "node", "config.yaml")]

    def test_a_file_and_a_command_set_each_machine_up(self) -> None:
        node_token, master_token = join_lines(self.run_with(self.first, "init", FIRST).stdout)
        self.assertEqual(self.first.get("/version")["minor"], "20+")
        self.assertEqual(self.first.get("/api/v1/namespaces/default/services/kubernetes")["spec"]["clusterIP"],
                         "10.99.0.1")
        self.assertEqual(self.labels("a")["zone"], "a")

        # The file's own value replaces the one that a new master would inherit.
        second = self.machines.add("b")
        self.run_with(second, "join", f"join:\n  token: {master_token}\nmaster:\n  kubernetes-version: 1.36\n{NODE}")
        self.assertEqual(second.get("/version")["minor"], "36")
        self.assertEqual((second.config / "config.yaml").stat().st_mode & 0o777, 0o600)

        # A file that is already in place is found, also as Windows saves it.
        third = self.machines.add("c")
        third.config.mkdir(parents=True)
        text = f"join:\n  token: {node_token}\n  name: c\n  address: {third.address}\nmaster:\n  edges: 2\n{NODE}"
        (third.config / "config.yaml").write_bytes(text.replace("\n", "\r\n").encode("utf-16"))
        self.assertIn("this machine runs no master", third.run("join", *third.dirs).stderr)
        self.assertEqual(self.labels("c")["zone"], "a")
        third.run("reset", "--yes", "--force", *third.dirs)
        self.assertFalse((third.config / "config.yaml").exists())

    def test_a_mistake_stops_nothing(self) -> None:
        refused = self.run_with(self.first, "init", "node:\n  cpu: lots\n", check=False)
        self.assertRegex(refused.stderr, r"given.yaml:2: --cpu .* use a value such as 2")
        refused = self.first.run("init", *self.first.dirs, "--name", "n" * 40 + "." + "n" * 40, check=False)
        self.assertIn("cannot be a node's name", refused.stderr)
        self.assertFalse(self.first.config.exists())
        self.run_with(self.first, "init", FIRST)
        before, etc, other = self.pids(), self.first.config, self.machines.dir / "other"
        other.write_bytes(b"k" * 32)
        taken = socket.create_server((self.first.address, 0))
        self.addCleanup(taken.close)
        for text, message in (
                (f"master:\n  seal-key: {etc}/seal.kye\n", ":2: --seal-key: .*seal.kye"),
                (f"master:\n  seal-key: {other}\n", ":2: --seal-key: .* copy it there first"),
                (f"master:\n  admin-kubeconfig: {other}\n", ":2: .* would overwrite"),
                (f"master:\n  audit-policy-file: {self.policy()}\n  audit-log-path: {etc}/seal.key\n",
                 ":3: .* is not an audit log"),
                (f"master:\n  join-tokens: {etc}/none\n", ":2: --join-tokens"),
                (f"{NODE}  dir: {self.machines.dir}/disk\n", ":4: --dir: the node would abandon"),
                (f"{NODE}  resolv-conf: {etc}/none\n", ":4: --resolv-conf"),
                (f"{NODE}  pod-manifest-path: {etc}/none\n", ":4: .* is not a directory"),
                (f"{NODE}  kubelet-dir: {other}/below\n", ":4: --kubelet-dir"),
                (f"{NODE}  port: {taken.getsockname()[1]}\n", ":4: --port: .* in use"),
                *((f"{NODE}  {option}: {etc}/none\n", f":4: --{option}")
                  for option in ("cri", "runtime", "cni-conf", "cni-bin") if os.geteuid() == 0),
                ("node:\n  maxPods: 5\n", ":2: .* did you mean 'pods'"),
                ("master:\n  edgse: 2\n", ":2: .* did you mean 'edges'"),
                ("master:\n  edges: two\n", ":2: edges: the value must be a number"),
                ("master:\n  debug: true\n  keep-past: 30x\n", ":3: .*keep-past"),
                ("master:\n  controllers: nonsense\n", ":2: .*choose from"),
                ("\nmaster:\n  audit-policy-file: /nowhere\n  audit-log-path: '-'\n", ":3: .*/nowhere"),
                ("master:\n  max-log-format: 99\n", ":2: --max-log-format must be"),
                ("master:\n  dir: /elsewhere\n", ":2: .* data-dir"),
                ("master:\n  edges: 2\nnode:\n  eviction-hard: {memory.free: 1Gi}\n", ":4: .* use a list such as"),
                ("node:\n  system-reserved: {memory: 900Ti}\n", ":2: .*--system-reserved"),
                ("node:\n  label: ['a b=c']\n", ":2: .* not a valid label"),
                ("node:\n  driver: docker\n", ":2: .* use oci or sim")):
            with self.subTest(text):
                refused = self.run_with(self.first, "configure", text, check=False)
                self.assertEqual(refused.returncode, 1)
                self.assertRegex(refused.stderr, f"given.yaml{message}")
                self.assertEqual(self.pids(), before)
        (self.first.data / "node/state").mkdir(parents=True)
        (self.first.data / "node/state" / str(uuid.uuid4())).touch()
        refused = self.run_with(self.first, "configure", f"{NODE}  cri: {other}\n", check=False)
        self.assertIn("--cri: the node has pods", refused.stderr)
        self.assertEqual((self.first.config / "config.yaml").read_text(), FIRST)

    def test_the_check_of_a_master_finds_every_file_that_its_start_needs(self) -> None:
        first, missing = self.first, self.machines.dir / "policy/none"
        first.set_up("init", "--no-node")
        words = re.search(r'_OPTIONS="(.*)"', (first.config / "master").read_text(), re.S)[1]
        options = words.replace("\\", "").split() + ["--audit-policy-file", self.policy(), "--audit-log-path", "-"]
        first.run("master", *options, "--check")
        first.kill()
        paths = set(re.findall(r"^  (--\S+) (?:FILE|DIR) ", first.run("master", "--help").stdout, re.M))
        self.assertGreater(len(paths), 10)
        # A master that cannot write this file still starts, and reports the problem.
        for wrong in *((option, missing) for option in paths - {"--admin-kubeconfig"}), ("--api", "192.0.2.77:6443"):
            with self.subTest(wrong[0]):
                self.assertNotEqual(first.run("master", *options, *wrong, "--check", check=False).returncode, 0)
        api = options[options.index("--api") + 1]
        for wrong, cause in ((("--node", api), "cannot both listen"), (("--cluster", uuid.uuid4()), "belongs to")):
            self.assertIn(cause, first.run("master", *options, *wrong, "--check", check=False).stderr)
        next(first.data.rglob("slots")).unlink()
        self.assertIn("slots: the file is missing", first.run("master", *options, "--check", check=False).stderr)

    def test_no_way_back_is_claimed_without_a_copy_of_the_previous_file(self) -> None:
        first = self.first
        self.run_with(first, "init", FIRST)
        (first.config / "config.yaml.working").unlink(missing_ok=True)  # Version 0.4.0 kept none.
        (self.machines.dir / "tokens").write_text("0123456789abcdef,ann,1\n")
        (first.config / "config.yaml").write_text(f"master:\n  tokens: /proc/self/cwd/tokens\n{NODE}")
        failed = first.run("configure", *first.dirs, check=False, prefix=("env", "-C", self.machines.dir))
        self.assertIn("the master has exited, and no copy of the previous configuration file exists", failed.stderr)
        self.run_with(first, "configure", FIRST)

    def test_a_removed_line_gives_the_earlier_value_back(self) -> None:
        first, key = self.first, self.machines.dir / "moved.key"
        first.set_up("init", "--node-arg=--pods=7")
        shutil.copy(first.config / "seal.key", key)
        self.run_with(first, "configure", f"master:\n  seal-key: {key}\nnode:\n  pods: 9\n  dir: {first.data}/node\n")
        self.assertEqual(first.get("/logship/process")["options"]["seal-key"], str(key))
        key.unlink()
        (first.config / "config.yaml").write_text("{}")
        first.run("configure", *first.dirs)
        self.assertEqual(first.get("/logship/process")["options"]["seal-key"], str(first.config / "seal.key"))
        self.assertEqual(first.get("/api/v1/nodes/a")["status"]["capacity"]["pods"], "7")

    def test_a_service_that_fails_gets_its_working_configuration_back(self) -> None:
        first = self.first
        self.run_with(first, "init", FIRST)
        working, node = self.files(), first.pid("node")
        # The services have another working directory, so only the check finds this file.
        (self.machines.dir / "tokens").write_text("0123456789abcdef,ann,1\n")
        (first.config / "config.yaml").write_text(edit := f"master:\n  tokens: /proc/self/cwd/tokens\n{NODE}")
        failed = first.run("configure", *first.dirs, check=False, prefix=("env", "-C", self.machines.dir))
        self.assertIn("the master has exited, so the machine runs with its previous configuration", failed.stderr)
        self.assertEqual((failed.returncode, self.files(), first.pid("node")), (1, working, node))
        self.assertEqual((first.config / "config.yaml.failed").read_text(), edit)
        self.assertEqual(first.get("/version")["minor"], "20+")

        # The check reads the pipe, and the master then waits for a second writer.
        os.mkfifo(pipe := self.machines.dir / "pipe")
        self.file.write_text(f"master:\n  tokens: {pipe}\n{NODE}")
        for number, cause in (signal.SIGINT, "was interrupted"), (signal.SIGKILL, "was interrupted"), (0, "--timeout"):
            with self.subTest(number):
                before = first.pid("master")
                command = subprocess.Popen(
                    [first.program, "configure", "--config", self.file, "--timeout=5s", *first.dirs], text=True,
                    stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                    preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
                pipe.write_text("0123456789abcdef,ann,1\n")
                eventually(lambda: first.pid("master") not in (None, before))
                command.send_signal(number)
                self.assertRegex(command.communicate()[0], f"{cause}.* runs with its previous configuration")
                self.assertEqual((self.files(), first.get("/version")["minor"]), (working, "20+"))

    def test_only_a_service_whose_options_change_restarts(self) -> None:
        first = self.first
        first.set_up("init", "--master-arg=--kubernetes-version=1.36", "--node-arg=--pods=7")
        before = self.pids()
        self.assertIn("would restart", self.run_with(first, "configure", FIRST, "--check").stdout)
        self.assertEqual(self.pids(), before)
        [command] = printed_commands.in_output(self.run_with(first, "configure", FIRST).stderr)
        advice.run(first, shlex.split(command))
        self.assertEqual(self.labels("a")["zone"], "a")
        self.assertEqual(first.get("/version")["minor"], "20+")
        self.assertEqual(first.get("/api/v1/nodes/a")["status"]["capacity"]["pods"], "7")

        master, node = self.pids()
        self.run_with(first, "configure", "# another comment\n" + FIRST)
        self.assertEqual(self.pids(), [master, node])
        (first.config / "config.yaml").write_text(FIRST + "  pods: 9\n")
        first.run("configure", *first.dirs)
        self.assertEqual(first.get("/api/v1/nodes/a")["status"]["capacity"]["pods"], "9")
        self.assertEqual(first.pid("master"), master)

        # An option that is added by hand wins, and the log says so.
        options = first.config / "master"
        options.write_text(options.read_text().replace("--manage-keys", "--manage-keys --kubernetes-version 1.36"))
        first.kill("master")
        first.start("master")
        eventually(lambda: first.get("/version")["minor"], equals="36")
        self.assertIn("config.yaml:6: warning: kubernetes-version has no effect", first.log("master"))


@unittest.skipIf(systemd_hosts.missing(), systemd_hosts.missing())
class WithSystemd(unittest.TestCase):
    def test_the_sandboxed_master_and_a_real_node_use_the_file(self) -> None:
        network = systemd_hosts.Network(1)
        self.addCleanup(network.close)
        host, = network.all
        host.install(packages.this_build())
        (host.config / "tokens").write_text('0123456789abcdef,ann,1,"system:masters"\n')
        (host.config / "config.yaml").write_text("""master:
  tokens: /etc/logship/tokens
node:
  pods: 40
  pod-max-pids: 500
  system-reserved: {cpu: 100m, memory: 0.1Gi}
  eviction-hard: {memory.available: 200Mi, nodefs.available: 1%}
  shutdown-grace-period: 90s
""")
        host.run("logship", "init")
        self.assertIn("ann", host.run("kubectl", "--server", f"https://{host.address}:6443", "--kubeconfig=/dev/null",
                                      "--certificate-authority=/etc/logship/ca.crt", "--token=0123456789abcdef",
                                      "create", "--raw=/apis/authentication.k8s.io/v1/selfsubjectreviews", "-f-",
                                      stdin='{"kind": "SelfSubjectReview"}').stdout)
        shown = host.get("/api/v1/nodes/h1/proxy/configz")["kubeletconfig"]
        expected = {"maxPods": 40, "podPidsLimit": 500, "systemReserved": {"cpu": "100m", "memory": "0.1Gi"},
                    "evictionHard": {"memory.available": "200Mi", "nodefs.available": "1%"},
                    "shutdownGracePeriod": "1m30s", "shutdownGracePeriodCriticalPods": "30s", "port": 10250,
                    "address": host.address, "podLogsDir": "/var/log/pods", "clusterDomain": "cluster.local",
                    "cgroupDriver": "cgroupfs", "containerLogMaxSize": "10Mi"}
        self.assertEqual({name: shown.get(name) for name in expected}, expected)
        host.run("test", "-S", shown["containerRuntimeEndpoint"].removeprefix("unix://"))
        eventually(lambda: host.get("/api/v1/nodes/h1/proxy/configz")["kubeletconfig"]["clusterDNS"])

        # The unit has another working directory, so only the check finds this file. The port is the agent's own.
        working = (host.config / "config.yaml").read_text()
        (host.config / "config.yaml").write_text(working + "  port: 10250\n  resolv-conf: /proc/self/cwd/tokens\n")
        failed = host.run("env", "-C", "/etc/logship", "logship", "configure", check=False)
        self.assertIn("the node has exited, so the machine runs with its previous configuration", failed.stderr)
        self.assertEqual((host.config / "config.yaml").read_text(), working)
        host.run("systemctl", "is-active", "logship-node")


if __name__ == "__main__":
    unittest.main()
