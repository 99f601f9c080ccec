"""A cluster that has been in use for years keeps its leader, with the default election timeout."""
import sys
import unittest

from cluster import HERE, QUICK_ELECTIONS, Cluster, seed

sys.path.append(str(HERE.parent.parent / "bench" / "aged"))
import failover  # noqa: E402
from api_client import Client  # noqa: E402
from generator import Generator  # noqa: E402

SIZE, NODES = 400, 100
# A unit of src/base/work.h is about a nanosecond, but does not depend on the machine or its load.
TURN_WORK_MAX = 50e6


class Aged(unittest.TestCase):
    def assert_short_turns(self, client):
        turns = failover.longest_turns(client, "work")
        print("longest turns:", turns)
        self.assertEqual(len(turns), 6, "each master has a core thread and an API thread")
        for loop, work in turns.items():
            self.assertTrue(0 < work < TURN_WORK_MAX, f"the longest turn of {loop} did {work:.0f} units of work")

    def test_a_new_leader_works_in_short_turns(self):
        cluster = Cluster("--nodes", "0", "--sim-nodes", NODES, *QUICK_ELECTIONS)
        self.addCleanup(cluster.close)
        client = Client(cluster.dir, cluster.port)
        aged = Generator(client, SIZE, seed())
        aged.run()
        failover.wait_for_pods(aged, NODES)
        self.assert_short_turns(client)
        with failover.Load(aged).running() as load:
            for _ in range(2):
                self.assertEqual(failover.fail_over(load, NODES, cluster.up).leaders, 1)
                client.request("GET", "/openapi/v2")
                self.assert_short_turns(client)
        failover.wait_for_pods(aged, NODES)
        failover.wait_for_gpus(aged)
        self.assertTrue(load.acknowledged)
        self.assertEqual(load.lost(), set())
