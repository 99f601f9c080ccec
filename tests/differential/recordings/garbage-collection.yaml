# Written by `tests/differential/run record garbage-collection`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 8dd4815a54f2f8e9
steps:

  create ConfigMap parent:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        name: parent
        namespace: diff-garbage-collection
        resourceVersion: <new version>
        uid: <uid of ConfigMap parent>
    code: 201
    warnings: []

  create ConfigMap child:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        finalizers:
        - example.com/hold
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:finalizers:
                .: {}
                v:"example.com/hold": {}
              f:ownerReferences:
                .: {}
                k:{"uid":"<uid of ConfigMap parent>"}: {}
          manager: differential
          operation: Update
          time: <time>
        name: child
        namespace: diff-garbage-collection
        ownerReferences:
        - apiVersion: v1
          kind: ConfigMap
          name: parent
          uid: <uid of ConfigMap parent>
        resourceVersion: <new version>
        uid: <uid of ConfigMap child>
    code: 201
    warnings: []

  delete with a wrong precondition:
    body:
      reason: Conflict
    code: 409
    warnings: []

  delete ConfigMap parent:
    body:
      apiVersion: v1
      details:
        kind: configmaps
        name: parent
        uid: <uid of ConfigMap parent>
      kind: Status
      metadata: {}
      status: Success
    code: 200
    warnings: []

  the finalizer holds the child:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        deletionGracePeriodSeconds: 0
        deletionTimestamp: <time>
        finalizers:
        - example.com/hold
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:finalizers:
                .: {}
                v:"example.com/hold": {}
              f:ownerReferences:
                .: {}
                k:{"uid":"<uid of ConfigMap parent>"}: {}
          manager: differential
          operation: Update
          time: <time>
        name: child
        namespace: diff-garbage-collection
        ownerReferences:
        - apiVersion: v1
          kind: ConfigMap
          name: parent
          uid: <uid of ConfigMap parent>
        resourceVersion: <new version>
        uid: <uid of ConfigMap child>
    code: 200
    warnings: []

  add a finalizer during the deletion:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: metadata.finalizers
          message: 'Forbidden: no new finalizers can be added if the object is being deleted, found new finalizers []string{"example.com/late"}'
          reason: FieldValueForbidden
        - field: metadata.finalizers
          message: 'Forbidden: no new finalizers can be added if the object is being deleted, found new finalizers []string{"example.com/late"}'
          reason: FieldValueForbidden
        kind: ConfigMap
        name: child
      kind: Status
      message: 'ConfigMap "child" is invalid: metadata.finalizers: Forbidden: no new finalizers can be added if the object is being deleted, found new finalizers []string{"example.com/late"}'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  remove the finalizer:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        deletionGracePeriodSeconds: 0
        deletionTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:ownerReferences:
                .: {}
                k:{"uid":"<uid of ConfigMap parent>"}: {}
          manager: differential
          operation: Update
          time: <time>
        name: child
        namespace: diff-garbage-collection
        ownerReferences:
        - apiVersion: v1
          kind: ConfigMap
          name: parent
          uid: <uid of ConfigMap parent>
        resourceVersion: <same version>
        uid: <uid of ConfigMap child>
    code: 200
    warnings: []

  wait ConfigMap child:
    code: 404
    warnings: []
