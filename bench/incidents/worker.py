"""Runs one cluster of the benchmark. run.py starts it in new network and mount namespaces."""
import contextlib
import dataclasses
import importlib
import json
import pathlib
import shutil
import subprocess
import sys
import time
from typing import Iterator

import tenant
from api import KINDS, NAMESPACE, Json, manifest, now, path_of, split
from images import Images
from noise import LEAD_SECONDS, Noise
from outside import ADDRESS, Server
from recording import as_recorded, read_logs
from stage import INCIDENTS, Incident, Stage, wait

PORT = 22600
REACTION_SECONDS = 5  # The time from the failure to the question.


def load(sets: str) -> list[Incident]:
    """Leaves out the incidents of further sets, whose helpers these import."""
    names = sets.split(",")
    for name in names:
        importlib.import_module(f"sets.{name}")
    return [incident for incident in INCIDENTS if incident.script.__module__.split(".")[1] in names]


@contextlib.contextmanager
def cluster(logship: str, directory: pathlib.Path, *options: str) -> Iterator[None]:
    try:
        subprocess.run([logship, "up", "--detach", "--dir", directory, *options], check=True, timeout=120)
        yield
    finally:
        subprocess.run([logship, "down", "--dir", directory], timeout=120)


def ways_to_ask(question: Json) -> dict[str, list[str]]:
    place = ["-n", question["namespace"]]
    ways = {"object": [question["object"], *place], "namespace": place}
    return ways if "tenant" in question else {**ways, "cluster": ["-A"]}  # A tenant's cluster has other incidents.


def ask(logship: str, kubeconfig: pathlib.Path, question: Json) -> Json:
    """Returns the answer for each way to ask, and the seconds that the slowest one took."""
    answers: Json = {"seconds": 0.0, "failed": False}
    for key, target in ways_to_ask(question).items():
        began = time.monotonic()
        done = subprocess.run([logship, "past", "what-broke", *target, "--kubeconfig", kubeconfig],
                              capture_output=True, text=True, timeout=120)
        answers["seconds"] = max(answers["seconds"], time.monotonic() - began)
        answers["failed"] |= done.returncode != 0
        answers[key], answers[f"{key}_stderr"] = done.stdout, done.stderr
    return answers


def mark_time(s: Stage) -> int:
    """Returns a revision of this instant. With `--until` an older one, the symptom would seem to be shorter."""
    ref = f"kube-public/event/clock{tenant.SUFFIX}"
    event = manifest(ref, type="Normal", reason="Tick", lastTimestamp=now(),
                     involvedObject={"kind": "ServiceAccount", "namespace": "kube-public", "name": "default"})
    revision = int(s.admin.call("POST", path_of("kube-public/event/"), event)["metadata"]["resourceVersion"])
    # A revision lasts until the next one, which would otherwise be written when the kept cluster is started again.
    s.admin.delete(ref)
    return revision


@contextlib.contextmanager
def new_stage(logship: str, home: pathlib.Path, base_image: str, *options: str) -> Iterator[Stage]:
    directory = home / "cluster"
    with cluster(logship, directory, "--masters", "1", "--api-port", str(PORT), *options):
        shutil.copytree(base_image, directory / "images", dirs_exist_ok=True)
        s = Stage(home.name, directory, PORT, Images(directory / "images", pathlib.Path(base_image + ".layers")))
        try:
            yield s
        finally:
            s.stopped.set()
            state = {kind: s.admin.call("GET", f"/api/v1/{kind}")["items"] for kind in ("pods", "events")}
            (home / "state.json").write_text(json.dumps(state, indent=1))


def play(s: Stage, incident: Incident, home: pathlib.Path) -> Json:
    """Stages the incident, saves the containers' logs, and returns the question."""
    incident.script(s)
    if not s.failure:
        raise ValueError("the incident never calls Stage.fails")
    time.sleep(REACTION_SECONDS)
    wait(s.failure, "the failure to persist")
    namespace, kind, name = split(incident.alert)
    # A cluster-scoped object is investigated from the namespace of the affected application.
    question = {"object": f"{kind}/{name}", "namespace": namespace if KINDS[kind].namespaced else NAMESPACE,
                "truth": dataclasses.asdict(s.truth()), "source": incident.source,
                "account": incident.account, "revision": mark_time(s), "time": time.time()}
    (home / "logs.json").write_text(json.dumps(read_logs(s.admin), indent=1))
    return question


def stage(logship: str, home: pathlib.Path, task: Json) -> Json:
    incident = next(incident for incident in load(task["set"]) if incident.name == home.name)
    with new_stage(logship, home, task["image"], *incident.options) as s:
        if task["noisy"]:
            simulated = bool({"sim", "--sim-nodes"} & set(incident.options))
            Noise(s, incident.name, simulated, incident.own_namespace).start()
            time.sleep(LEAD_SECONDS)
        question = play(s, incident, home)
        (home / "question.json").write_text(json.dumps(question, indent=1))
        return {**question, "answers": ask(logship, s.dir / "kubeconfig", question) if task["ask"] else None}


def ask_again(logship: str, home: pathlib.Path, task: Json) -> Json:
    directory, kept = home / "cluster", pathlib.Path(task["kept"]) / home.name
    question = json.loads((kept / "question.json").read_text())
    logs = json.loads((kept / "logs.json").read_text()) if (kept / "logs.json").exists() else {}
    shutil.copytree(kept / "cluster", directory, ignore=shutil.ignore_patterns("n[0-9]", "images", "pids"))
    with cluster(logship, directory, "--nodes", "0", "--sim-nodes", "0"), \
            as_recorded(directory, PORT, question["revision"], logs) as kubeconfig:
        return {**question, "answers": ask(logship, kubeconfig, question)}


def watch_noise(logship: str, home: pathlib.Path, task: Json) -> Json:
    """Returns the messages that a webhook receives from a cluster without an incident."""
    messages: list[Json] = []

    def receive(path: str, authorization: str, body: bytes) -> tuple[int, bytes]:
        messages.append(json.loads(body))
        return 200, b"ok"

    with new_stage(logship, home, task["image"], "--nodes", "2") as s, (home / "watch.txt").open("w") as output:
        Noise(s, home.name).start()
        with contextlib.suppress(subprocess.TimeoutExpired):
            subprocess.run([logship, "past", "what-broke", "-A", "--watch", "--webhook", Server(8099, receive).url,
                            "--state", home / "watch.state", "--kubeconfig", s.dir / "kubeconfig"],
                           stdout=output, stderr=output, timeout=task["seconds"])
            raise RuntimeError(f"the watch ended early; see {output.name}")
        return {"messages": messages, "revision": mark_time(s)}


def main(logship: str, home: pathlib.Path, task: Json) -> None:
    # Mounts must propagate to containers, and the outside address must exist before a server can bind it.
    for command in "mount --make-rshared /", "ip link set lo up", f"ip address add {ADDRESS}/32 dev lo":
        subprocess.run(command.split(), check=True)
    result = {"stage": stage, "again": ask_again, "noise": watch_noise}[task["mode"]](logship, home, task)
    (home / "result.json").write_text(json.dumps(result, indent=1))


if __name__ == "__main__":
    main(sys.argv[1], pathlib.Path(sys.argv[2]), json.loads(sys.argv[3]))
