"""The public charts of releases.py, with the values of an ordinary user and the actions of their programs."""
import dataclasses
from collections.abc import Sequence

from case import Json
from manifests import app, secret
from programs import Creates, Injects, Issues, Labels, Program, Tries

MUTATING, VALIDATING = "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"
ON, OFF = {"enabled": True}, {"enabled": False}
KEYS = "ca.crt ca.key tls.crt tls.key"
RESTRICTED = {f"pod-security.kubernetes.io/{mode}{suffix}": value
              for mode, version in (("audit", "latest"), ("warn", "latest"), ("enforce", "v1.24"))
              for suffix, value in (("", "restricted"), ("-version", version))}
AWS: Json = {"name": "default", "provider": "aws", "config": {"region": "eu-west-1"}}


@dataclasses.dataclass
class Chart:
    name: str  # This is also the name of the release.
    old: str
    new: str
    repository: str  # This is OWNER/NAME on GitHub.
    path: str = "charts/{name}"
    tag: str | dict[str, str] = "{name}-{version}"  # A dictionary has the tag of each version.
    values: Json = dataclasses.field(default_factory=dict)
    programs: Sequence[Program] = ()
    namespace: str = ""  # The default is the chart's name.
    after: "Chart | None" = None  # This chart is installed or upgraded first, and is not scored.

    def __post_init__(self) -> None:
        self.namespace = self.namespace or self.name

    def folder(self, change: str) -> str:
        return f"{self.name}-{self.old if change == 'install' else self.new}"

    def source(self, change: str) -> str:
        version = self.old if change == "install" else self.new
        tag = self.tag if isinstance(self.tag, str) else self.tag[version]
        return f"{self.path} of {self.repository} at {tag}".format(name=self.name, version=version)


def certificate_jobs(name: str, *kinds: str) -> list[Program]:
    """These are the two Jobs of kube-webhook-certgen, whose source is in kubernetes/ingress-nginx."""
    return [Program("create", "kube-webhook-certgen", [Issues(name, "ca cert key")]),
            Program("patch", "kube-webhook-certgen", [Injects(kind, name) for kind in kinds])]


def monitor(kind: str, label: str, port: int) -> Creates:
    """Returns what the Prometheus operator makes of a custom resource, reduced to its labels and ports."""
    name = f"kube-prometheus-stack-{kind}"
    ports = [{"name": "http-web", "containerPort": port}, {"name": "reloader-web", "containerPort": 8080}]
    return Creates(app(f"{kind}-{name}", kind="StatefulSet", labels={"app.kubernetes.io/name": kind, label: name},
                       container={"name": kind, "ports": ports}))


def ingress(name: str) -> Json:
    return ON | {"ingressClassName": "nginx", "hosts": [f"{name}.example.com"]}


