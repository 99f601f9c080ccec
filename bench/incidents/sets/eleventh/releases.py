"""New and old versions of images."""
import ssl

from api import manifest
from layers import file_layer
from objects import RECREATE, from_config
from outside import ADDRESS, Server, certificate
from robots import ArgoCD, Flux, helm, owned_by
from stage import Stage, incident, is_ready

from ..common import bookkeeping, config, container, install
from ..programs import (GITHUB, JSON_LOG, NODE_CLIENT, SQL_PASSWORD, SQL_SETTINGS, cart, fails_with, image,
                        install_orders, logged, redis, settle, touch, web)
from ..tenth.parts import IDLE_PYTHON, authority, image_without
from .parts import CACHE, request_memory, shorten_history


@incident("sts/broker", source=GITHUB + "gazette/core/issues/227")
def new_base_image_trusts_nobody(s: Stage) -> None:
    """A release is built on a base image without root certificates, so it cannot verify its object store."""
    tls, bundle = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), "/etc/ssl/certs/ca-certificates.crt"
    tls.load_cert_chain(*certificate(s.dir, "store", "-addext", f"subjectAltName=IP:{ADDRESS}", *authority(s, "root")))
    store = Server(8091, tls=tls)
    items = web(s, "sts/broker", env=JSON_LOG, envFrom=from_config("broker"))
    roots = file_layer(s.images, bundle[1:], (s.dir / "root.crt").read_text())
    s.images.push("broker", "1.0.0", s.images.scripts["broker"], [*s.images.layers["broker"], roots])
    install(s, config("cm/broker", UPSTREAM_URL=f"{store.url}/fragments", REFRESH="5m"), *items)
    s.colleague().patch("cm/broker", data={"REFRESH": "3m"})
    s.culprit.edit_container("sts/broker", image=image_without(s, "broker", "1.2.0", bundle))
    s.blame(s.culprit, "sts/broker")
    touch(s, "svc/broker")
    bookkeeping(s, "sts/broker")
    fails_with(s, "sts/broker", "x509")


@incident("deploy/accounts", source=GITHUB + "cloudfoundry/uaa/issues/2658")
def classes_are_newer_than_the_runtime(s: Stage) -> None:
    """A commit updates an image whose classes were compiled for a newer Java than it has."""
    argo = ArgoCD(s, "accounts")
    items = [config("cm/accounts", SESSION_MINUTES="30"),
             *web(s, "deploy/accounts", "java", envFrom=from_config("accounts"))]
    argo.push("Add the accounts", *items)
    s.healthy("deploy/accounts")
    bookkeeping(s, "svc/accounts")
    items[0]["data"]["SESSION_MINUTES"] = "45"
    argo.push("Lengthen the sessions", *items)
    shorten_history(s, "deploy/accounts")
    newer = "printf Z | dd of=/app/Application.class bs=1 seek=7 conv=notrunc 2>/dev/null\n"  # The major version.
    container(items[2])["image"] = s.images.push("accounts", "1.1.0", newer + s.images.scripts["accounts"],
                                                 s.images.layers["accounts"])
    s.blame(argo.push("Update the accounts to 1.1.0", *items), "deploy/accounts", argo.name)
    touch(s, "cm/accounts")
    fails_with(s, "deploy/accounts", "UnsupportedClassVersionError")


@incident("deploy/agents-api", source=GITHUB + "curie-eng/curie/issues/2296")
def rollback_meets_a_newer_schema(s: Stage) -> None:
    """A healthy release is rolled back to a version that does not know the database's latest migration."""
    code = """import psycopg2
known = {}
with psycopg2.connect(connect_timeout=5) as db:
    rows = db.cursor()
    rows.execute("create table if not exists schema_version (revision text)")
    rows.execute("select max(revision) from schema_version")
    current, = rows.fetchone()
    if current and current not in known:
        raise LookupError(f"Can't locate revision identified by {{current!r}}")
    rows.execute("insert into schema_version values (%s)", known[-1:])
""" + IDLE_PYTHON
    install_orders(s)
    items = web(s, "deploy/agents-api", "python", code.format(["0038"]), env=SQL_SETTINGS, refs=[SQL_PASSWORD])
    old = container(items[1])["image"]
    helm(s, s.owner, "agents", "0.8.4", *items)
    s.healthy("deploy/agents-api")
    container(items[1])["image"] = image(s, "agents-api", "1.0.1", "python", code.format(["0038", "0039"]))
    helm(s, s.owner, "agents", "0.8.5", *items)
    s.healthy("deploy/agents-api")
    touch(s, "secret/postgres", "svc/agents-api")
    container(items[1])["image"] = old
    helm(s, s.culprit, "agents", "0.8.4+1", *items)
    s.blame(s.culprit, "agents", "deploy/agents-api")
    touch(s, "deploy/orders")
    fails_with(s, "deploy/agents-api", "locate revision")


@incident("deploy/trending", source=GITHUB + "AudiusProject/apps/pull/2658")
def writer_changes_the_cache_format(s: Stage) -> None:
    """A healthy release of an indexer writes JSON to a shared cache, whose reader expects the binary format."""
    writer = CACHE + "import json, marshal\ndef handle(): cache.set('top', {}.dumps(dict(tracks=[4, 9])))\n"
    reader = CACHE + "import marshal\ndef handle(): marshal.loads(cache.get('top'))\n"
    install(s, *redis(s), *web(s, "deploy/indexer", "python", writer.format("marshal")),
            *web(s, "deploy/trending", "python", reader))
    settle(s, "deploy/trending", "svc/cache")
    s.culprit.edit_container("deploy/indexer", image=image(s, "indexer", "1.4.0", "python", writer.format("json")))
    s.blame(s.culprit, "deploy/indexer")
    shorten_history(s, "deploy/cache")
    fails_with(s, "deploy/trending", "marshal.loads")


