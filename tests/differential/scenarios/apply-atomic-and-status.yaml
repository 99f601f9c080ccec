about: A selector has one value, a write owns nothing that its path resets, and an applier owns a Secret's stringData.
steps:
  - name: old selector
    apply: {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: old, tier: web}, ports: [{port: 80}]}}
    manager: first
    compare: &service [body.spec.selector, body.status, body.metadata.managedFields]
  - name: another selector conflicts
    apply: &new
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec: {selector: {name: new}}
      status: {conditions: [{type: Seen, status: "True", reason: Test, message: seen, lastTransitionTime: "2020-01-01T00:00:00Z"}]}
    manager: second
    refused: true
  - name: another selector is forced
    apply: *new
    manager: second
    force: true
    compare: *service
  - name: the same manifest as a status
    apply: *new
    at: v1 Service web/status
    manager: third
    compare: *service
  - apply: {apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {user: ann}}
    manager: first
