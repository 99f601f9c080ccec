{{- $name := .Release.Name }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  {{- include "recorder.place" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  {{- include "recorder.labels" . | nindent 2 }}
# No wildcard has the verb "get", which on nodes/proxy would allow commands in any container.
rules:
  {{- if eq .Values.secrets.record "nothing" }}
  {{- $groups := .Values.secrets.extraApiGroups }}
  {{- range .Capabilities.APIVersions }}
  {{- $groups = splitList "/" . | first | append $groups | uniq }}
  {{- end }}
  - apiGroups: {{ without $groups "v1" "" "*" | sortAlpha | toJson }}
    resources: ["*"]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [configmaps, endpoints, events, limitranges, namespaces, nodes, persistentvolumeclaims,
                persistentvolumes, pods, podtemplates, replicationcontrollers, resourcequotas, serviceaccounts, services]
    verbs: [list, watch]
  {{- else }}
  - {apiGroups: ["*"], resources: ["*"], verbs: [list, watch]}
  {{- end }}
  - {apiGroups: [""], resources: [namespaces], verbs: [get]}
  - {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [extension-apiserver-authentication], verbs: [get]}
  {{- if .Values.containerLogs }}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  {{- end }}
  - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
  - {apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  {{- include "recorder.labels" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}
