"""What the tests of `logship plan` share."""
import copy
import json
import os
import pathlib
import subprocess
import unittest

from cluster import LOGSHIP, kubectl_current

POD = "spec.template.spec"
CONTAINER = f"{POD}.containers.0"


def edit(original, path, value):
    """Returns a copy in which the field at the dotted path has this value, or is removed if that is None."""
    result = at = copy.deepcopy(original)
    *parents, last = (int(step) if step.isdigit() else step for step in path.split("."))
    for step in parents:
        at = at[step] if isinstance(at, list) else at.setdefault(step, {})
    at[last] = value
    if value is None:
        del at[last]
    return result


def label(consequence):
    return "{severity} {when} {reason} {object[kind]}/{object[name]}".format(**consequence)


class Planning(unittest.TestCase):
    """A change is a list of manifests and options. The subclass sets `cluster`."""
    namespace = "shop"

    def environment(self):
        path = f"{pathlib.Path(kubectl_current()).parent}:{os.environ['PATH']}"
        return os.environ | {"ASAN_OPTIONS": "detect_leaks=1:exitcode=9", "PATH": path}

    def run_plan(self, *change, text=None, command=("plan",), **process):
        text = text or "\n---\n".join(json.dumps(one, indent=1) for one in change if isinstance(one, dict))
        options = [one for one in change if not isinstance(one, dict)] + ["-f", "-"] * bool(text)
        # A master plans with the same code, so it must not leak.
        return subprocess.run([LOGSHIP, *command, "--kubeconfig", self.cluster.dir / "kubeconfig",
                               "-n", self.namespace, *options], input=text, capture_output=True, text=True,
                              timeout=120, check=False, env=self.environment(), **process)

    def plan(self, *change, **more):
        done = self.run_plan(*change, command=("plan", "-o", "json"), **more)
        self.assertIn(done.returncode, (0, 1), done.stderr)
        report = json.loads(done.stdout)
        self.assertEqual(done.returncode, min(report["harm"], 1))
        return report

    def harm(self, *change):
        return {"{when} {reason} {object[kind]}/{object[name]}".format(**c):
                "{object[name]} {field}".format(**{"field": ""} | c["cause"])
                for c in self.plan(*change)["consequences"] if c["severity"] == "harm"}
