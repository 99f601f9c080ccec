# Written by `tests/differential/run record template-validation`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: b32d1eb0107b8d27
steps:

  a value that no label can have:
    body:
      details:
        causes:
        - field: template.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].labelSelector.matchExpressions[0].values[0]
      reason: Invalid
    code: 422
    warnings: []

  the same in a preferred node affinity:
    body:
      kind: PodTemplate
    code: 201
    warnings:
    - '299 - "template.spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].preference.matchExpressions[0].values[0]: a/b is invalid, a valid label must be an empty string or consist of alphanumeric characters, ''-'', ''_'' or ''.'', and must start and end with an alphanumeric character (e.g. ''MyValue'',  or ''my_value'',  or ''12345'', regex used for validation is ''(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?'')"'

  the selector of a spread constraint:
    body:
      details:
        causes:
        - field: template.spec.topologySpreadConstraints[0].labelSelector.matchLabels
      reason: Invalid
    code: 422
    warnings: []

  a sysctl of the host network:
    body:
      details:
        causes:
        - field: template.spec.securityContext.sysctls[0].name
      reason: Invalid
    code: 422
    warnings: []

  an unmasked /proc without a user namespace:
    body:
      details:
        causes:
        - field: template.spec.containers[0].securityContext.procMount
      reason: Invalid
    code: 422
    warnings: []

  a part of a huge page:
    body:
      details:
        causes:
        - field: template.spec.containers[0].resources.limits[hugepages-2Mi]
      reason: Invalid
    code: 422
    warnings: []

  a claim that the pod lacks:
    body:
      details:
        causes:
        - field: template.spec.containers[0].resources.claims[0]
      reason: Invalid
    code: 422
    warnings: []

  a reserved file name:
    body:
      details:
        causes:
        - field: template.spec.volumes[0].configMap.items[0].path
      reason: Invalid
    code: 422
    warnings: []

  a token outside of its volume:
    body:
      reason: Invalid
    code: 422
    warnings: []

  a name in the template of a claim:
    body:
      details:
        causes:
        - field: template.spec.volumes[0].ephemeral.volumeClaimTemplate.metadata.name
      reason: Invalid
    code: 422
    warnings: []

  a host port twice in an init container:
    body:
      reason: Invalid
    code: 422
    warnings: []

  a deletion cost that is no number:
    body:
      details:
        causes:
        - field: template.annotations[controller.kubernetes.io/pod-deletion-cost]
      reason: Invalid
    code: 422
    warnings: []

  tolerations that are no JSON:
    body:
      details:
        causes:
        - field: template.annotations
      reason: Invalid
    code: 422
    warnings: []

  two AppArmor profiles:
    body:
      details:
        causes:
        - field: template.spec.containers[0].securityContext.appArmorProfile.type
      reason: Invalid
    code: 422
    warnings: []

  an annotation with upper-case letters:
    body:
      kind: PodTemplate
    code: 201
    warnings: []

  the claim of an ephemeral volume in another:
    body:
      details:
        causes:
        - field: spec.volumes[0].persistentVolumeClaim.claimName
      reason: Invalid
    code: 422
    warnings: []

  a pod with an AppArmor profile:
    body:
      kind: Pod
    code: 201
    warnings: []

  replace it:
    body:
      kind: Pod
    code: 200
    warnings: []
