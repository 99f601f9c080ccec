# Written by `tests/differential/run record validating-policy`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: c4a4a7bb68398a9f
steps:

  create ValidatingAdmissionPolicy ${namespace}:
    body:
      spec:
        failurePolicy: Fail
        matchConstraints:
          matchPolicy: Equivalent
          namespaceSelector: {}
          objectSelector: {}
          resourceRules:
          - apiGroups:
            - ''
            apiVersions:
            - v1
            operations:
            - CREATE
            resources:
            - configmaps
            scope: '*'
        validations:
        - expression: has(object.data) && 'owner' in object.data
          messageExpression: object.metadata.name + ' needs an owner'
          reason: Forbidden
    code: 201
    warnings: []

  create ValidatingAdmissionPolicyBinding ${namespace}:
    body:
      spec:
        matchResources:
          matchPolicy: Equivalent
          namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: diff-validating-policy
          objectSelector: {}
        policyName: diff-validating-policy
        validationActions:
        - Deny
    code: 201
    warnings: []

  the policy refuses:
    body:
      apiVersion: v1
      code: 403
      details:
        causes:
        - message: 'ValidatingAdmissionPolicy ''diff-validating-policy'' with binding ''diff-validating-policy'' denied request: ownerless needs an owner'
        kind: configmaps
        name: ownerless
      kind: Status
      message: 'configmaps "ownerless" is forbidden: ValidatingAdmissionPolicy ''diff-validating-policy'' with binding ''diff-validating-policy'' denied request: ownerless needs an owner'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403
    warnings: []

  the policy admits:
    body:
      apiVersion: v1
      data:
        owner: ann
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:owner: {}
          manager: differential
          operation: Update
          time: <time>
        name: owned
        namespace: diff-validating-policy
        resourceVersion: <new version>
        uid: <uid of ConfigMap owned>
    code: 201
    warnings: []

  change the binding to a warning:
    body:
      metadata:
        generation: 2
      spec:
        matchResources:
          matchPolicy: Equivalent
          namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: diff-validating-policy
          objectSelector: {}
        policyName: diff-validating-policy
        validationActions:
        - Warn
    code: 200
    warnings: []

  the policy warns:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        name: ownerless
        namespace: diff-validating-policy
        resourceVersion: <new version>
        uid: <uid of ConfigMap ownerless>
    code: 201
    warnings:
    - '299 - "Validation failed for ValidatingAdmissionPolicy ''diff-validating-policy'' with binding ''diff-validating-policy'': ownerless needs an owner"'
