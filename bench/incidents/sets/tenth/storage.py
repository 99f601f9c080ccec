"""Volumes and claims."""
from api import NAMESPACE, Json, manifest
from objects import RECREATE, job_spec, volume
from robots import helm
from stage import Stage, incident, wait

from ..common import CLAIM, bookkeeping, completes, install
from ..programs import GITHUB, fails_with, redis, settle, touch, web
from .parts import IDLE_PYTHON, pod_spec


def mounted(path: str, claim: str) -> Json:
    return volume(path, persistentVolumeClaim={"claimName": claim})


@incident("deploy/planner", source=GITHUB + "kunobi-ninja/kache/pull/767")
def rolling_update_meets_a_file_lock(s: Stage) -> None:
    """A Deployment changes to rolling updates, so the next release starts while the old pod locks the database."""
    code = """import fcntl
lock = open("/var/lib/planner/LOCK", "w")
fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
""" + IDLE_PYTHON
    items = web(s, "deploy/planner", "python", code, spec=RECREATE, **mounted("/var/lib/planner", "planner"))
    pod_spec(items[1])["terminationGracePeriodSeconds"] = 2  # Otherwise, even recreated pods would overlap.
    install(s, manifest("pvc/planner", spec=CLAIM), *items)
    settle(s, "deploy/planner")
    s.culprit.patch("deploy/planner", spec={"strategy": {
        "type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}})
    s.blame(s.culprit, "deploy/planner")
    touch(s, "pvc/planner")
    s.release(s.colleague(), "deploy/planner", "1.1.0")
    fails_with(s, "deploy/planner", "Resource temporarily unavailable")


@incident("deploy/chat-store", source=GITHUB + "gilesknap/tpi-k3s-ansible/issues/397")
def recreated_claim_finds_volume_released(s: Stage) -> None:
    """An application is deleted and created again with its claim, whose volume stays reserved for the old claim."""
    disk = manifest("pv/chat-store-local", spec={
        "capacity": {"storage": "5Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "local-nvme",
        "persistentVolumeReclaimPolicy": "Retain", "claimRef": {"namespace": NAMESPACE, "name": "chat-store"},
        "hostPath": {"path": str(s.dir / "nvme"), "type": "DirectoryOrCreate"}})
    claim = manifest("pvc/chat-store", spec={**CLAIM, "storageClassName": "local-nvme",
                                             "volumeName": "chat-store-local"})
    front, workload = redis(s, "deploy/chat-store", args=["--dir", "/data"], spec=RECREATE,
                            **mounted("/data", "chat-store"))
    install(s, disk, claim, front, workload)
    touch(s, "pv/chat-store-local", "svc/chat-store")
    for ref in "deploy/chat-store", "pvc/chat-store":
        s.culprit.delete(ref)
    wait(lambda: s.admin.get("pv/chat-store-local")["status"]["phase"] == "Released", "the volume to be released")
    s.culprit.create(claim, workload)
    s.blame(s.culprit, "pvc/chat-store")
    s.colleague().restart("deploy/chat-store")
    s.fails(lambda: s.warned("already bound to a different claim") and s.pod_says("deploy/chat-store", "unbound"))


@incident("deploy/support-bot", source=GITHUB + "openabdev/openab/issues/117")
def chart_makes_a_new_empty_claim(s: Stage) -> None:
    """A chart upgrade derives another name for its claim, so the pod starts without the login that it had stored."""
    code = "module.exports = () => JSON.parse(require('fs').readFileSync('/home/bot/credentials.json'));"
    kept = {"annotations": {"helm.sh/resource-policy": "keep"}}
    items = web(s, "deploy/support-bot", "node", code, spec=RECREATE, **mounted("/home/bot", "support"))
    helm(s, s.owner, "support", "0.3.3", manifest("pvc/support", kept, spec=CLAIM), *items)
    files = mounted("/home/bot", "support")
    login = job_spec("login", s.images.push("login", "1.0.0", "echo '{}' >/home/bot/credentials.json"),
                     volumeMounts=files["volumeMounts"])
    login["template"]["spec"].update(files["pod"])
    s.owner.create(manifest("job/login", spec=login))
    completes(s, "job/login")
    s.healthy("deploy/support-bot")
    bookkeeping(s, "pvc/support")
    pod_spec(items[1])["volumes"][0]["persistentVolumeClaim"]["claimName"] = "support-assistant"
    helm(s, s.culprit, "support", "0.5.0", manifest("pvc/support-assistant", kept, spec=CLAIM), *items)
    s.blame(s.culprit, "support", "deploy/support-bot")
    touch(s, "svc/support-bot", "deploy/support-bot")
    fails_with(s, "deploy/support-bot", "ENOENT")
