# Written by `tests/differential/run record services`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 1eb1c2925cf988a8
steps:

  create Service web:
    body:
      apiVersion: v1
      kind: Service
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:internalTrafficPolicy: {}
              f:ports:
                .: {}
                k:{"port":80,"protocol":"TCP"}:
                  .: {}
                  f:port: {}
                  f:protocol: {}
                  f:targetPort: {}
              f:selector: {}
              f:sessionAffinity: {}
              f:type: {}
          manager: differential
          operation: Update
          time: <time>
        name: web
        namespace: diff-services
        resourceVersion: <new version>
        uid: <uid of Service web>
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
      status:
        loadBalancer: {}
    code: 201
    warnings: []

  change to NodePort:
    body:
      apiVersion: v1
      kind: Service
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:externalTrafficPolicy: {}
              f:internalTrafficPolicy: {}
              f:ports:
                .: {}
                k:{"port":80,"protocol":"TCP"}:
                  .: {}
                  f:port: {}
                  f:protocol: {}
                  f:targetPort: {}
              f:selector: {}
              f:sessionAffinity: {}
              f:type: {}
          manager: differential
          operation: Update
          time: <time>
        name: web
        namespace: diff-services
        resourceVersion: <new version>
        uid: <uid of Service web>
      spec:
        clusterIP: <IPv4 address>
        clusterIPs:
        - <IPv4 address>
        externalTrafficPolicy: Cluster
        internalTrafficPolicy: Cluster
        ipFamilies:
        - IPv4
        ipFamilyPolicy: SingleStack
        ports:
        - nodePort: <node port>
          port: 80
          protocol: TCP
          targetPort: 80
        selector:
          app: web
        sessionAffinity: None
        type: NodePort
      status:
        loadBalancer: {}
    code: 200
    warnings: []

  create Service headless:
    body:
      metadata:
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:clusterIP: {}
              f:internalTrafficPolicy: {}
              f:selector: {}
              f:sessionAffinity: {}
              f:type: {}
          manager: differential
          operation: Update
          time: <time>
      spec:
        clusterIP: None
        clusterIPs:
        - None
        internalTrafficPolicy: Cluster
        ipFamilies:
        - IPv4
        ipFamilyPolicy: SingleStack
        selector:
          app: db
        sessionAffinity: None
        type: ClusterIP
    code: 201
    warnings: []

  create Service outside:
    body:
      apiVersion: v1
      kind: Service
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:externalName: {}
              f:sessionAffinity: {}
              f:type: {}
          manager: differential
          operation: Update
          time: <time>
        name: outside
        namespace: diff-services
        resourceVersion: <new version>
        uid: <uid of Service outside>
      spec:
        externalName: db.example.com
        sessionAffinity: None
        type: ExternalName
      status:
        loadBalancer: {}
    code: 201
    warnings: []

  list Service:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: 'type determines how the Service is exposed. Defaults to ClusterIP. Valid options are ExternalName, ClusterIP, NodePort, and LoadBalancer. "ClusterIP" allocates a cluster-internal IP address for load-balancing to endpoints. Endpoints are determined by the selector or if that is not specified, by manual construction of an Endpoints object or EndpointSlice objects. If clusterIP is "None", no virtual IP is allocated and the endpoints are published as a set of endpoints rather than a virtual IP. "NodePort" builds on ClusterIP and allocates a port on every node which routes to the same endpoints as the clusterIP. "LoadBalancer" builds on NodePort and creates an external load-balancer (if supported in the current cloud) which routes to the same endpoints as the clusterIP. "ExternalName" aliases this service to the specified externalName. Several other fields do not apply to ExternalName services. More info: https://kubernetes.io/docs/concepts/services-networking/service/#publishing-services-service-types'
        format: ''
        name: Type
        priority: 0
        type: string
      - description: 'clusterIP is the IP address of the service and is usually assigned randomly. If an address is specified manually, is in-range (as per system configuration), and is not in use, it will be allocated to the service; otherwise creation of the service will fail. This field may not be changed through updates unless the type field is also being changed to ExternalName (which requires this field to be blank) or the type field is being changed from ExternalName (in which case this field may optionally be specified, as describe above).  Valid values are "None", empty string (""), or a valid IP address. Setting this to "None" makes a "headless service" (no virtual IP), which is useful when direct endpoint connections are preferred and proxying is not required.  Only applies to types ClusterIP, NodePort, and LoadBalancer. If this field is specified when creating a Service of type ExternalName, creation will fail. This field will be wiped when updating a Service to type ExternalName. More info: https://kubernetes.io/docs/concepts/services-networking/service/#virtual-ips-and-service-proxies'
        format: ''
        name: Cluster-IP
        priority: 0
        type: string
      - description: externalIPs is a list of IP addresses for which nodes in the cluster will also accept traffic for this service.  These IPs are not managed by Kubernetes.  The user is responsible for ensuring that traffic arrives at a node with this IP.  A common example is external load-balancers that are not part of the Kubernetes system.
        format: ''
        name: External-IP
        priority: 0
        type: string
      - description: 'The list of ports that are exposed by this service. More info: https://kubernetes.io/docs/concepts/services-networking/service/#virtual-ips-and-service-proxies'
        format: ''
        name: Port(s)
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      - description: 'Route service traffic to pods with label keys and values matching this selector. If empty or not present, the service is assumed to have an external process managing its endpoints, which Kubernetes will not modify. Only applies to types ClusterIP, NodePort, and LoadBalancer. Ignored if type is ExternalName. More info: https://kubernetes.io/docs/concepts/services-networking/service/'
        format: ''
        name: Selector
        priority: 1
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - headless
        - ClusterIP
        - None
        - <none>
        - <none>
        - <duration>
        - app=db
        object: null
      - cells:
        - outside
        - ExternalName
        - <none>
        - db.example.com
        - <none>
        - <duration>
        - <none>
        object: null
      - cells:
        - web
        - NodePort
        - <IPv4 address>
        - <none>
        - 80:<node port>/TCP
        - <duration>
        - app=web
        object: null
    code: 200
    warnings: []

  change back to ClusterIP:
    body:
      apiVersion: v1
      kind: Service
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:externalTrafficPolicy: {}
              f:internalTrafficPolicy: {}
              f:ports:
                .: {}
                k:{"port":80,"protocol":"TCP"}:
                  .: {}
                  f:port: {}
                  f:protocol: {}
                  f:targetPort: {}
              f:selector: {}
              f:sessionAffinity: {}
              f:type: {}
          manager: differential
          operation: Update
          time: <time>
        name: web
        namespace: diff-services
        resourceVersion: <new version>
        uid: <uid of Service web>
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
      status:
        loadBalancer: {}
    code: 200
    warnings: []

  two ports without names:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.ports[0].name
          message: Required value
          reason: FieldValueRequired
        - field: spec.ports[1].name
          message: Required value
          reason: FieldValueRequired
        kind: Service
        name: two
      kind: Status
      message: 'Service "two" is invalid: [spec.ports[0].name: Required value, spec.ports[1].name: Required value]'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  delete Service outside:
    body:
      kind: Service
    code: 200
    warnings: []
