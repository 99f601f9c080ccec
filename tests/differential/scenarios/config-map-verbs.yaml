about: A ConfigMap is created, read, replaced, patched in all three ways and deleted.
steps:
  - create: &settings
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: settings, labels: {app: shop}}
      data: {color: red, size: large}
      binaryData: {logo: AAEC}
    save: first
  - name: create it again
    create: *settings
    refused: true
  - get: v1 ConfigMap settings
  - update: &replacement
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: settings, resourceVersion: "${first.body.metadata.resourceVersion}"}
      data: {color: green, size: large}
  - name: update from an old version
    update: *replacement
    refused: true
  - name: merge patch
    patch: v1 ConfigMap settings
    merge: {data: {size: null, shape: round}}
  - name: patch that changes nothing
    patch: v1 ConfigMap settings
    merge: {data: {shape: round}}
  - name: JSON patch
    patch: v1 ConfigMap settings
    json: [{op: move, from: /data/shape, path: /data/form}]
  - name: strategic merge patch
    patch: v1 ConfigMap settings
    strategic: {data: {$patch: replace, only: this}}
  - delete: v1 ConfigMap settings
  - name: get it after the deletion
    get: v1 ConfigMap settings
    refused: true
  - name: create another with the same name
    create: *settings
