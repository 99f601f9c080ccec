"""Runs the pods of public charts without their images, and provisions their volumes.

A webhook gives each new pod busybox in place of its programs, so the objects that Helm writes stay as they are."""
import base64
import contextlib
import http.server
import json
import re
import ssl
import tempfile
import threading
import time
from collections.abc import Iterator, Sequence
from typing import Any

from admission_server import make_certificate, respond
from case import Json
from data import Error
from images import TAG, Images
from manifests import HOST, app, make, meta, term
from programs import Program, key_pair
from testbed import Testbed, path_of, wait

NAME = "stand-ins"
WEBHOOK = "MutatingWebhookConfiguration"
PROVISIONER = "volumes.example.com/local"
JOB_SECONDS = 45  # The program of a Job tries for this long, and then exits with an error.
LOW_PORTS = {"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}


def discovery(path: str) -> Json | None:
    """Answers as an aggregated API with one resource and no objects."""
    match path.strip("/").split("/"):
        case ["apis", group, version]:
            return {"apiVersion": "v1", "kind": "APIResourceList", "groupVersion": f"{group}/{version}", "resources": [
                {"name": "samples", "singularName": "", "kind": "Sample", "namespaced": True, "verbs": ["get"]}]}
    return None


class Handler(http.server.BaseHTTPRequestHandler):
    server: "Server"

    def reply(self, body: Json | None) -> None:
        self.send_response(404 if body is None else 200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body or {}).encode())

    def do_GET(self) -> None:
        match self.path.split("/"):
            case ["", "jobs", container, account]:
                self.reply({} if self.server.stand_ins.run_job(container, account) else None)
            case _:
                self.reply(discovery(self.path.partition("?")[0]))

    def do_POST(self) -> None:
        """The webhooks of charts admit everything."""
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request, rules = review.pop("request"), []
        if self.path.startswith(f"/{NAME}"):
            spec = self.server.stand_ins.replace_programs(request["object"], request["namespace"])
            rules = [{"response": {"patch": [{"op": "replace", "path": "/spec", "value": spec}]}}]
        self.reply(review | {"response": respond(rules, request)})

    def log_message(self, format: str, *args: object) -> None:
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, stand_ins: "StandIns", address: str, tls: ssl.SSLContext | None) -> None:
        super().__init__((address, 0), Handler)
        self.stand_ins = stand_ins
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_bind(self) -> None:
        """The base class would look up the host's name, for which the cluster's network has no server."""
        self.socket.bind(self.server_address)
        self.server_port = self.socket.getsockname()[1]

    def finish_request(self, request: Any, client_address: Any) -> None:
        with contextlib.suppress(OSError):  # The judge closes its connections before the handshake.
            super().finish_request(request, client_address)


