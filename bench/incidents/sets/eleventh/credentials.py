"""Secrets, certificates and the identities of pods."""
import base64
import json
import subprocess

from api import NAMESPACE, Json, manifest
from objects import from_config, from_secret, pod_webhook, volume
from outside import certificate
from robots import ArgoCD, Flux, owned_by, report
from stage import Stage, incident

from ..common import bookkeeping, config, container, install, secret
from ..programs import GITHUB, JSON_LOG, NODE_CLIENT, PYTHON_CLIENT, fails_with, settle, touch, web
from ..tenth.parts import api_settings, authority, key_pair, reader
from .parts import admission_server, request_memory, shorten_history, tls_server, token_server


@incident("deploy/geo-ip", source=GITHUB + "rancher/rancher/issues/18919")
def renewed_key_has_a_passphrase(s: Stage) -> None:
    """A certificate is renewed with an encrypted key, which the pod of a later scale-up cannot read."""
    install(s, secret("secret/geo-ip-tls", **key_pair(s, ["geo-ip"])), *tls_server(s, "geo-ip"))
    settle(s, "deploy/geo-ip")
    renewed = key_pair(s, ["geo-ip"])
    renewed["tls.key"] = subprocess.run(["openssl", "pkey", "-aes256", "-passout", "pass:from-the-vendor"], check=True,
                                        input=renewed["tls.key"], capture_output=True, text=True).stdout
    s.culprit.patch("secret/geo-ip-tls", stringData=renewed)
    s.blame(s.culprit, "secret/geo-ip-tls")
    touch(s, "cm/geo-ip", "svc/geo-ip")
    s.colleague().scale("deploy/geo-ip", 2)
    fails_with(s, "deploy/geo-ip", "cannot load certificate key")


@incident("deploy/tasklist", source=GITHUB + "camunda/camunda-platform-helm/pull/6073")
def renewal_omits_the_intermediate(s: Stage) -> None:
    """A server's certificate is renewed without its chain, so a client that trusts only the root rejects it."""
    root = authority(s, "root")[:4]
    crt, key = certificate(s.dir, "intermediate", *root, "-addext", "basicConstraints=critical,CA:TRUE")
    signing = "-CA", str(crt), "-CAkey", str(key), "-addext", "basicConstraints=CA:FALSE"
    first = key_pair(s, ["engine"], *signing)
    first["tls.crt"] += crt.read_text()
    install(s, secret("secret/engine-tls", **first), *tls_server(s, "engine"),
            config("cm/trust", **{"ca.crt": (s.dir / "root.crt").read_text()}),
            *web(s, "deploy/tasklist", "node", NODE_CLIENT, **volume("/trust", configMap={"name": "trust"}),
                 env={"UPSTREAM_URL": "https://engine/tasks", "NODE_EXTRA_CA_CERTS": "/trust/ca.crt"}))
    settle(s, "deploy/tasklist")
    bookkeeping(s, "cm/trust")
    s.culprit.patch("secret/engine-tls", stringData=key_pair(s, ["engine"], *signing))
    s.culprit.restart("deploy/engine")
    s.blame(s.culprit, "secret/engine-tls")
    touch(s, "svc/engine")
    fails_with(s, "deploy/tasklist", "unable to verify the first certificate")


@incident("deploy/dns-updater", source=GITHUB + "fluxcd/flux2/issues/4945")
def secret_is_applied_still_encrypted(s: Stage) -> None:
    """A commit moves a Secret to where Flux does not decrypt it, and a later rollout sends the ciphertext."""
    flux, provider = Flux(s, "dns"), token_server("tk-7c41e9")
    stored = manifest("secret/dns-token", data={"token": base64.b64encode(b"tk-7c41e9").decode()})
    items = [stored, *web(s, "deploy/dns-updater", env={"UPSTREAM_URL": f"{provider.url}/zones", **JSON_LOG},
                          refs=[from_secret("API_TOKEN", "dns-token", "token")])]
    flux.push("Add the updater", *items)
    s.healthy("deploy/dns-updater")
    bookkeeping(s, "secret/dns-token")
    stored["data"]["token"] = base64.b64encode(b"ENC[AES256_GCM,data:pNbegN0Nq1,iv:G6t2KUo=,type:str]").decode()
    s.blame(flux.push("Move the token into a component", *items), "secret/dns-token", flux.name)
    touch(s, "svc/dns-updater")
    shorten_history(s, "deploy/dns-updater")
    container(items[2])["image"] = s.images.push("dns-updater", "1.0.1")
    flux.push("Update the updater", *items)
    fails_with(s, "deploy/dns-updater", "401")


