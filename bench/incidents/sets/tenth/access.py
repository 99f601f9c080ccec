"""Permissions, admission, and programs that depend on the Kubernetes API."""
import base64

from api import NAMESPACE, manifest, now, path_of, split
from objects import from_config, job_spec, pod_webhook, volume
from robots import ArgoCD, Flux
from stage import Stage, incident, is_ready

from ..common import bookkeeping, completes, config, install, secret
from ..programs import GITHUB, JSON_LOG, fails_with, image, nginx, settle, touch, web
from .parts import (ACCOUNT_FILES, API_SERVER, IDLE_PYTHON, api_client, api_settings, init_container_says, key_pair,
                    reader)

APPROVER = """import http.server, json, ssl, threading
class Review(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        review["response"] = {"uid": review.pop("request")["uid"], "allowed": True}
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(review).encode())
server, tls = http.server.ThreadingHTTPServer(("", 8443), Review), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("/tls/tls.crt", "/tls/tls.key")
server.socket = tls.wrap_socket(server.socket, server_side=True)
threading.Thread(target=server.serve_forever, daemon=True).start()
""" + IDLE_PYTHON


@incident("deploy/topology", source=GITHUB + "skyhook-io/radar/pull/868")
def release_lists_another_resource(s: Stage) -> None:
    """A release lists EndpointSlices instead of Endpoints, which its Role does not allow."""
    old = api_client(f"/api/v1/namespaces/{NAMESPACE}/endpoints")
    new = api_client(f"/apis/discovery.k8s.io/v1/namespaces/{NAMESPACE}/endpointslices")
    install(s, *reader("topology", "", "endpoints", "services"),
            *web(s, "deploy/topology", "python", old, pod={"serviceAccountName": "topology"}))
    s.colleague().patch("role/topology", rules=reader("topology", "", "endpoints", "services", "pods")[1]["rules"])
    bookkeeping(s, "sa/topology")
    s.culprit.edit_container("deploy/topology", image=image(s, "topology", "1.5.0", "python", new))
    s.blame(s.culprit, "deploy/topology")
    touch(s, "svc/topology")
    fails_with(s, "deploy/topology", "is forbidden")


@incident("deploy/config-sync", source=GITHUB + "FairwindsOps/rbac-manager/issues/428")
def account_is_created_anew(s: Stage) -> None:
    """A ServiceAccount is deleted and created again, which invalidates the token of the running pod."""
    install(s, *reader("config-sync", "", "configmaps"), *web(
        s, "deploy/config-sync", env=api_settings(f"/api/v1/namespaces/{NAMESPACE}/configmaps?limit=1"),
        pod={"serviceAccountName": "config-sync"}))
    settle(s, "deploy/config-sync", "rolebinding/config-sync")
    s.culprit.delete("sa/config-sync")
    s.culprit.create(manifest("sa/config-sync", imagePullSecrets=[{"name": "registry"}]))
    s.blame(s.culprit, "sa/config-sync")
    touch(s, "svc/config-sync")
    fails_with(s, "deploy/config-sync", "Unauthorized")


@incident("deploy/pod-janitor", source=GITHUB + "kubernetes-sigs/kustomize/issues/1377")
def overlay_leaves_subject_in_base_namespace(s: Stage) -> None:
    """A restructured overlay leaves the base's namespace in a RoleBinding's subject, so the account loses its role."""
    flux = Flux(s, "operations")
    items = [*reader("pod-janitor", "", "pods"), config("cm/pod-janitor", MAX_AGE="24h"), *web(
        s, "deploy/pod-janitor", env={**api_settings(f"/api/v1/namespaces/{NAMESPACE}/pods?limit=1"), **JSON_LOG},
        envFrom=from_config("pod-janitor"), pod={"serviceAccountName": "pod-janitor"})]
    flux.push("Add the janitor", *items)
    s.healthy("deploy/pod-janitor")
    settle(s, "deploy/pod-janitor", "role/pod-janitor")
    items[2]["subjects"][0]["namespace"] = "default"
    s.blame(flux.push("Share one base between the overlays", *items), "rolebinding/pod-janitor", flux.name)
    touch(s, "svc/pod-janitor")
    items[3]["data"]["MAX_AGE"] = "48h"
    flux.push("Keep finished pods for two days", *items)
    fails_with(s, "deploy/pod-janitor", "is forbidden")


@incident("deploy/redirector", source=GITHUB + "external-secrets/external-secrets/issues/4840")
def definition_stops_serving_old_version(s: Stage) -> None:
    """An updated CRD no longer serves the beta version, which a controller still requests."""
    s.define("Redirect", "web.corp.example/v1beta1")
    ref = "crd/redirects.web.corp.example"
    install(s, manifest("redirect/summer-sale", spec={"to": "/sale"}),
            *reader("redirector", "web.corp.example", "redirects"),
            *web(s, "deploy/redirector", "python", api_client(path_of("redirect/")),
                 pod={"serviceAccountName": "redirector"}))
    s.colleague().patch("redirect/summer-sale", spec={"to": "/offers"})
    settle(s, "deploy/redirector")
    beta, = s.admin.get(ref)["spec"]["versions"]
    s.culprit.patch(ref, spec={"versions": [{**beta, "served": False, "storage": False}, {**beta, "name": "v1"}]})
    s.blame(s.culprit, ref)
    bookkeeping(s, "role/redirector")
    fails_with(s, "deploy/redirector", "(404)")


