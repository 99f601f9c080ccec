"""Deployment tools and controllers that change what other applications reach."""
import copy

from api import manifest
from objects import from_config
from robots import ArgoCD, helm
from stage import Stage, incident

from ..common import bookkeeping, config, container, install
from ..programs import (GITHUB, JSON_LOG, NODE_CLIENT, REDIS_CLIENT, fails_with, nginx, proxy_to, redis, settle, touch,
                        web)
from ..tenth.parts import IDLE_NODE, set_checksum
from .parts import shorten_history


@incident("deploy/sensors", source=GITHUB + "helm/charts/issues/8151")
def service_loses_its_protocol(s: Stage) -> None:
    """A chart upgrade omits the protocol of a Service's port, which so changes from UDP to TCP."""
    server = """const socket = require('dgram').createSocket('udp4');
socket.on('message', (_, peer) => socket.send('ok', peer.port, peer.address)).bind(8089);
""" + IDLE_NODE
    client = """import os, socket
def handle():
    with socket.socket(type=socket.SOCK_DGRAM) as link:
        link.settimeout(2)
        link.connect((os.environ["COLLECTOR"], 8089))
        link.send(b"temperature=21")
        link.recv(16)
"""
    items = web(s, "deploy/collector", "node", server)
    items[0]["spec"]["ports"].append({"name": "samples", "port": 8089, "protocol": "UDP"})
    helm(s, s.owner, "telemetry", "0.11.0", *items)
    s.healthy("deploy/collector")
    install(s, *web(s, "deploy/sensors", "python", client, env={"COLLECTOR": "collector"}))
    settle(s, "deploy/sensors")
    shorten_history(s, "deploy/collector")
    del items[0]["spec"]["ports"][1]["protocol"]
    helm(s, s.culprit, "telemetry", "0.12.0", *items)
    s.blame(s.culprit, "telemetry", "svc/collector")
    touch(s, "svc/sensors")
    fails_with(s, "deploy/sensors", "timed out", "Connection refused")


@incident("deploy/users", source=GITHUB + "argoproj/argo-cd/issues/8811")
def two_applications_own_one_name(s: Stage) -> None:
    """A second Argo CD application has a ConfigMap of the same name as the first, and overwrites its settings."""
    first = ArgoCD(s, "users")
    second = copy.copy(first)
    second.name, second.ref, second.history, second.applied = "surveys", "argocd/application/surveys", [], {}
    second.source = {**first.source, "path": "surveys"}
    s.owner.create(manifest(second.ref, spec={**s.admin.get(first.ref)["spec"], "source": second.source}))
    install(s, *redis(s))
    users = [config("cm/web-settings", REDIS_HOST="cache"),
             *web(s, "deploy/users", "python", REDIS_CLIENT, envFrom=from_config("web-settings"))]
    surveys = web(s, "deploy/surveys")
    first.push("Add the users", *users)
    second.push("Add the surveys", *surveys)
    s.healthy("deploy/users", "deploy/surveys")
    touch(s, "svc/cache")
    container(surveys[1])["envFrom"] = from_config("web-settings")
    s.blame(second.push("Move the settings to a ConfigMap", config("cm/web-settings", QUESTIONS="12"), *surveys),
            "cm/web-settings", second.name)
    bookkeeping(s, "deploy/users")
    s.colleague().restart("deploy/users")
    fails_with(s, "deploy/users", "KeyError")


@incident("deploy/console", source=GITHUB + "percona/percona-helm-charts/pull/448")
def upgrade_resets_the_values(s: Stage) -> None:
    """An upgrade that sets one value resets all others, so a client looks for its cache under the default name."""
    install(s, *redis(s))
    items = [config("cm/console", REDIS_HOST="cache", TITLE="Databases", LOG_LEVEL="info", PAGE_LIMIT="50"),
             *web(s, "deploy/console", "python", REDIS_CLIENT, envFrom=from_config("console"), replicas=2)]
    set_checksum(items[2], items[0])
    helm(s, s.owner, "admin", "1.3.0", *items)
    s.healthy("deploy/console")
    touch(s, "svc/cache")
    shorten_history(s, "deploy/cache")
    items[0]["data"] = {"REDIS_HOST": "admin-redis-master", "TITLE": "Console", "LOG_LEVEL": "debug",
                        "PAGE_LIMIT": "20"}
    items[2]["spec"]["replicas"] = 1
    set_checksum(items[2], items[0])
    helm(s, s.culprit, "admin", "1.3.0+1", *items)
    s.blame(s.culprit, "admin", "cm/console", "deploy/console")
    bookkeeping(s, "svc/console")
    fails_with(s, "deploy/console", "admin-redis-master")


@incident("deploy/storefront", source=GITHUB + "kedacore/keda/issues/5165")
def scaler_is_paused_at_zero(s: Stage) -> None:
    """An annotation that should freeze a backend's scaling pauses it at zero replicas, two tiers below the alert."""
    s.define("ScaledObject", "keda.sh/v1alpha1")
    robot, ref = s.robot("keda", "keda-operator"), "scaledobject/prices"
    key = "autoscaling.keda.sh/paused-replicas"

    def reconcile() -> None:
        paused = robot.get(ref)["metadata"].get("annotations", {}).get(key)
        if paused and robot.get("deploy/prices")["spec"]["replicas"] != int(paused):
            robot.scale("deploy/prices", int(paused))

    install(s, *web(s, "deploy/prices"), manifest(ref, spec={
        "scaleTargetRef": {"name": "prices"}, "minReplicaCount": 1, "maxReplicaCount": 4}))
    install(s, *nginx(s, "api", "location = /healthz { return 200; }\n    " + proxy_to("prices")),
            *web(s, "deploy/storefront", "node", NODE_CLIENT, env={"UPSTREAM_URL": "http://api/prices", **JSON_LOG}))
    s.keep_doing(reconcile, 2)
    s.colleague().patch(ref, spec={"maxReplicaCount": 6})
    settle(s, "deploy/storefront")
    s.culprit.annotate(ref, key, "0")
    s.blame(s.culprit, ref, "deploy/prices")
    touch(s, "cm/api")
    fails_with(s, "deploy/storefront", "status code 50")
