"""Builds the objects of the cases."""
from typing import Any

from case import Apply, Json, Objects
from images import REGISTRY

RBAC, GATEWAY = "rbac.authorization.k8s.io", "gateway.networking.k8s.io"
HOST, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
OTHER = "$NS-b"
VERSIONS = {kind: version for version, kinds in {
    "apps/v1": "Deployment ReplicaSet StatefulSet DaemonSet", "batch/v1": "Job CronJob",
    "policy/v1": "PodDisruptionBudget", "networking.k8s.io/v1": "Ingress NetworkPolicy",
    f"{RBAC}/v1": "Role RoleBinding ClusterRole ClusterRoleBinding", "scheduling.k8s.io/v1": "PriorityClass",
    "storage.k8s.io/v1": "StorageClass", "apiextensions.k8s.io/v1": "CustomResourceDefinition",
    "admissionregistration.k8s.io/v1": "MutatingWebhookConfiguration ValidatingWebhookConfiguration",
    "apiregistration.k8s.io/v1": "APIService", "discovery.k8s.io/v1": "EndpointSlice",
    f"{GATEWAY}/v1": "Gateway HTTPRoute", f"{GATEWAY}/v1beta1": "ReferenceGrant"}.items() for kind in kinds.split()}
CLUSTER_KINDS = {"Namespace", "Node", "PersistentVolume", "ClusterRole", "ClusterRoleBinding", "PriorityClass",
                 "StorageClass", "CustomResourceDefinition", "MutatingWebhookConfiguration",
                 "ValidatingWebhookConfiguration", "APIService"}
NEXT = {"image": f"{REGISTRY}/app:2"}
RECREATE = {"strategy": {"type": "Recreate"}}
NO_SURGE = {"strategy": {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}}


def make(kind: str, name: str, **fields: Any) -> Json:
    return {"apiVersion": VERSIONS.get(kind, "v1"), "kind": kind, "metadata": {"name": name}, **fields}


def meta(item: Json, **metadata: Any) -> Json:
    return {**item, "metadata": {**item["metadata"], **metadata}}


def elsewhere(*items: Json) -> list[Json]:
    return [make("Namespace", OTHER), *(meta(item, namespace=OTHER) for item in items)]


def managed(*items: Json) -> list[Json]:
    return [meta(item, labels={"part-of": "$NS"}) for item in items]


def prune(*items: Json) -> Apply:
    return Apply(managed(*items), ["--prune", "-l", "part-of=$NS"], "directory")


def task(**fields: Any) -> Json:
    """Returns a container that exits at once."""
    return {"name": "task", "image": f"{REGISTRY}/task:1", **fields}


def app(name: str = "web", replicas: int = 1, kind: str = "Deployment", labels: Json | None = None,
        container: Json | None = None, spec: Json | None = None, **pod: Any) -> Json:
    """Returns a workload whose program listens on $PORT, or on 8080."""
    main = {"name": "main", "image": f"{REGISTRY}/app:1", "ports": [{"name": "http", "containerPort": 8080}]}
    template: Json = {"metadata": {"labels": {"app": name, **(labels or {})}},
                      "spec": {"terminationGracePeriodSeconds": 0, "containers": [main | (container or {})], **pod}}
    if kind == "Pod":
        return meta(make(kind, name, spec=template["spec"]), **template["metadata"])
    count = {} if kind == "DaemonSet" else {"replicas": replicas}
    return make(kind, name, spec={**count, "selector": {"matchLabels": {"app": name}}, "template": template,
                                  **(spec or {})})


def caller(url: str, **options: Any) -> Json:
    return app("client", container={"env": [{"name": "BACKEND_URL", "value": url}]}, **options)


def job(name: str, container: Json | None = None, **pod: Any) -> Json:
    return make("Job", name, spec={"template": {"spec": {
        "restartPolicy": "Never", "containers": [task(**(container or {}))], **pod}}})


def cron_job(container: Json) -> Json:
    return make("CronJob", "backup",
                spec={"schedule": "17 3 * * 0", "jobTemplate": {"spec": job("", container)["spec"]}})


