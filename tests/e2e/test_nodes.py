"""Silent nodes: they become NotReady and their pods are replaced elsewhere, both not before the grace period."""
import datetime
import json
import subprocess
import threading
import time

from cluster import SHORT_TOLERATIONS, LOGSHIP, ClusterTest, eventually, replica_set
from workload import MERGE, REPLICA_SETS

PODS = "/api/v1/namespaces/default/pods"


def options(grace):
    return ["--nodes", "0", "--sim-nodes", "2", "--runtime", "sim", "--node-grace-ms",
            str(int(grace * 1000))]


def ready(node):
    return next(c["status"] for c in node["status"]["conditions"] if c["type"] == "Ready")


def parse_time(text):
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


class NodesTest(ClusterTest):
    """Helpers for the tests below."""
    grace = 3.0
    options = options(grace)
    nodes = 2

    def tearDown(self):
        for rs in self.cluster.get(REPLICA_SETS)["items"]:
            self.cluster.call("DELETE", f"{REPLICA_SETS}/{rs['metadata']['name']}")
        self.cluster.call("DELETE", f"{PODS}?gracePeriodSeconds=0",
                          {"kind": "DeleteOptions", "apiVersion": "v1", "gracePeriodSeconds": 0})
        eventually(lambda: not self.cluster.get(PODS)["items"])

    def start_nodes(self, prefix, count=2):
        """Starts another process with simulated nodes, which the test may kill."""
        c = self.cluster
        log = open(c.dir / "logs" / f"{prefix}.log", "ab")
        masters = [arg for k in range(3) for arg in ("--master", f"127.0.0.1:{c.port + 200 + k}")]
        process = subprocess.Popen(
            [LOGSHIP, "simnodes", "--count", str(count), "--prefix", prefix, "--token-file",
             c.dir / "join-token", "--ca", c.dir / "pki/ca.crt", *masters], stdout=log, stderr=log)
        log.close()
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        eventually(lambda: all(ready(self.node(f"{prefix}{k}")) == "True" for k in range(count)))
        return process

    def node(self, name):
        return self.cluster.get(f"/api/v1/nodes/{name}")

    def pods(self, app):
        return self.cluster.get(f"{PODS}?labelSelector=app%3D{app}")["items"]

    def running_pods(self, app):
        return [p for p in self.pods(app) if "deletionTimestamp" not in p["metadata"] and
                p["status"]["phase"] == "Running"]

    def unknown_events(self, name):
        """The logged changes that set the node's Ready condition to Unknown."""
        out = self.cluster.logship("log", "--dir", self.cluster.dir, "--kind", "node", "--name",
                                   name, "-o", "json").stdout
        for event in map(json.loads, out.splitlines()):
            for condition in event.get("status", {}).get("conditions", []):
                if condition["type"] == "Ready" and condition["status"] == "Unknown":
                    yield event

    def create_node(self, name):
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        body = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {"api": name}},
                "status": {"capacity": {"cpu": "4", "memory": "8Gi", "pods": "10"},
                           "allocatable": {"cpu": "4", "memory": "8Gi", "pods": "10"},
                           "conditions": [{"type": "Ready", "status": "True", "reason": "x",
                                           "lastHeartbeatTime": now, "lastTransitionTime": now}]}}
        self.assertEqual(self.cluster.call("POST", "/api/v1/nodes", body)[0], 201)
        self.addCleanup(self.cluster.call, "DELETE", f"/api/v1/nodes/{name}")

    def renew_lease(self, name):
        """Creates a node's lease and renews it five times in each grace period, at any master that answers. Returns the
        list of renewal times, which keeps growing."""
        path = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
        lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
                 "metadata": {"name": name, "namespace": "kube-node-lease"},
                 "spec": {"holderIdentity": name, "leaseDurationSeconds": 40}}
        self.assertEqual(self.cluster.call("POST", path, lease)[0], 201)
        stop, times = threading.Event(), [time.time()]

        def renew():
            master = 0
            while not stop.wait(self.grace / 5):
                now = datetime.datetime.utcnow().strftime("%Y-%m-%dT%H:%M:%S.%fZ")
                try:
                    status, _ = self.cluster.call(
                        "PATCH", f"{path}/{name}", {"spec": {"renewTime": now}},
                        master=master % 3 + 1, headers=MERGE, timeout=2)
                    times.extend([time.time()] if status == 200 else [])
                except OSError:
                    master += 1
        thread = threading.Thread(target=renew)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(stop.set)
        return times

    def renewed_in_time(self, times):
        """Whether the lease was renewed often enough; on an overloaded machine it may not be."""
        return max(b - a for a, b in zip(times, [*times[1:], time.time()])) < self.grace * 0.7


