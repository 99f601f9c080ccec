# Written by `tests/differential/run record lists-and-watches`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: b39b5b625016ad30
steps:

  create ConfigMap a:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        labels:
          tier: web
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:labels:
                .: {}
                f:tier: {}
          manager: differential
          operation: Update
          time: <time>
        name: a
        namespace: diff-lists-and-watches
        resourceVersion: <new version>
        uid: <uid of ConfigMap a>
    code: 201
    warnings: []

  create ConfigMap b:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        labels:
          tier: db
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:labels:
                .: {}
                f:tier: {}
          manager: differential
          operation: Update
          time: <time>
        name: b
        namespace: diff-lists-and-watches
        resourceVersion: <new version>
        uid: <uid of ConfigMap b>
    code: 201
    warnings: []

  create ConfigMap c:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        labels:
          tier: web
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:labels:
                .: {}
                f:tier: {}
          manager: differential
          operation: Update
          time: <time>
        name: c
        namespace: diff-lists-and-watches
        resourceVersion: <new version>
        uid: <uid of ConfigMap c>
    code: 201
    warnings: []

  select by label:
    body:
      apiVersion: v1
      items:
      - metadata:
          creationTimestamp: <time>
          labels:
            tier: web
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: a
          namespace: diff-lists-and-watches
          resourceVersion: <same version>
          uid: <uid of ConfigMap a>
      - metadata:
          creationTimestamp: <time>
          labels:
            tier: web
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: c
          namespace: diff-lists-and-watches
          resourceVersion: <same version>
          uid: <uid of ConfigMap c>
      kind: ConfigMapList
      metadata:
        resourceVersion: <version>
    code: 200
    warnings: []

  select by field:
    body:
      apiVersion: v1
      items:
      - metadata:
          creationTimestamp: <time>
          labels:
            tier: db
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: b
          namespace: diff-lists-and-watches
          resourceVersion: <same version>
          uid: <uid of ConfigMap b>
      kind: ConfigMapList
      metadata:
        resourceVersion: <version>
    code: 200
    warnings: []

  select by an unsupported field:
    body:
      apiVersion: v1
      code: 400
      kind: Status
      message: '"data.color" is not a known field selector: only "metadata.name", "metadata.namespace"'
      metadata: {}
      reason: BadRequest
      status: Failure
    code: 400
    warnings: []

  first page:
    body:
      apiVersion: v1
      items:
      - metadata:
          creationTimestamp: <time>
          labels:
            tier: web
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: a
          namespace: diff-lists-and-watches
          resourceVersion: <same version>
          uid: <uid of ConfigMap a>
      - metadata:
          creationTimestamp: <time>
          labels:
            tier: db
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: b
          namespace: diff-lists-and-watches
          resourceVersion: <same version>
          uid: <uid of ConfigMap b>
      kind: ConfigMapList
      metadata:
        continue: <continue>
        resourceVersion: <version>
    code: 200
    warnings: []

  last page:
    body:
      apiVersion: v1
      items:
      - metadata:
          creationTimestamp: <time>
          labels:
            tier: web
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: c
          namespace: diff-lists-and-watches
          resourceVersion: <same version>
          uid: <uid of ConfigMap c>
      kind: ConfigMapList
      metadata:
        resourceVersion: <version>
    code: 200
    warnings: []

  only metadata:
    body:
      apiVersion: meta.k8s.io/v1
      items:
      - apiVersion: meta.k8s.io/v1
        kind: PartialObjectMetadata
        metadata:
          creationTimestamp: <time>
          labels:
            tier: db
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: b
          namespace: diff-lists-and-watches
          resourceVersion: <same version>
          uid: <uid of ConfigMap b>
      kind: PartialObjectMetadataList
      metadata:
        resourceVersion: <version>
    code: 200
    warnings: []

  move one out of the selection:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        labels:
          tier: db
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:labels:
                .: {}
                f:tier: {}
          manager: differential
          operation: Update
          time: <time>
        name: c
        namespace: diff-lists-and-watches
        resourceVersion: <new version>
        uid: <uid of ConfigMap c>
    code: 200
    warnings: []

  delete a collection:
    body:
      apiVersion: v1
      items:
      - metadata:
          creationTimestamp: <time>
          labels:
            tier: web
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: a
          namespace: diff-lists-and-watches
          resourceVersion: <same version>
          uid: <uid of ConfigMap a>
      kind: ConfigMapList
      metadata:
        resourceVersion: <version>
    code: 200
    warnings: []

  watch ConfigMap:
    body:
    - object:
        apiVersion: v1
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          labels:
            tier: web
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: c
          namespace: diff-lists-and-watches
          resourceVersion: <earlier version>
          uid: <uid of ConfigMap c>
      type: ADDED
    - object:
        apiVersion: v1
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          labels:
            tier: web
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: c
          namespace: diff-lists-and-watches
          resourceVersion: <same version>
          uid: <uid of ConfigMap c>
      type: DELETED
    - object:
        apiVersion: v1
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          labels:
            tier: web
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:labels:
                  .: {}
                  f:tier: {}
            manager: differential
            operation: Update
            time: <time>
          name: a
          namespace: diff-lists-and-watches
          resourceVersion: <new version>
          uid: <uid of ConfigMap a>
      type: DELETED
    code: 200
    warnings: []
