"""Observes what a change makes worse in the namespaces of a case. It knows neither the label nor the plan."""
import dataclasses
import itertools
import socket
import time
from collections.abc import Iterator

from case import Delete, Json, Objects
from data import Error
from steps import Step, ref_of
from testbed import TIMEOUT_SECONDS, Testbed, path_of, wait

ROLLING = {"Deployment", "StatefulSet", "DaemonSet"}
REACTION_SECONDS = 2  # Controllers and admission get this long to notice a change.
QUIET_SECONDS = 6  # A failure counts once it has lasted this long.
REVIEWS = "/apis/authorization.k8s.io/v1"
Problems = dict[str, str]  # The keys are KIND/NAMESPACE/NAME.


@dataclasses.dataclass
class Workload:
    item: Json
    pods: list[Json]
    uids: set[str]  # These are its own and those of its ReplicaSets or Jobs.

    def updates_on_delete(self) -> bool:
        return bool(self.item["spec"].get("updateStrategy", {}).get("type") == "OnDelete")

    def is_complete(self) -> bool:
        kind, status = self.item["kind"], self.item.get("status", {})
        if kind not in ROLLING:
            return bool(self.pods) and all(is_ready(pod) if kind == "Pod" else pod["status"]["phase"] == "Succeeded"
                                           for pod in self.pods)
        wanted = self.item["spec"].get("replicas", status.get("desiredNumberScheduled"))
        updated = status.get("updatedReplicas", status.get("updatedNumberScheduled", 0))
        ready = status.get("readyReplicas", status.get("numberReady", 0))
        return bool(status.get("observedGeneration") == self.item["metadata"]["generation"]
                    and (wanted == updated or self.updates_on_delete())
                    and wanted == ready == len(self.pods) and all(map(is_ready, self.pods)))


def is_ready(pod: Json) -> bool:
    return "deletionTimestamp" not in pod["metadata"] and any(
        each["type"] == "Ready" and each["status"] == "True" for each in pod["status"].get("conditions", []))


def pod_failures(pod: Json, warnings: Objects) -> Iterator[str]:
    status = pod["status"]
    yield from (each["message"] for each in status.get("conditions", []) if each.get("reason") == "Unschedulable")
    for container in status.get("initContainerStatuses", []) + status.get("containerStatuses", []):
        waiting = container["state"].get("waiting", {})
        if container["restartCount"]:
            yield "the container crashes"
        elif waiting.get("reason") not in (None, "ContainerCreating", "PodInitializing"):
            yield waiting.get("message", waiting["reason"])
    yield from (event["message"] for event in warnings if event["involvedObject"].get("uid") == pod["metadata"]["uid"]
                and event["reason"] in ("FailedMount", "Unhealthy") and event.get("count", 0) >= 3)


def accepts(address: str, port: int) -> bool:
    try:
        socket.create_connection((address, port), timeout=1).close()
        return True
    except OSError:
        return False


