"""Runs the Gateway API's conformance suite for the profile GATEWAY-HTTP, and reports each of its tests as a case.

GATEWAY_CONFORMANCE is a directory with `conformance.test` and the OCI layout `images`. The suite takes the features to
test from the status of the GatewayClass. It runs on the router, so its requests come from outside the cluster."""
import os
import pathlib
import re
import shutil
import subprocess
import unittest

import plugin_hosts
from cluster import eventually
from hosts import ROUTER
from packages import TOP

SUITE = pathlib.Path(os.environ.get("GATEWAY_CONFORMANCE", "/nonexistent"))
LIMIT_SECONDS = 1200
CLASSES = "/apis/gateway.networking.k8s.io/v1/gatewayclasses"
# The tests of version 1.6.0 that need only claimed features. The program cannot list its tests without running them.
TESTS = """
    GatewayClassObservedGenerationBump GatewayHTTPListenerIsolation GatewayInvalidParametersRef GatewayInvalidRouteKind
    GatewayInvalidTLSConfiguration GatewayListenerUnsupportedProtocol GatewayModifyListeners
    GatewayObservedGenerationBump GatewaySecretInvalidReferenceGrant GatewaySecretMissingReferenceGrant
    GatewaySecretReferenceGrantAllInNamespace GatewaySecretReferenceGrantSpecific GatewayWithAttachedRoutes
    GatewayWithAttachedRoutesWithPort8080 HTTPRoute303Redirect HTTPRoute307Redirect HTTPRoute308Redirect
    HTTPRouteBackendProtocolH2C HTTPRouteBackendProtocolWebSocket HTTPRouteBackendRequestHeaderModifier
    HTTPRouteCrossNamespace HTTPRouteExactPathMatching HTTPRouteHTTPSListener HTTPRouteHeaderMatching
    HTTPRouteHostnameIntersection HTTPRouteInvalidBackendRefUnknownKind HTTPRouteInvalidCrossNamespaceBackendRef
    HTTPRouteInvalidCrossNamespaceParentRef HTTPRouteInvalidNonExistentBackendRef
    HTTPRouteInvalidParentRefNotMatchingSectionName HTTPRouteInvalidParentRefSectionNameNotMatchingPort
    HTTPRouteInvalidReferenceGrant HTTPRouteListenerHostnameMatching HTTPRouteListenerPortMatching HTTPRouteMatching
    HTTPRouteMatchingAcrossRoutes HTTPRouteMethodMatching HTTPRouteMultipleGateways HTTPRouteNamedRule
    HTTPRouteNoBackendRefs HTTPRouteObservedGenerationBump HTTPRoutePartiallyInvalidViaInvalidReferenceGrant
    HTTPRoutePathMatchOrder HTTPRouteQueryParamMatching HTTPRouteRedirectHostAndStatus HTTPRouteRedirectPath
    HTTPRouteRedirectPort HTTPRouteRedirectPortAndScheme HTTPRouteRedirectScheme HTTPRouteReferenceGrant
    HTTPRouteRequestHeaderModifier HTTPRouteRequestHeaderModifierBackendWeights HTTPRouteResponseHeaderModifier
    HTTPRouteRewriteHost HTTPRouteRewritePath HTTPRouteServiceTypes HTTPRouteSimpleSameNamespace
    HTTPRouteTimeoutBackendRequest HTTPRouteTimeoutRequest HTTPRouteWeight""".split()


