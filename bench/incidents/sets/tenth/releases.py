"""New versions of images and charts."""
from layers import libraries, postgres_program
from objects import RECREATE, from_config
from robots import ArgoCD, Flux, helm
from stage import Stage, incident

from ..common import bookkeeping, config, container, install, secret
from ..programs import (GITHUB, JSON_LOG, fails_with, image, install_orders, logged, nginx, nginx_files, proxy_to,
                        settle, touch, web)
from .parts import (IDLE_NODE, IDLE_PYTHON, SQL_VARIABLES, every_minute, has_run, image_without, init_container_says,
                    key_pair, pod_spec, set_checksum, sql_container)


@incident("deploy/wishlist", source=GITHUB + "radoondas/flask-elastic-image-search/issues/4")
def rebuild_picks_up_newer_library(s: Stage) -> None:
    """A patch release is built with newer dependencies, which lack a name that the program imports."""
    install(s, config("cm/wishlist", LOCALE="en"),
            *web(s, "deploy/wishlist", "python", IDLE_PYTHON, envFrom=from_config("wishlist")))
    settle(s, "deploy/wishlist")
    s.culprit.edit_container("deploy/wishlist", image=image(
        s, "wishlist", "1.0.9", "python", "from urllib.parse import url_quote\n" + IDLE_PYTHON))
    s.blame(s.culprit, "deploy/wishlist")
    touch(s, "cm/wishlist", "svc/wishlist")
    fails_with(s, "deploy/wishlist", "cannot import name")


@incident("deploy/dashboard", source=GITHUB + "komodorio/helm-dashboard/issues/564")
def image_moves_its_program(s: Stage) -> None:
    """A commit updates an image that no longer has its program where the manifest's command expects it."""
    argo = ArgoCD(s, "tools")
    items = [config("cm/dashboard", THEME="light"),
             *web(s, "deploy/dashboard", command=["/app/server"], envFrom=from_config("dashboard"), spec=RECREATE)]
    argo.push("Add the dashboard", *items)
    s.healthy("deploy/dashboard")
    bookkeeping(s, "svc/dashboard", "deploy/dashboard")
    container(items[2])["image"] = image_without(s, "dashboard", "2.0.2", "/app/server")
    s.blame(argo.push("Update the dashboard", *items), "deploy/dashboard", argo.name)
    bookkeeping(s, "cm/dashboard")
    items[0]["data"]["THEME"] = "dark"
    argo.push("Use the dark theme", *items)
    s.fails(lambda: s.pod_says("deploy/dashboard", "no such file or directory"))


@incident("cronjob/prune-orders", source=GITHUB + "logos-messaging/logos-delivery/pull/1827")
def slim_image_lacks_client_library(s: Stage) -> None:
    """A CronJob gets a smaller image, which lacks the shared library of its database client."""
    install_orders(s)
    s.owner.create(every_minute("prune-orders", image(s, "prune-orders", "3.1", "psql"), env=SQL_VARIABLES,
                                args=["-c", "delete from orders where status = 'cancelled'"]))
    has_run(s, "cronjob/prune-orders")
    touch(s, "secret/postgres")
    library = next(file for file in libraries(postgres_program("psql")) if "libpq" in file)
    s.culprit.edit_container("cronjob/prune-orders", image=image_without(s, "prune-orders", "3.2-slim", library))
    s.blame(s.culprit, "cronjob/prune-orders")
    s.colleague().patch("cronjob/prune-orders", spec={"failedJobsHistoryLimit": 3})
    touch(s, "deploy/orders")
    fails_with(s, "cronjob/prune-orders", "error while loading shared libraries")


