"""Volumes of a CSI driver in real containers on two nodes, with the requests of Kubernetes' sidecars. Needs root."""
import base64
import os
import shutil
import signal
import subprocess
import unittest

from cluster import HERE, Cluster, eventually
from csi_sidecars import ATTACHMENTS, NAME, STORAGE, VOLUMES, Attacher, Driver, Provisioner, Resizer, Snapshotter

PODS, CLAIMS = "/api/v1/namespaces/default/pods", "/api/v1/namespaces/default/persistentvolumeclaims"
PASSWORD = "open-sesame-4711"
MERGE = {"Content-Type": "application/merge-patch+json"}


def pod_spec(script, *volumes, **container):
    box = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent",
           "command": ["sh", "-c", f"trap exit TERM; {script}; sleep 1000 & wait"],
           "env": [{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}], **container}
    return {"containers": [box], "volumes": list(volumes)}


def claim_spec(**more):
    return {"accessModes": ["ReadWriteOnce"], "storageClassName": "disks",
            "resources": {"requests": {"storage": "1Mi"}}, **more}


def claimed(name):
    return {"name": name, "persistentVolumeClaim": {"claimName": name}}


def mounts(*names):
    return [{"name": name, "mountPath": "/" + name} for name in names]


@unittest.skipIf(os.geteuid() != 0, "containers need root")
@unittest.skipIf([n for n in ("containerd", "umoci", "busybox") if not shutil.which(n)],
                 "containerd, umoci or busybox is not installed")
