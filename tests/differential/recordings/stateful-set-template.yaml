# Written by `tests/differential/run record stateful-set-template`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: c8f8603ab1cc2594
steps:

  create StatefulSet db:
    body:
      kind: StatefulSet
    code: 201
    warnings:
    - '299 - "spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended"'

  a port name that is too long:
    body:
      details:
        causes:
        - field: spec.template.spec.containers[0].ports[0].name
          message: 'Invalid value: "prometheus-metrics": must be no more than 15 characters'
          reason: FieldValueInvalid
      reason: Invalid
    code: 422
    warnings: []

  a mount without a volume:
    body:
      details:
        causes:
        - field: spec.template.spec.containers[0].volumeMounts[0].name
          message: 'Not found: "date"'
          reason: FieldValueNotFound
      reason: Invalid
    code: 422
    warnings: []

  an incomplete claim template:
    body:
      details:
        causes:
        - field: spec.volumeClaimTemplates[0].spec.accessModes
          message: 'Required value: at least 1 access mode is required'
          reason: FieldValueRequired
        - field: spec.volumeClaimTemplates[0].spec.resources[storage]
          message: Required value
          reason: FieldValueRequired
      reason: Invalid
    code: 422
    warnings: []

  an invalid service name:
    body:
      details:
        causes:
        - field: spec.serviceName
          message: 'Invalid value: "a.b": must not contain dots'
          reason: FieldValueInvalid
      reason: Invalid
    code: 422
    warnings: []
