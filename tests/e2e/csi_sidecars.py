"""The test driver (csi_driver), and the part of Kubernetes' sidecars: each makes the requests of the real one,
in protobuf, under an account that has only its rights. `step` does once what is to be done."""
import os
import pathlib
import subprocess

from cluster import LOGSHIP, eventually
from protobuf_client import Client, pack, unpack

PROGRAM = pathlib.Path(os.environ.get("CSI_TEST_DRIVER", pathlib.Path(LOGSHIP).with_name("csi-test-driver")))
NAME = "disks.example"
STORAGE = "/apis/storage.k8s.io/v1"
SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1"
CLAIMS, VOLUMES = "/api/v1/persistentvolumeclaims", "/api/v1/persistentvolumes"
ATTACHMENTS = STORAGE + "/volumeattachments"
MOUNT = {2: {}, 3: {1: 1}}  # a file system, for one node
READ = "get,list,watch"


class Driver:
    """Of one node."""

    def __init__(self, dir, node, root, *settings):
        self.store, self.state = dir / "store", dir / f"driver-{node}"
        self.socket = root / "plugins" / self.state.name / "csi.sock"
        self.command = [PROGRAM, "serve", self.store, self.state, node, root, *settings]
        self.start()

    def start(self):
        self.process = subprocess.Popen(self.command)
        eventually(lambda: self.call("Identity/Probe")[0] == 0)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def call(self, method, request=None):
        """Returns the gRPC status and the answer's fields."""
        done = subprocess.run([PROGRAM, "call", self.socket, f"/csi.v1.{method}"], input=pack(request or {}),
                              capture_output=True, timeout=90)
        return done.returncode, unpack(done.stdout)

    def must(self, method, request=None):
        status, answer = self.call(method, request)
        if status:
            raise RuntimeError(f"{method} {request}: status {status}\n{self.calls()}")
        return answer

    def calls(self):
        return (self.state / "calls").read_text()

    def fault(self, method, what):
        path = self.state / "faults" / method
        path.write_text(what) if what else path.unlink()

    def repair(self):
        """Removes all faults, and starts the driver if it was killed."""
        for path in (self.state / "faults").iterdir():
            path.unlink()
        if self.process.poll() is not None:
            self.start()


def size(quantity):
    return int(quantity.removesuffix("Mi")) << 20


def path_of(claim):
    return f"/api/v1/namespaces/{claim['metadata']['namespace']}/persistentvolumeclaims/{claim['metadata']['name']}"


class Sidecar:
    name = ""
    rights = {}  # {"resource.group": verbs}, beside leases and Events
    informers = []

    def __init__(self, cluster, driver):
        self.driver = driver
        rights = {**self.rights, "events": "list,watch,create,update,patch",
                  "leases.coordination.k8s.io": READ + ",create,update,delete"}
        rules = [{"resources": [key.partition(".")[0]], "apiGroups": [key.partition(".")[2]], "verbs": verbs.split(",")}
                 for key, verbs in rights.items()]
        rbac, metadata = "rbac.authorization.k8s.io", {"name": self.name}
        cluster.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})
        cluster.create({"apiVersion": rbac + "/v1", "kind": "ClusterRole", "metadata": metadata, "rules": rules}, None)
        cluster.create({"apiVersion": rbac + "/v1", "kind": "ClusterRoleBinding", "metadata": metadata,
                        "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": self.name},
                        "subjects": [{"kind": "ServiceAccount", "namespace": "default", "name": self.name}]}, None)
        _, answer = cluster.call("POST", f"/api/v1/namespaces/default/serviceaccounts/{self.name}/token", {"spec": {}})
        self.api = Client(cluster, answer["status"]["token"])
        self.lead()
        for path in self.informers:
            self.api.list(path + "?limit=500&resourceVersion=0")
            self.api.watch_list(path)

    def lead(self):
        leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
        assert self.api.call("GET", f"{leases}/{self.name}", allow=[404]) is None
        lease = self.api.call("POST", leases, {
            "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": self.name},
            "spec": {"holderIdentity": "a", "leaseDurationSeconds": 15, "acquireTime": "2026-01-01T00:00:00Z"}})
        lease["spec"]["renewTime"] = "2026-01-01T00:00:05Z"
        self.api.call("PUT", f"{leases}/{self.name}", lease)

    def tell(self, about, reason):
        metadata = about["metadata"]
        involved = {"kind": about["kind"], **{key: metadata[key] for key in ("namespace", "name", "uid")}}
        self.api.call("POST", f"/api/v1/namespaces/{metadata['namespace']}/events", {
            "apiVersion": "v1", "kind": "Event", "metadata": {"generateName": metadata["name"] + "."}, "count": 1,
            "involvedObject": involved, "reason": reason, "message": reason, "type": "Normal",
            "source": {"component": self.name}})


