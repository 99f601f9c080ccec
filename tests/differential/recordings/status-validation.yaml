# Written by `tests/differential/run record status-validation`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 6ce3d267642d4f94
steps:

  a job of another controller:
    body:
      kind: Job
    code: 201
    warnings: []

  progress:
    body:
      kind: Job
    code: 200
    warnings: []

  fewer successes:
    body:
      details:
        causes:
        - field: status.succeeded
      reason: Invalid
    code: 422
    warnings: []

  an index beyond the completions:
    body:
      details:
        causes:
        - field: status.completedIndexes
      reason: Invalid
    code: 422
    warnings: []

  an index that has failed and succeeded:
    body:
      details:
        causes:
        - field: status.failedIndexes
      reason: Invalid
    code: 422
    warnings: []

  another start:
    body:
      details:
        causes:
        - field: status.startTime
      reason: Invalid
    code: 422
    warnings: []

  an end before the start:
    body:
      details:
        causes:
        - field: status.completionTime
      reason: Invalid
    code: 422
    warnings: []

  a pod:
    body:
      kind: Pod
    code: 201
    warnings: []

  its container ends:
    body:
      kind: Pod
    code: 200
    warnings: []

  its container runs again:
    body:
      details:
        causes:
        - field: status.containerStatuses[0].state
      reason: Invalid
    code: 422
    warnings: []

  an invalid address:
    body:
      details:
        causes:
        - field: status.podIPs[0]
      reason: Invalid
    code: 422
    warnings: []

  another class of quality:
    body:
      details:
        causes:
        - field: status.qosClass
      reason: Invalid
    code: 422
    warnings: []

  an invalid condition:
    body:
      details:
        causes:
        - field: status.conditions[0].Type
      reason: Invalid
    code: 422
    warnings: []

  a budget:
    body:
      kind: PodDisruptionBudget
    code: 201
    warnings: []

  a condition without a reason:
    body:
      details:
        causes:
        - field: status.conditions[0].reason
      reason: Invalid
    code: 422
    warnings: []

  a namespace that only claims to end:
    body:
      details:
        causes:
        - field: status.Phase
      reason: Invalid
    code: 422
    warnings: []

  a signing request with any name:
    body:
      kind: CertificateSigningRequest
    code: 201
    warnings: []

  approve through the status:
    body:
      details:
        causes:
        - field: status.conditions
      reason: Invalid
    code: 422
    warnings: []

  a certificate that is none:
    body:
      details:
        causes:
        - field: status.certificate
      reason: Invalid
    code: 422
    warnings: []

  sign through the approval:
    body:
      status:
        conditions:
        - lastTransitionTime: <time>
          lastUpdateTime: <time>
          status: 'True'
          type: Approved
    code: 200
    warnings: []

  a request that cannot be read:
    body:
      details:
        causes:
        - field: spec.request
      reason: Invalid
    code: 422
    warnings: []
