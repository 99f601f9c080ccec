about: Requests with a wrong path, method, media type or field get the errors and warnings of Kubernetes.
steps:
  - name: unknown resource
    request: GET /api/v1/namespaces/${namespace}/gadgets
    refused: true
  - name: method that a collection does not have
    request: PUT /api/v1/namespaces/${namespace}/configmaps
    body: {}
    refused: true
  - name: unknown media type
    request: POST /api/v1/namespaces/${namespace}/configmaps
    headers: {Content-Type: text/plain}
    body: hello
    refused: true
  - name: body in YAML
    request: POST /api/v1/namespaces/${namespace}/configmaps
    headers: {Content-Type: application/yaml}
    body: "metadata:\n  name: from-yaml\n"
  - name: another namespace in the body
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: lost, namespace: elsewhere}}
    refused: true
  - name: another name in the body
    update: {apiVersion: v1, kind: ConfigMap, metadata: {name: other}}
    at: v1 ConfigMap from-yaml
    refused: true
  - name: no name
    create: {apiVersion: v1, kind: ConfigMap, metadata: {}}
    refused: true
  - name: invalid name
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: Not_Valid}}
    refused: true
  - name: unknown field
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: typo}, date: {a: b}}
  - name: unknown field with strict validation
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: strict}, date: {a: b}}
    query: {fieldValidation: Strict}
    refused: true
