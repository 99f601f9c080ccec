about: Selectors of devices are type-checked, and the status of a ResourceClaim follows its allocation.
defaults: {compare: ["body.details.causes[*].field", "body.details.causes[*].reason"]}
steps:
  - create:
      apiVersion: resource.k8s.io/v1
      kind: DeviceClass
      metadata: {name: selectors}
      spec:
        selectors:
          - cel: {expression: "cel.bind(a, device.attributes['a.io'], a.fast && a.model == 'x')"}
          - cel: {expression: "device.attributes['a.io'].model.lowerAscii().matches('^a100')"}
          - cel: {expression: "device.capacity['a.io'].memory.isGreaterThan(quantity('1Gi'))"}
          - cel: {expression: "device.capacity['a.io'].memory > 1"}
          - cel: {expression: "device.model == 'x'"}
          - cel: {expression: "device.driver"}
          - cel:
              expression: >-
                device.attributes.all(a, device.attributes.all(b, device.attributes.all(c,
                device.attributes.all(d, true))))
    refused: true
  - create:
      apiVersion: resource.k8s.io/v1
      kind: ResourceClaim
      metadata: {name: gpu, finalizers: [example.com/keep]}
      spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu}}]}}
    compare: body.spec
  - patch: resource.k8s.io/v1 ResourceClaim gpu/status
    name: allocate
    compare: body.kind
    merge:
      status:
        allocation: {devices: {results: [{request: r, driver: a.io, pool: p, device: a}]}}
        devices: [{driver: a.io, pool: p, device: a, data: {ready: true}}]
  - patch: resource.k8s.io/v1 ResourceClaim gpu/status
    name: data that is no object
    merge: {status: {devices: [{driver: a.io, pool: p, device: a, data: [1]}]}}
    refused: true
  - patch: resource.k8s.io/v1 ResourceClaim gpu/status
    name: a device twice
    merge: {status: {devices: [{driver: a.io, pool: p, device: a}, {driver: a.io, pool: p, device: a, data: {a: 1}}]}}
    refused: true
    compare: body.details.causes[*].reason
  - delete: resource.k8s.io/v1 ResourceClaim gpu
    compare: body.kind
  - patch: resource.k8s.io/v1 ResourceClaim gpu/status
    name: reserve while deleted
    merge: {status: {reservedFor: [{apiGroup: example.com, resource: jobs, name: a, uid: a}]}}
    refused: true
  - patch: resource.k8s.io/v1 ResourceClaim gpu/status
    name: deallocate
    merge: {status: {allocation: null}}
    compare: body.status
  - patch: resource.k8s.io/v1 ResourceClaim gpu
    merge: {metadata: {finalizers: null}}
    compare: body.kind
