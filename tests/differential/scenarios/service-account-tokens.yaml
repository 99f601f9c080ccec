about: A service account gets a token on request, and a review of the token names the account.
steps:
  - create: {apiVersion: v1, kind: ServiceAccount, metadata: {name: robot}}
  - create:
      apiVersion: authentication.k8s.io/v1
      kind: TokenRequest
      spec: {audiences: [shop], expirationSeconds: 600}
    at: v1 ServiceAccount robot/token
    save: issued
    compare: [body.spec.audiences, body.spec.expirationSeconds, body.status]
  - create:
      apiVersion: authentication.k8s.io/v1
      kind: TokenReview
      spec: {token: "${issued.body.status.token}", audiences: [shop]}
    until: {body.status.authenticated: true}
    dryRun: true
    compare: body.status
  - name: a token that is too short-lived
    create: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {expirationSeconds: 60}}
    at: v1 ServiceAccount robot/token
    refused: true
