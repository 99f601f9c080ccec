about: A StatefulSet creates its first pod with a stable name and a claim from its template.
steps:
  - create:
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: db}
      spec:
        serviceName: db
        replicas: 2
        selector: {matchLabels: {app: db}}
        template:
          metadata: {labels: {app: db}}
          spec: {containers: [{name: db, image: "db:1", volumeMounts: [{name: data, mountPath: /data}]}]}
        volumeClaimTemplates:
          - metadata: {name: data}
            spec: {accessModes: [ReadWriteOnce], storageClassName: "", resources: {requests: {storage: 1Gi}}}
  - get: v1 Pod db-0
    until: {code: 200}
    compare: [body.metadata.labels, body.metadata.ownerReferences, body.spec]
  - get: v1 PersistentVolumeClaim data-db-0
    compare: [body.metadata.labels, body.metadata.finalizers, body.spec, body.status]
  - wait: apps/v1 StatefulSet db
    until: {body.status.replicas: 1, body.status.currentReplicas: 1}
    compare: body.status
  - name: change the service name
    patch: apps/v1 StatefulSet db
    merge: {spec: {serviceName: other}}
    refused: true
