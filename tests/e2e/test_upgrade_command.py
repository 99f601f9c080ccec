"""`logship upgrade`, as docs/run/upgrade.md describes it. test_upgrade.py and test_machines.py upgrade by hand."""
import http.client
import http.server
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import threading
import time
import unittest
import urllib.parse
from collections.abc import Callable

import packages
import systemd_hosts
import test_machines
from advice import run, until_well
from cluster import LOGSHIP, alive, config_map, eventually
from machines import Machine, Machines, join_lines, tls_of
from site_machines import CONFIG_MAPS, SiteWriters, add_site, create_leading_site
from test_upgrade import check_objects_after_rollback, format_of
from upgrading import asked_master, drive, quick_options

RECORD = "/api/v1/namespaces/kube-system/secrets/logship-upgrade"


def restart_path(page: dict) -> str:
    query = urllib.parse.urlencode({"instance": page["instance"], "version": page["installed"]["version"]})
    return f"/logship/process/restart?{query}"


class OnLoopback(unittest.TestCase):
    """Three voters and a standby master run without systemd. Each starts its program through a link of its own."""

    def start(self, program: str) -> None:
        machines = Machines()
        self.addCleanup(machines.close)
        self.dir = machines.dir
        self.all = *self.voters, self.standby = [machines.add(name) for name in "abcw"]
        self.first = self.voters[0]
        for machine in self.all:
            machine.program = program
        create_leading_site(self.voters)
        add_site(self.first, [self.standby], "west")
        for machine in self.all:
            machine.program = self.dir / f"logship-{machine.name}"
            packages.link(machine.program, program)
            self.restart(machine)
        self.await_health()
        self.old = packages.version_name(program)
        self.writers = SiteWriters(self.voters)
        self.addCleanup(self.writers.stop)

    def restart(self, machine: Machine, prefix=()) -> None:
        if pid := machine.pid("master"):
            os.kill(pid, signal.SIGTERM)
            eventually(lambda: not alive(pid), every=0.01)
        machine.start("master", prefix)
        eventually(lambda: machine.get("/logship/digest"))

    def await_health(self) -> None:
        """The command may ask any voter, and each hears of a restarted master at its own time."""
        for machine in self.voters:
            until_well(machine)

    def install(self, program: object, *machines: Machine) -> None:
        for machine in machines or self.all:
            packages.link(pathlib.Path(machine.program), program)

    def upgrade(self, program: object, *options: str, on_line=lambda line: None) -> tuple[int, str]:
        return drive([program, "upgrade", "--kubeconfig", self.first.kubeconfig, *quick_options(), *options], on_line,
                     self.dir)

    def confirm(self, check: bool = True) -> subprocess.CompletedProcess:
        return run(self.first, ["logship", "upgrade", "confirm", "--yes"], check=check)

    def versions(self) -> list[str]:
        def version(machine: Machine) -> str:
            status = machine.get("/logship/status")
            return next(m["build"] for m in status["masters"] if m["name"] == status["self"])
        return [eventually(lambda: version(machine)) for machine in self.all]

    def instances(self) -> list[str]:
        return [machine.get("/logship/process")["instance"] for machine in self.all]

    def assert_nothing_lost(self) -> None:
        self.writers.await_writes()
        self.writers.stop()
        self.assertEqual(self.writers.lost_at(self.first), set())

    def test_it_is_killed_at_each_step_and_resumed(self) -> None:
        self.start(LOGSHIP)
        later = packages.other_version(self.dir / "later")
        new, before = packages.version_name(later), self.instances()
        self.install(later, *self.voters)
        eventually(lambda: re.search(rf"After a restart, m1, m2, m3 would run {re.escape(new)}",
                                     until_well(self.first)))
        self.assertIn(f"has version {self.old} installed", self.upgrade(later)[1])
        self.install(later)
        self.assertIn("cannot run the preflight check", self.upgrade(LOGSHIP)[1])
        status, plan = self.upgrade(later, "--dry-run")
        self.assertRegex(plan, r"Restart standby master .*\n(  - Restart master [^(]*,.*\n){2}.*\(the leader\)")
        self.assertEqual((status, self.instances(), self.first.call("GET", RECORD)[0]), (0, before, 404))

        self.upgrade(later, on_line=lambda line: "preflight check has no findings" in line)
        self.upgrade(later, "--backup-dir=kept", on_line=lambda line: "backup is complete" in line)
        for done in range(1, 5):
            def restarts() -> int:
                return sum(machine.log("master").count("restarting as version") for machine in self.all)
            # The command dies right after its request, while that master is restarting.
            self.upgrade(later, on_line=lambda line: line.startswith("[") and (
                eventually(lambda: restarts() >= done, every=0.005) or True))
            self.assertEqual(restarts(), done)
            if done < 4:
                self.assertRegex(self.confirm(check=False).stderr, "nothing was confirmed")
        status, output = self.upgrade(later)
        self.assertEqual((status, self.versions()), (0, [new] * 4))
        self.assertNotIn("backup", output)
        self.assertIn("is not confirmed", until_well(self.standby))
        self.assertEqual(sum(machine.log("master").count("serves the API") for machine in self.all), 3 * 4)

        # An undo must not pass the point of no return.
        self.first.admin("past", "undo", "-n", "kube-system", "--since", "1h", "--yes", "--force", check=False)
        self.assertEqual(self.first.call("GET", RECORD)[0], 200)
        self.confirm()
        self.assertNotIn("upgrade", until_well(self.first))
        self.assert_nothing_lost()

    def test_a_broken_program_stops_it_while_the_quorum_is_intact(self) -> None:
        self.start(LOGSHIP)
        later, broken = packages.other_version(self.dir / "later"), self.dir / "broken"
        self.install(later)
        leader = self.first.get("/logship/status")["leader"]
        victim = next(m for m in self.voters if m.get("/logship/status")["self"] != leader)
        before = self.instances()
        self.install(broken, victim)
        for script, message in (("not a program", "cannot be used"),
                                (f'#!/bin/sh\n[ "$1" != master ] || exit 3\nexec {later} "$@"', "exit code 3")):
            broken.write_text(script)
            broken.chmod(0o755)
            status, output = self.upgrade(later)
            self.assertRegex(output, f"nothing was restarted: .*{message}")
            self.assertEqual((status, self.instances()), (1, before))

        # This one passes every check, and then does not start.
        broken.write_text(f'#!/bin/sh\ncase "$*" in *version* | *--check) exec {later} "$@" ;; esac\nexit 1\n')
        status, output = self.upgrade(later, "--timeout=10s")
        self.assertRegex(output, r"Stopped at master m\d.* does not answer(?s:.*)To go back, install version")
        self.assertEqual((status, [m for m in self.all if not m.pid("master")]), (1, [victim]))
        self.writers.await_writes()
        self.assertIn("nothing was restarted", self.upgrade(later, "--timeout=1s", "--ignore-check=health")[1])

        # A master does not give up the quorum, whoever asks.
        other = next(m for m in self.voters if m is not victim)
        path = restart_path(other.get("/logship/process"))
        self.assertIn("only 1 of 3 would serve", other.call("POST", path)[1]["message"])
        self.assertEqual(other.call("POST", path.replace("instance=", "instance=x"))[0], 409)
        self.assertIn(other.call("POST", path, tls=other.anonymous())[0], (401, 403))
        (self.dir / "edges.yaml").write_text("master: {edges: 3}")
        self.assertIn("only 1 of 3 would serve",
                      other.run("configure", "--config", self.dir / "edges.yaml", *other.dirs, check=False).stderr)

        self.install(LOGSHIP)
        victim.start("master")
        status, output = self.upgrade(LOGSHIP)
        self.assertIn("rollback", output)
        self.assertEqual((status, self.versions(), self.first.call("GET", RECORD)[0]), (0, [self.old] * 4, 404))
        self.assert_nothing_lost()

    @unittest.skipUnless(os.geteuid() == 0, "mounts and other groups need root")
    def test_it_promises_nothing_that_it_has_not_checked(self) -> None:
        self.start(LOGSHIP)
        _, second, third = self.voters
        later = packages.other_version(self.dir / "later")
        self.install(later)
        os.chown(later, 0, 12345)
        later.chmod(0o775)
        self.assertIn("another user can change", self.upgrade(later)[1])
        later.chmod(0o755)

        # A master that still finishes a request is connected, but it is about to leave.
        tls = tls_of(second.kubeconfig.read_text(), self.dir)
        with tls.wrap_socket(socket.create_connection((second.address, 6443)), server_hostname=second.address) as slow:
            slow.sendall(f"POST {CONFIG_MAPS} HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n{{".encode())
            path = restart_path(third.get("/logship/process"))
            os.kill(second.pid("master"), signal.SIGTERM)
            eventually(lambda: "stopping on signal" in second.log("master"))
            self.writers.await_writes()
            time.sleep(1)  # A master reports its status at least once a second.
            self.assertIn("only 1 of 3 would serve", third.call("POST", path)[1]["message"])
        self.restart(second, ["unshare", "--mount", "sh", "-ec", 'mount -n --bind "$0" "$0"; shift; exec "$0" "$@"',
                              str(later)])
        self.await_health()
        self.assertIn("is mounted into the sandbox", self.upgrade(later)[1])
        self.restart(second)
        self.await_health()

        def delete_record(line: str) -> None:
            if line.startswith("[1/"):
                self.assertEqual(self.first.call("DELETE", RECORD)[0], 200)
        status, output = self.upgrade(later, "--pause=2s", on_line=delete_record)
        self.assertRegex(output, "Stopped at .* deleted the record")
        self.assertEqual((status, "still has format" in output, "[3/" in output), (1, False, False))

    def test_an_earlier_release_keeps_its_log_format_until_the_confirmation(self) -> None:
        earlier, new = packages.format_9_program(), packages.version_name(LOGSHIP)
        self.start(earlier)
        old_format = self.first.get("/logship/status")["masters"][0]["format"]
        by_name = {**{m.get("/logship/status")["self"]: m for m in self.voters},
                   f"{self.standby.address}:6443": self.standby}

        def upgrade_with_help() -> None:
            self.install(LOGSHIP)
            status, output = self.upgrade(LOGSHIP, on_line=lambda line: (name := asked_master(line)) and self.restart(
                by_name[name]))
            self.assertIn("from a copy of this program", output)
            self.writers.await_writes()
            self.assertEqual((status, self.versions()), (0, [new] * 4))
            self.assertEqual(self.first.get("/logship/status")["logFormat"], old_format)

        planned: list[Machine] = []

        def restart_before_the_request(line: str) -> None:
            """While the command waits for the second follower, the first one restarts with the earlier release."""
            if found := re.search(r"- Restart master (\S+)", line):
                planned.append(by_name[found[1]])
            if line.startswith("[2/"):
                paused = planned[1].pid("master")
                os.kill(paused, signal.SIGSTOP)
                time.sleep(0.5)
                planned[0].kill()
                self.restart(planned[0])
                os.kill(paused, signal.SIGCONT)

        self.install(LOGSHIP)
        self.upgrade(LOGSHIP, on_line=lambda line: bool(asked_master(line)))
        self.assertIn("Finish with 'logship upgrade' first", self.confirm(check=False).stderr)
        upgrade_with_help()
        for machine in self.voters:
            machine.kill()
        for machine in self.voters:
            machine.start("master")
        self.writers.await_writes()
        self.install(earlier)
        eventually(lambda: "has version " + self.old in self.confirm(check=False).stderr)
        status, output = self.upgrade(LOGSHIP, on_line=restart_before_the_request)
        self.assertEqual((status, self.versions(), "cannot be asked" in output), (0, [self.old] * 4, False))
        self.assertEqual(self.first.call("GET", RECORD)[0], 404)

        upgrade_with_help()
        self.assertIn(f"The log moves from format {old_format}", self.confirm().stdout)
        self.assertEqual(self.first.call("POST", CONFIG_MAPS, config_map("new-format"))[0], 201)
        eventually(lambda: format_of(self.first.data / "m1") & 0xff > old_format)
        self.install(earlier)
        self.assertRegex(self.upgrade(LOGSHIP)[1], "nothing was restarted: .* log format")
        self.assert_nothing_lost()


