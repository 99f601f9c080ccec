# Written by `tests/differential/run record validating-webhook`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 706dbef05c562824
steps:

  create ValidatingWebhookConfiguration ${namespace}:
    body:
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingWebhookConfiguration
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: admissionregistration.k8s.io/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:webhooks:
              .: {}
              k:{"name":"guard.example.com"}:
                .: {}
                f:admissionReviewVersions: {}
                f:clientConfig:
                  .: {}
                  f:caBundle: {}
                  f:url: {}
                f:failurePolicy: {}
                f:matchPolicy: {}
                f:name: {}
                f:namespaceSelector: {}
                f:objectSelector: {}
                f:rules: {}
                f:sideEffects: {}
                f:timeoutSeconds: {}
          manager: differential
          operation: Update
          time: <time>
        name: diff-validating-webhook
        resourceVersion: <new version>
        uid: <uid of ValidatingWebhookConfiguration diff-validating-webhook>
      webhooks:
      - admissionReviewVersions:
        - v1
        clientConfig:
          caBundle: <webhook authority>
          url: https://<webhook address>/guard
        failurePolicy: Fail
        matchPolicy: Equivalent
        name: guard.example.com
        namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: diff-validating-webhook
        objectSelector: {}
        rules:
        - apiGroups:
          - ''
          apiVersions:
          - v1
          operations:
          - '*'
          resources:
          - configmaps
          scope: '*'
        sideEffects: None
        timeoutSeconds: 10
    code: 201
    warnings: []

  the webhook refuses:
    body:
      message: 'admission webhook "guard.example.com" denied the request: red is not allowed'
    code: 403
    warnings: []

  the webhook refuses without a reason:
    body:
      apiVersion: v1
      code: 400
      kind: Status
      message: admission webhook "guard.example.com" denied the request without explanation
      metadata: {}
      status: Failure
    code: 400
    warnings: []

  the webhook warns:
    body:
      apiVersion: v1
      data:
        color: pink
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
          manager: differential
          operation: Update
          time: <time>
        name: paint
        namespace: diff-validating-webhook
        resourceVersion: <new version>
        uid: <uid of ConfigMap paint>
    code: 201
    warnings:
    - 299 - "pink is almost red"

  patch ConfigMap paint:
    body:
      apiVersion: v1
      data:
        color: blue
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
          manager: differential
          operation: Update
          time: <time>
        name: paint
        namespace: diff-validating-webhook
        resourceVersion: <new version>
        uid: <uid of ConfigMap paint>
    code: 200
    warnings: []

  delete ConfigMap paint:
    body:
      apiVersion: v1
      details:
        kind: configmaps
        name: paint
        uid: <uid of ConfigMap paint>
      kind: Status
      metadata: {}
      status: Success
    code: 200
    warnings: []

  reviews of guard:
    body:
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: paint
      namespace: diff-validating-webhook
      object:
        apiVersion: v1
        data:
          color: pink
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
            manager: differential
            operation: Update
            time: <time>
          name: paint
          namespace: diff-validating-webhook
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: ''
        kind: ConfigMap
        version: v1
      requestResource:
        group: ''
        resource: configmaps
        version: v1
      resource:
        group: ''
        resource: configmaps
        version: v1
      uid: <uid>
      userInfo:
        groups:
        - system:masters
        - system:authenticated
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: paint
      namespace: diff-validating-webhook
      object:
        apiVersion: v1
        data:
          color: blue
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
            manager: differential
            operation: Update
            time: <time>
          name: paint
          namespace: diff-validating-webhook
          resourceVersion: <earlier version>
          uid: <uid of ConfigMap paint>
      oldObject:
        apiVersion: v1
        data:
          color: pink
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
            manager: differential
            operation: Update
            time: <time>
          name: paint
          namespace: diff-validating-webhook
          resourceVersion: <earlier version>
          uid: <uid of ConfigMap paint>
      operation: UPDATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: UpdateOptions
      requestKind:
        group: ''
        kind: ConfigMap
        version: v1
      requestResource:
        group: ''
        resource: configmaps
        version: v1
      resource:
        group: ''
        resource: configmaps
        version: v1
      uid: '<uid #2>'
      userInfo:
        groups:
        - system:masters
        - system:authenticated
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: paint
      namespace: diff-validating-webhook
      object: null
      oldObject:
        apiVersion: v1
        data:
          color: blue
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
            manager: differential
            operation: Update
            time: <time>
          name: paint
          namespace: diff-validating-webhook
          resourceVersion: <same version>
          uid: <uid of ConfigMap paint>
      operation: DELETE
      options:
        apiVersion: meta.k8s.io/v1
        kind: DeleteOptions
      requestKind:
        group: ''
        kind: ConfigMap
        version: v1
      requestResource:
        group: ''
        resource: configmaps
        version: v1
      resource:
        group: ''
        resource: configmaps
        version: v1
      uid: '<uid #3>'
      userInfo:
        groups:
        - system:masters
        - system:authenticated
        username: ann
    code: 200
    warnings: []
