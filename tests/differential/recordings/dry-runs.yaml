# Written by `tests/differential/run record dry-runs`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 1d9b7e75e8fb000d
steps:

  create ConfigMap note:
    body:
      apiVersion: v1
      data:
        text: one
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:text: {}
          manager: differential
          operation: Update
          time: <time>
        name: note
        namespace: diff-dry-runs
        resourceVersion: <new version>
        uid: <uid of ConfigMap note>
    code: 201
    warnings: []

  dry run of a patch:
    body:
      apiVersion: v1
      data:
        text: two
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:text: {}
          manager: differential
          operation: Update
          time: <time>
        name: note
        namespace: diff-dry-runs
        resourceVersion: <same version>
        uid: <uid of ConfigMap note>
    code: 200
    warnings: []

  dry run of a deletion:
    body:
      apiVersion: v1
      details:
        kind: configmaps
        name: note
        uid: <uid of ConfigMap note>
      kind: Status
      metadata: {}
      status: Success
    code: 200
    warnings: []

  it is unchanged:
    body:
      apiVersion: v1
      data:
        text: one
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:text: {}
          manager: differential
          operation: Update
          time: <time>
        name: note
        namespace: diff-dry-runs
        resourceVersion: <same version>
        uid: <uid of ConfigMap note>
    code: 200
    warnings: []

  dry run of a creation:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        generateName: draft-
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:generateName: {}
          manager: differential
          operation: Update
          time: <time>
        name: draft-<generated>
        namespace: diff-dry-runs
        uid: <uid of ConfigMap draft-<generated>>
    code: 201
    warnings: []

  it was not created:
    body:
      apiVersion: v1
      code: 404
      details:
        kind: configmaps
        name: draft-<generated>
      kind: Status
      message: configmaps "draft-<generated>" not found
      metadata: {}
      reason: NotFound
      status: Failure
    code: 404
    warnings: []
