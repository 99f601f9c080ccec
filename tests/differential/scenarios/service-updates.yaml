about: A Service can be replaced without a resourceVersion, and the fields of load balancers have their rules.
defaults:
  compare: [body.reason, body.details.causes]
steps:
  - name: create by a PUT
    update: &service
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec: &spec
        type: LoadBalancer
        loadBalancerClass: example.com/one
        loadBalancerSourceRanges: [" 10.0.0.0/8 "]
        ports: [{port: 80}]
    compare: body.kind
  - name: replace without a resourceVersion
    update: {<<: *service, spec: {<<: *spec, selector: {app: web}}}
    compare: body.kind
  - name: change the class
    patch: v1 Service web
    merge: {spec: {loadBalancerClass: example.com/two}}
    refused: true
  - name: an invalid class
    create: {<<: *service, metadata: {name: other}, spec: {<<: *spec, loadBalancerClass: a/b/c}}
    refused: true
    compare: "body.details.causes[*].field"
  - name: a class without a load balancer
    create: {<<: *service, metadata: {name: other}, spec: {loadBalancerClass: one, ports: [{port: 80}]}}
    refused: true
  - name: an address as the hostname
    patch: v1 Service web/status
    merge: {status: {loadBalancer: {ingress: [{hostname: 192.0.2.1}]}}}
    refused: true
  - name: another type drops the class
    patch: v1 Service web
    merge: {spec: {type: ClusterIP, loadBalancerSourceRanges: null}}
    compare: body.spec
  - name: an address without a load balancer
    patch: v1 Service web/status
    merge: {status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}}
    refused: true
  - name: an external name with a final dot
    create: {<<: *service, metadata: {name: outside}, spec: {type: ExternalName, externalName: example.com.}}
    compare: body.kind
