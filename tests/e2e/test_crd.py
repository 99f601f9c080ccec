"""Custom resources: their definitions, and everything that built-in kinds can do too."""
import copy
import http.client
import json
import threading
import unittest

from cluster import ClusterTest, Cluster, eventually, kubectl_120, kubectl_current

GROUP = "stable.example.com"
CRON = r"^(\d+|\*)(/\d+)?(\s+(\d+|\*)(/\d+)?){4}$"
SPEC = {"type": "object", "required": ["cronSpec"], "properties": {
    "cronSpec": {"type": "string", "pattern": CRON},
    "image": {"type": "string", "default": "busybox"},
    "replicas": {"type": "integer", "minimum": 0, "maximum": 10, "default": 1},
    "color": {"type": "string", "enum": ["red", "green"]},
    "keep": {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
    "tags": {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}}}}
STATUS = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
VERSION = {
    "name": "v1", "served": True, "storage": True,
    "schema": {"openAPIV3Schema": {"type": "object", "required": ["spec"],
                                   "properties": {"spec": SPEC, "status": STATUS}}},
    "subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.replicas",
                                             "statusReplicasPath": ".status.replicas",
                                             "labelSelectorPath": ".status.selector"}},
    "additionalPrinterColumns": [
        {"name": "Spec", "type": "string", "jsonPath": ".spec.cronSpec"},
        {"name": "Replicas", "type": "integer", "jsonPath": ".spec.replicas"},
        {"name": "Ready", "type": "string",
         "jsonPath": '.status.conditions[?(@.type=="Ready")].status'},
        {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}]}


def definition(plural="crontabs", kind="CronTab", versions=None, scope="Namespaced", short=()):
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.{GROUP}"},
            "spec": {"group": GROUP, "scope": scope, "versions": versions or [VERSION],
                     "names": {"plural": plural, "kind": kind, "shortNames": list(short),
                               "categories": ["all"]}}}


def crontab(name, kind="CronTab", version="v1", **spec):
    return {"apiVersion": f"{GROUP}/{version}", "kind": kind, "metadata": {"name": name},
            "spec": {"cronSpec": "* * * * *", **spec}}


def conditions(crd):
    return {c["type"]: c["status"] for c in crd.get("status", {}).get("conditions", [])}


