"""Resources, quotas and scheduling."""
from api import manifest
from objects import RECREATE, from_config
from robots import ArgoCD, Flux, helm
from stage import Stage, incident

from ..common import bookkeeping, config, container, install
from ..programs import GITHUB, cart, fails_with, logged, nginx, redis, settle, touch, web
from ..tenth.parts import IDLE_PYTHON, pod_spec
from .parts import mount, shorten_history


@incident("deploy/notebooks", source=GITHUB + "nebari-dev/nebari/issues/1642")
def shared_memory_volume_is_dropped(s: Stage) -> None:
    """A commit removes a volume that looks unused, which leaves only the default 64 MB of shared memory."""
    code = """import os
os.posix_fallocate(os.open("/dev/shm/batches", os.O_RDWR | os.O_CREAT), 0, 80 << 20)
""" + IDLE_PYTHON
    flux = Flux(s, "research")
    items = web(s, "deploy/notebooks", "python", code)
    mount(items[1], "dshm", "/dev/shm", emptyDir={"medium": "Memory", "sizeLimit": "256Mi"})
    flux.push("Add the notebooks", *items)
    s.healthy("deploy/notebooks")
    bookkeeping(s, "svc/notebooks")
    container(items[1])["resources"] = {"limits": {"memory": "512Mi"}, "requests": {"memory": "128Mi"}}
    flux.push("Limit the memory of the notebooks", *items)
    s.healthy("deploy/notebooks")
    del pod_spec(items[1])["volumes"], container(items[1])["volumeMounts"]
    s.blame(flux.push("Use the common template", *items), "deploy/notebooks", flux.name)
    bookkeeping(s, "deploy/notebooks")
    shorten_history(s, "deploy/notebooks")
    fails_with(s, "deploy/notebooks", "No space left on device")


@incident("deploy/previews", source=GITHUB + "kubernetes/kubernetes/issues/21996", own_namespace=True)
def limit_range_caps_the_ratio(s: Stage) -> None:
    """A namespace caps the ratio of limit to request, so a bursty pod is not replaced after its eviction."""
    defaults = {"type": "Container", "default": {"memory": "256Mi"}, "defaultRequest": {"memory": "128Mi"}}
    install(s, manifest("limits/defaults", spec={"limits": [defaults]}), *nginx(
        s, "previews", resources={"requests": {"memory": "32Mi"}, "limits": {"memory": "240Mi"}}))
    settle(s, "deploy/previews")
    s.culprit.patch("limits/defaults", spec={"limits": [{**defaults, "maxLimitRequestRatio": {"memory": "5"}}]})
    s.blame(s.culprit, "limits/defaults")
    touch(s, "cm/previews", "limits/defaults")
    s.colleague().evict("deploy/previews")
    s.fails(lambda: s.warned("limit to request ratio") and not s.admin.pods("deploy/previews"))


@incident("deploy/inference", source=GITHUB + "aws-samples/eks-workshop/issues/508")
def chart_asks_for_a_gpu(s: Stage) -> None:
    """A chart's new version requests a GPU by default, in a cluster that has none."""
    items = [config("cm/inference", MODEL="digits"), *web(
        s, "deploy/inference", envFrom=from_config("inference"), spec=RECREATE,
        resources={"requests": {"memory": "32Mi"}})]
    helm(s, s.owner, "serving", "1.10.0", *items)
    s.healthy("deploy/inference")
    touch(s, "cm/inference", "svc/inference")
    container(items[2]).update(image=s.images.push("inference", "1.11.1"),
                               resources={"requests": {"memory": "32Mi"}, "limits": {"nvidia.com/gpu": 1}})
    helm(s, s.culprit, "serving", "1.11.0", *items)
    s.blame(s.culprit, "serving", "deploy/inference")
    s.colleague().restart("deploy/inference")
    s.fails(lambda: s.pod_says("deploy/inference", "Insufficient nvidia.com/gpu"))


@incident("deploy/cart", source=GITHUB + "kubernetes/kubernetes/issues/112180")
def commit_names_an_absent_scheduler(s: Stage) -> None:
    """A commit assigns a cache to a scheduler that this cluster does not run, so its pod waits without an event."""
    argo = ArgoCD(s, "caches")
    items = redis(s, "sts/cache")
    argo.push("Add the cache", *items)
    s.healthy("sts/cache")
    install(s, *cart(s))
    settle(s, "deploy/cart", "sts/cache")
    pod_spec(items[1])["schedulerName"] = "bin-packing"
    s.blame(argo.push("Pack the stateful pods", *items), "sts/cache", argo.name)
    touch(s, "svc/cache")
    s.fails(lambda: s.pod_says("sts/cache", "Pending") and logged(s, "deploy/cart", "Error"))


@incident("deploy/model-proxy", source=GITHUB + "gke-labs/kube-agents/pull/977")
def no_room_for_a_mandatory_surge(s: Stage) -> None:
    """One person makes rollouts start with an extra pod, and another takes away the quota for it. Either alone
    would let the next release roll out."""
    def rolling(surge: int) -> dict[str, object]:
        return {"strategy": {"rollingUpdate": {"maxSurge": surge, "maxUnavailable": 1 - surge}}}

    install(s, manifest("quota/baseline", spec={"hard": {"pods": "4"}}))
    s.stopped.wait(3)
    install(s, *nginx(s, "model-proxy", replicas=2, spec=rolling(0)))
    touch(s, "cm/model-proxy")
    s.culprit.patch("deploy/model-proxy", spec=rolling(1))
    s.blame(s.culprit, "deploy/model-proxy")
    accountant = s.colleague()
    accountant.patch("quota/baseline", spec={"hard": {"pods": "2"}})
    s.blame(accountant, "quota/baseline")
    touch(s, "svc/model-proxy")
    s.stopped.wait(4)
    s.release(s.colleague(), "deploy/model-proxy")
    s.fails(lambda: s.warned("exceeded quota") and s.condition("deploy/model-proxy", "ReplicaFailure") == "True")
