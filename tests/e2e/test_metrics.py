"""What Prometheus reads: the masters' metrics, and the rules and the dashboard in examples/prometheus."""
import json
import pathlib
import re
import subprocess

from cluster import ClusterTest, eventually, replica_set

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples" / "prometheus"
NODES = re.compile("^(container|kubelet)_")  # their metrics; test_containers.py reads these


class Metrics(ClusterTest):
    def text(self, master=1):
        return self.cluster.call("GET", "/metrics", master=master)[1]

    def promtool(self, *args, **kwargs):
        done = subprocess.run(["promtool", *map(str, args)], capture_output=True, text=True, check=False, **kwargs)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_examples_are_valid_and_each_alert_fires(self):
        self.promtool("check", "rules", EXAMPLES / "rules.yaml")
        self.promtool("test", "rules", EXAMPLES / "rules-test.yaml")
        self.assertEqual(set(re.findall(r"alert: (\w+)", (EXAMPLES / "rules.yaml").read_text())),
                         set(re.findall(r'alertname="(\w+)"', (EXAMPLES / "rules-test.yaml").read_text())))
        self.promtool("check", "config", "--syntax-only", EXAMPLES / "prometheus.yaml")

    def test_masters_have_the_metrics_that_the_examples_read(self):
        def count(text):
            return int(re.findall(r"\nscheduler_pod_scheduling_duration_seconds_count (\d+)\n", text)[0])

        leader = int(self.cluster.leader()[1:])
        eventually(lambda: "\netcd_mvcc_db_total_size_in_bytes " in self.text(leader))
        before = count(self.text(leader))
        self.cluster.create(replica_set("web", 3))
        eventually(lambda: count(self.text(leader)), equals=before + 3)
        text = self.text(leader)
        self.promtool("check", "metrics", input=text)
        known = set(re.findall("^(?:# TYPE )?([a-z_]+)[ {]", text, re.M))
        board = json.loads((EXAMPLES / "dashboard.json").read_text())
        expressions = [target["expr"] for panel in board["panels"] for target in panel.get("targets", [])]
        expressions += re.findall("expr: (.*(?:\n      .*)*)", (EXAMPLES / "rules.yaml").read_text())
        names = re.sub(r'"[^"]*"|by \([^)]*\)', "", "\n".join(expressions))
        read = set(re.findall(r"\b[a-z]+_[a-z_]+\b(?=[{\[ )]|$)", names, re.M))
        read -= {"histogram_quantile"}
        self.assertGreater(len(read), 20)
        self.assertEqual({name for name in read if not NODES.match(name)} - known, set())