class Custom:
    """The objects of a custom kind, with one version of kubectl."""

    def k(self, *args, **kwargs):
        return self.cluster.kubectl(*args, kubectl=self.find(), **kwargs)

    def create(self, manifest):
        return self.cluster.create(manifest)

    def kubectl_create(self, manifest, **kwargs):
        return self.k("create", "--validate=false", "-f", "-", stdin=json.dumps(manifest), **kwargs)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.kubectl("create", "-f", "-", stdin=json.dumps(definition(short=["ct"])))
        cls.cluster.kubectl("wait", "--for=condition=Established", f"crd/crontabs.{GROUP}",
                            "--timeout=60s")

    def path(self, name="", version="v1"):
        return f"/apis/{GROUP}/{version}/namespaces/default/crontabs" + (f"/{name}" if name else "")

    def read(self, name):
        return self.cluster.get(self.path(name))

    def test_objects_are_defaulted_pruned_and_shown(self):
        self.kubectl_create(crontab("shown", unknown=1, keep={"any": {"thing": 1}}))
        found = self.read("shown")
        self.assertEqual(found["spec"], {"cronSpec": "* * * * *", "image": "busybox", "replicas": 1,
                                         "keep": {"any": {"thing": 1}}})
        self.assertEqual(found["metadata"]["generation"], 1)
        header, row = self.k("get", "ct", "shown").stdout.splitlines()
        self.assertEqual(header.split(), ["NAME", "SPEC", "REPLICAS", "READY", "AGE"])
        self.assertEqual(row.split()[:7], ["shown", *"*****", "1"])
        self.assertIn("crontab.stable.example.com/shown", self.k("get", "all").stdout)

    def test_schema_violations_are_reported_by_field(self):
        bad = crontab("bad", replicas=11, color="blue", tags=["a", "a"])
        bad["spec"]["cronSpec"] = "often"
        done = self.kubectl_create(bad, check=False)
        self.assertNotEqual(done.returncode, 0)
        for text in (
                'spec.color: Unsupported value: "blue": supported values: "red", "green"',
                f"""spec.cronSpec: Invalid value: "often": spec.cronSpec in body should match '{CRON}'""",
                "spec.replicas: Invalid value: 11: spec.replicas in body should be less than or "
                "equal to 10",
                'spec.tags[1]: Duplicate value: "a"'):
            self.assertIn(text, done.stderr)
        code, answer = self.cluster.call("POST", self.path(), crontab("bad", replicas="x"))
        self.assertEqual((code, answer["reason"]), (422, "Invalid"))
        self.assertIn('must be of type integer: "string"', answer["message"])
        self.assertEqual(self.cluster.call("GET", self.path("bad"))[0], 404)

    def test_strict_validation_refuses_unknown_fields(self):
        code, answer = self.cluster.call("POST", self.path() + "?fieldValidation=Strict",
                                         crontab("strict", unknown=1))
        self.assertEqual(code, 400)
        self.assertIn('strict decoding error: unknown field "spec.unknown"', answer["message"])

    def test_status_and_spec_are_written_separately(self):
        self.create(crontab("apart"))
        code, _ = self.cluster.call(
            "PATCH", self.path("apart/status"),
            {"spec": {"replicas": 9}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}},
            headers={"Content-Type": "application/merge-patch+json"})
        self.assertEqual(code, 200)
        found = self.read("apart")
        self.assertEqual((found["spec"]["replicas"], found["metadata"]["generation"]), (1, 1))
        self.assertIn("True", self.k("get", "ct", "apart").stdout)
        self.k("patch", "ct", "apart", "--type=merge", "-p",
               json.dumps({"spec": {"replicas": 4}, "status": {"x": 1}}))
        found = self.read("apart")
        self.assertEqual((found["spec"]["replicas"], found["metadata"]["generation"]), (4, 2))
        self.assertNotIn("x", found["status"])
        self.k("patch", "ct", "apart", "--type=json", "-p",
               '[{"op":"test","path":"/spec/replicas","value":4},'
               '{"op":"replace","path":"/spec/replicas","value":5}]')
        self.assertEqual(self.read("apart")["spec"]["replicas"], 5)
        done = self.k("patch", "ct", "apart", "--type=strategic", "-p", "{}", check=False)
        self.assertIn("accepted media types include: application/json-patch+json", done.stderr)

    def test_scale_uses_the_paths_of_the_definition(self):
        self.create(crontab("scaled"))
        self.k("scale", "ct", "scaled", "--replicas=3")
        self.assertEqual(self.read("scaled")["spec"]["replicas"], 3)
        scale = self.cluster.get(self.path("scaled/scale"))
        self.assertEqual((scale["kind"], scale["spec"]["replicas"]), ("Scale", 3))
        done = self.k("scale", "ct", "scaled", "--replicas=30", check=False)
        self.assertIn("should be less than or equal to 10", done.stderr)

    def test_client_side_and_server_side_apply(self):
        manifest = crontab("applied", tags=["a"])
        self.k("apply", "--validate=false", "-f", "-", stdin=json.dumps(manifest))
        manifest["spec"]["tags"] = ["b"]
        self.k("apply", "--validate=false", "-f", "-", stdin=json.dumps(manifest))
        self.assertEqual(self.read("applied")["spec"]["tags"], ["b"])
        for manager, tag in (("one", "x"), ("two", "y")):
            self.k("apply", "--server-side", "--validate=false", "--field-manager", manager, "-f",
                   "-", stdin=json.dumps(crontab("together", tags=[tag])))
        self.assertEqual(sorted(self.read("together")["spec"]["tags"]), ["x", "y"])

    def test_watch_shows_every_change(self):
        connection = self.cluster.connect(2, timeout=20)
        self.addCleanup(connection.close)
        start = self.cluster.get(self.path())["metadata"]["resourceVersion"]
        connection.request("GET", f"{self.path()}?watch=true&resourceVersion={start}"
                                  "&fieldSelector=metadata.name=watched")
        stream = connection.getresponse()
        self.create(crontab("watched"))
        self.k("patch", "ct", "watched", "--type=merge", "-p", '{"spec":{"replicas":2}}')
        self.k("delete", "ct", "watched")
        seen = [json.loads(stream.readline()) for _ in range(3)]
        self.assertEqual([e["type"] for e in seen], ["ADDED", "MODIFIED", "DELETED"])
        self.assertEqual(seen[0]["object"]["spec"]["image"], "busybox")
        self.assertEqual(seen[1]["object"]["spec"]["replicas"], 2)

    def test_owned_objects_are_deleted_with_it(self):
        self.create(crontab("owner"))
        uid = self.read("owner")["metadata"]["uid"]
        owned = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {
            "name": "owned", "ownerReferences": [{"apiVersion": f"{GROUP}/v1", "kind": "CronTab",
                                                  "name": "owner", "uid": uid}]}}
        self.create(owned)
        self.k("delete", "ct", "owner")
        eventually(lambda: self.cluster.call("GET", "/api/v1/namespaces/default/configmaps/owned")[0]
                   == 404)

    def test_discovery(self):
        resources = self.cluster.get(f"/apis/{GROUP}/v1")["resources"]
        self.assertEqual([r["name"] for r in resources], ["crontabs", "crontabs/status", "crontabs/scale"])
        groups = {g["name"]: g for g in self.cluster.get("/apis")["groups"]}
        self.assertEqual(groups[GROUP]["preferredVersion"]["version"], "v1")
        code, everything = self.cluster.call("GET", "/apis", headers={
            "Accept": "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"})
        self.assertEqual(code, 200)
        group = next(g for g in everything["items"] if g["metadata"]["name"] == GROUP)
        self.assertEqual(group["versions"][0]["resources"][0]["shortNames"], ["ct"])


