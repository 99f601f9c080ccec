about: A Deployment gets its defaults, creates a ReplicaSet and pods, and is scaled.
steps:
  - create:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec: {containers: [{name: app, image: "app:1"}]}
  - list: apps/v1 ReplicaSet
    until: {"body.items[0].status.replicas": 1, "body.items[0].status.observedGeneration": 1}
    omit: body.items[*].metadata.managedFields  # Logship differs: its controllers own no fields.
  - wait: apps/v1 Deployment web
    until: {body.status.updatedReplicas: 1, "body.status.conditions[type=Progressing].reason": ReplicaSetUpdated}
    compare: [body.metadata.annotations, body.status]
  - get: apps/v1 Deployment web/scale
  - patch: apps/v1 Deployment web/scale
    merge: {spec: {replicas: 2}}
  - list: v1 Pod
    count: 2
    compare: ["body.items[*].metadata.name", "body.items[*].metadata.labels", "body.items[*].metadata.ownerReferences"]
  - name: wait for the second replica
    wait: apps/v1 Deployment web
    until: {body.status.observedGeneration: 2, body.status.updatedReplicas: 2}
  - list: apps/v1 Deployment
    table: true
    query: {includeObject: None}
  - {name: pause, patch: apps/v1 Deployment web, merge: {spec: {paused: true}}, compare: body.spec.paused}
  - name: wait for the pause
    wait: apps/v1 Deployment web
    until: {"body.status.conditions[type=Progressing].reason": DeploymentPaused}
  - {name: scale to zero, patch: apps/v1 Deployment web, merge: {spec: {replicas: 0}}, compare: body.spec.replicas}
  - name: the condition that changed last is the last one
    wait: apps/v1 Deployment web
    until: {"body.status.conditions[type=Available].status": "True"}
    compare: body.status.conditions[1].type
