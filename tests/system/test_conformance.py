"""Runs the conformance tests of Kubernetes on three masters and two nodes. kubernetes_suite.py lists the variables.

CONFORMANCE_BETA=1 adds the class Beta, with the tests of 1.36 for features that became stable in 1.37."""
import os
import shutil

import kubernetes_suite
import systemd_hosts
from cluster import LOGSHIP, kubectl_120, kubectl_current
from kubernetes_suite import PROCESSES, SUITE, add_cases, is_old, list_tests
from old_cluster import write

# Kubernetes 1.36 has no end-to-end test of StorageVersionMigration.
BETA = r"\[FeatureGate:(ClusterTrustBundle|PodCertificateRequest|DRADeviceTaintRules)\]"


class RunOnOneHost(kubernetes_suite.Run):
    @classmethod
    def kubectl(cls):
        return kubectl_120() if is_old() else kubectl_current()

    @classmethod
    def start_cluster(cls):
        cls.network = systemd_hosts.Network(1)
        cls.addClassCleanup(cls.network.close)
        cls.prepare_hosts()
        host, folder = cls.network.all[0], cls.network.dir / "cluster"
        host.run("mount", "--make-rshared", "/")
        shutil.copytree(SUITE / "images", folder / "images")
        # As a service, the cluster's processes are in the host's own control groups.
        write(host, "/etc/systemd/system/cluster.service",
              f"[Service]\nType=oneshot\nRemainAfterExit=yes\nTimeoutStartSec=300\nTasksMax=infinity\n"
              f"StandardOutput=append:{folder}.log\nExecStart={LOGSHIP} up --dir {folder} --masters 3 --nodes 2 "
              f"--detach --legacy-behavior {'enabled' if is_old() else 'disabled'}\n")
        host.run("sh", "-c", f"systemctl start cluster || {{ cat {folder}.log; exit 1; }}")
        return folder / "kubeconfig"


class Parallel(RunOnOneHost):
    processes = PROCESSES


class Serial(RunOnOneHost):
    pass


class Beta(kubernetes_suite.RunOnTwoHosts):
    processes = PROCESSES
    legacy_behavior = "enabled"  # Only then are the beta versions served.


if kubernetes_suite.is_supplied(globals()):
    add_cases(list_tests(r"\[Conformance\]"), Parallel, Serial)
    if os.environ.get("CONFORMANCE_BETA"):
        add_cases([name for name in list_tests(BETA) if "[Alpha]" not in name], Beta, Beta)