class Provisioner(Sidecar):
    name = "provisioner"
    finalizer = "external-provisioner.volume.kubernetes.io/finalizer"
    rights = {"persistentvolumes": READ + ",create,patch,delete", "persistentvolumeclaims": READ + ",update",
              "nodes": READ, "pods": "get", "replicasets.apps": "get",
              **{kind + ".storage.k8s.io": READ for kind in ("storageclasses", "csinodes", "volumeattachments")},
              "csistoragecapacities.storage.k8s.io": READ + ",create,update,patch,delete",
              "volumeattributesclasses.storage.k8s.io": "get",
              "volumesnapshots.snapshot.storage.k8s.io": READ + ",update",
              "volumesnapshotcontents.snapshot.storage.k8s.io": "get,list"}
    informers = [CLAIMS, VOLUMES, ATTACHMENTS, "/api/v1/nodes", STORAGE + "/storageclasses", STORAGE + "/csinodes",
                 STORAGE + "/csistoragecapacities"]

    def publish_capacity(self, storage_class):
        """First it finds out whether the kind is served, by a name that none can have."""
        path = STORAGE + "/namespaces/default/csistoragecapacities"
        capacity = {"apiVersion": "storage.k8s.io/v1", "kind": "CSIStorageCapacity",
                    "metadata": {"name": "#%123-invalid-name"}}
        assert self.api.call("POST", path, capacity, allow=[422]) is None
        for node in self.api.list(STORAGE + "/csinodes"):
            made = self.api.call("POST", path, {
                **capacity, "metadata": {"generateName": "csisc-", "labels": {"csi.storage.k8s.io/drivername": NAME}},
                "storageClassName": storage_class, "capacity": "0",
                "nodeTopology": {"matchLabels": self.topology(node["metadata"]["name"])}})
            made["capacity"] = str(self.driver.must("Controller/GetCapacity")[1][0])
            self.api.call("PUT", f"{path}/{made['metadata']['name']}", made)

    def topology(self, node):
        labels = self.api.call("GET", f"/api/v1/nodes/{node}")["metadata"]["labels"]
        driver, = self.api.call("GET", f"{STORAGE}/csinodes/{node}")["spec"]["drivers"]
        return {key: labels[key] for key in driver["topologyKeys"]}

    def source(self, claim):
        source = claim["spec"].get("dataSource")
        assert source == claim["spec"].get("dataSourceRef")
        if not source:
            return {}
        if source["kind"] == "VolumeSnapshot":
            snapshot = self.api.call("GET", f"{SNAPSHOTS}/namespaces/default/volumesnapshots/{source['name']}")
            name = snapshot["status"]["boundVolumeSnapshotContentName"]
            content = self.api.call("GET", f"{SNAPSHOTS}/volumesnapshotcontents/{name}")
            return {6: {1: {1: content["status"]["snapshotHandle"]}}}
        original = self.api.call("GET", path_of({"metadata": {**claim["metadata"], "name": source["name"]}}))
        finalizers = original["metadata"]["finalizers"]
        for more in (["provisioner.storage.kubernetes.io/cloning-protection"], []):
            original["metadata"]["finalizers"] = finalizers + more
            original = self.api.call("PUT", path_of(original), original)
        volume = self.api.call("GET", f"{VOLUMES}/{original['spec']['volumeName']}")
        return {6: {2: {1: volume["spec"]["csi"]["volumeHandle"]}}}

    def provision(self, claim, name):
        spec, metadata = claim["spec"], claim["metadata"]
        storage_class = self.api.call("GET", f"{STORAGE}/storageclasses/{spec['storageClassName']}")
        wanted = spec["resources"]["requests"]["storage"]
        made = unpack(self.driver.must("Controller/CreateVolume",
                                       {1: name, 2: {1: size(wanted)}, 3: MOUNT, **self.source(claim)})[1][0])
        zone = self.topology(metadata["annotations"]["volume.kubernetes.io/selected-node"])
        secret = {"namespace": "kube-system", "name": storage_class["parameters"]["secret"]}
        self.api.call("POST", VOLUMES, {
            "apiVersion": "v1", "kind": "PersistentVolume",
            "metadata": {"name": name, "finalizers": [self.finalizer],
                         "annotations": {"pv.kubernetes.io/provisioned-by": NAME}},
            "spec": {**{key: spec[key] for key in ("accessModes", "storageClassName", "volumeMode",
                                                   "volumeAttributesClassName") if key in spec},
                     "capacity": {"storage": wanted}, "persistentVolumeReclaimPolicy": storage_class["reclaimPolicy"],
                     "claimRef": {"kind": claim["kind"], "apiVersion": "v1",
                                  **{key: metadata[key] for key in ("namespace", "name", "uid", "resourceVersion")}},
                     "csi": {"driver": NAME, "volumeHandle": made[2][0].decode(), "fsType": "ext4",
                             "nodeStageSecretRef": secret, "nodeExpandSecretRef": secret},
                     "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
                         {"key": key, "operator": "In", "values": [value]} for key, value in zone.items()]}]}}}})
        self.tell(claim, "ProvisioningSucceeded")

    def delete(self, volume):
        path = f"{VOLUMES}/{volume['metadata']['name']}"
        self.driver.must("Controller/DeleteVolume", {1: volume["spec"]["csi"]["volumeHandle"]})
        self.api.call("DELETE", path, allow=[404])
        self.api.call("PATCH", path, {"metadata": {"$deleteFromPrimitiveList/finalizers": [self.finalizer]}},
                      "strategic-merge", allow=[404])

    def step(self):
        volumes = {volume["metadata"]["name"]: volume for volume in self.api.list(VOLUMES)}
        for claim in self.api.list(CLAIMS):
            name, marks = "pvc-" + claim["metadata"]["uid"], claim["metadata"].get("annotations", {})
            if marks.get("volume.kubernetes.io/storage-provisioner") == NAME and name not in volumes and \
                    "volumeName" not in claim["spec"]:
                self.provision(claim, name)
        attached = {a["spec"]["source"]["persistentVolumeName"] for a in self.api.list(ATTACHMENTS)}
        for name, volume in volumes.items():
            if volume["status"]["phase"] == "Released" and name not in attached:
                self.delete(volume)


