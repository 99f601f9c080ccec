"""A fake device plugin gives devices to real containers, through restarts of everything."""
import os
import pathlib
import queue
import shutil
import signal
import subprocess
import threading
import unittest
from collections.abc import Iterator
from typing import Any

import grpc_peer
from cluster import HERE, Cluster, eventually
from grpc_peer import Message, Status
from protobuf_client import unpack

PODS, NODE = "/api/v1/namespaces/default/pods", "/api/v1/nodes/n1"
GPU, TOKEN = "example.com/gpu", "example.com/token"
REGISTER = "/v1beta1.Registration/Register"
Object = dict[str, Any]


def texts(values: list[bytes]) -> list[str]:
    return [value.decode() for value in values]


class Plugin:
    """Offers the devices a to d, and prefers the last ones. Containers see `shared` as /shared."""

    def __init__(self, root: pathlib.Path, shared: pathlib.Path) -> None:
        self.dir, self.shared = root / "device-plugins", shared
        self.unhealthy, self.fault, self.unblocked = "d", "", threading.Event()
        self.calls: list[str] = []

    def listen(self, path: pathlib.Path) -> None:
        self.updates: queue.Queue[str] = queue.Queue()
        self.set_unhealthy(self.unhealthy)
        self.server = grpc_peer.Server(path, self.handle)

    def start(self) -> None:
        def register() -> bool:
            return not grpc_peer.call(self.dir / "kubelet.sock", REGISTER, {1: "v1beta1", 2: "fake.sock", 3: GPU})
        # Some real plugins also register before they listen.
        (self.dir / "fake.sock").unlink(missing_ok=True)
        eventually(register)
        self.listen(self.dir / "fake.sock")

    def set_unhealthy(self, ids: str) -> None:
        self.unhealthy = ids
        self.updates.put(ids)

    def allocate(self, ids: str) -> Message:
        fault = self.fault
        self.calls.append(f"Allocate {ids}")
        if fault == "hang":
            self.unblocked.wait()
        if fault:
            raise Status(13, "out of order")
        return {1: [{1: "IDS", 2: ids}, {1: "OWN", 2: "plugin"}], 2: {1: "/shared", 2: str(self.shared)},
                3: [{1: f"/dev/fake-{id}", 2: "/dev/zero", 3: "rw"} for id in ids]}

    def handle(self, method: str, request: Message) -> Iterator[Message]:
        if method == "ListAndWatch":
            for unhealthy in iter(self.updates.get, None):
                yield {1: [{1: id, 2: "Unhealthy" if id in unhealthy else "Healthy", 3: {1: {1: 1}}} for id in "abcd"]}
        elif method == "GetInfo":
            yield {1: "DevicePlugin", 2: GPU, 3: str(self.shared / "plugins_registry/fake.sock"), 4: "v1beta1"}
        elif method == "NotifyRegistrationStatus":
            yield {}
        elif method == "GetDevicePluginOptions":
            yield {1: 1, 2: 1}
        elif method == "GetPreferredAllocation":
            yield {1: {1: ["unknown", *reversed(unpack(request[1][0])[1])]}}
        elif method == "Allocate":
            yield {1: self.allocate("".join(sorted(texts(unpack(request[1][0])[1]))))}
        else:
            self.calls.append(f"{method} {''.join(sorted(texts(request[1])))}")
            yield {}


def container(name: str, count: int, stays: bool = True) -> Object:
    """Each run adds a line to /shared/NAME. A container that stays ignores SIGTERM, and exits on /shared/NAME.exit."""
    script = f"echo $(IDS) $OWN /dev/fake-* >>/shared/{name}"
    wait = f"; until rm /shared/{name}.exit 2>/dev/null; do sleep 0.1; done"
    return {"name": name, "image": "busybox", "imagePullPolicy": "Never", "env": [{"name": "OWN", "value": "own"}],
            "command": ["sh", "-c", script + (wait if stays else "")], "resources": {"limits": {GPU: str(count)}}}


