# Written by `tests/differential/run record secrets`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 17edcde6de24c7f3
steps:

  create Secret login:
    body:
      apiVersion: v1
      data:
        user: YW5u
        word: bmV3
      kind: Secret
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:user: {}
              f:word: {}
            f:type: {}
          manager: differential
          operation: Update
          time: <time>
        name: login
        namespace: diff-secrets
        resourceVersion: <new version>
        uid: <uid of Secret login>
      type: Opaque
    code: 201
    warnings: []

  a TLS Secret without its key:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: data[tls.key]
          message: Required value
          reason: FieldValueRequired
        kind: Secret
        name: tls
      kind: Status
      message: 'Secret "tls" is invalid: data[tls.key]: Required value'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  a TLS Secret without a certificate in it:
    code: 201
    warnings:
    - '299 - "tls: failed to find any PEM data in certificate input"'

  change the type:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: type
          message: 'Invalid value: "example.com/other": field is immutable'
          reason: FieldValueInvalid
        kind: Secret
        name: login
      kind: Status
      message: 'Secret "login" is invalid: type: Invalid value: "example.com/other": field is immutable'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  make it immutable:
    body:
      apiVersion: v1
      data:
        user: YW5u
        word: bmV3
      immutable: true
      kind: Secret
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:user: {}
              f:word: {}
            f:immutable: {}
            f:type: {}
          manager: differential
          operation: Update
          time: <time>
        name: login
        namespace: diff-secrets
        resourceVersion: <new version>
        uid: <uid of Secret login>
      type: Opaque
    code: 200
    warnings: []

  change immutable data:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: data
          message: 'Forbidden: field is immutable when `immutable` is set'
          reason: FieldValueForbidden
        kind: Secret
        name: login
      kind: Status
      message: 'Secret "login" is invalid: data: Forbidden: field is immutable when `immutable` is set'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  get Secret login:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: 'Used to facilitate programmatic handling of secret data. More info: https://kubernetes.io/docs/concepts/configuration/secret/#secret-types'
        format: ''
        name: Type
        priority: 0
        type: string
      - description: Data contains the secret data. Each key must consist of alphanumeric characters, '-', '_' or '.'. The serialized form of the secret data is a base64 encoded string, representing the arbitrary (possibly non-string) data value here. Described in https://tools.ietf.org/html/rfc4648#section-4
        format: ''
        name: Data
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - login
        - Opaque
        - 2
        - <duration>
        object:
          apiVersion: meta.k8s.io/v1
          kind: PartialObjectMetadata
          metadata:
            creationTimestamp: <time>
            managedFields:
            - apiVersion: v1
              fieldsType: FieldsV1
              fieldsV1:
                f:data:
                  .: {}
                  f:user: {}
                  f:word: {}
                f:immutable: {}
                f:type: {}
              manager: differential
              operation: Update
              time: <time>
            name: login
            namespace: diff-secrets
            resourceVersion: <same version>
            uid: <uid of Secret login>
    code: 200
    warnings: []
