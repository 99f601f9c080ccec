"""Programs and manifests that several files of this set use."""
from typing import Any, Callable

from api import Json
from objects import from_secret
from stage import Stage

from ..common import container, install
from ..programs import redis, web


def guarded_redis(s: Stage, secret: str) -> list[Json]:
    """Returns a Redis that demands the password which the Secret has when its pod starts."""
    return redis(s, args=["--requirepass", "$(REDIS_PASSWORD)"], refs=[from_secret("REDIS_PASSWORD", secret, "auth")])


def caller(s: Stage, name: str, url: str, program: str = "go", code: str = "", **fields: Any) -> list[Json]:
    return web(s, f"deploy/{name}", program, code, env={"UPSTREAM_URL": url}, **fields)


def on_upgrade(s: Stage, ref: str, tag: str, act: Callable[[], object]) -> None:
    """Installs an operator's Deployment, and acts once for it when a pod of the version `tag` runs."""
    items, done = web(s, ref), list[bool]()
    install(s, *items)

    def reconcile() -> None:
        upgraded = f"{container(items[1])['image'].rpartition(':')[0]}:{tag}"
        if not done and any(pod["spec"]["containers"][0]["image"] == upgraded and pod["status"]["phase"] == "Running"
                            for pod in s.admin.pods(ref)):
            act()
            done.append(True)
    s.keep_doing(reconcile, 1)
