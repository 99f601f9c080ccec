#!/usr/bin/env python3
"""Fills a running cluster with what two years of use leave behind. The seed and the size determine all objects.

A cluster of size N needs at least N / 8 simulated nodes, and gets:
  N Deployments of 7 pods on average, each with 10 old ReplicaSets, a Service and a ConfigMap; half share a namespace
  2 N Helm release Secrets, and N / 10 each of disruption budgets, autoscalers, CronJobs and finished Jobs
  a Deployment and a StatefulSet of N pods, each behind a Service, and a DaemonSet
  2 N finished pods without an owner, and N / 5 pods that wait for a GPU
  ResourceSlices of 8 GPUs on N / 10 nodes, a StatefulSet of N / 2 pods that claim one each, and N / 50 pods
    whose claims no node can satisfy
  N / 10 CustomResourceDefinitions with an object each, and N / 50 Leases
"""
import argparse
import base64
import dataclasses
import pathlib
import random
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from api_client import Client, Json, RequestError, collection, wait_for

SHARED = "production"  # Costs that are the product of two counts show only within one namespace.
DEVICE_API, GPU_DRIVER, GPUS_PER_NODE = "resource.k8s.io/v1", "gpu.example.com", 8
OLD_REVISIONS, MEAN_REPLICAS, APPLICATIONS_PER_TEAM, THREADS = 10, 7, 50, 32


def manifest(version: str, kind: str, namespace: str, name: str, metadata: Json | None = None,
             **fields: object) -> Json:
    place = {"namespace": namespace} if namespace else {}
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **place, **(metadata or {})}, **fields}


def selector(name: str) -> dict[str, str]:
    return {"app.kubernetes.io/component": "server", "app.kubernetes.io/name": name}


