"""What an operator does to the installation, with the commands of the manual. A new action adds a row to ACTIONS."""
import functools
import json
import random
import re
from collections.abc import Callable

import packages
from cluster import LOGSHIP, eventually
from combined.clock_jump import jump_clocks
from combined.damaged_logs import damage_logs, lose_entry
from combined.features import (Audit, Backups, ClusterSet, Erasure, FloatingAddress, Logins, NodeBehindNat, Retention,
                               Writes)
from combined.installation import Installation, await_problem
from upgrading import asked_master, drive, quick_options


def finish_takeover(i: Installation) -> None:
    """A site that leads for the first time gets its address, which the node behind NAT cannot have learned."""
    i.leading, i.following = i.following, i.leading
    if not i.leading.has_address:
        i.voter.admin("address", "set", i.leading.floating_address)
        i.leading.has_address = True
        i[NodeBehindNat].join()


def switch(i: Installation) -> None:
    i.chance.choice(i.masters).admin("switch", "--to", i.following.name)
    finish_takeover(i)


def promote(i: Installation, old_site_dies: bool) -> None:
    """The line fails first, so the old site acknowledges writes that are then lost."""
    copied, dying = i.await_followers(), i.leading.masters if old_site_dies else []
    with i.sites_cut_apart():
        i[Writes].writers.await_writes(3)
        i[Writes].stop()
        for master in dying:
            master.kill()
        await_problem(i.leading.name, i.follower)
        printed = i.follower.admin("promote", "--yes").stdout
    last_kept = int(re.findall(r"Changes after revision (\d+)", printed)[0])
    lost = i[Writes].lose_after(last_kept)
    assert lost and last_kept >= copied, f"the followers had revision {copied}:\n{printed}"
    for master in dying:
        master.start("master")
    finish_takeover(i)

    def unlisted() -> set[str]:
        lines = i.voter.ask("log", "--lost", "--kind", "configmaps", "-o", "json").splitlines()
        return lost - {json.loads(line)["name"] for line in lines}
    eventually(unlisted, every=0.5, equals=set())


def replace_voter(i: Installation, is_leader: bool) -> None:
    leader = i.leader()
    lost = i.chance.choice([master for master in i.leading.masters if (master is leader) == is_leader])
    survivor = next(master for master in i.leading.masters if master is not lost)
    name = lost.get("/logship/status")["self"]
    lost.lose_disk()
    await_problem(name, survivor)
    await_problem("", i.follower)
    i[FloatingAddress].check()
    i.add_voter(lost, survivor.token("--master"))


def replace_follower(i: Installation) -> None:
    lost = i.chance.choice([master for master in i.following.masters if master is not i.follower])
    lost.lose_disk()
    await_problem(lost.address, i.voter, i.follower)
    i.add_followers([lost])


def rotate_keys(i: Installation, kind: str) -> None:
    i.voter.admin("keys", "rotate", kind)
    if kind == "ca":
        i[Writes].writers.tls = i.voter.tls()
        i[ClusterSet].check()  # The other cluster must connect before the old CA is retired.
    i.voter.admin("keys", "retire", kind)


def erase(i: Installation, oldest: bool) -> None:
    """The oldest value may be left only in the long-term changes, whereas the newest is in the log."""
    i[Erasure].leak()
    i.voter.admin("past", "erase", f"podtemplates/{i[Erasure].kept.pop(0 if oldest else -1)}")
    i.voter.admin("backup", "now")


def change_settings(i: Installation, features: list[type[Logins | Audit | Retention]]) -> None:
    for feature in features:
        i[feature].change()
    i.voter.admin("settings", "apply", "-f", i.settings_file(), "--yes")


def restore(i: Installation, to_revision: bool) -> None:
    """All masters of both sites lose their disks."""
    backups = i[Backups]
    copied = backups.await_copy()["revision"]
    i[Writes].writers.await_writes(3)
    if to_revision:
        backups.await_copy()
    for master in i.masters:
        master.lose_disk()
    i[Writes].stop()
    eventually(lambda: not any(master.has(i.leading.floating_address) for master in i.leading.masters), every=0.5)
    printed = i.create_leading_site("--restore", backups.URL, *backups.options(backups.s3),
                                    *(["--at", copied] if to_revision else []))
    assert "logship settings show" in printed, printed
    last_kept = int(re.findall(r"restored all changes up to revision (\d+)", printed)[0])
    assert last_kept == copied if to_revision else last_kept >= copied, f"revision {copied} was copied:\n{printed}"
    i[Writes].lose_after(last_kept)
    i.add_followers(i.following.masters, "--leading-site", i.leading.name)
    await_problem("backup resume", i.voter, i.follower)
    i.voter.admin("backup", "resume", "--passphrase-file", backups.passphrase)


