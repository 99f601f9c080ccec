# Written by `tests/differential/run record device-validation`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 09076b53e8faef40
steps:

  create DeviceClass selectors:
    body:
      details:
        causes:
        - field: spec.selectors[3].cel.expression
          reason: FieldValueInvalid
        - field: spec.selectors[4].cel.expression
          reason: FieldValueInvalid
        - field: spec.selectors[5].cel.expression
          reason: FieldValueInvalid
        - field: spec.selectors[6].cel.expression
          reason: FieldValueForbidden
    code: 422
    warnings: []

  create ResourceClaim gpu:
    body:
      spec:
        devices:
          requests:
          - exactly:
              allocationMode: ExactCount
              count: 1
              deviceClassName: gpu
            name: r
    code: 201
    warnings: []

  allocate:
    body:
      kind: ResourceClaim
    code: 200
    warnings: []

  data that is no object:
    body:
      details:
        causes:
        - field: status.devices[0].data
          reason: FieldValueInvalid
    code: 422
    warnings: []

  a device twice:
    body:
      details:
        causes:
        - reason: FieldValueDuplicate
    code: 422
    warnings: []

  delete ResourceClaim gpu:
    body:
      kind: ResourceClaim
    code: 200
    warnings: []

  reserve while deleted:
    body:
      details:
        causes:
        - field: status.reservedFor
          reason: FieldValueForbidden
    code: 422
    warnings: []

  deallocate:
    body:
      status: {}
    code: 200
    warnings: []

  patch ResourceClaim gpu:
    body:
      kind: ResourceClaim
    code: 200
    warnings: []
