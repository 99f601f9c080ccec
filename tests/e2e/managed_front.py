"""HAProxy in front of an API server, with the habits of a managed cluster: tokens that expire, throttling, an idle
timeout, few requests per connection, GOAWAY at each reload, and routing by the Host header. It needs root."""
import json
import pathlib
import re
import signal
import subprocess

from cluster import eventually

# A token is the Unix time at which it expires.
PLUGIN = """#!/bin/sh
cd "$(dirname "$0")"
echo run >>plugin-runs
[ ! -e login-pending ] || echo 'Enter the code QX7-42' >&2
while [ -e login-pending ]; do sleep 0.1; done
end=$(($(date +%s) + $1))
printf '{"status": {"token": "%s", "expirationTimestamp": "%s"}}' $((end + 30)) "$(date -ud @$end +%FT%TZ)"
"""
CONFIG = """
global
  nbthread 1
  maxconn 2000
  log stdout format raw local0
  tune.h2.max-concurrent-streams {streams}
  set-var proc.requests int(0)
listen api
  mode http
  log global
  option logasap
  log-format "request %Ts %ST %cp %HP%HQ"
  timeout connect 60s
  timeout client 1h
  timeout server 1h
  http-reuse always
  bind 127.0.0.1:443 ssl crt {folder}/front.crt alpn h2,http/1.1
  http-request return status 503 unless {{ hdr(host) 127.0.0.1 }}
  http-request set-var(txn.now) date
  http-request return status 401 unless {{ http_auth_bearer,sub(txn.now) gt 0 }}
  http-request set-var(proc.requests) var(proc.requests),add(1),mod({throttled})
  acl throttled var(proc.requests) -m int 0
  http-request return status 429 content-type text/plain string wait hdr retry-after 1 if throttled
  http-request set-timeout server {idle_seconds}s if {{ urlp(watch) true }} {{ path_reg {idle_paths} }}
  http-request del-header authorization
  {rules}
  server api 127.0.0.1:{port} ssl verify none crt {folder}/admin.pem
"""


class ManagedFront:
    def __init__(self, pki: pathlib.Path, port: int, *, token_seconds: int, idle_seconds: int, throttled: int,
                 streams: int = 100, idle_paths: str = ".", rules: str = "") -> None:
        """`pki` has admin.crt and admin.key. One request in `throttled` gets 429."""
        self.folder = folder = pki.parent / "front"
        folder.mkdir()
        (folder / "admin.pem").write_text((pki / "admin.crt").read_text() + (pki / "admin.key").read_text())
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=front", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "front.crt.key",
                        "-out", "front.crt"], cwd=folder, check=True, capture_output=True)
        (folder / "haproxy.cfg").write_text(CONFIG.format(folder=folder, port=port, idle_seconds=idle_seconds,
                                                          idle_paths=idle_paths, throttled=throttled, streams=streams,
                                                          rules=rules))
        (folder / "plugin").write_text(PLUGIN)
        self.kubeconfig = folder / "kubeconfig"
        self.kubeconfig.write_text(json.dumps({
            "current-context": "m", "contexts": [{"name": "m", "context": {"cluster": "m", "user": "m"}}],
            "clusters": [{"name": "m",
                          "cluster": {"server": "https://127.0.0.1", "certificate-authority": "front.crt"}}],
            "users": [{"name": "m",
                       "user": {"exec": {"command": "sh", "args": [f"{folder}/plugin", str(token_seconds)]}}}]}))
        with open(folder / "log", "ab") as log:
            self.process = subprocess.Popen(["haproxy", "-W", "-f", folder / "haproxy.cfg"], stdout=log, stderr=log)
        eventually(self.loads)

    def close(self) -> None:
        self.process.terminate()
        self.process.wait()

    def loads(self) -> int:
        text = (self.folder / "log").read_text()
        assert self.process.poll() is None, text
        return text.count("Loading success")

    def go_away(self) -> None:
        """The old process sends GOAWAY on each connection, and serves the running requests to their end."""
        before = self.loads()
        self.process.send_signal(signal.SIGUSR2)
        eventually(self.loads, equals=before + 1)

    def requests(self, pattern: str = "", status: int = 200) -> list[tuple[int, int]]:
        """The Unix time and the client's port of each request whose target matches."""
        found = re.findall(rf"(?m)^request (\d+) {status} (\d+) .*{pattern}", (self.folder / "log").read_text())
        return [(int(time), int(port)) for time, port in found]

    def plugin_runs(self) -> int:
        return (self.folder / "plugin-runs").read_text().count("run")
