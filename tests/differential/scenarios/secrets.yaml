about: Secrets encode stringData, are checked by their type, and can be immutable.
steps:
  - create:
      apiVersion: v1
      kind: Secret
      metadata: {name: login}
      data: {user: YW5u, word: b2xk}
      stringData: {word: new}
  - name: a TLS Secret without its key
    create: {apiVersion: v1, kind: Secret, metadata: {name: tls}, type: kubernetes.io/tls, data: {tls.crt: eA==}}
    refused: true
  - name: a TLS Secret without a certificate in it
    create: {apiVersion: v1, kind: Secret, metadata: {name: tls}, type: kubernetes.io/tls, data: {tls.crt: eA==, tls.key: ""}}
    dryRun: true
    compare: []
  - name: change the type
    patch: v1 Secret login
    merge: {type: example.com/other}
    refused: true
  - name: make it immutable
    patch: v1 Secret login
    merge: {immutable: true}
  - name: change immutable data
    patch: v1 Secret login
    merge: {stringData: {word: newer}}
    refused: true
  - get: v1 Secret login
    table: true
