"""Every kubeconfig that Logship writes has an RSA key, which is the only kind that all Java clients can load."""
import base64
import pathlib
import re
import subprocess
import tempfile
import unittest

from cluster import Cluster, eventually
from machines import Machines


def has_rsa_key(kubeconfig):
    key = base64.b64decode(re.search(r"client-key-data: (\S+)", kubeconfig.read_text())[1])
    return subprocess.run(["openssl", "rsa", "-noout"], input=key, capture_output=True).returncode == 0


class ClientKeys(unittest.TestCase):
    def test_a_local_cluster_and_its_users(self):
        cluster = Cluster("--nodes", "0", masters=1)
        self.addCleanup(cluster.close)
        self.assertTrue(has_rsa_key(cluster.kubeconfig))
        made = cluster.dir / "alice.conf"
        cluster.logship("kubeconfig", "alice", "--role", "view", "--kubeconfig", cluster.kubeconfig, "--out", made)
        self.assertTrue(has_rsa_key(made))

    def test_a_local_cluster_keeps_the_keys_that_it_finds(self):
        folder = pathlib.Path(tempfile.mkdtemp())
        (folder / "pki").mkdir(mode=0o700)
        files = [folder / "pki" / name for name in ("accounts.key", "admin.key")]
        for file in files:
            subprocess.run(["openssl", "genrsa", "-out", file, "2048"], capture_output=True, check=True)
        given = [file.read_text() for file in files]
        self.addCleanup(Cluster("--nodes", "0", masters=1, dir=folder).close)
        self.assertEqual([file.read_text() for file in files], given)

    def test_an_installed_master_replaces_the_key_of_an_earlier_version(self):
        machines = Machines()
        self.addCleanup(machines.close)
        master = machines.add("master")
        master.set_up("init", "--no-node")
        self.assertTrue(has_rsa_key(master.kubeconfig))

        master.kill()
        master.kubeconfig.unlink()
        valid_with_ec_key = (master.config / "master.pem").read_text()
        (master.config / "admin.conf.pem").write_text(valid_with_ec_key)
        master.start("master")
        eventually(master.kubeconfig.exists)
        self.assertTrue(has_rsa_key(master.kubeconfig))
        eventually(lambda: master.get("/api/v1/namespaces/default"))

        # An RSA key costs more than the rest of a start, so the next one is generated only when it is needed.
        self.assertNotIn("next private key", master.log("master"))
        master.admin("keys", "rotate", "ca")
        self.assertEqual(master.log("master").count("next private key"), 1)
        self.assertTrue(has_rsa_key(master.kubeconfig))

        # A running master looks at its certificates once a minute, and then generates the key in the background.
        key_file = master.config / "admin.conf.pem"
        key_file.unlink()
        eventually(key_file.exists, 120, every=0.5)
        self.assertEqual(master.log("master").count("next private key"), 2)
