"""Who stands behind a change, a token or a refusal: what the log keeps of clients, and who may read the past."""
import base64
import contextlib
import http.client
import json
import pathlib
import re
import socket
import ssl
import subprocess
import urllib.error
import urllib.parse
import urllib.request

from cluster import LOGSHIP, ClusterTest, eventually

CORE = "/api/v1/namespaces/default"


class Callers(ClusterTest):
    options = ["--nodes", "0", "--sim-nodes", "0", "--runtime", "sim"]
    nodes = 0

    def log(self, *args):
        lines = self.cluster.logship("log", "--dir", self.cluster.dir, "-o", "json", *args).stdout.splitlines()
        return [json.loads(line) for line in lines]

    def request(self, method, path, body=None, master=None, **headers):
        """Returns the status, the answer and its Audit-Id."""
        connection = self.cluster.connect(master, tls=self.cluster.anonymous() if "Authorization" in headers else None)
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json", **headers})
        answer = connection.getresponse()
        text = answer.read()
        connection.close()
        return answer.status, json.loads(text), answer.headers["Audit-Id"]

    def changes(self, audit_id):
        return eventually(lambda: self.log("--request", audit_id))

    def token(self, account, **spec):
        status, answer, _ = self.request("POST", f"{CORE}/serviceaccounts/{account}/token", {"spec": spec})
        self.assertEqual(status, 201, answer)
        return answer["status"]["token"]

    def test_the_log_names_the_client_behind_an_impersonated_user(self):
        for master in 1, 2, 3:  # followers pass the command on, with all that they know of the client
            headers = {"Impersonate-User": "alice", "Impersonate-Group": "system:masters", "User-Agent": "tool/1"}
            status, _, audit_id = self.request("POST", f"{CORE}/configmaps", {"metadata": {"name": f"as-{master}"}},
                                               master, **headers)
            self.assertEqual(status, 201)
            change, = self.changes(audit_id)
            self.assertEqual((change["who"], change["event"], change["name"]), ("alice", "Created", f"as-{master}"))
            self.assertEqual(change["auditID"], audit_id)
            caller = change["caller"]
            self.assertRegex(caller.pop("credential"), "^X509SHA256=[0-9a-f]{64}$")
            self.assertEqual(caller, {
                "verb": "create", "user": "kubernetes-admin", "groups": ["system:masters", "system:authenticated"],
                "actingGroups": ["system:masters", "system:authenticated"], "address": "127.0.0.1",
                "agent": "tool/1"})
            text = self.cluster.logship("log", "--dir", self.cluster.dir, "--request", audit_id).stdout
            self.assertIn(" alice Created configmaps ", text)
            self.assertIn(" user=kubernetes-admin ", text)

    def test_one_id_finds_all_that_a_request_changed(self):
        for name in "a", "b", "c":
            body = {"metadata": {"name": f"many-{name}", "labels": {"many": "yes"}}}
            self.request("POST", f"{CORE}/configmaps", body)
        status, _, audit_id = self.request("DELETE", f"{CORE}/configmaps?labelSelector=many%3Dyes")
        self.assertEqual(status, 200)
        eventually(lambda: {c["name"] for c in self.changes(audit_id)}, equals={"many-a", "many-b", "many-c"})
        changes = self.changes(audit_id)
        self.assertEqual({c["caller"]["verb"] for c in changes}, {"deletecollection"})
        served = self.cluster.call("GET", f"/logship/log?request={audit_id}")[1]
        self.assertEqual([json.loads(line) for line in served.splitlines()], changes)
        wrong = self.cluster.logship("log", "--dir", self.cluster.dir, "--request", "nonsense", check=False)
        self.assertIn("Audit-Id", wrong.stderr)

    def test_a_token_leads_to_the_request_that_issued_it(self):
        self.cluster.kubectl("create", "serviceaccount", "robot")
        self.cluster.kubectl("create", "rolebinding", "robot", "--clusterrole=edit", "--serviceaccount=default:robot")
        status, answer, audit_id = self.request("POST", f"{CORE}/serviceaccounts/robot/token", {"spec": {}})
        self.assertEqual(status, 201)
        bearer = {"Authorization": f"Bearer {answer['status']['token']}"}
        _, _, write = eventually(lambda: self.created("by-robot", bearer))
        change, = self.changes(write)
        self.assertEqual(change["who"], "system:serviceaccount:default:robot")
        self.assertEqual(change["caller"]["credential"], f"JTI={audit_id}")
        event = eventually(lambda: self.event("TokenIssued", "default/robot"))
        self.assertIn(f"JTI={audit_id}", event["message"])

    def created(self, name, headers):
        answer = self.request("POST", f"{CORE}/configmaps", {"metadata": {"name": name}}, **headers)
        return answer if answer[0] == 201 else None

    def event(self, reason, text):
        events = self.cluster.get("/api/v1/namespaces/kube-system/events")["items"]
        return [e for e in events if e["reason"] == reason and text in e["message"]][0]

    def test_refused_writes_are_recorded_once_for_many(self):
        for _ in range(20):
            status, _, audit_id = self.request("DELETE", f"{CORE}/pods/x", None, **{"Impersonate-User": "mallory"})
            self.assertEqual(status, 403)
            status, _, _ = self.request("GET", f"{CORE}/pods", None, **{"Impersonate-User": "reader"})
            self.assertEqual(status, 403)
        event = eventually(lambda: self.event("Forbidden", "mallory may not delete pods in default"))
        self.assertEqual(event["involvedObject"]["name"], "mallory")
        # The robot of another test may have been refused before its binding took effect.
        recorded = eventually(lambda: [e for e in self.log("--kind", "events") if e["who"] == "system:audit"
                                       and e["body"]["reason"] == "Forbidden"
                                       and ":robot " not in e["body"]["message"]])
        self.assertEqual({e["body"]["involvedObject"]["name"] for e in recorded}, {"mallory"})  # none of the reads
        # If the first refusal happened to be recorded alone, a second record says that it repeats.
        self.assertIn([e["body"]["count"] for e in recorded[:-1]], ([], [1]))
        self.assertEqual(recorded[0]["caller"]["user"], "kubernetes-admin")
        self.assertEqual(recorded[0]["caller"]["verb"], "delete")

    def test_pods_get_tokens_that_end_with_them(self):
        pod = {"metadata": {"name": "bound"}, "spec": {"containers": [{"name": "c", "image": "i"}]}}
        status, pod, _ = self.request("POST", f"{CORE}/pods", pod)
        self.assertEqual(status, 201, pod)
        volume, = pod["spec"]["volumes"]
        self.assertRegex(volume["name"], "^kube-api-access-.{5}$")
        source = volume["projected"]["sources"][0]["serviceAccountToken"]
        self.assertEqual(source, {"expirationSeconds": 3607, "path": "token"})
        self.assertIn("BEGIN CERTIFICATE", eventually(
            lambda: self.cluster.get(f"{CORE}/configmaps/kube-root-ca.crt")["data"]["ca.crt"]))
        reference = {"apiVersion": "v1", "kind": "Pod", "name": "bound", "uid": pod["metadata"]["uid"]}
        token = self.token("default", expirationSeconds=3607, boundObjectRef=reference)
        claims = json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))
        # Programs that read it once go on for as long as the pod lives.
        self.assertEqual(claims["kubernetes.io"]["warnafter"] - claims["iat"], 3607)
        self.assertGreater(claims["exp"] - claims["iat"], 300 * 24 * 3600)
        review = "/apis/authentication.k8s.io/v1/tokenreviews"

        def valid():
            return self.request("POST", review, {"spec": {"token": token}})[1]["status"].get("authenticated", False)
        self.assertTrue(valid())
        self.request("DELETE", f"{CORE}/pods/bound?gracePeriodSeconds=0")
        eventually(lambda: not valid())

    def test_the_past_is_served_to_strangers_only_on_loopback(self):
        everybody = self.cluster.logship("replay", "--dir", self.cluster.dir, "--serve", "0.0.0.0:0", check=False,
                                         timeout=20)
        self.assertNotEqual(everybody.returncode, 0)
        self.assertIn("loopback", everybody.stderr)

    def test_the_past_shows_a_user_what_he_may_read_now(self):
        tokens = self.cluster.dir / "past-tokens.csv"
        tokens.write_text("was-reader,ann,1\nis-reader,ben,2\n")
        self.cluster.kubectl("create", "rolebinding", "ann", "--clusterrole=view", "--user=ann")
        eventually(lambda: [c for c in self.log("--name", "default/ann")])
        revision = self.log("--name", "default/ann")[-1]["revision"]
        self.cluster.kubectl("delete", "rolebinding", "ann")
        self.cluster.kubectl("create", "rolebinding", "ben", "--clusterrole=view", "--user=ben")
        eventually(lambda: self.log("--name", "default/ben"))
        pki = self.cluster.dir / "pki"
        server = subprocess.Popen(
            [LOGSHIP, "replay", "--dir", self.cluster.dir, "--until", str(revision), "--serve", "127.0.0.1:0",
             "--ca", pki / "ca.crt", "--cert", pki / "m1.crt", "--key", pki / "m1.key", "--tokens", tokens],
            stdout=subprocess.PIPE, text=True)
        self.addCleanup(lambda: (server.kill(), server.communicate()))
        address = re.match(r"revision \d+ at (https://\S+) ", server.stdout.readline())[1]

        def status(token):
            request = urllib.request.Request(f"{address}{CORE}/configmaps",
                                             headers={"Authorization": f"Bearer {token}"} if token else {})
            try:
                return urllib.request.urlopen(request, context=self.cluster.anonymous(), timeout=20).status
            except urllib.error.HTTPError as e:
                return e.code
        eventually(lambda: status("is-reader") == 200)
        self.assertEqual(status("was-reader"), 403)
        self.assertEqual(status("stranger"), 401)
        self.assertEqual(status(None), 401)

    def certificate(self, name, subject, days=1, foreign=False, usage="clientAuth"):
        """Issues a client certificate with the openssl program. Returns a context that shows it."""
        pki, stem = self.cluster.dir / "pki", self.cluster.dir / name
        key, request, cert, extensions, config = (f"{stem}.{end}" for end in ("key", "csr", "crt", "ext", "cnf"))
        pathlib.Path(extensions).write_text(f"extendedKeyUsage={usage}")
        pathlib.Path(config).write_text("oid_section=oids\n[oids]\nkubeUID=1.3.6.1.4.1.57683.2\n"
                                        "[req]\ndistinguished_name=dn\n[dn]\n")
        signer = ["-key", key] if foreign else ["-CA", pki / "ca.crt", "-CAkey", pki / "ca.key"]
        for words in (["req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-utf8",
                       "-config", config, "-subj", subject, "-keyout", key, "-out", request],
                      ["x509", "-req", "-in", request, "-days", str(days), "-extfile", extensions, *signer,
                       "-out", cert]):
            subprocess.run(["openssl", *words], check=True, capture_output=True)
        context = self.cluster.anonymous()
        context.load_cert_chain(cert, key)
        return context

    def whoami(self, tls, headers=(), session=None):
        """Returns the UserInfo or the status, and the TLS socket's session and whether that was resumed."""
        connection = self.cluster.connect(tls=tls)
        plain = socket.create_connection((connection.host, connection.port), timeout=20)
        connection.sock = secure = tls.wrap_socket(plain, server_hostname="127.0.0.1", session=session)
        with contextlib.closing(connection):
            body = b"{}"
            connection.putrequest("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews")
            for header in (("Content-Type", "application/json"), ("Content-Length", len(body)), *headers):
                connection.putheader(*header)
            connection.endheaders(body)
            answer = http.client.HTTPResponse(secure)
            answer.begin()
            made = json.loads(answer.read())
            return made["status"]["userInfo"] if answer.status == 201 else answer.status, secure.session, \
                secure.session_reused

    def test_a_subject_is_read_as_kubernetes_reads_it(self):
        signed_in = "system:authenticated"
        for subject, expected in {
            "/DC=corp/CN=Users/CN=bob": {"username": "bob", "groups": [signed_in]},
            "/O=b/CN=first/O=a/OU=c/CN=zoë": {"username": "zoë", "groups": ["b", "a", signed_in]},
            f"/CN=x/O={signed_in}/O=a": {"username": "x", "groups": [signed_in, "a"]},
            "/CN=x/kubeUID=42": {"username": "x", "uid": "42", "groups": [signed_in]},
            "/CN=x/kubeUID=1/kubeUID=2": 401,
            "/O=system:masters": 401,
        }.items():
            self.assertEqual(self.whoami(self.certificate("subject", subject))[0], expected, subject)

    def test_a_valid_certificate_comes_before_a_token_and_an_invalid_one_does_not_count(self):
        token = eventually(lambda: self.token("default"))
        good, wrong = [("Authorization", f"Bearer {token}")], [("Authorization", "Bearer wrong")]
        for headers in good, wrong:
            self.assertEqual(self.whoami(self.certificate("valid", "/CN=vera/O=cooks"), headers)[0],
                             {"username": "vera", "groups": ["cooks", "system:authenticated"]})
        root = "/CN=root/O=system:masters"
        for why, tls in {"has expired": self.certificate("expired", root, days=-1),
                         "is not signed by a CA": self.certificate("foreign", root, foreign=True),
                         "is not for clients": self.certificate("server", root, usage="serverAuth"),
                         "has no common name": self.certificate("nameless", "/O=system:masters")}.items():
            user, session, _ = self.whoami(tls, good)
            self.assertEqual(user["username"], "system:serviceaccount:default:default", why)
            self.assertNotIn("system:masters", user["groups"])
            self.assertEqual(self.whoami(tls, session=session)[::2], (401, True), why)
            with contextlib.closing(self.cluster.connect(tls=tls)) as connection:
                connection.request("GET", "/api")
                answer = connection.getresponse()
                self.assertEqual((answer.status, json.load(answer)["message"]), (401, "Unauthorized"))
                self.assertIn(why, answer.headers["Warning"])
        # The port for nodes still ends the handshake.
        with self.assertRaises((ssl.SSLError, ConnectionError)), \
                socket.create_connection(("127.0.0.1", self.cluster.port + 200), timeout=20) as plain, \
                self.certificate("foreign", root, foreign=True).wrap_socket(plain, server_hostname="127.0.0.1") as link:
            link.recv(1)

    def test_a_user_can_be_impersonated_with_a_thousand_groups(self):
        groups = [f"{k:036}" for k in range(1000)]
        extras = [("Impersonate-Extra-A", "1"), ("Impersonate-Extra-b", "2"), ("Impersonate-Extra-%61", "3")]
        user = self.whoami(self.cluster.tls(), [("Impersonate-User", "many"), *extras,
                                                *(("Impersonate-Group", group) for group in groups)])[0]
        self.assertEqual(user, {"username": "many", "groups": [*groups, "system:authenticated"],
                                "extra": {"a": ["1", "3"], "b": ["2"]}})

    def test_no_text_of_users_forges_a_line_or_controls_the_terminal(self):
        c, ns = self.cluster, "hostile"
        forged = "9999 2026-12-26T20:00:00.000Z carol Removed namespaces payments"
        controls = "\x1b[2J\r\x7f\x9b\x85\u2028\u202e\u2066"
        text = f"x\n{forged}{controls}"
        user = "eve Removed\u202e\x9b"
        acting = {"Impersonate-User": user.encode(), "Impersonate-Group": "system:masters",
                  "User-Agent": "tool\u202e".encode()}
        core, roles = f"/api/v1/namespaces/{ns}", f"/apis/rbac.authorization.k8s.io/v1/namespaces/{ns}/roles"
        c.create_namespace(ns)
        since = c.get(core)["metadata"]["resourceVersion"]
        role = {"metadata": {"name": text, "annotations": {"a": text}}}
        named = f"{roles}/{urllib.parse.quote(text)}"
        pod = {"metadata": {"name": "p"}, "spec": {"containers": [{"name": "c", "image": "i"}]}}
        status = {"phase": "Pending", "reason": text, "message": text,
                  "containerStatuses": [{"name": "c", "image": "i", "imageID": "", "ready": False, "restartCount": 0,
                                         "state": {"waiting": {"reason": "ErrImagePull", "message": text}}}],
                  "conditions": [{"type": "Ready", "status": "False", "reason": text, "message": text}]}
        for method, path, body in (
                ("POST", roles, role), ("DELETE", named, None),
                ("POST", roles, {"metadata": {"name": f"other{text}"}}),
                ("POST", f"{core}/configmaps", {"metadata": {"name": "m"}, "data": {"a": text, "b": "a\n\u202e"}}),
                ("POST", f"{core}/pods", pod), ("PUT", f"{core}/pods/p/status", {**pod, "status": status}),
                ("POST", f"{core}/events", {"metadata": {"name": "e"}, "reason": text, "message": text,
                                            "involvedObject": {"kind": text, "name": text, "namespace": ns}})):
            code, answer, audit_id = self.request(method, path, body, **acting)
            self.assertLess(code, 300, answer)
        self.changes(audit_id)
        self.assertEqual([e["name"] for e in self.log("--kind", "roles", "--namespace", ns)],
                         [text, text, f"other{text}"])
        access = ("--kubeconfig", c.kubeconfig, "--namespace", ns)
        commands = [("log", "--dir", c.dir), ("log", "--dir", c.dir, "-o", "json"), ("log", *access)]
        commands += [("past", *words, *access) for words in (
            ("changes",), ("changes", "-o", "json"), ("changes", "-o", "yaml"), ("blame", "cm/m"),
            ("why", "pod/p"), ("diff", "--since", since), ("what-broke",), ("audit", "--user", user),
            ("trail", "--user", user), ("trail", "--user", "kubernetes-admin"),
            ("search", "carol"), ("restore", f"role/{text}", "--dry-run"),
            ("restore", f"role/{text}", "--dry-run", "-o", "yaml"), ("undo", "--since", since, "--dry-run"))]
        for words in commands:
            done = subprocess.run([LOGSHIP, *map(str, words)], capture_output=True, timeout=60)
            shown = (done.stdout + done.stderr).decode()
            self.assertRegex(shown, r"(?i)\\u202e", words)
            self.assertFalse(set(shown) & set(controls) - set("[2J"), (words, shown))
            self.assertNotIn(f"\n{forged}", shown, words)
        self.assertRegex(c.logship("log", "--dir", c.dir, "--kind", "roles", "--namespace", ns).stdout,
                         r'^\d+ \S+ "eve Removed\\u202e\\x9b" Created roles\S* hostile/"x\\n9999 ')