class Storage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = c = Cluster("--nodes", "2", "--runtime", "oci", "--node-grace-ms", "6000", masters=1)
        cls.addClassCleanup(c.close)
        subprocess.run([HERE.parent.parent / "scripts/make-image", c.dir / "images", "busybox"], check=True,
                       capture_output=True)
        c.wait_for_nodes(2)
        cls.drivers = {}
        for node in ("n1", "n2"):
            root, = c.dir.glob(f"**/{node}/kubelet")
            cls.drivers[node] = Driver(c.dir, node, root, "zone=west", "limit=8")
            cls.addClassCleanup(cls.drivers[node].kill)
            eventually(lambda: c.get(f"{STORAGE}/csinodes/{node}")["spec"]["drivers"])
        storage = {"apiVersion": "storage.k8s.io/v1", "metadata": {"name": "disks"}}
        c.create({**storage, "kind": "CSIDriver", "metadata": {"name": NAME}, "spec": {
            "storageCapacity": True, "podInfoOnMount": True, "tokenRequests": [{"audience": "vault"}],
            "volumeLifecycleModes": ["Persistent", "Ephemeral"]}}, None)
        c.create({**storage, "kind": "StorageClass", "provisioner": NAME, "allowVolumeExpansion": True,
                  "volumeBindingMode": "WaitForFirstConsumer", "parameters": {"secret": "disks"}}, None)
        c.create({**storage, "kind": "VolumeAttributesClass", "driverName": NAME, "parameters": {"speed": "9"}}, None)
        c.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "disks"}, "stringData": {"key": PASSWORD}},
                 "kube-system")
        Snapshotter.install(c)
        cls.sidecars = [sidecar(c, cls.drivers["n1"]) for sidecar in (Provisioner, Attacher, Resizer, Snapshotter)]
        for sidecar in cls.sidecars:
            cls.addClassCleanup(sidecar.api.connection.close)
        cls.sidecars[0].publish_capacity("disks")

    def tearDown(self):
        """Everything goes, in the right order, and the password was shown nowhere."""
        for driver in self.drivers.values():
            driver.repair()
        for node in self.drivers:  # a test that failed may have left it paused, tainted or cordoned
            self.cluster.kill(node, signal.SIGCONT)
            self.patch(f"/api/v1/nodes/{node}", {"spec": {"taints": None, "unschedulable": None}})
        for path in ("/apis/apps/v1/namespaces/default/statefulsets", PODS, CLAIMS):
            self.assertEqual(self.cluster.call("DELETE", path)[0], 200)
        self.wait(lambda: not any(self.cluster.get(path)["items"] for path in (PODS, VOLUMES, ATTACHMENTS)))
        self.wait(lambda: not list(self.drivers["n1"].store.glob("volumes/*")))
        for node, driver in self.drivers.items():
            self.assertNotRegex(driver.calls(), "WRONG|BROKEN|OVERLAP")
            status = self.cluster.get(f"/api/v1/nodes/{node}")["status"]
            self.assertFalse({"volumesInUse", "volumesAttached"} & status.keys())
        texts = [self.cluster.process_log(name) for name in ("m1", "n1", "n2")]
        texts.append(str(self.cluster.get("/api/v1/events")))
        for secret in (PASSWORD, base64.b64encode(PASSWORD.encode()).decode()):
            self.assertNotIn(secret, "".join(texts))
        self.assertEqual([warning for sidecar in self.sidecars for warning in sidecar.api.warnings], [])

    def wait(self, condition):
        def worked():
            for sidecar in self.sidecars:
                sidecar.step()
            return condition()
        try:
            return eventually(worked, seconds=120, every=0.2)
        except AssertionError as error:
            events = [f"{e['involvedObject']['name']}: {e['message']}"
                      for e in self.cluster.get("/api/v1/events")["items"]]
            raise AssertionError("\n".join([str(error), *events])) from None

    def create(self, kind, name, spec, version="v1"):
        self.cluster.create({"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec})

    def patch(self, path, body):
        status, answer = self.cluster.call("PATCH", path, body, headers=MERGE)
        self.assertEqual(status, 200, answer)

    def printed(self, pod, text):
        self.wait(lambda: self.cluster.call("GET", f"{PODS}/{pod}/log") == (200, text))

    def told(self, name, part):
        path = f"/api/v1/namespaces/default/events?fieldSelector=involvedObject.name={name}"
        self.wait(lambda: any(part in event["message"] for event in self.cluster.get(path)["items"]))

    def test_a_stateful_set_loses_its_node_moves_grows_and_has_its_data(self):
        c = self.cluster
        labels = {"app": "db"}
        self.create("StatefulSet", "db", {
            "selector": {"matchLabels": labels}, "serviceName": "db",
            "template": {"metadata": {"labels": labels},
                         "spec": pod_spec("echo $NODE >>/data/nodes; cat /data/nodes", volumeMounts=mounts("data"))},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim_spec()}]}, "apps/v1")
        old = self.wait(lambda: c.get(PODS + "/db-0")["spec"]["nodeName"])
        new = "n2" if old == "n1" else "n1"
        self.printed("db-0", f"{old}\n")
        self.assertRegex(self.drivers[old].calls(), f"NodeStageVolume .* secrets=key:{PASSWORD}\n")
        self.assertRegex(self.drivers[old].calls(), 'NodePublishVolume .*pod.name:db-0.*tokens:{"vault":{"token":"ey')

        c.kill(old)  # an upgrade of the agent: the mount stays, and so does the attachment
        c.up()
        eventually(lambda: self.drivers[old].calls().count("NotifyRegistrationStatus registered=1") >= 2)
        c.wait_for_nodes(2)
        self.assertEqual(c.kubectl("exec", "db-0", "--", "cat", "/data/nodes").stdout, f"{old}\n")

        c.kill(old, signal.SIGSTOP)
        self.assertEqual(c.call("DELETE", PODS + "/db-0")[0], 200)
        self.wait(lambda: c.get(f"/api/v1/nodes/{old}")["spec"]["taints"])
        self.assertEqual([(a["spec"]["nodeName"],
                           a["metadata"].get("deletionTimestamp")) for a in c.get(ATTACHMENTS)["items"]],
                         [(old, None)])
        self.patch(f"/api/v1/nodes/{old}",
                   {"spec": {"taints": [{"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"}]}})
        self.printed("db-0", f"{old}\n{new}\n")

        c.kill(old, signal.SIGCONT)
        self.patch(CLAIMS + "/data-db-0",
                   {"spec": {"resources": {"requests": {"storage": "2Mi"}}, "volumeAttributesClassName": "disks"}})
        self.wait(lambda: c.get(CLAIMS + "/data-db-0")["status"]["capacity"] == {"storage": "2Mi"})
        status = c.get(CLAIMS + "/data-db-0")["status"]
        self.assertEqual((status.get("conditions", []), status.get("allocatedResourceStatuses")), ([], None))
        self.wait(lambda: c.get(CLAIMS + "/data-db-0")["status"]["currentVolumeAttributesClassName"] == "disks")
        self.assertRegex(self.drivers[new].calls(), f"NodeExpandVolume .* size=2097152 .* secrets=key:{PASSWORD}\n")
        self.assertEqual(c.get(PODS + "/db-0")["status"]["containerStatuses"][0]["restartCount"], 0)
        self.wait(lambda: "volumesInUse" not in c.get(f"/api/v1/nodes/{old}")["status"])

    def test_snapshots_clones_devices_and_inline_volumes(self):
        self.create("PersistentVolumeClaim", "first", claim_spec(accessModes=["ReadWriteOncePod"]))
        self.create("Pod", "writer",
                    pod_spec("echo kept | tee /first/file", claimed("first"), volumeMounts=mounts("first")))
        self.printed("writer", "kept\n")
        self.create("Pod", "rival", pod_spec("true", claimed("first")))
        self.told("rival", "ReadWriteOncePod access mode")
        self.create("VolumeSnapshot", "taken", {"source": {"persistentVolumeClaimName": "first"}},
                    "snapshot.storage.k8s.io/v1")
        self.wait(lambda: True)
        self.create("PersistentVolumeClaim", "restored", claim_spec(
            dataSource={"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": "taken"}))
        self.create("PersistentVolumeClaim", "clone",
                    claim_spec(dataSource={"kind": "PersistentVolumeClaim", "name": "first"}))
        volumes = [claimed("restored"), claimed("clone"),
                   {"name": "inline", "csi": {"driver": NAME, "volumeAttributes": {"text": "hello\n"}}}]
        script, wanted, devices = "cat /restored/file /clone /inline/text", "kept\nkept\nhello\n", []
        if os.path.exists("/dev/loop-control"):
            self.create("PersistentVolumeClaim", "raw", claim_spec(volumeMode="Block"))
            volumes.append(claimed("raw"))
            script, wanted = script + "; cat /dev/raw0 | wc -c", wanted + "1048576\n"
            devices = [{"name": "raw", "devicePath": "/dev/raw0"}]
        self.create("Pod", "reader", pod_spec(script, *volumes, volumeDevices=devices, volumeMounts=[
            *mounts("restored", "inline"), {"name": "clone", "mountPath": "/clone", "subPath": "file"}]))
        self.printed("reader", wanted)

    def test_pods_and_volumes_stay_until_a_driver_that_fails_has_unmounted_them(self):
        c, driver = self.cluster, self.drivers["n2"]
        driver.fault("NodeStageVolume", "fail 13 0")
        for name in ("app", "forced"):
            self.create("PersistentVolumeClaim", name, claim_spec())
            self.create("Pod", name,
                        {**pod_spec("echo runs", claimed(name), volumeMounts=mounts(name)),
                         "nodeSelector": {"kubernetes.io/hostname": "n2"}})
        self.told("app", f"CSI driver {NAME}: NodeStageVolume failed with Internal")
        self.assertIn("secrets=key:***", c.kubectl("describe", "pod", "app").stdout)
        driver.fault("NodeStageVolume", None)
        self.printed("app", "runs\n")
        self.printed("forced", "runs\n")
        volume = c.get(CLAIMS + "/forced")["spec"]["volumeName"]
        forced = self.drivers["n1"].calls().count("FORCED")
        driver.kill()
        for path in (PODS + "/app", PODS + "/forced?gracePeriodSeconds=0", CLAIMS):
            self.assertEqual(c.call("DELETE", path)[0], 200)
        self.told("app", "is not unmounted yet, and the node keeps trying")
        self.wait(lambda: "when node n2 has unmounted it" in str(c.get("/api/v1/events")))
        joins = c.process_log("n2").count("joined through")
        c.kill("n2")
        c.up()
        eventually(lambda: c.process_log("n2").count("joined through") > joins)
        c.wait_until_idle()
        for path in (PODS, CLAIMS):
            self.assertEqual([item["metadata"]["name"] for item in c.get(path)["items"]], ["app"])
        self.assertEqual(c.get(f"{VOLUMES}/{volume}")["status"]["phase"], "Bound")
        self.assertEqual([a["metadata"].get("deletionTimestamp") for a in c.get(ATTACHMENTS)["items"]], [None, None])
        driver.start()
        c.kubectl("drain", "n2", "--force", "--timeout=100s")
        self.wait(lambda: not c.get(ATTACHMENTS)["items"])
        self.assertEqual(self.drivers["n1"].calls().count("FORCED"), forced)

    def test_what_a_drivers_container_mounts_reaches_the_machine(self):
        """Real drivers run in pods, with the directory of pods as their manifests mount it."""
        pods, = self.cluster.dir.glob("**/n1/kubelet/pods")
        script = "mkdir /pods/x; mount -t tmpfs none /pods/x; echo seen >/pods/x/file; echo mounted"
        spec = pod_spec(script, {"name": "pods", "hostPath": {"path": str(pods), "type": "Directory"}},
                        securityContext={"privileged": True},
                        volumeMounts=[{"name": "pods", "mountPath": "/pods", "mountPropagation": "Bidirectional"}])
        self.create("Pod", "driver", {**spec, "nodeName": "n1"})
        self.printed("driver", "mounted\n")
        self.assertEqual((pods / "x/file").read_text(), "seen\n")
        subprocess.run(["umount", pods / "x"], check=True)
