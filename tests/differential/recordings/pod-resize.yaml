# Written by `tests/differential/run record pod-resize`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: fa17e54b8837b3df
steps:

  create Pod web:
    body:
      metadata:
        generation: 1
        labels:
          app: web
      spec:
        containers:
        - image: app
          resources:
            limits:
              cpu: 200m
            requests:
              cpu: 100m
              memory: 64Mi
        - image: logs
          resources: {}
        initContainers:
        - resources:
            requests:
              cpu: 10m
    code: 201
    warnings: []

  the pod itself cannot be resized:
    body:
      reason: Invalid
    code: 422
    warnings: []

  other changes are dropped:
    body:
      metadata:
        generation: 2
        labels:
          app: web
      spec:
        containers:
        - image: app
          resources:
            limits:
              cpu: 200m
            requests:
              cpu: 150m
              memory: 64Mi
        - image: logs
          resources: {}
        initContainers:
        - resources:
            requests:
              cpu: 10m
    code: 200
    warnings: []

  the resize policy cannot change:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec
          message: 'Forbidden: only cpu and memory resources are mutable'
          reason: FieldValueForbidden
        kind: Pod
        name: web
      kind: Status
      message: 'Pod "web" is invalid: spec: Forbidden: only cpu and memory resources are mutable'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  a sidecar:
    body:
      metadata:
        generation: 3
        labels:
          app: web
      spec:
        containers:
        - image: app
          resources:
            limits:
              cpu: 200m
            requests:
              cpu: 150m
              memory: 64Mi
        - image: logs
          resources: {}
        initContainers:
        - resources:
            requests:
              cpu: 20m
    code: 200
    warnings: []

  no change:
    body:
      metadata:
        generation: 3
        labels:
          app: web
      spec:
        containers:
        - image: app
          resources:
            limits:
              cpu: 200m
            requests:
              cpu: 150m
              memory: 64Mi
        - image: logs
          resources: {}
        initContainers:
        - resources:
            requests:
              cpu: 20m
    code: 200
    warnings: []

  an apply conflicts with the owner:
    body:
      details:
        causes:
        - field: .spec.containers[name="app"].image
          message: conflict with "scaler" with subresource "resize" using v1
          reason: FieldManagerConflict
        - field: .spec.containers[name="app"].resources.requests.cpu
          message: conflict with "scaler" with subresource "resize" using v1
          reason: FieldManagerConflict
    code: 409
    warnings: []

  a forced apply:
    body:
      metadata:
        generation: 4
        labels:
          app: web
      spec:
        containers:
        - image: app
          resources:
            limits:
              cpu: 200m
            requests:
              cpu: 120m
              memory: 64Mi
        - image: logs
          resources: {}
        initContainers:
        - resources:
            requests:
              cpu: 20m
    code: 200
    warnings: []

  a replacement that adds a limit:
    body:
      metadata:
        generation: 5
        labels:
          app: web
      spec:
        containers:
        - image: app
          resources:
            limits:
              cpu: 200m
            requests:
              cpu: 120m
              memory: 64Mi
        - image: logs
          resources:
            limits:
              memory: 32Mi
            requests:
              memory: 32Mi
        initContainers:
        - resources:
            requests:
              cpu: 20m
    code: 200
    warnings: []

  get Pod web/resize:
    body:
      metadata:
        managedFields:
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:containers:
                k:{"name":"app"}:
                  .: {}
                  f:image: {}
                  f:name: {}
                  f:resources:
                    f:requests:
                      f:cpu: {}
          manager: applier
          operation: Apply
          subresource: resize
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:containers:
                k:{"name":"logs"}:
                  f:resources:
                    f:limits:
                      .: {}
                      f:memory: {}
                    f:requests:
                      .: {}
                      f:memory: {}
          manager: replacer
          operation: Update
          subresource: resize
          time: <time>
        - apiVersion: v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:initContainers:
                k:{"name":"proxy"}:
                  f:resources:
                    f:requests:
                      f:cpu: {}
          manager: scaler
          operation: Update
          subresource: resize
          time: <time>
    code: 200
    warnings: []

  a request above the limit:
    body:
      details:
        causes:
        - field: spec.containers[0].resources.requests
    code: 422
    warnings: []

  a limit is removed:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.containers[0].resources.limits
          message: 'Forbidden: resource limits cannot be removed'
          reason: FieldValueForbidden
        kind: Pod
        name: web
      kind: Status
      message: 'Pod "web" is invalid: spec.containers[0].resources.limits: Forbidden: resource limits cannot be removed'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  a request of a sidecar is removed:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.initContainers[0].resources.requests
          message: 'Forbidden: resource requests cannot be removed'
          reason: FieldValueForbidden
        kind: Pod
        name: web
      kind: Status
      message: 'Pod "web" is invalid: spec.initContainers[0].resources.requests: Forbidden: resource requests cannot be removed'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  another resource:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec
          message: 'Forbidden: only cpu and memory resources are mutable'
          reason: FieldValueForbidden
        kind: Pod
        name: web
      kind: Status
      message: 'Pod "web" is invalid: spec: Forbidden: only cpu and memory resources are mutable'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  containers are reordered:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.containers[0].name
          message: 'Forbidden: containers may not be renamed or reordered on resize'
          reason: FieldValueForbidden
        - field: spec.containers[1].name
          message: 'Forbidden: containers may not be renamed or reordered on resize'
          reason: FieldValueForbidden
        kind: Pod
        name: web
      kind: Status
      message: 'Pod "web" is invalid: [spec.containers[0].name: Forbidden: containers may not be renamed or reordered on resize, spec.containers[1].name: Forbidden: containers may not be renamed or reordered on resize]'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  a container is removed:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.containers
          message: 'Forbidden: containers may not be added or removed on resize'
          reason: FieldValueForbidden
        kind: Pod
        name: web
      kind: Status
      message: 'Pod "web" is invalid: spec.containers: Forbidden: containers may not be added or removed on resize'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []

  create LimitRange most:
    code: 201
    warnings: []

  below the minimum of a LimitRange:
    body:
      apiVersion: v1
      code: 403
      details:
        kind: pods
        name: web
      kind: Status
      message: 'pods "web" is forbidden: minimum cpu usage per Container is 5m, but request is 1m'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403
    warnings: []

  a LimitRange adds its defaults:
    body:
      metadata:
        generation: 6
        labels:
          app: web
      spec:
        containers:
        - image: app
          resources:
            limits:
              cpu: 200m
            requests:
              cpu: 100m
              memory: 64Mi
        - image: logs
          resources:
            limits:
              memory: 32Mi
            requests:
              cpu: 30m
              memory: 32Mi
        initContainers:
        - resources:
            requests:
              cpu: 20m
    code: 200
    warnings: []

  create ResourceQuota budget:
    code: 201
    warnings: []

  wait ResourceQuota budget:
    body:
      status:
        hard:
          requests.cpu: 200m
        used:
          requests.cpu: 150m
    code: 200
    warnings: []

  above the quota:
    body:
      apiVersion: v1
      code: 403
      details:
        kind: pods
        name: web
      kind: Status
      message: 'pods "web" is forbidden: exceeded quota: budget, requested: requests.cpu=100m, used: requests.cpu=150m, limited: requests.cpu=200m'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403
    warnings: []

  within the quota:
    body:
      metadata:
        generation: 7
        labels:
          app: web
      spec:
        containers:
        - image: app
          resources:
            limits:
              cpu: 200m
            requests:
              cpu: 150m
              memory: 64Mi
        - image: logs
          resources:
            limits:
              memory: 32Mi
            requests:
              cpu: 30m
              memory: 32Mi
        initContainers:
        - resources:
            requests:
              cpu: 20m
    code: 200
    warnings: []

  the quota counts the resize:
    body:
      status:
        hard:
          requests.cpu: 200m
        used:
          requests.cpu: 200m
    code: 200
    warnings: []

  delete ResourceQuota budget:
    code: 200
    warnings: []

  a guaranteed pod:
    body:
      status:
        qosClass: Guaranteed
    code: 201
    warnings: []

  the QoS class would change:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec
          message: 'Invalid value: "Guaranteed": Pod QOS Class may not change as a result of resizing'
          reason: FieldValueInvalid
        kind: Pod
        name: fixed
      kind: Status
      message: 'Pod "fixed" is invalid: spec: Invalid value: "Guaranteed": Pod QOS Class may not change as a result of resizing'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []
