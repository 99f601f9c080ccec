# Written by `tests/differential/run record pod-security`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: fef42ae71e35e04c
steps:

  patch Namespace ${namespace}:
    body:
      metadata:
        labels:
          kubernetes.io/metadata.name: diff-pod-security
          pod-security.kubernetes.io/enforce: baseline
          pod-security.kubernetes.io/warn: restricted
    code: 200
    warnings: []

  a privileged pod:
    body:
      apiVersion: v1
      code: 403
      details:
        kind: pods
        name: root
      kind: Status
      message: 'pods "root" is forbidden: violates PodSecurity "baseline:latest": host namespaces (hostPID=true), privileged (container "app" must not set securityContext.privileged=true)'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403

  a pod that is not restricted:
    code: 201
    warnings:
    - '299 - "would violate PodSecurity \"restricted:latest\": allowPrivilegeEscalation != false (container \"app\" must set securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (container \"app\" must set securityContext.capabilities.drop=[\"ALL\"]), runAsNonRoot != true (pod or container \"app\" must set securityContext.runAsNonRoot=true), seccompProfile (pod or container \"app\" must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")"'
