"""ConfigMaps, Secrets, and the custom resources of operators."""
import base64
import json

from api import NAMESPACE, Json, manifest
from layers import NOBODY
from objects import from_config, from_secret, volume
from outside import webhook
from robots import on_new_spec
from stage import Stage, incident, wait

from ..common import bookkeeping, config, container, install, reloader, secret
from ..programs import (GITHUB, JSON_LOG, PASSWORD, REDIS_CLIENT, cart, claim, fails_with, logged, nginx, nginx_files,
                        redis, settle, sql_client, tcp_server, touch, web)
from .parts import IDLE_NODE, IDLE_PYTHON, authority, key_pair, pod_spec


def postgres(s: Stage, *options: str) -> list[Json]:
    return tcp_server(
        s, "sts/postgres", "postgres", 5432, args=list(options), env={"PGDATA": "/var/lib/postgresql/data"},
        refs=[from_secret("POSTGRES_PASSWORD", "postgres", "password")], **claim("/var/lib/postgresql"),
        pod={"securityContext": {"runAsUser": NOBODY}, "terminationGracePeriodSeconds": 2})


@incident("deploy/inventory", source=GITHUB + "netbox-community/netbox-chart/issues/14")
def allowed_hosts_exclude_the_probe(s: Stage) -> None:
    """The allowed host names are narrowed to the public one, so the next pod rejects probes for its own address."""
    code = """import logging, os
from __main__ import Handler
allowed, serve = os.environ["ALLOWED_HOSTS"].split(","), Handler.do_GET
def do_GET(self):
    if "*" in allowed or self.headers["Host"] in allowed:
        return serve(self)
    logging.error("DisallowedHost: the host %r is not allowed", self.headers["Host"])
    self.send_response(400)
    self.end_headers()
Handler.do_GET = do_GET
""" + IDLE_PYTHON
    install(s, config("cm/inventory", ALLOWED_HOSTS="*", TIME_ZONE="UTC"),
            *web(s, "deploy/inventory", "python", code, envFrom=from_config("inventory")))
    touch(s, "svc/inventory")
    s.culprit.patch("cm/inventory", data={"ALLOWED_HOSTS": "inventory.corp.example"})
    s.blame(s.culprit, "cm/inventory")
    touch(s, "cm/inventory", "deploy/inventory")
    fails_with(s, "deploy/inventory", "DisallowedHost")


@incident("deploy/scanner", source=GITHUB + "evenfire-ai/evenfire/issues/287")
def rewritten_proxy_loses_body_limit(s: Stage) -> None:
    """A proxy's configuration is rewritten without its limit for request bodies, and the default rejects uploads."""
    code = """const body = Buffer.alloc(1200000);
module.exports = () => new Promise((resolve, reject) => {
  const options = { method: 'PUT', agent: false, headers: { 'Content-Length': body.length } };
  require('http').request(process.env.UPLOAD_URL, options, (response) => {
    if (response.resume().statusCode === 200) resolve();
    else reject(new Error(`Request failed with status code ${response.statusCode}`));
  }).on('error', reject).end(body);
});"""
    install(s, *nginx(s, "uploads", "client_max_body_size 25m;\n    location / { return 200; }"))
    install(s, *web(s, "deploy/scanner", "node", code, env={"UPLOAD_URL": "http://uploads/scans"}))
    reloader(s, "cm/uploads", "deploy/uploads")
    settle(s, "deploy/scanner")
    s.culprit.patch("cm/uploads", data=nginx_files(
        "server_tokens off;\n    add_header X-Frame-Options DENY;\n    location / { return 200; }"))
    s.blame(s.culprit, "cm/uploads")
    touch(s, "svc/uploads", "svc/scanner")
    fails_with(s, "deploy/scanner", "status code 413")


@incident("deploy/orders", source=GITHUB + "timescale/helm-charts/issues/341")
def database_admits_only_tls(s: Stage) -> None:
    """PostgreSQL's rules are changed to admit only TLS connections, which takes effect at somebody else's restart."""
    items = postgres(s, "-c", "hba_file=/etc/postgres/pg_hba.conf")
    pod_spec(items[1])["volumes"] = [{"name": "rules", "configMap": {"name": "postgres"}}]
    container(items[1])["volumeMounts"].append({"name": "rules", "mountPath": "/etc/postgres"})
    install(s, secret("secret/postgres", password=PASSWORD),
            config("cm/postgres", **{"pg_hba.conf": "host all all all md5\n"}), *items)
    install(s, *sql_client(s, "deploy/orders"))
    s.culprit.patch("cm/postgres", data={"pg_hba.conf": "hostssl all all all md5\n"})
    s.blame(s.culprit, "cm/postgres")
    settle(s, "deploy/orders", "svc/postgres")
    s.colleague().edit_container("sts/postgres", resources={"requests": {"memory": "64Mi"}})
    fails_with(s, "deploy/orders", "no pg_hba.conf entry")


@incident("deploy/sessions", source=GITHUB + "getsentry/self-hosted/issues/1566")
def new_password_breaks_the_url(s: Stage) -> None:
    """A rotated password has a character that ends the host part of the URL into which a client inserts it."""
    password = from_secret("CACHE_PASSWORD", "cache", "password")
    install(s, secret("secret/cache", password="k4Tq9wLm2x"),
            *redis(s, args=["--requirepass", "$(CACHE_PASSWORD)"], refs=[password]))
    install(s, *web(s, "deploy/sessions", "python", REDIS_CLIENT, refs=[
        password, {"name": "REDIS_URL", "value": "redis://:$(CACHE_PASSWORD)@cache:6379/0"}]))
    settle(s, "deploy/sessions")
    s.culprit.patch("secret/cache", stringData={"password": "Zr8v#p1Nq7"})
    s.blame(s.culprit, "secret/cache")
    for ref in "deploy/cache", "deploy/sessions":
        s.culprit.restart(ref)
    touch(s, "svc/cache", "svc/sessions")
    fails_with(s, "deploy/sessions", "Port could not be cast")


@incident("deploy/mailer", source=GITHUB + "kubernetes/kubernetes/issues/123843")
def partial_manifest_removes_keys(s: Stage) -> None:
    """A Secret is replaced from a file that has only the key to be rotated, and the next pod misses another key."""
    install(s, secret("secret/mailer", **{"smtp-password": "first", "signing-key": "c2lnbg"}),
            config("cm/mailer", SENDER="shop@corp.example"),
            *web(s, "deploy/mailer", envFrom=from_config("mailer"), refs=[
                from_secret("SMTP_PASSWORD", "mailer", "smtp-password"),
                from_secret("SIGNING_KEY", "mailer", "signing-key")]))
    settle(s, "deploy/mailer")
    s.culprit.patch("secret/mailer", data={"signing-key": None}, stringData={"smtp-password": "second"})
    s.blame(s.culprit, "secret/mailer")
    touch(s, "cm/mailer", "svc/mailer")
    s.colleague().scale("deploy/mailer", 2)
    s.fails(lambda: s.pod_says("deploy/mailer", "find key signing-key"))


@incident("deploy/search-ui", source=GITHUB + "elastic/cloud-on-k8s/issues/545")
def generated_secret_is_not_made_again(s: Stage) -> None:
    """A generated Secret is deleted to have it renewed, but its operator acts only when the resource changes."""
    s.define("SearchUser", "search.corp.example/v1")
    operator = s.robot("search-system", "search-operator", innocent=True)
    s.owner.create(manifest("searchuser/search-ui", spec={"roles": ["viewer"]}))
    on_new_spec(s, operator, "searchuser/search-ui", lambda _: secret("secret/search-ui-user", token="4f1c9e"))
    wait(lambda: s.admin.get("secret/search-ui-user"), "the generated Secret")
    install(s, *web(s, "deploy/search-ui", refs=[from_secret("API_TOKEN", "search-ui-user", "token")]))
    settle(s, "deploy/search-ui")
    s.culprit.delete("secret/search-ui-user")
    s.blame(s.culprit, "secret/search-ui-user")
    bookkeeping(s, "svc/search-ui", "deploy/search-ui")
    s.colleague().evict("deploy/search-ui")
    s.fails(lambda: s.pod_says("deploy/search-ui", "CreateContainerConfigError"))


@incident("deploy/orders", source=GITHUB + "percona/percona-helm-charts/issues/560")
def operator_preloads_absent_extension(s: Stage) -> None:
    """A custom resource asks for an extension that the image lacks, and its operator restarts the database with it."""
    s.define("PostgresCluster", "databases.corp.example/v1")
    operator, ref = s.robot("postgres-system", "postgres-operator"), "postgrescluster/postgres"
    front, database = postgres(s)

    def render(spec: Json) -> Json:
        container(database)["args"] = [f"--{key}={value}" for key, value in spec["parameters"].items()]
        return database

    install(s, secret("secret/postgres", password=PASSWORD), front,
            manifest(ref, spec={"parameters": {"max_connections": "50"}}))
    on_new_spec(s, operator, ref, render)
    s.healthy("sts/postgres")
    install(s, *sql_client(s, "deploy/orders", **JSON_LOG))
    settle(s, "deploy/orders")
    s.culprit.patch(ref, spec={"parameters": {"shared_preload_libraries": "pg_stat_monitor"}})
    s.blame(s.culprit, ref, "sts/postgres")
    bookkeeping(s, ref)
    touch(s, "secret/postgres")
    s.fails(lambda: logged(s, "sts/postgres", "could not access file") and logged(s, "deploy/orders", "Operational"))