class Run(unittest.TestCase):
    """Runs the suite once, on two hosts that are both proxies. Each case then looks up its result."""
    gateway_class, left_out = "logship", ()

    @classmethod
    def start_cluster(cls):
        machines = plugin_hosts.PluginTest()
        cls.addClassCleanup(machines.doCleanups)
        machines.boot(2)
        shutil.rmtree(machines.network.images)
        shutil.copytree(SUITE / "images", machines.network.images)
        machines.init({"legacy-behavior": "disabled"})
        for host in machines.hosts:
            node = f"/api/v1/nodes/{host.name}"

            def label():
                found = machines.master.get(node)
                found["metadata"]["labels"]["node-restriction.kubernetes.io/ingress"] = "true"
                return machines.master.call("PUT", node, found)[0]
            eventually(label, equals=200)
        return machines

    @classmethod
    def setUpClass(cls):
        machines = cls.start_cluster()
        path = f"{CLASSES}/{cls.gateway_class}"
        features = eventually(lambda: machines.master.get(path)["status"]["supportedFeatures"])
        cls.claimed = {feature["name"] for feature in features}
        command = [SUITE / "conformance.test", "-test.v", "-test.run=^TestConformance$", "-test.parallel=4",
                   f"-test.timeout={LIMIT_SECONDS}s", f"-gateway-class={cls.gateway_class}",
                   "-conformance-profiles=GATEWAY-HTTP", f"-skip-tests={','.join(cls.left_out)}"]
        cls.log = TOP / f"build/test-logs/system/gateway_api-{cls.__name__.lower()}.log"
        with open(cls.log, "w") as log:
            cls.status = subprocess.run(machines.network.hosts.command(ROUTER, command), stdout=log, stderr=log,
                                        env={"KUBECONFIG": machines.master.config / "admin.conf",
                                             "PATH": os.environ["PATH"]}, timeout=LIMIT_SECONDS + 60).returncode
        cls.output = cls.log.read_text(errors="replace")
        cls.verdicts = {name: verdict for verdict, name
                        in re.findall(r"^ +--- (PASS|FAIL|SKIP): TestConformance/(\S+) ", cls.output, re.MULTILINE)}

    def check(self, name):
        """Neither a test nor a part of it may skip itself."""
        self.assertIn(name, self.verdicts, f"the run ended early; see {self.log}")
        self.assertEqual({part: verdict for part, verdict in self.verdicts.items()
                          if part.partition("/")[0] == name and verdict != "PASS"}, {}, f"see {self.log}")


class WholeRun:
    def test_the_claimed_features_are_those_that_were_run(self):
        lists = re.findall(r"Running \w+, relying on the following features: (.*)", self.output)
        self.assertEqual({feature.partition("-")[0] for line in lists for feature in line.split(", ")}, self.claimed)

    def test_every_other_test_needs_a_feature_that_is_not_claimed(self):
        lacking = dict(re.findall(r"Skipping (\w+): suite does not support (\w+)", self.output))
        excused = {name for name, feature in lacking.items() if feature not in self.claimed}
        self.assertEqual({name for name in self.verdicts if "/" not in name} - excused, set(TESTS))

    def test_the_program_succeeds(self):
        self.assertEqual(self.status, 0, f"see {self.log}")


class OwnAddresses(WholeRun, Run):
    """Each Gateway gets an address from the pool of load balancers."""
    gateway_class = "own-address"

    @classmethod
    def start_cluster(cls):
        machines = super().start_cluster()
        pool = {"namespace": "kube-system", "name": "load-balancer"}
        machines.create("/api/v1/namespaces/kube-system/configmaps",
                        {"metadata": pool, "data": {"addresses": "192.0.2.100-192.0.2.199"}})
        machines.create(CLASSES, {
            "apiVersion": "gateway.networking.k8s.io/v1", "kind": "GatewayClass",
            "metadata": {"name": cls.gateway_class},
            "spec": {"controllerName": "logship.io/gateway",
                     "parametersRef": {"group": "", "kind": "ConfigMap", **pool}}})
        return machines


class SharedAddresses(WholeRun, Run):
    """The built-in class serves Gateways on the nodes' addresses, so it cannot tell apart two with equal listeners."""
    left_out = ("HTTPRouteMultipleGateways",)


for run in OwnAddresses, SharedAddresses:
    for test in set(TESTS) - set(run.left_out):
        setattr(run, f"test_{test}", lambda self, name=test: self.check(name))
del run  # Otherwise, unittest would find that class twice.
