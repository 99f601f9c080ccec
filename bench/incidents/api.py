"""Clients of the Kubernetes API, one for each person or robot, with the edits that people commonly make."""
import contextlib
import dataclasses
import datetime
import http.client
import json
import select
import ssl
from typing import Any

import tenant

Json = dict[str, Any]
NAMESPACE = tenant.namespace("shop")  # Objects are in this namespace unless they name another.


@dataclasses.dataclass(frozen=True)
class Kind:
    name: str
    version: str
    namespaced: bool = True

    @property
    def plural(self) -> str:
        word = self.name.lower()
        return word + "es" if word.endswith("s") else word[:-1] + "ies" if word.endswith("cy") else word + "s"


RBAC, ADMISSION = "rbac.authorization.k8s.io/v1", "admissionregistration.k8s.io/v1"
NETWORKING, GATEWAY = "networking.k8s.io/v1", "gateway.networking.k8s.io/v1"
# The keys are names that kubectl accepts. Stage.define adds custom resources.
KINDS = {
    "cm": Kind("ConfigMap", "v1"), "secret": Kind("Secret", "v1"), "svc": Kind("Service", "v1"),
    "pod": Kind("Pod", "v1"), "sa": Kind("ServiceAccount", "v1"), "pvc": Kind("PersistentVolumeClaim", "v1"),
    "quota": Kind("ResourceQuota", "v1"), "limits": Kind("LimitRange", "v1"), "event": Kind("Event", "v1"),
    "ns": Kind("Namespace", "v1", False), "node": Kind("Node", "v1", False),
    "deploy": Kind("Deployment", "apps/v1"), "sts": Kind("StatefulSet", "apps/v1"), "ds": Kind("DaemonSet", "apps/v1"),
    "job": Kind("Job", "batch/v1"), "cronjob": Kind("CronJob", "batch/v1"),
    "hpa": Kind("HorizontalPodAutoscaler", "autoscaling/v2"), "pdb": Kind("PodDisruptionBudget", "policy/v1"),
    "ingress": Kind("Ingress", NETWORKING), "netpol": Kind("NetworkPolicy", NETWORKING),
    "gateway": Kind("Gateway", GATEWAY), "httproute": Kind("HTTPRoute", GATEWAY),
    "referencegrant": Kind("ReferenceGrant", GATEWAY), "rolebinding": Kind("RoleBinding", RBAC),
    "clusterrole": Kind("ClusterRole", RBAC, False), "clusterrolebinding": Kind("ClusterRoleBinding", RBAC, False),
    "validatingwebhookconfiguration": Kind("ValidatingWebhookConfiguration", ADMISSION, False),
    "validatingadmissionpolicy": Kind("ValidatingAdmissionPolicy", ADMISSION, False),
    "validatingadmissionpolicybinding": Kind("ValidatingAdmissionPolicyBinding", ADMISSION, False),
    "sc": Kind("StorageClass", "storage.k8s.io/v1", False), "pc": Kind("PriorityClass", "scheduling.k8s.io/v1", False),
    "crd": Kind("CustomResourceDefinition", "apiextensions.k8s.io/v1", False),
}


def split(ref: str) -> tuple[str, str, str]:
    """Splits a reference, which is TYPE/NAME or NAMESPACE/TYPE/NAME. An empty name stands for the collection."""
    namespace, kind, name = [NAMESPACE, *ref.split("/")][-3:]
    return tenant.namespace(namespace), kind, tenant.object_name(kind, name)


def path_of(ref: str) -> str:
    namespace, key, name = split(ref)
    kind = KINDS[key]
    place = f"namespaces/{namespace}/" if kind.namespaced else ""
    return f"/api{'s' if '/' in kind.version else ''}/{kind.version}/{place}{kind.plural}/{name}".rstrip("/")


def manifest(ref: str, metadata: Json | None = None, **fields: Any) -> Json:
    namespace, key, name = split(ref)
    kind = KINDS[key]
    place = {"namespace": namespace} if kind.namespaced else {}
    return {"apiVersion": kind.version, "kind": kind.name, "metadata": {"name": name, **place, **(metadata or {})},
            **fields}


def ref_of(item: Json) -> str:
    key = next(key for key, kind in KINDS.items() if kind.name == item["kind"])
    return f"{item['metadata'].get('namespace', NAMESPACE)}/{key}/{item['metadata']['name']}"


def now() -> str:
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


class ApiError(Exception):
    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"{status} {text[:400]}")
        self.status = status


