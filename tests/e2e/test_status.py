"""`logship status`: one command that tells whether all is well."""
import json
import subprocess
import unittest

from cluster import Cluster, until


class Status(unittest.TestCase):
    def start(self, *options, **kwargs):
        cluster = Cluster("--nodes", "0", "--sim-nodes", "2", "--runtime", "sim", *options, **kwargs)
        self.addCleanup(cluster.close)
        cluster.wait_for_nodes(2)
        return cluster

    def ask(self, cluster, *args):
        return cluster.logship("status", *args, check=False)

    def concerns(self, cluster, *args):
        """Of a cluster whose problem is not the disk of the machine that runs the tests."""
        said = json.loads(self.ask(cluster, "--dir", cluster.dir, "-o", "json", *args).stdout)
        return [text for text in said["concerns"] if "disk with its data" not in text]

    def test_a_healthy_cluster_and_one_whose_master_was_killed(self):
        cluster = self.start()

        def looks_healthy():
            self.assertEqual(self.concerns(cluster), [])
            healthy = self.ask(cluster, "--kubeconfig", cluster.kubeconfig)
            self.assertRegex(healthy.stdout, r"(?m)^m1 +Ready +(leader|follower) +\d+ ")
            self.assertIn("\n2 of 2 nodes are ready.\n", healthy.stdout)
            if "disk with its data" not in healthy.stdout:
                self.assertEqual((healthy.returncode, healthy.stderr), (0, ""))
                self.assertIn("All is well.", healthy.stdout)
            return True
        until(looks_healthy)
        cluster.kill("m1")  # the current context's
        until(lambda: "m1 is down" in str(self.concerns(cluster)))
        broken = self.ask(cluster, "--dir", cluster.dir)
        self.assertEqual(broken.returncode, 1)
        self.assertRegex(broken.stdout, r"(?m)^m1 +Down ")
        self.assertIn("- m1 is down: it has not answered for ", broken.stdout)
        self.assertIn(f"Warning: https://127.0.0.1:{cluster.port} does not answer", broken.stderr)
        cluster.kill("m2")
        until(lambda: "there is no leader" in str(self.concerns(cluster)))
        cluster.kill("m3")
        self.assertIn("Nor does any other of the 3 masters", self.ask(cluster, "--dir", cluster.dir).stderr)

    def test_a_master_whose_files_are_gone(self):
        cluster = self.start(masters=1)
        for gone in (cluster.dir / "m1", cluster.dir / "m1/log"):
            gone.rename(cluster.dir / "aside")
            until(lambda: "m1: its data directory, or the log in it, was removed" in str(self.concerns(cluster)))
            (cluster.dir / "aside").rename(gone)
            until(lambda: self.concerns(cluster) == [])

    def issue(self, cluster, name, days):
        """Gives a running master another certificate, as docs/install.md does it."""
        pki = cluster.dir / "pki"
        (pki / "extensions").write_text("subjectAltName=IP:127.0.0.1,DNS:localhost\n")
        asked = subprocess.run(["openssl", "req", "-new", "-key", pki / f"{name}.key", "-subj",
                                f"/O=system:masters/CN=logship-master-{name[1:]}"], check=True, capture_output=True)
        subprocess.run(["openssl", "x509", "-req", "-CA", pki / "ca.crt", "-CAkey", pki / "ca.key", "-days", str(days),
                        "-extfile", pki / "extensions", "-out", pki / f"{name}.crt"], input=asked.stdout, check=True,
                       capture_output=True)

    def test_a_certificate_that_expires_and_is_renewed(self):
        cluster = self.start()
        self.issue(cluster, "m2", 10)
        said = until(lambda: [text for text in self.concerns(cluster) if "its certificate expires at" in text][0])
        self.assertRegex(said, "^m2: its certificate expires at .* Put a new certificate into the files of --cert")
        shown = self.ask(cluster, "--dir", cluster.dir)
        self.assertEqual(shown.returncode, 1)
        self.assertRegex(shown.stdout, r"(?m)^m2 .* (10d|9d) ")
        self.assertRegex(cluster.call("GET", "/metrics")[1],
                         r'\nlogship_certificate_expiration_timestamp_seconds\{master="m2",file="cert"\} \d+\n')
        self.issue(cluster, "m2", 400)
        until(lambda: self.concerns(cluster) == [])

    def test_mistakes_are_named(self):
        cluster = self.start(masters=1)
        self.assertIn("nobody", self.ask(cluster, "--dir", cluster.dir, "--user", "nobody").stderr)
        for args, said in ((["--dir", "/nowhere"], "/nowhere is not the directory of a local cluster"),
                           (["--dir", cluster.dir, "-o", "table"], "--output can be json, not table")):
            done = self.ask(cluster, *args)
            self.assertEqual((done.returncode, said in done.stderr), (2, True), done.stderr)


if __name__ == "__main__":
    unittest.main()