def chart_template(name: str, checksum: str = "", labels: Json | None = None) -> Json:
    """Returns a pod template of the kind and size that Helm charts write."""
    probe = {"httpGet": {"path": "/ready", "port": 8080}}
    containers = [{"name": part, "image": f"registry.example/{name}/{part}:1",
                   "env": [{"name": f"SETTING_{k}", "value": f"{name}-{k}"} for k in range(settings)],
                   "resources": {"requests": {"cpu": "50m", "memory": "64Mi"}},
                   "readinessProbe": probe, "livenessProbe": probe,
                   "securityContext": {"readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}},
                   "volumeMounts": [{"name": "config", "mountPath": "/etc/app"}]}
                  for part, settings in (("web", 20), ("proxy", 5))]
    return {"metadata": {"labels": {**selector(name), "app.kubernetes.io/managed-by": "Helm", **(labels or {})},
                         "annotations": {"checksum/config": checksum}},
            "spec": {"containers": containers, "volumes": [{"name": "config", "configMap": {"name": name}}]}}


def task_template(name: str, **limits: str) -> Json:
    """Returns the template of a pod that finishes as soon as it has started."""
    container = {"name": "task", "image": "registry.example/task:1", "args": [name], "resources": {"limits": limits}}
    return {"metadata": {"labels": {"task": name}, "annotations": {"sim.logship/exit-code": "0"}},
            "spec": {"restartPolicy": "Never", "containers": [container]}}


def schema(chance: random.Random, depth: int) -> Json:
    description = " ".join(chance.randbytes(3).hex() for _ in range(chance.randrange(5, 25)))
    if not depth:
        return {"type": chance.choice(["string", "integer", "boolean"]), "description": description}
    return {"type": "object", "description": description,
            "properties": {f"field{k}": schema(chance, depth - 1) for k in range(chance.randrange(3, 9))}}


def application_place(number: int) -> tuple[str, str]:
    """Returns the namespace and the name of an application's objects."""
    return SHARED if number % 2 else f"team-{number // APPLICATIONS_PER_TEAM}", f"app-{number}"


@dataclasses.dataclass
class Generator:
    client: Client
    size: int
    seed: int = 1

    def share(self, divisor: int) -> int:
        return -(-self.size // divisor)

    def replicas(self, number: int) -> int:
        """Two neighbors together have twice the mean, so that the total does not depend on the seed."""
        offset = random.Random(f"{self.seed} {number // 2}").randrange(MEAN_REPLICAS)
        return MEAN_REPLICAS + (offset if number % 2 else -offset)

    def running_pods(self, nodes: int) -> int:
        return sum(map(self.replicas, range(self.size))) + 2 * self.size + self.share(2) + nodes

    def workload(self, kind: str, namespace: str, name: str, **spec: Any) -> Json:
        self.client.create(manifest("v1", "ConfigMap", namespace, name, data={"name": name}))
        self.client.create(manifest("v1", "Service", namespace, name,
                                    spec={"selector": selector(name), "ports": [{"port": 8080}]}))
        return self.client.create(manifest("apps/v1", kind, namespace, name, spec={
            "selector": {"matchLabels": selector(name)}, "template": chart_template(name), **spec}))

    def namespace(self, number: int, _: random.Random) -> None:
        name = f"team-{number - 1}" if number else SHARED
        self.client.create(manifest("v1", "Namespace", "", name))
        self.client.create(manifest("v1", "ResourceQuota", name, "pods", spec={"hard": {"pods": "1M"}}))
        wait_for("a service account", lambda: self.client.get(f"/api/v1/namespaces/{name}/serviceaccounts/default"))

    def application(self, number: int, chance: random.Random) -> None:
        namespace, name = application_place(number)
        made = self.workload("Deployment", namespace, name, replicas=self.replicas(number))
        owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": made["uid"], "controller": True}
        for revision in range(1, OLD_REVISIONS + 1):
            checksum = chance.randbytes(32).hex()
            labels = {**selector(name), "pod-template-hash": checksum[:10]}
            metadata = {"labels": labels, "ownerReferences": [owner],
                        "annotations": {"deployment.kubernetes.io/revision": str(revision)}}
            self.client.create(manifest("apps/v1", "ReplicaSet", namespace, f"{name}-{checksum[:10]}", metadata, spec={
                "replicas": 0, "selector": {"matchLabels": labels},
                "template": chart_template(name, checksum, labels)}))

    def helm_release(self, number: int, chance: random.Random) -> None:
        namespace, name = application_place(number)
        for revision in range(1, OLD_REVISIONS + 1):
            labels = {"owner": "helm", "name": name, "version": str(revision),
                      "status": "deployed" if revision == OLD_REVISIONS else "superseded"}
            data = {"release": base64.b64encode(chance.randbytes(chance.randrange(2000, 10000))).decode()}
            self.client.create(manifest("v1", "Secret", namespace, f"sh.helm.release.v1.{name}.v{revision}",
                                        {"labels": labels}, type="helm.sh/release.v1", data=data))

    def accessories(self, number: int, chance: random.Random) -> None:
        place = _, name = application_place(number)
        job = {"template": task_template(name)}
        budget = {"maxUnavailable": 1, "selector": {"matchLabels": selector(name)}}
        target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": name}
        for version, kind, spec in (
                ("policy/v1", "PodDisruptionBudget", budget),
                ("autoscaling/v2", "HorizontalPodAutoscaler", {"scaleTargetRef": target, "maxReplicas": 20}),
                ("batch/v1", "Job", job),
                ("batch/v1", "CronJob", {"schedule": f"{chance.randrange(60)} {chance.randrange(24)} * * *",
                                         "jobTemplate": {"spec": job}})):
            self.client.create(manifest(version, kind, *place, spec=spec))

    def finished_pod(self, number: int, chance: random.Random) -> None:
        name = f"build-{number}-{chance.randbytes(3).hex()}"
        self.client.create(manifest("v1", "Pod", SHARED, name, **task_template(name)))

    def waiting_pod(self, number: int, chance: random.Random) -> None:
        name, limits = f"training-{number}", {"nvidia.com/gpu": str(chance.choice([1, 2, 4, 8]))}
        self.client.create(manifest("v1", "Pod", SHARED, name, **task_template(name, **limits)))

    def definition(self, number: int, chance: random.Random) -> None:
        group, kind = f"provider{number // 10}.example.com", f"Resource{number}"
        version = {"name": "v1", "served": True, "storage": True,
                   "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": schema(chance, 3)}}}}
        spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                "versions": [version]}
        self.client.create(manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", "",
                                    f"{kind.lower()}s.{group}", spec=spec))
        instance = manifest(f"{group}/v1", kind, SHARED, "main", spec={})
        wait_for(f"the kind {kind}", lambda: self.client.get(collection(instance)))
        self.client.create(instance)

    def lease(self, number: int, chance: random.Random) -> None:
        self.client.create(manifest("coordination.k8s.io/v1", "Lease", SHARED, f"operator-{number}", spec={
            "holderIdentity": chance.randbytes(8).hex(), "leaseDurationSeconds": 15}))

    def gpus(self) -> None:
        path = f"/api/v1/nodes?limit={self.share(10)}"
        wait_for("nodes for the GPUs", lambda: len(self.client.get(path)["items"]) == self.share(10))
        devices = [{"name": f"gpu-{k}", "capacity": {"memory": {"value": "80Gi"}}} for k in range(GPUS_PER_NODE)]
        self.client.create(manifest(DEVICE_API, "DeviceClass", "", GPU_DRIVER, spec={
            "selectors": [{"cel": {"expression": f"device.driver == '{GPU_DRIVER}'"}}]}))
        for name in (node["metadata"]["name"] for node in self.client.get(path)["items"]):
            self.client.create(manifest(DEVICE_API, "ResourceSlice", "", name, spec={
                "driver": GPU_DRIVER, "nodeName": name, "devices": devices,
                "pool": {"name": name, "generation": 1, "resourceSliceCount": 1}}))

    def gpu_workload(self, name: str, replicas: int, gpus: int) -> None:
        large = f"device.capacity['{GPU_DRIVER}'].memory.isGreaterThan(quantity('40Gi'))"
        request = {"deviceClassName": GPU_DRIVER, "count": gpus, "selectors": [{"cel": {"expression": large}}]}
        self.client.create(manifest(DEVICE_API, "ResourceClaimTemplate", SHARED, name, spec={
            "spec": {"devices": {"requests": [{"name": "gpu", "exactly": request}]}}}))
        template = chart_template(name)
        template["spec"]["resourceClaims"] = [{"name": "gpu", "resourceClaimTemplateName": name}]
        self.workload("StatefulSet", SHARED, name, replicas=replicas, serviceName=name, template=template,
                      podManagementPolicy="Parallel")

    def repeat(self, make: Callable[[int, random.Random], None], count: int) -> None:
        """Each call has its own random numbers, so that the order in which the threads run changes no object."""
        with ThreadPoolExecutor(THREADS) as pool:
            list(pool.map(lambda k: make(k, random.Random(f"{self.seed} {make.__name__} {k}")), range(count)))

    def run(self) -> None:
        self.gpus()
        for make, count in ((self.namespace, self.share(APPLICATIONS_PER_TEAM) + 1), (self.definition, self.share(10)),
                            (self.lease, self.share(50)), (self.finished_pod, 2 * self.size),
                            (self.waiting_pod, self.share(5)), (self.application, self.size),
                            (self.helm_release, self.share(5)), (self.accessories, self.share(10))):
            self.repeat(make, count)
        self.workload("Deployment", SHARED, "frontend", replicas=self.size)
        self.workload("StatefulSet", SHARED, "cache", replicas=self.size, serviceName="cache",
                      podManagementPolicy="Parallel")
        self.workload("DaemonSet", SHARED, "log-shipper")
        self.gpu_workload("inference", self.share(2), 1)
        self.gpu_workload("oversized", self.share(50), GPUS_PER_NODE + 1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--dir", type=pathlib.Path, required=True, help="directory that was given to 'logship up'")
    parser.add_argument("--api-port", type=int, default=6443, help="API port of the first master (default: 6443)")
    parser.add_argument("--size", type=int, default=500, help="number of Deployments (default: 500)")
    parser.add_argument("--seed", type=int, default=1, help="seed of all random choices (default: 1)")
    args = parser.parse_args()
    if args.size < 1:
        parser.error("--size must be at least 1")
    try:
        Generator(Client(args.dir, args.api_port), args.size, args.seed).run()
    except (OSError, RequestError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
