"""Concurrent writes of one object that name no version succeed through every master."""
import concurrent.futures
import json
import threading
import time

from cluster import ClusterTest, config_map
from webhook_server import WebhookServer, configuration

MAPS = "/api/v1/namespaces/default/configmaps"
MERGE = {"Content-Type": "application/merge-patch+json"}


class Contention(ClusterTest):
    options = ["--nodes", "0"]
    nodes = 0
    alternates = False

    def patch(self, name, key, value, master):
        status, answer = self.cluster.call("PATCH", f"{MAPS}/{name}", {"data": {key: value}}, master, MERGE, timeout=90)
        self.assertEqual(status, 200, answer)

    def register(self, name, answer, **more):
        hook = WebhookServer(self, **{name: answer}).webhook(name, operations=["UPDATE"], timeoutSeconds=30, **more)
        self.cluster.create(configuration("Mutating", name, hook), namespace=None)
        self.addCleanup(self.cluster.call, "DELETE",
                        f"/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/{name}")

    def test_a_thousand_patches_through_three_masters(self):
        self.cluster.create(config_map("shared"))
        connections = [self.cluster.connect(1 + i % 3, timeout=120) for i in range(1000)]
        for connection in connections:
            self.addCleanup(connection.close)
            connection.connect()
        for i, connection in enumerate(connections):
            connection.request("PATCH", f"{MAPS}/shared", json.dumps({"data": {f"k{i}": ""}}), MERGE)
        self.assertEqual({connection.getresponse().status for connection in connections}, {200})
        self.assertEqual(len(self.cluster.get(f"{MAPS}/shared")["data"]), len(connections))

    def test_quick_writes_on_the_leader_do_not_starve_slow_ones_on_a_follower(self):
        def dawdle(_):
            time.sleep(0.1)
            return {"allowed": True}

        self.cluster.create(config_map("busy", slow=""))
        self.register("slow", dawdle,
                      matchConditions=[{"name": "slow", "expression": "object.data.slow != oldObject.data.slow"}])
        leader = int(self.cluster.leader()[1:])
        done = threading.Event()

        def keep_patching(key):
            count = 0
            while not done.is_set():
                count += 1
                self.patch("busy", key, str(count), leader)

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            writers = [pool.submit(keep_patching, f"k{i}") for i in range(8)]
            try:
                for count in range(3):
                    self.patch("busy", "slow", str(count), leader % 3 + 1)
            finally:
                done.set()
            for writer in writers:
                writer.result()

    def test_a_webhook_may_patch_the_object_that_it_reviews(self):
        def note(request):
            new = set(request["object"]["data"]) - set(request["oldObject"].get("data", {}))
            for key in new & {"a", "b", "c"}:
                self.patch("noted", f"saw-{key}", "yes", 1)
            return {"allowed": True}

        self.cluster.create(config_map("noted"))
        self.register("note", note)
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            list(pool.map(lambda key: self.patch("noted", key, "", 1), "abc"))
        self.assertEqual(set(self.cluster.get(f"{MAPS}/noted")["data"]), {"a", "b", "c", "saw-a", "saw-b", "saw-c"})
