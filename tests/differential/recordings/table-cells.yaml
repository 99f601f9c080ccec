# Written by `tests/differential/run record table-cells`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 3f4248de54da0300
steps:

  create Event repeated:
    body:
      kind: Event
    code: 201
    warnings: []

  get Event repeated:
    body:
      columnDefinitions:
      - description: The time at which the most recent occurrence of this event was recorded.
        format: ''
        name: Last Seen
        priority: 0
        type: string
      - description: Type of this event (Normal, Warning), new types could be added in the future
        format: ''
        name: Type
        priority: 0
        type: string
      - description: This should be a short, machine understandable string that gives the reason for the transition into the object's current status.
        format: ''
        name: Reason
        priority: 0
        type: string
      - description: The object that this event is about.
        format: ''
        name: Object
        priority: 0
        type: string
      - description: 'If referring to a piece of an object instead of an entire object, this string should contain a valid JSON/Go field access statement, such as desiredState.manifest.containers[2]. For example, if the object reference is to a container within a pod, this would take on a value like: "spec.containers{name}" (where "name" refers to the name of the container that triggered the event) or if no container name is specified "spec.containers[2]" (container with index 2 in this pod). This syntax is chosen only to have some well-defined way of referencing a part of an object.'
        format: ''
        name: Subobject
        priority: 1
        type: string
      - description: The component reporting this event. Should be a short machine understandable string.
        format: ''
        name: Source
        priority: 1
        type: string
      - description: A human-readable description of the status of this operation.
        format: ''
        name: Message
        priority: 0
        type: string
      - description: The time at which the event was first recorded. (Time of server receipt is in TypeMeta.)
        format: ''
        name: First Seen
        priority: 1
        type: string
      - description: The number of times this event has occurred.
        format: ''
        name: Count
        priority: 1
        type: string
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 1
        type: string
      rows:
      - cells:
        - <duration>
        - Normal
        - Pulled
        - pod/web
        - spec.containers{app}
        - example.com/agent, agent-1
        - ''
        - <duration>
        - 5
        - repeated
    code: 200
    warnings: []

  create Ingress sites:
    body:
      kind: Ingress
    code: 201
    warnings: []

  patch Ingress sites/status:
    body:
      kind: Ingress
    code: 200
    warnings: []

  get Ingress sites:
    body:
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
      rows:
      - cells:
        - sites
        - none
        - a.example,b.example,c.example + 2 more...
        - 192.0.2.1,192.0.2.9,lb.example
        - '80'
        - <duration>
    code: 200
    warnings: []

  create Service balanced:
    body:
      spec:
        clusterIP: <IPv4 address>
    code: 201
    warnings: []

  patch Service balanced/status:
    body:
      kind: Service
    code: 200
    warnings: []

  get Service balanced:
    body:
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
      rows:
      - cells:
        - balanced
        - LoadBalancer
        - <IPv4 address>
        - 192.0.2.1,192.0.2.9,lb.example,192.0.2.5
        - 80/TCP
        - <duration>
        - <none>
    code: 200
    warnings: []

  create ValidatingAdmissionPolicyBinding diff-table-cells:
    body:
      kind: ValidatingAdmissionPolicyBinding
    code: 201
    warnings: []

  get ValidatingAdmissionPolicyBinding diff-table-cells:
    body:
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: PolicyName indicates the policy definition which the policy binding binded to
        format: ''
        name: PolicyName
        priority: 0
        type: string
      - description: ParamRef indicates the param resource which sets the configration param
        format: ''
        name: ParamRef
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      rows:
      - cells:
        - diff-table-cells
        - none
        - '&LabelSelector{MatchLabels:map[string]string{a: b,},MatchExpressions:[]LabelSelectorRequirement{},}'
        - <duration>
    code: 200
    warnings: []

  create CSIStorageCapacity unknown:
    body:
      kind: CSIStorageCapacity
    code: 201
    warnings: []

  get CSIStorageCapacity unknown:
    body:
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Created At
        priority: 0
        type: date
      rows:
      - cells:
        - unknown
        - <time>
    code: 200
    warnings: []

  create ReplicationController idle:
    body:
      kind: ReplicationController
    code: 201
    warnings: []

  get ReplicationController idle/scale:
    body:
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: ''
        name: Name
        priority: 0
        type: string
      - description: replicas is the desired number of instances for the scaled object.
        format: ''
        name: Desired
        priority: 0
        type: integer
      - description: replicas is the actual number of observed instances of the scaled object.
        format: ''
        name: Available
        priority: 0
        type: integer
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      rows:
      - cells:
        - idle
        - 0
        - 0
        - <duration>
    code: 200
    warnings: []
