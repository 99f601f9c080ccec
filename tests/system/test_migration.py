"""Moves a real Kubernetes cluster to Logship by the commands of migration.md and kubelets.md in docs/run, and
checks its kubelet, kube-proxy and kube-scheduler there."""
import json
import os
import pathlib
import re
import shutil
import textwrap
import unittest

import manifests
import old_cluster
import systemd_hosts
import test_extension_pods
from cluster import LOGSHIP, eventually, kubectl_current
from extension_server import DEMO, GROUP, api_service, make_certificate
from manifests import make
from old_cluster import log_of, write
from packages import TOP
from webhook_server import configuration

SECONDS = 120
CODE_BLOCK = re.compile(r"^ *```sh\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
# Lines of Kubernetes' programs about a request that the masters have not served.
REFUSAL = re.compile(r"forbidden|Unauthorized|is invalid:|Failed to (watch|patch)|could not find the requested"
                     r"|rejected", re.IGNORECASE)
# A kubelet closes its own connections when it gets its certificate, which fails the requests that are under way.
CLOSED_BY_CLIENT = "use of closed network connection"
# A kubelet may start the new cluster's kube-proxy before it has stopped the old one. The new one then binds again.
PORT_OF_OLD_PROXY = re.compile(r":102(49|56): bind: address already in use")


def documented(page, word):
    """The one block of commands on the page that has this text."""
    [block] = [block for block in CODE_BLOCK.findall((TOP / "docs/run" / page).read_text()) if word in block]
    return textwrap.dedent(block)


def expect(actual, wanted):
    assert actual == wanted, f"{actual!r} instead of {wanted!r}"


def until(read, **options):
    return eventually(read, SECONDS, 1, **options)


class Check:
    def __init__(self, network):
        self.network, self.dir = network, network.dir / "work"
        self.old, self.master, self.node = network.all
        self.server = f"https://{self.master.address}:6443"
        self.log_begins = 0

    def shell(self, script, host=None, stdin=None):
        """Runs commands as the administrator does, by default on the master's machine."""
        prelude = (f"set -euo pipefail; cd {self.dir}; export KUBECONFIG=new.conf:old.conf PATH={self.dir}/bin:$PATH\n"
                   f"SERVER={self.server} NODE={self.node.name}\n")
        return (host or self.master).run("bash", "-c", prelude + script, stdin=stdin).stdout.strip()

    def confirm(self, word):
        """Runs a block of migration.md that has an import, and answers its question."""
        print(self.shell(documented("migration.md", word), stdin="y\n"))

    def create(self, *objects, options="--context new"):
        self.shell(f"kubectl {options} create -f -", stdin="\n".join(map(json.dumps, objects)))

    def get(self, what, context="new"):
        return json.loads(self.shell(f"kubectl --context {context} get {what} -o json"))

    def wait_for(self, what, context="new"):
        try:
            until(lambda: self.shell(f"kubectl --context {context} wait --for condition=Ready --timeout 10s {what}"))
        except AssertionError:
            print(self.shell(f"kubectl --context {context} get nodes,pods,events -A -o wide"))
            raise

    def add_route(self):
        """Does what a network plugin would do that routes by the Nodes' pod ranges."""
        pods = self.get(f"node {self.master.name}")["spec"]["podCIDR"]
        self.node.run("ip", "route", "add", pods, "via", self.master.address)

    # The move.

    def prepare_the_hosts(self):
        (self.dir / "bin").mkdir(parents=True)
        for name, path in {"kubectl": kubectl_current(), "helm": shutil.which("helm")}.items():
            (self.dir / "bin" / name).symlink_to(os.path.abspath(path))
        self.shell(f"umoci config --image {self.network.images}:busybox --tag pause "
                   "--config.cmd sleep --config.cmd 1000000")
        for host in self.network.all:
            write(host, "/etc/resolv.conf", "")
        self.master.run("mount", "-t", "tmpfs", "none", "/dev/shm")  # faketime names its files after process IDs.
        self.master.run("install", LOGSHIP, "/usr/bin/logship")
        for unit in TOP.glob("packaging/*.service*"):
            text = re.sub(r"@\w*BINDIR@", "/usr/bin", unit.read_text())
            write(self.master, f"/lib/systemd/system/{unit.name.removesuffix('.in')}", text)
        self.master.run("systemctl", "daemon-reload")

    def start_the_old_cluster(self):
        old_cluster.start_control_plane(self.old, self.dir)
        until(lambda: self.get("serviceaccount default", "old"))
        self.create(make("v1", "Node", "gone", spec={"podCIDR": "10.244.1.0/24"}),
                    *manifests.kube_proxy(f"https://{self.old.address}:6443"), options="--context old")
        old_cluster.join(self.node, self.old, self.dir, self.network.images)
        self.wait_for(f"node {self.node.name}", "old")
        manifests.write_chart(self.dir / "chart")
        self.shell("""
            kubectl --context old label node $NODE disk=fast
            kubectl --context old create namespace shop
            kubectl --context old label namespace shop pod-security.kubernetes.io/enforce=baseline
            helm --kube-context old -n shop install web ./chart --set release=one
            kubectl --context old -n shop wait --for create serviceaccount/default
            kubectl --context old -n shop patch serviceaccount default -p '{"imagePullSecrets":[{"name":"login"}]}'""")
        owner = {"apiVersion": "v1", "kind": "Service", "name": "web",
                 "uid": self.get("-n shop service web", "old")["metadata"]["uid"]}
        self.create(make("v1", "Secret", "login", "shop", {"ownerReferences": [owner]}, stringData={"a": "b"}),
                    options="--context old")
        self.wait_for("-n shop pods --all", "old")

    def make_the_master_and_copy_the_nodes(self):
        self.shell(documented("migration.md", "logship init"))
        self.shell("cp /etc/logship/admin.conf new.conf; "
                   'kubectl config rename-context "$(kubectl config current-context)" new')
        self.confirm("--include nodes")
        join = documented("migration.md", "logship join").strip()
        self.shell(f"{join} --node-arg=--images={self.network.images}")
        self.add_route()
        old = {node["metadata"]["name"]: node["spec"]["podCIDR"] for node in self.get("nodes", "old")["items"]}
        new = {node["metadata"]["name"]: node["spec"]["podCIDR"] for node in self.get("nodes")["items"]}
        assert new.pop(self.master.name) not in old.values()
        expect(new, old)

    def copy_the_objects(self):
        preview = documented("migration.md", "shop --dry-run")
        self.shell(preview)
        print(self.shell(preview.replace(" --dry-run", ""), stdin="y\n"))
        expect(self.get("namespace shop")["metadata"]["labels"]["pod-security.kubernetes.io/enforce"], "baseline")
        expect(self.get("-n shop serviceaccount default")["imagePullSecrets"], [{"name": "login"}])
        expect(self.get("-n shop secret login")["data"], {"a": "Yg=="})
        expect(self.get("-n shop service web")["spec"], self.get("-n shop service web", "old")["spec"])

    def move_a_volume(self):
        claim = manifests.claim("mover", "cloud")
        self.shell("kubectl --context old create namespace db; "
                   "kubectl --context old -n db wait --for create serviceaccount/default")
        self.node.run("mkdir", "/var/lib/db")
        self.node.run("sh", "-c", "echo kept >/var/lib/db/rows")
        volume = make("v1", "PersistentVolume", "db",
                      metadata={"annotations": {"pv.kubernetes.io/provisioned-by": "x"}},
                      spec={"storageClassName": "cloud", "accessModes": ["ReadWriteOnce"],
                            "capacity": {"storage": "1Mi"}, "hostPath": {"path": "/var/lib/db"}})
        mover = manifests.pod_with_claim("mover")
        here = {"nodeSelector": {"kubernetes.io/hostname": self.master.name}}
        workload = manifests.workload("Deployment", "db", "db", mover["spec"] | here)
        workload["spec"]["replicas"] = 0
        self.create(make("storage.k8s.io/v1", "StorageClass", "cloud", provisioner="disks.example.com"), volume, claim,
                    workload, options="--context old -n db")
        until(lambda: self.get("-n db pvc mover", "old")["status"]["phase"], equals="Bound")
        self.confirm("--without-workloads")
        for context, spec in ("old", {}), ("new", here):
            self.create(manifests.pod_with_claim("mover", **spec), options=f"--context {context} -n db")
            self.wait_for("-n db pod mover", context)
        self.shell(documented("migration.md", "exec mover"))
        self.shell("for context in old new; do kubectl --context $context -n db delete pod mover; done")
        self.shell(documented("migration.md", "--without-workloads").replace("--without-workloads", "--yes"))
        self.shell("kubectl -n db scale deploy/db --replicas 1; kubectl -n db rollout status deploy/db")
        expect(self.shell("kubectl -n db exec deploy/db -- cat /data/rows"), "kept")

    def move_the_node(self):
        self.shell(documented("kubelets.md", "bootstrap-kubelet.conf"))
        self.shell(documented("migration.md", " drain "))
        self.shell("systemctl stop kube-scheduler kube-controller-manager", self.old)
        self.log_begins = len(log_of(self.node, "kubelet"))
        self.shell(documented("migration.md", "systemctl stop kubelet"), self.node)
        self.wait_for(f"node {self.node.name}")
        self.shell("systemctl kill --signal KILL kube-apiserver etcd; systemctl stop kube-apiserver etcd", self.old)
        self.wait_for("-n shop pods --all")
        self.wait_for("-n kube-system pods --field-selector spec.nodeName=$NODE")

    # The cluster afterwards.

    def helm_upgrades_the_release(self):
        self.shell("helm -n shop upgrade web ./chart --set release=two; kubectl -n shop rollout status deploy/web")
        until(lambda: self.shell("kubectl -n shop exec deploy/web -- sh -c 'echo $RELEASE'"), equals="two")

    def pods_of_both_kinds_of_nodes_reach_each_other_by_name(self):
        for name, host in {"ours": self.master, "theirs": self.node}.items():
            self.create(manifests.pod(name, nodeName=host.name), manifests.service(name, None))
        self.wait_for("pod ours theirs")
        for client, server in (("ours", "theirs"), ("theirs", "ours")):
            until(lambda: self.shell(f"kubectl exec {client} -- timeout 5 wget -qO- http://{server}/name"),
                  equals=server)

    def logs_and_proxies_work(self):
        expect(self.shell("kubectl logs theirs"), "started")
        for path in ("pods/theirs:8080", "services/theirs:80"):
            expect(self.shell(f"kubectl get --raw /api/v1/namespaces/default/{path}/proxy/name"), "theirs")
        expect(self.shell("kubectl get --raw /api/v1/nodes/$NODE/proxy/healthz"), "ok")

    def a_webhook_and_an_aggregated_api_answer(self):
        files, authority = make_certificate(self.dir, "extension.kube-system.svc")
        deployment = test_extension_pods.deployment("extension", "first")
        deployment["spec"]["template"]["spec"]["nodeName"] = self.node.name
        texts = {os.path.basename(file): pathlib.Path(file).read_text() for file in files}
        self.create(make("v1", "ConfigMap", "extension", data=texts), deployment,
                    manifests.service("extension", None, 443, 8443),
                    api_service(GROUP, "v1", "kube-system", "extension", 443, authority), options="-n kube-system")
        until(lambda: self.shell(f"kubectl get --raw {DEMO}/namespaces/default/notes"))
        self.create(configuration("Mutating", "extension", {
            "name": "hook.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"service": {"namespace": "kube-system", "name": "extension", "path": "/admit"},
                             "caBundle": authority},
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"],
                       "resources": ["configmaps"]}]}))
        expect(self.shell("kubectl create configmap hooked -o 'jsonpath={.metadata.labels.release}'"), "first")

    def top_and_an_autoscaler_have_figures(self):
        write(self.node, "/etc/kubernetes/manifests/static.json", manifests.pod("static"))
        self.shell("kubectl -n shop set resources deploy/web --requests memory=1Ki")
        target = {"type": "Utilization", "averageUtilization": 100}
        self.create(make("autoscaling/v2", "HorizontalPodAutoscaler", "web", "shop", spec={
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "maxReplicas": 2,
            "metrics": [{"type": "Resource", "resource": {"name": "memory", "target": target}}]}))
        for what in ("node $NODE", "pod theirs", "pod static-$NODE"):
            print(until(lambda: self.shell(f"kubectl top {what} --no-headers")))
        until(lambda: self.get("-n shop deploy web")["spec"]["replicas"], equals=2)

    def a_second_scheduler_places_pods_with_claims(self):
        user, config = self.dir / "scheduler", self.dir / "scheduler.conf"
        old_cluster.issue(self.master, "/etc/logship/ca", user, "/CN=system:kube-scheduler")
        config.write_text(json.dumps(old_cluster.kubeconfig("new", self.server, "/etc/logship/ca.crt", user)))
        write(self.master, "/etc/scheduler.yaml", {
            "apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration",
            "clientConnection": {"kubeconfig": str(config)}, "profiles": [{"schedulerName": "second"}]})
        old_cluster.start(self.master, "kube-scheduler", "--config=/etc/scheduler.yaml",
                          f"--authentication-kubeconfig={config}", f"--authorization-kubeconfig={config}")
        self.node.run("mkdir", "/var/lib/disk")
        here = {"kubernetes.io/hostname": self.master.name}
        self.create(*manifests.local_volume("disk", self.node.name),
                    manifests.claim("disk", "disk"), manifests.pod_with_claim("disk", schedulerName="second"),
                    manifests.claim("directory", "local-path"),
                    manifests.pod_with_claim("directory", schedulerName="second", nodeSelector=here))
        self.wait_for("pod disk directory")

    def the_programs_were_refused_nothing(self):
        logs = {"kubelet": log_of(self.node, "kubelet")[self.log_begins:],
                "kube-proxy": self.shell("kubectl -n kube-system logs ds/kube-proxy"),
                "kube-scheduler": log_of(self.master, "kube-scheduler")}
        lines = [(name, line) for name, log in logs.items() for line in log.splitlines()
                 if (name != "kubelet" or CLOSED_BY_CLIENT not in line) and not PORT_OF_OLD_PROXY.search(line)]
        expect([line for name, line in lines if REFUSAL.search(line) or name != "kubelet" and line[:1] == "E"], [])
        metrics = self.shell("kubectl get --raw /metrics")
        expect(re.findall(r'apiserver_request_total.*code="(?:403|422|500)".*', metrics), [])

    def the_kubelet_renews_its_certificate(self):
        """It is given one that ends in a minute."""
        file = self.dir / "short"
        self.shell(f"""
            openssl ecparam -name prime256v1 -genkey -noout -out {file}.key
            openssl req -new -key {file}.key -subj /O=system:nodes/CN=system:node:$NODE |
              faketime -f -1439m openssl x509 -req -days 1 -CA /etc/logship/ca.crt -CAkey /etc/logship/ca.key \
                -extfile <(echo extendedKeyUsage=clientAuth) -out {file}.crt""")
        self.shell(f"cat {file}.crt {file}.key >/var/lib/kubelet/pki/kubelet-client-current.pem; "
                   "systemctl restart kubelet", self.node)
        until(lambda: [request for request in self.get("csr")["items"] if request["status"].get("certificate")
                       and request["spec"]["username"] == f"system:node:{self.node.name}"])

    def a_lost_kubelet_comes_back_and_gets_a_range(self):
        def ready():
            conditions = self.get(f"node {self.node.name}")["status"]["conditions"]
            return [condition["status"] for condition in conditions if condition["type"] == "Ready"]
        self.shell("systemctl stop kubelet", self.node)
        until(ready, equals=["Unknown"])
        self.shell("kubectl delete node $NODE")
        self.shell("systemctl start kubelet", self.node)
        until(ready, equals=["True"])
        until(lambda: len({node["spec"]["podCIDR"] for node in self.get("nodes")["items"]}), equals=3)