class StandIns:
    def __init__(self, bed: Testbed) -> None:
        self.bed, self.images, self.address = bed, Images(bed.folder / "images"), str(bed.server.url.hostname)
        self.namespace = ""
        self.programs: dict[str, Program] = {}
        self.errors: dict[str, str] = {}  # These are the containers whose programs failed at their last attempt.
        self.pushing, self.working = threading.Lock(), threading.Lock()
        certificate, key = make_certificate(bed.folder)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        tls.sni_callback = self.choose_certificate
        self.tls_port = Server(self, "0.0.0.0", tls).server_port  # The cluster's network is private.
        self.plain_port = Server(self, self.address, None).server_port
        self.webhook = make(WEBHOOK, NAME, webhooks=[{
            "name": f"{NAME}.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "timeoutSeconds": 30,
            "clientConfig": {"url": f"https://127.0.0.1:{self.tls_port}/{NAME}",
                             "caBundle": base64.b64encode(certificate.read_bytes()).decode()},
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}]}])
        bed.create(meta(make("StorageClass", "standard", provisioner=PROVISIONER, allowVolumeExpansion=True,
                             volumeBindingMode="WaitForFirstConsumer"),
                        annotations={"storageclass.kubernetes.io/is-default-class": "true"}))
        threading.Thread(target=self.work_forever, daemon=True).start()

    def serve(self, namespace: str, programs: Sequence[Program] = ()) -> None:
        with self.working:
            self.namespace, self.programs, self.errors = namespace, {each.container: each for each in programs}, {}

    @contextlib.contextmanager
    def admitting(self) -> Iterator[None]:
        """The webhook exists only within this block, so that no plan sees it."""
        self.bed.create(self.webhook)
        try:
            wait(lambda: "command" in self.bed.call("POST", path_of("Pod", "default") + "?dryRun=All",
                                                    app(kind="Pod"))["spec"]["containers"][0], "the webhook")
            yield
        finally:
            self.bed.call("DELETE", path_of(WEBHOOK, name=NAME))

    def choose_certificate(self, connection: Any, host: str | None, _: Any) -> None:
        """Prefers a certificate that the chart has made for the Service."""
        if not host or not host.endswith(".svc"):
            return
        namespace = host.split(".")[1]
        pair = key_pair(namespace)
        for secret in self.bed.items("Secret", namespace, query="?fieldSelector=type!%3Dhelm.sh/release.v1"):
            key, chain = (base64.b64decode(secret.get("data", {}).get(name, "")) for name in ("tls.key", "tls.crt"))
            if key and host.encode() in base64.b64decode(b"".join(chain.split(b"-----")[2:3])):
                pair = key, chain
        with tempfile.NamedTemporaryFile(buffering=0) as file:
            file.write(b"\n".join(pair))
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(file.name)
        connection.context = context

    def publish(self, image: str) -> None:
        """Makes the test bed's registry serve busybox under this name."""
        file = self.images.layout / "index.json"
        short = image.removeprefix("docker.io/").removeprefix("library/")
        entry = self.images.base | {"annotations": {TAG: re.sub("[/:]", "_", short)}}
        with self.pushing:
            index = json.loads(file.read_text())
            if entry not in index["manifests"]:
                index["manifests"].append(entry)
                file.with_suffix(".new").write_text(json.dumps(index))
                file.with_suffix(".new").replace(file)

    def ports(self, pod: Json, namespace: str) -> set[int]:
        """A program listens on the ports that its pod declares, and on those to which Services send."""
        labels = pod["metadata"].get("labels", {}).items()
        targets = [port["targetPort"] for service in self.bed.items("Service", namespace)
                   if (selector := service["spec"].get("selector")) and selector.items() <= labels
                   for port in service["spec"].get("ports", [])]
        targets += [port["containerPort"] for each in pod["spec"]["containers"] + pod["spec"].get("initContainers", [])
                    for port in each.get("ports", [])]
        return {target for target in targets if isinstance(target, int)}

    def replace_programs(self, pod: Json, namespace: str) -> Json:
        """Returns the pod's new specification. Its first container forwards every port to this process."""
        spec: Json = pod["spec"]
        security = spec.setdefault("securityContext", {})
        if not spec.get("hostNetwork"):
            others = [each for each in security.get("sysctls", []) if each["name"] != LOW_PORTS["name"]]
            security["sysctls"] = [*others, LOW_PORTS]
        listen = "".join(f"nc -ll -p {port} -e nc {self.address} {self.tls_port} & "
                         for port in self.ports(pod, namespace))
        for container in spec["containers"] + spec.get("initContainers", []):
            stays = (spec if container in spec["containers"] else container).get("restartPolicy") == "Always"
            if stays:
                script, listen = f"trap 'exit 0' TERM; {listen}sleep 1000000 & wait", ""
            elif container["name"] in self.programs:
                script = (f"wget -qO- http://{self.address}:{self.plain_port}/jobs/{container['name']}/"
                          + spec["serviceAccountName"])
            else:
                script = "true"
            container["command"] = ["/bin/sh", "-c", f"PATH=/bin; {script}", *container.get("command", [])]
            container["image"] = container["image"].partition("@")[0]  # No other content can have the digest.
            self.publish(container["image"])
            for field in "startupProbe", "readinessProbe", "livenessProbe", "lifecycle":
                container.pop(field, None)
            settings = security | container.get("securityContext", {})
            if settings.get("runAsNonRoot") and "runAsUser" not in settings:  # The real image names a user.
                container.setdefault("securityContext", {})["runAsUser"] = 65534
        return spec

    def attempt(self, container: str, account: str) -> bool:
        try:
            self.programs[container].run(self.bed, self.namespace, account)
        except Error as error:
            self.errors[container] = str(error)
            return False
        self.errors.pop(container, None)
        return True

    def run_job(self, container: str, account: str) -> bool:
        """A container that ends calls this when it has started, and exits with the result."""
        deadline = time.monotonic() + JOB_SECONDS
        while container in self.programs and time.monotonic() < deadline:
            if self.attempt(container, account):
                return True
            time.sleep(0.5)
        return False

    def run_operators(self) -> None:
        for pod in self.bed.items("Pod", self.namespace) if self.programs else []:
            if pod["spec"]["restartPolicy"] == "Always" and "deletionTimestamp" not in pod["metadata"]:
                for status in pod["status"].get("containerStatuses", []):
                    if status["name"] in self.programs and "running" in status["state"]:
                        self.attempt(status["name"], pod["spec"]["serviceAccountName"])

    def provision(self) -> None:
        """Makes a directory on the node that the scheduler has chosen, as the provisioners of kind and k3s do."""
        for claim in self.bed.items("PersistentVolumeClaim", self.namespace):
            metadata, spec = claim["metadata"], claim["spec"]
            node = metadata.get("annotations", {}).get("volume.kubernetes.io/selected-node")
            if node and "volumeName" not in spec:
                self.bed.create(meta(make("PersistentVolume", f"pvc-{metadata['uid']}", spec={
                    "capacity": spec["resources"]["requests"], "accessModes": spec["accessModes"],
                    "storageClassName": spec["storageClassName"], "persistentVolumeReclaimPolicy": "Delete",
                    "claimRef": {key: metadata[key] for key in ("namespace", "name", "uid")},
                    "hostPath": {"path": f"/var/lib/logship/volumes/{metadata['uid']}", "type": "DirectoryOrCreate"},
                    "nodeAffinity": {"required": {"nodeSelectorTerms": [term(HOST, node)]}}}),
                    annotations={"pv.kubernetes.io/provisioned-by": PROVISIONER}))

    def work(self) -> None:
        with self.working:
            if self.namespace:
                self.provision()
                self.run_operators()

    def work_forever(self) -> None:
        while True:
            try:
                self.work()
            except Error as error:
                print(f"the stand-ins will try again: {error}", flush=True)
            time.sleep(0.7)
