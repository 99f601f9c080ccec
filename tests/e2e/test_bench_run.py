"""`logship bench run` on a running cluster that has a node and a namespace of its own. No rate is checked here."""
import http.server
import json
import pathlib
import socket
import subprocess
import tempfile
import threading
import unittest
from typing import Any

from cluster import LOGSHIP, Cluster
from connect_proxy import ConnectProxy

SHIPPED = pathlib.Path(__file__).resolve().parents[2] / "bench/workloads"
COLLECTIONS = ("/api/v1/namespaces", "/api/v1/nodes", "/api/v1/persistentvolumes", "/api/v1/pods",
               "/apis/scheduling.k8s.io/v1/priorityclasses", "/apis/resource.k8s.io/v1/resourceslices",
               "/apis/resource.k8s.io/v1/resourceclaims", "/apis/resource.k8s.io/v1/deviceclasses")

TEMPLATES = {
    "node.yaml": "{apiVersion: v1, kind: Node, metadata: {name: 'held-{{.Index}}'}, spec: {unschedulable: {{.held}} },"
                 " status: {capacity: {cpu: '4', memory: 8Gi, pods: '110'}}}",
    "pod.yaml": "{apiVersion: v1, kind: Pod, metadata: {name: 'p{{.Index}}', labels: {role: {{.role}} }},"
                " spec: {terminationGracePeriodSeconds: 0, containers: [{name: c, image: i}]}}",
    "system.yaml": "{apiVersion: v1, kind: Namespace, metadata: {name: kube-system}}",
    "config.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: c}}",
    "wrong.yaml": "{metadata: {generateName: p-}, spec: {contaners: []}}",
    "volume.yaml": "{spec: {accessModes: [ReadOnlyMany], capacity: {storage: 1Gi}, csi: {driver: d.example}}}",
    "claim.yaml": "{spec: {accessModes: [ReadOnlyMany], resources: {requests: {storage: 1Gi}}}}",
    "class.yaml": "{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: any}, spec: {}}",
    "device.yaml": "{apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {generateName: c-},"
                   " spec: {devices: {requests: [{name: r, exactly: {deviceClassName: any}}]}}}",
    "beta.yaml": """
{apiVersion: resource.k8s.io/v1beta2, kind: DeviceClass, metadata: {name: fast},
 spec: {extendedResourceName: d.example/gpu, selectors: [{cel: {expression: 'device.attributes["d.example"].fast'}}]}}
---
{apiVersion: resource.k8s.io/v1beta1, kind: ResourceSlice, metadata: {name: s},
 spec: {driver: d.example, allNodes: true, pool: {name: p, generation: 1, resourceSliceCount: 1},
        devices: [{name: d, basic: {attributes: {fast: {bool: true}}}}]}}
---
{apiVersion: resource.k8s.io/v1beta1, kind: ResourceClaimTemplate, metadata: {name: t},
 spec: {spec: {devices: {requests: [{name: r, deviceClassName: fast}]}}}}""",
    "claiming.yaml": "{metadata: {name: p}, spec: {containers: [{name: c, image: i}],"
                     " resourceClaims: [{name: r, resourceClaimTemplateName: t}]}}",
    "extended.yaml": "{metadata: {name: p},"
                     " spec: {containers: [{name: c, image: i, resources: {limits: {d.example/gpu: 1}}}]}}",
}

