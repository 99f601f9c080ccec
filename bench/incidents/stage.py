"""The cluster, people and checks with which an incident is staged."""
import contextlib
import dataclasses
import http.client
import inspect
import json
import pathlib
import random
import ssl
import threading
import time
from typing import Any, Callable

import tenant
from api import KINDS, NAMESPACE, RBAC, ApiError, Json, Kind, User, manifest, path_of, split
from images import Images, server
from outside import certificate
from score import Cause, Truth

PEOPLE = tenant.people("amara", "bjorn", "chiara", "dmitri", "esther", "farid", "greta", "hiroshi", "ingrid", "joaquin",
                       "kavita", "leandro", "mireille", "nikolai", "oluwaseun", "priya")
PAUSE_SECONDS = 1.0  # Different people's changes are at least this far apart.
TIMEOUT_SECONDS = 150 if tenant.NUMBER else 75  # A kubelet notices some changes only once a minute.
POLL_SECONDS = 1 if tenant.NUMBER else 0.3
Check = Callable[[], object]


@dataclasses.dataclass
class Incident:
    name: str
    alert: str  # The object that the alert names.
    source: str
    account: str
    options: tuple[str, ...]  # Further options of `logship up`.
    script: Callable[["Stage"], None]
    own_namespace: bool  # The noise keeps its pods and claims out of the incident's namespace.


INCIDENTS: list[Incident] = []


def incident(alert: str, source: str = "everyday variant", options: str = "--nodes 1",
             own_namespace: bool = False) -> Callable[[Callable[["Stage"], None]], None]:
    """Registers a function that stages an incident. Its docstring is the account of what happened."""
    def register(script: Callable[["Stage"], None]) -> None:
        account = " ".join((script.__doc__ or "").split())
        has_quota = "quota" in inspect.getsource(script).lower()  # The noise would use up a quota.
        INCIDENTS.append(Incident(script.__name__.replace("_", "-"), alert, source, account, tuple(options.split()),
                                  script, own_namespace or has_quota))
    return register


def wait(check: Check, what: str, extra_seconds: float = 0) -> None:
    deadline, error = time.monotonic() + TIMEOUT_SECONDS + extra_seconds, ""
    while time.monotonic() < deadline:
        try:
            if check():
                return
            error = ""
        except (ApiError, KeyError, IndexError) as e:
            error = f": {e!r}"
        time.sleep(POLL_SECONDS)
    raise TimeoutError(f"timed out waiting for {what}{error}")


def responds(address: str, port: int = 80, host: str = "", path: str = "/", tls: ssl.SSLContext | None = None) -> bool:
    connection = http.client.HTTPConnection(address, port, timeout=2)
    try:
        connection.connect()
        if tls:
            connection.sock = tls.wrap_socket(connection.sock, server_hostname=host)
        connection.request("GET", path, headers={"Host": host or address})
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def is_ready(pod: Json) -> bool:
    return any(c["type"] == "Ready" and c["status"] == "True" for c in pod["status"].get("conditions", []))


def words_for(ref: str) -> str:
    """Turns a reference into the words that an answer uses, such as "ConfigMap web". Other text is unchanged."""
    return f"{KINDS[split(ref)[1]].name} {split(ref)[2]}" if "/" in ref else ref


