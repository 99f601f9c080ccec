# Written by `tests/differential/run record apply-lists`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 6b5cec87e01179f3
steps:

  owner creates:
    body:
      metadata:
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:template:
              f:spec:
                f:containers:
                  k:{"name":"app"}:
                    .: {}
                    f:env:
                      k:{"name":"MODE"}:
                        .: {}
                        f:name: {}
                        f:value: {}
                    f:image: {}
                    f:name: {}
                    f:ports:
                      k:{"containerPort":80,"protocol":"TCP"}:
                        .: {}
                        f:containerPort: {}
          manager: owner
          operation: Apply
          time: <time>
      template:
        metadata: {}
        spec:
          containers:
          - env:
            - name: MODE
              value: fast
            image: app:1
            imagePullPolicy: IfNotPresent
            name: app
            ports:
            - containerPort: 80
              protocol: TCP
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

  injector adds a variable and a container:
    body:
      metadata:
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:template:
              f:spec:
                f:containers:
                  k:{"name":"app"}:
                    .: {}
                    f:env:
                      k:{"name":"PROXY"}:
                        .: {}
                        f:name: {}
                        f:value: {}
                    f:name: {}
                  k:{"name":"proxy"}:
                    .: {}
                    f:image: {}
                    f:name: {}
          manager: injector
          operation: Apply
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:template:
              f:spec:
                f:containers:
                  k:{"name":"app"}:
                    .: {}
                    f:env:
                      k:{"name":"MODE"}:
                        .: {}
                        f:name: {}
                        f:value: {}
                    f:image: {}
                    f:name: {}
                    f:ports:
                      k:{"containerPort":80,"protocol":"TCP"}:
                        .: {}
                        f:containerPort: {}
          manager: owner
          operation: Apply
          time: <time>
      template:
        metadata: {}
        spec:
          containers:
          - env:
            - name: MODE
              value: fast
            - name: PROXY
              value: localhost
            image: app:1
            imagePullPolicy: IfNotPresent
            name: app
            ports:
            - containerPort: 80
              protocol: TCP
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          - image: proxy:1
            imagePullPolicy: IfNotPresent
            name: proxy
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          dnsPolicy: ClusterFirst
          restartPolicy: Always
          schedulerName: default-scheduler
          securityContext: {}
          terminationGracePeriodSeconds: 30
    code: 200
    warnings: []

  owner drops its variable and changes the image:
    body:
      metadata:
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:template:
              f:spec:
                f:containers:
                  k:{"name":"app"}:
                    .: {}
                    f:env:
                      k:{"name":"PROXY"}:
                        .: {}
                        f:name: {}
                        f:value: {}
                    f:name: {}
                  k:{"name":"proxy"}:
                    .: {}
                    f:image: {}
                    f:name: {}
          manager: injector
          operation: Apply
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:template:
              f:spec:
                f:containers:
                  k:{"name":"app"}:
                    .: {}
                    f:image: {}
                    f:name: {}
                    f:ports:
                      k:{"containerPort":80,"protocol":"TCP"}:
                        .: {}
                        f:containerPort: {}
          manager: owner
          operation: Apply
          time: <time>
      template:
        metadata: {}
        spec:
          containers:
          - env:
            - name: PROXY
              value: localhost
            image: app:2
            imagePullPolicy: IfNotPresent
            name: app
            ports:
            - containerPort: 80
              protocol: TCP
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          - image: proxy:1
            imagePullPolicy: IfNotPresent
            name: proxy
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          dnsPolicy: ClusterFirst
          restartPolicy: Always
          schedulerName: default-scheduler
          securityContext: {}
          terminationGracePeriodSeconds: 30
    code: 200
    warnings: []
