"""Resources, quotas and scheduling."""
from api import manifest
from objects import RECREATE, from_config
from robots import ArgoCD, Flux, helm
from stage import Stage, incident

from ..common import bookkeeping, config, container, install
from ..eleventh.parts import shorten_history
from ..programs import GITHUB, image, nginx, redis, settle, touch, web
from ..tenth.parts import every_minute, has_run, pod_spec


@incident("cronjob/inventory", source=GITHUB + "home-operations/tuppr/issues/39")
def scheduled_job_gets_a_tight_limit(s: Stage) -> None:
    """A scheduled Job's memory limit is lowered below what it needs."""
    picture = image(s, "inventory", "1.0.0", "python", "import sys\nrows = b'x' * (90 << 20)\nsys.exit()\n")
    ref = "cronjob/inventory"
    s.owner.create(config("cm/inventory", SITE="north"), every_minute(
        "inventory", picture, envFrom=from_config("inventory"), resources={"limits": {"memory": "256Mi"}}))
    has_run(s, ref)
    touch(s, "cm/inventory")
    s.culprit.edit_container(ref, resources={"limits": {"memory": "64Mi"}})
    s.blame(s.culprit, ref)
    s.release(s.colleague(), ref)
    bookkeeping(s, ref)
    s.fails(lambda: s.pod_says(ref, "OOMKilled"))


@incident("deploy/projects", source=GITHUB + "opf/helm-charts/issues/136")
def chart_limits_its_init_container(s: Stage) -> None:
    """A chart gives a small memory limit to an init container that loads the whole application."""
    items = [config("cm/projects", LOCALE="de"), *web(s, "deploy/projects", envFrom=from_config("projects"))]
    waiter = {"name": "wait-for-db",
              "image": image(s, "projects-tasks", "14.5", "python", "import sys\napp = b'x' * (80 << 20)\nsys.exit()")}
    pod_spec(items[2])["initContainers"] = [waiter]
    helm(s, s.owner, "planning", "7.1.0", *items)
    s.healthy("deploy/projects")
    touch(s, "cm/projects", "svc/projects")
    pod_spec(items[2])["initContainers"] = [{**waiter, "resources": {"limits": {"memory": "48Mi"}}}]
    container(items[2])["image"] = s.images.push("projects", "1.0.1")
    helm(s, s.culprit, "planning", "7.2.0", *items)
    s.blame(s.culprit, "planning", "deploy/projects")
    shorten_history(s, "deploy/projects")
    s.fails(lambda: s.pod_says("deploy/projects", "OOMKilled"))


@incident("deploy/moves", source=GITHUB + "ministryofjustice/cloud-platform-environments/pull/1437")
def cpu_quota_is_cut_to_the_usage(s: Stage) -> None:
    """A namespace's CPU quota is cut to just above its usage, which leaves no room for the next rollout."""
    install(s, manifest("quota/namespace", spec={"hard": {"requests.cpu": "3000m"}}))
    s.stopped.wait(3)
    install(s, *nginx(s, "moves", replicas=2, resources={"requests": {"cpu": "20m"}}))
    settle(s, "deploy/moves")
    s.culprit.patch("quota/namespace", spec={"hard": {"requests.cpu": "50m"}})
    s.blame(s.culprit, "quota/namespace")
    touch(s, "cm/moves", "svc/moves")
    s.stopped.wait(5)
    s.release(s.colleague(), "deploy/moves", "1.8.0")
    s.fails(lambda: s.warned("exceeded quota") and s.condition("deploy/moves", "ReplicaFailure") == "True")


