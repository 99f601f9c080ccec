"""Variables and configuration files."""
import json

from objects import from_config, volume
from robots import Flux, helm
from stage import Stage, incident

from ..common import bookkeeping, config, install, reloader
from ..eleventh.parts import request_memory
from ..programs import (GITHUB, JSON_LOG, NODE_CLIENT, REDIS_CLIENT, fails_with, nginx, nginx_files, redis, settle,
                        touch, web)
from ..tenth.parts import IDLE_NODE, IDLE_PYTHON, pod_spec
from .parts import caller


@incident("deploy/photos", source=GITHUB + "immich-app/immich/issues/20295")
def time_zone_becomes_empty(s: Stage) -> None:
    """A shared time zone is emptied, which crashes a scheduler at its next harmless release."""
    code = "new Intl.DateTimeFormat('en', { timeZone: process.env.TZ });\n" + IDLE_NODE
    install(s, config("cm/common", TZ="UTC", LANG="C"), config("cm/photos", THUMBNAIL="256"),
            *web(s, "deploy/photos", "node", code, envFrom=from_config("common") + from_config("photos")))
    touch(s, "cm/common")
    s.culprit.patch("cm/common", data={"TZ": ""})
    s.blame(s.culprit, "cm/common")
    s.colleague().patch("cm/photos", data={"THUMBNAIL": "320"})
    s.stopped.wait(8)
    s.release(s.colleague(), "deploy/photos", "1.136.0")
    fails_with(s, "deploy/photos", "Invalid time zone")


@incident("deploy/persister", source=GITHUB + "dojot/dojot/issues/1241")
def log_level_is_in_lower_case(s: Stage) -> None:
    """A log level is written in lower case, and a reloader restarts the program that cannot read it."""
    code = 'import logging, os\nlogging.root.setLevel(os.environ["LOG_LEVEL"])\n' + IDLE_PYTHON
    install(s, config("cm/persister", LOG_LEVEL="INFO", FLUSH_SECONDS="5"),
            *web(s, "deploy/persister", "python", code, envFrom=from_config("persister")))
    reloader(s, "cm/persister", "deploy/persister")
    s.colleague().patch("cm/persister", data={"FLUSH_SECONDS": "10"})
    s.stopped.wait(3)
    settle(s, "deploy/persister")
    s.culprit.patch("cm/persister", data={"LOG_LEVEL": "warning"})
    s.blame(s.culprit, "cm/persister")
    touch(s, "svc/persister")
    fails_with(s, "deploy/persister", "Unknown level")


@incident("deploy/hook", source=GITHUB + "kubernetes/test-infra/pull/10911")
def presets_share_a_label(s: Stage) -> None:
    """A refactoring gives two presets one label, which a server rejects when it next starts."""
    code = """import json
seen = set()
for preset in json.load(open("/etc/jobs/presets.json")):
    if preset["label"] in seen: raise ValueError(f"duplicated preset label : {preset['label']}")
    seen.add(preset["label"])
""" + IDLE_PYTHON

    def presets(*labels: str) -> dict[str, str]:
        return {"presets.json": json.dumps([{"label": label, "id": i} for i, label in enumerate(labels)], indent=1)}

    install(s, config("cm/job-config", **presets("cloud-test", "cloud-scale")),
            *web(s, "deploy/hook", "python", code, env=JSON_LOG,
                 **volume("/etc/jobs", configMap={"name": "job-config"})))
    s.colleague().patch("cm/job-config", data=presets("cloud-test", "cloud-scale", "ssh"))
    settle(s, "deploy/hook")
    s.culprit.patch("cm/job-config", data=presets("cloud", "cloud", "ssh"))
    s.blame(s.culprit, "cm/job-config")
    s.colleague().patch("cm/job-config", data={"owners.txt": "testing\n"})
    s.colleague().evict("deploy/hook")
    fails_with(s, "deploy/hook", "duplicated preset")


@incident("deploy/datasets", source=GITHUB + "gdcc/dataverse-kubernetes/issues/194")
def base_applies_an_empty_config(s: Stage) -> None:
    """A commit applies the empty ConfigMap of a base in place of the real one, and a scale-up shows it."""
    flux = Flux(s, "datasets")
    install(s, *redis(s))
    items = [config("cm/datasets", REDIS_HOST="cache", SITE_URL="https://data.corp.example", DOI_PREFIX="10.5072"),
             *web(s, "deploy/datasets", "python", REDIS_CLIENT, envFrom=from_config("datasets"))]
    flux.push("Add the datasets", *items)
    s.healthy("deploy/datasets")
    touch(s, "svc/cache")
    del items[0]["data"]
    s.blame(flux.push("Use the upstream base", *items), "cm/datasets", flux.name)
    bookkeeping(s, "deploy/datasets", "svc/datasets")
    items[2]["spec"]["replicas"] = 2
    flux.push("Run two replicas", *items)
    fails_with(s, "deploy/datasets", "KeyError")


@incident("sts/placement", source=GITHUB + "pingcap/tidb-operator/issues/2202")
def upgrade_deletes_the_old_config(s: Stage) -> None:
    """A chart upgrade deletes the ConfigMap that a partitioned StatefulSet's old pod needs when it is replaced."""
    items = [config("cm/placement-3f1a", LEASE="3"), *web(
        s, "sts/placement", spec={"updateStrategy": {"rollingUpdate": {"partition": 1}}}, replicas=2,
        **volume("/etc/placement", configMap={"name": "placement-3f1a"}))]
    helm(s, s.owner, "keyspace", "1.0.5", *items)
    s.healthy("sts/placement")
    touch(s, "svc/placement")
    items[0] = config("cm/placement-9c42", LEASE="5")
    pod_spec(items[2])["volumes"][0]["configMap"]["name"] = "placement-9c42"
    helm(s, s.culprit, "keyspace", "1.0.6", *items)
    s.blame(s.culprit, "keyspace", "cm/placement-3f1a")
    s.stopped.wait(10)
    bookkeeping(s, "sts/placement")
    s.colleague().delete("pod/placement-0")
    s.fails(lambda: s.warned('"placement-3f1a" not found') and s.pod_says("sts/placement", "ContainerCreating"))


@incident("deploy/editor", source=GITHUB + "alphagov/govuk-helm-charts/pull/1022")
def location_resets_the_host_header(s: Stage) -> None:
    """A header that is added in a proxy's location discards the inherited Host header, which the backend needs."""
    def routes(extra: str) -> str:
        return ("proxy_set_header Host publisher.corp.example;\n    location = /healthz { return 200; }\n"
                f"    location / {{ {extra}proxy_pass http://publisher; }}")

    install(s, *nginx(s, "publisher", "location = /healthz { return 200; }\n    location / { "
                                      "if ($host != publisher.corp.example) { return 421; } return 200; }"))
    install(s, *nginx(s, "front", routes("")))
    install(s, *caller(s, "editor", "http://front/documents", "node", NODE_CLIENT))
    request_memory(s, "deploy/publisher")
    s.healthy("deploy/publisher")
    s.culprit.patch("cm/front", data=nginx_files(routes("proxy_set_header X-Request-Id $request_id; ")))
    s.culprit.restart("deploy/front")
    s.blame(s.culprit, "cm/front")
    touch(s, "cm/publisher", "svc/editor")
    fails_with(s, "deploy/editor", "status code 421")
