about: A default that a definition gets later starts no new generation of a custom object.
defaults:
  compare: body.metadata.generation
steps:
  - create:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: boxes.generation.example.com}
      spec:
        group: generation.example.com
        scope: Namespaced
        names: {kind: Box, plural: boxes}
        versions:
          - name: v1
            served: true
            storage: true
            schema:
              openAPIV3Schema:
                type: object
                properties: {spec: {type: object, properties: {size: {type: integer}}}}
  - wait: apiextensions.k8s.io/v1 CustomResourceDefinition boxes.generation.example.com
    until: {"body.status.conditions[type=Established].status": "True"}
  - create: {apiVersion: generation.example.com/v1, kind: Box, metadata: {name: box}, spec: {}}
  - patch: apiextensions.k8s.io/v1 CustomResourceDefinition boxes.generation.example.com
    json: [{op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/size/default, value: 3}]
  - get: generation.example.com/v1 Box box
    until: {body.spec.size: 3}
  - name: add a label
    patch: generation.example.com/v1 Box box
    merge: {metadata: {labels: {color: red}}}
  - name: change the spec
    patch: generation.example.com/v1 Box box
    merge: {spec: {size: 4}}
