# Written by `tests/differential/run record default-roles`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 82b3aca4fdbc5324
steps:

  create RoleBinding admins:
    body:
      kind: RoleBinding
    code: 201
    warnings: []

  an administrator of the namespace grants the permissions for leader election:
    body:
      rules:
      - apiGroups:
        - coordination.k8s.io
        resources:
        - leases
        verbs:
        - get
        - create
        - update
      - apiGroups:
        - ''
        resources:
        - events
        verbs:
        - create
        - patch
      - apiGroups:
        - ''
        resources:
        - pods/eviction
        - serviceaccounts/token
        verbs:
        - create
    code: 201
    warnings: []

  list EndpointSlice:
    body:
      items: []
    code: 200
    warnings: []

  create Endpoints elsewhere:
    body:
      apiVersion: v1
      code: 403
      details:
        kind: endpoints
      kind: Status
      message: 'endpoints is forbidden: User "ann" cannot create resource "endpoints" in API group "" in the namespace "diff-default-roles"'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403
    warnings: []

  the scheduler lists namespaces:
    body:
      items: []
    code: 200
    warnings: []

  get ClusterRole system:node-proxier:
    body:
      rules:
      - apiGroups:
        - ''
        resources:
        - endpoints
        - services
        verbs:
        - list
        - watch
      - apiGroups:
        - ''
        resources:
        - nodes
        verbs:
        - get
        - list
        - watch
      - apiGroups:
        - ''
        - events.k8s.io
        resources:
        - events
        verbs:
        - create
        - patch
        - update
      - apiGroups:
        - networking.k8s.io
        resources:
        - servicecidrs
        verbs:
        - list
        - watch
      - apiGroups:
        - discovery.k8s.io
        resources:
        - endpointslices
        verbs:
        - list
        - watch
    code: 200
    warnings: []

  get ClusterRole system:basic-user:
    body:
      rules:
      - apiGroups:
        - authorization.k8s.io
        resources:
        - selfsubjectaccessreviews
        - selfsubjectrulesreviews
        verbs:
        - create
      - apiGroups:
        - authentication.k8s.io
        resources:
        - selfsubjectreviews
        verbs:
        - create
    code: 200
    warnings: []

  get ClusterRole system:kubelet-api-admin:
    body:
      rules:
      - apiGroups:
        - ''
        resources:
        - nodes
        verbs:
        - get
        - list
        - watch
      - apiGroups:
        - ''
        resources:
        - nodes
        verbs:
        - proxy
      - apiGroups:
        - ''
        resources:
        - nodes/log
        - nodes/metrics
        - nodes/proxy
        - nodes/stats
        verbs:
        - '*'
      - apiGroups:
        - ''
        resources:
        - nodes/configz
        - nodes/healthz
        - nodes/pods
        verbs:
        - '*'
    code: 200
    warnings: []

  get ClusterRole system:kube-controller-manager:
    body:
      rules:
      - apiGroups:
        - ''
        - events.k8s.io
        resources:
        - events
        verbs:
        - create
        - patch
        - update
      - apiGroups:
        - coordination.k8s.io
        resources:
        - leases
        verbs:
        - create
      - apiGroups:
        - coordination.k8s.io
        resourceNames:
        - kube-controller-manager
        resources:
        - leases
        verbs:
        - get
        - update
      - apiGroups:
        - ''
        resources:
        - secrets
        - serviceaccounts
        verbs:
        - create
      - apiGroups:
        - ''
        resources:
        - secrets
        verbs:
        - delete
      - apiGroups:
        - ''
        resources:
        - configmaps
        - namespaces
        - secrets
        - serviceaccounts
        verbs:
        - get
      - apiGroups:
        - ''
        resources:
        - secrets
        - serviceaccounts
        verbs:
        - update
      - apiGroups:
        - authentication.k8s.io
        resources:
        - tokenreviews
        verbs:
        - create
      - apiGroups:
        - authorization.k8s.io
        resources:
        - subjectaccessreviews
        verbs:
        - create
      - apiGroups:
        - '*'
        resources:
        - '*'
        verbs:
        - list
        - watch
      - apiGroups:
        - ''
        resources:
        - serviceaccounts/token
        verbs:
        - create
    code: 200
    warnings: []

  get ClusterRole system:service-account-issuer-discovery:
    body:
      rules:
      - nonResourceURLs:
        - /.well-known/openid-configuration
        - /.well-known/openid-configuration/
        - /openid/v1/jwks
        - /openid/v1/jwks/
        verbs:
        - get
    code: 200
    warnings: []

  get ClusterRole system:controller:service-cidrs-controller:
    body:
      rules:
      - apiGroups:
        - networking.k8s.io
        resources:
        - servicecidrs
        verbs:
        - get
        - list
        - patch
        - update
        - watch
      - apiGroups:
        - networking.k8s.io
        resources:
        - servicecidrs/finalizers
        verbs:
        - patch
        - update
      - apiGroups:
        - networking.k8s.io
        resources:
        - servicecidrs/status
        verbs:
        - patch
        - update
      - apiGroups:
        - networking.k8s.io
        resources:
        - ipaddresses
        verbs:
        - get
        - list
        - watch
      - apiGroups:
        - ''
        - events.k8s.io
        resources:
        - events
        verbs:
        - create
        - patch
        - update
    code: 200
    warnings: []

  GET /apis/rbac.authorization.k8s.io/v1/namespaces/kube-system/roles:
    body:
      items:
      - metadata:
          name: extension-apiserver-authentication-reader
        rules:
        - apiGroups:
          - ''
          resourceNames:
          - extension-apiserver-authentication
          resources:
          - configmaps
          verbs:
          - get
          - list
          - watch
      - metadata:
          name: system::leader-locking-kube-controller-manager
        rules:
        - apiGroups:
          - ''
          resources:
          - configmaps
          verbs:
          - watch
        - apiGroups:
          - ''
          resourceNames:
          - kube-controller-manager
          resources:
          - configmaps
          verbs:
          - get
          - update
        - apiGroups:
          - coordination.k8s.io
          resources:
          - leases
          verbs:
          - create
          - get
          - list
          - update
          - watch
        - apiGroups:
          - coordination.k8s.io
          resources:
          - leasecandidates
          verbs:
          - create
          - get
          - list
          - update
          - watch
      - metadata:
          name: system::leader-locking-kube-scheduler
        rules:
        - apiGroups:
          - ''
          resources:
          - configmaps
          verbs:
          - watch
        - apiGroups:
          - ''
          resourceNames:
          - kube-scheduler
          resources:
          - configmaps
          verbs:
          - get
          - update
        - apiGroups:
          - coordination.k8s.io
          resources:
          - leases
          verbs:
          - create
          - get
          - list
          - update
          - watch
        - apiGroups:
          - coordination.k8s.io
          resources:
          - leasecandidates
          verbs:
          - create
          - get
          - list
          - update
          - watch
      - metadata:
          name: system:controller:bootstrap-signer
        rules:
        - apiGroups:
          - ''
          resources:
          - secrets
          verbs:
          - get
          - list
          - watch
      - metadata:
          name: system:controller:cloud-provider
        rules:
        - apiGroups:
          - ''
          resources:
          - configmaps
          verbs:
          - create
          - get
          - list
          - watch
      - metadata:
          name: system:controller:token-cleaner
        rules:
        - apiGroups:
          - ''
          resources:
          - secrets
          verbs:
          - delete
          - get
          - list
          - watch
        - apiGroups:
          - ''
          - events.k8s.io
          resources:
          - events
          verbs:
          - create
          - patch
          - update
    code: 200
    warnings: []

  GET /apis/rbac.authorization.k8s.io/v1/namespaces/kube-system/rolebindings:
    body:
      items:
      - roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: Role
          name: extension-apiserver-authentication-reader
        subjects:
        - apiGroup: rbac.authorization.k8s.io
          kind: User
          name: system:kube-controller-manager
        - apiGroup: rbac.authorization.k8s.io
          kind: User
          name: system:kube-scheduler
      - roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: Role
          name: system::leader-locking-kube-controller-manager
        subjects:
        - apiGroup: rbac.authorization.k8s.io
          kind: User
          name: system:kube-controller-manager
        - kind: ServiceAccount
          name: kube-controller-manager
          namespace: kube-system
        - kind: ServiceAccount
          name: leader-election-controller
          namespace: kube-system
      - roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: Role
          name: system::leader-locking-kube-scheduler
        subjects:
        - apiGroup: rbac.authorization.k8s.io
          kind: User
          name: system:kube-scheduler
        - kind: ServiceAccount
          name: kube-scheduler
          namespace: kube-system
      - roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: Role
          name: system:controller:bootstrap-signer
        subjects:
        - kind: ServiceAccount
          name: bootstrap-signer
          namespace: kube-system
      - roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: Role
          name: system:controller:cloud-provider
        subjects:
        - kind: ServiceAccount
          name: cloud-provider
          namespace: kube-system
      - roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: Role
          name: system:controller:token-cleaner
        subjects:
        - kind: ServiceAccount
          name: token-cleaner
          namespace: kube-system
    code: 200
    warnings: []
