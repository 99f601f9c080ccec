about: A validating webhook is sent each write, and its refusals and warnings reach the user.
defaults:
  as: {user: ann, groups: ["system:masters"]}
webhooks:
  guard:
    - when: {object.data.color: red}
      response: {allowed: false, status: {code: 403, message: red is not allowed}}
    - when: {object.data.color: black}
      response: {allowed: false}
    - when: {object.data.color: pink}
      response: {warnings: [pink is almost red]}
steps:
  - create:
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingWebhookConfiguration
      metadata: {name: "${namespace}"}
      webhooks:
        - name: guard.example.com
          clientConfig: ${webhooks.guard}
          admissionReviewVersions: [v1]
          sideEffects: None
          namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: "${namespace}"}}
          rules: [{apiGroups: [""], apiVersions: [v1], operations: ["*"], resources: [configmaps]}]
  - name: the webhook refuses
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: probe}, data: {color: red}}
    dryRun: true
    until: {code: 403}
    compare: body.message
  - name: the webhook refuses without a reason
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: probe}, data: {color: black}}
    refused: true
  - name: the webhook warns
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: paint}, data: {color: pink}}
  - patch: v1 ConfigMap paint
    merge: {data: {color: blue}}
  - delete: v1 ConfigMap paint
  - reviews: guard
    where: {name: paint}
    count: 3
    omit: body[operation=CREATE].object.metadata.uid  # Logship differs: it assigns the uid after admission.
