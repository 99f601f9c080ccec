"""Permissions and admission."""
from api import NAMESPACE, Json
from objects import pod_webhook
from outside import webhook
from robots import ArgoCD, Flux
from stage import Stage, incident

from ..common import bookkeeping, install
from ..eleventh.parts import admission_server, request_memory, shorten_history
from ..programs import GITHUB, JSON_LOG, fails_with, nginx, settle, touch, web
from ..tenth.parts import api_client, api_settings, pod_spec, reader


@incident("deploy/endpoint-sync", source=GITHUB + "GoogleCloudPlatform/gke-autoneg-controller/issues/64")
def own_account_has_no_binding(s: Stage) -> None:
    """A commit gives a controller a ServiceAccount of its own, while its binding still names the default one."""
    name, argo = "endpoint-sync", ArgoCD(s, "endpoint-sync")
    account, role, binding = reader(name, "", "services")
    binding["subjects"][0]["name"] = "default"
    items = web(s, f"deploy/{name}", env={**api_settings(f"/api/v1/namespaces/{NAMESPACE}/services"), **JSON_LOG})
    argo.push("Add the controller", role, binding, *items)
    s.healthy(f"deploy/{name}")
    bookkeeping(s, f"role/{name}", f"rolebinding/{name}")
    pod_spec(items[1])["serviceAccountName"] = name
    s.blame(argo.push("Use a dedicated account", account, role, binding, *items), f"deploy/{name}", argo.name)
    touch(s, f"svc/{name}")
    fails_with(s, f"deploy/{name}", "is forbidden")


@incident("deploy/supervisor", source=GITHUB + "chef-boneyard/habitat-operator/issues/227")
def role_names_the_wrong_group(s: Stage) -> None:
    """A Role is replaced with an example that has Deployments in their former API group."""
    name = "supervisor"
    install(s, *reader(name, "apps", "deployments"), *web(
        s, f"deploy/{name}", "python", api_client(f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments?limit=1"),
        pod={"serviceAccountName": name}))
    settle(s, f"deploy/{name}", f"sa/{name}")
    s.culprit.patch(f"role/{name}", rules=reader(name, "extensions", "deployments", "replicasets")[1]["rules"])
    s.blame(s.culprit, f"role/{name}")
    bookkeeping(s, f"rolebinding/{name}")
    fails_with(s, f"deploy/{name}", "is forbidden")


@incident("deploy/vouchers", source=GITHUB + "kubewarden/adm-controller/issues/209")
def webhook_precedes_its_policy(s: Stage) -> None:
    """A webhook is registered for a policy that its server has not loaded, and blocks the next rollout."""
    server, bundle = webhook(s.dir, "policies.corp.example")
    server.fail(404)
    install(s, *nginx(s, "vouchers"))
    settle(s, "deploy/vouchers")
    s.culprit.create(pod_webhook("no-privileged", NAMESPACE,
                                 {"url": f"{server.url}/validate/no-privileged", "caBundle": bundle}))
    s.blame(s.culprit, "validatingwebhookconfiguration/no-privileged")
    touch(s, "cm/vouchers", "svc/vouchers")
    request_memory(s, "deploy/vouchers")
    s.fails(lambda: s.warned("failed calling webhook") and s.condition("deploy/vouchers", "ReplicaFailure") == "True")


@incident("deploy/toolbox", source=GITHUB + "kubernetes/kubernetes/issues/55924")
def pods_lose_a_mandatory_annotation(s: Stage) -> None:
    """A commit removes an annotation from a pod template, without which a webhook has always refused pods."""
    def decide(pod: Json) -> Json:
        if "department" in pod["metadata"].get("annotations", {}):
            return {}
        return {"allowed": False, "status": {"code": 403, "message": "need department annotation for pod"}}

    hook = pod_webhook("ownership", NAMESPACE, admission_server(s, "ownership.corp.example", decide))
    hook["webhooks"][0].update(timeoutSeconds=10, objectSelector={"matchLabels": {"app": "toolbox"}})
    flux, items = Flux(s, "toolbox"), nginx(s, "toolbox")
    install(s, hook)
    items[2]["spec"]["template"]["metadata"]["annotations"] = {"department": "support", "scrape": "true"}
    flux.push("Add the toolbox", *items)
    s.healthy("deploy/toolbox")
    bookkeeping(s, "validatingwebhookconfiguration/ownership")
    touch(s, "cm/toolbox")
    del items[2]["spec"]["template"]["metadata"]["annotations"]
    s.blame(flux.push("Remove the scraping annotations", *items), "deploy/toolbox", flux.name)
    shorten_history(s, "deploy/toolbox")
    s.fails(lambda: s.warned("need department annotation"))
