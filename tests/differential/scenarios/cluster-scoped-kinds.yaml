about: Priority classes, storage classes and persistent volumes get their defaults and table columns.
steps:
  - create: {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: "${namespace}"}, value: 1000}
  - name: change the priority
    patch: scheduling.k8s.io/v1 PriorityClass ${namespace}
    merge: {value: 2000}
    refused: true
  - get: scheduling.k8s.io/v1 PriorityClass ${namespace}
    table: true
  - create:
      apiVersion: storage.k8s.io/v1
      kind: StorageClass
      metadata: {name: "${namespace}"}
      provisioner: disk.example.com
  - get: storage.k8s.io/v1 StorageClass ${namespace}
    table: true
  - create:
      apiVersion: v1
      kind: PersistentVolume
      metadata: {name: "${namespace}"}
      spec:
        capacity: {storage: 1Gi}
        accessModes: [ReadWriteOnce]
        storageClassName: ${namespace}
        csi: {driver: disk.example.com, volumeHandle: one}
    compare: [body.metadata.finalizers, body.spec, body.status.phase]
  - wait: v1 PersistentVolume ${namespace}
    until: {body.status.phase: Available}
  - get: v1 PersistentVolume ${namespace}
    table: true
    query: {includeObject: None}