class Stage:
    """`owner` installs everything, `culprit` is free to break it, and `colleague()` returns one more person."""

    def __init__(self, name: str, directory: pathlib.Path, port: int, images: Images) -> None:
        self.dir, self.port, self.images = directory, port, images
        # The roles differ between incidents, so that a name does not reveal the culprit.
        self.unused_names = random.Random(name).sample(PEOPLE, len(PEOPLE))
        self.people: list[User] = []
        self.bystanders = ["kubernetes-admin"]  # Robots and commits that are innocent, unless they are blamed.
        self.causes: list[Cause] = []
        self.failed_object = ""
        self.releases: dict[str, set[str]] = {}  # The objects of each Helm release.
        self.noise: dict[str, list[str]] = {}  # See Truth.noise.
        self.failure: Check | None = None
        self.stopped = threading.Event()
        self.admin = User("kubernetes-admin", port, self.tls(directory / "pki/admin.crt", directory / "pki/admin.key"))
        self.grant("engineers", *({"kind": "User", "name": person} for person in PEOPLE))
        self.owner, self.culprit = self.person(), self.person()
        self.namespace(NAMESPACE)

    # People and robots.

    def tls(self, *identity: pathlib.Path) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=self.dir / "pki/ca.crt")
        if identity:
            context.load_cert_chain(identity[0], identity[1])
        return context

    def grant(self, name: str, *subjects: Json, role: str = "cluster-admin") -> None:
        self.admin.create(manifest(f"clusterrolebinding/{name}{tenant.SUFFIX}", subjects=list(subjects),
                                   roleRef={"apiGroup": RBAC.partition("/")[0], "kind": "ClusterRole", "name": role}))
        time.sleep(PAUSE_SECONDS if tenant.NUMBER else 0)  # Kubernetes authorizes from a cache.

    def login(self, name: str) -> User:
        pki = self.dir / "pki"
        files = certificate(pki, name, "-CA", str(pki / "ca.crt"), "-CAkey", str(pki / "ca.key"),
                            "-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=clientAuth")
        return User(name, self.port, self.tls(*files))

    def person(self) -> User:
        self.people.append(self.login(self.unused_names.pop()))
        return self.people[-1]

    def colleague(self) -> User:
        time.sleep(PAUSE_SECONDS)
        return self.person()

    def robot(self, namespace: str, name: str, manager: str = "", innocent: bool = False) -> User:
        """Returns a ServiceAccount that may do everything. It is `innocent` if it does not pass on the bad change."""
        account = f"{namespace}/sa/{name}"
        self.namespace(namespace)
        self.owner.create(manifest(account))
        self.grant(name, {"kind": "ServiceAccount", "name": name, "namespace": namespace})
        token = self.admin.call("POST", path_of(account) + "/token", {"spec": {}})["status"]["token"]
        self.bystanders += [name] if innocent else []
        return User(name, self.port, self.tls(), {"Authorization": f"Bearer {token}"}, manager or name)

    def keep_doing(self, step: Check, seconds: float = 0.5) -> None:
        """Repeats a step in the background until the end, ignoring rejected requests as a controller does."""
        def loop() -> None:
            while not self.stopped.wait(seconds):
                with contextlib.suppress(ApiError, OSError, http.client.HTTPException):
                    step()
        threading.Thread(target=loop, daemon=True).start()

    # Objects.

    def namespace(self, name: str, creator: User | None = None) -> None:
        (creator or self.owner).apply(manifest(f"ns/{name}"))
        wait(lambda: self.admin.get(f"{name}/sa/default"), f"the namespace {name}")

    def define(self, kind: str, version: str, status: bool = True) -> None:
        """Installs a CRD. References name it by its kind in lower case."""
        KINDS[kind.lower()] = Kind(kind, version)
        plural, (group, number) = KINDS[kind.lower()].plural, version.split("/")
        self.owner.apply(manifest(f"crd/{plural}.{group}", spec={
            "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
            "versions": [{"name": number, "served": True, "storage": True,
                          "subresources": {"status": {}} if status else {},
                          "schema": {"openAPIV3Schema": {"type": "object",
                                                         "x-kubernetes-preserve-unknown-fields": True}}}]}))
        wait(lambda: self.admin.get(f"{kind.lower()}/"), f"the CRD of {kind}")

    def app(self, ref: str, start: str = ":", check: str = ":", replicas: int = 1, env: dict[str, str] | None = None,
            pod: Json | None = None, spec: Json | None = None, **container: Any) -> Json:
        """Returns a workload whose image runs `images.server`. Further arguments are fields of its container."""
        _, kind, name = split(ref)
        variables = [{"name": key, "value": value} for key, value in (env or {}).items()] + container.pop("refs", [])
        main = {"name": name, "image": self.images.push(name, "1.0.0", server(start, check)), "env": variables,
                "ports": [{"name": "http", "containerPort": 8080}],
                "readinessProbe": {"httpGet": {"path": "/healthz", "port": 8080}, "periodSeconds": 1,
                                   "timeoutSeconds": 3, "failureThreshold": 2}, **container}
        return manifest(ref, {"labels": {"app": name}}, spec={
            **({} if kind == "ds" else {"replicas": replicas}), "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}},
                         "spec": {"terminationGracePeriodSeconds": 0, "containers": [main], **(pod or {})}},
            **(spec or {})})

    def release(self, user: User, ref: str, tag: str = "1.0.1") -> None:
        """Rolls out a new image that behaves like the previous one."""
        user.edit_container(ref, image=self.images.push(split(ref)[2], tag))

    # Checks.

    def unpack_seconds(self) -> int:
        """A busy machine can take minutes to unpack the layers of real programs."""
        return 225 if any(self.images.layers.values()) else 0

    def healthy(self, *refs: str) -> None:
        """Waits until the workloads have rolled out and all their pods are ready."""
        def rolled_out(ref: str) -> bool:
            item, pods = self.admin.get(ref), self.admin.pods(ref)
            status = item["status"]
            wanted = item["spec"].get("replicas", status.get("desiredNumberScheduled"))
            return bool(status["observedGeneration"] == item["metadata"]["generation"] and all(map(is_ready, pods))
                        and len(pods) == wanted == status.get("updatedReplicas", status.get("updatedNumberScheduled")))
        for ref in refs:
            wait(lambda: rolled_out(ref), f"{ref} to be healthy", self.unpack_seconds())
        time.sleep(PAUSE_SECONDS)

    def serves(self, service: str) -> bool:
        spec = self.admin.get(service)["spec"]
        return responds(spec["clusterIP"], spec["ports"][0]["port"])

    def pod_says(self, ref: str, text: str) -> bool:
        """Returns whether the status of an unready pod of the workload contains the text."""
        return any(not is_ready(pod) and text in json.dumps(pod["status"]) for pod in self.admin.pods(ref))

    def crashes(self, ref: str) -> bool:
        return self.pod_says(ref, '"lastState": {"terminated"')

    def unready(self, ref: str) -> bool:
        """Returns whether a pod is unready although it runs, and its application responds but reports bad health."""
        addresses = [pod["status"].get("podIP") for pod in self.admin.pods(ref) if not is_ready(pod)]
        return any(ip and responds(ip, 8080) and not responds(ip, 8080, path="/healthz") for ip in addresses)

    def warned(self, text: str, namespace: str = NAMESPACE) -> bool:
        events = [event for event in self.admin.get(f"{namespace}/event/")["items"]
                  if not event.get("involvedObject", {}).get("name", "").startswith(tuple(self.noise))]
        return any(event.get("type") == "Warning" and text in event.get("message", "") for event in events)

    def condition(self, ref: str, name: str) -> str:
        conditions = self.admin.get(ref).get("status", {}).get("conditions", [])
        return next((str(c["status"]) for c in conditions if c["type"] == name), "")

    def fails(self, check: Check) -> None:
        """Waits until the failure is observable. The same check must hold again when the question is asked."""
        self.failure = check
        wait(check, "the failure", self.unpack_seconds())

    # The ground truth.

    def blame(self, who: User | str, *objects: str) -> None:
        """Records a cause: a person or commit, and the references or words by which an answer may name the change."""
        self.causes.append(Cause(who.name if isinstance(who, User) else who[:7], [words_for(o) for o in objects]))

    def blame_failure_of(self, ref: str) -> None:
        """Records that this object failed without anybody's change, so that an answer may name it as the cause."""
        self.failed_object = words_for(ref)

    def truth(self) -> Truth:
        guilty = {cause.who for cause in self.causes}
        others = [person for person in self.people if person.name not in guilty]
        if sum(person.writes for person in others if person is not self.owner) < 3:
            raise ValueError("an incident needs at least three innocent changes")
        innocents = [who for who in [person.name for person in others] + self.bystanders if who not in guilty]
        return Truth(self.causes, innocents, self.failed_object, self.noise)
