# Written by `tests/differential/run record apply-scale`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 8166aaef3314f078
steps:

  apply two replicas:
    body:
      spec:
        replicas: 2
    code: 201
    warnings: []

  wait Deployment web:
    body:
      metadata:
        annotations:
          deployment.kubernetes.io/revision: '1'
          note: first
    code: 200
    warnings: []

  patch Deployment web/scale:
    body:
      spec:
        replicas: 3
    code: 200
    warnings: []

  the old manifest conflicts:
    body:
      apiVersion: v1
      code: 409
      details:
        causes:
        - field: .spec.replicas
          message: conflict with "scaler" with subresource "scale" using apps/v1
          reason: FieldManagerConflict
      kind: Status
      message: 'Apply failed with 1 conflict: conflict with "scaler" with subresource "scale" using apps/v1: .spec.replicas'
      metadata: {}
      reason: Conflict
      status: Failure
    code: 409
    warnings: []

  a manifest without replicas and annotations:
    body:
      metadata:
        annotations:
          deployment.kubernetes.io/revision: '1'
        managedFields:
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:selector: {}
              f:template:
                f:metadata:
                  f:labels:
                    f:app: {}
                f:spec:
                  f:containers:
                    k:{"name":"app"}:
                      .: {}
                      f:image: {}
                      f:name: {}
          manager: helm
          operation: Apply
          time: <time>
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:replicas: {}
          manager: scaler
          operation: Update
          subresource: scale
      spec:
        replicas: 3
    code: 200
    warnings: []

  an apply of the scale conflicts:
    body:
      apiVersion: v1
      code: 409
      details:
        causes:
        - field: .spec.replicas
          message: conflict with "scaler" with subresource "scale" using autoscaling/v1
          reason: FieldManagerConflict
      kind: Status
      message: 'Apply failed with 1 conflict: conflict with "scaler" with subresource "scale" using autoscaling/v1: .spec.replicas'
      metadata: {}
      reason: Conflict
      status: Failure
    code: 409
    warnings: []

  a forced apply of the scale:
    body:
      spec:
        replicas: 1
    code: 200
    warnings: []

  get Deployment web:
    body:
      metadata:
        managedFields:
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:replicas: {}
          manager: operator
          operation: Apply
          subresource: scale
      spec:
        replicas: 1
    code: 200
    warnings: []

  an apply of the scale without replicas:
    body:
      spec: {}
    code: 200
    warnings: []

  its manager keeps the replicas:
    body:
      metadata:
        managedFields:
        - apiVersion: apps/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:replicas: {}
          manager: operator
          operation: Apply
          subresource: scale
      spec:
        replicas: 0
    code: 200
    warnings: []
