about: Whoever scales a workload owns its replicas, and what the Deployment controller writes survives an apply.
steps:
  - name: apply two replicas
    apply: &two
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, annotations: {note: first}}
      spec:
        replicas: 2
        selector: &selector {matchLabels: {app: web}}
        template: &template
          metadata: {labels: {app: web}}
          spec: {containers: [{name: app, image: "app:1"}]}
    manager: helm
    compare: body.spec.replicas
  - wait: apps/v1 Deployment web
    until: {'body.metadata.annotations["deployment.kubernetes.io/revision"]': "1"}
    compare: body.metadata.annotations
  - patch: apps/v1 Deployment web/scale
    merge: {spec: {replicas: 3}}
    manager: scaler
    compare: body.spec
  - name: the old manifest conflicts
    apply: *two
    manager: helm
    refused: true
  - name: a manifest without replicas and annotations
    apply: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {selector: *selector, template: *template}}
    manager: helm
    compare: [body.spec.replicas, body.metadata.annotations, "body.metadata.managedFields[manager=helm]",
              "body.metadata.managedFields[manager=scaler]"]
  - name: an apply of the scale conflicts
    apply: &scale {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web}, spec: {replicas: 1}}
    at: apps/v1 Deployment web/scale
    manager: operator
    refused: true
  - name: a forced apply of the scale
    apply: *scale
    at: apps/v1 Deployment web/scale
    manager: operator
    force: true
    compare: body.spec
  - get: apps/v1 Deployment web
    compare: [body.spec.replicas, "body.metadata.managedFields[manager=operator]"]
  - name: an apply of the scale without replicas
    apply: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web}, spec: {}}
    at: apps/v1 Deployment web/scale
    manager: operator
    compare: body.spec
  - name: its manager keeps the replicas
    get: apps/v1 Deployment web
    compare: [body.spec.replicas, "body.metadata.managedFields[manager=operator]"]
