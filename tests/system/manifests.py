"""The objects of the check. All containers have the image busybox; some run programs of this machine in it."""
import json
import os
import shutil

SERVER = "mkdir /tmp/www; hostname >/tmp/www/name; echo started; exec httpd -f -p 8080 -h /tmp/www"
PROXY_KUBECONFIG = """apiVersion: v1
kind: Config
current-context: default
contexts: [{{name: default, context: {{cluster: default, user: default}}}}]
users: [{{name: default, user: {{tokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token}}}}]
clusters:
- name: default
  cluster:
    certificate-authority: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
    server: {server}
"""


def make(version, kind, name, namespace=None, metadata=None, **fields):
    return {"apiVersion": version, "kind": kind, **fields,
            "metadata": {"name": name, **({"namespace": namespace} if namespace else {}), **(metadata or {})}}


def pod_spec(script=SERVER, container=None, **spec):
    main = {"name": "main", "image": "busybox", "imagePullPolicy": "Never", "command": ["sh", "-c", script]}
    return {"terminationGracePeriodSeconds": 1, "containers": [main | (container or {})], **spec}


def pod(name, *arguments, **spec):
    return make("v1", "Pod", name, metadata={"labels": {"app": name}}, spec=pod_spec(*arguments, **spec))


def workload(kind, name, namespace, spec):
    return make("apps/v1", kind, name, namespace, spec={
        "selector": {"matchLabels": {"app": name}}, "template": {"metadata": {"labels": {"app": name}}, "spec": spec}})


def service(name, namespace, port=80, target=8080):
    return make("v1", "Service", name, namespace,
                spec={"selector": {"app": name}, "ports": [{"port": port, "targetPort": target}]})


def kube_proxy(server):
    """As kubeadm installs it. It leaves the machine's settings for connection tracking alone."""
    program = os.path.realpath(shutil.which("kube-proxy"))
    paths = [path for path in ("/usr", "/lib", "/lib64", "/etc/alternatives", program) if os.path.exists(path)]
    sources = {"/config": {"configMap": {"name": "kube-proxy"}}, **{p: {"hostPath": {"path": p}} for p in paths}}
    command = [program, "--kubeconfig=/config/kubeconfig.conf", "--hostname-override=$(NODE)",
               "--cluster-cidr=10.244.0.0/16", "--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0",
               "--conntrack-tcp-timeout-close-wait=0", "--oom-score-adj=0", "--nodeport-addresses=primary"]
    container = {"command": command, "securityContext": {"privileged": True},
                 "env": [{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}],
                 "volumeMounts": [{"name": f"v{i}", "mountPath": path, "readOnly": True}
                                  for i, path in enumerate(sources)]}
    spec = pod_spec(container=container, hostNetwork=True, serviceAccountName="kube-proxy",
                    priorityClassName="system-node-critical", tolerations=[{"operator": "Exists"}],
                    volumes=[{"name": f"v{i}", **source} for i, source in enumerate(sources.values())])
    return [make("v1", "ServiceAccount", "kube-proxy", "kube-system"),
            make("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "kubeadm:node-proxier",
                 roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole",
                          "name": "system:node-proxier"},
                 subjects=[{"kind": "ServiceAccount", "name": "kube-proxy", "namespace": "kube-system"}]),
            make("v1", "ConfigMap", "kube-proxy", "kube-system",
                 data={"kubeconfig.conf": PROXY_KUBECONFIG.format(server=server)}),
            workload("DaemonSet", "kube-proxy", "kube-system", spec)]


def write_chart(folder):
    """A Helm chart with a web server for the kubelets, whose value `release` is a variable of its pods."""
    spec = pod_spec(container={"env": [{"name": "RELEASE", "value": "{{ .Values.release }}"}]},
                    nodeSelector={"disk": "fast"})
    (folder / "templates").mkdir(parents=True)
    (folder / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "web", "version": "1.0.0"}))
    (folder / "templates/deployment.yaml").write_text(json.dumps(workload("Deployment", "web", None, spec)))
    (folder / "templates/service.yaml").write_text(json.dumps(service("web", None)))


def claim(name, storage_class):
    return make("v1", "PersistentVolumeClaim", name, spec={
        "storageClassName": storage_class, "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Mi"}}})


def pod_with_claim(name, **spec):
    return pod(name, container={"volumeMounts": [{"name": "data", "mountPath": "/data"}]},
               volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": name}}], **spec)


def local_volume(name, node):
    """A class without a provisioner, and its one volume."""
    terms = [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}]
    return [make("storage.k8s.io/v1", "StorageClass", name, provisioner="kubernetes.io/no-provisioner",
                 volumeBindingMode="WaitForFirstConsumer"),
            make("v1", "PersistentVolume", name, spec={
                "storageClassName": name, "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Mi"},
                "local": {"path": f"/var/lib/{name}"}, "nodeAffinity": {"required": {"nodeSelectorTerms": terms}}})]
