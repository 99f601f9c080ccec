"""Volumes, databases and the Jobs that work on them."""
from api import manifest
from objects import RECREATE, job_spec, volume
from stage import Stage, incident

from ..common import CLAIM, bookkeeping, completes, install
from ..programs import GITHUB, fails_with, install_orders, logged, redis, settle, touch
from ..tenth.parts import every_minute, has_run, sql_container
from .parts import request_memory, shorten_history


@incident("deploy/orders", source=GITHUB + "CrunchyData/postgres-operator/issues/3023")
def backup_job_opens_the_data_directory(s: Stage) -> None:
    """A backup Job makes a database's volume writable for its group, which PostgreSQL refuses at its next start."""
    install_orders(s)
    files = volume("/source", persistentVolumeClaim={"claimName": "data-postgres-0"})
    script = "chmod -R g+rwX /source && tar -cf /tmp/base.tar -C /source data/global && echo 'backup complete'"
    spec = job_spec("base-backup", s.images.push("base-backup", "2.4.0", script), volumeMounts=files["volumeMounts"])
    spec["template"]["spec"].update(files["pod"])
    touch(s, "secret/postgres")
    s.culprit.create(manifest("job/base-backup", spec=spec))
    s.blame(s.culprit, "job/base-backup")
    completes(s, "job/base-backup")
    touch(s, "svc/orders")
    request_memory(s, "sts/postgres")
    s.fails(lambda: logged(s, "sts/postgres", "invalid permissions") and logged(s, "deploy/orders", "Operational"))


@incident("deploy/sessions", source=GITHUB + "longhorn/longhorn/issues/2185")
def second_replica_wants_the_same_claim(s: Stage) -> None:
    """A Deployment is scaled up, although only one pod at a time may use its claim."""
    install(s, manifest("pvc/sessions", spec={**CLAIM, "accessModes": ["ReadWriteOncePod"]}), *redis(
        s, "deploy/sessions", args=["--dir", "/data"], spec=RECREATE,
        **volume("/data", persistentVolumeClaim={"claimName": "sessions"})))
    settle(s, "deploy/sessions", "pvc/sessions")
    s.culprit.scale("deploy/sessions", 2)
    s.blame(s.culprit, "deploy/sessions")
    shorten_history(s, "deploy/sessions")
    touch(s, "svc/sessions")
    s.fails(lambda: s.pod_says("deploy/sessions", "ReadWriteOncePod"))


@incident("deploy/orders", source=GITHUB + "fly-apps/safe-ecto-migrations/issues/15")
def index_build_blocks_the_writes(s: Stage) -> None:
    """A migration Job builds an index without CONCURRENTLY, and writes to the table time out while it runs."""
    install_orders(s)
    settle(s, "deploy/orders", "svc/postgres")
    # The pause stands for the time that the index of a large table takes.
    migration = sql_container(s, "migrate", "4.2.0", "begin;\ncreate index on orders (status);\n"
                                                     "select pg_sleep(400);\ncommit;\n")
    s.culprit.create(manifest("job/migrate-4-2-0", spec=job_spec("migrate", migration["image"], env=migration["env"])))
    s.blame(s.culprit, "job/migrate-4-2-0")
    touch(s, "secret/postgres")
    fails_with(s, "deploy/orders", "statement timeout")


@incident("cronjob/digest", source=GITHUB + "uselagoon/lagoon-images/issues/64")
def scheduled_command_starts_with_cd(s: Stage) -> None:
    """A CronJob's command gets a shell's `cd` in front, which the image's entry point tries to run as a program."""
    picture = s.images.push("digest", "1.0.0", "echo 'preparing the environment'; exec $1")
    s.owner.create(every_minute("digest", picture, args=["ls /var/www"]))
    has_run(s, "cronjob/digest")
    s.colleague().patch("cronjob/digest", spec={"startingDeadlineSeconds": 200})
    s.culprit.edit_container("cronjob/digest", args=["cd /var/www && ls"])
    s.blame(s.culprit, "cronjob/digest")
    s.colleague().set_env("cronjob/digest", "TZ", "UTC")
    bookkeeping(s, "cronjob/digest")
    fails_with(s, "cronjob/digest", "not found")