class Custom120(Custom, ClusterTest):
    find = staticmethod(kubectl_120)


class CustomCurrent(Custom, ClusterTest):
    find = staticmethod(kubectl_current)


class Definitions(ClusterTest):
    """The definitions themselves."""
    options = ["--nodes", "0", "--runtime", "sim"]
    nodes = 0

    def define(self, crd, code=201):
        got, answer = self.cluster.call(
            "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd)
        self.assertEqual(got, code, answer)
        return answer

    def crd(self, name, master=None):
        return self.cluster.call(
            "GET", f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{name}",
            master=master)

    def wait_until_established(self, plural):
        eventually(lambda: conditions(self.crd(f"{plural}.{GROUP}")[1]).get("Established") == "True")

    def create(self, path, body, master=None):
        code, answer = self.cluster.call("POST", path, body, master=master)
        self.assertEqual(code, 201, answer)

    def remove(self, plural):
        self.cluster.call("DELETE", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
                                    f"{plural}.{GROUP}")
        eventually(lambda: self.crd(f"{plural}.{GROUP}")[0] == 404)

    def test_all_masters_serve_an_established_kind(self):
        for round in range(5):
            plural = f"quick{round}s"
            self.define(definition(plural, f"Quick{round}"))
            self.wait_until_established(plural)
            path = f"/apis/{GROUP}/v1/namespaces/default/{plural}"
            for master in (1, 2, 3):
                body = crontab(f"m{master}", f"Quick{round}")
                self.create(path, body, master)
            self.remove(plural)
            self.assertEqual(self.cluster.call("GET", path)[0], 404)

    def test_deleting_a_definition_deletes_its_objects_first(self):
        self.define(definition("brief", "Brief"))
        self.wait_until_established("brief")
        path = f"/apis/{GROUP}/v1/namespaces/default/brief"
        for n in range(30):
            self.create(path, crontab(f"b{n}", "Brief"))
        start = self.cluster.get(path)["metadata"]["resourceVersion"]
        connection = self.cluster.connect(3, timeout=20)
        self.addCleanup(connection.close)
        connection.request("GET", f"{path}?watch=true&resourceVersion={start}")
        stream = connection.getresponse()
        self.remove("brief")
        events = [json.loads(line) for line in stream.read().splitlines()]
        self.assertEqual([e["type"] for e in events], ["DELETED"] * 30)

    def test_one_object_in_two_versions(self):
        old = copy.deepcopy(VERSION)
        old.update(name="v1beta1", storage=False, deprecated=True)
        old["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"].pop("color")
        self.define(definition("twos", "Two", versions=[old, VERSION]))
        self.wait_until_established("twos")
        path = "/apis/{}/{}/namespaces/default/twos"
        body = crontab("x", "Two", color="red")
        self.create(path.format(GROUP, "v1"), body)
        seen = self.cluster.get(path.format(GROUP, "v1beta1") + "/x")
        self.assertEqual(seen["apiVersion"], f"{GROUP}/v1beta1")
        self.assertNotIn("color", seen["spec"])
        self.assertEqual(self.cluster.get(path.format(GROUP, "v1") + "/x")["spec"]["color"], "red")
        connection = self.cluster.connect()
        connection.request("GET", path.format(GROUP, "v1beta1") + "/x")
        warning = connection.getresponse().getheader("Warning")
        connection.close()
        self.assertEqual(warning, f'299 - "{GROUP}/v1beta1 Two is deprecated; use {GROUP}/v1 Two"')
        self.remove("twos")

    def test_objects_move_to_a_new_storage_version(self):
        """As the documentation of Kubernetes has it: write each object again, then drop the old version."""
        first, second = copy.deepcopy(VERSION), copy.deepcopy(VERSION)
        first.update(name="v1beta1")
        second.update(name="v1")
        self.define(definition("moves", "Move", versions=[first]))
        self.wait_until_established("moves")
        path = f"/apis/{GROUP}/{{}}/namespaces/default/moves"
        self.create(path.format("v1beta1"), crontab("x", "Move", "v1beta1", color="red"))

        where = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/moves.{GROUP}"

        def change(versions):
            crd = self.crd(f"moves.{GROUP}")[1]
            crd["spec"]["versions"] = versions
            return self.cluster.call("PUT", where, crd)[0]
        eventually(lambda: change([{**first, "storage": False}, second]) == 200)  # the status may change meanwhile
        eventually(lambda: self.crd(f"moves.{GROUP}")[1]["status"]["storedVersions"] == ["v1beta1", "v1"])
        self.assertEqual(change([second]), 422)
        found = eventually(lambda: self.cluster.get(path.format("v1") + "/x"))
        self.assertEqual(self.cluster.call("PUT", path.format("v1") + "/x", found)[0], 200)
        self.assertEqual(self.cluster.call("PATCH", where + "/status", {"status": {"storedVersions": ["v1"]}}, headers={
            "Content-Type": "application/merge-patch+json"})[0], 200)
        eventually(lambda: change([second]) == 200)
        self.assertEqual(self.cluster.get(path.format("v1") + "/x")["spec"]["color"], "red")
        self.remove("moves")

    def test_discovery_without_legacy_behavior(self):
        def set_legacy_behavior(value):
            self.cluster.call("PATCH", "/api/v1/namespaces/kube-system",
                              {"metadata": {"labels": {"logship.io/legacy-behavior": value}}},
                              headers={"Content-Type": "application/merge-patch+json"})

        def singular_names(version):
            return {r["singularName"] for r in self.cluster.get(f"/apis/{version}")["resources"]}
        crd = definition("shadows", "Shadow")
        crd["metadata"] = {"name": "shadows.node.k8s.io", "annotations": {"api-approved.kubernetes.io": "unapproved"}}
        crd["spec"]["group"] = "node.k8s.io"
        self.define(crd)
        eventually(lambda: "shadow" in singular_names("node.k8s.io/v1"))
        self.addCleanup(set_legacy_behavior, "enabled")
        set_legacy_behavior("disabled")
        eventually(lambda: singular_names("node.k8s.io/v1"), equals={"runtimeclass"})
        eventually(lambda: singular_names("metrics.k8s.io/v1beta1"), equals={"nodemetrics", "podmetrics"})
        self.assertEqual(self.cluster.get("/apis/node.k8s.io/v1/shadows")["items"], [])

    def test_conflicting_names_wait_until_they_are_free(self):
        self.define(definition("firsts", "First", short=["fx"]))
        self.define(definition("seconds", "Second", short=["fx"]))
        self.wait_until_established("firsts")
        eventually(lambda: conditions(self.crd(f"seconds.{GROUP}")[1]).get("NamesAccepted") == "False")
        self.assertEqual(self.cluster.call("GET", f"/apis/{GROUP}/v1/seconds")[0], 404)
        self.remove("firsts")
        self.wait_until_established("seconds")
        self.remove("seconds")

    def test_non_structural_schemas_are_refused(self):
        bad = definition("bads", "Bad")
        bad["metadata"]["name"] = "other"
        bad["spec"]["versions"] = [{"name": "v1", "served": True, "storage": False, "schema": {
            "openAPIV3Schema": {"type": "object", "properties": {"a": {}}}}}]
        answer = self.define(bad, 422)
        fields = {c["field"] for c in answer["details"]["causes"]}
        self.assertEqual(fields, {"metadata.name", "spec.versions",
                                  "spec.validation.openAPIV3Schema.properties[a].type"})

    def test_new_defaults_apply_to_stored_objects(self):
        self.define(definition("laters", "Later", scope="Cluster"))
        self.wait_until_established("laters")
        path = f"/apis/{GROUP}/v1/laters"
        self.create(path, crontab("x", "Later"))
        crd = self.crd(f"laters.{GROUP}")[1]
        spec = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]
        spec["properties"]["added"] = {"type": "string", "default": "later"}
        self.assertEqual(self.cluster.call(
            "PUT", f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/laters.{GROUP}",
            crd)[0], 200)
        for master in (1, 2, 3):
            eventually(lambda: self.cluster.get(f"{path}/x", master)["spec"].get("added") == "later")
        self.remove("laters")


