"""Aggregated APIs: requests, discovery and OpenAPI through the masters, and autoscalers that ask them for metrics."""
import contextlib
import json
import re
import tempfile
import time

from advice import advised, until_well
from cluster import ClusterTest, eventually, exchange, kubectl_120, kubectl_current, replica_set
from extension_server import DEMO, GROUP, ExtensionServer, api_service, make_certificate

SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
AUTHENTICATION = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"
MERGED = {"Accept": "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"}
METRICS = "/apis/metrics.k8s.io/v1beta1/namespaces/default/pods"
CREDENTIAL = "x-remote-extra-authentication.kubernetes.io%2fcredential-id"


def note(name):
    return {"apiVersion": f"{GROUP}/v1", "kind": "Note", "metadata": {"name": name}, "text": "hello"}


class Aggregation(ClusterTest):
    options = [*ClusterTest.options, "--autoscaler-sync-ms", "300"]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        files, cls.authority = make_certificate(folder.name, "demo.default.svc")
        cls.trusted = eventually(lambda: cls.cluster.get(AUTHENTICATION)["data"])
        cls.server = ExtensionServer(("127.0.0.1", 0), files, cls.trusted["requestheader-client-ca-file"])
        cls.addClassCleanup(cls.server.stop)
        cls.cluster.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "demo"},
                            "spec": {"type": "ExternalName", "externalName": "localhost"}})
        cls.register(GROUP, "v1")

    @classmethod
    def register(cls, group, version, service="demo", reason="Passed", **spec):
        wanted = api_service(group, version, "default", service, cls.server.server_port, cls.authority)
        wanted["spec"].update(spec)
        status, answer = cls.cluster.call("PATCH", f"{SERVICES}/{version}.{group}?fieldManager=test&force=true", wanted,
                                          headers={"Content-Type": "application/apply-patch+yaml"})
        assert status < 300, answer
        eventually(lambda: cls.condition(f"{version}.{group}")["reason"] == reason)

    @classmethod
    def condition(cls, name):
        return cls.cluster.get(f"{SERVICES}/{name}")["status"]["conditions"][0]

    def remove_later(self, name):
        self.addCleanup(self.cluster.call, "DELETE", f"{SERVICES}/{name}")

    def merged(self, group):
        groups = self.cluster.call("GET", "/apis", headers=MERGED)[1]["items"]
        return {g["metadata"]["name"]: g for g in groups}[group]["versions"]

    def test_every_master_speaks_for_its_client_and_for_nobody_else(self):
        self.assertNotEqual(self.trusted["requestheader-client-ca-file"], self.trusted["client-ca-file"])
        self.assertEqual(json.loads(self.trusted["requestheader-allowed-names"]), ["front-proxy-client"])
        claimed = {"X-Remote-User": "somebody", "x-remote-group": "others", "X-Remote-Extra-Scope": "all"}
        for master in (1, 2, 3):
            status, answer = self.cluster.call("GET", f"{DEMO}/whoami", master=master, headers=claimed)
            self.assertEqual(status, 200, answer)
            *headers, credential = [h for h in answer["headers"] if h[0].startswith("x-remote-")]
            self.assertRegex("=".join(credential), f"^{CREDENTIAL}=X509SHA256=[0-9a-f]{{64}}$")
            self.assertEqual(headers,
                             [["x-remote-user", "kubernetes-admin"], ["x-remote-group", "system:masters"],
                              ["x-remote-group", "system:authenticated"]])

    def test_a_server_learns_the_uid_and_token_of_a_service_account(self):
        account = self.cluster.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "reader"}})
        token = self.cluster.call("POST", "/api/v1/namespaces/default/serviceaccounts/reader/token",
                                  {"spec": {}})[1]["status"]["token"]
        rbac = "rbac.authorization.k8s.io"
        self.cluster.create({"apiVersion": f"{rbac}/v1", "kind": "ClusterRoleBinding", "metadata": {"name": "reader"},
                             "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": "cluster-admin"},
                             "subjects": [{"kind": "ServiceAccount", "name": "reader", "namespace": "default"}]}, None)
        with contextlib.closing(self.cluster.connect(tls=self.cluster.anonymous())) as connection:
            headers = dict(eventually(lambda: exchange(connection, "GET", f"{DEMO}/whoami", None,
                                                       {"Authorization": f"Bearer {token}"})[1]["headers"]))
        self.assertEqual(headers["x-remote-uid"], account["metadata"]["uid"])
        self.assertRegex(headers[CREDENTIAL], "^JTI=.")

    def test_status_names_an_api_that_is_not_available(self):
        self.remove_later("v1.gone.example.com")
        self.register("gone.example.com", "v1", service="gone", reason="ServiceNotFound")
        advised(self.cluster, "REPAIR_API_SERVICE", "v1.gone.example.com .* is not present").follow("kubectl delete")
        until_well(self.cluster)

    def test_an_outage_shows_in_the_metrics_but_is_no_error_of_the_master(self):
        def metrics():
            return self.cluster.get("/metrics")

        name = f"v3.{GROUP}"
        self.remove_later(name)
        self.register(GROUP, "v3", versionPriority=5)
        eventually(lambda: f'aggregator_unavailable_apiservice{{name="{name}"}} 0\n' in metrics())
        self.register(GROUP, "v3", service="lost", reason="ServiceNotFound", versionPriority=5)
        eventually(lambda: f'aggregator_unavailable_apiservice{{name="{name}"}} 1\n' in metrics())
        self.assertIn(f'aggregator_unavailable_apiservice_total{{name="{name}",reason="ServiceNotFound"}} 1\n',
                      metrics())
        errors = r'apiserver_request_total.*code="503".*'
        before = re.findall(errors, metrics())
        self.assertEqual(self.cluster.call("GET", f"/apis/{GROUP}/v3/notes")[0], 503)
        eventually(lambda: 'apiserver_request_terminations_total{component="aggregator",code="503"} ' in metrics())
        self.assertEqual(re.findall(errors, metrics()), before)

    def test_roles_decide_first(self):
        ann = {"Impersonate-User": "ann", "Impersonate-Extra-Example.com%2fteam": "blue"}
        self.assertEqual(self.cluster.call("GET", f"{DEMO}/whoami", headers=ann)[0], 403)
        self.assertNotIn("ann", [user for user, _, _ in self.server.seen])
        rbac = "rbac.authorization.k8s.io"
        self.cluster.create({"apiVersion": f"{rbac}/v1", "kind": "ClusterRole", "metadata": {"name": "ask"},
                             "rules": [{"apiGroups": [GROUP], "resources": ["whoami"], "verbs": ["list"]}]}, None)
        self.cluster.create({"apiVersion": f"{rbac}/v1", "kind": "ClusterRoleBinding", "metadata": {"name": "ask"},
                             "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": "ask"},
                             "subjects": [{"kind": "User", "name": "ann"}]}, None)
        headers = dict(eventually(lambda: self.cluster.call("GET", f"{DEMO}/whoami", headers=ann)[1]["headers"]))
        self.assertEqual((headers["x-remote-user"], headers["x-remote-extra-example.com%2fteam"]), ("ann", "blue"))
        self.assertNotIn("impersonate-user", headers)
        self.assertEqual(self.cluster.call("GET", f"{DEMO}/whoami/../namespaces/a/notes")[0], 404)

    def test_kubectl_finds_explains_and_checks_the_kind(self):
        eventually(lambda: [r["resource"] for r in self.merged(GROUP)[0]["resources"]], equals=["notes"])
        eventually(lambda: "What the note says." in str(self.cluster.get("/openapi/v2")), every=0.5)
        self.assertEqual(self.cluster.get(f"/apis/{GROUP}")["preferredVersion"]["version"], "v1")
        for number, kubectl in enumerate([kubectl_120(), kubectl_current()]):
            self.cluster.kubectl("create", "-f", "-", stdin=json.dumps(note(f"n{number}")), kubectl=kubectl)
            self.assertIn(f"n{number}", self.cluster.kubectl("get", "nt", kubectl=kubectl).stdout)
            self.assertIn("What the note says.", self.cluster.kubectl("explain", "notes", kubectl=kubectl).stdout)
        wrong = self.cluster.kubectl("create", "-f", "-", stdin=json.dumps({**note("x"), "txt": 1}), check=False)
        self.assertIn('unknown field "txt"', wrong.stderr)

    def test_watches_and_other_protocols_pass(self):
        notes = f"{DEMO}/namespaces/streams/notes"
        watch = self.cluster.connect(master=2)
        self.addCleanup(watch.close)
        watch.request("GET", f"{notes}?watch=true")
        events = watch.getresponse()
        self.cluster.create(note("new"), namespace="streams")
        self.assertEqual(json.loads(events.readline())["object"]["metadata"]["name"], "new")
        echo = self.cluster.connect(master=3)
        self.addCleanup(echo.close)
        echo.connect()
        echo.sock.sendall(f"GET {notes}/new/echo HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n"
                          .encode())
        with echo.sock.makefile("rb") as lines:
            self.assertIn(b" 101 ", lines.readline())
            while lines.readline().strip():
                pass
            echo.sock.sendall(b"hello\n")
            self.assertEqual(lines.readline(), b"kubernetes-admin: hello\n")
        self.assertEqual(self.cluster.call("GET", f"{DEMO}/elsewhere")[0], 502)

    def test_a_server_that_is_not_there_is_named_and_spoils_nothing_else(self):
        self.remove_later(f"v2.{GROUP}")
        self.register(GROUP, "v2", service="missing", reason="ServiceNotFound", versionPriority=5)
        status, answer = self.cluster.call("GET", f"/apis/{GROUP}/v2/namespaces/default/notes")
        self.assertEqual(status, 503, answer)
        eventually(lambda: [(v["version"], v["freshness"]) for v in self.merged(GROUP)],
                   equals=[("v1", "Current"), ("v2", "Stale")])
        found = self.cluster.logship("preflight", "--kubeconfig", self.cluster.kubeconfig, check=False)
        self.assertIn(f"apiservices v2.{GROUP}: its Service has no ready pod", found.stdout)
        self.assertEqual(found.returncode, 1)
        with tempfile.TemporaryDirectory() as folder:
            other = make_certificate(folder, "demo.default.svc")[1]
        self.register(GROUP, "v2", reason="FailedDiscoveryCheck", caBundle=other)
        self.assertIn("certificate", self.condition(f"v2.{GROUP}")["message"])

    def test_built_in_groups_stay_with_the_masters(self):
        self.register("apps", "v1", reason="Local")
        self.assertEqual(self.cluster.get("/apis/apps/v1/deployments")["kind"], "DeploymentList")

    def test_a_deleted_namespace_takes_its_notes_along(self):
        self.cluster.create_namespace("short")
        self.cluster.create(note("kept"), namespace="short")
        self.cluster.call("DELETE", "/api/v1/namespaces/short")
        eventually(lambda: not self.server.notes["short"])

    def scale(self, name, metric, wanted):
        """Waits until an autoscaler with this metric has brought two pods to so many."""
        self.cluster.create({"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler",
                             "metadata": {"name": name}, "spec": {
                                 "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name},
                                 "maxReplicas": 4, "metrics": [metric]}})
        self.addCleanup(self.cluster.call, "DELETE",
                        f"/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/{name}")
        eventually(lambda: self.cluster.get(f"/apis/apps/v1/namespaces/default/replicasets/{name}")["spec"]["replicas"]
                   == wanted)

    def pods_of(self, name):
        self.cluster.create(replica_set(name, 2))

        def running():
            pods = self.cluster.get(f"/api/v1/namespaces/default/pods?labelSelector=app={name}")["items"]
            names = [p["metadata"]["name"] for p in pods if p["status"]["phase"] == "Running"]
            return names if len(names) == 2 else None
        return eventually(running)

    def test_autoscalers_ask_adapters(self):
        for group, version in (("custom.metrics.k8s.io", "v1beta2"), ("external.metrics.k8s.io", "v1beta1")):
            self.remove_later(f"{version}.{group}")
            self.register(group, version)
        hits = "/apis/custom.metrics.k8s.io/v1beta2/namespaces/default/pods/*/hits"
        jobs = "/apis/external.metrics.k8s.io/v1beta1/namespaces/default/jobs"
        self.server.answers[hits] = {"items": [{"describedObject": {"name": pod}, "value": "15"}
                                               for pod in self.pods_of("front")]}
        self.scale("front", {"type": "Pods", "pods": {
            "metric": {"name": "hits"}, "target": {"type": "AverageValue", "averageValue": "10"}}}, 3)
        self.pods_of("worker")
        self.server.answers[jobs] = {"items": [{"value": "20"}, {"value": "9500m"}]}
        self.scale("worker", {"type": "External", "external": {
            "metric": {"name": "jobs", "selector": {"matchLabels": {"queue": "a"}}},
            "target": {"type": "AverageValue", "averageValue": "10"}}}, 3)
        user = "system:serviceaccount:kube-system:horizontal-pod-autoscaler"
        self.assertIn((user, hits, {"labelSelector": "app=front"}), self.server.seen)
        self.assertIn((user, jobs, {"labelSelector": "queue=a"}), self.server.seen)
        self.cluster.kubectl("auth", "can-i", "list", "jobs.external.metrics.k8s.io", "--as", user)
        eventually(lambda: self.merged("custom.metrics.k8s.io")[0]["resources"][0]["subresources"][0]["subresource"],
                   equals="hits")

    def test_a_metrics_server_replaces_the_masters_figures_until_it_goes(self):
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self.server.answers[METRICS] = {"kind": "PodMetricsList", "apiVersion": "metrics.k8s.io/v1beta1", "items": [
            {"metadata": {"name": pod, "namespace": "default"}, "timestamp": now, "window": "15s",
             "containers": [{"name": "main", "usage": {"cpu": "1m", "memory": "1500Mi"}}]}
            for pod in self.pods_of("large")]}
        self.remove_later("v1beta1.metrics.k8s.io")
        self.register("metrics.k8s.io", "v1beta1")
        eventually(lambda: "1500Mi" in self.cluster.kubectl("top", "pods").stdout)
        self.scale("large", {"type": "Resource", "resource": {
            "name": "memory", "target": {"type": "AverageValue", "averageValue": "1000Mi"}}}, 3)
        self.cluster.call("DELETE", f"{SERVICES}/v1beta1.metrics.k8s.io")
        eventually(lambda: self.condition("v1beta1.metrics.k8s.io")["reason"] == "Local")
        self.assertNotIn("1500Mi", json.dumps(self.cluster.get(METRICS)))