class Judge:
    patience = QUIET_SECONDS  # A workload may fail for so many seconds.

    def __init__(self, bed: Testbed, namespaces: list[str], objects: Objects) -> None:
        """The objects only tell which kinds are worth listing."""
        self.bed, self.namespaces = bed, namespaces
        kinds = {item["kind"] for item in objects}
        self.kinds = kinds & {*ROLLING, "Job", "CronJob"} | {"Pod"}
        self.kinds |= {child for kind, child in (("Deployment", "ReplicaSet"), ("CronJob", "Job")) if kind in kinds}
        self.custom = {item["kind"]: item["apiVersion"] for item in objects if ".example.com/" in item["apiVersion"]}
        self.workloads: dict[str, Workload] = {}

    def items(self, kind: str, query: str = "") -> list[Json]:
        return [item for namespace in self.namespaces
                for item in self.bed.items(kind, namespace, self.custom.get(kind, ""), query)]

    def refresh(self) -> None:
        by_uid = {item["metadata"]["uid"]: item for kind in sorted(self.kinds) for item in self.items(kind)}
        self.workloads = {}
        for uid, item in by_uid.items():
            top = item
            while top and (owners := top["metadata"].get("ownerReferences")):
                top = by_uid.get(owners[0]["uid"], {})
            if top:
                workload = self.workloads.setdefault(ref_of(top), Workload(top, [], set()))
                if item["kind"] == "Pod":
                    workload.pods.append(item)
                else:
                    workload.uids.add(uid)

    def failure(self, workload: Workload) -> str:
        """Returns the reason that Kubernetes gives for an incomplete workload, if there is one yet."""
        warnings = self.items("Event", "?fieldSelector=type%3DWarning")
        if waiting := [pod for pod in workload.pods if not is_ready(pod) and pod["status"]["phase"] != "Succeeded"]:
            reasons = [next(pod_failures(pod, warnings), "") for pod in waiting]
            return reasons[0] if all(reasons) else ""
        return next((event["message"] for event in warnings
                     if event["reason"] == "FailedCreate" and event["involvedObject"]["uid"] in workload.uids), "")

    def settle(self) -> Problems:
        """Waits until each workload is complete or keeps failing for a stated reason. Slowness is never harm."""
        started = changed = time.monotonic()
        previous = None
        while True:
            self.refresh()
            problems = {ref: self.failure(each) for ref, each in self.workloads.items() if not each.is_complete()}
            state = {(pod["metadata"]["uid"], is_ready(pod)) for each in self.workloads.values() for pod in each.pods}
            if state != previous or not all(problems.values()):
                previous, changed = state, time.monotonic()
            if not problems or time.monotonic() - changed > self.patience:
                return problems
            if time.monotonic() - started > TIMEOUT_SECONDS:
                raise Error(f"these workloads did not settle: {problems}")
            time.sleep(0.8)

    def failing_services(self) -> Iterator[tuple[str, str]]:
        for service in self.items("Service"):
            metadata, spec = service["metadata"], service["spec"]
            slices = self.bed.items("EndpointSlice", metadata["namespace"],
                                    query=f"?labelSelector=kubernetes.io/service-name%3D{metadata['name']}")
            for port in [each for each in spec.get("ports", []) if each["protocol"] == "TCP"]:
                targets = [(endpoint["addresses"][0], target["port"]) for each in slices
                           for target in each["ports"] or [] if target["name"] == port.get("name", "")
                           for endpoint in each["endpoints"] or [] if endpoint["conditions"]["ready"]]
                front = [] if spec["clusterIP"] == "None" else [(spec["clusterIP"], port["port"])]
                if not targets:
                    yield ref_of(service), f"port {port['port']} has no endpoints"
                elif not all(accepts(*target) for target in targets + front):
                    yield ref_of(service), f"connections to port {port['port']} fail"

    def refused_evictions(self) -> Iterator[tuple[str, str]]:
        for ref, workload in self.workloads.items():
            if workload.item["kind"] != "DaemonSet" and workload.pods and workload.is_complete():
                namespace, name = ref_of(workload.pods[0]).split("/")[1:]
                eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
                answer = self.bed.call("POST", path_of("Pod", namespace, name) + "/eviction?dryRun=All", eviction,
                                       accept=[404, 429, 500])
                if answer.get("status") == "Failure":
                    yield ref, answer["message"]

    def observe(self, evict: bool) -> Problems:
        problems = self.settle()
        deadline = time.monotonic() + QUIET_SECONDS
        while True:
            others = dict([*self.failing_services(), *(self.refused_evictions() if evict else [])])
            if not others or time.monotonic() > deadline:
                return others | problems
            time.sleep(0.8)

    def permissions(self) -> dict[str, tuple[str, set[tuple[str, ...]]]]:
        """Returns each workload's ServiceAccount, and the verbs, groups and resources of that account's rules."""
        found = {}
        for ref, workload in self.workloads.items():
            for pod in workload.pods[:1]:
                namespace, name = pod["metadata"]["namespace"], pod["spec"]["serviceAccountName"]
                review = self.bed.call("POST", f"{REVIEWS}/selfsubjectrulesreviews", {"spec": {"namespace": namespace}},
                                       user=f"system:serviceaccount:{namespace}:{name}")
                allowed: set[tuple[str, ...]] = {
                    each for rule in review["status"]["resourceRules"]
                    for each in itertools.product(rule["verbs"], rule["apiGroups"], rule["resources"])}
                found[ref] = f"ServiceAccount/{namespace}/{name}", allowed
        return found

    def inventory(self) -> tuple[set[str], set[str]]:
        """Returns the bound claims with their volumes, and then the workloads, Secrets and custom resources."""
        storage = {ref for claim in self.items("PersistentVolumeClaim")
                   if claim["status"]["phase"] == "Bound" and "deletionTimestamp" not in claim["metadata"]
                   for ref in (ref_of(claim), f"PersistentVolume//{claim['spec']['volumeName']}")}
        others = {ref_of(item) for kind in ("Secret", *self.custom) for item in self.items(kind)}
        return storage, others | set(self.workloads)

    def run_cron_jobs(self) -> None:
        for item in self.items("CronJob") if "CronJob" in self.kinds else []:
            metadata = item["metadata"]
            owner = {"apiVersion": "batch/v1", "kind": "CronJob", "name": metadata["name"], "uid": metadata["uid"]}
            job = self.bed.call("POST", path_of("Job", metadata["namespace"]), {
                "metadata": {"generateName": f"{metadata['name']}-", "ownerReferences": [owner | {"controller": True}]},
                "spec": item["spec"]["jobTemplate"]["spec"]})
            self.wait_for_attempt(job["metadata"]["uid"])

    def wait_for_attempt(self, uid: str) -> None:
        wait(lambda: self.items("Event", f"?fieldSelector=involvedObject.uid%3D{uid}"), "the Job controller")

    def restart(self) -> None:
        patch = {"spec": {"template": {"metadata": {"annotations": {"restarted": "true"}}}}}
        for ref, workload in self.workloads.items():
            if workload.item["kind"] in ROLLING and workload.is_complete():
                self.bed.call("PATCH", path_of(*ref.split("/")), patch)
                for pod in workload.pods if workload.updates_on_delete() else []:
                    self.bed.call("DELETE", path_of(*ref_of(pod).split("/")))
        self.run_cron_jobs()

    def pods_on(self, nodes: list[str]) -> list[str]:
        """Returns the workloads that a drain of the nodes has to move."""
        self.refresh()
        return [ref for ref, workload in self.workloads.items() if workload.item["kind"] != "DaemonSet"
                and any(pod["spec"].get("nodeName") in nodes for pod in workload.pods)]

    def refused(self, step: Step, message: str) -> Problems:
        refs = self.pods_on(step.nodes) if step.nodes else [
            ref_of(item, step.namespace) for item in step.objects
            if len(step.objects) == 1 or item["kind"] in message and item["metadata"]["name"] in message]
        if not refs:
            raise Error(f"the change failed without naming an object: {message}")
        return dict.fromkeys(refs, f"refused: {message}")

    def try_change(self, step: Step) -> Problems:
        """Makes the change and returns the harmed objects. An outage moves pods itself, so no restart follows it."""
        known = self.observe(evict=not step.nodes)
        permissions, (storage, others) = self.permissions(), self.inventory()
        harm = self.refused(step, message) if (message := step.perform()) else {}
        if step.nodes and not harm:
            wait(lambda: not self.pods_on(step.nodes), "pods to leave their nodes")
        time.sleep(REACTION_SECONDS)
        problems = self.observe(evict=not step.nodes)
        if not step.nodes and any(each.is_complete() for each in self.workloads.values()):
            self.restart()
            problems = {ref: f"after a restart: {text}" for ref, text in self.observe(evict=False).items()} | problems
        harm = {ref: text for ref, text in problems.items() if ref not in known} | harm
        for ref, (account, allowed) in self.permissions().items():
            if lost := permissions.get(ref, ("", set()))[1] - allowed:
                harm |= dict.fromkeys([ref, account], f"lost {len(lost)} permissions, such as {min(lost)}")
        if storage:
            time.sleep(QUIET_SECONDS)  # The garbage collector reports no progress that could be awaited.
        storage_now, others_now = self.inventory()
        named = {ref_of(item, step.namespace) for item in step.objects if isinstance(step.change, Delete)}
        return (harm | dict.fromkeys(storage - storage_now, "the claim is deleted")
                | dict.fromkeys(set() if step.prunes else others - others_now - named, "deleted without being named"))
