"""Who really did it: `kubectl past trail`, `access` and `search`, on one cluster that records everything."""
import base64
import json
import shlex
import select
import signal
import ssl
import subprocess

import process_memory
from cluster import ClusterTest, config_map, eventually, replica_set
from damage import content
from watchers import wait_until_stored

CSRS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
UPGRADE = {"Connection": "Upgrade", "Upgrade": "SPDY/3.1"}


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def secret(name, **data):
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data}


class Client:
    """Somebody with a certificate or a token."""

    def __init__(self, cluster, files=(), token=None):
        self.cluster = cluster
        self.context = ssl.create_default_context(cafile=cluster.dir / "pki/ca.crt")
        if files:
            self.context.load_cert_chain(*files)
        self.headers = {"Content-Type": "application/json", **({"Authorization": f"Bearer {token}"} if token else {})}

    def call(self, method, path, body=None, acting=None):
        connection = self.cluster.connect(timeout=30, tls=self.context)
        try:
            acts = {"Impersonate-User": acting} if acting else {}
            connection.request(method, path, body and json.dumps(body), self.headers | acts)
            answer = connection.getresponse()
            made = json.loads(answer.read())
        finally:
            connection.close()
        assert answer.status < 300, made
        return made

    def write(self, name, acting=None):
        self.call("POST", "/api/v1/namespaces/trail/configmaps", config_map(name), acting)

    def mint(self, account, acting=None):
        made = self.call("POST", f"/api/v1/namespaces/trail/serviceaccounts/{account}/token", {"spec": {}}, acting)
        return Client(self.cluster, token=made["status"]["token"])

    def certify(self, name, user, approver):
        key, certificate = self.cluster.dir / f"{name}.key", self.cluster.dir / f"{name}.crt"
        request = subprocess.run(
            ["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout",
             key, "-subj", f"/O=staff/CN={user}"], check=True, capture_output=True, text=True).stdout
        made = self.call("POST", CSRS, {"metadata": {"name": name}, "spec": {
            "request": encoded(request), "signerName": "kubernetes.io/kube-apiserver-client",
            "usages": ["client auth"]}})
        made["status"] = {"conditions": [{"type": "Approved", "status": "True"}]}
        approver.call("PUT", f"{CSRS}/{name}/approval", made)
        certificate.write_bytes(
            base64.b64decode(eventually(lambda: self.cluster.get(f"{CSRS}/{name}")["status"]["certificate"])))
        return Client(self.cluster, (certificate, key))


