about: Rules for the other kinds that are easy to miss, in both directions.
defaults:
  compare: [body.reason, "body.details.causes[0].field"]
steps:
  - name: a metric target without a type
    create:
      {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: x}, spec: {maxReplicas: 2,
       scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}, metrics: [{type: Resource, resource: {name:
       cpu, target: {averageUtilization: 5}}}]}}
    refused: true
  - name: a scale target without a group
    create:
      {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: x}, spec: {maxReplicas: 2,
       scaleTargetRef: {kind: Deployment, name: d}}}
    refused: true
  - name: an empty maxUnavailable
    create:
      {apiVersion: apps/v1, kind: Deployment, metadata: {name: x}, spec: {strategy: {rollingUpdate: {maxUnavailable:
       ""}}, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c,
       image: i}]}}}}
    refused: true
  - name: an owner without a version
    create:
      {apiVersion: v1, kind: ConfigMap, metadata: {name: x, ownerReferences: [{apiVersion: apps/, kind: K, name: o,
       uid: u}]}, data: {}}
    compare: body.reason
    refused: true
  - name: registry credentials that are no object
    create:
      {apiVersion: v1, kind: Secret, metadata: {name: x}, type: kubernetes.io/dockerconfigjson, stringData:
       {.dockerconfigjson: "[]"}}
    refused: true
  - name: a loopback endpoint
    create:
      {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: x}, addressType: IPv4, endpoints:
       [{addresses: [127.0.0.1]}]}
    refused: true
  - name: a zone hint twice
    create:
      {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: x}, addressType: IPv4, endpoints:
       [{addresses: [192.0.2.1], hints: {forZones: [{name: a}, {name: a}]}}]}
    refused: true
  - name: two ingress classes
    create:
      {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: x, annotations: {kubernetes.io/ingress.class:
       a}}, spec: {ingressClassName: b, rules: [{host: a.b}]}}
    refused: true
  - name: values for a scope that has none
    create:
      {apiVersion: v1, kind: ResourceQuota, metadata: {name: x}, spec: {scopeSelector: {matchExpressions: [{scopeName:
       BestEffort, operator: In, values: [a]}]}}}
    refused: true
  - name: a default that overcommits a device
    create:
      {apiVersion: v1, kind: LimitRange, metadata: {name: x}, spec: {limits: [{type: Container, default: {a.b/gpu: 2},
       defaultRequest: {a.b/gpu: 1}}]}}
    refused: true
  - name: a toleration twice
    create:
      {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: x}, handler: h, scheduling: {tolerations:
       [{operator: Exists}, {operator: Exists}]}}
    refused: true
  - name: a short token for a driver
    create:
      {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: x}, spec: {tokenRequests: [{audience: a,
       expirationSeconds: 5}]}}
    refused: true
  - name: a resource behind its wildcard
    create:
      {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: x},
       webhooks: [{name: a.b.c, admissionReviewVersions: [v1], sideEffects: None, clientConfig: {service: {namespace:
       a, name: b}}, rules: [{operations: [CREATE], apiGroups: [none], apiVersions: [v1], resources: [a/*, a/b]}]}]}
    refused: true
  - name: an attribute without a domain
    create:
      {apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: x}, spec: {devices: {constraints:
       [{matchAttribute: model}]}}}
    refused: true
  - name: an attachment with its own volume
    create:
      {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: diff-kind-validation}, spec: {attacher:
       a, nodeName: none, source: {inlineVolumeSpec: {accessModes: [ReadWriteOnce], persistentVolumeReclaimPolicy:
       Retain, csi: {driver: d, volumeHandle: h}}}}}
    compare: body.kind
  - name: recycling the root of a host
    create:
      {apiVersion: v1, kind: PersistentVolume, metadata: {name: x}, spec: {capacity: {storage: 1Gi}, accessModes:
       [ReadWriteOnce], persistentVolumeReclaimPolicy: Recycle, hostPath: {path: /}}}
    refused: true
  - name: a volume
    create:
      {apiVersion: v1, kind: PersistentVolume, metadata: {name: diff-kind-validation}, spec: {capacity: {storage:
       1Gi}, accessModes: [ReadWriteOnce], storageClassName: none, csi: {driver: d, volumeHandle: h}, nodeAffinity:
       {required: {nodeSelectorTerms: [{matchExpressions: [{key: beta.kubernetes.io/os, operator: Exists}]}]}}}}
    compare: body.kind
  - name: the volume gets a secret and a newer label
    patch: v1 PersistentVolume diff-kind-validation
    merge: {spec: {csi: {controllerExpandSecretRef: {name: a.b, namespace: c}}, nodeAffinity: {required:
      {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}}}
    compare: body.kind
  - name: a claim with the annotation of a class
    create:
      {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: x, annotations:
       {volume.beta.kubernetes.io/storage-class: a}}, spec: {accessModes: [ReadWriteOnce], resources: {requests:
       {storage: 1Gi}}}}
    compare: body.kind
  - name: change the annotation
    patch: v1 PersistentVolumeClaim x
    merge: {metadata: {annotations: {volume.beta.kubernetes.io/storage-class: b}}}
    refused: true
  - name: move the class into the field
    patch: v1 PersistentVolumeClaim x
    merge: {metadata: {annotations: null}, spec: {storageClassName: a}}
    compare: body.kind
  - name: an event without a type
    create:
      {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: x}, eventTime: "2026-01-01T00:00:00.000000Z",
       action: a, reason: r, reportingController: a.b/c, reportingInstance: i, regarding: {namespace: "${namespace}"}}
    refused: true
