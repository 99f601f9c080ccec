"""Field paths, the comparison of answers, and the list of accepted differences."""
import copy
import unittest

import accepted
import compare
import field_paths
import recordings
import scenarios
from compare import ABSENT, Difference
from data import Error

POD = {"labels": {"a.b/c": "x"}, "containers": [{"name": "app", "port": 80}, {"name": "log", "port": 81}]}


class Paths(unittest.TestCase):
    def test_find(self):
        for path, expected in (('labels["a.b/c"]', ["x"]), ("labels.*", ["x"]), ("containers[1].port", [81]),
                               ("containers[*].port", [80, 81]), ("containers[name=log,port=81].name", ["log"]),
                               ("containers[2]", []), ("labels.missing.deeper", [])):
            self.assertEqual(list(field_paths.find(POD, path).values()), expected, path)

    def test_select(self):
        self.assertEqual(field_paths.select(POD, ["containers[name=log].port"]), {"containers": [{"port": 81}]})
        self.assertEqual(field_paths.select(POD, ["containers"], ["containers[0]", "containers[*].port"]),
                         {"containers": [{"name": "log"}]})

    def test_conditions(self):
        self.assertEqual(field_paths.unmet(POD, {"containers[0].port": 80, "labels": "<any>", "gone": None}), [])
        for condition in {"containers[*].port": 80}, {"gone[*]": 1}, {"gone": "<any>"}, {"labels": None}:
            self.assertTrue(field_paths.unmet(POD, condition), condition)
        self.assertEqual(field_paths.unmet({"ready": 1}, {"ready": True}), ["ready is 1, not true"])


class Comparison(unittest.TestCase):
    def test_values_that_look_alike_differ(self):
        alike = [{}, *({"a": value} for value in (None, {}, [], "", 0, False, "0", 1, True))]
        for i, one in enumerate(alike):
            for j, other in enumerate(alike):
                self.assertEqual(len(list(compare.values(one, other))), int(i != j), (one, other))

    def test_items_are_paired_by_name_and_their_order_counts(self):
        app, log = POD["containers"]
        self.assertEqual(list(compare.values([app, log], [log], "c")), [("c[name=app]", app, ABSENT)])
        self.assertEqual(list(compare.values([app, log], [log, app], "c")),
                         [("c (order)", ["name=app", "name=log"], ["name=log", "name=app"])])
        self.assertEqual(list(compare.values([app], [app, app], "c")), [("c[1]", ABSENT, app)])

    def test_the_report_names_scenario_step_and_path(self):
        found = compare.answers("pods", {"get": POD}, {"get": {**POD, "labels": {"d": 1}}})
        self.assertEqual(compare.report(found), [
            "scenario pods, step 'get':",
            '  labels["a.b/c"]', '    recorded: "x"', "    actual:   <absent>",
            "  labels.d", "    recorded: <absent>", "    actual:   1"])

    def test_every_wrong_or_missing_value_in_a_real_recording_is_caught(self):
        recorded = recordings.load(scenarios.load("validating-webhook"))
        known, tried = accepted.load(), 0
        for step, answer in recorded.items():
            wrong = copy.deepcopy(answer)
            for item in field_paths.maps_in(wrong):
                for key, value in list(item.items()):
                    item[key] = "wrong"
                    self.assertTrue(known.unexplained(compare.answers("validating-webhook", recorded, {step: wrong})))
                    del item[key]
                    self.assertTrue(known.unexplained(compare.answers("validating-webhook", recorded, {step: wrong})))
                    item[key] = value
                    tried += 1
            self.assertEqual(compare.answers("validating-webhook", recorded, {step: wrong}), [])
        self.assertGreater(tried, 100)


def listing(*seen, **more):
    return accepted.parse([{"what": "a | b", "group": "deliberate", "logship": "c", "reason": "d", "seen": list(seen),
                            **more}])


class AcceptedDifferences(unittest.TestCase):
    found = [Difference("pods", "get", "body.items[0].kind", "Pod", "Status")]

    def test_a_pattern_excuses_only_what_it_names(self):
        pattern = {"scenario": "p*", "step": "get", "path": "body.items[*].kind", "recorded": "Pod", "actual": "Status"}
        self.assertEqual(listing(pattern).unexplained(self.found), [])
        self.assertEqual(listing(pattern).stale(self.found), [])
        for key in pattern:
            self.assertEqual(listing({**pattern, key: "body"}).unexplained(self.found), self.found, key)

    def test_each_pattern_that_matches_nothing_is_stale(self):
        known = listing({"scenario": "pods", "path": "*.kind"}, {"scenario": "jobs", "path": "code"})
        self.assertEqual(len(known.stale([])), 2)
        [message] = known.stale(self.found)
        self.assertRegex(message, r"'a \| b' is no longer seen at .*jobs")
        self.assertEqual(known.stale(self.found, not_played=["jobs"]), [])

    def test_mistakes_in_the_list_are_refused(self):
        for more, message in (({"reason": ""}, "'reason' is empty"), ({"group": "bugs"}, "one of these groups"),
                              ({"why": "x"}, "unknown key 'why'"),
                              ({"seen": [{"scenario": "a"}]}, "'path' is missing")):
            with self.assertRaisesRegex(Error, message):
                listing(**more)

    def test_only_the_tables_of_a_page_are_replaced(self):
        first, second = (f"<!-- Generated from tests/differential/accepted.yaml: {group} -->\n\n"
                         for group in accepted.TABLES)
        self.assertEqual(listing().page(f"{first}| old |\n\n{second}| old |\n\n| other |\n"),
                         f"{first}| Case | Kubernetes 1.36 and `disabled` | `enabled` |\n|---|---|---|\n\n"
                         f"{second}| Case | In Logship | Reason |\n|---|---|---|\n| a \\| b | c | d |\n\n| other |\n")
        with self.assertRaisesRegex(Error, "needs this line"):
            listing().page(first)

    def test_the_docs_are_up_to_date(self):
        text = accepted.PAGE.read_text(encoding="utf-8")
        self.assertEqual(text, accepted.load().page(text), "edit accepted.yaml, then run `tests/differential/run docs`")
