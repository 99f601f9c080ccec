import unittest

import comparison

RECORDED = {"same": 1, "gone[0]": 2, "changed": True}
OBSERVED = {"same": 1, "new": 3, "changed": 1}
ALL = {"reason": "why", "missing": ["gone[*]"], "extra": ["new"], "different": ["changed"]}


class Comparison(unittest.TestCase):
    def test_every_kind_of_difference_is_reported(self):
        self.assertEqual(comparison.problems(RECORDED, OBSERVED, []), [
            "different: changed: the kubelet has true, Logship has 1", "missing: gone[0]: the kubelet has 2",
            "extra: new: Logship has 3"])

    def test_accepted_differences_are_not_reported(self):
        self.assertEqual(comparison.problems(RECORDED, OBSERVED, [ALL]), [])

    def test_a_pattern_accepts_only_its_kind_and_whole_keys(self):
        accepted = [ALL | {"missing": ["new", "gone"], "extra": []}]
        self.assertEqual([line.partition(":")[0] for line in comparison.problems(RECORDED, OBSERVED, accepted)],
                         ["missing", "extra", *["no longer missing, so remove it from the accepted differences"] * 2])

    def test_an_unused_pattern_fails_unless_it_depends_on_the_machine(self):
        self.assertEqual(len(comparison.problems(RECORDED, RECORDED, [ALL])), 3)
        self.assertEqual(comparison.problems(RECORDED, RECORDED, [ALL | {"depends-on-machine": True}]), [])

    def test_every_recording_and_list_of_differences_has_an_observer(self):
        files = {folder: sorted(file.stem for file in (comparison.HERE / folder).glob("*.yaml"))
                 for folder in ("recordings", "accepted")}
        self.assertEqual(files["recordings"], sorted(comparison.observers()))
        self.assertLessEqual(set(files["accepted"]), set(comparison.observers()))