def service(name: str = "web", selector: Json | None = None, port: Json | None = None) -> Json:
    return make("Service", name, spec={"selector": selector or {"app": name},
                                       "ports": [port or {"name": "http", "port": 80, "targetPort": "http"}]})


def secret(name: str, *keys: str) -> Json:
    return make("Secret", name, data=dict.fromkeys(keys, "ZXhhbXBsZQ=="))


def config(name: str, *keys: str) -> Json:
    return make("ConfigMap", name, data=dict.fromkeys(keys, "example"))


def reads(name: str, key: str, **options: Any) -> Json:
    """Returns the fields of a container that takes a variable from a Secret."""
    return {"env": [{"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": name, "key": key, **options}}}]}


def mounts(name: str = "web", spec: Json | None = None, **source: Any) -> Json:
    return app(name, container={"volumeMounts": [{"name": "files", "mountPath": "/files"}]}, spec=spec,
               volumes=[{"name": "files", **source}])


def requests(memory: str) -> Json:
    return {"resources": {"requests": {"memory": memory}}}


def budget(name: str = "web", selector: Json | None = None, **spec: Any) -> Json:
    return make("PodDisruptionBudget", name, spec={"selector": {"matchLabels": selector or {"app": name}}, **spec})


def term(key: str, value: str) -> Json:
    return {"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]}


def volume(claim_name: str, place: Json | None = None) -> Json:
    return make("PersistentVolume", f"$NS-{claim_name}", spec={
        "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "disk",
        "persistentVolumeReclaimPolicy": "Delete", "claimRef": {"namespace": "$NS", "name": claim_name},
        "hostPath": {"path": f"/var/lib/volumes/$NS-{claim_name}", "type": "DirectoryOrCreate"},
        **({"nodeAffinity": {"required": {"nodeSelectorTerms": [place]}}} if place else {})})


def claim(name: str = "data", size: str = "1Gi", storage_class: str = "disk") -> Json:
    return make("PersistentVolumeClaim", name, spec={
        "accessModes": ["ReadWriteOnce"], "storageClassName": storage_class,
        "resources": {"requests": {"storage": size}}})


def database(replicas: int = 1, size: str = "1Gi", retention: Json | None = None, **pod: Any) -> Json:
    """Returns a StatefulSet whose first claim is data-db-0."""
    spec: Json = {"serviceName": "db", "volumeClaimTemplates": [claim(size=size)]}
    if retention:
        spec["persistentVolumeClaimRetentionPolicy"] = retention
    return app("db", replicas, "StatefulSet", container={"volumeMounts": [{"name": "data", "mountPath": "/data"}]},
               spec=spec, **pod)


def definition(kind: str = "Vault", group: str = "$NS.example.com", versions: str = "v1") -> Json:
    """The last of the versions is the one that is stored."""
    plural, names = f"{kind.lower()}s", versions.split()
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return meta(make("CustomResourceDefinition", f"{plural}.{group}", spec={
        "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
        "versions": [{"name": name, "served": True, "storage": name == names[-1], "schema": schema}
                     for name in names]}), annotations={"api-approved.kubernetes.io": "unapproved, a stand-in"})


def role(name: str, *resources: str, kind: str = "Role") -> Json:
    return make(kind, name, rules=[{"apiGroups": [group], "resources": [plural], "verbs": ["get", "list", "watch"]}
                                   for plural, _, group in (resource.partition(".") for resource in resources)])


def binding(target: Json, *namespaces: str) -> Json:
    """Grants a role to the ServiceAccount `operator` of each namespace."""
    name = target["metadata"]["name"]
    subjects: Objects = [{"kind": "ServiceAccount", "name": "operator", "namespace": namespace}
                         for namespace in namespaces or ["$NS"]]
    return make(f"{target['kind']}Binding", name, subjects=subjects,
                roleRef={"apiGroup": RBAC, "kind": target["kind"], "name": name})