class Silence(NodesTest):
    def test_pods_of_a_silent_node_are_replaced_elsewhere(self):
        process = self.start_nodes("lost-")
        rs = replica_set("moving", 12, tolerations=SHORT_TOLERATIONS)
        self.assertEqual(self.cluster.call("POST", REPLICA_SETS, rs)[0], 201)
        eventually(lambda: len(self.running_pods("moving")) == 12)
        lost = {p["metadata"]["name"] for p in self.running_pods("moving")
                if p["spec"]["nodeName"].startswith("lost-")}
        self.assertGreater(len(lost), 2, "the pods were not spread over all nodes")
        killed = time.time()
        process.kill()
        eventually(lambda: ready(self.node("lost-0")) == ready(self.node("lost-1")) == "Unknown")
        self.assertGreater(time.time() - killed, self.grace * 0.7, "the grace period was cut short")
        eventually(lambda: {t["effect"] for t in self.node("lost-0")["spec"]["taints"]
                            if t["key"] == "node.kubernetes.io/unreachable"} == {"NoSchedule", "NoExecute"})
        shown = self.cluster.kubectl("get", "node", "lost-0").stdout
        self.assertIn("NotReady", shown)

        def moved():
            running = self.running_pods("moving")
            return len(running) == 12 and all(p["spec"]["nodeName"].startswith("sim-")
                                              for p in running)
        eventually(moved)
        evicted = {p["metadata"]["name"] for p in self.pods("moving")
                   if "deletionTimestamp" in p["metadata"]}
        self.assertLessEqual(evicted, lost, "pods of healthy nodes were evicted")
        eventually(lambda: "NodeNotReady" in self.cluster.kubectl("get", "events").stdout)
        self.start_nodes("lost-")  # the nodes return: evicted pods end, all others stay
        eventually(lambda: {p["metadata"]["name"] for p in self.pods("moving")} ==
                   {p["metadata"]["name"] for p in self.running_pods("moving")})
        self.assertEqual(len(self.running_pods("moving")), 12)
        eventually(lambda: "unreachable" not in json.dumps(self.node("lost-0")["spec"]))

    def test_pods_that_tolerate_a_silent_node_stay(self):
        process = self.start_nodes("patient-", 1)
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "patient"},
               "spec": {"nodeName": "patient-0", "containers": [{"name": "c", "image": "i"}]}}
        self.assertEqual(self.cluster.call("POST", PODS, pod)[0], 201)
        eventually(lambda: self.cluster.get(f"{PODS}/patient")["status"]["phase"] == "Running")
        process.kill()
        eventually(lambda: ready(self.node("patient-0")) == "Unknown")

        def not_ready():
            conditions = self.cluster.get(f"{PODS}/patient")["status"]["conditions"]
            return any(c["type"] == "Ready" and c["status"] == "False" for c in conditions)
        eventually(not_ready)
        time.sleep(1.5)  # it tolerates 300 s
        self.assertNotIn("deletionTimestamp", self.cluster.get(f"{PODS}/patient")["metadata"])

    def test_node_created_by_the_api_is_ready_while_its_lease_is_renewed(self):
        for name in ("api-silent", "api-leased"):
            pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"on-{name}"},
                   "spec": {"nodeSelector": {"api": name},
                            "containers": [{"name": "c", "image": "i"}]}}
            self.assertEqual(self.cluster.call("POST", PODS, pod)[0], 201)
        began = time.time()
        self.create_node("api-silent")
        self.create_node("api-leased")
        renewed = self.renew_lease("api-leased")
        for name in ("api-silent", "api-leased"):
            eventually(lambda n=name: self.cluster.get(f"{PODS}/on-{n}")["spec"].get("nodeName") == n)
        eventually(lambda: ready(self.node("api-silent")) == "Unknown")
        self.assertGreater(time.time() - began, self.grace * 0.9)
        time.sleep(self.grace)
        if self.renewed_in_time(renewed):
            self.assertEqual(list(self.unknown_events("api-leased")), [], "its lease was renewed, but it was given up")
        condition = next(c for c in self.node("api-silent")["status"]["conditions"]
                         if c["type"] == "Ready")
        self.assertEqual(condition["reason"], "NodeStatusUnknown")
        self.cluster.call("PATCH", "/api/v1/nodes/api-silent/status", {"status": {"conditions": [
            {"type": "Ready", "status": "True", "reason": "back"}]}},
                          headers={"Content-Type": "application/strategic-merge-patch+json"})
        eventually(lambda: ready(self.node("api-silent")) == "True" and
                   "unreachable" not in json.dumps(self.node("api-silent")["spec"]))

    def test_reading_a_lease_shows_the_last_heartbeat(self):
        lease = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/sim-0"
        first = eventually(lambda: self.cluster.get(lease))
        revision = first["metadata"]["resourceVersion"]
        other = self.cluster.entry % 3 + 1
        eventually(lambda: parse_time(self.cluster.get(lease, master=other)["spec"]["renewTime"]) >
                   parse_time(first["spec"]["renewTime"]) + self.grace)
        self.assertEqual(self.cluster.get(lease)["metadata"]["resourceVersion"], revision, "heartbeats were logged")
        self.assertRegex(self.cluster.kubectl("describe", "node", "sim-0").stdout, r"RenewTime: +\w")


class NewLeader(NodesTest):
    grace = 5.0  # nodes look for the new leader with a back-off of up to two seconds
    options = options(grace)

    def test_new_leader_waits_a_whole_grace_period(self):
        process = self.start_nodes("late-", 1)
        self.create_node("api-kept")
        renewed = self.renew_lease("api-kept")
        leader = self.cluster.leader()
        process.kill()
        time.sleep(self.grace * 0.3)  # before the old leader gives the node up
        killed = time.time()
        self.cluster.kill(leader)
        self.cluster.up()
        eventually(lambda: ready(self.node("late-0")) == "Unknown")
        unknown = eventually(lambda: list(self.unknown_events("late-0")))
        self.assertEqual(len(unknown), 1)
        self.assertGreater(parse_time(unknown[0]["time"]) - killed, self.grace * 0.9,
                           "the new leader did not wait a whole grace period")
        time.sleep(0.5)
        for name in ("sim-0", "sim-1", *(["api-kept"] if self.renewed_in_time(renewed) else [])):
            self.assertEqual(ready(self.node(name)), "True")
            self.assertEqual(list(self.unknown_events(name)), [], "a healthy node was given up")
