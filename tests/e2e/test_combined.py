"""Runs a sequence of operator actions on a cluster with every feature turned on, and checks all features after each.

ACTIONS is a list of names from combined/actions.py, or the number of actions that SEED chooses."""
import concurrent.futures
import os
import time
import traceback
import unittest

import packages
from cluster import LOGSHIP, seed
from combined.actions import ACTIONS, choose
from combined.features import FEATURES
from combined.installation import Feature, Installation

FIXED_SEQUENCE = ("upgrade,replace:leader,change:all,jump,switch,rotate:seal,erase:oldest,damage,"
                  "loss,promote:dead-site,restore:everything")
LOG_LINES = 12


def check_features(installation: Installation, at_rest: bool) -> str:
    """Reports every feature that fails, or returns the name of the slowest."""
    def check(feature: Feature) -> None:
        feature.check()
        if at_rest:
            feature.check_at_rest()
    with concurrent.futures.ThreadPoolExecutor(len(installation.features)) as pool:
        names = {pool.submit(check, feature): type(feature).__name__ for feature in installation.features}
        finished = list(concurrent.futures.as_completed(names))
    failures = [f"{names[future]}: {''.join(traceback.format_exception(error, limit=-3, chain=False))}"
                for future in finished if (error := future.exception())]
    assert not failures, "\n".join(failures)
    return names[finished[-1]]


def print_logs(installation: Installation) -> None:
    for log in sorted(installation.dir.glob("*/lib/*.log")):
        print(f"--- {log}", *log.read_text().splitlines()[-LOG_LINES:], sep="\n")


@unittest.skipUnless(os.geteuid() == 0, "network namespaces need root")
class Combined(unittest.TestCase):
    def take_step(self, installation: Installation, name: str, is_last: bool) -> None:
        began = time.monotonic()
        if installation.step:
            for feature in installation.features:
                feature.before_action()
            ACTIONS[name](installation)
        else:
            installation.create()
        acted = time.monotonic()
        slowest = check_features(installation, at_rest=is_last or not installation.step)
        print(f"{installation.step:2} {name:<20} {acted - began:4.1f} s, "
              f"checks {time.monotonic() - acted:4.1f} s (slowest: {slowest})", flush=True)

    def test_sequence(self) -> None:
        wanted = os.environ.get("ACTIONS", FIXED_SEQUENCE)
        names = choose(seed(), int(wanted)) if wanted.isdigit() else wanted.split(",")
        self.assertEqual(set(names) - set(ACTIONS), set(), f"the actions are {', '.join(ACTIONS)}")
        self.assertNotIn("upgrade", names[1:], "only the first action can be an upgrade")
        repeat = f"SEED={seed()} ACTIONS={','.join(names)} scripts/test test_combined"
        print(repeat, flush=True)
        program = packages.format_9_program() if "upgrade" in names else LOGSHIP
        installation = Installation(self, seed(), program, FEATURES)
        for installation.step, name in enumerate(["setup", *names]):
            try:
                self.take_step(installation, name, is_last=installation.step == len(names))
            except Exception as error:
                print_logs(installation)
                raise AssertionError(f"step {installation.step} ({name}) failed. To repeat it: {repeat}") from error


if __name__ == "__main__":
    unittest.main()