def outage(i: Installation, feature: type[Backups | ClusterSet | NodeBehindNat]) -> None:
    with i[feature].outage() as subject:
        await_problem(subject, i.voter, i.follower)


def roll_out(i: Installation, program: object) -> str:
    """Installs the program for all masters and runs `logship upgrade`. Returns its output."""
    by_name = {**{f"{m.address}:6443": m for m in i.following.masters},
               **{m.get("/logship/status")["self"]: m for m in i.leading.masters}}

    def follow(line: str) -> None:
        if name := asked_master(line):
            by_name[name].stop()
            by_name[name].start("master")
        elif line.startswith("["):
            i[Writes].writers.await_writes(2)
    packages.link(i.dir / "installed", program)
    status, output = drive([*i.voter.prefix, program, "upgrade", "--kubeconfig", i.voter.kubeconfig, *quick_options()],
                           follow)
    assert status == 0 and "[6/6]" in output, output
    i[Logins].check()
    return output


def upgrade(i: Installation) -> None:
    """Release 0.3.0 is restarted by hand, when the command says so. The second upgrade needs no help.

    The other member of the cluster set keeps that release."""
    state, old_bucket = i[Backups].await_copy(), i[Backups].copy_of_bucket()
    node = i[NodeBehindNat].node
    for master in i.masters:
        master.program = str(i.dir / "installed")
    roll_out(i, packages.other_version(i.dir / "between", later=False))
    assert "cannot be asked" not in roll_out(i, LOGSHIP)
    node.kill()
    node.program = LOGSHIP
    node.start("node")
    i.voter.admin("upgrade", "confirm", "--yes")
    i.has_settings = True
    i[Backups].check_restore(old_bucket, state)


# A seed chooses the part before the colon first, so an action is not more likely for having more variants.
ACTIONS: dict[str, Callable[[Installation], None]] = {
    "upgrade": upgrade,
    "switch": switch,
    "promote:dead-site": functools.partial(promote, old_site_dies=True),
    "promote:cut-line": functools.partial(promote, old_site_dies=False),
    "replace:leader": functools.partial(replace_voter, is_leader=True),
    "replace:voter": functools.partial(replace_voter, is_leader=False),
    "replace:follower": replace_follower,
    "rotate:ca": functools.partial(rotate_keys, kind="ca"),
    "rotate:account": functools.partial(rotate_keys, kind="account"),
    "rotate:seal": functools.partial(rotate_keys, kind="seal"),
    "erase:oldest": functools.partial(erase, oldest=True),
    "erase:newest": functools.partial(erase, oldest=False),
    "change:logins": functools.partial(change_settings, features=[Logins]),
    "change:audit": functools.partial(change_settings, features=[Audit]),
    "change:retention": functools.partial(change_settings, features=[Retention]),
    "change:all": functools.partial(change_settings, features=[Logins, Audit, Retention]),
    "restore:everything": functools.partial(restore, to_revision=False),
    "restore:revision": functools.partial(restore, to_revision=True),
    "jump": jump_clocks,
    "damage": damage_logs,
    "loss": lose_entry,
    "outage:backups": functools.partial(outage, feature=Backups),
    "outage:cluster-set": functools.partial(outage, feature=ClusterSet),
    "outage:node": functools.partial(outage, feature=NodeBehindNat),
}


def choose(seed: int, count: int) -> list[str]:
    """Returns the names of the actions. Only the first can be an upgrade, which it is for every fourth seed."""
    chance, chosen = random.Random(seed), [] if seed % 4 else ["upgrade"]
    kinds = sorted({name.partition(":")[0] for name in ACTIONS} - {"upgrade"})
    for kind in chance.choices(kinds, k=count - len(chosen)):
        chosen.append(chance.choice([name for name in ACTIONS if name.partition(":")[0] == kind]))
    return chosen
