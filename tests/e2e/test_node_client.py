"""Runs the tests in node_client/, which use npm's @kubernetes/client-node, against one cluster."""
import subprocess

import npm_client
from cluster import ClusterTest, eventually
from test_crd import GROUP, definition


class NodeClient(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.home = npm_client.install()
        super().setUpClass()
        path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        status, made = cls.cluster.call("POST", path, definition())
        assert status == 201, made
        eventually(lambda: cls.cluster.call("GET", f"/apis/{GROUP}/v1/crontabs")[0] == 200)

    def run_file(self, name, tests):
        done = subprocess.run(["node", "--test", "--test-reporter=tap", name], cwd=self.home, capture_output=True,
                              env=npm_client.environment(self.cluster), text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, rf"(?m)^# pass {tests}$")

    def test_objects(self):
        self.run_file("objects.test.mjs", tests=7)

    def test_lists(self):
        self.run_file("lists.test.mjs", tests=3)
