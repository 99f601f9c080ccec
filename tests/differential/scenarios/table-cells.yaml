about: The cells that `kubectl get` prints for objects whose fields are unusual.
defaults: {compare: [body.kind]}
steps:
  - create:
      apiVersion: v1
      kind: Event
      metadata: {name: repeated}
      involvedObject: {kind: Pod, name: web, namespace: "${namespace}", fieldPath: "spec.containers{app}"}
      eventTime: "2020-01-01T00:00:00.000000Z"
      series: {count: 5, lastObservedTime: "2020-01-02T00:00:00.000000Z"}
      reportingComponent: example.com/agent
      reportingInstance: agent-1
      action: Pull
      reason: Pulled
      type: Normal
  - get: v1 Event repeated
    <<: &table {table: true, query: {includeObject: None}, compare: [body.columnDefinitions, "body.rows[*].cells"]}
  - create:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: sites}
      spec: {ingressClassName: none, rules: [{host: a.example}, {}, {host: b.example}, {host: c.example}, {host: d.example}]}
  - patch: networking.k8s.io/v1 Ingress sites/status
    merge: &addresses
      status: {loadBalancer: {ingress: [{ip: 192.0.2.9}, {hostname: lb.example}, {ip: 192.0.2.1}, {ip: 192.0.2.9}]}}
  - {get: networking.k8s.io/v1 Ingress sites, <<: *table}
  - create:
      apiVersion: v1
      kind: Service
      metadata: {name: balanced}
      spec:
        type: LoadBalancer
        loadBalancerClass: example.com/none
        allocateLoadBalancerNodePorts: false
        externalIPs: [192.0.2.5]
        ports: [{port: 80}]
    compare: body.spec.clusterIP
  - {patch: v1 Service balanced/status, merge: *addresses}
  - {get: v1 Service balanced, <<: *table}
  - create:
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingAdmissionPolicyBinding
      metadata: {name: diff-table-cells}
      spec:
        policyName: none
        validationActions: [Audit]
        paramRef: {selector: {matchLabels: {a: b}}, parameterNotFoundAction: Allow}
  - {get: admissionregistration.k8s.io/v1 ValidatingAdmissionPolicyBinding diff-table-cells, <<: *table}
  - create:
      apiVersion: storage.k8s.io/v1
      kind: CSIStorageCapacity
      metadata: {name: unknown}
      storageClassName: fast
  - {get: storage.k8s.io/v1 CSIStorageCapacity unknown, <<: *table}
  - create:
      apiVersion: v1
      kind: ReplicationController
      metadata: {name: idle}
      spec: {replicas: 0, template: {metadata: {labels: {app: idle}}, spec: {containers: [{name: a, image: "a:1"}]}}}
  - {get: v1 ReplicationController idle/scale, <<: *table}
