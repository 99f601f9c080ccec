"""Failures whose cause is outside the cluster's API, amid harmless changes."""
import os
import subprocess

from layers import postgres_program
from objects import from_config
from outside import Server
from stage import Stage, incident

from ..common import bookkeeping, config, install
from ..eleventh.parts import shorten_history
from ..programs import GITHUB, PASSWORD, SQL_SETTINGS, fails_with, install_orders, nginx, settle, touch, web
from .parts import caller


@incident("deploy/orders", source=GITHUB + "jhu-bids/TermHub/issues/405")
def database_defaults_to_read_only(s: Stage) -> None:
    """A tool outside the cluster makes a database's transactions read-only by default."""
    install_orders(s)
    settle(s, "deploy/orders", "svc/postgres")
    s.stopped.wait(10)
    bookkeeping(s, "sts/postgres")
    address = s.admin.get("svc/postgres")["spec"]["clusterIP"]
    subprocess.run([postgres_program("psql"), "-c", "alter database postgres set default_transaction_read_only = on"],
                   check=True, env={**os.environ, **SQL_SETTINGS, "PGHOST": address, "PGPASSWORD": PASSWORD})
    fails_with(s, "deploy/orders", "read-only transaction")


@incident("deploy/station-poller", source=GITHUB + "ambient-weather/api-docs/issues/62")
def weather_service_is_unavailable(s: Stage) -> None:
    """A weather service returns 503 to a poller that reaches it through a proxy."""
    provider = Server(8091)
    install(s, *nginx(s, "egress", f"location = /healthz {{ return 200; }}\n    location / {{ "
                                   f"proxy_pass {provider.url}; }}"))
    install(s, *caller(s, "station-poller", "http://egress/v1/devices"))
    settle(s, "deploy/egress", "cm/egress", "svc/station-poller")
    s.stopped.wait(12)
    provider.fail(503)
    fails_with(s, "deploy/station-poller", "503")


@incident("deploy/relay", source=GITHUB + "slopus/happy/issues/418")
def vendor_origin_is_unreachable(s: Stage) -> None:
    """A vendor's content network loses its origin, and answers every request with an error."""
    vendor = Server(8091)
    install(s, config("cm/relay", UPSTREAM_URL=f"{vendor.url}/v1/sessions"),
            *web(s, "deploy/relay", "java", envFrom=from_config("relay")))
    settle(s, "deploy/relay")
    s.stopped.wait(20)
    touch(s, "cm/relay", "svc/relay")
    vendor.fail(522)
    fails_with(s, "deploy/relay", "response code: 522")


@incident("deploy/experiments", source=GITHUB + "polyaxon/polyaxon/issues/348")
def server_hangs_after_a_while(s: Stage) -> None:
    """A server that has run well stops responding, when a record sends its event loop into an endless retry."""
    code = """module.exports = async () => {
  const state = await get(process.env.UPSTREAM_URL);
  while (state === 'pending') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000);
};"""
    scheduler = Server(8091)
    install(s, config("cm/experiments", WORKERS="2"),
            *caller(s, "experiments", scheduler.url, "node", code, envFrom=from_config("experiments")))
    s.colleague().scale("deploy/experiments", 2)
    s.healthy("deploy/experiments")
    touch(s, "cm/experiments")
    s.stopped.wait(15)
    shorten_history(s, "deploy/experiments")
    scheduler.respond = lambda *_: (200, b"pending")
    s.fails(lambda: s.warned("deadline exceeded") and s.condition("deploy/experiments", "Available") == "False")


@incident("deploy/chart-controller", source=GITHUB + "mesosphere/kommander-applications/pull/607")
def catalog_outgrows_the_controller(s: Stage) -> None:
    """A catalog outside the cluster grows until the controller that loads it exceeds its unchanged memory limit."""
    code = """import os, urllib.request
def handle():
    count = int(urllib.request.urlopen(os.environ["UPSTREAM_URL"], timeout=3).read())
    charts = [b"x" * (1 << 20) for _ in range(count)]
"""
    ref, catalog = "deploy/chart-controller", Server(8091, lambda *_: (200, b"8"))
    install(s, config("cm/chart-controller", INTERVAL="10m"), *caller(
        s, "chart-controller", f"{catalog.url}/index", "python", code, envFrom=from_config("chart-controller"),
        resources={"limits": {"memory": "96Mi"}}))
    settle(s, "cm/chart-controller", ref)
    s.stopped.wait(20)
    touch(s, "svc/chart-controller")
    catalog.respond = lambda *_: (200, b"150")
    s.fails(lambda: s.pod_says(ref, "OOMKilled"))