WORKLOADS = """
- name: Gangs
  workloadTemplate: [{opcode: waitForPodGroups}]
  workloads: &one [{name: w}]
- name: Devices
  workloadTemplate:
  - {opcode: createNodes, count: 2}
  - {opcode: startCollectingMetrics, namespaces: [default]}
  - {opcode: createResourceDriver, driverName: d.example, nodes: '*', maxClaimsPerNode: 2}
  - {opcode: stopCollectingMetrics}
  - {opcode: createAny, templatePath: class.yaml}
  - {opcode: createResourceClaims, count: 4, namespace: claims, templatePath: device.yaml}
  - {opcode: allocResourceClaims, namespace: claims}
  - {opcode: createResourceClaims, count: 1, namespace: claims, templatePath: device.yaml}
  - {opcode: allocResourceClaims}
  workloads: *one
- name: Beta
  workloadTemplate:
  - {opcode: createNodes, count: 1}
  - &beta {opcode: createAny, namespace: beta, templatePath: beta.yaml}
  - {opcode: createPods, count: 1, namespace: beta, podTemplatePath: claiming.yaml, collectMetrics: true}
  workloads: *one
- name: Extended
  workloadTemplate:
  - {opcode: createNodes, count: 1}
  - *beta
  - {opcode: createPods, count: 1, podTemplatePath: extended.yaml, collectMetrics: true}
  workloads: *one
- name: Misspelled
  workloadTemplate: [{opcode: createPods, count: 1, podTemplatePath: wrong.yaml, collectMetrics: true}]
  workloads: *one
- name: Trespassing
  workloadTemplate: [{opcode: createPods, count: 1, namespace: default, collectMetrics: true}]
  workloads: *one
- name: Replacing
  workloadTemplate: [{opcode: updateAny, templatePath: system.yaml}, {opcode: createPods, collectMetrics: true}]
  workloads: *one
- name: Patching
  workloadTemplate: [{opcode: measureOperations, operation: patch, templatePath: system.yaml, field: a}]
  workloads: *one
- name: Dropped
  workloadTemplate:
  - {opcode: createAny, namespace: dropped, templatePath: config.yaml}
  - {opcode: measureOperations, operation: patch, namespace: dropped, templatePath: config.yaml, field: spec.at}
  workloads: *one
- name: Steps
  featureGates: {SomeGate: true}
  workloadTemplate:
  - {opcode: startCollectingMetrics, namespaces: [waiting], labelSelector: {role: new}}
  - {opcode: createNodes, count: 1, nodeTemplatePath: node.yaml, templateParams: {held: true}}
  - {opcode: createPods, count: 3, namespace: waiting, podTemplatePath: pod.yaml, templateParams: {role: old},
     skipWaitToCompletion: true}
  - {opcode: barrier, stageRequirement: Attempted}
  - {opcode: updateAny, count: 2, namespace: waiting, templatePath: pod.yaml, templateParams: {role: new}}
  - {opcode: updateAny, templatePath: node.yaml, templateParams: {held: false}}
  - {opcode: barrier}
  - {opcode: stopCollectingMetrics}
  - {opcode: deletePods, namespace: waiting, labelSelector: {role: new}, deletePodsPerSecond: 1000}
  - {opcode: createPods, count: 1, deletePodsPerSecond: 1000}
  - {opcode: createPods, countParam: $pods, persistentVolumeTemplatePath: volume.yaml,
     persistentVolumeClaimTemplatePath: claim.yaml, collectMetrics: true}
  workloads: [{name: w, params: {pods: 4}, threshold: 1000000000}]
"""

STEADY = """
- name: Steady
  workloadTemplate:
  - {opcode: createNodes, count: 1, nodeTemplatePath: node.yaml}
  - {opcode: measureIdle, duration: 10ms}
  - {opcode: measureOperations, operation: schedule, namespace: new, templatePath: pod.yaml, clients: 2, count: 10,
     field: metadata.annotations.at, ratePerSecond: 100, duration: 10ms}
  - {opcode: createPods, count: 3, podTemplatePath: pod.yaml, collectMetrics: true}
  workloads: [{name: w}]
"""

WATCHED = """
- name: Watched
  workloadTemplate:
  - {opcode: createAny, namespace: watched, templatePath: config.yaml}
  - {opcode: measureOperations, operation: patch, namespace: watched, templatePath: config.yaml, clients: 1, count: 15,
     watchers: 2, field: metadata.annotations.at}
  workloads: [{name: w}]
"""


class ImpatientServer(http.server.BaseHTTPRequestHandler):
    """Forwards requests to a cluster, and ends each watch after one event, as Kubernetes does with a slow client."""

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        connection = self.server.cluster.connect()
        self.server.paths.append(self.path)
        connection.request(self.command, self.path, body, dict(self.headers))
        response = connection.getresponse()
        self.send_response(response.status)
        self.send_header("Content-Type", response.headers["Content-Type"])
        self.end_headers()
        self.wfile.write(response.readline() if "watch=true" in self.path else response.read())
        connection.close()

    do_GET = do_POST = do_PATCH = do_DELETE = forward  # noqa: N815

    def log_message(self, *_):
        pass


