"""The objects that both kinds of node run. Every pod reaches a state in which it stays, so observations are stable.

After a change here, record all observers again."""
NAMESPACE = "sample"
LOCAL_DISK = "/var/lib/disk"
MIB = 1 << 20
# The known loads, against which tests check the figures that a node reports.
ROOTFS_BYTES, EMPTY_DIR_BYTES, MEMORY_DIR_BYTES, HELD_BYTES = 3 * MIB, 2 * MIB, 1 * MIB, 16 * MIB
SLEEP = "exec sleep 100000"


def make(kind, name, metadata=None, **fields):
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, **(metadata or {})}, **fields}


def container(name, script, **fields):
    return {"name": name, "image": "busybox", "imagePullPolicy": "Never", "command": ["sh", "-c", script], **fields}


def pod(name, *containers, **spec):
    return make("Pod", name, {"labels": {"app": name}, "annotations": {"note": "sample"}},
                spec={"terminationGracePeriodSeconds": 1, "containers": list(containers), **spec})


def mount(volume, path=None, **fields):
    return {"name": volume, "mountPath": path or f"/{volume}", **fields}


def fill(path, size):
    return f"head -c {size} /dev/zero >{path}"


LABELS_FILE = {"items": [{"path": "labels", "fieldRef": {"fieldPath": "metadata.labels"}}]}
VOLUMES = [
    {"name": "scratch", "emptyDir": {}},
    {"name": "memory", "emptyDir": {"medium": "Memory", "sizeLimit": "8Mi"}},
    {"name": "config", "configMap": {"name": "settings"}},
    {"name": "secret", "secret": {"secretName": "password"}},
    {"name": "downward", "downwardAPI": LABELS_FILE},
    {"name": "projected", "projected": {"sources": [
        {"configMap": {"name": "settings"}}, {"secret": {"name": "password"}}, {"downwardAPI": LABELS_FILE},
        {"serviceAccountToken": {"path": "token"}}]}},
    {"name": "data", "persistentVolumeClaim": {"claimName": "data"}},
]
SERVER = "; ".join([fill("/tmp/file", ROOTFS_BYTES), fill("/scratch/file", EMPTY_DIR_BYTES),
                    fill("/memory/file", MEMORY_DIR_BYTES), "echo kept >/data/file", "echo ok >/tmp/index.html",
                    "echo to stdout", "echo to stderr >&2", "exec httpd -f -p 8080 -h /tmp"])
APP = pod(
    "app",
    container("main", SERVER, ports=[{"name": "http", "containerPort": 8080}],
              resources={"requests": {"cpu": "100m", "memory": "32Mi"}, "limits": {"cpu": "500m", "memory": "64Mi"}},
              startupProbe={"exec": {"command": ["test", "-e", "/tmp/index.html"]}, "periodSeconds": 1,
                            "timeoutSeconds": 30, "failureThreshold": 100},
              readinessProbe={"httpGet": {"port": "http"}, "periodSeconds": 1, "timeoutSeconds": 30},
              livenessProbe={"tcpSocket": {"port": 8080}, "periodSeconds": 2, "timeoutSeconds": 30,
                             "failureThreshold": 100},
              volumeMounts=[*(mount(volume["name"]) for volume in VOLUMES),
                            mount("config", "/etc/color", subPath="color", readOnly=True),
                            mount("scratch", "/part", subPath="part")]),
    initContainers=[container("init", "echo initialized", volumeMounts=[mount("scratch")]),
                    container("sidecar", f"echo beside; {SLEEP}", restartPolicy="Always")],
    volumes=VOLUMES)
# The pipe is never read, so dd keeps its buffer. The loop uses all the CPU time that the limit allows.
LOAD = f"dd if=/dev/zero bs={HELD_BYTES} count=1 | sleep 100000 & while :; do :; done"
FAIL_ONCE = f"if [ -e /scratch/ran ]; then echo second run; {SLEEP}; fi; touch /scratch/ran; echo first run; exit 3"
PODS = [
    APP,
    pod("load", container("main", LOAD, resources={"limits": {"cpu": "100m", "memory": "64Mi"}})),
    pod("restarted", container("main", FAIL_ONCE, volumeMounts=[mount("scratch")]), volumes=VOLUMES[:1]),
    pod("host", container("main", SLEEP), hostNetwork=True, automountServiceAccountToken=False),
    pod("finished", container("main", "echo done", volumeMounts=[mount("scratch")]), volumes=VOLUMES[:1],
        restartPolicy="Never"),
    pod("failed", container("main", "echo broken >/dev/termination-log; exit 7"), restartPolicy="Never"),
    pod("waiting", container("main", SLEEP, image="absent")),
]


def is_settled(pod):
    """Returns whether a pod, as the API shows it, has reached its lasting state."""
    name, status = pod["metadata"]["name"], pod["status"]
    main = (status.get("containerStatuses") or [{}])[0]
    if name == "waiting":
        return main.get("state", {}).get("waiting", {}).get("reason") == "ErrImageNeverPull"
    if name in ("finished", "failed"):
        return status["phase"] in ("Succeeded", "Failed")
    ready = any(each["type"] == "Ready" and each["status"] == "True" for each in status.get("conditions", []))
    return ready and main["restartCount"] == (1 if name == "restarted" else 0)


def local_volume(node):
    terms = [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}]
    return make("PersistentVolume", "disk", spec={
        "storageClassName": "", "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
        "local": {"path": LOCAL_DISK}, "nodeAffinity": {"required": {"nodeSelectorTerms": terms}}})


NAMESPACED = [
    make("ConfigMap", "settings", data={"color": "blue"}),
    make("Secret", "password", stringData={"word": "secret"}),
    make("PersistentVolumeClaim", "data", spec={
        "storageClassName": "", "volumeName": "disk", "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}}}),
]
