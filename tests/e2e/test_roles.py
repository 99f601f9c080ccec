"""Who may do what, as kubectl shows it: with the token that every pod gets, little; with roles, what they say."""
import json
import re

from cluster import ClusterTest, eventually
from watchers import wait_until_stored

# `kubectl auth can-i --list` of Kubernetes for a new service account: (resources, paths, verbs).
FRESH_ACCOUNT = {
    ("selfsubjectaccessreviews.authorization.k8s.io", "[]", "[create]"),
    ("selfsubjectrulesreviews.authorization.k8s.io", "[]", "[create]"),
    ("selfsubjectreviews.authentication.k8s.io", "[]", "[create]"),
    ("clustertrustbundles.certificates.k8s.io", "[]", "[get list watch]"),
    *(("", f"[{path}]", "[get]") for path in (
        "/.well-known/openid-configuration", "/api/*", "/api", "/apis/*", "/apis", "/healthz", "/livez", "/openapi/*",
        "/openapi", "/openid/v1/jwks", "/readyz", "/version/", "/version",
        "/.well-known/openid-configuration/", "/openid/v1/jwks/")),
}


class Roles(ClusterTest):
    def setUp(self):
        self.ns = self.id().rsplit(".", 1)[1].replace("_", "-")[-50:].strip("-")
        self.cluster.create_namespace(self.ns)
        self.account = f"system:serviceaccount:{self.ns}:default"
        self.token = eventually(self.ask_token)

    def ask_token(self):
        code, answer = self.cluster.call(
            "POST", f"/api/v1/namespaces/{self.ns}/serviceaccounts/default/token", {"spec": {}})
        return answer["status"]["token"] if code == 201 else None

    def kubectl(self, *words, **more):
        """As the service account."""
        port = self.cluster.port + self.cluster.entry - 1
        return self.cluster.kubectl("--kubeconfig=/dev/null", f"--server=https://127.0.0.1:{port}",
                                    f"--token={self.token}", f"--certificate-authority={self.cluster.dir}/pki/ca.crt",
                                    "-n", self.ns, *words, check=False, **more)

    def can(self, *words, **more):
        return self.kubectl("auth", "can-i", *words, **more).stdout.strip()

    def test_a_pods_token_reads_no_secrets_and_deletes_no_nodes(self):
        self.cluster.kubectl("-n", self.ns, "create", "secret", "generic", "safe", "--from-literal=code=1234")
        node = self.cluster.get("/api/v1/nodes")["items"][0]["metadata"]["name"]
        refused = self.kubectl("get", "secrets")
        self.assertIn('Error from server (Forbidden): secrets is forbidden: '
                      f'User "{self.account}" cannot list resource '
                      f'"secrets" in API group "" in the namespace "{self.ns}"', refused.stderr)
        refused = self.kubectl("delete", "node", node)
        self.assertIn(f'nodes "{node}" is forbidden: User "{self.account}" cannot delete resource "nodes" in API group '
                      '"" at the cluster scope', refused.stderr)
        self.assertEqual(self.cluster.call("GET", f"/api/v1/nodes/{node}")[0], 200)
        self.assertEqual(self.kubectl("api-resources").returncode, 0)
        past = self.cluster.get("/api/v1/namespaces")["metadata"]["resourceVersion"]
        old = self.kubectl("get", "--raw", f"/api/v1/secrets?resourceVersion={past}&resourceVersionMatch=Exact")
        self.assertIn("Forbidden", old.stderr)

    def test_a_new_account_has_the_rights_that_kubernetes_gives(self):
        lines = self.can("--list").splitlines()[1:]
        columns = [re.split(r"\s{2,}", line) for line in lines]
        shown = {(c[0], c[1], c[-1]) for c in columns}
        self.assertEqual(shown, FRESH_ACCOUNT)
        self.assertEqual(self.can("get", "pods"), "no")
        self.assertEqual(self.can("get", "/version"), "yes")

    def test_a_binding_gives_rights_at_once_in_its_namespace(self):
        admin = self.cluster.kubectl
        admin("-n", self.ns, "create", "rolebinding", "edits", "--clusterrole=edit",
              f"--serviceaccount={self.ns}:default")
        eventually(lambda: self.can("create", "configmaps") == "yes")
        made = self.kubectl("create", "configmap", "mine")
        self.assertEqual(made.returncode, 0, made.stderr)
        self.assertEqual(self.can("create", "configmaps", "--all-namespaces"), "no")
        self.assertEqual(self.can("create", "rolebindings"), "no")
        self.assertEqual(admin("auth", "can-i", "delete", "pods", "-n", self.ns, "--as", self.account).stdout, "yes\n")
        self.assertEqual(admin("auth", "can-i", "delete", "pods", "-n", "default", "--as", self.account,
                               check=False).stdout, "no\n")
        admin("-n", self.ns, "delete", "rolebinding", "edits")
        eventually(lambda: self.can("create", "configmaps") == "no")

    def test_reconcile_brings_roles_to_what_a_file_says(self):
        role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role",
                "metadata": {"name": "reads", "namespace": self.ns},
                "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}
        for verbs in (["get"], ["get", "list"]):
            role["rules"][0]["verbs"] = verbs
            self.cluster.kubectl("auth", "reconcile", "-f", "-", stdin=json.dumps(role))
            path = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{self.ns}/roles/reads"
            self.assertEqual({v for r in self.cluster.get(path)["rules"] for v in r["verbs"]}, set(verbs))

    def test_the_log_shows_what_its_reader_may_list(self):
        admin = self.cluster.kubectl
        admin("create", "clusterrole", f"log-{self.ns}", "--verb=get", "--non-resource-url=/logship/log")
        refused = self.kubectl("get", "--raw", "/logship/log")
        self.assertIn(f'User "{self.account}" cannot get path "/logship/log"', refused.stderr)
        admin("create", "clusterrolebinding", f"log-{self.ns}", f"--clusterrole=log-{self.ns}",
              f"--serviceaccount={self.ns}:default")
        admin("-n", self.ns, "create", "rolebinding", "views", "--clusterrole=view",
              f"--serviceaccount={self.ns}:default")
        admin("-n", self.ns, "create", "configmap", "seen")
        admin("-n", self.ns, "create", "secret", "generic", "unseen")
        wait_until_stored(self.cluster)

        def read():
            lines = self.kubectl("get", "--raw", "/logship/log?output=json").stdout.splitlines()
            return [json.loads(line) for line in lines]
        events = eventually(read)
        self.assertIn("seen", [e["name"] for e in events])
        self.assertNotIn("unseen", [e["name"] for e in events])
        # Every account may list the trust bundles, of which the masters publish one.
        places = {e.get("namespace", e["name"].rpartition(":")[0] or e["name"]) for e in events}
        self.assertEqual(places, {self.ns, "kubernetes.io:kube-apiserver-serving"})


class OpenAccess(ClusterTest):
    """--authorization open, for programs of the time before there were roles."""
    options = [*ClusterTest.options, "--authorization", "open"]

    def test_every_account_may_do_everything(self):
        headers = {"Impersonate-User": "anyone"}
        self.assertEqual(self.cluster.call("GET", "/api/v1/secrets", headers=headers)[0], 200)
        self.assertIn("kubectl create clusterrolebinding", self.cluster.process_log("m1"))
