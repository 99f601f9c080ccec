# Written by `tests/differential/run record admission-requests`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 761b1da39293655c
steps:

  create ServiceAccount app:
    code: 201
    warnings: []

  create MutatingWebhookConfiguration ${namespace}:
    code: 201
    warnings: []

  create ValidatingWebhookConfiguration ${namespace}:
    code: 201
    warnings: []

  wait for the webhooks:
    code: 201
    warnings:
    - 299 - "early"
    - 299 - "late"

  create ConfigMap letter:
    body:
      apiVersion: v1
      data:
        a: '1'
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        finalizers:
        - example.com/keep
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:a: {}
            f:metadata:
              f:finalizers:
                .: {}
                v:"example.com/keep": {}
          manager: writer
          operation: Update
          time: <time>
        name: letter
        namespace: diff-admission-requests
        resourceVersion: <new version>
        uid: <uid of ConfigMap letter>
    code: 201
    warnings: []

  an update that changes nothing:
    body:
      apiVersion: v1
      data:
        a: '1'
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        finalizers:
        - example.com/keep
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:a: {}
            f:metadata:
              f:finalizers:
                .: {}
                v:"example.com/keep": {}
          manager: writer
          operation: Update
          time: <time>
        name: letter
        namespace: diff-admission-requests
        resourceVersion: <same version>
        uid: <uid of ConfigMap letter>
    code: 200
    warnings: []

  delete ConfigMap letter:
    body:
      apiVersion: v1
      data:
        a: '1'
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        deletionGracePeriodSeconds: 0
        deletionTimestamp: <time>
        finalizers:
        - example.com/keep
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:a: {}
            f:metadata:
              f:finalizers:
                .: {}
                v:"example.com/keep": {}
          manager: writer
          operation: Update
          time: <time>
        name: letter
        namespace: diff-admission-requests
        resourceVersion: <new version>
        uid: <uid of ConfigMap letter>
    code: 200
    warnings: []

  the last finalizer goes:
    body:
      apiVersion: v1
      data:
        a: '1'
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        deletionGracePeriodSeconds: 0
        deletionTimestamp: <time>
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:data:
              .: {}
              f:a: {}
          manager: writer
          operation: Update
          time: <time>
        name: letter
        namespace: diff-admission-requests
        resourceVersion: <same version>
        uid: <uid of ConfigMap letter>
    code: 200
    warnings: []

  early for the ConfigMap:
    body:
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: letter
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          finalizers:
          - example.com/keep
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
              f:metadata:
                f:finalizers:
                  .: {}
                  v:"example.com/keep": {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        fieldManager: writer
        kind: CreateOptions
      requestKind:
        group: ''
        kind: ConfigMap
        version: v1
      requestResource:
        group: ''
        resource: configmaps
        version: v1
      resource:
        group: ''
        resource: configmaps
        version: v1
      uid: <uid>
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: letter
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          finalizers:
          - example.com/keep
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
              f:metadata:
                f:finalizers:
                  .: {}
                  v:"example.com/keep": {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
      oldObject:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          finalizers:
          - example.com/keep
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
              f:metadata:
                f:finalizers:
                  .: {}
                  v:"example.com/keep": {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
          resourceVersion: <earlier version>
          uid: <uid of ConfigMap letter>
      operation: UPDATE
      options:
        apiVersion: meta.k8s.io/v1
        fieldManager: writer
        kind: UpdateOptions
      requestKind:
        group: ''
        kind: ConfigMap
        version: v1
      requestResource:
        group: ''
        resource: configmaps
        version: v1
      resource:
        group: ''
        resource: configmaps
        version: v1
      uid: '<uid #2>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: letter
      namespace: diff-admission-requests
      object: null
      oldObject:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          finalizers:
          - example.com/keep
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
              f:metadata:
                f:finalizers:
                  .: {}
                  v:"example.com/keep": {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
          resourceVersion: <earlier version>
          uid: <uid of ConfigMap letter>
      operation: DELETE
      options:
        apiVersion: meta.k8s.io/v1
        gracePeriodSeconds: 5
        kind: DeleteOptions
        propagationPolicy: Background
      requestKind:
        group: ''
        kind: ConfigMap
        version: v1
      requestResource:
        group: ''
        resource: configmaps
        version: v1
      resource:
        group: ''
        resource: configmaps
        version: v1
      uid: '<uid #3>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: letter
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          deletionGracePeriodSeconds: 0
          deletionTimestamp: <time>
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
          resourceVersion: <same version>
          uid: <uid of ConfigMap letter>
      oldObject:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          deletionGracePeriodSeconds: 0
          deletionTimestamp: <time>
          finalizers:
          - example.com/keep
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
              f:metadata:
                f:finalizers:
                  .: {}
                  v:"example.com/keep": {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
          resourceVersion: <same version>
          uid: <uid of ConfigMap letter>
      operation: UPDATE
      options:
        apiVersion: meta.k8s.io/v1
        fieldManager: writer
        kind: UpdateOptions
      requestKind:
        group: ''
        kind: ConfigMap
        version: v1
      requestResource:
        group: ''
        resource: configmaps
        version: v1
      resource:
        group: ''
        resource: configmaps
        version: v1
      uid: '<uid #4>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  late for the ConfigMap:
    body:
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: letter
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          finalizers:
          - example.com/keep
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
              f:metadata:
                f:finalizers:
                  .: {}
                  v:"example.com/keep": {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
          resourceVersion: <earlier version>
          uid: <uid of ConfigMap letter>
      oldObject:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          finalizers:
          - example.com/keep
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
              f:metadata:
                f:finalizers:
                  .: {}
                  v:"example.com/keep": {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
          resourceVersion: <earlier version>
          uid: <uid of ConfigMap letter>
      operation: UPDATE
      options:
        apiVersion: meta.k8s.io/v1
        fieldManager: writer
        kind: UpdateOptions
      requestKind:
        group: ''
        kind: ConfigMap
        version: v1
      requestResource:
        group: ''
        resource: configmaps
        version: v1
      resource:
        group: ''
        resource: configmaps
        version: v1
      uid: '<uid #5>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: ConfigMap
        version: v1
      name: letter
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          deletionGracePeriodSeconds: 0
          deletionTimestamp: <time>
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
          resourceVersion: <same version>
          uid: <uid of ConfigMap letter>
      oldObject:
        apiVersion: v1
        data:
          a: '1'
        kind: ConfigMap
        metadata:
          creationTimestamp: <time>
          deletionGracePeriodSeconds: 0
          deletionTimestamp: <time>
          finalizers:
          - example.com/keep
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:data:
                .: {}
                f:a: {}
              f:metadata:
                f:finalizers:
                  .: {}
                  v:"example.com/keep": {}
            manager: writer
            operation: Update
            time: <time>
          name: letter
          namespace: diff-admission-requests
          resourceVersion: <same version>
          uid: <uid of ConfigMap letter>
      operation: UPDATE
      options:
        apiVersion: meta.k8s.io/v1
        fieldManager: writer
        kind: UpdateOptions
      requestKind:
        group: ''
        kind: ConfigMap
        version: v1
      requestResource:
        group: ''
        resource: configmaps
        version: v1
      resource:
        group: ''
        resource: configmaps
        version: v1
      uid: '<uid #6>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  create Pod one:
    code: 201
    warnings: []

  create Pod one/binding:
    body:
      apiVersion: v1
      code: 201
      kind: Status
      metadata: {}
      status: Success
    code: 201
    warnings: []

  create Pod one/eviction:
    body:
      apiVersion: v1
      code: 201
      kind: Status
      metadata: {}
      status: Success
    code: 201
    warnings: []

  POST /api/v1/namespaces/${namespace}/pods/one/exec?command=ls&stdout=true:
    code: 404
    warnings: []

  early for the pod:
    body:
    - dryRun: false
      kind:
        group: ''
        kind: Pod
        version: v1
      name: one
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        kind: Pod
        metadata:
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:containers:
                  k:{"name":"main"}:
                    .: {}
                    f:image: {}
                    f:imagePullPolicy: {}
                    f:name: {}
                    f:resources: {}
                    f:terminationMessagePath: {}
                    f:terminationMessagePolicy: {}
                f:dnsPolicy: {}
                f:enableServiceLinks: {}
                f:restartPolicy: {}
                f:schedulerName: {}
                f:securityContext: {}
                f:serviceAccount: {}
                f:serviceAccountName: {}
                f:terminationGracePeriodSeconds: {}
            manager: differential
            operation: Update
            time: <time>
          name: one
          namespace: diff-admission-requests
        spec:
          containers:
          - image: app:1
            imagePullPolicy: IfNotPresent
            name: main
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          dnsPolicy: ClusterFirst
          enableServiceLinks: true
          preemptionPolicy: PreemptLowerPriority
          priority: 0
          restartPolicy: Always
          schedulerName: nobody
          securityContext: {}
          serviceAccount: app
          serviceAccountName: app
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
        status: {}
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: ''
        kind: Pod
        version: v1
      requestResource:
        group: ''
        resource: pods
        version: v1
      resource:
        group: ''
        resource: pods
        version: v1
      uid: '<uid #7>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: Binding
        version: v1
      name: one
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        kind: Binding
        metadata:
          annotations:
            a: b
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:annotations:
                  .: {}
                  f:a: {}
              f:target: {}
            manager: differential
            operation: Update
            subresource: binding
            time: <time>
          name: one
          namespace: diff-admission-requests
        target:
          name: n1
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: ''
        kind: Binding
        version: v1
      requestResource:
        group: ''
        resource: pods
        version: v1
      requestSubResource: binding
      resource:
        group: ''
        resource: pods
        version: v1
      subResource: binding
      uid: '<uid #8>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: policy
        kind: Eviction
        version: v1
      name: one
      namespace: diff-admission-requests
      object:
        apiVersion: policy/v1
        deleteOptions:
          gracePeriodSeconds: 0
        kind: Eviction
        metadata:
          managedFields:
          - apiVersion: policy/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:deleteOptions:
                .: {}
                f:gracePeriodSeconds: {}
            manager: differential
            operation: Update
            subresource: eviction
            time: <time>
          name: one
          namespace: diff-admission-requests
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: policy
        kind: Eviction
        version: v1
      requestResource:
        group: ''
        resource: pods
        version: v1
      requestSubResource: eviction
      resource:
        group: ''
        resource: pods
        version: v1
      subResource: eviction
      uid: '<uid #9>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: PodExecOptions
        version: v1
      name: one
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        command:
        - ls
        kind: PodExecOptions
        stdout: true
      oldObject: null
      operation: CONNECT
      options: null
      requestKind:
        group: ''
        kind: PodExecOptions
        version: v1
      requestResource:
        group: ''
        resource: pods
        version: v1
      requestSubResource: exec
      resource:
        group: ''
        resource: pods
        version: v1
      subResource: exec
      uid: '<uid #10>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  late for the pod:
    body:
    - dryRun: false
      kind:
        group: ''
        kind: Pod
        version: v1
      name: one
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        kind: Pod
        metadata:
          creationTimestamp: <time>
          generation: 1
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:containers:
                  k:{"name":"main"}:
                    .: {}
                    f:image: {}
                    f:imagePullPolicy: {}
                    f:name: {}
                    f:resources: {}
                    f:terminationMessagePath: {}
                    f:terminationMessagePolicy: {}
                f:dnsPolicy: {}
                f:enableServiceLinks: {}
                f:restartPolicy: {}
                f:schedulerName: {}
                f:securityContext: {}
                f:serviceAccount: {}
                f:serviceAccountName: {}
                f:terminationGracePeriodSeconds: {}
            manager: differential
            operation: Update
            time: <time>
          name: one
          namespace: diff-admission-requests
          uid: <uid of Pod one>
        spec:
          containers:
          - image: app:1
            imagePullPolicy: IfNotPresent
            name: main
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          dnsPolicy: ClusterFirst
          enableServiceLinks: true
          preemptionPolicy: PreemptLowerPriority
          priority: 0
          restartPolicy: Always
          schedulerName: nobody
          securityContext: {}
          serviceAccount: app
          serviceAccountName: app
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
        status:
          phase: Pending
          qosClass: BestEffort
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: ''
        kind: Pod
        version: v1
      requestResource:
        group: ''
        resource: pods
        version: v1
      resource:
        group: ''
        resource: pods
        version: v1
      uid: '<uid #11>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: Binding
        version: v1
      name: one
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        kind: Binding
        metadata:
          annotations:
            a: b
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:metadata:
                f:annotations:
                  .: {}
                  f:a: {}
              f:target: {}
            manager: differential
            operation: Update
            subresource: binding
            time: <time>
          name: one
          namespace: diff-admission-requests
        target:
          name: n1
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: ''
        kind: Binding
        version: v1
      requestResource:
        group: ''
        resource: pods
        version: v1
      requestSubResource: binding
      resource:
        group: ''
        resource: pods
        version: v1
      subResource: binding
      uid: '<uid #12>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: policy
        kind: Eviction
        version: v1
      name: one
      namespace: diff-admission-requests
      object:
        apiVersion: policy/v1
        deleteOptions:
          gracePeriodSeconds: 0
        kind: Eviction
        metadata:
          managedFields:
          - apiVersion: policy/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:deleteOptions:
                .: {}
                f:gracePeriodSeconds: {}
            manager: differential
            operation: Update
            subresource: eviction
            time: <time>
          name: one
          namespace: diff-admission-requests
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: policy
        kind: Eviction
        version: v1
      requestResource:
        group: ''
        resource: pods
        version: v1
      requestSubResource: eviction
      resource:
        group: ''
        resource: pods
        version: v1
      subResource: eviction
      uid: '<uid #13>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: false
      kind:
        group: ''
        kind: PodExecOptions
        version: v1
      name: one
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        command:
        - ls
        kind: PodExecOptions
        stdout: true
      oldObject: null
      operation: CONNECT
      options: null
      requestKind:
        group: ''
        kind: PodExecOptions
        version: v1
      requestResource:
        group: ''
        resource: pods
        version: v1
      requestSubResource: exec
      resource:
        group: ''
        resource: pods
        version: v1
      subResource: exec
      uid: '<uid #14>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  create Pod two:
    code: 201
    warnings: []

  an eviction whose options make it a dry run:
    body:
      apiVersion: v1
      code: 201
      kind: Status
      metadata: {}
      status: Success
    code: 201
    warnings: []

  an eviction whose query makes it a dry run:
    body:
      apiVersion: v1
      code: 201
      kind: Status
      metadata: {}
      status: Success
    code: 201
    warnings: []

  early for the dry evictions:
    body:
    - dryRun: false
      object:
        deleteOptions:
          dryRun:
          - All
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
    - dryRun: true
      options:
        apiVersion: meta.k8s.io/v1
        dryRun:
        - All
        kind: CreateOptions
    code: 200
    warnings: []

  late for the dry evictions:
    body:
    - dryRun: false
      object:
        deleteOptions:
          dryRun:
          - All
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
    - dryRun: true
      options:
        apiVersion: meta.k8s.io/v1
        dryRun:
        - All
        kind: CreateOptions
    code: 200
    warnings: []

  create ReplicaSet web:
    code: 201
    warnings: []

  wait ReplicaSet web:
    code: 200
    warnings: []

  patch ReplicaSet web/scale:
    code: 200
    warnings: []

  early for the ReplicaSet:
    body:
    - dryRun: false
      kind:
        group: apps
        kind: ReplicaSet
        version: v1
      name: web
      namespace: diff-admission-requests
      object:
        apiVersion: apps/v1
        kind: ReplicaSet
        metadata:
          managedFields:
          - apiVersion: apps/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:replicas: {}
                f:selector: {}
                f:template:
                  f:metadata:
                    f:labels:
                      .: {}
                      f:app: {}
                  f:spec:
                    f:containers:
                      k:{"name":"main"}:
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
          namespace: diff-admission-requests
        spec:
          replicas: 0
          selector:
            matchLabels:
              app: web
          template:
            metadata:
              labels:
                app: web
            spec:
              containers:
              - image: app:1
                imagePullPolicy: IfNotPresent
                name: main
                resources: {}
                terminationMessagePath: /dev/termination-log
                terminationMessagePolicy: File
              dnsPolicy: ClusterFirst
              restartPolicy: Always
              schedulerName: default-scheduler
              securityContext: {}
              terminationGracePeriodSeconds: 30
        status:
          replicas: 0
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: apps
        kind: ReplicaSet
        version: v1
      requestResource:
        group: apps
        resource: replicasets
        version: v1
      resource:
        group: apps
        resource: replicasets
        version: v1
      uid: '<uid #15>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: true
      kind:
        group: autoscaling
        kind: Scale
        version: v1
      name: web
      namespace: diff-admission-requests
      object:
        apiVersion: autoscaling/v1
        kind: Scale
        metadata:
          creationTimestamp: <time>
          managedFields:
          - apiVersion: autoscaling/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:replicas: {}
            manager: differential
            operation: Update
            subresource: scale
            time: <time>
          name: web
          namespace: diff-admission-requests
          resourceVersion: <new version>
          uid: <uid of Scale web>
        spec:
          replicas: 1
        status:
          replicas: 0
          selector: app=web
      oldObject:
        apiVersion: autoscaling/v1
        kind: Scale
        metadata:
          creationTimestamp: <time>
          managedFields:
          - apiVersion: autoscaling/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:replicas: {}
            manager: differential
            operation: Update
            time: <time>
          name: web
          namespace: diff-admission-requests
          resourceVersion: <same version>
          uid: <uid of Scale web>
        spec: {}
        status:
          replicas: 0
          selector: app=web
      operation: UPDATE
      options:
        apiVersion: meta.k8s.io/v1
        dryRun:
        - All
        kind: UpdateOptions
      requestKind:
        group: autoscaling
        kind: Scale
        version: v1
      requestResource:
        group: apps
        resource: replicasets
        version: v1
      requestSubResource: scale
      resource:
        group: apps
        resource: replicasets
        version: v1
      subResource: scale
      uid: '<uid #16>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  late for the ReplicaSet:
    body:
    - dryRun: false
      kind:
        group: apps
        kind: ReplicaSet
        version: v1
      name: web
      namespace: diff-admission-requests
      object:
        apiVersion: apps/v1
        kind: ReplicaSet
        metadata:
          creationTimestamp: <time>
          generation: 1
          managedFields:
          - apiVersion: apps/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:replicas: {}
                f:selector: {}
                f:template:
                  f:metadata:
                    f:labels:
                      .: {}
                      f:app: {}
                  f:spec:
                    f:containers:
                      k:{"name":"main"}:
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
          namespace: diff-admission-requests
          uid: <uid of Scale web>
        spec:
          replicas: 0
          selector:
            matchLabels:
              app: web
          template:
            metadata:
              labels:
                app: web
            spec:
              containers:
              - image: app:1
                imagePullPolicy: IfNotPresent
                name: main
                resources: {}
                terminationMessagePath: /dev/termination-log
                terminationMessagePolicy: File
              dnsPolicy: ClusterFirst
              restartPolicy: Always
              schedulerName: default-scheduler
              securityContext: {}
              terminationGracePeriodSeconds: 30
        status:
          replicas: 0
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: apps
        kind: ReplicaSet
        version: v1
      requestResource:
        group: apps
        resource: replicasets
        version: v1
      resource:
        group: apps
        resource: replicasets
        version: v1
      uid: '<uid #17>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    - dryRun: true
      kind:
        group: autoscaling
        kind: Scale
        version: v1
      name: web
      namespace: diff-admission-requests
      object:
        apiVersion: autoscaling/v1
        kind: Scale
        metadata:
          creationTimestamp: <time>
          name: web
          namespace: diff-admission-requests
          resourceVersion: <same version>
          uid: <uid of Scale web>
        spec:
          replicas: 1
        status:
          replicas: 0
          selector: app=web
      oldObject:
        apiVersion: autoscaling/v1
        kind: Scale
        metadata:
          creationTimestamp: <time>
          name: web
          namespace: diff-admission-requests
          resourceVersion: <same version>
          uid: <uid of Scale web>
        spec: {}
        status:
          replicas: 0
          selector: app=web
      operation: UPDATE
      options:
        apiVersion: meta.k8s.io/v1
        dryRun:
        - All
        kind: UpdateOptions
      requestKind:
        group: autoscaling
        kind: Scale
        version: v1
      requestResource:
        group: apps
        resource: replicasets
        version: v1
      requestSubResource: scale
      resource:
        group: apps
        resource: replicasets
        version: v1
      subResource: scale
      uid: '<uid #18>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  create Service front:
    code: 201
    warnings: []

  early for the Service:
    body:
    - dryRun: false
      kind:
        group: ''
        kind: Service
        version: v1
      name: front
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        kind: Service
        metadata:
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:internalTrafficPolicy: {}
                f:ports:
                  .: {}
                  k:{"port":80,"protocol":"TCP"}:
                    .: {}
                    f:port: {}
                    f:protocol: {}
                    f:targetPort: {}
                f:sessionAffinity: {}
                f:type: {}
            manager: differential
            operation: Update
            time: <time>
          name: front
          namespace: diff-admission-requests
        spec:
          internalTrafficPolicy: Cluster
          ports:
          - port: 80
            protocol: TCP
            targetPort: 80
          sessionAffinity: None
          type: ClusterIP
        status:
          loadBalancer: {}
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: ''
        kind: Service
        version: v1
      requestResource:
        group: ''
        resource: services
        version: v1
      resource:
        group: ''
        resource: services
        version: v1
      uid: '<uid #19>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  late for the Service:
    body:
    - dryRun: false
      kind:
        group: ''
        kind: Service
        version: v1
      name: front
      namespace: diff-admission-requests
      object:
        apiVersion: v1
        kind: Service
        metadata:
          creationTimestamp: <time>
          managedFields:
          - apiVersion: v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:internalTrafficPolicy: {}
                f:ports:
                  .: {}
                  k:{"port":80,"protocol":"TCP"}:
                    .: {}
                    f:port: {}
                    f:protocol: {}
                    f:targetPort: {}
                f:sessionAffinity: {}
                f:type: {}
            manager: differential
            operation: Update
            time: <time>
          name: front
          namespace: diff-admission-requests
          uid: <uid of Service front>
        spec:
          clusterIP: <IPv4 address>
          clusterIPs:
          - <IPv4 address>
          internalTrafficPolicy: Cluster
          ipFamilies:
          - IPv4
          ipFamilyPolicy: SingleStack
          ports:
          - port: 80
            protocol: TCP
            targetPort: 80
          sessionAffinity: None
          type: ClusterIP
        status:
          loadBalancer: {}
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: ''
        kind: Service
        version: v1
      requestResource:
        group: ''
        resource: services
        version: v1
      resource:
        group: ''
        resource: services
        version: v1
      uid: '<uid #20>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  create ServiceAccount app/token:
    code: 201
    warnings: []

  early for the token:
    body:
    - dryRun: false
      kind:
        group: authentication.k8s.io
        kind: TokenRequest
        version: v1
      name: app
      namespace: diff-admission-requests
      object:
        apiVersion: authentication.k8s.io/v1
        kind: TokenRequest
        metadata:
          managedFields:
          - apiVersion: authentication.k8s.io/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:audiences: {}
                f:expirationSeconds: {}
            manager: differential
            operation: Update
            subresource: token
            time: <time>
          namespace: diff-admission-requests
        spec:
          audiences:
          - vault
          boundObjectRef: null
          expirationSeconds: 3600
        status:
          expirationTimestamp: null
          token: ''
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: authentication.k8s.io
        kind: TokenRequest
        version: v1
      requestResource:
        group: ''
        resource: serviceaccounts
        version: v1
      requestSubResource: token
      resource:
        group: ''
        resource: serviceaccounts
        version: v1
      subResource: token
      uid: '<uid #21>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  late for the token:
    body:
    - dryRun: false
      kind:
        group: authentication.k8s.io
        kind: TokenRequest
        version: v1
      name: app
      namespace: diff-admission-requests
      object:
        apiVersion: authentication.k8s.io/v1
        kind: TokenRequest
        metadata:
          creationTimestamp: <time>
          managedFields:
          - apiVersion: authentication.k8s.io/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:audiences: {}
                f:expirationSeconds: {}
            manager: differential
            operation: Update
            subresource: token
            time: <time>
          name: app
          namespace: diff-admission-requests
          uid: <uid of TokenRequest app>
        spec:
          audiences:
          - vault
          boundObjectRef: null
          expirationSeconds: 3600
        status:
          expirationTimestamp: null
          token: ''
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: authentication.k8s.io
        kind: TokenRequest
        version: v1
      requestResource:
        group: ''
        resource: serviceaccounts
        version: v1
      requestSubResource: token
      resource:
        group: ''
        resource: serviceaccounts
        version: v1
      subResource: token
      uid: '<uid #22>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  POST /apis/authorization.k8s.io/v1/namespaces/${namespace}/localsubjectaccessreviews:
    code: 201
    warnings: []

  early for the review:
    body:
    - dryRun: false
      kind:
        group: authorization.k8s.io
        kind: LocalSubjectAccessReview
        version: v1
      namespace: diff-admission-requests
      object:
        apiVersion: authorization.k8s.io/v1
        kind: LocalSubjectAccessReview
        metadata:
          managedFields:
          - apiVersion: authorization.k8s.io/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:resourceAttributes:
                  .: {}
                  f:namespace: {}
                  f:resource: {}
                  f:verb: {}
                f:user: {}
            manager: differential
            operation: Update
            time: <time>
          namespace: diff-admission-requests
        spec:
          resourceAttributes:
            namespace: diff-admission-requests
            resource: pods
            verb: get
          user: bob
        status:
          allowed: false
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: authorization.k8s.io
        kind: LocalSubjectAccessReview
        version: v1
      requestResource:
        group: authorization.k8s.io
        resource: localsubjectaccessreviews
        version: v1
      resource:
        group: authorization.k8s.io
        resource: localsubjectaccessreviews
        version: v1
      uid: '<uid #23>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []

  late for the review:
    body:
    - dryRun: false
      kind:
        group: authorization.k8s.io
        kind: LocalSubjectAccessReview
        version: v1
      namespace: diff-admission-requests
      object:
        apiVersion: authorization.k8s.io/v1
        kind: LocalSubjectAccessReview
        metadata:
          managedFields:
          - apiVersion: authorization.k8s.io/v1
            fieldsType: FieldsV1
            fieldsV1:
              f:spec:
                f:resourceAttributes:
                  .: {}
                  f:namespace: {}
                  f:resource: {}
                  f:verb: {}
                f:user: {}
            manager: differential
            operation: Update
            time: <time>
          namespace: diff-admission-requests
        spec:
          resourceAttributes:
            namespace: diff-admission-requests
            resource: pods
            verb: get
          user: bob
        status:
          allowed: false
      oldObject: null
      operation: CREATE
      options:
        apiVersion: meta.k8s.io/v1
        kind: CreateOptions
      requestKind:
        group: authorization.k8s.io
        kind: LocalSubjectAccessReview
        version: v1
      requestResource:
        group: authorization.k8s.io
        resource: localsubjectaccessreviews
        version: v1
      resource:
        group: authorization.k8s.io
        resource: localsubjectaccessreviews
        version: v1
      uid: '<uid #24>'
      userInfo:
        extra:
          team:
          - a
        groups:
        - system:masters
        - system:authenticated
        uid: u-1
        username: ann
    code: 200
    warnings: []
