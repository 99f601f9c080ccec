"""Operators and their custom resources."""
import base64

from api import ApiError, Json, manifest
from objects import from_secret, volume
from robots import on_new_spec
from stage import Stage, incident, wait

from ..common import bookkeeping, config, container, install, secret
from ..eleventh.parts import request_memory, shorten_history, tls_server, token_server
from ..programs import GITHUB, JSON_LOG, fails_with, install_orders, redis, settle, touch, web
from ..tenth.parts import authority, key_pair
from .parts import on_upgrade


@incident("deploy/tenant-agent", source=GITHUB + "clastix/kamaji/issues/240")
def deleted_authority_is_made_anew(s: Stage) -> None:
    """A CA's Secret is deleted, so an operator makes another CA and certificate, which a client does not trust."""
    robot = s.robot("tenants", "tenant-operator")

    def issue() -> None:
        pair = key_pair(s, ["tenant-api"], *authority(s, "root"))
        robot.apply(secret("secret/tenant-ca", **{"ca.crt": (s.dir / "root.crt").read_text()}),
                    secret("secret/tenant-api-tls", **pair))

    def reconcile() -> None:
        try:
            robot.get("secret/tenant-ca")
        except ApiError as error:
            if error.status == 404:
                issue()
                robot.restart("deploy/tenant-api")

    issue()
    install(s, *tls_server(s, "tenant-api"), config("cm/trust", **{"ca.crt": (s.dir / "root.crt").read_text()}),
            *web(s, "deploy/tenant-agent", **volume("/trust", configMap={"name": "trust"}),
                 env={"UPSTREAM_URL": "https://tenant-api/version", "SSL_CERT_FILE": "/trust/ca.crt"}))
    s.keep_doing(reconcile, 1)
    settle(s, "deploy/tenant-agent", "svc/tenant-api")
    s.culprit.delete("secret/tenant-ca")
    s.blame(s.culprit, "secret/tenant-ca")
    bookkeeping(s, "cm/trust")
    fails_with(s, "deploy/tenant-agent", "unknown authority")


@incident("deploy/mailer", source=GITHUB + "Infisical/kubernetes-operator/issues/121")
def template_renders_no_value(s: Stage) -> None:
    """A Secret's template names a key that the store lacks, so an operator writes a placeholder as the token."""
    s.define("StaticSecret", "secrets.corp.example/v1")
    store, ref, provider = {"{{ .MAIL_TOKEN }}": "tk-55e1b0"}, "staticsecret/mailer", token_server("tk-55e1b0")

    def render(spec: Json) -> Json:
        return manifest("secret/mailer", data={key: base64.b64encode(store.get(text, "<no value>").encode()).decode()
                                               for key, text in spec["template"].items()})

    s.owner.create(manifest(ref, spec={"refreshSeconds": 60, "template": {"token": "{{ .MAIL_TOKEN }}"}}))
    on_new_spec(s, s.robot("secrets", "secrets-operator"), ref, render)
    wait(lambda: s.admin.get("secret/mailer"), "the Secret")
    install(s, *web(s, "deploy/mailer", env={"UPSTREAM_URL": f"{provider.url}/outbox", **JSON_LOG},
                    refs=[from_secret("API_TOKEN", "mailer", "token")]))
    s.colleague().patch(ref, spec={"refreshSeconds": 300})
    touch(s, "svc/mailer")
    s.culprit.patch(ref, spec={"template": {"token": "{{ .MAILER_API_TOKEN }}"}})
    s.blame(s.culprit, ref, "secret/mailer")
    shorten_history(s, "deploy/mailer")
    s.release(s.colleague(), "deploy/mailer")
    fails_with(s, "deploy/mailer", "401")


@incident("deploy/orders", source=GITHUB + "external-secrets/external-secrets/issues/4756")
def operator_upgrade_generates_passwords(s: Stage) -> None:
    """An operator's new version generates a database's password again, which a client reads at its next start."""
    install_orders(s)
    robot = s.robot("secrets", "external-secrets")
    on_upgrade(s, "deploy/external-secrets", "0.16.2",
               lambda: robot.patch("secret/postgres", stringData={"password": "Xk2v9-generated"}))
    touch(s, "svc/postgres")
    before = s.admin.get("secret/postgres")["data"]
    s.release(s.culprit, "deploy/external-secrets", "0.16.2")
    s.blame(s.culprit, "deploy/external-secrets")
    wait(lambda: s.admin.get("secret/postgres")["data"] != before, "the new password")
    bookkeeping(s, "sts/postgres")
    request_memory(s, "deploy/orders")
    fails_with(s, "deploy/orders", "password authentication failed")


@incident("sts/failover", source=GITHUB + "spotahome/redis-operator/issues/575")
def password_locks_out_the_probe(s: Stage) -> None:
    """A custom resource turns on authentication, and the probe that its operator writes has no password."""
    s.define("RedisFailover", "databases.corp.example/v1")
    ref, (front, workload) = "redisfailover/failover", redis(s, "sts/failover")
    ping = r"""reply=$(printf 'PING\r\nQUIT\r\n' | nc 127.0.0.1 6379); echo "$reply"; echo "$reply" | grep -q PONG"""
    container(workload)["readinessProbe"] = {"exec": {"command": ["sh", "-c", ping]}, "periodSeconds": 2,
                                             "timeoutSeconds": 5}

    def render(spec: Json) -> Json:
        container(workload)["args"] = ["--maxmemory", spec["maxMemory"]]
        if "auth" in spec:
            container(workload)["args"] += ["--requirepass", "$(REDIS_PASSWORD)"]
            container(workload)["env"] = [from_secret("REDIS_PASSWORD", spec["auth"]["secretPath"], "auth")]
        return workload

    s.owner.create(front, secret("secret/failover", auth="sloe-29"), manifest(ref, spec={"maxMemory": "32mb"}))
    on_new_spec(s, s.robot("databases", "redis-operator"), ref, render)
    s.healthy("sts/failover")
    s.colleague().patch(ref, spec={"maxMemory": "48mb"})
    touch(s, "svc/failover", "secret/failover")
    s.healthy("sts/failover")
    s.culprit.patch(ref, spec={"auth": {"secretPath": "failover"}})
    s.blame(s.culprit, ref, "sts/failover")
    bookkeeping(s, ref)
    s.fails(lambda: s.warned("NOAUTH"))


@incident("sts/ledger", source=GITHUB + "zalando/postgres-operator/issues/1911")
def operator_upgrade_adds_a_wrong_probe(s: Stage) -> None:
    """An operator's new version gives the pods that it manages a probe for a port on which they do not listen."""
    robot = s.robot("databases", "ledger-operator")
    front, workload = web(s, "sts/ledger", readinessProbe=None)
    robot.create(front, workload)
    s.healthy("sts/ledger")
    on_upgrade(s, "deploy/ledger-operator", "1.8.1", lambda: robot.edit_container("sts/ledger", readinessProbe={
        "httpGet": {"path": "/readiness", "port": 8008}, "periodSeconds": 2}))
    touch(s, "svc/ledger")
    bookkeeping(s, "sts/ledger")
    s.release(s.culprit, "deploy/ledger-operator", "1.8.1")
    s.blame(s.culprit, "deploy/ledger-operator")
    shorten_history(s, "deploy/ledger-operator")
    s.fails(lambda: s.warned("8008: connect: connection refused"))
