# Written by `tests/differential/run record annotated-controllers`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: d3d60e9138072744
steps:

  create MutatingWebhookConfiguration ${namespace}:
    code: 201
    warnings: []

  wait for the webhook:
    code: 201
    warnings: []

  create Deployment web:
    code: 201
    warnings: []

  create Service web:
    code: 201
    warnings: []

  wait Pod:
    body:
      items:
      - metadata:
          annotations:
            admitted: 'yes'
      - metadata:
          annotations:
            admitted: 'yes'
    code: 200
    warnings: []

  wait ReplicaSet:
    body:
      items:
      - metadata:
          annotations:
            admitted: 'yes'
            deployment.kubernetes.io/desired-replicas: '2'
            deployment.kubernetes.io/max-replicas: '3'
            deployment.kubernetes.io/revision: '1'
    code: 200
    warnings: []

  wait EndpointSlice:
    body:
      items:
      - metadata:
          annotations:
            admitted: 'yes'
    code: 200
    warnings: []

  patch Deployment web/scale:
    code: 200
    warnings: []

  one pod is left:
    code: 200
    warnings: []

  delete Deployment web:
    code: 200
    warnings: []

  no pod is left:
    code: 200
    warnings: []
