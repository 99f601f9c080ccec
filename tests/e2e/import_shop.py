"""A namespace in use, for the tests of `logship import`. A cluster here is anything with the methods `call` and `get`
of cluster.Cluster, so that Kubernetes can be the source too."""
import json

from cluster import eventually

PASSWORD = "correct-horse-battery"
PLURALS = {"Endpoints": "endpoints", "NetworkPolicy": "networkpolicies"}
CLUSTER_SCOPED = {"Namespace", "CustomResourceDefinition", "ClusterRole", "ClusterRoleBinding", "PriorityClass",
                  "StorageClass", "PersistentVolume", "ValidatingWebhookConfiguration", "APIService"}
RBAC = "rbac.authorization.k8s.io/v1"
MERGE = {"Content-Type": "application/merge-patch+json"}


def make(version, kind, name, namespace="shop", metadata=None, **fields):
    place = {} if kind in CLUSTER_SCOPED else {"namespace": namespace}
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **place, **(metadata or {})}, **fields}


def path_of(o):
    version, kind, namespace = o["apiVersion"], o["kind"], o["metadata"].get("namespace")
    plural = PLURALS.get(kind, kind.lower() + ("es" if kind.endswith("s") else "s"))
    place = f"namespaces/{namespace}/" if namespace else ""
    return f"/api{'s' if '/' in version else ''}/{version}/{place}{plural}/{o['metadata']['name']}"


def try_apply(cluster, o, manager="deployer"):
    return cluster.call("PATCH", f"{path_of(o)}?fieldManager={manager}", o,
                        headers={"Content-Type": "application/apply-patch+yaml"})


def apply(cluster, o, manager="deployer"):
    status, stored = try_apply(cluster, o, manager)
    assert status in (200, 201), (status, stored)
    return stored


def merge(cluster, path, change):
    status, stored = cluster.call("PATCH", path, change, headers=MERGE)
    assert status == 200, (status, stored)


def owned_by(owner):
    return {"ownerReferences": [{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True,
                                 "name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"]}]}


def template(app, image="busybox:1", **spec):
    return {"metadata": {"labels": {"app": app}}, "spec": {"containers": [{"name": "main", "image": image}], **spec}}


def workload(kind, name, image="busybox:1", namespace="shop", pod=None, **spec):
    return make("apps/v1", kind, name, namespace, spec={
        "selector": {"matchLabels": {"app": name}}, "template": template(name, image, **(pod or {})), **spec})


def service(name, namespace="shop", port=None, **spec):
    return make("v1", "Service", name, namespace, spec={"ports": [{"port": 80, **(port or {})}], **spec})


def crd(kind, schema=None):
    plural = kind.lower() + "s"
    schema = schema or {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    return make("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.example.com", spec={
        "group": "example.com", "scope": "Namespaced", "names": {"plural": plural, "kind": kind},
        "versions": [{"name": "v1", "served": True, "storage": True, "subresources": {"status": {}},
                      "schema": {"openAPIV3Schema": schema}}]})


def claim(name, storage_class, mode="ReadWriteOnce", **spec):
    return make("v1", "PersistentVolumeClaim", name, spec={
        "storageClassName": storage_class, "accessModes": [mode], "resources": {"requests": {"storage": "1Gi"}},
        **spec})


def volume(name, storage_class, mode, metadata=None, **spec):
    return make("v1", "PersistentVolume", name, metadata=metadata, spec={
        "storageClassName": storage_class, "accessModes": [mode], "capacity": {"storage": "1Gi"}, **spec})


def web(image):
    return workload("Deployment", "web", image, pod={"priorityClassName": "urgent"}, replicas=2)


DATABASE = make("example.com/v1", "Database", "orders", spec={"size": 1})
JOB = make("batch/v1", "Job", "migrate", spec={"template": template("migrate", restartPolicy="Never")})
POD = make("v1", "Pod", "toolbox", spec=template("toolbox")["spec"])
TOKEN = make("v1", "Secret", "ci", type="kubernetes.io/service-account-token",
             metadata={"annotations": {"kubernetes.io/service-account.name": "operator"}})
WEBHOOK = make("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "shop", webhooks=[{
    "name": "hook.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "failurePolicy": "Fail",
    "clientConfig": {"service": {"namespace": "shop", "name": "hook"}},
    "rules": [{"operations": ["DELETE"], "apiGroups": ["example.com"], "apiVersions": ["*"], "resources": ["*"]}]}])
