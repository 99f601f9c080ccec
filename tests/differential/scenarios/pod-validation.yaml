about: Invalid pods are refused with the field and the cause.
steps:
  - name: no containers
    create: {apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: []}}
    refused: true
  - name: two containers with one name
    create:
      {apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: a, image: i}, {name: a, image: i}]}}
    refused: true
  - name: port out of range
    create:
      apiVersion: v1
      kind: Pod
      metadata: {name: p}
      spec: {containers: [{name: a, image: i, ports: [{containerPort: 70000}]}]}
    refused: true
  - name: mount without a volume
    create:
      apiVersion: v1
      kind: Pod
      metadata: {name: p}
      spec: {containers: [{name: a, image: i, volumeMounts: [{name: data, mountPath: /data}]}]}
    refused: true
  - name: request above the limit
    create:
      apiVersion: v1
      kind: Pod
      metadata: {name: p}
      spec: {containers: [{name: a, image: i, resources: {requests: {cpu: 2}, limits: {cpu: 1}}}]}
    refused: true
  - name: unknown restart policy
    create:
      {apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {restartPolicy: Maybe, containers: [{name: a, image: i}]}}
    refused: true
