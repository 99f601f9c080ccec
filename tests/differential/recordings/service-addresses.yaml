# Written by `tests/differential/run record service-addresses`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 3c2a0312abd6453c
steps:

  wait ServiceCIDR kubernetes/status:
    body:
      status:
        conditions:
        - lastTransitionTime: <time>
          message: Kubernetes Service CIDR is ready
          reason: ''
          status: 'True'
          type: Ready
    code: 200
    warnings: []

  create Service web:
    body:
      spec:
        clusterIP: <IPv4 address>
    code: 201
    warnings: []

  wait IPAddress ${web.body.spec.clusterIP}:
    body:
      metadata:
        labels:
          ipaddress.kubernetes.io/ip-family: IPv4
          ipaddress.kubernetes.io/managed-by: ipallocator.k8s.io
      spec:
        parentRef:
          name: web
          namespace: diff-service-addresses
          resource: services
    code: 200
    warnings: []

  the address of a Service is taken:
    body:
      reason: AlreadyExists
    code: 409
    warnings: []

  delete Service web:
    code: 200
    warnings: []

  the address goes with its Service:
    code: 404
    warnings: []

  reserve the address:
    body:
      spec:
        parentRef:
          group: example.com
          name: printer
          resource: devices
    code: 201
    warnings: []

  a reserved address is refused:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.clusterIPs
          message: 'Invalid value: ["<IPv4 address>"]: failed to allocate IP <IPv4 address>: provided IP is already allocated'
          reason: FieldValueInvalid
        kind: Service
        name: second
      kind: Status
      message: 'Service "second" is invalid: spec.clusterIPs: Invalid value: ["<IPv4 address>"]: failed to allocate IP <IPv4 address>: provided IP is already allocated'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []
