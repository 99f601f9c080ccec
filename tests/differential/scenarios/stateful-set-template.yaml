about: The pod template and the claim templates of a StatefulSet are validated, so a typo leaves its pod alone.
defaults:
  compare: [body.reason, body.details.causes]
steps:
  - create:
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: db}
      spec: &spec
        revisionHistoryLimit: -1
        selector: {matchLabels: {app: db}}
        template:
          metadata: {labels: {app: db}}
          spec:
            hostname: Set_by_the_controller
            volumes: [{name: data, hostPath: {path: /replaced/../by/the/claim}}]
            containers: [{name: db, image: "db:1", volumeDevices: [{name: data, devicePath: /dev/data}]}]
        volumeClaimTemplates:
          - metadata: {name: data}
            spec: {accessModes: [ReadWriteOnce], storageClassName: "", resources: {requests: {storage: 1Gi}}}
    compare: body.kind
  - name: a port name that is too long
    patch: apps/v1 StatefulSet db
    strategic: {spec: {template: {spec: {containers: [{name: db, ports: [{name: prometheus-metrics, containerPort: 9}]}]}}}}
    refused: true
  - name: a mount without a volume
    patch: apps/v1 StatefulSet db
    strategic: {spec: {template: {spec: {containers: [{name: db, volumeMounts: [{name: date, mountPath: /data}]}]}}}}
    refused: true
  - name: an incomplete claim template
    create:
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: other}
      spec: {<<: *spec, volumeClaimTemplates: [{metadata: {name: data}}]}
    refused: true
  - name: an invalid service name
    create: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: other}, spec: {<<: *spec, serviceName: a.b}}
    refused: true
