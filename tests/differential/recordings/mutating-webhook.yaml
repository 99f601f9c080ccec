# Written by `tests/differential/run record mutating-webhook`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: d418b73099cfddf3
steps:

  create MutatingWebhookConfiguration ${namespace}:
    body:
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingWebhookConfiguration
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: admissionregistration.k8s.io/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:webhooks:
              .: {}
              k:{"name":"stamp.example.com"}:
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
                f:reinvocationPolicy: {}
                f:rules: {}
                f:sideEffects: {}
                f:timeoutSeconds: {}
          manager: differential
          operation: Update
          time: <time>
        name: diff-mutating-webhook
        resourceVersion: <new version>
        uid: <uid of MutatingWebhookConfiguration diff-mutating-webhook>
      webhooks:
      - admissionReviewVersions:
        - v1
        clientConfig:
          caBundle: <webhook authority>
          url: https://<webhook address>/stamp
        failurePolicy: Fail
        matchPolicy: Equivalent
        name: stamp.example.com
        namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: diff-mutating-webhook
        objectSelector: {}
        reinvocationPolicy: Never
        rules:
        - apiGroups:
          - ''
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - configmaps
          scope: '*'
        sideEffects: None
        timeoutSeconds: 10
    code: 201
    warnings: []

  wait for the webhook:
    code: 201
    warnings: []

  create ConfigMap letter:
    body:
      apiVersion: v1
      data:
        text: hello
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        labels:
          stamped: 'yes'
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
        name: letter
        namespace: diff-mutating-webhook
        resourceVersion: <new version>
        uid: <uid of ConfigMap letter>
    code: 201
    warnings: []

  get ConfigMap letter:
    body:
      apiVersion: v1
      data:
        text: hello
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        labels:
          stamped: 'yes'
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
        name: letter
        namespace: diff-mutating-webhook
        resourceVersion: <same version>
        uid: <uid of ConfigMap letter>
    code: 200
    warnings: []

  reviews of stamp:
    body:
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: letter
      namespace: diff-mutating-webhook
      object:
        apiVersion: v1
        data:
          text: hello
        kind: ConfigMap
        metadata:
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
          name: letter
          namespace: diff-mutating-webhook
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
    code: 200
    warnings: []

  the patch makes the object invalid:
    body:
      message: 'ConfigMap "broken" is invalid: data[not a key]: Invalid value: "not a key": a valid config key must consist of alphanumeric characters, ''-'', ''_'' or ''.'' (e.g. ''key.name'',  or ''KEY_NAME'',  or ''key-name'', regex used for validation is ''[-._a-zA-Z0-9]+'')'
      reason: Invalid
    code: 422
    warnings: []
