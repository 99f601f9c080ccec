#!/usr/bin/env python3
"""Measures how the cost of admission policies grows with their number, in CPU time of one master. Each number of
policies gets a new cluster, in which the policies match ConfigMaps and do not match Secrets.

bench/policy_cost.py [--logship PROGRAM] [--writes N] [NUMBER_OF_POLICIES ...]
"""

import argparse
import pathlib
import subprocess
import tempfile

from custom_rules import PORT, TOP, Client, Json, microseconds

ADMISSION = "admissionregistration.k8s.io/v1"
RBAC = "rbac.authorization.k8s.io/v1"
AUTHORIZED = "authorizer.group('').resource('pods').check('get').allowed()"
Creation = tuple[str, Json]  # The path of a collection, and the object that is created in it.


def creation(api_version: str, kind: str, collection: str, name: str, **fields: object) -> Creation:
    prefix = "/api/" if api_version == "v1" else "/apis/"
    body: Json = {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}
    return f"{prefix}{api_version}/{collection}", body


def bound_policy(name: str, resource: str, expression: str) -> list[Creation]:
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": [resource]}
    return [
        creation(ADMISSION, "ValidatingAdmissionPolicy", "validatingadmissionpolicies", name,
                 spec={"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": expression}]}),
        creation(ADMISSION, "ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings", name,
                 spec={"policyName": name, "validationActions": ["Deny"]})]


def empty_objects(kind: str, count: int) -> list[Creation]:
    return [creation("v1", kind, f"namespaces/default/{kind.lower()}s", f"o{number}") for number in range(count)]


def role_bindings(prefix: str, count: int) -> list[Creation]:
    return [creation(RBAC, "RoleBinding", "namespaces/default/rolebindings", f"{prefix}{number}",
                     roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"},
                     subjects=[{"kind": "User", "name": f"user{number}"}]) for number in range(count)]


class Master:
    def __init__(self, folder: pathlib.Path) -> None:
        pid = next(line.split()[1] for line in (folder / "pids").read_text().splitlines() if line.startswith("m1 "))
        self.threads = pathlib.Path(f"/proc/{pid}/task")
        self.client = Client(folder, 1)

    def cpu_time(self) -> float:
        return sum(microseconds(thread) for thread in self.threads.iterdir())

    def report(self, what: str, creations: list[Creation]) -> None:
        """Makes the creations one at a time, and prints the mean CPU time of one."""
        before = self.cpu_time()
        for path, body in creations:
            self.client.create(path, [body])
        if creations:
            print(f"  {what:52}{(self.cpu_time() - before) / len(creations):8.0f} us")


def measure(master: Master, policies: int, writes: int) -> None:
    print(f"{policies} policies, CPU time of the master for each write:")
    master.report("a policy or its binding", [
        part for number in range(policies)
        for part in bound_policy(f"p{number}", "configmaps", f"object.metadata.name != 'reserved-{number}'")])
    master.report("an object that none matches", empty_objects("Secret", writes))
    master.report("an object that all match", empty_objects("ConfigMap", writes))
    master.report("a RoleBinding", role_bindings("before", writes))
    for path, body in bound_policy("authorizer", "serviceaccounts", AUTHORIZED):
        master.client.create(path, [body])
    master.report("a RoleBinding, while a policy uses the authorizer", role_bindings("after", writes))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--logship", default=TOP / "build/logship")
    parser.add_argument("--writes", type=int, default=1000, help="of each kind")
    parser.add_argument("policies", type=int, nargs="*", default=[0, 50, 500])
    options = parser.parse_args()
    for policies in options.policies:
        with tempfile.TemporaryDirectory(prefix="logship-bench-") as folder:
            try:
                subprocess.run([options.logship, "up", "--dir", folder, "--masters", "1", "--nodes", "0", "--api-port",
                                str(PORT), "--detach"], check=True, capture_output=True)
                measure(Master(pathlib.Path(folder)), policies, options.writes)
            finally:
                subprocess.run([options.logship, "down", "--dir", folder], check=False, capture_output=True)


if __name__ == "__main__":
    main()