@incident("deploy/portal", source=GITHUB + "overhangio/tutor/pull/451")
def session_cookie_outgrows_proxy_buffer(s: Stage) -> None:
    """A healthy release of a backend sets a cookie that is larger than the header buffer of the proxy in front."""
    code = """from __main__ import Handler
end_headers = Handler.end_headers
def with_cookie(self):
    self.send_header("Set-Cookie", "session=" + "e" * {})
    end_headers(self)
Handler.end_headers = with_cookie
""" + IDLE_PYTHON
    install(s, *web(s, "deploy/accounts", "python", code.format(900)))
    install(s, *nginx(s, "portal", proxy_to("accounts")))
    settle(s, "deploy/portal", "svc/accounts")
    s.culprit.edit_container("deploy/accounts", image=image(s, "accounts", "1.3.0", "python", code.format(5200)))
    s.blame(s.culprit, "deploy/accounts")
    touch(s, "cm/portal")
    fails_with(s, "deploy/portal", "too big header")


@incident("deploy/billing", source=GITHUB + "dockstore/dockstore/issues/2168")
def migration_adds_mandatory_column(s: Stage) -> None:
    """A release's init container adds a mandatory column without a default, which the existing rows violate."""
    install_orders(s)
    first = sql_container(s, "migrate", "1.0.0", "alter table orders add column if not exists note text;\n")
    install(s, *web(s, "deploy/billing", pod={"initContainers": [first]}))
    touch(s, "secret/postgres", "svc/billing")
    second = sql_container(s, "migrate", "1.1.0", "alter table orders add column currency text not null;\n")
    s.culprit.edit_template("deploy/billing", spec={
        "initContainers": [second], "containers": [{"name": "billing", "image": s.images.push("billing", "1.1.0")}]})
    s.blame(s.culprit, "deploy/billing")
    touch(s, "deploy/orders")
    s.fails(lambda: init_container_says(s, "deploy/billing", "migrate", "contains null values"))


@incident("deploy/vault-api", source=GITHUB + "bitwarden/helm-charts/issues/250")
def chart_drops_the_registry(s: Stage) -> None:
    """A chart upgrade renders its images without their registry, so the node looks for them in the default one."""
    items = [*web(s, "deploy/vault-api"), *web(s, "deploy/vault-icons")]
    helm(s, s.owner, "passwords", "2025.2.0", *items)
    s.healthy("deploy/vault-api", "deploy/vault-icons")
    bookkeeping(s, "deploy/vault-api")
    for item in items[1::2]:
        container(item)["image"] = f"passwords/{item['metadata']['name']}:1.0.0"
    helm(s, s.culprit, "passwords", "2025.3.1", *items)
    s.blame(s.culprit, "passwords", "deploy/vault-api", "deploy/vault-icons")
    bookkeeping(s, "svc/vault-api")
    s.colleague().restart("deploy/vault-api")
    s.fails(lambda: s.pod_says("deploy/vault-api", "ImagePull"))


@incident("deploy/metrics-proxy", source=GITHUB + "grafana/mimir/pull/8497")
def chart_misplaces_a_directive(s: Stage) -> None:
    """A chart's new version renders a directive of nginx outside the block in which it is allowed."""
    items = nginx(s, "metrics-proxy", replicas=2)
    set_checksum(items[2], items[0])
    helm(s, s.owner, "metrics", "5.3.0", *items)
    s.healthy("deploy/metrics-proxy")
    bookkeeping(s, "cm/metrics-proxy", "svc/metrics-proxy")
    items[0]["data"]["nginx.conf"] = "client_max_body_size 500M;\n" + items[0]["data"]["nginx.conf"]
    set_checksum(items[2], items[0])
    container(items[2])["image"] = s.images.push("metrics-proxy", "1.0.1")
    helm(s, s.culprit, "metrics", "5.4.0", *items)
    s.blame(s.culprit, "metrics", "cm/metrics-proxy", "deploy/metrics-proxy")
    s.colleague().scale("deploy/metrics-proxy", 3)
    fails_with(s, "deploy/metrics-proxy", "directive is not allowed here")


