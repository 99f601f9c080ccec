"""Programs, manifests and checks that several files of this set use."""
import contextlib
import hashlib
import json
import pathlib
from typing import Any

from api import ADMISSION, KINDS, NAMESPACE, RBAC, ApiError, Json, Kind, manifest, path_of, split
from layers import file_layer
from objects import job_spec
from outside import certificate
from stage import Stage, wait

from ..programs import SQL_PASSWORD, SQL_SETTINGS, image

KINDS.update(role=Kind("Role", RBAC),
             mutatingwebhookconfiguration=Kind("MutatingWebhookConfiguration", ADMISSION, False))

ACCOUNT_FILES = "/var/run/secrets/kubernetes.io/serviceaccount"
API_SERVER = "https://kubernetes.default.svc"
IDLE_PYTHON = "def handle(): pass\n"
IDLE_NODE = "module.exports = () => {};"
SQL_VARIABLES = [*({"name": key, "value": value} for key, value in SQL_SETTINGS.items()), SQL_PASSWORD]


def api_settings(path: str) -> dict[str, str]:
    """Returns the variables that make the Go service read a path of the Kubernetes API."""
    return {"UPSTREAM_URL": API_SERVER + path, "TOKEN_FILE": f"{ACCOUNT_FILES}/token",
            "SSL_CERT_FILE": f"{ACCOUNT_FILES}/ca.crt"}


def api_client(path: str) -> str:
    """Returns the handler of a Python service that reads a path of the Kubernetes API."""
    return f"""import json, ssl, urllib.error, urllib.request
class ApiException(Exception): pass
tls = ssl.create_default_context(cafile="{ACCOUNT_FILES}/ca.crt")
def handle():
    token = open("{ACCOUNT_FILES}/token").read()
    request = urllib.request.Request("{API_SERVER}{path}", headers={{"Authorization": "Bearer " + token}})
    try:
        urllib.request.urlopen(request, timeout=5, context=tls).close()
    except urllib.error.HTTPError as e:
        raise ApiException(f"({{e.code}}) Reason: {{e.reason}}, body: {{e.read().decode().strip()}}") from None
"""


def reader(name: str, group: str, *resources: str) -> list[Json]:
    """Returns a ServiceAccount, a Role that may read the resources, and their binding."""
    return [manifest(f"sa/{name}"),
            manifest(f"role/{name}", rules=[{"apiGroups": [group], "resources": list(resources),
                                             "verbs": ["get", "list", "watch"]}]),
            manifest(f"rolebinding/{name}", subjects=[{"kind": "ServiceAccount", "name": name, "namespace": NAMESPACE}],
                     roleRef={"apiGroup": RBAC.partition("/")[0], "kind": "Role", "name": name})]


def pod_spec(item: Json) -> Json:
    found: Json = item["spec"]["template"]["spec"]
    return found


def set_checksum(workload: Json, settings: Json) -> None:
    """Annotates the pods with a digest of their ConfigMap, as charts do to replace them when it changes."""
    digest = hashlib.sha256(json.dumps(settings["data"]).encode()).hexdigest()
    workload["spec"]["template"]["metadata"]["annotations"] = {"checksum/config": digest}


def image_without(s: Stage, name: str, tag: str, file: str) -> str:
    """Publishes a version of an image whose last layer deletes a file."""
    path = pathlib.PurePath(file.lstrip("/"))
    whiteout = file_layer(s.images, str(path.with_name(f".wh.{path.name}")), "")
    return s.images.push(name, tag, s.images.scripts[name], [*s.images.layers[name], whiteout])


def every_minute(name: str, picture: str, **container: Any) -> Json:
    return manifest(f"cronjob/{name}", spec={"schedule": "* * * * *", "concurrencyPolicy": "Forbid",
                                             "jobTemplate": {"spec": job_spec(name, picture, **container)}})


def sql_container(s: Stage, name: str, tag: str, statement: str) -> Json:
    """Returns a container whose image has psql and the statement that it runs."""
    image(s, name, tag, "psql")
    script = s.images.scripts[name].replace('"$@"', "-f /app/migrate.sql")
    layers = [*s.images.layers[name], file_layer(s.images, "app/migrate.sql", statement)]
    return {"name": name, "image": s.images.push(name, tag, script, layers), "env": SQL_VARIABLES}


def has_run(s: Stage, cronjob: str) -> None:
    wait(lambda: s.admin.get(cronjob)["status"].get("lastSuccessfulTime"), f"{cronjob} to succeed", 60)


def authority(s: Stage, name: str) -> tuple[str, ...]:
    """Creates a CA, whose certificate is in NAME.crt, and returns the options with which it signs."""
    crt, key = certificate(s.dir, name)
    return "-CA", str(crt), "-CAkey", str(key), "-addext", "basicConstraints=CA:FALSE"


def key_pair(s: Stage, names: list[str], *options: str) -> dict[str, str]:
    """Returns the data of a Secret with a new certificate for these host names."""
    alternatives = ",".join(f"DNS:{name}" for name in names)
    crt, key = certificate(s.dir, names[0], "-addext", f"subjectAltName={alternatives}", *options)
    return {"tls.crt": crt.read_text(), "tls.key": key.read_text()}


def init_container_says(s: Stage, ref: str, name: str, text: str) -> bool:
    """Returns whether an init container keeps a pod from starting, and has logged the text."""
    for pod in s.admin.pods(ref):
        path = path_of(f"{split(ref)[0]}/pod/{pod['metadata']['name']}")
        with contextlib.suppress(ApiError):
            if pod["status"]["phase"] == "Pending" and text in s.admin.request("GET", f"{path}/log?container={name}"):
                return True
    return False
