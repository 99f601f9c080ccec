"""Walks the table of commands: their help and options, and failover, proxies, impersonation and damaged responses."""
import functools
import http.client
import json
import os
import pathlib
import re
import shlex
import socket
import subprocess
import unittest

from api_gateway import ApiGateway
from cluster import CHEAP_KUBECTL, LOGSHIP, Cluster, config_map, eventually, exchange, kubectl_current
from machines import Machines
from site_machines import CONFIG_MAPS, add_site, create_leading_site

IMPERSONATION = "--as", "ann", "--as-group", "system:masters"
SETTINGS = f"{CONFIG_MAPS}/settings"
FILES = {
    "passphrase": "correct horse battery staple\n",
    "settings.json": json.dumps(config_map("settings", mode="fast")),
    "cluster.yaml": "terminated-pod-gc-threshold: 900\n",
    "trace.csv": "name,creation_time,cpu\na,0,1\n",
    "workload.yaml": "- name: Tiny\n  workloads: [{name: w}]\n  workloadTemplate:\n"
                     "  - {opcode: createNodes, count: 1}\n"
                     "  - {opcode: createPods, count: 1, collectMetrics: true}\n",
}
MCP_INPUT = "".join(json.dumps({"jsonrpc": "2.0", **message}) + "\n" for message in (
    {"id": 1, "method": "initialize", "params": {"protocolVersion": "2025-11-25"}},
    {"id": 2, "method": "tools/call", "params": {"name": "changes", "arguments": {}}}))

# The arguments of each command that talks to a cluster. {good} is the revision before the ConfigMap changed.
READS = {
    "status": "", "master list": "", "token list": "", "keys list": "", "settings show": "", "address": "",
    "address show": "", "site": "", "site list": "", "preflight": "", "log": "--kind configmaps", "mcp": "", "ui": "",
    "past changes": "", "past blame": "cm/settings", "past why": "cm/settings", "past diff": "--since {good}",
    "past get": "cm settings --at {good}", "past describe": "cm settings --at {good}", "past what-broke": "",
    "past bisect": "--good {good} 'cm/settings .data.mode == safe'", "past outages": "", "past access": "",
    "past drift": "-f settings.json", "past audit": "--user admin", "past trail": "admin", "past search": "safe",
    "past who-can": "get secrets", "past devices": "", "connect": "default/settings",
    "past undo": "cm/settings --since {good} --dry-run", "past restore": "cm/settings --at {good} --dry-run",
    "import": "--from-kubeconfig source/kubeconfig default --dry-run --keep-existing",
    "plan": "-f settings.json", "past plan": "--delete cm/settings",
    "backup": "--to backup-{run}",
    "capsule": "--since {good} -n default --out capsule-{run}",
    "fork test-rules": "--since {good} --scoring-strategy MostAllocated", "verify": "--sign gateway.key",
}
# These run in this order. Their damaged responses come from the gateway, so that nothing is written twice.
WRITES = {
    "record": "--dir recording",
    "fork": "--dir fork", "token create": "", "token revoke": "{token}", "node revoke": "gone --force",
    "settings apply": "-f cluster.yaml --yes", "repair accept-loss": "--yes",
    "kubeconfig": "bob --role view --out bob.conf", "address add-name": "api.test", "address remove-name": "api.test",
    "address set": "--load-balancer 127.0.0.1:1 --force", "address unset": "",
    "keys rotate": "account", "keys retire": "account",
    "site switch": "--to west --dry-run", "site promote": "--yes", "site remove": "west --yes",
    "site yield": "--yes", "clusterset join": "east=gateway.conf", "clusterset status": "", "clusterset leave": "east",
    "backup schedule": "--to {dir}/archive --passphrase-file passphrase", "backup now": "", "backup list": "",
    "backup delete": "none", "backup resume": "--passphrase-file passphrase", "backup unschedule": "",
    "bench run": "workload.yaml", "bench arrivals": "trace.csv --node-shape 1:cpu=8,memory=32Gi",
    "bench schedule": "--pods 2 --nodes 1", "bench rollout": "--pods 2 --nodes 1",
    "upgrade": "--dry-run", "upgrade confirm": "--dry-run", "support-bundle": "--to bundle-{run}.tar.gz",
    "past erase": "cm/settings --dry-run", "master move": "m9 127.0.0.1:1",
    "master add": "127.0.0.1:1", "master remove": "m1",
}
# Masters refuse these commands to an impersonated user.
WITHOUT_IMPERSONATION = ("token create", "keys", "settings", "address", "backup ", "site switch", "site remove",
                         "site promote", "site yield")
