"""New versions of images and charts."""
from api import manifest
from images import REGISTRY
from layers import file_layer
from objects import RECREATE, from_config, volume
from robots import ArgoCD, Flux, helm
from stage import Stage, incident

from ..common import bookkeeping, config, container, install
from ..eleventh.parts import request_memory, shorten_history
from ..programs import GITHUB, PYTHON_CLIENT, fails_with, image, logged, nginx, settle, touch, web
from ..tenth.parts import IDLE_NODE, IDLE_PYTHON, api_client, reader, set_checksum
from .parts import caller


@incident("deploy/tool-server", source=GITHUB + "OneUptime/oneuptime/issues/2184")
def library_becomes_an_es_module(s: Stage) -> None:
    """A release has a library that is now an ES module, which its CommonJS code cannot load."""
    ref = "deploy/tool-server"
    install(s, config("cm/tool-server", REGION="eu"), *web(s, ref, "node", IDLE_NODE, replicas=2,
                                                           envFrom=from_config("tool-server")))
    touch(s, "cm/tool-server")
    s.colleague().set_env(ref, "NODE_OPTIONS", "--max-old-space-size=256")
    s.healthy(ref)
    image(s, "tool-server", "9.2.16", "node", "const sdk = require('./sdk.mjs');\n" + IDLE_NODE)
    library = file_layer(s.images, "app/sdk.mjs", "export const version = await Promise.resolve(2);\n")
    s.culprit.edit_container(ref, image=s.images.push("tool-server", "9.2.16", s.images.scripts["tool-server"],
                                                      [*s.images.layers["tool-server"], library]))
    s.blame(s.culprit, ref)
    touch(s, "svc/tool-server")
    fails_with(s, ref, "ERR_REQUIRE")


@incident("sts/passkeys", source=GITHUB + "hobbit44/pocket-id-helm/issues/15")
def tag_lacks_its_prefix(s: Stage) -> None:
    """A commit takes an image's tag from the version number, although the published tags begin with a letter."""
    flux = Flux(s, "identity")
    items = [config("cm/passkeys", APP_URL="https://id.corp.example"),
             *web(s, "sts/passkeys", envFrom=from_config("passkeys"))]
    container(items[2])["image"] = s.images.push("passkeys", "v0.51.1")
    flux.push("Add the passkeys", *items)
    s.healthy("sts/passkeys")
    touch(s, "cm/passkeys", "svc/passkeys")
    s.images.push("passkeys", "v0.52.0")
    container(items[2])["image"] = f"{REGISTRY}/passkeys:0.52.0"
    s.blame(flux.push("Update the passkeys to 0.52.0", *items), "sts/passkeys", flux.name)
    items[0]["data"]["SESSION_MINUTES"] = "90"
    flux.push("Lengthen the sessions", *items)
    bookkeeping(s, "sts/passkeys")
    s.fails(lambda: s.pod_says("sts/passkeys", "ImagePull"))


@incident("deploy/rule-checker", source=GITHUB + "cruise-automation/k-rail/issues/31")
def release_misreads_an_old_setting(s: Stage) -> None:
    """A release crashes on a log level that has always been in its configuration file."""
    load = 'import json, logging\nsettings = json.load(open("/config/config.json"))\n'
    argo, ref = ArgoCD(s, "rule-checker"), "deploy/rule-checker"
    items = [config("cm/rule-checker", **{"config.json": '{"log_level": "info", "report_only": true}'}),
             *web(s, ref, "python", load + 'logging.root.setLevel(settings["log_level"].upper())\n' + IDLE_PYTHON,
                  **volume("/config", configMap={"name": "rule-checker"}))]
    argo.push("Add the checker", *items)
    s.healthy(ref)
    items[0]["data"]["config.json"] = '{"log_level": "info", "report_only": false}'
    argo.push("Enforce the rules", *items)
    s.colleague().restart(ref)
    s.healthy(ref)
    container(items[2])["image"] = image(s, "rule-checker", "1.1.0", "python",
                                         load + 'logging.root.setLevel(settings["log_level"])\n' + IDLE_PYTHON)
    s.blame(argo.push("Update the checker to 1.1.0", *items), ref, argo.name)
    bookkeeping(s, "cm/rule-checker", "svc/rule-checker")
    fails_with(s, ref, "Unknown level")


