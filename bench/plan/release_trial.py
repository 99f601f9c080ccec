"""Takes one public chart through the plan, execution and judgement of its installation and its upgrade."""
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import shlex
import signal
from collections.abc import Iterator

from case import Json, Release
from data import Error, yaml
from judge import ROLLING, Judge, Problems
from manifests import make
from public_charts import Chart
from stand_ins import StandIns
from steps import Step, ref_of
from testbed import Testbed, path_of, wait

CHANGES = INSTALL, UPGRADE = "install", "upgrade"
OWN_FAULTS = "Insufficient (cpu|memory)|ErrImagePull|pull(ing)? image"  # These failures are not the chart's.


class HelmStep(Step):
    """The planner gets the chart itself, as Helm does."""

    def __init__(self, bed: Testbed, namespace: str, chart: Chart, change: str, folder: pathlib.Path) -> None:
        self.name = chart.name
        super().__init__(bed, namespace, Release(chart.folder(change), chart.values), folder)

    def prepare_release(self, change: Release) -> None:
        chart = str(self.bed.charts / change.chart)
        options = ["-n", self.namespace, "--create-namespace", "--values", self.write("values.yaml", [change.values])]
        self.plan_arguments = ["--release", self.name, "--chart", chart, *options]
        self.command = ["helm", "upgrade", "--install", self.name, chart, *options, "--timeout=90s"]
        self.dry_command = ["helm", "template", self.name, chart, *options, "--kube-version", self.bed.version]

    def named_in(self, message: str) -> list[str]:
        """Returns the chart's objects that a message of Helm names."""
        words = set(re.findall(r"[\w.-]*\w", message))
        return [ref_of(item, self.namespace) for item in yaml.load_all(self.dry_run().stdout, yaml.CBaseLoader)
                if item and {item["kind"], item["metadata"].get("name")} <= words]


class ReleaseJudge(Judge):
    patience = 20  # The kubelet waits longer and longer before it looks again for a Secret that an operator creates.

    def __init__(self, bed: Testbed, namespace: str) -> None:
        super().__init__(bed, [namespace], [make(kind, "") for kind in (*ROLLING, "Job", "CronJob")])

    def permissions(self) -> dict[str, tuple[str, set[tuple[str, ...]]]]:
        """The authors of a chart drop a permission because the new program does not need it."""
        return {}

    def refused(self, step: Step, message: str) -> Problems:
        assert isinstance(step, HelmStep)
        error = message[max(0, message.find("Error: ")):]  # Warnings come before it.
        return dict.fromkeys([f"Release/{step.namespace}/{step.name}", *step.named_in(error)], f"Helm fails: {error}")


class Cleaner:
    """Returns the cluster to the state that it has when this is constructed."""

    def __init__(self, bed: Testbed) -> None:
        self.bed = bed
        groups = [f"/apis/{group['preferredVersion']['groupVersion']}" for group in bed.call("GET", "/apis")["groups"]
                  if group["name"] != "events.k8s.io"]
        # Webhooks come first, because they could refuse the other deletions.
        groups.sort(key=lambda group: "registration.k8s.io" not in group)
        self.resources = [(group, each["name"]) for group in (*groups, "/api/v1")
                          for each in bed.call("GET", group)["resources"] if {"list", "delete"} <= set(each["verbs"])]
        self.original = {metadata["uid"] for _, metadata in self.objects()}

    def objects(self) -> Iterator[tuple[str, Json]]:
        for group, plural in self.resources:
            for item in self.bed.call("GET", f"{group}/{plural}")["items"]:
                metadata = item["metadata"]
                place = f"namespaces/{metadata['namespace']}/" if "namespace" in metadata else ""
                # The controller manager creates the accounts of its controllers when they first need them.
                if (place, plural) != ("namespaces/kube-system/", "serviceaccounts") or "labels" in metadata:
                    yield f"{group}/{place}{plural}/{metadata['name']}", metadata

    def sweep(self) -> bool:
        """Returns whether nothing was left. This is faster than the namespace controller."""
        left = {}
        for path, metadata in self.objects():
            if metadata["uid"] not in self.original:
                left[path] = metadata
                self.bed.call("DELETE", path, {"gracePeriodSeconds": 0, "propagationPolicy": "Background"},
                              accept=[404, 409])
                if metadata.get("finalizers") and "/customresourcedefinitions/" not in path:
                    self.bed.call("PATCH", path, {"metadata": {"finalizers": None}}, accept=[404])
        if all(path == path_of("Namespace", name=metadata["name"]) for path, metadata in left.items()):
            for path in left:
                if namespace := self.bed.call("GET", path, accept=[404]):
                    self.bed.call("PUT", f"{path}/finalize", namespace | {"spec": {}}, accept=[404, 409])
        return not left

    def clean(self) -> None:
        wait(self.sweep, "the removal of the chart")


@dataclasses.dataclass
class ReleaseTrial:
    stand_ins: StandIns
    chart: Chart
    change: str
    folder: pathlib.Path

    def __post_init__(self) -> None:
        self.bed = self.stand_ins.bed
        self.step = HelmStep(self.bed, self.chart.namespace, self.chart, self.change, self.folder)
        self.judge = ReleaseJudge(self.bed, self.chart.namespace)

    def save(self, name: str, content: Json) -> Json:
        (self.folder / f"{name}.json").write_text(json.dumps(content, indent=1) + "\n")
        return content

    def perform(self, step: HelmStep) -> None:
        """Makes a change that is not judged."""
        with self.stand_ins.admitting():
            if message := step.perform():
                raise Error(f"the setup failed: {message}")
            self.judge.settle()
            self.stand_ins.work()
            self.judge.settle()

    def set_up(self) -> None:
        if first := self.chart.after:
            self.perform(HelmStep(self.bed, self.chart.namespace, first, self.change, self.folder / first.name))

    def plan_command(self, logship: pathlib.Path | None) -> list[str]:
        return [str(logship or "logship"), "plan", *self.step.plan_arguments, "-o", "json"]

    def plan(self, logship: pathlib.Path) -> Json:
        return self.save("plan", dataclasses.asdict(self.bed.run(self.plan_command(logship))))

    def pause(self, logship: pathlib.Path | None) -> None:
        """Leaves the cluster to the user until a signal arrives."""
        enter = [str(self.bed.folder / "enter"), "env", f"PATH={os.environ['PATH']}"]
        print(f"The cluster is ready for the {self.change} of {self.chart.name}. Stop it with `kill {os.getpid()}`.\n"
              + shlex.join(enter + self.plan_command(logship)), flush=True)
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        with contextlib.suppress(KeyboardInterrupt):
            signal.pause()

    def verdict(self) -> Json:
        with self.stand_ins.admitting():
            harmed = self.judge.try_change(self.step)
            self.stand_ins.work()
        if own := [text for text in harmed.values() if re.search(OWN_FAULTS, text)]:
            raise Error(f"the test bed cannot run the chart: {own[0]}")
        if self.stand_ins.errors and not harmed:
            raise Error(f"a program could not do what the table declares: {self.stand_ins.errors}")
        return {"verdict": "fails" if harmed else "succeeds", "harmed": harmed,
                "helmFails": any(ref.startswith("Release/") for ref in harmed), "command": self.step.command,
                "helm": self.bed.run(["helm", "version", "--short"]).stdout.strip(), "kubernetes": self.bed.version}
