"""Machines as network namespaces, for end-to-end tests of the cluster's network. Needs root.

Two networks, "near" and "far", are joined by a router. A test adds hosts to them, and runs commands on each.
HostCluster is a cluster whose only master runs on the first host, and whose nodes run containers on the hosts it is
given. These are called n1, n2 and so on, without a gap: `logship down` finds what their nodes leave by these names."""
import contextlib
import ctypes
import http.client
import os
import shutil
import signal
import subprocess
import sys

from cluster import HERE, LOGSHIP, Cluster, alive, eventually, kubectl_current

sys.path.append(str(HERE.parent / "faults"))
from system import die_with_parent, shell  # noqa: E402

NETWORKS = {"near": ("192.0.2.", "fd00:a::"), "far": ("198.51.100.", "fd00:b::")}
ROUTER, ROUTER_NUMBER = "router", 254
NEEDED = ("containerd", "umoci", "busybox", "nft", "ip", "openssl")
CLONE_NEWNET = 0x40000000


def missing():
    """Why no HostCluster can run here, or None."""
    if os.geteuid() != 0:
        return "containers and namespaces need root"
    absent = [name for name in NEEDED if not shutil.which(name)]
    return f"{', '.join(absent)} not installed" if absent else None


def enter_namespace(path):
    """For this thread alone."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open(path) as file:
        if libc.setns(file.fileno(), CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), f"setns {path}")


@contextlib.contextmanager
def inside(namespace):
    """Sockets that this thread makes in the block belong to the network namespace with this path."""
    with open("/proc/thread-self/ns/net") as ours:
        enter_namespace(namespace)
        try:
            yield
        finally:
            enter_namespace(f"/proc/self/fd/{ours.fileno()}")


class Hosts:
    def __init__(self):
        self.sleepers, self.pids, self.addresses = [], {}, {}
        self.make_namespace(ROUTER)
        for network, (four, six) in NETWORKS.items():
            # The router has a link to each switch: a bridge itself would cut large packets in VXLAN into small ones.
            self.run(ROUTER, "ip", "link", "add", f"{network}-lan", "type", "bridge")
            self.run(ROUTER, "ip", "link", "set", f"{network}-lan", "up")
            self.run(ROUTER, "ip", "link", "add", network, "type", "veth", "peer", "name", f"{network}-port")
            self.run(ROUTER, "ip", "link", "set", f"{network}-port", "master", f"{network}-lan", "up")
            self.run(ROUTER, "ip", "address", "add", f"{four}{ROUTER_NUMBER}/24", "dev", network)
            self.run(ROUTER, "ip", "address", "add", f"{six}{ROUTER_NUMBER:x}/64", "dev", network, "nodad")
            self.run(ROUTER, "ip", "link", "set", network, "up")
        self.run(ROUTER, "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")

    def make_namespace(self, name):
        sleeper = subprocess.Popen(["unshare", "--net", "sleep", "infinity"], preexec_fn=die_with_parent)
        self.sleepers.append(sleeper)
        self.pids[name] = sleeper.pid
        ours = os.readlink("/proc/self/ns/net")
        eventually(lambda: os.readlink(f"/proc/{sleeper.pid}/ns/net") != ours, every=0.002)
        self.run(name, "ip", "link", "set", "lo", "up")

    def add(self, name, network="near"):
        """Adds a machine with an address of each family and the router as its way out."""
        self.make_namespace(name)
        number = len(self.pids)
        four, six = NETWORKS[network]
        self.addresses[name] = f"{four}{number}"
        self.run(ROUTER, "ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", self.pids[name])
        self.run(ROUTER, "ip", "link", "set", name, "master", f"{network}-lan", "up")
        self.run(name, "ip", "address", "add", f"{four}{number}/24", "dev", "eth0")
        self.run(name, "ip", "address", "add", f"{six}{number:x}/64", "dev", "eth0", "nodad")
        self.run(name, "ip", "link", "set", "eth0", "up")
        self.run(name, "ip", "route", "add", "default", "via", f"{four}{ROUTER_NUMBER}")
        self.run(name, "ip", "route", "add", "default", "via", f"{six}{ROUTER_NUMBER:x}")

    def command(self, name, args):
        """The command line that runs `args` on this machine."""
        return ["nsenter", f"--net={self.namespace(name)}", "--", *map(str, args)]

    def run(self, name, *args, **options):
        return shell(*self.command(name, args), **options)

    def namespace(self, name):
        return f"/proc/{self.pids[name]}/ns/net"

    def close(self):
        for sleeper in self.sleepers:
            sleeper.kill()
            sleeper.wait()


class HostCluster(Cluster):
    """`logship up` makes the directory. Then its master is started again on the first host, where it listens for the
    other hosts, too. nodes: {host: further options of `logship node`}; a node is called after its host."""

    def __init__(self, hosts, nodes, master_options=()):
        self.hosts, self.home, self.children = hosts, next(iter(nodes)), {}
        super().__init__("--nodes", "0", masters=1)
        pid = self.pids()["m1"]
        with open(f"/proc/{pid}/cmdline") as file:
            arguments = file.read().split("\0")[1:-1]
        os.kill(pid, signal.SIGKILL)
        eventually(lambda: not alive(pid))
        (self.dir / "pids").write_text("")
        shutil.rmtree(self.dir / "m1")
        subprocess.run([HERE.parent.parent / "scripts/make-image", self.dir / "images", "busybox"], check=True,
                       capture_output=True)
        self.certify()
        self.start("m1", self.home, [self.for_all_hosts(arguments, i) for i in range(len(arguments))]
                   + list(master_options))
        eventually(lambda: self.status().get("leader"))
        for host, options in nodes.items():
            self.start_node(host, *options)
        self.wait_for_nodes(len(nodes))

    def certify(self):
        """Gives the master a certificate that names its host's address, too."""
        pki = self.dir / "pki"
        names = ["DNS:localhost", "DNS:kubernetes.default.svc", "IP:127.0.0.1", "IP:10.96.0.1",
                 f"IP:{self.hosts.addresses[self.home]}"]
        (pki / "names").write_text(f"subjectAltName={','.join(names)}\n")
        shell("openssl", "req", "-new", "-key", pki / "m1.key", "-subj", "/O=system:masters/CN=logship-master-1",
              "-out", pki / "m1.csr")
        shell("openssl", "x509", "-req", "-in", pki / "m1.csr", "-CA", pki / "ca.crt", "-CAkey", pki / "ca.key",
              "-days", 7, "-extfile", pki / "names", "-out", pki / "m1.crt")

    def for_all_hosts(self, arguments, i):
        """The API also stays on loopback: that is what its certificate names."""
        ip = "0.0.0.0" if arguments[i - 1] == "--api" else self.hosts.addresses[self.home]
        return arguments[i].replace("127.0.0.1", ip)

    def start(self, name, host, arguments):
        with open(self.dir / "logs" / f"{name}.log", "ab") as log:
            self.children[name] = subprocess.Popen(self.hosts.command(host, [LOGSHIP, *arguments]), stdout=log,
                                                   stderr=log, stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)

    def start_node(self, host, *options):
        self.start(host, host, [
            "node", "--name", host, "--dir", self.dir / host, "--images", self.dir / "images",
            "--master", f"{self.hosts.addresses[self.home]}:{self.port + 200}",
            "--token-file", self.dir / "join-token", "--ca", self.dir / "pki/ca.crt", *options])

    def stop(self, name):
        self.children[name].terminate()
        self.children.pop(name).wait(30)

    def connect(self, master=1, timeout=20):
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=self.tls(), timeout=timeout)
        with inside(self.hosts.namespace(self.home)):
            connection.connect()
        return connection

    def kubectl(self, *args, stdin=None, check=True, **_):
        command = self.hosts.command(self.home, [kubectl_current(), "--kubeconfig", self.kubeconfig, *args])
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, input=stdin)
        if check and done.returncode:
            raise AssertionError(f"kubectl {args}: {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def run_pod(self, name, host, script="sleep 100000", **spec):
        """Starts a pod on this node. Its one container runs the shell script."""
        container = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent",
                     "command": ["sh", "-c", script]}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app": name}},
               "spec": {"nodeName": host, "terminationGracePeriodSeconds": 0, "containers": [container], **spec}}
        status, answer = self.call("POST", "/api/v1/namespaces/default/pods", pod)
        assert status == 201, answer

    def pod_addresses(self, name):
        """Its addresses, once it is ready."""
        def ready():
            status = self.get(f"/api/v1/namespaces/default/pods/{name}")["status"]
            good = [c for c in status["conditions"] if c["type"] == "Ready" and c["status"] == "True"]
            return good and [ip["ip"] for ip in status["podIPs"]]
        return eventually(ready)

    def wipe(self, host):
        """Ends the node and all its pods, and removes what it left on its host."""
        self.stop(host)
        subprocess.run(self.hosts.command(host, [LOGSHIP, "down", "--dir", self.dir]), capture_output=True, timeout=60)

    def stop_processes(self):
        for child in self.children.values():
            child.terminate()
        for child in self.children.values():
            child.wait(30)
        self.logship("down", "--dir", self.dir, check=False)
