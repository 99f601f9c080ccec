about: Rules for pod templates that are easy to miss, in both directions.
defaults:
  compare: [body.reason, "body.details.causes[0].field"]
steps:
  - name: a value that no label can have
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t1}, template: {spec: {affinity: {podAffinity:
       {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: z, labelSelector: {matchExpressions: [{key: k,
       operator: In, values: [a/b]}]}}]}}, containers: [{name: c, image: i}]}}}
    refused: true
  - name: the same in a preferred node affinity
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t2}, template: {spec: {affinity: {nodeAffinity:
       {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: k,
       operator: In, values: [a/b]}]}}]}}, containers: [{name: c, image: i}]}}}
    compare: body.kind
  - name: the selector of a spread constraint
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t3}, template: {spec: {topologySpreadConstraints:
       [{maxSkew: 1, topologyKey: z, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {k: a/b}}}],
       containers: [{name: c, image: i}]}}}
    refused: true
  - name: a sysctl of the host network
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t4}, template: {spec: {hostNetwork: true, securityContext:
       {sysctls: [{name: net/core/somaxconn, value: "1"}]}, containers: [{name: c, image: i}]}}}
    refused: true
  - name: an unmasked /proc without a user namespace
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t5}, template: {spec: {containers: [{name: c, image: i,
       securityContext: {procMount: Unmasked}}]}}}
    refused: true
  - name: a part of a huge page
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t6}, template: {spec: {containers: [{name: c, image: i,
       resources: {limits: {cpu: 1, hugepages-2Mi: 3Mi}}}]}}}
    refused: true
  - name: a claim that the pod lacks
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t7}, template: {spec: {containers: [{name: c, image: i,
       resources: {claims: [{name: gpu}]}}]}}}
    refused: true
  - name: a reserved file name
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t8}, template: {spec: {volumes: [{name: v, configMap:
       {name: m, items: [{key: k, path: ..data}]}}], containers: [{name: c, image: i}]}}}
    refused: true
  - name: a token outside of its volume
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t9}, template: {spec: {volumes: [{name: v, projected:
       {sources: [{serviceAccountToken: {path: /token}}]}}], containers: [{name: c, image: i}]}}}
    compare: body.reason
    refused: true
  - name: a name in the template of a claim
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t10}, template: {spec: {volumes: [{name: v, ephemeral:
       {volumeClaimTemplate: {metadata: {name: c}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage:
       1Gi}}}}}}], containers: [{name: c, image: i}]}}}
    refused: true
  - name: a host port twice in an init container
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t11}, template: {spec: {initContainers: [{name: i, image:
       i, ports: [{containerPort: 1, hostPort: 1}, {containerPort: 2, hostPort: 1}]}], containers: [{name: c, image:
       i}]}}}
    compare: body.reason
    refused: true
  - name: a deletion cost that is no number
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t12}, template: {metadata: {annotations:
       {controller.kubernetes.io/pod-deletion-cost: high}}, spec: {containers: [{name: c, image: i}]}}}
    refused: true
  - name: tolerations that are no JSON
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t13}, template: {metadata: {annotations:
       {scheduler.alpha.kubernetes.io/tolerations: all}}, spec: {containers: [{name: c, image: i}]}}}
    refused: true
  - name: two AppArmor profiles
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t14}, template: {metadata: {annotations:
       {container.apparmor.security.beta.kubernetes.io/c: unconfined}}, spec: {containers: [{name: c, image: i,
       securityContext: {appArmorProfile: {type: RuntimeDefault}}}]}}}
    refused: true
  - name: an annotation with upper-case letters
    create:
      {apiVersion: v1, kind: PodTemplate, metadata: {name: t15}, template: {spec: {containers: [{name: c, image: i,
       env: [{name: A, valueFrom: {fieldRef: {fieldPath: "metadata.annotations['A.com/b']"}}}]}]}}}
    compare: body.kind
  - name: the claim of an ephemeral volume in another
    create:
      {apiVersion: v1, kind: Pod, metadata: {name: x}, spec: {containers: [{name: c, image: i}], volumes: [{name: a,
       persistentVolumeClaim: {claimName: x-b}}, {name: b, ephemeral: {volumeClaimTemplate: {spec: {accessModes:
       [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}]}}
    refused: true
  - name: a pod with an AppArmor profile
    create: &confined
      apiVersion: v1
      kind: Pod
      metadata: {name: confined}
      spec:
        automountServiceAccountToken: false
        serviceAccountName: default
        schedulerName: none
        securityContext: {appArmorProfile: {type: RuntimeDefault}}
        containers: [{name: c, image: i}]
    compare: body.kind
  - name: replace it
    update: *confined
    compare: body.kind
