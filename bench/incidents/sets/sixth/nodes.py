"""Failures that reach an application through its node, or through something else that runs there."""
import time

from api import manifest
from objects import RECREATE, service, volume
from stage import Stage, incident

from ..common import (CLAIM, MACHINES, SIMULATED, SREGYM, ZONE, all_nodes, app, bookkeeping, config, cpu_share, drain,
                      fails_with, harmless_release, install, node_of, power_off, served)


@incident("deploy/payouts")
def agent_loses_host_port(s: Stage) -> None:
    """An audit removes the host port of a node's discovery agent, through which the pods on that node reach it."""
    ref, agent = "deploy/payouts", "discovery/ds/consul"
    install(s, app(s, agent, ports=[{"containerPort": 8080, "hostPort": 8500}]))
    install(s, *served(s, ref, work='call http://$HOST_IP:8500 || error "Get http://$HOST_IP:8500/v1/agent: $reply"',
                       refs=[{"name": "HOST_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}}]))
    harmless_release(s, ref)
    time.sleep(10)
    s.culprit.edit_container(agent, ports=[{"containerPort": 8080, "hostPort": None}])
    s.blame(s.culprit, agent)
    bookkeeping(s, node_of(s, ref), "svc/payouts")
    s.healthy(agent)
    fails_with(s, ref, "/v1/agent")


@incident("deploy/documents", SREGYM, "--nodes 2")
def label_takes_daemon_from_node(s: Stage) -> None:
    """A node loses the label that a DaemonSet selects, and the pods there lose their node-local Service."""
    ref, agent = "deploy/documents", "platform/ds/authz"
    for node in all_nodes(s):
        s.owner.label(node, "corp.example/addons", "standard")
    install(s, app(s, agent, pod={"nodeSelector": {"corp.example/addons": "standard"}}),
            service("platform/svc/authz", internalTrafficPolicy="Local"))
    install(s, *served(s, ref, work='call $POLICY_URL || error "policy decision failed: $reply"', replicas=2,
                       env={"POLICY_URL": "http://authz.platform"}))
    bookkeeping(s, agent)
    time.sleep(12)
    node = node_of(s, ref)
    s.culprit.label(node, "corp.example/addons", "minimal")
    s.blame(s.culprit, node)
    s.colleague().label(node, "corp.example/rack", "r12")
    s.colleague().patch(ref, spec={"minReadySeconds": 2})
    fails_with(s, ref, "policy decision failed")


@incident("deploy/webhooks")
def daemon_overwrites_trust_store(s: Stage) -> None:
    """A new DaemonSet replaces the host's CA bundle instead of adding to it, and a pod that mounts it fails."""
    ref, directory = "deploy/webhooks", s.dir / "host-certs"
    directory.mkdir()
    (directory / "ca-bundle.crt").write_text("Public Root R1\n")
    certs = volume("/etc/ssl/certs", hostPath={"path": str(directory)})
    install(s, *served(s, ref, work='grep -q Public /etc/ssl/certs/ca-bundle.crt || '
                       'error "delivery failed: x509: certificate signed by unknown authority"', **certs))
    harmless_release(s, ref)
    s.colleague().create(app(s, "kube-system/ds/node-exporter"))
    time.sleep(10)
    s.culprit.create(app(s, "kube-system/ds/ca-installer", 'echo "Corp Root" >/etc/ssl/certs/ca-bundle.crt; '
                         'log "INFO wrote 1 certificate to ca-bundle.crt"', **certs))
    s.blame(s.culprit, "kube-system/ds/ca-installer")
    bookkeeping(s, node_of(s, ref))
    fails_with(s, ref, "x509")


@incident("deploy/forum", options="--nodes 2")
def drain_strands_database(s: Stage) -> None:
    """A drain evicts another team's database from the node that has its volume, and a client elsewhere fails."""
    ref, database = "deploy/forum", "data/sts/mongo"
    install(s, manifest("data/pvc/mongo", spec=CLAIM),
            *served(s, database, **volume("/data", persistentVolumeClaim={"claimName": "mongo"})))
    node = node_of(s, database)
    other = next(name for name in all_nodes(s) if name != node)
    s.owner.label(other, "pool", "web")
    install(s, *served(s, ref, work='call http://$MONGO_HOST || error "MongoServerSelectionError: $reply"',
                       env={"MONGO_HOST": "mongo.data.svc.cluster.local"}, pod={"nodeSelector": {"pool": "web"}}))
    harmless_release(s, ref)
    time.sleep(8)
    drain(s.culprit, node)
    s.blame(s.culprit, node, "data/pod/mongo-0")
    bookkeeping(s, other, database)
    fails_with(s, ref, "MongoServerSelectionError")


@incident("sts/metrics-db", SREGYM, SIMULATED)
def zone_renamed_under_volume(s: Stage) -> None:
    """A node's zone gets a new name, so after the next release no node matches the zone of a volume."""
    ref, nodes, disk = "sts/metrics-db", all_nodes(s), s.dir / "lun-17"
    disk.mkdir()
    for node, zone in zip(nodes, "abc"):
        s.owner.label(node, ZONE, f"dc1-{zone}")
    terms = [{"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["dc1-a"]}]}]
    install(s, manifest("pv/lun-17", spec={
        "capacity": {"storage": "5Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "",
        "local": {"path": str(disk)}, "nodeAffinity": {"required": {"nodeSelectorTerms": terms}}}),
        manifest("pvc/metrics-db", spec={**CLAIM, "storageClassName": "", "volumeName": "lun-17"}),
        *served(s, ref, **volume("/data", persistentVolumeClaim={"claimName": "metrics-db"})))
    time.sleep(10)
    s.culprit.label(nodes[0], ZONE, "frankfurt-a")
    s.blame(s.culprit, nodes[0])
    s.colleague().patch("pv/lun-17", metadata={"labels": {"backup": "daily"}})
    s.colleague().patch(nodes[2], spec={"unschedulable": True})
    time.sleep(12)
    s.release(s.colleague(), ref)
    s.fails(lambda: s.pod_says(ref, "Unschedulable"))


@incident("deploy/transcoder", SREGYM, SIMULATED)
def critical_daemon_grows(s: Stage) -> None:
    """A critical DaemonSet requests ten times as much CPU, and displaces the large pod on each node."""
    ref, agent = "deploy/transcoder", "kube-system/ds/runtime-sensor"
    install(s, app(s, agent, resources=cpu_share(s, 4), pod={"priorityClassName": "system-node-critical"}),
            *served(s, ref, replicas=2, resources=cpu_share(s, 70)))
    harmless_release(s, agent)
    s.colleague().scale(ref, 3)
    s.healthy(ref)
    time.sleep(12)
    s.culprit.edit_container(agent, resources=cpu_share(s, 40))
    s.blame(s.culprit, agent)
    bookkeeping(s, all_nodes(s)[1], ref)
    s.fails(lambda: s.pod_says(ref, "Insufficient cpu"))


@incident("deploy/inference", SREGYM, SIMULATED)
def threshold_quarantines_pool(s: Stage) -> None:
    """A remediation robot's disk threshold loses a digit, so it taints all healthy nodes of its pool."""
    ref, settings, pool = "deploy/inference", "node-medic/cm/node-medic", all_nodes(s)[:2]
    robot = s.robot("node-medic", "node-medic")
    for node in pool:
        s.owner.label(node, "pool", "gpu")
    install(s, config(settings, maxDiskPercent="90", nodeSelector="pool=gpu"),
            app(s, "node-medic/deploy/node-medic", envFrom=[{"configMapRef": {"name": "node-medic"}}],
                pod={"serviceAccountName": "node-medic", "tolerations": [{"operator": "Exists"}]}),
            *served(s, ref, replicas=2, pod={"nodeSelector": {"pool": "gpu"}}))

    def remediate() -> None:
        limit = int(robot.get(settings)["data"]["maxDiskPercent"])
        for node in pool:
            if limit < 41 and not robot.get(node)["spec"].get("taints"):
                robot.patch(node, metadata={"annotations": {"node-medic/reason": f"disk 41% > maxDiskPercent {limit}"}},
                            spec={"taints": [{"key": "node-medic/quarantine", "effect": "NoExecute"}]})

    s.keep_doing(remediate, 3)
    harmless_release(s, ref)
    time.sleep(12)
    bookkeeping(s, pool[0])
    s.culprit.patch(settings, data={"maxDiskPercent": "8"})
    s.blame(s.culprit, settings)
    bookkeeping(s, "svc/inference")
    s.fails(lambda: s.pod_says(ref, "Unschedulable"))


@incident("deploy/pricing", SREGYM, SIMULATED)
def neighbor_repels_pods(s: Stage) -> None:
    """A workload of higher priority that shares no node with the pricing pod is scaled up, and takes its node."""
    ref, neighbor = "deploy/pricing", "streaming/deploy/brokers"
    rule = {"topologyKey": "kubernetes.io/hostname", "namespaceSelector": {}, "labelSelector": {
        "matchExpressions": [{"key": "app", "operator": "In", "values": ["brokers", "pricing"]}]}}
    install(s, manifest("pc/streaming", value=1000), app(s, neighbor, replicas=2, pod={
        "priorityClassName": "streaming",
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [rule]}}}))
    install(s, *served(s, ref, spec=RECREATE))
    bookkeeping(s, node_of(s, ref))
    harmless_release(s, ref)
    time.sleep(10)
    s.culprit.scale(neighbor, 3)
    s.blame(s.culprit, neighbor)
    bookkeeping(s, "svc/pricing")
    s.fails(lambda: s.pod_says(ref, "Unschedulable"))


@incident("deploy/bank-link", options=MACHINES)
def wrong_machine_retired(s: Stage) -> None:
    """The only node whose address a bank accepts is deleted and switched off, in place of an old one."""
    ref, (first, old, node) = "deploy/bank-link", all_nodes(s)
    s.owner.label(node, "corp.example/static-egress", "true")
    install(s, *served(s, ref, pod={"nodeSelector": {"corp.example/static-egress": "true"}}))
    harmless_release(s, ref)
    s.colleague().patch(old, spec={"unschedulable": True})
    time.sleep(10)
    power_off(s, node)
    s.culprit.delete(node)
    s.blame(s.culprit, node)
    bookkeeping(s, first, ref)
    s.fails(lambda: s.pod_says(ref, "Unschedulable"))
