"""The faults of the trial. Each begins with a healthy cluster, starts the masters that it has stopped, and excuses the
writes of which it leaves no good copy."""
import contextlib
import random

from cluster import eventually
from damage import Damage, flip_text, segments
from procedures.quorum import Master, Quorum, copy_files, writes_in

NEEDED_FILES = "slots", "past", "identity"
SMALL_FILES = *NEEDED_FILES, "lives", "members", "committed", "addresses", "ages", "settings"


def some(q: Quorum, chance: random.Random) -> list[Master]:
    return chance.sample(q.machines, chance.randint(1, q.masters))


def start(q: Quorum, chance: random.Random) -> None:
    """Starts the stopped masters in any order. The first two of three may get the time to elect a leader."""
    order = chance.sample(q.machines, q.masters)
    is_last_late = chance.random() < 0.5 and q.masters > 1
    for machine in order:
        if machine is order[-1] and is_last_late and not machine.pid("master"):
            wanted = len(q.acknowledged()) + 3
            with contextlib.suppress(AssertionError):  # The two may be unable to serve.
                eventually(lambda: len(q.acknowledged()) >= wanted or not all(m.pid("master") for m in order[:-1]), 5)
        if not machine.pid("master"):
            q.note(f"start {machine}, after {len(q.acknowledged())} writes")
            machine.start("master")


def restart(q: Quorum, chance: random.Random) -> None:
    q.kill()
    start(q, chance)


def old_copies(q: Quorum, chance: random.Random) -> None:
    """Puts masters back to copies of their disks, each from another moment."""
    chosen, copies = some(q, chance), {}
    for machine in chosen:
        last_copied = q.write(2)[-1]
        with machine.paused():
            copies[machine] = copy_files(machine.directory, q.dir / f"{machine}.copy")
    if chance.random() < 0.3:  # The masters can then tell the copies by their missing start.
        restart(q, chance)
    last_on_all = q.write(5)[-1]
    stopped = chance.choice([chosen, q.machines])
    q.note(f"stop {stopped}, and put {chosen} back")
    for machine in stopped:
        machine.kill()
    if len(chosen) > q.masters // 2:
        # Later writes may be missing on the remaining disks, or not be known there as committed.
        last_good = last_copied if len(chosen) == q.masters else last_on_all
        q.excused |= {name for machine in chosen for name in writes_in(machine.directory) if name > last_good}
    for machine, copy in copies.items():
        copy_files(copy, machine.directory)
    start(q, chance)


def clone(q: Quorum, chance: random.Random) -> None:
    """Runs commands on a clone of a machine, which has another address. Only a reset may succeed there."""
    original, twin = chance.choice(q.machines), q.add(f"clone{len(q.all)}")
    with original.paused():
        copy_files(original.config.parent, twin.config.parent)
    options = twin.config / "master"
    options.write_text(options.read_text().replace(f"{original.config.parent}/", f"{twin.config.parent}/"))
    if chance.random() < 0.5:
        q.note(f"move a clone of {original}")
        done = twin.run("move", *twin.dirs, check=False)
        assert done.returncode and "'logship reset'" in done.stderr, done.stdout + done.stderr
    q.note(f"reset a clone of {original}")
    twin.run("reset", "--yes", *twin.dirs)


def final_loss(q: Quorum, chance: random.Random) -> None:
    """Damages the same entry on all masters. They find it at a start, or in a query while they run."""
    victim = q.write(chance.choice([1, 5]))[0]
    is_running = chance.random() < 0.5
    q.note(f"damage {victim} on all {'running' if is_running else 'stopped'} masters")
    with contextlib.ExitStack() as pauses:
        for machine in q.machines:
            pauses.enter_context(machine.paused()) if is_running else machine.kill()
        for machine in q.machines:
            flip_text(machine.directory, victim)
    start(q, chance)

    def is_settled() -> bool:
        """The loss must be reported, unless a running master still has the entry in memory and repairs it."""
        logs = [q.read(machine, "/logship/log?kind=configmaps&output=text") for machine in q.machines]
        if "no copy is left" in q.machines[0].admin("status", check=False).stdout:
            q.excused.add(victim)
        return victim in q.excused or all(victim in log for log in logs)
    eventually(is_settled, every=0.3)


def damage(q: Quorum, chance: random.Random) -> None:
    """Damages another entry on each master, and perhaps the whole newest segment on one, so good copies remain."""
    victims = dict(zip(q.machines, q.write(q.masters), strict=True))
    q.kill()
    for machine, victim in victims.items():
        flip_text(machine.directory, victim)
    q.note(f"damage {victims}")
    if chance.random() < 0.5:
        file = segments(chance.choice(q.machines).directory)[-1]
        worse = Damage(file, chance.choice(Damage.KINDS), chance.randrange(1 << 16), set())
        q.note(str(worse))
        worse.apply()
    start(q, chance)


def deleted_file(q: Quorum, chance: random.Random) -> None:
    """Deletes a small file under running or stopped masters, and restarts them. A running master must first
    rewrite a file that its start needs."""
    chosen, name = some(q, chance), chance.choice(chance.choice([NEEDED_FILES, SMALL_FILES]))
    is_running = chance.random() < 0.5
    q.note(f"delete {name} on the {'running' if is_running else 'stopped'} {chosen}")
    for machine in chosen:
        if not is_running:
            machine.kill()
        (machine.directory / name).unlink(missing_ok=True)
    for machine in chosen:
        if is_running and name in NEEDED_FILES:
            eventually((machine.directory / name).exists)
    for machine in chosen:
        machine.kill()
    start(q, chance)


def slow_disks(q: Quorum, chance: random.Random) -> None:
    """Slows disks down until the operator is told to replace them. The cluster must survive the loss of its leader."""
    chosen, milliseconds = some(q, chance), chance.choice([50, 200, 500])
    leader = eventually(lambda: next((m for m in q.machines if q.read(m, "/logship/status")["leads"]), None))
    q.note(f"delay the syncs of {chosen} by {milliseconds} ms, and kill the leader {leader}")
    for machine in chosen:
        machine.delay_syncs(milliseconds)
    leader.kill()
    if q.masters > 1:
        q.writers.wait_for_writes(2)
    start(q, chance)


FAULTS = {1: [old_copies, clone, final_loss, deleted_file, slow_disks],
          3: [old_copies, old_copies, clone, final_loss, damage, deleted_file, slow_disks]}
