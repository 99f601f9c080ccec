"""Reading scenarios, and keeping their recordings."""
import pathlib
import re
import tempfile
import unittest

import data
import recordings
import scenarios
from data import Error

CREATE = "create: {apiVersion: v1, kind: Pod, metadata: {name: a}}"


def scenario(*steps, head="about: x"):
    text = head + "\nsteps:\n" + "".join(f"  - {{{step}}}\n" for step in steps)
    return scenarios.parse("test", data.parse(text, "test.yaml"))


class Parsing(unittest.TestCase):
    def test_steps_are_named_after_what_they_do(self):
        steps = scenario(CREATE, "get: v1 Pod a/status", "list: v1 Pod", "list: v1 Pod, name: again").steps
        self.assertEqual([step.name for step in steps], ["create Pod a", "get Pod a/status", "list Pod", "again"])

    def test_code_and_warnings_are_always_compared(self):
        steps = scenario(CREATE, "get: v1 Pod a, compare: body.spec", "wait: v1 Pod, count: 1").steps
        self.assertEqual([step.compared() for step in steps],
                         [["code", "warnings", "body"], ["code", "warnings", "body.spec"], ["code", "warnings"]])

    def test_defaults_fill_in_the_keys_that_a_step_can_have(self):
        steps = scenario(CREATE, "get: v1 Pod a, as: bob", head="about: x\ndefaults: {as: ann, manager: m}").steps
        self.assertEqual([(step.keys["as"], step.keys.get("manager")) for step in steps], [("ann", "m"), ("bob", None)])

    def test_mistakes_in_a_step_are_refused_with_their_place(self):
        for step, message in (
                ("get: v1 Pod a, tabel: true", "unknown key 'tabel'; the keys here are as, compare,"),
                ("get: v1 Pod a, force: true", "unknown key 'force'"),
                ("get: v1 Pod a, table: 1", "'table' must be true or false"),
                ("get: v1 Pod a, as: {name: ann}", "as: unknown key 'name'"),
                ("fetch: v1 Pod a", "a step needs exactly one of create,"),
                ("get: v1 Pod a, list: v1 Pod", "a step needs exactly one of"),
                ("get: pods/a", "cannot read 'pods/a'"),
                ("get: v1 Pod", "get needs the name"),
                ("list: v1 Pod a", "list, watch and count are for collections"),
                ("create: {kind: Pod}", "the object needs apiVersion and kind"),
                (CREATE.replace("create", "apply"), "apply needs a manager"),
                ("patch: v1 Pod a", "a patch needs exactly one of"),
                ("wait: v1 Pod a", "wait needs a condition"),
                ("request: /version", "write a request like"),
                ("reviews: guard", "the scenario has no webhook 'guard'"),
                ("get: v1 Pod a, omit: status", "the path 'status' must begin with"),
                ("get: v1 Pod a, until: {body..a: 1}", "cannot read the path 'body..a'"),
                ("get: 'v1 Pod ${later.body}', save: later", "unknown variable in ${later.body}"),
                ("get: v1 Pod a, save: namespace", "the variable 'namespace' exists already"),
                (CREATE, "an earlier step is also called 'create Pod a'")):
            with self.subTest(step), self.assertRaisesRegex(Error, re.escape(f"scenario test, step 2: {message}")):
                scenario(CREATE, step)

    def test_mistakes_outside_of_the_steps_are_refused(self):
        for head, message in (("", "'about' is missing"), ("about: x\nhooks: {}", "unknown key 'hooks'"),
                              ("about: x\nabout: y", "line 2: the key 'about' is repeated"),
                              ("about: x\non: y", "the key 'on' is not a string"),
                              ("about: x\ndefaults: {force: true}", "defaults: unknown key 'force'"),
                              ("about: x\nwebhooks: {a: [{allowed: true}]}", "webhook a: unknown key 'allowed'")):
            with self.subTest(head), self.assertRaisesRegex(Error, message):
                scenario(CREATE, head=head)

    def test_variables(self):
        variables = {"namespace": "ns", "saved": {"ports": [80, 81]}}
        self.assertEqual(scenarios.substitute(["${saved.ports[0]}", {"a": "${namespace}:$${HOME}"}], variables),
                         [80, {"a": "ns:${HOME}"}])
        for text in "${saved.missing}", "${saved.ports[*]}":
            with self.assertRaisesRegex(Error, "must select one"):
                scenarios.substitute(text, variables)


class Recordings(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_values_come_back_as_they_were(self):
        body = {"on": "yes", "1": "1", "at": "2031-01-02T03:04:05Z", "text": "a\n\n b\n", "none": None, "<<": "="}
        answers = {"list Pod": {"body": body}, "create Pod a": {"code": 201}}
        recordings.save(scenario("list: v1 Pod", CREATE), "v1.34.3", answers, self.folder)
        self.assertEqual(recordings.load(scenario("list: v1 Pod", CREATE), self.folder), answers)

    def test_a_missing_or_outdated_recording_names_the_command(self):
        with self.assertRaisesRegex(Error, "no recording; run `tests/differential/run record test`"):
            recordings.load(scenario(CREATE), self.folder)
        recordings.save(scenario(CREATE), "v1.34.3", {"create Pod a": {}}, self.folder)
        recordings.load(scenario(CREATE, head="about: other words  # and a comment"), self.folder)
        with self.assertRaisesRegex(Error, "no longer matches the scenario; run `tests/differential/run record test`"):
            recordings.load(scenario(CREATE + ", dryRun: true"), self.folder)

    def test_scenarios_and_recordings_in_the_tree_belong_together(self):
        self.assertTrue(scenarios.names())
        for name in scenarios.names():
            recordings.load(scenarios.load(name))
        self.assertEqual(recordings.without_scenario(), [])
