"""Every request works through every master.

The resources, their verbs and their subresources come from discovery, so a new one is covered without a change here.
If an empty object of its kind is not valid, the test fails until SAMPLES has one."""
import copy
import http.client
import json
import unittest

import yaml

from cluster import HERE, ClusterTest, eventually
from test_kinds import KINDS, POD, SELECTOR, TEMPLATE
from watchers import watch_events

MARK = {"sent-by": "test-followers"}
MARKED = "labelSelector=sent-by%3Dtest-followers"
MERGE, APPLY = "application/merge-patch+json", "application/apply-patch+yaml"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
ACCESS = {"resourceAttributes": {"namespace": "default", "verb": "get", "resource": "pods"}}
EVENT = {"involvedObject": {"kind": "Pod", "namespace": "default", "name": "x"}, "reason": "Tested", "type": "Normal",
         "eventTime": "2030-01-01T00:00:00.000000Z", "action": "Test", "reportingComponent": "example.com/test",
         "reportingInstance": "one"}
GATEWAY = "gateway.networking.k8s.io/v1"


def definition(kind, scope):
    version = {"served": True, "schema": {"openAPIV3Schema": {"type": "object",
                                                              "x-kubernetes-preserve-unknown-fields": True}},
               "subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.replicas",
                                                        "statusReplicasPath": ".status.replicas"}}}
    return {"metadata": {"name": f"{kind.lower()}s.sea.example"},
            "spec": {"group": "sea.example", "scope": scope, "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                     "versions": [{"name": "v1", "storage": True, **version},
                                  {"name": "v2", "storage": False, **version}]}}


# For each kind, the API version and the content of a valid object. The server converts it to the other versions.
SAMPLES = {kind: (version, body) for version, kind, _, body, _ in KINDS} | {
    "Boat": ("sea.example/v1", {"spec": {"replicas": 1}}),
    "Harbour": ("sea.example/v1", {"spec": {"replicas": 1}}),
    "CustomResourceDefinition": ("apiextensions.k8s.io/v1", definition("Buoy", "Cluster")),
    "Event": ("v1", EVENT),
    "Pod": ("v1", {"spec": {**POD, "schedulerName": "nobody", "terminationGracePeriodSeconds": 0}}),
    "ReplicaSet": ("apps/v1", {"spec": {"replicas": 0, "selector": SELECTOR, "template": TEMPLATE}}),
    "ReplicationController": ("v1", {"spec": {"replicas": 0, "template": TEMPLATE}}),
    "Service": ("v1", {"spec": {"clusterIP": "None", "ports": [{"port": 80}]}}),
    "GatewayClass": (GATEWAY, {"spec": {"controllerName": "example.com/x"}}),
    "Gateway": (GATEWAY, {"spec": {"gatewayClassName": "x",
                                   "listeners": [{"name": "http", "port": 80, "protocol": "HTTP"}]}}),
    "HTTPRoute": (GATEWAY, {"spec": {}}),
    "ReferenceGrant": (GATEWAY + "beta1", {"spec": {"from": [{"group": "", "kind": "Pod", "namespace": "x"}],
                                                    "to": [{"group": "", "kind": "Secret"}]}}),
}
DIFFERENTIAL = yaml.safe_load((HERE.parent / "differential/kinds/samples.yaml").read_text())["kinds"]
SAMPLES |= {kind: (f"{group}.k8s.io/v1", DIFFERENTIAL[kind]["object"]) for kind, group in {
    "ClusterTrustBundle": "certificates", "PodCertificateRequest": "certificates", "DeviceTaintRule": "resource",
    "StorageVersionMigration": "storagemigration"}.items()}
# The content of requests that can only be created, and that leave no object of their own kind.
REQUESTS = {
    "Binding": {"target": {"kind": "Node", "name": "nowhere"}},
    "TokenRequest": {"spec": {}},
    "TokenReview": {"spec": {"token": "x"}},
    "SubjectAccessReview": {"spec": {"user": "me", **ACCESS}},
    "LocalSubjectAccessReview": {"spec": {"user": "me", **ACCESS}},
    "SelfSubjectAccessReview": {"spec": ACCESS},
    "SelfSubjectRulesReview": {"spec": {"namespace": "default"}},
}
METHODS = {"create": "POST", "delete": "DELETE", "get": "GET", "patch": "PATCH", "update": "PUT"}


