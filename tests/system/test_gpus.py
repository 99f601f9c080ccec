"""Runs real device plugins and NVIDIA's DRA driver from their own manifests. NVIDIA's mock library replaces the GPUs.

README.md describes the directory $GPU_PROGRAMS."""
import ctypes
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest
from typing import Any

import manifests
from cluster import eventually
from hosts import HostCluster, Hosts
from system import shell

PROGRAMS = pathlib.Path(os.environ.get("GPU_PROGRAMS", ""))
PODS, RESOURCES = "/api/v1/namespaces/default/pods", "/apis/resource.k8s.io/v1"
NODE_OPTIONS = ["--kubelet-dir", "/var/lib/kubelet"]
DRIVER_ROOT = "/var/lib/nvml-mock/driver"
CLONE_NEWNS = 0x00020000
SLOW_S = 180


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        os.environ["PATH"] = f"{os.environ['CONTAINERD_BIN']}:{os.environ['PATH']}"
        cls.hide_machine()
        shell("install", "-d", DRIVER_ROOT)
        shell("cp", "-aT", PROGRAMS / "driver", DRIVER_ROOT)
        cls.hosts = Hosts()
        cls.addClassCleanup(cls.hosts.close)
        cls.hosts.add("n1")
        cls.cluster = c = HostCluster(cls.hosts, {"n1": NODE_OPTIONS})
        cls.addClassCleanup(c.close)
        shutil.copytree(PROGRAMS / "images", c.dir / "images", dirs_exist_ok=True)
        c.kubectl("label", "node", "n1", "nvidia.com/gpu.present=true")

    @classmethod
    def hide_machine(cls) -> None:
        """The manifests name fixed directories, which must not be those of the machine."""
        assert ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0
        shell("mount", "--make-rprivate", "/")
        for path in "/run", "/var/lib":
            shell("mount", "-t", "tmpfs", "none", path)
        shell("mount", "--make-rshared", "/")

    @classmethod
    def install_chart(cls, name: str, *values: str) -> None:
        with tempfile.TemporaryDirectory() as home:
            values = (f"image.repository={name}", "image.tag=local", f"nvidiaDriverRoot={DRIVER_ROOT}", *values)
            cls.hosts.run("n1", "env", f"HOME={home}", "helm", "--kubeconfig", cls.cluster.kubeconfig, "install", name,
                          PROGRAMS / name, "--namespace", "nvidia", "--create-namespace", "--set", ",".join(values))

    @classmethod
    def wait(cls, read: Any, **expected: Any) -> Any:
        try:
            return eventually(read, SLOW_S, 0.3, **expected)
        except AssertionError as error:
            logs = [log.read_text()[-3000:] for log in cls.cluster.dir.glob("n1/logs/*/*/*.log")]
            error.add_note("\n".join([cls.cluster.kubectl("get", "events", "-A").stdout, *logs]))
            raise

    def tearDown(self) -> None:
        self.cluster.kubectl("delete", "pods,resourceclaims,resourceclaimtemplates", "--all")

    def run_pod(self, name: str, resources: dict[str, Any], **spec: Any) -> None:
        script = "trap exit USR1; sleep 100000 & wait"
        self.cluster.create(manifests.pod(name, script, {"resources": resources}, **spec))

    def container(self, pod: str) -> dict[str, Any]:
        return self.cluster.get(f"{PODS}/{pod}")["status"]["containerStatuses"][0]

    def execute(self, pod: str, *command: str) -> str:
        self.wait(lambda: self.container(pod)["ready"])
        return self.cluster.kubectl("exec", pod, "--", *command).stdout

    def gpus(self, pod: str) -> set[str]:
        return set(re.findall(r"nvidia\d+", self.execute(pod, "ls", "/dev")))

    def restart_container(self, pod: str) -> None:
        before = self.container(pod)["restartCount"]
        self.cluster.kubectl("exec", pod, "--", "kill", "-USR1", "1", check=False)
        self.wait(lambda: self.container(pod)["restartCount"] > before)

    def restart_agent(self) -> None:
        self.cluster.stop("n1")
        self.cluster.start_node("n1", *NODE_OPTIONS)

    def reboot(self, pod: str) -> None:
        """Removes all containers and CDI files while the agent is down, and waits until the pod has started again."""
        before = self.container(pod)["restartCount"]
        self.cluster.stop("n1")
        ctr = ["ctr", "--address", (self.cluster.dir / "n1/containerd/containerd.sock").resolve(), "-n", "k8s.io"]
        for task in subprocess.check_output([*ctr, "tasks", "list", "-q"], text=True).split():
            subprocess.run([*ctr, "tasks", "kill", "--signal", "KILL", task], capture_output=True)
        for file in pathlib.Path("/run/cdi").glob("*"):
            file.unlink()
        # NVIDIA's DRA driver discards this file when the kernel's boot ID has changed, which a test cannot cause.
        pathlib.Path("/var/lib/kubelet/plugins/gpu.nvidia.com/checkpoint.json").unlink(missing_ok=True)
        self.cluster.start_node("n1", *NODE_OPTIONS)
        self.wait(lambda: self.container(pod)["restartCount"] > before)

    def allocatable(self, resource: str) -> int:
        return int(self.cluster.get("/api/v1/nodes/n1")["status"]["allocatable"].get(resource, 0))

    def wait_until_unschedulable(self, pod: str) -> None:
        self.wait(lambda: self.cluster.get(f"{PODS}/{pod}")["status"]["conditions"][0]["reason"],
                  equals="Unschedulable")


