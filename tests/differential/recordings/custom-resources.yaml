# Written by `tests/differential/run record custom-resources`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 982862315994f89e
steps:

  create CustomResourceDefinition widgets.differential.example.com:
    body:
      spec:
        conversion:
          strategy: None
        group: differential.example.com
        names:
          kind: Widget
          listKind: WidgetList
          plural: widgets
          singular: widget
        scope: Namespaced
        versions:
        - additionalPrinterColumns:
          - jsonPath: .spec.color
            name: Color
            type: string
          name: v1
          schema:
            openAPIV3Schema:
              properties:
                spec:
                  properties:
                    color:
                      pattern: ^[a-z]+$
                      type: string
                    replicas:
                      default: 1
                      type: integer
                  type: object
                  x-kubernetes-validations:
                  - message: at most five replicas
                    rule: self.replicas <= 5
                status:
                  properties:
                    replicas:
                      type: integer
                  type: object
              type: object
          served: true
          storage: true
          subresources:
            scale:
              specReplicasPath: .spec.replicas
              statusReplicasPath: .status.replicas
            status: {}
    code: 201
    warnings: []

  wait CustomResourceDefinition widgets.differential.example.com:
    body:
      status:
        acceptedNames:
          kind: Widget
          listKind: WidgetList
          plural: widgets
          singular: widget
        conditions:
        - lastTransitionTime: <time>
          message: no conflicts found
          reason: NoConflicts
          status: 'True'
          type: NamesAccepted
        - lastTransitionTime: <time>
          message: the initial names have been accepted
          reason: InitialNamesAccepted
          status: 'True'
          type: Established
        storedVersions:
        - v1
    code: 200
    warnings: []

  create Widget small:
    body:
      apiVersion: differential.example.com/v1
      kind: Widget
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: differential.example.com/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              .: {}
              f:color: {}
              f:replicas: {}
          manager: differential
          operation: Update
          time: <time>
        name: small
        namespace: diff-custom-resources
        resourceVersion: <new version>
        uid: <uid of Widget small>
      spec:
        color: red
        replicas: 1
    code: 201
    warnings:
    - 299 - "unknown field \"spec.weight\""

  break the schema:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.color
          message: 'Invalid value: "RED": spec.color in body should match ''^[a-z]+$'''
          reason: FieldValueInvalid
        group: differential.example.com
        kind: Widget
        name: small
      kind: Status
      message: 'Widget.differential.example.com "small" is invalid: spec.color: Invalid value: "RED": spec.color in body should match ''^[a-z]+$'''
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  break the rule:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec
          message: 'Invalid value: "object": at most five replicas'
          reason: FieldValueInvalid
        group: differential.example.com
        kind: Widget
        name: small
      kind: Status
      message: 'Widget.differential.example.com "small" is invalid: spec: Invalid value: "object": at most five replicas'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  patch Widget small/status:
    body:
      apiVersion: differential.example.com/v1
      kind: Widget
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: differential.example.com/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              .: {}
              f:color: {}
              f:replicas: {}
          manager: differential
          operation: Update
          time: <time>
        - apiVersion: differential.example.com/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:status:
              .: {}
              f:replicas: {}
          manager: differential
          operation: Update
          subresource: status
          time: <time>
        name: small
        namespace: diff-custom-resources
        resourceVersion: <new version>
        uid: <uid of Widget small>
      spec:
        color: red
        replicas: 1
      status:
        replicas: 1
    code: 200
    warnings: []

  get Widget small/scale:
    body:
      apiVersion: autoscaling/v1
      kind: Scale
      metadata:
        creationTimestamp: <time>
        name: small
        namespace: diff-custom-resources
        resourceVersion: <same version>
        uid: <uid of Widget small>
      spec:
        replicas: 1
      status:
        replicas: 1
    code: 200
    warnings: []

  list Widget:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: 'Custom resource definition column (in JSONPath format): .spec.color'
        format: ''
        name: Color
        priority: 0
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - small
        - red
        object:
          apiVersion: meta.k8s.io/v1
          kind: PartialObjectMetadata
          metadata:
            creationTimestamp: <time>
            generation: 1
            managedFields:
            - apiVersion: differential.example.com/v1
              fieldsType: FieldsV1
              fieldsV1:
                f:spec:
                  .: {}
                  f:color: {}
                  f:replicas: {}
              manager: differential
              operation: Update
              time: <time>
            - apiVersion: differential.example.com/v1
              fieldsType: FieldsV1
              fieldsV1:
                f:status:
                  .: {}
                  f:replicas: {}
              manager: differential
              operation: Update
              subresource: status
              time: <time>
            name: small
            namespace: diff-custom-resources
            resourceVersion: <same version>
            uid: <uid of Widget small>
    code: 200
    warnings: []

  GET /apis/differential.example.com/v1:
    body:
      apiVersion: v1
      groupVersion: differential.example.com/v1
      kind: APIResourceList
      resources:
      - group: autoscaling
        kind: Scale
        name: widgets/scale
        namespaced: true
        singularName: ''
        verbs:
        - get
        - patch
        - update
        version: v1
      - kind: Widget
        name: widgets
        namespaced: true
        singularName: widget
        storageVersionHash: /ohlz/sEs4I=
        verbs:
        - create
        - delete
        - deletecollection
        - get
        - list
        - patch
        - update
        - watch
      - kind: Widget
        name: widgets/status
        namespaced: true
        singularName: ''
        verbs:
        - get
        - patch
        - update
    code: 200
    warnings: []
