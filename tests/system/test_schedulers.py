"""`logship bench` with the real kube-scheduler, whose placements also test the rules by which the benchmark judges."""
import csv
import json
import pathlib
import subprocess
import tempfile
import unittest

from cluster import LOGSHIP

WORKLOADS = pathlib.Path(__file__).resolve().parents[2] / "bench/workloads"
PACKING = """
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
- schedulerName: packer
  pluginConfig: [{name: NodeResourcesFit, args: {scoringStrategy: {type: MostAllocated}}}]
"""
# The third pod preempts the first, which then starts again.
TRACE = "name,cpu,created,duration,priority\nlow,4,0,100,0\nnext,4,60,10,0\nurgent,4,30,20,9\n"


class KubeScheduler(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.dir / "packing.yaml").write_text(PACKING)

    def bench(self, *words):
        done = subprocess.run([LOGSHIP, "bench", *words, "-o", "json"], cwd=self.dir, capture_output=True, text=True,
                              timeout=600)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def test_queueing_and_preemption_are_as_with_the_built_in_scheduler(self):
        (self.dir / "trace.csv").write_text(TRACE)
        self.bench("replay", "trace.csv", "--node-shape", "1:cpu=4", "--duration-from", "placement", "--save", "out",
                   "--scheduler", "logship", "--scheduler", "kube-scheduler", "--scheduler", "packing.yaml")
        with open(self.dir / "out/pods.csv", newline="", encoding="utf-8-sig") as file:
            rows = [(row["pod"], float(row["placed_s"]), int(row["preemptions"])) for row in csv.DictReader(file)]
        self.assertEqual(rows, [("low", 50, 1), ("next", 150, 0), ("urgent", 30, 0)] * 3)

    def test_no_placement_of_the_shipped_workloads_is_called_wrong(self):
        results = self.bench("run", WORKLOADS, "--labels", "integration-test", "--scheduler", "packing.yaml")
        self.assertEqual({workload["result"] for workload in results["workloads"]}, {"ok"})
        self.assertGreater(results["workloads"][0]["measurements"][0]["scheduler_cpu_us_per_pod"], 0)

    def test_a_table_has_the_same_work_on_both_sides(self):
        results = self.bench("table", WORKLOADS, "--name", "ChartPods", "--labels", "integration-test", "--rounds", "1",
                             "--steady", "0", "--time-limit", "0", "--save", "out")
        self.assertEqual([workload["result"] for workload in results["workloads"]], ["ok"])
        self.assertRegex(next(self.dir.glob("out/*.md")).read_text(), r"\| ChartPods.* \| 20 / 20 \|")


if __name__ == "__main__":
    unittest.main()
