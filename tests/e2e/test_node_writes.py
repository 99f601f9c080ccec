"""One table of the writes that a node may and may not make, sent through the API and through the node protocol."""
import dataclasses
import itertools
import re
import uuid

from cluster import HERE, ClusterTest, eventually
from fake_node import FakeNode, Refused

DEFAULT = "/api/v1/namespaces/default"
NODES = "/api/v1/nodes"
TYPES = {name: int(number) for name, number in re.findall(
    r"NODE_MESSAGE_(\w+) = (\d+),", (HERE / "../../src/proto/node/node_message.h").read_text().partition(
        "enum node_message_type")[2].partition("--- from master to node ---")[0])}
NUMBERS = itertools.count()


def running(address, **more):
    return {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}], **more}


def labeled(key):
    return {"metadata": {"labels": {key: "yes"}}}


def ranged(cidr):
    return {"spec": {"podCIDR": cidr, "podCIDRs": [cidr]}}


@dataclasses.dataclass
class Write:
    message: str
    is_allowed: bool
    target: str  # "own", "foreign", "unbound" or "new"
    content: dict = dataclasses.field(default_factory=dict)


WRITES = [
    Write("HELLO", True, "new", labeled("example.com/rack")),
    Write("HELLO", True, "new", labeled("node.kubernetes.io/instance-type")),
    Write("HELLO", True, "new", {"spec": {"taints": [{"key": "a", "effect": "NoSchedule"}]}}),
    Write("HELLO", False, "new", labeled("node-role.kubernetes.io/control-plane")),
    Write("HELLO", False, "new", labeled("node-restriction.kubernetes.io/trusted")),
    Write("HELLO", False, "new", labeled("other.k8s.io/x")),
    Write("HELLO", False, "new", {"metadata": {"annotations": {"node.logship/master-address": "192.0.2.1"}}}),
    Write("HELLO", False, "new", {"metadata": {"ownerReferences": [
        {"apiVersion": "v1", "kind": "Namespace", "name": "default", "uid": str(uuid.UUID(int=1))}]}}),
    Write("HELLO", False, "new", ranged("192.168.0.0/24")),
    Write("HELLO", False, "new", ranged("10.244.200.0/24")),  # It belongs to the other node.
    Write("HELLO", False, "new", ranged("10.244.201.0/24")),  # It contains the other node's address.
    Write("NODE_STATUS", True, "own", {"capacity": {"cpu": "3"}}),
    Write("NODE_STATUS", False, "own", {"capacity": {"cpu": "-3"}}),
    Write("POD_STATUS", True, "own", running("10.244.9.9")),
    # The sums of a pod's resources have a lower limit than request if some containers have no limit.
    Write("POD_STATUS", True, "own", {"resources": {"requests": {"cpu": "21m"}, "limits": {"cpu": "5m"}}}),
    Write("POD_STATUS", False, "foreign", running("10.244.9.9")),
    Write("POD_STATUS", False, "unbound", running("10.244.9.9")),
    Write("POD_STATUS", False, "own", running("10.244.200.7")),
    Write("POD_STATUS", False, "own", running("nonsense")),
    Write("POD_STATUS", False, "own", running("10.244.9.9", qosClass="Guaranteed")),
    Write("POD_STATUS", False, "own", {"resourceClaimStatuses": [{"name": "a", "resourceClaimName": "b"}]}),
    Write("POD_STOPPED", True, "own"),
    Write("POD_STOPPED", False, "foreign"),
    Write("EVENT", True, "new"),
    Write("EVENT", True, "own"),
    Write("EVENT", False, "foreign"),
]
# These messages name no object. Each has the fields with which it is sent, and the master's refusal if there is one.
OTHER_MESSAGES = {
    "HEARTBEAT": ((), None),
    "SPARE": (("token", "other"), "unexpected message type"),
    "TUNNEL_DIALED": (("token", "other", bytes(16)), "unexpected message type"),
    "TUNNEL_REQUEST": (("other", 1000), "unexpected message type"),
    "TUNNEL_OPEN": ((), "unexpected message type"),
}


def event(name, host, count=1):
    return {"metadata": {"name": name, "namespace": "default"}, "count": count, "reason": "Test", "type": "Normal",
            "involvedObject": {"kind": "Pod", "namespace": "default", "name": "p"}, "source": {"host": host}}


