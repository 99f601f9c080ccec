about: A LimitRange gives pods their resources, and a ResourceQuota counts and refuses them.
steps:
  - create:
      apiVersion: v1
      kind: LimitRange
      metadata: {name: defaults}
      spec: {limits: [{type: Container, max: {cpu: 1}, defaultRequest: {cpu: 300m}}]}
  - name: a pod gets the defaults
    create: &one {apiVersion: v1, kind: Pod, metadata: {name: one}, spec: {containers: [{name: app, image: app}]}}
    dryRun: true
    until: {"body.spec.containers[0].resources.requests": <any>}
    compare: [body.metadata.annotations, "body.spec.containers[*].resources"]
  - name: a pod above the maximum
    create:
      apiVersion: v1
      kind: Pod
      metadata: {name: large}
      spec: {containers: [{name: app, image: app, resources: {limits: {cpu: 2}}}]}
    refused: true
  - create: *one
    compare: []
  - create:
      apiVersion: v1
      kind: ResourceQuota
      metadata: {name: budget}
      spec: {hard: {pods: 5, requests.cpu: 500m}}
  - wait: v1 ResourceQuota budget
    until: {body.status.used.pods: "1"}
    compare: body.status
  - name: a pod above the quota
    create: {apiVersion: v1, kind: Pod, metadata: {name: two}, spec: {containers: [{name: app, image: app}]}}
    dryRun: true
    until:  # Kubernetes also refuses, with another message, while its cache lacks the status of the quota.
      code: 403
      body.message: >-
        pods "two" is forbidden: exceeded quota: budget, requested: requests.cpu=300m, used: requests.cpu=300m,
        limited: requests.cpu=500m
  - list: v1 ResourceQuota
    table: true
    query: {includeObject: None}