def prefix(version):
    return f"/apis/{version}" if "/" in version else f"/api/{version}"


class Resource:
    """One resource of one API version, as discovery describes it."""

    def __init__(self, version, entry, entries):
        self.version, self.plural, self.kind, self.verbs = version, entry["name"], entry["kind"], entry["verbs"]
        self.scope = "namespaces/default/" if entry["namespaced"] else ""
        self.subresources = {e["name"].partition("/")[2]: e for e in entries if e["name"].startswith(self.plural + "/")}

    def collection(self, version=None):
        return f"{prefix(version or self.version)}/{self.scope}{self.plural}"

    def requests(self):
        """Every pair of subresource and verb that discovery promises."""
        return {("", verb) for verb in self.verbs} | {
            (name, verb) for name, entry in self.subresources.items() for verb in entry["verbs"]}


class Visitor:
    """Sends every request of a resource to one master, and records the status of each answer."""

    def __init__(self, cluster, master):
        self.cluster, self.master = cluster, master
        self.connection = cluster.connect(master, timeout=60)
        self.answers = {}
        self.serial = 0

    def send(self, method, path, body=None, media="application/json"):
        self.connection.request(method, path, body and json.dumps(body), {"Content-Type": media})
        answer = self.connection.getresponse()
        text = answer.read()
        return answer.status, json.loads(text) if text.startswith(b"{") else text

    def succeed(self, *request):
        status, answer = self.send(*request)
        assert status < 300, (f"m{self.master}", request, answer)
        return status, answer

    def record(self, subresource, verb, *request):
        self.answers[subresource, verb], answer = self.succeed(*request)
        return answer

    def change(self, kind):
        """A patch that differs from all earlier ones, so that it reaches the log."""
        self.serial += 1
        if kind == "Scale":
            return {"spec": {"replicas": 2 + self.serial % 2}}
        return {"metadata": {"annotations": {"serial": str(self.serial)}}}

    def update(self, subresource, path, kind, source=None):
        """Like any client, it reads the object again if a controller has changed it in between."""
        def attempt():
            found = self.succeed("GET", source or path)[1]
            for part, fields in self.change(kind).items():
                found[part] = found.get(part, {}) | fields
            status, answer = self.send("PUT", path, found)
            return status != 409 and (status, answer)
        self.answers[subresource, "update"], answer = eventually(attempt)
        assert self.answers[subresource, "update"] < 300, (path, answer)

    def remove(self, path):
        self.send("DELETE", path)
        eventually(lambda: self.send("GET", path)[0] == 404, every=0.005)

    def sample(self, resource):
        version, body = SAMPLES.get(resource.kind, (resource.version, {}))
        made = {"apiVersion": version, "kind": resource.kind, **copy.deepcopy(body)}
        made["metadata"] = {"name": "x", "labels": MARK} | made.get("metadata", {})
        if version == resource.version:
            return made
        self.succeed("POST", resource.collection(version), made)
        path = f"{resource.collection()}/{made['metadata']['name']}"
        converted = self.succeed("GET", path)[1]
        self.remove(path)
        converted.pop("status", None)
        return converted | {"metadata": made["metadata"]}

    def watch(self, resource):
        connection = self.cluster.connect(self.master, timeout=60)
        try:
            connection.request("GET", f"{resource.collection()}?watch=true&{MARKED}")
            answer = connection.getresponse()
            self.answers["", "watch"] = answer.status
            assert json.loads(answer.readline())["type"] == "ADDED"
        finally:
            connection.close()

    def post_request(self, subresource, path, entry, version):
        if "version" in entry:
            version = f"{entry['group']}/{entry['version']}" if entry.get("group") else entry["version"]
        names_pod = entry["kind"] in ("Binding", "Eviction")
        self.record(subresource, "create", "POST", path, {
            "apiVersion": version, "kind": entry["kind"], "metadata": {"name": "x"} if names_pod else {},
            **REQUESTS.get(entry["kind"], {})})

    def visit_subresource(self, resource, name, path):
        entry = resource.subresources[name]
        target = f"{path}/{name}"
        if entry["kind"].endswith("Options") or name == "log":
            # These need a node, so here the masters only have to agree on the refusal.
            for verb in entry["verbs"]:
                media = MERGE if verb == "patch" else "application/json"
                self.answers[name, verb] = self.send(METHODS[verb], target, None, media)[0]
                assert self.answers[name, verb] != 504, target
            return
        if "get" in entry["verbs"]:
            self.record(name, "get", "GET", target)
        if "update" in entry["verbs"]:
            self.update(name, target, entry["kind"], None if "get" in entry["verbs"] else path)
        if "patch" in entry["verbs"]:
            self.record(name, "patch", "PATCH", target, self.change(entry["kind"]), MERGE)
        if "create" in entry["verbs"]:
            self.post_request(name, target, entry, resource.version)

    def visit_stored(self, resource):
        sample = self.sample(resource)
        collection, name = resource.collection(), sample["metadata"]["name"]
        path = f"{collection}/{name}"
        self.succeed("POST", collection + "?dryRun=All", sample)
        self.record("", "create", "POST", collection, sample)
        self.record("", "get", "GET", path)
        assert len(self.record("", "list", "GET", f"{collection}?{MARKED}")["items"]) >= 1
        self.watch(resource)
        self.update("", path, resource.kind)
        self.record("", "patch", "PATCH", path, self.change(resource.kind), MERGE)
        self.succeed("PATCH", path + "?fieldManager=test&force=true", {
            "apiVersion": resource.version, "kind": resource.kind,
            "metadata": {"name": name, "annotations": {"applied": "yes"}}}, APPLY)
        self.record("", "delete", "DELETE", path)
        self.remove(path)
        for subresource in resource.subresources:  # Each gets a new object, since some bind or remove theirs.
            self.succeed("POST", collection, sample)
            self.visit_subresource(resource, subresource, path)
            self.remove(path)
        if "deletecollection" in resource.verbs:
            self.succeed("POST", collection, sample)
            self.record("", "deletecollection", "DELETE", f"{collection}?{MARKED}")
            eventually(lambda: self.send("GET", path)[0] == 404, every=0.005)

    def visit_computed(self, resource):
        items = self.record("", "list", "GET", resource.collection())["items"]
        self.answers["", "get"] = self.send("GET", f"{resource.collection()}/missing")[0]
        for item in items[:1]:
            self.succeed("GET", f"{resource.collection()}/{item['metadata']['name']}")

    def visit(self, resource):
        self.answers = {}
        if resource.kind == "Binding":
            pods = f"/api/v1/{resource.scope}pods"
            self.succeed("POST", pods, {"metadata": {"name": "x"}, **SAMPLES["Pod"][1]})
            self.post_request("", resource.collection(), {"kind": "Binding"}, resource.version)
            self.remove(pods + "/x")
        elif resource.verbs == ["create"]:
            self.post_request("", resource.collection(), {"kind": resource.kind}, resource.version)
        elif "create" in resource.verbs:
            self.visit_stored(resource)
        else:
            self.visit_computed(resource)
        return self.answers


