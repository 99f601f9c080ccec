about: The ServiceCIDR kubernetes is ready, a Service has an IPAddress, and a user's IPAddress reserves its address.
steps:
  - wait: networking.k8s.io/v1 ServiceCIDR kubernetes/status
    until: {"body.status.conditions[type=Ready].status": "True"}
    compare: body.status
  - create: {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}
    compare: body.spec.clusterIP
    save: web
  - wait: networking.k8s.io/v1 IPAddress ${web.body.spec.clusterIP}
    until: {code: 200}
    compare: [body.metadata.labels, body.spec]
  - name: the address of a Service is taken
    create: &address
      apiVersion: networking.k8s.io/v1
      kind: IPAddress
      metadata: {name: "${web.body.spec.clusterIP}"}
      spec: {parentRef: {group: example.com, resource: devices, name: printer}}
    refused: true
    compare: body.reason
  - delete: v1 Service web
    omit: body
  - name: the address goes with its Service
    wait: networking.k8s.io/v1 IPAddress ${web.body.spec.clusterIP}
    until: {code: 404}
  - name: reserve the address
    create: *address
    compare: body.spec
  - name: a reserved address is refused
    create:
      apiVersion: v1
      kind: Service
      metadata: {name: second}
      spec: {clusterIP: "${web.body.spec.clusterIP}", ports: [{port: 80}]}
    refused: true