@incident("ds/volume-agent", source=GITHUB + "libopenstorage/operator/pull/1602")
def token_gets_another_audience(s: Stage) -> None:
    """A projected token is restricted to the application's own audience, so the API server no longer accepts it."""
    def token(**fields: str) -> Json:
        return {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3600, **fields}}]}

    files = volume("/var/run/agent", projected=token())
    files["pod"]["serviceAccountName"] = "volume-agent"
    env = {**api_settings(f"/api/v1/namespaces/{NAMESPACE}/configmaps?limit=1"), "TOKEN_FILE": "/var/run/agent/token"}
    install(s, *reader("volume-agent", "", "configmaps"), *web(s, "ds/volume-agent", env=env, **files))
    s.colleague().patch("role/volume-agent", rules=reader("volume-agent", "", "configmaps", "events")[1]["rules"])
    s.culprit.edit_template("ds/volume-agent", spec={"volumes": [{"name": "files", "projected": token(audience="px")}]})
    s.blame(s.culprit, "ds/volume-agent")
    bookkeeping(s, "sa/volume-agent", "rolebinding/volume-agent")
    fails_with(s, "ds/volume-agent", "Unauthorized")


@incident("deploy/newsletter", source=GITHUB + "bitnami/sealed-secrets/issues/378")
def sealed_secret_is_renamed(s: Stage) -> None:
    """A commit renames a sealed Secret and its reference without sealing it again, so it cannot be decrypted."""
    s.define("SealedSecret", "bitnami.com/v1alpha1")
    argo, robot = ArgoCD(s, "newsletter"), s.robot("sealing", "sealed-secrets-controller", innocent=True)

    def unseal() -> None:
        for item in robot.get("sealedsecret/")["items"]:
            name = item["metadata"]["name"]
            if "status" in item:
                continue
            if name == "smtp":
                robot.apply(owned_by(item, secret("secret/smtp", password="plum-77")))
                report(robot, "sealedsecret/smtp", True, "Unsealed", "SealedSecret unsealed successfully")
            else:
                report(robot, f"sealedsecret/{name}", False, "ErrUnsealFailed", "no key could decrypt secret")

    def render(name: str) -> list[Json]:
        container(items[1])["env"] = [from_secret("SMTP_PASSWORD", name, "password")]
        return [manifest(f"sealedsecret/{name}", spec={"encryptedData": {"password": "AgBy3i4OJSWK+PiTySYZZA9r"}}),
                *items]

    s.keep_doing(unseal, 1)
    items = [*web(s, "deploy/newsletter", envFrom=from_config("newsletter")), config("cm/newsletter", BATCH="100")]
    argo.push("Add the newsletter", *render("smtp"))
    s.healthy("deploy/newsletter")
    touch(s, "cm/newsletter", "svc/newsletter")
    s.blame(argo.push("Prefix names with the application", *render("newsletter-smtp")), "deploy/newsletter",
            "sealedsecret/newsletter-smtp", "sealedsecret/smtp", argo.name)
    s.colleague().restart("deploy/newsletter")
    s.fails(lambda: s.pod_says("deploy/newsletter", "CreateContainerConfigError"))


@incident("deploy/bucket-controller", source=GITHUB + "aws-controllers-k8s/community/issues/2567")
def account_loses_its_cloud_role(s: Stage) -> None:
    """A ServiceAccount loses the annotation for which a webhook gives pods their cloud credentials."""
    key, cloud = "identity.corp.example/role", token_server("buckets-writer")

    def inject(pod: Json) -> Json:
        account = s.admin.get(f"sa/{pod['spec'].get('serviceAccountName', 'default')}")
        if not (role := account["metadata"].get("annotations", {}).get(key)):
            return {}
        patch = [{"op": "add", "path": "/spec/containers/0/env/-", "value": {"name": "API_TOKEN", "value": role}}]
        return {"patchType": "JSONPatch", "patch": base64.b64encode(json.dumps(patch).encode()).decode()}

    hooks = pod_webhook("pod-identity", NAMESPACE, admission_server(s, "identity.corp.example", inject))["webhooks"]
    install(s, manifest("mutatingwebhookconfiguration/pod-identity", webhooks=[{**hooks[0], "timeoutSeconds": 10}]),
            manifest("sa/bucket-controller", {"annotations": {key: "buckets-writer"}}),
            config("cm/bucket-controller", REGION="eu-1"),
            *web(s, "deploy/bucket-controller", "python", PYTHON_CLIENT, env={"UPSTREAM_URL": f"{cloud.url}/buckets"},
                 envFrom=from_config("bucket-controller"), pod={"serviceAccountName": "bucket-controller"}))
    touch(s, "cm/bucket-controller")
    s.culprit.patch("sa/bucket-controller", metadata={"annotations": None, "labels": {"version": "1.0.4"}})
    s.blame(s.culprit, "sa/bucket-controller")
    touch(s, "svc/bucket-controller")
    request_memory(s, "deploy/bucket-controller")
    fails_with(s, "deploy/bucket-controller", "HTTP Error 401")
