"""Volumes and databases."""
from api import manifest
from objects import RECREATE, from_config, volume
from robots import helm
from stage import Stage, incident

from ..common import CLAIM, bookkeeping, completes, config, container, install
from ..eleventh.parts import mount, request_memory
from ..programs import (GITHUB, PASSWORD, SQL_PASSWORD, SQL_SETTINGS, cart, claim, fails_with, install_orders, logged,
                        redis, run_sql, settle, touch, web)


@incident("deploy/toggles", source=GITHUB + "Unleash/unleash/issues/567")
def replication_job_adds_an_audit_trigger(s: Stage) -> None:
    """A Job that prepares replication adds a trigger, which writes to a table that an application may not use."""
    code = """import contextlib, psycopg2
def handle():
    with contextlib.closing(psycopg2.connect(connect_timeout=3)) as db, db:
        db.cursor().execute("insert into events values (now())")
"""
    install_orders(s)
    run_sql(s, s.owner, "create-toggles", f"create user toggles password '{PASSWORD}'; "
                                          "create table events (at timestamptz); grant all on events to toggles")
    completes(s, "job/create-toggles")
    install(s, *web(s, "deploy/toggles", "python", code, env={**SQL_SETTINGS, "PGUSER": "toggles"},
                    refs=[SQL_PASSWORD]))
    run_sql(s, s.colleague(), "analyze", "analyze")
    settle(s, "deploy/toggles")
    run_sql(s, s.culprit, "prepare-replication",
            "create table dms_audit (at timestamptz); create function audit() returns trigger language plpgsql as "
            "'begin insert into dms_audit values (now()); return new; end'; "
            "create trigger audit after insert on events execute function audit()")
    s.blame(s.culprit, "job/prepare-replication")
    touch(s, "svc/postgres")
    fails_with(s, "deploy/toggles", "permission denied for table")


@incident("deploy/cart", source=GITHUB + "argoproj/argo-helm/issues/3272")
def chart_downgrades_its_redis(s: Stage) -> None:
    """A chart upgrade has an older Redis, which cannot read the snapshot that the newer one has left."""
    items = redis(s, "sts/cache", **claim("/data"))
    script, layers = s.images.scripts["cache"], s.images.layers["cache"]
    # Only one version is installed, so the newer one just leaves the header of its format.
    newer = f"printf REDIS0099 >/data/dump.rdb\n{script}"
    container(items[1])["image"] = s.images.push("cache", "7.4.2", newer, layers)
    helm(s, s.owner, "sessions", "7.8.28", *items)
    s.healthy("sts/cache")
    install(s, *cart(s))
    settle(s, "deploy/cart", "svc/cache")
    container(items[1])["image"] = s.images.push("cache", "7.2.8", script.replace("cd /tmp", "cd /data"), layers)
    helm(s, s.culprit, "sessions", "7.9.0", *items)
    s.blame(s.culprit, "sessions", "sts/cache")
    bookkeeping(s, "pvc/data-cache-0")
    s.fails(lambda: logged(s, "sts/cache", "handle RDB format") and logged(s, "deploy/cart", "Error"))


@incident("deploy/wiki", source=GITHUB + "helm/charts/issues/1472")
def existing_claim_leaves_the_chart(s: Stage) -> None:
    """An upgrade declares a release's claim as existing, so Helm deletes it, and the next pod has no volume."""
    items = [config("cm/wiki", TITLE="Handbook"), *web(
        s, "deploy/wiki", envFrom=from_config("wiki"), spec=RECREATE,
        **volume("/data", persistentVolumeClaim={"claimName": "wiki"}))]
    helm(s, s.owner, "knowledge", "0.4.0", manifest("pvc/wiki", spec=CLAIM), *items)
    s.healthy("deploy/wiki")
    touch(s, "pvc/wiki")
    helm(s, s.culprit, "knowledge", "0.4.1", *items)
    s.blame(s.culprit, "knowledge", "pvc/wiki")
    touch(s, "cm/wiki")
    s.stopped.wait(5)
    request_memory(s, "deploy/wiki")
    s.fails(lambda: s.pod_says("deploy/wiki", "persistentvolumeclaim"))


@incident("ds/workspace-daemon", source=GITHUB + "gitpod-io/gitpod/issues/2876")
def daemon_mounts_another_runtime(s: Stage) -> None:
    """A chart's new version mounts the directory of a container runtime that the node does not have."""
    ref = "ds/workspace-daemon"
    items = [config("cm/workspace-daemon", BACKUP_MINUTES="5"), *web(s, ref, envFrom=from_config("workspace-daemon"))]
    helm(s, s.owner, "workspaces", "0.5.0", *items)
    s.healthy(ref)
    touch(s, "cm/workspace-daemon", "svc/workspace-daemon")
    mount(items[2], "node-fs", "/mnt/node", hostPath={"path": "/run/runtime.v1.linux/k8s.io", "type": "Directory"})
    container(items[2])["image"] = s.images.push("workspace-daemon", "1.1.0")
    helm(s, s.culprit, "workspaces", "0.6.0", *items)
    s.blame(s.culprit, "workspaces", ref)
    s.colleague().restart(ref)
    s.fails(lambda: s.warned("hostPath type check failed") and s.pod_says(ref, "ContainerCreating"))
