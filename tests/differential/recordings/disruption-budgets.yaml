# Written by `tests/differential/run record disruption-budgets`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 9af110995e814cfe
steps:

  create PodDisruptionBudget web:
    body:
      spec:
        minAvailable: 0
        selector:
          matchLabels:
            app: web
    code: 201
    warnings: []

  without pods:
    body:
      status:
        conditions:
        - lastTransitionTime: <time>
          message: ''
          observedGeneration: 1
          reason: InsufficientPods
          status: 'False'
          type: DisruptionAllowed
        currentHealthy: 0
        desiredHealthy: 0
        disruptionsAllowed: 0
        expectedPods: 0
        observedGeneration: 1
    code: 200
    warnings: []

  list Event:
    body:
      items:
      - message: No matching pods found
        reportingComponent: controllermanager
        type: Normal
    code: 200
    warnings: []

  create Pod web:
    body:
      kind: Pod
    code: 201
    warnings: []

  patch Pod web/status:
    body:
      kind: Pod
    code: 200
    warnings: []

  with a ready pod:
    body:
      status:
        conditions:
        - lastTransitionTime: <time>
          message: ''
          observedGeneration: 1
          reason: SufficientPods
          status: 'True'
          type: DisruptionAllowed
        currentHealthy: 1
        desiredHealthy: 0
        disruptionsAllowed: 1
        expectedPods: 1
        observedGeneration: 1
    code: 200
    warnings: []

  patch PodDisruptionBudget web:
    body:
      spec:
        maxUnavailable: 1
        selector:
          matchLabels:
            app: web
    code: 200
    warnings: []

  with a pod that has no controller:
    body:
      status:
        conditions:
        - lastTransitionTime: <time>
          message: ''
          observedGeneration: 2
          reason: InsufficientPods
          status: 'False'
          type: DisruptionAllowed
        currentHealthy: 1
        desiredHealthy: 0
        disruptionsAllowed: 0
        expectedPods: 0
        observedGeneration: 2
    code: 200
    warnings: []

  create ConfigMap owner:
    body:
      kind: ConfigMap
    code: 201
    warnings: []

  patch Pod web:
    body:
      kind: Pod
    code: 200
    warnings: []

  with a controller that has no scale:
    body:
      status:
        conditions:
        - lastTransitionTime: <time>
          message: configmaps does not implement the scale subresource
          observedGeneration: 2
          reason: SyncFailed
          status: 'False'
          type: DisruptionAllowed
        currentHealthy: 1
        desiredHealthy: 0
        disruptionsAllowed: 0
        expectedPods: 0
        observedGeneration: 2
    code: 200
    warnings: []

  create Pod web/eviction:
    body:
      details:
        causes:
        - message: The disruption budget web needs 0 healthy pods and has 1 currently
          reason: DisruptionBudget
      message: Cannot evict pod as it would violate the pod's disruption budget.
    code: 429
    warnings: []
