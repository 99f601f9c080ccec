"""The kinds without a test file of their own: created, read, patched and deleted, with Kubernetes' columns."""
import base64
import csv
import json
import re
import subprocess

from cluster import HERE, ClusterTest, kubectl_120, kubectl_current

POD = {"containers": [{"name": "main", "image": "busybox:1"}]}
TEMPLATE = {"metadata": {"labels": {"app": "x"}}, "spec": POD}
ONCE = {"metadata": {"labels": {"app": "x"}}, "spec": {**POD, "restartPolicy": "Never"}}
SELECTOR = {"matchLabels": {"app": "x"}}
GROUP = "rbac.authorization.k8s.io"
HOOK = {"name": "a.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
        "clientConfig": {"url": "https://example.com/hook"}}
RULES = {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}
ANY = {"rule": "RunAsAny"}
BACKEND = {"service": {"name": "web", "port": {"number": 80}}}


def signing_request():
    done = subprocess.run(["openssl", "req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout",
                           "/dev/null", "-subj", "/CN=me"], check=True, capture_output=True)
    return base64.b64encode(done.stdout).decode()


EVERYTHING = "create,delete,deletecollection,get,list,patch,update,watch"

# apiVersion, kind, name for kubectl, manifest, header of `kubectl get`
KINDS = [
    ("v1", "LimitRange", "limits", {"spec": {"limits": [{"type": "Container", "max": {"cpu": "1"}}]}},
     "NAME CREATED AT"),
    ("v1", "PersistentVolume", "pv",
     {"spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
               "hostPath": {"path": "/x"}}},
     "NAME CAPACITY ACCESS MODES RECLAIM POLICY STATUS CLAIM STORAGECLASS VOLUMEATTRIBUTESCLASS REASON AGE"),
    ("v1", "PersistentVolumeClaim", "pvc",
     {"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}},
     "NAME STATUS VOLUME CAPACITY ACCESS MODES STORAGECLASS VOLUMEATTRIBUTESCLASS AGE"),
    ("v1", "PodTemplate", "podtemplates", {"template": TEMPLATE},
     "NAME CONTAINERS IMAGES POD LABELS"),
    ("v1", "ResourceQuota", "quota", {"spec": {"hard": {"pods": "10"}}},
     "NAME REQUEST LIMIT AGE"),
    ("apps/v1", "ControllerRevision", "controllerrevisions", {"revision": 1, "data": {"a": 1}},
     "NAME CONTROLLER REVISION AGE"),
    ("apps/v1", "DaemonSet", "ds", {"spec": {"selector": SELECTOR, "template": TEMPLATE}},
     "NAME DESIRED CURRENT READY UP-TO-DATE AVAILABLE NODE SELECTOR AGE"),
    ("apps/v1", "Deployment", "deploy", {"spec": {"selector": SELECTOR, "template": TEMPLATE}},
     "NAME READY UP-TO-DATE AVAILABLE AGE"),
    ("apps/v1", "StatefulSet", "sts",
     {"spec": {"serviceName": "x", "selector": SELECTOR, "template": TEMPLATE}}, "NAME READY AGE"),
    ("autoscaling/v1", "HorizontalPodAutoscaler", "hpa.v1.autoscaling",
     {"spec": {"maxReplicas": 3, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment",
                                                    "name": "x"}}},
     "NAME REFERENCE TARGETS MINPODS MAXPODS REPLICAS AGE"),
    ("apiregistration.k8s.io/v1", "APIService", "apiservices",
     {"metadata": {"name": "v1.a.example.com"},
      "spec": {"group": "a.example.com", "version": "v1", "groupPriorityMinimum": 100,
               "versionPriority": 10, "service": {"namespace": "a", "name": "b"}}},
     "NAME SERVICE AVAILABLE AGE"),
    ("flowcontrol.apiserver.k8s.io/v1beta1", "FlowSchema", "flowschemas",
     {"spec": {"priorityLevelConfiguration": {"name": "x"}, "matchingPrecedence": 7}},
     "NAME PRIORITYLEVEL MATCHINGPRECEDENCE DISTINGUISHERMETHOD AGE MISSINGPL"),
    ("flowcontrol.apiserver.k8s.io/v1beta1", "PriorityLevelConfiguration",
     "prioritylevelconfigurations", {"spec": {"type": "Limited", "limited": {
         "limitResponse": {"type": "Queue", "queuing": {}}}}},
     "NAME TYPE NOMINALCONCURRENCYSHARES QUEUES HANDSIZE QUEUELENGTHLIMIT AGE"),
    ("batch/v1beta1", "CronJob", "cj",
     {"spec": {"schedule": "*/5 * * * *", "jobTemplate": {"spec": {"template": ONCE}}}},
     "NAME SCHEDULE TIMEZONE SUSPEND ACTIVE LAST SCHEDULE AGE"),
    ("batch/v1", "Job", "jobs", {"spec": {"template": ONCE}}, "NAME STATUS COMPLETIONS DURATION AGE"),
    ("certificates.k8s.io/v1", "CertificateSigningRequest", "csr",
     {"spec": {"request": signing_request(), "signerName": "example.com/me", "usages": ["client auth"]}},
     "NAME AGE SIGNERNAME REQUESTOR REQUESTEDDURATION CONDITION"),
    ("coordination.k8s.io/v1beta1", "Lease", "leases", {"spec": {"holderIdentity": "me"}},
     "NAME HOLDER AGE"),
    ("discovery.k8s.io/v1beta1", "EndpointSlice", "endpointslices",
     {"addressType": "IPv4", "endpoints": [{"addresses": ["10.0.0.1"]}], "ports": [{"port": 80}]},
     "NAME ADDRESSTYPE PORTS ENDPOINTS AGE"),
    ("networking.k8s.io/v1", "IngressClass", "ingressclasses",
     {"spec": {"controller": "example.com/x"}}, "NAME CONTROLLER PARAMETERS AGE"),
    ("networking.k8s.io/v1", "Ingress", "ing",
     {"spec": {"rules": [{"host": "a.example.com", "http": {"paths": [
         {"path": "/", "pathType": "Prefix", "backend": BACKEND}]}}]}},
     "NAME CLASS HOSTS ADDRESS PORTS AGE"),
    ("networking.k8s.io/v1", "NetworkPolicy", "netpol", {"spec": {"podSelector": SELECTOR}},
     "NAME POD-SELECTOR AGE"),
    ("node.k8s.io/v1", "RuntimeClass", "runtimeclasses", {"handler": "runc"}, "NAME HANDLER AGE"),
    ("policy/v1beta1", "PodDisruptionBudget", "pdb", {"spec": {"minAvailable": 1, "selector": SELECTOR}},
     "NAME MIN AVAILABLE MAX UNAVAILABLE ALLOWED DISRUPTIONS AGE"),
    ("policy/v1beta1", "PodSecurityPolicy", "psp",
     {"spec": {"seLinux": ANY, "runAsUser": ANY, "fsGroup": ANY, "supplementalGroups": ANY}},
     "NAME PRIV CAPS SELINUX RUNASUSER FSGROUP SUPGROUP READONLYROOTFS VOLUMES"),
    (GROUP + "/v1", "ClusterRole", "clusterroles", RULES, "NAME CREATED AT"),
    (GROUP + "/v1", "ClusterRoleBinding", "clusterrolebindings",
     {"roleRef": {"apiGroup": GROUP, "kind": "ClusterRole", "name": "x"},
      "subjects": [{"kind": "User", "name": "me"}]},
     "NAME ROLE AGE"),
    (GROUP + "/v1", "Role", "roles", RULES, "NAME CREATED AT"),
    (GROUP + "/v1beta1", "RoleBinding", "rolebindings",
     {"roleRef": {"apiGroup": GROUP, "kind": "Role", "name": "x"},
      "subjects": [{"kind": "Group", "name": "us"}]},
     "NAME ROLE AGE"),
    ("scheduling.k8s.io/v1", "PriorityClass", "pc", {"value": 7}, "NAME VALUE GLOBAL-DEFAULT AGE PREEMPTIONPOLICY"),
    ("storage.k8s.io/v1", "CSIDriver", "csidrivers", {"spec": {"attachRequired": False}},
     "NAME ATTACHREQUIRED PODINFOONMOUNT STORAGECAPACITY TOKENREQUESTS REQUIRESREPUBLISH MODES AGE"),
    ("storage.k8s.io/v1", "CSINode", "csinodes", {"spec": {"drivers": []}}, "NAME DRIVERS AGE"),
    ("storage.k8s.io/v1", "StorageClass", "sc", {"provisioner": "example.com/x"},
     "NAME PROVISIONER RECLAIMPOLICY VOLUMEBINDINGMODE ALLOWVOLUMEEXPANSION AGE"),
    ("storage.k8s.io/v1", "VolumeAttachment", "volumeattachments",
     {"spec": {"attacher": "x", "nodeName": "n", "source": {"persistentVolumeName": "v"}}},
     "NAME ATTACHER PV NODE ATTACHED AGE"),
    ("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration",
     "mutatingwebhookconfigurations", {"webhooks": [HOOK]}, "NAME WEBHOOKS AGE"),
    ("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration",
     "validatingwebhookconfigurations", {"webhooks": [HOOK]}, "NAME WEBHOOKS AGE"),
]