class Attacher(Sidecar):
    name = "attacher"
    finalizer = "external-attacher/disks-example"
    rights = {"persistentvolumes": READ + ",patch", "csinodes.storage.k8s.io": READ,
              "volumeattachments.storage.k8s.io": READ + ",patch", "volumeattachments/status.storage.k8s.io": "patch"}
    informers = [ATTACHMENTS, VOLUMES, STORAGE + "/csinodes"]
    ANNOTATION = "csi.alpha.kubernetes.io/node-id"

    def attach(self, path, volume, node):
        drivers = self.api.call("GET", f"{STORAGE}/csinodes/{node}")["spec"].get("drivers")
        if not drivers:
            return
        if self.finalizer not in volume["metadata"]["finalizers"]:
            self.api.call("PATCH", f"{VOLUMES}/{volume['metadata']['name']}",
                          [{"op": "add", "path": "/metadata/finalizers/-", "value": self.finalizer}], "json")
        marks = {"finalizers": [self.finalizer], "annotations": {self.ANNOTATION: drivers[0]["nodeID"]}}
        if not self.api.call("PATCH", path, {"metadata": marks}, "merge", allow=[404]):
            return
        status, answer = self.driver.call("Controller/ControllerPublishVolume",
                                          {1: volume["spec"]["csi"]["volumeHandle"], 2: drivers[0]["nodeID"], 3: MOUNT})
        context = {entry[1][0].decode(): entry[2][0].decode() for entry in map(unpack, answer[1])}
        error = {"message": f"status {status}", "errorCode": status, "time": "2026-01-01T00:00:00Z"} if status else None
        self.api.call("PATCH", path + "/status",
                      {"status": {"attached": not status, "attachmentMetadata": context, "attachError": error}},
                      "merge")

    def detach(self, path, volume, attachment):
        self.driver.must("Controller/ControllerUnpublishVolume", {
            1: volume["spec"]["csi"]["volumeHandle"], 2: attachment["metadata"]["annotations"][self.ANNOTATION]})
        self.api.call("PATCH", path + "/status", {"status": {"attached": False, "attachmentMetadata": None}}, "merge")
        self.api.call("PATCH", path, {"metadata": {"finalizers": None}}, "merge")

    def step(self):
        attachments = self.api.list(ATTACHMENTS)
        volumes = {volume["metadata"]["name"]: volume for volume in self.api.list(VOLUMES)}
        for attachment in attachments:
            path, spec = f"{ATTACHMENTS}/{attachment['metadata']['name']}", attachment["spec"]
            volume = volumes[spec["source"]["persistentVolumeName"]]
            if "deletionTimestamp" in attachment["metadata"]:
                self.detach(path, volume, attachment)
            elif not attachment["status"].get("attached"):
                self.attach(path, volume, spec["nodeName"])
        for name in volumes.keys() - {a["spec"]["source"]["persistentVolumeName"] for a in attachments}:
            finalizers = volumes[name]["metadata"].get("finalizers", [])
            if "deletionTimestamp" in volumes[name]["metadata"] and self.finalizer in finalizers:
                at = f"/metadata/finalizers/{finalizers.index(self.finalizer)}"
                self.api.call("PATCH", f"{VOLUMES}/{name}", [{"op": "test", "path": at, "value": self.finalizer},
                                                             {"op": "remove", "path": at}], "json", allow=[422])


