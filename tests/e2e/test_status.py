"""`logship status`: one command that tells whether all is well, and whose advice works."""
import json
import os
import pathlib
import resource
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
import unittest.mock

from advice import advised, status, until_well
from cluster import LOGSHIP, QUICK_ELECTIONS, Cluster, config_map, eventually
from fake_clock import FAKETIME, FakeClock
from machines import Machines
from test_disk_faults import flip_bit

MAPS = "/api/v1/namespaces/default/configmaps"
MIB = 1 << 20
HOUR = 3600
CERTIFICATE_LOOK_SECONDS = 5  # A master looks at its certificate files this often.
# With this prefix the permissions of files also bind a process of root.
UNPRIVILEGED = ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override"] if os.geteuid() == 0 else []


class Story(unittest.TestCase):
    def start(self, *options, nodes=0, **kwargs):
        cluster = Cluster("--nodes", "0", "--sim-nodes", str(nodes), "--runtime", "sim", *options, **kwargs)
        self.addCleanup(cluster.close)
        cluster.wait_for_nodes(nodes)
        return cluster

    def fake_all_clocks(self):
        """Returns the clock of every process that the test starts from now on."""
        clock = FakeClock(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())))
        self.enterContext(unittest.mock.patch.dict(os.environ, clock.variables))
        return clock

    def restart(self, cluster, name, *options, prefix=(), program=LOGSHIP, **popen):
        """Starts a master again as a child of the test, and returns that process."""
        words = pathlib.Path(f"/proc/{cluster.pids()[name]}/cmdline").read_text().split("\0")[1:-1]
        cluster.kill(name)
        master = subprocess.Popen([*prefix, program, *words, *options], stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL, **popen)
        self.addCleanup(lambda: (master.kill(), master.wait()))
        return master

    def restore_backup(self, cluster, problem):
        if cluster.running("m1"):
            cluster.kill("m1")
        problem.follow("logship restore", BACKUP=cluster.dir / "backup", DIR=cluster.dir)
        cluster.up()
        until_well(cluster)
        cluster.get(f"{MAPS}/kept")