# Of Kubernetes after 1.20.
BINDING = {"spec": {"policyName": "x", "validationActions": ["Deny"]}}
MATCH = {"resourceRules": [{"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["CREATE"],
                            "resources": ["deployments"]}]}
REQUESTS = {"devices": {"requests": [{"name": "a", "exactly": {"deviceClassName": "gpu"}}]}}
ADMISSION, RESOURCE = "admissionregistration.k8s.io/v1", "resource.k8s.io/v1"
KINDS += [
    ("storage.k8s.io/v1", "CSIStorageCapacity", "csistoragecapacities",
     {"storageClassName": "x", "capacity": "1Gi"}, "NAME CREATED AT"),
    ("storage.k8s.io/v1", "VolumeAttributesClass", "vac",
     {"driverName": "example.com", "parameters": {"iops": "100"}}, "NAME DRIVERNAME AGE"),
    ("networking.k8s.io/v1", "IPAddress", "ip",
     {"metadata": {"name": "10.9.8.7"},
      "spec": {"parentRef": {"resource": "services", "namespace": "default", "name": "x"}}},
     "NAME PARENTREF"),
    ("networking.k8s.io/v1", "ServiceCIDR", "servicecidrs", {"spec": {"cidrs": ["10.9.8.0/24"]}},
     "NAME CIDRS AGE"),
    (ADMISSION, "ValidatingAdmissionPolicy", "validatingadmissionpolicies",
     {"spec": {"matchConstraints": MATCH, "validations": [{"expression": "object.spec.replicas < 9"}]}},
     "NAME VALIDATIONS PARAMKIND AGE"),
    (ADMISSION, "ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings", BINDING,
     "NAME POLICYNAME PARAMREF AGE"),
    (ADMISSION, "MutatingAdmissionPolicy", "mutatingadmissionpolicies",
     {"spec": {"matchConstraints": MATCH, "reinvocationPolicy": "Never", "mutations": [
         {"patchType": "ApplyConfiguration",
          "applyConfiguration": {"expression": "Object{spec: Object.spec{replicas: 1}}"}}]}},
     "NAME MUTATIONS PARAMKIND AGE"),
    (ADMISSION, "MutatingAdmissionPolicyBinding", "mutatingadmissionpolicybindings",
     {"spec": {"policyName": "x"}}, "NAME POLICYNAME PARAMREF AGE"),
    (RESOURCE, "DeviceClass", "deviceclasses",
     {"spec": {"selectors": [{"cel": {"expression": 'device.driver == "gpu.example.com"'}}]}}, "NAME AGE"),
    (RESOURCE, "ResourceClaim", "resourceclaims", {"spec": REQUESTS}, "NAME STATE AGE"),
    (RESOURCE, "ResourceClaimTemplate", "resourceclaimtemplates", {"spec": {"spec": REQUESTS}}, "NAME AGE"),
    (RESOURCE, "ResourceSlice", "resourceslices",
     {"spec": {"driver": "gpu.example.com", "nodeName": "n1",
               "pool": {"name": "n1", "generation": 1, "resourceSliceCount": 1},
               "devices": [{"name": "gpu0", "attributes": {"model": {"string": "a"}}}]}},
     "NAME NODE DRIVER POOL AGE"),
]
# kubectl 1.32 describes these in beta versions, which neither Kubernetes 1.36 nor Logship serves.
DESCRIBED_IN_BETA = ("IPAddress", "ServiceCIDR", "VolumeAttributesClass")


