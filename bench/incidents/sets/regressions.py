"""Incidents that the diagnosis once got wrong. They guard against regressions, and measure nothing."""
import subprocess
import time

from api import Json, manifest
from objects import RECREATE, autoscaler, from_config, job_spec, service, volume
from outside import Server, certificate
from sets.common import (SIMULATED, all_nodes, app, bookkeeping, config, cpu_share, drain, fails_with,
                         harmless_release, install, node_of, secret, served)
from stage import Stage, incident, wait

CA = "[ca]\ndefault_ca=c\n[c]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\npolicy=p\n[p]\n" \
     "commonName=supplied\n"


@incident("deploy/web")
def endless_jobs_fill_quota(s: Stage) -> None:
    """A CronJob's Jobs no longer end, so that an ordinary scale-up exceeds the quota."""
    install(s, manifest("quota/pods", spec={"hard": {"pods": "2"}}), app(s, "deploy/web"))
    image = s.images.push("report", "1.0.0", 'exec sleep "$1"')
    s.owner.create(manifest("cronjob/report", spec={"schedule": "* * * * *",
                                                    "jobTemplate": {"spec": job_spec("report", image, args=["0"])}}))
    wait(lambda: s.admin.get("cronjob/report")["status"]["lastSuccessfulTime"], "a successful run")
    s.culprit.patch("cronjob/report", spec={"jobTemplate": {"spec": job_spec("report", image, args=["1d"])}})
    s.blame(s.culprit, "cronjob/report")
    wait(lambda: s.admin.get("cronjob/report")["status"]["active"], "the next run")
    bookkeeping(s, "cronjob/report", "deploy/web", "quota/pods")
    s.colleague().scale("deploy/web", 2)
    s.fails(lambda: s.warned("exceeded quota"))


@incident("svc/web")
def selector_and_pods_break_together(s: Stage) -> None:
    """One person breaks a Service's selector while another makes its pods crash."""
    install(s, *served(s, "deploy/web", env={"PORT": "8080"}, spec={"strategy": {"type": "Recreate"}}))
    bookkeeping(s, "svc/web", "deploy/web", "ns/shop")
    s.culprit.patch("svc/web", spec={"selector": {"color": "green"}})
    s.blame(s.culprit, "svc/web")
    second = s.colleague()
    second.set_env("deploy/web", "PORT", "eighty")
    s.blame(second, "deploy/web")
    s.fails(lambda: s.crashes("deploy/web"))


@incident("deploy/web")
def backend_certificate_expires(s: Stage) -> None:
    """A backend's certificate expires soon after a harmless change of that backend."""
    end = int(time.time()) + 50
    template, key = certificate(s.dir, "api")
    (s.dir / "index").touch()
    (s.dir / "ca.cnf").write_text(CA)
    crt = subprocess.check_output(["openssl", "ca", "-batch", "-notext", "-config", "ca.cnf", "-cert", template,
                                   "-keyfile", key, "-ss_cert", template, "-enddate",
                                   time.strftime("%y%m%d%H%M%SZ", time.gmtime(end))], cwd=s.dir, text=True)
    tls = {**secret("secret/api-tls", **{"tls.crt": crt, "tls.key": key.read_text()}), "type": "kubernetes.io/tls"}
    install(s, tls, *served(s, "deploy/api", **volume("/tls", secret={"secretName": "api-tls"})),
            app(s, "deploy/web", work=f"[ $(date +%s) -le {end} ] || error certificate has expired",
                env={"API_URL": "https://api"}))
    bookkeeping(s, "svc/api", "deploy/web")
    s.colleague().set_env("deploy/api", "TIMEOUT", "75")
    s.blame_failure_of("secret/api-tls")
    fails_with(s, "deploy/web", "expired")


@incident("deploy/web")
def backend_is_suspended_by_provider(s: Stage) -> None:
    """A provider suspends a backend, whose restart also loads a harmless edit. The alert names its client."""
    status = [200]
    provider = Server(8090, lambda *_: (status[0], b"OK"))
    start = f"call {provider.url} || die the payment provider has suspended this account"
    install(s, config("cm/pay", GREETING="hello"), *served(s, "deploy/pay", start, envFrom=from_config("pay")),
            app(s, "deploy/web", work='call "$PAY" || error "$reply"', env={"PAY": "http://pay"}))
    bookkeeping(s, "deploy/web")
    status[0] = 402
    s.colleague().patch("cm/pay", data={"GREETING": "welcome"})
    s.colleague().delete_pods("deploy/pay")
    s.fails(lambda: s.crashes("deploy/pay") and s.unready("deploy/web"))


@incident("deploy/web")
def failing_pods_are_replaced(s: Stage) -> None:
    """The engineer on call deletes the failing pods, and only the log of their successors tells two edits apart."""
    install(s, config("cm/web", MODE="fast", COLOR="red"),
            app(s, "deploy/web", '[ $MODE = fast ] || die "invalid mode $MODE"', envFrom=from_config("web")))
    s.culprit.patch("cm/web", data={"MODE": "faster"})
    s.blame(s.culprit, "cm/web")
    s.colleague().patch("cm/web", data={"COLOR": "blue"})
    for _ in range(2):
        s.colleague().delete_pods("deploy/web")
        time.sleep(2)
        s.fails(lambda: s.crashes("deploy/web"))


@incident("hpa/web", options="--nodes 0 --sim-nodes 1 --autoscaler-sync-ms 5000")
def autoscaler_loses_request(s: Stage) -> None:
    """A CPU request is removed, and the autoscaler reports that after an edit of its maximum."""
    web = app(s, "deploy/web", resources={"requests": {"cpu": "200m"}})
    web["spec"]["template"]["metadata"]["annotations"] = {"sim.logship/cpu": "60m"}
    install(s, web, autoscaler("web"))
    bookkeeping(s, "deploy/web", "ns/shop")
    wait(lambda: s.condition("hpa/web", "ScalingActive") == "True", "the autoscaler")
    s.culprit.edit_container("deploy/web", resources=None)
    s.blame(s.culprit, "deploy/web")
    s.colleague().patch("hpa/web", spec={"maxReplicas": 6})
    s.fails(lambda: s.condition("hpa/web", "ScalingActive") == "False" and s.warned("missing request"))


@incident("ns/review")
def silent_operator_is_removed(s: Stage) -> None:
    """An operator that has not written for long is removed, and then a namespace hangs on its finalizer."""
    s.define("Bucket", "storage.corp.example/v1")
    install(s, app(s, "storage/deploy/bucket-operator"),
            manifest("review/bucket/assets", {"finalizers": ["storage.corp.example/cleanup"]}, spec={}))
    s.culprit.delete("storage/deploy/bucket-operator")
    s.blame(s.culprit, "storage/deploy/bucket-operator")
    bookkeeping(s, "ns/review", "ns/storage")
    s.colleague().delete("ns/review")
    time.sleep(60)
    s.fails(lambda: s.condition("ns/review", "NamespaceFinalizersRemaining") == "True")


@incident("deploy/web")
def jobs_fill_new_quota(s: Stage) -> None:
    """A new quota has room for the usual scale-up, until two Jobs that never end take it."""
    install(s, app(s, "deploy/web"))
    s.colleague().create(manifest("quota/pods", spec={"hard": {"pods": "4"}}))
    bookkeeping(s, "deploy/web")
    image = s.images.push("export", "1.0.0", "exec sleep 1d")
    s.culprit.create(*(manifest(f"job/export{n}", spec=job_spec("export", image)) for n in (1, 2)))
    s.blame(s.culprit, "job/export1", "job/export2")
    time.sleep(15)
    s.colleague().scale("deploy/web", 3)
    s.fails(lambda: s.warned("exceeded quota"))


@incident("deploy/web")
def sidecar_keeps_jobs_in_new_quota(s: Stage) -> None:
    """A sidecar keeps a CronJob's Jobs from ending, so that the usual scale-up exceeds a quota that had room for it."""
    install(s, app(s, "deploy/web"))
    image = s.images.push("report", "1.0.0", 'exec sleep "$1"')
    s.colleague().create(manifest("quota/pods", spec={"hard": {"pods": "4"}}))
    s.owner.create(manifest("cronjob/report", spec={"schedule": "* * * * *",
                                                    "jobTemplate": {"spec": job_spec("report", image, args=["0"])}}))
    wait(lambda: s.admin.get("cronjob/report")["status"]["lastSuccessfulTime"], "a successful run")
    s.culprit.edit_template("cronjob/report", spec={"containers": [{"name": "proxy", "image": image, "args": ["1d"]}]})
    s.blame(s.culprit, "cronjob/report")
    wait(lambda: s.admin.get("cronjob/report")["status"]["active"], "the next run")
    s.colleague().set_env("cronjob/report", "TEAM", "shop")
    wait(lambda: s.admin.get("cronjob/report")["status"]["active"][1], "another run")
    s.colleague().scale("deploy/web", 3)
    s.fails(lambda: s.warned("exceeded quota"))


@incident("deploy/web", options=SIMULATED)
def neighbor_fills_what_a_taint_left(s: Stage) -> None:
    """Two nodes are reserved, and the third has room for the usual scale-up until a new workload takes it."""
    install(s, app(s, "deploy/web", resources=cpu_share(s, 25)))
    platform = s.colleague()
    for node in set(all_nodes(s)) - {node_of(s, "deploy/web")}:
        platform.patch(node, spec={"taints": [{"key": "dedicated", "value": "ml", "effect": "NoSchedule"}]})
    bookkeeping(s, "deploy/web")
    s.culprit.create(app(s, "deploy/indexer", resources=cpu_share(s, 60)))
    s.blame(s.culprit, "deploy/indexer")
    s.healthy("deploy/indexer")
    s.colleague().scale("deploy/web", 2)
    s.fails(lambda: s.pod_says("deploy/web", "Insufficient"))


@incident("pdb/web", options=SIMULATED)
def scale_down_uses_up_budget(s: Stage) -> None:
    """A stricter budget still allows an eviction, until the workload is scaled down to it."""
    install(s, app(s, "deploy/web", replicas=3),
            manifest("pdb/web", spec={"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}))
    s.colleague().patch("pdb/web", spec={"minAvailable": 2})
    bookkeeping(s, "deploy/web")
    s.culprit.scale("deploy/web", 2)
    s.blame(s.culprit, "deploy/web")
    s.healthy("deploy/web")
    drain(s.colleague(), node_of(s, "deploy/web"))
    s.fails(lambda: s.condition("pdb/web", "DisruptionAllowed") == "False")


@incident("deploy/mailer")
def last_words_name_variable(s: Stage) -> None:
    """The new pods exit with a line in German that names the changed variable."""
    start = '[ $BATCH_LIMIT = 20 ] || die "Bitte prüfen Sie BATCH_LIMIT"'
    install(s, app(s, "deploy/mailer", start, env={"BATCH_LIMIT": "20"}, spec=RECREATE))
    bookkeeping(s, "deploy/mailer", "ns/shop")
    s.culprit.set_env("deploy/mailer", "BATCH_LIMIT", "twenty")
    s.blame(s.culprit, "deploy/mailer")
    s.colleague().set_env("deploy/mailer", "TEAM", "shop")
    s.fails(lambda: s.crashes("deploy/mailer"))


@incident("deploy/mailer")
def every_start_names_variable(s: Stage) -> None:
    """A license server goes away. New pods exit in silence, after a greeting that names a harmless change."""
    status = [200]
    provider = Server(8090, lambda *_: (status[0], b"OK"))
    start = f'echo "Der Versand beginnt und beachtet dabei BATCH_LIMIT"; call {provider.url} || exit 1'
    install(s, app(s, "deploy/mailer", start, env={"BATCH_LIMIT": "20"}))
    bookkeeping(s, "deploy/mailer", "ns/shop")
    status[0] = 402
    s.colleague().set_env("deploy/mailer", "BATCH_LIMIT", "25")
    s.fails(lambda: s.crashes("deploy/mailer"))


@incident("deploy/proxy")
def debug_log_exceeds_own_volume(s: Stage) -> None:
    """A ConfigMap turns on a debug log, and the pods are evicted for the size limit of their emptyDir."""
    work = "! grep -q debug /etc/proxy/proxy.conf || head -c 300000 /dev/urandom >>/logs/error.log"
    install(s, config("cm/proxy", **{"proxy.conf": "worker_processes 1;\nerror_log /logs/error.log warn;\n"}),
            app(s, "deploy/api"),
            app(s, "deploy/proxy", work=work,
                volumeMounts=[{"name": "conf", "mountPath": "/etc/proxy"}, {"name": "logs", "mountPath": "/logs"}],
                pod={"volumes": [{"name": "conf", "configMap": {"name": "proxy"}},
                                 {"name": "logs", "emptyDir": {"sizeLimit": "2Mi"}}]}))
    bookkeeping(s, "cm/proxy")
    s.culprit.patch("cm/proxy", data={"proxy.conf": "worker_processes 1;\nerror_log /logs/error.log debug;\n"})
    s.blame(s.culprit, "cm/proxy")
    s.colleague().restart("deploy/proxy")
    harmless_release(s, "deploy/api")
    s.fails(lambda: s.pod_says("deploy/proxy", "Evicted"))


@incident("ns/review")
def status_writer_is_removed(s: Stage) -> None:
    """An operator whose name resembles nothing is removed, and then a namespace hangs on its finalizer."""
    s.define("Bucket", "storage.corp.example/v1")
    robot = s.robot("platform", "keeper")
    install(s, app(s, "platform/deploy/keeper"), manifest("review/bucket/assets", spec={}),
            manifest("review/bucket/scratch", {"finalizers": ["storage.corp.example/cleanup"]}, spec={}))
    s.owner.delete("review/bucket/assets")
    robot.set_status("review/bucket/scratch", phase="Bound")
    time.sleep(3)
    s.culprit.delete("platform/deploy/keeper")
    s.blame(s.culprit, "platform/deploy/keeper")
    bookkeeping(s, "ns/review", "ns/platform")
    s.colleague().delete("ns/review")
    time.sleep(10)
    s.fails(lambda: s.condition("ns/review", "NamespaceFinalizersRemaining") == "True")


@incident("deploy/web")
def service_link_is_gone(s: Stage) -> None:
    """A Service is deleted, and after a restart a program exits in silence without its variable."""
    install(s, service("svc/legacy-db"))
    install(s, app(s, "deploy/web", '[ -n "$LEGACY_DB_SERVICE_PORT" ] || exit 1', spec=RECREATE))
    bookkeeping(s, "deploy/web", "ns/shop")
    s.culprit.delete("svc/legacy-db")
    s.blame(s.culprit, "svc/legacy-db")
    s.colleague().restart("deploy/web")
    s.fails(lambda: s.crashes("deploy/web"))


@incident("svc/web")
def template_label_leaves_service(s: Stage) -> None:
    """A label of the pod template changes, and a later release leaves the Service without endpoints too."""
    web = app(s, "deploy/web", replicas=2)
    web["spec"]["template"]["metadata"]["labels"]["tier"] = "frontend"
    install(s, web, service("svc/web", selector={"app": "web", "tier": "frontend"}))
    harmless_release(s, "deploy/web")
    s.culprit.edit_template("deploy/web", metadata={"labels": {"tier": "front-end"}})
    s.blame(s.culprit, "deploy/web")
    s.colleague().scale("deploy/web", 3)
    s.release(s.colleague(), "deploy/web", "1.0.2")
    s.healthy("deploy/web")
    s.fails(lambda: not s.serves("svc/web"))


def frontend(s: Stage, name: str) -> Json:
    item = app(s, f"deploy/{name}")
    item["spec"]["template"]["metadata"]["labels"].update(tier="frontend", part="shop")
    return item


@incident("svc/web")
def template_label_after_retirement(s: Stage) -> None:
    """An old version is retired without harm. Then a label of the template takes the Service's last endpoints."""
    install(s, frontend(s, "web"), frontend(s, "web-old"), service("svc/web", selector={"tier": "frontend"}))
    s.colleague().scale("deploy/web-old", 0)
    bookkeeping(s, "svc/web", "deploy/web")
    s.culprit.edit_template("deploy/web", metadata={"labels": {"tier": "front-end"}})
    s.blame(s.culprit, "deploy/web")
    s.healthy("deploy/web")
    s.fails(lambda: not s.serves("svc/web"))


@incident("deploy/edge")
def template_label_after_stricter_selector(s: Stage) -> None:
    """A Service selects one more label without harm. Then the template loses it, and a client fails."""
    install(s, frontend(s, "web"), service("svc/web"))
    install(s, app(s, "deploy/edge", work='call "$WEB" || error "$reply"', env={"WEB": "http://web"}))
    s.colleague().patch("svc/web", spec={"selector": {"part": "shop"}})
    bookkeeping(s, "svc/web", "deploy/web")
    s.culprit.edit_template("deploy/web", metadata={"labels": {"part": "store"}})
    s.blame(s.culprit, "deploy/web")
    s.fails(lambda: s.unready("deploy/edge"))


@incident("deploy/web")
def usual_job_meets_scale_up(s: Stage) -> None:
    """A scale-up exceeds the quota while a Job of the usual length runs, whose schedule was changed before."""
    install(s, manifest("quota/pods", spec={"hard": {"pods": "3"}}), app(s, "deploy/web"))
    image = s.images.push("report", "1.0.0", "exec sleep 50")
    s.owner.create(manifest("cronjob/report", spec={"schedule": "0 0 1 1 *",
                                                    "jobTemplate": {"spec": job_spec("report", image)}}))
    s.colleague().patch("cronjob/report", spec={"schedule": "* * * * *"})
    bookkeeping(s, "deploy/web")
    harmless_release(s, "deploy/web")
    wait(lambda: s.admin.get("cronjob/report")["status"]["active"], "a run")
    s.culprit.scale("deploy/web", 3)
    s.blame(s.culprit, "deploy/web")
    s.fails(lambda: s.warned("exceeded quota"))


@incident("deploy/web")
def new_account_meets_full_quota(s: Stage) -> None:
    """A quota is lowered with room to spare, a neighbor fills it, and a new application with its own account fails."""
    install(s, manifest("quota/pods", spec={"hard": {"pods": "9"}}), app(s, "deploy/batch"))
    s.colleague().patch("quota/pods", spec={"hard": {"pods": "4"}})
    bookkeeping(s, "deploy/batch", "quota/pods")
    s.culprit.scale("deploy/batch", 4)
    s.blame(s.culprit, "deploy/batch")
    s.healthy("deploy/batch")
    s.owner.create(manifest("sa/web"), app(s, "deploy/web", pod={"serviceAccountName": "web"}))
    s.fails(lambda: s.warned("exceeded quota"))


@incident("bucket/assets")
def deploy_job_is_no_controller(s: Stage) -> None:
    """The Job that deployed an object is cleaned up. The object's operator runs outside the cluster, and is gone."""
    s.define("Bucket", "storage.corp.example/v1")
    robot = s.robot("ci", "deployer")
    spec = job_spec("deploy", s.images.push("deploy", "1.0.0", "exec sleep 5"))
    spec["template"]["spec"]["serviceAccountName"] = "deployer"
    s.owner.create(manifest("ci/job/deploy", spec=spec))
    robot.create(manifest("bucket/assets", {"finalizers": ["storage.corp.example/cleanup"]}, spec={}))
    s.colleague().delete("ci/job/deploy")
    bookkeeping(s, "ns/ci", "ns/shop")
    s.colleague().delete("bucket/assets")
    time.sleep(35)
    s.fails(lambda: s.admin.get("bucket/assets")["metadata"]["deletionTimestamp"])


@incident("ns/review")
def other_tenants_operator_stops_later(s: Stage) -> None:
    """A namespace already hangs on a removed operator when another tenant removes its own operator for that kind."""
    s.define("Bucket", "storage.corp.example/v1")
    robot = s.robot("platform", "keeper")
    finalizers = {"finalizers": ["storage.corp.example/cleanup"]}
    install(s, app(s, "storage/deploy/bucket-operator"), app(s, "platform/deploy/keeper"),
            manifest("review/bucket/assets", finalizers, spec={}), manifest("platform/bucket/logs", spec={}))
    robot.set_status("platform/bucket/logs", phase="Bound")
    s.culprit.delete("storage/deploy/bucket-operator")
    s.blame(s.culprit, "storage/deploy/bucket-operator")
    bookkeeping(s, "ns/review", "ns/storage")
    s.colleague().delete("ns/review")
    time.sleep(30)
    s.colleague().delete("platform/deploy/keeper")
    time.sleep(10)
    s.fails(lambda: s.condition("ns/review", "NamespaceFinalizersRemaining") == "True")


@incident("deploy/web", options=SIMULATED)
def last_pod_of_rollout_exceeds_quota(s: Stage) -> None:
    """A release requests more memory. Its first pod fits in the quota and works, but the next does not."""
    install(s, manifest("quota/memory", spec={"hard": {"requests.memory": "550Mi"}}))
    install(s, app(s, "deploy/web", replicas=3, resources={"requests": {"memory": "100Mi"}}))
    bookkeeping(s, "deploy/web", "quota/memory", "ns/shop")
    s.culprit.edit_container("deploy/web", resources={"requests": {"memory": "200Mi"}})
    s.blame(s.culprit, "deploy/web")
    s.fails(lambda: s.warned("exceeded quota"))


@incident("sts/web", options=SIMULATED)
def jobs_leave_room_for_half_a_scale_up(s: Stage) -> None:
    """Two Jobs that never end take most of a quota, so only the first pod of the usual scale-up fits."""
    install(s, manifest("quota/pods", spec={"hard": {"pods": "4"}}), app(s, "sts/web"))
    bookkeeping(s, "sts/web", "ns/shop")
    image = s.images.push("export", "1.0.0", "exec sleep 1d")
    s.culprit.create(*(manifest(f"job/export{n}", spec=job_spec("export", image)) for n in (1, 2)))
    s.blame(s.culprit, "job/export1", "job/export2")
    time.sleep(5)
    s.colleague().scale("sts/web", 3)
    s.fails(lambda: s.warned("exceeded quota"))
