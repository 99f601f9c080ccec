# Written by `tests/differential/run record endpoints-of-users`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 314799f1e6809f08
steps:

  create Service database:
    body:
      spec:
        ports:
        - port: 5432
          protocol: TCP
          targetPort: 5432
    code: 201
    warnings: []

  create Endpoints database:
    body:
      subsets:
      - addresses:
        - ip: 192.0.2.7
        ports:
        - port: 5432
          protocol: TCP
    code: 201
    warnings:
    - 299 - "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"

  create Service outside:
    body:
      spec:
        type: ExternalName
    code: 201
    warnings: []

  create Endpoints outside:
    body:
      metadata:
        name: outside
    code: 201
    warnings:
    - 299 - "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"

  create Endpoints alone:
    body:
      metadata:
        name: alone
    code: 201
    warnings:
    - 299 - "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"

  delete Service database:
    code: 200
    warnings: []

  delete Service outside:
    code: 200
    warnings: []

  wait Endpoints database:
    code: 404
    warnings:
    - 299 - "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"

  wait Endpoints outside:
    code: 404
    warnings:
    - 299 - "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"

  get Endpoints alone:
    body:
      metadata:
        name: alone
    code: 200
    warnings:
    - 299 - "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"
