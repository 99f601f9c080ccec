"""Workload controllers under kubectl, on simulated nodes."""
import json
import re
import unittest

from cluster import Cluster, ClusterTest, KubectlMixin, eventually, kubectl_120, kubectl_current, replica_set
from watchers import log_events, wait_until_stored

DEPLOYMENT = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, annotations: {kubernetes.io/change-cause: first}}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - {name: web, image: "busybox:1", resources: {requests: {cpu: "0.5"}}}
"""

STATEFUL = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, annotations: {kubernetes.io/change-cause: first}}
spec:
  replicas: 3
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
      - {name: db, image: "busybox:1", volumeMounts: [{name: data, mountPath: /data}]}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""
DAEMONS = """
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: log, annotations: {kubernetes.io/change-cause: first}}
spec:
  selector: {matchLabels: {app: log}}
  template:
    metadata: {labels: {app: log}}
    spec:
      containers: [{name: log, image: "busybox:1"}]
"""


class Workloads(KubectlMixin):
    """The tests of both classes below."""

    def k(self, *args, **kwargs):
        return self.cluster.kubectl(*args, kubectl=self.binary, **kwargs).stdout

    def kn(self, *args, **kwargs):
        return self.k("-n", self.ns, *args, **kwargs)

    def rolled_out(self, what):
        self.assertIn("successfully rolled out", self.kn("rollout", "status", what, "--timeout=60s"))

    def running(self):
        pods = self.cluster.get(f"/api/v1/namespaces/{self.ns}/pods?fieldSelector=status.phase%3DRunning")["items"]
        return [pod["spec"]["containers"][0]["image"] for pod in pods]

    def images(self):
        return set(self.running())

    def test_deployment_is_updated_and_undone(self):
        self.kn("apply", "-f", "-", stdin=DEPLOYMENT)
        self.rolled_out("deployment/web")
        self.kn("set", "image", "deployment/web", "web=busybox:2")
        self.kn("annotate", "deployment/web", "--overwrite", "kubernetes.io/change-cause=second")
        self.rolled_out("deployment/web")
        eventually(lambda: self.images() == {"busybox:2"})
        history = self.kn("rollout", "history", "deployment/web")
        self.assertRegex(history, r"1 +first\n2 +second")
        self.assertIn("busybox:1", self.kn("rollout", "history", "deployment/web", "--revision=1"))
        self.assertIn("rolled back", self.kn("rollout", "undo", "deployment/web"))
        self.rolled_out("deployment/web")
        eventually(lambda: self.images() == {"busybox:1"})
        self.assertEqual(len(self.cluster.get(f"/apis/apps/v1/namespaces/{self.ns}/replicasets")["items"]), 2)
        self.assertRegex(self.kn("rollout", "history", "deployment/web"), r"2 +second\n3 +first")

    def test_deployment_is_described_paused_and_scaled(self):
        self.kn("create", "deployment", "web", "--image=busybox:1")
        self.kn("rollout", "pause", "deployment/web")
        self.kn("set", "image", "deployment/web", "busybox=busybox:2")
        self.kn("scale", "deployment/web", "--replicas=3")
        self.wait_for_pods(3)
        eventually(lambda: re.search(r"web +3/3 +0 +3 ", self.kn("get", "deployment")))
        self.assertEqual(self.images(), {"busybox:1"})
        self.kn("rollout", "resume", "deployment/web")
        self.rolled_out("deployment/web")
        eventually(lambda: self.images() == {"busybox:2"})
        self.kn("rollout", "restart", "deployment/web")
        self.rolled_out("deployment/web")
        text = self.kn("describe", "deployment/web")
        self.assertRegex(text, r"NewReplicaSet: +web-\w+ \(3/3 replicas created\)")
        self.assertRegex(text, r"Available +True +MinimumReplicasAvailable")
        self.assertRegex(text, r"ScalingReplicaSet .*deployment-controller +Scaled up replica set web-")
        self.kn("autoscale", "deployment/web", "--min=2", "--max=5")

    def update_and_undo(self, what, done):
        """Rolls an image out and back, in the way of a user. All texts are those of kubectl."""
        name = what.split("/")[1]
        self.assertIn(done, self.kn("rollout", "status", what, "--timeout=60s"))
        self.assertEqual(self.running(), 3 * ["busybox:1"])
        self.kn("annotate", what, "--overwrite", "kubernetes.io/change-cause=second")
        self.kn("set", "image", what, f"{name}=busybox:2")
        self.assertIn(done, self.kn("rollout", "status", what, "--timeout=60s"))
        self.assertEqual(self.running(), 3 * ["busybox:2"])
        self.assertRegex(self.kn("rollout", "history", what), r"1 +first\n2 +second")
        self.assertIn("busybox:1", self.kn("rollout", "history", what, "--revision=1"))
        self.assertIn("rolled back", self.kn("rollout", "undo", what))
        self.assertIn(done, self.kn("rollout", "status", what, "--timeout=60s"))
        self.assertEqual(self.running(), 3 * ["busybox:1"])
        self.assertRegex(self.kn("rollout", "history", what), r"2 +second\n3 +first")
        self.kn("rollout", "restart", what)
        self.assertIn(done, self.kn("rollout", "status", what, "--timeout=60s"))

    def test_stateful_set(self):
        self.kn("apply", "-f", "-", stdin=STATEFUL)
        self.update_and_undo("statefulset/db", "roll out complete")
        self.assertRegex(self.kn("get", "statefulset"), r"db +3/3 ")
        self.kn("scale", "statefulset/db", "--replicas=1")
        eventually(lambda: [pod["metadata"]["name"] for pod in self.pods()] == ["db-0"])
        claims = self.cluster.get(f"/api/v1/namespaces/{self.ns}/persistentvolumeclaims")["items"]
        self.assertEqual([claim["metadata"]["name"] for claim in claims], [f"data-db-{i}" for i in range(3)])
        text = self.kn("describe", "statefulset/db")
        self.assertRegex(text, r"Pods Status: +1 Running / 0 Waiting / 0 Succeeded / 0 Failed")
        self.assertRegex(text, r"SuccessfulCreate .*Create Pod db-0 in StatefulSet db successful")

    def test_daemon_set(self):
        self.kn("apply", "-f", "-", stdin=DAEMONS)
        self.update_and_undo("daemonset/log", "successfully rolled out")
        self.assertRegex(self.kn("get", "daemonset"), r"log +3 +3 +3 +3 +3 ")
        nodes = [pod["spec"]["nodeName"] for pod in self.pods()]
        self.assertEqual(len(set(nodes)), 3)
        self.k("cordon", nodes[0])
        self.addCleanup(lambda: self.k("uncordon", nodes[0]))
        self.kn("delete", "pods", "--all")
        self.wait_for_pods(3)
        eventually(lambda: re.search(r"log +3 +3 +3 +3 +3 ", self.kn("get", "daemonset")))
        text = self.kn("describe", "daemonset/log")
        self.assertRegex(text, r"Desired Number of Nodes Scheduled: 3")
        self.assertRegex(text, r"SuccessfulCreate .*daemonset-controller +Created pod: log-")

    def test_log_leads_from_a_pod_to_the_request(self):
        self.cluster.create(DEPLOYMENT, self.ns)
        self.cluster.create(STATEFUL, self.ns)
        self.wait_for_pods(7)
        wait_until_stored(self.cluster)
        events = {e["revision"]: e for e in log_events(self.cluster)}
        for pod, owners in ("web-", ["replicasets.apps", "deployments.apps"]), ("db-2", ["statefulsets.apps"]):
            event = next(e for e in events.values() if e["kind"] == "pods" and e["name"].startswith(pod) and
                         e.get("namespace") == self.ns)
            chain = []
            while "cause" in event:
                event = events[event["cause"]]
                chain.append(event["kind"])
            self.assertEqual(chain, owners)
            self.assertEqual((event["event"], event["who"]), ("Created", "kubernetes-admin"))


class Selection(unittest.TestCase):
    def test_a_controller_stays_off_until_it_is_selected_again(self):
        cluster = Cluster("--nodes", 0, "--controllers", "*,-deployment,-scheduler", masters=1)
        self.addCleanup(cluster.close)

        def restart(*options):
            cluster.logship("down", "--dir", cluster.dir)
            cluster.logship("up", "--dir", cluster.dir, "--detach", *options)

        def pods():
            return cluster.get("/api/v1/namespaces/default/pods")["items"]
        restart()
        cluster.apply(DEPLOYMENT)
        cluster.apply(json.dumps(replica_set("other", 1)))
        eventually(lambda: len(pods()) == 1)
        self.assertEqual(cluster.kubectl("get", "replicasets", "-o", "name").stdout.split(), ["replicaset.apps/other"])
        self.assertNotIn("PodScheduled", json.dumps(pods()))
        restart("--controllers", "*")
        eventually(lambda: len(pods()) == 5)
        eventually(lambda: "Unschedulable" in json.dumps(pods()))

    def test_a_master_is_ready_without_the_controller_of_service_accounts(self):
        cluster = Cluster("--nodes", 0, masters=1)
        self.addCleanup(cluster.close)
        cluster.logship("down", "--dir", cluster.dir)
        cluster.logship("up", "--dir", cluster.dir, "--detach", "--controllers", "*,-serviceaccount")
        cluster.kubectl("delete", "serviceaccount", "default")
        self.assertEqual(cluster.kubectl("get", "--raw", "/readyz").stdout, "ok")
        self.assertEqual(cluster.get("/api/v1/namespaces/default/serviceaccounts")["items"], [])


class Kubectl120(Workloads, ClusterTest):
    find = staticmethod(kubectl_120)


class KubectlCurrent(Workloads, ClusterTest):
    find = staticmethod(kubectl_current)
