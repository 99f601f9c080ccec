"""What operators do: stop masters, restart them one after the other, replace them; stop and restart node agents."""
import shutil

from cluster import eventually
from registry import fault

NO_SCALING = {"scalers": 0}  # so that a replaced pod can only be due to the fault


@fault("stop-leader", "SIGTERM of the leader, then a restart")
def stop_leader(run):
    leader = run.leader()
    run.begin_fault()
    run.stop(leader)
    run.wait(0.5, 1.5)
    run.start(leader)
    run.wait_for_rejoin(leader)


@fault("rolling-restart", "masters are restarted one by one, each after the previous one has caught up")
def rolling_restart(run):
    run.begin_fault()
    for name in run.random.sample(run.cluster.names(), run.cluster.masters):
        run.stop(name)
        run.start(name)
        run.wait_for_rejoin(name)
        run.wait_for_writes(10)


def pod_uids(run):
    return {p["metadata"]["uid"] for p in eventually(run.converged_pods)}


@fault("stop-nodes", "SIGTERM of all node agents while their pods run, then a restart", load=NO_SCALING)
def stop_nodes(run):
    before = pod_uids(run)
    run.begin_fault()
    run.stop(*run.nodes())
    run.wait(0.5, 2.0)
    run.start(*run.nodes())
    run.wait_for_rejoin()
    assert pod_uids(run) == before, "a pod was replaced, although its node was away for less than its grace period"


@fault("pause-nodes", "SIGSTOP of two node agents, for less than the grace period", load=NO_SCALING)
def pause_nodes(run):
    before = pod_uids(run)
    run.begin_fault()
    with run.paused(*run.random.sample(run.nodes(), 2)):
        run.note(f"paused {run.wait(1.0, 5.0):.1f} s")
    run.wait_for_rejoin()
    assert pod_uids(run) == before, "a pod was replaced, although its node was away for less than its grace period"


def replace(run, lost):
    """Deletes a master's data and replaces it. Its successor must have all data and vote: the cluster then survives
    the loss of one of the others."""
    run.begin_fault()
    run.kill(lost)
    shutil.rmtree(run.dir / lost)
    run.wait_for_writes(20)
    successor = run.cluster.replace(lost)
    run.note(f"{successor} for {lost}")
    run.wait_for_rejoin(successor)
    other = run.random.choice(run.others(successor))
    run.kill(other)
    run.wait_for_writes(20)
    run.start(other)
    run.wait_for_rejoin()
    return successor


@fault("replace-leader", "the leader loses its disk and is replaced (`logship master replace`) while clients write",
       loopback=True)
def replace_leader(run):
    replace(run, run.leader())


@fault("replace-twice", "a follower loses its disk and is replaced, then its successor too", loopback=True)
def replace_twice(run):
    replace(run, replace(run, run.follower()))