# In this cluster, the right result of these commands is a refusal that depends on a master's response.
REFUSALS = {
    "status": "m1 +Down", "master move": "there is no master m9", "keys rotate": "m1 is down",
    "keys retire": "m1 is down", "site promote": "a master of the leading site", "site yield": "no other site",
    "backup delete": "there is no backup none", "connect": "does not describe a recorder",
    "upgrade": "master m1.* does not answer",
}
# The last request of these commands is optional. If it fails, they say what they do not know.
CAVEATS = {"past access": "--audit", "past trail": "--audit", "past restore": "the consequences were not checked"}
OLD_SPELLINGS = {"past audit": "past changes", "past plan": "plan", "fork replay": "fork test-rules",
                 "bench replay": "bench arrivals", "token delete": "token revoke", "follow": "site follow",
                 "switch": "site switch", "promote": "site promote"}


def logship(*args, **kwargs):
    return subprocess.run([LOGSHIP, *map(str, args)], capture_output=True, text=True, timeout=120, **kwargs)


@functools.cache
def commands():
    """The options of each command, by its name."""
    rows = json.loads(logship("help", "-o", "json", check=True).stdout)["items"]
    return {row["command"]: [option["name"] for option in row["options"]] for row in rows if row["runnable"]}


class Table(unittest.TestCase):
    def test_every_command_has_help_and_refuses_a_wrong_option(self):
        for command, options in commands().items():
            with self.subTest(command):
                words = command.split()
                shown = logship("help", *words, check=True).stdout
                self.assertTrue(shown.startswith(f"usage: logship {command} "), shown)
                self.assertEqual(logship(*words, "--help", check=True).stdout, shown)
                self.assertEqual(logship("complete", "--", *words, "--").stdout.split(),
                                 [f"--{name}" for name in (*options, "help")])
                if "KUBECTL-ARGUMENT" not in shown:  # kubectl judges those options, which Walk checks
                    done = logship(*words, "--no-such-option")
                    self.assertEqual((done.returncode, done.stdout), (2, ""))
                    self.assertIn("--no-such-option", done.stderr)

    def test_one_idea_has_one_option(self):
        for command, options in commands().items():
            self.assertFalse({"as-of", "wait-seconds", "request-timeout"} & {*options}, command)
            self.assertEqual("kubeconfig" in options, "as-group" in options or command == "reset", command)
            self.assertTrue("output" in options or not command.endswith(" list"), command)

    def test_the_first_screen_has_ten_commands_and_the_others_follow(self):
        lines = logship("--help", check=True).stdout.splitlines()
        first, rest = (re.findall(r"(?m)^  (\S+(?: \S+)?) {2,}[A-Z]", "\n".join(part))
                       for part in (lines[:24], lines[24:]))
        self.assertCountEqual(first, ["record", "past what-broke", "past changes", "past undo", "plan", "ui", "up",
                                      "init", "join", "status"])
        self.assertEqual([line for line in lines[:24] if len(line) > 80], [])
        self.assertEqual(set(first) & set(rest), set())
        self.assertLessEqual(set(logship("complete", "--", "").stdout.split()), {*first, *rest})

    def test_an_old_spelling_works_but_only_its_command_mentions_it(self):
        rows = json.loads(logship("help", "-o", "json", check=True).stdout)["items"]
        self.assertEqual({row["alias"]: row["command"] for row in rows if "alias" in row},
                         {**OLD_SPELLINGS, "--version": "version"})
        for old, new in OLD_SPELLINGS.items():
            with self.subTest(old):
                *parent, name = old.split()
                overview = logship(*parent, "--help", check=True).stdout
                self.assertNotRegex(overview, rf"(?m)^  {name} ")
                if parent:
                    self.assertLessEqual({*commands()[new]}, {*re.findall(r"--([\w-]+)", overview)})
                self.assertNotIn(name, logship("complete", "--", *parent, "").stdout.split())
                self.assertIn(f"'logship {old}'", logship(*new.split(), "--help", check=True).stdout)
                self.assertIn(f"logship {new}", logship(*parent, name, "--help", check=True).stdout)
                self.assertEqual(logship("complete", "--", *parent, name, "--").stdout.split(),
                                 [f"--{option}" for option in (*commands()[new], "help")])
        self.assertIn("usage: logship bench arrivals ", logship("bench", "help", "replay", check=True).stdout)
        self.assertIn("option --user is required", logship("past", "audit").stderr)

    def test_mistakes_get_advice(self):
        for line, advice in (("backup lst", "did you mean 'logship backup list'"),
                             ("fork repaly", "did you mean 'logship fork test-rules'"),
                             ("node list", "unknown command 'list'"), ("past adit", "'logship past changes'"),
                             ("what-broke", "'logship past what-broke'"), ("status --kubconfig x", "mean --kubeconfig"),
                             ("past -n shop changes -o xml", "use one of"), ("past blame", "missing argument"),
                             ("bench place -o xml", "use one of"), ("token --context x lst", "'logship token list'")):
            done = logship(*line.split())
            self.assertEqual(done.returncode, 2, line)
            self.assertIn(advice, done.stderr)


