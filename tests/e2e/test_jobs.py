"""Jobs and CronJobs under kubectl, on simulated nodes whose containers end."""
import json

from cluster import ClusterTest, KubectlMixin, eventually, kubectl_120, kubectl_current
from watchers import log_events


def pod_template(runs_ms=300, exit_code=0):
    return {"metadata": {"annotations": {"sim.logship/runs-ms": str(runs_ms), "sim.logship/exit-code": str(exit_code)}},
            "spec": {"restartPolicy": "Never", "containers": [{"name": "main", "image": "busybox"}]}}


def job(name, template=None, **spec):
    return json.dumps({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name},
                       "spec": {"template": template or pod_template(), **spec}})


def cron_job(name, schedule, **spec):
    return json.dumps({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": name},
                       "spec": {"schedule": schedule, "jobTemplate": {"spec": {"template": pod_template()}}, **spec}})


class Jobs(KubectlMixin):
    """The tests of both classes below."""

    def k(self, *args, **kwargs):
        return self.cluster.kubectl(*args, kubectl=self.binary, **kwargs).stdout

    def kn(self, *args, **kwargs):
        return self.k("-n", self.ns, *args, **kwargs)

    def create(self, manifest):
        self.cluster.create(json.loads(manifest), self.ns)

    def wait(self, what, condition):
        self.kn("wait", f"--for=condition={condition}", what, "--timeout=60s")

    def status(self, name):
        return self.cluster.get(f"/apis/batch/v1/namespaces/{self.ns}/jobs/{name}")["status"]

    def cron_status(self, name):
        return self.cluster.get(f"/apis/batch/v1/namespaces/{self.ns}/cronjobs/{name}")["status"]

    def test_job_of_many_pods_completes(self):
        self.create(job("many", completions=150, parallelism=50))
        self.wait("job/many", "complete")
        status = self.status("many")
        self.assertEqual((status["succeeded"], status["uncountedTerminatedPods"]), (150, {}))
        self.assertRegex(self.kn("get", "jobs"), r"many +(Complete +)?150/150 ")
        names = self.kn("get", "pods", "-l", "batch.kubernetes.io/job-name=many", "-o", "name").split()
        self.assertEqual(len(names), 150)
        text = self.kn("describe", "job/many")
        self.assertRegex(text, r"0 .*/ 150 Succeeded / 0 Failed")
        self.assertRegex(text, r"SuccessfulCreate .*job-controller +Created pod: many-")
        self.kn("delete", "job/many", "--wait=false")
        eventually(lambda: not self.pods())

    def test_failed_pods_fail_their_job(self):
        self.create(job("bad", pod_template(exit_code=7), backoffLimit=0))
        policy = {"rules": [{"action": "FailJob", "onExitCodes": {"operator": "In", "values": [7]}}]}
        self.create(job("worse", pod_template(exit_code=7), podFailurePolicy=policy))
        reasons = {}
        for name in ("bad", "worse"):
            self.wait(f"job/{name}", "failed")
            reasons[name] = next(c["reason"] for c in self.status(name)["conditions"] if c["type"] == "Failed")
        self.assertEqual(reasons, {"bad": "BackoffLimitExceeded", "worse": "PodFailurePolicy"})

    def test_indexed_job_is_suspended_and_resumed(self):
        self.create(job("i", completionMode="Indexed", completions=4, parallelism=4, suspend=True))
        self.wait("job/i", "suspended")
        self.assertEqual(self.pods(), [])
        self.kn("patch", "job/i", "--type=merge", "-p", '{"spec": {"suspend": false}}')
        self.wait("job/i", "complete")
        self.assertEqual(self.status("i")["completedIndexes"], "0-3")
        hosts = [pod["spec"]["hostname"] for pod in self.pods()]
        self.assertEqual(sorted(hosts), ["i-0", "i-1", "i-2", "i-3"])

    def test_cron_job_starts_jobs(self):
        self.create(cron_job("c", "@every 2s", timeZone="Europe/Berlin", successfulJobsHistoryLimit=100))
        eventually(lambda: self.cron_status("c")["lastScheduleTime"])
        started = self.kn("get", "jobs", "-o", "name").split()[0]
        self.wait(started, "complete")
        eventually(lambda: self.cron_status("c")["lastSuccessfulTime"])
        self.kn("create", "job", "by-hand", "--from=cronjob/c")
        self.wait("job/by-hand", "complete")
        events = {e["revision"]: e for e in log_events(self.cluster)}
        event = next(e for e in events.values() if e["kind"] == "pods" and e.get("namespace") == self.ns)
        chain = [event["kind"]]
        while "cause" in event:
            event = events[event["cause"]]
            chain.append(event["kind"])
        self.assertEqual(chain, ["pods", "jobs.batch", "cronjobs.batch"])
        self.assertEqual((event["event"], event["who"]), ("Created", "kubernetes-admin"))

    def test_schedules_that_cannot_run_are_refused(self):
        for schedule, zone, why in (("* * * *", "UTC", "expected exactly 5 fields, found 4: [* * * *]"),
                                    ("@daily", "Mars/Olympus", "unknown time zone Mars/Olympus")):
            done = self.cluster.kubectl("-n", self.ns, "create", "-f", "-", kubectl=self.binary, check=False,
                                        stdin=cron_job("c", schedule, timeZone=zone))
            self.assertIn(why, done.stderr)


class Kubectl120(Jobs, ClusterTest):
    find = staticmethod(kubectl_120)


class KubectlCurrent(Jobs, ClusterTest):
    find = staticmethod(kubectl_current)