class Stored:
    def setUp(self):
        self.binary = self.find()

    def k(self, *args, **kwargs):
        return self.cluster.kubectl(*args, kubectl=self.binary, **kwargs).stdout

    def check(self, kinds):
        """Objects of many kinds at once: each start of kubectl takes a quarter of a second."""
        manifests = [{"apiVersion": version, "kind": kind, "metadata": {"name": "x"}, **body}
                     for version, kind, _, body, _ in kinds]
        names = [manifest["metadata"]["name"] for manifest in manifests]
        objects = [f"{kind[2]}/{name}" for kind, name in zip(kinds, names)]
        made = self.k("create", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests}))
        self.assertEqual(made.count(" created"), len(kinds), made)
        self.k("label", *objects, "colour=blue")
        self.k("annotate", *objects, "note=hello")
        listed = json.loads(self.k("get", *objects, "-o", "json"))["items"]
        tables = self.k("get", ",".join(kind[2] for kind in kinds)).strip().split("\n\n")
        self.assertEqual(len(tables), len(kinds), tables)
        for (_, kind, _, _, header), name, found, table in zip(kinds, names, listed, tables):
            with self.subTest(kind=kind):
                lines = table.split("\n")
                self.assertEqual(lines[0].split(), header.split())
                self.assertTrue([line for line in lines[1:] if f"/{name} " in line], lines)
                self.assertEqual(found["kind"], kind)
                self.assertEqual(found["metadata"]["labels"]["colour"], "blue")
                self.assertEqual(found["metadata"]["annotations"]["note"], "hello")
        shown = [(o, name) for o, name, kind in zip(objects, names, kinds) if kind[1] not in DESCRIBED_IN_BETA]
        described = re.findall("^Name: +(.*)", self.k("describe", *[o for o, _ in shown]), re.MULTILINE)
        self.assertEqual([name.strip() for name in described], [name for _, name in shown])
        self.assertEqual(self.k("delete", *objects).count(" deleted"), len(kinds))
        self.assertEqual(self.k("get", *objects, "--ignore-not-found"), "")

    def test_every_kind_can_be_created_shown_changed_and_deleted(self):
        limits = [kind for kind in KINDS if kind[1] in ("ResourceQuota", "LimitRange")]
        self.check([kind for kind in KINDS if kind not in limits])
        self.check(limits)

    def test_deployments_and_stateful_sets_scale(self):
        for kind, more in (("Deployment", {}), ("StatefulSet", {"serviceName": "s"})):
            body = {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "s"},
                    "spec": {"selector": SELECTOR, "template": TEMPLATE, **more}}
            self.cluster.create(body)
            self.k("scale", kind.lower(), "s", "--replicas=4")
            path = f"/apis/apps/v1/namespaces/default/{kind.lower()}s/s"
            found = self.cluster.get(path)
            self.assertEqual((found["spec"]["replicas"], found["metadata"]["generation"]), (4, 2))
            self.cluster.call("DELETE", path)

    def test_certificate_signing_request_is_approved(self):
        spec = next(k[3]["spec"] for k in KINDS if k[1] == "CertificateSigningRequest")
        self.cluster.create({"apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest",
                             "metadata": {"name": "me"}, "spec": spec}, namespace=None)
        self.addCleanup(self.cluster.call, "DELETE",
                        "/apis/certificates.k8s.io/v1/certificatesigningrequests/me")
        self.assertRegex(self.k("get", "csr", "me"), r"example.com/me +\S+ +<none> +Pending")
        self.k("certificate", "approve", "me")
        self.assertIn("Approved", self.k("get", "csr", "me"))

    def test_volume_claim_is_pending(self):
        claim = next(k for k in KINDS if k[1] == "PersistentVolumeClaim")
        self.cluster.create({"apiVersion": "v1", "kind": claim[1], "metadata": {"name": "c"}, **claim[3],
                             "status": {"phase": "Bound"}})
        self.addCleanup(self.cluster.call, "DELETE", "/api/v1/namespaces/default/persistentvolumeclaims/c")
        self.assertEqual(self.k("get", "pvc", "c").split("\n")[1].split()[:2], ["c", "Pending"])

    def test_one_object_is_served_in_each_version(self):
        role = {"apiVersion": GROUP + "/v1beta1", "kind": "Role", "metadata": {"name": "two"},
                **RULES}
        self.cluster.create(role)
        for version in ("v1", "v1beta1"):
            found = self.cluster.get(f"/apis/{GROUP}/{version}/namespaces/default/roles/two")
            self.assertEqual(found["apiVersion"], f"{GROUP}/{version}")
        self.cluster.call("DELETE", f"/apis/{GROUP}/v1/namespaces/default/roles/two")

    def test_they_are_deleted_with_their_namespace(self):
        self.k("create", "namespace", "brief")
        for name in ("Deployment", "Role", "Ingress", "ResourceQuota"):
            version, kind, _, body, _ = next(k for k in KINDS if k[1] == name)
            self.cluster.create({"apiVersion": version, "kind": kind, "metadata": {"name": "x"}, **body}, "brief")
        self.k("delete", "namespace", "brief", "--timeout=60s")  # kubectl waits until it is gone
        self.assertEqual(self.cluster.call("GET", "/api/v1/namespaces/brief")[0], 404)
        deployments = self.cluster.get("/apis/apps/v1/deployments")["items"]
        self.assertNotIn("brief", [d["metadata"]["namespace"] for d in deployments])


