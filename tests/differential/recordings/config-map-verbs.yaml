# Written by `tests/differential/run record config-map-verbs`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 818935b5a5e920f3
steps:

  create ConfigMap settings:
    body:
      apiVersion: v1
      binaryData:
        logo: AAEC
      data:
        color: red
        size: large
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        labels:
          app: shop
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:binaryData:
              .: {}
              f:logo: {}
            f:data:
              .: {}
              f:color: {}
              f:size: {}
            f:metadata:
              f:labels:
                .: {}
                f:app: {}
          manager: differential
          operation: Update
          time: <time>
        name: settings
        namespace: diff-config-map-verbs
        resourceVersion: <new version>
        uid: <uid of ConfigMap settings>
    code: 201
    warnings: []

  create it again:
    body:
      apiVersion: v1
      code: 409
      details:
        kind: configmaps
        name: settings
      kind: Status
      message: configmaps "settings" already exists
      metadata: {}
      reason: AlreadyExists
      status: Failure
    code: 409
    warnings: []

  get ConfigMap settings:
    body:
      apiVersion: v1
      binaryData:
        logo: AAEC
      data:
        color: red
        size: large
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        labels:
          app: shop
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:binaryData:
              .: {}
              f:logo: {}
            f:data:
              .: {}
              f:color: {}
              f:size: {}
            f:metadata:
              f:labels:
                .: {}
                f:app: {}
          manager: differential
          operation: Update
          time: <time>
        name: settings
        namespace: diff-config-map-verbs
        resourceVersion: <same version>
        uid: <uid of ConfigMap settings>
    code: 200
    warnings: []

  update ConfigMap settings:
    body:
      apiVersion: v1
      data:
        color: green
        size: large
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:color: {}
              f:size: {}
          manager: differential
          operation: Update
          time: <time>
        name: settings
        namespace: diff-config-map-verbs
        resourceVersion: <new version>
        uid: <uid of ConfigMap settings>
    code: 200
    warnings: []

  update from an old version:
    body:
      apiVersion: v1
      code: 409
      details:
        kind: configmaps
        name: settings
      kind: Status
      message: 'Operation cannot be fulfilled on configmaps "settings": the object has been modified; please apply your changes to the latest version and try again'
      metadata: {}
      reason: Conflict
      status: Failure
    code: 409
    warnings: []

  merge patch:
    body:
      apiVersion: v1
      data:
        color: green
        shape: round
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:color: {}
              f:shape: {}
          manager: differential
          operation: Update
          time: <time>
        name: settings
        namespace: diff-config-map-verbs
        resourceVersion: <new version>
        uid: <uid of ConfigMap settings>
    code: 200
    warnings: []

  patch that changes nothing:
    body:
      apiVersion: v1
      data:
        color: green
        shape: round
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:color: {}
              f:shape: {}
          manager: differential
          operation: Update
          time: <time>
        name: settings
        namespace: diff-config-map-verbs
        resourceVersion: <same version>
        uid: <uid of ConfigMap settings>
    code: 200
    warnings: []

  JSON patch:
    body:
      apiVersion: v1
      data:
        color: green
        form: round
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:color: {}
              f:form: {}
          manager: differential
          operation: Update
          time: <time>
        name: settings
        namespace: diff-config-map-verbs
        resourceVersion: <new version>
        uid: <uid of ConfigMap settings>
    code: 200
    warnings: []

  strategic merge patch:
    body:
      apiVersion: v1
      data:
        only: this
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:only: {}
          manager: differential
          operation: Update
          time: <time>
        name: settings
        namespace: diff-config-map-verbs
        resourceVersion: <new version>
        uid: <uid of ConfigMap settings>
    code: 200
    warnings: []

  delete ConfigMap settings:
    body:
      apiVersion: v1
      details:
        kind: configmaps
        name: settings
        uid: <uid of ConfigMap settings>
      kind: Status
      metadata: {}
      status: Success
    code: 200
    warnings: []

  get it after the deletion:
    body:
      apiVersion: v1
      code: 404
      details:
        kind: configmaps
        name: settings
      kind: Status
      message: configmaps "settings" not found
      metadata: {}
      reason: NotFound
      status: Failure
    code: 404
    warnings: []

  create another with the same name:
    body:
      apiVersion: v1
      binaryData:
        logo: AAEC
      data:
        color: red
        size: large
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        labels:
          app: shop
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:binaryData:
              .: {}
              f:logo: {}
            f:data:
              .: {}
              f:color: {}
              f:size: {}
            f:metadata:
              f:labels:
                .: {}
                f:app: {}
          manager: differential
          operation: Update
          time: <time>
        name: settings
        namespace: diff-config-map-verbs
        resourceVersion: <new version>
        uid: '<uid of ConfigMap settings #2>'
    code: 201
    warnings: []
