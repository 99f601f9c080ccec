about: Lists are selected and paged, a collection is deleted, and a watch reports these changes.
steps:
  - create: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {tier: web}}}
    save: first
  - create: {apiVersion: v1, kind: ConfigMap, metadata: {name: b, labels: {tier: db}}}
  - create: {apiVersion: v1, kind: ConfigMap, metadata: {name: c, labels: {tier: web}}}
  - name: select by label
    list: v1 ConfigMap
    query: {labelSelector: "tier in (web, cache)"}
  - name: select by field
    list: v1 ConfigMap
    query: {fieldSelector: metadata.name=b}
  - name: select by an unsupported field
    list: v1 ConfigMap
    query: {fieldSelector: data.color=red}
    refused: true
  - name: first page
    list: v1 ConfigMap
    query: {labelSelector: tier, limit: 2}
    save: page
  - name: last page
    list: v1 ConfigMap
    query: {labelSelector: tier, limit: 2, continue: "${page.body.metadata.continue}"}
  - name: only metadata
    list: v1 ConfigMap
    query: {labelSelector: tier=db}
    headers: {Accept: "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"}
  - name: move one out of the selection
    patch: v1 ConfigMap c
    merge: {metadata: {labels: {tier: db}}}
  - name: delete a collection
    delete: v1 ConfigMap
    query: {labelSelector: tier=web}
  - watch: v1 ConfigMap
    query: {labelSelector: tier=web, resourceVersion: "${first.body.metadata.resourceVersion}"}
    count: 3
