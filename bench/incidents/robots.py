"""Tools that change a cluster on behalf of people. Helm is the real program; the others are scripted imitations."""
import copy
import hashlib
import json
import subprocess
from typing import Callable

import tenant
from api import NAMESPACE, Json, User, manifest, now, path_of, ref_of, split
from stage import Stage

REPOSITORY = "https://git.corp.example/platform/deploy.git"


def helm(s: Stage, user: User, release: str, version: str, *items: Json) -> None:
    """Installs or upgrades a release, from a chart that renders these objects."""
    chart = s.dir / "charts" / f"{release}-{version}"
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": release, "version": version}))
    for i, item in enumerate(items):
        (chart / "templates" / f"{i}.yaml").write_text("---\n" + tenant.localize(json.dumps(item, indent=1)))
    pki, kubeconfig = s.dir / "pki", s.dir / f"{user.name}.kubeconfig"
    kubeconfig.write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": {"server": f"https://127.0.0.1:{s.port}",
                                               "certificate-authority": str(pki / "ca.crt")}}],
        "users": [{"name": "u", "user": {"client-certificate": str(pki / f"{user.name}.crt"),
                                         "client-key": str(pki / f"{user.name}.key")}}]}))
    before = user.get("secret/")["metadata"]["resourceVersion"]
    subprocess.run(["env", f"HOME={s.dir}", "helm", "upgrade", "--install", release, chart, "-n", NAMESPACE,
                    "--kubeconfig", kubeconfig], check=True)
    user.writes += 1
    after = user.get("secret/")
    records = [f"secret/{item['metadata']['name']}" for item in after["items"] if item["type"].startswith("helm.sh/")]
    for ref in s.releases.get(release, set()) - set(map(ref_of, items)):
        tenant.note_write(user.name, path_of(ref))
    s.releases[release] = set(map(ref_of, items))
    for ref in [*s.releases[release], *records]:
        tenant.note_write(user.name, path_of(ref), str(int(before) + 1), after["metadata"]["resourceVersion"])


class GitOps:
    """Applies the objects of each commit, and prunes those that the commit has removed."""

    def __init__(self, s: Stage, name: str, robot: User) -> None:
        self.s, self.name, self.robot = s, name, robot
        self.applied: dict[str, Json] = {}

    def commit(self, message: str) -> str:
        commit = hashlib.sha1((message + tenant.SUFFIX).encode()).hexdigest()
        self.s.bystanders.append(commit[:7])
        return commit

    def sync(self, items: tuple[Json, ...], field: str, marks: Callable[[Json], Json]) -> None:
        wanted = {ref_of(item): copy.deepcopy(item) for item in items}
        for ref, item in wanted.items():
            item["metadata"].setdefault(field, {}).update(marks(item))
            if item != self.applied.get(ref):
                self.robot.apply(item)
        for ref in self.applied:
            if ref not in wanted:
                self.robot.delete(ref)
        self.applied = wanted