class BenchRun(unittest.TestCase):
    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Cluster("--nodes", "0", "--sim-nodes", "1", masters=1)
        cls.addClassCleanup(cls.cluster.close)

    def names(self) -> list[str]:
        return [f"{path}/{item['metadata']['name']}"
                for path in COLLECTIONS for item in self.cluster.get(path)["items"]]

    def run_workloads(self, status: int, *arguments: str | pathlib.Path) -> dict[str, Any]:
        """Returns the results by test case, and checks that the run has left nothing behind."""
        before = self.names()
        done = subprocess.run([LOGSHIP, "bench", "run", *arguments, "--dir", self.cluster.dir, "--connections", "4",
                               "--timeout", "1m", "-o", "json"], capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertEqual(self.names(), before)
        return {result["workload"].split("/")[0]: result for result in json.loads(done.stdout)["workloads"]}

    def test_shipped_workloads(self) -> None:
        results = self.run_workloads(0, SHIPPED, "--labels", "integration-test")
        pods = {name: [each["pods"] for each in result["measurements"]] for name, result in results.items()}
        self.assertEqual(pods, {"ChartPods": [20], "Applications": [30], "DifferentPods": [20], "BarePods": [20],
                                "Churn": [20], "ZoneSpread": [20], "ZoneAffinity": [20], "HostAntiAffinity": [6],
                                "Preemption": [6], "Devices": [20]})
        self.assertEqual(results["Applications"]["measurements"][0]["until"], "serving")

    def test_everyday_operations(self) -> None:
        results = self.run_workloads(0, SHIPPED, "--labels", "smoke", "--name", "Everyday")["Everyday"]["operations"]
        self.assertEqual([(each["operation"], each["operations"]) for each in results],
                         [("patch", 3), ("update", 5), ("list", 3), ("patch", 4), ("rollout", 2), ("schedule", 3)])
        self.assertAlmostEqual(results[0]["response_bytes"], 112000, delta=1000)
        self.assertEqual(results[1]["samples"], results[1]["rate_per_s"] // 8)
        self.assertLessEqual(results[1]["p50_ms"], results[1]["p99_ms"])

    def test_light_use_of_a_running_cluster_has_costs_but_no_flushes(self) -> None:
        results = self.run_workloads(0, SHIPPED, "--name", "Light|Flushes/Brief")
        light = results["Light"]["operations"]
        self.assertEqual([(each["operation"], each["samples"]) for each in light], [("update", 10), ("scale", 1)])
        self.assertGreater(light[0]["cpu_us_per_sample"], 0)
        self.assertNotIn("operations_per_s", light[0])
        self.assertIn("flushes were not measured", " ".join(results["Flushes"]["notes"]))
        self.assertEqual({key for each in results["Flushes"]["operations"] for key in each},
                         {"side", "round", "name", "operation", "sync_delay_ms"})

    def test_the_flushes_of_each_master_are_counted_and_delayed(self) -> None:
        done = self.cluster.logship("bench", "run", SHIPPED, "--name", "Flushes/Brief", "-o", "json")
        (result,) = json.loads(done.stdout)["workloads"]
        renewal = result["operations"][2]
        if "user notifications are not available" in " ".join(result.get("notes", [])):
            self.assertNotIn("p50_ms", renewal)
            return
        self.assertEqual(len(renewal["flushes_by_store"]), 3)
        self.assertGreaterEqual(sum(renewal["flushes_by_store"]), 1.99)  # A majority stores each renewal.
        self.assertGreaterEqual(renewal["p50_ms"], renewal["sync_delay_ms"])
        self.assertNotIn("cpu_us_per_sample", renewal)

    def test_a_steady_state_replaces_the_first_batch(self) -> None:
        results = self.run_workloads(0, SHIPPED, "--labels", "integration-test", "--steady", "200ms",
                                     "--name", "ChartPods|Applications|Preemption")
        for name, population in ("ChartPods", 20), ("Applications", 30):
            (steady,) = results[name]["measurements"]
            self.assertEqual((steady["population"], steady["first_batch"]["pods"]), (population, population))
            self.assertGreaterEqual(steady["seconds"], 0.2)
        self.assertNotIn("population", results["Preemption"]["measurements"][0])

    def test_a_steady_state_does_not_outgrow_its_node(self) -> None:
        """The node has room for two pods of the warm-up, 20 of the fixed rate and a batch of three, and no more."""
        files = {"node.yaml": "{metadata: {name: small}, status: {capacity: {cpu: '4', memory: 8Gi, pods: '25'}}}",
                 "pod.yaml": "{apiVersion: v1, kind: Pod, metadata: {generateName: p-},"
                             " spec: {containers: [{name: c, image: i}]}}",
                 "performance-config.yaml": STEADY}
        with tempfile.TemporaryDirectory() as directory:
            for name, text in files.items():
                (pathlib.Path(directory) / name).write_text(text)
            result = self.run_workloads(0, directory, "--steady", "150ms")["Steady"]
        (operation,), (idle,) = result["operations"], result["idle"]
        self.assertEqual((operation["samples"], result["measurements"][0]["population"]), (20, 3))
        self.assertGreaterEqual(operation["operations"], 10)
        self.assertGreaterEqual(min(operation["seconds"], operation["rate_seconds"]), 0.15)
        self.assertGreater(idle["memory_mb"], 0)
        self.assertIn("wakeups_per_s", idle)
        self.assertNotIn("start_ms", idle)

    def test_unknown_servers_do_not_fail_a_selection_with_the_idle_cluster(self) -> None:
        done = self.cluster.logship("bench", "run", SHIPPED, "--name", "Idle", "--param", "rest=1ms",
                                    "--kubeconfig", self.cluster.dir / "kubeconfig", "-o", "json")
        (result,) = json.loads(done.stdout)["workloads"]
        self.assertIn("--processes", " ".join(result["notes"]))
        self.assertNotIn("memory_mb", result["idle"][0])

    def test_a_workload_that_cannot_run_does_not_stop_the_others(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            for name, text in {**TEMPLATES, "performance-config.yaml": WORKLOADS}.items():
                (pathlib.Path(directory) / name).write_text(text, encoding="utf-16", newline="\r\n")
            results = self.run_workloads(1, directory)
        self.assertEqual({name: result["result"] for name, result in results.items()},
                         {"Gangs": "unsupported", "Misspelled": "unsupported", "Trespassing": "failed",
                          "Replacing": "failed", "Patching": "failed", "Dropped": "failed", "Devices": "failed",
                          "Beta": "ok", "Extended": "ok", "Steps": "misses threshold"}, results)
        self.assertIn("step 1 (waitForPodGroups)", results["Gangs"]["error"])
        self.assertRegex(results["Devices"]["error"], "step 9 .* fits on no node")
        self.assertEqual(results["Devices"]["operations"][0]["operations"], 2)
        self.assertIn("contaners", results["Misspelled"]["error"])
        self.assertIn("namespace default", results["Trespassing"]["error"])
        self.assertIn("has not created /api/v1/namespaces/kube-system", results["Replacing"]["error"])
        self.assertIn("has not created /api/v1/namespaces/kube-system", results["Patching"]["error"])
        self.assertIn("has not stored the timestamp in spec.at", results["Dropped"]["error"])
        self.assertEqual(results["Steps"]["not_applied"], ["featureGates SomeGate=true"])
        self.assertEqual([each["pods"] for each in results["Steps"]["measurements"]], [2, 4])

    def test_watchers_resume_when_the_server_ends_their_watch(self) -> None:
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), ImpatientServer))
        server.cluster, server.paths, server.block_on_close = self.cluster, [], False
        server.handle_error = lambda *_: None  # The last watches lose their client.
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "config.yaml").write_text(TEMPLATES["config.yaml"])
        (directory / "watched.yaml").write_text(WATCHED)
        (directory / "kubeconfig").write_text(json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}]}))
        done = subprocess.run([LOGSHIP, "bench", "run", directory / "watched.yaml", "--kubeconfig",
                               directory / "kubeconfig", "-o", "json"], capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(json.loads(done.stdout)["workloads"][0]["operations"][0]["operations"], 15)
        self.assertGreaterEqual(len({path for path in server.paths if "configmaps?watch=true" in path}), 15)

    def test_a_kubeconfig_with_a_proxy_and_a_lost_master(self) -> None:
        proxy, pki = ConnectProxy(self.addCleanup), self.cluster.dir / "pki"
        kubeconfig, report = self.cluster.dir / "proxied", self.cluster.dir / "report.html"
        lost = self.enterContext(socket.socket())
        lost.bind(("127.0.0.1", 0))
        ports = {"lost": lost.getsockname()[1], "running": self.cluster.connect().port}
        kubeconfig.write_text(json.dumps({
            "current-context": "lost",
            "contexts": [{"name": name, "context": {"cluster": name, "user": "admin"}} for name in ports],
            "users": [{"name": "admin", "user": {"client-certificate": f"{pki}/admin.crt",
                                                 "client-key": f"{pki}/admin.key"}}],
            "clusters": [{"name": name, "cluster": {"server": f"https://127.0.0.1:{port}", "proxy-url": proxy.url,
                                                    "certificate-authority": f"{pki}/ca.crt"}}
                         for name, port in ports.items()]}))
        command = "bench", "schedule", "--kubeconfig", kubeconfig, "--pods", "4", "--http2", "--as", "ann"
        done = self.cluster.logship(*command, "--as-group", "system:masters", "--report", report, "-o", "json")
        self.assertEqual(json.loads(done.stdout)["protocol"], "HTTP/2")
        self.assertGreaterEqual(proxy.tunnels, 3)
        self.assertIn("logship bench schedule --kubeconfig", report.read_text())
        self.assertEqual(self.cluster.get("/api/v1/pods")["items"], [])
        self.assertIn("forbidden", self.cluster.logship(*command, check=False).stderr)

    def test_mistakes_on_the_command_line(self) -> None:
        for words in "place -o yaml", "schedule --pods 0", "schedule --as ann", "list --http2", "replay", "plaec", "":
            self.assertEqual(self.cluster.logship("bench", *words.split(), check=False).returncode, 2, words)


if __name__ == "__main__":
    unittest.main()
