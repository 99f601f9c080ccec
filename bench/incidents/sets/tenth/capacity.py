"""Resources, scheduling, quotas and limits."""
from api import Json, manifest
from objects import RECREATE, from_config, job_spec
from robots import ArgoCD, helm
from stage import Stage, incident

from ..common import all_nodes, bookkeeping, completes, config, install
from ..programs import GITHUB, cart, logged, nginx, redis, settle, touch, web
from .parts import IDLE_PYTHON, every_minute, has_run, pod_spec


@incident("deploy/authorize", source=GITHUB + "pomerium/pomerium/issues/1336")
def cpu_limit_slows_the_start(s: Stage) -> None:
    """A CPU limit is set from the idle usage, and the start then takes longer than the startup probe allows."""
    code = """import logging, time
logging.info("compiling the policies")
while time.process_time() < 2: pass
""" + IDLE_PYTHON
    install(s, config("cm/authorize", POLICY_SET="default"), *web(
        s, "deploy/authorize", "python", code, envFrom=from_config("authorize"), spec=RECREATE,
        resources={"requests": {"cpu": "200m"}},
        startupProbe={"httpGet": {"path": "/healthz", "port": 8080}, "periodSeconds": 2, "failureThreshold": 10}))
    touch(s, "cm/authorize")
    s.culprit.edit_container("deploy/authorize", resources={"requests": {"cpu": "20m"}, "limits": {"cpu": "50m"}})
    s.blame(s.culprit, "deploy/authorize")
    touch(s, "svc/authorize")
    s.colleague().set_env("deploy/authorize", "AUDIT_SAMPLE_RATE", "0.2")
    s.fails(lambda: s.crashes("deploy/authorize") and s.warned("Startup probe failed"))


@incident("deploy/notebooks", source=GITHUB + "hail-is/hail/issues/8165")
def memory_limit_in_thousandths(s: Stage) -> None:
    """A memory limit is raised to 3500m, which means a few bytes, so not even the pod's token fits in its volume."""
    install(s, config("cm/notebooks", IDLE_MINUTES="30"), *web(
        s, "deploy/notebooks", envFrom=from_config("notebooks"), resources={"limits": {"memory": "128Mi"}}))
    settle(s, "deploy/notebooks")
    s.culprit.edit_container("deploy/notebooks", resources={"limits": {"memory": "3500m"}})
    s.blame(s.culprit, "deploy/notebooks")
    touch(s, "cm/notebooks", "svc/notebooks")
    s.fails(lambda: s.warned("no space left on device") and s.pod_says("deploy/notebooks", "ContainerCreating"))


@incident("deploy/classifier", source=GITHUB + "IBM/mcp-context-forge/issues/6494")
def more_workers_than_memory(s: Stage) -> None:
    """The number of workers is raised, each of which loads a model, and the next pod exceeds its memory limit."""
    code = """import logging, os
models = []
for worker in range(int(os.environ["WEB_CONCURRENCY"])):
    logging.info("starting worker %d", worker)
    models.append(b"m" * 25_000_000)
""" + IDLE_PYTHON
    install(s, config("cm/classifier", WEB_CONCURRENCY="2", THRESHOLD="0.8"), *web(
        s, "deploy/classifier", "python", code, envFrom=from_config("classifier"),
        resources={"requests": {"memory": "96Mi"}, "limits": {"memory": "160Mi"}}))
    settle(s, "deploy/classifier")
    s.culprit.patch("cm/classifier", data={"WEB_CONCURRENCY": "9"})
    s.blame(s.culprit, "cm/classifier")
    touch(s, "svc/classifier")
    s.release(s.colleague(), "deploy/classifier", "1.1.0")
    s.fails(lambda: s.pod_says("deploy/classifier", "OOMKilled"))


@incident("deploy/syslog", source=GITHUB + "rancher/fleet/issues/792")
def host_port_blocks_the_next_rollout(s: Stage) -> None:
    """A Deployment gets a host port and rolls out well, but the next rollout's pod finds that port taken."""
    install(s, *nginx(s, "syslog"))
    touch(s, "cm/syslog")
    s.culprit.edit_container("deploy/syslog", ports=[{"name": "http", "containerPort": 8080, "hostPort": 15140}])
    s.blame(s.culprit, "deploy/syslog")
    s.healthy("deploy/syslog")
    touch(s, "svc/syslog")
    s.release(s.colleague(), "deploy/syslog")
    s.fails(lambda: s.pod_says("deploy/syslog", "free ports"))


@incident("deploy/collector", source=GITHUB + "Azure/prometheus-collector/pull/192")
def commit_drops_the_toleration(s: Stage) -> None:
    """A commit removes a toleration that looks too broad, and with it the access to the workload's own node pool."""
    node = all_nodes(s)[0]
    s.owner.patch(node, metadata={"labels": {"pool": "system"}},
                  spec={"taints": [{"key": "dedicated", "value": "system", "effect": "NoSchedule"}]})
    argo = ArgoCD(s, "monitoring")
    items = web(s, "deploy/collector", spec=RECREATE,
                pod={"nodeSelector": {"pool": "system"}, "tolerations": [{"operator": "Exists"}]})
    argo.push("Add the collector", *items)
    s.healthy("deploy/collector")
    bookkeeping(s, node, "svc/collector")
    del pod_spec(items[1])["tolerations"]
    s.blame(argo.push("Let drains move the collector", *items), "deploy/collector", argo.name)
    bookkeeping(s, "deploy/collector")
    s.fails(lambda: s.pod_says("deploy/collector", "taint"))


@incident("deploy/cache-proxy", source=GITHUB + "DandyDeveloper/charts/issues/6")
def anti_affinity_becomes_mandatory(s: Stage) -> None:
    """A chart's value makes the anti-affinity mandatory, and no node is left for the pod that should replace one."""
    term = {"labelSelector": {"matchLabels": {"app": "cache-proxy"}}, "topologyKey": "kubernetes.io/hostname"}
    rules: Json = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": term}]}
    items = nginx(s, "cache-proxy")
    pod_spec(items[2])["affinity"] = {"podAntiAffinity": rules}
    helm(s, s.owner, "edge-cache", "4.4.0", *items)
    s.healthy("deploy/cache-proxy")
    touch(s, "cm/cache-proxy")
    pod_spec(items[2])["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    helm(s, s.culprit, "edge-cache", "4.4.1", *items)
    s.blame(s.culprit, "edge-cache", "deploy/cache-proxy")
    touch(s, "svc/cache-proxy", "deploy/cache-proxy")
    s.fails(lambda: s.pod_says("deploy/cache-proxy", "anti-affinity"))


@incident("cronjob/sitemap", source=GITHUB + "kubernetes/kubernetes/issues/119775")
def finished_jobs_fill_the_quota(s: Stage) -> None:
    """A quota gets a limit on Jobs that the finished ones already reach, so a CronJob cannot create its next."""
    tool = s.images.push("sitemap", "2.4.0", "echo 'wrote 412 addresses'")
    install(s, manifest("quota/team", spec={"hard": {"pods": "20", "services": "10"}}))
    for name in "backfill-2025", "backfill-2026":
        s.owner.create(manifest(f"job/{name}", spec=job_spec(name, tool)))
        completes(s, f"job/{name}")
    s.owner.create(every_minute("sitemap", tool))
    has_run(s, "cronjob/sitemap")
    s.colleague().edit_container("cronjob/sitemap", image=s.images.push("sitemap", "2.4.1"))
    s.culprit.patch("quota/team", spec={"hard": {"count/jobs.batch": "3"}})
    s.blame(s.culprit, "quota/team")
    s.colleague().patch("quota/team", spec={"hard": {"services": "15"}})
    bookkeeping(s, "cronjob/sitemap")
    s.fails(lambda: s.warned("exceeded quota"))


@incident("deploy/cart", source=GITHUB + "kubernetes/kubernetes/issues/51430")
def default_limit_is_below_a_request(s: Stage) -> None:
    """A namespace's default memory limit is lowered below the request of its cache, whose next pod is invalid."""
    def defaults(memory: str) -> Json:
        return {"limits": [{"type": "Container", "default": {"memory": memory}, "defaultRequest": {"memory": "32Mi"}}]}

    install(s, manifest("limits/defaults", spec=defaults("1Gi")),
            *redis(s, resources={"requests": {"memory": "384Mi"}}, spec=RECREATE), *cart(s))
    s.culprit.patch("limits/defaults", spec=defaults("256Mi"))
    s.blame(s.culprit, "limits/defaults")
    settle(s, "deploy/cart", "svc/cache")
    s.release(s.colleague(), "deploy/cache")
    s.fails(lambda: s.warned("must be less than or equal to memory limit") and logged(s, "deploy/cart", "Error"))
