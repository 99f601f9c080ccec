# Written by `tests/differential/run record derived-fields`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: faf3aa15d250b8ce
steps:

  create Namespace diff-derived:
    body:
      metadata:
        labels:
          kubernetes.io/metadata.name: diff-derived
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:labels:
                .: {}
                f:kubernetes.io/metadata.name: {}
          manager: differential
          operation: Update
          time: <time>
      spec:
        finalizers:
        - kubernetes
    code: 201
    warnings: []

  a DaemonSet counts the changes of its template:
    body:
      metadata:
        annotations:
          deprecated.daemonset.template.generation: '1'
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:annotations:
                .: {}
                f:deprecated.daemonset.template.generation: {}
            f:spec:
              f:revisionHistoryLimit: {}
              f:selector: {}
              f:template:
                f:metadata:
                  f:labels:
                    .: {}
                    f:app: {}
                f:spec:
                  f:containers:
                    k:{"name":"agent"}:
                      .: {}
                      f:image: {}
                      f:imagePullPolicy: {}
                      f:name: {}
                      f:resources: {}
                      f:terminationMessagePath: {}
                      f:terminationMessagePolicy: {}
                    k:{"name":"b"}:
                      .: {}
                      f:image: {}
                      f:imagePullPolicy: {}
                      f:name: {}
                      f:resources: {}
                      f:terminationMessagePath: {}
                      f:terminationMessagePolicy: {}
                    k:{"name":"c"}:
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
              f:updateStrategy:
                f:rollingUpdate:
                  .: {}
                  f:maxSurge: {}
                  f:maxUnavailable: {}
                f:type: {}
          manager: creator
          operation: Update
          time: <time>
        name: agent
        namespace: diff-derived-fields
        resourceVersion: <new version>
        uid: <uid of DaemonSet agent>
      spec:
        template:
          metadata:
            labels:
              app: agent
          spec:
            containers:
            - image: <YOUR-IMAGE>
              imagePullPolicy: IfNotPresent
              name: agent
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            - image: Upper
              imagePullPolicy: IfNotPresent
              name: b
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            - image: Host/app
              imagePullPolicy: Always
              name: c
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            dnsPolicy: ClusterFirst
            restartPolicy: Always
            schedulerName: default-scheduler
            securityContext: {}
            terminationGracePeriodSeconds: 30
    code: 201
    warnings: []

  update DaemonSet agent:
    body:
      metadata:
        annotations:
          deprecated.daemonset.template.generation: '1'
        managedFields:
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:annotations:
                f:deprecated.daemonset.template.generation: {}
          manager: replacer
          operation: Update
          time: <time>
    code: 200
    warnings: []

  create ReplicationController web:
    body:
      metadata:
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:labels:
                .: {}
                f:app: {}
            f:spec:
              f:replicas: {}
              f:selector: {}
              f:template:
                .: {}
                f:metadata:
                  .: {}
                  f:labels:
                    .: {}
                    f:app: {}
                f:spec:
                  .: {}
                  f:containers:
                    .: {}
                    k:{"name":"agent"}:
                      .: {}
                      f:image: {}
                      f:imagePullPolicy: {}
                      f:name: {}
                      f:resources: {}
                      f:terminationMessagePath: {}
                      f:terminationMessagePolicy: {}
                    k:{"name":"b"}:
                      .: {}
                      f:image: {}
                      f:imagePullPolicy: {}
                      f:name: {}
                      f:resources: {}
                      f:terminationMessagePath: {}
                      f:terminationMessagePolicy: {}
                    k:{"name":"c"}:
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
    code: 201
    warnings: []

  a policy without a selector:
    body:
      spec:
        podSelector: {}
        policyTypes:
        - Ingress
    code: 201
    warnings: []

  create CSIDriver derived.example.com:
    body:
      spec:
        attachRequired: true
        fsGroupPolicy: ReadWriteOnceWithFSType
        podInfoOnMount: false
        requiresRepublish: false
        seLinuxMount: false
        storageCapacity: false
        volumeLifecycleModes:
        - Persistent
    code: 201
    warnings: []