class Trail(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "1", "--runtime", "sim", "--audit", "all"]
    nodes = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        c = cls.cluster
        cls.admin = Client(c, (c.dir / "pki/admin.crt", c.dir / "pki/admin.key"))
        cls.bind("ClusterRole", "cluster-admin", None, ("Group", "staff"), ("User", "carol"), ("User", "mallory"),
                 ("Group", "system:serviceaccounts:trail"))
        cls.admin.call("POST", f"{RBAC}/clusterroles", {"metadata": {"name": "past"}, "rules": [
            {"verbs": ["get"], "nonResourceURLs": ["/logship/past/*"]}]})
        cls.bind("ClusterRole", "past", None, ("User", "viewer"))

    @classmethod
    def bind(cls, kind, role, namespace, *subjects):
        place = f"namespaces/{namespace}/rolebindings" if namespace else "clusterrolebindings"
        cls.admin.call("POST", f"{RBAC}/{place}", {
            "metadata": {"generateName": "test-"}, "roleRef": {"kind": kind, "name": role},
            "subjects": [{"kind": k, "name": name} for k, name in subjects]})

    def past(self, *args, check=True):
        wait_until_stored(self.cluster)
        return self.cluster.logship("past", *args, "--kubeconfig", self.cluster.kubeconfig, "--utc", check=check)

    def ask(self, *args):
        return json.loads(self.past(*args, "-o", "json").stdout)

    def patch(self, path, change):
        status, answer = self.cluster.call("PATCH", path, change,
                                           headers={"Content-Type": "application/merge-patch+json"})
        self.assertEqual(status, 200, answer)
        return int(answer["metadata"]["resourceVersion"])

    def written(self, user, *args):
        """The ConfigMaps in a trail: those that are certain, and the others."""
        items = [i for i in self.ask("trail", user, *args)["items"] if i.get("resource") == "configmaps"]
        return [{i["name"] for i in items if i["certain"] == certain} for certain in (True, False)]

    def test_a_trail_follows_credentials_and_not_names(self):
        c = self.cluster
        c.create_namespace("trail")
        for name in "ci", "deep":
            c.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}, "trail")
        mallory, bob = (self.admin.certify(user, user, self.admin) for user in ("mallory", "bob"))
        mallory.write("own")
        mallory.write("as-carol", acting="carol")
        bob.write("bob-as-mallory", acting="mallory")
        bob.mint("ci").write("bobs-token")
        first = mallory.mint("ci", acting="carol")
        first.write("first-token")
        second = first.mint("deep")
        forged = second.certify("forged", "bob", second)
        forged.write("forged-bob")
        forged.call("POST", "/api/v1/namespaces/trail/secrets", {
            "metadata": {"name": "long", "annotations": {"kubernetes.io/service-account.name": "ci"}},
            "type": "kubernetes.io/service-account-token"})
        long = "/api/v1/namespaces/trail/secrets/long"
        encoded = eventually(lambda: forged.call("GET", long)["data"]["token"])
        lasting = Client(c, token=base64.b64decode(encoded).decode())
        lasting.write("secret-token")
        bob.call("GET", long)
        lasting.write("shared-token")
        bob.certify("dave", "dave", mallory).write("approved-dave")
        bob.write("bob-himself")

        trail = self.ask("trail", "mallory")
        steps = {s["step"]: s for s in trail["steps"]}
        last, = (i for i in trail["items"] if i.get("name") == "secret-token")
        chain, step = [], steps[last["step"]]
        while step:
            chain.append(step["type"])
            step = steps.get(step.get("from"))
        self.assertEqual(chain, ["TokenSecretCreated", "CertificateRequested", "TokenRequested", "TokenRequested",
                                 "FirstCertificate"])
        text = self.past("trail", "mallory").stdout
        self.assertIn("mallory as carol requested the token JTI=", text)
        self.assertNotIn("bobs-token", text)
        self.assertEqual(self.written("mallory"), [
            {"own", "as-carol", "first-token", "forged-bob", "secret-token"}, {"shared-token", "approved-dave"}])
        self.assertEqual(self.written("carol"), [set(), set()])
        self.assertLessEqual({"bob-himself", "bobs-token"}, self.written("bob")[0])
        self.assertIn("forged-bob", self.written("bob")[1])

        self.bind("ClusterRole", "view", "trail", ("User", "viewer"))
        seen = self.ask("trail", "mallory", "--as", "viewer")
        self.assertTrue(seen["hidden"] and seen["hiddenSteps"])
        self.assertEqual(self.written("mallory", "--as", "viewer"), [{"own", "as-carol", "first-token"}, set()])
        self.assertNotIn("forged", json.dumps(seen))

    def test_shells_ports_and_secrets(self):
        c = self.cluster
        c.create_namespace("shop")
        c.create(secret("tls", key="k"), "shop")
        c.create(secret("other", key="k"), "shop")
        c.create({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "db"}, "spec": {
            "selector": {"matchLabels": {"app": "db"}},
            "template": {"metadata": {"labels": {"app": "db"}},
                         "spec": {"containers": [{"name": "pg", "image": "i"}]}}}}, "shop")
        pods = "/api/v1/namespaces/shop/pods"
        pod, = eventually(lambda: [p["metadata"]["name"] for p in c.get(pods)["items"]
                                   if p["status"]["phase"] == "Running"])
        carol = {"Impersonate-User": "carol"}
        # A simulated node has no server, so these end behind their records.
        for master, what in enumerate(("exec?command=psql&command=-l", "attach", "portforward?ports=5432"), 1):
            c.call("POST", f"{pods}/{pod}/{what}", master=master, headers=UPGRADE | carol)
        for path in "/tls", "/tls", "/other", "?fieldSelector=metadata.name%3Dother", "":
            self.assertEqual(c.call("GET", f"/api/v1/namespaces/shop/secrets{path}", master=2, headers=carol)[0], 200)
        c.get("/logship/at/0s/api/v1/namespaces/shop/secrets/tls")

        def texts(*args):
            return [i["text"] for i in self.ask("access", "-n", "shop", *args)["items"]]
        self.assertEqual(texts("deploy/db"), [
            f"forwarded ports of the pod shop/{pod}: 5432", f"attached to the pod shop/{pod}, container pg",
            f"ran a command in the pod shop/{pod}, container pg: psql -l"])
        self.assertEqual(texts("secret/tls", "--user", "carol"),
                         ["listed the Secrets in shop", "read the Secret shop/tls"])
        shown = self.past("access", "secret/tls", "-n", "shop", "--since", "1h")
        self.assertRegex(shown.stdout, "kubernetes-admin as carol +read the Secret shop/tls")
        self.assertRegex(shown.stdout, "kubernetes-admin +read the history of the Secret shop/tls")
        self.assertEqual(shown.stderr, "")
        self.assertIn("never been", self.past("access", "secret/tsl", "-n", "shop", check=False).stderr)

        self.bind("ClusterRole", "view", "shop", ("User", "viewer"))
        seen = self.ask("access", "-n", "shop", "--as", "viewer")
        self.assertEqual([i["verb"] for i in seen["items"]], ["portforward", "attach", "exec"])
        self.assertGreaterEqual(seen["hidden"], 5)
        self.assertNotIn("psql", json.dumps(seen))

    def test_a_search_leads_to_the_erasure(self):
        c, mail = self.cluster, "Erin.Example@example.org"
        c.create_namespace("crm")
        c.create(config_map("people", **{"erin.txt": f"mail: {mail}", "dave": "d"}), "crm")
        self.patch("/api/v1/namespaces/crm/configmaps/people", {"data": {"dave": "e"}})
        gone = self.patch("/api/v1/namespaces/crm/configmaps/people", {"data": {"erin.txt": None}})
        c.create(config_map("wrapped", auth="Basic " + encoded(f"u:{mail}")), "crm")
        c.create(secret("login", user=mail), "crm")
        self.patch("/api/v1/namespaces/crm/secrets/login", {"stringData": {"user": "another"}})

        found = self.ask("search", mail.lower())["items"]
        self.assertEqual([(i["name"], i["field"], i["present"], "base64" in i) for i in found], [
            ("people", 'data["erin.txt"]', False, False), ("wrapped", "data.auth", True, True),
            ("login", "data.user", False, True)])
        self.assertEqual((found[0]["versions"], found[0]["until"]["revision"]), (2, gone))
        rest = self.ask("search", mail, "--continue", self.ask("search", mail, "--limit", 1)["continue"])
        self.assertEqual([i["name"] for i in rest["items"]], ["people", "wrapped", "login"])

        self.bind("ClusterRole", "edit", "crm", ("User", "viewer"))
        seen, missed = (self.ask("search", text, "secrets", "--as", "viewer") for text in (mail, "nowhere"))
        self.assertEqual(seen["items"], [])
        self.assertGreaterEqual(seen["hiddenSecrets"], 2)
        self.assertEqual(seen["hiddenSecrets"], missed["hiddenSecrets"])

        c.call("DELETE", "/api/v1/namespaces/crm/configmaps/wrapped")
        self.ask("search", "only-ever-searched")
        commands = [line for line in self.past("search", mail).stdout.splitlines() if " past erase " in line]
        self.assertEqual(commands[0], "  logship past erase configmaps/people -n crm --field data.erin.txt"
                                      f" --kubeconfig {c.kubeconfig}")
        for command in commands:
            c.logship(*shlex.split(command)[1:])
        self.assertIn("Not found", self.past("search", mail).stderr)
        for path in c.dir.rglob("*"):
            data = content(path) if path.is_file() else b""
            for text in "only-ever-searched", encoded("only-ever-searched"), mail:
                self.assertNotIn(text.encode(), data, path)

    def watch_over_http2(self, path, master):
        """Returns when the first event has come. The watch stays open until the end of the test."""
        pki = self.cluster.dir / "pki"
        curl = subprocess.Popen(
            ["curl", "-sN", "--http2", "--noproxy", "*", "--cacert", pki / "ca.crt", "--cert", pki / "admin.crt",
             "--key", pki / "admin.key", f"https://127.0.0.1:{self.cluster.port + master - 1}{path}"],
            stdout=subprocess.PIPE)
        self.addCleanup(curl.communicate)
        self.addCleanup(curl.kill)
        self.assertTrue(select.select([curl.stdout], [], [], 60)[0])

    def test_erased_values_leave_the_memory_of_all_masters(self):
        c, mark = self.cluster, "frank-lives-here"
        if not process_memory.can_read(c.pids()["m1"]):
            self.skipTest("the memory of the masters cannot be read")
        value, space = f"{mark}, " * 3, "/api/v1/namespaces/memory"
        texts = mark.encode(), encoded(value)[:20].encode()
        c.create_namespace("memory")
        away = max({1, 2, 3} - {int(c.leader()[1:]), c.entry})
        c.kill(f"m{away}")
        c.create(config_map("small", text=value), "memory")
        c.create(config_map("large", text=value * 4000), "memory")
        c.create(secret("key", text=value), "memory")
        c.up()
        c.create(replica_set("web", 2, containers=[{"name": "c", "image": "i", "env": [
            {"name": "A", "value": value}, {"name": "B", "valueFrom": {"secretKeyRef": {"name": "key", "key": "text"}}},
        ]}]), "memory")
        eventually(lambda: [p["status"]["phase"] for p in c.get(f"{space}/pods")["items"]] == ["Running"] * 2)
        for master in 1, 2, 3:
            self.watch_over_http2(f"{space}/configmaps?watch=1&fieldSelector=metadata.name%3Dsmall", master)
            idle = c.connect(master)
            self.addCleanup(idle.close)
            body = json.dumps(config_map("small", text=value, by=str(master)))
            idle.request("PUT", f"{space}/configmaps/small", body, {"Content-Type": "application/json"})
            revision = json.load(idle.getresponse())["metadata"]["resourceVersion"]
            for path in (f"{space}/secrets", f"{space}/pods?limit=1", f"/logship/at/{revision}{space}/configmaps",
                         "/logship/past/changes?namespace=memory", "/logship/log?namespace=memory"):
                c.get(path, master)
            self.assertTrue(process_memory.places(c.pids()[f"m{master}"], texts))

        for path in "configmaps/small", "configmaps/large", "secrets/key":
            self.patch(f"{space}/{path}", {"data": {"text": "bmV3"}})
        c.call("DELETE", "/apis/apps/v1/namespaces/memory/replicasets/web")
        eventually(lambda: not any(i["present"] for i in self.ask("search", mark, "-n", "memory")["items"]))
        for command in self.past("search", mark, "-n", "memory").stdout.splitlines():
            if " past erase " in command:
                self.past(*shlex.split(command)[2:])

        def is_gone(master):
            self.assertEqual(process_memory.places(c.pids()[master], texts), [], master)
            return True
        for master in "m1", "m2", "m3":
            eventually(lambda: is_gone(master), every=1)

    def test_without_a_quorum_secrets_are_served_and_recorded_later(self):
        c = self.cluster
        c.create(secret("needed", key="k"))
        c.get("/api/v1/namespaces/default/configmaps")  # the entry has the Secret
        others = [f"m{k}" for k in (1, 2, 3) if k != c.entry]
        c.kill(others, signal.SIGSTOP)
        self.addCleanup(c.kill, others, signal.SIGCONT)
        status, _ = c.call("GET", "/api/v1/namespaces/default/secrets/needed?resourceVersion=0", timeout=60)
        self.assertEqual(status, 200)
        self.assertIn("not in the cluster's log yet: kubernetes-admin read the Secret default/needed",
                      c.process_log(f"m{c.entry}"))
        self.doCleanups()
        question = "/logship/past/access?resource=secrets&namespace=default&name=needed"
        reads = eventually(lambda: [i for i in c.get(question)["items"] if i["verb"] == "get"])
        self.assertEqual(len(reads), 1)
