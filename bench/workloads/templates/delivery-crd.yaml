# A kind like the Application of Argo CD, which also has no status subresource. The schema covers every field.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: deliveries.bench.example.com
spec:
  group: bench.example.com
  scope: Namespaced
  names: {kind: Delivery, plural: deliveries}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [project, source, destination]
            properties:
              project: &text {type: string}
              source: &source
                type: object
                required: [repoURL]
                properties:
                  repoURL: *text
                  path: *text
                  targetRevision: *text
                  helm:
                    type: object
                    properties:
                      parameters:
                        type: array
                        items:
                          type: object
                          properties: {name: *text, value: *text}
              destination: &destination
                type: object
                properties: {server: *text, namespace: *text}
              syncPolicy:
                type: object
                properties:
                  prune: {type: boolean}
                  syncOptions: {type: array, items: *text}
          status:
            type: object
            properties:
              reconciledAt: &time {type: string, format: date-time}
              health: &health
                type: object
                properties: {status: *text, message: *text}
              sync:
                type: object
                required: [status]
                properties:
                  status: {type: string, enum: [Synced, OutOfSync, Unknown]}
                  revision: *text
                  comparedTo:
                    type: object
                    properties: {source: *source, destination: *destination}
              history:
                type: array
                items:
                  type: object
                  required: [id, deployedAt]
                  properties:
                    id: {type: integer, format: int64}
                    revision: *text
                    deployedAt: *time
                    source: *source
              resources: &resources
                type: array
                items:
                  type: object
                  required: [version, kind, name]
                  properties:
                    group: *text
                    version: *text
                    kind: *text
                    namespace: *text
                    name: *text
                    status: *text
                    message: *text
                    syncPhase: *text
                    health: *health
              operationState:
                type: object
                required: [phase, startedAt]
                properties:
                  phase: *text
                  startedAt: *time
                  finishedAt: *time
                  syncResult:
                    type: object
                    properties: {revision: *text, source: *source, resources: *resources}