@incident("deploy/reports", source=GITHUB + "y-scope/clp/issues/2043")
def awaited_job_is_collected(s: Stage) -> None:
    """A finished Job gets a time to live and disappears, although the init container of each new pod checks it."""
    s.owner.create(manifest("job/create-tables", spec=job_spec(
        "create-tables", s.images.push("create-tables", "1.0.0", "echo 'created 14 tables'"))))
    completes(s, "job/create-tables")
    script = (f'curl -sS --fail-with-body --cacert {ACCOUNT_FILES}/ca.crt '
              f'-H "Authorization: Bearer $(cat {ACCOUNT_FILES}/token)" {API_SERVER}{path_of("job/create-tables")}'
              "/status >/tmp/job || { cat /tmp/job; exit 1; }; grep -q '\"succeeded\": 1' /tmp/job")
    waiter = {"name": "wait-for-tables", "image": image(s, "curl", "7.88", "curl"), "command": ["sh", "-c", script]}
    install(s, *reader("reports", "batch", "jobs", "jobs/status"),
            *web(s, "deploy/reports", pod={"serviceAccountName": "reports", "initContainers": [waiter]}))
    settle(s, "deploy/reports")
    s.culprit.patch("job/create-tables", spec={"ttlSecondsAfterFinished": 5})
    s.blame(s.culprit, "job/create-tables")
    touch(s, "svc/reports", "role/reports")
    s.colleague().scale("deploy/reports", 2)
    s.fails(lambda: init_container_says(s, "deploy/reports", "wait-for-tables", "NotFound"))


@incident("deploy/catalog", source=GITHUB + "SparebankenVest/public-helm-charts/issues/32")
def webhook_service_gets_another_name(s: Stage) -> None:
    """A commit renames the Service of an admission webhook whose configuration keeps the old name."""
    s.namespace("guardrails")
    place, argo = split("guardrails/svc/")[0], ArgoCD(s, "guardrails")
    keys = key_pair(s, [f"image-policy-webhook.{place}.svc"])
    front, server = web(s, "guardrails/deploy/image-policy", "python", APPROVER,
                        **volume("/tls", secret={"secretName": "image-policy"}))
    front["metadata"]["name"] = "image-policy-webhook"
    front["spec"]["ports"] = [{"name": "https", "port": 443, "targetPort": 8443}]
    items = [secret("guardrails/secret/image-policy", **keys), front, server]
    argo.push("Add the image policy", *items)
    s.healthy("guardrails/deploy/image-policy")
    s.owner.create(pod_webhook("image-policy", NAMESPACE, {
        "service": {"namespace": place, "name": "image-policy-webhook"},
        "caBundle": base64.b64encode(keys["tls.crt"].encode()).decode()}))
    install(s, *nginx(s, "catalog"))
    bookkeeping(s, "validatingwebhookconfiguration/image-policy")
    front["metadata"]["name"] = "image-policy"
    s.blame(argo.push("Shorten the names", *items), "guardrails/svc/image-policy-webhook", argo.name)
    touch(s, "cm/catalog", "deploy/catalog")
    s.fails(lambda: s.warned('service "image-policy-webhook" not found'))


@incident("deploy/storefront", source=GITHUB + "kubernetes-sigs/aws-load-balancer-controller/issues/1205")
def nobody_opens_the_readiness_gate(s: Stage) -> None:
    """A load balancer's controller is scaled to zero, so the readiness gate of the next release stays closed."""
    gate, controller = "target-health.balancer.corp.example/storefront", "balancing/deploy/balancer-controller"
    robot = s.robot("balancing", "registrar", innocent=True)

    def register_targets() -> None:
        if not any(map(is_ready, robot.pods(controller))):
            return
        for pod in robot.pods("deploy/storefront"):
            if pod["status"].get("podIP") and all(c["type"] != gate for c in pod["status"]["conditions"]):
                condition = {"type": gate, "status": "True", "lastTransitionTime": now()}
                robot.call("PATCH", path_of(f"pod/{pod['metadata']['name']}") + "/status",
                           {"status": {"conditions": [condition]}}, "strategic-merge-patch+json")

    install(s, web(s, controller, pod={"serviceAccountName": "registrar"})[1])
    s.keep_doing(register_targets, 2)
    install(s, config("cm/storefront", BANNER="none"), *web(
        s, "deploy/storefront", envFrom=from_config("storefront"), pod={"readinessGates": [{"conditionType": gate}]}))
    touch(s, "svc/storefront")
    s.culprit.scale(controller, 0)
    s.blame(s.culprit, controller)
    touch(s, "cm/storefront")
    s.release(s.colleague(), "deploy/storefront")
    s.fails(lambda: s.pod_says("deploy/storefront", "ReadinessGatesNotReady"))
