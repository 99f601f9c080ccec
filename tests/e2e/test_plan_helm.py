"""Plans changes of a chart, and then lets real Helm 3 and 4 make them. The plan must predict what happens."""
import base64
import json
import pathlib
import random
import subprocess
import tempfile

from cluster import HERE, Cluster
from plan_objects import CRD, manifest, service, variable, workload
from planning import CONTAINER, Planning, edit, label


def hook(original, events="pre-install,pre-upgrade", **more):
    annotations = {f"helm.sh/hook-{key.replace('_', '-')}": value for key, value in more.items()}
    return edit(original, "metadata.annotations", {"helm.sh/hook": events} | annotations)


def job(name, account="default"):
    return manifest("batch/v1", "Job", name, spec={"template": {"spec": {
        "restartPolicy": "Never", "serviceAccountName": account, "containers": [{"name": "main", "image": "job"}]}}})


SETTINGS = manifest("v1", "ConfigMap", "settings", data={"a": "1"})
WEB = workload("web", env=variable("configMap", "settings", "a"))
ACCOUNT = manifest("v1", "ServiceAccount", "hook")
DEPLOYMENT = """apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: main
        image: "web:{{ .Values.tag }}"
        envFrom:
        - secretRef:
            name: {{ .Release.Name }}-login
"""
LOGIN = """{{- $old := lookup "v1" "Secret" .Release.Namespace "shop-login" }}
apiVersion: v1
kind: Secret
metadata: {name: shop-login}
immutable: true
data: {password: {{ if $old }}{{ $old.data.password }}{{ else }}{{ randAlpha 9 | b64enc }}{{ end }}}
"""