@incident("deploy/payouts", source=GITHUB + "cert-manager/cert-manager/pull/2733")
def certificate_loses_a_name(s: Stage) -> None:
    """A Certificate's names are replaced instead of extended, and a client rejects the server's next pod."""
    s.define("Certificate", "cert-manager.io/v1")
    issuer, signing = s.robot("cert-manager", "cert-manager"), authority(s, "internal-ca")
    s.owner.create(manifest("certificate/ledger", spec={"secretName": "ledger-tls", "dnsNames": ["ledger"]}))
    on_new_spec(s, issuer, "certificate/ledger",
                lambda spec: secret("secret/ledger-tls", **key_pair(s, spec["dnsNames"], *signing)))
    wait(lambda: s.admin.get("secret/ledger-tls"), "the certificate")
    items = nginx(s, "ledger", "listen 8443 ssl;\n    ssl_certificate /tls/tls.crt;\n"
                               "    ssl_certificate_key /tls/tls.key;\n    return 200;")
    items[1]["spec"]["ports"] = [{"name": "https", "port": 443, "targetPort": 8443}]
    pod_spec(items[2])["volumes"].append({"name": "tls", "secret": {"secretName": "ledger-tls"}})
    container(items[2])["volumeMounts"].append({"name": "tls", "mountPath": "/tls"})
    install(s, *items, config("cm/trust", **{"ca.crt": (s.dir / "internal-ca.crt").read_text()}),
            *web(s, "deploy/payouts", **volume("/trust", configMap={"name": "trust"}),
                 env={"UPSTREAM_URL": "https://ledger/balance", "SSL_CERT_FILE": "/trust/ca.crt", **JSON_LOG}))
    settle(s, "deploy/payouts")
    s.culprit.patch("certificate/ledger", spec={"dnsNames": ["ledger.corp.example"]})
    s.blame(s.culprit, "certificate/ledger", "secret/ledger-tls")
    wait(lambda: s.admin.get("certificate/ledger")["status"]["observedGeneration"] == 2, "the new certificate")
    touch(s, "svc/payouts", "deploy/ledger")
    fails_with(s, "deploy/payouts", "certificate is valid for")


@incident("deploy/checkout", source=GITHUB + "open-telemetry/opentelemetry-operator/issues/2497")
def namespace_opts_into_instrumentation(s: Stage) -> None:
    """A namespace opts in to injected tracing, which makes the next Node.js pod preload a module that it lacks."""
    def inject(path: str, authorization: str, body: bytes) -> tuple[int, bytes]:
        review = json.loads(body)
        patch = [{"op": "add", "path": "/spec/containers/0/env/-",
                  "value": {"name": "NODE_OPTIONS", "value": "--require @tracing/auto-instrumentation/register"}}]
        review["response"] = {"uid": review.pop("request")["uid"], "allowed": True, "patchType": "JSONPatch",
                              "patch": base64.b64encode(json.dumps(patch).encode()).decode()}
        return 200, json.dumps(review).encode()

    injector, bundle = webhook(s.dir, "injector.corp.example")
    injector.respond = inject
    s.owner.create(manifest("mutatingwebhookconfiguration/tracing-injector", webhooks=[{
        "name": "nodejs.tracing.corp.example", "clientConfig": {"url": injector.url, "caBundle": bundle},
        "sideEffects": "None", "failurePolicy": "Ignore", "admissionReviewVersions": ["v1"],
        "namespaceSelector": {"matchLabels": {"tracing.corp.example/inject-nodejs": "true"}},
        "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}]}]))
    install(s, config("cm/checkout", CURRENCY="EUR"),
            *web(s, "deploy/checkout", "node", IDLE_NODE, env=JSON_LOG, envFrom=from_config("checkout")))
    touch(s, "svc/checkout")
    s.culprit.label(f"ns/{NAMESPACE}", "tracing.corp.example/inject-nodejs", "true")
    s.blame(s.culprit, f"ns/{NAMESPACE}")
    touch(s, "cm/checkout", "deploy/checkout")
    fails_with(s, "deploy/checkout", "Cannot find module")


@incident("deploy/cart", source=GITHUB + "oauth2-proxy/manifests/pull/359")
def primary_needs_its_replica(s: Stage) -> None:
    """A Redis replica that no client uses is scaled away, and the primary refuses writes without one."""
    install(s, *redis(s, args=["--min-replicas-to-write", "1", "--repl-diskless-sync-delay", "0"]))
    install(s, *redis(s, "sts/cache-replica", args=["--replicaof", "cache", "6379"]), *cart(s))
    settle(s, "deploy/cart")
    s.culprit.scale("sts/cache-replica", 0)
    s.blame(s.culprit, "sts/cache-replica")
    touch(s, "svc/cache", "svc/cart")
    fails_with(s, "deploy/cart", "NOREPLICAS")