@incident("sts/registry-store", source=GITHUB + "coreos/etcd-operator/issues/1371")
def backup_sidecar_has_no_limits(s: Stage) -> None:
    """A commit adds a backup sidecar without the limits that the namespace's quota has always demanded."""
    argo, ref = ArgoCD(s, "registry-store"), "sts/registry-store"
    install(s, manifest("quota/security", spec={"hard": {"limits.memory": "1Gi"}}))
    items = redis(s, ref, resources={"limits": {"memory": "64Mi"}})
    argo.push("Add the store", *items)
    s.healthy(ref)
    s.colleague().patch("quota/security", spec={"hard": {"limits.memory": "2Gi"}})
    touch(s, "svc/registry-store")
    pod_spec(items[1])["containers"].append({"name": "backup", "image": s.images.push("backup", "0.5.1", "sleep 9999")})
    s.blame(argo.push("Back up the store", *items), ref, argo.name)
    bookkeeping(s, ref)
    s.fails(lambda: s.warned("must specify limits.memory") and not s.admin.pods(ref))


@incident("deploy/filer", source=GITHUB + "seaweedfs/seaweedfs/issues/7215")
def default_selects_another_architecture(s: Stage) -> None:
    """A commit drops an override, so that a default selects an architecture that no node has."""
    flux = Flux(s, "files")
    items = [config("cm/filer", REPLICATION="000"), *web(
        s, "deploy/filer", envFrom=from_config("filer"), spec=RECREATE,
        pod={"nodeSelector": {"kubernetes.io/os": "linux"}})]
    flux.push("Add the filer", *items)
    s.healthy("deploy/filer")
    touch(s, "cm/filer", "svc/filer")
    own = s.admin.get("node/n1")["metadata"]["labels"]["kubernetes.io/arch"]
    pod_spec(items[2])["nodeSelector"] = {"kubernetes.io/arch": "arm64" if own == "amd64" else "amd64"}
    s.blame(flux.push("Remove redundant values", *items), "deploy/filer", flux.name)
    shorten_history(s, "deploy/filer")
    container(items[2])["resources"] = {"requests": {"memory": "24Mi"}}
    flux.push("Request memory for the filer", *items)
    s.fails(lambda: s.pod_says("deploy/filer", "node affinity/selector"))


@incident("deploy/checkout", source=GITHUB + "aws-samples/eks-workshop-v2/pull/427")
def affinity_loses_its_partner(s: Stage) -> None:
    """A cache's pods get another label, so no node has the neighbor that a new pod of its client requires."""
    items = redis(s)
    items[1]["spec"]["template"]["metadata"]["labels"]["component"] = "redis"
    install(s, *items)
    term = {"labelSelector": {"matchLabels": {"component": "redis"}}, "topologyKey": "kubernetes.io/hostname"}
    install(s, *web(s, "deploy/checkout", pod={
        "affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}))
    settle(s, "deploy/checkout")
    s.culprit.edit_template("deploy/cache", metadata={"labels": {"component": "cache"}})
    s.blame(s.culprit, "deploy/cache")
    s.healthy("deploy/cache")
    touch(s, "svc/cache", "svc/checkout")
    s.stopped.wait(5)
    s.colleague().scale("deploy/checkout", 2)
    s.fails(lambda: s.pod_says("deploy/checkout", "pod affinity rules"))


@incident("ds/edge-cache", source=GITHUB + "pingcap/tidb-operator/issues/4200")
def kubelet_forbids_a_sysctl(s: Stage) -> None:
    """A daemon is tuned with a sysctl that the kubelet does not allow."""
    ref = "ds/edge-cache"
    install(s, config("cm/edge-cache", SIZE="64"), *web(s, ref, envFrom=from_config("edge-cache")))
    touch(s, "cm/edge-cache")
    s.release(s.colleague(), ref)
    s.healthy(ref)
    s.culprit.edit_template(ref, spec={"securityContext": {"sysctls": [{"name": "net.core.somaxconn",
                                                                        "value": "32768"}]}})
    s.blame(s.culprit, ref)
    touch(s, "svc/edge-cache")
    s.fails(lambda: s.warned("forbidden sysctl") and not s.admin.get(ref)["status"]["numberReady"])
