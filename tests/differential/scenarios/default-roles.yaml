about: The built-in roles grant what they grant in Kubernetes today.
steps:
  - create:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: admins}
      roleRef: {kind: ClusterRole, name: admin}
      subjects: [{kind: User, name: ann}]
    compare: body.kind
  - name: an administrator of the namespace grants the permissions for leader election
    create:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: leader-election}
      rules:
        - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
        - {apiGroups: [""], resources: [events], verbs: [create, patch]}
        - {apiGroups: [""], resources: [pods/eviction, serviceaccounts/token], verbs: [create]}
    as: ann
    until: {code: 201}
    compare: body.rules
  - list: discovery.k8s.io/v1 EndpointSlice
    as: ann
    compare: body.items
  - create: {apiVersion: v1, kind: Endpoints, metadata: {name: elsewhere}}
    as: ann
    refused: true
  - name: the scheduler lists namespaces
    list: v1 Namespace
    as: system:kube-scheduler
    query: {fieldSelector: metadata.name=none}
    compare: body.items
  - get: rbac.authorization.k8s.io/v1 ClusterRole system:node-proxier
    compare: body.rules
  - get: rbac.authorization.k8s.io/v1 ClusterRole system:basic-user
    compare: body.rules
  - get: rbac.authorization.k8s.io/v1 ClusterRole system:kubelet-api-admin
    compare: body.rules
  - get: rbac.authorization.k8s.io/v1 ClusterRole system:kube-controller-manager
    compare: body.rules
  - get: rbac.authorization.k8s.io/v1 ClusterRole system:service-account-issuer-discovery
    compare: body.rules
  - get: rbac.authorization.k8s.io/v1 ClusterRole system:controller:service-cidrs-controller
    compare: body.rules
  - request: GET /apis/rbac.authorization.k8s.io/v1/namespaces/kube-system/roles
    compare: ["body.items[*].metadata.name", "body.items[*].rules"]
  - request: GET /apis/rbac.authorization.k8s.io/v1/namespaces/kube-system/rolebindings
    compare: ["body.items[*].roleRef", "body.items[*].subjects"]
