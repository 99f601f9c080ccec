"""Real Kubernetes still does what tests/differential and tests/kubelet have recorded. A failure means that a recording
is outdated, or that it depends on the machine. Logship itself is compared with the recordings in the full suite."""
import sys
import unittest

from cluster import HERE, eventually

sys.path += [str(HERE.parent / folder) for folder in ("differential", "kubelet")]
import compare  # noqa: E402
import comparison  # noqa: E402
import control_plane  # noqa: E402
import data  # noqa: E402
import kind_player  # noqa: E402
import kind_recording  # noqa: E402
import kind_steps  # noqa: E402
import player  # noqa: E402
import recordings  # noqa: E402
import scenarios  # noqa: E402
import testbed  # noqa: E402


class Scenarios(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.plane = cls.enterClassContext(control_plane.running())

    def check(self, name):
        scenario = scenarios.load(name)
        outcome = player.play(self.plane.server, scenario)
        self.plane.check_running()
        differences = compare.answers(name, recordings.load(scenario), outcome.answers)
        self.assertEqual(compare.report(differences) + outcome.problems, [])


class Kinds(unittest.TestCase):
    maxDiff = None

    def test_what_webhooks_see_of_every_kind(self):
        samples = kind_steps.load()
        with control_plane.running(controllers=False) as plane:
            outcome = kind_player.play(plane.server, samples)
        differences = compare.answers(kind_steps.NAME, kind_recording.load(samples), outcome.answers)
        self.assertEqual(compare.report(differences) + outcome.problems, [])


class Kubelet(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machine = cls.enterClassContext(testbed.running("kubelet"))

    def check(self, observer):
        """Waits for the observation to match, because a kubelet measures and cleans up periodically."""
        recorded = data.read(comparison.recording_file(observer))["observation"]

        def differences():
            found = comparison.differences(recorded, self.machine.observe(observer))
            # A kubelet has this metric only after a call to its runtime has failed, which is a matter of timing.
            found.pop(("extra", "/metrics kubelet_runtime_operations_errors_total"), None)
            return found
        eventually(differences, 120, 5, equals={})


for each in scenarios.names():
    setattr(Scenarios, "test_" + each.replace("-", "_"), lambda self, name=each: self.check(name))
for each in comparison.observers():
    setattr(Kubelet, f"test_{comparison.stage(each)}_{each}", lambda self, observer=each: self.check(observer))
