"""A scriptable OpenID Connect provider on loopback, which signs whatever claims a test gives it."""
import base64
import hashlib
import http.server
import json
import ssl
import subprocess
import threading
import time
import urllib.parse

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils

CURVES = {"ES256": ("P-256", ec.SECP256R1), "ES384": ("P-384", ec.SECP384R1), "ES512": ("P-521", ec.SECP521R1)}


def encode(data):
    raw = data if isinstance(data, bytes) else json.dumps(data).encode()
    return base64.urlsafe_b64encode(raw).rstrip(b"=").decode()


class Key:
    """A key for the RS and PS algorithms, or for one of CURVES."""

    def __init__(self, name, algorithm="RS256"):
        self.name, self.algorithm = name, algorithm
        if algorithm in CURVES:
            self.private = ec.generate_private_key(CURVES[algorithm][1]())
        else:
            self.private = rsa.generate_private_key(65537, 2048)
        self.size = (self.private.key_size + 7) // 8

    def public(self):
        numbers = self.private.public_key().public_numbers()
        if self.algorithm in CURVES:
            return {"kty": "EC", "kid": self.name, "crv": CURVES[self.algorithm][0],
                    "x": encode(numbers.x.to_bytes(self.size, "big")),
                    "y": encode(numbers.y.to_bytes(self.size, "big"))}
        return {"kty": "RSA", "kid": self.name, "n": encode(numbers.n.to_bytes(self.size, "big")), "e": "AQAB"}

    def sign(self, claims, **header):
        header = {"alg": self.algorithm, "kid": self.name, **header}
        text = f"{encode(header)}.{encode(claims)}"
        digest = getattr(hashes, f"SHA{header['alg'][2:]}")()
        if self.algorithm in CURVES:
            pair = utils.decode_dss_signature(self.private.sign(text.encode(), ec.ECDSA(digest)))
            return f"{text}.{encode(b''.join(number.to_bytes(self.size, 'big') for number in pair))}"
        pss = header["alg"].startswith("PS")
        scheme = padding.PSS(padding.MGF1(digest), digest.digest_size) if pss else padding.PKCS1v15()
        return f"{text}.{encode(self.private.sign(text.encode(), scheme, digest))}"


class Provider:
    """Publishes `keys`, or responds with 503 while `down` is set. Its key set is behind a redirect and has a query."""

    def __init__(self, folder, *keys, host="127.0.0.1", listen="127.0.0.1"):
        self.keys, self.down, self.logins = list(keys), False, {}
        # Tests may add fields to the discovery document, and refuse clients by their headers and form.
        self.announces, self.refuse_client = {}, self.refuse_nameless_client
        self.ca_file, key_file = folder / "provider.crt", folder / "provider.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=provider", "-addext", f"subjectAltName=IP:{host}", "-days", "2",
                        "-keyout", key_file, "-out", self.ca_file], check=True, capture_output=True)
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                path, _, query = self.path.partition("?")
                if path == "/authorize":
                    self.reply(302, {}, provider.authorize(dict(urllib.parse.parse_qsl(query))))
                else:
                    self.reply(*provider.respond(self.path))

            def do_POST(self):
                form = self.rfile.read(int(self.headers["Content-Length"])).decode()
                fields = dict(urllib.parse.parse_qsl(form))
                refusal = provider.refuse_client(self.headers, fields)
                self.reply(*(400, refusal) if refusal else provider.redeem({"client_id": "cluster", **fields}))

            def reply(self, status, document, location="/keys/?tenant=1"):
                body = json.dumps(document).encode()
                self.send_response(status)
                self.send_header("Location", location)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *args):
                pass

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.ca_file, key_file)
        self.server = http.server.ThreadingHTTPServer((listen, 0), Handler)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.origin = f"https://{host}:{self.server.server_port}"
        self.url = f"{self.origin}/realm/"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    @staticmethod
    def refuse_nameless_client(headers, form):
        return None if form.get("client_id") and "Authorization" not in headers else {"error": "invalid_client"}

    def respond(self, path):
        if self.down:
            return 503, {}
        if path == "/realm/.well-known/openid-configuration":
            return 200, {"issuer": self.url, "jwks_uri": f"{self.origin}/moved",
                         "authorization_endpoint": f"{self.origin}/authorize?tenant=1",
                         "token_endpoint": f"{self.origin}/token", **self.announces}
        if path == "/keys/?tenant=1":
            return 200, {"keys": [{"kty": "oct", "k": "AAAA"}, *(key.public() for key in self.keys)]}
        return 302 if path == "/moved" else 404, {}

    def authorize(self, request):
        """Logs Ann in without asking, and returns the URL to which her browser goes back."""
        code = f"code+{len(self.logins)}&{time.time_ns()}"
        self.logins[code] = request
        return f"{request['redirect_uri']}?{urllib.parse.urlencode({'code': code, 'state': request['state']})}"

    def redeem(self, form):
        wanted = {"tenant": "1", "response_type": "code", "scope": "openid email groups",
                  "client_id": form["client_id"], "redirect_uri": form["redirect_uri"], "code_challenge_method": "S256",
                  "code_challenge": encode(hashlib.sha256(form["code_verifier"].encode()).digest())}
        if form["grant_type"] == "authorization_code" and wanted.items() <= self.logins.pop(form["code"], {}).items():
            return 200, {"id_token": self.token(), "access_token": "not for the cluster"}
        return 400, {"error": "invalid_grant", "error_description": "unknown code"}

    def claims(self, **more):
        return {"iss": self.url, "aud": "cluster", "sub": "4711", "exp": int(time.time()) + 3600,
                "email": "ann@corp.example", "groups": ["dev"], **more}

    def token(self, **more):
        return self.keys[0].sign(self.claims(**more))

    def close(self):
        self.server.shutdown()
        self.server.server_close()
