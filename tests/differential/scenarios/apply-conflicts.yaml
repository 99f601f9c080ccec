about: Two managers of server-side apply share a field, conflict over it, take it by force and give it up.
steps:
  - name: first manager creates
    apply: &both {apiVersion: v1, kind: ConfigMap, metadata: {name: shared}, data: {color: red, size: large}}
    manager: first
  - name: first manager applies the same
    apply: *both
    manager: first
  - name: second manager shares a field
    apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: shared}, data: {color: red, shape: round}}
    manager: second
  - name: second manager conflicts
    apply: &blue {apiVersion: v1, kind: ConfigMap, metadata: {name: shared}, data: {color: blue, shape: round}}
    manager: second
    refused: true
  - name: second manager forces
    apply: *blue
    manager: second
    force: true
  - name: a patch takes a field
    patch: v1 ConfigMap shared
    merge: {data: {shape: square}}
    manager: editor
  - name: first manager gives up its fields
    apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: shared}}
    manager: first