class EveryMaster(ClusterTest):
    options = ["--nodes", "0", "--runtime", "sim"]
    nodes = 0

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for kind, scope in (("Boat", "Namespaced"), ("Harbour", "Cluster")):
            status, answer = cls.cluster.call("POST", CRDS, definition(kind, scope))
            assert status == 201, answer
        for master in (1, 2, 3):
            eventually(lambda: len(cls.cluster.get("/apis/sea.example/v2", master)["resources"]) == 6)
        eventually(lambda: cls.cluster.get("/api/v1/namespaces/default/serviceaccounts/default"))

    def resources(self):
        groups = self.cluster.get("/apis")["groups"]
        for version in ["v1"] + [v["groupVersion"] for group in groups for v in group["versions"]]:
            entries = self.cluster.get(prefix(version))["resources"]
            yield from (Resource(version, entry, entries) for entry in entries if "/" not in entry["name"])

    def test_every_verb_of_every_resource(self):
        leader = int(self.cluster.leader()[1:])
        visitors = [Visitor(self.cluster, master) for master in (leader, leader % 3 + 1)]
        for visitor in visitors:
            self.addCleanup(visitor.connection.close)
        resources = list(self.resources())
        self.assertLessEqual({"Boat", "Harbour", "Pod", "Node"}, {resource.kind for resource in resources})
        for resource in resources:
            with self.subTest(version=resource.version, resource=resource.plural):
                answers = [visitor.visit(resource) for visitor in visitors]
                self.assertEqual(set(answers[0]), resource.requests())
                self.assertEqual(answers[1], answers[0])

    def test_names_that_no_object_can_have(self):
        roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles"
        requests = [("DELETE", f"{roles}/{'x' * 600}", None), ("DELETE", f"{roles}/%00x", None),
                    ("DELETE", f"{roles}/view%00x", None),
                    ("POST", roles, {"metadata": {"name": "x" * 600}}),
                    ("POST", roles, {"metadata": {"name": "\0x"}}), ("POST", roles, {"metadata": {"name": "x\0y"}})]
        for request in requests:
            with self.subTest(request=str(request)[:100]):
                statuses = {self.cluster.call(*request, master=master)[0] for master in (1, 2, 3)}
                self.assertEqual(len(statuses), 1, statuses)
                self.assertIn(statuses.pop(), (http.client.BAD_REQUEST, http.client.NOT_FOUND,
                                               http.client.UNPROCESSABLE_ENTITY))

    def test_old_versions_of_a_cluster_scoped_custom_resource_are_erased(self):
        harbours = "/apis/sea.example/v1/harbours"
        for master in (1, 2, 3):
            name = f"erased-{master}"
            status, made = self.cluster.call("POST", harbours, {
                "apiVersion": "sea.example/v1", "kind": "Harbour", "metadata": {"name": name},
                "spec": {"code": "old"}}, master=master)
            self.assertEqual(status, 201, made)
            self.cluster.call("PATCH", f"{harbours}/{name}", {"spec": {"code": "new"}}, master, {"Content-Type": MERGE})
            erase = f"/logship/past/erase?resource=harbours.sea.example&name={name}"
            # A master answers 503 until it has carried out the erasure before.
            status, answer = eventually(lambda: (got := self.cluster.call("POST", erase, {}, master))[0] != 503 and got)
            self.assertEqual((status, answer.get("documents")), (200, 1), answer)

    def test_a_follower_serves_leases_whose_commit_was_not_announced(self) -> None:
        leader = int(self.cluster.leader()[1:])
        follower = leader % 3 + 1
        leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
        status, lease = self.cluster.call("POST", leases, {"metadata": {"name": "late"}, "spec": {}}, leader)
        self.assertEqual(status, 201, lease)
        created, versions = lease["metadata"]["resourceVersion"], []

        def renew(master: int) -> None:
            nonlocal lease
            lease["spec"]["leaseTransitions"] = len(versions) + 1
            status, lease = self.cluster.call("PUT", f"{leases}/late", lease, master)
            self.assertEqual(status, 200, lease)
            versions.append(lease["metadata"]["resourceVersion"])

        for master in leader, leader, follower, follower, leader:
            renew(master)
            self.assertEqual(self.cluster.get(f"{leases}/late", follower), lease)
        for _ in range(3):
            renew(leader)
            exact = self.cluster.get(f"{leases}?resourceVersion={versions[-1]}&resourceVersionMatch=Exact", follower)
            self.assertEqual([item["spec"] for item in exact["items"]], [lease["spec"]])
            renew(leader)
            token = self.cluster.get("/api/v1/namespaces?limit=1", leader)["metadata"]["continue"]
            page = self.cluster.get(f"/api/v1/namespaces?limit=1&continue={token}", follower)
            self.assertEqual(len(page["items"]), 1)
        renew(leader)
        events = watch_events(self.cluster, f"{leases}?fieldSelector=metadata.name%3Dlate", created, follower)
        self.addCleanup(events.close)
        self.assertEqual([next(events)["object"]["metadata"]["resourceVersion"] for _ in versions], versions)
        renew(leader)
        self.assertEqual(next(events)["object"], lease)


if __name__ == "__main__":
    unittest.main()
