"""Settings of applications and of their pods."""
from api import Json
from objects import RECREATE, from_config, volume
from robots import ArgoCD, Flux, helm
from stage import Stage, incident

from ..common import bookkeeping, config, container, install, reloader
from ..programs import GITHUB, JSON_LOG, cart, fails_with, logged, nginx, nginx_files, redis, settle, touch, web
from ..tenth.parts import set_checksum
from .parts import CACHE, request_memory, shorten_history


@incident("deploy/portal", source=GITHUB + "mdn/developer-portal/issues/233")
def redirect_sends_the_probe_to_https(s: Stage) -> None:
    """A site is told to redirect to HTTPS, which only its load balancer speaks, and the probe follows the redirect."""
    install(s, *nginx(s, "portal", replicas=2))
    reloader(s, "cm/portal", "deploy/portal")
    s.colleague().patch("cm/portal", data=nginx_files("gzip on;\n    return 200;"))
    s.stopped.wait(3)
    s.healthy("deploy/portal")
    s.culprit.patch("cm/portal", data=nginx_files(
        "gzip on;\n    if ($http_x_forwarded_proto != https) { return 301 https://$http_host$request_uri; }\n"
        "    return 200;"))
    s.blame(s.culprit, "cm/portal")
    touch(s, "svc/portal")
    shorten_history(s, "deploy/portal")
    s.fails(lambda: s.warned("HTTP response to HTTPS client") and logged(s, "deploy/portal", " 301 "))


@incident("deploy/cart", source=GITHUB + "redis/redis/issues/12164")
def server_goes_to_the_background(s: Stage) -> None:
    """Settings from a virtual machine make Redis a daemon, so its next container ends at once with status 0."""
    install(s, config("cm/cache", **{"redis.conf": "timeout 0\n"}), *redis(
        s, "sts/cache", args=["--include", "/etc/redis/redis.conf"],
        **volume("/etc/redis", configMap={"name": "cache"})))
    install(s, *cart(s))
    s.culprit.patch("cm/cache", data={"redis.conf": "timeout 0\ntcp-keepalive 120\ndaemonize yes\nloglevel notice\n"})
    s.blame(s.culprit, "cm/cache")
    settle(s, "deploy/cart", "svc/cache")
    s.colleague().evict("sts/cache")
    s.fails(lambda: s.crashes("sts/cache") and s.pod_says("sts/cache", "Completed") and logged(s, "deploy/cart", "Err"))


@incident("deploy/queue-exporter", source=GITHUB + "lovoo/nats_exporter/issues/14")
def flag_and_value_are_one_argument(s: Stage) -> None:
    """A commit adds a flag and its value as a single argument, which the program takes for an unknown flag."""
    flux = Flux(s, "exporters")
    items = web(s, "deploy/queue-exporter", args=["--listen=:8080"])
    flux.push("Add the exporter", *items)
    s.healthy("deploy/queue-exporter")
    bookkeeping(s, "svc/queue-exporter")
    shorten_history(s, "deploy/queue-exporter")
    container(items[1])["args"].append("--log-encoder json")
    s.blame(flux.push("Log in JSON", *items), "deploy/queue-exporter", flux.name)
    bookkeeping(s, "deploy/queue-exporter")
    container(items[1])["image"] = s.images.push("queue-exporter", "1.0.1")
    flux.push("Update the exporter", *items)
    fails_with(s, "deploy/queue-exporter", "flag provided but not defined")


@incident("deploy/leaderboard", source=GITHUB + "fission/fission-kafka-sample/pull/16")
def chart_disables_a_command(s: Stage) -> None:
    """A cache's new chart disables the command with which a client clears its database."""
    items = redis(s, "sts/cache")
    helm(s, s.owner, "scores", "3.2.0", *items)
    s.healthy("sts/cache")
    install(s, *web(s, "deploy/leaderboard", "python", CACHE + "def handle(): cache.flushdb(); cache.set('top', 1)\n",
                    env=JSON_LOG))
    settle(s, "svc/cache", "deploy/leaderboard")
    container(items[1])["args"] = ["--rename-command", "FLUSHDB", "", "--rename-command", "FLUSHALL", ""]
    helm(s, s.culprit, "scores", "3.3.0", *items)
    s.blame(s.culprit, "scores", "sts/cache")
    touch(s, "deploy/leaderboard")
    fails_with(s, "deploy/leaderboard", "unknown command")


@incident("deploy/relay", source=GITHUB + "cameri/nostream/issues/182")
def rate_limit_counts_the_probes(s: Stage) -> None:
    """A commit limits the requests of each address, and the probes use up their allowance after a good rollout."""
    argo = ArgoCD(s, "relay")
    items = nginx(s, "relay", "location / { empty_gif; }")
    set_checksum(items[2], items[0])
    argo.push("Add the relay", *items)
    s.healthy("deploy/relay")
    bookkeeping(s, "cm/relay")
    text = nginx_files("limit_req zone=clients burst=25 nodelay;\n    limit_req_status 429;\n"
                       "    location / { empty_gif; }")["nginx.conf"]
    zone = "  limit_req_zone $binary_remote_addr zone=clients:1m rate=1r/m;\n"
    items[0]["data"]["nginx.conf"] = text.replace("  server {", zone + "  server {")
    set_checksum(items[2], items[0])
    s.blame(argo.push("Slow down scrapers", *items), "cm/relay", "deploy/relay", argo.name)
    s.healthy("deploy/relay")
    shorten_history(s, "deploy/relay")
    items[1]["metadata"]["annotations"] = {"prometheus.io/scrape": "true"}
    argo.push("Scrape the relay", *items)
    touch(s, "svc/relay")
    fails_with(s, "deploy/relay", "limiting requests")


