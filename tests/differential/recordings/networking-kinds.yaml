# Written by `tests/differential/run record networking-kinds`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: ad8c5353b3fa2256
steps:

  create Ingress shop:
    body:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: networking.k8s.io/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:ingressClassName: {}
              f:rules: {}
          manager: differential
          operation: Update
          time: <time>
        name: shop
        namespace: diff-networking-kinds
        resourceVersion: <new version>
        uid: <uid of Ingress shop>
      spec:
        ingressClassName: other
        rules:
        - host: shop.example.com
          http:
            paths:
            - backend:
                service:
                  name: web
                  port:
                    number: 80
              path: /
              pathType: Prefix
      status:
        loadBalancer: {}
    code: 201
    warnings: []

  a relative path:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.rules[0].http.paths[0].path
          message: 'Invalid value: "cart": must be an absolute path'
          reason: FieldValueInvalid
        group: networking.k8s.io
        kind: Ingress
        name: wrong
      kind: Status
      message: 'Ingress.networking.k8s.io "wrong" is invalid: spec.rules[0].http.paths[0].path: Invalid value: "cart": must be an absolute path'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  list Ingress:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: The name of the IngressClass resource that should be used for additional configuration
        format: ''
        name: Class
        priority: 0
        type: string
      - description: Hosts that incoming requests are matched against before the ingress rule
        format: ''
        name: Hosts
        priority: 0
        type: string
      - description: Address is a list containing ingress points for the load-balancer
        format: ''
        name: Address
        priority: 0
        type: string
      - description: Ports of TLS configurations that open
        format: ''
        name: Ports
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - shop
        - other
        - shop.example.com
        - ''
        - '80'
        - <duration>
        object:
          apiVersion: meta.k8s.io/v1
          kind: PartialObjectMetadata
          metadata:
            creationTimestamp: <time>
            generation: 1
            managedFields:
            - apiVersion: networking.k8s.io/v1
              fieldsType: FieldsV1
              fieldsV1:
                f:spec:
                  f:ingressClassName: {}
                  f:rules: {}
              manager: differential
              operation: Update
              time: <time>
            name: shop
            namespace: diff-networking-kinds
            resourceVersion: <same version>
            uid: <uid of Ingress shop>
    code: 200
    warnings: []

  create NetworkPolicy web:
    body:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: networking.k8s.io/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:egress: {}
              f:podSelector: {}
              f:policyTypes: {}
          manager: differential
          operation: Update
          time: <time>
        name: web
        namespace: diff-networking-kinds
        resourceVersion: <new version>
        uid: <uid of NetworkPolicy web>
      spec:
        egress:
        - ports:
          - port: 53
            protocol: TCP
        podSelector:
          matchLabels:
            app: web
        policyTypes:
        - Ingress
        - Egress
    code: 201
    warnings: []

  list NetworkPolicy:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: Selects the pods to which this NetworkPolicy object applies.  The array of ingress rules is applied to any pods selected by this field. Multiple network policies can select the same set of pods.  In this case, the ingress rules for each are combined additively. This field is NOT optional and follows standard label selector semantics. An empty podSelector matches all pods in this namespace.
        format: ''
        name: Pod-Selector
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - web
        - app=web
        - <duration>
        object:
          apiVersion: meta.k8s.io/v1
          kind: PartialObjectMetadata
          metadata:
            creationTimestamp: <time>
            generation: 1
            managedFields:
            - apiVersion: networking.k8s.io/v1
              fieldsType: FieldsV1
              fieldsV1:
                f:spec:
                  f:egress: {}
                  f:podSelector: {}
                  f:policyTypes: {}
              manager: differential
              operation: Update
              time: <time>
            name: web
            namespace: diff-networking-kinds
            resourceVersion: <same version>
            uid: <uid of NetworkPolicy web>
    code: 200
    warnings: []
