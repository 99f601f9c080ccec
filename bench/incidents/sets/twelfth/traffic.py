"""Services and their names."""
from api import manifest
from objects import service
from robots import ArgoCD, helm
from stage import Stage, incident

from ..common import bookkeeping, container, install
from ..eleventh.parts import shorten_history
from ..programs import GITHUB, NODE_CLIENT, REDIS_CLIENT, fails_with, nginx, proxy_to, redis, settle, touch, web
from .parts import caller


@incident("deploy/connector", source=GITHUB + "devops-ia/helm-opencti/issues/258")
def chart_selects_an_absent_component(s: Stage) -> None:
    """A chart upgrade makes a Service select a component label that none of its pods has."""
    items = web(s, "deploy/ingestion")
    items[0]["spec"]["selector"]["component"] = "ingestion"
    items[1]["spec"]["template"]["metadata"]["labels"]["component"] = "ingestion"
    helm(s, s.owner, "intel", "2.0.9", *items)
    s.healthy("deploy/ingestion")
    install(s, *caller(s, "connector", "http://ingestion/graphql", "java"))
    settle(s, "deploy/connector", "svc/connector")
    items[0]["spec"]["selector"]["component"] = "server"
    container(items[1])["image"] = s.images.push("ingestion", "1.0.4")
    helm(s, s.culprit, "intel", "2.0.19", *items)
    s.blame(s.culprit, "intel", "svc/ingestion")
    shorten_history(s, "deploy/ingestion")
    fails_with(s, "deploy/connector", "Connection refused", "timed out")


@incident("deploy/studio", source=GITHUB + "coze-dev/coze-studio/pull/2723")
def override_renames_a_headless_service(s: Stage) -> None:
    """A commit renames a StatefulSet's governing Service, so the name of its pod no longer resolves."""
    argo = ArgoCD(s, "studio")
    front, workload = redis(s, "sts/queue", spec={"serviceName": "queue"})
    front["spec"]["clusterIP"] = "None"
    argo.push("Add the queue", front, workload)
    s.healthy("sts/queue")
    install(s, *web(s, "deploy/studio", "python", REDIS_CLIENT, env={"REDIS_HOST": "queue-0.queue"}))
    settle(s, "deploy/studio", "sts/queue")
    s.blame(argo.push("Override the full name", manifest("svc/studio-queue", spec=front["spec"]), workload),
            "svc/queue", argo.name)
    touch(s, "svc/studio")
    fails_with(s, "deploy/studio", "connecting to queue-0.queue")


@incident("deploy/test-runner", source=GITHUB + "kubeshop/helm-charts/issues/395")
def service_targets_its_own_port(s: Stage) -> None:
    """A Service's target is set to its own port, on which its pods do not listen, behind a proxy."""
    install(s, service("svc/results"), web(s, "deploy/results")[1])
    install(s, *nginx(s, "portal", "location = /healthz { return 200; }\n    " + proxy_to("results")))
    install(s, *caller(s, "test-runner", "http://portal/results", "node", NODE_CLIENT))
    settle(s, "deploy/results", "cm/portal")
    s.culprit.patch("svc/results", spec={"ports": [{"name": "http", "port": 80, "targetPort": 80}]})
    s.blame(s.culprit, "svc/results")
    bookkeeping(s, "svc/portal", "deploy/test-runner")
    fails_with(s, "deploy/test-runner", "status code 502")
