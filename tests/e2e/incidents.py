"""Twelve incidents, each staged in a namespace of its own on simulated nodes. With `caused` False the same trouble, or
the nearest thing to it, comes about without any change that could be blamed.

Simulated containers fail when the user `fate` annotates their pods. Ivan, Irene and Igor change other things before
and after each cause, so that theirs are the last changes before a trouble that takes its time, and before any question.
"""
import base64
import json
import re
import subprocess
import time

from cluster import eventually

INNOCENT = ("ivan", "irene", "igor")
GROUPS = {"Deployment": "apps", "CronJob": "batch", "Job": "batch", "HorizontalPodAutoscaler": "autoscaling",
          "NetworkPolicy": "networking.k8s.io", "Ingress": "networking.k8s.io", "PriorityClass": "scheduling.k8s.io",
          "ClusterRole": "rbac.authorization.k8s.io", "ClusterRoleBinding": "rbac.authorization.k8s.io",
          "Role": "rbac.authorization.k8s.io", "RoleBinding": "rbac.authorization.k8s.io",
          "PodDisruptionBudget": "policy", "DaemonSet": "apps", "DeviceClass": "resource.k8s.io",
          "ResourceSlice": "resource.k8s.io", "ResourceClaimTemplate": "resource.k8s.io"}
NODES = 10  # the first and the last one are for pods that need none of their own


class Stage:
    """A namespace, and people who act in it by impersonation."""

    def __init__(self, cluster, name, caused=True):
        self.cluster, self.ns, self.caused = cluster, name, caused
        self.nodes = sorted(cluster.get("/api/v1/nodes")["items"], key=lambda node: node["metadata"]["name"])
        self.rounds = 0
        cluster.create_namespace(name)

    def furnish(self):
        """What the innocent change."""
        self.create("setup", "ConfigMap", "notes", data={"round": "0"})
        self.deploy("setup", "other")
        self.wait_ready("other", 2)

    def path(self, kind, name=None):
        group = "admissionregistration.k8s.io" if kind.startswith("Validating") else GROUPS.get(kind)
        plural = re.sub("y$", "ie", kind.lower()) + ("es" if kind.endswith("s") else "s")
        is_global = re.match("Cluster|Priority|Validating|Node|Namespace|DeviceClass|ResourceSlice", kind)
        place = "" if is_global else f"namespaces/{self.ns}/"
        version = "v2" if group == "autoscaling" else "v1"
        return f"{'/apis/' + group if group else '/api'}/{version}/{place}{plural}{'/' + name if name else ''}"

    def call(self, user, method, path, body=None, media="application/json"):
        status, answer = self.cluster.call(method, path, body, headers={
            "Content-Type": media, "Impersonate-User": user, "Impersonate-Group": "system:masters"})
        assert status < 300, (status, answer)
        return answer

    def create(self, user, kind, name, **fields):
        return self.call(user, "POST", self.path(kind), {"metadata": {"name": name}, **fields})

    def patch(self, user, kind, name, **fields):
        return self.call(user, "PATCH", self.path(kind, name), fields, "application/merge-patch+json")

    def delete(self, user, kind, name):
        return self.call(user, "DELETE", self.path(kind, name))

    def node(self, number):
        return self.nodes[number]["metadata"]["name"]

    def template(self, app, node=None, annotations=None, container=None, **spec):
        node = node or (0 if self.caused else NODES - 1)
        return {"metadata": {"labels": {"app": app}, "annotations": annotations or {}},
                "spec": {"nodeSelector": {"kubernetes.io/hostname": self.node(node)},
                         "containers": [{"name": "main", "image": "app:1", **(container or {})}], **spec}}

    def deploy(self, user, name, replicas=2, **template):
        self.create(user, "Deployment", name, spec={"replicas": replicas, "selector": {"matchLabels": {"app": name}},
                                                    "template": self.template(name, **template)})

    def serve(self, name, replicas=2, **template):
        """A Deployment with its Service, and all is well."""
        self.deploy("setup", name, replicas, **template)
        self.create("setup", "Service", name, spec={"selector": {"app": name}, "ports": [{"port": 80}]})
        self.wait_endpoints(name, replicas)
        time.sleep(1)  # A pod without a readiness probe counts as having worked only after a second.

    def pods(self, app):
        return [pod for pod in self.cluster.get(f"{self.path('Pod')}?labelSelector=app%3D{app}")["items"]
                if "deletionTimestamp" not in pod["metadata"]]

    def wait_pods(self, app, count, condition, status, phase=None):
        def has(pod):
            return phase in (None, pod["status"]["phase"]) and any(
                c["type"] == condition and c["status"] == status for c in pod["status"].get("conditions", []))
        eventually(lambda: sum(map(has, self.pods(app))) >= count, every=0.2)

    def wait_ready(self, app, count):
        self.wait_pods(app, count, "Ready", "True")

    def wait_endpoints(self, name, count):
        path = f"/api/v1/namespaces/{self.ns}/endpoints/{name}"
        eventually(lambda: sum(len(s.get("addresses", [])) for s in self.cluster.get(path).get("subsets") or [])
                   == count,
                   every=0.2)

    def wait_refused(self, app):
        eventually(lambda: "ReplicaFailure" in json.dumps(self.cluster.get(self.path("Deployment", app))), every=0.3)

    def befall(self, app, count=None, **annotations):
        for pod in self.pods(app)[:count]:
            self.patch("fate", "Pod", pod["metadata"]["name"],
                       metadata={"annotations": {f"sim.logship/{key}": value for key, value in annotations.items()}})

    def fail(self, app, count):
        self.befall(app, count, ready="false")
        self.wait_pods(app, count, "Ready", "False")

    def innocents(self, kind="Deployment", name="web"):
        self.rounds += 1
        self.patch("ivan", kind, name, metadata={"labels": {"round": str(self.rounds)}})
        self.patch("irene", "ConfigMap", "notes", data={"round": str(self.rounds)})
        self.patch("igor", "Deployment", "other", spec={"replicas": 1, "revisionHistoryLimit": self.rounds})

    def autoscale(self, app, least, most):
        self.create("setup", "HorizontalPodAutoscaler", app, spec={
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": app},
            "minReplicas": least, "maxReplicas": most, "metrics": [{"type": "Resource", "resource": {
                "name": "memory", "target": {"type": "AverageValue", "averageValue": "100Mi"}}}]})

    def share_of(self, node, percent):
        """A container that requests this part of a node's processors."""
        cpu = self.nodes[node]["status"]["allocatable"]["cpu"]
        milli = int(cpu[:-1]) if cpu.endswith("m") else int(cpu) * 1000
        return {"resources": {"requests": {"cpu": f"{milli * percent // 100}m"}}}

    def certificate(self, host):
        both = subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", "-",
                               "-subj", f"/CN={host}", "-addext", f"subjectAltName=DNS:{host}"],
                              check=True, capture_output=True).stdout
        key, mark, rest = both.partition(b"-----BEGIN CERTIFICATE")
        return {"tls.key": base64.b64encode(key).decode(), "tls.crt": base64.b64encode(mark + rest).decode()}


