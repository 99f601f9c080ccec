"""Pod fields that need containerd 2 or huge pages, in real containers.

$CONTAINERD_BIN is a directory with containerd 2, its shim, ctr, and runc 1.2 or later. The suite adds eight huge pages
to the machine while it runs."""
import os
import pathlib
import subprocess
import unittest
from typing import Any

from cluster import HERE, Cluster, eventually

PODS = "/api/v1/namespaces/default/pods"
PAGES = pathlib.Path("/sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages")
# This program maps and touches as many huge pages as its argument says.
TOUCH_PAGES = """
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
int main(int argc, char **argv) {
    size_t n = (size_t)atoi(argv[1]) << 21;
    char *p = mmap(0, n, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_HUGETLB, -1, 0);
    return p == MAP_FAILED || !memset(p, 1, n);
}
"""


def mount(name: str, **more: Any) -> dict[str, Any]:
    return {"name": name, "mountPath": f"/{name}", **more}


class NodeFeatures(unittest.TestCase):
    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        os.environ["PATH"] = os.environ["CONTAINERD_BIN"] + os.pathsep + os.environ["PATH"]
        pages = PAGES.read_text()
        cls.addClassCleanup(PAGES.write_text, pages)
        PAGES.write_text(str(int(pages) + 8))
        cls.cluster = Cluster("--nodes", "1", "--runtime", "oci", masters=1)
        cls.addClassCleanup(cls.cluster.close)
        images, group, program = (cls.cluster.dir / name for name in ("images", "group", "touch-pages"))
        subprocess.run([HERE.parent.parent / "scripts/make-image", images], check=True, capture_output=True)
        group.write_text("root:x:0:\nnogroup:x:65534:\nimage:x:50:nobody\n")
        subprocess.run(["cc", "-static", "-xc", "-", "-o", program], input=TOUCH_PAGES, text=True, check=True)
        for source, target in ((group, "/etc/group"), (program, "/bin/touch-pages")):
            subprocess.run(["umoci", "insert", "--image", f"{images}:busybox", source, target], check=True)
        cls.cluster.wait_for_nodes(1)

    def create(self, name: str, container: dict[str, Any], **spec: Any) -> None:
        main = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent",
                "command": ["sh", "-c", "until test -e /tmp/exit; do sleep 0.2; done"], **container}
        self.cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
                             "spec": {"terminationGracePeriodSeconds": 1, "containers": [main], **spec}})
        self.addCleanup(self.cluster.kubectl, "delete", "pod", name)

    def running(self, name: str, restarts: int = 0) -> dict[str, Any]:
        def status() -> dict[str, Any]:
            main = self.cluster.get(f"{PODS}/{name}")["status"]["containerStatuses"][0]
            assert main["ready"] and main["restartCount"] == restarts, self.cluster.kubectl("get", "events").stdout
            return main
        return eventually(status)

    def start(self, name: str, container: dict[str, Any], **spec: Any) -> dict[str, Any]:
        self.create(name, container, **spec)
        return self.running(name)

    def output(self, name: str, script: str) -> list[str]:
        return self.cluster.kubectl("exec", name, "--", "sh", "-c", script).stdout.split()

    def succeeds(self, name: str, script: str) -> bool:
        return self.output(name, f"({script}) >/dev/null; echo $?") == ["0"]

    def test_user_namespaces_are_distinct_and_outlast_the_agent(self) -> None:
        self.cluster.create({"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": "own"},
                             "handler": "runc"}, None)
        self.start("one", {}, hostUsers=False)
        ids = self.output("one", "cat /proc/self/uid_map")
        self.assertEqual((ids[0], ids[2]), ("0", "65536"))
        self.assertGreaterEqual(int(ids[1]), 65536)
        self.cluster.kill(["n1"])
        self.cluster.up()
        self.start("two", {}, hostUsers=False, runtimeClassName="own")
        self.assertNotIn(self.output("two", "cat /proc/self/uid_map")[1], (ids[1], "0"))
        self.cluster.kubectl("exec", "one", "--", "touch", "/tmp/exit", check=False)
        self.running("one", restarts=1)
        self.assertEqual(self.output("one", "cat /proc/self/uid_map /proc/self/gid_map"), ids * 2)
        self.assertTrue(self.succeeds("one", "nslookup kubernetes.default.svc.cluster.local"))

    def test_volumes_have_the_same_owners_inside_a_user_namespace(self) -> None:
        host = self.cluster.dir / "owned"
        self.cluster.kubectl("create", "secret", "generic", "key", "--from-literal=word=kitten")
        volumes = {"disk": {"emptyDir": {}}, "memory": {"emptyDir": {"medium": "Memory"}},
                   "host": {"hostPath": {"path": str(host)}},
                   "key": {"secret": {"secretName": "key", "defaultMode": 256}},
                   "image": {"image": {"reference": "busybox", "pullPolicy": "IfNotPresent"}}}
        self.start("owner", {"volumeMounts": [*map(mount, volumes), mount("disk", mountPath="/part", subPath="part")]},
                   hostUsers=False, volumes=[{"name": name, **source} for name, source in volumes.items()])
        files = "/disk/f /memory/f /host/f /part/f /etc/hosts /dev/termination-log"
        self.assertEqual(self.output("owner", f"touch {files} && stat -c %u {files}"), ["0"] * 6)
        self.assertEqual(self.output("owner", "chown 7 /host/f; cat /key/word"), ["kitten"])
        self.assertEqual((host / "f").stat().st_uid, 7)
        self.assertTrue(self.succeeds("owner", "cat /image/etc/passwd"))

    def test_proc_mount(self) -> None:
        for kind, masked in (("Default", True), ("Unmasked", False)):
            self.start(kind.lower(), {"securityContext": {"procMount": kind}}, hostUsers=False)
            self.assertEqual(self.succeeds(kind.lower(), "grep ' /proc/' /proc/mounts"), masked)

    def test_supplemental_groups_policy(self) -> None:
        for policy, groups in (("Merge", [7, 50, 65534]), ("Strict", [7, 65534])):
            user = self.start(policy.lower(), {}, securityContext={
                "runAsUser": 65534, "runAsGroup": 65534, "supplementalGroups": [7],
                "supplementalGroupsPolicy": policy})["user"]["linux"]
            self.assertEqual(sorted(map(int, self.output(policy.lower(), "id -G"))), groups)
            self.assertEqual((user["uid"], sorted(user["supplementalGroups"])), (65534, groups))

    def test_recursive_read_only(self) -> None:
        inner = self.cluster.dir / "outer/inner"
        inner.mkdir(parents=True)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", inner], check=True)
        self.addCleanup(subprocess.run, ["umount", inner], check=True)
        modes = ("Disabled", "IfPossible", "Enabled")
        mounts = [mount("host", mountPath=f"/{mode}", readOnly=True, recursiveReadOnly=mode) for mode in modes]
        status = self.start("reader", {"volumeMounts": mounts},
                            volumes=[{"name": "host", "hostPath": {"path": str(inner.parent)}}])
        self.assertEqual([self.succeeds("reader", f"touch /{mode}/inner/f") for mode in modes], [True, False, False])
        self.assertEqual([m["recursiveReadOnly"] for m in status["volumeMounts"][:3]],
                         ["Disabled", "Enabled", "Enabled"])

    def test_huge_pages(self) -> None:
        node = self.cluster.get("/api/v1/nodes/n1")["status"]
        self.assertNotEqual(node["allocatable"]["memory"], node["capacity"]["memory"])
        self.start("pages", {"resources": {"limits": {"memory": "64Mi", "hugepages-2Mi": "4Mi"}},
                             "volumeMounts": [mount("huge")]},
                   volumes=[{"name": "huge", "emptyDir": {"medium": "HugePages"}}])
        self.assertEqual([self.succeeds("pages", f"touch-pages {n}") for n in (2, 3)], [True, False])
        self.assertTrue(self.succeeds("pages", "grep '/huge hugetlbfs .*pagesize=2M' /proc/mounts && touch /huge/f"))
        self.start("none", {})
        self.assertFalse(self.succeeds("none", "touch-pages 1"))
        everything = {"memory": "64Mi", "hugepages-2Mi": node["allocatable"]["hugepages-2Mi"]}
        self.create("greedy", {"resources": {"limits": everything}}, nodeName="n1")
        eventually(lambda: self.cluster.get(f"{PODS}/greedy")["status"]["reason"], equals="OutOfhugepages-2Mi")
