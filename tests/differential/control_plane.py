"""Runs a real Kubernetes control plane without nodes, from the programs on PATH and only on the loopback address."""
import contextlib
import json
import pathlib
import secrets
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator

from admission_server import make_certificate
from api_client import Client, read_kubeconfig
from data import Error, Json
from player import poll

PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
START_SECONDS = 180
# Each component has its usual identity, because webhooks and policies see who makes a request.
USERS = {"admin": "admin,,system:masters", "kube-controller-manager": "system:kube-controller-manager,",
         "kube-scheduler": "system:kube-scheduler,"}


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]
    return ports


def write_credentials(folder: pathlib.Path, port: int, certificate: pathlib.Path) -> None:
    tokens = {name: secrets.token_hex(16) for name in USERS}
    (folder / "tokens.csv").write_text("".join(f"{tokens[name]},{user}\n" for name, user in USERS.items()))
    cluster = {"server": f"https://127.0.0.1:{port}", "certificate-authority": str(certificate)}
    for name, token in tokens.items():
        (folder / f"{name}.kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": name,
            "clusters": [{"name": "kubernetes", "cluster": cluster}],
            "users": [{"name": name, "user": {"token": token}}],
            "contexts": [{"name": name, "context": {"cluster": "kubernetes", "user": name}}]}))


def configure(folder: pathlib.Path) -> dict[str, dict[str, object]]:
    """Writes the files that the programs need, and returns the flags of each."""
    api_port, client_port, peer_port = free_ports(3)
    etcd, peer = f"http://127.0.0.1:{client_port}", f"http://127.0.0.1:{peer_port}"
    certificate, key = make_certificate(folder)  # One key pair serves TLS, signs tokens and signs certificates.
    write_credentials(folder, api_port, certificate)
    return {
        "etcd": {"data-dir": folder / "etcd", "listen-client-urls": etcd, "advertise-client-urls": etcd,
                 "listen-peer-urls": peer, "initial-advertise-peer-urls": peer, "initial-cluster": f"default={peer}",
                 "unsafe-no-fsync": "true"},
        "kube-apiserver": {
            "etcd-servers": etcd, "bind-address": "127.0.0.1", "secure-port": api_port,
            # Endpoints may not have a loopback address, so the Service `kubernetes` gets none.
            "advertise-address": "127.0.0.1", "endpoint-reconciler-type": "none",
            "tls-cert-file": certificate, "tls-private-key-file": key, "token-auth-file": folder / "tokens.csv",
            "authorization-mode": "Node,RBAC", "enable-admission-plugins": "NodeRestriction",
            "allow-privileged": "true", "service-cluster-ip-range": "10.96.0.0/16",
            "service-account-issuer": "https://kubernetes.default.svc.cluster.local",
            "service-account-key-file": certificate, "service-account-signing-key-file": key},
        "kube-controller-manager": {
            "kubeconfig": folder / "kube-controller-manager.kubeconfig", "secure-port": 0, "leader-elect": "false",
            "use-service-account-credentials": "true", "service-account-private-key-file": key,
            "root-ca-file": certificate, "cluster-signing-cert-file": certificate, "cluster-signing-key-file": key,
            "flex-volume-plugin-dir": folder / "plugins", "kube-api-qps": 200, "kube-api-burst": 400},
        "kube-scheduler": {
            "kubeconfig": folder / "kube-scheduler.kubeconfig", "secure-port": 0, "leader-elect": "false"}}


class ControlPlane:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.flags = configure(folder)
        self.kubeconfig = folder / "admin.kubeconfig"
        self.server = read_kubeconfig(self.kubeconfig)
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.version = ""

    def start(self, controllers: bool) -> None:
        self.launch("etcd", "kube-apiserver")
        self.wait_for("/readyz")
        self.version = self.wait_for("/version")["gitVersion"]
        if not controllers:
            return
        self.launch("kube-controller-manager", "kube-scheduler")
        self.wait_for("/api/v1/namespaces/default/serviceaccounts/default")
        self.wait_for("/api/v1/namespaces/default/configmaps/kube-root-ca.crt")

    def launch(self, *programs: str) -> None:
        for program in programs:
            with open(self.folder / f"{program}.log", "wb") as log:
                self.processes[program] = subprocess.Popen(
                    [program, *(f"--{flag}={value}" for flag, value in self.flags[program].items())],
                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder)

    def check_running(self) -> None:
        for program, process in self.processes.items():
            if process.poll() is not None:
                log = (self.folder / f"{program}.log").read_text(errors="replace").splitlines()
                raise Error("\n".join([f"{program} has exited with status {process.returncode}:", *log[-10:]]))

    def wait_for(self, path: str) -> Json:
        def attempt() -> tuple[Json, list[str]]:
            self.check_running()
            try:
                with contextlib.closing(Client(self.server)) as client:
                    answer = client.send("GET", path)
            except Error as error:
                return None, [str(error)]
            return answer["body"], [] if answer["code"] == 200 else [f"GET {path} answers {answer}"]
        return poll(attempt, START_SECONDS)

    def stop(self) -> None:
        """Kills the programs, because their data is thrown away and a graceful shutdown takes long."""
        for process in reversed(self.processes.values()):
            process.kill()
            process.wait()


@contextlib.contextmanager
def running(controllers: bool = True) -> Iterator[ControlPlane]:
    missing = [program for program in PROGRAMS if not shutil.which(program)]
    if missing:
        raise Error(f"not on PATH: {', '.join(missing)}; install etcd and the server programs of Kubernetes")
    with tempfile.TemporaryDirectory(prefix="logship-differential-") as folder:
        plane = ControlPlane(pathlib.Path(folder))
        try:
            plane.start(controllers)
            yield plane
        finally:
            plane.stop()