@incident("deploy/map", source=GITHUB + "owntracks/frontend/pull/63")
def proxy_no_longer_strips_its_prefix(s: Stage) -> None:
    """A tidied route loses a trailing slash, so the proxy's next pod passes on a path that its backend lacks."""
    def routes(target: str) -> str:
        return f"location = /healthz {{ return 200; }}\n    location /api/ {{ proxy_pass {target}; }}"

    install(s, *nginx(s, "recorder", "location ~ ^/(healthz|0/list)$ { return 200; }\n    location / { return 404; }"))
    install(s, *nginx(s, "edge", routes("http://recorder/")),
            *web(s, "deploy/map", "java", env={"UPSTREAM_URL": "http://edge/api/0/list"}))
    s.culprit.patch("cm/edge", data=nginx_files(routes("http://recorder")))
    s.blame(s.culprit, "cm/edge")
    settle(s, "deploy/recorder", "svc/edge")
    s.release(s.colleague(), "deploy/edge")
    fails_with(s, "deploy/map", "FileNotFoundException", "Request processing failed")


@incident("deploy/grid", source=GITHUB + "hazelcast/hazelcast-docker/issues/196")
def shared_options_pick_a_second_collector(s: Stage) -> None:
    """The options that Java services share select a garbage collector, although one image selects its own."""
    install(s, config("cm/jvm-defaults", JAVA_TOOL_OPTIONS="-Xss512k"), config("cm/grid", BACKUPS="1"),
            *web(s, "deploy/grid", "java", envFrom=from_config("jvm-defaults") + from_config("grid")))
    s.culprit.patch("cm/jvm-defaults", data={"JAVA_TOOL_OPTIONS": "-Xss512k -XX:+UseG1GC"})
    s.blame(s.culprit, "cm/jvm-defaults")
    s.colleague().patch("cm/grid", data={"BACKUPS": "2"})
    touch(s, "svc/grid")
    s.stopped.wait(10)
    s.release(s.colleague(), "deploy/grid")
    fails_with(s, "deploy/grid", "Multiple garbage collectors")


@incident("deploy/metrics-store", source=GITHUB + "influxdata/helm-charts/issues/336")
def start_hook_fails(s: Stage) -> None:
    """A hook is added to create a bucket after the start, and its failure kills each container."""
    install(s, config("cm/metrics-store", RETENTION="30d"),
            *web(s, "deploy/metrics-store", envFrom=from_config("metrics-store"), spec=RECREATE))
    settle(s, "deploy/metrics-store")
    hook: Json = {"exec": {"command": ["sh", "-c", "sleep 2; mkdir /var/lib/metrics/buckets/default"]}}
    s.culprit.edit_container("deploy/metrics-store", lifecycle={"postStart": hook})
    s.blame(s.culprit, "deploy/metrics-store")
    s.colleague().patch("cm/metrics-store", data={"RETENTION": "45d"})
    touch(s, "svc/metrics-store")
    s.fails(lambda: s.crashes("deploy/metrics-store") and s.warned("PostStartHook"))


@incident("deploy/fulfillment", source=GITHUB + "osac-project/osac/issues/57")
def identity_server_changes_its_issuer(s: Stage) -> None:
    """Another team gives its identity server a new host name, and a client's next pod rejects the new issuer."""
    server = """import json, os
from __main__ import Handler
def do_GET(self):
    self.send_response(200)
    self.end_headers()
    self.wfile.write(json.dumps({"issuer": f"https://{os.environ['PUBLIC_HOST']}/realms/staff"}).encode())
Handler.do_GET = do_GET
def handle(): pass
"""
    client = """const found = get(process.env.DISCOVERY_URL).then(JSON.parse).then(({ issuer }) => {
  if (issuer !== process.env.ISSUER) throw new Error(`issuer mismatch: expected ${process.env.ISSUER}, got ${issuer}`);
});
module.exports = () => found;"""
    install(s, *web(s, "identity/deploy/login", "python", server, env={"PUBLIC_HOST": "login.corp.example"}))
    install(s, config("cm/fulfillment", ISSUER="https://login.corp.example/realms/staff",
                      DISCOVERY_URL="http://login.identity/.well-known/openid-configuration"),
            *web(s, "deploy/fulfillment", "node", client, envFrom=from_config("fulfillment")))
    touch(s, "cm/fulfillment")
    s.culprit.set_env("identity/deploy/login", "PUBLIC_HOST", "sso.corp.example")
    s.blame(s.culprit, "identity/deploy/login")
    s.healthy("identity/deploy/login")
    touch(s, "identity/svc/login")
    request_memory(s, "deploy/fulfillment")
    fails_with(s, "deploy/fulfillment", "issuer mismatch")
