"""The everyday life of a shared cluster: harmless changes, and problems that nobody is paged for.

Its pods sleep and request no resources, so that they cost little and leave the nodes' capacity to the incident."""
import itertools
import random
import time
from typing import Any, Callable

import tenant
from api import NAMESPACE, RBAC, Json, User, manifest, split
from images import REGISTRY
from objects import autoscaler, from_config, job_spec, service
from stage import Check, Stage

LEAD_SECONDS = 40  # The noise runs for this long before the incident's script.
STEP_SECONDS = 5
PEOPLE = tenant.people("quentin", "rosalind", "sunita", "tobias", "ulrike", "valentin", "wanjiru", "ximena")
CONTRACTOR, = tenant.people("zoltan")
TEAMS = ["team-atlas", "team-borealis"]
# Everything is named after birds, so that no name clashes with an incident's, or is part of a word in an answer.
APPS = ["heron", "kestrel", "puffin"]
SLEEP = "exec sleep 1000000"
FLAP = ("case $HOSTNAME in *-0) exec httpd -f -p 8080;; esac; "
        "while :; do httpd -f -p 8080 & sleep 13; kill $!; sleep 7; done")


class Noise:
    def __init__(self, s: Stage, seed: str, simulated: bool = False, own_namespace: bool = False) -> None:
        """With `own_namespace`, the incident's namespace gets changes, but no pods or claims."""
        self.s, self.random, self.simulated = s, random.Random(f"noise {seed}"), simulated
        self.people = [s.login(name) for name in PEOPLE]
        self.namespaces = [TEAMS[0] if own_namespace else NAMESPACE, *TEAMS]
        self.apps = [f"{namespace}/deploy/{name}" for namespace, name in zip(self.namespaces, APPS)]
        # Half of the problems are in the incident's namespace.
        self.places = itertools.cycle(self.random.sample([self.namespaces[0], *self.namespaces], 4))
        self.image = s.images.push("runtime-base", "3.0", SLEEP)
        self.steps = 0

    def install(self) -> None:
        s = self.s
        s.grant("other-teams", *({"kind": "User", "name": name} for name in PEOPLE))
        s.bystanders += [*PEOPLE, CONTRACTOR]
        for namespace in sorted(set(TEAMS) & set(self.namespaces)):
            s.namespace(namespace, self.somebody())
        self.somebody().create(manifest("cm/sparrow", data={"ONCALL": "week-0"}))
        s.noise.update({name: [] for name in [*APPS, "sparrow"]})

    def start(self) -> None:
        self.install()
        for ref in self.apps:
            self.somebody().create(manifest(sibling(ref, "cm"), data={"BANNER": "offer-0"}),
                                   self.workload(ref, envFrom=from_config(split(ref)[2])), service(sibling(ref, "svc")))
        self.add_failing_containers()
        self.add_pending_objects()
        self.add_cron_jobs()
        self.add_autoscaler()
        self.add_flapping_replica()
        self.add_previews()
        self.add_contractor()
        # Starting a pod takes most of the noise's CPU time, so the other changes are more frequent.
        self.repeat(self.release, self.restart, self.scale, *[self.configure, self.label, self.rotate] * 2)

    def start_light(self) -> None:
        """Starts only what needs no container, in one namespace, for a cluster that has many incidents at once."""
        self.namespaces = self.namespaces[:1]
        self.places = itertools.cycle(self.namespaces)
        self.install()
        self.add_pending_objects()
        self.add_contractor()
        self.repeat(self.rotate)

    def repeat(self, *changes: Callable[[User, str], None]) -> None:
        self.changes = (change for _ in itertools.count() for change in self.random.sample(changes, len(changes)))
        self.s.keep_doing(self.step, STEP_SECONDS)

    def somebody(self) -> User:
        return self.random.choice(self.people)

    def problem(self, kind: str, name: str) -> tuple[User, str]:
        """Chooses who makes a problem and where. An answer may name that person for that problem."""
        maker = self.somebody()
        self.s.noise[name] = [maker.name]
        return maker, f"{next(self.places)}/{kind}/{name}"

    def behavior(self, **settings: str) -> Json:
        """Returns the annotations that make a simulated pod behave as the container's command would."""
        return {f"sim.logship/{key.replace('_', '-')}": value for key, value in settings.items() if self.simulated}

    def workload(self, ref: str, replicas: int = 1, pod: Json | None = None, annotations: Json | None = None,
                 **container: Any) -> Json:
        name = split(ref)[2]
        return manifest(ref, spec={"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": {
            "metadata": {"labels": {"app": name}, "annotations": annotations or {}},
            "spec": {"terminationGracePeriodSeconds": 0, **(pod or {}),
                     "containers": [{"name": name, "image": self.image, **container}]}}})

    # Problems.

    def add_failing_containers(self) -> None:
        maker, ref = self.problem("deploy", "dodo")
        maker.create(self.workload(ref, command=["sh", "-c", "echo 'fatal: no license file'; exit 1"],
                                   annotations=self.behavior(exit_code="1")))
        maker, ref = self.problem("deploy", "kakapo")
        maker.create(self.workload(ref, image=f"{REGISTRY}/kakapo:0.1.0", annotations=self.behavior(ready="false")))

    def add_pending_objects(self) -> None:
        maker, ref = self.problem("deploy", "ostrich")
        maker.create(self.workload(ref, pod={"nodeSelector": {"corp.example/accelerator": "tpu"}}))
        maker, ref = self.problem("pvc", "pelican")
        maker.create(manifest(ref, spec={"storageClassName": "pelican-tape", "accessModes": ["ReadWriteOnce"],
                                         "resources": {"requests": {"storage": "1Gi"}}}))
        maker, ref = self.problem("svc", "cuckoo")
        maker.create(service(ref))

    def add_cron_jobs(self) -> None:
        bad_minute = (int(time.time()) // 60 + self.random.choice([1, 2])) % 3
        flaky = f"[ $(($(date +%s) / 60 % 3)) != {bad_minute} ] || {{ echo 'the report is locked'; exit 1; }}"
        for name, script, code in ("rooster", "echo done", "0"), ("magpie", flaky, "1"):
            maker, ref = self.problem("cronjob", name)
            spec = job_spec(name, self.image, command=["sh", "-c", script])
            spec["template"]["metadata"]["annotations"] = self.behavior(runs_ms="500", exit_code=code)
            maker.create(manifest(ref, spec={"schedule": "* * * * *", "concurrencyPolicy": "Forbid",
                                             "jobTemplate": {"spec": spec}}))

    def add_autoscaler(self) -> None:
        """Any process exceeds the target, so the autoscaler is at its maximum whenever it has metrics."""
        maker, ref = self.problem("deploy", "starling")
        metric = {"name": "memory", "target": {"type": "AverageValue", "averageValue": "1Ki"}}
        spec = {**autoscaler("starling")["spec"], "maxReplicas": 1,
                "metrics": [{"type": "Resource", "resource": metric}]}
        maker.create(self.workload(ref, annotations=self.behavior(memory="1Mi")),
                     manifest(sibling(ref, "hpa"), spec=spec))
        self.s.keep_doing(lambda: maker.restart(ref), self.random.uniform(70, 140))

    def add_flapping_replica(self) -> None:
        maker, ref = self.problem("sts", "wagtail")
        probe = {"tcpSocket": {"port": 8080}, "periodSeconds": 3, "failureThreshold": 1}
        maker.create(self.workload(ref, 2, command=["sh", "-c", FLAP], readinessProbe=probe),
                     service(sibling(ref, "svc")))
        if self.simulated:
            states = itertools.cycle(["false", "true"])
            self.s.keep_doing(lambda: maker.annotate(sibling(ref, "pod") + "-1", "sim.logship/ready", next(states)), 10)

    def add_previews(self) -> None:
        maker, prefix = self.problem("deploy", "swallow-pr")
        turns = itertools.count(200)

        def create_or_delete() -> None:
            number, exists = divmod(next(turns), 2)
            ref = f"{prefix}{number}"
            if exists:
                maker.delete(ref)
                maker.delete(sibling(ref, "svc"))
            else:
                maker.create(self.workload(ref), service(sibling(ref, "svc")))
        self.s.keep_doing(create_or_delete, self.random.uniform(17, 27))

    def add_contractor(self) -> None:
        """A contractor makes one change, loses access, and tries once more."""
        maker, ref = self.problem("rolebinding", CONTRACTOR)
        contractor, notes = self.s.login(CONTRACTOR), sibling(ref, "cm") + "-notes"
        role = {"apiGroup": RBAC.partition("/")[0], "kind": "ClusterRole", "name": "admin"}
        maker.create(manifest(ref, subjects=[{"kind": "User", "name": CONTRACTOR}], roleRef=role))
        steps: list[Check] = [lambda: contractor.create(manifest(notes)), lambda: maker.delete(ref),
                              lambda: contractor.patch(notes, data={"handover": "done"})]
        self.s.keep_doing(lambda: steps.pop(0)() if steps else None, self.random.uniform(8, 16))

    # Harmless changes.

    def step(self) -> None:
        self.steps += 1
        next(self.changes)(self.somebody(), self.random.choice([self.apps[0], *self.apps]))

    def release(self, user: User, ref: str) -> None:
        user.edit_container(ref, image=self.s.images.push("runtime-base", f"3.{self.steps}"))

    def restart(self, user: User, ref: str) -> None:
        user.restart(ref)

    def scale(self, _: User, ref: str) -> None:
        user = self.people[self.apps.index(ref)]  # Two people who scale up and down would be in a real conflict.
        user.scale(ref, 2 if user.get(ref)["spec"]["replicas"] == 1 else 1)

    def configure(self, user: User, ref: str) -> None:
        user.patch(sibling(ref, "cm"), data={"BANNER": f"offer-{self.steps}"})

    def label(self, user: User, ref: str) -> None:
        target = self.random.choice([ref, sibling(ref, "svc"), f"ns/{split(ref)[0]}"])
        user.label(target, "corp.example/sprint", str(self.steps))

    def rotate(self, user: User, _: str) -> None:
        user.patch("cm/sparrow", data={"ONCALL": f"week-{self.steps}"})


def sibling(ref: str, kind: str) -> str:
    namespace, _, name = split(ref)
    return f"{namespace}/{kind}/{name}"
