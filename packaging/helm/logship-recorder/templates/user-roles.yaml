{{- $name := .Release.Name }}
{{- $existing := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "logship:past-reader" }}
{{- if or (not $existing) (eq $name (dig "metadata" "labels" "app.kubernetes.io/instance" "" $existing)) }}
# As on Logship, the admins of a namespace may read its history, and grant that to others.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: logship:past-reader
  {{- include "recorder.labels" . | nindent 2 }}
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - {apiGroups: [""], resources: [namespaces/past], verbs: [get]}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-history
  {{- include "recorder.labels" . | nindent 2 }}
rules:
  - {nonResourceURLs: ["/logship/past/*", "/logship/at/*", /logship/log], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-history
  {{- include "recorder.labels" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}-history}
subjects: {{ toJson .Values.access.historyReaders }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-connect
  {{- include "recorder.place" . | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}], verbs: [get]}
  {{- if not .Values.access.url }}
  - {apiGroups: [""], resources: [pods], resourceNames: [{{ $name }}-0], verbs: [get]}
  - {apiGroups: [""], resources: [pods/portforward], resourceNames: [{{ $name }}-0], verbs: [get, create]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-connect
  {{- include "recorder.place" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-connect}
subjects: {{ toJson .Values.access.subjects }}
