"""Failures of a node that harm no pod, and that `logship status` must show when they last."""
import os
import shutil
import subprocess
import time
import unittest

from cluster import HERE, Cluster, eventually

PODS = "/api/v1/namespaces/default/pods"
CONDITIONS = {"PodFilesNotPublished", "DiskUsageNotMeasured"}


@unittest.skipUnless(os.geteuid() == 0 and all(map(shutil.which, ("containerd", "umoci", "busybox"))),
                     "containers need root, containerd, umoci and busybox")
class LastingFailures(unittest.TestCase):
    def run_pod(self, name):
        self.cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
            "terminationGracePeriodSeconds": 0, "containers": [
                {"name": "main", "image": "busybox", "imagePullPolicy": "Never", "command": ["sleep", "1000"]}]}})
        eventually(lambda: self.cluster.get(f"{PODS}/{name}")["status"]["phase"], equals="Running")

    def refresh_pod(self, name, label):
        """A change of the labels makes the node update the pod's volumes and publish its files."""
        self.cluster.call("PATCH", f"{PODS}/{name}", {"metadata": {"labels": {label: ""}}},
                          headers={"Content-Type": "application/merge-patch+json"})

    def conditions(self):
        conditions = self.cluster.get("/api/v1/nodes/n1")["status"]["conditions"]
        return {c["type"] for c in conditions if c["status"] == "True"} & (CONDITIONS | {"Ready"})

    def test_unpublished_files_and_stale_disk_usage(self):
        c = self.cluster = Cluster("--nodes", "1", "--runtime", "oci", masters=1)
        self.addCleanup(c.close)
        subprocess.run([HERE.parent.parent / "scripts/make-image", c.dir / "images", "busybox"], check=True,
                       capture_output=True)
        c.wait_for_nodes(1)
        self.run_pod("app")
        summary = "/api/v1/nodes/n1/proxy/stats/summary"
        eventually(lambda: c.get(summary)["node"]["runtime"]["imageFs"]["capacityBytes"], every=0.5)

        records, (snapshots,) = c.dir / "n1/published", (c.dir / "n1/containerd").glob("**/*.snapshotter.v1.overlayfs")
        for folder in records, snapshots:
            folder.rename(f"{folder}.away")
        try:
            records.touch()
            self.refresh_pod("app", "broken")
            eventually(lambda: "FailedPublishFiles" in str(c.get("/api/v1/namespaces/default/events")))
            time.sleep(12)  # The node sends its conditions every ten seconds, but a short failure is no problem yet.
            self.assertEqual(self.conditions(), {"Ready"})
            eventually(self.conditions, 180, every=1, equals=CONDITIONS | {"Ready"})
            status = c.logship("status", "--kubeconfig", c.kubeconfig, check=False)
        finally:
            records.unlink()
            for folder in records, snapshots:
                os.rename(f"{folder}.away", folder)
        self.assertEqual(status.returncode, 1, status)
        for text in *CONDITIONS, "pod default/app: The pod's files cannot be published":
            self.assertIn(text, " ".join(status.stdout.split()))

        self.refresh_pod("app", "repaired")
        self.run_pod("other")  # A new container makes the node measure at once.
        eventually(self.conditions, 120, every=1, equals={"Ready"})


if __name__ == "__main__":
    unittest.main()