class Walk(unittest.TestCase):
    """All requests go through a proxy, as another user, while the kubeconfig's master is down."""

    @classmethod
    def setUpClass(cls):
        machines = Machines()
        cls.addClassCleanup(machines.close)
        cls.dir, cls.runs = machines.dir, 0
        cls.addClassCleanup(logship, "down", "--dir", cls.dir / "fork")
        first, cls.master, third, standby = map(machines.add, ("a", "b", "c", "w"))
        create_leading_site([first, cls.master, third], "--master-arg=--history-query-ms=60000",
                            "--master-arg=--election-ms=15000")
        eventually(lambda: third.address in first.kubeconfig.read_text())
        cls.gateway = ApiGateway(machines.all, cls.addClassCleanup)
        add_site(first, [standby], "west")
        machines.add("node").set_up("join", first.token())
        cls.token = first.token().partition("@")[0]
        _, created = first.call("POST", CONFIG_MAPS, config_map("settings", mode="safe"))
        cls.good = created["metadata"]["resourceVersion"]
        first.call("PUT", SETTINGS, config_map("settings", mode="fast"))
        for name, text in FILES.items():
            (cls.dir / name).write_text(text)
        (cls.dir / "archive").mkdir()
        cls.source = Cluster("--nodes", "0", "--runtime", "sim", masters=1, dir=cls.dir / "source")
        cls.addClassCleanup(cls.source.close)
        first.kill()
        for master in cls.master, third:
            eventually(lambda: master.get(SETTINGS)["data"], equals={"mode": "fast"})

    def run_command(self, command, arguments="", fault=lambda request: None, user=()):
        """Returns whether the command succeeded, and all that it printed."""
        Walk.runs += 1
        self.gateway.reset(fault)
        words = [*command.split(), "--kubeconfig", self.gateway.kubeconfig, *user,
                 *shlex.split(arguments.format(good=self.good, run=self.runs, dir=self.dir, token=self.token))]
        if command == "ui":
            return self.ask_ui(words)
        if command == "record":
            return self.record(words)
        path = f"{pathlib.Path(kubectl_current()).parent}:{os.environ['PATH']}"
        done = logship(*words, cwd=self.dir, input=MCP_INPUT if command == "mcp" else "",
                       env={**os.environ, **CHEAP_KUBECTL, "PATH": path, "HOME": str(self.dir)})
        self.assertGreaterEqual(done.returncode, 0, done)
        return not done.returncode and '"isError":true' not in done.stdout, done.stdout + done.stderr

    def record(self, words):
        with subprocess.Popen([LOGSHIP, *words], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                              cwd=self.dir, env={"HOME": str(self.dir)}) as recorder:
            first = recorder.stdout.readline()
            recorder.kill()
            return first.startswith("Recording"), first + recorder.stderr.read()

    def ask_ui(self, words):
        with subprocess.Popen([LOGSHIP, *words, "--no-browser"], stdout=subprocess.PIPE, text=True) as server:
            try:
                url = server.stdout.readline().strip()
                connection = http.client.HTTPConnection(url.split("/")[2], timeout=60)
                self.addCleanup(connection.close)
                status, body = exchange(connection, "GET", SETTINGS,
                                        headers={"Authorization": "Bearer " + url.split("#token=")[1]})
                return status == 200 and isinstance(body, dict), str(body)
            except (IndexError, OSError, http.client.HTTPException) as error:
                return False, repr(error)
            finally:
                server.kill()

    def check_works(self, command, arguments):
        succeeded, output = self.run_command(command, arguments, user=IMPERSONATION)
        self.assertTrue(self.gateway.requests, output)
        for request in self.gateway.requests:
            self.assertEqual(request.headers.get_all("Impersonate-Group"), ["system:masters"], request.path)
        if command.startswith(WITHOUT_IMPERSONATION):
            self.assertIn("system:masters", output)
            self.assertFalse(succeeded)
            succeeded, output = self.run_command(command, arguments)
        self.assertEqual(succeeded, command not in REFUSALS, output)
        self.assertRegex(output, REFUSALS.get(command, "^"))

    def check_fails(self, command, arguments, fault):
        succeeded, output = self.run_command(command, arguments, fault)
        self.assertFalse(succeeded, output)
        self.assertTrue(self.gateway.requests, output)
        self.assertNotRegex(output, REFUSALS.get(command, r"Nothing (to|differs)|No \w+ found|All is well"))

    def test_all_commands_are_covered(self):
        self.assertEqual({*READS, *WRITES}, {name for name, options in commands().items() if "as-group" in options})

    def test_reads(self):
        for command, arguments in READS.items():
            with self.subTest(command):
                self.check_works(command, arguments)
            last = self.gateway.requests[-1].path.partition("?")[0]
            for damage in "disconnect", "shorten":
                with self.subTest(command, damage=damage, responses="all"):
                    self.check_fails(command, arguments, lambda request: damage)
            with self.subTest(command, responses=last):
                succeeded, output = self.run_command(command, arguments,
                                                     lambda request: request.path.startswith(last) and "disconnect")
                self.assertEqual(succeeded, command in CAVEATS, output)
                self.assertIn(CAVEATS.get(command, ""), output)

    def test_reads_print_the_declared_json(self):
        """contract.py checks the output of each run."""
        for command, arguments in {**READS, "past erase": WRITES["past erase"]}.items():
            if "output" in commands()[command] and command != "past describe":
                with self.subTest(command):
                    succeeded, output = self.run_command(command, arguments + " -o json")
                    self.assertEqual((succeeded, output[:1]), (command not in REFUSALS, "{"), output)

    def test_writes(self):
        for command, arguments in WRITES.items():
            with self.subTest(command):
                self.check_fails(command, arguments, lambda request: (200, {}, b'{"kind":"Status","items":['))
                self.check_works(command, arguments)

    def test_kubectl_refuses_a_wrong_option(self):
        for command in "past get", "past describe":
            succeeded, output = self.run_command(command, READS[command] + " --no-such-option")
            self.assertFalse(succeeded)
            self.assertIn("--no-such-option", output)

    def test_a_write_is_repeated_only_if_it_had_no_effect(self):
        first, second = ids = [self.master.token().split(".")[1] for _ in range(2)]
        refusals = [(503, {"Retry-After": 1}, b"{}"), (429, {"Retry-After": 0}, b"{}"), (401, {}, b"{}")]
        succeeded, output = self.run_command("token revoke", first, lambda request: refusals and refusals.pop())
        self.assertTrue(succeeded, output)
        self.assertEqual([request.master for request in self.gateway.requests], ["b", "b", "b", "c"])
        succeeded, output = self.run_command("token revoke", second, lambda request: "disconnect")
        self.assertIn("may have taken effect", output)
        self.assertEqual((succeeded, len(self.gateway.requests)), (False, 1))
        eventually(lambda: self.token_ids().intersection(ids), equals=set())

    def token_ids(self):
        return {token["id"] for token in json.loads(self.master.admin("token", "list", "-o", "json").stdout)["tokens"]}

    def test_a_token_is_created_although_the_first_response_is_lost(self):
        """That happens when the floating address moves."""
        faults = ["disconnect"]
        succeeded, output = self.run_command("token create", fault=lambda request: faults and faults.pop())
        self.assertTrue(succeeded, output)
        self.assertIn(output.split(".")[1], self.token_ids())

    def test_a_context_that_may_be_a_restored_copy_gets_no_write(self):
        for command, arguments in (("past erase", "cm/settings --context m1"),
                                   ("import", "--from-context m1 --context m2 default --yes")):
            succeeded, output = self.run_command(command, arguments)
            self.assertFalse(succeeded, output)
            self.assertIn("does not answer", output)
            self.assertLessEqual({request.method for request in self.gateway.requests}, {"GET"})

    def test_a_silent_proxy_from_the_environment_is_bypassed(self):
        """Loopback is exempt from HTTPS_PROXY, but not in the short spelling 127.1."""
        with socket.create_server(("127.0.0.1", 0)) as silent:
            done = logship("address", "--kubeconfig", self.source.kubeconfig, "--tls-server-name", "127.0.0.1",
                           "--server", f"https://127.1:{self.source.port}",
                           env={"HTTPS_PROXY": f"http://127.0.0.1:{silent.getsockname()[1]}"})
        self.assertIn("directly", done.stderr)
        self.assertIn("does not manage the API's address", done.stderr)

    def test_a_read_goes_to_another_master_after_a_damaged_response(self):
        succeeded, output = self.run_command("past changes", fault=lambda request: request.master == "b" and "shorten")
        self.assertTrue(succeeded, output)
        self.assertIn("settings", output)


if __name__ == "__main__":
    unittest.main()
