"""Logship answers as real Kubernetes did: one test for each scenario in tests/differential."""
import contextlib
import functools
import sys
import unittest

from cluster import HERE, Cluster

sys.path.append(str(HERE.parent / "differential"))
import accepted  # noqa: E402
import api_client  # noqa: E402
import compare  # noqa: E402
import kind_player  # noqa: E402
import kind_steps  # noqa: E402
import player  # noqa: E402
import recordings  # noqa: E402
import scenarios  # noqa: E402

NAMES = scenarios.names()


class Differential(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.accepted = accepted.load()
        cls.cluster = Cluster("--nodes", "0")
        cls.addClassCleanup(cls.cluster.close)

    @classmethod
    def server(cls, master):
        return api_client.read_kubeconfig(cls.cluster.kubeconfig, master)

    @classmethod
    @functools.cache
    def play(cls, name):
        """Plays a scenario once; every second one goes through a follower. Returns its differences and problems, and
        a line that says which master answered."""
        scenario = scenarios.load(name)
        recorded = recordings.load(scenario)
        leader, number = cls.cluster.leader(), NAMES.index(name)
        followers = [master for master in ("m1", "m2", "m3") if master != leader]
        master = followers[number // 2 % 2] if number % 2 else leader
        outcome = player.play(cls.server(master), scenario)
        return compare.answers(name, recorded, outcome.answers), outcome.problems, f"{master}; the leader was {leader}"

    @classmethod
    @functools.cache
    def play_kinds(cls):
        """Like play(), for the samples of all kinds. They need a cluster without controllers."""
        with contextlib.closing(Cluster("--nodes", "0", "--controllers=" + kind_player.NO_CONTROLLERS)) as cluster:
            follower = "m2" if cluster.leader() == "m1" else "m1"
            return *kind_player.check(api_client.read_kubeconfig(cluster.kubeconfig, follower)), follower

    def check(self, differences, problems, master):
        lines = compare.report(self.accepted.unexplained(differences)) + problems
        if lines:
            self.fail("\n".join([f"through {master}", *lines]))

    def test_webhooks_see_every_kind_and_subresource_and_can_annotate_it(self):
        self.check(*self.play_kinds())

    def test_the_accepted_differences_are_all_still_seen(self):
        played = {kind_steps.NAME: self.play_kinds(), **{name: self.play(name) for name in NAMES}}
        differences = [difference for found, _, _ in played.values() for difference in found]
        stale = self.accepted.stale(differences, not_played=[name for name in played if played[name][1]])
        if stale:
            self.fail("\n".join(stale))

    def test_the_namespaces_of_the_scenarios_are_deleted(self):
        server = self.server("m1")
        for name in NAMES:
            self.play(name)
            player.wait_for_cleanup(server, scenarios.load(name))


class WithoutLegacyBehavior(unittest.TestCase):
    def test_no_answer_of_1_20_is_left(self):
        cluster = Cluster("--nodes", "0", "--legacy-behavior", "disabled", masters=1)
        self.addCleanup(cluster.close)
        scenario = scenarios.load("legacy-behavior")
        outcome = player.play(api_client.read_kubeconfig(cluster.kubeconfig, "m1"), scenario)
        differences = compare.answers("legacy-behavior", recordings.load(scenario), outcome.answers)
        self.assertEqual(compare.report(differences) + outcome.problems, [])


for each in NAMES:
    setattr(Differential, "test_" + each.replace("-", "_"), lambda self, name=each: self.check(*self.play(name)))
