"""Rules that are tried on the past, forks of one namespace, and capsules. All tests read one story."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from cluster import LOGSHIP, Cluster, config_map, eventually
from damage import content, history_files
from test_backup import Fork
from webhook_server import WebhookServer, configuration

SHOP = "/api/v1/namespaces/shop"
DEPLOYMENTS = "/apis/apps/v1/namespaces/shop/deployments"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
ADMISSION = "admissionregistration.k8s.io/v1"
ALICE, BOB = "alice@corp.example", "bobby"
PRIVATE = ["alice", "bobby", "corp.example", "hunter2", "203.0.113.9", "s3cr3t", "czNjcjN0",
           "db-login", "payroll", "laptop", "wages"]


def deployment(name, replicas, image):
    container = {"name": "main", "image": image, "resources": {"requests": {"cpu": "1"}},
                 "env": [{"name": "DB_PASSWORD", "value": "hunter2"}]}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
            "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": name}},
                     "template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}}}


def pod(name: str, source: object = None, **spec: object) -> dict[str, object]:
    container = {"name": "main", "image": "i", "resources": {"requests": {"cpu": "1500m"}},
                 "env": [{"name": "A", "valueFrom": source}],
                 "volumeMounts": [{"name": "v", "mountPath": "/v"}] if "volumes" in spec else []}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {"containers": [container], **spec}}


def secret_key(key: str) -> dict[str, object]:
    return {"secretKeyRef": {"name": "db-login", "key": key}}


def binding(kind, name, role, *users):
    return {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind, "metadata": {"name": name},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
            "subjects": [{"kind": "User", "name": user} for user in users]}


def role(name, *rules):
    return {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": name},
            "rules": list(rules)}


def quota(**hard):
    return {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "tight", "namespace": "shop"},
            "spec": {"hard": hard}}


def running(cluster):
    pods = cluster.get(f"{SHOP}/pods")["items"]
    return {p["metadata"]["name"]: p["spec"]["nodeName"] for p in pods
            if p["status"].get("phase") == "Running" and "deletionTimestamp" not in p["metadata"]}


class Forks(unittest.TestCase):
    @classmethod
    def write(cls, user, method, path, body):
        headers = {"Impersonate-User": user, "User-Agent": "laptop-7",
                   "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
        status, answer = cls.ship.call(method, path, body, headers=headers)
        assert status in (200, 201), answer
        return answer

    @classmethod
    def give_rights(cls):
        c = cls.ship
        c.create(role("all", {"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}), None)
        c.create(role("pods", {"verbs": ["list"], "apiGroups": ["", "apps"],
                               "resources": ["pods", "replicasets", "deployments"]}), None)
        c.create(role("capsule", {"verbs": ["get"], "nonResourceURLs": ["/logship/past/capsule"]}), None)
        c.create(binding("ClusterRoleBinding", "capsule", "capsule", "carol"), None)
        c.create(binding("RoleBinding", "carol", "pods", "carol"), "shop")
        c.create(binding("RoleBinding", "writers", "all", ALICE, BOB), "shop")
        eventually(lambda: c.call("GET", DEPLOYMENTS, headers={"Impersonate-User": BOB})[0] == 200)

    @classmethod
    def setUpClass(cls):
        cls.ship = c = Cluster("--nodes", "0", "--sim-nodes", "3", "--runtime", "sim", "--legacy-behavior", "disabled",
                               masters=1)
        cls.addClassCleanup(c.close)
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder, ignore_errors=True)
        c.wait_for_nodes(3)
        c.create_namespace("shop")
        c.create_namespace("payroll")
        c.create(config_map("payroll"), "payroll")
        cls.give_rights()
        secret = {"metadata": {"name": "db-login"}, "stringData": {"password": "s3cr3t"}}
        cls.write(ALICE, "POST", f"{SHOP}/secrets", secret)
        cls.write(ALICE, "POST", DEPLOYMENTS, deployment("web", 3, "web:1"))
        eventually(lambda: len(running(c)) == 3)
        cls.begin = int(c.get(f"{SHOP}/pods")["metadata"]["resourceVersion"]) + 1

        settings = config_map("settings", text="ask Alice at 203.0.113.9\npassword: hunter2\n", colour="red")
        settings["metadata"]["annotations"] = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(settings)}
        cls.write(ALICE, "POST", f"{SHOP}/configmaps", settings)
        cls.write(BOB, "POST", DEPLOYMENTS, deployment("cart", 2, "cart:latest"))
        eventually(lambda: len(running(c)) == 5)
        cls.write(BOB, "PATCH", f"{SHOP}/configmaps/settings", {"data": {"colour": "blue"}})
        cls.write(ALICE, "PATCH", f"{DEPLOYMENTS}/web", {"spec": {"replicas": 4}})
        cls.pods = eventually(lambda: len(running(c)) == 6 and running(c))
        c.create(pod("wages", nodeName="sim-0"), "payroll")

    def replay(self, *manifests, options=(), check=True):
        path = self.folder / "rules.json"
        path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests}))
        return self.ship.logship("fork", "--replay", self.begin, "--kubeconfig", self.ship.kubeconfig, *options,
                                 *(("-f", path) if manifests else ()), check=check)

    def findings(self, *manifests, options=()):
        found = json.loads(self.replay(*manifests, options=("-o", "json", *options)).stdout)["findings"]
        return [(f["outcome"], f.get("causedBy", f["user"]), f["resource"], f["name"].split("-")[0]) for f in found]

    def fork(self, *options):
        fork = Fork(*options, masters=1)
        self.addCleanup(fork.close)
        return fork

    def starts(self, fork: Fork, name: str, source: object) -> None:
        fork.create(pod(name, source), "shop")
        eventually(lambda: name in running(fork))

    def has_the_surroundings(self, fork: Fork) -> None:
        room = [node["status"]["allocatable"] for node in fork.get("/api/v1/nodes")["items"]]
        self.assertEqual([(r["cpu"], r["pods"]) for r in room], [("30500m", "109"), ("32", "110"), ("32", "110")])
        self.assertEqual(fork.call("GET", "/apis/policy/v1beta1/poddisruptionbudgets")[0], 404)

    def refuses(self, text, *args):
        done = self.ship.logship(*args, check=False)
        self.assertEqual(done.returncode, 1, done)
        self.assertIn(text, done.stderr)

    def test_nothing_changed_is_no_difference(self):
        told = self.replay().stdout
        self.assertRegex(told, r"Played \d+ requests and 3 placements")
        self.assertIn("\nNo difference.\n", told)
        self.assertIn("Requests that were refused at that time are missing", told)
        self.assertNotIn("under the original rules", told)

    def test_a_replay_that_is_killed_leaves_no_copy(self):
        with tempfile.TemporaryDirectory() as tmp:
            command = [LOGSHIP, "fork", "--replay", str(self.begin), "--kubeconfig", self.ship.kubeconfig, "-f", "-"]
            with subprocess.Popen(command, stdin=subprocess.PIPE, env={**os.environ, "TMPDIR": tmp}) as waiting:
                eventually(lambda: list(pathlib.Path(tmp).rglob("*.mdb")))
                waiting.kill()
            eventually(lambda: not os.listdir(tmp))

    def test_rules_are_tried(self):
        self.assertEqual(self.findings(quota(pods="5")), [("refused", ALICE, "pods", "web")])
        rules = [{"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["*"], "resources": ["deployments"]}]
        check = {"expression": "!object.spec.template.spec.containers[0].image.endsWith(':latest')",
                 "message": "pin it"}
        policy = [{"apiVersion": ADMISSION, "kind": "ValidatingAdmissionPolicy", "metadata": {"name": "pinned"},
                   "spec": {"matchConstraints": {"resourceRules": rules}, "validations": [check]}},
                  {"apiVersion": ADMISSION, "kind": "ValidatingAdmissionPolicyBinding", "metadata": {"name": "pinned"},
                   "spec": {"policyName": "pinned", "validationActions": ["Deny"]}}]
        told = self.replay(*policy, quota(pods="5"), options=("--from", self.ship.dir)).stdout
        self.assertRegex(told, r"refused +bobby +shop +create deployments/cart +.*pin it\n")
        self.assertIn("Would have been: 1 refused.\n", told)  # without cart there is room for web
        packed = self.findings(options=("--scoring-strategy", "MostAllocated"))
        self.assertEqual({f[0] for f in packed}, {"placedElsewhere"})
        self.assertIn("unknown field spec.hart", self.replay({**quota(), "spec": {"hart": {}}}, check=False).stderr)

    def test_a_namespace_as_far_as_one_may_list_it(self):
        carol = ("--kubeconfig", self.ship.kubeconfig, "--as", "carol")
        told = self.replay(quota(pods="5"), options=("-n", "shop", "--as", "carol")).stdout
        self.assertIn("Would have been: 1 refused.\n", told)
        self.assertRegex(told, r"\d+ objects and \d+ changes are hidden")
        new = ("fork", "--dir", self.folder / "new")
        self.refuses("-n NAMESPACE", *new, *carol)
        self.refuses("you may not list anything in that namespace", *new, *carol, "-n", "payroll")
        self.refuses("--non-resource-url=/logship/past/capsule", *new, *carol[:3], "dave", "-n", "shop")
        self.refuses("there was no namespace 'shpo'", *new, *carol[:2], "-n", "shpo")
        self.assertEqual(list(self.folder.glob("new*")), [])

        fork = self.fork(*carol, "-n", "shop")
        eventually(lambda: running(fork) == self.pods)
        kept = b"".join(map(content, history_files(fork.dir / "m1")))
        self.assertIn(b"cart:latest", kept)
        self.assertEqual([name for name in (b"colour", b"db-login", b"payroll", b"writers") if name in kept], [])
        fork.call("PATCH", f"{DEPLOYMENTS}/web", {"spec": {"replicas": 1}},
                  headers={"Content-Type": "application/merge-patch+json"})
        eventually(lambda: "shop Deployment/web: 3 of 4 pods are missing\n3 pods are missing\n"
                   in fork.logship("fork", "compare", "--dir", fork.dir).stdout)
        self.starts(fork, "hidden-secret", secret_key("password"))
        self.starts(fork, "hidden-map", {"configMapKeyRef": {"name": "settings", "key": "colour"}})

    def test_pods_start_only_if_a_kubelet_would_start_them(self) -> None:
        fork = self.fork("--kubeconfig", self.ship.kubeconfig, "-n", "shop")
        self.assertEqual(fork.get(f"{SHOP}/secrets/db-login")["data"], {"password": ""})
        self.starts(fork, "right", secret_key("password"))
        self.has_the_surroundings(fork)
        fork.create(pod("wrong", secret_key("pin")), "shop")
        fork.create(pod("mounts", volumes=[{"name": "v", "configMap": {"name": "later"}}]), "shop")
        eventually(lambda: "couldn't find key pin in Secret" in str(fork.get(f"{SHOP}/pods/wrong")["status"]))
        eventually(lambda: "FailedMount" in [event["reason"] for event in fork.get(f"{SHOP}/events")["items"]])
        self.assertFalse({"wrong", "mounts"} & set(running(fork)))
        fork.call("PUT", f"{SHOP}/secrets/db-login", {"metadata": {"name": "db-login"}, "stringData": {"pin": "1"}})
        fork.create(config_map("later"), "shop")
        eventually(lambda: {"right", "wrong", "mounts"} <= set(running(fork)))

    def test_a_capsule(self):
        path = self.folder / "shop.capsule"
        make = ("capsule", "--kubeconfig", self.ship.kubeconfig, "-n", "shop", "--since", self.begin, "--out", path)
        self.refuses("--keep 'cm/setings' matches nothing", *make, "--keep", "cm/setings")
        self.ship.logship(*make, "--keep", "cm/settings:colour")
        self.refuses("exists, and nothing is overwritten", *make)
        data = path.read_bytes()
        self.assertIn(b"cart:latest", data)
        self.assertEqual([text for text in PRIVATE if text.encode() in data.lower() + data], [])

        fork = self.fork("--from", path)
        told = fork.logship("past", "changes", "cm/settings", "-n", "shop", "--kubeconfig", fork.kubeconfig).stdout
        writers = [s["name"] for s in fork.get(f"{RBAC}/namespaces/shop/rolebindings/writers")["subjects"]]
        self.assertRegex(told, rf"(?s)as {writers[1]} .*red +blue.*as {re.escape(writers[0])} +\(created")
        text = fork.get(f"{SHOP}/configmaps/settings")["data"]["text"]
        self.assertRegex(text, r"^value-\d+$")
        created = fork.get("/logship/past/changes?resource=configmaps&namespace=shop&name=settings&order=oldest")
        earlier = fork.get(f"/logship/at/{created['items'][0]['time']}{DEPLOYMENTS}/web")
        self.assertEqual(earlier["spec"]["replicas"], 3)
        # Pods still belong to their sets, so the sandbox goes on with them.
        pods = eventually(lambda: len(running(fork)) == 6 and running(fork))
        self.assertEqual({re.sub(r"-hash-\d+-", "-", name): node for name, node in pods.items()},
                         {re.sub(r"-\w{10}-", "-", name): node for name, node in self.pods.items()})
        fork.call("PATCH", f"{DEPLOYMENTS}/cart", {"spec": {"replicas": 3}},
                  headers={"Content-Type": "application/merge-patch+json"})
        eventually(lambda: len(running(fork)) == 7 and pods.items() <= running(fork).items())
        self.starts(fork, "omitted-secret", secret_key("password"))
        self.has_the_surroundings(fork)

        for name, bad, why in (("cut", data[:-9], "damaged or cut short"),
                               ("other", b"kind: Pod\n", "not a capsule")):
            (self.folder / name).write_bytes(bad)
            self.refuses(why, "fork", "--from", self.folder / name, "--dir", self.folder / "new")
        self.assertEqual(list(self.folder.glob("new*")), [])

    def test_webhooks_of_the_original_are_not_called(self):
        server = WebhookServer(self, spy=lambda request: {"allowed": True})
        hooks = f"/apis/{ADMISSION}/validatingwebhookconfigurations"
        self.ship.create(configuration("Validating", "spy", server.webhook("spy")), None)
        self.addCleanup(self.ship.call, "DELETE", f"{hooks}/spy")
        self.ship.create(config_map("seen"), "payroll")
        self.assertEqual(len(server.requests("spy")), 1)
        self.replay()
        fork = self.fork("--from", self.ship.dir)
        fork.create(config_map("unseen"), "payroll")
        self.starts(fork, "encrypted-secret", secret_key("password"))
        self.assertEqual(fork.get(hooks)["items"], [])
        self.assertFalse(fork.get("/logship/settings")["masters"][0]["failed"])
        self.assertEqual(len(server.requests("spy")), 1)
