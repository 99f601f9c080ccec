"""`kubectl past erase`: old values are gone from the files of all masters, and the log still proves the rest."""
import base64
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from cluster import Cluster, config_map, eventually, replica_set
from damage import checkpoint, content, history_files

MAPS = "/api/v1/namespaces/default/configmaps"
SECRETS = "/api/v1/namespaces/default/secrets"


class Erasure(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster("--nodes", "0", "--sim-nodes", "2", "--runtime", "sim")
        self.addCleanup(self.cluster.close)
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-"))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def past(self, *args, check=True, master=1):
        return self.cluster.logship("past", *args, "--kubeconfig", self.cluster.kubeconfig, "--context", f"m{master}",
                                    "--utc", check=check)

    def write(self, method, path, body):
        status, answer = self.cluster.call(method, path, body)
        self.assertLess(status, 300, answer)
        return answer

    def change(self, path, data):
        status, answer = self.cluster.call("PATCH", path, {"data": data},
                                           headers={"Content-Type": "application/merge-patch+json"})
        self.assertEqual(status, 200, answer)
        return int(answer["metadata"]["resourceVersion"])

    def holders(self, *values, folder=None):
        """The files that have one of these texts in their raw bytes."""
        wanted = [v if isinstance(v, bytes) else v.encode() for v in values]
        found = set()
        folder = folder or self.cluster.dir
        for path in folder.rglob("*"):
            if path.is_file() and "logs" not in path.parts:
                data = content(path)
                found |= {str(path.relative_to(folder)) for w in wanted if w in data}
        return found

    def sealed(self):
        """All encrypted values of Secrets in the files of m1."""
        found = set()
        for path in history_files(self.cluster.dir / "m1"):
            for m in re.finditer(rb"\xa6sealed\xc4(.)", content(path), re.DOTALL):
                found.add(m.string[m.end():m.end() + m[1][0]])
        return found

    def verify(self, *args):
        done = self.cluster.logship("verify", "--dir", self.cluster.dir, *args, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_values_go_and_the_log_still_proves_the_rest(self):
        c = self.cluster
        self.write("POST", MAPS, config_map("customers", carol="carols-first-address", dave="daves-address"))
        first = self.change(f"{MAPS}/customers", {"carol": "carols-second-address"})
        self.write("POST", MAPS, config_map("other", text="of-somebody-else"))
        last = self.change(f"{MAPS}/customers", {"carol": "carols-new-address"})
        key, public, heads = (self.folder / n for n in ("audit.key", "audit.pub", "heads"))
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", key], check=True, capture_output=True)
        subprocess.run(["openssl", "pkey", "-in", key, "-pubout", "-out", public], check=True, capture_output=True)
        c.wait_until_idle()
        heads.write_text(c.logship("verify", "--dir", c.dir, "--sign", key).stdout)
        states = {r: c.logship("replay", "--dir", c.dir, "--until", r, "--digest").stdout for r in (first, last)}

        told = self.past("erase", "cm/customers", "--field", "data.carol", "--dry-run").stdout
        self.assertIn("2 old versions would be erased", told)
        self.assertTrue(self.holders("carols-first-address"))
        done = self.past("erase", "cm/customers", "--field", "data.carol")
        self.assertIn("2 old versions erased", done.stdout)
        self.assertEqual(done.stderr, "")
        self.assertEqual(self.holders("carols-first-address", "carols-second-address"), set())
        self.assertTrue(self.holders("daves-address"))
        self.assertTrue(self.holders("of-somebody-else"))
        self.assertEqual(c.get(f"{MAPS}/customers")["data"]["carol"], "carols-new-address")

        old = c.get(f"/logship/at/{first}{MAPS}/customers")
        self.assertEqual(old["data"], {"carol": "(erased)", "dave": "daves-address"})
        self.assertRegex(old["metadata"]["annotations"]["past.logship/erased"], r"^by \S+ at 20")
        changes = self.past("changes", "cm/customers").stdout
        self.assertRegex(changes, r"\(erased\)")
        self.assertRegex(changes, r"data\.carol +\(erased\) +carols-new-address")
        lines = c.logship("log", "--dir", c.dir, "--name", "customers").stdout
        self.assertNotIn("carols-second", lines)
        self.assertRegex(lines, r"Erased configmaps default/customers documents=2")
        for revision, state in states.items():
            self.assertEqual(c.logship("replay", "--dir", c.dir, "--until", revision, "--digest").stdout, state)
        c.wait_until_idle()
        text = self.verify("--anchor", heads, "--public-key", public)
        self.assertRegex(text, r"2 old values of configmaps default/customers erased by \S+ at \S+, request \S{36}")
        c.wait_for_agreement()

        status, answer = c.call("GET", f"{MAPS}?watch=1&resourceVersion={first - 1}&timeoutSeconds=2")
        self.assertEqual(status, 200)
        self.assertNotIn("carols-second", answer)
        self.assertIn("(erased)", answer)

    def test_versions_that_are_stored_as_deltas(self):
        c = self.cluster
        text = " ".join(str(n) for n in range(5000))
        self.write("POST", MAPS, config_map("large", text=text, pin="FIRST_PIN"))
        pins = {self.change(f"{MAPS}/large", {"pin": pin}): pin for pin in ("second-pin", "3333333333", "LAST")}
        checkpoint(c)
        self.assertEqual(sum(f.read_bytes().count(text.encode()) for f in (c.dir / "m2/log").glob("*.mdb")), 1)
        self.assertTrue(self.holders("second-pin"))

        def check_versions():
            for revision, pin in pins.items():
                self.assertEqual(c.get(f"/logship/at/{revision}{MAPS}/large")["data"], {"text": text, "pin": pin})
                for source in (("--dir", c.dir), ("--kubeconfig", c.kubeconfig)):
                    line = c.logship("log", *source, "--since", revision, "--until", revision, "-o", "json").stdout
                    self.assertEqual(json.loads(line)["body"]["data"], {"text": text, "pin": pin})

        check_versions()
        self.past("erase", "cm/large", "--field", "data.pin", "--until", min(pins))
        self.assertEqual(self.holders("FIRST_PIN", "second-pin"), set())
        pins[min(pins)] = "(erased)"
        pins[self.change(f"{MAPS}/large", {"pin": "later"})] = "later"
        c.wait_for_agreement()
        check_versions()
        self.assertRegex(self.past("changes", "cm/large").stdout, r"data\.pin +3333333333 +LAST")
        self.verify()

    def test_secrets_deleted_objects_and_a_master_that_was_away(self):
        c = self.cluster
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"}, "stringData": {"password": "first"}}
        c.wait_until_idle()  # The tokens of the first service accounts are Secrets, too.
        before = self.sealed()
        self.write("POST", SECRETS, secret)
        old = eventually(lambda: self.sealed() - before)
        self.assertEqual(len(old), 1)
        revision = self.change(f"{SECRETS}/db", {"password": base64.b64encode(b"second").decode()}) - 1
        self.write("POST", MAPS, config_map("gone", text="a-deleted-value"))
        self.write("DELETE", f"{MAPS}/gone", None)
        self.write("POST", MAPS, config_map("gone", text="another-object-of-that-name"))
        self.write("DELETE", f"{MAPS}/gone", None)
        c.wait_for_agreement()
        c.kill("m3")
        done = self.past("erase", "secret/db")
        self.assertIn("m3: not connected", done.stderr)
        self.past("erase", "cm", "gone")
        values = [*old, "a-deleted-value", "another-object-of-that-name"]
        self.assertEqual({p.split("/")[0] for p in self.holders(*values)}, {"m3"})
        self.refuses("cannot be erased. Change or delete it first", "erase", "secret/db")
        self.refuses("nothing is left", "erase", "cm/gone")
        self.refuses("there has never been", "erase", "cm/never")
        c.up()
        eventually(lambda: not self.holders(*values))
        c.wait_until_idle()
        self.assertEqual(base64.b64decode(c.get(f"{SECRETS}/db")["data"]["password"]), b"second")
        at = c.get(f"/logship/at/{revision}{SECRETS}/db")
        self.assertNotIn("data", at)
        self.assertIn("past.logship/erased", at["metadata"]["annotations"])
        restored = self.past("restore", "secret/db", "--as-of", revision, "--dry-run", check=False)
        self.assertIn("its values were erased by", restored.stdout + restored.stderr)
        self.verify()

        backup = self.folder / "backup"
        c.logship("backup", "--dir", c.dir, "--to", backup)
        self.assertEqual(self.holders(*values, folder=backup), set())
        self.assertIn("good", c.logship("verify", "--dir", backup).stdout)
        fork = self.folder / "fork"
        c.logship("fork", "--from", c.dir, "--at", revision, "--dir", fork)
        self.addCleanup(c.logship, "down", "--dir", fork)
        self.assertIn("good", c.logship("verify", "--dir", fork).stdout)

    def test_running_things_and_restarts(self):
        c = self.cluster
        c.wait_for_nodes(2)
        c.call("POST", "/apis/apps/v1/namespaces/default/replicasets", replica_set("web", 3))
        pods = eventually(lambda: [p for p in c.get("/api/v1/namespaces/default/pods")["items"]
                                   if p["status"].get("phase") == "Running"][:3])
        c.wait_until_idle()
        name = pods[0]["metadata"]["name"]
        self.past("erase", "pod", name)
        self.past("erase", "replicaset", "web")
        self.past("erase", "node", c.get("/api/v1/nodes")["items"][0]["metadata"]["name"])
        before = c.get(f"/api/v1/namespaces/default/pods/{name}")
        c.kill(["m1", "m2", "m3"])
        c.up()
        self.assertEqual(eventually(lambda: c.get(f"/api/v1/namespaces/default/pods/{name}"))["spec"], before["spec"])
        c.wait_until_idle()
        self.verify()
        self.change_and_see()

    def change_and_see(self):
        self.write("POST", MAPS, config_map("after", text="1"))
        self.assertIn("after", {m["metadata"]["name"] for m in self.cluster.get(MAPS)["items"]})

    def refuses(self, words, *args, code=1):
        done = self.past(*args, check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        self.assertIn(words, done.stderr)

    def test_what_cannot_be_erased_is_refused_with_the_cure(self):
        self.write("POST", MAPS, config_map("one", text="present"))
        self.refuses("Change or delete it first", "erase", "cm/one")
        self.refuses("specify one object", "erase", "cm", code=2)
        self.refuses("there is no kind called", "erase", "thing/one")
        self.change(f"{MAPS}/one", {"text": "next"})
        self.refuses("Change or delete it first", "erase", "cm/one", "--field", "data.other")
        self.refuses("cannot be erased: name a field like", "erase", "cm/one", "--field", "metadata.name")
        self.refuses("encrypted together", "erase", "secret/x", "--field", "data.password")
        self.refuses("Erasing requires a separate permission", "erase", "cm/one", "--as", "carol")
        status, _ = self.cluster.call("GET", "/logship/past/erase?resource=cm&namespace=default&name=one")
        self.assertEqual(status, 405)
        manifest = json.dumps(config_map("applied", text="from-the-manifest"))
        self.cluster.apply(manifest)
        self.change(f"{MAPS}/applied", {"text": "patched"})
        self.refuses("still holds older values, in its annotation", "erase", "cm/applied")
        self.cluster.kubectl("annotate", "cm", "applied", "kubectl.kubernetes.io/last-applied-configuration-")
        self.past("erase", "cm/applied")
        self.assertEqual(self.holders("from-the-manifest"), set())


if __name__ == "__main__":
    unittest.main()
