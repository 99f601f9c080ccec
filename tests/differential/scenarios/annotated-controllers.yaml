about: Controllers do their work while a webhook annotates all that they write.
defaults: {compare: []}
webhooks:
  note:
    - when: {object.metadata.annotations: <any>}
      response: {patch: [{op: add, path: /metadata/annotations/admitted, value: "yes"}]}
    - when: {object.metadata: <any>}
      response: {patch: [{op: add, path: /metadata/annotations, value: {admitted: "yes"}}]}
steps:
  - create:
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingWebhookConfiguration
      metadata: {name: "${namespace}"}
      webhooks:
        - name: note.example.com
          clientConfig: ${webhooks.note}
          admissionReviewVersions: [v1]
          sideEffects: None
          namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: "${namespace}"}}
          rules: [{apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*/*"], scope: Namespaced}]
  - name: wait for the webhook
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: probe}}
    dryRun: true
    until: {body.metadata.annotations.admitted: "yes"}
  - create:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        replicas: 2
        selector: {matchLabels: {app: web}}
        template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:1"}]}}
  - create: {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
  - {wait: v1 Pod, count: 2, compare: &notes "body.items[*].metadata.annotations"}
  - {wait: apps/v1 ReplicaSet, count: 1, compare: *notes}
  - {wait: discovery.k8s.io/v1 EndpointSlice, count: 1, compare: "body.items[*].metadata.annotations.admitted"}
  - {patch: apps/v1 Deployment web/scale, merge: {spec: {replicas: 1}}}
  - {name: one pod is left, wait: v1 Pod, count: 1}
  - {delete: apps/v1 Deployment web}
  - {name: no pod is left, wait: v1 Pod, count: 0}
