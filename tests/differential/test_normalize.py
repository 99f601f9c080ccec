"""Normalization hides what a server may choose, and nothing else."""
import copy
import random
import unittest
import uuid

from normalize import Normalizer

A, B, C = (str(uuid.UUID(int=n * 0x1111111111111111111)) for n in (1, 2, 3))


def thing(name, uid, kind="ConfigMap", **metadata):
    return {"kind": kind, "metadata": {"name": name, "uid": uid, **metadata}}


def normalized(*bodies, text="", keep=("body",), **options):
    normalizer = Normalizer(text)
    return [normalizer.answer({"body": body}, keep, **options)["body"] for body in bodies]


class Uids(unittest.TestCase):
    def test_a_uid_is_named_after_its_object_wherever_it_appears(self):
        _, child = normalized(thing("parent", A), {"message": f"of {A}.", f'k:{{"uid":"{A}"}}': {}})
        self.assertEqual(child, {"message": "of <uid of ConfigMap parent>.",
                                 'k:{"uid":"<uid of ConfigMap parent>"}': {}})

    def test_a_recreated_object_differs_from_one_that_stayed(self):
        self.assertNotEqual(normalized(thing("a", A), thing("a", B)), normalized(thing("a", A), thing("a", A)))
        self.assertEqual(normalized(thing("a", A), thing("a", B)), normalized(thing("a", C), thing("a", A)))

    def test_a_reference_to_the_wrong_uid_is_caught(self):
        def run(uid):
            owners = [{"kind": "ConfigMap", "name": "parent", "uid": uid}]
            return normalized(thing("parent", A), thing("child", B, ownerReferences=owners))
        self.assertNotEqual(run(A), run(B))
        self.assertNotEqual(run(A), run(C))

    def test_two_objects_with_one_uid_are_caught(self):
        self.assertNotEqual(normalized(thing("a", A), thing("b", B)), normalized(thing("a", A), thing("b", A)))

    def test_an_unexpected_object_does_not_rename_the_others(self):
        self.assertEqual(normalized(thing("extra", A), thing("a", B))[1], normalized(thing("a", C))[0])


class Versions(unittest.TestCase):
    def versions(self, *pairs):
        bodies = normalized(*(thing("a", uid, resourceVersion=version) for uid, version in pairs),
                            keep=["body.metadata.resourceVersion"])
        return [body["metadata"]["resourceVersion"] for body in bodies]

    def test_a_version_says_whether_its_object_has_changed(self):
        self.assertEqual(self.versions((A, "5"), (A, "5"), (A, "9"), (A, "5")),
                         ["<new version>", "<same version>", "<new version>", "<earlier version>"])

    def test_two_objects_may_share_a_version(self):
        self.assertEqual(self.versions((A, "5"), (B, "5")), ["<new version>"] * 2)

    def test_an_empty_version_stays(self):
        self.assertEqual(self.versions((A, "")), [""])


class Values(unittest.TestCase):
    def test_times_keep_their_format(self):
        times = ["2031-01-02T03:04:05Z", "2031-01-02T03:04:05.123456Z", "2031-01-02T03:04:05+01:00", None]
        self.assertEqual(normalized(times), [["<time>", "<time with 6 decimals>", *times[2:]]])

    def test_what_the_scenario_wrote_stays(self):
        body = {"clusterIP": "10.96.0.7", "nodePort": 30007, "at": "2031-01-02T03:04:05Z", "uid": A}
        self.assertEqual(normalized(body, text=str(body)), [body])

    def test_allocated_addresses_and_ports_keep_their_identity(self):
        services = [{"clusterIP": "10.96.0.1", "nodePort": 30001}, {"clusterIPs": ["10.96.0.12", "fd00::5"]},
                    {"clusterIP": "None", "port": 30001}, ["10.96.0.1", "80:30001/TCP", "10.96.0.13"]]
        self.assertEqual(normalized(*services), [
            {"clusterIP": "<IPv4 address>", "nodePort": "<node port>"},
            {"clusterIPs": ["<IPv4 address #2>", "<IPv6 address>"]}, {"clusterIP": "None", "port": 30001},
            ["<IPv4 address>", "80:<node port>/TCP", "10.96.0.13"]])

    def test_only_a_well_formed_generated_name_is_replaced(self):
        for name, expected in ("web-x7k2p", "web-<generated>"), ("web-0", "web-0"), ("api-x7k2p", "api-x7k2p"):
            self.assertEqual(normalized(thing(name, A, generateName="web-"))[0]["metadata"]["name"], expected)

    def test_only_columns_of_elapsed_time_are_masked(self):
        table = {"columnDefinitions": [{"name": "CPU"}, {"name": "Age"}],
                 "rows": [{"cells": ["5m", "5m3s"]}, {"cells": ["5m", "<unknown>"]}]}
        self.assertEqual(normalized(table)[0]["rows"],
                         [{"cells": ["5m", "<duration>"]}, {"cells": ["5m", "<unknown>"]}])

    def test_the_answer_itself_is_not_changed(self):
        answer = {"body": {"metadata": {"continue": "abc", "managedFields": [{"manager": "b"}, {"manager": "a"}]}}}
        before = copy.deepcopy(answer)
        self.assertEqual(Normalizer().answer(answer, ["body"])["body"]["metadata"],
                         {"continue": "<continue>", "managedFields": [{"manager": "a"}, {"manager": "b"}]})
        self.assertEqual(answer, before)


class Order(unittest.TestCase):
    def test_order_counts_unless_the_step_says_otherwise(self):
        body = {"items": [thing("b", A), thing("a", B)], "sets": [[2, 3], [4, 1]]}
        self.assertEqual([item["metadata"]["name"] for item in normalized(body)[0]["items"]], ["b", "a"])
        self.assertEqual(normalized(body)[0]["sets"], [[2, 3], [4, 1]])
        self.assertEqual(normalized(body, unordered=["body.sets", "body.sets[*]"])[0]["sets"], [[1, 4], [2, 3]])

    def test_servers_that_choose_differently_give_the_same_result(self):
        def run(seed):
            chance = random.Random(seed)
            word = lambda length: "".join(chance.choices("bcdfghjklmnpqrstvwxz2456789", k=length))
            digest = word(10)
            pods = [thing(f"web-{digest}-{word(5)}", str(uuid.UUID(int=chance.getrandbits(128))), "Pod",
                          generateName=f"web-{digest}-", resourceVersion=str(chance.randrange(1000)),
                          labels={"pod-template-hash": digest, "role": role}) for role in "aabc"]
            return normalized({"kind": "PodList", "items": sorted(pods, key=lambda pod: pod["metadata"]["name"])},
                              pods[2])
        self.assertEqual(run(0)[1]["metadata"]["uid"], "<uid of Pod web-<hash>-<generated #3>>")
        for seed in range(1, 30):
            self.assertEqual(run(seed), run(0), f"seed {seed}")
