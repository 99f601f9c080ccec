# Written by `tests/differential/run record stateful-set-claims`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: e57b04c0ba4dede4
steps:

  create StatefulSet db:
    body:
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:persistentVolumeClaimRetentionPolicy:
                .: {}
                f:whenDeleted: {}
                f:whenScaled: {}
              f:podManagementPolicy: {}
              f:replicas: {}
              f:revisionHistoryLimit: {}
              f:selector: {}
              f:serviceName: {}
              f:template:
                f:metadata:
                  f:labels:
                    .: {}
                    f:app: {}
                f:spec:
                  f:containers:
                    k:{"name":"db"}:
                      .: {}
                      f:image: {}
                      f:imagePullPolicy: {}
                      f:name: {}
                      f:resources: {}
                      f:terminationMessagePath: {}
                      f:terminationMessagePolicy: {}
                      f:volumeMounts:
                        .: {}
                        k:{"mountPath":"/data"}:
                          .: {}
                          f:mountPath: {}
                          f:name: {}
                  f:dnsPolicy: {}
                  f:restartPolicy: {}
                  f:schedulerName: {}
                  f:securityContext: {}
                  f:terminationGracePeriodSeconds: {}
              f:updateStrategy:
                f:rollingUpdate:
                  .: {}
                  f:partition: {}
                f:type: {}
              f:volumeClaimTemplates: {}
          manager: differential
          operation: Update
          time: <time>
        name: db
        namespace: diff-stateful-set-claims
        resourceVersion: <new version>
        uid: <uid of StatefulSet db>
      spec:
        persistentVolumeClaimRetentionPolicy:
          whenDeleted: Retain
          whenScaled: Retain
        podManagementPolicy: OrderedReady
        replicas: 2
        revisionHistoryLimit: 10
        selector:
          matchLabels:
            app: db
        serviceName: db
        template:
          metadata:
            labels:
              app: db
          spec:
            containers:
            - image: db:1
              imagePullPolicy: IfNotPresent
              name: db
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
              volumeMounts:
              - mountPath: /data
                name: data
            dnsPolicy: ClusterFirst
            restartPolicy: Always
            schedulerName: default-scheduler
            securityContext: {}
            terminationGracePeriodSeconds: 30
        updateStrategy:
          rollingUpdate:
            partition: 0
          type: RollingUpdate
        volumeClaimTemplates:
        - apiVersion: v1
          kind: PersistentVolumeClaim
          metadata:
            name: data
          spec:
            accessModes:
            - ReadWriteOnce
            resources:
              requests:
                storage: 1Gi
            storageClassName: ''
            volumeMode: Filesystem
          status:
            phase: Pending
      status:
        availableReplicas: 0
        replicas: 0
    code: 201
    warnings: []

  get Pod db-0:
    body:
      metadata:
        labels:
          app: db
          apps.kubernetes.io/pod-index: '0'
          controller-revision-hash: db-<hash>
          statefulset.kubernetes.io/pod-name: db-0
        ownerReferences:
        - apiVersion: apps/v1
          blockOwnerDeletion: true
          controller: true
          kind: StatefulSet
          name: db
          uid: <uid of StatefulSet db>
      spec:
        containers:
        - image: db:1
          imagePullPolicy: IfNotPresent
          name: db
          resources: {}
          terminationMessagePath: /dev/termination-log
          terminationMessagePolicy: File
          volumeMounts:
          - mountPath: /data
            name: data
          - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
            name: kube-api-access-<generated>
            readOnly: true
        dnsPolicy: ClusterFirst
        enableServiceLinks: true
        hostname: db-0
        preemptionPolicy: PreemptLowerPriority
        priority: 0
        restartPolicy: Always
        schedulerName: default-scheduler
        securityContext: {}
        serviceAccount: default
        serviceAccountName: default
        subdomain: db
        terminationGracePeriodSeconds: 30
        tolerations:
        - effect: NoExecute
          key: node.kubernetes.io/not-ready
          operator: Exists
          tolerationSeconds: 300
        - effect: NoExecute
          key: node.kubernetes.io/unreachable
          operator: Exists
          tolerationSeconds: 300
        volumes:
        - name: data
          persistentVolumeClaim:
            claimName: data-db-0
        - name: kube-api-access-<generated>
          projected:
            defaultMode: 420
            sources:
            - serviceAccountToken:
                expirationSeconds: 3607
                path: token
            - configMap:
                items:
                - key: ca.crt
                  path: ca.crt
                name: kube-root-ca.crt
            - downwardAPI:
                items:
                - fieldRef:
                    apiVersion: v1
                    fieldPath: metadata.namespace
                  path: namespace
    code: 200
    warnings: []

  get PersistentVolumeClaim data-db-0:
    body:
      metadata:
        finalizers:
        - kubernetes.io/pvc-protection
        labels:
          app: db
      spec:
        accessModes:
        - ReadWriteOnce
        resources:
          requests:
            storage: 1Gi
        storageClassName: ''
        volumeMode: Filesystem
      status:
        phase: Pending
    code: 200
    warnings: []

  wait StatefulSet db:
    body:
      status:
        availableReplicas: 0
        collisionCount: 0
        currentReplicas: 1
        currentRevision: db-<hash>
        observedGeneration: 1
        replicas: 1
        updateRevision: db-<hash>
        updatedReplicas: 1
    code: 200
    warnings: []

  change the service name:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec
          message: 'Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'
          reason: FieldValueForbidden
        group: apps
        kind: StatefulSet
        name: db
      kind: Status
      message: 'StatefulSet.apps "db" is invalid: spec: Forbidden: updates to statefulset spec for fields other than ''replicas'', ''ordinals'', ''template'', ''updateStrategy'', ''revisionHistoryLimit'', ''persistentVolumeClaimRetentionPolicy'' and ''minReadySeconds'' are forbidden'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []
