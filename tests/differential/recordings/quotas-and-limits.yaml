# Written by `tests/differential/run record quotas-and-limits`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 973c613bdf6e2c12
steps:

  create LimitRange defaults:
    body:
      apiVersion: v1
      kind: LimitRange
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:limits: {}
          manager: differential
          operation: Update
          time: <time>
        name: defaults
        namespace: diff-quotas-and-limits
        resourceVersion: <new version>
        uid: <uid of LimitRange defaults>
      spec:
        limits:
        - default:
            cpu: '1'
          defaultRequest:
            cpu: 300m
          max:
            cpu: '1'
          type: Container
    code: 201
    warnings: []

  a pod gets the defaults:
    body:
      metadata:
        annotations:
          kubernetes.io/limit-ranger: 'LimitRanger plugin set: cpu request for container app; cpu limit for container app'
      spec:
        containers:
        - resources:
            limits:
              cpu: '1'
            requests:
              cpu: 300m
    code: 201
    warnings: []

  a pod above the maximum:
    body:
      apiVersion: v1
      code: 403
      details:
        kind: pods
        name: large
      kind: Status
      message: 'pods "large" is forbidden: maximum cpu usage per Container is 1, but limit is 2'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403
    warnings: []

  create Pod one:
    code: 201
    warnings: []

  create ResourceQuota budget:
    body:
      apiVersion: v1
      kind: ResourceQuota
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:hard:
                .: {}
                f:pods: {}
                f:requests.cpu: {}
          manager: differential
          operation: Update
          time: <time>
        name: budget
        namespace: diff-quotas-and-limits
        resourceVersion: <new version>
        uid: <uid of ResourceQuota budget>
      spec:
        hard:
          pods: '5'
          requests.cpu: 500m
      status: {}
    code: 201
    warnings: []

  wait ResourceQuota budget:
    body:
      status:
        hard:
          pods: '5'
          requests.cpu: 500m
        used:
          pods: '1'
          requests.cpu: 300m
    code: 200
    warnings: []

  a pod above the quota:
    body:
      apiVersion: v1
      code: 403
      details:
        kind: pods
        name: two
      kind: Status
      message: 'pods "two" is forbidden: exceeded quota: budget, requested: requests.cpu=300m, used: requests.cpu=300m, limited: requests.cpu=500m'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403
    warnings: []

  list ResourceQuota:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: Request represents a minimum amount of cpu/memory that a container may consume.
        format: ''
        name: Request
        priority: 0
        type: string
      - description: Limits control the maximum amount of cpu/memory that a container may use independent of contention on the node.
        format: ''
        name: Limit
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
        - budget
        - 'pods: 1/5, requests.cpu: 300m/500m'
        - ''
        - <duration>
        object: null
    code: 200
    warnings: []
