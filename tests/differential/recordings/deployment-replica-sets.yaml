# Written by `tests/differential/run record deployment-replica-sets`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 9ff8bcb45ab5b5bc
steps:

  create Deployment web:
    body:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:progressDeadlineSeconds: {}
              f:replicas: {}
              f:revisionHistoryLimit: {}
              f:selector: {}
              f:strategy:
                f:rollingUpdate:
                  .: {}
                  f:maxSurge: {}
                  f:maxUnavailable: {}
                f:type: {}
              f:template:
                f:metadata:
                  f:labels:
                    .: {}
                    f:app: {}
                f:spec:
                  f:containers:
                    k:{"name":"app"}:
                      .: {}
                      f:image: {}
                      f:imagePullPolicy: {}
                      f:name: {}
                      f:resources: {}
                      f:terminationMessagePath: {}
                      f:terminationMessagePolicy: {}
                  f:dnsPolicy: {}
                  f:restartPolicy: {}
                  f:schedulerName: {}
                  f:securityContext: {}
                  f:terminationGracePeriodSeconds: {}
          manager: differential
          operation: Update
          time: <time>
        name: web
        namespace: diff-deployment-replica-sets
        resourceVersion: <new version>
        uid: <uid of Deployment web>
      spec:
        progressDeadlineSeconds: 600
        replicas: 1
        revisionHistoryLimit: 10
        selector:
          matchLabels:
            app: web
        strategy:
          rollingUpdate:
            maxSurge: 25%
            maxUnavailable: 25%
          type: RollingUpdate
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - image: app:1
              imagePullPolicy: IfNotPresent
              name: app
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            dnsPolicy: ClusterFirst
            restartPolicy: Always
            schedulerName: default-scheduler
            securityContext: {}
            terminationGracePeriodSeconds: 30
      status: {}
    code: 201
    warnings: []

  list ReplicaSet:
    body:
      apiVersion: apps/v1
      items:
      - metadata:
          annotations:
            deployment.kubernetes.io/desired-replicas: '1'
            deployment.kubernetes.io/max-replicas: '2'
            deployment.kubernetes.io/revision: '1'
          creationTimestamp: <time>
          generation: 1
          labels:
            app: web
            pod-template-hash: <hash>
          name: web-<hash>
          namespace: diff-deployment-replica-sets
          ownerReferences:
          - apiVersion: apps/v1
            blockOwnerDeletion: true
            controller: true
            kind: Deployment
            name: web
            uid: <uid of Deployment web>
          resourceVersion: <new version>
          uid: <uid of ReplicaSet web-<hash>>
        spec:
          replicas: 1
          selector:
            matchLabels:
              app: web
              pod-template-hash: <hash>
          template:
            metadata:
              labels:
                app: web
                pod-template-hash: <hash>
            spec:
              containers:
              - image: app:1
                imagePullPolicy: IfNotPresent
                name: app
                resources: {}
                terminationMessagePath: /dev/termination-log
                terminationMessagePolicy: File
              dnsPolicy: ClusterFirst
              restartPolicy: Always
              schedulerName: default-scheduler
              securityContext: {}
              terminationGracePeriodSeconds: 30
        status:
          fullyLabeledReplicas: 1
          observedGeneration: 1
          replicas: 1
      kind: ReplicaSetList
      metadata:
        resourceVersion: <version>
    code: 200
    warnings: []

  wait Deployment web:
    body:
      metadata:
        annotations:
          deployment.kubernetes.io/revision: '1'
      status:
        conditions:
        - lastTransitionTime: <time>
          lastUpdateTime: <time>
          message: Deployment does not have minimum availability.
          reason: MinimumReplicasUnavailable
          status: 'False'
          type: Available
        - lastTransitionTime: <time>
          lastUpdateTime: <time>
          message: ReplicaSet "web-<hash>" is progressing.
          reason: ReplicaSetUpdated
          status: 'True'
          type: Progressing
        observedGeneration: 1
        replicas: 1
        unavailableReplicas: 1
        updatedReplicas: 1
    code: 200
    warnings: []

  get Deployment web/scale:
    body:
      apiVersion: autoscaling/v1
      kind: Scale
      metadata:
        creationTimestamp: <time>
        name: web
        namespace: diff-deployment-replica-sets
        resourceVersion: <new version>
        uid: <uid of Deployment web>
      spec:
        replicas: 1
      status:
        replicas: 1
        selector: app=web
    code: 200
    warnings: []

  patch Deployment web/scale:
    body:
      apiVersion: autoscaling/v1
      kind: Scale
      metadata:
        creationTimestamp: <time>
        name: web
        namespace: diff-deployment-replica-sets
        resourceVersion: <new version>
        uid: <uid of Deployment web>
      spec:
        replicas: 2
      status:
        replicas: 1
        selector: app=web
    code: 200
    warnings: []

  list Pod:
    body:
      items:
      - metadata:
          labels:
            app: web
            pod-template-hash: <hash>
          name: web-<hash>-<generated>
          ownerReferences:
          - apiVersion: apps/v1
            blockOwnerDeletion: true
            controller: true
            kind: ReplicaSet
            name: web-<hash>
            uid: <uid of ReplicaSet web-<hash>>
      - metadata:
          labels:
            app: web
            pod-template-hash: <hash>
          name: 'web-<hash>-<generated #2>'
          ownerReferences:
          - apiVersion: apps/v1
            blockOwnerDeletion: true
            controller: true
            kind: ReplicaSet
            name: web-<hash>
            uid: <uid of ReplicaSet web-<hash>>
    code: 200
    warnings: []

  wait for the second replica:
    code: 200
    warnings: []

  list Deployment:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: Number of the pod with ready state
        format: ''
        name: Ready
        priority: 0
        type: string
      - description: Total number of non-terminating pods targeted by this deployment that have the desired template spec.
        format: ''
        name: Up-to-date
        priority: 0
        type: string
      - description: Total number of available non-terminating pods (ready for at least minReadySeconds) targeted by this deployment.
        format: ''
        name: Available
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      - description: Names of each container in the template.
        format: ''
        name: Containers
        priority: 1
        type: string
      - description: Images referenced by each container in the template.
        format: ''
        name: Images
        priority: 1
        type: string
      - description: Label selector for pods. Existing ReplicaSets whose pods are selected by this will be the ones affected by this deployment.
        format: ''
        name: Selector
        priority: 1
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - web
        - 0/2
        - 2
        - 0
        - <duration>
        - app
        - app:1
        - app=web
        object: null
    code: 200
    warnings: []

  pause:
    body:
      spec:
        paused: true
    code: 200
    warnings: []

  wait for the pause:
    code: 200
    warnings: []

  scale to zero:
    body:
      spec:
        replicas: 0
    code: 200
    warnings: []

  the condition that changed last is the last one:
    body:
      status:
        conditions:
        - type: Available
    code: 200
    warnings: []