# These objects arrive unchanged.
PLAIN = [
    make("v1", "Namespace", "shop", metadata={"labels": {"pod-security.kubernetes.io/enforce": "baseline"}}),
    crd("Database"), crd("Backup"),
    make("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=7),
    make("storage.k8s.io/v1", "StorageClass", "fast", provisioner="disks.example.com"),
    make("v1", "ServiceAccount", "operator"),
    make(RBAC, "ClusterRole", "operator", rules=[{"apiGroups": ["example.com"], "resources": ["*"], "verbs": ["*"]}]),
    make(RBAC, "ClusterRoleBinding", "operator",
         roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "operator"},
         subjects=[{"kind": "ServiceAccount", "namespace": "shop", "name": "operator"}]),
    make("v1", "ConfigMap", "settings", data={"color": "red"}),
    service("web", port={"nodePort": 30080}, type="NodePort", clusterIP="10.96.3.3", selector={"app": "web"}),
    service("db", clusterIP="None", selector={"app": "db"}),
    service("public", type="LoadBalancer", externalTrafficPolicy="Local", selector={"app": "web"}),
    service("partner", type="ExternalName", externalName="partner.example.com"),
    make("networking.k8s.io/v1", "Ingress", "web", spec={
        "defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}),
    make("networking.k8s.io/v1", "Ingress", "admin",
         metadata={"annotations": {"ingress.kubernetes.io/auth-type": "basic"}},
         spec={"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}),
    make("policy/v1", "PodDisruptionBudget", "web", spec={
        "minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}),
    make("autoscaling/v2", "HorizontalPodAutoscaler", "db", spec={
        "maxReplicas": 1, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db"}}),
    workload("DaemonSet", "agent"),
    service("hook", selector={"app": "web"}),
    service("mainframe"),
    make("v1", "Endpoints", "mainframe", subsets=[{"addresses": [{"ip": "192.0.2.7"}], "ports": [{"port": 80}]}]),
    workload("StatefulSet", "db", serviceName="db"),
    make("batch/v1", "CronJob", "report", spec={
        "schedule": "0 0 29 2 *", "jobTemplate": {"spec": {"template": template("report", restartPolicy="Never")}}}),
    make("networking.k8s.io/v1", "NetworkPolicy", "closed", spec={"podSelector": {}}),
]


def populate(cluster, finish_job):
    """finish_job(cluster) creates JOB and lets it succeed."""
    for o in PLAIN:
        apply(cluster, o)
    account = make("v1", "ServiceAccount", "default", imagePullSecrets=[{"name": "login"}])
    eventually(lambda: cluster.get(path_of(account)))
    apply(cluster, account)
    for revision in 1, 2:
        apply(cluster, web(f"busybox:{revision}"))
        eventually(lambda: len(cluster.get("/apis/apps/v1/namespaces/shop/replicasets")["items"]), equals=revision)
    apply(cluster, make("apps/v1", "Deployment", "web", metadata={"labels": {"team": "sales"}}), "labeler")
    database = eventually(lambda: apply(cluster, DATABASE))
    merge(cluster, path_of(DATABASE) + "/status?fieldManager=operator", {"status": {"initialized": True}})
    apply(cluster, make("v1", "Secret", "orders", metadata=owned_by(database), stringData={"password": PASSWORD}),
          "operator")
    for o in (POD, TOKEN, WEBHOOK, make("v1", "ConfigMap", "elsewhere", "default"),
              make(RBAC, "ClusterRole", "unrelated"),
              volume("share", "", "ReadWriteMany", nfs={"server": "192.0.2.9", "path": "/share"}),
              claim("share", "", "ReadWriteMany"),
              volume("disk", "fast", "ReadWriteOnce", {"annotations": {"pv.kubernetes.io/provisioned-by": "x"}},
                     csi={"driver": "disks.example.com", "volumeHandle": "7"}),
              claim("disk", "fast", volumeName="disk")):
        apply(cluster, o)
    for name in "share", "disk":
        eventually(lambda: cluster.get(path_of(claim(name, "")))["status"]["phase"], equals="Bound")
    finish_job(cluster)
    # The namespace has more ConfigMaps than this quota allows.
    apply(cluster, make("v1", "ResourceQuota", "lowered", spec={"hard": {"configmaps": "1"}}))
    eventually(lambda: cluster.get(path_of(TOKEN))["data"]["token"])


def managers(o):
    """An object's managedFields, with the names of its owners in place of their UIDs."""
    text = json.dumps(o["metadata"].get("managedFields", []), sort_keys=True)
    for owner in o["metadata"].get("ownerReferences", []):
        text = text.replace(owner["uid"], owner["name"])
    return sorted(json.loads(text), key=lambda entry: json.dumps(entry, sort_keys=True))


def check_copy(test, old, new):
    """`test` is a unittest.TestCase."""
    def both(o):
        return old.get(path_of(o)), new.get(path_of(o))

    for o in *PLAIN, web(""), DATABASE, JOB, WEBHOOK, make("v1", "Secret", "orders"):
        before, after = both(o)
        expected, found = managers(before), managers(after)
        if o["kind"] == "Ingress" and "annotations" in o["metadata"]:
            # Logship notes that it enforces the annotations, which a Kubernetes source has not done.
            notes = [entry for entry in found if entry["manager"] == "ingress-access-enforced"]
            test.assertEqual(1, len(notes))
            expected, found = ([entry for entry in side if entry not in notes] for side in (expected, found))
        test.assertEqual(expected, found, path_of(o))
        for field in ("data", "rules", "subsets", "webhooks") + (("spec",) if o is not JOB else ()):
            test.assertEqual(before.get(field), after.get(field), path_of(o))
    test.assertEqual("baseline", new.get(path_of(PLAIN[0]))["metadata"]["labels"]["pod-security.kubernetes.io/enforce"])
    test.assertEqual([{"name": "login"}], new.get(path_of(make("v1", "ServiceAccount", "default")))["imagePullSecrets"])
    test.assertEqual(*map(managers, both(POD)))
    database = new.get(path_of(DATABASE))
    test.assertEqual({"initialized": True}, database["status"])
    test.assertEqual(owned_by(database)["ownerReferences"],
                     new.get(path_of(make("v1", "Secret", "orders")))["metadata"]["ownerReferences"])
    test.assertNotEqual(*eventually(lambda: [secret["data"]["token"] for secret in both(TOKEN)]))
    for o in (make(RBAC, "ClusterRole", "unrelated"), make("v1", "ConfigMap", "elsewhere", "default"),
              volume("disk", "", "")):
        test.assertEqual(404, new.call("GET", path_of(o))[0], o)

    def revisions(cluster):
        return {o["metadata"]["name"]: (o["metadata"]["annotations"]["deployment.kubernetes.io/revision"],
                                        o["metadata"]["ownerReferences"][0]["name"])
                for o in cluster.get("/apis/apps/v1/namespaces/shop/replicasets")["items"]}
    test.assertEqual(revisions(old), revisions(new))
    eventually(lambda: new.get(path_of(claim("share", "")))["status"]["phase"], equals="Bound")
    test.assertNotIn("volumeName", new.get(path_of(claim("disk", "")))["spec"])
    job = new.get(path_of(JOB))
    test.assertIn("Complete", [condition["type"] for condition in job["status"]["conditions"]])
    test.assertFalse(job["spec"]["suspend"])
    test.assertEqual([], new.get("/api/v1/namespaces/shop/pods?labelSelector=app=migrate")["items"])
    test.assertEqual(200, try_apply(new, web("busybox:3"))[0])
    test.assertEqual(409, try_apply(new, web("busybox:4"), "stranger")[0])
