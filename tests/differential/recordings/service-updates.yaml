# Written by `tests/differential/run record service-updates`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 7bcf38d1fcb6bda7
steps:

  create by a PUT:
    body:
      kind: Service
    code: 201
    warnings: []

  replace without a resourceVersion:
    body:
      kind: Service
    code: 200
    warnings: []

  change the class:
    body:
      details:
        causes:
        - field: spec.loadBalancerClass
          message: 'Invalid value: "example.com/two": may not change once set'
          reason: FieldValueInvalid
      reason: Invalid
    code: 422
    warnings: []

  an invalid class:
    body:
      details:
        causes:
        - field: spec.loadBalancerClass
    code: 422
    warnings: []

  a class without a load balancer:
    body:
      details:
        causes:
        - field: spec.loadBalancerClass
          message: 'Forbidden: may only be used when `type` is ''LoadBalancer'''
          reason: FieldValueForbidden
      reason: Invalid
    code: 422
    warnings: []

  an address as the hostname:
    body:
      details:
        causes:
        - field: status.loadBalancer.ingress[0].hostname
          message: 'Invalid value: "192.0.2.1": must be a DNS name, not an IP address'
          reason: FieldValueInvalid
      reason: Invalid
    code: 422
    warnings: []

  another type drops the class:
    body:
      spec:
        clusterIP: <IPv4 address>
        clusterIPs:
        - <IPv4 address>
        internalTrafficPolicy: Cluster
        ipFamilies:
        - IPv4
        ipFamilyPolicy: SingleStack
        ports:
        - port: 80
          protocol: TCP
          targetPort: 80
        selector:
          app: web
        sessionAffinity: None
        type: ClusterIP
    code: 200
    warnings: []

  an address without a load balancer:
    body:
      details:
        causes:
        - field: status.loadBalancer.ingress
          message: 'Forbidden: may only be used when `spec.type` is ''LoadBalancer'''
          reason: FieldValueForbidden
      reason: Invalid
    code: 422
    warnings: []

  an external name with a final dot:
    body:
      kind: Service
    code: 201
    warnings: []