class Resizer(Sidecar):
    name = "resizer"
    rights = {"persistentvolumes": READ + ",patch", "persistentvolumeclaims": READ, "pods": READ,
              "persistentvolumeclaims/status": "patch", "volumeattributesclasses.storage.k8s.io": READ}
    informers = [CLAIMS, VOLUMES, STORAGE + "/volumeattributesclasses"]

    def report(self, claim, status, **metadata):
        metadata["resourceVersion"] = claim["metadata"]["resourceVersion"]
        return self.api.call("PATCH", path_of(claim) + "/status", {"metadata": metadata, "status": status},
                             "strategic-merge")

    def expand(self, claim, handle, wanted):
        claim = self.report(claim, {"allocatedResources": {"storage": wanted},
                                    "allocatedResourceStatuses": {"storage": "ControllerResizeInProgress"},
                                    "conditions": [{"type": "Resizing", "status": "True"}]},
                            annotations={"volume.kubernetes.io/storage-resizer": NAME})
        assert claim["metadata"]["annotations"]["volume.kubernetes.io/storage-resizer"] == NAME
        self.driver.must("Controller/ControllerExpandVolume", {1: handle, 2: {1: size(wanted)}})
        self.api.call("PATCH", f"{VOLUMES}/{claim['spec']['volumeName']}", {"spec": {"capacity": {"storage": wanted}}},
                      "strategic-merge")
        self.report(claim, {"allocatedResourceStatuses": {"storage": "NodeResizePending"},
                            "conditions": [{"type": "FileSystemResizePending", "status": "True"}]})
        self.tell(claim, "FileSystemResizeRequired")

    def modify(self, claim, handle, name):
        parameters = self.api.call("GET", f"{STORAGE}/volumeattributesclasses/{name}")["parameters"]
        progress = {"targetVolumeAttributesClassName": name, "status": "InProgress"}
        claim = self.report(claim, {"modifyVolumeStatus": progress})
        self.driver.must("Controller/ControllerModifyVolume",
                         {1: handle, 3: [{1: k, 2: v} for k, v in parameters.items()]})
        self.api.call("PATCH", f"{VOLUMES}/{claim['spec']['volumeName']}",
                      {"spec": {"volumeAttributesClassName": name}},
                      "strategic-merge")
        self.report(claim, {"modifyVolumeStatus": None, "currentVolumeAttributesClassName": name})

    def step(self):
        for claim in self.api.list(CLAIMS):
            spec, status = claim["spec"], claim["status"]
            if status["phase"] != "Bound":
                continue
            wanted, attributes = spec["resources"]["requests"]["storage"], spec.get("volumeAttributesClassName")
            grows = size(wanted) > size(status.get("allocatedResources", status["capacity"])["storage"])
            if grows or attributes != status.get("currentVolumeAttributesClassName"):
                handle = self.api.call("GET", f"{VOLUMES}/{spec['volumeName']}")["spec"]["csi"]["volumeHandle"]
                self.expand(claim, handle, wanted) if grows else self.modify(claim, handle, attributes)