class History(unittest.TestCase):
    """Custom objects in the log, after a restart, and in `logship replay`."""

    def setUp(self):
        self.cluster = Cluster("--nodes", "0", "--runtime", "sim")
        self.addCleanup(self.cluster.close)

    def create_objects(self):
        self.cluster.kubectl("create", "-f", "-", stdin=json.dumps(definition()))
        self.cluster.kubectl("wait", "--for=condition=Established", f"crd/crontabs.{GROUP}",
                             "--timeout=60s")
        path = f"/apis/{GROUP}/v1/namespaces/default/crontabs"
        for n in range(20):
            self.assertEqual(self.cluster.call("POST", path, crontab(f"c{n}"))[0], 201)
        return path

    def serve_replay(self, revision):
        address = self.cluster.serve_replay(self, revision)
        return http.client.HTTPConnection(address, timeout=10)

    def test_they_are_logged_and_survive_a_restart(self):
        path = self.create_objects()
        before = self.cluster.wait_until_idle()
        log = self.cluster.logship("log", "--dir", self.cluster.dir, "--kind",
                                   f"crontabs.{GROUP}", "-o", "json").stdout
        created = [json.loads(line) for line in log.splitlines()]
        self.assertEqual(len([e for e in created if e["event"] == "Created"]), 20)
        out = self.cluster.logship("replay", "--dir", self.cluster.dir, "--until",
                                   before["revision"], "--digest").stdout
        self.assertEqual(json.loads(out)["digest"], before["digest"])
        self.cluster.logship("down", "--dir", self.cluster.dir)
        self.cluster.up()
        listed = eventually(lambda: self.cluster.get(path, 2))["items"]
        self.assertEqual(len(listed), 20)
        self.cluster.wait_for_agreement()
        again = self.cluster.logship("replay", "--dir", self.cluster.dir, "--until", before["revision"], "--digest")
        self.assertEqual(json.loads(again.stdout)["digest"], before["digest"])

    def test_replay_serves_deleted_definitions(self):
        path = self.create_objects()
        revision = self.cluster.wait_until_idle()["revision"]
        self.cluster.kubectl("delete", "crd", f"crontabs.{GROUP}")
        self.assertEqual(self.cluster.call("GET", path)[0], 404)
        replay = self.serve_replay(revision)

        def listed():
            replay.close()
            replay.request("GET", path)
            return json.loads(replay.getresponse().read())["items"]
        self.assertEqual(len(eventually(listed)), 20)


class Concurrent(ClusterTest):
    """Many definitions at the same time."""
    options = ["--nodes", "0", "--runtime", "sim"]
    nodes = 0

    def test_kinds_can_be_created_and_deleted_concurrently(self):
        def create_use_delete(n):
            crd, name = definition(f"kind{n}s", f"Kind{n}"), f"kind{n}s.{GROUP}"
            base = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
            path = f"/apis/{GROUP}/v1/namespaces/default/kind{n}s"
            self.cluster.call("POST", base, crd)
            eventually(lambda: conditions(self.cluster.get(f"{base}/{name}"))["Established"] == "True")
            for k in range(5):
                code, answer = self.cluster.call("POST", path, crontab(f"x{k}", f"Kind{n}"),
                                                 master=k % 3 + 1)
                assert code == 201, answer
            self.cluster.call("DELETE", f"{base}/{name}")
            eventually(lambda: self.cluster.call("GET", f"{base}/{name}")[0] == 404)
            done.append(n)
        done = []
        threads = [threading.Thread(target=create_use_delete, args=(n,)) for n in range(12)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        self.assertEqual(sorted(done), list(range(12)))
        self.cluster.wait_for_agreement()
