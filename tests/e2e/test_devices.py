"""Scheduling pods with ResourceClaims, on simulated nodes."""
import json
from typing import Any

from cluster import ClusterTest, eventually, replica_set

Object = dict[str, Any]


def resource(kind: str, name: str, spec: Object) -> Object:
    return {"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def selectors(expression: str) -> list[Object]:
    return [{"cel": {"expression": expression}}]


class Devices(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "3", "--runtime", "sim"]

    def begin(self, name: str) -> None:
        """Creates a namespace, and a class and a driver of the same name with two devices on each of two nodes."""
        self.ns = name
        self.cluster.create_namespace(name)
        self.cluster.wait_for_nodes(3)
        of_driver = selectors(f"device.driver == '{name}.io'")
        self.cluster.create(resource("DeviceClass", name, {"selectors": of_driver}), None)
        for item in self.cluster.get("/api/v1/nodes")["items"][:2]:
            node = item["metadata"]["name"]
            self.cluster.create(resource("ResourceSlice", f"{name}-{node}", {
                "driver": f"{name}.io", "nodeName": node, "devices": [{"name": "d0"}, {"name": "d1"}],
                "pool": {"name": node, "generation": 1, "resourceSliceCount": 1}}), None)

    def start(self, replicas: int, kind: str, **request: Any) -> None:
        spec = {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": self.ns, **request}}]}}
        self.cluster.create(resource(kind, "c", spec if kind == "ResourceClaim" else {"spec": spec}), self.ns)
        field = "resourceClaimName" if kind == "ResourceClaim" else "resourceClaimTemplateName"
        self.cluster.create(replica_set("train", replicas, resourceClaims=[{"name": "gpu", field: "c"}]), self.ns)

    def pods(self, phase: str) -> dict[str, Object]:
        items = self.cluster.get(f"/api/v1/namespaces/{self.ns}/pods")["items"]
        return {pod["metadata"]["name"]: pod for pod in items if pod["status"]["phase"] == phase}

    def allocated(self) -> list[Object]:
        claims = self.cluster.get(f"/apis/resource.k8s.io/v1/namespaces/{self.ns}/resourceclaims")["items"]
        return [claim for claim in claims if "allocation" in claim["status"]]

    def messages(self) -> str:
        return " ".join(condition.get("message", "") for pod in self.pods("Pending").values()
                        for condition in pod["status"].get("conditions", []))

    def assert_devices_serve_running_pods(self, count: int) -> None:
        pods, devices = self.pods("Running"), []
        for claim in self.allocated():
            self.assertEqual(claim["metadata"]["finalizers"], ["resource.kubernetes.io/delete-protection"])
            result, = claim["status"]["allocation"]["devices"]["results"]
            devices.append((result["pool"], result["device"]))
            for consumer in claim["status"]["reservedFor"]:
                self.assertEqual(pods.pop(consumer["name"])["spec"]["nodeName"], result["pool"])
        self.assertEqual((pods, len(devices), len(set(devices))), ({}, count, count))

    def test_a_freed_device_goes_to_the_pod_that_waits(self) -> None:
        self.begin("own")
        self.start(5, "ResourceClaimTemplate")
        eventually(lambda: len(self.pods("Running")), equals=4)
        eventually(lambda: '2 cannot allocate all claims: claim "gpu": request "r": ' in self.messages())
        self.assert_devices_serve_running_pods(4)
        waiting, = self.pods("Pending")
        self.cluster.call("DELETE", f"/api/v1/namespaces/own/pods/{min(self.pods('Running'))}")
        eventually(lambda: waiting in self.pods("Running"))
        self.assert_devices_serve_running_pods(4)

    def test_pods_share_a_claim(self) -> None:
        self.begin("shared")
        self.start(6, "ResourceClaim")
        eventually(lambda: len(self.pods("Running")), equals=6)
        self.assert_devices_serve_running_pods(1)

    def test_a_class_provides_an_extended_resource(self) -> None:
        self.begin("named")
        workload = replica_set("train", 5)
        workload["spec"]["template"]["spec"]["containers"][0]["resources"] = {
            "limits": {"deviceclass.resource.kubernetes.io/named": "1"}}
        self.cluster.create(workload, self.ns)
        eventually(lambda: len(self.pods("Running")), equals=4)
        eventually(lambda: "all 2 matching devices are in use" in self.messages())
        self.assert_devices_serve_running_pods(4)

    def test_the_error_of_a_selector_is_reported(self) -> None:
        self.begin("typo")
        self.start(1, "ResourceClaim", selectors=selectors("device.attributes['typo.io'].modle == 'a'"))
        eventually(lambda: "modle" in self.messages())

    def test_a_denied_binding_allocates_nothing(self) -> None:
        self.begin("denied")
        group = "admissionregistration.k8s.io/v1"
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods/binding"]}
        policy = {"matchConstraints": {"resourceRules": [rule]},
                  "validations": [{"expression": "request.namespace != 'denied'", "message": "not today"}]}
        binding = {"policyName": "p", "validationActions": ["Deny"]}
        for plural, spec in (("policies", policy), ("policybindings", binding)):
            status, body = self.cluster.call("POST", f"/apis/{group}/validatingadmission{plural}",
                                             {"metadata": {"name": "p"}, "spec": spec})
            self.assertEqual(status, 201, body)
        self.start(1, "ResourceClaim")
        eventually(lambda: "not today" in json.dumps(self.cluster.get("/api/v1/namespaces/denied/events")))
        self.assertEqual(self.allocated(), [])
        self.cluster.call("DELETE", f"/apis/{group}/validatingadmissionpolicybindings/p")
        eventually(lambda: self.pods("Running"))
        self.assert_devices_serve_running_pods(1)
