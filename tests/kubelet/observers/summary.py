"""The fields of /stats/summary with their types, and the pods, containers and volumes that it lists."""
import re


def name_of(item):
    return re.sub(r"^kube-api-access-.*", "kube-api-access", item.get("podRef", item)["name"])


def fields(value, path):
    """Yields the paths without the names of list items, so that a field appears once for all pods."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from fields(item, f"{path}.{key}" if path else key)
    elif isinstance(value, list):
        for item in value:
            yield from fields(item, f"{path}[]")
    else:
        yield path, "string" if isinstance(value, str) else "number"


def sections(item):
    """Pressure and swap are left out, because they depend on the kernel."""
    return " ".join(sorted(item.keys() - {"io", "swap"}))


def observe(node):
    summary = node.endpoint("/stats/summary")
    found = dict(fields(summary, ""))
    for pod in summary["pods"]:
        found[f"pod {name_of(pod)}"] = sections(pod)
        for kind in ("containers", "volume"):
            found |= {f"pod {name_of(pod)}: {kind} {name_of(item)}": sections(item) for item in pod.get(kind, [])}
    brief = node.endpoint("/stats/summary?only_cpu_and_memory=true")
    pod, = (pod for pod in brief["pods"] if name_of(pod) == "app")  # A pod that waits has no containers.
    for kind, item in ("node", brief["node"]), ("pod", pod), ("container", pod["containers"][0]):
        found[f"only_cpu_and_memory: {kind}"] = sections(item)
    return found
