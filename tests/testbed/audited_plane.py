"""A real Kubernetes control plane with a certificate authority, any number of users, and an audit log."""
import json
import pathlib
import subprocess

from api_client import read_kubeconfig
from control_plane import ControlPlane

LOOPBACK = "127.0.0.1"
PRIVATE_PORT = 6443
POD_RANGE = "10.244.0.0/16"
WRITES = ["create", "update", "patch", "delete", "deletecollection"]
# Like the policies of hosted clusters, this one keeps bodies that may hold credentials out of the log.
AUDIT_POLICY = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"], "rules": [
    {"level": "Metadata", "resources": [{"group": "", "resources": ["configmaps", "secrets", "serviceaccounts/token"]},
                                        {"group": "authentication.k8s.io"}]},
    {"level": "RequestResponse", "verbs": WRITES},
    {"level": "Metadata"}]}


def make_key_pair(stem: pathlib.Path, subject: str, *options: str) -> None:
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-days", "30", "-subj", subject, "-out", f"{stem}.crt", "-keyout", f"{stem}.key", *options],
                   check=True, capture_output=True)


def issue(stem: pathlib.Path, subject: str, *options: str) -> None:
    """Writes STEM.crt and STEM.key. The CA in the same directory signs the certificate."""
    make_key_pair(stem, subject, "-CA", f"{stem.parent}/ca.crt", "-CAkey", f"{stem.parent}/ca.key",
                  "-addext", "basicConstraints=CA:FALSE", *options)


def write_kubeconfig(file: pathlib.Path, server: str, stem: pathlib.Path) -> pathlib.Path:
    file.write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "testbed",
        "clusters": [{"name": "testbed",
                      "cluster": {"server": server, "certificate-authority": f"{stem.parent}/ca.crt"}}],
        "users": [{"name": stem.name, "user": {"client-certificate": f"{stem}.crt", "client-key": f"{stem}.key"}}],
        "contexts": [{"name": "testbed", "context": {"cluster": "testbed", "user": stem.name}}]}))
    return file


def add_user(folder: pathlib.Path, name: str, *groups: str) -> pathlib.Path:
    """Returns the kubeconfig of a new user of the cluster in this folder."""
    stem = folder / "pki" / name.replace(":", "-")
    issue(stem, "".join(f"/O={group}" for group in groups) + f"/CN={name}")
    server = read_kubeconfig(folder / "kubeconfig").url.geturl()
    return write_kubeconfig(folder / f"{stem.name}.kubeconfig", server, stem)


class AuditedPlane(ControlPlane):
    """Its folder has `kubeconfig`, `audit.log` and `pki`. Change `flags` before `start` to configure a program."""

    def __init__(self, folder: pathlib.Path, address: str = LOOPBACK) -> None:
        """Pass an address only in a private network namespace: the API then listens on every interface."""
        super().__init__(folder)
        pki, api, manager = folder / "pki", self.flags["kube-apiserver"], self.flags["kube-controller-manager"]
        if address != LOOPBACK:
            api["secure-port"] = PRIVATE_PORT
        pki.mkdir()
        make_key_pair(pki / "ca", "/CN=testbed")
        issue(pki / "apiserver", "/CN=kube-apiserver", "-addext",
              f"subjectAltName=IP:{LOOPBACK},IP:{address},IP:10.96.0.1,DNS:kubernetes.default.svc")
        issue(pki / "admin", "/O=system:masters/CN=kubernetes-admin")
        write_kubeconfig(folder / "kubeconfig", f"https://{address}:{api['secure-port']}", pki / "admin")
        self.kubeconfig.unlink()
        self.kubeconfig = folder / "kubeconfig"
        self.server = read_kubeconfig(self.kubeconfig)
        for program in "kube-controller-manager", "kube-scheduler":
            add_user(folder, f"system:{program}").replace(folder / f"{program}.kubeconfig")
        (folder / "audit-policy.json").write_text(json.dumps(AUDIT_POLICY))
        api.update({"tls-cert-file": pki / "apiserver.crt", "tls-private-key-file": pki / "apiserver.key",
                    "client-ca-file": pki / "ca.crt", "audit-policy-file": folder / "audit-policy.json",
                    "audit-log-path": folder / "audit.log", "audit-log-maxsize": 2000,
                    "kubelet-client-certificate": pki / "admin.crt", "kubelet-client-key": pki / "admin.key",
                    "kubelet-preferred-address-types": "InternalIP"})
        manager.update({"root-ca-file": pki / "ca.crt", "cluster-signing-cert-file": pki / "ca.crt",
                        "cluster-signing-key-file": pki / "ca.key"})
        if address != LOOPBACK:
            api.update({"bind-address": "0.0.0.0", "advertise-address": address, "endpoint-reconciler-type": "lease"})
            manager.update({"allocate-node-cidrs": "true", "cluster-cidr": POD_RANGE, "node-cidr-mask-size": 22})

    def restart_api_server(self) -> None:
        self.processes["kube-apiserver"].kill()
        self.processes["kube-apiserver"].wait()
        self.launch("kube-apiserver")
        self.wait_for("/readyz")
