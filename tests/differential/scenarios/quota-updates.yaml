about: What quotas count, and that an update cannot move a pod into the scope of a full one.
defaults: {compare: [body.kind]}
steps:
  - create:
      apiVersion: v1
      kind: ResourceQuota
      metadata: {name: deadlines}
      spec: {hard: {pods: "0"}, scopes: [Terminating]}
  - wait: v1 ResourceQuota deadlines
    until: {body.status.used.pods: "0"}
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: web}
      spec: {schedulerName: none, containers: [{name: app, image: "app:1"}]}
  - patch: v1 Pod web
    merge: {spec: {activeDeadlineSeconds: 60}}
    dryRun: true
    until: {code: 403}
    compare: body.message
  - create:
      apiVersion: v1
      kind: ResourceQuota
      metadata: {name: all}
      spec: {hard: {cpu: "1", memory: 1Gi, services.nodeports: "0", gpu.deviceclass.resource.k8s.io/devices: "2"}}
  - wait: v1 ResourceQuota all
    until: {body.status.used.cpu: "0"}
    compare: body.status
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: unspecified}
      spec:
        containers: [{name: b, image: "b:1", resources: {requests: {cpu: 1m}}}, {name: a, image: "a:1"}]
    dryRun: true
    until: {code: 403}
    compare: body.message
  - create:
      apiVersion: v1
      kind: Service
      metadata: {name: without-node-ports}
      spec: {type: LoadBalancer, allocateLoadBalancerNodePorts: false, ports: [{port: 80}]}
    dryRun: true
  - create:
      apiVersion: resource.k8s.io/v1
      kind: ResourceClaim
      metadata: {name: many}
      spec:
        devices:
          requests:
            - {name: one, exactly: {deviceClassName: gpu}}
            - {name: other, exactly: {deviceClassName: fpga, count: 5}}
            - name: either
              firstAvailable: [{name: two, deviceClassName: gpu, count: 2}, {name: three, deviceClassName: gpu, count: 3}]
    refused: true
    compare: body.message