class Releases:
    major = ""

    @classmethod
    def setUpClass(cls):
        cls.helm = subprocess.run([HERE / "get-helm", cls.major], check=True, stdout=subprocess.PIPE,
                                  text=True).stdout.strip()
        cls.cluster = Cluster("--nodes", "0", "--sim-nodes", "1", masters=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.wait_for_nodes(1)

    def setUp(self):
        if not self.helm:
            self.skipTest(f"Helm {self.major} is not installed")
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.namespace = self.id().rpartition(".test_")[2].replace("_", "-")[:40].strip("-")
        self.versions = 0

    def environment(self):
        variables = super().environment()
        return variables | {"PATH": f"{pathlib.Path(self.helm).parent}:{variables['PATH']}", "HOME": str(self.dir)}

    def chart(self, *templates, **files):
        self.versions += 1
        folder = self.dir / f"chart-{self.versions}"
        files = {"Chart.yaml": "{apiVersion: v2, name: shop, version: 1.0.0}", **files,
                 **{f"templates/{i}.yaml": one for i, one in enumerate(templates)}}
        for name, content in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(content if isinstance(content, str) else json.dumps(content, indent=1))
        return folder

    def run_helm(self, *words):
        return subprocess.run([self.helm, *words, "--kubeconfig", self.cluster.kubeconfig, "-n", self.namespace],
                              capture_output=True, text=True, check=False, env=self.environment(), timeout=120)

    def plan_chart(self, chart, *options):
        return self.plan("--release", "shop", "--chart", chart, "--", *options)

    def change(self, chart, *options, succeeds=True, creates=True):
        """Returns the plan, after Helm has made the change with the expected result."""
        options = (*options, *["--create-namespace"] * creates)
        report = self.plan_chart(chart, *options)
        done = self.run_helm("upgrade", "--install", "shop", chart, "--timeout", "30s" if succeeds else "2s", *options)
        self.assertEqual(done.returncode == 0, succeeds, done.stderr)
        self.assertTrue(succeeds or report["harm"], report)
        return report

    def labels(self, report):
        return [label(report["consequences"][one["consequences"][0]]) for one in report["findings"]]

    def actions(self, report):
        return {one["object"]["name"]: one["action"] for one in report["changes"]}

    def exists(self, resource, name):
        return self.cluster.call("GET", f"/api/v1/namespaces/{self.namespace}/{resource}/{name}")[0] == 200

    def install(self, chart, *options):
        self.assertEqual(self.labels(self.change(chart, *options)), [])
        self.cluster.kubectl("rollout", "status", "-n", self.namespace, "deploy/web")

    def definition(self, group):
        crd = edit(edit(CRD, "metadata.name", f"widgets.{group}.com"), "spec.group", f"{group}.com")
        return crd, manifest(f"{group}.com/v1", "Widget", "one", spec={"size": 1})

    def test_crds_come_first_and_templates_see_their_kinds(self):
        crd, widget = self.definition("first")
        condition = '{{ if .Capabilities.APIVersions.Has "first.com/v1/Widget" }}'
        optional = condition + json.dumps(widget, indent=1) + "{{ end }}"
        other, crd = self.definition("second")[0], hook(crd, "crd-install")
        both = f"# Comment\n---\n{json.dumps(other)}\n---\n# Source: other/templates/crds.yaml\n{json.dumps(crd)}"
        chart = self.chart(optional, **{"crds/all.yaml": both})
        report = self.change(chart)
        self.assertEqual((self.labels(report), self.actions(report)["one"]), ([], "created"))
        self.cluster.get(f"/apis/first.com/v1/namespaces/{self.namespace}/widgets/one")
        self.assertEqual(self.actions(self.change(chart)), {"one": "unchanged"})
        crd, widget = self.definition("later")
        report = self.change(self.chart(widget, **{"crds/later.yaml": crd}), succeeds=False)
        self.assertIn("no matches for kind", report["consequences"][0]["message"])
        self.assertNotIn("accept", report["findings"][0])

    def test_new_crds_hide_no_rejection_and_cause_none(self):
        crd, widget = self.definition("looked")
        found = 'lookup "v1" "Namespace" "" "default"'
        chart = self.chart("{{ if " + found + ' }}{{ fail "no" }}{{ end }}', **{"crds/a.yaml": crd})
        self.assertTrue(self.plan_chart(chart, "--create-namespace")["harm"])
        chart = self.chart("{{ if not (" + found + ') }}{{ fail "no" }}{{ end }}', widget, **{"crds/a.yaml": crd})
        done = self.run_plan("--release", "shop", "--chart", chart, "--create-namespace")
        self.assertEqual(done.returncode, 0 if self.major == "3" else 2, done.stdout)

    def test_a_release_must_fit_into_its_record(self):
        for size, succeeds in (600_000, True), (900_000, False):
            chart = self.chart(SETTINGS, large=base64.b64encode(random.Random(1).randbytes(size)).decode())
            self.assertEqual(self.change(chart, succeeds=succeeds)["harm"], int(not succeeds))

    def test_a_custom_resource_that_has_drifted_is_no_harm(self):
        crd, widget = self.definition("drifted")
        schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        chart = self.chart(edit(widget, "spec.routes", [{"name": "a"}, {"name": "b"}]),
                           **{"crds/a.yaml": edit(crd, "spec.versions.0.schema.openAPIV3Schema", schema)})
        self.change(chart)
        self.cluster.kubectl("patch", "-n", self.namespace, "widgets.drifted.com/one", "--type=merge", "-p",
                             '{"spec": {"routes": [{"name": "a"}]}}')
        self.assertEqual(self.change(chart, succeeds=self.major == "3")["harm"], int(self.major == "4"))

    def test_a_crd_among_the_templates_comes_too_late(self):
        chart = self.chart(*self.definition("template"))
        rendered = self.run_helm("template", "shop", chart).stdout
        report = self.plan("--release", "shop", "--create-namespace", text=rendered)
        self.assertEqual(self.labels(report), ["harm now refused Widget/one"])
        self.change(chart, succeeds=False)

    def test_only_helm_4_installs_an_object_twice(self):
        report = self.change(self.chart(SETTINGS, SETTINGS), succeeds=self.major == "4")
        self.assertEqual(self.labels(report), ["harm now refused ConfigMap/settings"] * (self.major == "3"))

    def test_a_missing_namespace_is_one_finding(self):
        report = self.change(self.chart(SETTINGS, WEB, service("web")), succeeds=False, creates=False)
        self.assertEqual(list(map(label, report["consequences"])), [f"harm now refused Namespace/{self.namespace}"])

    def test_hooks_run_by_weight(self):
        early = hook(job("migrate", "hook"), weight="-1")
        report = self.change(self.chart(hook(ACCOUNT), early), succeeds=False)
        self.assertEqual(self.labels(report), ["harm now refused Job/migrate"])
        self.assertEqual(self.labels(self.plan_chart(self.chart(hook(ACCOUNT, weight="-2"), early))), [])
        self.assertEqual(self.labels(self.plan_chart(self.chart(ACCOUNT, hook(early, "post-upgrade")))), [])
        self.assertEqual(self.labels(self.plan_chart(self.chart(ACCOUNT, early), "--no-hooks")), [])
        self.assertTrue(self.plan_chart(self.chart(ACCOUNT, early), "--no-hooks=0")["harm"])

    def test_a_member_that_becomes_a_hook_is_pruned(self):
        self.install(self.chart(SETTINGS, WEB))
        chart = self.chart(hook(SETTINGS), WEB)
        inferred = self.plan("--release", "shop", text=self.run_helm("template", "shop", chart).stdout)
        for report in inferred, self.change(chart):
            self.assertEqual(self.labels(report), ["harm restart config Deployment/web"])
            self.assertEqual(report["consequences"][0]["cause"]["field"], 'metadata.annotations["helm.sh/hook"]')
        self.assertFalse(self.exists("configmaps", "settings"))

    def test_a_hook_that_has_succeeded_is_deleted(self):
        report = self.change(self.chart(hook(SETTINGS, delete_policy="hook-succeeded"), WEB))
        self.assertEqual(self.labels(report), ["harm now config Deployment/web"])
        self.assertIn("hook-delete-policy", report["consequences"][0]["cause"]["field"])
        self.assertFalse(self.exists("configmaps", "settings"))

    def test_only_helm_4_writes_over_a_hook_that_exists(self):
        chart = self.chart(hook(SETTINGS, delete_policy="hook-failed"), WEB)
        self.install(chart)
        report = self.change(chart, succeeds=self.major == "4")
        self.assertEqual(self.labels(report), ["harm now refused ConfigMap/settings"] * (self.major == "3"))

    def test_pruning_and_ownership(self):
        kept = edit(manifest("v1", "ConfigMap", "kept"), "metadata.annotations", {"helm.sh/resource-policy": "keep"})
        self.install(self.chart(SETTINGS, WEB, ACCOUNT, kept))
        report = self.change(self.chart(SETTINGS, WEB))
        self.assertEqual([one["name"] for one in report["deleted"]], ["hook"])
        self.assertEqual((self.exists("serviceaccounts", "hook"), self.exists("configmaps", "kept")), (False, True))
        self.cluster.create(manifest("v1", "ConfigMap", "foreign"), self.namespace)
        foreign = self.chart(SETTINGS, WEB, manifest("v1", "ConfigMap", "foreign"))
        self.change(foreign, succeeds=False)
        self.assertEqual(self.labels(self.change(foreign, "--take-ownership")), [])
        report = self.plan("--release", "shop", text="\n")
        self.assertEqual((report["harm"], len(report["findings"])), (3, 1))

    def test_an_upgrade_has_its_revision_values_and_lookups(self):
        numbered = json.dumps(edit(job("migrate-N"), f"{CONTAINER}.image", "job:N"), indent=1).replace(
            "-N", "-{{ .Release.Revision }}").replace(":N", ":{{ .Release.Revision }}")
        chart = self.chart(DEPLOYMENT, LOGIN, numbered, **{"values.yaml": "tag: one"})
        self.install(chart, "--set", "tag=two")
        record = f"/api/v1/namespaces/{self.namespace}/secrets"
        before = self.cluster.get(record)["items"]
        report = self.plan_chart(chart, "--reuse-values")
        self.assertEqual((self.labels(report), self.actions(report)), ([], {
            "web": "unchanged", "shop-login": "unchanged", "migrate-1": "pruned", "migrate-2": "created"}))
        self.assertEqual(self.cluster.get(record)["items"], before)

    def test_causes_are_at_their_lines_in_values_and_templates(self):
        def place(chart, *options):
            cause = self.plan("--release", "shop", "--chart", chart.name, "--create-namespace", *options,
                              cwd=self.dir)["consequences"][0]["cause"]
            return cause["file"], cause["line"]
        (self.dir / "prod.yaml").write_text("# Production\nother: 1\ntag: 1.0+build\n")
        self.assertEqual(place(self.chart(DEPLOYMENT, LOGIN), "-f", "prod.yaml"), ("prod.yaml", 3))
        self.assertEqual(place(self.chart(DEPLOYMENT), "--set", "tag=one"), ("chart-2/templates/0.yaml", 14))

    def test_helm_never_writes_and_its_errors_are_told_apart(self):
        chart = self.chart(SETTINGS)
        for words in (["--dry-run=none"], ["--", "x"], ["-nother"], ["--kube-context", "x"], ["-f", "absent.yaml"],
                      ["--description"], ["-f-"], ["--set-file", "a=/dev/stdin"]):
            done = self.run_plan("--release", "shop", "--chart", chart, "--create-namespace", "--", *words)
            self.assertEqual((done.returncode, done.stdout), (2, ""), words)
        self.assertEqual(self.run_plan("--release", "shop", "--chart", self.dir / "absent").returncode, 2)
        self.assertEqual(self.cluster.call("GET", f"/api/v1/namespaces/{self.namespace}")[0], 404)
        report = self.change(self.chart('{{ required "set a password" .Values.password }}'), succeeds=False)
        self.assertIn("set a password", report["consequences"][0]["message"])


class Helm3(Releases, Planning):
    major = "3"


class Helm4(Releases, Planning):
    major = "4"
