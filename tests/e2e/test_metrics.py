"""What Prometheus reads: the masters' metrics, and the rules and the dashboard in examples/prometheus."""
import contextlib
import json
import pathlib
import re
import subprocess

from cluster import ClusterTest, eventually, exchange, replica_set

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples" / "prometheus"
NODES = re.compile("^(container|kubelet)_")  # their metrics; test_containers.py reads these
SLI = "apiserver_request_sli_duration_seconds"


def total(text, metric, **labels):
    """Adds up the samples that have these labels. Returns None if there is none, as Prometheus would."""
    values = [float(value) for found, value in re.findall(rf"^{metric}({{.*}})? (\S+)$", text, re.M)
              if all(re.search(rf'[{{,]{key}="({wanted})"', found) for key, wanted in labels.items())]
    return sum(values) if values else None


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

    def test_every_term_of_the_error_budget_has_a_series_even_without_clients(self):
        for master in 1, 2, 3:
            text = self.text(master)
            for verb, scope, bound in ("LIST", "namespace", "5"), ("LIST", "cluster", "30"), ("POST", "resource", "1"):
                self.assertIsNotNone(total(text, f"{SLI}_bucket", verb=verb, scope=scope, le=bound))
                self.assertIsNotNone(total(text, "apiserver_request_total", verb=verb, code="5.."))

    def test_the_sli_leaves_out_streams_and_history(self):
        c, ranges = self.cluster, "/api/v1/namespaces/default/limitranges"
        for path in ranges, f"{ranges}?watch=true&timeoutSeconds=1", f"/logship/at/{c.digest(1)['revision']}{ranges}":
            c.get(path, master=1)
        c.call("GET", "/api/v1/namespaces/default/pods/absent/log", master=1)
        eventually(lambda: total(self.text(), "apiserver_request_total", resource="limitranges"), equals=3)
        eventually(lambda: total(self.text(), "apiserver_request_total", subresource="log", verb="CONNECT"), equals=1)
        self.assertEqual(total(self.text(), f"{SLI}_count", resource="limitranges"), 1)
        self.assertIsNone(total(self.text(), f"{SLI}_count", verb="WATCH|CONNECT"))

    def test_scrapes_do_not_dilute_the_errors_of_clients(self):
        def reads():
            return total(self.text(), "apiserver_request_total", resource="", code="200")

        before = reads()
        self.cluster.get("/metrics/slis", master=1)
        self.assertEqual(reads(), before)

    def test_the_monitoring_role_reads_the_results_of_probes(self):
        c = self.cluster
        c.create({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
                  "metadata": {"name": "scrape"}, "roleRef": {"kind": "ClusterRole", "name": "system:monitoring"},
                  "subjects": [{"kind": "User", "name": "collector"}]}, None)

        def slis(user):
            return c.call("GET", "/metrics/slis", headers={"Impersonate-User": user})

        def successes():
            text = slis("collector")[1]
            return [total(text, "kubernetes_healthchecks_total", type="healthz", name=name, status="success") or 0
                    for name in ("ping", "etcd")]

        eventually(lambda: slis("collector")[0], equals=200)
        self.assertEqual(slis("other")[0], 403)
        with contextlib.closing(c.connect(tls=c.anonymous())) as connection:
            self.assertEqual(exchange(connection, "GET", "/metrics/slis")[0], 401)
        before = successes()
        c.get("/healthz")
        c.get("/readyz")
        self.assertEqual(successes(), [before[0] + 1, 0])
        text = slis("collector")[1]
        self.assertEqual(total(text, "kubernetes_healthcheck", type="readyz", name="etcd"), 1)
        self.promtool("check", "metrics", input=text)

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
        for name in "pod_scheduling_sli", "scheduling_algorithm", "scheduling_attempt":
            self.assertEqual(total(text, f"scheduler_{name}_duration_seconds_count"), before + 3, name)
        known = set(re.findall("^(?:# TYPE )?([a-z_]+)[ {]", text, re.M))
        board = json.loads((EXAMPLES / "dashboard.json").read_text())
        expressions = [target["expr"] for panel in board["panels"] for target in panel.get("targets", [])]
        expressions += re.findall("expr: (.*(?:\n      .*)*)", (EXAMPLES / "rules.yaml").read_text())
        names = re.sub(r'"[^"]*"|by \([^)]*\)', "", "\n".join(expressions))
        read = set(re.findall(r"\b[a-z]+_[a-z_]+\b(?=[{\[ )]|$)", names, re.M))
        read -= {"histogram_quantile"}
        self.assertGreater(len(read), 20)
        self.assertEqual({name for name in read if not NODES.match(name)} - known, set())
