{{- define "recorder.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "recorder.labels" -}}
labels:
  {{- include "recorder.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end }}

{{- define "recorder.place" -}}
namespace: {{ .Release.Namespace | quote }}
{{ include "recorder.labels" . }}
{{- end }}

{{- define "recorder.host" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc
{{- end }}
