"""Informers whose connection breaks when a master is killed: they continue where they were, without a new list."""
import json
import subprocess
import threading
import unittest

import npm_client
from balancer import Balancer
from cluster import ClusterTest, config_map, eventually
from watchers import expected_events

try:
    import kubernetes
except ImportError:
    kubernetes = None

NODE_VERB = {"ADDED": "add", "MODIFIED": "update", "DELETED": "delete"}


class NodeInformer:
    """The informer of @kubernetes/client-node, in its own process."""

    def __init__(self, cluster, balancer, namespace):
        self.seen, self.errors, self.connects = [], [], 0
        home = npm_client.install()
        self.process = subprocess.Popen(
            ["node", "informer.mjs", namespace], cwd=home, stdout=subprocess.PIPE, text=True,
            env=npm_client.environment(cluster, KUBECONFIG=str(balancer.kubeconfig())))
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            verb, *rest = json.loads(line)
            if verb == "connect":
                self.connects += 1
            elif verb == "error":
                self.errors.append(rest)
            else:
                name, revision = rest
                self.seen.append((revision, verb, name))

    def expected(self, events):
        return [(revision, NODE_VERB[type_], name) for revision, type_, name in events]

    def close(self):
        self.process.kill()
        self.process.wait()
        self.reader.join()
        self.process.stdout.close()


class PythonInformer:
    """A list and a loop of watches, as programs with the Python client have them."""

    def __init__(self, cluster, balancer, namespace):
        if not kubernetes:
            raise unittest.SkipTest("python3-kubernetes is not installed")
        self.namespace, self.seen, self.errors, self.connects = namespace, [], [], 0
        self.api = kubernetes.config.new_client_from_config(str(balancer.kubeconfig()))
        self.list = kubernetes.client.CoreV1Api(self.api).list_namespaced_config_map
        self.stopping = False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        first = self.list(self.namespace)
        self.seen += [(int(i.metadata.resource_version), "ADDED", i.metadata.name)
                      for i in first.items]
        watch = kubernetes.watch.Watch()
        watch.resource_version = first.metadata.resource_version
        while not self.stopping:
            self.connects += 1
            try:
                for event in watch.stream(self.list, self.namespace, timeout_seconds=60,
                                          resource_version=watch.resource_version):
                    meta = event["object"].metadata
                    self.seen.append((int(meta.resource_version), event["type"], meta.name))
            except Exception as e:  # urllib3 raises many types for a broken connection
                self.errors.append(e)

    def expected(self, events):
        return events

    def close(self):
        self.stopping = True
        self.api.rest_client.pool_manager.clear()


class InformerTests:
    """The tests of both classes below; `make` creates the informer."""

    def setUp(self):
        self.ns = self.id().split(".test_")[-1].replace("_", "-")
        self.change("POST", "/api/v1/namespaces", {"metadata": {"name": self.ns}})
        self.maps = f"/api/v1/namespaces/{self.ns}/configmaps"
        eventually(lambda: self.cluster.get(self.maps)["items"])  # kube-root-ca.crt, which every namespace gets
        self.change("POST", self.maps, config_map("before"))

    def start(self, master):
        """Starts an informer behind a balancer and waits until it has seen the existing objects."""
        self.balancer = Balancer(self.cluster, master)
        self.addCleanup(self.balancer.close)
        self.informer = self.make(self.cluster, self.balancer, self.ns)
        self.addCleanup(self.informer.close)
        eventually(lambda: len(self.informer.seen) == 2 and self.balancer.watches("configmaps"))

    def change(self, method, path, body=None):
        """Sends a request until a master carries it out."""
        status, answer = self.cluster.call_with_retry(method, path, body, timeout=5)
        self.assertIn(status, (200, 201, 404, 409), answer)

    def changes(self, name):
        for k in range(4):
            self.change("POST", self.maps, config_map(f"{name}-{k}"))
            self.change("PUT", f"{self.maps}/{name}-{k}", config_map(f"{name}-{k}", a="2"))
        self.change("DELETE", f"{self.maps}/{name}-0")
        self.last_change = "DELETED", f"{name}-0"

    def leader_and_followers(self):
        leader = int(self.cluster.leader()[1:])
        return leader, [k for k in (1, 2, 3) if k != leader]

    def check(self, connections):
        """It saw every event once and in order, with one list and at least so many watches."""
        def logged():
            events = expected_events(self.cluster, "cm", namespace=self.ns)
            return events[-1][1:] == self.last_change and events
        expected = self.informer.expected(eventually(logged))
        try:
            eventually(lambda: len(self.informer.seen) >= len(expected))
        finally:
            if sorted(self.informer.seen[:2]) + self.informer.seen[2:] != expected:
                print(self.informer.errors, self.balancer.requests)
        self.assertEqual(sorted(self.informer.seen[:2]) + self.informer.seen[2:], expected)
        self.assertEqual(len(self.balancer.lists("configmaps")), 1, self.balancer.requests)
        self.assertGreaterEqual(len(self.balancer.watches("configmaps")), connections)
        for path in self.balancer.watches("configmaps"):
            self.assertRegex(path, r"resourceVersion=[1-9]")

    def test_its_master_is_the_leader_and_is_killed(self):
        leader, _ = self.leader_and_followers()
        self.start(leader)
        self.changes("with")
        self.cluster.kill(f"m{leader}")
        self.changes("without")
        self.cluster.up()
        self.changes("after")
        self.check(connections=2)

    def test_its_master_is_a_follower_and_is_killed(self):
        _, followers = self.leader_and_followers()
        self.start(followers[0])
        self.changes("with")
        self.cluster.kill(f"m{followers[0]}")
        self.changes("without")
        self.cluster.up()
        self.check(connections=2)

    def test_its_master_is_a_follower_and_the_leader_is_killed(self):
        leader, followers = self.leader_and_followers()
        self.start(followers[1])
        self.changes("with")
        self.cluster.kill(f"m{leader}")
        self.changes("without")
        self.cluster.up()
        self.check(connections=1)


class NodeInformers(InformerTests, ClusterTest):
    make = NodeInformer

    @classmethod
    def setUpClass(cls):
        npm_client.install()
        super().setUpClass()


class PythonInformers(InformerTests, ClusterTest):
    make = PythonInformer