class NodeWrites(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "0", "--runtime", "sim", "--node-grace-ms", "600000"]
    nodes = 0

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        version = cls.cluster.get("/version")["gitVersion"]
        cls.cluster.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "other"},
                            **ranged("10.244.200.0/24"),
                            "status": {"addresses": [{"type": "InternalIP", "address": "10.244.201.1"}],
                                       "nodeInfo": {"kubeletVersion": version}}}, None)
        # The restriction must not depend on the permissions of nodes, so they get all there are.
        cls.cluster.create({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
                            "metadata": {"name": "nodes"}, "subjects": [{"kind": "Group", "name": "system:nodes"}],
                            "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}}, None)
        cls.cluster.wait_for_agreement()

    def join(self, name, **options):
        node = FakeNode(self.cluster, name, **options)
        self.addCleanup(node.close)
        eventually(lambda: self.cluster.get(f"{NODES}/{name}"))
        return node

    def as_node(self, name, method, path, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        return self.cluster.call(method, path, body, headers={
            "Impersonate-User": f"system:node:{name}", "Impersonate-Group": "system:nodes", "Content-Type": kind})

    def flush(self, node):
        """Waits until the leader has decided about all that the node has sent."""
        name = f"flush-{next(NUMBERS)}"
        node.send(TYPES["EVENT"], "default", name, event(name, node.name))
        eventually(lambda: self.cluster.get(f"{DEFAULT}/events/{name}"))

    def pod(self, name, node):
        spec = {"containers": [{"name": "main", "image": "busybox"}], "schedulerName": "none", "nodeName": node}
        return self.cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})

    def prepare(self, write, name, node):
        """Returns the path of the target, what it holds, the API request, and the fields of the message."""
        owner = {"own": node, "foreign": "other"}.get(write.target, "")
        if write.message == "HELLO":
            body = {**write.content, "metadata": {**write.content.get("metadata", {}), "name": name}}
            return f"{NODES}/{name}", lambda o: True, ("POST", NODES, body), None
        if write.message == "NODE_STATUS":
            path = f"{NODES}/{node}"
            request = "PATCH", f"{path}/status", {"status": write.content}
            return path, lambda o: o["status"].get("capacity"), request, (write.content,)
        if write.message == "EVENT":
            path, body = f"{DEFAULT}/events/{name}", event(name, node, 2)
            if owner:
                self.cluster.create({"apiVersion": "v1", "kind": "Event", **event(name, owner)})
            request = ("PUT", path, body) if owner else ("POST", f"{DEFAULT}/events", body)
            return path, lambda o: o["count"], request, ("default", name, body)
        path = f"{DEFAULT}/pods/{name}"
        identity = "default", name, uuid.UUID(self.pod(name, owner)["metadata"]["uid"]).bytes, 0
        if write.message == "POD_STATUS":
            request = "PATCH", f"{path}/status", {"status": write.content}
            return path, lambda o: o["status"], request, (*identity, write.content)
        self.assertEqual(write.message, "POD_STOPPED")
        self.cluster.call("DELETE", path)
        return path, lambda o: True, ("DELETE", path, {"gracePeriodSeconds": 0}), identity

    def send(self, write, name, node, fields):
        if write.message != "HELLO":
            node.send(TYPES[write.message], *fields)
            if write.message == "NODE_STATUS" and not write.is_allowed:
                self.assertTrue(node.refusal())
            else:
                self.flush(node)
            return
        try:
            node = FakeNode(self.cluster, name, body=write.content)
        except Refused:
            return
        self.addCleanup(node.close)
        if write.is_allowed:
            self.flush(node)
        else:
            node.refusal()  # The leader welcomes a node before it creates its Node.

    def check_writes(self, through_api):
        for write in WRITES:
            with self.subTest(write=write):
                name = f"w{next(NUMBERS)}"
                node = None if write.message == "HELLO" else self.join(f"{name}-node")
                writer = node.name if node else name
                path, part, request, fields = self.prepare(write, name, writer)

                def state(path=path, part=part):
                    status, stored = self.cluster.call("GET", path)
                    return part(stored) if status == 200 else None
                before = state()
                if through_api:
                    status, answer = self.as_node(writer, *request)
                    self.assertIn(status, (200, 201) if write.is_allowed else (403, 422), answer)
                else:
                    self.send(write, name, node, fields)
                self.assertEqual(state() != before, write.is_allowed)

    def test_the_table_holds_in_the_api(self):
        self.check_writes(through_api=True)

    def test_the_table_holds_in_the_node_protocol(self):
        self.check_writes(through_api=False)

    def test_every_message_that_a_node_can_send_has_a_row(self):
        self.assertEqual({write.message for write in WRITES} | set(OTHER_MESSAGES), set(TYPES))
        for message, (fields, refusal) in OTHER_MESSAGES.items():
            with self.subTest(message=message):
                node = self.join(f"m{next(NUMBERS)}")
                node.send(TYPES[message], *fields)
                if refusal:
                    self.assertIn(refusal, node.refusal())
                else:
                    self.flush(node)

    def test_no_role_lets_a_node_write_the_objects_of_others(self):
        self.join("climber")
        self.pod("theirs", "other")
        leases, storage = "/apis/coordination.k8s.io/v1/namespaces", "/apis/storage.k8s.io/v1"
        self.cluster.call("POST", f"{leases}/kube-node-lease/leases", {"metadata": {"name": "other"}})
        self.cluster.call("POST", f"{storage}/csinodes", {"metadata": {"name": "other"}, "spec": {"drivers": []}})
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "theirs"}}
        for request in [("POST", f"{DEFAULT}/pods/theirs/eviction", eviction),
                        ("DELETE", f"{DEFAULT}/pods/theirs"),
                        ("DELETE", f"{DEFAULT}/pods?fieldSelector=metadata.name%3Dtheirs"),
                        ("PATCH", f"{DEFAULT}/pods/theirs", labeled("a")),
                        ("POST", f"{DEFAULT}/pods/theirs/binding", {"metadata": {"name": "theirs"},
                                                                    "target": {"name": "climber"}}),
                        ("POST", f"{leases}/kube-system/leases", {"metadata": {"name": "climber"}}),
                        ("DELETE", f"{leases}/kube-node-lease/leases/other"),
                        ("DELETE", f"{storage}/csinodes/other"),
                        ("DELETE", f"{NODES}/other"),
                        ("PATCH", f"{NODES}/other/status", {"status": {"capacity": {"cpu": "1"}}})]:
            with self.subTest(request=request[:2]):
                self.assertEqual(self.as_node("climber", *request)[0], 403)
        self.assertNotIn("deletionTimestamp", self.cluster.get(f"{DEFAULT}/pods/theirs")["metadata"])

    def test_a_mirror_pod_belongs_to_its_node_alone(self):
        self.join("mirrors")
        uid = self.cluster.get(f"{NODES}/mirrors")["metadata"]["uid"]
        owner = {"apiVersion": "v1", "kind": "Node", "name": "mirrors", "uid": uid, "controller": True}
        for status, owners, spec in [
                (403, [], {}), (403, [owner | {"controller": False}], {}), (403, [owner | {"name": "other"}], {}),
                (403, [owner | {"uid": str(uuid.UUID(int=1))}], {}), (403, [owner | {"blockOwnerDeletion": True}], {}),
                (403, [owner], {"volumes": [{"name": "v", "csi": {"driver": "d"}}]}),
                (403, [owner], {"volumes": [{"name": "v", "secret": {"secretName": "s"}}]}),
                (403, [owner], {"nodeName": "other"}), (201, [owner], {})]:
            pod = {"metadata": {"generateName": "mirror-", "ownerReferences": owners,
                                "annotations": {"kubernetes.io/config.mirror": "x"}},
                   "spec": {"nodeName": "mirrors", "containers": [{"name": "main", "image": "busybox"}], **spec}}
            with self.subTest(owners=owners, spec=spec):
                self.assertEqual(self.as_node("mirrors", "POST", f"{DEFAULT}/pods", pod)[0], status)

    def test_only_an_administrator_gives_a_range_outside_the_cluster_and_never_over_a_master(self):
        def create(cidr):
            return self.cluster.call("POST", NODES, {"metadata": {"generateName": "ranged-"}, **ranged(cidr)})
        self.assertEqual(create("192.168.7.0/24")[0], 201)
        status, answer = create("127.0.0.0/24")
        self.assertEqual(status, 422)
        self.assertIn("contains the address of the master at 127.0.0.1:", answer["message"])
