"""`--scheduler` with Logship's scheduler, the example, and variants of the example that misbehave."""
import csv
import hashlib
import json
import pathlib
import subprocess
import tempfile
import unittest

from cluster import LOGSHIP, alive, eventually

TOP = pathlib.Path(__file__).resolve().parents[2]
EXAMPLE = TOP / "examples/scheduler/best_fit.py"

# One node has four GPUs. `small` overtakes `large` unless the queue is strict.
TRACE = """name,namespace,cpu,gpu,created,duration
first,a,1,3,0,100
large,a,1,4,10,50
=small,b,1,1,20,30
last,b,1,4,200,10
"""
NODE = "--node-shape", "1:cpu=8,gpu=4"
QUEUEING = "--duration-from", "placement"

VARIANTS = {
    "strict": """
    def schedule(self):
        for pod, requests in list(self.waiting.values()):
            if not (node := self.choose(pod, requests)):
                return
            self.bind(pod, node)""",
    "greedy": """
    def choose(self, pod, requests):
        return min(self.nodes, default=None) if pod["spec"]["schedulerName"] == "mine" else None""",
    "tolerant": """
    def bind(self, pod, node):
        patch = [{"op": "add", "path": "/spec/tolerations/-", "value": {"operator": "Exists"}}]
        self.api.request("PATCH", "/api/v1/namespaces/{namespace}/pods/{name}".format(**pod["metadata"]),
                         json.dumps(patch), {"Content-Type": "application/json-patch+json"})
        self.api.getresponse().read()
        super().bind(pod, node)
        self.api.request("PATCH", "/api/v1/namespaces/{namespace}/pods/{name}".format(**pod["metadata"]),
                         '{"metadata": {"labels": {"a": "b"}}}', {"Content-Type": "application/merge-patch+json"})
        self.api.getresponse().read()""",
    "evict": """
    def follow_pod(self, pod, is_deleted):
        super().follow_pod(pod, is_deleted)
        if pod["metadata"]["name"] == "replay-1":
            self.api.request("DELETE", "/api/v1/namespaces/replay-a/pods/replay-0?gracePeriodSeconds=3")
            self.api.getresponse().read()""",
    "crash": """
    def follow_pod(self, pod, is_deleted):
        if pod["metadata"]["name"] == "replay-1":
            raise SystemExit(f"lost my way with the seed {os.environ['BENCH_SEED']}")
        super().follow_pod(pod, is_deleted)""",
    "lazy": """
    def choose(self, pod, requests):
        return None if requests["nvidia.com/gpu"] == 4000 else super().choose(pod, requests)""",
    "drop": """
    def follow_pod(self, pod, is_deleted):
        super().follow_pod(pod, is_deleted)
        if pod["metadata"]["name"] == "replay-1":
            self.api.request("DELETE", "/api/v1/namespaces/replay-a/pods/replay-1")
            self.api.getresponse().read()""",
    "restless": """
    def follow_pod(self, pod, is_deleted):
        super().follow_pod(pod, is_deleted)
        if pod["metadata"]["name"] == "replay-0" and not is_deleted:
            time.sleep(0.05)
            patch = {"metadata": {"annotations": {"seen": pod["metadata"]["resourceVersion"]}}}
            self.api.request("PATCH", "/api/v1/namespaces/replay-a/pods/replay-0", json.dumps(patch),
                             {"Content-Type": "application/merge-patch+json"})
            self.api.getresponse().read()""",
    "spin": """
    def follow_pod(self, pod, is_deleted):
        while pod["metadata"]["name"] == "replay-2":
            pass
        super().follow_pod(pod, is_deleted)""",
}


