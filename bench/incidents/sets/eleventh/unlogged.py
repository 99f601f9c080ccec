"""Failures whose cause is outside the cluster's API, amid harmless changes."""
import atexit
import json
import os
import subprocess

from layers import postgres_program
from objects import from_config
from outside import ADDRESS, Server
from stage import Stage, incident

from ..common import bookkeeping, config, install
from ..programs import (GITHUB, JSON_LOG, PASSWORD, SQL_PASSWORD, SQL_SETTINGS, fails_with, image, install_orders,
                        nginx, settle, touch, web)
from ..tenth.parts import every_minute, has_run, init_container_says, pod_spec
from .parts import request_memory, shorten_history


@incident("deploy/registry-api", source=GITHUB + "mckinsey/agents-at-scale-ark/pull/2457")
def provider_rotates_its_signing_key(s: Stage) -> None:
    """An identity provider rotates its signing key, and a service knows only the keys from its own start."""
    code = """const base = process.env.ISSUER_URL, known = get(`${base}/keys`).then(JSON.parse);
module.exports = async () => {
  const { kid } = JSON.parse(await get(`${base}/token`));
  if (kid !== (await known).kid) throw new Error(`Unable to find key with kid: ${kid}`);
};"""
    key = {"kid": "31c7a02"}
    provider = Server(8091, lambda *_: (200, json.dumps(key).encode()))
    install(s, config("cm/registry-api", ISSUER_URL=provider.url),
            *web(s, "deploy/registry-api", "node", code, env=JSON_LOG, envFrom=from_config("registry-api")))
    settle(s, "cm/registry-api", "deploy/registry-api")
    s.stopped.wait(15)
    shorten_history(s, "deploy/registry-api")
    key["kid"] = "656ea50"
    fails_with(s, "deploy/registry-api", "Unable to find key")


@incident("deploy/work-queue", source=GITHUB + "blehnen/DotNetWorkQueue/issues/13")
def hosted_cache_forgets_its_scripts(s: Stage) -> None:
    """A provider restarts a hosted Redis, which loses the script that a client loads only at its own start."""
    def start() -> subprocess.Popen[bytes]:
        process = subprocess.Popen(["redis-server", "--bind", ADDRESS, "--port", "9305", "--protected-mode", "no",
                                    "--save", ""], cwd=s.dir, stdout=subprocess.DEVNULL)
        atexit.register(process.kill)
        return process

    code = """import os, redis
queue = redis.from_url(os.environ["QUEUE_URL"], socket_timeout=2)
script = queue.script_load("return redis.call('time')")
def handle(): queue.evalsha(script, 0)
"""
    hosted = start()
    install(s, config("cm/work-queue", QUEUE_URL=f"redis://{ADDRESS}:9305"),
            *web(s, "deploy/work-queue", "python", code, envFrom=from_config("work-queue")))
    s.colleague().scale("deploy/work-queue", 2)
    s.healthy("deploy/work-queue")
    touch(s, "cm/work-queue", "svc/work-queue")
    s.stopped.wait(5)
    hosted.terminate()
    hosted.wait()
    start()
    fails_with(s, "deploy/work-queue", "No matching script")


@incident("cronjob/catalog-import", source=GITHUB + "source-cooperative/data.source.coop/issues/134")
def supplier_begins_to_block_bots(s: Stage) -> None:
    """A supplier's content network begins to refuse scripts, so a scheduled import fails that has succeeded before."""
    supplier = Server(8091)
    s.owner.create(config("cm/catalog-import", LOCALE="en"), every_minute(
        "catalog-import", image(s, "curl", "7.88", "curl"), envFrom=from_config("catalog-import"),
        args=["-sS", "--fail-with-body", f"{supplier.url}/catalog.csv"]))
    has_run(s, "cronjob/catalog-import")
    s.colleague().patch("cronjob/catalog-import", spec={"successfulJobsHistoryLimit": 5})
    touch(s, "cm/catalog-import")
    bookkeeping(s, "cronjob/catalog-import")
    supplier.respond = lambda *_: (403, b"error code: 1010\n")
    fails_with(s, "cronjob/catalog-import", "error: 403")


@incident("deploy/handbook", source=GITHUB + "kubernetes/git-sync/issues/286")
def repository_renames_its_branch(s: Stage) -> None:
    """A repository's branch is renamed, which shows when a harmless rollout makes a new pod download it."""
    branch = ["master"]
    forge = Server(8091, lambda path, *_: (200, b"ok") if path.endswith(f"/{branch[0]}.tar") else (404, b"no such ref"))
    items = nginx(s, "handbook")
    pod_spec(items[2])["initContainers"] = [{"name": "fetch", "image": image(s, "curl", "7.88", "curl"), "args": [
        "-fsS", "-o", "/tmp/site.tar", f"{forge.url}/people/handbook/archive/master.tar"]}]
    install(s, *items)
    settle(s, "deploy/handbook", "cm/handbook")
    branch[0] = "main"
    touch(s, "svc/handbook")
    request_memory(s, "deploy/handbook")
    s.fails(lambda: init_container_says(s, "deploy/handbook", "fetch", "error: 404"))


@incident("deploy/settlement", source=GITHUB + "GreptimeTeam/greptimedb/issues/6267")
def administrator_ends_idle_sessions(s: Stage) -> None:
    """In an SQL session, an administrator sets a short idle timeout, and a client never opens its connection again."""
    code = """import psycopg2
db = psycopg2.connect(connect_timeout=5)
db.autocommit = True
def handle(): db.cursor().execute("select count(*) from orders")
"""
    install_orders(s)
    install(s, *web(s, "deploy/settlement", "python", code, env=SQL_SETTINGS, refs=[SQL_PASSWORD]))
    settle(s, "deploy/settlement", "secret/postgres", "svc/postgres")
    s.stopped.wait(10)
    address = s.admin.get("svc/postgres")["spec"]["clusterIP"]
    subprocess.run([postgres_program("psql"), "-c", "alter system set idle_session_timeout = 600",
                    "-c", "select pg_reload_conf()"], check=True,
                   env={**os.environ, **SQL_SETTINGS, "PGHOST": address, "PGPASSWORD": PASSWORD})
    fails_with(s, "deploy/settlement", "connection already closed")
