# Written by `tests/differential/run record bad-requests`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: ba7efcf03bb4a900
steps:

  unknown resource:
    body:
      apiVersion: v1
      code: 404
      details: {}
      kind: Status
      message: the server could not find the requested resource
      metadata: {}
      reason: NotFound
      status: Failure
    code: 404
    warnings: []

  method that a collection does not have:
    body:
      apiVersion: v1
      code: 405
      details: {}
      kind: Status
      message: the server does not allow this method on the requested resource
      metadata: {}
      reason: MethodNotAllowed
      status: Failure
    code: 405
    warnings: []

  unknown media type:
    body:
      apiVersion: v1
      code: 415
      kind: Status
      message: 'the body of the request was in an unknown format - accepted media types include: application/json, application/yaml, application/vnd.kubernetes.protobuf'
      metadata: {}
      reason: UnsupportedMediaType
      status: Failure
    code: 415
    warnings: []

  body in YAML:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        name: from-yaml
        namespace: diff-bad-requests
        resourceVersion: <new version>
        uid: <uid of ConfigMap from-yaml>
    code: 201
    warnings: []

  another namespace in the body:
    body:
      apiVersion: v1
      code: 400
      kind: Status
      message: the namespace of the provided object does not match the namespace sent on the request
      metadata: {}
      reason: BadRequest
      status: Failure
    code: 400
    warnings: []

  another name in the body:
    body:
      apiVersion: v1
      code: 400
      kind: Status
      message: the name of the object (other) does not match the name on the URL (from-yaml)
      metadata: {}
      reason: BadRequest
      status: Failure
    code: 400
    warnings: []

  no name:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: metadata.name
          message: 'Required value: name or generateName is required'
          reason: FieldValueRequired
        kind: ConfigMap
      kind: Status
      message: 'ConfigMap "" is invalid: metadata.name: Required value: name or generateName is required'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  invalid name:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: metadata.name
          message: 'Invalid value: "Not_Valid": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'
          reason: FieldValueInvalid
        kind: ConfigMap
        name: Not_Valid
      kind: Status
      message: 'ConfigMap "Not_Valid" is invalid: metadata.name: Invalid value: "Not_Valid": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  unknown field:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        name: typo
        namespace: diff-bad-requests
        resourceVersion: <new version>
        uid: <uid of ConfigMap typo>
    code: 201
    warnings:
    - 299 - "unknown field \"date\""

  unknown field with strict validation:
    body:
      apiVersion: v1
      code: 400
      kind: Status
      message: 'ConfigMap in version "v1" cannot be handled as a ConfigMap: strict decoding error: unknown field "date"'
      metadata: {}
      reason: BadRequest
      status: Failure
    code: 400
    warnings: []