class SingleMaster(unittest.TestCase):
    """The earlier release here is 0.3.0, because its log format is not the newest."""

    def test_the_earlier_release_applies_every_object_again(self) -> None:
        check_objects_after_rollback(self, packages.format_9_program())

    def restart(self, program: object, options: str | None = None) -> None:
        """The machine reboots after the program was installed."""
        m = self.master
        m.kill("master")
        packages.link(m.program, program)
        if options:
            (m.config / "master").write_text(options)
        m.start("master")
        eventually(lambda: m.call("POST", CONFIG_MAPS, {"metadata": {"generateName": "a"}})[0], equals=201)

    def upgrade(self, *options: str) -> tuple[int, str]:
        return drive([LOGSHIP, "upgrade", "--kubeconfig", self.master.kubeconfig, *quick_options(), *options],
                     cwd=self.master.scratch)

    def create_new_kind(self) -> tuple[int, dict]:
        return self.master.call("POST", "/apis/resource.k8s.io/v1/devicetaintrules", {
            "metadata": {"name": "a"}, "spec": {"taint": {"key": "a", "effect": "NoSchedule"}}})

    def test_the_setting_makes_a_reboot_wait_for_the_confirmation(self) -> None:
        machines, earlier = Machines(), packages.format_9_program()
        self.addCleanup(machines.close)
        m = self.master = machines.add("a")
        m.program = earlier
        m.set_up("init")
        m.program = machines.dir / "logship"
        options = (m.config / "master").read_text()
        self.restart(LOGSHIP, options.replace("--id 1", "--id 1 --max-log-format 9"))
        self.assertIn("m1 runs with --max-log-format", self.create_new_kind()[1]["message"])
        m.admin("settings", "apply", "-f", "-", stdin="upgrade-confirmation: required")

        # Without its copy of the settings, as after a restore, the master has to find the setting in the log.
        m.kill("master")
        (m.data / "m1/settings").unlink()
        self.restart(LOGSHIP, options)
        self.assertRegex(until_well(m), r"1 node still runs an older version .*: a \(0.3.0\).\n"
                                        r".* from an earlier version .* keeps format 9 until 'logship upgrade confirm'")
        self.assertIn("the upgrade is not confirmed", self.create_new_kind()[1]["message"])

        packages.link(m.program, earlier)
        status, output = self.upgrade()
        self.assertEqual((status, "rollback to 0.3.0" in output, m.call("GET", RECORD)[0]), (0, True, 404))
        self.restart(LOGSHIP)
        until_well(m)  # The node has to reconnect.
        status, output = self.upgrade()
        self.assertEqual((status, "The backup is complete" in output, m.call("GET", RECORD)[0]), (0, True, 200))
        self.assertEqual(m.get("/logship/status")["logFormat"], 9)

        packages.link(m.program, earlier)
        self.assertEqual((self.upgrade()[0], m.call("GET", RECORD)[0]), (0, 404))
        self.restart(LOGSHIP)
        until_well(m)
        confirmed = run(m, ["logship", "upgrade", "confirm", "--yes"])
        self.assertIn("node a still runs 0.3.0", confirmed.stderr)
        self.assertIn("The log moves from format 9", confirmed.stdout)
        self.assertEqual(self.create_new_kind()[0], 201)
        self.assertNotIn("confirm", until_well(m))

    def test_a_status_from_before_the_replay_accuses_nobody(self) -> None:
        """A master that has just started does not know the record yet, and so reports the newest log format."""
        machines, earlier = Machines(), packages.format_9_program()
        self.addCleanup(machines.close)
        m = self.master = machines.add("a")
        m.program = earlier
        m.set_up("init", "--no-node")
        m.program = machines.dir / "logship"
        self.restart(earlier)
        packages.link(m.program, LOGSHIP)
        caught_up, early_answers = threading.Event(), []

        class SlowReplay(http.server.BaseHTTPRequestHandler):
            """This proxy reports such a status after a restart, until a read of the record has waited for the log."""

            def do_GET(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                try:
                    status, answer = (200, "ok") if self.path == "/readyz" else m.call(self.command, self.path,
                                                                                       body or None)
                except (OSError, http.client.HTTPException):
                    return
                if self.path == RECORD:
                    caught_up.set()
                if self.path == "/logship/status" and "upgrade" in answer and not caught_up.is_set():
                    answer["logFormat"] = answer["masters"][0]["format"]
                    early_answers.append(answer.pop("upgrade"))
                text = json.dumps(answer).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(text)
            do_POST = do_GET

            def log_message(self, *_: object) -> None:
                pass
        proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), SlowReplay)
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.server_close)
        self.addCleanup(proxy.shutdown)

        def restart_when_asked(line: str) -> None:
            if asked_master(line):
                caught_up.clear()
                self.restart(LOGSHIP)
        status, output = drive([LOGSHIP, "upgrade", "--server", f"http://127.0.0.1:{proxy.server_port}",
                                "--ignore-check=preflight,backup", *quick_options()], restart_when_asked, m.scratch)
        self.assertEqual((status, bool(early_answers), m.get("/logship/status")["logFormat"]), (0, True, 9), output)

    def test_a_node_that_is_down_is_left_out(self) -> None:
        machines = Machines()
        self.addCleanup(machines.close)
        m = self.master = machines.add("a")
        m.set_up("init", "--no-node")
        m.program = machines.dir / "logship"
        self.restart(LOGSHIP)
        m.call("POST", "/api/v1/nodes", {"metadata": {"name": "down"}, "status": {
            "nodeInfo": {"kubeletVersion": "v1.36.0+logship.0.4.0"},
            "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}}}})
        packages.link(m.program, packages.other_version(machines.dir / "later"))
        self.assertIn("leave them out with --ignore-check nodes", self.upgrade()[1])
        status, output = self.upgrade("--ignore-check=nodes,preflight")
        self.assertEqual((status, "1 node had to be left out" in output), (0, True))


class WithSystemd(test_machines.HostsTest):
    """h1 to h3 are voters, and h4 is a standby master. h3 and h4 also run pods."""
    host_count = 4

    def roll_out(self, package: pathlib.Path, terminal: systemd_hosts.Host) -> str:
        for host in self.network.all:
            host.run("dpkg", "--install", "--no-triggers", "--force-depends", "--force-unsafe-io", "--log=/dev/null",
                     package)
        version = re.escape(packages.version_name_of(terminal.run("logship", "--version").stdout))
        eventually(lambda: re.search(f"m1, m2, m3, \\S+, 2 nodes would run {version}",
                                     self.admin(terminal, "status", check=False)))
        output = terminal.run("env", "--chdir=/var/lib", "logship", "upgrade", *quick_options("1s")).stdout
        for host in self.network.all:
            self.assertRegex(host.get("/logship/process")["version"], version)
        for name in "h3", "h4":
            page = terminal.get(f"/api/v1/nodes/{name}/proxy/logship/process")
            self.assertTrue(re.fullmatch(version, page["version"]) and page["supervised"], page)
        self.assertNotIn("After a restart", self.admin(terminal, "status", check=False))
        return output

    def test_upgrade_rollback_and_upgrade_under_load(self) -> None:
        first, second, third, standby = hosts = self.network.all
        later, images = packages.later_package(self.network.dir), f"--node-arg=--images={self.network.images}"
        third.use_journal()
        for host in hosts:
            host.install(self.package)
        node, *masters = join_lines(first.run("logship", "init", "--no-node", "--masters", 3).stdout)
        second.run("logship", "join", masters[0], "--no-node")
        third.run("logship", "join", masters[1], images)
        standby.run(*first.run("logship", "token", "create", "--standby").stdout.split()[-3:])
        standby.run("logship", "join", node, images)
        self.deploy(first, replicas=2)
        for host in third, standby:
            self.reaches_all(host, [third, standby])
        self.wait_until_well(first)
        containers = eventually(lambda: (now := self.containers(first)) and all(c[2] for c in now) and now)
        with self.load(hosts[:3], [third, standby], tolerates_restarts=True):
            self.assertRegex(self.roll_out(later, first), r"(?s)standby master.*\[4/6\] Restarting master.*node h4")
            self.assertRegex(self.roll_out(self.package, second), r"(?s)rollback.*\[1/6\] Restarting node")
            self.roll_out(later, first)
            first.run("logship", "upgrade", "confirm", "--yes")
        self.assertEqual(self.containers(first), containers)
        self.assertNotIn("Uid:\t0", first.run("sh", "-c", "cat /proc/$(pgrep -f '^/usr/bin/logship master --')/status")
                         .stdout)
        self.wait_until_well(first)
        self.assert_nothing_lost(first)
        self.check_support_bundle(first)

    def check_support_bundle(self, terminal: systemd_hosts.Host) -> None:
        """The runtime quotes a command that it cannot start, and with it the values of its variables."""
        default, secret = test_machines.DEFAULT, {"name": "password", "key": "key"}
        terminal.call("POST", f"{default}/secrets",
                      {"metadata": {"name": "password"}, "stringData": {"key": "hunter2"}})
        image = test_machines.DEPLOYMENT["spec"]["template"]["spec"]["containers"][0]["image"]
        container = {"name": "c", "image": image, "command": ["app --password=$(KEY)"],
                     "env": [{"name": "KEY", "valueFrom": {"secretKeyRef": secret}}]}
        terminal.call("POST", f"{default}/pods",
                      {"metadata": {"name": "typo"}, "spec": {"nodeName": "h3", "containers": [container]}})
        eventually(lambda: "hunter2" in str(terminal.get(f"{default}/pods/typo")["status"]))
        self.assertIn("4 masters and 2 nodes", self.admin(terminal, "support-bundle", "--to", "/var/lib/bundle.tar.gz"))
        text = terminal.run("tar", "--extract", "--to-stdout", "--file=/var/lib/bundle.tar.gz").stdout
        self.assertEqual([part in text for part in ("container c: StartError: (hidden)", "kubeletconfig", "hunter2")],
                         [True, True, False])
        journal = terminal.run("tar", "-xOf", "/var/lib/bundle.tar.gz", "--wildcards", "*/nodes/h3/journal.txt").stdout
        self.assertEqual(journal.count("restarting as version"), 2 * 3)
        for path in "/logship/process/journal", "/logship//process/journal":
            refused = terminal.run("kubectl", "--as=ann", "--as-group=system:masters", "get", "--raw",
                                   f"/api/v1/nodes/h3/proxy{path}", check=False)
            self.assertRegex(refused.stderr, "Forbidden|NotFound")


class BackToAnEarlierRelease(test_machines.HostsTest):
    host_count = 1

    def roll_out(self, package: pathlib.Path, on_line: Callable[[str], None]) -> int:
        host, = self.network.all
        host.run("dpkg", "--install", "--no-triggers", "--force-depends", "--force-unsafe-io", "--log=/dev/null",
                 package)
        return drive(host.command("env", "--chdir=/var/lib", LOGSHIP, "upgrade", *quick_options()), on_line)[0]

    def test_it_waits_until_the_agent_reports_its_version(self) -> None:
        host, = self.network.all
        earlier = packages.earlier_release(self.network.dir, packages.format_9_program())
        host.install(earlier)
        host.run("logship", "init")
        self.wait_until_well(host)

        def restart_by_hand(line: str) -> None:
            if "cannot be asked" in line:
                host.run("systemctl", "restart", line.split()[-1])
        self.assertEqual(self.roll_out(self.package, restart_by_hand), 0)

        # The next agent serves its port, but cannot reach the master, so the Node keeps the version of this one.
        # Only the agent runs as root. The master probes its own port, and would rightly report that it is closed.
        host.run("nft", "add table inet test; add chain inet test out { type filter hook output priority 0; }; "
                 "add rule inet test out meta skuid root tcp dport 7100 tcp flags == syn reject with tcp reset")

        def connect_later(line: str) -> None:
            if line.startswith("[1/2] Restarting node"):
                eventually(lambda: "NotFound" in host.run(
                    "kubectl", "get", "--raw", "/api/v1/nodes/h1/proxy/logship/process", check=False).stderr)
                time.sleep(1)
                host.run("nft", "delete table inet test")
        self.assertEqual(self.roll_out(earlier, connect_later), 0)
        version = packages.version_name(packages.format_9_program()).split()[0]
        self.assertIn(f"+logship.{version}", host.get("/api/v1/nodes/h1")["status"]["nodeInfo"]["kubeletVersion"])


if __name__ == "__main__":
    unittest.main()
