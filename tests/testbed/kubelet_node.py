"""A machine with a kubelet, containerd, kube-proxy, DNS and a registry. It has no route out, and needs root."""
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
from data import Error
from player import poll

# These modules of the end-to-end tests have no type annotations.
hosts: Any = importlib.import_module("hosts")
old_cluster: Any = importlib.import_module("old_cluster")
systemd_hosts: Any = importlib.import_module("systemd_hosts")

REGISTRIES = "_default", "docker.io", "ghcr.io", "registry.corp.example"
MIRRORS = '[plugins."io.containerd.grpc.v1.cri".registry]\nconfig_path = "/etc/registries"\n'


class Machine:
    def __init__(self, network: Any) -> None:
        self.host, self.images = network.all[0], network.images
        self.address: str = self.host.address

    def join(self, plane: AuditedPlane) -> None:
        """Returns when the node is ready. Its pods can pull whatever is added to the layout FOLDER/images."""
        host, folder = self.host, plane.folder
        host.run("umoci", "config", "--image", f"{self.images}:busybox", "--tag", "pause",
                 "--config.cmd=sleep", "--config.cmd=1000000")
        shutil.copytree(self.images, folder / "images")
        host.run("ip", "address", "add", f"{service_dns.ADDRESS}/32", "dev", "lo")
        threading.Thread(target=image_registry.Registry(folder / "images").serve_forever, daemon=True).start()
        threading.Thread(target=service_dns.ServiceDns(plane.server).serve_forever, daemon=True).start()
        self.start_kubelet(folder)
        # The size of the connection table belongs to the whole computer, so kube-proxy must leave it alone.
        old_cluster.start(host, "kube-proxy", f"--kubeconfig={add_user(folder, 'system:kube-proxy')}",
                          f"--cluster-cidr={POD_RANGE}", "--conntrack-max-per-core=0")
        (folder / "node").symlink_to(host.data)
        (folder / "enter").write_text(f'#!/bin/sh\nKUBECONFIG=${{KUBECONFIG:-{plane.kubeconfig}}} '
                                      f'exec nsenter --target {host.pid} --net "$@"\n')
        (folder / "enter").chmod(0o755)
        poll(lambda: (None, [f"the node has the taint {taint['key']}" for taint in
                             plane.wait_for(f"/api/v1/nodes/{host.name}")["spec"].get("taints", [])]), START_SECONDS)

    def start_kubelet(self, folder: pathlib.Path) -> None:
        kubeconfig = add_user(folder, f"system:node:{self.host.name}", "system:nodes")
        mirror = f'server = "http://127.0.0.1:{image_registry.PORT}"\n[host."http://127.0.0.1:{image_registry.PORT}"]\n'
        files = {"/etc/resolv.conf": "", "/etc/kubernetes/kubelet.conf": kubeconfig.read_text(),
                 "/etc/kubernetes/pki/ca.crt": (folder / "pki/ca.crt").read_text(),
                 **{f"/etc/registries/{name}/hosts.toml": mirror for name in REGISTRIES}}
        for path, text in files.items():
            old_cluster.write(self.host, path, text)
        old_cluster.CONTAINERD += MIRRORS
        old_cluster.KUBELET.update(clusterDNS=[service_dns.ADDRESS], rotateCertificates=False, maxPods=500,
                                   registryPullQPS=0, serializeImagePulls=False, syncFrequency="10s")
        old_cluster.start_kubelet(self.host, self.images)


@contextlib.contextmanager
def machine() -> Iterator[Machine]:
    """Within the block, this thread and all that it starts are in the machine's network."""
    if reason := systemd_hosts.missing():
        raise Error(reason)
    with contextlib.closing(systemd_hosts.Network(1)) as network, hosts.inside(network.hosts.namespace("h1")):
        yield Machine(network)
