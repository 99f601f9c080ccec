"""Pods in the states that sample_pods.py lacks. The observer `statuses` starts them after all other observers have run,
because some of them keep restarting."""
from typing import Any

from sample_pods import SLEEP, container, mount, pod

Json = dict[str, Any]
NAMESPACE = "troubled"
PATIENT = {"periodSeconds": 1, "timeoutSeconds": 30, "failureThreshold": 100000}
FAILING = {"exec": {"command": ["sh", "-c", "echo unwell; exit 1"]}, **PATIENT, "periodSeconds": 5}
UP = {"exec": {"command": ["sh", "-c", "until [ -e /tmp/up ]; do sleep 0.1; done"]}, **PATIENT}
POLITE = "trap 'exit 0' TERM; touch /tmp/up; sleep 100000 & wait"
REDIRECT = r"Status: 302 Found\r\nLocation: http://localhost:8080/\r\n\r\nmoved"
REDIRECTOR = (f"mkdir /tmp/cgi-bin; cd /tmp/cgi-bin; printf '#!/bin/sh\\nprintf \"%s\"' '{REDIRECT}' >go; chmod +x go; "
              f"httpd -p 8080 -h /tmp; touch /tmp/up; {SLEEP}")
ABSENT_KEY = {"name": "COLOR", "valueFrom": {"configMapKeyRef": {"name": "absent", "key": "color"}}}
MAIN = container("main", SLEEP)
# These changes are made once the pod runs. Each has a method, a subresource and new fields for the spec.
CHANGES: dict[str, tuple[str, str, Json]] = {
    "terminating": ("DELETE", "", {}),
    "terminated": ("DELETE", "", {}),
    "late": ("PUT", "", {"activeDeadlineSeconds": 1}),
    "gated": ("PUT", "/ephemeralcontainers", {"ephemeralContainers": [container("debugger", SLEEP)]}),
}
# The phase in which each pod stays, and the states of its containers that must appear before it is observed.
SETTLED = {
    "crashing": ("Running", "CrashLoopBackOff"),
    "misconfigured": ("Pending", "CreateContainerConfigError", "ImagePullBackOff"),
    "initializing": ("Pending", "running"),
    "unmounted": ("Pending", "ContainerCreating"),
    "job": ("Succeeded",),
    **dict.fromkeys(("terminating", "unready", "gated"), ("Running",)),
    **dict.fromkeys(("init-failed", "terminated", "unstartable", "unhealthy", "late", "rejected"), ("Failed",)),
}


def troubled(name: str, *containers: Json, **spec: Any) -> Json:
    return dict(pod(name, *containers, automountServiceAccountToken=False, **spec))


def with_finalizer(manifest: Json) -> Json:
    return {**manifest, "metadata": {**manifest["metadata"], "finalizers": ["example.com/hold"]}}


def pods(node: str) -> list[Json]:
    return [
        troubled("crashing", container("main", "exit 1")),
        troubled("initializing", MAIN, initContainers=[
            container("sidecar", SLEEP, restartPolicy="Always"), container("first", SLEEP), container("next", "true")]),
        troubled("init-failed", MAIN, initContainers=[container("init", "exit 2")], restartPolicy="Never"),
        troubled("job", container("main", "true"), restartPolicy="Never", terminationGracePeriodSeconds=100,
                 initContainers=[container("sidecar", POLITE, restartPolicy="Always", startupProbe=UP)]),
        troubled("terminating", MAIN, terminationGracePeriodSeconds=100000),
        with_finalizer(troubled("terminated", MAIN)),
        troubled("unready", container("unready", SLEEP, readinessProbe=FAILING),
                 container("unstarted", SLEEP, startupProbe=FAILING),
                 container("unknown-port", SLEEP, livenessProbe={"httpGet": {"port": "absent"}, **PATIENT})),
        troubled("gated", container("main", REDIRECTOR, startupProbe=UP,
                                    readinessProbe={"httpGet": {"port": 8080, "path": "/cgi-bin/go"}, **PATIENT}),
                 readinessGates=[{"conditionType": "example.com/open"}]),
        troubled("misconfigured", container("env", SLEEP, env=[ABSENT_KEY], resources={"requests": {"cpu": "1m"}}),
                 container("image", SLEEP, image="localhost:1/absent:1", imagePullPolicy="IfNotPresent")),
        troubled("unmounted", container("main", SLEEP, volumeMounts=[mount("config")]),
                 volumes=[{"name": "config", "configMap": {"name": "absent"}}]),
        troubled("unstartable", container("main", "", command=["/absent"]), restartPolicy="Never"),
        troubled("unhealthy", container("main", SLEEP, livenessProbe={**FAILING, "failureThreshold": 1}),
                 restartPolicy="Never"),
        troubled("late", MAIN),
        troubled("rejected", container("main", SLEEP, resources={"requests": {"cpu": "10k"}}), nodeName=node),
    ]


def is_settled(found: Json) -> bool:
    """Returns whether a pod, as the API shows it, is in the state in which it spends most of its time."""
    phase, *wanted = SETTLED[found["metadata"]["name"]]
    status = found["status"]
    states = [each["state"] for each in status.get("initContainerStatuses", []) + status.get("containerStatuses", [])]
    shown = {state.get("waiting", {}).get("reason") or next(iter(state)) for state in states}
    return bool(status["phase"] == phase and shown.issuperset(wanted))