class ArgoCD(GitOps):
    def __init__(self, s: Stage, name: str) -> None:
        super().__init__(s, name, s.robot("argocd", "argocd-application-controller", "argocd-controller"))
        self.ref, self.source = f"argocd/application/{name}", {"repoURL": REPOSITORY, "path": name}
        self.history: list[Json] = []
        s.define("Application", "argoproj.io/v1alpha1", status=False)
        s.owner.create(manifest(self.ref, spec={
            "project": "default", "source": self.source, "syncPolicy": {"automated": {"prune": True}},
            "destination": {"server": "https://kubernetes.default.svc", "namespace": NAMESPACE}}))

    def identify(self, item: Json) -> Json:
        namespace, _, name = split(ref_of(item))
        return {"group": item["apiVersion"].rpartition("/")[0], "kind": item["kind"], "namespace": namespace,
                "name": name}

    def push(self, message: str, *items: Json) -> str:
        commit, began = self.commit(message), now()
        operation = {"initiatedBy": {"automated": True}, "sync": {"revision": commit, "prune": True}}
        self.robot.patch(self.ref, operation=operation, status={"sync": {"status": "OutOfSync", "revision": commit}})
        self.robot.patch(self.ref, status={"operationState": {
            "operation": operation, "phase": "Running", "startedAt": began, "finishedAt": None, "syncResult": None}})
        before = self.applied
        self.sync(items, "annotations", lambda item: {
            "argocd.argoproj.io/tracking-id": "{}:{group}/{kind}:{namespace}/{name}".format(self.name,
                                                                                            **self.identify(item))})
        results = [{**self.identify(item), "status": "Synced" if ref in self.applied else "Pruned"}
                   for ref, item in {**before, **self.applied}.items()]
        self.history.append({"id": len(self.history), "revision": commit, "source": self.source,
                             "deployStartedAt": began, "deployedAt": now(), "initiatedBy": {"automated": True}})
        self.robot.patch(self.ref, operation=None, status={
            "sync": {"status": "Synced"}, "history": self.history,
            "resources": [result for result in results if result["status"] == "Synced"],
            "operationState": {"phase": "Succeeded", "finishedAt": now(),
                               "syncResult": {"revision": commit, "source": self.source, "resources": results}}})
        return commit


class Flux(GitOps):
    def __init__(self, s: Stage, name: str) -> None:
        super().__init__(s, name, s.robot("flux-system", "kustomize-controller"))
        self.fetcher = s.robot("flux-system", "source-controller")
        self.ref, self.source = f"flux-system/kustomization/{name}", "flux-system/gitrepository/deploy"
        s.define("Kustomization", "kustomize.toolkit.fluxcd.io/v1")
        s.define("GitRepository", "source.toolkit.fluxcd.io/v1")
        s.owner.create(manifest(self.source, spec={"url": REPOSITORY, "ref": {"branch": "main"}}),
                       manifest(self.ref, spec={"path": name, "prune": True,
                                                "sourceRef": {"kind": "GitRepository", "name": "deploy"}}))

    def push(self, message: str, *items: Json) -> str:
        commit = self.commit(message)
        revision = f"main@sha1:{commit}"
        self.fetcher.set_status(self.source, artifact={"revision": revision, "lastUpdateTime": now()})
        self.robot.set_status(self.ref, lastAttemptedRevision=revision)
        self.sync(items, "labels", lambda _: {"kustomize.toolkit.fluxcd.io/name": self.name,
                                              "kustomize.toolkit.fluxcd.io/namespace": split(self.ref)[0]})
        self.robot.set_status(self.ref, lastAppliedRevision=revision)
        report(self.robot, self.ref, True, "ReconciliationSucceeded", f"Applied revision: {revision}")
        return commit


def report(operator: User, ref: str, ready: bool, reason: str, message: str) -> None:
    """Sets the Ready condition of a custom resource, if it differs."""
    item = operator.get(ref)
    wanted = {"type": "Ready", "status": str(ready), "reason": reason, "message": message,
              "observedGeneration": item["metadata"]["generation"]}
    old = item.get("status", {}).get("conditions", [{}])[0]
    if not wanted.items() <= old.items():
        since = old["lastTransitionTime"] if old.get("status") == wanted["status"] else now()
        operator.set_status(ref, conditions=[{**wanted, "lastTransitionTime": since}])


def owned_by(owner: Json, item: Json) -> Json:
    item["metadata"]["ownerReferences"] = [{
        "apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"],
        "uid": owner["metadata"]["uid"], "controller": True}]
    return item


def on_new_spec(s: Stage, operator: User, ref: str, render: Callable[[Json], Json]) -> None:
    """Runs an operator that applies the object that `render` derives from a custom resource's spec."""
    def reconcile() -> None:
        item = operator.get(ref)
        if item.get("status", {}).get("observedGeneration") != item["metadata"]["generation"]:
            operator.apply(owned_by(item, render(item["spec"])))
            operator.set_status(ref, observedGeneration=item["metadata"]["generation"])
    s.keep_doing(reconcile)
