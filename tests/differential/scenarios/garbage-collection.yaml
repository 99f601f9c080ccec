about: Dependents are deleted with their owner, and a finalizer delays a deletion.
steps:
  - create: {apiVersion: v1, kind: ConfigMap, metadata: {name: parent}}
    save: parent
  - create:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        name: child
        finalizers: [example.com/hold]
        ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: parent, uid: "${parent.body.metadata.uid}"}]
  - name: delete with a wrong precondition
    delete: v1 ConfigMap parent
    options: {preconditions: {uid: 00000000-0000-0000-0000-000000000000}}
    refused: true
    compare: body.reason
  - delete: v1 ConfigMap parent
  - name: the finalizer holds the child
    get: v1 ConfigMap child
    until: {body.metadata.deletionTimestamp: <any>}
  - name: add a finalizer during the deletion
    patch: v1 ConfigMap child
    merge: {metadata: {finalizers: [example.com/hold, example.com/late]}}
    refused: true
  - name: remove the finalizer
    patch: v1 ConfigMap child
    merge: {metadata: {finalizers: null}}
  - wait: v1 ConfigMap child
    until: {code: 404}
