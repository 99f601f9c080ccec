"""The files with the normalized answers of Kubernetes, one for each scenario."""
import pathlib
from collections.abc import Mapping

import data
from data import Error, Json
from scenarios import HERE, Scenario

COMMAND = "tests/differential/run record"


def path_of(name: str, folder: pathlib.Path) -> pathlib.Path:
    return folder / "recordings" / f"{name}.yaml"


def save(scenario: Scenario, version: str, answers: Mapping[str, Json], folder: pathlib.Path = HERE) -> None:
    parts = [f"# Written by `{COMMAND} {scenario.name}`. Do not edit.\n",
             data.dump({"kubernetes": version, "scenarioDigest": scenario.digest}), "steps:\n"]
    for step, answer in answers.items():
        lines = data.dump({step: answer}).splitlines(keepends=True)
        parts += ["\n", *(line if line == "\n" else "  " + line for line in lines)]
    path = path_of(scenario.name, folder)
    path.parent.mkdir(exist_ok=True)
    path.write_text("".join(parts), encoding="utf-8")


def load(scenario: Scenario, folder: pathlib.Path = HERE) -> dict[str, Json]:
    """Returns the recorded answer of each step."""
    path = path_of(scenario.name, folder)
    advice = f"run `{COMMAND} {scenario.name}`" + ("" if folder == HERE else f" with `--dir {folder}`")
    if not path.exists():
        raise Error(f"scenario {scenario.name} has no recording; {advice}")
    recording = data.read(path)
    data.check_keys(recording, str(path), {"kubernetes": str, "scenarioDigest": str, "steps": dict}, ("steps",))
    steps = [step.name for step in scenario.steps]
    if recording.get("scenarioDigest") != scenario.digest or list(recording["steps"]) != steps:
        raise Error(f"the recording of scenario {scenario.name} no longer matches the scenario; {advice}")
    return dict(recording["steps"])


def without_scenario(folder: pathlib.Path = HERE) -> list[pathlib.Path]:
    return [path for path in sorted((folder / "recordings").glob("*.yaml"))
            if not (folder / "scenarios" / path.name).exists()]
