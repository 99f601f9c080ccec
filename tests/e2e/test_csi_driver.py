"""The test driver keeps the rules of CSI that Kubernetes' sanity tests check."""
import os
import pathlib
import shutil
import tempfile
import unittest

from csi_sidecars import MOUNT, NAME, Driver
from protobuf_client import unpack

INVALID, NOT_FOUND, EXISTS, EXHAUSTED, PRECONDITION, ABORTED = 3, 5, 6, 8, 9, 10
WRONG_PARAMETERS = {1: "colour", 2: "red"}


@unittest.skipIf(os.geteuid() != 0, "mounts need root")
class Sanity(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="logship-csi-"))
        self.addCleanup(shutil.rmtree, self.dir)
        (self.dir / "plugins_registry").mkdir()
        self.driver = Driver(self.dir, "n1", self.dir, "limit=2", "abilities=1235")
        self.addCleanup(self.driver.kill)

    def controller(self, method, request, status=0):
        return self.expect("Controller/" + method, request, status)

    def node(self, method, request, status=0):
        return self.expect("Node/Node" + method, request, status)

    def expect(self, method, request, status):
        got, answer = self.driver.call(method, request)
        self.assertEqual(got, status, (method, request))
        return answer

    def volume(self, name):
        return unpack(self.controller("CreateVolume", {1: name, 2: {1: 1 << 20}, 3: MOUNT})[1][0])[2][0]

    def snapshot(self, volume, name):
        return unpack(self.controller("CreateSnapshot", {1: volume, 2: name})[1][0])[2][0]

    def listed(self, method, request):
        answer = self.controller(method, request)
        return [unpack(unpack(entry)[1][0])[2][0] for entry in answer[1]], answer[2]

    def test_identity(self):
        self.assertEqual(self.expect("Identity/GetPluginInfo", {}, 0)[1], [NAME.encode()])
        for method, most in (("Identity/GetPluginCapabilities", 4), ("Controller/ControllerGetCapabilities", 15),
                             ("Node/NodeGetCapabilities", 6)):
            types = [unpack(inner[0])[1][0] for one in self.expect(method, {}, 0)[1] for inner in unpack(one).values()]
            self.assertTrue(types and all(1 <= type <= most for type in types), (method, types))
        self.assertEqual(dict(self.node("GetInfo", {})), {1: [b"n1"], 2: [2]})

    def test_each_field_that_must_be_there(self):
        requests = {"Controller/CreateVolume": {1: "a", 3: MOUNT}, "Controller/DeleteVolume": {1: "a"},
                    "Controller/ControllerPublishVolume": {1: "a", 2: "n1", 3: MOUNT},
                    "Controller/ControllerUnpublishVolume": {1: "a"}, "Controller/DeleteSnapshot": {1: "a"},
                    "Controller/ValidateVolumeCapabilities": {1: "a", 3: MOUNT},
                    "Controller/CreateSnapshot": {1: "a", 2: "b"},
                    "Controller/ControllerExpandVolume": {1: "a", 2: {1: 1}},
                    "Node/NodeStageVolume": {1: "a", 3: "/x", 4: MOUNT}, "Node/NodeUnstageVolume": {1: "a", 2: "/x"},
                    "Node/NodePublishVolume": {1: "a", 4: "/x", 5: MOUNT},
                    "Node/NodeUnpublishVolume": {1: "a", 2: "/x"},
                    "Node/NodeGetVolumeStats": {1: "a", 2: "/x"}, "Node/NodeExpandVolume": {1: "a", 2: "/x"}}
        for method, request in requests.items():
            for number in request:
                self.expect(method, {k: v for k, v in request.items() if k != number}, INVALID)

    def test_volumes(self):
        a, b, c = self.volume("a"), self.volume("x" * 128), self.volume("c")
        self.assertEqual(self.volume("a"), a)
        self.controller("CreateVolume", {1: "a", 2: {1: 2 << 20}, 3: MOUNT}, EXISTS)
        for source in (1, 2):
            self.controller("CreateVolume", {1: "d", 3: MOUNT, 6: {source: {1: "unknown"}}}, NOT_FOUND)
        self.controller("CreateVolume", {1: "d", 3: MOUNT, 8: WRONG_PARAMETERS}, INVALID)
        self.controller("ValidateVolumeCapabilities", {1: "unknown", 3: MOUNT}, NOT_FOUND)
        self.assertTrue(self.controller("ValidateVolumeCapabilities", {1: a, 3: MOUNT})[1])
        self.controller("ControllerModifyVolume", {1: "unknown", 3: {1: "speed", 2: "1"}}, NOT_FOUND)
        self.controller("ControllerModifyVolume", {1: a, 3: WRONG_PARAMETERS}, INVALID)
        for volume, node, readonly, status in (("unknown", "n1", 0, NOT_FOUND), (a, "unknown", 0, NOT_FOUND),
                                               (a, "n1", 0, 0),
                                               (a, "n1", 1, EXISTS), (b, "n1", 0, 0), (c, "n1", 0, EXHAUSTED)):
            self.controller("ControllerPublishVolume", {1: volume, 2: node, 3: MOUNT, 4: readonly}, status)
        self.controller("DeleteVolume", {1: "unknown"})
        self.controller("DeleteVolume", {1: c})
        self.assertCountEqual(self.listed("ListVolumes", {})[0], [a, b])
        self.controller("ListVolumes", {2: "wrong"}, ABORTED)

    def test_snapshots(self):
        a, b = self.volume("a"), self.volume("b")
        all = [self.snapshot(a, "s1"), self.snapshot(a, "s2"), self.snapshot(b, "s3")]
        self.assertEqual(self.snapshot(a, "s1"), all[0])
        self.controller("CreateSnapshot", {1: b, 2: "s1"}, EXISTS)
        self.controller("GetSnapshot", {1: "unknown"}, NOT_FOUND)
        self.controller("DeleteSnapshot", {1: "unknown"})
        for request, wanted in (({3: "unknown"}, []), ({4: "unknown"}, []), ({3: b}, all[2:]), ({4: all[0]}, all[:1])):
            self.assertEqual(self.listed("ListSnapshots", request)[0], wanted)
        first, token = self.listed("ListSnapshots", {1: 2})
        rest, end = self.listed("ListSnapshots", {1: 2, 2: token})
        self.assertEqual((len(first), sorted(first + rest), end), (2, sorted(all), []))

    def test_a_whole_life_with_every_call_ten_times(self):
        def often(call, method, request):
            return [call(method, request) for _ in range(10)][-1]
        staging, target, one_writer = self.dir / "staging", self.dir / "target", {2: {}, 3: {1: 6}}
        staging.mkdir()
        id, = {self.volume("a") for _ in range(10)}
        context = often(self.controller, "ControllerPublishVolume", {1: id, 2: "n1", 3: one_writer})[1]
        often(self.node, "StageVolume", {1: id, 2: context, 3: str(staging), 4: one_writer})
        self.node("ExpandVolume", {1: id, 2: str(staging)})
        publish = {1: id, 2: context, 3: str(staging), 4: str(target), 5: one_writer}
        often(self.node, "PublishVolume", publish)
        self.node("PublishVolume", {**publish, 4: f"{target}2"}, PRECONDITION)
        for method in ("GetVolumeStats", "ExpandVolume"):
            self.node(method, {1: id, 2: str(target)})
            self.node(method, {1: "unknown", 2: str(target)}, NOT_FOUND)
            self.node(method, {1: id, 2: "/unknown"}, NOT_FOUND)
        often(self.node, "UnpublishVolume", {1: id, 2: str(target)})
        self.assertFalse(target.exists())
        often(self.node, "UnstageVolume", {1: id, 2: str(staging)})
        often(self.controller, "ControllerUnpublishVolume", {1: id, 2: "n1"})
        often(self.controller, "DeleteVolume", {1: id})
        self.assertEqual(self.listed("ListVolumes", {})[0], [])
