about: A dry run answers like the real request and stores nothing.
steps:
  - create: {apiVersion: v1, kind: ConfigMap, metadata: {name: note}, data: {text: one}}
  - name: dry run of a patch
    patch: v1 ConfigMap note
    merge: {data: {text: two}}
    dryRun: true
  - name: dry run of a deletion
    delete: v1 ConfigMap note
    dryRun: true
  - name: it is unchanged
    get: v1 ConfigMap note
  - name: dry run of a creation
    create: {apiVersion: v1, kind: ConfigMap, metadata: {generateName: draft-}}
    dryRun: true
    save: draft
  - name: it was not created
    get: v1 ConfigMap ${draft.body.metadata.name}
    refused: true
