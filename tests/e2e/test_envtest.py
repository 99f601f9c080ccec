"""`logship envtest`. These tests start its programs with the options, keys and health checks of controller-runtime's
envtest."""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import ssl
import subprocess
import tempfile
import unittest
from typing import Any

from cluster import LOGSHIP, eventually, exchange, reserve_ports
from webhook_server import WebhookServer

DEFAULT = "/api/v1/namespaces/default"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
POD_SPEC = {"containers": [{"name": "c", "image": "i"}]}
TEMPLATE = {"metadata": {"labels": {"a": "b"}}, "spec": POD_SPEC}
CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


def run(*words: object, **options: Any) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*map(str, words)], capture_output=True, text=True, timeout=120, **options)


class Envtest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.dir = pathlib.Path(folder.name)
        cls.assets = pathlib.Path(run(LOGSHIP, "envtest", "my assets", cwd=cls.dir, check=True).stdout.rstrip("\n"))
        signed = "-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE"
        for name, subject, more in (("ca", "/CN=ca", ()), ("sa-signer", "/CN=sa", ()),
                                    ("apiserver", "/CN=localhost", ("-addext", "subjectAltName=IP:127.0.0.1")),
                                    ("admin", "/CN=admin/O=system:masters", signed), ("bob", "/CN=bob", signed)):
            run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                subject, "-keyout", f"{name}.key", "-out", f"{name}.crt", *more, cwd=cls.dir, check=True)

    def setUp(self) -> None:
        self.port, sockets = reserve_ports()
        for reserved in sockets:
            self.addCleanup(reserved.close)
        etcd = f"http://127.0.0.1:{self.port + 1}"
        self.etcd = [self.assets / "etcd", f"--advertise-client-urls={etcd}", f"--listen-client-urls={etcd}",
                     f"--data-dir={tempfile.mkdtemp(dir=self.dir)}", "--unsafe-no-fsync=true",
                     f"--listen-peer-urls=http://127.0.0.1:{self.port + 2}"]
        self.apiserver = [
            self.assets / "kube-apiserver", "--allow-privileged=true", "--authorization-mode=RBAC",
            "--bind-address=127.0.0.1", f"--cert-dir={self.dir}", f"--client-ca-file={self.dir}/ca.crt",
            "--disable-admission-plugins=ServiceAccount", f"--etcd-servers={etcd}", f"--secure-port={self.port}",
            f"--service-account-issuer=https://127.0.0.1:{self.port}/", "--service-cluster-ip-range=10.0.0.0/24",
            f"--service-account-key-file={self.dir}/sa-signer.crt",
            f"--service-account-signing-key-file={self.dir}/sa-signer.key"]

    def spawn(self, words: list[Any], **variables: str) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(words, env={**os.environ, **variables})
        self.addCleanup(process.wait, 60)
        self.addCleanup(process.terminate)
        return process

    def start_apiserver(self, *options: str, **variables: str) -> subprocess.Popen[bytes]:
        process = self.spawn([*self.apiserver, *options], **variables)
        eventually(lambda: process.poll() is not None or self.call("GET", "/healthz", user="")[0] == 200, every=0.005)
        self.assertIsNone(process.poll())
        return process

    def start_etcd(self) -> None:
        def health() -> int:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port + 1, timeout=60)) as connection:
                return exchange(connection, "GET", "/health")[0]
        self.spawn(self.etcd)
        eventually(health, equals=200)

    def start(self, **variables: str) -> subprocess.Popen[bytes]:
        self.start_etcd()
        return self.start_apiserver(**variables)

    def connect(self, user: str = "admin") -> contextlib.closing[http.client.HTTPSConnection]:
        tls = ssl.create_default_context(cafile=self.dir / "apiserver.crt")
        if user:
            tls.load_cert_chain(self.dir / f"{user}.crt", self.dir / f"{user}.key")
        return contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.port, context=tls, timeout=60))

    def call(self, method: str, path: str, body: Any = None, user: str = "admin", token: str = "") -> tuple[int, Any]:
        with self.connect("" if token else user) as link:
            return exchange(link, method, path, body, {"Authorization": f"Bearer {token}"} if token else None)

    def create(self, path: str, name: str, expected: int = 201, **fields: Any) -> Any:
        status, answer = self.call("POST", path, {"metadata": {"name": name}, **fields})
        self.assertEqual(status, expected, answer)
        return answer

    def names(self, path: str) -> list[str]:
        return [item["metadata"]["name"] for item in self.call("GET", path)[1]["items"]]

    def test_the_directory_can_be_made_again_but_replaces_no_real_program(self) -> None:
        cache = {**os.environ, "XDG_CACHE_HOME": str(self.dir)}
        made = self.dir.resolve() / "logship/envtest"
        for _ in range(2):
            self.assertEqual(run(LOGSHIP, "envtest", env=cache, check=True).stdout, f"{made}\n")
        self.assertRegex(run(made / "etcd", "--help", check=True).stdout, r"(?m)^\s*--unsafe-no-fsync\b")
        self.assertNotIn("--insecure-port", run(made / "kube-apiserver", "--help", check=True).stdout)
        (made / "etcd").unlink()
        (made / "etcd").write_text("real")
        done = run(LOGSHIP, "envtest", made)
        self.assertEqual((done.returncode, done.stdout, (made / "etcd").read_text()), (1, "", "real"))

    def test_it_does_only_the_work_of_an_api_server(self) -> None:
        self.start()
        self.assertIn("cluster-admin", self.names("/apis/rbac.authorization.k8s.io/v1/clusterroles"))
        self.assertEqual(self.call("GET", f"{DEFAULT}/services/kubernetes")[1]["spec"]["clusterIP"], "10.0.0.1")
        self.assertNotIn("metrics.k8s.io", str(self.call("GET", "/apis")[1]))
        self.assertEqual(self.call("GET", "/apis/metrics.k8s.io/v1beta1")[0], 200)
        self.assertEqual(self.names("/apis/metrics.k8s.io/v1beta1/pods"), [])
        node = self.create("/api/v1/nodes", "n", status={"conditions": [{"type": "Ready", "status": "True"}]})
        self.assertEqual(len(node["spec"]["taints"]), 1)
        self.create(f"{DEFAULT}/replicationcontrollers", "rc", spec={"template": TEMPLATE})
        quota = self.create(f"{DEFAULT}/resourcequotas", "q", spec={"hard": {"pods": "0"}})
        pod = self.create(f"{DEFAULT}/pods", "p", spec={**POD_SPEC, "os": {"name": "windows"}})
        self.assertFalse({"serviceAccountName", "volumes", "nodeName"} & {*pod["spec"]})
        self.call("PUT", f"{DEFAULT}/resourcequotas/q/status", {**quota, "status": quota["spec"]})
        self.create(f"{DEFAULT}/pods", "second", 403, spec=POD_SPEC)

        schema = {"type": "object", "x-kubernetes-validations": [{"rule": "self.metadata.name != 'bad'"}]}
        self.create(DEFINITIONS, "things.a.test", spec={
            "group": "a.test", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]})
        eventually(lambda: self.create("/apis/a.test/v1/things", "good", apiVersion="a.test/v1", kind="Thing"))
        self.create("/apis/a.test/v1/things", "bad", 422, apiVersion="a.test/v1", kind="Thing")

        self.assertEqual(self.call("GET", f"{DEFAULT}/pods/p")[1], pod)
        for path, names in {"/api/v1/pods": ["p"], "/api/v1/services": ["kubernetes"], DEFINITIONS: ["things.a.test"],
                            "/api/v1/serviceaccounts": [], "/api/v1/secrets": [], "/api/v1/events": [],
                            "/apis/storage.k8s.io/v1/storageclasses": [],
                            "/apis/networking.k8s.io/v1/ingressclasses": []}.items():
            self.assertEqual(self.names(path), names, path)

    def test_a_namespace_is_finalized_with_its_content(self) -> None:
        self.start()
        path = "/api/v1/namespaces/shop"
        self.create("/api/v1/namespaces", "shop")
        self.create(f"{path}/configmaps", "left")
        terminating = self.call("DELETE", path)[1]
        self.assertEqual(self.call("PUT", f"{path}/finalize", {**terminating, "spec": {}})[0], 200)
        self.assertEqual(self.call("GET", path)[0], 404)
        self.assertEqual(self.call("DELETE", f"{path}/configmaps/left")[0], 200)

    def test_cleanup_completes_deletions_and_leaves_workloads_to_the_test(self) -> None:
        self.start(LOGSHIP_ENVTEST_CONTROLLERS="cleanup")
        path = "/api/v1/namespaces/shop"
        self.create("/api/v1/namespaces", "shop")
        self.create(f"{DEFAULT}/replicationcontrollers", "rc", spec={"template": TEMPLATE})
        self.create(f"{path}/persistentvolumeclaims", "claim", spec=CLAIM_SPEC)
        owner = {"apiVersion": "v1", "kind": "Secret", "name": "owner",
                 "uid": self.create(f"{path}/secrets", "owner")["metadata"]["uid"]}
        self.create(f"{path}/secrets", "", metadata={"name": "owned", "ownerReferences": [owner]})
        self.call("DELETE", f"{path}/secrets/owner?propagationPolicy=Foreground")
        eventually(lambda: self.names(f"{path}/secrets"), equals=[])

        self.create(f"{path}/configmaps", "", metadata={"name": "held", "finalizers": ["a.test/b"]})
        self.call("DELETE", path)
        status, answer = self.call("PUT", f"{path}/finalize", {"metadata": {"name": "shop"}, "spec": {}})
        self.assertEqual((status, "still contains" in answer["message"]), (409, True), answer)
        self.call("PUT", f"{path}/configmaps/held", {"metadata": {"name": "held"}})
        eventually(lambda: self.call("GET", path)[0], equals=404)
        self.create("/api/v1/namespaces", "shop")
        for kind in "pods", "nodes", "serviceaccounts", "persistentvolumeclaims":
            self.assertEqual(self.names(f"/api/v1/{kind}"), [], kind)

    def test_workloads_run_on_simulated_nodes_before_and_after_a_restart(self) -> None:
        def status(path: str) -> Any:
            return self.call("GET", path)[1]["status"]
        apps, jobs = "/apis/apps/v1/namespaces/default", "/apis/batch/v1/namespaces/default/jobs"
        server = self.start(LOGSHIP_ENVTEST_CONTROLLERS="*")
        self.assertEqual(self.names("/api/v1/nodes"), ["node-1", "node-2", "node-3"])
        self.assertIn("metrics.k8s.io", str(self.call("GET", "/apis")[1]))
        self.assertEqual(pathlib.Path(f"/proc/{server.pid}/task/{server.pid}/children").read_text(), "")
        spec = {"replicas": 2, "selector": {"matchLabels": {"a": "b"}}, "template": TEMPLATE}
        self.create(f"{apps}/deployments", "web", spec=spec)
        self.create(f"{apps}/statefulsets", "db", spec={
            **spec, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": CLAIM_SPEC}]})
        self.create(f"{DEFAULT}/services", "web", spec={"selector": {"a": "b"}, "ports": [{"port": 80}]})
        self.create(jobs, "once", spec={"template": {"metadata": {"annotations": {"sim.logship/exit-code": "0"}},
                                                     "spec": {**POD_SPEC, "restartPolicy": "Never"}}})
        eventually(lambda: status(f"{apps}/deployments/web")["availableReplicas"], equals=2)
        eventually(lambda: status(f"{apps}/statefulsets/db")["readyReplicas"], equals=2)
        eventually(lambda: status(f"{jobs}/once")["completionTime"])
        eventually(lambda: len(self.call("GET", f"{DEFAULT}/endpoints/web")[1]["subsets"][0]["addresses"]), equals=4)
        self.assertNotIn("serviceAccountName", self.call("GET", f"{DEFAULT}/pods/db-0")[1]["spec"])
        self.assertIn((self.dir / "apiserver.crt").read_text(),
                      self.call("GET", f"{DEFAULT}/configmaps/kube-root-ca.crt")[1]["data"]["ca.crt"])
        self.assertEqual(self.names(DEFINITIONS), [])

        server.kill()
        server.wait(60)
        self.apiserver.remove("--disable-admission-plugins=ServiceAccount")
        server = self.start_apiserver(LOGSHIP_ENVTEST_CONTROLLERS="*,nodes=4")
        self.assertEqual(len(self.names("/api/v1/nodes")), 4)
        self.call("DELETE", f"{DEFAULT}/pods/db-0")
        eventually(lambda: self.call("GET", f"{DEFAULT}/pods/db-0")[1]["spec"]["serviceAccountName"])
        eventually(lambda: status(f"{DEFAULT}/pods/db-0")["phase"], equals="Running")
        server.terminate()
        self.assertEqual(server.wait(60), 0)

    def test_a_test_starts_and_stops_controllers_without_ending_its_watches(self) -> None:
        self.start()
        switch = "/logship/envtest/controllers"
        self.create(f"{DEFAULT}/replicationcontrollers", "first", spec={"template": TEMPLATE})
        tls = ssl.create_default_context(cafile=self.dir / "apiserver.crt")
        tls.load_cert_chain(self.dir / "admin.crt", self.dir / "admin.key")
        link = http.client.HTTPSConnection("127.0.0.1", self.port, context=tls, timeout=60)
        self.addCleanup(link.close)
        link.request("GET", f"{DEFAULT}/pods?watch=true")
        watch = link.getresponse()
        self.assertEqual(self.call("PUT", switch, "replicationcontroller,resourcequota\n"), (200, "ok"))
        self.assertIn(b'"name":"first-', watch.readline())
        self.create(f"{DEFAULT}/resourcequotas", "none", spec={"hard": {"configmaps": "0"}})
        self.create(f"{DEFAULT}/configmaps", "refused", expected=403)

        self.assertEqual(self.call("PUT", switch, "serviceaccount"), (200, "ok"))
        self.create(f"{DEFAULT}/replicationcontrollers", "second", spec={"template": TEMPLATE})
        self.create("/api/v1/namespaces", "later")
        eventually(lambda: self.names("/api/v1/namespaces/later/serviceaccounts"), equals=["default"])
        self.assertEqual(len(self.names(f"{DEFAULT}/pods")), 1)

        for body, words in ("jobs", "no controller 'jobs'"), ("*", "add -nodes"), ("job\0", "must be a text"):
            status, answer = self.call("PUT", switch, body)
            self.assertEqual((status, words in answer["message"]), (400, True), answer)
        self.assertEqual(self.call("PUT", switch, "job", user="bob")[0], 403)
        self.assertEqual([self.call("GET", path, user="")[0] for path in (switch, "/api/v1/nodes")], [401, 403])

    def test_a_test_can_have_node_taints_and_do_without_namespaces(self) -> None:
        self.start_etcd()
        self.start_apiserver("--disable-admission-plugins=NamespaceLifecycle", "--node-grace-ms=1000",
                             LOGSHIP_ENVTEST_CONTROLLERS="nodelifecycle,cleanup")
        self.create("/api/v1/namespaces/absent/configmaps", "kept")
        self.create("/api/v1/namespaces/absent/configmaps", "Not a name", expected=422)
        self.create("/api/v1/nodes", "silent", status={"conditions": [{"type": "Ready", "status": "True"}]})
        eventually(lambda: "node.kubernetes.io/unreachable" in str(self.call("GET", "/api/v1/nodes/silent")[1]["spec"]))
        self.assertEqual(self.names("/api/v1/nodes"), ["silent"])
        self.assertEqual(self.names("/api/v1/namespaces/absent/configmaps"), ["kept"])

    def test_a_kubelet_certificate_is_approved_without_the_key_of_the_ca(self) -> None:
        self.start(LOGSHIP_ENVTEST_CONTROLLERS="csrapproving")
        request = run("openssl", "req", "-new", "-key", "bob.key", "-subj", "/O=system:nodes/CN=system:node:n",
                      cwd=self.dir, check=True).stdout
        path = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
        self.create(path, "n", spec={"request": base64.b64encode(request.encode()).decode(),
                                     "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
                                     "usages": ["digital signature", "client auth"]})
        eventually(lambda: [c["type"] for c in self.call("GET", f"{path}/n")[1]["status"].get("conditions", [])],
                   equals=["Approved"])

    def test_a_given_ca_signs_certificates_even_without_a_key_identifier(self) -> None:
        run("openssl", "req", "-x509", "-key", "sa-signer.key", "-subj", "/CN=plain", "-out", "plain.crt", "-addext",
            "subjectKeyIdentifier=none", "-addext", "authorityKeyIdentifier=none", cwd=self.dir, check=True)
        (self.dir / "both.crt").write_text((self.dir / "ca.crt").read_text() + (self.dir / "plain.crt").read_text())
        self.apiserver[self.apiserver.index(f"--client-ca-file={self.dir}/ca.crt")] = \
            f"--client-ca-file={self.dir}/both.crt"
        signer = (f"--cluster-signing-cert-file={self.dir}/plain.crt",
                  f"--cluster-signing-key-file={self.dir}/sa-signer.key")
        wrong = signer[0], f"--cluster-signing-key-file={self.dir}/bob.key"
        for options, words in (signer[:1], "give both"), (wrong, "not the key"):
            done = run(*self.apiserver, *options)
            self.assertEqual((done.returncode, words in done.stderr), (2, True), done.stderr)
        self.start_etcd()
        self.start_apiserver(*signer, LOGSHIP_ENVTEST_CONTROLLERS="csrsigning")
        request = run("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                      "-keyout", "eve.key", "-subj", "/CN=eve", cwd=self.dir, check=True).stdout
        path = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
        made = self.create(path, "eve", spec={"request": base64.b64encode(request.encode()).decode(), "usages": [
            "client auth"], "signerName": "kubernetes.io/kube-apiserver-client"})
        self.call("PUT", f"{path}/eve/approval",
                  {**made, "status": {"conditions": [{"type": "Approved", "status": "True"}]}})
        certificate = eventually(lambda: self.call("GET", f"{path}/eve")[1]["status"]["certificate"])
        (self.dir / "eve.crt").write_bytes(base64.b64decode(certificate))
        self.assertIn('User "eve" cannot', self.call("GET", f"{DEFAULT}/secrets", user="eve")[1]["message"])

    def test_an_object_that_etcd_would_refuse_gets_a_warning(self) -> None:
        self.start()
        crd = {"metadata": {"name": "things.a.test"}, "spec": {
            "group": "a.test", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {
                "type": "object", "format": "odd", "description": "x" * 1600000}}}]}}
        with self.connect() as link:
            link.request("POST", DEFINITIONS, json.dumps(crd), {"Content-Type": "application/json"})
            response = link.getresponse()
            self.assertEqual(response.status, 201)
            self.assertRegex(response.getheader("Warning", ""), "unrecognized format ..odd.*request is too large")

    def test_etcd_can_limit_the_size_of_objects(self) -> None:
        self.etcd.append("--max-request-bytes=30000")
        self.start()
        refusal = self.create(f"{DEFAULT}/secrets", "large", 500, stringData={"a": "x" * 30000})
        self.assertIn("etcdserver: request is too large", refusal["message"])
        self.create(f"{DEFAULT}/secrets?dryRun=All", "large", stringData={"a": "x" * 30000})
        fitting = self.create(f"{DEFAULT}/secrets", "s", stringData={"a": "x" * 29000})
        self.assertIn("managedFields", fitting["metadata"])
        made = self.create(f"{DEFAULT}/configmaps", "c", data={f"{number:0100}": "" for number in range(200)})
        self.assertNotIn("managedFields", made["metadata"])
        self.assertEqual(self.call("PUT", f"{DEFAULT}/configmaps/c", {**made, "data": {"a": "x" * 30000}})[0], 500)
        with self.connect() as link:
            self.assertEqual(exchange(link, "PATCH", f"{DEFAULT}/configmaps/c?fieldManager=m",
                                      {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "c"}},
                                      {"Content-Type": "application/apply-patch+yaml"})[0], 500)

    def test_a_disabled_plugin_does_not_act_on_an_update_either(self) -> None:
        self.start_etcd()
        self.start_apiserver("--disable-admission-plugins=DefaultTolerationSeconds")
        pod = self.create(f"{DEFAULT}/pods", "p", spec=TEMPLATE["spec"])
        status, updated = self.call("PUT", f"{DEFAULT}/pods/p", pod)
        self.assertEqual((status, updated["spec"].get("tolerations")), (200, None), updated)

    def test_a_wrong_list_of_controllers_is_refused(self) -> None:
        for command in self.apiserver, [LOGSHIP, "envtest", self.assets]:
            done = run(*command, env={**os.environ, "LOGSHIP_ENVTEST_CONTROLLERS": "cleanup,jobs"})
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertRegex(done.stderr, "LOGSHIP_ENVTEST_CONTROLLERS: there is no controller 'jobs'.* job,")

    def test_a_restart_keeps_the_objects_and_takes_new_options(self) -> None:
        first = self.start()
        secret = self.create(f"{DEFAULT}/secrets", "s", stringData={"a": "b"})
        self.create(f"{DEFAULT}/serviceaccounts", "robot")
        token = self.create(f"{DEFAULT}/serviceaccounts/robot/token", "robot", spec={})["status"]["token"]
        for who in {"user": "bob"}, {"token": token}:
            self.assertEqual(self.call("GET", f"{DEFAULT}/secrets/s", **who)[0], 403)
        server = WebhookServer(self, **{"v1/deny": lambda _: {"allowed": False, "status": {"code": 403}}})
        webhook = {**server.webhook("/v1//deny"), "name": "a.b.test"}  # envtest's URLs have repeated slashes.
        self.create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", "w", webhooks=[webhook])
        self.create(f"{DEFAULT}/configmaps", "c", 403)
        first.terminate()
        self.assertEqual(first.wait(60), 0)

        (self.dir / "tokens").write_text("static-token,carol,1\n")
        self.apiserver.remove("--disable-admission-plugins=ServiceAccount")
        self.start_apiserver(
            "--authorization-mode=AlwaysAllow", f"--token-auth-file={self.dir}/tokens", "", "--v=2", "--profiling",
            "--disable-admission-plugins=ValidatingAdmissionWebhook,TaintNodesByCondition", "--feature-gates=New=true",
            "--enable-admission-plugins=ServiceAccount", "--feature-gates=WatchList=true", "--runtime-config=apps/v1",
            f"--service-account-key-file={self.dir}/sa-signer.key",
            LOGSHIP_ENVTEST_IGNORE="--profiling --feature-gates=New=true")
        for who in {"user": "bob"}, {"token": token}, {"token": "static-token"}:
            self.assertEqual(self.call("GET", f"{DEFAULT}/secrets/s", **who), (200, secret))
        self.create(f"{DEFAULT}/configmaps", "c")
        self.assertNotIn("taints", self.create("/api/v1/nodes", "n")["spec"])
        self.create(f"{DEFAULT}/pods", "p", 403, spec=POD_SPEC)

    def test_its_other_sockets_do_not_take_the_port_of_the_api(self) -> None:
        # Of these ports, the system would give that of the API to one of the first two sockets that ask for any.
        script = f'ip link set lo up; echo {self.port - 1} {self.port + 6} >/proc/sys/net/ipv4/ip_local_port_range; '
        etcd = [str(word).replace(str(self.port + 1), "2379").replace(str(self.port + 2), "2380") for word in self.etcd]
        holder = self.spawn(["unshare", "--net", "sh", "-ec", script + 'exec "$@"', "sh", *etcd])
        sockets = pathlib.Path(f"/proc/{holder.pid}/net/tcp")
        eventually(lambda: f":{2379:04X} 00000000:0000 0A" in sockets.read_text())
        words = [str(word).replace(f":{self.port + 1}", ":2379") for word in self.apiserver]
        server = self.spawn(["nsenter", f"--net=/proc/{holder.pid}/ns/net", *words])
        eventually(lambda: server.poll() is not None or sockets.read_text().count(":0000 0A") >= 4)
        self.assertIsNone(server.poll())

    def test_an_option_that_would_have_no_effect_is_refused(self) -> None:
        for option in ("--watch-cache=false", "--allow-privileged=false", "--authorization-mode=Webhook",
                       "--enable-admission-plugins=AlwaysPullImages", "--enable-admission-plugins=ServiceAccount",
                       "--disable-admission-plugins=PodSecurity", "--feature-gates=WatchList=false",
                       "--feature-gates=New=true", "--runtime-config=apps/v1=false", "--runtime-config=batch/v1beta1",
                       f"--service-account-key-file={self.dir}/ca.crt"):
            done = run(*self.apiserver, option)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(option, done.stderr)
            self.assertIn("LOGSHIP_ENVTEST_IGNORE", done.stderr)


if __name__ == "__main__":
    unittest.main()
