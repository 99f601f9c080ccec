# Written by `tests/differential/run record apply-conflicts`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: b45012f4579e4502
steps:

  first manager creates:
    body:
      apiVersion: v1
      data:
        color: red
        size: large
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:color: {}
              f:size: {}
          manager: first
          operation: Apply
          time: <time>
        name: shared
        namespace: diff-apply-conflicts
        resourceVersion: <new version>
        uid: <uid of ConfigMap shared>
    code: 201
    warnings: []

  first manager applies the same:
    body:
      apiVersion: v1
      data:
        color: red
        size: large
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:color: {}
              f:size: {}
          manager: first
          operation: Apply
          time: <time>
        name: shared
        namespace: diff-apply-conflicts
        resourceVersion: <same version>
        uid: <uid of ConfigMap shared>
    code: 200
    warnings: []

  second manager shares a field:
    body:
      apiVersion: v1
      data:
        color: red
        shape: round
        size: large
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:color: {}
              f:size: {}
          manager: first
          operation: Apply
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:color: {}
              f:shape: {}
          manager: second
          operation: Apply
          time: <time>
        name: shared
        namespace: diff-apply-conflicts
        resourceVersion: <new version>
        uid: <uid of ConfigMap shared>
    code: 200
    warnings: []

  second manager conflicts:
    body:
      apiVersion: v1
      code: 409
      details:
        causes:
        - field: .data.color
          message: conflict with "first"
          reason: FieldManagerConflict
      kind: Status
      message: 'Apply failed with 1 conflict: conflict with "first": .data.color'
      metadata: {}
      reason: Conflict
      status: Failure
    code: 409
    warnings: []

  second manager forces:
    body:
      apiVersion: v1
      data:
        color: blue
        shape: round
        size: large
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:size: {}
          manager: first
          operation: Apply
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:color: {}
              f:shape: {}
          manager: second
          operation: Apply
          time: <time>
        name: shared
        namespace: diff-apply-conflicts
        resourceVersion: <new version>
        uid: <uid of ConfigMap shared>
    code: 200
    warnings: []

  a patch takes a field:
    body:
      apiVersion: v1
      data:
        color: blue
        shape: square
        size: large
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:shape: {}
          manager: editor
          operation: Update
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:size: {}
          manager: first
          operation: Apply
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:color: {}
          manager: second
          operation: Apply
          time: <time>
        name: shared
        namespace: diff-apply-conflicts
        resourceVersion: <new version>
        uid: <uid of ConfigMap shared>
    code: 200
    warnings: []

  first manager gives up its fields:
    body:
      apiVersion: v1
      data:
        color: blue
        shape: square
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:shape: {}
          manager: editor
          operation: Update
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              f:color: {}
          manager: second
          operation: Apply
          time: <time>
        name: shared
        namespace: diff-apply-conflicts
        resourceVersion: <new version>
        uid: <uid of ConfigMap shared>
    code: 200
    warnings: []
