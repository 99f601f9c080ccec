"""Custom kinds whose versions a webhook converts: writes, reads, lists, watches, admission and the past."""
import json
import urllib.request

from advice import advised, status as ask_status
from cluster import ClusterTest, eventually
from webhook_server import WebhookServer, configuration, patch

GROUP = "convert.example.com"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MERGE = {"Content-Type": "application/merge-patch+json"}
TEXT, NUMBER = {"type": "string"}, {"type": "integer"}


def version(name, storage, spec, status, replicas, **more):
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": spec},
                                               "status": {"type": "object", "properties": status}}}
    scale = {"specReplicasPath": f".spec.{replicas}", "statusReplicasPath": f".status.{next(iter(status))}"}
    return {"name": name, "served": True, "storage": storage, "schema": {"openAPIV3Schema": schema},
            "subresources": {"status": {}, "scale": scale}, **more}


def versions(storage):
    return [version("v1", storage == "v1", {"address": TEXT, "size": NUMBER}, {"up": NUMBER}, "size"),
            version("v2", storage == "v2", {"host": TEXT, "port": TEXT, "replicas": NUMBER}, {"ready": NUMBER},
                    "replicas", selectableFields=[{"jsonPath": ".spec.host"}])]


def converted(site, wanted):
    spec, status = site["spec"], site.get("status")
    assert site["apiVersion"] != wanted
    if wanted.endswith("v2"):
        host, port = spec["address"].split(":")
        spec, status = {"host": host, "port": port, "replicas": spec["size"]}, status and {"ready": status["up"]}
    else:
        spec = {"address": f"{spec['host']}:{spec['port']}", "size": spec["replicas"]}
        status = status and {"up": status["ready"]}
    return {**site, "apiVersion": wanted, "spec": spec, **({"status": status} if status else {})}


def convert(request):
    return {"result": {"status": "Success"},
            "convertedObjects": [converted(site, request["desiredAPIVersion"]) for site in request["objects"]]}