class Snapshotter(Sidecar):
    """The snapshot controller and the sidecar in one."""
    name = "snapshotter"
    rights = {"persistentvolumes": READ, "persistentvolumeclaims": READ + ",update",
              **{f"volumesnapshot{kind}.snapshot.storage.k8s.io": READ + ",create,update,patch,delete"
                 for kind in ("s", "s/status", "contents", "contents/status")}}
    informers = [CLAIMS]

    @staticmethod
    def install(cluster):
        """The kinds, with one of the rules that the real definitions have."""
        source = {"type": "object",
                  "x-kubernetes-validations": [{"rule": "self == oldSelf", "message": "is immutable"}],
                  "properties": {name: {"type": "string"} for name in ("persistentVolumeClaimName", "volumeHandle")}}
        free = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        schema = {"type": "object", "properties": {"spec": {**free, "properties": {"source": source}}, "status": free}}
        for kind, scope in (("VolumeSnapshot", "Namespaced"), ("VolumeSnapshotContent", "Cluster")):
            plural = kind.lower() + "s"
            cluster.create({
                "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                "metadata": {"name": plural + ".snapshot.storage.k8s.io", "annotations": {
                    "api-approved.kubernetes.io": "https://github.com/kubernetes-csi/external-snapshotter"}},
                "spec": {"group": "snapshot.storage.k8s.io", "scope": scope, "names": {"kind": kind, "plural": plural},
                         "versions": [{"name": "v1", "served": True, "storage": True, "subresources": {"status": {}},
                                       "schema": {"openAPIV3Schema": schema}}]}}, None)
            eventually(lambda: cluster.get(f"{SNAPSHOTS}/{plural}"))

    def take(self, snapshot):
        metadata = snapshot["metadata"]
        path = f"{SNAPSHOTS}/namespaces/{metadata['namespace']}/volumesnapshots/{metadata['name']}"
        name = snapshot["spec"]["source"]["persistentVolumeClaimName"]
        claim = self.api.call("GET", path_of({"metadata": {**metadata, "name": name}}))
        claim["metadata"]["finalizers"].append("snapshot.storage.kubernetes.io/pvc-as-source-protection")
        claim = self.api.call("PUT", path_of(claim), claim)
        handle = self.api.call("GET", f"{VOLUMES}/{claim['spec']['volumeName']}")["spec"]["csi"]["volumeHandle"]
        content = self.api.call("POST", SNAPSHOTS + "/volumesnapshotcontents", {
            "apiVersion": snapshot["apiVersion"], "kind": "VolumeSnapshotContent",
            "metadata": {"name": "snapcontent-" + metadata["uid"]},
            "spec": {"driver": NAME, "deletionPolicy": "Delete", "source": {"volumeHandle": handle}}})
        content = content["metadata"]["name"]
        taken = unpack(self.driver.must("Controller/CreateSnapshot",
                                        {1: handle, 2: "snapshot-" + metadata["uid"]})[1][0])
        self.api.call("PATCH", f"{SNAPSHOTS}/volumesnapshotcontents/{content}/status", [
            {"op": "add", "path": "/status", "value": {"snapshotHandle": taken[2][0].decode(), "readyToUse": True}}],
                      "json")
        self.api.call("PUT", path + "/status",
                      {**snapshot, "status": {"boundVolumeSnapshotContentName": content, "readyToUse": True}})
        claim["metadata"]["finalizers"].pop()
        self.api.call("PUT", path_of(claim), claim)

    def step(self):
        for snapshot in self.api.list(SNAPSHOTS + "/volumesnapshots"):
            if "status" not in snapshot:
                self.take(snapshot)
