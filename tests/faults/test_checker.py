"""The checker accepts correct histories and finds the violation in wrong ones."""
import pathlib
import sys
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parent.parent / "e2e")]

from checker import Checker, watch_violations  # noqa: E402


def event(revision, name, id=None, event=None):
    e = {"revision": revision, "namespace": "default", "kind": "configmaps", "name": name,
         "event": event or ("Updated" if id else "Removed")}
    return {**e, "body": {"metadata": {"annotations": {"op": id}}}} if id else e


def operation(op, id, times, outcome="ok", name="c", **fields):
    record = {"client": "w", "op": op, "kind": "configmaps", "name": name, "began": times[0],
              "ended": times[1], "outcome": outcome, "status": 200, **fields}
    if op in ("create", "update"):
        record.update(id=id, value=id)
    elif op == "get":
        record["value"] = id
    return record


class FakeWatcher:
    kind, start_revision, end_revision, error = "configmaps", 0, 99, None

    def __init__(self, *seen):
        self.seen = list(seen)


LOG = [event(1, "c", "a", "Created"), event(2, "c", "b"), event(3, "c"), event(4, "c", "d", "Created")]
ALL = [operation("create", "a", (0, 1), revision=1), operation("update", "b", (2, 3), revision=2, expect=1),
       operation("delete", None, (4, 5), expect=2), operation("create", "d", (6, 7), revision=4)]


class CheckerTest(unittest.TestCase):
    def violations(self, *args, history=ALL, log=LOG):
        lost, wrong = Checker([*history, *args], log).check()
        return len(lost), len(wrong)

    def test_correct_histories_pass(self):
        self.assertEqual(self.violations(), (0, 0))
        self.assertEqual(self.violations(
            operation("get", "a", (1, 2.5), revision=1), operation("get", "b", (2.5, 4.5), revision=2),
            operation("list", None, (2, 6), revision=2, items={"c": 2}, values={"c": "b"}, name=None),
            operation("get", None, (5, 6.5), "refused", status=404),
            operation("update", "x", (2, 4), "refused", status=409, expect=1),
            operation("create", "y", (0, 9), "unknown"),
            operation("delete", None, (2, 9), "unknown", expect=1)), (0, 0))

    def test_unknown_write_may_take_effect_late_but_not_early(self):
        history = [operation("create", "a", (0, 1), revision=1),
                   operation("update", "b", (0.5, 0.6), "unknown", expect=1)]
        log, read = LOG[:2], operation("get", "b", (8, 9), revision=2)
        self.assertEqual(self.violations(read, history=history, log=log), (0, 0))
        early = operation("get", "b", (0.1, 0.2), revision=2)
        self.assertGreater(self.violations(early, history=history, log=log)[1], 0)

    def test_acknowledged_write_missing_in_the_log_is_lost(self):
        self.assertEqual(self.violations(operation("create", "z", (8, 9), revision=5))[0], 1)
        self.assertEqual(self.violations(history=ALL[:3], log=LOG[:2])[0], 1, "a lost deletion")

    def test_reads_of_past_and_future_versions_fail(self):
        for read in (operation("get", "a", (3.5, 4), revision=1), operation("get", "d", (4, 5), revision=4),
                     operation("get", "q", (1, 2), revision=1), operation("get", "a", (0, 9), revision=7),
                     operation("get", None, (3.1, 3.9), "refused", status=404),
                     operation("list", None, (6, 9), revision=4, items={}, name=None),
                     operation("list", None, (2, 6), revision=2, items={"c": 2}, values={"c": "a"}, name=None),
                     operation("list", None, (8, 9), revision=2, items={"c": 2}, values={"c": "b"}, name=None)):
            self.assertGreater(self.violations(read)[1], 0, read)

    def test_writes_over_an_unexpected_version_fail(self):
        log = [*LOG, event(5, "c", "e")]
        for write in (operation("update", "e", (8, 9), revision=5, expect=2),
                      operation("create", "e", (8, 9), revision=5)):
            self.assertGreater(self.violations(write, log=log)[1], 0, write)
        self.assertEqual(self.violations(operation("update", "e", (8, 9), revision=5, expect=4), log=log), (0, 0))

    def test_answer_shows_the_written_or_a_later_version(self):
        def create(**shown):
            return [{**ALL[0], **shown}]
        log = LOG[:2]
        other_client = operation("update", "b", (0, 1), "unknown", expect=1)
        for shown, wrong in (({"revision": 1, "value": "a"}, 0), ({"revision": 2, "value": "b"}, 0),
                             ({"revision": 2, "value": "a"}, 1), ({"revision": 9, "value": "a"}, 1)):
            found = self.violations(other_client, history=create(**shown), log=log)
            self.assertEqual(found, (0, wrong), shown)

    def test_refusals_without_a_reason_fail(self):
        for refusal in (operation("update", "e", (8, 9), "refused", status=409, expect=4),
                        operation("update", "e", (8, 9), "refused", status=404, expect=4),
                        operation("create", "e", (5.2, 5.8), "refused", status=409),
                        operation("update", "b", (2, 3), "refused", status=409, expect=1)):
            self.assertGreater(self.violations(refusal)[1], 0, refusal)

    def test_unrequested_and_repeated_writes_fail(self):
        self.assertGreater(self.violations(log=[*LOG, event(5, "c", "stranger")])[1], 0)
        self.assertGreater(self.violations(log=[*LOG, event(5, "c")])[1], 0)
        again = [*LOG, event(5, "c"), event(6, "c", "d", "Created")]
        self.assertGreater(self.violations(operation("delete", None, (8, 9), expect=4), log=again)[1], 0)
        self.assertGreater(self.violations(operation("delete", None, (4, 5), expect=2))[1], 0)

    def test_watchers_must_see_every_event_once_in_order(self):
        expected = [(1, "ADDED", "c"), (2, "MODIFIED", "c"), (3, "DELETED", "c"), (4, "ADDED", "c")]
        self.assertEqual(watch_violations([FakeWatcher(*expected)], LOG), [])
        for seen in (expected[:3], expected[1:], [expected[0], *expected], [expected[1], expected[0], *expected[2:]]):
            self.assertEqual(len(watch_violations([FakeWatcher(*seen)], LOG)), 1)


if __name__ == "__main__":
    unittest.main()