class Conversion(ClusterTest):
    options = ["--nodes", "0"]
    nodes = 0

    def setUp(self):
        """Each test has a kind of its own."""
        self.kind = "Site" + "".join(self.id().split("_")[-2:])
        self.plural = self.kind.lower() + "s"
        self.definition = f"{DEFINITIONS}/{self.plural}.{GROUP}"
        self.server = WebhookServer(self, convert=convert)
        self.conversion = {"strategy": "Webhook", "webhook": {
            "conversionReviewVersions": ["v1"], "clientConfig": self.server.webhook("convert")["clientConfig"]}}

    def define(self, given=None, conversion=None):
        self.cluster.create({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                             "metadata": {"name": f"{self.plural}.{GROUP}"},
                             "spec": {"group": GROUP, "scope": "Namespaced", "versions": given or versions("v1"),
                                      "names": {"kind": self.kind, "plural": self.plural},
                                      "conversion": conversion or self.conversion}}, None)
        eventually(lambda: self.cluster.get(self.path("v1")))

    def path(self, of, rest=""):
        return f"/apis/{GROUP}/{of}/namespaces/default/{self.plural}{rest}"

    def post(self, of, name, **spec):
        return self.cluster.call("POST", self.path(of), {"apiVersion": f"{GROUP}/{of}", "kind": self.kind,
                                                         "metadata": {"name": name}, "spec": spec})

    def old(self, name, host="a"):
        status, made = self.post("v1", name, address=f"{host}:80", size=1)
        self.assertEqual(status, 201, made)
        return made

    def change(self, path, body):
        status, answer = self.cluster.call("PATCH", path, body, headers=MERGE)
        self.assertEqual(status, 200, answer)
        return answer

    def calls(self):
        return len(self.server.requests("convert"))

    def test_every_write_is_stored_in_one_version_and_read_in_all(self):
        self.define()
        status, made = self.post("v2", "s", host="a", port="80", replicas=1)
        self.assertEqual((status, made["spec"]), (201, {"host": "a", "port": "80", "replicas": 1}), made)
        self.change(self.path("v2", "/s"), {"spec": {"port": "81"}})
        self.change(self.path("v2", "/s/scale"), {"spec": {"replicas": 3}})
        last = self.change(self.path("v2", "/s/status"), {"status": {"ready": 2}})
        self.assertEqual((last["status"], last["metadata"]["generation"]), ({"ready": 2}, 3))
        self.assertEqual(self.change(self.path("v2", "/s"), {"spec": {"port": "81"}}), last)
        self.assertEqual(self.cluster.get(self.path("v2", "/s/scale"))["status"]["replicas"], 2)
        calls = self.calls()
        self.assertEqual(self.cluster.get(self.path("v2", "/s")), last)
        stored = self.cluster.get(self.path("v1", "/s"), master=self.cluster.entry % 3 + 1)
        self.assertEqual((stored["spec"], stored["status"]), ({"address": "a:81", "size": 3}, {"up": 2}))
        self.assertEqual(self.calls(), calls)
        then = self.cluster.get(f"/logship/at/{made['metadata']['resourceVersion']}" + self.path("v2", "/s"), master=3)
        self.assertEqual(then, made)
        self.change(self.path("v2", "/s"), {"metadata": {"finalizers": ["example.com/hold"]}})
        self.assertEqual(self.cluster.call("DELETE", self.path("v2", "/s"))[1]["spec"]["host"], "a")
        self.assertEqual(self.change(self.path("v2", "/s"), {"metadata": {"finalizers": None}})["spec"]["host"], "a")
        self.assertEqual(self.cluster.call("GET", self.path("v1", "/s"))[0], 404)

    def apply(self, of, manager, spec):
        site = {"apiVersion": f"{GROUP}/{of}", "kind": self.kind, "metadata": {"name": "s"}, "spec": spec}
        return self.cluster.call("PATCH", self.path(of, f"/s?fieldManager={manager}"), site,
                                 headers={"Content-Type": "application/apply-patch+yaml"})

    def test_owners_of_fields_are_followed_across_renames(self):
        def rename(site, wanted):
            old, new = ("size", "replicas") if wanted.endswith("v2") else ("replicas", "size")
            spec = {new: site["spec"][old]} if old in site.get("spec", {}) else {}
            return {**site, "apiVersion": wanted, "spec": spec}
        self.server.answers["convert"] = lambda request: {"result": {"status": "Success"}, "convertedObjects": [
            rename(site, request["desiredAPIVersion"]) for site in request["objects"]]}
        self.define()
        self.assertEqual(self.apply("v1", "git", {"size": 1})[0], 201)
        status, refusal = self.apply("v2", "other", {"replicas": 2})
        self.assertEqual((status, [cause["field"] for cause in refusal["details"]["causes"]]), (409, [".spec.size"]))
        status, moved = self.apply("v2", "git", {})
        self.assertEqual((status, moved["spec"]), (200, {}), moved)
        self.assertEqual(self.apply("v1", "git", {"size": 1})[0], 200)
        taken = self.change(self.path("v2", "/s?fieldManager=editor"), {"spec": {"replicas": 3}})
        self.assertEqual([entry["manager"] for entry in taken["metadata"]["managedFields"]], ["editor"])

    def test_status_names_a_webhook_while_it_fails(self):
        self.define()
        self.old("s")
        self.server.answers["convert"] = lambda request: b"no review"
        self.assertEqual(self.cluster.call("GET", self.path("v2", "/s"), master=2)[0], 500)
        problem = advised(self.cluster, "REPAIR_CONVERSION", f"of {self.plural}")
        self.assertIn("clientConfig", problem.follow("kubectl get").stdout)
        self.server.answers["convert"] = convert
        self.cluster.get(self.path("v2", "/s"), master=2)
        eventually(lambda: "nodes are ready" in (shown := ask_status(self.cluster).stdout) and self.plural not in shown)

    def test_a_list_is_one_call_and_selectors_see_the_clients_version(self):
        self.define()
        for number in range(5):
            self.old(f"s{number}", host="ab"[number % 2])
        first = self.cluster.get(self.path("v2", "?limit=2"))
        rest = self.cluster.get(self.path("v2", f"?limit=3&continue={first['metadata']['continue']}"))
        self.assertEqual([site["spec"]["host"] for site in first["items"] + rest["items"]], list("ababa"))
        self.assertEqual([len(r["objects"]) for r in self.server.requests("convert")], [3, 2])
        self.assertNotIn("continue", rest["metadata"])
        chosen = self.path("v2", "?fieldSelector=spec.host=b")
        self.assertEqual([site["metadata"]["name"] for site in self.cluster.get(chosen)["items"]], ["s1", "s3"])
        self.assertEqual(self.cluster.call("DELETE", chosen)[0], 200)
        self.assertEqual([site["spec"]["address"] for site in self.cluster.get(self.path("v1"))["items"]], ["a:80"] * 3)
        self.assertEqual(self.calls(), 2)

    def watch(self, query):
        connection = self.cluster.connect()
        self.addCleanup(connection.close)
        connection.request("GET", self.path("v2", f"?watch=true&{query}"))
        answer = connection.getresponse()
        return lambda: json.loads(answer.readline())

    def test_watches_keep_their_order_and_share_calls(self):
        self.define()
        self.old("s")
        watches = [self.watch("fieldSelector=spec.host=a") for _ in range(3)]
        listed = self.watch("sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan")
        self.assertEqual([listed()["type"], listed()["type"]], ["ADDED", "BOOKMARK"])
        for port in range(81, 91):
            self.change(self.path("v1", "/s"), {"spec": {"address": f"a:{port}"}})
        self.change(self.path("v1", "/s"), {"spec": {"address": "b:90"}})
        for event in watches:
            self.assertEqual([(e["type"], int(e["object"]["spec"]["port"])) for e in (event() for _ in range(12))],
                             [("ADDED", 80), *[("MODIFIED", port) for port in range(81, 91)], ("DELETED", 90)])
        self.assertEqual(sum(len(r["objects"]) for r in self.server.requests("convert")), 12)
        self.server.answers["convert"] = lambda request: {"result": {"status": "Failure", "message": "not now"}}
        self.old("t")
        self.assertIn("failed: not now", watches[0]()["object"]["message"])

    def test_objects_from_before_the_webhook_move_to_the_new_storage_version(self):
        self.define(versions("v1")[:1], {"strategy": "None"})
        self.old("s")
        self.change(self.definition, {"spec": {"versions": versions("v2"), "conversion": self.conversion}})
        site = eventually(lambda: self.cluster.get(self.path("v2", "/s")))
        self.assertEqual(site["spec"], {"host": "a", "port": "80", "replicas": 1})
        self.assertEqual(self.change(self.path("v2", "/s/status"), {"status": {"ready": 1}})["spec"], site["spec"])
        self.change(self.path("v2", "/s"), {})
        self.server.stop()
        other = self.cluster.entry % 3 + 1  # The entry still has an open connection to the webhook.
        self.assertEqual(self.cluster.get(self.path("v2", "/s"), master=other)["status"], {"ready": 1})
        status, answer = self.cluster.call("GET", self.path("v1"), master=other)
        self.assertEqual(status, 500, answer)
        self.assertIn(f"conversion webhook for {GROUP}/v2, Kind={self.kind} failed: Post", answer["message"])
        replay = f"http://{self.cluster.serve_replay(self)}"
        with eventually(lambda: urllib.request.urlopen(replay + self.path("v2", "/s"))) as got:
            self.assertEqual(json.load(got)["spec"], site["spec"])
        with self.assertRaises(urllib.error.HTTPError) as refused:
            urllib.request.urlopen(replay + self.path("v1", "/s"))
        with refused.exception as got:
            self.assertIn(b"conversion webhooks are not called in a replay", got.read())

    def test_an_object_rewritten_before_the_webhook_leaves_its_first_version(self):
        same = [{**versions("v1")[0], "name": name, "storage": name == "v0"} for name in ("v0", "v1")]
        self.define(same, {"strategy": "None"})
        for name in "owned", "unowned":
            self.assertEqual(self.post("v0", name, address="a:80", size=1)[0], 201)
        retired = {**same[0], "served": False, "storage": False}
        self.change(self.definition, {"spec": {"versions": [retired, *versions("v1")]}})
        eventually(lambda: self.cluster.call("GET", self.path("v0"))[0], equals=404)
        moved = self.change(self.path("v1", "/owned"), {})
        self.assertEqual(self.change(self.path("v1", "/owned"), {}), moved)
        self.change(self.path("v1", "/unowned"), {"metadata": {"managedFields": [{}]}})
        self.change(self.definition, {"spec": {"conversion": self.conversion}})
        eventually(lambda: [site["spec"]["host"] for site in self.cluster.get(self.path("v2"))["items"]],
                   equals=["a", "a"])
        self.assertEqual({site["apiVersion"] for r in self.server.requests("convert") for site in r["objects"]},
                         {f"{GROUP}/v1"})

    def test_a_migration_lets_the_old_version_be_removed(self):
        def conditions():
            return {each["type"]: each for each in self.cluster.get(migration)["status"]["conditions"]}
        self.define()
        made = self.old("s")
        self.change(self.path("v1", "/s/status"), {"status": {"up": 1}})
        self.change(self.definition, {"spec": {"versions": versions("v2")}})
        self.server.answers["convert"] = lambda _: {"result": {"status": "Failure", "message": "not yet"}}
        self.cluster.create({"apiVersion": "storagemigration.k8s.io/v1", "kind": "StorageVersionMigration",
                             "metadata": {"name": "sites"},
                             "spec": {"resource": {"group": GROUP, "resource": self.plural}}}, None)
        migration = "/apis/storagemigration.k8s.io/v1/storageversionmigrations/sites"
        eventually(lambda: "not yet" in conditions()["Running"]["message"])
        self.assertEqual(self.cluster.get(self.definition)["status"]["storedVersions"], ["v1", "v2"])
        self.server.answers["convert"] = convert
        eventually(lambda: conditions()["Succeeded"]["status"], equals="True")
        self.change(self.definition, {"spec": {"versions": versions("v2")[1:],
                                               "conversion": {"strategy": "None", "webhook": None}}})
        site = self.cluster.get(self.path("v2", "/s"))
        self.assertEqual((site["spec"], site["status"], site["metadata"]["generation"]),
                         ({"host": "a", "port": "80", "replicas": 1}, {"ready": 1}, made["metadata"]["generation"]))

    def test_preflight_names_webhooks_that_have_no_server(self):
        def preflight():
            return self.cluster.logship("preflight", "--kubeconfig", self.cluster.kubeconfig, check=False)
        self.define()
        self.addCleanup(self.cluster.call, "DELETE", self.definition)
        name = f"customresourcedefinitions {self.plural}.{GROUP}"
        self.assertIn(f"{name}: its conversion webhook is called", preflight().stdout)
        self.change(self.definition, {"spec": {"conversion": {"webhook": {"clientConfig": {
            "url": None, "service": {"namespace": "default", "name": "converter"}}}}}})
        found = preflight()
        self.assertIn(f"{name}: its Service has no ready pod, but its conversion webhook is called", found.stdout)
        self.assertRegex(found.stdout, r"\n1 of \d+ aggregated APIs and conversion webhooks have no server")
        self.assertEqual(found.returncode, 1)

    def test_nothing_comes_of_wrong_answers(self):
        self.define()
        self.old("s")

        def altered(**fields):
            return lambda request: {**convert(request), **fields}

        def with_metadata(**metadata):
            def answer(request):
                result = convert(request)
                site = result["convertedObjects"][0]
                site["metadata"] = {**site["metadata"], **metadata}
                return result
            return answer
        for answer, words in ((altered(convertedObjects=[]), "returned 0 objects, expected 1"),
                              (altered(uid="other"), "response.uid"), (lambda request: b"{", "failed"),
                              (with_metadata(name="t"), "invalid converted object at index 0: must have the same name"),
                              (with_metadata(labels={"a b": "c"}), "metadata.labels are invalid")):
            self.server.answers["convert"] = answer
            for status, said in (self.cluster.call("GET", self.path("v2", "/s")),
                                 self.post("v2", "new", host="a", port="1", replicas=1)):
                self.assertEqual(status, 500, said)
                self.assertIn(words, said["message"])
        self.assertEqual(len(self.cluster.get(self.path("v1"))["items"]), 1)
        self.server.answers["convert"] = with_metadata(labels={"by": "webhook"}, finalizers=["example.com/more"])
        metadata = self.cluster.get(self.path("v2", "/s"))["metadata"]
        self.assertEqual((metadata["labels"], metadata.get("finalizers")), ({"by": "webhook"}, None))

    def test_a_read_applies_only_the_defaults_of_the_stored_version(self):
        given = versions("v1")
        for one, field in zip(given, ("old", "new")):
            one["schema"]["openAPIV3Schema"]["properties"][field] = {"type": "integer", "default": 1}
        self.define(given)
        self.assertEqual(self.post("v2", "s", host="a", port="1", replicas=1)[0], 201)
        self.assertEqual(self.cluster.get(self.path("v1", "/s"))["old"], 1)
        self.assertNotIn("new", self.cluster.get(self.path("v2", "/s")))

    def test_without_legacy_behavior_a_delete_needs_the_conversion(self):
        def set_legacy_behavior(value):
            self.change("/api/v1/namespaces/kube-system",
                        {"metadata": {"labels": {"logship.io/legacy-behavior": value}}})
        self.define()
        self.old("s")
        self.old("t")
        self.server.answers["convert"] = lambda request: b"{"
        self.assertEqual(self.cluster.call("DELETE", self.path("v2", "/s"))[0], 200)
        self.addCleanup(set_legacy_behavior, "enabled")
        set_legacy_behavior("disabled")
        self.assertEqual(self.cluster.call("DELETE", self.path("v2", "/t"))[0], 500)
        self.assertEqual(self.cluster.call("DELETE", self.path("v1", "/t"))[0], 200)

    def register(self, kind, name, of):
        webhook = self.server.webhook(name, resources=[self.plural], operations=["CREATE", "UPDATE"])
        webhook["rules"][0]["apiVersions"] = [of]
        self.cluster.create(configuration(kind, self.plural, webhook), None)

    def test_admission_webhooks_see_the_version_they_ask_for(self):
        self.define()
        self.server.answers.update(port=lambda request: patch({"op": "add", "path": "/spec/port", "value": "443"}),
                                   look=lambda request: {"allowed": True})
        self.register("Mutating", "port", "v2")
        self.register("Validating", "look", "v1")
        self.assertEqual(self.old("s")["spec"]["address"], "a:443")
        site = self.change(self.path("v2", "/s"), {"spec": {"host": "b", "port": "1"}})
        self.assertEqual(site["spec"]["port"], "443")
        changed, looked = self.server.requests("port")[-1], self.server.requests("look")[-1]
        self.assertEqual((changed["oldObject"]["spec"]["host"], changed["object"]["spec"]["host"]), ("a", "b"))
        self.assertEqual((looked["oldObject"]["spec"]["address"], looked["object"]["spec"]["address"]),
                         ("a:443", "b:443"))

    def test_a_mutating_webhook_fills_in_what_is_required(self):
        only = versions("v1")[:1]
        only[0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["required"] = ["address", "size"]
        self.define(only, {"strategy": "None"})
        self.server.answers["size"] = lambda request: (
            {"allowed": True} if request["name"] == "left" else patch({"op": "add", "path": "/spec/size", "value": 7}))
        self.assertEqual(self.post("v1", "s", address="a")[0], 422)
        self.register("Mutating", "size", "v1")
        self.assertEqual(eventually(lambda: self.post("v1", "s", address="a")[1]["spec"])["size"], 7)
        site = self.change(self.path("v1", "/s"), {"spec": {"size": None, "address": "b"}})
        self.assertEqual(site["spec"], {"address": "b", "size": 7})
        status, answer = self.post("v1", "left", address="a")
        self.assertEqual((status, answer["details"]["causes"][0]["field"]), (422, "spec.size"), answer)
        status, answer = self.post("v1", "half")
        self.assertEqual(status, 422, answer)
        self.assertIn("spec.address: Required value", answer["message"])
        self.assertEqual(len(self.cluster.get(self.path("v1"))["items"]), 1)
