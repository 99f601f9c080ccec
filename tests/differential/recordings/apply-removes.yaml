# Written by `tests/differential/run record apply-removes`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 95f4fe42ce44cfc3
steps:

  first release:
    body:
      metadata:
        managedFields:
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:replicas: {}
              f:selector: {}
              f:strategy:
                f:rollingUpdate:
                  f:maxSurge: {}
                f:type: {}
              f:template:
                f:metadata:
                  f:labels:
                    f:app: {}
                f:spec:
                  f:containers:
                    k:{"name":"app"}:
                      .: {}
                      f:env:
                        k:{"name":"HOST"}:
                          .: {}
                          f:name: {}
                          f:valueFrom:
                            f:fieldRef: {}
                        k:{"name":"URL"}:
                          .: {}
                          f:name: {}
                          f:value: {}
                      f:image: {}
                      f:livenessProbe:
                        f:httpGet:
                          f:port: {}
                      f:name: {}
                      f:readinessProbe:
                        f:exec:
                          f:command: {}
                      f:securityContext:
                        f:runAsUser: {}
                  f:initContainers:
                    k:{"name":"migrate"}:
                      .: {}
                      f:image: {}
                      f:name: {}
                  f:volumes:
                    k:{"name":"host"}:
                      .: {}
                      f:hostPath:
                        f:path: {}
                      f:name: {}
                    k:{"name":"settings"}:
                      .: {}
                      f:configMap:
                        f:name: {}
                      f:name: {}
                    k:{"name":"storage"}:
                      .: {}
                      f:emptyDir: {}
                      f:name: {}
          manager: helm
          operation: Apply
          time: <time>
      spec:
        progressDeadlineSeconds: 600
        replicas: 0
        revisionHistoryLimit: 10
        selector:
          matchLabels:
            app: web
        strategy:
          rollingUpdate:
            maxSurge: 1
            maxUnavailable: 25%
          type: RollingUpdate
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - env:
              - name: URL
                value: db://app:$(PASSWORD)@db
              - name: HOST
                valueFrom:
                  fieldRef:
                    apiVersion: v1
                    fieldPath: spec.nodeName
              image: app:1
              imagePullPolicy: IfNotPresent
              livenessProbe:
                failureThreshold: 3
                httpGet:
                  path: /
                  port: 80
                  scheme: HTTP
                periodSeconds: 10
                successThreshold: 1
                timeoutSeconds: 1
              name: app
              readinessProbe:
                exec:
                  command:
                  - 'true'
                failureThreshold: 3
                periodSeconds: 10
                successThreshold: 1
                timeoutSeconds: 1
              resources: {}
              securityContext:
                runAsUser: 1
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            dnsPolicy: ClusterFirst
            initContainers:
            - image: app:1
              imagePullPolicy: IfNotPresent
              name: migrate
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            restartPolicy: Always
            schedulerName: default-scheduler
            securityContext: {}
            terminationGracePeriodSeconds: 30
            volumes:
            - emptyDir: {}
              name: storage
            - configMap:
                defaultMode: 420
                name: settings
              name: settings
            - hostPath:
                path: /data
                type: ''
              name: host
    code: 201
    warnings: []

  second release:
    body:
      metadata:
        managedFields:
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:replicas: {}
              f:selector: {}
              f:strategy:
                f:type: {}
              f:template:
                f:metadata:
                  f:labels:
                    f:app: {}
                f:spec:
                  f:containers:
                    k:{"name":"app"}:
                      .: {}
                      f:env:
                        k:{"name":"HOST"}:
                          .: {}
                          f:name: {}
                          f:value: {}
                        k:{"name":"PASSWORD"}:
                          .: {}
                          f:name: {}
                          f:value: {}
                        k:{"name":"URL"}:
                          .: {}
                          f:name: {}
                          f:value: {}
                      f:image: {}
                      f:livenessProbe:
                        f:tcpSocket:
                          f:port: {}
                      f:name: {}
                      f:resources: {}
                      f:securityContext: {}
                  f:initContainers:
                    k:{"name":"migrate"}:
                      .: {}
                      f:image: {}
                      f:name: {}
                    k:{"name":"wait-for-db"}:
                      .: {}
                      f:image: {}
                      f:name: {}
                  f:volumes:
                    k:{"name":"host"}:
                      .: {}
                      f:emptyDir: {}
                      f:name: {}
                    k:{"name":"settings"}:
                      .: {}
                      f:name: {}
                      f:secret:
                        f:secretName: {}
                    k:{"name":"storage"}:
                      .: {}
                      f:name: {}
                      f:persistentVolumeClaim:
                        f:claimName: {}
          manager: helm
          operation: Apply
          time: <time>
      spec:
        progressDeadlineSeconds: 600
        replicas: 0
        revisionHistoryLimit: 10
        selector:
          matchLabels:
            app: web
        strategy:
          type: Recreate
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - env:
              - name: HOST
                value: here
              - name: PASSWORD
                value: secret
              - name: URL
                value: db://app:$(PASSWORD)@db
              image: app:1
              imagePullPolicy: IfNotPresent
              livenessProbe:
                failureThreshold: 3
                periodSeconds: 10
                successThreshold: 1
                tcpSocket:
                  port: 80
                timeoutSeconds: 1
              name: app
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            dnsPolicy: ClusterFirst
            initContainers:
            - image: app:1
              imagePullPolicy: IfNotPresent
              name: wait-for-db
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            - image: app:1
              imagePullPolicy: IfNotPresent
              name: migrate
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            restartPolicy: Always
            schedulerName: default-scheduler
            securityContext: {}
            terminationGracePeriodSeconds: 30
            volumes:
            - emptyDir: {}
              name: host
            - name: storage
              persistentVolumeClaim:
                claimName: storage
            - name: settings
              secret:
                defaultMode: 420
                secretName: settings
    code: 200
    warnings: []
