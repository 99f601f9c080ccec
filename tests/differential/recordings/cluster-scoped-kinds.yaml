# Written by `tests/differential/run record cluster-scoped-kinds`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 458022924d50ccc8
steps:

  create PriorityClass ${namespace}:
    body:
      apiVersion: scheduling.k8s.io/v1
      kind: PriorityClass
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: scheduling.k8s.io/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:preemptionPolicy: {}
            f:value: {}
          manager: differential
          operation: Update
          time: <time>
        name: diff-cluster-scoped-kinds
        resourceVersion: <new version>
        uid: <uid of PriorityClass diff-cluster-scoped-kinds>
      preemptionPolicy: PreemptLowerPriority
      value: 1000
    code: 201
    warnings: []

  change the priority:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: value
          message: 'Forbidden: may not be changed in an update.'
          reason: FieldValueForbidden
        group: scheduling.k8s.io
        kind: PriorityClass
        name: diff-cluster-scoped-kinds
      kind: Status
      message: 'PriorityClass.scheduling.k8s.io "diff-cluster-scoped-kinds" is invalid: value: Forbidden: may not be changed in an update.'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  get PriorityClass ${namespace}:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: value represents the integer value of this priority class. This is the actual priority that pods receive when they have the name of this class in their pod spec.
        format: ''
        name: Value
        priority: 0
        type: integer
      - description: globalDefault specifies whether this PriorityClass should be considered as the default priority for pods that do not have any priority class. Only one PriorityClass can be marked as `globalDefault`. However, if more than one PriorityClasses exists with their `globalDefault` field set to true, the smallest value of such global default PriorityClasses will be used as the default priority.
        format: ''
        name: Global-Default
        priority: 0
        type: boolean
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      - description: preemptionPolicy is the Policy for preempting pods with lower priority. One of Never, PreemptLowerPriority. Defaults to PreemptLowerPriority if unset.
        format: ''
        name: PreemptionPolicy
        priority: 0
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - diff-cluster-scoped-kinds
        - 1000
        - false
        - <duration>
        - PreemptLowerPriority
        object:
          apiVersion: meta.k8s.io/v1
          kind: PartialObjectMetadata
          metadata:
            creationTimestamp: <time>
            generation: 1
            managedFields:
            - apiVersion: scheduling.k8s.io/v1
              fieldsType: FieldsV1
              fieldsV1:
                f:preemptionPolicy: {}
                f:value: {}
              manager: differential
              operation: Update
              time: <time>
            name: diff-cluster-scoped-kinds
            resourceVersion: <same version>
            uid: <uid of PriorityClass diff-cluster-scoped-kinds>
    code: 200
    warnings: []

  create StorageClass ${namespace}:
    body:
      apiVersion: storage.k8s.io/v1
      kind: StorageClass
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: storage.k8s.io/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:provisioner: {}
            f:reclaimPolicy: {}
            f:volumeBindingMode: {}
          manager: differential
          operation: Update
          time: <time>
        name: diff-cluster-scoped-kinds
        resourceVersion: <new version>
        uid: <uid of StorageClass diff-cluster-scoped-kinds>
      provisioner: disk.example.com
      reclaimPolicy: Delete
      volumeBindingMode: Immediate
    code: 201
    warnings: []

  get StorageClass ${namespace}:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: provisioner indicates the type of the provisioner.
        format: ''
        name: Provisioner
        priority: 0
        type: string
      - description: reclaimPolicy controls the reclaimPolicy for dynamically provisioned PersistentVolumes of this storage class. Defaults to Delete.
        format: ''
        name: ReclaimPolicy
        priority: 0
        type: string
      - description: volumeBindingMode indicates how PersistentVolumeClaims should be provisioned and bound.  When unset, VolumeBindingImmediate is used. This field is only honored by servers that enable the VolumeScheduling feature.
        format: ''
        name: VolumeBindingMode
        priority: 0
        type: string
      - description: allowVolumeExpansion shows whether the storage class allow volume expand.
        format: ''
        name: AllowVolumeExpansion
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - diff-cluster-scoped-kinds
        - disk.example.com
        - Delete
        - Immediate
        - false
        - <duration>
        object:
          apiVersion: meta.k8s.io/v1
          kind: PartialObjectMetadata
          metadata:
            creationTimestamp: <time>
            managedFields:
            - apiVersion: storage.k8s.io/v1
              fieldsType: FieldsV1
              fieldsV1:
                f:provisioner: {}
                f:reclaimPolicy: {}
                f:volumeBindingMode: {}
              manager: differential
              operation: Update
              time: <time>
            name: diff-cluster-scoped-kinds
            resourceVersion: <same version>
            uid: <uid of StorageClass diff-cluster-scoped-kinds>
    code: 200
    warnings: []

  create PersistentVolume ${namespace}:
    body:
      metadata:
        finalizers:
        - kubernetes.io/pv-protection
      spec:
        accessModes:
        - ReadWriteOnce
        capacity:
          storage: 1Gi
        csi:
          driver: disk.example.com
          volumeHandle: one
        persistentVolumeReclaimPolicy: Retain
        storageClassName: diff-cluster-scoped-kinds
        volumeMode: Filesystem
      status:
        phase: Pending
    code: 201
    warnings: []

  wait PersistentVolume ${namespace}:
    code: 200
    warnings: []

  get PersistentVolume ${namespace}:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: 'capacity is the description of the persistent volume''s resources and capacity. More info: https://kubernetes.io/docs/concepts/storage/persistent-volumes#capacity'
        format: ''
        name: Capacity
        priority: 0
        type: string
      - description: 'accessModes contains all ways the volume can be mounted. More info: https://kubernetes.io/docs/concepts/storage/persistent-volumes#access-modes'
        format: ''
        name: Access Modes
        priority: 0
        type: string
      - description: 'persistentVolumeReclaimPolicy defines what happens to a persistent volume when released from its claim. Valid options are Retain (default for manually created PersistentVolumes), Delete (default for dynamically provisioned PersistentVolumes), and Recycle (deprecated). Recycle must be supported by the volume plugin underlying this PersistentVolume. More info: https://kubernetes.io/docs/concepts/storage/persistent-volumes#reclaiming'
        format: ''
        name: Reclaim Policy
        priority: 0
        type: string
      - description: 'phase indicates if a volume is available, bound to a claim, or released by a claim. More info: https://kubernetes.io/docs/concepts/storage/persistent-volumes#phase'
        format: ''
        name: Status
        priority: 0
        type: string
      - description: 'claimRef is part of a bi-directional binding between PersistentVolume and PersistentVolumeClaim. Expected to be non-nil when bound. claim.VolumeName is the authoritative bind between PV and PVC. More info: https://kubernetes.io/docs/concepts/storage/persistent-volumes#binding'
        format: ''
        name: Claim
        priority: 0
        type: string
      - description: StorageClass of the pv
        format: ''
        name: StorageClass
        priority: 0
        type: string
      - description: VolumeAttributesClass of the pv
        format: ''
        name: VolumeAttributesClass
        priority: 0
        type: string
      - description: reason is a brief CamelCase string that describes any failure and is meant for machine parsing and tidy display in the CLI.
        format: ''
        name: Reason
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      - description: volumeMode defines if a volume is intended to be used with a formatted filesystem or to remain in raw block state. Value of Filesystem is implied when not included in spec.
        format: ''
        name: VolumeMode
        priority: 1
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - diff-cluster-scoped-kinds
        - 1Gi
        - RWO
        - Retain
        - Available
        - ''
        - diff-cluster-scoped-kinds
        - <unset>
        - ''
        - <duration>
        - Filesystem
        object: null
    code: 200
    warnings: []