MOVE = [Check.prepare_the_hosts, Check.start_the_old_cluster, Check.make_the_master_and_copy_the_nodes,
        Check.copy_the_objects, Check.move_a_volume, Check.move_the_node]
AFTERWARDS = [Check.helm_upgrades_the_release, Check.pods_of_both_kinds_of_nodes_reach_each_other_by_name,
              Check.logs_and_proxies_work, Check.a_webhook_and_an_aggregated_api_answer,
              Check.top_and_an_autoscaler_have_figures, Check.a_second_scheduler_places_pods_with_claims,
              Check.the_programs_were_refused_nothing, Check.the_kubelet_renews_its_certificate,
              Check.a_lost_kubelet_comes_back_and_gets_a_range]


class Migration(unittest.TestCase):
    """Each step is a case. The steps share their hosts and build on each other, so they cannot run alone."""
    failed_move = None

    @classmethod
    def setUpClass(cls):
        network = systemd_hosts.Network(3)
        cls.addClassCleanup(network.close)
        cls.check = Check(network)

    def take(self, step):
        if self.failed_move:
            self.fail(f"not run, because {self.failed_move} failed")
        Migration.failed_move = step.__name__ if step in MOVE else None
        step(self.check)
        Migration.failed_move = None


for number, each in enumerate(MOVE + AFTERWARDS, 1):
    setattr(Migration, f"test_{number:02}_{each.__name__}", lambda self, step=each: self.take(step))
