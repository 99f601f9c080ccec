"""The part of the harness that runs on the node's machine, so that observers see its files and network as they are.

usage: on_machine.py start | observe OBSERVER | get PATH

It prints the result as JSON."""
import importlib
import json
import os
import pathlib
import socket
import sys

sys.path += [str(pathlib.Path(__file__).resolve().parent.parent / folder) for folder in ("differential", "e2e")]

import api_client  # noqa: E402
import sample_pods  # noqa: E402
from cluster import eventually  # noqa: E402
from data import Error  # noqa: E402

NAMESPACE = f"/api/v1/namespaces/{sample_pods.NAMESPACE}"
START_SECONDS = 180


class Node:
    """The argument of an observer's function `observe`."""

    def __init__(self):
        self.name = socket.gethostname()
        self.client = api_client.Client(api_client.read_kubeconfig(pathlib.Path(os.environ["KUBECONFIG"])))

    def send(self, method, path, body=None):
        try:
            response = self.client.send(method, path, body, [("Accept", "application/json, */*")])
        except Error as error:
            raise AssertionError(error) from None
        assert response["code"] in (200, 201), f"{method} {path}: {response}"
        return response["body"]

    def get(self, path):
        """Returns the body of the API's response, decoded if it is JSON."""
        return self.send("GET", path)

    def endpoint(self, path):
        """Like get(), for a path of the node's own server, such as /pods."""
        return self.get(f"/api/v1/nodes/{self.name}/proxy{path}")

    def pods(self):
        """Returns the sample pods by name."""
        return {pod["metadata"]["name"]: pod for pod in self.get(f"{NAMESPACE}/pods")["items"]}


def start(node):
    def is_ready():
        found = node.get(f"/api/v1/nodes/{node.name}")
        ready = any(each["type"] == "Ready" and each["status"] == "True" for each in found["status"]["conditions"])
        return ready and not found["spec"].get("taints")

    def unsettled():
        return {name: pod["status"] for name, pod in node.pods().items() if not sample_pods.is_settled(pod)}

    eventually(is_ready, START_SECONDS)
    node.send("POST", "/api/v1/namespaces", sample_pods.make("Namespace", sample_pods.NAMESPACE))
    node.send("POST", "/api/v1/persistentvolumes", sample_pods.local_volume(node.name))
    for each in sample_pods.NAMESPACED:
        node.send("POST", f"{NAMESPACE}/{each['kind'].lower()}s", each)
    for path in ("serviceaccounts/default", "configmaps/kube-root-ca.crt"):
        eventually(lambda: node.get(f"{NAMESPACE}/{path}"))
    eventually(lambda: node.get(f"{NAMESPACE}/persistentvolumeclaims/data")["status"]["phase"], equals="Bound")
    for pod in sample_pods.PODS:
        node.send("POST", f"{NAMESPACE}/pods", pod)
    eventually(unsettled, START_SECONDS, equals={})


def observe(node, observer):
    return importlib.import_module(f"observers.{observer}").observe(node)


if __name__ == "__main__":
    command = {"start": start, "observe": observe, "get": Node.get}[sys.argv[1]]
    json.dump(command(Node(), *sys.argv[2:]), sys.stdout)
