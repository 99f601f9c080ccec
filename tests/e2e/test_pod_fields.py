"""Fields of pods that Kubernetes got after 1.20, as kubectl writes and explains them."""
import json

from cluster import ClusterTest, KubectlMixin, eventually, kubectl_120, kubectl_current

SIDECAR = {"name": "proxy", "image": "proxy:1", "restartPolicy": "Always",
           "startupProbe": {"grpc": {"port": 9000}},
           "lifecycle": {"preStop": {"sleep": {"seconds": 1}}}}
POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"},
       "spec": {"os": {"name": "linux"}, "hostUsers": True, "initContainers": [SIDECAR],
                "resources": {"limits": {"cpu": "1", "memory": "64Mi"}},
                "containers": [{"name": "web", "image": "web:1",
                                "securityContext": {"appArmorProfile": {"type": "RuntimeDefault"}}}]}}


def deployment(spec):
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "shop"},
            "spec": {"selector": {"matchLabels": {"app": "shop"}}, "template": {
                "metadata": {"labels": {"app": "shop"}}, "spec": {**POD["spec"], **spec}}}}


class Fields(KubectlMixin):
    def k(self, *args, **kwargs):
        words = [] if args[0] in ("create", "delete") else ["-n", self.ns]
        return self.cluster.kubectl(*words, *args, kubectl=self.binary, **kwargs)

    def apply(self, manifest, **kwargs):
        return self.k("apply", "-f", "-", stdin=json.dumps(manifest), **kwargs)

    def pod(self):
        return self.cluster.get(f"/api/v1/namespaces/{self.ns}/pods/web")

    def test_new_fields_are_applied(self):
        self.apply(POD)
        spec = self.pod()["spec"]
        self.assertEqual(spec["initContainers"][0]["startupProbe"]["grpc"], {"port": 9000, "service": ""})
        self.assertEqual(spec["resources"]["requests"], {"cpu": "1", "memory": "64Mi"})
        self.assertIn("unchanged", self.apply(POD).stdout)
        self.assertRegex(self.k("get", "pod", "web").stdout, r"web +\d/2 ")

    def test_fields_are_explained(self):
        self.assertIn("users", self.k("explain", "pod.spec.hostUsers").stdout)
        self.assertIn("service", self.k("explain", "pod.spec.initContainers.startupProbe.grpc").stdout)

    def test_what_nodes_cannot_do_is_refused(self):
        done = self.apply({**POD, "spec": {**POD["spec"], "schedulingGroup": {"podGroupName": "g"}}}, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("spec.schedulingGroup: Forbidden: pods are placed one by one; hold them back", done.stderr)

    def test_options_for_windows_only_warn(self):
        windows = {"securityContext": {"windowsOptions": {"runAsUserName": "a"}}}
        told = self.apply({**POD, "spec": {"containers": POD["spec"]["containers"], **windows}}).stderr
        self.assertIn("Warning: securityContext.windowsOptions are kept, but have no effect", told)

    def test_writers_of_templates_are_warned(self):
        self.assertNotIn("Warning", self.apply(deployment({})).stderr)
        told = self.apply(deployment({"schedulingGroup": {"podGroupName": "g"}})).stderr
        self.assertIn("Warning: its pods will be refused: spec.template.spec.schedulingGroup: Forbidden: pods", told)
        eventually(lambda: [event for event in self.cluster.get(f"/api/v1/namespaces/{self.ns}/events")["items"]
                            if "pods are placed one by one" in event["message"]])


class Kubectl120(Fields, ClusterTest):
    find = staticmethod(kubectl_120)


class KubectlCurrent(Fields, ClusterTest):
    find = staticmethod(kubectl_current)

    def test_debug_adds_a_container(self):
        self.cluster.create(POD, self.ns)
        self.k("debug", "web", "--image=tools:1", "--container=tools", "--target=web", "--profile=general")
        added = self.pod()["spec"]["ephemeralContainers"]
        self.assertEqual([(c["name"], c["targetContainerName"]) for c in added], [("tools", "web")])

    def test_pods_on_simulated_nodes_are_resized_when_there_is_room(self):
        node = self.cluster.get("/api/v1/nodes")["items"][0]
        whole = node["status"]["allocatable"]["cpu"]
        for name in ("web", "other"):
            self.cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
                "nodeName": node["metadata"]["name"],
                "containers": [{"name": "web", "image": "web:1", "resources": {"requests": {"cpu": "1m"}}}]}}, self.ns)
        eventually(lambda: all(pod["status"]["phase"] == "Running" for pod in self.pods()))

        def resize(cpu, **kwargs):
            patch = {"spec": {"containers": [{"name": "web", "resources": {"requests": {"cpu": cpu}}}]}}
            return self.k("patch", "pod", "web", "--subresource=resize", "-p", json.dumps(patch), **kwargs)

        def state():
            status = self.pod()["status"]
            return (status["containerStatuses"][0]["resources"]["requests"]["cpu"],
                    [c["reason"] for c in status["conditions"] if c["type"] == "PodResizePending"])

        self.assertIn("node didn't have enough allocatable resources: cpu", resize("1M", check=False).stderr)
        resize(whole)
        eventually(state, equals=("1m", ["Deferred"]))
        for pod in self.cluster.get("/api/v1/pods")["items"]:
            meta = pod["metadata"]
            if (meta["namespace"], meta["name"]) != (self.ns, "web"):
                self.cluster.call("DELETE", f"/api/v1/namespaces/{meta['namespace']}/pods/{meta['name']}")
        eventually(state, equals=(whole, []))
        resize("2m")
        eventually(state, equals=("2m", []))
