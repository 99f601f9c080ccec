"""Old values are erased while clients write and masters fail. They must be gone from all files in the end, and nothing
else may be."""
from cluster import config_map, eventually
from damage import content, history_files
from registry import fault

PATH = "/api/v1/namespaces/default/configmaps"


def write_values(run, count):
    """Gives an object of its own one value after the other. Returns all but the last."""
    values = [f"to-be-erased-{run.random.getrandbits(64):x}" for _ in range(count)]
    run.cluster.call_with_retry("POST", PATH, config_map("erased", text=values[0]))
    for value in values[1:]:
        run.wait_for_writes(2)
        status, answer = run.cluster.call_with_retry("PUT", f"{PATH}/erased", config_map("erased", text=value))
        assert status == 200, answer
    return values[:-1]


def holders(run, values):
    wanted = [v.encode() for v in values]
    return {path for name in run.cluster.names() for path in history_files(run.dir / name)
            if any(w in content(path) for w in wanted)}


def erase(run):
    """Repeats the request until it is recorded: also when the answer to the first one was lost."""
    def recorded():
        status, answer = run.cluster.call_with_retry(
            "POST", "/logship/past/erase?resource=configmaps&namespace=default&name=erased")
        assert status in (200, 409), answer
        return status == 200 or "old values" in answer["message"]
    eventually(recorded)


@fault("kill-erasing", "masters are killed while they erase old values from their files")
def kill_erasing(run):
    values = write_values(run, 12)
    run.begin_fault()
    erase(run)
    for _ in range(4):
        name = run.random.choice(run.cluster.names())
        run.wait(0.0, 0.15)
        run.kill(name)
        run.start(name)
    run.wait_for_rejoin()
    eventually(lambda: not holders(run, values))


@fault("away-erasing", "old values are erased while a master is down")
def away_erasing(run):
    values = write_values(run, 6)
    away = run.follower()
    run.begin_fault()
    run.kill(away)
    erase(run)
    run.wait_for_writes(20)
    assert any(away in path.parts for path in holders(run, values)), "the files of the killed master have changed"
    run.start(away)
    run.wait_for_rejoin(away)
    eventually(lambda: not holders(run, values))
