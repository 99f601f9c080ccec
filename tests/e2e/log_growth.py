"""How many bytes the log of a master takes for what clusters do all day.

Prints the figures of docs/reference/performance.md."""
import itertools

from cluster import eventually
from damage import wal_records

NAMESPACE = "namespaces/default"
PODS, ROLLOUTS, JOBS, RENEWALS = 5, 4, 10, 500


def log_bytes(master):
    """Files grow in steps, which are filled with zeros."""
    logged = sum(len(wal_records(file.parent)[0]) for file in master.data.glob("m*/wal"))
    return logged + sum(len(file.read_bytes().rstrip(b"\0")) for file in master.data.glob("m*/log/*.mdb"))


def write(master, method, path, body=None):
    status, answer = master.call(method, path, body)
    assert status < 300, answer
    return answer


def pod(image, command, **spec):
    container = {"name": "main", "image": image, "imagePullPolicy": "IfNotPresent", "command": command}
    return {"metadata": {"labels": {"app": "growth"}},
            "spec": {"containers": [container], "terminationGracePeriodSeconds": 1, **spec}}


def pods(master):
    return master.get(f"/api/v1/{NAMESPACE}/pods?labelSelector=app%3Dgrowth")["items"]


def rollouts(master, image):
    path = f"/apis/apps/v1/{NAMESPACE}/deployments"
    write(master, "POST", f"/api/v1/{NAMESPACE}/services",
          {"metadata": {"name": "growth"}, "spec": {"selector": {"app": "growth"}, "ports": [{"port": 80}]}})
    write(master, "POST", path, {"metadata": {"name": "growth"}, "spec": {
        "replicas": PODS, "selector": {"matchLabels": {"app": "growth"}}, "template": pod(image, ["sleep", "1000"])}})
    try:
        for seconds in itertools.count(1000):
            command = ["sleep", str(seconds)]
            write(master, "PATCH", f"{path}/growth", {"spec": {"template": pod(image, command)}})
            eventually(lambda: [(p["spec"]["containers"][0]["command"], p["status"]["phase"]) for p in pods(master)]
                       == [(command, "Running")] * PODS, 300)
            yield
    finally:
        write(master, "DELETE", f"{path}/growth")
        eventually(lambda: not pods(master))


def jobs(master, image):
    path = f"/apis/batch/v1/{NAMESPACE}/jobs"
    while True:
        write(master, "POST", path, {"metadata": {"generateName": "growth-"}, "spec": {
            "ttlSecondsAfterFinished": 0, "template": pod(image, ["true"], restartPolicy="Never")}})
        eventually(lambda: not master.get(path)["items"] and not pods(master))
        yield


def renewals(master, _):
    path = f"/apis/coordination.k8s.io/v1/{NAMESPACE}/leases"
    lease = write(master, "POST", path, {"metadata": {"name": "operator"}, "spec": {
        "holderIdentity": "operator-5d9f8c7b6-x2x4v_0b1c6a52-7d1e-4c63-9a55-0d4f6f0e2a11", "leaseDurationSeconds": 15,
        "acquireTime": "2026-01-01T00:00:00.000000Z", "leaseTransitions": 1}})
    for count in itertools.count():
        lease["spec"]["renewTime"] = f"2026-01-01T00:00:01.{count:06}Z"
        lease = write(master, "PUT", f"{path}/operator", lease)
        yield


def measure(master, image):
    """`master` is a host of systemd_hosts.py. The first step of each kind prepares the others."""
    day = 0
    for what, steps, count, a_day in ((f"a rollout of {PODS} pods", rollouts(master, image), ROLLOUTS, 50),
                                      ("a Job", jobs(master, image), JOBS, 288),
                                      ("a renewal of a Lease", renewals(master, image), RENEWALS, 3 * 43200)):
        next(steps)
        before = log_bytes(master)
        for _ in range(count):
            next(steps)
        each = (log_bytes(master) - before) // count
        steps.close()
        day += each * a_day
        print(f"{each:8} bytes  {what}; {a_day} a day: {each * a_day / 1e6:.1f} MB", flush=True)
    print(f"{day / 1e6:8.1f} MB a day", flush=True)