@unittest.skipUnless(os.geteuid() == 0 and all(map(shutil.which, ("containerd", "umoci", "busybox"))),
                     "containers need root, containerd, umoci and busybox")
class DevicePlugins(unittest.TestCase):
    def setUp(self) -> None:
        c = self.cluster = Cluster("--nodes", "1", "--runtime", "oci", masters=1)
        self.addCleanup(c.close)
        subprocess.run([HERE.parent.parent / "scripts/make-image", c.dir / "images", "busybox"], check=True,
                       capture_output=True)
        c.wait_for_nodes(1)
        self.root, self.shared = c.dir / "n1/kubelet", c.dir / "shared"
        self.shared.mkdir()
        self.plugin = Plugin(self.root, self.shared)
        self.plugin.start()
        self.addCleanup(lambda: self.plugin.server.kill())

    def create(self, main: Object, **spec: Any) -> None:
        self.cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": main["name"]}, "spec": {
            "hostNetwork": True, "terminationGracePeriodSeconds": 0, "containers": [main], **spec}})

    def status(self, pod: str) -> Object:
        return self.cluster.get(f"{PODS}/{pod}")["status"]

    def health(self, pod: str) -> dict[str, str]:
        resource, = self.status(pod)["containerStatuses"][0]["allocatedResourcesStatus"]
        self.assertEqual(resource["name"], GPU)
        return {device["resourceID"]: device["health"] for device in resource["resources"]}

    def amounts(self, name: str = GPU) -> tuple[str, str]:
        status = self.cluster.get(NODE)["status"]
        return status["capacity"][name], status["allocatable"][name]

    def expect_runs(self, name: str, *runs: str) -> None:
        lines = [" ".join([ids, "own", *(f"/dev/fake-{id}" for id in ids)]) for ids in runs]
        eventually(lambda: (self.shared / name).read_text().splitlines(), equals=lines)

    def expect_waiting(self, pod: str, text: str) -> None:
        eventually(lambda: self.assertIn(text, str(self.status(pod)["containerStatuses"][0]["state"])), equals=None)

    def pod_resources(self, method: str, request: Message) -> list[Message]:
        answer = grpc_peer.call(self.root / "pod-resources/kubelet.sock", f"/v1.PodResourcesLister/{method}", request)
        return [unpack(item) for item in answer[1]]

    def holders(self, method: str, request: Message) -> dict[str, list[str]]:
        containers = [unpack(one) for pod in self.pod_resources(method, request) for one in pod[3]]
        return {c[1][0].decode(): [id for device in c[2] for id in texts(unpack(device)[2])] for c in containers}

    def check_registration(self) -> None:
        eventually(self.amounts, equals=("4", "3"))
        for wrong, text in ({1: "v1"}, "use v1beta1"), ({2: ""}, "must name a socket"), ({3: "cpu"}, "DOMAIN/NAME"):
            with self.assertRaisesRegex(Status, text):
                grpc_peer.call(self.plugin.dir / "kubelet.sock", REGISTER, {1: "v1beta1", 2: "x", 3: GPU, **wrong})
        self.cluster.call("PATCH", f"{NODE}/status", {"status": {"capacity": {GPU: "9", TOKEN: "1"}}},
                          headers={"Content-Type": "application/merge-patch+json"})
        self.assertEqual((self.amounts(), self.amounts(TOKEN)), (("4", "3"), ("1", "1")))
        self.assertEqual([(d[2], d[3]) for d in self.pod_resources("GetAllocatableResources", {})],
                         [([id], [b"\n\2\b\1"]) for id in (b"a", b"b", b"c")])

    def check_failing_plugin(self) -> None:
        self.plugin.fault = "hang"
        self.create(container("refused", 3))
        eventually(lambda: self.plugin.calls, equals=["Allocate abc"])
        self.create({**container("plain", 0), "command": ["true"], "resources": {"limits": {TOKEN: "1"}}},
                    restartPolicy="Never")
        eventually(lambda: self.status("plain")["phase"] in ("Running", "Succeeded"))
        self.plugin.fault = ""
        self.plugin.unblocked.set()
        eventually(lambda: self.status("refused")["reason"], equals="UnexpectedAdmissionError")
        self.assertIn(f"Allocate failed for {GPU}: out of order", self.status("refused")["message"])

    def check_allocation(self) -> None:
        sidecar = {**container("sidecar", 1), "restartPolicy": "Always"}
        self.create(container("first", 1), initContainers=[container("init", 2, stays=False), sidecar])
        self.expect_runs("init", "bc")
        self.create(container("second", 1), terminationGracePeriodSeconds=600)
        for name, ids in ("sidecar", "b"), ("first", "c"), ("second", "a"):
            self.expect_runs(name, ids)
        self.plugin.set_unhealthy("cd")
        eventually(lambda: (self.health("first"), self.amounts()), equals=({"c": "Unhealthy"}, ("4", "2")))
        (self.shared / "first.exit").touch()
        self.expect_runs("first", "c", "c")
        self.assertEqual([call for call in self.plugin.calls if call.endswith(" c")],
                         ["Allocate c", "PreStartContainer c", "PreStartContainer c"])
        self.assertEqual(self.holders("Get", {1: "second", 2: "default"}), {"second": ["a"]})
        with self.assertRaisesRegex(Status, "not found"):
            self.holders("Get", {1: "second", 2: "other"})
        metrics = self.cluster.get(f"{NODE}/proxy/metrics")
        self.assertIn(f'kubelet_device_plugin_registration_total{{resource_name="{GPU}"}} 1\n', metrics)
        self.assertIn(f'kubelet_device_plugin_alloc_duration_seconds_count{{resource_name="{GPU}"}} 5\n', metrics)

    def check_restart_with_damaged_checkpoint(self) -> None:
        eventually(lambda: self.status("plain")["phase"], equals="Succeeded")
        eventually(lambda: self.status("first")["containerStatuses"][0]["restartCount"], equals=1)
        # The runtime kills a container whose start has not returned when the agent dies.
        eventually(lambda: all(self.status(pod)["containerStatuses"][0]["ready"] for pod in ("first", "second")))
        self.plugin.server.kill()
        eventually(lambda: (self.health("first"), self.amounts()), equals=({"c": "Unknown"}, ("4", "0")))
        self.cluster.kill(["n1", "m1"])
        os.truncate(self.cluster.dir / "n1/state/device-plugins", 100)
        self.cluster.up()
        eventually(lambda: (self.amounts(), self.amounts(TOKEN)), equals=(("0", "0"), ("1", "1")))
        self.assertFalse((self.plugin.dir / "fake.sock").exists())
        self.assertEqual(self.holders("List", {}), {"sidecar": ["b"], "first": ["c"], "second": ["a"]})
        self.create(container("third", 1, stays=False), nodeName="n1", restartPolicy="Never")
        self.expect_waiting("third", f"the device plugin for {GPU} is not connected")

    def check_forced_deletion(self) -> None:
        self.cluster.call("DELETE", f"{PODS}/second?gracePeriodSeconds=0")
        eventually(lambda: "second" not in self.holders("List", {}))
        self.plugin.unhealthy = "d"
        self.plugin.listen(self.root / "plugins_registry/fake.sock")  # This is the other way to register.
        self.expect_waiting("third", "0 free, 3 in use and 1 unhealthy")
        (self.shared / "second.exit").touch()
        self.expect_runs("third", "a")
        eventually(lambda: self.status("third")["phase"], equals="Succeeded")
        self.assertEqual(self.health("third"), {"a": "Healthy"})
        self.expect_runs("first", "c", "c")

    def test_life(self) -> None:
        self.check_registration()
        self.check_failing_plugin()
        self.check_allocation()
        self.check_restart_with_damaged_checkpoint()
        self.check_forced_deletion()
        self.cluster.kill("n1", signal.SIGTERM)
        self.assertEqual(list(self.root.glob("*/kubelet.sock")), [])


if __name__ == "__main__":
    unittest.main()
