"""The API with curl: valid requests as users type them, and requests that must be refused."""
import base64
import gzip
import json
import subprocess

from cluster import ClusterTest, eventually

MAPS = "/api/v1/namespaces/default/configmaps"
JSON = ("-H", "Content-Type: application/json")
YAML = ("-H", "Content-Type: application/yaml")


def manifest(name):
    return json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name},
                       "data": {"a": "1"}})


class Curl(ClusterTest):
    def server(self, master=None):
        return f"https://127.0.0.1:{self.cluster.port + (master or self.cluster.entry) - 1}"

    def run_curl(self, path, *args, authenticated=True, stdin=None, master=None):
        """Returns what curl prints."""
        pki = self.cluster.dir / "pki"
        identity = ["--cert", pki / "admin.crt", "--key", pki / "admin.key"] if authenticated else []
        url = self.server(master) + path
        done = subprocess.run(
            ["curl", "-sS", "--http1.1", "--max-time", "20", "--path-as-is", "--cacert", pki / "ca.crt",
             *identity, *args, url], capture_output=True, timeout=30,
            input=stdin.encode() if isinstance(stdin, str) else stdin)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.decode()

    def curl(self, path, *args, **kwargs):
        """Returns (status, body as text)."""
        body, _, status = self.run_curl(path, "-w", "\n%{http_code}", *args, **kwargs).rpartition("\n")
        return int(status), body

    def refused(self, path, *args, status, reason, **kwargs):
        """Every error is answered with a Status. Returns its message."""
        got, body = self.curl(path, *args, **kwargs)
        self.assertEqual(got, status, body)
        answer = json.loads(body)
        self.assertEqual((answer["kind"], answer["apiVersion"], answer["status"], answer["code"]),
                         ("Status", "v1", "Failure", status))
        self.assertEqual(answer["reason"], reason)
        return answer["message"]

    def post(self, body, *args, **kwargs):
        return self.curl(MAPS, "--data-binary", "@-", *args, stdin=body, **kwargs)

    def test_yaml_from_a_file(self):
        status, body = self.post("# a comment\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: of-yaml}\n"
                                 "data:\n  a: |\n    two\n    lines\n", *YAML)
        self.assertEqual(status, 201, body)
        self.assertEqual(json.loads(body)["data"], {"a": "two\nlines\n"})

    def test_each_answer_names_its_request(self):
        self.post(manifest("named"))
        label = ("-X", "PATCH", "-H", "Content-Type: application/merge-patch+json", "-d", '{"data":{"a":"2"}}')
        for args in ((), label):
            self.assertIn("Audit-Id: ", self.run_curl(f"{MAPS}/named", "-i", *args))

    def test_service_account_token(self):
        def find():
            secrets = self.cluster.get("/api/v1/namespaces/default/secrets")["items"]
            return [s["data"]["token"] for s in secrets
                    if s["type"] == "kubernetes.io/service-account-token"]
        token = base64.b64decode(eventually(find)[0]).decode()
        self.cluster.kubectl("create", "rolebinding", "reads", "--clusterrole=view", "--serviceaccount=default:default")
        status, body = self.curl(MAPS, "-H", f"Authorization: Bearer {token}", authenticated=False)
        self.assertEqual((status, json.loads(body)["kind"]), (200, "ConfigMapList"))
        self.refused(MAPS, "-H", f"Authorization: Bearer {token[:-4]}AAAA", authenticated=False, status=401,
                     reason="Unauthorized")
        self.refused(MAPS, "-u", "admin:admin", authenticated=False, status=401, reason="Unauthorized")

    def test_public_key_of_the_token_issuer(self):
        config = json.loads(self.curl("/.well-known/openid-configuration")[1])
        self.assertEqual(config["jwks_uri"], f"{self.server()}/openid/v1/jwks")
        status, body = self.curl("/api/v1/namespaces/default/serviceaccounts/default/token", *JSON,
                                 "-d", "{}")
        self.assertEqual(status, 201, body)
        parts = json.loads(body)["status"]["token"].split(".")
        head, claims = (json.loads(base64.urlsafe_b64decode(part + "==")) for part in parts[:2])
        key, = json.loads(self.curl("/openid/v1/jwks")[1])["keys"]
        self.assertEqual((key["kid"], claims["iss"]), (head["kid"], config["issuer"]))
        number = int.from_bytes(base64.urlsafe_b64decode(key["n"] + "=="), "big")
        self.assertEqual(number.bit_length(), 2048)

    def test_deprecated_versions_carry_a_warning(self):
        output = self.run_curl("/apis/networking.k8s.io/v1beta1/ingresses", "-i")
        self.assertIn('Warning: 299 - "networking.k8s.io/v1beta1 Ingress is deprecated in v1.19+, '
                      'unavailable in v1.22+; use networking.k8s.io/v1 Ingress"', output)
        self.assertNotIn("Warning:", self.run_curl("/apis/networking.k8s.io/v1/ingresses", "-i"))

    def test_newer_kinds_of_an_old_beta_version_carry_no_warning(self):
        for group, old, newer in (
                ("certificates", "certificatesigningrequests", ("clustertrustbundles", "podcertificaterequests")),
                ("authentication", "tokenreviews", ("selfsubjectreviews",))):
            for resource in old, *newer:
                body = (*JSON, "-d", "{}") if group == "authentication" else ()
                output = self.run_curl(f"/apis/{group}.k8s.io/v1beta1/{resource}", "-i", *body)
                self.assertNotIn("NotFound", output)
                self.assertEqual("unavailable in v1.22+" in output, resource == old, output)

    def test_paths_open_to_unauthenticated_clients(self):
        """As a Kubernetes server with --anonymous-auth=false, except that version and health checks are open."""
        for path in ("/version", "/healthz", "/livez", "/readyz"):
            self.assertEqual(self.curl(path, authenticated=False)[0], 200, path)
        for path in ("/", "/api", "/apis", "/api/v1/pods", "/openapi/v2", "/nothing/here"):
            self.refused(path, authenticated=False, status=401, reason="Unauthorized")
        status, body = self.curl("/")
        self.assertIn("/apis/apps/v1", json.loads(body)["paths"])

    def test_one_connection_for_many_requests(self):
        base = self.server()
        args = ["-w", "%{http_code} %{num_connects}\n"]
        for path in ("/version", f"{MAPS}/none", "/nothing"):
            args += ["-o", "/dev/null", base + path]
        out = self.run_curl("/api", *args, "-o", "/dev/null")
        self.assertEqual(out.splitlines(), ["200 1", "404 0", "404 0", "200 0"])

    def test_head_and_options(self):
        status, head = self.curl("/api/v1/namespaces/default", "-I")
        length = int(head.lower().split("content-length: ")[1].split()[0])
        self.assertEqual(length, len(self.curl("/api/v1/namespaces/default")[1]))
        self.assertEqual(self.curl("/api/v1/namespaces/none", "-I")[0], 404)
        for method in ("OPTIONS", "TRACE", "PURGE", "POST"):
            self.refused("/api/v1/namespaces/default", "-X", method, status=405,
                         reason="MethodNotAllowed")

    def test_unsupported_media_types(self):
        for type_ in ("application/x-www-form-urlencoded", "text/plain", "application/xml", "x"):
            self.refused(MAPS, "-H", f"Content-Type: {type_}", "-d", manifest("typed"), status=415,
                         reason="UnsupportedMediaType")
        self.refused(f"{MAPS}/x", "-X", "PATCH", *JSON, "-d", "{}", status=415,
                     reason="UnsupportedMediaType")
        for accept in ("application/xml", "text/html", "application/json;q=0"):
            self.refused(MAPS, "-H", f"Accept: {accept}", status=406, reason="NotAcceptable")
        for accept in ("application/xml, */*;q=0.1", "application/*", "APPLICATION/JSON"):
            self.assertEqual(self.curl(MAPS, "-H", f"Accept: {accept}")[0], 200, accept)
        status, _ = self.post(manifest("untyped"), "-H", "Content-Type:")
        self.assertEqual(status, 201, "a body without a type is JSON")

    def test_invalid_bodies(self):
        refused = lambda body, *args, **kwargs: self.refused(
            MAPS, "--data-binary", "@-", *args, stdin=body, **kwargs)
        for body in ("{", "[]", '{"kind":"ConfigMap"', "{'a': 1}"):
            refused(body, *JSON, status=400, reason="BadRequest")
        refused("a: [", *YAML, status=400, reason="BadRequest")
        refused(gzip.compress(manifest("zipped").encode()), *JSON, "-H", "Content-Encoding: gzip",
                status=400, reason="BadRequest")
        refused(b"x" * 4_000_000, *JSON, status=413, reason="RequestEntityTooLarge")
        refused(b"x" * 4_000_000, *JSON, "-H", "Transfer-Encoding: chunked", status=413,
                reason="RequestEntityTooLarge")

    def test_chunked_bodies(self):
        status, body = self.post(manifest("in-chunks"), *JSON, "-H", "Transfer-Encoding: chunked")
        self.assertEqual(status, 201, body)
        big = json.dumps({**json.loads(manifest("in-many")), "data": {"a": "x" * 500_000}})
        status, body = self.post(big, *JSON, "-H", "Transfer-Encoding: chunked",
                                 "-H", "Expect: 100-continue")
        self.assertEqual((status, len(json.loads(body)["data"]["a"])), (201, 500_000))

    def test_watch_with_a_timeout(self):
        self.post(manifest("watched"), *JSON)
        status, body = self.curl(f"{MAPS}?watch=true&timeoutSeconds=1"
                                 "&fieldSelector=metadata.name%3Dwatched")
        events = [json.loads(line) for line in body.splitlines()]
        self.assertEqual(status, 200)
        self.assertEqual([(e["type"], e["object"]["metadata"]["name"]) for e in events],
                         [("ADDED", "watched")])

    def test_invalid_paths(self):
        for path in ("/api/v1/../../etc/passwd", "/api/v1/namespaces/..%2f..%2fversion", "/./api/v1",
                     "/api/v1/namespaces/%2e%2e", "/api/v1/namespaces/def%2Fault", "/API/v1",
                     "/api/v1/namespaces/default;x=1", "/api/v1/namespaces/a%20b", "/%0d%0aX:%20y",
                     f"{MAPS}/%22%3cb%3e", "/openapi/v3/../../version"):
            self.refused(path, status=404, reason="NotFound")
        for path in ("/api/v1/namespaces/%00", "/api/v1/namespaces/%zz", "/api/v1/namespaces/%c3%28",
                     "/api/v1/namespaces/%"):
            self.refused(path, status=400, reason="BadRequest")
        self.assertEqual(self.curl("/api/v1/namespaces/%64efault")[0], 200)
        self.assertEqual(self.curl("/api/v1/namespaces/default/")[0], 200)

    def test_a_generated_name_is_not_cut_within_a_character(self):
        """No keyframe with such a name could be loaded."""
        event = {"metadata": {"generateName": "a" * 57 + "\u00e9"}, "involvedObject": {"namespace": "default"}}
        status, created = self.cluster.call("POST", "/api/v1/namespaces/default/events", event)
        self.assertEqual(status, 201, created)
        self.assertRegex(created["metadata"]["name"], "^a{57}[a-z0-9]{5}$")

    def test_invalid_utf8_does_not_reach_the_log(self):
        """The name of a field manager comes from the query and is stored with the object."""
        apply = ("-X", "PATCH", "-H", "Content-Type: application/apply-patch+yaml", "-d",
                 manifest("owned"))
        for manager in ("%ff", "%c3%28", "%ed%a0%80", "%c3%a4"):
            status, body = self.curl(f"{MAPS}/owned?force=true&fieldManager={manager}", *apply)
            self.assertIn(status, (200, 201), body)
        for selector in ("labelSelector=%ff", "fieldSelector=%ff%3Dx"):
            self.refused(f"{MAPS}?{selector}", status=400, reason="BadRequest")
        self.cluster.wait_for_agreement()
        for master in (1, 2, 3):
            read = json.loads(self.curl(f"{MAPS}/owned", master=master)[1])
            self.assertIn("ä", [m["manager"] for m in read["metadata"]["managedFields"]])
