about: Writes to pods/resize change only CPU and memory, within LimitRanges and ResourceQuotas.
defaults:
  compare:
    - body.metadata.generation
    - body.metadata.labels
    - body.spec.containers[*].image
    - body.spec.containers[*].resources
    - body.spec.initContainers[*].resources
steps:
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: web, labels: {app: web}}
      spec:
        automountServiceAccountToken: false
        initContainers:
          - {name: proxy, image: proxy, restartPolicy: Always, resources: {requests: {cpu: 10m}}}
        containers:
          - name: app
            image: app
            resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {cpu: 200m}}
          - {name: logs, image: logs}
    manager: creator
  - name: the pod itself cannot be resized
    patch: v1 Pod web
    strategic: {spec: {containers: [{name: app, resources: {requests: {cpu: 150m}}}]}}
    refused: true
    compare: [body.reason]
  - name: other changes are dropped
    patch: v1 Pod web/resize
    manager: scaler
    strategic:
      metadata: {labels: {app: other}}
      spec:
        containers:
          - name: app
            image: other
            resources: {requests: {cpu: "0.15"}}
  - name: the resize policy cannot change
    patch: v1 Pod web/resize
    strategic:
      spec: {containers: [{name: app, resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]}]}
    refused: true
    compare: body
  - name: a sidecar
    patch: v1 Pod web/resize
    manager: scaler
    json: [{op: replace, path: /spec/initContainers/0/resources/requests/cpu, value: 20m}]
  - name: no change
    patch: v1 Pod web/resize
    merge: {spec: {activeDeadlineSeconds: 5}}
  - name: an apply conflicts with the owner
    apply: &applied
      apiVersion: v1
      kind: Pod
      metadata: {name: web}
      spec: {containers: [{name: app, image: another, resources: {requests: {cpu: 120m}}}]}
    at: v1 Pod web/resize
    manager: applier
    refused: true
    compare: [body.details]
  - name: a forced apply
    apply: *applied
    at: v1 Pod web/resize
    manager: applier
    force: true
  - name: a replacement that adds a limit
    update:
      apiVersion: v1
      kind: Pod
      metadata: {name: web}
      spec:
        initContainers:
          - {name: proxy, image: proxy, restartPolicy: Always, resources: {requests: {cpu: 20m}}}
        containers:
          - name: app
            image: app
            resources: {requests: {cpu: 120m, memory: 64Mi}, limits: {cpu: 200m}}
          - {name: logs, image: logs, resources: {limits: {memory: 32Mi}}}
    at: v1 Pod web/resize
    manager: replacer
  - get: v1 Pod web/resize
    compare: ["body.metadata.managedFields[manager=scaler]", "body.metadata.managedFields[manager=applier]",
              "body.metadata.managedFields[manager=replacer]"]
  - name: a request above the limit
    patch: v1 Pod web/resize
    strategic: {spec: {containers: [{name: app, resources: {requests: {cpu: 300m}}}]}}
    refused: true
    compare: ["body.details.causes[*].field"]
  - name: a limit is removed
    patch: v1 Pod web/resize
    strategic: {spec: {containers: [{name: app, resources: {limits: null}}]}}
    refused: true
    compare: body
  - name: a request of a sidecar is removed
    patch: v1 Pod web/resize
    strategic: {spec: {initContainers: [{name: proxy, resources: {requests: null}}]}}
    refused: true
    compare: body
  - name: another resource
    patch: v1 Pod web/resize
    strategic: {spec: {containers: [{name: app, resources: {requests: {ephemeral-storage: 1Gi}}}]}}
    refused: true
    compare: body
  - name: containers are reordered
    patch: v1 Pod web/resize
    json: [{op: move, from: /spec/containers/0, path: /spec/containers/1}]
    refused: true
    compare: body
  - name: a container is removed
    patch: v1 Pod web/resize
    json: [{op: remove, path: /spec/containers/1}]
    refused: true
    compare: body
  - create:
      apiVersion: v1
      kind: LimitRange
      metadata: {name: most}
      spec: {limits: [{type: Container, min: {cpu: 5m}, defaultRequest: {cpu: 30m}}]}
    compare: []
  - name: below the minimum of a LimitRange
    patch: v1 Pod web/resize
    strategic: {spec: {containers: [{name: app, resources: {requests: {cpu: 1m}}}]}}
    dryRun: true
    until: {code: 403}
    compare: body
  - name: a LimitRange adds its defaults
    patch: v1 Pod web/resize
    strategic: {spec: {containers: [{name: app, resources: {requests: {cpu: 100m}}}]}}
    until: {body.metadata.annotations: null}
  - create: {apiVersion: v1, kind: ResourceQuota, metadata: {name: budget}, spec: {hard: {requests.cpu: 200m}}}
    compare: []
  - wait: v1 ResourceQuota budget
    until: {'body.status.used["requests.cpu"]': 150m}
    compare: body.status
  - name: above the quota
    patch: v1 Pod web/resize
    strategic: {spec: {containers: [{name: app, resources: {requests: {cpu: 200m}}}]}}
    dryRun: true
    until:
      code: 403
      body.message: >-
        pods "web" is forbidden: exceeded quota: budget, requested: requests.cpu=100m, used: requests.cpu=150m,
        limited: requests.cpu=200m
    compare: body
  - name: within the quota
    patch: v1 Pod web/resize
    strategic: {spec: {containers: [{name: app, resources: {requests: {cpu: 150m}}}]}}
  - name: the quota counts the resize
    wait: v1 ResourceQuota budget
    until: {'body.status.used["requests.cpu"]': 200m}
    compare: body.status
  - delete: v1 ResourceQuota budget
    compare: []
  - name: a guaranteed pod
    create:
      apiVersion: v1
      kind: Pod
      metadata: {name: fixed}
      spec: {containers: [{name: app, image: app, resources: {limits: {cpu: 100m, memory: 64Mi}}}]}
    until: {code: 201}
    compare: body.status.qosClass
  - name: the QoS class would change
    patch: v1 Pod fixed/resize
    strategic: {spec: {containers: [{name: app, resources: {requests: {cpu: 50m}}}]}}
    refused: true
    compare: body
