about: A writer owns the defaults of its object, but not what the server derives after them.
steps:
  - create: {apiVersion: v1, kind: Namespace, metadata: {name: diff-derived}}
    dryRun: true
    compare: [body.metadata.labels, body.metadata.managedFields, body.spec]
  - name: a DaemonSet counts the changes of its template
    create: &agent
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: agent}
      spec:
        selector: {matchLabels: {app: agent}}
        template: &template
          metadata: {labels: {app: agent}}
          spec: {containers: [{name: agent, image: "<YOUR-IMAGE>"}, {name: b, image: Upper}, {name: c, image: Host/app}]}
    manager: creator
    compare: [body.metadata, body.spec.template]
  - update: *agent
    manager: replacer
    compare: [body.metadata.annotations, "body.metadata.managedFields[manager=replacer]"]
  - create: {apiVersion: v1, kind: ReplicationController, metadata: {name: web}, spec: {template: *template}}
    dryRun: true
    compare: body.metadata.managedFields
  - name: a policy without a selector
    create: {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: all}, spec: {policyTypes: [Ingress]}}
    compare: body.spec
  - create: {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: derived.example.com}, spec: {}}
    dryRun: true
    compare: body.spec
