about: The patch of a mutating webhook is stored, and is validated like the rest of the object.
defaults:
  as: {user: ann, groups: ["system:masters"]}
webhooks:
  stamp:
    - when: {name: broken}
      response: {patch: [{op: add, path: /data, value: {"not a key": x}}]}
    - response: {patch: [{op: add, path: /metadata/labels, value: {stamped: "yes"}}]}
steps:
  - create:
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingWebhookConfiguration
      metadata: {name: "${namespace}"}
      webhooks:
        - name: stamp.example.com
          clientConfig: ${webhooks.stamp}
          admissionReviewVersions: [v1]
          sideEffects: None
          namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: "${namespace}"}}
          rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
  - name: wait for the webhook
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: probe}}
    dryRun: true
    until: {body.metadata.labels.stamped: "yes"}
    compare: []
  - create: {apiVersion: v1, kind: ConfigMap, metadata: {name: letter}, data: {text: hello}}
  - get: v1 ConfigMap letter
  - reviews: stamp
    where: {name: letter}
  - name: the patch makes the object invalid
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: broken}}
    refused: true
    compare: [body.reason, body.message]
