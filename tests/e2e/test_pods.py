"""Real containers: containerd, CNI networks, images made from busybox. Needs root."""
import os
import shutil
import subprocess
import threading
import time
import unittest

from cluster import HERE, Cluster, eventually, kubectl_current

TOP = HERE.parent.parent
NEEDED = ("containerd", "umoci", "busybox")


def pod(name, *containers, **spec):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app": name}},
            "spec": {"terminationGracePeriodSeconds": 2, "containers": list(containers), **spec}}


def box(script, name="main", **kwargs):
    return {"name": name, "image": "busybox", "imagePullPolicy": "IfNotPresent",
            "command": ["sh", "-c", script], **kwargs}


@unittest.skipIf(os.geteuid() != 0, "containers need root")
@unittest.skipIf([n for n in NEEDED if not shutil.which(n)], "containerd, umoci or busybox is not installed")
class Pods(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster("--nodes", "2", "--runtime", "oci")
        cls.addClassCleanup(cls.cluster.close)
        subprocess.run([TOP / "scripts/make-image", cls.cluster.dir / "images", "busybox"],
                       check=True, capture_output=True)
        cls.cluster.wait_for_nodes(2)

    def create(self, manifest):
        status, body = self.cluster.call("POST", "/api/v1/namespaces/default/pods", manifest)
        self.assertEqual(status, 201, body)
        name = manifest["metadata"]["name"]
        self.addCleanup(lambda: self.cluster.call(
            "DELETE", f"/api/v1/namespaces/default/pods/{name}?gracePeriodSeconds=0"))
        return name

    def read(self, name):
        return self.cluster.get(f"/api/v1/namespaces/default/pods/{name}")

    def wait_for_phase(self, name, phase):
        return eventually(lambda: self.read(name)["status"].get("phase") == phase and self.read(name))

    def logs(self, name, *args):
        return self.cluster.kubectl("logs", name, *args).stdout

    def test_exit_codes(self):
        self.create(pod("ends", box("echo out; echo err >&2; exit 3"), restartPolicy="Never"))
        status = self.wait_for_phase("ends", "Failed")["status"]
        ended = status["containerStatuses"][0]["state"]["terminated"]
        self.assertEqual((ended["exitCode"], ended["reason"]), (3, "Error"))
        self.assertEqual(sorted(self.logs("ends").split()), ["err", "out"])
        self.create(pod("fine", box("true"), restartPolicy="Never"))
        ended = self.wait_for_phase("fine", "Succeeded")["status"]["containerStatuses"][0]["state"]
        self.assertEqual(ended["terminated"]["reason"], "Completed")

    def test_containers_of_a_pod_share_network_ipc_and_volumes(self):
        self.create(pod(
            "shares",
            box("echo served >/shared/index.html; httpd -f -p 8080 -h /shared", "server",
                volumeMounts=[{"name": "disk", "mountPath": "/shared"}]),
            box("until wget -qO- http://127.0.0.1:8080/ 2>/dev/null; do sleep 0.2; done; cat /data/index.html; "
                "mount | grep ' /fast ' | cut -d' ' -f1,3; hostname; sleep 1000", "client",
                volumeMounts=[{"name": "disk", "mountPath": "/data"},
                              {"name": "memory", "mountPath": "/fast"}]),
            volumes=[{"name": "disk", "emptyDir": {}},
                     {"name": "memory", "emptyDir": {"medium": "Memory"}}]))
        self.wait_for_phase("shares", "Running")
        output = eventually(lambda: (t := self.logs("shares", "-c", "client")).count("\n") >= 4 and t)
        self.assertEqual(output.split("\n")[:4], ["served", "served", "tmpfs /fast", "shares"])

    def test_a_job_restarts_all_containers_and_reads_its_env_file_again(self) -> None:
        mounts = [{"name": "disk", "mountPath": "/disk"}]
        env = [{"name": key, "valueFrom": {"fileKeyRef": {
            "volumeName": "disk", "path": "env", "key": key, "optional": key == "ABSENT"}}}
            for key in ("RUN", "ABSENT")]
        rule = {"action": "RestartAllContainers", "exitCodes": {"operator": "In", "values": [88]}}
        spec = pod("", box("test $RUN = 2 || exec sleep 1000", "other", env=env),
                   box("test $RUN = 2 || exit 88; echo ${ABSENT-unset}", env=env, restartPolicy="Never",
                       restartPolicyRules=[rule]),
                   initContainers=[box("cd /disk; echo >>runs; echo \"RUN='`wc -l <runs`'\" >env", "count",
                                       volumeMounts=mounts)],
                   volumes=[{"name": "disk", "emptyDir": {}}], restartPolicy="Never")["spec"]
        self.cluster.create({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "gang"},
                             "spec": {"backoffLimit": 0, "template": {"spec": spec}}})
        self.addCleanup(self.cluster.kubectl, "delete", "job", "gang")
        eventually(lambda: self.cluster.get("/apis/batch/v1/namespaces/default/jobs/gang")["status"]["succeeded"])
        only, = self.cluster.get("/api/v1/pods?labelSelector=job-name%3Dgang")["items"]
        self.assertEqual([(c["restartCount"], c["lastState"]["terminated"]["reason"])
                          for c in only["status"]["containerStatuses"]], [(1, "RestartingAllContainers"), (1, "Error")])
        self.assertIn(("AllContainersRestarting", "False"),
                      [(c["type"], c["status"]) for c in only["status"]["conditions"]])
        self.assertEqual(self.logs(only["metadata"]["name"], "-c", "main"), "unset\n")

    def test_a_pod_runs_only_if_the_runtime_has_its_feature(self) -> None:
        node = self.cluster.get("/api/v1/nodes")["items"][0]
        strict = {"securityContext": {"supplementalGroupsPolicy": "Strict"}, "restartPolicy": "Never"}
        self.create(pod("placed", box("true"), **strict))
        if node["status"].get("features", {}).get("supplementalGroupsPolicy"):
            self.wait_for_phase("placed", "Succeeded")
            return
        eventually(lambda: "2 node(s) didn't match Pod's required features (SupplementalGroupsPolicy)"
                   in self.read("placed")["status"]["conditions"][0]["message"])
        self.create(pod("named", box("true"), nodeName=node["metadata"]["name"], **strict))
        self.assertEqual(self.wait_for_phase("named", "Failed")["status"]["reason"], "PodFeatureUnsupported")

    def test_pods_have_their_own_addresses(self):
        for name in ("one", "two"):
            self.create(pod(name, box(f"echo {name} >/index.html; httpd -f -p 80 -h /")))
        addresses = [self.wait_for_phase(n, "Running")["status"]["podIP"] for n in ("one", "two")]
        self.assertNotEqual(*addresses)
        for name, address in zip(("one", "two"), addresses):
            out = eventually(lambda a=address: subprocess.run(
                ["curl", "-sf", "--max-time", "2", f"http://{a}/"], capture_output=True,
                text=True).stdout)
            self.assertEqual(out.strip(), name)

    def test_secrets_and_config_maps_as_environment_and_files(self):
        self.cluster.kubectl("create", "secret", "generic", "pass", "--from-literal=word=hunter2")
        self.cluster.kubectl("create", "configmap", "conf", "--from-literal=colour=blue")
        self.create(pod(
            "reads",
            box("echo $WORD $COLOUR $POD_NAME $PLAIN; cat /secret/word /conf/colour; echo; "
                "mount | grep ' /secret ' | cut -d' ' -f1; pwd; sleep 1000", workingDir="/tmp",
                env=[{"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "pass", "key": "word"}}},
                     {"name": "COLOUR",
                      "valueFrom": {"configMapKeyRef": {"name": "conf", "key": "colour"}}},
                     {"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
                     {"name": "PLAIN", "value": "$(COLOUR)-x"}],
                volumeMounts=[{"name": "s", "mountPath": "/secret"},
                              {"name": "c", "mountPath": "/conf"}]),
            volumes=[{"name": "s", "secret": {"secretName": "pass"}},
                     {"name": "c", "configMap": {"name": "conf"}}]))
        self.wait_for_phase("reads", "Running")
        output = eventually(lambda: (t := self.logs("reads")).count("\n") >= 4 and t)
        self.assertEqual(output.split("\n")[:4],
                         ["hunter2 blue reads blue-x", "hunter2blue", "tmpfs", "/tmp"])

    def test_failed_containers_restart_with_back_off(self):
        self.create(pod("crashes", box("echo try; exit 1")))
        def backing_off():
            state = self.read("crashes")["status"]["containerStatuses"][0]
            return state["restartCount"] >= 1 and \
                state["state"].get("waiting", {}).get("reason") == "CrashLoopBackOff"
        eventually(backing_off)
        eventually(lambda: self.logs("crashes", "--previous").strip(), equals="try")
        eventually(lambda: "CrashLoopBackOff" in self.cluster.kubectl("get", "pod", "crashes").stdout)

    def test_logs_tail_and_follow(self):
        self.create(pod("talks", box("for i in 1 2 3 4 5; do echo line $i; done; sleep 2; "
                                     "echo late; sleep 1000")))
        self.wait_for_phase("talks", "Running")
        eventually(lambda: "line 5" in self.logs("talks"))
        self.assertIn(self.logs("talks", "--tail=2").splitlines(),
                      (["line 4", "line 5"], ["line 5", "late"]))
        follow = subprocess.Popen([kubectl_current(), "logs", "-f", "talks"], stdout=subprocess.PIPE,
                                  env={**os.environ, "KUBECONFIG": str(self.cluster.kubeconfig)}, text=True)
        deadline = threading.Timer(60, follow.kill)
        deadline.start()
        self.assertIn("late\n", iter(follow.stdout.readline, ""))
        deadline.cancel()
        follow.kill()
        follow.communicate()
        self.assertRegex(self.logs("talks", "--timestamps"), r"\d{4}-\d\d-\d\dT.* line 1")

    def test_deletion_is_graceful_then_forced(self):
        self.create(pod("polite", box("trap 'echo bye; exit 0' TERM; echo up; "
                                      "while true; do sleep 0.1; done"), terminationGracePeriodSeconds=60))
        self.wait_for_phase("polite", "Running")
        eventually(lambda: "up" in self.logs("polite"))
        began = time.monotonic()
        self.cluster.kubectl("delete", "pod", "polite")
        self.assertLess(time.monotonic() - began, 30)
        self.create(pod("stubborn", box("trap '' TERM; while true; do sleep 0.1; done")))
        self.wait_for_phase("stubborn", "Running")
        began = time.monotonic()
        self.cluster.kubectl("delete", "pod", "stubborn")
        self.assertGreater(time.monotonic() - began, 1.5)
        self.assertLess(time.monotonic() - began, 30)

    def test_memory_limit(self):
        self.create(pod("eats", box("x=$(head -c 200000000 /dev/zero | tr '\\0' x); echo full",
                                    resources={"limits": {"memory": "32Mi"}}),
                        restartPolicy="Never"))
        ended = self.wait_for_phase("eats", "Failed")["status"]["containerStatuses"][0]["state"]
        self.assertEqual(ended["terminated"]["reason"], "OOMKilled", ended)

    def test_missing_image(self):
        self.create(pod("lost", {"name": "main", "image": "nowhere/nothing:1",
                                 "imagePullPolicy": "Never"}))
        def reason():
            statuses = self.read("lost")["status"].get("containerStatuses") or [{}]
            return statuses[0].get("state", {}).get("waiting", {}).get("reason")
        eventually(lambda: reason() == "ErrImageNeverPull")

    def test_containers_survive_a_restart_of_the_node_agent(self):
        self.create(pod("survives", box("i=0; while true; do echo $i; i=$((i+1)); sleep 0.2; done")))
        before = self.wait_for_phase("survives", "Running")
        node = before["spec"]["nodeName"]
        self.cluster.kill(node)
        time.sleep(0.5)
        self.cluster.up()
        lines = eventually(lambda: self.logs("survives").split())
        after = self.read("survives")
        self.assertEqual(after["status"]["phase"], "Running")
        first, second = (p["status"]["containerStatuses"][0] for p in (before, after))
        self.assertEqual(first["containerID"], second["containerID"])
        self.assertEqual(second["restartCount"], 0)
        self.assertEqual(lines, [str(i) for i in range(len(lines))], "lines of the log were lost")
        eventually(lambda: len(self.logs("survives").split()) > len(lines))

    def test_init_containers_run_first_and_in_order(self):
        self.create(pod("ordered", box("cat /w/order; sleep 1000",
                                       volumeMounts=[{"name": "w", "mountPath": "/w"}]),
                        initContainers=[box(f"echo {n} >>/w/order", n,
                                            volumeMounts=[{"name": "w", "mountPath": "/w"}])
                                        for n in ("first", "second")],
                        volumes=[{"name": "w", "emptyDir": {}}]))
        self.wait_for_phase("ordered", "Running")
        self.assertEqual(eventually(lambda: self.logs("ordered").split()), ["first", "second"])

    def test_example_of_the_readme(self):
        self.cluster.kubectl("apply", "-f", TOP / "examples/web.yaml")
        self.addCleanup(lambda: self.cluster.kubectl("delete", "deployment", "web", check=False))
        self.cluster.kubectl("rollout", "status", "deployment/web", "--timeout=30s", check=False)
        def all_running():
            pods = self.cluster.get("/api/v1/namespaces/default/pods?labelSelector=app%3Dweb")
            good = [p for p in pods["items"] if p["status"]["phase"] == "Running"]
            return len(good) == 3 and good
        pods = eventually(all_running)
        self.assertEqual({p["spec"]["nodeName"] for p in pods}, {"n1", "n2"}, "the pods are not spread over both nodes")
        for p in pods:
            url = f"http://{p['status']['podIP']}:8080/"
            out = eventually(lambda u=url: subprocess.run(["curl", "-sf", "--max-time", "2", u],
                                                          capture_output=True, text=True).stdout)
            self.assertIn(f"hello from {p['metadata']['name']}", out)
