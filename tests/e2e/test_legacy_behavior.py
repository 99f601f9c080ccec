"""The setting that turns the behavior of Kubernetes 1.20 off."""
import unittest

from cluster import Cluster, eventually
from machines import Machines

LABEL = "logship.io/legacy-behavior"
ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts"
FLOW_SCHEMAS = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas"
MERGE = {"Content-Type": "application/merge-patch+json"}
TABLE = {"Accept": "application/json;as=Table;g=meta.k8s.io;v=v1"}


class LegacyBehavior(unittest.TestCase):
    def start(self, *options, masters):
        self.cluster = Cluster("--nodes", "0", *options, masters=masters)
        self.addCleanup(self.cluster.close)

    def label(self, value, namespace="kube-system"):
        return self.cluster.call("PATCH", f"/api/v1/namespaces/{namespace}", {"metadata": {"labels": {LABEL: value}}},
                                 headers=MERGE)

    def wait_until(self, enabled):
        code = 200 if enabled else 404
        for master in range(1, self.cluster.masters + 1):
            eventually(lambda m=master: self.cluster.call("GET", "/apis/batch/v1beta1/cronjobs", master=m)[0] == code)
        eventually(lambda: self.cluster.call("GET", "/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.batch")[0]
                   == code)
        self.assertEqual("/apis/batch/v1beta1/cronjobs" in self.cluster.get("/openapi/v2")["paths"], enabled)
        self.assertEqual("apis/batch/v1beta1" in self.cluster.get("/openapi/v3")["paths"], enabled)
        for path in "/version", ACCOUNTS:
            self.assertEqual(self.cluster.call("GET", path + "?timeout=30")[0], 200 if enabled else 400)
            self.assertEqual(self.cluster.call("GET", path + "?timeout=1m30s")[0], 200)
        table = self.cluster.call("GET", ACCOUNTS, headers=TABLE)[1]
        self.assertEqual([column["name"] for column in table["columnDefinitions"]],
                         ["Name", "Secrets", "Age"] if enabled else ["Name", "Age"])
        self.assertEqual(len(table["rows"][0]["cells"]), len(table["columnDefinitions"]))

    def token_secrets(self):
        """Returns the accounts that have one, after the controllers have seen everything."""
        self.cluster.wait_until_idle()
        return {secret["metadata"]["annotations"]["kubernetes.io/service-account.name"]
                for secret in self.cluster.get("/api/v1/secrets")["items"] if secret["type"] != "logship.io/settings"}

    def create_account(self, name):
        self.cluster.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}})

    def test_a_running_cluster_turns_it_off_and_on(self):
        self.start(masters=3)
        self.wait_until(enabled=True)
        eventually(lambda: self.cluster.get(ACCOUNTS + "/default").get("secrets"))
        self.assertEqual(self.label("disabled")[0], 200)
        self.wait_until(enabled=False)
        self.create_account("robot")
        self.assertEqual(self.token_secrets(), {"default"})

        for value, namespace, message in (("off", "kube-system", "must be enabled or disabled"),
                                          ("disabled", "default", "put it on the namespace kube-system")):
            status, refusal = self.label(value, namespace)
            self.assertEqual(status, 422)
            self.assertIn(message, refusal["message"])

        self.assertEqual(self.label("enabled")[0], 200)
        self.wait_until(enabled=True)
        eventually(lambda: self.cluster.get(ACCOUNTS + "/robot").get("secrets"))

    def restart(self, *options):
        self.cluster.kill("m1", settle=False)
        return self.cluster.up(*options).stdout

    def test_the_option_counts_only_for_a_cluster_without_the_label(self):
        self.start(masters=1)
        self.assertIn(f"kubectl --kubeconfig {self.cluster.kubeconfig} label namespace kube-system {LABEL}=disabled\n",
                      self.cluster.up().stdout)
        self.assertNotIn(LABEL, self.restart("--legacy-behavior", "disabled"))
        self.wait_until(enabled=False)
        self.assertNotIn(LABEL, self.cluster.up().stdout)
        self.restart("--legacy-behavior", "enabled")
        self.create_account("robot")
        self.assertNotIn("robot", self.token_secrets())
        self.wait_until(enabled=False)

    def test_init_mentions_it_unless_it_was_chosen(self):
        machines = Machines()
        self.addCleanup(machines.close)
        self.assertIn(LABEL, machines.add("default").set_up("init", "--no-node").stdout)
        chosen = machines.add("chosen").set_up("init", "--no-node", "--legacy-behavior", "enabled")
        self.assertNotIn(LABEL, chosen.stdout)

    def test_a_new_cluster_never_has_it(self):
        self.start("--legacy-behavior", "disabled", masters=1)
        self.assertEqual(self.token_secrets(), set())
        self.wait_until(enabled=False)
        self.assertNotIn("v1beta1.batch", self.cluster.logship("log", "--dir", self.cluster.dir).stdout)
        self.assertEqual(self.cluster.get("/apis/metrics.k8s.io/v1beta1/nodes")["items"], [])

    def test_kinds_that_are_stored_in_a_removed_version_can_be_restored(self):
        self.start("--legacy-behavior", "disabled", masters=1)
        self.cluster.wait_until_idle()
        revision = self.cluster.status()["revision"] + 1
        self.assertEqual(self.cluster.call("DELETE", FLOW_SCHEMAS + "/service-accounts")[0], 200)
        self.cluster.logship("past", "undo", "flowschema/service-accounts", "--since", revision, "--yes",
                             "--kubeconfig", self.cluster.kubeconfig)
        self.cluster.get(FLOW_SCHEMAS + "/service-accounts")
