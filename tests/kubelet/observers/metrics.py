"""The families on each page of metrics, with their types and label names, and the cgroups that cAdvisor's describe."""
import collections

import exposition

PAGES = ("/metrics", "/metrics/cadvisor", "/metrics/probes", "/metrics/resource", "/metrics/slis")


def subject(labels):
    """Returns the kind of cgroup that a sample describes, by the labels with which queries tell them apart."""
    if "container" in labels:
        return "container"
    if "pod" in labels:
        return "sandbox" if "image" in labels else "pod"
    return "machine" if labels["id"] == "/" else "class"


def observe(node):
    types, labels = {}, collections.defaultdict(set)
    for page in PAGES:
        for sample in exposition.parse(node.endpoint(page)):
            key = f"{page} {sample.family}"
            if page == "/metrics/cadvisor" and "id" in sample.labels:
                key += f" of {subject(sample.labels)}"
            types[key] = sample.type
            labels[key] |= sample.labels.keys() - {"le", "quantile", "machine_id", "system_uuid"}  # IDs may be empty.
    return {key: " ".join([kind, *sorted(labels[key])]) for key, kind in types.items()}
