# Written by `tests/differential/run record resource-claims`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 6cf446e9a7a791f6
steps:

  create Pod job:
    body:
      kind: Pod
    code: 201
    warnings: []

  wait Event:
    body:
      items:
      - message: 'PodResourceClaim gpu: resource claim template "one": resourceclaimtemplate.resource.k8s.io "one" not found'
        source:
          component: resource_claim
        type: Warning
    code: 200
    warnings: []

  create ResourceClaimTemplate one:
    body:
      kind: ResourceClaimTemplate
    code: 201
    warnings: []

  wait Pod job:
    body:
      kind: Pod
    code: 200
    warnings: []

  list ResourceClaim:
    body:
      items:
      - metadata:
          annotations:
            note: b
            resource.kubernetes.io/pod-claim-name: gpu
          generateName: job-gpu-
          labels:
            team: a
          ownerReferences:
          - controller: true
        spec:
          devices:
            requests:
            - exactly:
                allocationMode: ExactCount
                count: 1
                deviceClassName: gpu
              name: r
        status: {}
    code: 200
    warnings: []

  invalid claim statuses:
    body:
      details:
        causes:
        - field: status.resourceClaimStatuses[0].name
          message: 'Invalid value: "other": must match the name of an entry in `spec.resourceClaims`'
          reason: FieldValueInvalid
        - field: status.resourceClaimStatuses[1].name
          message: 'Invalid value: "A": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'
          reason: FieldValueInvalid
    code: 422
    warnings: []

  patch Pod job/status:
    body:
      kind: Pod
    code: 200
    warnings: []

  wait ResourceClaim:
    body:
      kind: ResourceClaimList
    code: 200
    warnings: []

  create ResourceClaim shared:
    body:
      kind: ResourceClaim
    code: 201
    warnings: []

  create Pod bound:
    body:
      kind: Pod
    code: 201
    warnings: []

  allocate with admin access:
    body:
      details:
        causes:
        - field: status.allocation.devices.results[0].adminAccess
          message: 'Forbidden: admin access to devices requires the `resource.kubernetes.io/admin-access: true` label on the containing namespace'
          reason: FieldValueForbidden
      message: 'ResourceClaim.resource.k8s.io "shared" is invalid: status.allocation.devices.results[0].adminAccess: Forbidden: admin access to devices requires the `resource.kubernetes.io/admin-access: true` label on the containing namespace'
    code: 422
    warnings: []

  allocate once:
    body:
      kind: ResourceClaim
    code: 200
    warnings: []

  reserved:
    body:
      status:
        reservedFor:
        - name: bound
          resource: pods
          uid: <uid of Pod bound>
    code: 200
    warnings: []

  delete Pod bound:
    body:
      kind: Pod
    code: 200
    warnings: []

  released:
    body:
      status: {}
    code: 200
    warnings: []

  allocate again:
    body:
      kind: ResourceClaim
    code: 200
    warnings: []

  deallocate:
    body:
      status: {}
    code: 200
    warnings: []

  create ResourceClaim admin:
    body:
      details:
        causes:
        - field: spec.devices.requests[0].adminAccess
          message: 'Forbidden: admin access to devices requires the `resource.kubernetes.io/admin-access: true` label on the containing namespace'
          reason: FieldValueForbidden
      message: 'ResourceClaim.resource.k8s.io "admin" is invalid: spec.devices.requests[0].adminAccess: Forbidden: admin access to devices requires the `resource.kubernetes.io/admin-access: true` label on the containing namespace'
    code: 422
    warnings: []

  create ResourceClaimTemplate admin:
    body:
      details:
        causes:
        - field: spec.devices.requests[0].adminAccess
          message: 'Forbidden: admin access to devices requires the `resource.kubernetes.io/admin-access: true` label on the containing namespace'
          reason: FieldValueForbidden
      message: 'ResourceClaimTemplate.resource.k8s.io "admin" is invalid: spec.devices.requests[0].adminAccess: Forbidden: admin access to devices requires the `resource.kubernetes.io/admin-access: true` label on the containing namespace'
    code: 422
    warnings: []

  patch Namespace ${namespace}:
    body:
      kind: Namespace
    code: 200
    warnings: []

  create ResourceClaim allowed:
    body:
      kind: ResourceClaim
    code: 201
    warnings: []

  create Pod unknown:
    body:
      details:
        causes:
        - field: spec.containers[0].resources.claims[0]
          reason: FieldValueNotFound
    code: 422
    warnings: []

  create Pod twice:
    body:
      details:
        causes:
        - field: spec.containers[0].resources.claims[1]
          message: 'Duplicate value: "gpu"'
          reason: FieldValueDuplicate
    code: 422
    warnings: []

  create Pod parts:
    body:
      kind: Pod
    code: 201
    warnings: []
