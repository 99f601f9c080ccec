# Written by `tests/differential/run record pod-validation`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 84f3204a22f1a4e5
steps:

  no containers:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.containers
          message: Required value
          reason: FieldValueRequired
        kind: Pod
        name: p
      kind: Status
      message: 'Pod "p" is invalid: spec.containers: Required value'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  two containers with one name:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.containers[1].name
          message: 'Duplicate value: "a"'
          reason: FieldValueDuplicate
        kind: Pod
        name: p
      kind: Status
      message: 'Pod "p" is invalid: spec.containers[1].name: Duplicate value: "a"'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  port out of range:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.containers[0].ports[0].containerPort
          message: 'Invalid value: 70000: must be between 1 and 65535, inclusive'
          reason: FieldValueInvalid
        kind: Pod
        name: p
      kind: Status
      message: 'Pod "p" is invalid: spec.containers[0].ports[0].containerPort: Invalid value: 70000: must be between 1 and 65535, inclusive'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  mount without a volume:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.containers[0].volumeMounts[0].name
          message: 'Not found: "data"'
          reason: FieldValueNotFound
        kind: Pod
        name: p
      kind: Status
      message: 'Pod "p" is invalid: spec.containers[0].volumeMounts[0].name: Not found: "data"'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  request above the limit:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.containers[0].resources.requests
          message: 'Invalid value: "2": must be less than or equal to cpu limit of 1'
          reason: FieldValueInvalid
        kind: Pod
        name: p
      kind: Status
      message: 'Pod "p" is invalid: spec.containers[0].resources.requests: Invalid value: "2": must be less than or equal to cpu limit of 1'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  unknown restart policy:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.restartPolicy
          message: 'Unsupported value: "Maybe": supported values: "Always", "OnFailure", "Never"'
          reason: FieldValueNotSupported
        kind: Pod
        name: p
      kind: Status
      message: 'Pod "p" is invalid: spec.restartPolicy: Unsupported value: "Maybe": supported values: "Always", "OnFailure", "Never"'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []
