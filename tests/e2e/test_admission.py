"""Admission: limits, quotas, service accounts and tokens, priority classes, and the objects that every cluster has."""
import base64
import json

from cluster import ClusterTest, config_map, eventually
from workload import MERGE

ACCOUNT_DIR = "/var/run/secrets/kubernetes.io/serviceaccount"


def pod(name, **spec):
    return json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
                       "spec": {"containers": [{"name": "main", "image": "busybox:1", **spec}]}})


def quota(name, **hard):
    return json.dumps({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": name}, "spec": {"hard": hard}})


def single_spaced(text):
    return " ".join(text.split())


class Admission(ClusterTest):
    def setUp(self):
        self.ns = self.id().rsplit(".", 1)[1].replace("_", "-")[-50:].strip("-")
        self.cluster.create_namespace(self.ns)
        eventually(self.token_secret)
        eventually(lambda: self.get("configmaps", "kube-root-ca.crt"))  # quotas count it

    def kubectl(self, *args, ns=True, **kwargs):
        return self.cluster.kubectl(*(["-n", self.ns] if ns else []), *args, **kwargs)

    def get(self, plural, name):
        return self.cluster.get(f"/api/v1/namespaces/{self.ns}/{plural}/{name}")

    def create(self, manifest):
        return self.cluster.create(json.loads(manifest), self.ns)

    def refused(self, manifest):
        return self.kubectl("create", "-f", "-", stdin=manifest, check=False).stderr

    def delete(self, plural, name):
        path = f"/api/v1/namespaces/{self.ns}/{plural}/{name}"
        self.assertEqual(self.cluster.call("DELETE", path)[0], 200)

    def change(self, path, patch):
        status, answer = self.cluster.call("PATCH", path, patch, headers=MERGE)
        self.assertEqual(status, 200, answer)

    def token_secret(self):
        account = self.get("serviceaccounts", "default")
        return self.get("secrets", account["secrets"][0]["name"])

    def test_limit_ranges_set_defaults_and_limits(self):
        self.create(json.dumps({
            "apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "usual"},
            "spec": {"limits": [{"type": "Container", "max": {"cpu": "1"},
                                 "default": {"cpu": "500m", "memory": "1Gi"},
                                 "defaultRequest": {"cpu": "100m"}}]}}))
        self.create(pod("filled"))
        made = self.get("pods", "filled")
        self.assertEqual(made["spec"]["containers"][0]["resources"],
                         {"limits": {"cpu": "500m", "memory": "1Gi"},
                          "requests": {"cpu": "100m", "memory": "1Gi"}})
        self.assertEqual(made["metadata"]["annotations"]["kubernetes.io/limit-ranger"],
                         "LimitRanger plugin set: cpu, memory request for container main; "
                         "cpu, memory limit for container main")
        self.assertEqual(made["status"]["qosClass"], "Burstable")
        self.assertIn('pods "greedy" is forbidden: maximum cpu usage per Container is 1, but limit '
                      "is 2", self.refused(pod("greedy", resources={"limits": {"cpu": "2"}})))
        shown = single_spaced(self.kubectl("describe", "namespace", self.ns, ns=False).stdout)
        self.assertIn("Container cpu - 1 100m 500m -", shown)

    def test_quotas_are_enforced_and_reported(self):
        self.kubectl("create", "quota", "small", "--hard=pods=2,requests.cpu=1,configmaps=10")
        self.assertIn('pods "silent" is forbidden: failed quota: small: must specify requests.cpu',
                      self.refused(pod("silent")))
        for name in "ab":
            self.create(pod(name, resources={"requests": {"cpu": "300m"}}))
        told = self.refused(pod("c", resources={"requests": {"cpu": "500m"}}))
        self.assertEqual(told.strip().split("\n")[-1].split(": ", 3)[-1],
                         "exceeded quota: small, requested: pods=1,requests.cpu=500m, used: "
                         "pods=2,requests.cpu=600m, limited: pods=2,requests.cpu=1")
        self.assertIn("Error from server (Forbidden)", told)

        def counted():
            status = self.get("resourcequotas", "small")["status"]
            return status["used"] == {"pods": "2", "requests.cpu": "600m", "configmaps": "1"}
        eventually(counted)
        shown = single_spaced(self.kubectl("describe", "quota", "small").stdout)
        self.assertIn("pods 2 2", shown)
        self.assertIn("requests.cpu 600m 1", shown)
        self.assertIn("requests.cpu 600m 1",
                      single_spaced(self.kubectl("describe", "namespace", self.ns, ns=False).stdout))
        self.kubectl("delete", "pod", "a", "--grace-period=0", "--force")
        eventually(lambda: self.get("resourcequotas", "small")["status"]["used"]["pods"] == "1")

    def test_quotas_survive_a_change_of_leader(self):
        self.create(quota("few", configmaps="3"))
        self.create(json.dumps(config_map("one")))
        leader = self.cluster.leader()
        self.cluster.kill(leader)
        other = 1 + int(leader[1:]) % 3
        try:
            eventually(lambda: self.cluster.status(other).get("leader") not in (None, "", leader))
            made = [self.cluster.call_with_retry("POST", f"/api/v1/namespaces/{self.ns}/configmaps",
                                                 config_map(f"m{i}", a="b"))[0] for i in range(4)]
            self.assertEqual(made[1:], [403, 403, 403])
            self.assertIn(made[0], (201, 409))
            eventually(lambda: self.cluster.call(
                "GET", f"/api/v1/namespaces/{self.ns}/resourcequotas/few", master=other)[1]
                       ["status"]["used"]["configmaps"] == "3")
        finally:
            self.cluster.up()
            self.cluster.wait_for_nodes(self.nodes)

    def test_pods_get_a_service_account_token(self):
        secret = self.token_secret()
        self.assertEqual(secret["type"], "kubernetes.io/service-account-token")
        data = {k: base64.b64decode(v).decode() for k, v in secret["data"].items()}
        self.assertEqual(data["namespace"], self.ns)
        self.assertEqual(data["ca.crt"], (self.cluster.dir / "pki/ca.crt").read_text())
        roots = self.get("configmaps", "kube-root-ca.crt")["data"]["ca.crt"]
        self.assertEqual(roots, data["ca.crt"])
        self.create(pod("p"))
        spec = self.get("pods", "p")["spec"]
        self.assertEqual(spec["serviceAccountName"], "default")
        volume, = spec["volumes"]
        name = volume["name"]
        sources = [kind for source in volume["projected"]["sources"] for kind in source]
        self.assertEqual(sources, ["serviceAccountToken", "configMap", "downwardAPI"])
        self.assertIn({"name": name, "readOnly": True, "mountPath": ACCOUNT_DIR},
                      spec["containers"][0]["volumeMounts"])
        eventually(lambda: self.get("pods", "p")["status"]["phase"] == "Running")

    def accounts_as(self, token):
        """Runs `kubectl get serviceaccounts` with this token."""
        url = f"https://127.0.0.1:{self.cluster.port + self.cluster.entry - 1}"
        return self.kubectl("--kubeconfig=/dev/null", f"--server={url}", f"--token={token}",
                            f"--certificate-authority={self.cluster.dir}/pki/ca.crt",
                            "get", "serviceaccounts", "-o", "name", check=False)

    def test_tokens_are_valid_until_their_secret_is_deleted(self):
        secret = self.token_secret()
        token = base64.b64decode(secret["data"]["token"]).decode()
        self.kubectl("create", "rolebinding", "accounts-read", "--clusterrole=view",
                     f"--group=system:serviceaccounts:{self.ns}")
        accounts = lambda: self.accounts_as(token)
        shown = accounts()
        self.assertEqual(shown.stdout.strip(), "serviceaccount/default", shown.stderr)
        self.delete("secrets", secret["metadata"]["name"])
        self.assertIn("You must be logged in", accounts().stderr)
        eventually(lambda: self.token_secret()["metadata"]["name"] != secret["metadata"]["name"])

    def review(self, token, **spec):
        code, answer = self.cluster.call(
            "POST", "/apis/authentication.k8s.io/v1/tokenreviews",
            {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview",
             "spec": {"token": token, **spec}}, master=self.cluster.entry % 3 + 1)
        self.assertEqual(code, 201, answer)
        return answer["status"]

    def test_tokens_are_valid_for_their_audiences_only(self):
        path = f"/api/v1/namespaces/{self.ns}/serviceaccounts/default/token"
        code, answer = self.cluster.call("POST", path, {"spec": {"audiences": ["vault", "other"]}})
        self.assertEqual(code, 201, answer)
        token = answer["status"]["token"]
        status = self.review(token, audiences=["vault", "mail"])
        self.assertEqual((status["authenticated"], status["audiences"]), (True, ["vault"]))
        for audiences in (["mail"], []):
            self.assertNotIn("authenticated", self.review(token, audiences=audiences))
        self.assertIn("You must be logged in", self.accounts_as(token).stderr)
        stored = base64.b64decode(self.token_secret()["data"]["token"]).decode()
        own = self.review(stored)["audiences"]
        self.assertEqual(self.review(stored, audiences=[*own, "vault"])["audiences"], own)
        self.assertNotIn("authenticated", self.review(stored, audiences=["vault"]))

    def test_system_priority_classes_cannot_be_deleted(self):
        refused = self.kubectl("delete", "priorityclass", "system-node-critical", check=False)
        self.assertIn("this is a system priority class and cannot be deleted", refused.stderr)
        found = self.cluster.get("/apis/scheduling.k8s.io/v1/priorityclasses/system-node-critical")
        self.assertEqual(found["value"], 2000001000)

    def test_token_requests(self):
        path = f"/api/v1/namespaces/{self.ns}/serviceaccounts/default/token"
        code, answer = self.cluster.call("POST", path, {"spec": {"expirationSeconds": 900}})
        self.assertEqual(code, 201, answer)
        self.assertEqual(len(answer["spec"]["audiences"]), 1)  # the default audience
        status = self.review(answer["status"]["token"])
        self.assertEqual(status["user"]["username"], f"system:serviceaccount:{self.ns}:default")
        self.assertEqual(status["user"]["groups"],
                         ["system:serviceaccounts", f"system:serviceaccounts:{self.ns}",
                          "system:authenticated"])
        uid = self.get("serviceaccounts", "default")["metadata"]["uid"]
        self.assertEqual(status["user"]["uid"], uid)
        self.delete("serviceaccounts", "default")
        eventually(lambda: "authenticated" not in self.review(answer["status"]["token"]))
        self.assertIn("error", self.review("made-up"))
        code, answer = self.cluster.call("POST", path, {"spec": {"expirationSeconds": 9}})
        self.assertEqual(code, 422, answer)
        self.assertIn("may not specify a duration less than 10 minutes", answer["message"])
        self.assertEqual(answer["details"]["kind"], "TokenRequest")
        self.assertEqual(self.cluster.call("POST", path, {"kind": "Pod"})[0], 400)

    def test_tokens_expire_with_their_bound_object(self):
        path = f"/api/v1/namespaces/{self.ns}/serviceaccounts/default/token"

        def request_token(**ref):
            return self.cluster.call("POST", path, {"spec": {"boundObjectRef": {
                "apiVersion": "v1", **ref}}})
        self.create(json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "key"}}))
        self.create(json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "user"},
                                "spec": {"containers": [{"name": "c", "image": "busybox"}]}}))
        uid = self.get("pods", "user")["metadata"]["uid"]
        node = self.cluster.get("/api/v1/nodes/" + eventually(lambda: self.get("pods", "user")["spec"]["nodeName"]))
        self.cluster.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "leaves"}}, namespace=None)
        of_node = request_token(kind="Node", name="leaves")[1]["status"]["token"]
        self.assertEqual(self.review(of_node)["user"]["extra"]["authentication.kubernetes.io/node-name"], ["leaves"])
        of_secret = request_token(kind="Secret", name="key")[1]["status"]["token"]
        of_pod = request_token(kind="Pod", name="user", uid=uid)[1]["status"]["token"]
        extra = self.review(of_pod)["user"]["extra"]
        self.assertRegex(extra.pop("authentication.kubernetes.io/credential-id")[0], "^JTI=[-0-9a-f]{36}$")
        self.assertEqual(extra, {
            "authentication.kubernetes.io/node-name": [node["metadata"]["name"]],
            "authentication.kubernetes.io/node-uid": [node["metadata"]["uid"]],
            "authentication.kubernetes.io/pod-name": ["user"],
            "authentication.kubernetes.io/pod-uid": [uid]})
        self.assertTrue(self.review(of_secret)["authenticated"])
        self.assertEqual(request_token(kind="Secret", name="other")[0], 404)
        self.assertEqual(request_token(kind="Secret")[0], 404)
        self.assertEqual(request_token(kind="ConfigMap", name="kube-root-ca.crt")[0], 400)
        self.assertEqual(request_token(kind="Pod", name="user", uid=uid[::-1])[0], 409)
        self.delete("secrets", "key")
        self.delete("pods", "user?gracePeriodSeconds=0")
        self.cluster.call("DELETE", "/api/v1/nodes/leaves")
        for token in (of_secret, of_pod, of_node):
            eventually(lambda: "authenticated" not in self.review(token))

    def test_terminating_namespaces_refuse_new_objects(self):
        stays = config_map("stays")
        stays["metadata"]["finalizers"] = ["example.com/hold"]
        self.create(json.dumps(stays))
        self.cluster.call("DELETE", f"/api/v1/namespaces/{self.ns}")
        path = f"/api/v1/namespaces/{self.ns}/configmaps"
        for master in (1, 2, 3):
            code, answer = self.cluster.call("POST", path, config_map("late"), master=master)
            self.assertEqual((code, answer["details"]["causes"]),
                             (403, [{"reason": "NamespaceTerminating",
                                     "message": f"namespace {self.ns} is being terminated",
                                     "field": "metadata.namespace"}]))
        self.change(f"{path}/stays", {"metadata": {"finalizers": None}})

    def test_pod_security(self):
        """A namespace enforces a level, warns of pods and templates, and of pods that it had before."""
        c = self.cluster
        secure = {"allowPrivilegeEscalation": False, "runAsNonRoot": True, "runAsUser": 1000,
                  "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}}

        def pod(name, **context):
            return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": "guarded"}, "spec": {
                "containers": [{"name": "c", "image": "i", "securityContext": context}]}}

        def apply(manifest, **more):
            return c.kubectl("apply", "-f", "-", stdin=json.dumps(manifest), check=False, **more).stderr
        c.create_namespace("guarded")
        self.assertEqual(apply(pod("early", privileged=True)), "")
        told = c.kubectl("label", "namespace", "guarded", "pod-security.kubernetes.io/enforce=baseline").stderr
        self.assertIn('Warning: existing pods in namespace "guarded" violate the new PodSecurity enforce level '
                      '"baseline:latest"\nWarning: early: privileged', told)
        refused = eventually(lambda: apply(pod("late", privileged=True)))
        self.assertIn('pods "late" is forbidden: violates PodSecurity "baseline:latest": privileged (container "c" '
                      'must not set securityContext.privileged=true)', refused)
        self.assertEqual(apply(pod("plain")), "")
        c.kubectl("label", "namespace", "guarded", "pod-security.kubernetes.io/enforce=restricted", "--overwrite")
        template = {"metadata": {"labels": {"a": "b"}}, "spec": pod("t")["spec"]}
        deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "d", "namespace": "guarded"},
                      "spec": {"selector": {"matchLabels": {"a": "b"}}, "template": template}}
        self.assertIn('Warning: would violate PodSecurity "restricted:latest": allowPrivilegeEscalation != false',
                      eventually(lambda: apply(deployment)))
        eventually(lambda: "violates PodSecurity" in str(c.get("/api/v1/namespaces/guarded/events")))
        self.assertEqual(apply(pod("good", **secure)), "")
        wrong = c.kubectl("label", "namespace", "guarded", "pod-security.kubernetes.io/warn=strict", check=False).stderr
        self.assertIn("must be one of privileged, baseline, restricted", wrong)
        found = c.logship("preflight", "--kubeconfig", c.kubeconfig, check=False)
        self.assertEqual(found.returncode, 1, found)
        self.assertIn('pods guarded/early: violates PodSecurity "restricted:latest": privileged (', found.stdout)
        c.kubectl("delete", "namespace", "guarded")

    def test_access_reviews_allow_every_authenticated_user(self):
        self.assertEqual(self.kubectl("auth", "can-i", "delete", "nodes").stdout.strip(), "yes")
        path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
        code, _ = self.cluster.call("POST", path, {}, headers={
            "Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"})
        self.assertEqual(code, 406)
        self.assertEqual(self.cluster.call("GET", path)[0], 405)

    def test_objects_that_every_cluster_has(self):
        for what, name, ns in [("namespace", "kube-node-lease", None),
                               ("priorityclass", "system-node-critical", None),
                               ("configmap", "extension-apiserver-authentication", "kube-system")]:
            self.cluster.kubectl("get", what, name, *(["-n", ns] if ns else []))
        eventually(lambda: f"Endpoints: 127.0.0.1:{self.cluster.port}," in
                   single_spaced(self.cluster.kubectl("describe", "service", "kubernetes").stdout))
        done = self.cluster.kubectl("delete", "namespace", "default", check=False)
        self.assertIn('namespaces "default" is forbidden: this namespace may not be deleted',
                      done.stderr)

    def test_replica_sets_report_quota_failures(self):
        self.create(quota("one", pods="1"))
        self.create(json.dumps({
            "apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web"},
            "spec": {"replicas": 2, "selector": {"matchLabels": {"a": "b"}},
                     "template": {"metadata": {"labels": {"a": "b"}},
                                  "spec": json.loads(pod("x"))["spec"]}}}))

        def status():
            return self.cluster.get(f"/apis/apps/v1/namespaces/{self.ns}/replicasets/web")["status"]

        def failures():
            conditions = status().get("conditions", [])
            return [c for c in conditions if c["type"] == "ReplicaFailure"]
        eventually(lambda: failures() and "exceeded quota: one" in failures()[0]["message"])
        self.change(f"/api/v1/namespaces/{self.ns}/resourcequotas/one", {"spec": {"hard": {"pods": "2"}}})
        eventually(lambda: status()["readyReplicas"] == 2 and not failures())