# What clients of newer versions need. An eviction in the older form is accepted, too.
NEWER = {"pods/eviction": {"body": "policy/v1"}, "services": {"verbs": "all"}}


def kubernetes_resources():
    """The resources that Kubernetes 1.20 serves."""
    with open(HERE / "kubernetes-1.20.tsv", encoding="utf-8") as f:
        return [row | NEWER.get(row["resource"], {}) for row in csv.DictReader(f, delimiter="\t", restval="")]


def split_sorted(text):
    return sorted(filter(None, (text or "").split(",")))


class Kinds120(Stored, ClusterTest):
    find = staticmethod(kubectl_120)

    def base(self, version):
        return "/apis/" + version if "/" in version else "/api/" + version

    def test_discovery_lists_all_resources_of_kubernetes(self):
        served = {}
        for expected in kubernetes_resources():
            version = expected["version"]
            if version not in served:
                listed = self.cluster.get(self.base(version))
                self.assertEqual(listed["groupVersion"], version)
                served[version] = {r["name"]: r for r in listed["resources"]}
            with self.subTest(version=version, resource=expected["resource"]):
                found = served[version][expected["resource"]]
                verbs = EVERYTHING if expected["verbs"] == "all" else expected["verbs"]
                self.assertEqual(sorted(found["verbs"]), split_sorted(verbs))
                self.assertEqual(found["kind"], expected["kind"])
                self.assertEqual(found["namespaced"], expected["scope"] == "namespaced")
                self.assertEqual(sorted(found.get("shortNames", [])), split_sorted(expected["short_names"]))
                self.assertEqual(sorted(found.get("categories", [])), split_sorted(expected["categories"]))
                body = "/".join(filter(None, (found.get("group"), found.get("version"))))
                self.assertEqual(body, expected["body"])

    def test_all_resources_of_kubernetes_answer(self):
        for expected in kubernetes_resources():
            resource, _, sub = expected["resource"].partition("/")
            path = self.base(expected["version"]) + (
                "/namespaces/default/" if expected["scope"] == "namespaced" else "/") + resource
            verbs = split_sorted(EVERYTHING if expected["verbs"] == "all" else expected["verbs"])
            with self.subTest(path=path, sub=sub):
                if "list" in verbs:
                    self.assertEqual(self.cluster.get(path)["kind"], expected["kind"] + "List")
                for verb, method in (("get", "GET"), ("patch", "PATCH"), ("delete", "DELETE")):
                    if verb not in verbs:
                        continue
                    status, answer = self.cluster.call(
                        method, f"{path}/missing/{sub}".rstrip("/"), "{}" if verb == "patch" else None,
                        headers={"Content-Type": "application/merge-patch+json"})
                    self.assertEqual((status, answer["details"]["name"]), (404, "missing"), answer)
                if verbs == ["create"] and not sub:
                    self.assertIn(self.cluster.call("POST", path, {})[0], (400, 422))


class KindsCurrent(Stored, ClusterTest):
    find = staticmethod(kubectl_current)
