"""Cheap machines for `logship init` and `logship join`: each is a directory and an address on loopback, and
its node is simulated. systemd_hosts.py has machines that are more like real ones."""
import base64
import http.client
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import tempfile

from cluster import LOGSHIP, alive, eventually
from connections import client_context


def join_lines(output):
    """The TOKEN@ADDRESS of each command that was printed."""
    return re.findall(r"logship join (\S+@\S+)", output)


def make_keys(folder, masters):
    """Of a cluster that is set up by hand, as docs/run/install-by-hand.md says."""
    script = """
        openssl ecparam -name prime256v1 -genkey -noout -out ca.key
        openssl req -x509 -new -key ca.key -days 3650 -subj /CN=logship-ca \
          -addext keyUsage=critical,keyCertSign,cRLSign -out ca.crt
        head -c 32 /dev/urandom >seal.key; openssl genrsa -out accounts.key 2048; openssl rand -hex 24 >join-tokens
        for address; do
          n=$((n + 1))
          openssl ecparam -name prime256v1 -genkey -noout -out m$n.key
          openssl req -new -key m$n.key -subj /O=system:masters/CN=logship-master-$n | openssl x509 -req \
            -CA ca.crt -CAkey ca.key -days 3650 -out m$n.crt -extfile <(echo subjectAltName=IP:$address)
        done"""
    subprocess.run(["bash", "-ec", script, "bash", *(m.address for m in masters)], cwd=folder, check=True,
                   capture_output=True)


def tls_of(kubeconfig, scratch):
    """A client's TLS context from the text of a kubeconfig that a master wrote."""
    def data(name):
        return base64.b64decode(re.search(rf"{name}-data: (\S+)", kubeconfig)[1]).decode()
    tls = client_context(cadata=data("certificate-authority"))
    with tempfile.NamedTemporaryFile("w", dir=scratch) as file:
        file.write(data("client-certificate") + data("client-key"))
        file.flush()
        tls.load_cert_chain(file.name)
    return tls


def exchange(connection, method, path, body=None, token=None):
    headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    try:
        connection.request(method, path, body if body is None or isinstance(body, str) else json.dumps(body), headers)
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read())
    finally:
        connection.close()


class Machine:
    program = LOGSHIP

    def __init__(self, machines, name, address):
        self.name, self.address, self.scratch = name, address, machines.dir
        self.config, self.data = machines.dir / name / "etc", machines.dir / name / "lib"
        self.kubeconfig = self.config / "admin.conf"
        self.dirs = ["--config-dir", self.config, "--data-dir", self.data]

    def run(self, *args, check=True, stdin=None, prefix=()):
        done = subprocess.run([*prefix, self.program, *map(str, args)], capture_output=True, text=True, timeout=300,
                              input=stdin)
        if check and done.returncode:
            raise AssertionError(f"{self.name}: logship {args}: {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def set_up(self, *args, **options):
        """`logship init` or `logship join`."""
        return self.run(*args, *self.dirs, "--address", self.address, "--name", self.name,
                        "--node-arg=--driver=sim", **options)

    def admin(self, *args, **options):
        return self.run(*args, "--kubeconfig", self.kubeconfig, **options)

    def token(self, *options):
        return join_lines(self.admin("token", "create", *options).stdout)[0]

    def call(self, method, path, body=None, tls=None, token=None):
        tls = tls or tls_of(self.kubeconfig.read_text(), self.scratch)
        return exchange(http.client.HTTPSConnection(self.address, 6443, context=tls, timeout=30), method, path, body,
                        token)

    def anonymous(self):
        return client_context(cafile=self.config / "ca.crt")

    def get(self, path):
        status, answer = self.call("GET", path)
        assert status == 200, answer
        return answer

    def pid(self, verb):
        file = self.data / f"{verb}.pid"
        pid = int(file.read_text()) if file.exists() else 0
        return pid if pid and alive(pid) else None

    def log(self, verb):
        return (self.data / f"{verb}.log").read_text()

    def kill(self, *verbs):
        for pid in filter(None, map(self.pid, verbs or ("node", "master"))):
            os.kill(pid, signal.SIGKILL)
            eventually(lambda: not alive(pid))

    def start(self, verb, prefix=()):
        """As systemd would, from the file of options."""
        words = re.search(r'_OPTIONS="(.*)"', (self.config / verb).read_text(), re.S)[1].replace("\\\n", " ").split()
        with open(self.data / f"{verb}.log", "ab") as log:
            started = subprocess.run(["sh", "-c", '"$@" >&2 & echo $!', "sh", *prefix, self.program, verb, *words],
                                     stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log, check=True)
        (self.data / f"{verb}.pid").write_bytes(started.stdout)

    def lose_disk(self):
        self.kill()
        shutil.rmtree(self.config.parent)


class Machines:
    def __init__(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-"))
        choice = random.SystemRandom()
        self.network = f"127.{choice.randrange(1, 255)}.{choice.randrange(1, 255)}."
        self.all, self.addresses = [], 0

    def new_address(self):
        self.addresses += 1
        return f"{self.network}{self.addresses}"

    def add(self, name):
        self.all.append(Machine(self, name, self.new_address()))
        return self.all[-1]

    def clone(self, original):
        """Returns a stopped copy of the machine, which has another address."""
        copy = self.add(f"{original.name}-clone-{self.addresses}")
        shutil.copytree(original.config.parent, copy.config.parent, ignore=shutil.ignore_patterns("*.pid", "*.tmp"))
        for options in filter(pathlib.Path.exists, (copy.config / "master", copy.config / "node")):
            options.write_text(options.read_text().replace(str(original.config.parent), str(copy.config.parent)))
        return copy

    def close(self):
        for machine in self.all:
            machine.kill()
        if os.environ.get("KEEP"):
            print("kept", self.dir)
        else:
            shutil.rmtree(self.dir, ignore_errors=True)
