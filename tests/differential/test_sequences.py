"""The generator of sequences, and what is compared of their answers."""
import copy
import unittest

import sequences
from sequence_player import comparable


def deployment(*containers):
    spec = {"containers": [{"name": name, "image": "app:1", "args": ["a", "b"]} for name in containers]}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "labels": {"app": "web"}},
            "spec": {"replicas": 1, "template": {"spec": spec}}}


class Sequences(unittest.TestCase):
    def test_a_seed_decides_the_writes_and_leaves_the_manifests_alone(self):
        manifests = [deployment("app"), deployment("app", "proxy")]
        before = copy.deepcopy(manifests)
        made = [sequences.generate(manifests, seed) for seed in range(100)]
        self.assertEqual(made, [sequences.generate(manifests, seed) for seed in range(100)])
        self.assertEqual(manifests, before)
        writes = [write for sequence in made for write in sequence]
        self.assertEqual({write.verb for write in writes}, {"create", "apply", "update", "merge", "strategic"})
        self.assertEqual({write.subresource for write in writes}, {"", "scale", "status"})
        self.assertEqual({write.body["kind"] for write in writes}, {"Deployment", "Scale"})

    def test_owners_and_conflicts_are_compared_but_not_their_times_or_order(self):
        def owned_by(*managers):
            entries = [{"manager": name, "time": str(at)} for at, name in enumerate(managers)]
            return comparable({"code": 200, "body": {"metadata": {"managedFields": entries}}})

        def conflicts(*fields):
            causes = [{"field": field, "message": "conflict"} for field in fields]
            return comparable({"code": 409, "body": {"details": {"causes": causes}}})
        for answer in owned_by, conflicts:
            self.assertEqual(answer("a", "b"), answer("b", "a"))
            self.assertNotEqual(answer("a", "b"), answer("a", "c"))
