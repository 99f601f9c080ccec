"""Programs, manifests and harmless changes that several files of this set use."""
import json
from typing import Any, Callable

from api import Json
from outside import Server, webhook
from stage import Stage

from ..common import container
from ..programs import nginx
from ..tenth.parts import pod_spec

CACHE = 'import os, redis\ncache = redis.Redis(os.getenv("REDIS_HOST", "cache"), socket_timeout=2)\n'
SMALL_REQUEST = {"requests": {"memory": "24Mi"}}


def mount(workload: Json, name: str, path: str, **source: Any) -> None:
    pod_spec(workload).setdefault("volumes", []).append({"name": name, **source})
    container(workload).setdefault("volumeMounts", []).append({"name": name, "mountPath": path})


def tls_server(s: Stage, name: str, **fields: Any) -> list[Json]:
    """Returns an nginx that serves HTTPS with the key pair of the Secret NAME-tls."""
    items = nginx(s, name, "listen 8443 ssl;\n    ssl_certificate /tls/tls.crt;\n"
                           "    ssl_certificate_key /tls/tls.key;\n    return 200;", **fields)
    items[1]["spec"]["ports"] = [{"name": "https", "port": 443, "targetPort": 8443}]
    mount(items[2], "tls", "/tls", secret={"secretName": f"{name}-tls"})
    return items


def admission_server(s: Stage, host: str, decide: Callable[[Json], Json]) -> Json:
    """Starts a webhook that allows each object, with the further fields from `decide`. Returns its clientConfig."""
    def respond(path: str, authorization: str, body: bytes) -> tuple[int, bytes]:
        review = json.loads(body)
        request = review.pop("request")
        review["response"] = {"uid": request["uid"], "allowed": True, **decide(request["object"])}
        return 200, json.dumps(review).encode()

    server, bundle = webhook(s.dir, host)
    server.respond = respond
    return {"url": server.url, "caBundle": bundle}


def token_server(token: str) -> Server:
    """Starts an API outside the cluster that accepts one token."""
    return Server(8091, lambda _, given, body: (200, b"ok") if given.endswith(token) else (401, b"invalid token"))


def request_memory(s: Stage, ref: str) -> None:
    """Has a colleague give a workload a small memory request, which replaces its pods."""
    s.colleague().edit_container(ref, resources=SMALL_REQUEST)


def shorten_history(s: Stage, ref: str) -> None:
    s.colleague().patch(ref, spec={"revisionHistoryLimit": 5})