class Schedulers(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.dir / "trace.csv").write_text(TRACE)
        for name, methods in VARIANTS.items():
            (self.dir / name).write_text(
                f"import json, os, sys, time\nsys.path.append({str(EXAMPLE.parent)!r})\nimport best_fit\n"
                f"class Variant(best_fit.Scheduler):{methods}\nVariant().run()\n")

    def bench(self, status, *words, schedulers=()):
        chosen = [word for scheduler in schedulers for word in ("--scheduler", scheduler)]
        done = subprocess.run([LOGSHIP, "bench", *words, *chosen], cwd=self.dir, capture_output=True, text=True,
                              timeout=300)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def replay(self, status, schedulers, *options):
        done = self.bench(status, "replay", "trace.csv", *NODE, *options, "-o", "json", schedulers=schedulers)
        return json.loads(done.stdout)["schedulers"]

    def saved_pods(self):
        with open(self.dir / "out/pods.csv", newline="", encoding="utf-8-sig") as file:
            return list(csv.DictReader(file))

    def test_waiting_times_and_makespan_are_those_worked_out_by_hand(self):
        done = self.bench(0, "replay", "trace.csv", *NODE, *QUEUEING, "--idle", "3s", "--save", "out",
                          schedulers=["logship:MostAllocated", EXAMPLE, "python3 -B strict"])
        self.assertRegex(done.stdout, r"\nWaiting time, maximum \(s\) +90 +90 +130\n")
        rows = self.saved_pods()
        self.assertEqual([float(row["wait_s"]) for row in rows], [0, 90, 0, 0] * 2 + [0, 90, 130, 0])
        self.assertEqual([rows[2][key] for key in ("scheduler", "pod", "node", "outcome")],
                         ["logship:MostAllocated", "'=small", "node-0", "finished"])
        saved = json.loads((self.dir / "out/results.json").read_text())
        own, example, strict = [each["rounds"][0] for each in saved["schedulers"]]
        self.assertEqual([(r["makespan_s"], r["completion_mean_s"]) for r in (own, example, strict)],
                         [(210, 70), (210, 70), (210, 102.5)])
        self.assertEqual([(n["namespace"], n["running_share"]) for n in own["namespaces"]], [("a", 0.625), ("b", 1)])
        self.assertEqual((example["skips"], strict["skips"]), (0, 1))
        self.assertGreater(min(example["scheduler_peak_mb"], example["server_peak_mb"]), 1)
        self.assertNotIn("scheduler_peak_mb", own)
        self.assertEqual(saved["setup"]["inputs"][0]["sha256"], hashlib.sha256(TRACE.encode()).hexdigest())
        self.assertEqual(saved["setup"]["schedulers"][1]["files"][0]["sha256"],
                         hashlib.sha256(EXAMPLE.read_bytes()).hexdigest())
        report = (self.dir / "out/report.html").read_text()
        for text in "<b>Completion time</b>", "<b>GPU fragmentation</b>", "■ best_fit.py", "events_sha256":
            self.assertIn(text, report)

    def test_a_wrong_scheduler_is_caught(self):
        done = self.bench(1, "replay", "trace.csv", *NODE, *QUEUEING, "--scheduler-name", "mine", "--save", "out",
                          "--rounds", "2", schedulers=["python3 -B greedy"])
        self.assertRegex(done.stdout, r"Result +wrong placements\n")
        self.assertIn("large on node-0 at 10 s: insufficient nvidia.com/gpu", done.stdout)
        (result,) = json.loads((self.dir / "out/results.json").read_text())["schedulers"]
        self.assertEqual(result["summary"]["wrong_placements"], [2, 2, 2])

    def test_a_failing_scheduler_does_not_stop_the_others(self):
        crash, missing, drop = self.replay(1, ["python3 -B crash", "./missing", "python3 -B drop"], *QUEUEING,
                                           "--seed", "7")
        self.assertRegex(crash["error"], "exited with status 1; .*lost my way with the seed 7")
        self.assertRegex(missing["error"], "status 127; .*missing: .*not found")
        self.assertIn("has deleted the waiting pod large", drop["error"])

    def test_a_hanging_scheduler_fails_and_is_stopped(self):
        (hang,) = self.replay(1, ["sleep 600 & echo $! >pid; echo waiting for a license; wait"], "--timeout", "4s")
        self.assertRegex(hang["error"], "has not bound a small first pod within 4 s.*waiting for a license")
        eventually(lambda: not alive(int((self.dir / "pid").read_text())))
        (spin,) = self.replay(1, ["python3 -B spin"], *QUEUEING, "--timeout", "10s")
        self.assertIn("has been busy for 10 s", spin["error"])

    def test_a_scheduler_that_stops_placing_pods_has_an_incomplete_result(self):
        done = self.bench(1, "replay", "trace.csv", *NODE, *QUEUEING, "--idle", "3s",
                          schedulers=["python3 -B lazy", "python3 -B restless"])
        self.assertRegex(done.stdout, r"Result +incomplete +ok\n(.*\n)*Pods never placed +2 +0\n")
        self.assertIn("From 100 s on, no pod was bound by python3 -B lazy, although one fit", done.stdout)

    def test_a_victim_with_a_grace_period_leaves_and_starts_again_under_a_new_name(self):
        self.replay(0, ["python3 -B evict"], *QUEUEING, "--save", "out")
        self.assertEqual([(row["placed_s"], row["preemptions"]) for row in self.saved_pods()][:2],
                         [("60", "1"), ("10", "0")])

    def test_in_real_time_a_pod_waits_at_least_as_long(self):
        (result,) = self.replay(0, [EXAMPLE], *QUEUEING, "--speed", "200")
        (figures,) = result["rounds"]
        self.assertEqual((figures["placed"], figures["wrong_placements"]), (4, 0))
        self.assertGreaterEqual(figures["wait_max_s"], 90)
        self.assertGreaterEqual(figures["replay_s"], 1.05)

    def test_a_workload_file(self):
        words = "run", TOP / "bench/workloads", "--name", "HostAntiAffinity", "--labels", "integration-test"
        done = self.bench(1, *words, "--scheduler-name", "mine", "--save", "out",
                          schedulers=["logship", "python3 -B greedy", "false"])
        self.assertRegex(done.stdout, r"Result +ok +wrong placements +failed\n")
        self.assertRegex(done.stdout, r"\nscheduler_peak_mb +- +\d+ +-\n")
        self.assertRegex(done.stdout, "wrong placements: python3 -B greedy: .*anti-affinity")
        self.assertIn("performance-config.yaml", (self.dir / "out/report.html").read_text())
        rows = {(row["workload"].split("/")[0], row["scheduler"], row["problem"]) for row in self.saved_pods()}
        self.assertEqual({row for row in rows if row[1] == "logship"}, {("HostAntiAffinity", "logship", "")})
        self.assertIn(("HostAntiAffinity", "python3 -B greedy", "it breaks the pod's anti-affinity"), rows)
        self.assertEqual(json.loads((self.dir / "out/results.json").read_text())["bench"], "run")
        self.assertIn("--save needs --scheduler", self.bench(2, *words, "--save", "out").stderr)
        results = json.loads(self.bench(1, *words, "-o", "json", schedulers=["false"]).stdout)
        self.assertIn("exited with status 1", results["workloads"][0]["failures"][0]["error"])
        self.assertEqual(results["setup"]["seed"], 1)

    def test_a_pod_is_judged_as_it_was_at_its_placement(self):
        """A scheduler changes the first pod before and after its binding. The second names a missing node."""
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"generateName": "p-"},
               "spec": {"containers": [{"name": "c", "image": "pause"}]}}
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"generateName": "n-"},
                "spec": {"taints": [{"key": "k", "effect": "NoSchedule"}]},
                "status": {"capacity": {"cpu": "4", "pods": "9"}, "conditions": [{"type": "Ready", "status": "True"}]}}
        steps = [{"opcode": "createNodes", "count": 1, "nodeTemplatePath": "node.json"},
                 {"opcode": "createPods", "count": 1, "podTemplatePath": "pod.json", "collectMetrics": True},
                 {"opcode": "createPods", "count": 1, "podTemplatePath": "placed.json"}]
        config = [{"name": "T", "workloadTemplate": steps, "workloads": [{"name": "w", "threshold": 10**9}]}]
        for name, content in {"pod": pod, "placed": pod | {"spec": pod["spec"] | {"nodeName": "absent"}}, "node": node,
                              "config": config}.items():
            (self.dir / f"{name}.json").write_text(json.dumps(content))
        done = self.bench(1, "run", "config.json", "--scheduler-name", "mine",
                          schedulers=["python3 -B tolerant", "python3 -B greedy"])
        self.assertRegex(done.stdout, r"Result +ok +wrong placements\n")
        self.assertRegex(done.stdout, "greedy: 1 in all; .*does not tolerate a taint")
        self.bench(0, "run", "config.json", "--save", "out", schedulers=["python3 -B tolerant"])
        self.assertEqual([row["outcome"] for row in self.saved_pods()], ["running"])

    def test_kube_scheduler_gets_the_configuration_with_the_new_cluster(self):
        """The system suite `schedulers` runs the real program."""
        program = self.dir / "kube-scheduler"
        program.write_text('#!/bin/sh\n[ "$1" = --version ] && echo v0 || cat "$2"\n')
        program.chmod(0o755)
        (self.dir / "pack.yaml").write_text(
            "kind: KubeSchedulerConfiguration\r\nclientConnection: {kubeconfig: /etc/old, qps: 5}\r\n"
            "profiles: [{schedulerName: packer}]\r\n", encoding="utf-16")
        self.replay(1, ["./kube-scheduler:pack.yaml", "./kube-scheduler:RequestedToCapacityRatio"], "--save", "out",
                    "--gpu-weight", "7")
        given, preset = [json.loads((self.dir / f"out/scheduler-{k}-round-1.log").read_text()) for k in (1, 2)]
        self.assertEqual((given["clientConnection"]["qps"], given["leaderElection"]), (5, {"leaderElect": False}))
        self.assertNotEqual(given["clientConnection"]["kubeconfig"], "/etc/old")
        scoring = preset["profiles"][0]["pluginConfig"][0]["args"]["scoringStrategy"]
        self.assertEqual((scoring["resources"][2]["weight"], preset["clientConnection"]["qps"]), (7, 100000))
        described = json.loads((self.dir / "out/results.json").read_text())["setup"]["schedulers"][0]
        self.assertEqual([described[key] for key in ("name", "version", "scheduler_name")],
                         ["pack.yaml", "v0", "packer"])

    def test_mistakes_are_refused_before_anything_starts(self):
        (self.dir / "pod.yaml").write_text("kind: Pod")
        for options, expected in {
            "--scheduler logship:Fastest": "logship:MostAllocated",
            "--scheduler absent.yaml": "absent.yaml",
            "--scheduler pod.yaml": "kind: KubeSchedulerConfiguration",
            "--scheduler ./kube-scheduler": "there is no program",
            "--scheduler=": "--scheduler",
            "--scheduler logship --dir .": "starts its own clusters",
            "--scheduler logship --scheduler-name x": "is for a command",
            "--scheduler logship " * 9: "at most 8",
            "--seed 3": "need --scheduler",
            "--idle 1s": "--idle needs",
            "--duration-from start": "arrival or placement",
            "--duration-from placement --no-deletions": "cannot be used together",
            "--save trace.csv/x": "--save",
        }.items():
            self.assertIn(expected, self.bench(2, "replay", "trace.csv", *NODE, *options.split()).stderr, options)


if __name__ == "__main__":
    unittest.main()
