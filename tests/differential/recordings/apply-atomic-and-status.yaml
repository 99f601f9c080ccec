# Written by `tests/differential/run record apply-atomic-and-status`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 4b382728f0ba5d4d
steps:

  old selector:
    body:
      metadata:
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:ports:
                k:{"port":80,"protocol":"TCP"}:
                  .: {}
                  f:port: {}
              f:selector: {}
          manager: first
          operation: Apply
          time: <time>
      spec:
        selector:
          app: old
          tier: web
      status:
        loadBalancer: {}
    code: 201
    warnings: []

  another selector conflicts:
    body:
      apiVersion: v1
      code: 409
      details:
        causes:
        - field: .spec.selector
          message: conflict with "first"
          reason: FieldManagerConflict
      kind: Status
      message: 'Apply failed with 1 conflict: conflict with "first": .spec.selector'
      metadata: {}
      reason: Conflict
      status: Failure
    code: 409
    warnings: []

  another selector is forced:
    body:
      metadata:
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:ports:
                k:{"port":80,"protocol":"TCP"}:
                  .: {}
                  f:port: {}
          manager: first
          operation: Apply
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:selector: {}
          manager: second
          operation: Apply
          time: <time>
      spec:
        selector:
          name: new
      status:
        loadBalancer: {}
    code: 200
    warnings: []

  the same manifest as a status:
    body:
      metadata:
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:ports:
                k:{"port":80,"protocol":"TCP"}:
                  .: {}
                  f:port: {}
          manager: first
          operation: Apply
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:selector: {}
          manager: second
          operation: Apply
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:status:
              f:conditions:
                k:{"type":"Seen"}:
                  .: {}
                  f:lastTransitionTime: {}
                  f:message: {}
                  f:reason: {}
                  f:status: {}
                  f:type: {}
          manager: third
          operation: Apply
          subresource: status
          time: <time>
      spec:
        selector:
          name: new
      status:
        conditions:
        - lastTransitionTime: '2020-01-01T00:00:00Z'
          message: seen
          reason: Test
          status: 'True'
          type: Seen
        loadBalancer: {}
    code: 200
    warnings: []

  apply Secret login:
    body:
      apiVersion: v1
      data:
        user: YW5u
      kind: Secret
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:stringData:
              f:user: {}
          manager: first
          operation: Apply
          time: <time>
        name: login
        namespace: diff-apply-atomic-and-status
        resourceVersion: <new version>
        uid: <uid of Secret login>
      type: Opaque
    code: 201
    warnings: []
