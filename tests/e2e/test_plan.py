"""Plans against one cluster, which none of them changes. bench/plan compares plans with real Kubernetes."""
import http.server
import json
import os
import subprocess
import threading

from cluster import LOGSHIP, Cluster, eventually
from plan_objects import (
    API, BUDGET, CHART, CRD, DB, INGRESS, LOGIN, NIGHTLY, ROLE, SETTINGS, SHOP, WEB, WIDGET, manifest, service,
    workload,
)
from planning import CONTAINER, POD, Planning, edit
from pod_signer import PodSigner

ADMISSION = "admissionregistration.k8s.io/v1"


def policy(app, **spec):
    return manifest("networking.k8s.io/v1", "NetworkPolicy", "only",
                    spec={"podSelector": {"matchLabels": {"app": app}}, **spec})


def quota(**hard):
    return manifest("v1", "ResourceQuota", "limit", spec={"hard": hard})


def rule(group, resource, **validation):
    rules = [{"apiGroups": [group], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE"], "resources": [resource]}]
    return [manifest(ADMISSION, "ValidatingAdmissionPolicy", "rule",
                     spec={"matchConstraints": {"resourceRules": rules}, "validations": [validation]}),
            manifest(ADMISSION, "ValidatingAdmissionPolicyBinding", "rule",
                     spec={"policyName": "rule", "validationActions": ["Deny"]})]


NEEDS_SECRET = edit(WEB, f"{CONTAINER}.envFrom", [{"secretRef": {"name": "issued"}}])
FROM_WEB = {"from": [{"podSelector": {"matchLabels": {"app": "web"}}}]}
TO_API = {"to": [{"podSelector": {"matchLabels": {"app": "api"}}}]}
HOOK = manifest("batch/v1", "Job", "migrate", spec={"activeDeadlineSeconds": 9, "template": {
    "spec": NEEDS_SECRET["spec"]["template"]["spec"] | {"restartPolicy": "Never"}}})
HOOK["metadata"]["annotations"] = {"helm.sh/hook": "pre-upgrade"}
WEBHOOK = {"name": "check.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
           "clientConfig": {"service": {"namespace": "shop", "name": "absent"}},
           "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]}
SPREAD = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule",
          "labelSelector": {"matchLabels": {"app": "new"}}}
# Each change is a list of manifests and options. It is followed by one of its consequences, and the end of the cause.
HARMFUL = [
    ([edit(service("api"), "spec.selector.app", "apj")], "now endpoints Service/api", "api spec.selector.app"),
    ([edit(service("api"), "spec.ports.0.targetPort", 81)], "now port Service/api", ".targetPort"),
    ([edit(service("api"), "spec.ports.0.port", 81)], "now port Service/api", "].port"),
    ([edit(INGRESS, "spec.defaultBackend.service.name", "wob")], "now port Ingress/web", "service.name"),
    ([edit(API, f"{CONTAINER}.resources.requests.cpu", "9000")], "now full Deployment/api", "requests.cpu"),
    ([edit(API, f"{POD}.nodeSelector", {"disk": "ssd"})], "now placement Deployment/api", "nodeSelector.disk"),
    ([edit(DB, f"{POD}.serviceAccountName", "nobody")], "now refused StatefulSet/db", "serviceAccountName"),
    ([edit(API, "spec.replicas", None)], "now scaled-to-zero Deployment/api", "spec.replicas"),
    ([edit(API, "spec.selector.matchLabels.tier", "x")], "now refused Deployment/api", ""),
    ([edit(API, "spec.replicaz", 3)], "now refused Deployment/api", "spec.replicaz"),
    ([edit(LOGIN, "stringData.password", "other")], "now refused Secret/login", "data"),
    ([edit(BUDGET, "apiVersion", "policy/v1beta1")], "now refused PodDisruptionBudget/api", "apiVersion"),
    ([NEEDS_SECRET, edit(API, "spec.replicas", 3)], "now config Deployment/web", "secretRef.name"),
    ([edit(SETTINGS, "data", {"other": "x"}), API], "restart config Deployment/web", "settings data.api"),
    (["--delete", "secret/login"], "restart config CronJob/nightly", "login "),
    ([quota(**{"limits.cpu": "9"})], "restart quota Deployment/web", '["limits.cpu"]'),
    ([quota(pods="6")], "rollout quota Deployment/web", "spec.hard.pods"),
    (rule("apps", "deployments", expression="false"), "rollout refused Deployment/web", "expression"),
    ([edit(SHOP[0], "metadata.labels", {"pod-security.kubernetes.io/enforce": "restricted"})],
     "restart refused StatefulSet/db", 'enforce"]'),
    ([edit(BUDGET, "spec.minAvailable", 2)], "drain eviction Deployment/api", "spec.minAvailable"),
    ([policy("api", ingress=[FROM_WEB | {"ports": [{"port": 80}]}])], "now network Service/api", ""),
    ([policy("web", policyTypes=["Egress"], egress=[TO_API])], "now network Deployment/web", ""),
    ([edit(ROLE, "rules.0.verbs", ["get"])], "now rights Deployment/api", "rules[0].verbs[1]"),
    ([edit(SHOP[2], "metadata.labels", {"version": "2"}), edit(API, "spec.template.metadata.labels.version", "2"),
      edit(ROLE, "rules.0.verbs", ["get"])],
     "now rights Deployment/api", "rules[0].verbs[1]"),
    ([edit(API, f"{POD}.automountServiceAccountToken", False)], "now rights Deployment/api", "Token"),
    ([edit(CRD, "spec.versions.0.schema.openAPIV3Schema.properties.spec.properties.size", None)],
     "now data Widget/one", "size.type"),
    (["--delete", "svc/api"], "now port Service/api", "api "),
    (["--delete", "deploy/api"], "now reference HorizontalPodAutoscaler/api", "api "),
    (["--delete", "crd/widgets.example.com"], "now deleted CustomResourceDefinition/widgets.example.com", ""),
    (["--delete", "ns/shop"], "now data PersistentVolumeClaim/data-db-0", "shop "),
    ([SHOP[0], WEB, "--prune", "--all"], "restart config Deployment/web", "settings "),
    ([CHART[1], "--release", "cache"], "restart config Deployment/cache", "cache "),
    ([edit(CHART[0], "data", {"b": "1"}), CHART[1], "--release", "cache"], "restart config Deployment/cache", "data.a"),
    ([*CHART, WEB, "--release", "cache"], "now refused Deployment/web", "metadata.name"),
    ([*CHART, HOOK, manifest("v1", "Secret", "issued"), "--release", "cache"], "now config Job/migrate", "Ref.name"),
    ([NEEDS_SECRET, edit(WIDGET, "metadata.name", "issued")], "now config Deployment/web", "Ref.name"),
    ([service("new"), edit(INGRESS, "spec.defaultBackend.service.name", "new")], "now port Ingress/web", ""),
    ([policy("web", policyTypes=["Egress"], egress=[TO_API, {"to": [{"ipBlock": {"cidr": "203.0.113.0/24"}}]}])],
     "now network Deployment/web", ""),
    ([edit(SHOP[-1], "spec.scaleTargetRef.kind", "Deploymnt")], "now reference HorizontalPodAutoscaler/api", "kind"),
    ([edit(WEB, "metadata.annotations", ["x"])], "now refused Deployment/web", ""),
    ([manifest("a.example/v1", "X", "a"), manifest("a.example/v1", "Y", "a")], "now refused X/a", "apiVersion"),
    ([manifest(ADMISSION, "MutatingWebhookConfiguration", "dead", webhooks=[WEBHOOK])],
     "restart refused Deployment/web", ""),
    ([edit(workload("new", 2), f"{POD}.topologySpreadConstraints", [SPREAD]), "--lose-node", "sim-0"],
     "now placement Deployment/new", ""),
    (["--lose-zone", "a"], "now endpoints Service/api", ""),
]
HARMLESS = [
    [edit(API, f"{CONTAINER}.image", "api:2"), edit(DB, f"{CONTAINER}.image", "db:2"), edit(WEB, "spec.replicas", 9)],
    [NEEDS_SECRET, manifest("v1", "Secret", "issued"), "--server-side"],
    [edit(WEB, "spec.strategy.type", "Recreate"), quota(pods="7"), edit(NIGHTLY, "spec.schedule", "0 1 1 1 *")],
    [policy("web", policyTypes=["Egress"], egress=[TO_API, {"ports": [{"port": 53, "protocol": "UDP"}]}])],
    [policy("api", ingress=[FROM_WEB | {"ports": [{"port": 8080}]}]), edit(ROLE, "rules.0.verbs", ["*"])],
    [NEEDS_SECRET, edit(WIDGET, "spec.secret", "issued")],
    [edit(edit(DB, "metadata.name", "new"), "spec.volumeClaimTemplates.0.spec.storageClassName", "cloud"),
     manifest("storage.k8s.io/v1", "StorageClass", "cloud", provisioner="disk.example.com")],
    [edit(workload("web", ports=[]), "metadata.name", "worker")],
    ["--delete", "deploy/web,svc/web,ing/web,cm/settings"],
]


class NewerKubernetes(http.server.BaseHTTPRequestHandler):
    """Serves the cluster with an unknown field in each pod, without Logship's field selector, and only for GET."""

    def do_GET(self):
        status, body = self.server.cluster.call("GET", self.path)
        if self.path == "/version":
            body["gitVersion"] = "v1.99.0-eks"
        self.send_response(400 if "status.replicas" in self.path else status)
        text = json.dumps(body).replace('"containers": [', '"later": true, "containers": [').encode()
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


class Plans(Planning):
    @classmethod
    def setUpClass(cls):
        cls.cluster = c = Cluster("--nodes", "0", "--sim-nodes", "2", masters=1)
        cls.addClassCleanup(c.close)
        c.wait_for_nodes(2)
        c.kubectl("label", "nodes", "--all", "topology.kubernetes.io/zone=a")
        c.kubectl("label", "--overwrite", "ns", "kube-system", "logship.io/legacy-behavior=disabled")
        c.kubectl("apply", "-n", "shop", "-f", "-", stdin="\n".join(map(json.dumps, SHOP)))
        marks = {"meta.helm.sh/release-name": "cache", "meta.helm.sh/release-namespace": "shop"}
        for one in CHART:
            labeled = edit(one, "metadata.labels", {"app.kubernetes.io/managed-by": "Helm"})
            c.create(edit(labeled, "metadata.annotations", marks), "shop")
        eventually(lambda: c.call("POST", "/apis/example.com/v1/namespaces/shop/widgets", WIDGET)[0], equals=201)
        eventually(lambda: [pod["status"]["phase"] for pod in c.get("/api/v1/namespaces/shop/pods")["items"]],
                   equals=["Running"] * 6)

    def unchecked(self, *change):
        return {note["topic"]: note["names"] for note in self.plan(*change)["notChecked"]}

    def test_harm_is_found_with_its_cause_and_nothing_is_written(self):
        def state():
            return [[(o["metadata"]["uid"], o.get("spec"), o.get("data")) for o in self.cluster.get(path)["items"]]
                    for path in ("/api/v1/pods", "/api/v1/configmaps", "/api/v1/services", "/api/v1/nodes")]
        before = state()
        for change, consequence, cause in HARMFUL:
            with self.subTest(consequence=consequence, cause=cause):
                found = self.harm(*change)
                self.assertIn(consequence, found)
                self.assertTrue(found[consequence].endswith(cause), found)
        self.assertEqual(state(), before)

    def test_harmless_changes_raise_no_alarm(self):
        for number, change in enumerate(HARMLESS):
            with self.subTest(number):
                self.assertEqual(self.harm(*change), {})

    def test_a_pod_needs_its_trust_bundle(self):
        bundle = edit(PodSigner(self.cluster.dir).bundle(), "metadata.labels", {"state": "live"})
        name = bundle["metadata"]["name"]
        for source in {"name": name}, {"signerName": bundle["spec"]["signerName"], "labelSelector": {}}:
            def mounting(**more):
                volume = {"name": "ca", "projected": {"sources": [{"clusterTrustBundle": source | more}]}}
                return edit(edit(WEB, f"{POD}.volumes", [volume]),
                            f"{CONTAINER}.volumeMounts", [{"name": "ca", "mountPath": "/ca"}])
            self.assertIn("now config Deployment/web", self.harm(mounting(path="ca.pem")))
            self.assertEqual(self.harm(mounting(path="ca.pem", optional=True)), {})
            self.assertEqual(self.harm(bundle, mounting(path="ca.pem")), {})
        self.cluster.kubectl("create", "-f", "-", stdin=json.dumps(bundle))
        self.addCleanup(self.cluster.kubectl, "delete", "clustertrustbundle", name)
        user = edit(edit(mounting(path="ca.pem"), "metadata.name", "trusting"), "spec.selector.matchLabels.app", "t")
        self.cluster.create(edit(user, "spec.template.metadata.labels.app", "t"), "default")
        self.addCleanup(self.cluster.kubectl, "delete", "--cascade=foreground", "-n", "default", "deploy/trusting")
        self.cluster.kubectl("rollout", "status", "-n", "default", "deploy/trusting")
        self.assertEqual(self.harm("--delete", f"clustertrustbundle/{name}"),
                         {"restart config Deployment/trusting": f"{name} "})

    def test_what_the_cluster_makes_is_no_loss(self):
        self.cluster.kubectl("create", "namespace", "driver")
        self.addCleanup(self.cluster.kubectl, "delete", "namespace", "driver")
        capacity = manifest("storage.k8s.io/v1", "CSIStorageCapacity", "pool", storageClassName="fast")
        self.cluster.kubectl("create", "-f", "-", stdin=json.dumps(edit(capacity, "metadata.namespace", "driver")))
        self.assertEqual([one["kind"] for one in self.plan("--delete", "namespace/driver")["deleted"]], ["Namespace"])

    def test_what_is_applied_already_changes_nothing(self):
        for change in (SHOP, [*CHART, "--release", "cache"]):
            report = self.plan(*change)
            self.assertEqual([c for c in report["changes"] if c["action"] != "unchanged"], [])
            self.assertEqual(report["consequences"] + report["deleted"], [])

    def test_a_drain_respects_volumes_and_budgets(self):
        home = self.cluster.get("/api/v1/namespaces/shop/pods/db-0")["spec"]["nodeName"]
        other, = {node["metadata"]["name"] for node in self.cluster.get("/api/v1/nodes")["items"]} - {home}
        self.assertEqual(self.harm("--drain", other), {})
        daemon = edit(workload("agent", kind="DaemonSet"), "spec.replicas", None)
        self.assertEqual(self.harm(daemon, "--lose-node", other), {})
        self.assertEqual([key.split()[2] for key in self.harm("--drain", home)], ["StatefulSet/db"])
        self.assertIn("now eviction Deployment/api", self.harm("--drain", home, "--drain", other))

    def test_text_and_markdown_name_the_line_and_keep_input_inert(self):
        text = "# first\n---\napiVersion: v1\nkind: Service\nmetadata: {name: api}\nspec:\n  ports:\n" \
               "  - {port: 80, targetPort: 8080}\n  selector:\n    app: %s\n"
        output = self.run_plan(text=text % "apj", command=("past", "plan")).stdout
        self.assertIn("HARM: Service shop/api loses all of its endpoints\n"
                      "  Cause: standard input:10, spec.selector.app of Service shop/api\n", output)
        output = self.run_plan("-o", "markdown", text=text % '"`@all` <b>"').stdout
        self.assertRegex(output, r"(?m)^### Found 1 harmful consequence$")
        self.assertRegex(output, r"(?m)^  - `` Service .*`@all` .* ``$")

    def test_programs_that_would_act_are_named(self):
        hook = WEBHOOK | {"clientConfig": {"url": "https://127.0.0.1:1"}, "failurePolicy": "Ignore"}
        idle = hook | {"name": "idle.example.com", "namespaceSelector": {"matchLabels": {"a": "b"}}}
        self.cluster.create(manifest(ADMISSION, "ValidatingWebhookConfiguration", "c", webhooks=[hook, idle]), None)
        notes = self.unchecked(edit(API, f"{CONTAINER}.image", "api:2"), edit(WIDGET, "spec.size", 2))
        self.assertEqual([notes[topic] for topic in ("images", "webhooks", "autoscalers", "operators")],
                         [["api:2"], ["check.example.com (c)"], ["HorizontalPodAutoscaler shop/api"],
                          ["that of widgets.example.com"]])

    def test_a_planned_policy_cannot_quote_a_secret(self):
        quote = "'got ' + string(oldObject.data.password) + oldObject.metadata.annotations[" \
                "'kubectl.kubernetes.io/last-applied-configuration']"
        output = self.run_plan(*rule("", "secrets", expression="false", messageExpression=quote),
                               edit(edit(LOGIN, "stringData", None), "metadata.labels.a", "b")).stdout
        self.assertIn("got ", output)
        output += self.run_plan(edit(LOGIN, "type", 7)).stdout
        self.assertNotRegex(output, "hunter2|aHVudGVyMg")

    def test_a_viewer_of_one_namespace_learns_what_is_unknown(self):
        self.assertEqual(self.harm(NEEDS_SECRET, edit(DB, f"{CONTAINER}.image", "db:2"), WIDGET, "--as", "viewer"), {})
        self.assertIn("restart config Deployment/web", self.harm("--delete", "cm/settings", "--as", "viewer"))
        self.assertLessEqual({"nodes", "secrets"}, set(self.unchecked(WEB, "--as", "viewer")["unreadable"]))

    def test_a_capsule_and_a_data_directory_are_sources(self):
        capsule = self.cluster.dir / "shop.capsule"
        subprocess.run([LOGSHIP, "capsule", "--kubeconfig", self.cluster.dir / "kubeconfig", "-n", "shop", "--out",
                        capsule, "--since", "1"], check=True, capture_output=True)
        for source in (capsule, self.cluster.dir):
            self.assertEqual(list(self.harm("--delete", "cm/cache", workload("new"), "--from", source)),
                             ["restart config Deployment/cache"])

    def test_fields_of_a_newer_kubernetes_are_no_error(self):
        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), NewerKubernetes) as server:
            server.cluster = self.cluster
            threading.Thread(target=server.serve_forever, daemon=True).start()
            report = self.plan(WEB, edit(API, "spec.latest", 1), "--server", f"http://127.0.0.1:{server.server_port}")
            server.shutdown()
        self.assertEqual([c["action"] for c in report["changes"]] + report["consequences"], ["unchanged"] * 2)
        self.assertIn(["spec.latest of Deployment shop/api"], [note["names"] for note in report["notChecked"]])

    def test_what_a_recording_omits_is_unknown_and_not_missing(self):
        folder = self.cluster.dir / "recording"
        with subprocess.Popen([LOGSHIP, "record", "--kubeconfig", self.cluster.dir / "kubeconfig", "--dir", folder,
                               "--exclude", "secrets", "-n", "shop"], stdout=subprocess.DEVNULL,
                              env=os.environ | {"HOME": str(self.cluster.dir)}) as recorder:
            try:
                change = NEEDS_SECRET, "--delete", "cm/cache", "--kubeconfig", folder / "kubeconfig"
                eventually(lambda: list(self.harm(*change)), every=1, equals=["restart config Deployment/cache"])
            finally:
                recorder.terminate()
        self.assertEqual(list(self.harm("--delete", "cm/cache", "--from", folder)), ["restart config Deployment/cache"])
        done = self.run_plan("--delete", "ns/kube-node-lease", "--from", folder)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("cannot read the pods", done.stderr)

    def test_an_error_is_never_good_news(self):
        for change, words in ((["-f", "-"], "has no manifests"), (["--delete", "cm/absent"], "does not exist"),
                              (["--lose-zone", "b"], "no node has"), ([WEB, "--as", "nobody"], "cannot read the pods"),
                              ([manifest("v1", "Namespace", "shop/pods")], "no '/'"),
                              ([WEB, "-l", "a=b"], "--selector"), ([WEB, "--timeout", "1ms"], "unknown")):
            done = self.run_plan(*change)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn(words, done.stderr)

    def test_an_assistant_can_plan(self):
        arguments = {"namespace": "shop", "manifests": json.dumps(NEEDS_SECRET, indent=40), "delete": "ing/web"}
        call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "plan", "arguments": arguments}}
        done = subprocess.run([LOGSHIP, "mcp", "--kubeconfig", self.cluster.dir / "kubeconfig"], text=True, check=True,
                              input=json.dumps(call), capture_output=True, timeout=120)
        report = json.loads(json.loads(done.stdout)["result"]["content"][0]["text"])
        self.assertEqual((report["consequences"][0]["message"], len(report["deleted"])),
                         ('secret "issued" not found', 1))
