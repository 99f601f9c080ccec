about: Services get defaults, addresses and node ports, and keep or lose them when their type changes.
steps:
  - create:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec: {selector: {app: web}, ports: [{port: 80}]}
  - name: change to NodePort
    patch: v1 Service web
    merge: {spec: {type: NodePort}}
  - create:
      apiVersion: v1
      kind: Service
      metadata: {name: headless}
      spec: {clusterIP: None, selector: {app: db}}
    compare: [body.spec, body.metadata.managedFields]
  - create:
      apiVersion: v1
      kind: Service
      metadata: {name: outside}
      spec: {type: ExternalName, externalName: db.example.com}
  - list: v1 Service
    table: true
    query: {includeObject: None}
  - name: change back to ClusterIP
    patch: v1 Service web
    merge: {spec: {type: ClusterIP}}
  - name: two ports without names
    create: {apiVersion: v1, kind: Service, metadata: {name: two}, spec: {ports: [{port: 80}, {port: 81}]}}
    refused: true
  - delete: v1 Service outside
    compare: body.kind
