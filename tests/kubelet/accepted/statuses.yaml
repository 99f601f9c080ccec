- reason: >-
    A container's status names its image as the spec does, and statuses keep the order of the spec. The API allows both,
    and scripts rely on them.
  different: ["pod *Statuses[*].image", pod unready containerStatuses order]
- reason: The kubelet of the recording ran on a containerd that does not report users or features.
  extra: ["pod *Statuses[*].user", node status.features*, node status.runtimeHandlers*]
  depends-on-machine: true
- reason: The sizes of huge pages depend on the processor.
  missing: [node status.*.hugepages-*]
  extra: [node status.*.hugepages-*]
  depends-on-machine: true
- reason: These messages are for people. Logship's name the agent or the cause, or have an older kubelet's wording.
  different:
    - "node status.conditions[*].message"
    - event * Normal Created
    - event unhealthy * Normal Killing
    - "event unready spec.containers{unknown-port} Warning Unhealthy"
- reason: The history has every change of a Node's conditions, so the agent records no Events about them.
  missing: [event node *]
- reason: An Event does not name the pod's resourceVersion, which the agent does not learn after its own reports.
  different: [event involvedObject]
- reason: Logship has no TTL controller, and sets the other annotation once the node has a CSI driver.
  missing:
    - node annotations node.alpha.kubernetes.io/ttl
    - node annotations volumes.kubernetes.io/controller-managed-attach-detach
- reason: The node also runs a master, opens tunnels, and declares its features as Kubernetes 1.36 does.
  extra:
    - node annotations node.logship/master-address
    - node labels node-role.kubernetes.io/control-plane
    - "node status.conditions[TunnelSupported].*"
    - node status.declaredFeatures
- reason: A pod's status has the totals of its resources, as in Kubernetes 1.36.
  extra: ["pod * allocatedResources", "pod * resources"]
