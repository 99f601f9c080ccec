about: Endpoints that a user wrote are deleted with their Service, whatever its type.
steps:
  - create: {apiVersion: v1, kind: Service, metadata: {name: database}, spec: {ports: [{port: 5432}]}}
    compare: body.spec.ports
  - create:
      apiVersion: v1
      kind: Endpoints
      metadata: {name: database}
      subsets: [{addresses: [{ip: 192.0.2.7}], ports: [{port: 5432}]}]
    compare: body.subsets
  - create: {apiVersion: v1, kind: Service, metadata: {name: outside}, spec: {type: ExternalName, externalName: example.org}}
    compare: body.spec.type
  - create: {apiVersion: v1, kind: Endpoints, metadata: {name: outside}}
    compare: body.metadata.name
  - create: {apiVersion: v1, kind: Endpoints, metadata: {name: alone}}
    compare: body.metadata.name
  - delete: v1 Service database
    omit: body
  - delete: v1 Service outside
    omit: body
  - wait: v1 Endpoints database
    until: {code: 404}
  - wait: v1 Endpoints outside
    until: {code: 404}
  - get: v1 Endpoints alone
    compare: body.metadata.name