@incident("deploy/landing", source=GITHUB + "growthbook/growthbook-proxy/issues/7")
def start_script_names_the_wrong_file(s: Stage) -> None:
    """A pipeline releases a flag server whose start script is wrong, and the server's client fails."""
    install(s, *web(s, "deploy/flags", "node", IDLE_NODE, spec=RECREATE))
    install(s, config("cm/landing", THEME="light"),
            *caller(s, "landing", "http://flags/features", "python", PYTHON_CLIENT, envFrom=from_config("landing")))
    settle(s, "cm/landing", "deploy/landing")
    script = s.images.scripts["flags"].replace("/app/server.js", "/app/dist/index.js")
    pipeline = s.robot("ci", "flags-pipeline")
    pipeline.edit_container("deploy/flags", image=s.images.push("flags", "1.0.9", script, s.images.layers["flags"]))
    s.blame(pipeline, "deploy/flags")
    touch(s, "svc/flags")
    s.fails(lambda: logged(s, "deploy/flags", "Cannot find module") and logged(s, "deploy/landing", "URLError"))


@incident("deploy/short-links", source=GITHUB + "YOURLS/charts/pull/476")
def chart_is_ahead_of_its_image(s: Stage) -> None:
    """A chart moves its container's port and probes, before the image that it uses has moved its port."""
    ref = "deploy/short-links"
    items = nginx(s, "short-links")
    container(items[2])["readinessProbe"]["httpGet"]["port"] = "http"
    helm(s, s.owner, "links", "7.1.0", *items)
    s.healthy(ref)
    touch(s, "cm/short-links")
    request_memory(s, ref)
    s.healthy(ref)
    container(items[2])["ports"] = [{"name": "http", "containerPort": 8880}]
    helm(s, s.culprit, "links", "8.0.0", *items)
    s.blame(s.culprit, "links", ref)
    touch(s, "svc/short-links")
    s.fails(lambda: s.warned("8880: connect: connection refused"))


@incident("deploy/storage-operator", source=GITHUB + "rook/rook/issues/4141")
def new_version_watches_the_nodes(s: Stage) -> None:
    """An operator's image is upgraded without its permissions, and the new version lists the nodes."""
    name = "storage-operator"
    install(s, *reader(name, "", "configmaps"), config(f"cm/{name}", DISCOVERY_MINUTES="60"),
            *web(s, f"deploy/{name}", "python", api_client("/version"), envFrom=from_config(name),
                 pod={"serviceAccountName": name}))
    s.colleague().patch(f"role/{name}", rules=reader(name, "", "configmaps", "events")[1]["rules"])
    s.culprit.edit_container(f"deploy/{name}", image=image(s, name, "1.1.2", "python", api_client("/api/v1/nodes")))
    s.blame(s.culprit, f"deploy/{name}")
    touch(s, f"cm/{name}", f"sa/{name}")
    fails_with(s, f"deploy/{name}", "nodes is forbidden")


@incident("deploy/dashboards", source=GITHUB + "bitnami/charts/issues/2074")
def probe_script_needs_a_newer_tool(s: Stage) -> None:
    """A chart's health script gets an option that the tool in the pinned image does not know."""
    ref, address = "deploy/dashboards", "http://127.0.0.1:8080/healthz"
    items = [manifest("cm/dashboards-health", data={"ping.sh": f"wget -qO- {address}\n"}),
             *web(s, ref, **volume("/health", configMap={"name": "dashboards-health"}), readinessProbe={
                 "exec": {"command": ["sh", "/health/ping.sh"]}, "periodSeconds": 2, "timeoutSeconds": 5})]
    set_checksum(items[2], items[0])
    helm(s, s.owner, "charts", "10.5.2", *items)
    s.healthy(ref)
    shorten_history(s, ref)
    items[0]["data"]["ping.sh"] = f"wget --retry-connrefused -qO- {address}\n"
    set_checksum(items[2], items[0])
    helm(s, s.culprit, "charts", "10.5.3", *items)
    s.blame(s.culprit, "charts", "cm/dashboards-health", ref)
    touch(s, "svc/dashboards")
    s.colleague().scale(ref, 2)
    s.fails(lambda: s.warned("unrecognized option"))