class Masters(Story):
    def test_masters_that_are_down(self):
        cluster = self.start(*QUICK_ELECTIONS, nodes=2)
        healthy = until_well(cluster)
        self.assertRegex(healthy, r"(?m)^m1 +Ready +(leader|follower) +\d+ ")
        self.assertIn("\n2 of 2 nodes are ready.\n", healthy)
        cluster.kill("m1")  # the current context's
        advised(cluster, "START_MASTER", "^- m1 is down: it has not answered for ")
        broken = cluster.logship("status", "--dir", cluster.dir, check=False)
        self.assertRegex(broken.stdout, rf"(?m)^m1 +Down .* {socket.gethostname()} +127.0.0.1:{cluster.port + 100} ")
        self.assertIn(f"Warning: https://127.0.0.1:{cluster.port} does not answer", broken.stderr)
        cluster.kill("m2")
        cluster.kill("m3")
        advised(cluster, "START_ALL_MASTERS", "None of the 3 masters")
        cluster.up()
        until_well(cluster)

        cluster.call_with_retry("POST", MAPS, config_map("kept"))
        eventually(lambda: cluster.get(f"{MAPS}/kept"))
        for lost in ("m2", "m3"):
            cluster.kill(lost)
            shutil.rmtree(cluster.dir / lost)
        survivor = advised(cluster, "RESTORE_MAJORITY", "there is no leader").subject
        problem = advised(cluster, "RESTORE_DIRECTORIES")
        self.assertNotIn("master replace", status(cluster).stdout)
        self.assertIn("\nLast known state: ", status(cluster).stdout)
        cluster.kill("m1")
        problem.follow("logship restore", DIRS=survivor, DIR=cluster.dir)
        cluster.up()
        until_well(cluster)
        eventually(lambda: cluster.get(f"{MAPS}/kept"))

    def test_a_master_that_hangs_and_one_that_has_lost_its_data(self):
        cluster = self.start(*QUICK_ELECTIONS)
        cluster.kill("m1", signal.SIGSTOP)
        advised(cluster, "RESTART_MASTER", "m1 is down", args=["--request-timeout", "500ms"])
        cluster.kill("m1")
        cluster.up()
        until_well(cluster)
        cluster.kill("m3")
        shutil.rmtree(cluster.dir / "m3")
        advised(cluster, "REPLACE_MASTER", "m3 is down").follow("logship master replace", DIR=cluster.dir)
        until_well(cluster)

    @unittest.skipUnless(FAKETIME, "libfaketime is not installed")
    def test_masters_that_differ_in_what_they_keep(self):
        clock = self.fake_all_clocks()
        cluster = self.start()
        cluster.kill("m1")
        cluster.up("--keep-past", "30d")

        def is_reported():  # after half a minute; a step is too short for a master to count as silent
            clock.advance(3)
            return "--keep-past" in str(cluster.status(1)["concerns"])
        eventually(is_reported, every=0.25)
        advised(cluster, "SAME_KEEP_PAST")
        cluster.kill("m2")
        cluster.kill("m3")
        cluster.up("--keep-past", "30d")
        until_well(cluster)

    @unittest.skipUnless(FAKETIME, "libfaketime is not installed")
    def test_a_master_that_falls_behind(self):
        cluster = self.start()
        follower = int(cluster.leader()[1:]) % 3 + 1
        clock = FakeClock(cluster.dir)
        # A limit on the size of files acts like a quota: writes fail although the disk has room. The master inherits
        # from Python that it ignores SIGXFSZ.
        master = self.restart(cluster, f"m{follower}", prefix=clock.prefix, restore_signals=False)
        until_well(cluster)
        limits = resource.prlimit(master.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(master.pid, resource.RLIMIT_FSIZE, (MIB, limits[1]))
        for i in range(6):
            cluster.call_with_retry("POST", MAPS, config_map(f"large-{i}", v=os.urandom(MIB // 4).hex()))

        def is_behind():
            clock.advance(31)
            return "half a minute behind" in str(cluster.status(follower)["concerns"])
        eventually(is_behind, every=1)
        advised(cluster, "CHECK_SLOW_MASTER", f"^- m{follower}: ")
        resource.prlimit(master.pid, resource.RLIMIT_FSIZE, limits)
        eventually(lambda: cluster.get(f"{MAPS}/large-5", master=follower))
        eventually(lambda: "half a minute behind" not in str(cluster.status(follower)["concerns"]))

    def test_a_master_whose_build_computes_another_state(self):
        cluster = self.start()
        follower = int(cluster.leader()[1:]) % 3 + 1
        # This build differs in the name of a condition that each master derives from the log.
        other = cluster.dir / "other-build"
        other.write_bytes(pathlib.Path(LOGSHIP).read_bytes().replace(b"PodScheduled\0", b"PodSchedules\0"))
        other.chmod(0o755)
        pod = {"metadata": {"name": "waits"}, "spec": {"containers": [{"name": "main", "image": "busybox"}]}}
        pods = "/api/v1/namespaces/default/pods"
        eventually(lambda: cluster.get("/api/v1/namespaces/default/serviceaccounts/default"))
        cluster.call_with_retry("POST", pods, pod)
        eventually(lambda: cluster.get(f"{pods}/waits", master=follower)["status"]["conditions"])
        master = self.restart(cluster, f"m{follower}", program=other)
        advised(cluster, "USE_SAME_BUILD", f"^- m{follower}: ")
        master.kill()
        master.wait()
        cluster.up()
        until_well(cluster)
        cluster.wait_for_agreement()


class SingleMaster(Story):
    def start_with_backup(self, *options):
        cluster = self.start(*options, masters=1)
        cluster.create(config_map("kept"))
        cluster.logship("backup", "--dir", cluster.dir, "--to", cluster.dir / "backup")
        return cluster

    def test_its_files_are_gone(self):
        cluster = self.start_with_backup()
        (cluster.dir / "m1").rename(cluster.dir / "aside")
        advised(cluster, "PUT_FILES_BACK", "m1: its data directory, or the log in it, was removed")
        (cluster.dir / "aside").rename(cluster.dir / "m1")
        until_well(cluster)
        shutil.rmtree(cluster.dir / "m1")
        self.restore_backup(cluster, advised(cluster, "RESTORE_BACKUP", "was removed"))

    def test_a_damaged_keyframe_is_rebuilt(self):
        cluster = self.start("--keyframe-entries", "20", masters=1)
        for i in range(60):
            cluster.create(config_map(f"map-{i}"))
        eventually(lambda: len(list(cluster.dir.glob("m1/keyframes/*.mdb"))) > 1)
        cluster.kill("m1")
        flip_bit(min(cluster.dir.glob("m1/keyframes/*.mdb")))
        cluster.up("--keyframe-entries", "100000")
        eventually(lambda: "repaired keyframes/" in cluster.process_log("m1"))
        until_well(cluster)
        cluster.logship("verify", "--dir", cluster.dir)

    def test_a_directory_that_it_cannot_write(self):
        cluster = self.start(masters=1)
        first = cluster.create(config_map("kept"))["metadata"]["resourceVersion"]
        cluster.create(config_map("later"))
        keyframes = cluster.dir / "m1/keyframes"
        keyframes.chmod(0o500)
        self.restart(cluster, "m1", "--keep-past", "1s", prefix=UNPRIVILEGED)
        advised(cluster, "REPAIR_FILES", "cannot drop its old history: .*keyframes.*Permission denied")
        keyframes.chmod(0o700)
        until_well(cluster)
        eventually(lambda: cluster.call("GET", f"/logship/at/{first}{MAPS}/kept")[0] == 410)

    @unittest.skipUnless(FAKETIME, "libfaketime is not installed")
    def test_its_disk_will_be_full_soon(self):
        disk = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-disk-"))
        self.addCleanup(disk.rmdir)
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "logship-e2e", disk]).returncode:
            self.skipTest("no mounts here")
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        cluster = self.start(masters=1, dir=disk / "cluster")
        clock = FakeClock(cluster.dir)
        other = disk / "other"
        other.write_bytes(bytes(20 * MIB))
        self.restart(cluster, "m1", prefix=clock.prefix)
        # The master measures the size of its data and the free space together.
        eventually(lambda: "etcd_mvcc_db_total_size_in_bytes" in cluster.call("GET", "/metrics")[1])
        other.write_bytes(bytes(50 * MIB))
        clock.advance(2 * HOUR)
        advised(cluster, "SLOW_GROWTH", "will be full in less than 1 day")
        other.unlink()
        clock.advance(HOUR)
        until_well(cluster)

    def test_a_second_one_waits_until_it_is_added(self):
        cluster = self.start(masters=1)
        words = pathlib.Path(f"/proc/{cluster.pids()['m1']}/cmdline").read_text().split("\0")[1:-1]
        pki = cluster.dir / "pki"
        shutil.copy(pki / "m1.key", pki / "m2.key")
        Certificates.issue(self, cluster, "m2", 400)
        own = {"--id": 2, "--dir": cluster.dir / "m2", "--cert": pki / "m2.crt", "--key": pki / "m2.key"}
        for options, offset in ((("--api", "--api-of"), 1), (("--peer",), 101), (("--node", "--node-port-of"), 201)):
            own.update(dict.fromkeys(options, f"127.0.0.1:{cluster.port + offset}"))
        words = [str(own.get(before, word)) for before, word in zip([None, *words], words)]
        master = subprocess.Popen([LOGSHIP, *words, "--join"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(lambda: (master.kill(), master.wait()))
        second = ["--server", f"https://127.0.0.1:{cluster.port + 1}"]
        advised(cluster, "ADD_MASTER", args=second).follow("logship master add")
        until_well(cluster, args=second)

    def test_a_user_without_the_permission(self):
        cluster = self.start("--authorization", "rbac", masters=1)
        problem = advised(cluster, "GRANT_PERMISSION", args=["--as", "ann"])
        problem.follow("kubectl create clusterrole ")
        problem.follow("kubectl create clusterrolebinding", NAME="ann")
        until_well(cluster, args=["--as", "ann"])

        self.assertIn("nobody", status(cluster, "--user", "nobody").stderr)
        for args, said in ((["--dir", "/nowhere"], "/nowhere is not the directory of a local cluster"),
                           (["--request-timeout", "soon"], "must be a duration"),
                           (["--dir", cluster.dir, "-o", "table"], "unknown output format 'table'")):
            done = status(cluster, *args)
            self.assertEqual((done.returncode, said in done.stderr), (2, True), done.stderr)


class Certificates(Story):
    def issue(self, cluster, name, days, authority="ca"):
        """Gives a running master another certificate, as docs/run/install-by-hand.md does it."""
        pki = cluster.dir / "pki"
        (pki / "extensions").write_text("subjectAltName=IP:127.0.0.1,DNS:localhost\n")
        asked = subprocess.run(["openssl", "req", "-new", "-key", pki / f"{name}.key", "-subj",
                                f"/O=system:masters/CN=logship-master-{name[1:]}"], check=True, capture_output=True)
        subprocess.run(["openssl", "x509", "-req", "-CA", pki / f"{authority}.crt", "-CAkey", pki / f"{authority}.key",
                        "-days", str(days), "-extfile", pki / "extensions", "-out", pki / f"{name}.crt"],
                       input=asked.stdout, check=True, capture_output=True)

    def make_authority(self, cluster, name, days):
        pki = cluster.dir / "pki"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-days", str(days), "-subj", f"/CN={name}", "-out", pki / f"{name}.crt",
                        "-keyout", pki / f"{name}.key"], check=True, capture_output=True)
        return (pki / f"{name}.crt").read_text()

    @unittest.skipUnless(FAKETIME, "libfaketime is not installed")
    def test_a_certificate_that_expires_and_is_renewed(self):
        clock = self.fake_all_clocks()
        cluster = self.start()
        self.issue(cluster, "m2", 10)
        clock.advance(CERTIFICATE_LOOK_SECONDS)
        advised(cluster, "RENEW_CERTIFICATE", "^- m2: its certificate expires at ")
        self.assertRegex(status(cluster).stdout, r"(?m)^m2 .* (10d|9d) ")
        self.assertRegex(cluster.call("GET", "/metrics")[1],
                         r'\nlogship_certificate_expiration_timestamp_seconds\{master="m2",file="cert"\} \d+\n')
        (cluster.dir / "pki/m2.crt").write_text("no certificate")
        clock.advance(CERTIFICATE_LOOK_SECONDS)
        advised(cluster, "CORRECT_CERTIFICATE", "^- m2: ")
        self.issue(cluster, "m2", 400)
        clock.advance(CERTIFICATE_LOOK_SECONDS)
        until_well(cluster)

    @unittest.skipUnless(FAKETIME, "libfaketime is not installed")
    def test_a_certificate_that_the_master_cannot_write(self):
        machines = Machines()
        self.addCleanup(machines.close)
        master, clock = machines.add("master"), FakeClock(machines.dir)
        master.set_up("init", "--no-node")
        master.kill()
        master.start("master", [*UNPRIVILEGED, *clock.prefix])
        until_well(master)
        certificate = master.config / "master.pem"
        old = certificate.read_text()
        master.config.chmod(0o500)
        clock.advance(250 * 24 * HOUR)  # into the last third of the certificate's lifetime
        advised(master, "ALLOW_RENEWAL", "master.pem.*Permission denied", prefix=clock.prefix)
        master.config.chmod(0o700)
        clock.advance(HOUR)
        until_well(master, prefix=clock.prefix)
        self.assertNotEqual(certificate.read_text(), old)

    def test_a_master_that_the_others_do_not_trust(self):
        cluster = self.start()
        self.make_authority(cluster, "foreign", 400)
        words = pathlib.Path(f"/proc/{cluster.pids()['m3']}/cmdline").read_text().split("\0")[1:-1]
        cluster.kill("m3")
        self.issue(cluster, "m3", 400, authority="foreign")
        master = subprocess.Popen([LOGSHIP, *words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(lambda: (master.kill(), master.wait()))
        advised(cluster, "CHECK_TRUST", "m3 is down")
        self.issue(cluster, "m3", 400)
        until_well(cluster)

    @unittest.skipUnless(FAKETIME, "libfaketime is not installed")
    def test_an_authority_that_expires_and_is_replaced(self):
        clock = self.fake_all_clocks()
        cluster = self.start(masters=1)
        trusted, bundle = cluster.dir / "pki/ca.crt", cluster.dir / "client-ca.crt"
        args = ["--certificate-authority", bundle]

        def change_to(name, days):
            trusted.write_text(trusted.read_text() + self.make_authority(cluster, name, days))
            shutil.copy(trusted, bundle)
            self.issue(cluster, "m1", 400, authority=name)
            clock.advance(CERTIFICATE_LOOK_SECONDS)
        change_to("ending", 10)
        advised(cluster, "RENEW_AUTHORITY", args=args)
        change_to("lasting", 400)
        until_well(cluster, args=args)


class Nodes(Story):
    def test_nodes_that_are_silent(self):
        cluster = self.start("--node-grace-ms", "2000", nodes=2, masters=1)
        cluster.kill("sim")
        problem = advised(cluster, "START_AGENT", "is not ready since")
        problem.follow("kubectl delete node")
        eventually(lambda: f"node {problem.subject} " not in status(cluster).stdout)
        cluster.up()
        until_well(cluster)

    def test_what_a_node_reports_is_printed_whole(self):
        cluster = self.start("--node-grace-ms", "600000", masters=1)
        cure = "run: " + " && ".join(f"nft insert rule ip filter FORWARD ip saddr 10.{i}.0.0/16 accept"
                                     for i in range(100))
        names = [f"w{i}" for i in range(7)]
        ready = {"type": "Ready", "status": "True"}
        for name in names:
            cluster.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": {"conditions": [
                ready, {"type": "PodPacketsDropped", "status": "True", "message": f"{name}\n{cure}"}]}}, None)
        problem = advised(cluster, "LOOK_AT_NODE", "node w0 reports PodPacketsDropped")
        self.assertTrue(problem.line.endswith(f"w0 {cure}"), problem.line)
        self.assertEqual(len([line for line in json.loads(status(cluster, "-o", "json").stdout)["concerns"]
                              if line.endswith(cure)]), 5)
        self.assertIn("PodPacketsDropped", problem.follow("kubectl describe node").stdout)
        listed = advised(cluster, "LIST_NODES", "2 more nodes").follow("kubectl describe nodes").stdout
        self.assertEqual(listed.count("PodPacketsDropped"), len(names))
        for name in names:
            cluster.call("PATCH", f"/api/v1/nodes/{name}/status", {"status": {"conditions": [ready]}},
                         headers={"Content-Type": "application/merge-patch+json"})
        until_well(cluster)


if __name__ == "__main__":
    unittest.main()
