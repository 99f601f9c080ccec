"""The test of every kind notices what it does not cover and what is wrong, and its recording loses nothing."""
import copy
import unittest

import data
import kind_recording
import kind_rules
import kind_steps
from data import Error

DISCOVERY = [{"name": "things", "kind": "Thing", "namespaced": False, "verbs": ["create", "get"]},
             {"name": "things/log", "kind": "Thing", "verbs": ["get"]},
             {"name": "things/status", "kind": "Thing", "verbs": ["update"]},
             {"name": "views", "kind": "View", "namespaced": False, "verbs": ["list"]}]
THINGS, = kind_steps.writable("example.com/v1", DISCOVERY)


def answer_to(step):
    thing = {**step.body, "metadata": {"name": "sample", "annotations": {kind_rules.ANNOTATION: step.name}}}
    kind, resource = ({"group": "example.com", "version": "v1", **more}
                      for more in ({"kind": "Thing"}, {"resource": "things"}))
    review = {"kind": kind, "requestKind": kind, "resource": resource, "requestResource": resource,
              "operation": "CREATE", "dryRun": False, "object": thing, "oldObject": None}
    return {"code": 201, "warnings": [], "body": copy.deepcopy(thing), "mutating": [review], "validating": [review]}


class Kinds(unittest.TestCase):
    def test_a_kind_or_subresource_without_a_sample_is_refused(self):
        with self.assertRaisesRegex(Error, "no sample of the kind Thing"):
            kind_steps.sample_of(THINGS, {"kinds": {}})
        with self.assertRaisesRegex(Error, "lacks the subresources status$"):
            kind_steps.sample_of(THINGS, {"kinds": {"Thing": {}}})

    def test_the_rules_find_what_is_wrong_without_a_recording(self):
        sample = {"name": "sample"}
        step = next(step for step in kind_steps.steps_of(THINGS, sample) if step.name == "create")
        good = answer_to(step)
        self.assertEqual(list(kind_rules.broken(THINGS, sample, step, None, good)), [])
        for change, complaint in (({"mutating": []}, "got 0 requests"), ({"code": 500}, "the answer is 500"),
                                  ({"body": step.body}, "differ at metadata.annotations"),
                                  ({"validating": [{**good["validating"][0], "dryRun": True}]}, "dryRun is true")):
            self.assertIn(complaint, "".join(kind_rules.broken(THINGS, sample, step, None, {**good, **change})))

    def test_the_recording_keeps_lists_nulls_and_types(self):
        values = [[1, 2], list(range(12)), [{"a": None}], [], [True], [1], None, {"0": "1"}, {}, "yes"]
        answers = {str(number): {"code": 200, "warnings": [], "body": {"kind": "Thing", "value": value}}
                   for number, value in enumerate(values)}
        self.assertEqual(repr(kind_recording.decode(data.parse(kind_recording.encode(answers), "test"))), repr(answers))
