"""An auditor's questions: who had a permission, the roles of earlier states, exports, and fresh answers."""
import contextlib
import csv
import http.client
import io
import json
import os
import random
import signal
import subprocess
import urllib.parse
from typing import Any

from cluster import LOGSHIP, ClusterTest, config_map, eventually, exchange, seed
from workload import CONFIG_MAPS
from mcp_client import call_tools

Json = dict[str, Any]
RBAC = "rbac.authorization.k8s.io"
REVIEWS = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
READ_SECRETS = {"verbs": ["get", "list"], "apiGroups": [""], "resources": ["secrets"]}
HISTORY = {"verbs": ["get"], "nonResourceURLs": ["/logship/past/*", "/logship/at/*"]}


def binding(role: str, *users: str) -> Json:
    kind, name = role.split("/")
    return {"roleRef": {"apiGroup": RBAC, "kind": kind, "name": name},
            "subjects": [{"kind": "User", "name": user} for user in users]}


class Auditor(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "0", "--audit", "secret-reads"]
    nodes = 0

    def put(self, path: str, body: Json | None, by: str = "root", **labels: str) -> int:
        """Creates, replaces or deletes [NAMESPACE/]RESOURCE/NAME. Returns a revision that includes the change."""
        url = f"/apis/{RBAC}/v1/{'namespaces/' if path.count('/') == 2 else ''}{path}"
        collection, name = url.rsplit("/", 1)
        headers = {"Impersonate-User": by, "Impersonate-Group": "system:masters"}
        if body is None:
            self.cluster.call("DELETE", url, headers=headers)
        else:
            body = {"metadata": {"name": name, "labels": labels}, **body}
            status, answer = self.cluster.call("PUT", url, body, headers=headers)
            if status in (404, 422):  # The role of a binding is immutable.
                self.cluster.call("DELETE", url, headers=headers)
                status, answer = self.cluster.call("POST", collection, body, headers=headers)
            self.assertLess(status, 300, answer)
        return int(self.cluster.get(CONFIG_MAPS)["metadata"]["resourceVersion"])

    def past(self, *args: object, code: int = 0) -> str:
        done = subprocess.run([LOGSHIP, "past", *map(str, args), "--kubeconfig", self.cluster.kubeconfig],
                              capture_output=True, timeout=120)
        self.assertEqual(done.returncode, code, done.stderr)
        return (done.stderr if code else done.stdout).decode("utf-8-sig")

    def rows(self, *args: object) -> list[Json]:
        return list(csv.DictReader(io.StringIO(self.past(*args, "-o", "csv"), newline=""), strict=True))

    def test_who_can_agrees_with_the_authorizer(self) -> None:
        c, rnd = self.cluster, random.Random(seed())
        subjects = {"u": {"kind": "User", "name": "u"}, "g": {"kind": "Group", "name": "g"},
                    "system:serviceaccount:one:s": {"kind": "ServiceAccount", "name": "s", "namespace": "one"}}
        questions = [{"verb": "get", "resource": "pods", "namespace": "one"},
                     {"verb": "get", "resource": "pods", "namespace": "two", "name": "a"},
                     {"verb": "get", "resource": "pods", "namespace": "one", "subresource": "log"},
                     {"verb": "get", "resource": "namespaces", "namespace": "one", "name": "one"},
                     {"verb": "list", "resource": "nodes"}, {"verb": "get", "path": "/random/x"}]
        paths = ["clusterroles/r", "clusterroles/s", "one/roles/r", "two/roles/r", "clusterrolebindings/b",
                 "one/rolebindings/b", "one/rolebindings/c", "two/rolebindings/b"]

        def random_body(path: str) -> Json:
            if "bindings" in path:
                role = rnd.choice(["ClusterRole/r", "ClusterRole/s"] + ["Role/r"] * ("cluster" not in path))
                return {**binding(role), "subjects": rnd.choices(list(subjects.values()), k=rnd.randrange(4))}
            rules = [{"verbs": [rnd.choice(["get", "list", "*"])], "apiGroups": [rnd.choice(["", "*", "apps"])],
                      "resources": rnd.sample(["pods", "*/log", "nodes", "namespaces", "*"], 2),
                      "resourceNames": rnd.choice([[], [], ["a"]])} for _ in range(2)]
            urls = [{"verbs": ["get"], "nonResourceURLs": [rnd.choice(["/random/*", "/random"])]}]
            return {"rules": rules + urls * ("cluster" in path)}

        def reviewed(question: Json, prefix: str = "") -> set[str]:
            spec = {"nonResourceAttributes" if "path" in question else "resourceAttributes": question}
            return {name for name in subjects if c.call("POST", prefix + REVIEWS, {"spec": {
                **spec, **({"groups": [name]} if name == "g" else {"user": name})}})[1]["status"]["allowed"]}

        def listed(question: Json, **times: int) -> set[str]:
            answer = c.get("/logship/past/who-can?" + urllib.parse.urlencode({**question, **times}))
            return {item["subject"]["name"] for item in answer["items"]} & set(subjects)

        for namespace in "one", "two":
            c.create_namespace(namespace)
        for path in paths:
            self.addCleanup(self.put, path, None)
        steps = []
        for path in paths + rnd.choices(paths, k=32):
            revision = self.put(path, random_body(path) if rnd.random() < 0.85 else None)
            steps.append((revision, [reviewed(question) for question in questions]))
        self.assertTrue(any(any(allowed) for _, allowed in steps))
        for i, question in enumerate(questions):
            for revision, allowed in steps:
                self.assertEqual(listed(question, at=revision), allowed[i], (question, revision))
            for start in range(0, len(steps), 10):
                period = steps[start:start + 4]
                self.assertEqual(listed(question, since=period[0][0] + 1, until=period[-1][0]),
                                 set().union(*(allowed[i] for _, allowed in period)))
                self.assertEqual(reviewed(question, f"/logship/at/{period[0][0]}"), period[0][1][i])

    def test_who_can_names_the_change_that_completed_the_permission(self) -> None:
        self.cluster.create_namespace("pay")
        self.put("pay/roles/r", {"rules": []})
        self.put("pay/rolebindings/b", binding("Role/r", "ann"))
        self.put("pay/roles/r", {"rules": [READ_SECRETS]}, "ruler")
        self.put("pay/rolebindings/b", binding("Role/r", "bob", "ann"), "adder")
        self.put("pay/roles/r", {"rules": [{**READ_SECRETS, "verbs": ["*"]}]}, "innocent")
        self.put("pay/rolebindings/b", None, "remover")
        self.put("pay/rolebindings/b", binding("Role/r", "ann"), "restorer")
        self.put("pay/rolebindings/c", binding("ClusterRole/outer", "cat"))
        for name, labels in ("outer", {}), ("inner", {"into": "outer"}):
            selectors = {"clusterRoleSelectors": [{"matchLabels": {"into": name}}]}
            self.put(f"clusterroles/{name}", {"aggregationRule": selectors}, "root", **labels)
        self.put("clusterroles/part", {"rules": [READ_SECRETS]}, "innocent")
        for by, labels in ("labeler", {"into": "inner"}), ("unlabeler", {}):
            self.put("clusterroles/part", {"rules": [READ_SECRETS]}, by, **labels)
            eventually(lambda: bool(self.cluster.get(f"/apis/{RBAC}/v1/clusterroles/outer").get("rules")),
                       equals=bool(labels))
        question = "who-can", "get", "secret/db", "-n", "pay"
        rows = self.rows(*question, "--since", 1)
        self.assertEqual([(r["subject"], r["grantedBy"], r["revokedBy"]) for r in rows if r["namespace"]],
                         [("ann", "ruler", "remover"), ("ann", "restorer", ""), ("bob", "adder", "remover"),
                          ("cat", "labeler", "unlabeler")])
        self.assertEqual([r["subject"] for r in rows if not r["binding"]], ["system:masters", "system:nodes"])
        self.assertRegex(self.past(*question), r"ann +RoleBinding/b +Role/r .* kubernetes-admin as restorer +created")
        self.assertRegex(self.past("changes", "rolebindings", "-n", "pay"),
                         r"\(deleted\)\n.* Role r +<none>\n.* User bob +<none>\n")
        result, = call_tools(self.cluster, [("who_can", {"verb": "get", "resource": "secret", "namespace": "pay"})])
        self.assertIn("restorer", result["content"][0]["text"])

        self.put("clusterroles/history", {"rules": [HISTORY]})
        self.put("clusterrolebindings/history", binding("ClusterRole/history", "outsider"))
        for role in "admin", "logship:past-reader":
            self.put(f"pay/rolebindings/{role}", binding(f"ClusterRole/{role}", "owner"))
        for asker, visible in ("outsider", []), ("owner", ["ann", "owner"]):
            answer = json.loads(self.past(*question, "--as", asker, "-o", "json"))
            self.assertEqual([i["subject"]["name"] for i in answer["items"] if "binding" in i], visible)
            self.assertTrue(answer["incomplete"])

        for mistake, text in ((("secrts",), "no resource called"), (("pods", "--at", "2001-01-01"), "log begins"),
                              (("pods", "--at", 10 ** 8), "in the future")):
            self.assertIn(text, self.past("who-can", "get", *mistake, code=1))

    def test_who_can_omits_nobody_silently(self) -> None:
        def notes(*args: object) -> str:
            return " ".join(json.loads(self.past("who-can", "get", *args, "-o", "json"))["notes"])

        self.cluster.create_namespace("gone")
        self.put("gone/roles/r", {"rules": [
            {**READ_SECRETS, "resourceNames": ["db"]},
            {"verbs": ["*"], "apiGroups": [""], "resources": ["pods/exec", "namespaces", "namespaces/past"]},
            {"verbs": ["*"], "apiGroups": [""], "resources": ["replicationcontrollers/scale"]}]})
        then = self.put("gone/rolebindings/b", binding("Role/r", "dan"))
        for question, allowed in (("create pods/exec", True), ("get pods exec", False), ("get pod/exec", False),
                                  ("update replicationcontrollers/scale", True),
                                  ("delete namespaces", True), ("get namespaces/past", True),
                                  ("list namespaces", False), ("delete namespace/default", False)):
            rows = self.rows("who-can", *question.split(), "-n", "gone")
            self.assertEqual("dan" in [row["subject"] for row in rows], allowed, question)
        self.assertRegex(notes("secrets", "-A"), "list and watch.* User dan .* in gone only .* of Role r")
        self.cluster.kubectl("delete", "namespace", "gone")
        self.assertIn("no such namespace", notes("pods", "-n", "gone"))
        self.assertIn("no such namespace", notes("pods", "-n", "gnoe", "--since", 1))
        for times in ("--at", then), ("--since", then), ("--since", 1):
            self.assertNotIn("no such namespace", notes("pods", "-n", "gone", *times))

    def test_an_earlier_state_has_the_roles_of_its_time(self) -> None:
        c, secrets = self.cluster, "/api/v1/namespaces/default/secrets"
        self.put("default/roles/r", {"rules": [READ_SECRETS]})
        then = self.put("default/rolebindings/b", binding("Role/r", "former"))
        self.put("default/rolebindings/b", binding("Role/r", "later"))
        c.get("/logship/past/timeline")  # This waits until the change is in the master's files.
        replay = c.serve_replay(self, then)
        for server in (["--server", f"https://127.0.0.1:{c.port}/logship/at/{then}"],
                       ["--server", f"http://{replay}", "--kubeconfig", os.devnull]):
            for user, answer in ("former", "yes\n"), ("later", "no\n"):
                done = c.kubectl(*server, "auth", "can-i", "get", "secrets", "--as", user, check=False)
                self.assertEqual(done.stdout, answer, done.stderr)
            self.assertRegex(c.kubectl(*server, "auth", "can-i", "--list", "--as", "former").stdout, "secrets .*get")
        with contextlib.closing(http.client.HTTPConnection(replay, timeout=20)) as connection:
            for user, status in ("former", 200), ("later", 403):
                self.assertEqual(exchange(connection, "GET", secrets, None, {"Impersonate-User": user})[0], status)
        # Nobody regains a revoked permission, and a review needs the permission to read history.
        self.assertEqual(c.call("GET", f"/logship/at/{then}{secrets}", headers={"Impersonate-User": "former"})[0], 403)
        token = c.call("POST", "/api/v1/namespaces/default/serviceaccounts/default/token", {"spec": {}})[1]
        with contextlib.closing(c.connect(tls=c.anonymous())) as connection:
            path = f"/logship/at/{then}/apis/authorization.k8s.io/v1/selfsubjectrulesreviews"
            self.assertEqual(exchange(connection, "POST", path, {"spec": {"namespace": "default"}},
                                      {"Authorization": f"Bearer {token['status']['token']}"})[0], 403)

    def test_csv_keeps_text_as_text(self) -> None:
        c, rnd = self.cluster, random.Random(seed())
        risky = ["=1+1", "+1", "-1", "@a", " =1", "\t=1", "\r=1", "\n=1", "\u00a0=1", "\uff1d1", "007", "1e5",
                 "2024-01", "mar-1", "TRUE", "(5)", "$5", "'quoted", '"=1']
        plain = ["", "Zoë", "Émile", "東京", "market-1", 'a,"b"\r\nc', "x" * 5000]
        noise = ["".join(rnd.choices("a1=\"',;\r\n\t é", k=rnd.randrange(8))) for _ in range(200)]
        data = {f"k{i}": text for i, text in enumerate(risky + plain + noise)}
        c.create(config_map("007", **data))
        c.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "pw"}, "data": {"p": "aHVudGVy"}})
        rows = self.rows("changes", "cm/007")
        cells = {data[row["field"].removeprefix("data.")]: row["new"] for row in rows}
        self.assertEqual([cells[text] for text in risky + plain], ["'" + text for text in risky] + plain)
        for text in noise:
            self.assertEqual(cells[text].removeprefix("'"), text)
            self.assertRegex(cells[text], r"^([aé']|\Z)")
        self.assertEqual(rows[0]["name"], "'007")
        self.assertRegex(rows[0]["time"], r"^\d{4}-.*T.*Z$")
        for command in (["changes"], ["audit", "--user", "kubernetes-admin"], ["trail", "kubernetes-admin"],
                        ["search", "market-1"], ["diff", "--since", "1h"], ["why", "cm/007"]):
            for clusters in [], ["--clusters", "m1"]:
                rows = self.rows(*command, *clusters)
                self.assertIn(("'007", "m1" if clusters else None), [(r["name"], r.get("cluster")) for r in rows])
                self.assertNotIn("aHVudGVy", str(rows))
        self.assertIn("namespace,name,", self.past("outages", "-o", "csv"))
        c.get("/api/v1/namespaces/default/secrets/pw")
        self.assertIn(("kubernetes-admin", "get", "default", "pw", ""),
                      [(r["who"], r["verb"], r["namespace"], r["name"], r["workload"]) for r in self.rows("access")])

    def read(self, master: int, path: str) -> tuple[str, bool]:
        """Returns the response, and whether it warns that it may be stale."""
        with contextlib.closing(self.cluster.connect(master)) as connection:
            connection.request("GET", path)
            response = connection.getresponse()
            self.assertEqual(response.status, 200)
            return response.read().decode(), "may be stale" in response.getheader("Warning", "")

    def test_writes_are_in_the_history_of_a_lagging_master_or_it_warns(self) -> None:
        c = self.cluster
        paths = [f"/logship/at/now{CONFIG_MAPS}", "/logship/log?kind=cm", "/logship/past/changes?until=now"]
        for i, path in enumerate(paths):
            leader = int(c.leader()[1:])
            follower = leader % 3 + 1
            c.kill(f"m{follower}", signal.SIGSTOP, settle=False)
            try:
                for k in range(20):
                    self.assertEqual(c.call("POST", CONFIG_MAPS, config_map(f"lag-{i}-{k}"), master=leader)[0], 201)
            finally:
                c.kill(f"m{follower}", signal.SIGCONT, settle=False)
            self.assertIn(f"lag-{i}-19", eventually(lambda: not (seen := self.read(follower, path))[1] and seen[0]))
        c.create(config_map("latest"))
        self.assertIn("latest", self.past("get", "cm", "--at", "now"))

        self.addCleanup(c.up)
        c.kill([f"m{k}" for k in (1, 2, 3) if k != follower], settle=False)
        for path in paths:
            text, warns = self.read(follower, path)
            self.assertIn("lag-2-19", text)
            self.assertTrue(warns, path)
        self.assertIn("stale", json.loads(text))
