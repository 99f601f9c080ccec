"""Tests logins in both directions with a real Vault on loopback: people log in to Logship with Vault's ID tokens,
through a key rotation and an expiry, and pods log in to Vault with Logship's tokens."""
import hashlib
import json
import os
import pathlib
import socket
import ssl
import subprocess
import tempfile
import unittest
import urllib.parse
import urllib.request

from cluster import Cluster, eventually
from identity_provider import encode


class Vault:
    def __init__(self, test, folder):
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = f"127.0.0.1:{free.getsockname()[1]}"
        self.url, self.ca_file = f"https://{address}", folder / "vault-ca.pem"
        self.env = {**os.environ, "HOME": str(folder), "VAULT_ADDR": self.url, "VAULT_CACERT": str(self.ca_file)}
        server = subprocess.Popen(["vault", "server", "-dev-tls", f"-dev-tls-cert-dir={folder}",
                                   "-dev-root-token-id=root", f"-dev-listen-address={address}"],
                                  env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        test.addCleanup(lambda: (server.kill(), server.wait()))
        eventually(lambda: self.run("auth", "enable", "userpass") is None, every=0.5)

    def run(self, *words, token="root", stdin=None):
        done = subprocess.run(["vault", *words], env={**self.env, "VAULT_TOKEN": token, "VAULT_FORMAT": "json"},
                              input=stdin, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout) if done.stdout.startswith("{") else None

    def add_person(self, name, group):
        """Returns the person's Vault token."""
        self.run("policy", "write", "id", "-", stdin='path "identity/oidc/token/*" {capabilities = ["read"]}')
        self.run("write", f"auth/userpass/users/{name}", "password=secret", "policies=id")
        login = self.run("write", f"auth/userpass/login/{name}", "password=secret")["auth"]
        self.run("write", f"identity/entity/id/{login['entity_id']}", f"name={name}")
        self.run("write", "identity/group", f"name={group}", f"member_entity_ids={login['entity_id']}")
        return login["client_token"]

    def id_token(self, person, ttl):
        self.run("write", "identity/oidc/role/cluster", "key=k", "client_id=cluster", f"ttl={ttl}",
                 'template={"name": {{identity.entity.name}}, "groups": {{identity.entity.groups.names}}}')
        return self.run("read", "identity/oidc/token/cluster", token=person)["data"]["token"]


class Logins(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.vault = Vault(self, self.folder)

    def cluster(self, *options):
        cluster = Cluster("--nodes", "0", *options)
        self.addCleanup(cluster.close)
        return cluster

    def test_people_log_in_to_logship(self):
        vault = self.vault
        vault.run("write", "identity/oidc/config", f"issuer={vault.url}")
        vault.run("write", "identity/oidc/key/k", "allowed_client_ids=*")
        ann = vault.add_person("ann", "developers")
        first = vault.id_token(ann, "1h")
        c = self.cluster("--oidc-issuer-url", f"{vault.url}/v1/identity/oidc", "--oidc-client-id", "cluster",
                         "--oidc-ca-file", vault.ca_file, "--oidc-username-claim", "name", "--oidc-username-prefix",
                         "vault:", "--oidc-groups-claim", "groups", "--oidc-groups-prefix", "vault:")
        c.kubectl("create", "rolebinding", "developers", "--clusterrole=edit", "--group=vault:developers")

        def kubectl(token, *words, master=1):
            return c.kubectl("--kubeconfig", os.devnull, "--server", f"https://127.0.0.1:{c.port + master - 1}",
                             "--certificate-authority", c.dir / "pki/ca.crt", "--token", token, *words, check=False)
        eventually(lambda: kubectl(first, "create", "configmap", "anns").returncode == 0)
        self.assertIn("vault:ann", c.logship("past", "changes", "cm/anns", "--kubeconfig", c.kubeconfig).stdout)

        # Vault publishes its next key in advance, so only the second rotation brings a key that no master knows.
        for _ in range(2):
            vault.run("write", "-f", "identity/oidc/key/k/rotate")
        rotated = vault.id_token(ann, "1h")
        for master in 1, 2, 3:
            for token in rotated, first:
                self.assertEqual(kubectl(token, "get", "configmap", "anns", master=master).returncode, 0)

        brief = vault.id_token(ann, "5s")
        self.assertEqual(kubectl(brief, "get", "configmaps").returncode, 0)
        eventually(lambda: "it expired at" in kubectl(brief, "get", "configmaps").stderr, every=1)

    def test_the_web_ui_logs_people_in(self):
        """Vault's login page is a script that calls its authorize endpoint, so this test makes that call itself."""
        vault, redirect, verifier = self.vault, "https://cluster.example:6443/logship/ui/", "v" * 43
        ann = vault.add_person("ann", "developers")
        vault.run("write", "identity/oidc/scope/name", 'template={"name": {{identity.entity.name}}}')
        vault.run("write", "identity/oidc/client/ui", "client_type=public", f"redirect_uris={redirect}",
                  "assignments=allow_all")
        vault.run("write", "identity/oidc/provider/corp", "allowed_client_ids=*", "scopes_supported=name",
                  f"issuer={vault.url}")
        client = vault.run("read", "identity/oidc/client/ui")["data"]["client_id"]
        issuer = f"{vault.url}/v1/identity/oidc/provider/corp"
        c = self.cluster("--oidc-issuer-url", issuer, "--oidc-client-id", client, "--oidc-ca-file", vault.ca_file,
                         "--oidc-username-claim", "name", "--oidc-username-prefix", "vault:",
                         "--web-ui-client-id", client, "--web-ui-scopes", "name")
        login = eventually(lambda: c.get("/logship/login"))
        query = urllib.parse.urlencode({
            "response_type": "code", "client_id": login["clientId"], "scope": login["scope"], "redirect_uri": redirect,
            "state": "s", "code_challenge": encode(hashlib.sha256(verifier.encode()).digest()),
            "code_challenge_method": "S256"})
        request = urllib.request.Request(f"{issuer}/authorize?{query}", headers={"X-Vault-Token": ann})
        with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=vault.ca_file)) as response:
            body = {"code": json.load(response)["code"], "verifier": verifier, "redirectUri": redirect}
        status, redeemed = c.call("POST", "/logship/login", body)
        self.assertEqual(status, 200, redeemed)
        review = c.call("POST", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": redeemed})[1]
        self.assertEqual(review["status"]["user"]["username"], "vault:ann")
        self.assertIn("invalid_grant", c.call("POST", "/logship/login", body)[1]["message"])

    def test_pods_log_in_to_vault(self):
        c = self.cluster()
        issuer = f"https://127.0.0.1:{c.port}"
        c.stop_processes()
        c.up("--service-account-issuer", issuer)
        self.vault.run("auth", "enable", "jwt")
        discover = ("write", "auth/jwt/config", f"oidc_discovery_url={issuer}",
                    f"oidc_discovery_ca_pem=@{c.dir}/pki/ca.crt")
        self.assertRaises(AssertionError, self.vault.run, *discover)
        c.kubectl("create", "clusterrolebinding", "issuer-discovery", "--group=system:unauthenticated",
                  "--clusterrole=system:service-account-issuer-discovery")
        eventually(lambda: self.vault.run(*discover) or True)
        self.vault.run("write", "auth/jwt/role/pod", "role_type=jwt", "bound_audiences=vault", "user_claim=sub",
                       "bound_subject=system:serviceaccount:default:default")

        def login(*options):
            token = c.kubectl("create", "token", "default", *options).stdout.strip()
            return self.vault.run("write", "auth/jwt/login", "role=pod", f"jwt={token}")
        self.assertEqual(login("--audience", "vault")["auth"]["metadata"]["role"], "pod")
        self.assertRaises(AssertionError, login)
