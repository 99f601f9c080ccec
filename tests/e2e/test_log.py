"""`logship log`: every change with its user, time and cause."""
import datetime
import json
import re
import subprocess
import urllib.parse

from cluster import LOGSHIP, ClusterTest, config_map, eventually, replica_set
from workload import CONFIG_MAPS, MERGE, REPLICA_SETS
from watchers import log_events

PODS = "/api/v1/namespaces/default/pods"


class Log(ClusterTest):
    """One short history for all tests: a replica set, one of its pods deleted, two config maps."""
    options = ["--nodes", "0", "--sim-nodes", "3", "--runtime", "sim", "--keyframe-entries", "100"]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        c = cls.cluster
        for path, body in ((REPLICA_SETS, replica_set("web", 3)), (CONFIG_MAPS, config_map("a", k="1")),
                           (CONFIG_MAPS, config_map("b", k="1"))):
            assert c.call("POST", path, body)[0] == 201
        cls.running()
        cls.victim = c.get(PODS)["items"][0]["metadata"]["name"]
        c.call("DELETE", f"{PODS}/{cls.victim}?gracePeriodSeconds=0")
        eventually(lambda: c.call("GET", f"{PODS}/{cls.victim}")[0] == 404)
        cls.running()
        c.call("PATCH", f"{CONFIG_MAPS}/a", {"data": {"k": "2"}}, headers=MERGE)
        c.call("DELETE", f"{CONFIG_MAPS}/a")
        cls.last = c.wait_until_idle()["revision"]

    def setUp(self):
        """Later events, such as a late report from a node, are left out."""
        self.events = self.log()

    def log(self, *args):
        events = log_events(self.cluster, *(() if "--until" in args else ("--until", self.last)), *args)
        return [e for e in events if e["revision"] <= self.last]

    @classmethod
    def running(cls):
        def three():
            phases = [p["status"]["phase"] for p in cls.cluster.get(PODS)["items"]]
            return phases == ["Running"] * 3
        eventually(three)

    def test_every_revision_appears_once_with_user_time_and_object(self):
        revisions = [e["revision"] for e in self.events]
        self.assertEqual(revisions, list(range(1, len(revisions) + 1)))
        for e in self.events:
            self.assertTrue(e["who"] and e["event"] and e["kind"] and e["name"], e)
            self.assertRegex(e["time"], r"^20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")
        times = [e["time"] for e in self.events]
        self.assertEqual(times, sorted(times))

    def test_text_and_json_output_agree(self):
        text = self.cluster.logship("log", "--dir", self.cluster.dir, "--until", self.last).stdout
        text = text.splitlines()
        self.assertEqual(len(text), len(self.events))
        for line, e in zip(text, self.events):
            name = f"{e['namespace']}/{e['name']}" if "namespace" in e else e["name"]
            start = f"{e['revision']} {e['time']} {e['who']} {e['event']} {e['kind']} {name}"
            self.assertTrue(line.startswith(start), (line, start))
            self.assertEqual(line.endswith(f" <- {e.get('cause')}"), "cause" in e, line)

    def test_client_requests_have_a_request_id_and_no_cause(self):
        requests = [e for e in self.events if e["who"] == "kubernetes-admin"]
        events = [(e["event"], e["kind"], e["name"]) for e in requests]
        self.assertEqual(events[:3], [("Created", "replicasets.apps", "web"),
                                      ("Created", "configmaps", "a"), ("Created", "configmaps", "b")])
        self.assertIn(("Removed", "configmaps", "a"), events)
        for e in requests:
            self.assertNotIn("cause", e)
            self.assertRegex(e["request"], "^[0-9a-f]{32}$")

    def test_causes_lead_from_a_running_pod_to_the_request(self):
        by_revision = {e["revision"]: e for e in self.events}
        request = next(e for e in self.events if e["kind"] == "replicasets.apps")
        running = [e for e in self.events if e["kind"] == "pods" and
                   e.get("status", {}).get("phase") == "Running"]
        self.assertGreaterEqual(len(running), 4)
        first = running[0]
        chain = [first]
        while "cause" in chain[-1]:
            self.assertLess(chain[-1]["cause"], chain[-1]["revision"], chain[-1])
            chain.append(by_revision[chain[-1]["cause"]])
        binding = [] if "placedBy" in chain[1] else ["Bound"]  # the cluster may still have been busy with its start
        self.assertEqual([e["event"] for e in chain], ["StatusChanged", *binding, "Created", "Created"])
        self.assertTrue(chain[0]["who"].startswith("system:node:sim-"))
        self.assertIn("scheduler", chain[1].get("placedBy", chain[1]["who"]))
        self.assertIn("replicaset-controller", chain[-2]["who"])
        self.assertEqual(chain[-1], request)

    def test_every_controller_event_leads_to_a_client_or_node(self):
        by_revision = {e["revision"]: e for e in self.events}
        for e in self.events:
            if not re.search("controller|scheduler", e["who"]):
                continue
            if e["kind"] == "namespaces":
                continue  # created when the cluster starts
            origin = e
            while "cause" in origin:
                self.assertLess(origin["cause"], origin["revision"])
                origin = by_revision[origin["cause"]]
            self.assertIsNot(origin, e, f"no cause: {e}")
            outside = origin["who"] == "kubernetes-admin" or origin["who"].startswith("system:node:")
            initial = re.match("namespaces|clusterroles|customresourcedefinitions", origin["kind"])
            self.assertTrue(outside or initial, (e, origin))

    def test_replacement_pod_is_caused_by_the_deletion(self):
        deletions = [e for e in self.events if e["kind"] == "pods" and e["name"] == self.victim and
                     e["who"] == "kubernetes-admin"]
        created = [e for e in self.events if e["kind"] == "pods" and e["event"] == "Created"][-1]
        self.assertIn(created["cause"], [e["revision"] for e in deletions])

    def past(self, question, master=1, **params):
        query = urllib.parse.urlencode({"namespace": "default", **params})
        return self.cluster.get(f"/logship/past/{question}?{query}", master=master)

    def test_changes_have_their_fields(self):
        for master in (1, 2, 3):
            items = self.past("changes", master, resource="cm", name="a")["items"]
            self.assertEqual([(i["change"], i["who"], i["fields"]) for i in items], [
                ("Deleted", "kubernetes-admin", [{"path": "data.k", "old": "2"}]),
                ("Updated", "kubernetes-admin", [{"path": "data.k", "old": "1", "new": "2"}]),
                ("Created", "kubernetes-admin", [{"path": "data.k", "new": "1"}])])
        seen, page = [], {"continue": ""}
        while page["continue"] or not seen:
            page = self.past("changes", resource="pods", order="oldest", limit=3, until=self.last,
                             **{"continue": page["continue"]})
            seen += [i["revision"] for i in page["items"]]
        self.assertEqual(seen, [e["revision"] for e in self.events if e["kind"] == "pods"])

    def test_explanations_lead_to_the_request(self):
        chain = self.past("why", resource="pod", name=self.victim)["chain"]
        self.assertIn("was removed", chain[0]["text"])
        self.assertEqual(chain[-1]["who"], "kubernetes-admin")
        pod = self.cluster.get(PODS)["items"][0]["metadata"]["name"]
        texts = " | ".join(c["text"] for c in self.past("why", resource="pod", name=pod)["chain"])
        self.assertRegex(texts, "became Running.*(placed on node.*created by ReplicaSet web|"
                                "created by ReplicaSet web and placed on node sim-. by the scheduler)")

    def test_differences_between_two_moments(self):
        created = next(e["revision"] for e in self.events if e["name"] == "b")
        items = self.past("diff", resource="cm", since=created, until=self.last)["items"]
        self.assertEqual({i["name"]: i["change"] for i in items}, {"a": "deleted", "b": "created"})

    def test_any_read_as_of_a_moment(self):
        created = next(e for e in self.events if e["name"] == "b")
        server = f"https://127.0.0.1:{self.cluster.port + 1}/logship/at"
        at = f"{server}/{created['revision']}"
        out = self.cluster.kubectl("--server", at, "get", "cm", "a", "-o", "jsonpath={.data.k}")
        self.assertEqual(out.stdout, "1")
        self.cluster.kubectl("--server", at, "describe", "rs", "web")
        for args, text in (((at, "delete", "cm", "b"), "can only be read"),
                           ((f"{server}/2999-01-01", "get", "pods"), "in the future"),
                           ((f"{server}/2001-01-01", "get", "pods"), "begins after"),
                           ((f"{server}/soon", "get", "pods"), "is not a point in time")):
            done = self.cluster.kubectl("--server", *args, check=False)
            self.assertIn(text, done.stderr)

    def test_paths_of_the_past_answer_or_refuse(self):
        for path in ("", "/", "/api", "/apis", "/apis/apps", "/apis/apps/v1", "/version", "/openapi/v2",
                     "/openapi/v3", "/metrics", "/healthz", "/readyz", "/logship/network", "/logship/status",
                     "/logship/log", "/logship/past/changes", "/logship/at/5/api", "/watch", "/api/v1/watch/pods",
                     "/api/v1/pods?watch=1", "/api/v1/nothing", "/api/v1/componentstatuses",
                     "/apis/metrics.k8s.io/v1beta1/nodes", "/api/v1/nodes/sim-0/proxy/", PODS + "/x/log",
                     PODS + "/x/exec", "/apis/apps/v1/namespaces/default/replicasets/web/scale"):
            for moment in (self.last, "now", "soon"):
                status = self.cluster.call("GET", f"/logship/at/{moment}{path}")[0]
                self.assertIn(status, (200, 400, 404, 405, 503), (moment, path))
        self.assertTrue(all(self.cluster.running(f"m{k}") for k in (1, 2, 3)))

    def test_old_secrets_need_a_right_of_their_own(self):
        c = self.cluster
        for manifest in (
                {"kind": "Secret", "apiVersion": "v1", "metadata": {"name": "pw"}, "stringData": {"p": "one"}},
                {"kind": "Secret", "apiVersion": "v1", "metadata": {"name": "pw"}, "stringData": {"p": "two"}}):
            c.apply(json.dumps(manifest))
        c.kubectl("create", "clusterrole", "auditor", "--verb=get", "--non-resource-url=/logship/past/*",
                  "--non-resource-url=/logship/at/*")
        c.kubectl("create", "clusterrole", "secrets", "--verb=get,list", "--resource=secrets")
        c.kubectl("create", "clusterrole", "old-secrets", "--verb=get", "--resource=secrets/past")
        for role in ("auditor", "secrets"):
            c.kubectl("create", "clusterrolebinding", f"ann-{role}", f"--clusterrole={role}", "--user=ann")

        def changed():
            path = "/logship/past/changes?resource=secrets&namespace=default&name=pw&limit=1"
            done = c.kubectl("--as", "ann", "get", "--raw", path, check=False)
            return done.returncode == 0 and json.loads(done.stdout)["items"][0]["fields"]
        eventually(changed)
        self.assertEqual(changed(), [{"path": "data.p", "old": "(hidden)", "new": "(hidden)"}])
        old = ["--as", "ann", "--server", f"https://127.0.0.1:{c.port + c.entry - 1}/logship/at/now", "get", "secrets"]
        self.assertIn("secrets/past", c.kubectl(*old, check=False).stderr)
        c.kubectl("create", "clusterrolebinding", "ann-old", "--clusterrole=old-secrets", "--user=ann")
        eventually(lambda: changed() == [{"path": "data.p", "old": "b25l", "new": "dHdv"}])
        c.kubectl(*old)
        eventually(lambda: "ann read the past: secrets" in str(c.get("/api/v1/namespaces/kube-system/events")))

    def test_a_query_with_a_huge_parameter_is_refused(self):
        self.assertEqual(self.cluster.call("GET", "/logship/past/undo?user=" + "," * 40000)[0], 414)

    def test_filters(self):
        for word in ("pod", "pods", "po", "Pod"):
            self.assertEqual([e for e in self.events if e["kind"] == "pods"],
                             self.log("--kind", word))
        self.assertEqual([e for e in self.events if e["kind"] == "replicasets.apps"],
                         self.log("--kind", "rs"))
        mine = [e for e in self.events if e["name"] == "a"]
        self.assertEqual(self.log("--name", "a"), mine)
        self.assertEqual(self.log("--name", "default/a"), mine)
        self.assertEqual(self.log("--name", "kube-system/a"), [])
        self.assertEqual(self.log("--namespace", "default", "--kind", "cm"),
                         [e for e in self.events
                          if e["kind"] == "configmaps" and e["namespace"] == "default"])
        self.assertEqual(self.log("--last", "3"), self.events[-3:])

    def test_since_and_until_take_revisions_and_times(self):
        self.assertEqual(self.log("--since", 5, "--until", 9), self.events[4:9])
        middle = self.events[len(self.events) // 2]["time"]
        for e in (self.events[len(self.events) // 2], self.events[-1]):
            time = e["time"]
            self.assertEqual(self.log("--since", time),
                             [x for x in self.events if x["time"] >= time])
            self.assertEqual(self.log("--until", time),
                             [x for x in self.events if x["time"] <= time])
        second = middle[:19]
        self.assertEqual(self.log("--since", second + "Z", "--until", second + "Z"),
                         [x for x in self.events if x["time"][:19] == second])
        future = (datetime.datetime.now(datetime.timezone.utc) +
                  datetime.timedelta(days=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
        self.assertEqual(self.log("--since", future), [])
        long_ago = "2020-01-01T00:00:00Z"
        self.assertEqual(self.log("--since", long_ago), self.events)
        self.assertEqual(self.log("--until", long_ago), [])
        server = ["--server", f"https://127.0.0.1:{self.cluster.port}"]
        self.assertEqual(self.log(*server, "--until", long_ago), [])

    def test_masters_serve_the_same_log_as_the_files(self):
        for k in (1, 2, 3):
            server = ["log", "--server", f"https://127.0.0.1:{self.cluster.port + k - 1}", "--dir",
                      self.cluster.dir, "-o", "json"]
            for args in (["--since", "3", "--until", str(len(self.events))],
                         ["--kind", "pods", "--since", self.events[20]["time"], "--until",
                          str(len(self.events))]):
                out = self.cluster.logship(*server, *args).stdout
                self.assertEqual([json.loads(l) for l in out.splitlines()],
                                 self.log(*args))

    def test_invalid_arguments(self):
        server = ["--server", f"https://127.0.0.1:{self.cluster.port}"]
        for source in ([], server):
            for args, text in ((["--since", "yesterday"], "is not a point in time"),
                               (["--kind", "nonsense"], "no kind called 'nonsense'")):
                done = self.cluster.logship("log", "--dir", self.cluster.dir, *source, *args,
                                            check=False)
                self.assertEqual((done.returncode, done.stdout), (1, ""), args)
                self.assertIn(text, done.stderr)
        done = self.cluster.logship("replay", "--dir", self.cluster.dir, "--until",
                                    "2020-01-01T00:00:00Z", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("events that old", done.stderr)
        done = self.cluster.logship("replay", "--dir", self.cluster.dir, "--until", 10**9,
                                    check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("only up to revision", done.stderr)

    def test_follow_shows_new_events(self):
        args = [LOGSHIP, "log", "--dir", str(self.cluster.dir), "--kind", "cm", "--name", "followed",
                "-f"]
        server = ["--server", f"https://127.0.0.1:{self.cluster.port + 1}"]
        readers = [subprocess.Popen(w, stdout=subprocess.PIPE, text=True)
                   for w in (args, args + server)]
        try:
            self.cluster.call("POST", CONFIG_MAPS, config_map("followed"))
            self.cluster.call("DELETE", f"{CONFIG_MAPS}/followed")
            for reader in readers:
                self.assertIn("Created configmaps default/followed", reader.stdout.readline())
                self.assertIn("Removed configmaps default/followed", reader.stdout.readline())
                self.assertIsNone(reader.poll(), "it does not follow any more")
        finally:
            for reader in readers:
                reader.kill()
                reader.communicate()
