"""Failures whose cause is outside the cluster's API, amid harmless changes."""
import atexit
import fcntl
import json
import socket
import ssl
import subprocess
import time

from images import TAG
from objects import RECREATE, from_config, volume
from outside import ADDRESS, Server, certificate
from stage import Stage, incident

from ..common import config, container, install
from ..programs import (GITHUB, JSON_LOG, PYTHON_CLIENT, cart, fails_with, image, logged, nginx, redis, settle, touch,
                        web)
from .parts import authority, init_container_says, pod_spec


def unpublish(s: Stage, name: str) -> None:
    """Removes an image's tag from the registry."""
    layout, label = s.images.layout, {TAG: name.replace("/", "_").replace(":", "_")}
    with (layout / "oci-layout").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        index = json.loads((layout / "index.json").read_text())
        index["manifests"] = [entry for entry in index["manifests"] if entry["annotations"] != label]
        (layout / "index.new").write_text(json.dumps(index))
        (layout / "index.new").replace(layout / "index.json")


@incident("deploy/cart", source=GITHUB + "KBVE/kbve/pull/11825")
def vendor_withdraws_its_images(s: Stage) -> None:
    """A vendor deletes the tag of a cache's image, which shows when an eviction makes the node pull it again."""
    items = redis(s, "sts/cache", imagePullPolicy="Always")
    install(s, *items)
    install(s, *cart(s))
    settle(s, "deploy/cart", "svc/cache")
    unpublish(s, container(items[1])["image"])
    s.colleague().evict("sts/cache")
    s.fails(lambda: s.pod_says("sts/cache", "ImagePull") and logged(s, "deploy/cart", "Error"))


@incident("deploy/invoices", source=GITHUB + "qonto/database-monitoring-framework/pull/15")
def provider_rotates_its_authority(s: Stage) -> None:
    """A provider moves its endpoint to a new certificate authority, which the mounted bundle does not have."""
    def use(name: str) -> None:
        tls.load_cert_chain(*certificate(s.dir, f"endpoint-{name}", "-addext", f"subjectAltName=IP:{ADDRESS}",
                                         *authority(s, name)))

    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    use("root-2019")
    provider = Server(8091, tls=tls)
    install(s, config("cm/provider-ca", **{"bundle.pem": (s.dir / "root-2019.crt").read_text()}),
            config("cm/invoices", UPSTREAM_URL=f"{provider.url}/query", SSL_CERT_FILE="/trust/bundle.pem"),
            *web(s, "deploy/invoices", "python", PYTHON_CLIENT, envFrom=from_config("invoices"),
                 **volume("/trust", configMap={"name": "provider-ca"})))
    settle(s, "cm/invoices", "deploy/invoices", "svc/invoices")
    s.stopped.wait(8)
    use("root-g1")
    fails_with(s, "deploy/invoices", "CERTIFICATE_VERIFY_FAILED")


@incident("deploy/cart", source=GITHUB + "artsy/force/issues/1089")
def hosted_cache_runs_out_of_clients(s: Stage) -> None:
    """A program outside the cluster takes all connections of a hosted Redis, and somebody restarts a client in vain."""
    hosted = subprocess.Popen(["redis-server", "--bind", ADDRESS, "--port", "9305", "--protected-mode", "no",
                               "--maxclients", "20", "--save", ""], cwd=s.dir, stdout=subprocess.DEVNULL)
    atexit.register(hosted.kill)
    install(s, config("cm/cart", REDIS_PORT="9305"), *cart(s, {"REDIS_HOST": ADDRESS}, envFrom=from_config("cart")))
    touch(s, "svc/cart", "cm/cart")
    s.stopped.wait(5)
    leaked: list[socket.socket] = []
    s.keep_doing(lambda: leaked.append(socket.create_connection((ADDRESS, 9305), 2)) if len(leaked) < 600 else None,
                 0.1)
    fails_with(s, "deploy/cart", "max number of clients")
    s.colleague().restart("deploy/cart")
    s.stopped.wait(5)


@incident("deploy/graphs", source=GITHUB + "k8ssandra/k8ssandra/issues/1159")
def plugin_site_is_down_at_start(s: Stage) -> None:
    """The site from which each new pod downloads a plugin goes down, and a harmless rollout follows."""
    site = Server(8091)
    items = nginx(s, "graphs", spec=RECREATE)
    pod_spec(items[2])["initContainers"] = [{"name": "plugins", "image": image(s, "curl", "7.88", "curl"),
                                             "args": ["-fsS", "-o", "/tmp/panel.zip", f"{site.url}/plugins/panel"]}]
    install(s, *items)
    touch(s, "cm/graphs", "svc/graphs")
    site.stop()
    s.colleague().set_env("deploy/graphs", "DEFAULT_THEME", "light")
    s.fails(lambda: init_container_says(s, "deploy/graphs", "plugins", "Failed to connect"))


@incident("deploy/profiles", source="https://www.vdnt.click/blog/k8s-liveness-probes")
def slow_database_trips_liveness(s: Stage) -> None:
    """A hosted database becomes slow, and a liveness probe that has always depended on it kills all replicas."""
    def slowly(path: str, authorization: str, body: bytes) -> tuple[int, bytes]:
        time.sleep(5)
        return 200, b"ok"

    database = Server(8091)
    install(s, config("cm/profiles", UPSTREAM_URL=f"{database.url}/query", **JSON_LOG), *web(
        s, "deploy/profiles", envFrom=from_config("profiles"), replicas=2,
        livenessProbe={"httpGet": {"path": "/healthz", "port": 8080}, "periodSeconds": 3, "timeoutSeconds": 3}))
    settle(s, "deploy/profiles", "cm/profiles")
    s.colleague().scale("deploy/profiles", 3)
    s.healthy("deploy/profiles")
    s.stopped.wait(6)
    database.respond = slowly
    s.fails(lambda: s.crashes("deploy/profiles") and logged(s, "deploy/profiles", "Client.Timeout"))