@incident("deploy/devices", source=GITHUB + "fleetdm/fleet/issues/6424")
def tls_is_on_but_probes_are_plain(s: Stage) -> None:
    """A chart's value turns on TLS for a server, while its probes still speak plain HTTP."""
    alive = {"httpGet": {"path": "/healthz", "port": 8080}, "periodSeconds": 3, "timeoutSeconds": 3,
             "initialDelaySeconds": 5}
    items = nginx(s, "devices", livenessProbe=alive)
    install(s, secret("secret/devices-tls", **key_pair(s, ["devices"])))
    helm(s, s.owner, "inventory", "4.16.0", *items)
    s.healthy("deploy/devices")
    touch(s, "secret/devices-tls", "svc/devices")
    text = nginx_files("ssl_certificate /tls/tls.crt;\n    ssl_certificate_key /tls/tls.key;\n    return 200;")
    items[0]["data"]["nginx.conf"] = text["nginx.conf"].replace("listen 8080", "listen 8080 ssl")
    pod_spec(items[2])["volumes"].append({"name": "tls", "secret": {"secretName": "devices-tls"}})
    container(items[2])["volumeMounts"].append({"name": "tls", "mountPath": "/tls"})
    helm(s, s.culprit, "inventory", "4.16.1", *items)
    s.blame(s.culprit, "inventory", "cm/devices", "deploy/devices")
    bookkeeping(s, "deploy/devices")
    s.fails(lambda: s.crashes("deploy/devices") and s.warned("statuscode: 400"))


@incident("deploy/thumbnails", source=GITHUB + "Dynatrace/dynatrace-operator/issues/1151")
def commit_limits_local_storage(s: Stage) -> None:
    """A commit limits a pod's ephemeral storage to less than its cache takes, and the kubelet evicts it."""
    flux = Flux(s, "media")
    code = "require('fs').writeFileSync('/cache/sprites', Buffer.alloc(30e6, 1));\n" + IDLE_NODE
    items = web(s, "deploy/thumbnails", "node", code, env=JSON_LOG, resources={"requests": {"memory": "48Mi"}},
                volumeMounts=[{"name": "cache", "mountPath": "/cache"}],
                pod={"volumes": [{"name": "cache", "emptyDir": {}}]})
    flux.push("Add the thumbnails", *items)
    s.healthy("deploy/thumbnails")
    bookkeeping(s, "svc/thumbnails", "deploy/thumbnails")
    container(items[1])["resources"]["limits"] = {"memory": "256Mi", "ephemeral-storage": "10Mi"}
    s.blame(flux.push("Set the limits that the linter asks for", *items), "deploy/thumbnails", flux.name)
    bookkeeping(s, "svc/thumbnails")
    items[0]["metadata"]["annotations"] = {"prometheus.io/scrape": "true"}
    flux.push("Scrape the thumbnails", *items)
    s.fails(lambda: s.pod_says("deploy/thumbnails", "ephemeral local storage"))


@incident("ds/node-report", source=GITHUB + "hjacobs/kube-resource-report/issues/146")
def unprivileged_user_keeps_port_80(s: Stage) -> None:
    """A DaemonSet is made to run as an ordinary user, who may not listen on its port 80."""
    install(s, config("cm/node-report", INTERVAL="60"), *web(
        s, "ds/node-report", args=["--listen=:80"], envFrom=from_config("node-report"),
        ports=[{"name": "http", "containerPort": 80}],
        readinessProbe={"httpGet": {"port": "http"}, "periodSeconds": 1, "timeoutSeconds": 3}))
    touch(s, "cm/node-report")
    s.culprit.edit_template("ds/node-report", spec={"securityContext": {"runAsNonRoot": True, "runAsUser": 1000}})
    s.blame(s.culprit, "ds/node-report")
    touch(s, "svc/node-report")
    s.release(s.colleague(), "ds/node-report")
    s.fails(lambda: logged(s, "ds/node-report", "bind: permission denied"))