@dataclasses.dataclass
class User:
    name: str
    port: int
    tls: ssl.SSLContext
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    manager: str = "kubectl-edit"
    writes: int = 0
    idle: list[http.client.HTTPSConnection] = dataclasses.field(default_factory=list)

    def connect(self, timeout: float) -> http.client.HTTPSConnection:
        """Reuses a connection that the server has left open, because a handshake costs more than most requests."""
        with contextlib.suppress(IndexError):
            connection = self.idle.pop()
            if connection.sock and not select.select([connection.sock], [], [], 0)[0]:
                connection.sock.settimeout(timeout)
                return connection
            connection.close()
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=self.tls, timeout=timeout)

    def call(self, method: str, path: str, body: Any = None, media: str = "json") -> Json:
        result: Json = json.loads(self.request(method, path, body, media))
        return result

    def request(self, method: str, path: str, body: Any = None, media: str = "json", timeout: float = 30) -> str:
        connection = self.connect(timeout)
        if method in ("POST", "PATCH"):
            path += f"{'&' if '?' in path else '?'}fieldManager={self.manager}"
        agent = "kubectl/v1.36.0" if self.manager.startswith("kubectl") else f"{self.manager}/v1.0.0"
        try:
            connection.request(method, path, None if body is None else tenant.localize(json.dumps(body)),
                               {"Content-Type": f"application/{media}", "User-Agent": agent, **self.headers})
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        except BaseException:
            connection.close()
            raise
        self.idle.append(connection)
        if response.status >= 300:
            raise ApiError(response.status, f"{method} {path}: {text}")
        if method != "GET":
            self.writes += 1
            tenant.note_request(self.headers.get("Impersonate-User", self.name), method, path, text)
        return text

    def get(self, ref: str) -> Json:
        return self.call("GET", path_of(ref))

    def pods(self, ref: str) -> list[Json]:
        """Returns the pods of a workload that are not being deleted."""
        namespace, _, name = split(ref)
        found = self.call("GET", f"{path_of(f'{namespace}/pod/')}?labelSelector=app%3D{name}")["items"]
        return [pod for pod in found if "deletionTimestamp" not in pod["metadata"]]

    def create(self, *items: Json) -> None:
        for item in items:
            self.call("POST", path_of(ref_of(item)).rpartition("/")[0], item)

    def apply(self, *items: Json) -> None:
        for item in items:
            self.call("PATCH", path_of(ref_of(item)) + "?force=true", item, "apply-patch+yaml")

    def delete(self, ref: str) -> None:
        self.call("DELETE", path_of(ref))

    def patch(self, ref: str, **fields: Any) -> None:
        """Sends a JSON merge patch, in which a list replaces the whole list and None removes a field."""
        self.call("PATCH", path_of(ref), fields, "merge-patch+json")

    def set_status(self, ref: str, **status: Any) -> None:
        self.call("PATCH", path_of(ref) + "/status", {"status": status}, "merge-patch+json")

    def label(self, ref: str, key: str, value: str | None) -> None:
        self.patch(ref, metadata={"labels": {key: value}})

    def annotate(self, ref: str, key: str, value: str | None) -> None:
        self.patch(ref, metadata={"annotations": {key: value}})

    def scale(self, ref: str, replicas: int) -> None:
        self.call("PATCH", path_of(ref) + "/scale", {"spec": {"replicas": replicas}}, "merge-patch+json")

    def edit_template(self, ref: str, **template: Any) -> None:
        spec: Json = {"template": template}
        if split(ref)[1] == "cronjob":
            spec = {"jobTemplate": {"spec": spec}}
        self.call("PATCH", path_of(ref), {"spec": spec}, "strategic-merge-patch+json")

    def edit_container(self, ref: str, **fields: Any) -> None:
        self.edit_template(ref, spec={"containers": [{"name": split(ref)[2], **fields}]})

    def set_env(self, ref: str, name: str, value: str) -> None:
        self.edit_container(ref, env=[{"name": name, "value": value}])

    def restart(self, ref: str) -> None:
        self.edit_template(ref, metadata={"annotations": {"kubectl.kubernetes.io/restartedAt": now()}})

    def delete_pods(self, ref: str) -> None:
        for pod in self.pods(ref):
            self.delete(f"{split(ref)[0]}/pod/{pod['metadata']['name']}")

    def evict(self, ref: str) -> None:
        """Evicts one pod of a workload."""
        namespace, name = split(ref)[0], self.pods(ref)[0]["metadata"]["name"]
        self.call("POST", path_of(f"{namespace}/pod/{name}") + "/eviction",
                  {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name, "namespace": namespace}})
