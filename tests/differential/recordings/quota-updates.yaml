# Written by `tests/differential/run record quota-updates`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 6e5913cf4ba533bb
steps:

  create ResourceQuota deadlines:
    body:
      kind: ResourceQuota
    code: 201
    warnings: []

  wait ResourceQuota deadlines:
    body:
      kind: ResourceQuota
    code: 200
    warnings: []

  create Pod web:
    body:
      kind: Pod
    code: 201
    warnings: []

  patch Pod web:
    body:
      message: 'pods "web" is forbidden: exceeded quota: deadlines, requested: pods=1, used: pods=0, limited: pods=0'
    code: 403
    warnings: []

  create ResourceQuota all:
    body:
      kind: ResourceQuota
    code: 201
    warnings: []

  wait ResourceQuota all:
    body:
      status:
        hard:
          cpu: '1'
          gpu.deviceclass.resource.k8s.io/devices: '2'
          memory: 1Gi
          services.nodeports: '0'
        used:
          cpu: '0'
          gpu.deviceclass.resource.k8s.io/devices: '0'
          memory: '0'
          services.nodeports: '0'
    code: 200
    warnings: []

  create Pod unspecified:
    body:
      message: 'pods "unspecified" is forbidden: failed quota: all: must specify cpu for: a; memory for: a,b'
    code: 403
    warnings: []

  create Service without-node-ports:
    body:
      kind: Service
    code: 201
    warnings: []

  create ResourceClaim many:
    body:
      message: 'resourceclaims.resource.k8s.io "many" is forbidden: exceeded quota: all, requested: gpu.deviceclass.resource.k8s.io/devices=4, used: gpu.deviceclass.resource.k8s.io/devices=0, limited: gpu.deviceclass.resource.k8s.io/devices=2'
    code: 403
    warnings: []
