"""Runs `logship record` for tests, and provides a base class for tests that record a Logship cluster."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
from typing import Any

from cluster import LOGSHIP, Cluster, eventually
from connections import Connections


class Recorder(Cluster):
    """A recorder in a temporary directory. It has the methods of a Cluster for reading: get, call and kubectl."""

    def __init__(self, source_kubeconfig: pathlib.Path, *options: object, start: bool = True) -> None:
        self.program, self.masters, self.entry = LOGSHIP, 1, 1
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="logship-e2e-"))
        self.dir = self.home / "recording"
        self.kubeconfig, self.source_kubeconfig = self.dir / "kubeconfig", source_kubeconfig
        self.options = list(options)
        self.connections = Connections()
        self.process: subprocess.Popen[bytes] | None = None
        try:
            if start:
                self.start()
        except BaseException:
            self.close()
            raise

    def launch(self, *options: object) -> subprocess.Popen[bytes]:
        """Starts the process without waiting. Its standard input is a pipe."""
        words = ["record", "--kubeconfig", self.source_kubeconfig, "--dir", self.dir, *self.options, *options]
        env = {name: value for name, value in os.environ.items() if not name.startswith("XDG_")}
        with open(self.home / "output", "wb") as output:
            self.process = subprocess.Popen([self.program, *map(str, words)], stdin=subprocess.PIPE, stdout=output,
                                            stderr=output, env={**env, "HOME": str(self.home)})
        return self.process

    def start(self, *options: object, seconds: float = 120) -> None:
        """Returns when the recorder has caught up with its source. The options apply only to this start."""
        process = self.launch(*options)
        eventually(lambda: process.poll() is not None or re.search("(?m)^Recording", self.output()), seconds)
        assert process.poll() is None, self.output()
        self.port = int(re.findall(r"api-port=(\d+)", (self.dir / "cluster").read_text())[0])

    def stop(self, signal_number: int = signal.SIGKILL) -> None:
        self.connections.close()
        if self.process:
            self.process.send_signal(signal_number)
            self.process.communicate()
        self.process = None

    def close(self) -> None:
        self.stop()
        if os.environ.get("KEEP"):
            print("kept", self.home)
        else:
            shutil.rmtree(self.home, ignore_errors=True)

    def output(self) -> str:
        """All that the latest process has printed."""
        return (self.home / "output").read_text()

    def past(self, *args: object, check: bool = True) -> subprocess.CompletedProcess[str]:
        return self.logship("past", *args, "--kubeconfig", self.kubeconfig, check=check)

    def events(self, *filters: str) -> list[Any]:
        """The output of `logship log`."""
        lines = self.logship("log", "--kubeconfig", self.kubeconfig, "-o", "json", *filters).stdout.splitlines()
        return [json.loads(line) for line in lines]

    def gaps(self) -> list[Any]:
        return list(self.get("/logship/recording")["gaps"])

    def metric(self, name: str) -> float:
        return float(re.findall(rf"(?m)^{name} (\S+)", self.get("/metrics"))[0])

    def wait_for(self, source: Cluster, path: str) -> None:
        """Waits until the recording has the source's version of the object at this path, or lacks it too."""
        def version(cluster: Cluster) -> object:
            status, body = cluster.call("GET", path)
            return body["metadata"]["resourceVersion"] if status == 200 else status
        eventually(lambda: version(self) == version(source))


class RecordingTest(unittest.TestCase):
    """All tests of a class share `source`, a Logship cluster with one master, and its `recorder`."""
    source_options = ["--nodes", "0", "--sim-nodes", "1", "--runtime", "sim"]
    recorder_options: list[object] = []
    source: Cluster
    recorder: Recorder

    @classmethod
    def setUpClass(cls) -> None:
        cls.source = Cluster(*cls.source_options, masters=1)
        cls.addClassCleanup(cls.source.close)
        cls.prepare_source()
        cls.recorder = Recorder(cls.source.kubeconfig, *cls.recorder_options)
        cls.addClassCleanup(cls.recorder.close)

    @classmethod
    def prepare_source(cls) -> None:
        """Creates what exists before the recording starts."""

    def wait_for(self, path: str) -> None:
        self.recorder.wait_for(self.source, path)


def definition(plural: str, group: str = "example.com") -> dict[str, Any]:
    """A CRD whose objects may have any fields."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.{group}"},
            "spec": {"group": group, "scope": "Namespaced",
                     "names": {"plural": plural, "kind": plural[:-1].title()},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}}
