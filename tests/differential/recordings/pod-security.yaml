# Written by `tests/differential/run record pod-security`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 4cd492f1eb5df944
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
    warnings: []

  a pod that is not restricted:
    code: 201
    warnings:
    - '299 - "would violate PodSecurity \"restricted:latest\": allowPrivilegeEscalation != false (container \"app\" must set securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (container \"app\" must set securityContext.capabilities.drop=[\"ALL\"]), runAsNonRoot != true (pod or container \"app\" must set securityContext.runAsNonRoot=true), seccompProfile (pod or container \"app\" must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")"'

  a label is not checked:
    code: 200
    warnings: []

  a deadline is not checked:
    code: 200
    warnings: []

  another image is checked:
    code: 200
    warnings:
    - '299 - "would violate PodSecurity \"restricted:latest\": allowPrivilegeEscalation != false (container \"app\" must set securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (container \"app\" must set securityContext.capabilities.drop=[\"ALL\"]), runAsNonRoot != true (pod or container \"app\" must set securityContext.runAsNonRoot=true), seccompProfile (pod or container \"app\" must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")"'

  an ephemeral container is checked:
    body:
      spec:
        ephemeralContainers:
        - image: tools
          imagePullPolicy: Always
          name: debug
          resources: {}
          terminationMessagePath: /dev/termination-log
          terminationMessagePolicy: File
    code: 200
    warnings:
    - '299 - "would violate PodSecurity \"restricted:latest\": allowPrivilegeEscalation != false (containers \"app\", \"debug\" must set securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (containers \"app\", \"debug\" must set securityContext.capabilities.drop=[\"ALL\"]), runAsNonRoot != true (pod or containers \"app\", \"debug\" must set securityContext.runAsNonRoot=true), seccompProfile (pod or containers \"app\", \"debug\" must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")"'
