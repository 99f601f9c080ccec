"""Hits one or three masters with the faults that SEED chooses, under a writer. After each fault, the operator must
reach a healthy cluster with all its masters, and with every acknowledged write that had a good copy and was not given
up. FAULTS limits the choice to a list of names from faults.py."""
import os
import random
import unittest

from cluster import seed
from procedures.faults import FAULTS, restart
from procedures.operator import Operator
from procedures.quorum import Quorum

ALLOWED = os.environ.get("FAULTS", "")
FAULTS_PER_SEED = 3
LOG_LINES = 12


def allowed_faults(masters: int) -> list:
    return [fault for fault in FAULTS[masters] if not ALLOWED or fault.__name__ in ALLOWED.split(",")] or [restart]


def print_logs(q: Quorum) -> None:
    for machine in q.machines:
        lines = machine.log("master").splitlines()
        earlier = [line for line in lines[:-LOG_LINES] if " INFO " not in line]
        print(f"--- {machine}", *earlier[-LOG_LINES:], "...", *lines[-LOG_LINES:], sep="\n")


def check_members(q: Quorum) -> None:
    members = {master["address"].partition(":")[0] for master in q.read(q.machines[0], "/logship/status")["masters"]}
    assert members == {machine.address for machine in q.machines}, f"the cluster's masters are at {members}"


@unittest.skipUnless(os.geteuid() == 0, "network namespaces need root")
class Trial(unittest.TestCase):
    def test_seed(self) -> None:
        plan = random.Random(seed())
        q = Quorum(self, masters=plan.choice([1, 3, 3, 3]))
        # The last restart shows that the masters are not healthy only as long as they keep running.
        faults = [*plan.choices(allowed_faults(q.masters), k=FAULTS_PER_SEED), restart]
        try:
            for fault in faults:
                q.note(fault.__name__.upper())
                # Each step has its own generator, because the number of its draws depends on timing.
                chance = random.Random(plan.random())
                fault(q, chance)
                Operator(q, chance).recover()
                check_members(q)
                q.check_writes()
        except Exception as error:
            print_logs(q)
            repeat = f"FAULTS={ALLOWED} " * bool(ALLOWED) + f"scripts/test procedures/{seed()}"
            raise AssertionError(f"seed {seed()} failed. To repeat it: {repeat}") from error
        finally:
            print(f"--- seed {seed()}, with the masters {q.machines}", *q.steps, sep="\n")
