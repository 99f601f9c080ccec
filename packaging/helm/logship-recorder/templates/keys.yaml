{{- /* Generated keys are read back from the cluster, so that they survive an upgrade. */}}
{{- $ca := .Values.tls.ca }}
{{- if not .Values.tls.existingSecret }}
{{- $name := printf "%s-tls" .Release.Name }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $name).data }}
{{- if not $data }}
{{- $host := include "recorder.host" . }}
{{- $issuer := genCA "recorder-ca" 3650 }}
{{- $pair := genSignedCert "recorder" nil (list $host) 3650 $issuer }}
{{- $data = dict "ca.crt" (b64enc $issuer.Cert) "tls.crt" (b64enc $pair.Cert) "tls.key" (b64enc $pair.Key) }}
{{- end }}
{{- $ca = index $data "ca.crt" | b64dec }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- include "recorder.place" . | nindent 2 }}
type: kubernetes.io/tls
data: {{ toJson $data }}
{{- end }}
{{- if not .Values.secrets.existingDigestKey }}
{{- $name := printf "%s-digest-key" .Release.Name }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $name).data }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- include "recorder.place" . | nindent 2 }}
  # The key belongs to the volume, which an uninstall keeps too.
  annotations: {helm.sh/resource-policy: keep}
data: {{ $data | default (dict "digest.key" (randBytes 32)) | toJson }}
{{- end }}
---
# `logship connect` reads this ConfigMap.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  {{- include "recorder.place" . | nindent 2 }}
data:
  url: {{ quote .Values.access.url }}
  ca.crt: {{ required "tls.existingSecret requires tls.ca, the certificate of its CA" $ca | quote }}
