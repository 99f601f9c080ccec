"""`logship support-bundle`, as docs/run/support-bundle.md describes it."""
import base64
import json
import pathlib
import re
import secrets
import subprocess
import tarfile
import unittest

from cluster import LOGSHIP, eventually
from machines import Machine, Machines, join_lines
from recorder import Recorder
from site_machines import add_site

DEFAULT = "/api/v1/namespaces/default"
LONG_NAME = "n" * 63
WEBHOOK = """clusters: [{name: c, cluster: {server: 'https://127.0.0.1:1'}}]
users: [{name: u, user: {token: %s}}]
contexts: [{name: c, context: {cluster: c, user: u}}]
current-context: c
"""


def read_archive(path: pathlib.Path) -> dict[str, str]:
    with tarfile.open(path) as archive:
        return {member.name.partition("/")[2]: archive.extractfile(member).read().decode() for member in archive}


class Bundle(unittest.TestCase):
    """Three voters, a standby master and two nodes, with credentials in every place that takes them."""

    @classmethod
    def setUpClass(cls) -> None:
        machines = Machines()
        cls.addClassCleanup(machines.close)
        cls.dir, cls.planted = machines.dir, {}
        cls.first, cls.second, cls.third, standby, cls.node = map(machines.add, ("a", "b", "c", "w", "node"))
        cls.node.name = LONG_NAME
        (cls.dir / "policy").write_text("apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: RequestResponse}]")
        (cls.dir / "tokens").write_text(f"{cls.plant('static token')},ann,1\n")
        (cls.dir / "webhook").write_text(WEBHOOK % cls.plant("webhook token"))
        (cls.dir / "first.yaml").write_text(
            f"# The password is {cls.plant('comment')}.\nmaster:\n  tokens: {cls.dir}/tokens\n"
            f"  audit-policy-file: {cls.dir}/policy\n  audit-log-path: '-'\n"
            f"  audit-webhook-config-file: {cls.dir}/webhook\n")
        tokens = join_lines(cls.first.set_up("init", "--masters", 3, "--config", cls.dir / "first.yaml").stdout)
        cls.second.set_up("join", tokens[1], "--no-node")
        cls.third.set_up("join", tokens[2], "--no-node")
        add_site(cls.first, [standby], "west")
        (cls.dir / "node.yaml").write_text(f"join:\n  token: {tokens[0]}\n")
        proxy = f"HTTPS_PROXY=http://ann:{cls.plant('proxy password')}@127.0.0.1:1"
        cls.node.run("join", "--config", cls.dir / "node.yaml", *cls.node.dirs, "--address", cls.node.address,
                     "--name", LONG_NAME, "--node-arg=--driver=sim", prefix=["env", proxy])
        cls.planted |= {f"join token {n}": token.split(".")[2] for n, token in enumerate(tokens)}
        cls.use_secrets()
        for file in cls.dir.glob("*/etc/**/*"):
            text = file.read_text(errors="replace") if file.is_file() else ""
            for n, key in enumerate(re.findall(r"PRIVATE KEY-----\n(\S+)\n(\S+)|client-key-data: (\S+)", text)):
                cls.planted[f"key {n} in {file}"] = key[1] or key[2][100:140]

    @classmethod
    def plant(cls, name: str) -> str:
        cls.planted[name] = secrets.token_hex(12)
        return cls.planted[name]

    @classmethod
    def use_secrets(cls) -> None:
        value = cls.plant("value of a Secret")
        cls.planted["encoded value"] = base64.b64encode(value.encode()).decode()
        for name in "password", "not valid":
            cls.first.call("POST", f"{DEFAULT}/secrets", {"metadata": {"name": name}, "stringData": {"key": value}})
        cls.first.call("POST", f"{DEFAULT}/pods", {"metadata": {"name": "user"}, "spec": {
            "nodeName": LONG_NAME, "containers": [
                {"name": "c", "image": "i", "envFrom": [{"secretRef": {"name": "password"}}]}]}})
        cls.first.call("PATCH", "/api/v1/nodes/a", {"metadata": {"annotations": {"a": cls.plant("annotation")}}})
        token = cls.first.call("POST", f"{DEFAULT}/serviceaccounts/default/token", {"spec": {}})[1]["status"]["token"]
        cls.planted["service account token"] = token.split(".")[2]
        for bearer in token, cls.planted["static token"], cls.plant("wrong token"):
            cls.first.call("GET", DEFAULT, tls=cls.first.anonymous(), token=bearer)
        eventually(lambda: cls.planted["encoded value"] in cls.first.log("master"))

    def collect(self, machine: Machine, *options: object) -> tuple[dict[str, str], str]:
        """Returns the files of a new bundle, and what the command has printed."""
        path = self.dir / f"{secrets.token_hex(4)}.tar.gz"
        done = machine.run("support-bundle", "--to", path, *options)
        files = read_archive(path)
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        self.assertEqual([(what, name) for what, text in self.planted.items() for name in files
                          if text in files[name] + done.stderr], [])
        self.assertIn("already exists", machine.run("support-bundle", "--to", path, check=False).stderr)
        return files, done.stdout + done.stderr

    def test_1_it_has_every_process_and_no_credential(self) -> None:
        files, output = self.collect(self.first, "--kubeconfig", self.first.kubeconfig, *self.first.dirs)
        self.assertRegex(output, r"^Wrote .*, with 4 masters and \d nodes?.\n$")
        self.assertIn("audit-webhook-config: (hidden)", files["cluster/settings.yaml"])
        masters = {name.split("/")[1] for name in files if name.startswith("masters/")}
        self.assertEqual(len(masters), 4)
        for master in masters:
            self.assertIn("serves the API", files[f"masters/{master}/log.txt"])
            self.assertIn("apiserver_request_total", files[f"masters/{master}/metrics.txt"])
            self.assertIn("readyz check passed", files[f"masters/{master}/checks.txt"])
            self.assertIn("commit", json.loads(files[f"masters/{master}/process.json"])["version"])
            self.assertRegex(files[f"masters/{master}/machine.txt"], r"(?s)CPUs: \d.*MemTotal.* on / type .*/identity")
        self.assertIn("m1", files["this-machine/verify.txt"])
        self.assertNotIn("has not passed", files["this-machine/verify.txt"])
        self.assertIn("--audit-log-path -", files["this-machine/master-options.txt"])
        self.assertIn("lines of other output are left out", files["this-machine/master.log"])
        self.assertIn(LONG_NAME, files["cluster/nodes.json"])

    def test_2_a_recorder(self) -> None:
        recorder = Recorder(self.first.kubeconfig, "--keep-secret-values")
        self.addCleanup(recorder.close)
        files, output = self.collect(self.first, "--kubeconfig", recorder.kubeconfig)
        self.assertRegex(output, r"^Wrote .*, with 1 master and 0 nodes.\n$")
        self.assertEqual(json.loads(files["masters/m1/recording.json"])["gaps"], [])

    def test_2_a_directory_whose_name_looks_like_a_pattern(self) -> None:
        data = self.dir / "lib[1]"
        data.symlink_to(self.first.data)
        files, _ = self.collect(self.first, "--kubeconfig", self.first.kubeconfig, "--config-dir", self.first.config,
                                "--data-dir", data)
        refused = self.first.run("init", "--no-node", "--config-dir", self.dir / "empty", "--data-dir", data,
                                 "--address", self.first.address, check=False)
        self.assertEqual(("this-machine/master.log" in files, f"{data}/m1/identity" in refused.stderr), (True, True),
                         refused.stderr)

    def test_3_without_a_quorum_and_without_any_process(self) -> None:
        self.second.kill()
        self.third.kill()
        eventually(lambda: not self.first.get("/logship/status").get("leader"))
        files, output = self.collect(self.first, "--kubeconfig", self.first.kubeconfig, *self.first.dirs)
        for text in files["summary.txt"], output:
            self.assertRegex(text, r"did not answer:\n- master m2.*\n- master m3")
        self.assertIn("masters/m1/log.txt", files)
        for machine, log in (self.first, "master.log"), (self.node, "node.log"):
            machine.kill()
            files, output = self.collect(machine, "--kubeconfig", self.first.kubeconfig, *machine.dirs)
            self.assertIn(f"this-machine/{log}", files)
        nothing = subprocess.run([LOGSHIP, "support-bundle", "--kubeconfig", self.dir / "none", "--config-dir",
                                  self.dir / "none"], cwd=self.dir, capture_output=True, text=True)
        self.assertEqual((nothing.returncode, list(self.dir.glob("logship-support-*"))), (1, []))


if __name__ == "__main__":
    unittest.main()
