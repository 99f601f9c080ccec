"""Permissions and admission."""
import time

from api import NAMESPACE, Json
from objects import from_config, pod_webhook
from robots import helm
from stage import Stage, incident

from ..common import bookkeeping, config, install
from ..programs import GITHUB, JSON_LOG, fails_with, nginx, settle, touch, web
from ..tenth.parts import api_client, api_settings, reader
from .parts import admission_server, shorten_history


@incident("deploy/background-controller", source=GITHUB + "kyverno/kyverno/pull/8721")
def role_names_what_it_may_list(s: Stage) -> None:
    """A chart upgrade restricts a Role to one named ConfigMap, which forbids the list that a controller needs."""
    name = "background-controller"
    items = [*reader(name, "", "configmaps"), *web(
        s, f"deploy/{name}", env={**api_settings(f"/api/v1/namespaces/{NAMESPACE}/configmaps?limit=1"), **JSON_LOG},
        pod={"serviceAccountName": name})]
    helm(s, s.owner, "policies", "3.0.5", *items)
    s.healthy(f"deploy/{name}")
    bookkeeping(s, f"rolebinding/{name}")
    s.colleague().restart(f"deploy/{name}")
    s.healthy(f"deploy/{name}")
    items[1]["rules"][0]["resourceNames"] = ["policy-settings"]
    helm(s, s.culprit, "policies", "3.1.0", *items)
    s.blame(s.culprit, "policies", f"role/{name}")
    bookkeeping(s, f"sa/{name}")
    fails_with(s, f"deploy/{name}", "is forbidden")


@incident("deploy/stack-operator", source=GITHUB + "pulumi/pulumi-kubernetes-operator/issues/279")
def operator_watches_all_namespaces(s: Stage) -> None:
    """An operator's namespace is cleared so that it watches them all, although its Role covers only one."""
    s.define("Stack", "stacks.corp.example/v1")
    code = ('import os\nplace = os.environ["WATCH_NAMESPACE"]\nscope = f"namespaces/{place}/" if place else ""\n'
            + api_client('/apis/stacks.corp.example/v1/" + scope + "stacks'))
    install(s, *reader("stack-operator", "stacks.corp.example", "stacks"),
            config("cm/stack-operator", WATCH_NAMESPACE=NAMESPACE, WORKERS="2"),
            *web(s, "deploy/stack-operator", "python", code, envFrom=from_config("stack-operator"),
                 pod={"serviceAccountName": "stack-operator"}))
    s.colleague().patch("cm/stack-operator", data={"WORKERS": "4"})
    s.culprit.patch("cm/stack-operator", data={"WATCH_NAMESPACE": ""})
    s.culprit.restart("deploy/stack-operator")
    s.blame(s.culprit, "cm/stack-operator")
    s.colleague().patch("role/stack-operator",
                        rules=reader("stack-operator", "stacks.corp.example", "stacks", "stacks/status")[1]["rules"])
    touch(s, "svc/stack-operator")
    fails_with(s, "deploy/stack-operator", "at the cluster scope")


@incident("deploy/invitations", source=GITHUB + "devantler-tech/platform/pull/2432")
def webhook_gets_too_little_time(s: Stage) -> None:
    """A webhook's timeout is lowered below the time that it takes to verify an image's signature."""
    def verify(pod: Json) -> Json:
        time.sleep(2)
        return {}

    ref = "validatingwebhookconfiguration/signatures"
    hook = pod_webhook("signatures", NAMESPACE, admission_server(s, "signatures.corp.example", verify))
    hook["webhooks"][0].update(timeoutSeconds=10, objectSelector={"matchLabels": {"app": "invitations"}})
    install(s, hook, *nginx(s, "invitations"))
    bookkeeping(s, ref)
    s.culprit.patch(ref, webhooks=[{**hook["webhooks"][0], "timeoutSeconds": 1}])
    s.blame(s.culprit, ref)
    touch(s, "cm/invitations", "svc/invitations")
    s.release(s.colleague(), "deploy/invitations", "1.14.1")
    s.fails(lambda: s.warned("failed calling webhook"))


@incident("deploy/converter", source=GITHUB + "kubernetes-sigs/security-profiles-operator/issues/878")
def seccomp_profile_is_not_on_the_node(s: Stage) -> None:
    """A workload is given a seccomp profile that nobody has installed on the node."""
    install(s, config("cm/converter", FORMATS="pdf"), *web(s, "deploy/converter", envFrom=from_config("converter")))
    s.colleague().edit_container("deploy/converter", securityContext={"allowPrivilegeEscalation": False})
    settle(s, "cm/converter")
    s.healthy("deploy/converter")
    s.culprit.edit_container("deploy/converter", securityContext={
        "seccompProfile": {"type": "Localhost", "localhostProfile": "operator/profiles/converter.json"}})
    s.blame(s.culprit, "deploy/converter")
    shorten_history(s, "deploy/converter")
    s.release(s.colleague(), "deploy/converter")
    s.fails(lambda: s.pod_says("deploy/converter", "cannot load seccomp profile"))
