"""A webhook and an aggregated API that run as pods, through a rolling update of both. Needs root."""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import time
import unittest

from cluster import HERE, Cluster, config_map, eventually
from extension_server import DEMO, GROUP, api_service, make_certificate
from test_pods import NEEDED
from webhook_server import configuration

SYSTEM = "kube-system"
ROLES = ("hook", "api")


def deployment(name, release):
    """The image has no Python, so the pods use this machine's. One that ends serves until the masters know it."""
    folders = ["/usr", "/lib", "/lib64", str(HERE)]
    sources = {"/tls": {"configMap": {"name": name}},
               "/trust": {"configMap": {"name": "extension-apiserver-authentication"}},
               **{path: {"hostPath": {"path": path}} for path in folders if os.path.exists(path)}}
    container = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent",
                 "command": [os.path.realpath("/usr/bin/python3"), str(HERE / "extension_server.py"), "/tls/tls.crt",
                             "/tls/tls.key", "/trust/requestheader-client-ca-file", release],
                 "volumeMounts": [{"name": f"v{i}", "mountPath": path, "readOnly": True}
                                  for i, path in enumerate(sources)],
                 "readinessProbe": {"tcpSocket": {"port": 8443}, "periodSeconds": 1},
                 "lifecycle": {"preStop": {"sleep": {"seconds": 2}}}}
    volumes = [{"name": f"v{i}", **source} for i, source in enumerate(sources.values())]
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
            "spec": {"selector": {"matchLabels": {"app": name}}, "strategy": {"rollingUpdate": {"maxUnavailable": 0}},
                     "template": {"metadata": {"labels": {"app": name}},
                                  "spec": {"containers": [container], "volumes": volumes}}}}


@unittest.skipIf(os.geteuid() != 0, "containers need root")
@unittest.skipIf([n for n in NEEDED if not shutil.which(n)], "containerd, umoci or busybox is not installed")
class ExtensionPods(unittest.TestCase):
    def setUp(self):
        cluster = self.cluster = Cluster("--nodes", "1", "--runtime", "oci")
        self.addCleanup(cluster.close)
        subprocess.run([HERE.parent.parent / "scripts/make-image", cluster.dir / "images", "busybox"],
                       check=True, capture_output=True)
        cluster.wait_for_nodes(1)
        authority = {}
        for name in ROLES:
            files, authority[name] = make_certificate(cluster.dir, f"{name}.{SYSTEM}.svc")
            texts = {os.path.basename(file): pathlib.Path(file).read_text() for file in files}
            cluster.create(config_map(name, **texts), SYSTEM)
            cluster.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
                            "spec": {"selector": {"app": name}, "ports": [{"port": 443, "targetPort": 8443}]}}, SYSTEM)
            cluster.create(deployment(name, "first"), SYSTEM)
        cluster.create(api_service(GROUP, "v1", SYSTEM, "api", 443, authority["api"]), None)
        cluster.create(configuration("Mutating", "hook", {
            "name": "hook.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"service": {"namespace": SYSTEM, "name": "hook", "path": "/admit"},
                             "caBundle": authority["hook"]},
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"],
                       "resources": ["configmaps"]}]}), None)

    def ask(self, master):
        """The releases of the webhook and the API that answer, or why they do not."""
        status, made = self.cluster.call("POST", "/api/v1/namespaces/default/configmaps",
                                         {"metadata": {"generateName": "m-"}}, master=master)
        hook = made["metadata"]["labels"]["release"] if status == 201 else json.dumps(made)
        status, who = self.cluster.call("GET", f"{DEMO}/whoami", master=master)
        return hook, who["release"] if status == 200 else json.dumps(who)

    def test_no_request_fails_while_both_are_replaced(self):
        eventually(lambda: all(self.ask(master) == ("first", "first") for master in (1, 2, 3)), seconds=120)
        answers, stop = [], threading.Event()

        def keep_asking():
            while not stop.is_set():
                try:
                    answers.append(self.ask(len(answers) % 3 + 1))
                except Exception:
                    answers.append((repr(sys.exc_info()[1]), None))
                time.sleep(0.05)
        client = threading.Thread(target=keep_asking)
        client.start()
        self.addCleanup(client.join)
        self.addCleanup(stop.set)
        for name in ROLES:
            status, answer = self.cluster.call("PUT", f"/apis/apps/v1/namespaces/{SYSTEM}/deployments/{name}",
                                               deployment(name, "second"))
            self.assertEqual(status, 200, answer)
        eventually(lambda: [pod["spec"]["containers"][0]["command"][-1] for pod in self.cluster.get(
            f"/api/v1/namespaces/{SYSTEM}/pods")["items"]] == ["second", "second"], seconds=120)
        eventually(lambda: answers[-3:] == [("second", "second")] * 3)
        self.assertEqual({release for pair in answers for release in pair}, {"first", "second"})
