"""Volumes in real containers. Needs root."""
import base64
import json
import os
import shutil
import subprocess
import unittest

import pod_signer
from cluster import HERE, Cluster, eventually
from doc_examples import manifests

TOP = HERE.parent.parent
NEEDED = ("containerd", "umoci", "busybox")


def pod(name, script, mounts, volumes, **spec):
    box = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent",
           "command": ["sh", "-c", script], "volumeMounts": mounts,
           "env": [{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
           "resources": {"limits": {"memory": "64Mi"}}}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"colour": "blue"}},
            "spec": {"terminationGracePeriodSeconds": 1, "containers": [box], "volumes": volumes, **spec}}


def mount(name, path, **more):
    return {"name": name, "mountPath": path, **more}


def may_grow_mounted_ext4():
    """The kernel requires CAP_SYS_RESOURCE, which root lacks in many containers."""
    with open("/proc/self/status") as status:
        return any(line.startswith("CapEff:") and int(line.split()[1], 16) >> 24 & 1 for line in status)


@unittest.skipIf(os.geteuid() != 0, "containers need root")
@unittest.skipIf([n for n in NEEDED if not shutil.which(n)], "containerd, umoci or busybox is not installed")
class PodVolumes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster("--nodes", "1", "--runtime", "oci")
        cls.addClassCleanup(cls.cluster.close)
        subprocess.run([TOP / "scripts/make-image", cls.cluster.dir / "images", "busybox"],
                       check=True, capture_output=True)
        cls.cluster.wait_for_nodes(1)

    def k(self, *args, **kwargs):
        return self.cluster.kubectl(*args, **kwargs).stdout

    def apply(self, manifest):
        self.cluster.create(manifest, None if manifest["kind"] == "PersistentVolume" else "default")

    def lines(self, name, count):
        """The first lines that the pod prints."""
        def printed():
            status, log = self.cluster.call("GET", f"/api/v1/namespaces/default/pods/{name}/log")
            lines = log.splitlines() if status == 200 else []
            return len(lines) >= count and lines
        return eventually(printed)

    def test_files_of_the_cluster(self):
        self.k("create", "configmap", "conf", "--from-literal=key=old")
        projected = {"sources": [
            {"serviceAccountToken": {"path": "token", "audience": "vault", "expirationSeconds": 3600}},
            {"configMap": {"name": "conf", "items": [{"key": "key", "path": "dir/key", "mode": 0o400}]}},
            {"downwardAPI": {"items": [
                {"path": "labels", "fieldRef": {"fieldPath": "metadata.labels"}},
                {"path": "memory", "resourceFieldRef": {
                    "containerName": "main", "resource": "limits.memory", "divisor": "1Mi"}}]}}]}
        script = ("stat -Lc '%a %u %g' /all/token /all/dir/key; cut -d. -f2 /all/token | wc -l; cat /all/labels; echo; "
                  "cat /all/memory /one; echo; id -G; touch /conf/x 2>&1; touch /conf/inner/x && echo nested; "
                  "until grep new /all/dir/key; do sleep 0.2; done; echo; cat /one; echo; sleep 1000")
        self.apply(pod(
            "files", script,
            [mount("all", "/all"), mount("conf", "/conf"), mount("scratch", "/conf/inner"),
             mount("conf", "/one", subPath="key")],
            [{"name": "all", "projected": projected}, {"name": "conf", "configMap": {"name": "conf"}},
             {"name": "scratch", "emptyDir": {}}],
            securityContext={"runAsUser": 1000, "fsGroup": 2000}))
        self.assertEqual(self.lines("files", 8), [
            "640 1000 2000", "440 0 2000", "1", 'colour="blue"', "64old", "0 2000",
            "touch: /conf/x: Read-only file system", "nested"])
        self.k("patch", "configmap", "conf", "-p", json.dumps({"data": {"key": "new"}}))
        self.assertEqual(self.lines("files", 11)[8:], ["new", "", "old"])  # a subPath keeps what it had

    def test_a_pod_gets_its_certificate_and_trust_bundles(self):
        signer = pod_signer.PodSigner(self.cluster.dir)
        self.cluster.create(signer.bundle(), None)
        sources = [{"podCertificate": {"signerName": pod_signer.NAME, "keyType": "ECDSAP256", "keyPath": "key",
                                       "certificateChainPath": "chain", "maxExpirationSeconds": 90000}},
                   {"clusterTrustBundle": {"name": "example.com:pods:live", "path": "ca"}},
                   {"clusterTrustBundle": {"signerName": "kubernetes.io/kube-apiserver-serving", "labelSelector": {},
                                           "path": "api"}}]
        script = ("cd /identity; cmp api /var/run/secrets/kubernetes.io/serviceaccount/ca.crt; "
                  "for file in key chain ca; do base64 -w0 $file; echo; done; sleep 1000")
        self.apply(pod("signed", script, [mount("identity", "/identity")],
                       [{"name": "identity", "projected": {"sources": sources}}]))
        requests = f"{pod_signer.API}/namespaces/default/podcertificaterequests"
        request, = eventually(lambda: self.cluster.get(f"{requests}?fieldSelector=spec.podName=signed")["items"])
        status, answer = self.cluster.call("PUT", f"{requests}/{request['metadata']['name']}/status",
                                           {**request, "status": signer.issued_status(request)})
        self.assertEqual(status, 200, answer)
        key, chain, authority = map(base64.b64decode, self.lines("signed", 3))
        self.assertEqual((chain.decode(), authority),
                         (answer["status"]["certificateChain"], signer.certificate.read_bytes()))
        self.assertEqual(pod_signer.openssl("pkey", "-pubout", given=key),
                         pod_signer.openssl("x509", "-noout", "-pubkey", given=chain))
        self.assertRegex(self.k("get", "podcertificaterequests"), r"req-\w+ +signed +default +\S+ +\S+/pods +Issued")
        self.k("delete", "pod", "signed")
        eventually(lambda: self.cluster.get(requests)["items"], equals=[])

    def test_data_outlives_pods_until_the_claim_goes(self):
        self.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}})
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
        mounts = [mount("data", "/data", subPathExpr="pods/$(POD)"), mount("data", "/all")]
        script = "cat /all/pods/*/file; echo $POD >/data/file; ls /all/pods; sleep 1000"
        self.apply(pod("first", script, mounts, volumes))
        self.assertIn("first", self.lines("first", 2))  # beside what cat says, in any order
        self.k("delete", "pod", "first")
        self.apply(pod("second", script, mounts, volumes))
        self.assertEqual(self.lines("second", 3), ["first", "first", "second"])
        volume = self.cluster.get("/api/v1/namespaces/default/persistentvolumeclaims/data")["spec"]["volumeName"]
        found = list(self.cluster.dir.rglob(f"storage/{volume}"))
        self.assertEqual(len(found), 1)
        self.k("delete", "pod", "second")
        self.assertTrue((found[0] / "pods/first/file").exists())
        self.k("delete", "pvc", "data")
        # Nodes look for such volumes once a minute; the other tests run meanwhile.
        self.addClassCleanup(eventually, lambda: not found[0].exists() and volume not in self.k("get", "pv"), 120)

    def test_the_example_of_the_manual_keeps_its_database(self):
        """Like the real image, this one declares a volume for its data, and ends without a password."""
        data = "/var/lib/postgresql/data"
        script = (f'test "$POSTGRES_PASSWORD" || exit 1; trap exit TERM; echo start >>{data}/starts; '
                  f"wc -l <{data}/starts; sleep 1000 & wait")
        subprocess.run(["umoci", "config", "--image", f"{self.cluster.dir}/images:busybox", "--tag", "postgres_16",
                        "--config.volume", data, *(f"--config.cmd={word}" for word in ("sh", "-c", script))],
                       check=True)
        self.cluster.create_namespace("manual")
        [example] = [text for text in manifests(TOP / "docs/run/volumes.md") if "image: postgres" in text]
        for starts in (1, 2):
            self.k("-n", "manual", "apply", "-f", "-", stdin=example)
            self.assertEqual(eventually(lambda: self.cluster.get("/api/v1/namespaces/manual/pods/db/log")), starts)
            self.k("-n", "manual", "delete", "pod", "db")

    def claim_of(self, name, **spec):
        """A claim with a volume of its own."""
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": "", "volumeMode": spec["volumeMode"]}
        self.apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": {
            **common, **spec, "capacity": {"storage": "1Mi"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [
                {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}}})
        self.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": {
            **common, "volumeName": name, "resources": {"requests": {"storage": "1Mi"}}}})
        return [{"name": "disk", "persistentVolumeClaim": {"claimName": name}}]

    def loop_device(self, file):
        loop = subprocess.run(["losetup", "-f", "--show", file], capture_output=True, text=True, check=False)
        if loop.returncode:
            self.skipTest("no loop devices: " + loop.stderr)
        device = loop.stdout.strip()
        self.addCleanup(lambda: subprocess.run(["losetup", "-d", device], check=False))
        return device

    def test_only_a_blank_and_writable_device_is_formatted(self):
        blank = bytes(2 << 20)
        partition = bytes([0, 0, 0, 0, 0x83, 0, 0, 0, 1, 0, 0, 0, 64, 0, 0, 0])
        partitioned = blank[:446] + partition + blank[:48] + b"\x55\xaa" + blank[512:]
        cases = {"blank": (blank, {}), "partitioned": (partitioned, {}), "read-only": (blank, {}),
                 "ro-option": (blank, {"mountOptions": ["ro"]}), "held": (blank, {})}
        for name, (content, spec) in cases.items():
            (self.cluster.dir / name).write_bytes(content)
            device = self.loop_device(self.cluster.dir / name)
            if name == "held":
                self.addCleanup(os.close, os.open(device, os.O_RDONLY | os.O_EXCL))
            volumes = self.claim_of(name, volumeMode="Filesystem", local={"path": device}, **spec)
            volumes[0]["persistentVolumeClaim"]["readOnly"] = name == "read-only"
            self.apply(pod(name, "grep ' /disk ' /proc/mounts; sleep 1000", [mount("disk", "/disk")], volumes))
        self.assertEqual(self.lines("blank", 1)[0].split()[2], "ext4")
        for name in [*cases][1:]:
            events = f"/api/v1/namespaces/default/events?fieldSelector=reason=FailedMount,involvedObject.name={name}"
            eventually(lambda: any("mount failed" in event["message"] for event in self.cluster.get(events)["items"]))
            self.assertTrue((self.cluster.dir / name).read_bytes() == cases[name][0], name)
        self.k("delete", "pod", *cases)

    def test_block_devices(self):
        file = self.cluster.dir / "disk"
        file.write_bytes(bytes(2 << 20))
        subprocess.run(["mkfs.ext4", "-q", file], check=True)
        device = self.loop_device(file)
        local = {"path": device, "fsType": "ext4"}
        raw = pod("raw", "dd if=/dev/disk bs=1 skip=1080 count=2 2>/dev/null | od -An -tx1; sleep 1000", [],
                  self.claim_of("raw", volumeMode="Block", local={"path": device}))
        raw["spec"]["containers"][0]["volumeDevices"] = [{"name": "disk", "devicePath": "/dev/disk"}]
        self.apply(raw)
        self.assertEqual(self.lines("raw", 1)[0].split(), ["53", "ef"])  # ext4's magic number
        volumes = self.claim_of("formatted", volumeMode="Filesystem", local=local)
        claim = "/api/v1/namespaces/default/persistentvolumeclaims/formatted"
        eventually(lambda: self.cluster.get(claim)["status"]["phase"], equals="Bound")
        os.truncate(file, 8 << 20)
        subprocess.run(["losetup", "-c", device], check=True)
        for path, patch in (("/api/v1/persistentvolumes/formatted", {"spec": {"capacity": {"storage": "8Mi"}}}),
                            (f"{claim}/status",
                             {"status": {"allocatedResourceStatuses": {"storage": "NodeResizePending"}}})):
            status, answer = self.cluster.call("PATCH", path, patch,
                                               headers={"Content-Type": "application/merge-patch+json"})
            self.assertEqual(status, 200, answer)
        self.apply(pod("formatted", "ls /disk; df -k /disk | tail -1; sleep 1000", [mount("disk", "/disk")], volumes))
        listing, space = self.lines("formatted", 2)
        self.assertEqual(listing, "lost+found")
        status = self.cluster.get(claim)["status"]
        if may_grow_mounted_ext4():
            self.assertGreater(int(space.split()[1]), 4096, status)
            self.assertEqual(status["capacity"], {"storage": "8Mi"})
        else:
            self.assertIn("resize2fs: Permission denied", status["conditions"][0]["message"])
            self.assertEqual(status["capacity"], {"storage": "1Mi"})
        self.k("delete", "pod", "raw", "formatted")

    def test_a_volume_is_set_up_when_a_container_uses_it(self):
        self.apply(pod("lazy", "echo runs; sleep 1000", [], [{"name": "tls", "secret": {"secretName": "absent"}},
                                                             {"name": "late", "emptyDir": {"medium": "Memory"}}]))
        self.assertEqual(self.lines("lazy", 1), ["runs"])
        debugger = {"name": "debug", "image": "busybox", "imagePullPolicy": "IfNotPresent",
                    "command": ["grep", "tmpfs /late ", "/proc/mounts"], "volumeMounts": [mount("late", "/late")]}
        path = "/api/v1/namespaces/default/pods/lazy"
        self.cluster.call("PATCH", f"{path}/ephemeralcontainers", {"spec": {"ephemeralContainers": [debugger]}},
                          headers={"Content-Type": "application/merge-patch+json"})
        ended = eventually(lambda: [each["state"]["terminated"]["exitCode"] for each in
                                    self.cluster.get(path)["status"].get("ephemeralContainerStatuses", [])
                                    if "terminated" in each["state"]])
        self.assertEqual(ended, [0])

    def test_what_cannot_be_mounted_is_an_event(self):
        self.apply(pod("waits", "sleep 1000", [mount("conf", "/conf")],
                       [{"name": "conf", "configMap": {"name": "later"}}]))
        events = "/api/v1/namespaces/default/events?fieldSelector=involvedObject.name%3Dwaits"
        eventually(lambda: any('MountVolume.SetUp failed for volume "conf" : configmap "later" not found' in
                               event["message"] for event in self.cluster.get(events)["items"]))
        self.k("create", "configmap", "later")
        eventually(lambda: self.cluster.get("/api/v1/namespaces/default/pods/waits")["status"]["phase"] == "Running")


if __name__ == "__main__":
    unittest.main()