def probe(path):
    return {"readinessProbe": {"httpGet": {"path": path, "port": 80}}}


def wrong_probe(s):
    s.serve("web", 4, container=probe("/healthz"))
    s.innocents()
    if s.caused:
        s.patch("paul", "Deployment", "web", spec={"template": s.template(
            "web", container=probe("/health"), annotations={"sim.logship/ready": "false"})})
        s.wait_pods("web", 2, "Ready", "False", "Running")
    s.innocents()
    if not s.caused:
        s.fail("web", 1)
    s.wait_endpoints("web", 3)


def network_policy(s):
    def admit(app):
        return {"podSelector": {"matchLabels": {"app": "db"}},
                "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": app}}}]}]}
    s.serve("db", 1)
    s.serve("web", container={"env": [{"name": "DATABASE", "value": "postgres://db:80/shop"}]})
    s.innocents()
    s.create("nora" if s.caused else "ivan", "NetworkPolicy", "guard-db", spec=admit("other" if s.caused else "web"))
    s.innocents()
    s.fail("web", 2)


def quota(s):
    s.create("setup", "ResourceQuota", "budget", spec={"hard": {"pods": "20" if s.caused else "5"}})
    s.serve("web")
    s.autoscale("web", 2, 8)
    s.innocents()
    if s.caused:
        s.patch("quentin", "ResourceQuota", "budget", spec={"hard": {"pods": "3"}})
        eventually(lambda: s.cluster.get(s.path("ResourceQuota", "budget"))["status"]["hard"]["pods"] == "3")
    s.innocents()
    s.befall("web", memory="1Gi")
    s.wait_refused("web")


