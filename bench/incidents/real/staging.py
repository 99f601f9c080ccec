"""Stages one incident, or the noise of the whole cluster, as a tenant of a running Kubernetes cluster."""
import contextlib
import json
import pathlib
import shutil
import signal
import subprocess
import sys
import time

import tenant
from api import KINDS, ApiError, Json, Kind, manifest, path_of
from images import Images
from noise import Noise
from outside import ADDRESS
from stage import Stage
from worker import load, play

PORT = 6443
PROVISIONER = "storage.corp.example/host-path"
ALIAS = "logship.io/local-path"  # Some incidents name the provisioner that is built into Logship.
BACKGROUND = "background"
BUSY = "busy"  # While the background has a file with this name, no further incident starts.
LEAD_SECONDS = 10
KINDS.update(pv=Kind("PersistentVolume", "v1", False))


def new_stage(cluster: pathlib.Path, home: pathlib.Path) -> Stage:
    directory = home / "files"
    shutil.copytree(cluster / "pki", directory / "pki")
    shutil.copy(cluster / "pids", directory)
    subprocess.run(["ip", "address", "add", f"{ADDRESS}/32", "dev", "lo"], check=True)
    return Stage(home.name, directory, PORT, Images(cluster / "images"))


def provide_volumes(s: Stage) -> None:
    robot = s.robot("kube-system", "local-path-provisioner")
    s.admin.create(manifest("sc/local-path", {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
                            provisioner=PROVISIONER, volumeBindingMode="WaitForFirstConsumer"))

    def provision() -> None:
        for claim in robot.call("GET", "/api/v1/persistentvolumeclaims?resourceVersion=0")["items"]:
            metadata, spec = claim["metadata"], claim["spec"]
            notes, directory = metadata.get("annotations", {}), s.dir / f"pvc-{metadata['uid']}"
            node = notes.get("volume.kubernetes.io/selected-node")
            provisioner = notes.get("volume.kubernetes.io/storage-provisioner")
            if not node or provisioner not in (PROVISIONER, ALIAS) or directory.exists():
                continue
            directory.mkdir()
            directory.chmod(0o777)
            terms = [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}]
            origin = {"annotations": {"pv.kubernetes.io/provisioned-by": provisioner}}
            robot.create(manifest(f"pv/{directory.name}", origin, spec={
                "capacity": spec["resources"]["requests"], "accessModes": spec["accessModes"],
                "storageClassName": spec["storageClassName"], "hostPath": {"path": str(directory)},
                "claimRef": {key: metadata[key] for key in ("namespace", "name", "uid")},
                "nodeAffinity": {"required": {"nodeSelectorTerms": terms}}}))
    s.keep_doing(provision, 2)


def report_load(s: Stage, flag: pathlib.Path) -> None:
    """A kubelet that has to start too many pods at once starts none in time, and lets the probes of others fail."""
    pods = s.admin.call("GET", "/api/v1/pods?resourceVersion=0&fieldSelector=status.phase%3DPending,spec.nodeName!%3D")
    if sum("podIP" not in pod["status"] for pod in pods["items"]) > 3:
        flag.touch()
    else:
        flag.unlink(missing_ok=True)


def run_background(s: Stage, home: pathlib.Path, task: Json) -> None:
    s.keep_doing(lambda: report_load(s, home / BUSY), 2)
    provide_volumes(s)
    if task["noisy"] and len(task["names"]) > 1:
        Noise(s, BACKGROUND).start()
    print("ready", flush=True)
    signal.pause()


def remove_workloads(s: Stage) -> None:
    """Frees the node for the next incidents. Deleting the namespaces would take hundreds of requests."""
    for namespace in sorted(tenant.NAMESPACES):
        for kind in "deploy", "sts", "ds", "cronjob", "pvc":
            with contextlib.suppress(ApiError):
                s.admin.call("DELETE", path_of(f"{namespace}/{kind}/"))


def run_incident(s: Stage, home: pathlib.Path, task: Json) -> None:
    incident = next(incident for incident in load(task["set"]) if incident.name == home.name)
    try:
        if task["noisy"]:
            Noise(s, incident.name, own_namespace=incident.own_namespace).start_light()
            time.sleep(LEAD_SECONDS)
        question = {**play(s, incident, home), "cluster": task["cluster"], "tenant": tenant.NUMBER}
        (home / "question.json").write_text(json.dumps(question, indent=1))
        time.sleep(3)  # The recorders must see the cleanup well after the question.
    finally:
        s.stopped.set()
        (home / "state.json").write_text(json.dumps({kind: s.admin.get(f"{kind}/") for kind in ("pod", "event")}))
        remove_workloads(s)


def main(cluster: pathlib.Path, home: pathlib.Path, task: Json) -> None:
    s = new_stage(cluster, home)
    if home.name == BACKGROUND:
        run_background(s, home, task)
    else:
        run_incident(s, home, task)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), json.loads(sys.argv[3]))