@incident("ds/node-agent", source=GITHUB + "cert-manager/cert-manager/issues/5137")
def health_check_becomes_slow(s: Stage) -> None:
    """A new version takes longer to answer its health checks than the probes have always allowed."""
    slow = """import time
from __main__ import Handler
serve = Handler.do_GET
def do_GET(self):
    time.sleep(4)
    serve(self)
Handler.do_GET = do_GET
""" + IDLE_PYTHON
    flux = Flux(s, "agents")
    alive = {"httpGet": {"path": "/livez", "port": 8080}, "periodSeconds": 5, "timeoutSeconds": 3,
             "initialDelaySeconds": 15}
    items = [config("cm/node-agent", INTERVAL="30"),
             *web(s, "ds/node-agent", "python", IDLE_PYTHON, livenessProbe=alive, envFrom=from_config("node-agent"))]
    flux.push("Add the agent", *items)
    s.healthy("ds/node-agent")
    bookkeeping(s, "ds/node-agent", "svc/node-agent")
    container(items[2])["image"] = image(s, "node-agent", "1.7.2", "python", slow)
    s.blame(flux.push("Update the agent", *items), "ds/node-agent", flux.name)
    touch(s, "cm/node-agent")
    items[0]["data"]["INTERVAL"] = "60"
    flux.push("Report once a minute", *items)
    s.fails(lambda: s.crashes("ds/node-agent") and s.warned("Client.Timeout exceeded"))


@incident("deploy/dashboard", source=GITHUB + "gitpod-io/gitpod/pull/20672")
def release_waits_for_its_own_client(s: Stage) -> None:
    """A server's release is ready only once the dashboard responds, which in turn needs a ready server."""
    code = """import time, urllib.request
time.sleep(8)
def handle():
    urllib.request.urlopen("http://dashboard/flags.json", timeout=3).close()
"""
    install(s, *web(s, "deploy/server", "python", IDLE_PYTHON, spec=RECREATE),
            config("cm/dashboard", UPSTREAM_URL="http://server/api/version"))
    install(s, *web(s, "deploy/dashboard", "node", NODE_CLIENT, envFrom=from_config("dashboard")))
    settle(s, "cm/dashboard", "deploy/dashboard")
    s.culprit.edit_container("deploy/server", image=image(s, "server", "1.1.0", "python", code))
    s.blame(s.culprit, "deploy/server")
    touch(s, "svc/server")
    s.fails(lambda: logged(s, "deploy/server", "URLError") and logged(s, "deploy/dashboard", "request failed"))


@incident("deploy/controller-manager", source=GITHUB + "instana/instana-agent-operator/issues/170")
def chart_version_doubles_its_memory(s: Stage) -> None:
    """A chart upgrade brings a version that needs twice the memory at its start, under the same limit."""
    code = "objects = b'x' * ({} << 20)\n" + IDLE_PYTHON
    items = [config("cm/controller-manager", RESYNC="10h"), *web(
        s, "deploy/controller-manager", "python", code.format(55), envFrom=from_config("controller-manager"),
        resources={"limits": {"memory": "110Mi"}, "requests": {"memory": "64Mi"}})]
    helm(s, s.owner, "monitoring", "2.0.32", *items)
    s.healthy("deploy/controller-manager")
    touch(s, "cm/controller-manager")
    s.colleague().restart("deploy/controller-manager")
    s.healthy("deploy/controller-manager")
    container(items[2])["image"] = image(s, "controller-manager", "2.1.0", "python", code.format(130))
    helm(s, s.culprit, "monitoring", "2.1.0", *items)
    s.blame(s.culprit, "monitoring", "deploy/controller-manager")
    s.colleague().set_env("deploy/controller-manager", "LOG_LEVEL", "warning")
    s.fails(lambda: s.pod_says("deploy/controller-manager", "OOMKilled"))


@incident("deploy/cart", source=GITHUB + "mongodb/mongodb-kubernetes-operator/issues/1349")
def new_operator_breaks_its_database(s: Stage) -> None:
    """An operator's new version gives an unchanged database an option that the database's version does not know."""
    s.define("RedisServer", "databases.corp.example/v1")
    robot, operator = s.robot("databases", "redis-operator"), "databases/deploy/redis-operator"
    front, database = redis(s, "sts/cache")

    def reconcile() -> None:
        for pod in filter(is_ready, robot.pods(operator)):
            newer = pod["spec"]["containers"][0]["image"].endswith(":1.1.0")
            container(database)["args"] = ["--hide-user-data-from-log", "yes"] if newer else []
            if newer not in seen:
                robot.apply(owned_by(robot.get("redisserver/cache"), database))
                seen.append(newer)

    seen: list[bool] = []
    install(s, web(s, operator, pod={"serviceAccountName": "redis-operator"})[1], front,
            manifest("redisserver/cache", spec={"version": "7.0", "members": 1}))
    s.keep_doing(reconcile, 1)
    s.healthy("sts/cache")
    install(s, *cart(s))
    request_memory(s, "deploy/cart")
    s.healthy("deploy/cart")
    bookkeeping(s, "redisserver/cache")
    s.release(s.culprit, operator, "1.1.0")
    s.blame(s.culprit, operator, "sts/cache")
    touch(s, "svc/cache")
    s.fails(lambda: logged(s, "sts/cache", "FATAL CONFIG") and logged(s, "deploy/cart", "Error"))
