about: Pod Security refuses and warns according to the labels of the namespace.
steps:
  - patch: v1 Namespace ${namespace}
    merge:
      metadata:
        labels: {pod-security.kubernetes.io/enforce: baseline, pod-security.kubernetes.io/warn: restricted}
    compare: body.metadata.labels
  - name: a privileged pod
    create:
      apiVersion: v1
      kind: Pod
      metadata: {name: root}
      spec: {hostPID: true, containers: [{name: app, image: app, securityContext: {privileged: true}}]}
    dryRun: true
    until: {code: 403}
    omit: warnings  # Logship differs: it also warns of a pod that it refuses.
  - name: a pod that is not restricted
    create: {apiVersion: v1, kind: Pod, metadata: {name: plain}, spec: {containers: [{name: app, image: app}]}}
    dryRun: true
    compare: []
