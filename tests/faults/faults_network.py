"""Links that are broken in one or both directions, and links that are slow and lossy."""
from cluster import eventually
from fault_run import WATCHED, confirms_reads
from network import CLIENTS
from registry import fault

GRACE_MS = "9000"  # a node whose link is dead needs some seconds to find another master


def block_one_way(run, senders, receivers):
    run.begin_fault()
    for sender in senders:
        for receiver in receivers:
            run.network.block(sender, receiver)
    run.wait(2.5, 4.0)
    run.network.heal()
    run.wait_for_rejoin()


@fault("leader-mute", "packets from the leader to the other masters are lost", namespaces=True)
def leader_mute(run):
    leader = run.leader()
    block_one_way(run, [leader], run.others(leader))


@fault("leader-deaf", "packets from the other masters to the leader are lost", namespaces=True)
def leader_deaf(run):
    leader = run.leader()
    block_one_way(run, run.others(leader), [leader])


def isolate(run, name):
    run.begin_fault()
    run.network.partition([name], run.others(name))
    run.wait(2.5, 4.0)
    assert not confirms_reads(run.cluster, run.cluster.slot(name)), f"{name} confirms reads without a quorum"
    run.network.heal()
    run.wait_for_rejoin(name)


@fault("leader-alone", "the leader is cut off from the other masters, but not from clients", namespaces=True)
def leader_alone(run):
    isolate(run, run.leader())


@fault("follower-alone", "a follower is cut off from the other masters, but not from clients", namespaces=True)
def follower_alone(run):
    isolate(run, run.follower())


@fault("bridge", "leader and follower are cut off from each other; the third master reaches both", namespaces=True)
def bridge(run):
    leader = run.leader()
    run.begin_fault()
    run.network.partition([leader], [run.random.choice(run.others(leader))])
    run.wait(3.0, 4.0)
    run.network.heal()
    run.wait_for_rejoin()


@fault("clients-cut", "clients reach all masters except the leader", namespaces=True)
def clients_cut(run):
    leader = run.leader()
    run.begin_fault()
    run.network.partition([CLIENTS], [leader])
    run.wait(2.5, 4.0)
    run.network.heal()
    run.wait_for_rejoin()


def uids_on(pods, node):
    return {p["metadata"]["uid"] for p in pods if p["spec"]["nodeName"] == node}


def isolate_leader_with_node(run, node):
    """Puts the leader and one node into one partition and all others into the second; clients reach both."""
    leader = run.leader()
    run.begin_fault()
    run.network.partition([leader, node], [*run.others(leader), *(n for n in run.nodes() if n != node)])
    return leader


def running_pods(run):
    pods = run.cluster.get(WATCHED["pods"], master=run.random.choice([1, 2, 3]))["items"]
    return [p for p in pods if p["status"]["phase"] == "Running" and
            "deletionTimestamp" not in p["metadata"]]


@fault("node-old-master", "a node reaches only a deposed leader, until its pods are evicted",
       namespaces=True, options=["--node-grace-ms", GRACE_MS], load={"scalers": 0})
def node_old_master(run):
    """Only the pods of this node are replaced elsewhere. When the node is back, it stops its old ones."""
    before = run.converged_pods()
    node = before[0]["spec"]["nodeName"]
    rest = {p["metadata"]["uid"] for p in before} - uids_on(before, node)
    run.evictions_expected = True
    leader = isolate_leader_with_node(run, node)
    eventually(lambda: not uids_on(running_pods(run), node) and len(running_pods(run)) == len(before))
    run.network.heal()
    run.wait_for_rejoin(leader)
    after = eventually(run.converged_pods)
    assert rest <= {p["metadata"]["uid"] for p in after}, "pods of healthy nodes were replaced too"


@fault("node-old-master-briefly", "a node reaches only a deposed leader, for 3 s",
       namespaces=True, load={"scalers": 0})
def node_old_master_briefly(run):
    before = run.converged_pods()
    leader = isolate_leader_with_node(run, before[0]["spec"]["nodeName"])
    run.wait(3.0)
    run.network.heal()
    run.wait_for_rejoin(leader)
    uids = [{p["metadata"]["uid"] for p in pods} for pods in (before, eventually(run.converged_pods))]
    assert uids[0] == uids[1], "a pod was replaced, although its node was away for less than its grace period"


@fault("bad-network", "packets between hosts are delayed, reordered, duplicated or lost", namespaces=True)
def bad_network(run):
    names = run.cluster.names()
    delay, loss = run.random.choice([2, 10, 40]), run.random.choice([0, 1, 5])
    run.note(f"{delay} ms on average, {loss} % lost")
    run.begin_fault()
    run.network.degrade(names, run.seed, delay, loss)
    run.wait(4.0, 5.0)
    run.network.restore(names)
    run.wait_for_rejoin()
