about: The objects that every cluster has.
steps:
  - request: GET /api/v1/namespaces/default/services/kubernetes
    compare: [body.metadata.labels, body.spec, body.status]
    omit: body.spec.ports[*].targetPort
  - {get: flowcontrol.apiserver.k8s.io/v1 FlowSchema probes, compare: body.spec}
  - {get: flowcontrol.apiserver.k8s.io/v1 FlowSchema system-leader-election, compare: body.spec}
  - {get: flowcontrol.apiserver.k8s.io/v1 FlowSchema system-node-high, compare: body.spec}
  - {get: flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration exempt, compare: body.spec}
  - {get: flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration catch-all, compare: body.spec}
  - {get: flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration node-high, compare: body.spec}
  - {get: flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration system, compare: body.spec}
  - {get: flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration workload-low, compare: body.spec}
  - {get: apiregistration.k8s.io/v1 APIService v1.resource.k8s.io, compare: body.spec}
