"""`kubectl past blame`, `undo` and `bisect` on one cluster; each test has a namespace of its own."""
import base64
import json
import re

from cluster import Cluster, ClusterTest, config_map, until

RIGHTS = "/apis/rbac.authorization.k8s.io/v1"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


def deployment(replicas):
    return {"metadata": {"name": "web"}, "spec": {
        "replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": {
            "metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "c", "image": "web:1"}]}}}}


def definition(plural):
    """Its spec has a list with keys."""
    item = {"type": "object", "required": ["id"], "properties": {"id": {"type": "string"}, "size": {"type": "integer"}}}
    parts = {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["id"], "items": item}
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": {"parts": parts}}}}
    return {"metadata": {"name": f"{plural}.ops.example.com"}, "spec": {
        "group": "ops.example.com", "scope": "Namespaced", "names": {"plural": plural, "kind": plural[:-1].title()},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}}


def secret(password):
    return {"metadata": {"name": "db"}, "data": {"password": base64.b64encode(password.encode()).decode()}}


class Undo(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster("--nodes", "0", "--sim-nodes", "1", "--runtime", "sim", masters=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.wait_for_nodes(1)

    def setUp(self):
        self.ns = self.id().split(".test_")[-1].replace("_", "-")[:40].strip("-")
        self.cluster.create_namespace(self.ns)
        self.core = f"/api/v1/namespaces/{self.ns}"
        self.maps = f"{self.core}/configmaps"
        self.web = f"/apis/apps/v1/namespaces/{self.ns}/deployments/web"

    def write(self, user, method, path, body=None, patch="merge"):
        """As this user, with all rights. Returns the revision, if the answer has one."""
        headers = {"Content-Type": f"application/{patch}-patch+json" if method == "PATCH" else "application/json",
                   "Impersonate-User": user, "Impersonate-Group": "system:masters"}
        status, answer = self.cluster.call(method, path, body, headers=headers)
        self.assertLess(status, 300, answer)
        return int(answer["metadata"].get("resourceVersion", 0))

    def set_container(self, user, **fields):
        patch = {"spec": {"template": {"spec": {"containers": [{"name": "c", **fields}]}}}}
        return self.write(user, "PATCH", self.web, patch, patch="strategic-merge")

    def define(self, user, plural):
        self.write(user, "POST", CRDS, definition(plural))
        path = f"/apis/ops.example.com/v1/namespaces/{self.ns}/{plural}"
        until(lambda: self.exists(path))
        return path

    def exists(self, path):
        return self.cluster.call("GET", path)[0] == 200

    def grant(self, *rules):
        """A user with the name of the namespace gets the right to the past, and these verbs on these resources."""
        self.write("root", "POST", f"{RIGHTS}/clusterroles", {"metadata": {"name": self.ns}, "rules": [
            {"verbs": ["get"], "nonResourceURLs": ["/logship/past/*", "/logship/at/*"]},
            *({"verbs": verbs.split(), "apiGroups": ["*"], "resources": [resource]} for verbs, resource in rules)]})
        self.write("root", "POST", f"{RIGHTS}/clusterrolebindings", {
            "metadata": {"name": self.ns}, "subjects": [{"kind": "User", "name": self.ns}],
            "roleRef": {"kind": "ClusterRole", "name": self.ns, "apiGroup": "rbac.authorization.k8s.io"}})
        until(lambda: self.cluster.call("GET", "/logship/past/changes?limit=1",
                                        headers={"Impersonate-User": self.ns})[0] == 200)
        return "--as", self.ns

    def past(self, verb, *args, code=0):
        """What was printed, also on stderr."""
        place = [] if "-A" in args or "-n" in args else ["-n", self.ns]
        done = self.cluster.logship("past", verb, "--kubeconfig", self.cluster.kubeconfig, *place, *args, check=False)
        self.assertEqual(done.returncode, code, (args, done.stdout, done.stderr))
        return done.stdout + done.stderr

    def authors(self, *args):
        """By the text of each line of the manifest."""
        answer = json.loads(self.past("blame", *args, "-o", "json"))
        changes = [change.get("who") or change["unknown"] for change in answer["changes"]]
        return {line["text"].strip(): changes[line["change"]] for line in answer["lines"]}

    # blame

    def test_blame_of_a_deployment(self):
        self.write("dave", "POST", self.web.removesuffix("/web"), deployment(1))
        image = self.set_container("carol", image="web:2")
        scaled = self.write("erin", "PATCH", f"{self.web}/scale", {"spec": {"replicas": 2}})
        until(lambda: self.cluster.get(self.web).get("status", {}).get("readyReplicas") == 2)
        out = self.past("blame", "deploy/web")
        self.assertRegex(out, rf"\n{scaled} +\S+ +kubernetes-admin as erin +patch scale \w+ +replicas: 2\n")
        self.assertRegex(out, rf"\n{image} .* as carol +patch \w+ +image: web:2\n")
        self.assertRegex(out, r"as dave +create \w+ +- name: c\n")
        self.assertRegex(out, r"deployment-controller .*revision: \"2\"\n")
        self.assertNotRegex(out, "status:|managedFields")
        request = re.search(r"as carol +patch (\S+)", self.past("blame", "deploy/web", "-o", "wide"))[1]
        self.assertRegex(self.past("changes", "--request", request), "image +web:1 +web:2")
        self.assertEqual(self.authors("deploy/web", "--as-of", image - 1)["image: web:1"], "dave")
        pod = self.cluster.get(f"{self.core}/pods")["items"][0]
        authors = self.authors("pod", pod["metadata"]["name"])
        self.assertIn("scheduler", authors[f"nodeName: {pod['spec']['nodeName']}"])
        self.assertIn("replicaset", authors["kind: Pod"])

    def test_blame_of_what_is_gone_or_erased(self):
        self.write("dave", "POST", self.maps, config_map("a", same="1", changed="1"))
        self.write("mallory", "DELETE", f"{self.maps}/a")
        self.assertIn("deleted by kubernetes-admin as mallory", self.past("blame", "cm/a"))
        self.write("erin", "POST", self.maps, config_map("a", same="1", changed="2"))
        self.write("carol", "PATCH", f"{self.maps}/a", {"data": {"changed": "3"}})
        self.assertEqual([self.authors("cm/a")[line] for line in ('same: "1"', 'changed: "3"')], ["erin", "carol"])
        self.past("erase", "cm/a")
        self.assertEqual(self.authors("cm/a")['same: "1"'], "erased")  # carol would be innocent
        self.assertIn("there has never been cm/b", self.past("blame", "cm/b", code=1))

    def test_blame_of_secrets_and_custom_kinds(self):
        self.write("dave", "POST", f"{self.core}/secrets", secret("first"))
        self.write("carol", "PATCH", f"{self.core}/secrets/db", secret("second"))
        self.assertEqual(self.authors("secret/db")["password: '***'"], "carol")
        self.assertIn("may not list secrets", self.past("blame", "secret/db", *self.grant(), code=1))
        path = self.define("dave", "racks")
        rack = {"apiVersion": "ops.example.com/v1", "kind": "Rack", "metadata": {"name": "r"}}
        self.write("dave", "POST", path, {**rack, "spec": {"parts": [{"id": "a"}]}})
        self.write("erin", "PATCH", f"{path}/r", {"spec": {"parts": [{"id": "b"}, {"id": "a"}]}})
        authors = self.authors("rack/r")
        self.assertEqual([authors[line] for line in ("kind: Rack", "- id: a", "- id: b")], ["dave", "dave", "erin"])
