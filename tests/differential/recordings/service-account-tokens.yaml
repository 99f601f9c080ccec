# Written by `tests/differential/run record service-account-tokens`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 8a7228047a98438f
steps:

  create ServiceAccount robot:
    body:
      apiVersion: v1
      kind: ServiceAccount
      metadata:
        creationTimestamp: <time>
        name: robot
        namespace: diff-service-account-tokens
        resourceVersion: <new version>
        uid: <uid of ServiceAccount robot>
    code: 201
    warnings: []

  create ServiceAccount robot/token:
    body:
      spec:
        audiences:
        - shop
        expirationSeconds: 600
      status:
        expirationTimestamp: <time>
        token: <token>
    code: 201
    warnings: []

  create TokenReview:
    body:
      status:
        audiences:
        - shop
        authenticated: true
        user:
          extra:
            authentication.kubernetes.io/credential-id:
            - JTI=<uid>
          groups:
          - system:serviceaccounts
          - system:serviceaccounts:diff-service-account-tokens
          - system:authenticated
          uid: <uid of ServiceAccount robot>
          username: system:serviceaccount:diff-service-account-tokens:robot
    code: 201
    warnings: []

  a token that is too short-lived:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: spec.expirationSeconds
          message: 'Invalid value: 60: may not specify a duration less than 10 minutes'
          reason: FieldValueInvalid
        group: authentication.k8s.io
        kind: TokenRequest
      kind: Status
      message: 'TokenRequest.authentication.k8s.io "" is invalid: spec.expirationSeconds: Invalid value: 60: may not specify a duration less than 10 minutes'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []
