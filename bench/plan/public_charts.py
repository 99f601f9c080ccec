"""The public charts of releases.py, with the values of an ordinary user and the actions of their programs."""
import dataclasses
from collections.abc import Sequence

from case import Json
from manifests import app, secret
from programs import Creates, Injects, Issues, Program, Tries

MUTATING, VALIDATING = "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"
ON = {"enabled": True}


@dataclasses.dataclass
class Chart:
    name: str  # This is also the name of the release.
    old: str
    new: str
    repository: str  # This is OWNER/NAME on GitHub.
    path: str = "charts/{name}"
    tag: str = "{name}-{version}"
    values: Json = dataclasses.field(default_factory=dict)
    programs: Sequence[Program] = ()
    namespace: str = ""  # The default is the chart's name.
    after: "Chart | None" = None  # This chart is installed or upgraded first, and is not scored.

    def __post_init__(self) -> None:
        self.namespace = self.namespace or self.name

    def folder(self, change: str) -> str:
        return f"{self.name}-{self.old if change == 'install' else self.new}"

    def source(self, change: str) -> str:
        place = f"{self.path} of {self.repository} at {self.tag}"
        return place.format(name=self.name, version=self.old if change == "install" else self.new)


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
              Issues("kedaorg-certs", "ca.crt ca.key tls.crt tls.key"), Injects(VALIDATING, "keda-admission"),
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
SECOND: list[Chart] = []  # These are chosen only after the planner has been corrected for the first set.
SETS = {"first": FIRST, "second": SECOND}
