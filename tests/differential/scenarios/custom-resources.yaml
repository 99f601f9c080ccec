about: Custom resources are defaulted, pruned and validated, and have a status, a scale and table columns.
steps:
  - create:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: widgets.differential.example.com}
      spec:
        group: differential.example.com
        scope: Namespaced
        names: {kind: Widget, plural: widgets}
        versions:
          - name: v1
            served: true
            storage: true
            subresources:
              status: {}
              scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}
            additionalPrinterColumns: [{name: Color, type: string, jsonPath: .spec.color}]
            schema:
              openAPIV3Schema:
                type: object
                properties:
                  spec:
                    type: object
                    x-kubernetes-validations: [{rule: self.replicas <= 5, message: at most five replicas}]
                    properties:
                      color: {type: string, pattern: "^[a-z]+$"}
                      replicas: {type: integer, default: 1}
                  status: {type: object, properties: {replicas: {type: integer}}}
    compare: body.spec
  - wait: apiextensions.k8s.io/v1 CustomResourceDefinition widgets.differential.example.com
    until: {"body.status.conditions[type=Established].status": "True"}
    compare: body.status
  - create:
      apiVersion: differential.example.com/v1
      kind: Widget
      metadata: {name: small}
      spec: {color: red, weight: 3}
  - name: break the schema
    patch: differential.example.com/v1 Widget small
    merge: {spec: {color: RED}}
    refused: true
  - name: break the rule
    patch: differential.example.com/v1 Widget small
    merge: {spec: {replicas: 6}}
    refused: true
  - patch: differential.example.com/v1 Widget small/status
    merge: {status: {replicas: 1}}
  - get: differential.example.com/v1 Widget small/scale
  - list: differential.example.com/v1 Widget
    table: true
  - request: GET /apis/differential.example.com/v1
    unordered: [body.resources, "body.resources[*].verbs"]
