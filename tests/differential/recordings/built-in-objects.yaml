# Written by `tests/differential/run record built-in-objects`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 2b1917e8ffa8bd5a
steps:

  GET /api/v1/namespaces/default/services/kubernetes:
    body:
      metadata:
        labels:
          component: apiserver
          provider: kubernetes
      spec:
        clusterIP: <IPv4 address>
        clusterIPs:
        - <IPv4 address>
        internalTrafficPolicy: Cluster
        ipFamilies:
        - IPv4
        ipFamilyPolicy: SingleStack
        ports:
        - name: https
          port: 443
          protocol: TCP
        sessionAffinity: None
        type: ClusterIP
      status:
        loadBalancer: {}
    code: 200
    warnings: []

  get FlowSchema probes:
    body:
      spec:
        matchingPrecedence: 2
        priorityLevelConfiguration:
          name: exempt
        rules:
        - nonResourceRules:
          - nonResourceURLs:
            - /healthz
            - /readyz
            - /livez
            verbs:
            - get
          subjects:
          - group:
              name: system:unauthenticated
            kind: Group
          - group:
              name: system:authenticated
            kind: Group
    code: 200
    warnings: []

  get FlowSchema system-leader-election:
    body:
      spec:
        distinguisherMethod:
          type: ByUser
        matchingPrecedence: 100
        priorityLevelConfiguration:
          name: leader-election
        rules:
        - resourceRules:
          - apiGroups:
            - coordination.k8s.io
            namespaces:
            - '*'
            resources:
            - leases
            verbs:
            - get
            - create
            - update
          subjects:
          - kind: User
            user:
              name: system:kube-controller-manager
          - kind: User
            user:
              name: system:kube-scheduler
          - kind: ServiceAccount
            serviceAccount:
              name: '*'
              namespace: kube-system
    code: 200
    warnings: []

  get FlowSchema system-node-high:
    body:
      spec:
        distinguisherMethod:
          type: ByUser
        matchingPrecedence: 400
        priorityLevelConfiguration:
          name: node-high
        rules:
        - resourceRules:
          - apiGroups:
            - ''
            clusterScope: true
            namespaces:
            - '*'
            resources:
            - nodes
            - nodes/status
            verbs:
            - '*'
          - apiGroups:
            - coordination.k8s.io
            namespaces:
            - '*'
            resources:
            - leases
            verbs:
            - '*'
          subjects:
          - group:
              name: system:nodes
            kind: Group
    code: 200
    warnings: []

  get PriorityLevelConfiguration exempt:
    body:
      spec:
        exempt:
          lendablePercent: 0
          nominalConcurrencyShares: 0
        type: Exempt
    code: 200
    warnings: []

  get PriorityLevelConfiguration catch-all:
    body:
      spec:
        limited:
          lendablePercent: 0
          limitResponse:
            type: Reject
          nominalConcurrencyShares: 5
        type: Limited
    code: 200
    warnings: []

  get PriorityLevelConfiguration node-high:
    body:
      spec:
        limited:
          lendablePercent: 25
          limitResponse:
            queuing:
              handSize: 6
              queueLengthLimit: 50
              queues: 64
            type: Queue
          nominalConcurrencyShares: 40
        type: Limited
    code: 200
    warnings: []

  get PriorityLevelConfiguration system:
    body:
      spec:
        limited:
          lendablePercent: 33
          limitResponse:
            queuing:
              handSize: 6
              queueLengthLimit: 50
              queues: 64
            type: Queue
          nominalConcurrencyShares: 30
        type: Limited
    code: 200
    warnings: []

  get PriorityLevelConfiguration workload-low:
    body:
      spec:
        limited:
          lendablePercent: 90
          limitResponse:
            queuing:
              handSize: 6
              queueLengthLimit: 50
              queues: 128
            type: Queue
          nominalConcurrencyShares: 100
        type: Limited
    code: 200
    warnings: []

  get APIService v1.resource.k8s.io:
    body:
      spec:
        group: resource.k8s.io
        groupPriorityMinimum: 16200
        version: v1
        versionPriority: 21
    code: 200
    warnings: []
