about: A ValidatingAdmissionPolicy refuses an object or warns of it, as its binding says.
steps:
  - create:
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingAdmissionPolicy
      metadata: {name: "${namespace}"}
      spec:
        matchConstraints:
          resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
        validations:
          - expression: has(object.data) && 'owner' in object.data
            messageExpression: object.metadata.name + ' needs an owner'
            reason: Forbidden
    compare: body.spec
  - create:
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingAdmissionPolicyBinding
      metadata: {name: "${namespace}"}
      spec:
        policyName: ${namespace}
        validationActions: [Deny]
        matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: "${namespace}"}}}
    compare: body.spec
  - name: the policy refuses
    create: &ownerless {apiVersion: v1, kind: ConfigMap, metadata: {name: ownerless}}
    dryRun: true
    until: {code: 403}
  - name: the policy admits
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: owned}, data: {owner: ann}}
  - name: change the binding to a warning
    patch: admissionregistration.k8s.io/v1 ValidatingAdmissionPolicyBinding ${namespace}
    merge: {spec: {validationActions: [Warn]}}
    compare: [body.metadata.generation, body.spec]
  - name: the policy warns
    create: *ownerless
    until: {code: 201}
