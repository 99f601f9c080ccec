"""Full disks, flipped bits, and directories restored from an older copy."""
import os
import pathlib
import shutil

from cluster import config_map, eventually
from damage import flip_text
from load import PATHS
from registry import fault
from system import shell

CONFIG_MAPS = PATHS["configmaps"]
DISK_MIB = 128


def mount_disk(image, directory, mib):
    """Mounts a small filesystem: ext4 in a file, or a tmpfs where there are no loop devices. Returns its type."""
    pathlib.Path(directory).mkdir(exist_ok=True)
    with open(image, "wb") as f:
        f.truncate(mib << 20)
    made = shell("mkfs.ext4", "-q", "-m", "0", image, check=False)
    if made.returncode == 0:
        made = shell("mount", "-o", "loop", image, directory, check=False)
    if made.returncode == 0:
        return "ext4"
    os.unlink(image)
    shell("mount", "-t", "tmpfs", "-o", f"size={mib}m", "faults", directory)
    return "tmpfs"


def mount_small_disks(cluster):
    for name in cluster.names():
        cluster.filesystem = mount_disk(cluster.dir / f"{name}.disk", cluster.dir / name, DISK_MIB)


def fill(run, name):
    """Writes until no byte is left."""
    with open(run.dir / name / "filler", "ab", buffering=0) as f:
        try:
            while True:
                f.write(b"\0" * 65536)
        except OSError:
            return


def free(run, *names):
    for name in names:
        (run.dir / name / "filler").unlink()


def create(run, name):
    """(status, reason) from the first master that answers; None if none does."""
    for master in range(1, run.cluster.masters + 1):
        try:
            status, body = run.cluster.call("POST", CONFIG_MAPS, config_map(name), master=master, timeout=3)
            return status, body.get("reason")
        except OSError:
            continue
    return None


def fill_and_free(run, *names):
    """While a disk is full, creates are refused with status 507 and deletes work. Once there is room again, the
    cluster recovers without help."""
    assert run.cluster.call_with_retry("POST", CONFIG_MAPS, config_map("before"))[0] in (201, 409)
    run.note(run.cluster.filesystem)
    run.begin_fault()
    for name in names:
        fill(run, name)
    eventually(lambda: create(run, f"probe-{run.random.random()}".replace(".", "-")) ==
               (507, "InsufficientStorage"))
    status, _ = run.cluster.call_with_retry("DELETE", f"{CONFIG_MAPS}/before")
    assert status in (200, 404), status
    run.wait(1.0)
    free(run, *names)
    run.wait_for_writes(10)
    run.wait_for_rejoin()


@fault("disk-full-leader", "the leader's disk fills up: it hands over, and writes go on", mounts=True,
       disks=mount_small_disks)
def disk_full_leader(run):
    victim = run.leader()
    run.note(run.cluster.filesystem)
    run.begin_fault()
    fill(run, victim)
    eventually(lambda: run.leader() != victim)
    run.wait_for_writes(30)
    free(run, victim)
    run.wait_for_rejoin(victim)


@fault("disk-full-all", "the disks of all masters fill up and are freed again", mounts=True,
       disks=mount_small_disks)
def disk_full_all(run):
    fill_and_free(run, *run.cluster.names())


@fault("disk-full-follower", "a follower's disk fills up: the others go on without it", mounts=True,
       disks=mount_small_disks)
def disk_full_follower(run):
    victim = run.follower()
    run.note(run.cluster.filesystem)
    run.begin_fault()
    fill(run, victim)
    for _ in range(3):
        run.wait_for_writes(30)
        fill(run, victim)  # the master has freed its ballast file: fill that space too
    run.wait(1.0)
    free(run, victim)
    run.wait_for_rejoin(victim)


def flip_bits(file, offsets):
    data = bytearray(file.read_bytes())
    for offset in offsets:
        data[offset] ^= 1 << offset % 8
    file.write_bytes(data)


def damage_and_expect_refusal(run, victim, damage, *expected):
    """Damages the directory of a stopped master. It must refuse to start and name the reason, while the other masters
    go on. Then it gets its own directory back."""
    run.begin_fault()
    run.kill(victim)
    backup = run.dir / "backup"
    shutil.copytree(run.dir / victim, backup)
    damage(run.dir / victim)
    run.start(victim)
    eventually(lambda: run.cluster.has_exited(victim))
    last = run.cluster.process_log(victim).strip().splitlines()[-1]
    assert all(text in last for text in expected), f"{expected} not in: {last}"
    run.note(last.partition(" ")[2][:160])
    run.wait_for_writes(50)
    shutil.rmtree(run.dir / victim)
    backup.rename(run.dir / victim)
    run.start(victim)
    run.wait_for_rejoin(victim)


@fault("flip-segment", "a bit flips in a record of a stopped master's log: it copies the entry from a peer")
def flip_segment(run):
    victim = run.random.choice(run.cluster.names())
    newest = run.revision_of(victim)
    # An update may be stored as a delta, which holds only the changed part of its id. A creation is stored whole.
    written = [r["id"].encode() for r in run.load.history
               if r["outcome"] == "ok" and r["op"] == "create" and r["revision"] <= newest]

    run.begin_fault()
    run.kill(victim)
    name = flip_text(run.dir / victim, run.random.choice(written).decode()).name
    run.start(victim)
    run.wait_for_rejoin(victim)
    eventually(lambda: all(text in run.cluster.process_log(victim) for text in (name, "repair: repaired")))
    eventually(lambda: run.cluster.logship("verify", "--dir", run.dir / victim), every=0.5)


@fault("flip-slots", "a bit flips in both copies of a stopped master's term and vote")
def flip_slots(run):
    def damage(dir):
        half = os.path.getsize(dir / "slots") // 2
        flip_bits(dir / "slots", [run.random.randrange(40), half + run.random.randrange(40)])
    damage_and_expect_refusal(run, run.random.choice(run.cluster.names()), damage, "slots")


@fault("flip-keyframes", "a bit flips in every keyframe of a stopped master: it recovers from its log")
def flip_keyframes(run):
    victim = run.random.choice(run.cluster.names())
    eventually(lambda: list((run.dir / victim / "keyframes").glob("*.mdb")))
    run.begin_fault()
    run.kill(victim)
    files = sorted((run.dir / victim / "keyframes").glob("*.mdb"))
    for file in files:
        flip_bits(file, [run.random.randrange(os.path.getsize(file))])
    run.start(victim)
    run.wait_for_rejoin(victim)
    run.note(f"{len(files)} keyframes")
    log = run.cluster.process_log(victim)
    verified = run.cluster.logship("verify", "--dir", run.dir / victim, check=False).stdout
    for file in files:
        assert file.name in log or "DAMAGED" not in verified or file.name in verified


@fault("older-copy", "a master restarts on an older copy of its own directory and is refused")
def older_copy(run):
    victim = run.follower()
    run.kill(victim)
    old = run.dir / "old"
    shutil.copytree(run.dir / victim, old)
    run.start(victim)
    run.wait_for_rejoin(victim)
    run.wait_for_writes(50)

    def damage(dir):
        shutil.rmtree(dir)
        old.rename(dir)
    damage_and_expect_refusal(run, victim, damage, "older copy")
