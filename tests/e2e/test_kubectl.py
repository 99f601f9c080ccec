"""Everyday kubectl commands, with kubectl 1.20 and a current one."""
import json
import os
import re
import subprocess
import time
import urllib.parse

from cluster import ClusterTest, KubectlMixin, eventually, kubectl_120, kubectl_current

WEB = """
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web, labels: {app: web}}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web, tier: front}}
    spec:
      containers:
      - {name: web, image: busybox, command: [sleep, "999"], resources: {requests: {cpu: 100m, ephemeral-storage: 1Mi}}}
"""


class Verbs(KubectlMixin):
    """The tests of both classes below."""

    def k(self, *args, **kwargs):
        return self.cluster.kubectl(*args, kubectl=self.binary, **kwargs).stdout

    def kn(self, *args, **kwargs):
        return self.k("-n", self.ns, *args, **kwargs)

    def web(self, replicas=3):
        self.cluster.create(WEB.replace("replicas: 3", f"replicas: {replicas}"), self.ns)
        self.wait_for_pods(replicas)

    def replica_set(self):
        return self.cluster.get(f"/apis/apps/v1/namespaces/{self.ns}/replicasets/web")

    def names(self):
        return [f"pod/{pod['metadata']['name']}" for pod in self.pods()]

    def describe(self, *args, event):
        """What is described, once it shows this event."""
        def described():
            text = self.kn("describe", *args)
            return event in text and text
        return eventually(described)

    def test_apply_creates_then_configures_then_changes_nothing(self):
        self.assertIn("created", self.kn("apply", "-f", "-", stdin=WEB))
        self.assertIn("unchanged", self.kn("apply", "-f", "-", stdin=WEB))
        more = WEB.replace("replicas: 3", "replicas: 4")
        self.assertIn("configured", self.kn("apply", "-f", "-", stdin=more))
        self.wait_for_pods(4)
        self.assertEqual(self.kn("get", "pods").count("Running"), 4)

    def test_apply_removes_fields_that_left_the_manifest(self):
        labelled = WEB.replace("labels: {app: web}}\nspec", "labels: {app: web, old: x}}\nspec")
        self.kn("apply", "-f", "-", stdin=labelled)
        self.kn("label", "rs", "web", "mine=kept")
        self.kn("apply", "-f", "-", stdin=WEB)
        self.assertEqual(self.replica_set()["metadata"]["labels"], {"app": "web", "mine": "kept"})

    def test_get_in_every_output_format(self):
        self.web()
        wide = self.kn("get", "pods", "-o", "wide")
        self.assertRegex(wide, r"NAME +READY +STATUS +RESTARTS +AGE +IP +NODE")
        self.assertEqual(len(re.findall(r"sim-\d", wide)), 3)
        self.assertIn("kind: ReplicaSet", self.kn("get", "rs", "web", "-o", "yaml"))
        pod = json.loads(self.kn("get", "pods", "-o", "json"))["items"][0]
        node = self.cluster.get(f"/api/v1/nodes/{pod['spec']['nodeName']}")
        self.assertIn({"type": "InternalIP", "address": pod["status"]["hostIP"]}, node["status"]["addresses"])
        self.assertEqual(self.kn("get", "rs", "web", "-o", "jsonpath={.spec.replicas}"), "3")
        self.assertEqual(len(self.kn("get", "pods", "-o", "name").split()), 3)
        eventually(lambda: self.replica_set()["status"]["readyReplicas"] == 3)
        self.assertRegex(self.kn("get", "rs"), r"web +3 +3 +3 ")
        self.assertIn(self.ns, self.k("get", "pods", "--all-namespaces"))
        self.assertIn("web", self.kn("get", "all"))

    def test_label_selectors_by_equality_and_by_set(self):
        self.web()
        path = f"/api/v1/namespaces/{self.ns}/pods?labelSelector="
        count = lambda s: len(self.cluster.get(path + urllib.parse.quote(s))["items"])
        self.assertEqual(len(self.kn("get", "pods", "-l", "app=web", "-o", "name").split()), 3)
        self.assertEqual(count("app!=web"), 0)
        self.assertEqual(len(self.kn("get", "pods", "-l", "tier in (front, back)", "-o", "name").split()), 3)
        self.assertEqual(count("tier notin (front)"), 0)
        self.assertEqual(count("!nothere,app"), 3)
        self.assertIn("unable to parse", self.cluster.kubectl(
            "get", "pods", "-l", "a in (", kubectl=self.binary, check=False).stderr)

    def test_field_selectors(self):
        self.web()
        node = self.pods()[0]["spec"]["nodeName"]
        out = self.kn("get", "pods", f"--field-selector=spec.nodeName={node}", "-o", "name")
        self.assertTrue(out.strip())
        out = self.kn("get", "pods", "--field-selector=status.phase!=Running", "-o", "name")
        self.assertEqual(out.strip(), "")
        refused = self.cluster.kubectl("get", "pods", "--field-selector=spec.nonsense=1",
                                       kubectl=self.binary, check=False)
        self.assertIn("field label not supported", refused.stderr)

    def test_watch_shows_changes(self):
        env = {**os.environ, "KUBECONFIG": str(self.cluster.kubeconfig)}
        with open(self.cluster.dir / self.ns, "w") as output:
            watch = subprocess.Popen([self.binary, "-n", self.ns, "get", "pods", "-w", "-o", "name"],
                                     env=env, stdout=output)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        lines = lambda: (self.cluster.dir / self.ns).read_text().split()
        self.web(replicas=1)
        eventually(lines)
        before = len(lines())
        self.kn("delete", "rs", "web")
        eventually(lambda: len(lines()) >= max(3, before + 1))

    def test_describe_shows_events_and_owner(self):
        self.web()
        pod = self.describe(self.names()[0], event="Successfully assigned")
        self.assertRegex(pod, r"Controlled By: +ReplicaSet/web")
        self.assertRegex(self.describe("rs", "web", event="SuccessfulCreate"), r"Pods Status: +3 Running")
        self.assertIn("Allocated resources", self.k("describe", "node", "sim-0"))
        self.assertIn("Active", self.k("describe", "namespace", self.ns))

    def test_delete_waits_for_the_end(self):
        self.web()
        victim = self.names()[0]
        self.assertIn("deleted", self.kn("delete", victim))
        self.assertNotIn(victim, self.names())
        self.wait_for_pods(3)
        self.kn("delete", "rs", "web")
        eventually(lambda: not self.pods())

    def test_delete_can_orphan_pods(self):
        self.web()
        cascade = "--cascade=orphan" if self.binary != kubectl_120() else "--cascade=false"
        self.kn("delete", "rs", "web", cascade)
        time.sleep(1)
        pods = self.pods()
        self.assertEqual([pod["status"]["phase"] for pod in pods], 3 * ["Running"])
        self.assertFalse([pod for pod in pods if pod["metadata"].get("ownerReferences")])
        self.cluster.create(WEB, self.ns)
        eventually(lambda: all(pod["metadata"]["ownerReferences"][0]["kind"] == "ReplicaSet" for pod in self.pods()))
        self.assertEqual(sorted(pod["metadata"]["name"] for pod in self.pods()),
                         sorted(pod["metadata"]["name"] for pod in pods), "the new replica set did not adopt the pods")

    def test_label_annotate_patch_scale_edit(self):
        self.web()
        self.kn("label", "rs", "web", "colour=blue")
        self.kn("annotate", "rs", "web", "note=hello there")
        self.kn("label", "rs", "web", "colour-")
        self.kn("patch", "rs", "web", "-p", '{"spec":{"replicas":2}}')
        self.kn("patch", "rs", "web", "--type=json", "-p",
                '[{"op":"test","path":"/spec/replicas","value":2},'
                '{"op":"add","path":"/metadata/labels/p","value":"json"}]')
        self.kn("patch", "rs", "web", "--type=merge", "-p", '{"metadata":{"labels":{"m":"1"}}}')
        editor = {"KUBE_EDITOR": "sed -i s/replicas:\\ 2/replicas:\\ 4/"}
        os.environ.update(editor)
        self.addCleanup(lambda: os.environ.pop("KUBE_EDITOR"))
        self.assertIn("edited", self.kn("edit", "rs", "web"))
        rs = self.replica_set()
        self.assertEqual(rs["spec"]["replicas"], 4)
        self.assertEqual(rs["metadata"]["labels"], {"app": "web", "p": "json", "m": "1"})
        self.assertEqual(rs["metadata"]["annotations"]["note"], "hello there")
        self.kn("scale", "rs", "web", "--replicas=1", "--current-replicas=4")
        eventually(lambda: len(self.pods()) == 1)

    def test_create_commands(self):
        self.kn("create", "configmap", "cm", "--from-literal=a=b")
        self.kn("create", "secret", "generic", "s", "--from-literal=p=hunter2")
        self.kn("create", "serviceaccount", "robot")
        self.kn("create", "service", "clusterip", "svc", "--tcp=80:8080")
        self.kn("run", "alone", "--image=busybox", "--restart=Never")
        secret = self.cluster.get(f"/api/v1/namespaces/{self.ns}/secrets/s")
        self.assertEqual(secret["data"], {"p": "aHVudGVyMg=="})
        refused = self.cluster.kubectl("-n", self.ns, "create", "configmap", "cm",
                                       kubectl=self.binary, check=False)
        self.assertIn('configmaps "cm" already exists', refused.stderr)
        self.assertIn("already exists", refused.stderr)

    def test_cron_job_commands(self):
        self.kn("create", "cronjob", "cj", "--image=busybox", "--schedule=*/5 * * * *")
        self.assertIn("created", self.kn("create", "job", "now", "--from=cronjob/cj"))
        self.assertIn("updated", self.kn("set", "image", "cronjob/cj", "cj=busybox:2"))
        self.assertIn("busybox:2", self.kn("get", "cronjob", "-o", "wide"))

    def test_wait_for_conditions_and_for_deletion(self):
        self.web()
        out = self.kn("wait", "--for=condition=Ready", "pod", "-l", "app=web", "--timeout=60s")
        self.assertEqual(out.count("condition met"), 3)
        pod = self.names()[0]
        self.kn("delete", pod, "--wait=false")
        self.kn("wait", "--for=delete", pod, "--timeout=60s", check=False)
        self.assertNotIn(pod, self.names())

    def test_server_information(self):
        self.assertIn("is running at", self.k("cluster-info"))
        self.assertRegex(self.k("version"), r"Server Version.*v?1\.36")
        resources = self.k("api-resources")
        for name in ("pods", "replicasets", "leases", "secrets", "replicationcontrollers"):
            self.assertIn(name, resources)
        self.assertIn("apps/v1", self.k("api-versions"))
        self.assertIn("revision", self.k("get", "--raw", "/logship/digest"))

    def test_dry_run_changes_nothing(self):
        self.web()
        path = f"/apis/apps/v1/namespaces/{self.ns}/replicasets/web"
        status, answer = self.cluster.call("PATCH", path + "?dryRun=All", '{"spec":{"replicas":9}}',
                                           headers={"Content-Type": "application/merge-patch+json"})
        self.assertEqual((status, answer["spec"]["replicas"]), (200, 9))
        found = self.replica_set()
        self.assertEqual((found["spec"]["replicas"], found["metadata"]["generation"]), (3, 1))


class Kubectl120(Verbs, ClusterTest):
    find = staticmethod(kubectl_120)


class KubectlCurrent(Verbs, ClusterTest):
    find = staticmethod(kubectl_current)
