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
  - name: a pod that is not restricted
    create:
      {apiVersion: v1, kind: Pod, metadata: {name: plain}, spec: {schedulerName: nobody, containers: [{name: app, image: app}]}}
    compare: []
  - {name: a label is not checked, patch: v1 Pod plain, merge: {metadata: {labels: {a: b}}}, compare: []}
  - {name: a deadline is not checked, patch: v1 Pod plain, merge: {spec: {activeDeadlineSeconds: 600}}, compare: []}
  - name: another image is checked
    patch: v1 Pod plain
    strategic: {spec: {containers: [{name: app, image: other}]}}
    compare: []
  - name: an ephemeral container is checked
    patch: v1 Pod plain/ephemeralcontainers
    merge: {spec: {ephemeralContainers: [{name: debug, image: tools}]}}
    compare: body.spec.ephemeralContainers
