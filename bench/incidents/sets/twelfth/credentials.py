"""Secrets and certificates."""
from objects import from_secret, volume
from robots import helm
from stage import Stage, incident

from ..common import bookkeeping, config, install, secret
from ..eleventh.parts import request_memory, shorten_history, tls_server
from ..programs import GITHUB, PYTHON_CLIENT, REDIS_CLIENT, fails_with, image, settle, touch, web
from ..tenth.parts import authority, every_minute, has_run, key_pair
from .parts import guarded_redis


@incident("cronjob/metering", source=GITHUB + "kubermatic/kubermatic/pull/7740")
def chart_renames_a_secret_of_a_job(s: Stage) -> None:
    """A chart gives its Secret a longer name, and its scheduled report still refers to the old one."""
    job = every_minute("metering", image(s, "curl", "7.88", "curl"), args=["--version"],
                       env=[from_secret("ACCESS_KEY", "s3", "key")])
    helm(s, s.owner, "usage", "2.17.0", secret("secret/s3", key="pear-52"), job)
    has_run(s, "cronjob/metering")
    s.colleague().patch("cronjob/metering", spec={"failedJobsHistoryLimit": 3})
    helm(s, s.culprit, "usage", "2.18.0", secret("secret/metering-s3", key="pear-52"), job)
    s.blame(s.culprit, "usage", "secret/s3")
    s.colleague().set_env("cronjob/metering", "TZ", "UTC")
    bookkeeping(s, "cronjob/metering")
    s.fails(lambda: s.pod_says("cronjob/metering", "CreateContainerConfigError"))


@incident("deploy/repo-server", source=GITHUB + "linode/apl-core/issues/3424")
def cache_outlives_its_password(s: Stage) -> None:
    """A password is rotated while its Redis keeps running, so a client fails after its next harmless rollout."""
    install(s, secret("secret/cache", auth="quince-18"), *guarded_redis(s, "cache"))
    install(s, *web(s, "deploy/repo-server", "python", REDIS_CLIENT, env={"REDIS_HOST": "cache"},
                    refs=[from_secret("REDIS_PASSWORD", "cache", "auth")]))
    settle(s, "deploy/repo-server")
    s.culprit.patch("secret/cache", stringData={"auth": "medlar-63"})
    s.blame(s.culprit, "secret/cache")
    touch(s, "svc/cache")
    shorten_history(s, "deploy/cache")
    s.stopped.wait(6)
    s.colleague().set_env("deploy/repo-server", "PARALLELISM", "4")
    fails_with(s, "deploy/repo-server", "invalid username-password")


@incident("deploy/aggregator", source=GITHUB + "kubernetes/kubernetes/issues/127538")
def certificate_and_key_differ(s: Stage) -> None:
    """Only the certificate of a key pair is replaced, and a server cannot start after a later change."""
    install(s, secret("secret/aggregator-tls", **key_pair(s, ["aggregator"])), *tls_server(s, "aggregator"))
    bookkeeping(s, "secret/aggregator-tls")
    s.culprit.patch("secret/aggregator-tls", stringData={"tls.crt": key_pair(s, ["aggregator"])["tls.crt"]})
    s.blame(s.culprit, "secret/aggregator-tls")
    touch(s, "svc/aggregator", "cm/aggregator")
    request_memory(s, "deploy/aggregator")
    fails_with(s, "deploy/aggregator", "key values mismatch")


@incident("deploy/signer", source=GITHUB + "hashicorp/vault/issues/12773")
def server_demands_client_certificates(s: Stage) -> None:
    """A server begins to require client certificates, which one of its clients does not have."""
    pair = key_pair(s, ["keystore"], *authority(s, "root"))
    trusted = {"ca.crt": (s.dir / "root.crt").read_text()}
    items = tls_server(s, "keystore")
    install(s, secret("secret/keystore-tls", **pair, **trusted), *items, config("cm/trust", **trusted))
    install(s, *web(s, "deploy/signer", "python", PYTHON_CLIENT, **volume("/trust", configMap={"name": "trust"}),
                    env={"UPSTREAM_URL": "https://keystore/v1/keys", "SSL_CERT_FILE": "/trust/ca.crt"}))
    settle(s, "deploy/signer", "cm/trust")
    strict = "ssl_client_certificate /tls/ca.crt;\n    ssl_verify_client on;\n    return 200;"
    s.culprit.patch("cm/keystore", data={"nginx.conf": items[0]["data"]["nginx.conf"].replace("return 200;", strict)})
    s.blame(s.culprit, "cm/keystore")
    bookkeeping(s, "secret/keystore-tls")
    s.colleague().restart("deploy/keystore")
    fails_with(s, "deploy/signer", "HTTP Error 400")
