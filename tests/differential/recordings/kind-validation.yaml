# Written by `tests/differential/run record kind-validation`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: a996631b8ffedbe0
steps:

  a metric target without a type:
    body:
      details:
        causes:
        - field: spec.metrics[0].resource.target.type
      reason: Invalid
    code: 422
    warnings: []

  a scale target without a group:
    body:
      details:
        causes:
        - field: spec.scaleTargetRef.apiVersion
      reason: Invalid
    code: 422
    warnings: []

  an empty maxUnavailable:
    body:
      details:
        causes:
        - field: spec.strategy.rollingUpdate.maxUnavailable
      reason: Invalid
    code: 422
    warnings: []

  an owner without a version:
    body:
      reason: Invalid
    code: 422
    warnings: []

  registry credentials that are no object:
    body:
      details:
        causes:
        - field: data[.dockerconfigjson]
      reason: Invalid
    code: 422
    warnings: []

  a loopback endpoint:
    body:
      details:
        causes:
        - field: endpoints[0].addresses[0]
      reason: Invalid
    code: 422
    warnings: []

  a zone hint twice:
    body:
      details:
        causes:
        - field: endpoints[0].hints.forZones[1].name
      reason: Invalid
    code: 422
    warnings: []

  two ingress classes:
    body:
      details:
        causes:
        - field: annotations.kubernetes.io/ingress.class
      reason: Invalid
    code: 422
    warnings: []

  values for a scope that has none:
    body:
      details:
        causes:
        - field: spec.scopeSelector.matchExpressions.operator
      reason: Invalid
    code: 422
    warnings: []

  a default that overcommits a device:
    body:
      details:
        causes:
        - field: spec.limits[0].defaultRequest[a.b/gpu]
      reason: Invalid
    code: 422
    warnings: []

  a toleration twice:
    body:
      details:
        causes:
        - field: scheduling.tolerations[1]
      reason: Invalid
    code: 422
    warnings: []

  a short token for a driver:
    body:
      details:
        causes:
        - field: spec.tokenRequests[0].expirationSeconds
      reason: Invalid
    code: 422
    warnings: []

  a resource behind its wildcard:
    body:
      details:
        causes:
        - field: webhooks[0].rules[0].resources[1]
      reason: Invalid
    code: 422
    warnings: []

  an attribute without a domain:
    body:
      details:
        causes:
        - field: spec.devices.constraints[0].matchAttribute
      reason: Invalid
    code: 422
    warnings: []

  an attachment with its own volume:
    body:
      kind: VolumeAttachment
    code: 201
    warnings: []

  recycling the root of a host:
    body:
      details:
        causes:
        - field: spec.persistentVolumeReclaimPolicy
      reason: Invalid
    code: 422
    warnings: []

  a volume:
    body:
      kind: PersistentVolume
    code: 201
    warnings:
    - '299 - "spec.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions[0].key: beta.kubernetes.io/os is deprecated since v1.14; use \"kubernetes.io/os\" instead"'

  the volume gets a secret and a newer label:
    body:
      kind: PersistentVolume
    code: 200
    warnings: []

  a claim with the annotation of a class:
    body:
      kind: PersistentVolumeClaim
    code: 201
    warnings:
    - '299 - "metadata.annotations[volume.beta.kubernetes.io/storage-class]: deprecated since v1.8; use \"storageClassName\" attribute instead"'

  change the annotation:
    body:
      details:
        causes:
        - field: metadata.annotations.volume.beta.kubernetes.io/storage-class
      reason: Invalid
    code: 422
    warnings: []

  move the class into the field:
    body:
      kind: PersistentVolumeClaim
    code: 200
    warnings: []

  an event without a type:
    body:
      details:
        causes:
        - field: type
      reason: Invalid
    code: 422
    warnings: []
