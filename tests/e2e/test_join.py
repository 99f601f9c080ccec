"""`logship init`, `join`, `token` and `move`: tokens, masters that come and go, a cluster made by hand."""
import json
import os
import re
import shutil
import signal
import socket
import unittest
import uuid

import hosts
from advice import advised, until_well
from cluster import eventually
from fake_clock import FAKETIME, wall_clock_ahead
from machines import Machines, join_lines, make_keys

ROLE = "node-role.kubernetes.io/control-plane"
SECRETS = "/api/v1/namespaces/kube-system/secrets"


def masters_of(machine):
    return {m["name"]: m["address"] for m in machine.get("/logship/masters")["members"] if m["votes"] and m["up"]}


def api_endpoints(machine):
    subsets = machine.get("/api/v1/namespaces/default/endpoints/kubernetes")["subsets"]
    return {a["ip"] for s in subsets for a in s["addresses"]}


class MachinesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machines = Machines()
        cls.addClassCleanup(cls.machines.close)

    def assert_refused(self, done, text):
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(text, done.stderr)


class Tokens(MachinesTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.first, cls.node = cls.machines.add("first"), cls.machines.add("node")
        cls.token, = join_lines(cls.first.set_up("init").stdout)
        cls.node.set_up("join", cls.token)

    def test_init_refuses_a_machine_with_data(self):
        for machine in (self.first, self.node):
            before = {f: f.read_bytes() for f in machine.config.iterdir()}
            self.assert_refused(machine.set_up("init", check=False), "already has a cluster's data")
            self.assertEqual({f: f.read_bytes() for f in machine.config.iterdir()}, before)

    def test_mistakes_of_init_leave_nothing(self):
        machine = self.machines.add("mistaken")
        self.assert_refused(machine.set_up("init", "--cluster-cidr", "10.96.0.0/16", check=False), "must not overlap")
        self.assert_refused(machine.set_up("init", "--master-arg=--fast", check=False), "--fast")
        self.assert_refused(machine.run("init", *machine.dirs, "--address", "first", check=False), "not an IP address")
        with socket.create_server((machine.address, 7100)):
            self.assert_refused(machine.set_up("init", check=False), "port 7100")
        self.assertFalse(machine.config.parent.exists())

    @unittest.skipIf(hosts.missing(), hosts.missing())
    def test_ranges_are_compared_with_the_network_of_the_machine(self):
        machine, resolver = self.machines.add("routed"), self.machines.dir / "resolv.conf"
        self.addCleanup(machine.kill)
        resolver.write_text("nameserver 172.20.0.53\n")
        network = f"""
            mount --bind {resolver} /etc/resolv.conf
            ip link set lo up; ip link add eth0 type veth peer name other; ip link set other up; ip link set eth0 up
            ip address add 192.0.2.10/24 dev eth0; ip address add fd00:1::10/64 dev eth0 nodad
            ip route add 10.0.0.0/8 via 192.0.2.1 table 7; ip route add default via 172.21.0.1 dev eth0 onlink
            exec "$@" """
        inside = ("unshare", "--net", "--mount", "sh", "-ec", network, "sh")
        for option, value, cause in (
                ("--cluster-cidr", "192.0.0.0/16", "address 192.0.2.10/24 on eth0"),
                ("--cluster-cidr", "10.244.0.0/16,fd00:1::/48", "address fd00:1::10/64 on eth0"),
                ("--cluster-cidr", "172.21.0.0/16", "gateway 172.21.0.1"),
                ("--service-cluster-ip-range", "172.20.0.0/16", "name server 172.20.0.53")):
            refused = machine.set_up("init", option, value, check=False, prefix=inside)
            self.assert_refused(refused, cause)
            self.assertIn(f"Choose another range with {option}", refused.stderr)
        self.assertFalse(machine.config.parent.exists())
        warned = machine.set_up("init", "--cluster-cidr", "172.22.0.0/16", "--no-node", prefix=inside).stderr
        self.assertRegex(warned, r"^warning: the Service range 10.96.0.0/12 overlaps .* 10.0.0.0/8 .*-ip-range.*\n$")

        resolver.write_text("nameserver 10.244.9.9\n")
        inside = ("unshare", "--mount", "sh", "-ec", f'mount --bind {resolver} /etc/resolv.conf; exec "$@"', "sh")
        joining = self.machines.add("resolving")
        self.assert_refused(joining.set_up("join", self.token, check=False, prefix=inside), "name server 10.244.9.9")
        self.assertFalse(joining.config.parent.exists())
        self.assertIn("warning", joining.set_up("join", self.token, "--allow-range-overlap", prefix=inside).stderr)

    def test_checks_run_alone_and_can_be_ignored(self):
        machine = self.machines.add("checked")
        self.assertIn("passed the checks with 0 warnings", machine.set_up("join", self.token, "--check").stdout)
        containers = ("init", "--check", *machine.dirs, "--address", machine.address, "--node-arg=--cni-bin=/none")
        with socket.create_server((machine.address, 7000)):
            refused = machine.run(*containers, check=False)
            self.assert_refused(refused, "--ignore-check")
            self.assertRegex(refused.stderr, r"error: .*port 7000.*\[ports\]\n(.*\n)*error: /none lacks .*\[programs\]")
            self.assertIn("warning: /none lacks", machine.run(*containers, "--ignore-check=ports,programs").stderr)

        def check_beside_firewall(commands):
            script = f'ip link set lo up; iptables -P INPUT DROP; {commands}; exec "$@"'
            return machine.run(*containers, check=False, prefix=("unshare", "--net", "sh", "-ec", script, "sh")).stderr
        remedy = re.search(r"To let them pass: (.*)\. To keep that after a reboot", check_beside_firewall("true"))[1]
        self.assertNotIn("[firewall]", check_beside_firewall(remedy))
        self.assert_refused(machine.set_up("init", "--ignore-check=port", check=False), "choose from")
        if FAKETIME:
            for skew, finding in (("+1h", "s ahead of the cluster's"), ("-1h", "s behind the cluster's")):
                clock = ("env", *map("=".join, wall_clock_ahead(skew).items()))
                late = machine.set_up("join", self.token, check=False, prefix=clock)
                self.assert_refused(late, finding)
        self.assertFalse(machine.config.parent.exists())

    def test_a_node_is_reset_and_joins_again(self):
        machine, outside = self.machines.add("leaver"), self.machines.dir / "outside"
        machine.set_up("join", self.token, "--node-arg=--system-reserved=memory=4Gi")
        self.assertEqual(self.first.get("/api/v1/nodes/leaver")["status"]["allocatable"]["memory"], "60Gi")
        for answer in ("", "y\n"):
            self.assert_refused(machine.run("reset", *machine.dirs, stdin=answer, check=False), "nothing was changed")
        self.assertTrue(machine.pid("node"))
        self.assertIn("kubectl delete node leaver", machine.run("reset", *machine.dirs, stdin="yes\r\n").stdout)
        self.assertEqual(list(machine.config.parent.iterdir()), [])
        self.assertIn("nothing to reset", machine.run("reset", *machine.dirs).stdout)

        machine.set_up("join", self.token)
        rival = self.machines.add("leaver-rival")
        rival.name = machine.name
        self.assert_refused(rival.set_up("join", self.token, check=False), "has a node leaver already")
        outside.write_text("not Logship's")
        (machine.config / "ca.key").symlink_to(outside)
        (machine.config / "notes").touch()
        self.assertIn(str(outside), self.first.admin("reset", "--yes", *machine.dirs).stdout)
        self.assertEqual([f.name for f in machine.config.iterdir()], ["notes"])
        self.assertTrue(outside.exists())
        self.assertEqual(self.first.call("GET", "/api/v1/nodes/leaver")[0], 404)

    @unittest.skipUnless(os.geteuid() == 0, "only root may remove the pods of a node")
    def test_a_reset_that_cannot_remove_the_pods_keeps_the_name_of_the_node(self):
        machine, node = self.machines.add("stuck"), "/api/v1/nodes/stuck"
        machine.set_up("join", self.token)
        self.addCleanup(self.first.call, "DELETE", node)
        machine.kill()
        options, runtime = machine.config / "node", machine.data / "stopped.sock"
        options.write_text(options.read_text().replace('NODE_OPTIONS="', f'NODE_OPTIONS="--cri {runtime} '))
        (machine.data / "node/pods" / str(uuid.uuid4())).mkdir(parents=True)
        reset = "reset", "--yes", *machine.dirs
        self.assert_refused(machine.run(*reset, check=False), f"start the container runtime at {runtime}")
        self.assertNotIn("node.logship/released-key", self.first.get(node)["metadata"].get("annotations", {}))
        # Options of a master that cannot be read must not hide those of the node.
        (machine.config / "master").write_text('MASTER_OPTIONS="--id 1')
        self.assert_refused(machine.run(*reset, check=False), "repair this file, or give --force")
        forced = machine.run(*reset, "--force", check=False)
        self.assert_refused(forced, f"start the container runtime at {runtime}")
        self.assertIn("Resetting stuck", forced.stdout)

    def test_an_init_that_failed_can_be_repeated(self):
        machine = self.machines.add("repeated")
        failed = machine.set_up("init", "--node-arg=--cpu=much", check=False)
        self.assert_refused(failed, "is not a valid quantity")
        self.assertFalse(machine.config.exists())
        (machine.data / "node.log").mkdir(parents=True)
        self.assert_refused(machine.set_up("init", check=False), "node.log")
        authority = (machine.config / "ca.crt").read_text()
        (machine.data / "node.log").rmdir()
        machine.set_up("init", "--node-arg=--cpu=2")
        self.assertEqual((machine.config / "ca.crt").read_text(), authority)
        self.assert_refused(machine.set_up("join", self.token, check=False), "files of another cluster")
        foreign = self.token.split("@")[0] + "@" + machine.address
        self.assert_refused(self.machines.add("misled").set_up("join", foreign, check=False), "token was not sent")
        machine.kill()

    def test_a_node_has_its_own_certificate_and_no_key_of_the_cluster(self):
        files = {f.name: f.read_text() for f in self.node.config.iterdir()}
        self.assertEqual([name for name, text in files.items() if "PRIVATE KEY" in text], ["node.pem"])
        self.assertNotIn(self.token.split(".")[2], "".join(files.values()))
        tls = self.first.anonymous()
        tls.load_cert_chain(self.node.config / "node.pem")
        self.assertEqual(self.first.call("GET", "/api/v1/nodes/node", tls=tls)[0], 200)
        for method, path in (("GET", SECRETS), ("GET", "/logship/keys"), ("POST", "/logship/join-tokens?role=master")):
            self.assertEqual(self.first.call(method, path, tls=tls)[0], 403)

    def test_the_proxy_of_the_shell_goes_to_the_node(self):
        machine = self.machines.add("proxied")
        shell = ("env", "-i", "https_proxy=http://u:$x@127.0.0.1:9", "NO_PROXY=.example,localhost")
        machine.set_up("join", self.token, prefix=shell)
        pid = machine.pid("node")
        machine.set_up("join", self.token, prefix=shell)
        self.assertEqual(machine.pid("node"), pid)
        self.assertEqual((machine.config / "node").read_text().splitlines()[:2], [
            r'HTTPS_PROXY="http://u:\$x@127.0.0.1:9"',
            f'NO_PROXY=".example,localhost,127.0.0.1,::1,.svc,.cluster.local,{machine.address},{self.first.address},'
            '10.244.0.0/16,10.96.0.0/12"'])

    def test_a_node_token_makes_no_master(self):
        machine = self.machines.add("ambitious")
        self.assert_refused(machine.set_up("join", self.token.replace("node.", "master."), check=False), "is wrong")
        self.assert_refused(machine.set_up("join", self.token, "--no-node", check=False), "are for masters")
        self.assertEqual(list(masters_of(self.first)), ["m1"])

    def test_a_name_belongs_to_its_node_until_that_is_deleted(self):
        holder, other = self.machines.add("holder"), self.machines.add("other")
        other.name = "holder"
        holder.set_up("join", self.token)
        pid = holder.pid("node")
        holder.set_up("join", "-", stdin=f"logship join {self.token}\r\n")
        self.assertEqual(holder.pid("node"), pid)
        self.assert_refused(other.set_up("join", self.token, check=False), "kubectl delete node holder")
        holder.kill()
        self.first.call("DELETE", "/api/v1/nodes/holder")
        other.set_up("join", self.token)

    def test_tokens_are_listed_expire_and_are_revoked(self):
        brief, revoked = self.first.token("--ttl", "1s"), self.first.token("--ttl", "0")
        name = revoked.split(".")[1]
        self.assertRegex(self.first.admin("token", "list").stdout, rf"{name} +node +never")
        listed = json.loads(self.first.admin("token", "list", "-o", "json").stdout)
        self.assertIn({"id": name, "role": "node"}, listed["tokens"])
        self.assertNotIn(revoked.split(".")[2], str(self.first.get(SECRETS)))
        self.first.admin("token", "revoke", name)
        self.assertNotIn(name, self.first.admin("token", "list").stdout)
        self.assert_refused(self.first.admin("token", "revoke", name, check=False), "there is no token")
        machine = self.machines.add("late")
        self.assert_refused(machine.set_up("join", revoked, check=False), "was revoked")
        eventually(lambda: re.search(brief.split(".")[1] + " +node +expired", self.first.admin("token", "list").stdout))
        self.assert_refused(machine.set_up("join", brief, check=False), "has expired")
        self.assert_refused(self.first.admin("token", "create", "--master", "--ttl", "0", check=False), "an hour")

    def test_a_backup_by_a_kubeconfig(self):
        named, found = self.machines.dir / "named", self.machines.dir / "found"
        self.first.admin("backup", "--context", "m1", "--to", named)
        self.first.run("backup", "--to", found, prefix=("env", f"KUBECONFIG={self.first.kubeconfig}"))
        for backup in (named, found):
            self.assertIn("node-key-node", self.first.run("log", "--dir", backup).stdout)

    def test_bad_requests(self):
        tls = self.first.anonymous()
        self.assertEqual(set(self.first.call("GET", "/logship/join", tls=tls)[1]), {"authority", "masters"})
        for body in ("", "[", "[]", {"request": 1}, {"request": "x", "token": self.token}):
            self.assertEqual(self.first.call("POST", "/logship/join", body, tls=tls)[0], 400, body)
        self.assertEqual(self.first.call("POST", "/logship/join", " " * 20000, tls=tls)[0], 401)
        self.assertEqual(self.first.call("POST", "/logship/keys?add=ca", "x", tls=tls)[0], 401)
        for query in ("add=ca", "add=account", "add=seal", "add=other", "use=ca&key=zz"):
            self.assertEqual(self.first.call("POST", f"/logship/keys?{query}", "x")[0], 400, query)
        self.assert_refused(self.machines.add("cut").set_up("join", self.token[:60], check=False),
                            "invalid or incomplete")


class Masters(MachinesTest):
    def test_masters_come_move_and_go(self):
        a, b, c, node = (self.machines.add(name) for name in ("a", "b", "c", "node"))
        options = ("--cluster-cidr", "10.50.0.0/16", "--master-arg=--keep-past=30d")
        for_nodes, for_b, for_c = join_lines(a.set_up("init", "--masters", 3, *options).stdout)
        node.set_up("join", for_nodes)

        # A join that is cut off after the cluster has added the master.
        (b.config / "accounts.key").mkdir(parents=True)
        self.assert_refused(b.set_up("join", for_b, check=False), "accounts.key")
        (b.config / "accounts.key").rmdir()
        self.assert_refused(c.set_up("join", for_b, check=False), f"was used by b at {b.address}:7000")
        b.set_up("join", for_b)
        pid = b.pid("master")
        b.set_up("join", for_b)
        self.assertEqual(b.pid("master"), pid)
        c.set_up("join", for_c)
        eventually(lambda: masters_of(c) == {f"m{i + 1}": f"{m.address}:7000" for i, m in enumerate((a, b, c))})
        for option in ("--cluster-cidr 10.50.0.0/16", "--keep-past 30d"):
            self.assertIn(option, (c.config / "master").read_text())
        self.assertIn(f"system:bootstrap:{for_b.split('.')[1]}", a.admin("log", "--kind", "secrets").stdout)
        eventually(lambda: api_endpoints(a) == {a.address, b.address, c.address})

        # The node has joined when there was one master only.
        eventually(lambda: c.address in (node.config / "masters").read_text())
        a.lose_disk()
        node.kill()
        eventually(lambda: b.call("DELETE", "/api/v1/nodes/node")[0] in (200, 404))
        node.start("node")
        eventually(lambda: b.get("/api/v1/nodes/node"))
        eventually(lambda: api_endpoints(b) == {b.address, c.address})
        token, = join_lines(advised(b, "JOIN_AGAIN", "m1 is down").follow("logship token create").stdout)
        self.assertIn("m4 takes the place of m1", a.set_up("join", token).stdout)

        c.address = self.machines.new_address()
        for _ in range(2):
            c.run("move", *c.dirs, "--address", c.address)
        eventually(lambda: masters_of(b)["m3"] == f"{c.address}:7000" and c.address in api_endpoints(c))

        self.assert_refused(b.admin("master", "remove", "c", check=False), "logship master remove m3")
        c.admin("master", "remove", "m3")
        eventually(lambda: not c.pid("master"))
        b.admin("master", "remove", "m3")
        self.assertEqual([n["metadata"]["name"] for n in b.get(f"/api/v1/nodes?labelSelector={ROLE}")["items"]],
                         ["a", "b"])
        options = re.search(r'"(.*)"', (c.config / "master").read_text(), re.S)[1].replace("\\", "").split()
        self.assertEqual(c.run("master", *options, check=False).returncode, 78)  # which systemd does not restart
        self.assert_refused(c.set_up("join", for_c, check=False), "works once")
        c.set_up("join", b.token("--master"))
        eventually(lambda: set(masters_of(a)) == {"m2", "m4", "m5"})
        until_well(b)

        # Two of three are lost, and there is no backup.
        self.assertEqual(b.call("POST", "/api/v1/namespaces", {"metadata": {"name": "kept"}})[0], 201)
        a.lose_disk()
        c.kill("master")
        restore = advised(b, "RESTORE_DIRECTORIES").command("logship init", DIRS=advised(b, "RESTORE_MAJORITY").subject)
        _, for_a, for_c = join_lines(b.set_up(*restore[1:], "--masters", 3).stdout)
        own = {"metadata": {"labels": {"rack": "7"}}, "spec": {"taints": [{"key": "own", "effect": "NoSchedule"}]}}
        before = b.call("PATCH", "/api/v1/nodes/a", own)[1]
        a.name = "node"
        self.assert_refused(a.set_up("join", for_a, check=False), "has a node node already")
        a.name = "a"
        a.set_up("join", for_a)
        after = b.get("/api/v1/nodes/a")
        self.assertEqual(after["metadata"]["labels"], {**before["metadata"]["labels"], "rack": "7", ROLE: ""})
        self.assertIn(own["spec"]["taints"][0], after["spec"]["taints"])
        self.assertNotEqual(after["status"]["conditions"], before["status"]["conditions"])  # of the new agent
        c.set_up("join", for_c)
        eventually(lambda: len(masters_of(c)) == 3)
        a.get("/api/v1/namespaces/kept")


class Mistakes(MachinesTest):
    def start(self, names, *options):
        first, *others = masters = [self.machines.add(name) for name in names]
        for m in masters:
            self.addCleanup(m.kill)
        _, *tokens = join_lines(first.set_up("init", "--no-node", "--masters", len(names), *options).stdout)
        for m, token in zip(others, tokens):
            m.set_up("join", token, "--no-node")
        self.wait_until_known(masters)
        return masters

    def wait_until_known(self, masters):
        eventually(lambda: all(f"//{one.address}:6443" in m.kubeconfig.read_text() for m in masters for one in masters))

    def test_masters_are_reset_down_to_the_last(self):
        a, b, c = self.start("xyz")
        c.kill()
        eventually(lambda: len(masters_of(a)) == 2)
        self.assert_refused(b.run("reset", "--yes", *b.dirs, check=False), "First start m3")
        self.assertEqual(len(masters_of(b)), 2)
        self.assertRegex(c.run("reset", "--yes", *c.dirs).stdout, "m3 is no longer a master.*\n.* tolerate no failure")
        self.assertIn("m1 is no longer a master", a.run("reset", "--yes", "--config-dir", a.config).stdout)
        self.assertEqual([list(m.config.parent.iterdir()) for m in (a, c)], [[], []])
        backups = [b.data / "m9", b.data / "m2/saved"]
        eventually(lambda: b.admin("backup", "--to", backups[0]))
        shutil.copytree(*backups)
        self.assertIn("last copy", b.run("reset", "--dry-run", *b.dirs).stdout)
        self.assertEqual(list(masters_of(b)), ["m2"])
        b.run("reset", "--yes", *b.dirs)
        self.assertEqual(sorted(b.data.glob("m2/*")), backups[1:])
        for backup in backups:
            b.run("verify", "--dir", backup)

    def test_a_clone_neither_removes_nor_moves_its_master(self):
        for names in ["single"], ["original-1", "original-2", "original-3"]:
            *_, original = masters = self.start(names)
            before, clone = masters_of(original), self.machines.clone(original)
            self.assert_refused(clone.run("move", *clone.dirs, "--address", clone.address, check=False),
                                f"runs at {original.address}:")
            self.assertRegex(clone.run("reset", "--yes", *clone.dirs).stdout, "(?s)is a clone.*Only this machine")
            self.assertEqual((masters_of(original), list(clone.config.parent.iterdir())), (before, []))
        clone = self.machines.clone(original)
        for master in masters:
            master.kill()
        self.assert_refused(clone.run("move", *clone.dirs, "--address", clone.address, check=False), "is not known")

    def test_a_single_master_whose_disk_is_not_mounted(self):
        a, = self.start("s")
        a.kill()
        (a.data / "m1").rename(a.data / "unmounted")
        a.start("master")
        directory = advised(a, "MOUNT_DISK").subject
        self.assertNotIn("master add", a.admin("status", check=False).stdout)
        a.kill()
        shutil.rmtree(directory)
        (a.data / "unmounted").rename(directory)
        a.start("master")
        until_well(a)

    def test_a_kubeconfig_from_before_the_authority_was_retired(self):
        a, _ = self.start("tu")
        laptop = self.machines.add("laptop")
        laptop.config.mkdir(parents=True)
        shutil.copy(a.kubeconfig, laptop.kubeconfig)
        for verb in ("rotate", "retire"):
            a.admin("keys", verb, "ca")
        self.assertNotIn("Start them", advised(laptop, "RENEW_KUBECONFIG").line)
        shutil.copy(a.kubeconfig, laptop.kubeconfig)
        until_well(laptop)

    def test_nodes_that_have_not_reconnected_after_a_restore(self):
        a, node = self.machines.add("v"), self.machines.add("w")
        for m in (a, node):
            self.addCleanup(m.kill)
        for_nodes, = join_lines(a.set_up("init", "--no-node", "--master-arg=--node-grace-ms=600000").stdout)
        node.set_up("join", for_nodes)
        a.kill()
        a.address = self.machines.new_address()
        a.set_up("init", "--restore", a.data / "m1", "--no-node", "--master-arg=--node-grace-ms=600000")
        problem = advised(a, "RECONNECT_NODES", "1 node has not reconnected .*: w")
        self.assertIn("0 of 1 nodes are ready", a.admin("status", check=False).stdout)
        node.set_up("join", *join_lines(problem.follow("logship token create").stdout))
        until_well(a)

    def test_one_of_two_masters_moves(self):
        a, b = self.start("ab")
        options = (b.config / "master").read_text()
        self.assert_refused(b.run("move", *b.dirs, "--address", a.address, check=False), "cannot listen")
        self.assertEqual((b.config / "master").read_text(), options)
        for m in (b, a):
            m.address = self.machines.new_address()
            m.run("move", *m.dirs, "--address", m.address)
            self.wait_until_known([a, b])
        # The others have agreed, but the command was cut off before it heard that.
        b.address = self.machines.new_address()
        a.admin("master", "move", "m2", f"{b.address}:7000", check=False)
        b.run("move", *b.dirs, "--address", b.address)
        eventually(lambda: masters_of(b) == {"m1": f"{a.address}:7000", "m2": f"{b.address}:7000"})

    def test_masters_that_start_alone_or_with_old_data(self):
        a, b, c = self.start("cde")
        for m in (a, b, c):
            m.kill()
        c.start("master")
        told = eventually(lambda: c.call("GET", "/logship/join", tls=c.anonymous())[1])
        self.assertEqual({m["api"] for m in told["masters"]}, {f"{m.address}:6443" for m in (a, b, c)})
        self.assertIn(a.address, c.kubeconfig.read_text())

        c.kill()
        shutil.copytree(c.data / "m3", c.data / "copy")
        a.start("master")
        b.start("master")
        for _ in range(2):
            c.start("master")
            eventually(lambda: c.get(SECRETS) and len(masters_of(a)) == len(masters_of(b)) == 3)
            c.kill()
            eventually(lambda: len(masters_of(a)) == len(masters_of(b)) == 2)
        shutil.rmtree(c.data / "m3")
        (c.data / "copy").rename(c.data / "m3")
        token = eventually(lambda: a.token("--master"))
        self.assert_refused(c.set_up("join", token, "--no-node", check=False), "run this command again")
        eventually(lambda: len(masters_of(a)) == 2)
        self.assertIn("takes the place of m3", c.set_up("join", token, "--no-node").stdout)

    def test_a_restore_needs_the_right_key_and_stopped_masters(self):
        a, b, c = self.start("fgh", "--tls-san", "balancer.example")
        backup = self.machines.dir / "backup"
        a.call("POST", SECRETS, {"metadata": {"name": "sealed"}, "stringData": {"a": "b"}})
        a.kill()
        a.run("backup", "--dir", a.data / "m1", "--to", backup)
        a.start("master")
        pid = a.pid("master")
        restore = ("init", "--restore", backup)
        self.assert_refused(a.set_up(*restore, check=False), "a second cluster")
        aside = a.kubeconfig.rename(a.config / "aside")  # as in a copy from before the others joined
        os.kill(b.pid("master"), signal.SIGSTOP)
        self.assert_refused(a.set_up(*restore, check=False), "a second cluster")
        aside.rename(a.kubeconfig)
        b.kill()
        key = (a.config / "seal.key").read_bytes()
        eventually(lambda: a.get(SECRETS))
        (a.config / "seal.key").unlink()
        advised(a, "PUT_KEY_BACK", "seal.key is missing")
        (a.config / "seal.key").write_bytes(bytes(range(32)))
        self.assert_refused(a.set_up(*restore, check=False), "lacks the key")
        self.assertEqual(a.pid("master"), pid)
        (a.config / "seal.key").write_bytes(key)
        eventually(lambda: "seal.key is missing" not in str(a.get("/logship/status")["concerns"]))
        self.assertIn("keep the old masters stopped", a.set_up(*restore).stdout)
        with socket.create_connection((a.address, 6443)) as plain:
            a.anonymous().wrap_socket(plain, server_hostname="balancer.example").close()
        self.assertEqual(list(masters_of(a)), ["m4"])

    def test_machines_that_joined_after_the_backup_join_again(self):
        a, b, c, node = (self.machines.add(name) for name in "ijkl")
        backup, copy = self.machines.dir / "early", self.machines.dir / "early.conf"
        for m in (a, b, c, node):
            self.addCleanup(m.kill)
        for_nodes, for_b, for_c = join_lines(a.set_up("init", "--no-node", "--masters", 3).stdout)
        a.kill()
        a.run("backup", "--dir", a.data / "m1", "--to", backup)
        shutil.copy(a.kubeconfig, copy)
        a.start("master")
        eventually(lambda: a.get(SECRETS))
        node.set_up("join", for_nodes)
        for m, token in ((b, for_b), (c, for_c)):
            m.set_up("join", token, "--no-node")
        eventually(lambda: f"system:bootstrap:{for_c.split('.')[1]}" in c.run("log", "--dir", c.data / "m3").stdout)
        for m in (a, b, c):
            m.kill()
        shutil.copy(copy, a.kubeconfig)
        for_nodes, for_b, for_c = join_lines(a.set_up("init", "--restore", backup, "--masters", 3).stdout)

        # b gets the id that c has had, and is not there yet.
        (b.config / "accounts.key").unlink()
        (b.config / "accounts.key").mkdir()
        self.assert_refused(b.set_up("join", for_b, "--no-node", check=False), "accounts.key")
        (b.config / "accounts.key").rmdir()
        self.assertEqual({m["name"] for m in a.get("/logship/masters")["members"]}, {"m2", "m3"})
        for m, token in ((c, for_c), (b, for_b)):
            m.set_up("join", token, "--no-node")
        eventually(lambda: set(masters_of(a).values()) == {f"{m.address}:7000" for m in (a, b, c)})

        eventually(lambda: a.get("/api/v1/nodes/l"))
        a.admin("keys", "rotate", "ca")  # so the node's certificate is due
        eventually(lambda: "joined after the restored backup" in a.admin("status", check=False).stdout)
        node.set_up("join", for_nodes)
        a.get(f"{SECRETS}/node-key-l")
        eventually(lambda: "CertificateNotRenewed" not in str(a.get("/api/v1/nodes/l")["status"]))


class MadeByHand(MachinesTest):
    def start(self, machine, verb, files, options):
        machine.config.mkdir(parents=True)
        machine.data.mkdir()
        for name in files:
            shutil.copy(self.machines.dir / name, machine.config)
        (machine.config / verb).write_text(f'# by hand\n{verb.upper()}_OPTIONS="--dir {machine.data}/{verb} \\\n'
                                           f'  --ca {machine.config}/ca.crt {options}"\n')
        machine.start(verb)

    def test_it_moves_to_the_new_way(self):
        masters, node = [self.machines.add(name) for name in "abc"], self.machines.add("node")
        a, b, c = masters
        make_keys(self.machines.dir, masters)
        lists = " ".join(f"--peer {m.address}:7000 --node-port-of {m.address}:7100 --api-of {m.address}:6443"
                         for m in masters)
        for n, m in enumerate(masters, 1):
            self.start(m, "master", ["ca.crt", "seal.key", "accounts.key", "join-tokens", f"m{n}.crt", f"m{n}.key"],
                       f"--id {n} --cluster 5b0c1a52-7d1e-4c63-9a55-0d4f6f0e2a11 {lists} --api {m.address}:6443 "
                       f"--node {m.address}:7100 --cert {m.config}/m{n}.crt --key {m.config}/m{n}.key "
                       f"--join-tokens {m.config}/join-tokens --seal-key {m.config}/seal.key "
                       f"--account-key {m.config}/accounts.key")
        self.start(node, "node", ["ca.crt", "join-tokens"],
                   f"--name node --driver sim --label old=yes --token-file {node.config}/join-tokens "
                   + " ".join(f"--master {m.address}:7100" for m in masters))
        old = a.anonymous()
        old.load_cert_chain(self.machines.dir / "m1.crt", self.machines.dir / "m1.key")
        uid = eventually(lambda: a.call("GET", "/api/v1/nodes/node", tls=old)[1]["metadata"]["uid"])

        self.assert_refused(a.run("init", "--adopt", *a.dirs, check=False), "ca.key is missing")
        for m in masters:
            shutil.copy(self.machines.dir / "ca.key", m.config)
            elsewhere = m.run("init", "--adopt", *m.dirs, "--address", node.address, check=False)
            self.assert_refused(elsewhere, "listens at")
            m.run("init", "--adopt", *m.dirs)
            if m is a:
                eventually(lambda: len(masters_of(a)) == 3)
                self.assert_refused(a.admin("keys", "rotate", "seal", check=False), "logship init --adopt")
        self.assertTrue((a.config / "master").read_text().startswith("# by hand\n"))
        node.set_up("join", a.token())
        self.assertIn("--label old=yes", (node.config / "node").read_text())
        self.assertNotIn("--token-file", (node.config / "node").read_text())
        self.assertEqual(b.get("/api/v1/nodes/node")["metadata"]["uid"], uid)

        c.lose_disk()
        eventually(lambda: len(masters_of(a)) == 2)
        self.assertIn("m6 takes the place of m3", c.set_up("join", eventually(lambda: a.token("--master"))).stdout)
        for verb in ("rotate", "retire"):
            a.admin("keys", verb, "ca")
        self.assertEqual(b.call("GET", "/api/v1/nodes", tls=old)[0], 401)
        self.machines.add("d").set_up("join", c.token("--master"), "--no-node")
        eventually(lambda: len(masters_of(b)) == 4)
