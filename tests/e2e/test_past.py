"""`kubectl past` as people type it: names of types and users, wrong names, and what a tired reader must not misread."""
import base64
import json
import re
import subprocess
import tempfile

from cluster import LOGSHIP, ClusterTest, config_map, eventually
from incident_watch import IncidentWatch
from incidents import Stage
from mcp_client import call_tools
from watchers import current_revision, wait_until_stored

CRD = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
       "spec": {"group": "ops.example.com", "versions": [
           {"name": "v1", "served": True, "storage": True,
            "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MAPS = "/api/v1/namespaces/default/configmaps"


def definition(scope, plural, singular, short):
    spec = {"scope": scope, "names": {"plural": plural, "singular": singular, "kind": singular.title(),
                                      "shortNames": [short]}}
    return {**CRD, "metadata": {"name": f"{plural}.ops.example.com"}, "spec": {**CRD["spec"], **spec}}


class Past(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "1", "--runtime", "sim"]
    nodes = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.write("POST", CRDS, definition("Namespaced", "backups", "backup", "bk"))
        cls.write("POST", CRDS, definition("Cluster", "regions", "region", "rg"))
        for place, kind in (("namespaces/default/backups", "Backup"), ("regions", "Region")):
            path = f"/apis/ops.example.com/v1/{place}"
            eventually(lambda path=path: cls.cluster.call("GET", path)[0] == 200)
            cls.write("POST", path, {"apiVersion": "ops.example.com/v1", "kind": kind, "metadata": {"name": "a"}})
        cls.write("POST", "/apis/apps/v1/namespaces/default/deployments",
                  {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
                   "spec": {"replicas": 0, "selector": {"matchLabels": {"a": "b"}}, "template": {
                       "metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}}})

    @classmethod
    def write(cls, method, path, body, **headers):
        status, answer = cls.cluster.call(method, path, body, headers=headers)
        assert status < 300, answer
        return int(answer["metadata"].get("resourceVersion", 0))

    def grant(self, user, resources):
        """The right to the past, and to everything about these resources."""
        rights = "/apis/rbac.authorization.k8s.io/v1/"
        self.write("POST", rights + "clusterroles", {"metadata": {"name": user}, "rules": [
            {"verbs": ["get"], "nonResourceURLs": ["/logship/past/*", "/logship/at/*"]},
            {"verbs": ["*"], "apiGroups": [""], "resources": resources}]})
        self.write("POST", rights + "clusterrolebindings", {
            "metadata": {"name": user}, "subjects": [{"kind": "User", "name": user}],
            "roleRef": {"kind": "ClusterRole", "name": user, "apiGroup": "rbac.authorization.k8s.io"}})
        eventually(lambda: "forbidden" not in self.cluster.logship(
            "past", "changes", "--as", user, "--kubeconfig", self.cluster.kubeconfig, check=False).stderr)

    def past(self, *args, code=0):
        """What was printed, also on stderr."""
        wait_until_stored(self.cluster)
        done = self.cluster.logship("past", *args, "--kubeconfig", self.cluster.kubeconfig, check=False)
        self.assertEqual(done.returncode, code, (args, done.stdout, done.stderr))
        return done.stdout + done.stderr

    def test_types_as_kubectl_prints_them(self):
        names = ("deployment.apps/web", "deployments.v1.apps/web", "backup.ops.example.com/a", "bk/a", "Backup/a",
                 "backups.v1.ops.example.com/a", "region.ops.example.com/a", "rg/a")
        for name in names:
            for verb in ("changes", "why"):
                with self.subTest(verb=verb, name=name):
                    self.assertRegex(self.past(verb, name), r"created")
        self.assertIn("no kind called 'bck'", self.past("changes", "bck/a", code=1))

    def test_an_assistant_never_sees_a_secret(self) -> None:
        """The kubeconfig is the administrator's, who may read all Secrets and their history."""
        self.cluster.create_namespace("assisted")
        secrets = "/api/v1/namespaces/assisted/secrets"
        revisions = []
        for method, path, value in ("POST", secrets, "hunter-one"), ("PUT", f"{secrets}/db", "hunter-two"):
            copies = {"kubectl.kubernetes.io/last-applied-configuration": value, "example.com/copy": value}
            revisions.append(self.write(method, path, {"metadata": {"name": "db", "annotations": copies},
                                                       "stringData": {"password": value}}))
        wait_until_stored(self.cluster)
        secret = {"resource": "secret", "namespace": "assisted", "name": "db"}
        results = call_tools(self.cluster, [
            ("changes", secret), ("diff", {"since": revisions[1], "namespace": "assisted"}), ("blame", secret),
            ("why", secret), ("undo_preview", {"revisions": revisions[1:]}),
            ("get_object", {"resource": "deploy", "name": "web", "at": revisions[0]}),
            ("get_object", {"resource": "rg", "name": "a"}), ("what_broke", {"namespace": "assisted"}),
            ("outages", {"namespace": "assisted"}),
            ("get_object", secret), ("get_object", {"resource": "ns", "name": "assisted/secrets/db"})])
        self.assertEqual([result["isError"] for result in results], 9 * [False] + 2 * [True], results)
        self.assertIn("data.password", results[0]["content"][0]["text"])
        encoded = base64.b64encode(b"hunter").decode()
        self.assertNotRegex(json.dumps(results), f"hunter|{encoded}")
        query = "/logship/past/changes?resource=secrets&namespace=assisted"
        for headers, is_shown in ({}, True), ({"Hide-Secrets": "true"}, False):
            self.assertEqual(encoded in json.dumps(self.cluster.call("GET", query, headers=headers)[1]), is_shown)

    def test_a_header_hides_secrets_and_their_copies_on_every_route(self) -> None:
        self.cluster.create_namespace("hiding")
        for resource, name in ("secrets", "db"), ("configmaps", "sh.helm.release.v1.db.v1"):
            path = f"/api/v1/namespaces/hiding/{resource}"
            revisions = []
            for value, labels in ("planted1", {}), ("planted2", {}), ("planted2", {"a": "b"}):
                copies = dict.fromkeys(("kubectl.kubernetes.io/last-applied-configuration", "a.io/copy", "copy"), value)
                body = {"metadata": {"name": name, "annotations": copies, "labels": labels}, "data": {"key": value}}
                revisions.append(self.write(*(("PUT", f"{path}/{name}") if revisions else ("POST", path)), body))
            wait_until_stored(self.cluster)
            of = f"resource={resource}&namespace=hiding&name={name}"
            queries = [f"changes?{of}", f"blame?{of}", f"diff?{of}&since={revisions[0]}",
                       f"restore?{of}&at={revisions[0]}", f"undo?bodies=true&revisions={revisions[1]}",
                       f"undo?bodies=true&revisions={revisions[2]}"]
            for target in (path, f"{path}/{name}", f"/logship/at/{revisions[0]}{path}",
                           f"{path}?watch=true&timeoutSeconds=1&fieldSelector=metadata.name%3D{name}",
                           *(f"/logship/past/{query}" for query in queries)):
                if "watch" not in target:
                    self.assertIn("planted", str(self.cluster.call("GET", target)), target)
                status, hidden = self.cluster.call("GET", target, headers={"Hide-Secrets": "true"})
                self.assertEqual(status, 403 if "restore" in target else 200, hidden)
                self.assertIn("hidden" if "blame" not in target else "***", str(hidden), target)
                self.assertNotIn("planted", str(hidden), target)
            self.assertNotIn("hidden", str(hidden["items"][0]["patch"]))

    def test_a_watch_sends_an_incident_once_despite_restarts(self) -> None:
        stage = Stage(self.cluster, "watched")
        stage.serve("web")
        stage.patch("sam", "Service", "web", spec={"selector": {"app": "wbe"}})
        stage.wait_endpoints("web", 0)
        wait_until_stored(self.cluster)
        watch = IncidentWatch(self, self.cluster, stage.ns)
        with watch.running(status=503):
            eventually(lambda: watch.rejected)
        self.assertEqual([(line["event"], line["items"][0]["likely"][0]["who"]) for line in watch.printed],
                         [("started", "sam")])
        stage.patch("ivan", "Service", "web", spec={"selector": {"app": "web"}})
        stage.wait_endpoints("web", 2)
        wait_until_stored(self.cluster)
        with watch.running(status=200):
            eventually(lambda: len(watch.accepted) >= 2)
        self.assertEqual([line["event"] for line in watch.printed], ["started", "ended"])
        self.assertEqual([body["id"] for body in watch.accepted], [line["id"] for line in watch.printed])
        self.assertRegex(watch.accepted[0]["text"],
                         "^Outage: `Service web.*`\n```\nLikely cause: Service web was changed .* sam")
        self.assertIn("status 503", watch.stderr)
        self.assertNotIn(watch.TOKEN, watch.stderr)

    def test_a_name_that_never_was(self):
        for verb in (["changes"], ["why"], ["diff", "--since", "1"], ["restore"], ["outages"]):
            name = "svc/web" if verb == ["outages"] else "cm/web"
            with self.subTest(verb=verb):
                self.assertIn(f"there has never been {name} in the namespace nowhere: check the name and -n",
                              self.past(*verb, name, "-n", "nowhere", code=1).replace("services/", "svc/"))

    def test_manifests_of_changed_and_deleted_objects(self):
        """They can be applied: of an object that still exists, too."""
        self.write("POST", MAPS, config_map("flags", mode="safe"))
        safe = self.write("PATCH", f"{MAPS}/flags", {"data": {"more": "x"}},
                          **{"Content-Type": "application/merge-patch+json"})
        self.write("PATCH", f"{MAPS}/flags", {"data": {"mode": "fast"}},
                   **{"Content-Type": "application/merge-patch+json"})
        manifest = self.past("restore", "cm/flags", "--as-of", safe, "--dry-run", "-o", "yaml")
        self.cluster.apply(manifest)
        self.assertEqual(self.cluster.get(f"{MAPS}/flags")["data"], {"mode": "safe", "more": "x"})
        self.cluster.call("DELETE", f"{MAPS}/flags")
        manifest = json.loads(self.past("restore", "cm/flags", "--as-of", safe, "--dry-run", "-o", "json"))
        self.assertEqual(manifest["items"][0]["metadata"], {"name": "flags", "namespace": "default"})

    def test_an_object_that_was_made_anew(self):
        before = self.write("POST", MAPS, config_map("again", a="1"))
        self.cluster.call("DELETE", f"{MAPS}/again")
        self.write("POST", MAPS, config_map("again", a="2"))
        out = self.past("diff", "cm/again", "--since", before + 1)
        self.assertRegex(out, r"configmaps/again +recreated +\S+ +data\.a +1 +2\n")

    def test_changes_of_controllers_and_in_the_name_of_others(self):
        eventually(lambda: "deployment-controller" in self.past("audit", "--user", "deployment-controller"))
        self.assertIn("No changes by carl found", self.past("audit", "--user", "carl"))
        self.cluster.kubectl("--as=carol", "--as-group=system:masters", "create", "configmap", "hers")
        out = self.past("audit", "--user", "carol")
        self.assertRegex(out, r"kubernetes-admin as carol +default +configmaps/hers +\(created\)")
        eventually(lambda: "system:audit" in self.past("changes", "-A"))  # Events about who read the past
        out = self.past("audit", "--user", "kubernetes-admin")
        self.assertIn(" configmaps/hers ", out)
        self.assertNotIn("system:audit", out)
        self.cluster.kubectl("annotate", "configmap", "hers", "a=b")
        self.assertRegex(self.past("changes", "cm/hers"), r"Z? +kubernetes-admin +metadata.annotations")

    def test_changes_by_people_alone(self):
        since = str(current_revision(self.cluster) + 1)
        self.cluster.kubectl("create", "deployment", "by-hand", "--image=web:1")
        eventually(lambda: "replicasets.apps/by-hand" in self.past("changes", "-A"))
        out = self.past("changes", "-A", "--people", "--since", since)
        self.assertIn("deployments.apps/by-hand", out)
        self.assertNotRegex(out, "controller|scheduler|apiserver|system:audit|replicasets")
        self.assertIn("No changes by people found", self.past("changes", "nodes", "--people"))

    def test_a_release_is_one_line_and_status_updates_are_none(self) -> None:
        helm = {"User-Agent": "Helm/4.2.0"}
        secrets = "/api/v1/namespaces/default/secrets"
        marks = {"meta.helm.sh/release-name": "p", "meta.helm.sh/release-namespace": "default"}
        backups = "/apis/ops.example.com/v1/namespaces/default/backups"
        self.write("POST", backups, {"apiVersion": "ops.example.com/v1", "kind": "Backup", "metadata": {"name": "p"}})
        since = str(current_revision(self.cluster) + 1)
        for version, action in ((1, "install"), (2, "upgrade")):
            name = f"sh.helm.release.v1.p.v{version}"
            self.write("POST", secrets, {"metadata": {"name": name, "labels": {"status": f"pending-{action}"}}}, **helm)
            settings = {"metadata": {"name": "p", "annotations": marks}, "data": {"app.conf": action, "mode": action}}
            self.write(*(("POST", MAPS) if version == 1 else ("PUT", MAPS + "/p")), settings, **helm)
            self.write("PUT", f"{secrets}/{name}", {"metadata": {"name": name, "labels": {"status": "deployed"}}},
                       **helm)
        for n in range(3):
            self.write("PATCH", f"{backups}/p", {"status": {"n": n}},
                       **{"Content-Type": "application/merge-patch+json", "User-Agent": "backup-operator/1"})

        out = self.past("changes", "--people", "--since", since, "--limit", "2")
        self.assertEqual(re.findall(r"(?m)^\d+ +\S+ +kubernetes-admin +(.*)", out), [
            "Helm release p, revision 1 to 2, by kubernetes-admin: app.conf, mode",
            "Helm release p was installed as revision 1 by kubernetes-admin: configmaps/p created"])
        self.assertIn("left out (3): --details", out)
        self.assertNotIn("Only the newest", out)
        self.assertIn("Only the newest 1", self.past("changes", "--people", "--since", since, "--limit", "1"))
        self.assertRegex(self.past("changes", "--people", "--since", since, "--details"), r"(?s)status.n.*secrets/sh")
        items = json.loads(self.past("changes", "--people", "--since", since, "-o", "json"))["items"]
        self.assertEqual([i.get("release", {}).get("version") for i in items], [None] * 3 + [2] * 3 + [1] * 3)
        self.assertIn("Helm release p was upgraded to revision 2", self.past("why", "cm/p"))
        self.assertRegex(self.past("blame", "cm/p"), r"Helm p v2 +mode: upgrade")

    def test_a_restore_needs_one_namespace(self):
        self.assertIn("choose one namespace with -n", self.past("restore", "cm/web", "-A", "--as-of", "1", code=2))

    def test_a_restore_that_leaves_out_all_that_was_named(self):
        named = ["cm/kube-root-ca.crt", "--as-of", "now"]
        refusal = "not restored: configmaps/kube-root-ca.crt (the cluster creates it in every namespace)"
        self.assertIn(refusal, self.past("restore", *named, code=1))
        self.assertIn(refusal, self.past("restore", *named, "--dry-run", "-o", "yaml", code=1))
        self.past("restore", "ns/default", "--as-of", "now", "--dry-run")

    def test_a_replay_answers_no_questions(self):
        address = self.cluster.serve_replay(self)
        self.assertIn("it is a replay server, an older version, or not a Logship server",
                      self.past("changes", "--server", f"http://{address}", code=1))

    def test_a_token_that_nobody_knows(self):
        self.assertIn("(401): the given certificate or token has expired",
                      self.past("changes", "--token", "wrong", code=1))

    def test_a_list_that_was_cut_says_so(self):
        for output in ([], ["-o", "json"]):
            self.assertIn("Only the newest 2 shown: --limit 0 shows all.",
                          self.past("changes", "-A", "--limit", "2", *output))
            self.assertNotIn("Only the", self.past("changes", "-A", "--limit", "0", *output))

    def test_ranges_without_anything(self):
        for args, message in (
                (["--since", "99999999"], "revision 99999999 is in the future: the last one is"),
                (["--since", "200", "--until", "100"], "since is '200', which is after until, '100'")):
            for verb in (["changes"], ["diff"], ["audit", "--user", "carol"], ["outages", "kubernetes"]):
                with self.subTest(verb=verb, args=args):
                    self.assertIn(message, self.past(*verb, *args, code=1))

    def test_an_object_that_came_and_went(self):
        before = self.write("POST", MAPS, config_map("brief", a="1"))
        self.cluster.call("DELETE", f"{MAPS}/brief")
        out = self.past("diff", "cm/brief", "--since", before)
        self.assertRegex(out, r"configmaps/brief +created and deleted +kubernetes-admin")

    def test_a_namespace_without_what_one_may_not_read(self):
        self.write("POST", "/api/v1/namespaces", {"metadata": {"name": "team"}})
        self.write("POST", "/api/v1/namespaces/team/configmaps", config_map("plain"))
        whole = self.write("POST", "/api/v1/namespaces/team/secrets", {"metadata": {"name": "hidden"}})
        self.cluster.call("DELETE", "/api/v1/namespaces/team/configmaps/plain")
        self.grant("rita", ["namespaces", "configmaps", "secrets", "serviceaccounts"])
        out = self.past("restore", "ns/team", "--as-of", whole, "--as", "rita", code=1)
        self.assertIn("configmaps/plain created\n", out)
        self.assertRegex(out, r"Nothing was restored of types that you may not read: .*\bsecrets,")
        self.assertNotRegex(out, "endpoints|csistoragecapacities|podcertificaterequests")

    def test_the_cure_for_a_missing_right(self):
        self.write("POST", MAPS, config_map("seen", a="1"))
        self.write("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "db"}, "data": {}})
        self.grant("ann", ["secrets"])
        for verb in ("changes", "why", "restore"):
            out = self.past(verb, "cm/seen", "--as", "ann", code=1)
            self.assertIn("you may not list configmaps in the namespace 'default'", out)
            self.assertNotIn("create clusterrole", out)
        out = self.past("restore", "secret/db", "--as-of", "now", "--as", "ann", code=1)
        self.assertIn("--resource=secrets/past", out)

    def test_the_admin_of_a_namespace_grants_its_history(self) -> None:
        c, maps = self.cluster, "/api/v1/namespaces/crew/configmaps"
        rbac = "/apis/rbac.authorization.k8s.io/v1"

        def bind(place: str, kind: str, role: str, subject: dict[str, str], **headers: str) -> None:
            body = {"metadata": {"name": role}, "roleRef": {"kind": kind, "name": role}, "subjects": [subject]}
            eventually(lambda: c.call("POST", f"{rbac}/{place}", body, headers=headers)[0] == 201)

        def status(path: str) -> int:
            return c.call("GET", f"/logship/{path}", headers={"Impersonate-User": "tom"})[0]

        c.create_namespace("crew")
        before = self.write("POST", maps, config_map("app", a="former-tenant"))
        c.call("DELETE", "/api/v1/namespaces/crew")
        eventually(lambda: c.call("GET", "/api/v1/namespaces/crew")[0] == 404)
        c.create_namespace("crew")
        metadata = {"name": "app", "labels": {"of": "crew"}}
        good = self.write("POST", maps, {"metadata": metadata, "data": {"a": "ours"}})
        bad = self.write("PUT", f"{maps}/app", {"metadata": metadata, "data": {"a": "changed"}})
        tom, ida = {"kind": "User", "name": "tom"}, {"Impersonate-User": "ida"}
        # Tom may list everything in the cluster, so only the scope of the history permission stops him.
        self.write("POST", f"{rbac}/clusterroles", {"metadata": {"name": "lister"}, "rules": [
            {"verbs": ["list"], "apiGroups": ["*"], "resources": ["*"]}]})
        bind("clusterrolebindings", "ClusterRole", "lister", tom)
        bind("namespaces/crew/rolebindings", "ClusterRole", "admin", {"kind": "User", "name": "ida"})
        self.assertIn("kubectl -n crew create rolebinding past --clusterrole=logship:past-reader --user=NAME\n",
                      self.past("changes", "-n", "crew", "--as", "tom", code=1))
        rules = [{"verbs": ["get"], "apiGroups": [""], "resources": ["namespaces/past"]}]
        eventually(lambda: c.call("POST", f"{rbac}/namespaces/crew/roles",
                                  {"metadata": {"name": "past"}, "rules": rules}, headers=ida)[0] == 201)
        bind("namespaces/crew/rolebindings", "Role", "past", tom, **ida)
        eventually(lambda: status("past/changes?namespace=crew") == 200)

        for command in (["changes", "cm/app"], ["blame", "cm/app"], ["diff", "--since", "1"]):
            out = self.past(*command, "-n", "crew", "--as", "tom")
            self.assertIn("changed" if command[0] != "diff" else "configmaps/app", out)
            self.assertNotRegex(out, "former-tenant|deleted|recreated")
        self.assertIn("is false since", self.past("bisect", "cm", "{.data.a}=ours", "--good", str(good),
                                                  "-l", "of=crew", "-n", "crew", "--as", "tom"))
        self.write("POST", MAPS, config_map("elsewhere"))
        plan = c.call("GET", f"/logship/past/undo?namespace=crew&since={bad}", headers={"Impersonate-User": "tom"})[1]
        self.assertEqual(plan["elsewhere"], 0)
        undone = json.loads(self.past("undo", "--revision", str(bad), "--yes", "-o", "json", "-n", "crew",
                                      "--as", "ida"))
        self.assertEqual(c.get(f"{maps}/app")["data"], {"a": "ours"})
        self.past("undo", *undone["takeBack"], "--yes")
        self.assertEqual(c.get(f"{maps}/app")["data"], {"a": "changed"})
        self.assertEqual([status(f"at/{good}{maps}"), status(f"at/{good}/apis")], [200, 200])
        restore = "past/restore?namespace=crew&resource=configmaps&name=app&at="
        self.assertEqual([status(f"{restore}{good}"), status(f"{restore}{before}")], [200, 404])
        refused = [f"at/{before}{maps}", f"at/{good}{MAPS}", f"at/{good}/api/v1/configmaps", f"at/{good}/api/v1/nodes",
                   f"at/{good}/api/v1/namespaces/crew/secrets", f"at/{good}/logship/overview", "log?namespace=crew",
                   "past/changes", "past/changes?namespace=default", "past/erase?namespace=crew",
                   "past/restore?namespace=crew&resource=nodes&name=sim-0",
                   "past/blame?namespace=crew&resource=nodes&name=sim-0",
                   "past/blame?namespace=crew&resource=namespaces&name=default"]
        self.assertEqual({path: status(path) for path in refused}, dict.fromkeys(refused, 403))
        self.assertIn(status("past/blame?namespace=crew&resource=regions.ops.example.com&name=a"), (403, 404))
        self.assertIn(status("past/restore?namespace=crew&resource=regions.ops.example.com&name=a"), (403, 404))
        self.assertEqual(status(f"at/{good}/apis/ops.example.com/v1/namespaces/crew/regions"), 404)

    def test_why_there_are_too_few_pods(self):
        self.write("POST", "/api/v1/namespaces", {"metadata": {"name": "tight"}})
        self.write("POST", "/api/v1/namespaces/tight/resourcequotas",
                   {"metadata": {"name": "few"}, "spec": {"hard": {"pods": "0"}}})
        self.cluster.kubectl("create", "deployment", "web", "--image=i", "-n", "tight")
        eventually(lambda: "Deployment web lacks pods: pods " in self.past("why", "deploy/web", "-n", "tight"))
        self.assertIn("exceeded quota: few", self.past("why", "deploy/web", "-n", "tight"))

    def test_why_a_secret_is_as_it_is(self):
        secrets = "/api/v1/namespaces/default/secrets"
        self.write("POST", secrets, {"metadata": {"name": "turned"}, "stringData": {"a": "1"}})
        self.write("PUT", f"{secrets}/turned", {"metadata": {"name": "turned"}, "stringData": {"a": "2"}})
        self.assertIn("Secret turned was changed by kubernetes-admin: its values\n", self.past("why", "secret/turned"))

    def test_why_a_job_failed(self):
        self.write("POST", "/apis/batch/v1/namespaces/default/jobs", {
            "metadata": {"name": "late"}, "spec": {"activeDeadlineSeconds": 1, "template": {"spec": {
                "restartPolicy": "Never", "containers": [{"name": "c", "image": "i"}]}}}})
        eventually(lambda: "Job late failed: Job was active longer than" in self.past("why", "job/late"))
        events = "/api/v1/namespaces/default/events?fieldSelector=involvedObject.name%3Dlate"
        eventually(lambda: "active longer" in str(self.cluster.get(events)["items"]))
        self.assertEqual(self.past("why", "job/late").count("active longer"), 1, "said twice")

    def test_why_a_claim_has_no_volume(self):
        self.write("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {
            "metadata": {"name": "data"}, "spec": {"storageClassName": "gold", "accessModes": ["ReadWriteOnce"],
                                                   "resources": {"requests": {"storage": "1Gi"}}}})
        eventually(lambda: 'PersistentVolumeClaim data has a problem: storageclass.storage.k8s.io "gold" not found '
                   "(ProvisioningFailed)" in self.past("why", "pvc/data"))

    def test_what_was_added_to_a_namespace(self):
        """It is listed and stays, and goes if that is wanted; but not what has data or is made by the cluster."""
        self.cluster.create_namespace("payments")
        maps = "/api/v1/namespaces/payments/configmaps"
        policies = "/apis/networking.k8s.io/v1/namespaces/payments/networkpolicies"
        calm = self.write("POST", maps, config_map("notes", a="1"))
        self.write("POST", policies, {"metadata": {"name": "deny"}, "spec": {"podSelector": {}}})
        self.write("POST", "/api/v1/namespaces/payments/persistentvolumeclaims", {
            "metadata": {"name": "data"}, "spec": {"storageClassName": "gold", "accessModes": ["ReadWriteOnce"],
                                                   "resources": {"requests": {"storage": "1Gi"}}}})
        self.write("DELETE", f"{maps}/notes", None)
        restore = ("restore", "ns/payments", "--as-of", calm)
        policy = "networkpolicies.networking.k8s.io/deny was added later"
        for options in (["--dry-run"], []):
            out = self.past(*restore, *options)
            self.assertRegex(out, rf"configmaps/notes created[^$]*{policy}, and stays")
            self.assertIn("2 added later: pass --remove-added to delete them", out)
        self.assertIn(f"{policy}: deleted (dry run)\n", self.past(*restore, "--dry-run", "--remove-added"))
        self.assertEqual(self.cluster.call("GET", f"{policies}/deny")[0], 200)
        out = self.past(*restore, "--remove-added")
        self.assertIn(f"{policy}: deleted\n", out)
        self.assertIn("persistentvolumeclaims/data was added later, and stays: its data would be lost", out)
        self.assertEqual(self.cluster.call("GET", f"{policies}/deny")[0], 404)

    def test_drift_without_manifests(self):
        with tempfile.TemporaryDirectory() as folder:
            self.assertIn(f"{folder} has no manifests; use -R", self.past("drift", "-f", folder, code=2))

    def test_the_log_reads_times_as_utc_and_says_so(self):
        directory = ("--dir", self.cluster.dir)
        for verb in (["log"], ["log", *directory], ["replay", *directory]):
            with self.subTest(verb=verb):
                def say(moment, verb=verb):
                    access = [] if "--dir" in verb else ["--kubeconfig", self.cluster.kubeconfig]
                    return subprocess.run([LOGSHIP, *verb, "--until", moment, *access], capture_output=True, text=True,
                                          env={"TZ": "Asia/Tokyo"}).stderr
                self.assertIn("--until 2026-01-02T12:00 is read as UTC. For your local time, write "
                              "2026-01-02T03:00:00Z\n", say("2026-01-02T12:00"))
                self.assertNotIn("UTC", say("2026-01-02T12:00Z") + say("0s") + say("200"))
        out = self.cluster.logship("log", *directory, "--name", "nobody/nothing")
        self.assertEqual((out.stdout, out.stderr), ("", "No events found.\n"))

    def test_a_deleted_service_is_down(self):
        services = "/api/v1/namespaces/default/services"
        self.write("POST", "/api/v1/namespaces/default/pods",
                   {"metadata": {"name": "p", "labels": {"app": "shop"}},
                    "spec": {"containers": [{"name": "c", "image": "i"}]}})
        service = {"metadata": {"name": "shop"}, "spec": {"selector": {"app": "shop"}, "ports": [{"port": 80}]}}
        self.write("POST", services, service)
        eventually(lambda: self.cluster.get("/api/v1/namespaces/default/endpoints/shop").get("subsets"))
        up = current_revision(self.cluster) + 1
        self.assertIn("The Service had endpoints all the time", self.past("outages", "shop", "--since", up))
        self.cluster.kubectl("--as=erin", "--as-group=system:masters", "delete", "service", "shop")
        eventually(lambda: self.cluster.call("GET", "/api/v1/namespaces/default/endpoints/shop")[0] == 404)
        down = current_revision(self.cluster) + 1
        for since in (up, down):
            self.assertRegex(self.past("outages", "shop", "--since", since),
                             r"\(still\) +\S+ +Service shop was removed by kubernetes-admin as erin\n")
        self.write("POST", services, service)
        eventually(lambda: self.cluster.get("/api/v1/namespaces/default/endpoints/shop").get("subsets"))
        out = self.past("outages", "shop", "--since", up)
        self.assertNotIn("(still)", out)
        self.assertEqual(out.count("Service shop was removed"), 1, out)

    def test_a_service_without_endpoints_of_its_own(self):
        self.write("POST", "/api/v1/namespaces/default/services",
                   {"metadata": {"name": "away"}, "spec": {"type": "ExternalName", "externalName": "a.example"}})
        self.assertIn("The Service never had endpoints", self.past("outages", "away"))


if __name__ == "__main__":
    import unittest
    unittest.main()
