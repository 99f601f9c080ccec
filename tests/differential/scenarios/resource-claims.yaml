about: Claims are generated from templates, reserved for bound pods and released. The steps take the scheduler's part.
defaults: {compare: [body.kind]}
steps:
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: job}
      spec:
        schedulerName: none
        resourceClaims: [{name: gpu, resourceClaimTemplateName: one}]
        containers: [{name: app, image: "app:1", resources: {claims: [{name: gpu}]}}]
  - wait: v1 Event
    query: {fieldSelector: reason=FailedResourceClaimCreation}
    count: 1
    compare: ["body.items[0].message", "body.items[0].source", "body.items[0].type"]
  - create:
      apiVersion: resource.k8s.io/v1
      kind: ResourceClaimTemplate
      metadata: {name: one}
      spec:
        metadata: {labels: {team: a}, annotations: {note: b}}
        spec: &spec {devices: {requests: [{name: r, exactly: {deviceClassName: gpu}}]}}
  - wait: v1 Pod job
    until: {"body.status.resourceClaimStatuses[0].name": gpu}
  - list: resource.k8s.io/v1 ResourceClaim
    count: 1
    compare: ["body.items[0].metadata.generateName", "body.items[0].metadata.labels", "body.items[0].spec",
              "body.items[0].metadata.annotations", "body.items[0].metadata.ownerReferences[0].controller",
              "body.items[0].status"]
  - patch: v1 Pod job/status
    name: invalid claim statuses
    merge: {status: {resourceClaimStatuses: [{name: other}, {name: gpu, resourceClaimName: A}]}}
    refused: true
    compare: body.details.causes
  - patch: v1 Pod job/status
    merge: {status: {phase: Succeeded}}
  - wait: resource.k8s.io/v1 ResourceClaim
    count: 0
  - create:
      apiVersion: resource.k8s.io/v1
      kind: ResourceClaim
      metadata: {name: shared, finalizers: [resource.kubernetes.io/delete-protection]}
      spec: *spec
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: bound}
      spec:
        nodeName: nowhere
        resourceClaims: [{name: gpu, resourceClaimName: shared}]
        containers: [{name: app, image: "app:1"}]
  - patch: resource.k8s.io/v1 ResourceClaim shared/status
    name: allocate with admin access
    merge: {status: {allocation: {devices: {results: [{request: r, driver: d.io, pool: p, device: a, adminAccess: true}]}}}}
    refused: true
    compare: [body.message, body.details.causes]
  - patch: resource.k8s.io/v1 ResourceClaim shared/status
    name: allocate once
    merge: &allocated
      status:
        allocation: {devices: {results: [{request: r, driver: d.io, pool: p, device: a}]}}
        devices: [{driver: d.io, pool: p, device: a}]
  - wait: resource.k8s.io/v1 ResourceClaim shared
    name: reserved
    until: {"body.status.reservedFor[0].name": bound}
    compare: body.status.reservedFor
  - delete: v1 Pod bound
    options: {gracePeriodSeconds: 0}
  - wait: resource.k8s.io/v1 ResourceClaim shared
    name: released
    until: {body.metadata.finalizers: null}
    compare: body.status
  - patch: resource.k8s.io/v1 ResourceClaim shared/status
    name: allocate again
    merge: *allocated
  - patch: resource.k8s.io/v1 ResourceClaim shared/status
    name: deallocate
    merge: {status: {allocation: null}}
    compare: body.status
  - create:
      apiVersion: resource.k8s.io/v1
      kind: ResourceClaim
      metadata: {name: admin}
      spec: &admin {devices: {requests: [{name: r, exactly: {deviceClassName: gpu, adminAccess: true}}]}}
    refused: true
    compare: [body.message, body.details.causes]
  - create: {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: admin}, spec: {spec: *admin}}
    refused: true
    compare: [body.message, body.details.causes]
  - patch: v1 Namespace ${namespace}
    merge: {metadata: {labels: {resource.kubernetes.io/admin-access: "true"}}}
  - create: {apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: allowed}, spec: *admin}
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: unknown}
      spec:
        resourceClaims: [{name: gpu, resourceClaimName: shared}]
        containers: [{name: app, image: "app:1", resources: {claims: [{name: other}]}}]
    refused: true
    compare: ["body.details.causes[*].field", "body.details.causes[*].reason"]
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: twice}
      spec:
        resourceClaims: [{name: gpu, resourceClaimName: shared}]
        containers: [{name: app, image: "app:1", resources: {claims: [{name: gpu}, {name: gpu, request: r}]}}]
    refused: true
    compare: body.details.causes
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: parts}
      spec:
        resourceClaims: [{name: gpu, resourceClaimName: shared}]
        containers: [{name: app, image: "app:1", resources: {claims: [{name: gpu, request: a}, {name: gpu, request: b}]}}]
    dryRun: true
