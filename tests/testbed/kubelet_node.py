"""Machines with a kubelet, containerd, kube-proxy, DNS and a registry. They have no route out, and need root."""
import contextlib
import importlib
import pathlib
import shutil
import threading
from collections.abc import Iterator
from typing import Any

import image_registry
import service_dns
from audited_plane import POD_RANGE, AuditedPlane, add_user
from control_plane import START_SECONDS
from data import Error, Json
from player import poll

# These modules of the end-to-end tests have no type annotations.
hosts: Any = importlib.import_module("hosts")
old_cluster: Any = importlib.import_module("old_cluster")
systemd_hosts: Any = importlib.import_module("systemd_hosts")

MIRRORS = '[plugins."io.containerd.grpc.v1.cri".registry]\nconfig_path = "/etc/registries"\n'


class Machines:
    """The control plane, DNS and the registry use the first machine's network, but outlive its processes."""

    def __init__(self, network: Any) -> None:
        self.hosts, self.images = network.all, network.images
        self.address: str = self.hosts[0].address

    def join(self, plane: AuditedPlane) -> None:
        """Returns when the nodes are ready. Their pods can pull whatever is added to the layout FOLDER/images."""
        first, folder = self.hosts[0], plane.folder
        first.run("umoci", "config", "--image", f"{self.images}:busybox", "--tag", "pause",
                  "--config.cmd=sleep", "--config.cmd=1000000")
        shutil.copytree(self.images, folder / "images")
        registry = image_registry.Registry(self.address, folder / "images")
        threading.Thread(target=registry.serve_forever, daemon=True).start()
        threading.Thread(target=service_dns.ServiceDns(self.address, plane.server).serve_forever, daemon=True).start()
        proxy = add_user(folder, "system:kube-proxy")
        for host in self.hosts:
            self.start_kubelet(host, folder)
            # The size of the connection table belongs to the whole computer, so kube-proxy must leave it alone.
            old_cluster.start(host, "kube-proxy", f"--kubeconfig={proxy}", f"--cluster-cidr={POD_RANGE}",
                              "--conntrack-max-per-core=0")
        (folder / "node").symlink_to(first.data)
        (folder / "pids").write_text("".join(f"{host.name} {host.pid}\n" for host in self.hosts))
        (folder / "enter").write_text(f'#!/bin/sh\nKUBECONFIG=${{KUBECONFIG:-{plane.kubeconfig}}} '
                                      f'exec nsenter --net={first.network.hosts.namespace(first.name)} "$@"\n')
        (folder / "enter").chmod(0o755)
        for host in self.hosts:
            pods = ready_node(plane, host.name)["spec"]["podCIDR"]
            for other in set(self.hosts) - {host}:
                other.run("ip", "route", "add", pods, "via", host.address)

    def start_kubelet(self, host: Any, folder: pathlib.Path) -> None:
        kubeconfig = add_user(folder, f"system:node:{host.name}", "system:nodes")
        registry = f'"http://{self.address}:{image_registry.PORT}"'
        files = {"/etc/resolv.conf": "", "/etc/kubernetes/kubelet.conf": kubeconfig.read_text(),
                 "/etc/kubernetes/pki/ca.crt": (folder / "pki/ca.crt").read_text(),
                 "/etc/registries/_default/hosts.toml": f"server = {registry}\n[host.{registry}]\n"}
        for path, text in files.items():
            old_cluster.write(host, path, text)
        plugins = [*old_cluster.CNI["plugins"], {"type": "portmap", "capabilities": {"portMappings": True}}]
        old_cluster.start_kubelet(host, self.images, old_cluster.CONTAINERD + MIRRORS,
                                  {**old_cluster.CNI, "plugins": plugins}, rotateCertificates=False, maxPods=500,
                                  registryPullQPS=0, serializeImagePulls=False, volumeStatsAggPeriod="20s")


def ready_node(plane: AuditedPlane, name: str) -> Json:
    def attempt() -> tuple[Json, list[str]]:
        node = plane.wait_for(f"/api/v1/nodes/{name}")
        return node, [f"{name} has the taint {taint['key']}" for taint in node["spec"].get("taints", [])]
    return poll(attempt, START_SECONDS)


@contextlib.contextmanager
def machines(count: int) -> Iterator[Machines]:
    """Within the block, this thread and all that it starts are in the first machine's network."""
    if reason := systemd_hosts.missing():
        raise Error(reason)
    with contextlib.closing(systemd_hosts.Network(count)) as network, hosts.inside(network.hosts.namespace("h1")):
        yield Machines(network)