class GenericPlugin(OneNode):
    def test_a_pod_gets_the_device_that_it_requests(self) -> None:
        manifest = (PROGRAMS / "generic-device-plugin.yaml").read_text()
        self.cluster.apply(re.sub(r"image: \S+", "image: generic-device-plugin:local", manifest))
        fuse, = self.wait(lambda: [name for name in self.cluster.get("/api/v1/nodes/n1")["status"]["allocatable"]
                                   if name.endswith("/fuse")])
        self.run_pod("with", {"limits": {fuse: "1"}})
        self.run_pod("without", {})
        self.assertIn("fuse", self.execute("with", "ls", "/dev"))
        self.assertNotIn("fuse", self.execute("without", "ls", "/dev"))
        self.restart_agent()
        self.run_pod("later", {"limits": {fuse: "1"}})
        self.assertIn("fuse", self.execute("later", "ls", "/dev"))
        self.assertEqual(self.container("with")["restartCount"], 0)


class NvidiaPlugin(OneNode):
    def test_no_gpu_is_given_twice_through_restarts(self) -> None:
        self.install_chart("nvidia-device-plugin", "deviceListStrategy=cdi-cri",
                           f"cdi.nvidiaHookPath={PROGRAMS}/nvidia-cdi-hook")
        count = self.wait(lambda: self.allocatable("nvidia.com/gpu"))
        self.run_pod("one", {"limits": {"nvidia.com/gpu": "1"}})
        one = self.gpus("one")
        self.restart_agent()
        self.run_pod("rest", {"limits": {"nvidia.com/gpu": str(count - 1)}})
        rest = self.gpus("rest")
        self.assertEqual((len(one), len(rest), one & rest), (1, count - 1, set()))
        self.run_pod("next", {"limits": {"nvidia.com/gpu": "1"}})
        self.wait_until_unschedulable("next")
        self.cluster.kubectl("-n", "nvidia", "delete", "pods", "--all")
        self.restart_container("one")
        self.assertEqual(self.gpus("one"), one)
        self.reboot("rest")
        self.assertEqual(self.gpus("rest"), rest)
        self.cluster.kubectl("delete", "pod", "one")
        self.assertEqual(self.gpus("next"), one)


class NvidiaDriver(OneNode):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.install_chart("nvidia-dra-driver", "gpuResourcesEnabledOverride=true",
                          "resources.computeDomains.enabled=false")
        cls.count = len(cls.wait(cls.devices))

    @classmethod
    def devices(cls) -> list[dict[str, Any]]:
        slices = cls.cluster.get(f"{RESOURCES}/resourceslices")["items"]
        return [device for one in slices for device in one["spec"].get("devices", [])]

    def tearDown(self) -> None:
        super().tearDown()
        self.assertEqual(list(pathlib.Path("/run/cdi").glob("*claim*")), [])

    def claim(self, name: str, template: bool = False, **requests: dict[str, Any]) -> None:
        spec = {"devices": {"requests": [{"name": request, "exactly": {"deviceClassName": "gpu.nvidia.com", **more}}
                                         for request, more in requests.items()]}}
        kind, spec = ("ResourceClaimTemplate", {"spec": spec}) if template else ("ResourceClaim", spec)
        self.cluster.create(manifests.make("resource.k8s.io/v1", kind, name, spec=spec))

    def run_with(self, name: str, request: str = "", grace_s: int = 1, **source: str) -> None:
        self.run_pod(name, {"claims": [{"name": "gpu", **({"request": request} if request else {})}]},
                     resourceClaims=[{"name": "gpu", **source}], terminationGracePeriodSeconds=grace_s)

    def test_containers_see_only_the_gpus_of_their_claims(self) -> None:
        large = "device.capacity['gpu.nvidia.com'].memory.compareTo(quantity('10Gi')) >= 0"
        self.claim("own", template=True, gpu={"selectors": [{"cel": {"expression": large}}]})
        self.claim("shared", a={}, b={})
        self.run_with("own", resourceClaimTemplateName="own")
        self.run_with("both", resourceClaimName="shared")
        self.run_with("part", "a", resourceClaimName="shared")
        self.run_pod("none", {})
        own, both, part, none = map(self.gpus, ("own", "both", "part", "none"))
        self.assertEqual([len(gpus) for gpus in (own, both, part, none, own & both, part & both)], [1, 2, 1, 0, 0, 1])
        self.assertIn("libnvidia-ml.so", self.execute("own", "cat", "/proc/mounts"))
        self.cluster.kubectl("delete", "pod", "both")
        self.restart_container("part")
        self.assertEqual(self.gpus("part"), part)

    def test_a_pod_waits_for_one_that_was_deleted_by_force(self) -> None:
        self.claim("all", template=True, gpu={"allocationMode": "All"})
        self.run_with("old", grace_s=10, resourceClaimTemplateName="all")
        self.assertEqual(len(self.gpus("old")), self.count)
        self.run_with("new", resourceClaimTemplateName="all")
        self.wait_until_unschedulable("new")
        self.cluster.kubectl("delete", "pod", "old", "--force")
        self.assertEqual(len(self.gpus("new")), self.count)
        self.assertIn("to stop and release the device", self.cluster.kubectl("get", "events").stdout)

    def test_a_pod_keeps_its_gpu_through_restarts(self) -> None:
        self.claim("kept", gpu={})
        self.run_with("kept", resourceClaimName="kept")
        gpus = self.gpus("kept")
        self.cluster.kubectl("label", "node", "n1", "nvidia.com/gpu.present-")
        self.restart_agent()
        self.wait(self.devices, equals=[])
        self.restart_container("kept")
        self.assertEqual(self.gpus("kept"), gpus)
        self.cluster.kubectl("label", "node", "n1", "nvidia.com/gpu.present=true")
        self.wait(self.devices)
        self.reboot("kept")
        self.assertEqual(self.gpus("kept"), gpus)
