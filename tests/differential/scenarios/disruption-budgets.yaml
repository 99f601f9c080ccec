about: A PodDisruptionBudget says in a condition whether it allows a disruption, and why not.
steps:
  - create:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web}
      spec: {minAvailable: 0, selector: {matchLabels: {app: web}}}
    compare: body.spec
  - name: without pods
    wait: policy/v1 PodDisruptionBudget web
    until: {body.status.observedGeneration: 1}
    compare: body.status
  - list: v1 Event
    query: {fieldSelector: reason=NoPods}
    count: 1
    compare: ["body.items[*].type", "body.items[*].message", "body.items[*].reportingComponent"]
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: web, labels: {app: web}}
      spec: {schedulerName: none, containers: [{name: app, image: "app:1"}]}
    compare: body.kind
  - patch: v1 Pod web/status
    merge: {status: {phase: Running, conditions: [{type: Ready, status: "True"}]}}
    compare: body.kind
  - name: with a ready pod
    wait: policy/v1 PodDisruptionBudget web
    until: {body.status.currentHealthy: 1}
    compare: body.status
  - patch: policy/v1 PodDisruptionBudget web
    merge: {spec: {minAvailable: null, maxUnavailable: 1}}
    compare: body.spec
  - name: with a pod that has no controller
    wait: policy/v1 PodDisruptionBudget web
    until: {body.status.observedGeneration: 2}
    compare: body.status
  - create: {apiVersion: v1, kind: ConfigMap, metadata: {name: owner}}
    save: owner
    compare: body.kind
  - patch: v1 Pod web
    merge:
      metadata:
        ownerReferences:
          - {apiVersion: v1, kind: ConfigMap, name: owner, uid: "${owner.body.metadata.uid}", controller: true}
    compare: body.kind
  - name: with a controller that has no scale
    wait: policy/v1 PodDisruptionBudget web
    until: {"body.status.conditions[type=DisruptionAllowed].reason": SyncFailed}
    compare: body.status
  - create: {apiVersion: policy/v1, kind: Eviction, metadata: {name: web}}
    at: v1 Pod web/eviction
    refused: true
    compare: [body.message, body.details.causes]
