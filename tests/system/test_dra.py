"""Runs Kubernetes' end-to-end tests of dynamic resource allocation (DRA) on two hosts. kubernetes_suite.py lists the
variables."""
import re

import kubernetes_suite

# These tests do not run, for the given reasons.
LEFT_OUT = {
    r"\[Feature:OffByDefault\]": "Kubernetes has the feature off by default",
    r"with v1beta[12] API": "Kubernetes has these API versions off by default",
}


class Parallel(kubernetes_suite.RunOnTwoHosts):
    processes = kubernetes_suite.PROCESSES


class Serial(kubernetes_suite.RunOnTwoHosts):
    pass


def is_left_out(name):
    return any(re.search(pattern, name) for pattern in LEFT_OUT)


if kubernetes_suite.is_supplied(globals()):
    names = [name for name in kubernetes_suite.list_tests(r"\[DRA\]") if not is_left_out(name)]
    kubernetes_suite.add_cases(names, Parallel, Serial)
