"""Real containers with the claims of a fake DRA driver. The test needs root, but no runtime with CDI."""
import pathlib
import subprocess
import unittest
from typing import Any

import hosts
from cluster import HERE, Cluster, eventually
from grpc_peer import Message, Server
from protobuf_client import unpack

NAME = "gpu.example.com"
PODS = "/api/v1/namespaces/default/pods"
CLAIMS = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims"
ONE_DEVICE = {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": "gpu"}}]}}


def resource(kind: str, name: str, spec: dict[str, Any]) -> dict[str, Any]:
    return {"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


class Driver(Server):
    def __init__(self, kubelet_dir: pathlib.Path) -> None:
        self.calls: list[str] = []  # The successful calls, such as "prepare CLAIM".
        self.cdi_names: dict[str, str] = {}  # The CDI device of each claim that has one.
        self.busy: set[str] = set()  # The claims that cannot be unprepared.
        self.registered = False
        super().__init__(kubelet_dir / "plugins_registry/gpu.sock", lambda *call: [self.answer(*call)])

    def answer(self, method: str, request: Message) -> Message:
        if method == "NotifyRegistrationStatus":
            self.registered = True
        if not method.endswith("Resources"):
            return {1: "DRAPlugin", 2: NAME, 4: "v1.DRAPlugin"} if method == "GetInfo" else {}
        claim = unpack(request[1][0])
        uid, name = claim[2][0], claim[3][0].decode()
        if method == "NodePrepareResources":
            self.calls.append(f"prepare {name}")
            return {1: {1: uid, 2: {1: {2: "n1", 3: "gpu", 4: self.cdi_names.get(name, [])}}}}
        if name in self.busy:
            return {1: {1: uid, 2: {1: "the device is busy"}}}
        self.calls.append(f"unprepare {name}")
        return {1: {1: uid, 2: {}}}


@unittest.skipIf(hosts.missing(), hosts.missing())
class Claims(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = c = Cluster("--nodes", "1", "--runtime", "oci", masters=1)
        cls.addClassCleanup(c.close)
        subprocess.run([HERE.parent.parent / "scripts/make-image", c.dir / "images", "busybox"], check=True,
                       capture_output=True)
        c.wait_for_nodes(1)
        cls.driver = Driver(c.dir / "n1/kubelet")
        cls.addClassCleanup(cls.driver.kill)
        eventually(lambda: cls.driver.registered)  # The agent deletes the slices of drivers that it does not know.
        c.create(resource("DeviceClass", "gpu", {}), None)
        c.create(resource("ResourceSlice", "n1", {
            "driver": NAME, "nodeName": "n1", "pool": {"name": "n1", "generation": 1, "resourceSliceCount": 1},
            "devices": [{"name": "gpu-0"}, {"name": "gpu-1"}]}), None)

    def run_pod(self, name: str, **source: str) -> None:
        self.cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
            "restartPolicy": "Never", "hostNetwork": True, "resourceClaims": [{"name": "gpu", **source}],
            "containers": [{"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent", "command": ["true"],
                            "resources": {"claims": [{"name": "gpu"}]}}]}})

    def status(self, pod: str) -> dict[str, Any]:
        return self.cluster.get(f"{PODS}/{pod}")["status"]

    def wait_for_state(self, pod: str, text: str) -> None:
        eventually(lambda: self.assertIn(text, str(self.status(pod)["containerStatuses"][0]["state"])) or True)

    def test_a_device_passes_to_the_next_pod_only_after_it_is_unprepared(self) -> None:
        c = self.cluster
        self.driver.busy.add("first")
        self.driver.cdi_names["missing"] = f"{NAME}/gpu=missing"
        for name in "first", "missing":
            c.create(resource("ResourceClaim", name, ONE_DEVICE))
            self.run_pod(name, resourceClaimName=name)
        # An old runtime lacks CDI, and a new one lacks the device's specification.
        self.wait_for_state("missing", "CDI")
        self.wait_for_state("first", "Completed")
        self.assertIn(self.status("first")["phase"], ("Pending", "Running"))
        self.assertIn("allocation", c.get(f"{CLAIMS}/first")["status"])
        self.assertEqual(self.status("first")["containerStatuses"][0]["allocatedResourcesStatus"],
                         [{"name": "claim:gpu", "resources": [{"health": "Unknown", "resourceID": f"{NAME}/n1/gpu"}]}])

        c.kill("n1")
        c.call("DELETE", f"{PODS}/first?gracePeriodSeconds=0")
        c.create(resource("ResourceClaimTemplate", "gpu", {"spec": ONE_DEVICE}))
        self.run_pod("second", resourceClaimTemplateName="gpu")
        c.up()
        self.wait_for_state("second", "to stop and release the device")
        self.driver.busy.clear()
        eventually(lambda: self.status("second")["phase"], equals="Succeeded")
        second = self.status("second")["resourceClaimStatuses"][0]["resourceClaimName"]
        self.assertEqual([call for call in self.driver.calls if "missing" not in call],
                         ["prepare first", "unprepare first", f"prepare {second}", f"unprepare {second}"])
        self.assertEqual(self.status("missing")["phase"], "Pending")

    def test_an_extended_resource_comes_from_the_driver(self) -> None:
        c, gpu = self.cluster, {"example.com/gpu": "1"}
        c.call("PATCH", "/apis/resource.k8s.io/v1/deviceclasses/gpu", {"spec": {"extendedResourceName": min(gpu)}},
               headers={"Content-Type": "application/merge-patch+json"})
        for name, limits, placement in (("extended", gpu, {}), (
                "bypassing", {"deviceclass.resource.kubernetes.io/gpu": "1"}, {"nodeName": "n1"})):
            c.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
                "restartPolicy": "Never", "hostNetwork": True, **placement, "containers": [{
                    "name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent", "command": ["true"],
                    "resources": {"limits": limits}}]}})
        eventually(lambda: self.status("extended")["phase"], equals="Succeeded")
        self.assertNotIn("allocatedResourcesStatus", self.status("extended")["containerStatuses"][0])
        claim = self.status("extended")["extendedResourceClaimStatus"]["resourceClaimName"]
        self.assertEqual(self.driver.calls[-2:], [f"prepare {claim}", f"unprepare {claim}"])
        eventually(lambda: c.call("GET", f"{CLAIMS}/{claim}")[0], equals=404)
        self.assertIn("only the scheduler allocates", eventually(lambda: self.status("bypassing")["message"]))
        pod = c.get(f"{PODS}/extended")
        pod["status"]["extendedResourceClaimStatus"]["requestMappings"][0]["containerName"] = "other"
        self.assertIn("requestMappings[0].containerName", c.call("PUT", f"{PODS}/extended/status", pod)[1]["message"])