FIRST = [
    Chart("ingress-nginx", "4.12.3", "4.15.1", "kubernetes/ingress-nginx", tag="helm-chart-{version}",
          programs=certificate_jobs("ingress-nginx-admission", VALIDATING)),
    Chart("kube-prometheus-stack", "75.6.2", "87.4.0", "prometheus-community/helm-charts",
          values={"grafana": {"ingress": ingress("grafana")}},
          programs=[*certificate_jobs("kube-prometheus-stack-admission", VALIDATING, MUTATING),
                    Program("kube-prometheus-stack", "PrometheusOperator", [
                        monitor("prometheus", "operator.prometheus.io/name", 9090),
                        monitor("alertmanager", "alertmanager", 9093)])]),
    Chart("prometheus", "25.27.0", "27.39.0", "prometheus-community/helm-charts"),
    Chart("argo-cd", "8.1.2", "10.1.0", "argoproj/argo-helm",
          values={"global": {"domain": "argocd.example.com"}, "server": {"ingress": ON}},
          # The Job runs `argocd admin redis-initial-password`.
          programs=[Program("secret-init", "argocd", [Creates(secret("argocd-redis", "auth"))])]),
    Chart("argo-rollouts", "2.39.6", "2.41.0", "argoproj/argo-helm", values={"dashboard": ON}),
    Chart("keda", "2.17.2", "2.20.1", "kedacore/charts", "keda", "v{version}",
          # The source is pkg/certificates in kedacore/keda.
          programs=[Program("keda-operator", "keda", [
              Issues("kedaorg-certs", KEYS), Injects(VALIDATING, "keda-admission"),
              Injects("APIService", "v1beta1.external.metrics.k8s.io")])]),
    Chart("cert-manager", "1.19.0", "1.21.0", "cert-manager/cert-manager", "deploy/charts/{name}", "v{version}",
          values={"crds": ON},
          programs=[Program("cert-manager-webhook", "webhook", [Issues("cert-manager-webhook-ca")]),
                    Program("cert-manager-cainjector", "cert-manager-cainjector",
                            [Injects(kind, "cert-manager-webhook") for kind in (MUTATING, VALIDATING)]),
                    Program("cert-manager-startupapicheck", "startupapicheck", [Tries({
                        "apiVersion": "cert-manager.io/v1", "kind": "CertificateRequest", "metadata": {"name": "check"},
                        "spec": {"request": "ZXhhbXBsZQ==", "issuerRef": {"name": "check"}}})])]),
    Chart("istiod", "1.27.0", "1.30.0", "istio/istio", "manifests/charts/istio-control/istio-discovery", "{version}",
          namespace="istio-system",
          after=Chart("base", "1.27.0", "1.30.0", "istio/istio", "manifests/charts/base", "{version}"),
          # The source is pkg/webhooks. The validating webhooks start with the failure policy Ignore.
          programs=[Program("discovery", "pilot-discovery", [
              Issues("istio-ca-secret"), Injects(MUTATING, "istio-sidecar-injector"),
              *(Injects(VALIDATING, name, {"failurePolicy": "Fail"})
                for name in ("istio-validator-istio-system", "istiod-default-validator"))])]),
    Chart("grafana", "8.11.0", "10.5.15", "grafana/helm-charts",
          values={"persistence": ON, "ingress": ingress("grafana")}),
    Chart("tempo", "1.16.0", "1.24.4", "grafana/helm-charts", values={"persistence": ON}),
    Chart("traefik", "36.2.0", "41.0.1", "traefik/traefik-helm-chart", "traefik", "v{version}"),
    Chart("postgresql", "15.5.37", "16.7.27", "bitnami/charts", "bitnami/{name}", "{name}/{version}",
          values={"auth": {"username": "shop", "password": "example", "database": "shop"}}),
    Chart("redis", "20.1.5", "23.0.2", "bitnami/charts", "bitnami/{name}", "{name}/{version}"),
    Chart("vault", "0.30.0", "0.33.0", "hashicorp/vault-helm", ".", "v{version}", values={"ui": ON},
          # The chart sets AGENT_INJECT_TLS_AUTO, with which the injector makes its own certificate.
          programs=[Program("sidecar-injector", "vault-k8s",
                            [Injects(MUTATING, "vault-agent-injector-cfg", method="PATCH")])]),
    Chart("harbor", "1.17.0", "1.19.0", "goharbor/harbor-helm", ".", "v{version}",
          values={"externalURL": "https://harbor.example.com",
                  "expose": {"ingress": {"hosts": {"core": "harbor.example.com"}}}}),
    Chart("jenkins", "5.8.62", "5.9.29", "jenkinsci/helm-charts",
          values={"controller": {"ingress": ON | {"hostName": "jenkins.example.com"}}}),
    Chart("fluent-bit", "0.50.0", "0.57.7", "fluent/helm-charts"),
    Chart("nats", "1.3.8", "2.12.11", "nats-io/k8s", "helm/charts/{name}",
          values={"config": {"cluster": ON, "jetstream": ON}}),
    Chart("cloudnative-pg", "0.24.0", "0.29.0", "cloudnative-pg/charts", tag="{name}-v{version}",
          programs=[Program("manager", "manager", [
              Issues("cnpg-ca-secret", "ca.crt ca.key"), Issues("cnpg-webhook-cert", "tls.crt tls.key"),
              Injects(MUTATING, "cnpg-mutating-webhook-configuration", method="PATCH"),
              Injects(VALIDATING, "cnpg-validating-webhook-configuration", method="PATCH")])]),
    Chart("metrics-server", "3.13.0", "3.14.0", "kubernetes-sigs/metrics-server", tag="{name}-helm-chart-{version}"),
]
# These were chosen only after the planner had been corrected for the first set.
SECOND = [
    Chart("kyverno", "3.6.1", "3.9.2", "kyverno/kyverno", tag="{name}-chart-{version}"),
    Chart("gatekeeper", "3.21.0", "3.24.0", "open-policy-agent/gatekeeper", tag="v{version}",
          namespace="gatekeeper-system",
          # The source is open-policy-agent/cert-controller. The Job runs `kubectl label`.
          programs=[Program("manager", "gatekeeper", [
                        Issues("gatekeeper-webhook-server-cert", KEYS),
                        Injects(MUTATING, "gatekeeper-mutating-webhook-configuration"),
                        Injects(VALIDATING, "gatekeeper-validating-webhook-configuration")]),
                    Program("kubectl-label", "kubectl-label", [Labels(
                        "Namespace", "kubernetes.io/metadata.name=gatekeeper-system",
                        RESTRICTED | {"admission.gatekeeper.sh/ignore": "no-self-managing"}, "PATCH")])]),
    Chart("external-secrets", "1.2.0", "3.0.0", "external-secrets/external-secrets", "deploy/charts/{name}",
          "helm-chart-{version}",
          # The source is crds and webhookconfig in pkg/controllers.
          programs=[Program("cert-controller", "external-secrets", [
              Issues("external-secrets-webhook", KEYS),
              *(Injects(VALIDATING, name) for name in ("secretstore-validate", "externalsecret-validate"))])]),
    Chart("sealed-secrets", "2.17.9", "2.20.0", "bitnami-labs/sealed-secrets", "helm/{name}", "helm-v{version}"),
    Chart("opentelemetry-operator", "0.102.0", "0.132.0", "open-telemetry/opentelemetry-helm-charts",
          values={"manager": {"collectorImage": {"repository": "otel/opentelemetry-collector-k8s"}},
                  "admissionWebhooks": {"certManager": OFF, "autoGenerateCert": ON}}),
    Chart("strimzi-kafka-operator", "0.50.0", "1.4.0", "strimzi/strimzi-kafka-operator", "helm-charts/helm3/{name}",
          "{version}"),
    Chart("aws-load-balancer-controller", "1.17.0", "3.8.0", "aws/eks-charts", "stable/{name}",
          {"1.17.0": "v0.0.221", "3.8.0": "v0.0.258"},
          values={"clusterName": "shop", "region": "eu-west-1", "vpcId": "vpc-0123456789abcdef0"}),
    Chart("metallb", "0.15.3", "0.16.2", "metallb/metallb", tag="v{version}", namespace="metallb-system",
          # The source is internal/k8s, and cmd in metallb/frr-k8s.
          programs=[Program("controller", "MetalLB", [
                        Creates(secret("metallb-memberlist", "secretkey")), Issues("metallb-webhook-cert", KEYS),
                        Injects(VALIDATING, "metallb-webhook-configuration"),
                        Injects("CustomResourceDefinition", "bgppeers.metallb.io")]),
                    Program("frr-k8s-statuscleaner", "frr-k8s", [
                        Issues("frr-k8s-webhook-server-cert", KEYS),
                        Injects(VALIDATING, "frr-k8s-validating-webhook-configuration")])]),
    Chart("external-dns", "1.19.0", "1.24.0", "kubernetes-sigs/external-dns", tag="{name}-helm-chart-{version}",
          values={"provider": {"name": "aws"}, "policy": "upsert-only", "txtOwnerId": "shop",
                  "domainFilters": ["example.com"]}),
    Chart("kong", "2.52.0", "3.4.2", "Kong/charts"),
    Chart("oauth2-proxy", "9.0.0", "10.7.4", "oauth2-proxy/manifests", "helm/{name}",
          values={"config": {"clientID": "shop", "clientSecret": "example", "cookieSecret": "0123456789abcdef"},
                  "ingress": ON | {"className": "nginx", "hosts": ["login.example.com"]}}),
    Chart("longhorn", "1.11.0", "1.12.1", "longhorn/charts", namespace="longhorn-system",
          # The source is app/daemon.go in longhorn/longhorn-manager. Two Services select these labels.
          programs=[Program("longhorn-manager", "longhorn-manager", [Labels("Pod", "app=longhorn-manager", {
              f"longhorn.io/{role}": f"longhorn-{role}" for role in ("admission-webhook", "recovery-backend")})])]),
    Chart("csi-driver-nfs", "4.12.1", "4.13.6", "kubernetes-csi/csi-driver-nfs", "charts/v{version}/{name}",
          "v{version}"),
    Chart("velero", "11.3.1", "12.2.6", "vmware-tanzu/helm-charts",
          values={"configuration": {"backupStorageLocation": [AWS | {"bucket": "backups"}],
                                    "volumeSnapshotLocation": [AWS]},
                  "credentials": {"secretContents": {"cloud": "[default]"}}, "deployNodeAgent": True,
                  "initContainers": [{"name": "aws", "image": "velero/velero-plugin-for-aws:v1.13.1",
                                      "volumeMounts": [{"name": "plugins", "mountPath": "/target"}]}]}),
    Chart("opensearch", "3.4.0", "3.11.0", "opensearch-project/helm-charts",
          values={"extraEnvs": [{"name": "OPENSEARCH_INITIAL_ADMIN_PASSWORD", "value": "An-example-1"}]}),
    Chart("victoria-metrics-cluster", "0.31.0", "0.58.0", "VictoriaMetrics/helm-charts"),
    Chart("airflow", "1.18.0", "1.22.0", "apache/airflow", "chart", "helm-chart/{version}"),
    Chart("superset", "0.15.0", "0.22.6", "apache/superset", "helm/{name}", "{name}-helm-chart-{version}",
          values={"extraSecretEnv": {"SUPERSET_SECRET_KEY": "example"}}),
    Chart("nextcloud", "8.7.0", "9.4.7", "nextcloud/helm",
          values={"nextcloud": {"host": "cloud.example.com"}, "ingress": ON, "persistence": ON, "cronjob": ON,
                  "internalDatabase": OFF, "externalDatabase": ON, "redis": ON,
                  "mariadb": ON | {"primary": {"persistence": ON}}}),
    Chart("jupyterhub", "4.3.2", "4.5.0", "jupyterhub/zero-to-jupyterhub-k8s", "{name}", "{version}"),
]
SETS = {"first": FIRST, "second": SECOND}