def fight(s):
    s.serve("web")
    s.innocents()
    s.autoscale("web", 4, 4)
    for _ in range(3):
        eventually(lambda: s.cluster.get(s.path("Deployment", "web"))["spec"]["replicas"] == 4, every=0.2)
        if s.caused:
            s.patch("deployer", "Deployment", "web", spec={"replicas": 2})
    s.innocents()


def deleted_binding(s):
    account = f"system:serviceaccount:{s.ns}:reporter"
    s.create("setup", "ServiceAccount", "reporter")
    s.create("setup", "ClusterRole", s.ns, rules=[{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}])
    s.create("setup", "ClusterRoleBinding", s.ns,
             subjects=[{"kind": "ServiceAccount", "name": "reporter", "namespace": s.ns}],
             roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": s.ns})
    s.serve("web", 1, serviceAccountName="reporter")
    s.innocents()
    if s.caused:  # refused reads are not recorded: there is nothing else to see
        s.delete("bea", "ClusterRoleBinding", s.ns)
    s.innocents()
    if not s.caused:
        assert s.cluster.call("DELETE", s.path("ConfigMap", "notes"), headers={"Impersonate-User": account})[0] == 403
        eventually(lambda: account in json.dumps(s.cluster.get("/api/v1/namespaces/kube-system/events")), every=0.3)


def replaced_certificate(s):
    s.serve("web")
    s.create("setup", "Secret", "tls", type="kubernetes.io/tls", data=s.certificate("shop.example"))
    s.create("setup", "Ingress", "shop", spec={"tls": [{"hosts": ["shop.example"], "secretName": "tls"}],
                                               "defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}})
    s.innocents()
    if s.caused:
        s.patch("cecil", "Secret", "tls", data=s.certificate("staging.example"))
    s.innocents()
    if not s.caused:
        s.fail("web", 2)


def node_comes_and_goes(s):
    def returns():
        changes = s.cluster.get(f"/logship/past/changes?resource=nodes&name={s.node(1)}")["items"]
        return sum(field["path"].endswith("Ready].status") and field.get("old") == "Unknown"
                   for change in changes for field in change["fields"])
    s.serve("web", node=1 if s.caused else 2)
    for turn in range(2):
        s.innocents()
        if s.caused:
            s.create("fate", "Pod", f"cable-{turn}", spec=s.template("cable", node=1)["spec"],
                     metadata={"name": f"cable-{turn}", "annotations": {"sim.logship/node-lost-ms": "9000"}})
            eventually(lambda: returns() > turn, every=0.5)
        else:
            s.fail("web", 2)
            s.befall("web", ready="true")
        s.wait_endpoints("web", 2)


def jobs_pile_up(s):
    """Runs come a minute apart at the least, so here they are started as `kubectl create job --from` does. Without a
    cause, they wait for a queue outside of the cluster, which lets only the first one through."""
    def jobs(runs_ms, **container):
        gates = [] if s.caused else [{"name": "example.com/queue"}]
        return {"spec": {"template": s.template("web", restartPolicy="Never", container=container,
                                                schedulingGates=gates, annotations={"sim.logship/runs-ms": runs_ms})}}

    def run(name):
        owner = s.cluster.get(s.path("CronJob", "web"))
        reference = {"apiVersion": "batch/v1", "kind": "CronJob", "name": "web", "uid": owner["metadata"]["uid"]}
        s.create("fate", "Job", name, spec=owner["spec"]["jobTemplate"]["spec"],
                 metadata={"name": name, "ownerReferences": [{**reference, "controller": True}]})
    s.create("setup", "CronJob", "web", spec={"schedule": "0 0 29 2 *", "jobTemplate": jobs("1")})
    run("web-0")
    s.patch("fate", "Pod", eventually(lambda: s.pods("web"))[0]["metadata"]["name"], spec={"schedulingGates": None})
    eventually(lambda: s.cluster.get(s.path("Job", "web-0"))["status"]["completionTime"], every=0.2)
    s.innocents("CronJob")
    if s.caused:
        s.patch("carl", "CronJob", "web", spec={"jobTemplate": jobs("3600000", args=["--all"])})
    s.innocents("CronJob")
    for number in 1, 2, 3:
        run(f"web-{number}")


def old_manifest(s):
    def apply(user, image):
        s.patch(user, "Deployment", "web", spec={"template": s.template("web", container={"image": image})})
        eventually(lambda: [pod["spec"]["containers"][0]["image"] for pod in s.pods("web")] == [image] * 2, every=0.2)
        s.wait_ready("web", 2)
    s.serve("web")
    apply("ivan", "app:2")
    s.innocents()
    if s.caused:
        apply("oscar", "app:1")
    s.innocents()
    if not s.caused:
        s.fail("web", 1)


def priority_class(s):
    node = 3 if s.caused else 4
    urgent = {"node": node, "priorityClassName": s.ns, "container": s.share_of(node, 30)}
    if not s.caused:
        s.create("setup", "PriorityClass", s.ns, value=1000)
        s.serve("batch", 1, **urgent)
        s.autoscale("batch", 1, 2)
    s.serve("web", node=node, container=s.share_of(node, 30))
    s.innocents()
    if s.caused:
        s.create("petra", "PriorityClass", s.ns, value=1000)
        s.deploy("petra", "batch", **urgent)
    s.innocents()
    if not s.caused:
        s.befall("batch", memory="1Gi")
    s.wait_pods("web", 1, "PodScheduled", "False")


def scaled_to_zero(s):
    s.serve("web")
    s.innocents()
    if s.caused:
        s.call("carol", "PATCH", s.path("Deployment", "web") + "/scale", {"spec": {"replicas": 0}},
               "application/merge-patch+json")
    s.innocents()
    if not s.caused:
        s.fail("web", 2)
    s.wait_endpoints("web", 0)


def full_node(s):
    node = 5 if s.caused else 6
    s.serve("web", 1, node=node, container=s.share_of(node, 30 if s.caused else 60))
    s.autoscale("web", 1, 2)
    s.innocents()
    if s.caused:  # in another namespace
        neighbour = Stage(s.cluster, f"{s.ns}-neighbour")
        neighbour.deploy("frank", "hog", 1, node=node, container=s.share_of(node, 60))
        neighbour.wait_ready("hog", 1)
    s.innocents()
    s.befall("web", memory="1Gi")
    s.wait_pods("web", 1, "PodScheduled", "False")


# What to ask about; the first line with a cause; and the trouble without one.
BY = "by kubernetes-admin as"
INCIDENTS = {
    wrong_probe: ("deploy/web", f"Deployment web was changed {BY} paul: .*/healthz -> /health", "probe"),
    network_policy: ("deploy/web", f"NetworkPolicy guard-db was created {BY} nora", "probe"),
    quota: ("deploy/web", f"ResourceQuota budget was changed {BY} quentin: spec.hard.pods 20 -> 3", "quota"),
    fight: ("deploy/web", "the horizontal-pod-autoscaler and kubernetes-admin as deployer fight over spec.replicas of "
                          "Deployment web: 4 against 2", "unseen"),
    deleted_binding: ("deploy/web", f"ClusterRoleBinding deleted-binding was removed {BY} bea", "rights"),
    replaced_certificate: ("ingress/shop", f"Secret tls was changed {BY} cecil: its values", "probe"),
    node_comes_and_goes: ("deploy/web", r"Node \S+ was lost: it came and went \d times", "probe"),
    jobs_pile_up: ("cronjob/web", f"CronJob web was changed {BY} carl: .*args", "pile-up"),
    old_manifest: ("deploy/web", f"Deployment web was changed {BY} oscar: .*app:2 -> app:1; that is an older", "probe"),
    priority_class: ("deploy/web", f"Deployment batch was created {BY} petra", "full"),
    scaled_to_zero: ("svc/web", f"Deployment web was changed {BY} carol: spec.replicas 2 -> 0", "probe"),
    full_node: ("deploy/web", rf"Deployment hog was created {BY} frank \(in full-node-neighbour\)", "full"),
}


def stage(cluster, incident, caused):
    s = Stage(cluster, incident.__name__.replace("_", "-") + ("" if caused else "-by-itself"), caused)
    if incident in INCIDENTS:
        s.furnish()
    incident(s)
    return s
