{{- define "recorder.auditKubeconfig" -}}
apiVersion: v1
kind: Config
current-context: recorder
contexts: [{name: recorder, context: {cluster: recorder, user: sender}}]
clusters:
  - name: recorder
    cluster:
      server: {{ quote .url }}
      tls-server-name: logship-recorder
      certificate-authority-data: {{ index .data "ca.crt" }}
users:
  - name: sender
    user:
      client-certificate-data: {{ index .data "sender.crt" }}
      client-key-data: {{ index .data "sender.key" }}
{{ end }}

{{- if and .Values.auditWebhook.enabled (not .Values.auditWebhook.existingSecret) }}
{{- $name := printf "%s-audit" .Release.Name }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $name).data }}
{{- if not $data }}
{{- $issuer := genCA "audit-webhook-ca" 3650 }}
{{- $data = dict "ca.crt" (b64enc $issuer.Cert) }}
{{- range $stem, $subject := dict "tls" "logship-recorder" "sender" "kube-apiserver" }}
{{- $pair := genSignedCert $subject nil (list $subject) 3650 $issuer }}
{{- $data = merge $data (dict (print $stem ".crt") (b64enc $pair.Cert) (print $stem ".key") (b64enc $pair.Key)) }}
{{- end }}
{{- end }}
{{- $url := required "set auditWebhook.url to where the API server reaches port 8443" .Values.auditWebhook.url }}
{{- $kubeconfig := include "recorder.auditKubeconfig" (dict "url" $url "data" $data) }}
# Whoever can send audit records can put names on changes, so the webhook has a CA of its own.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- include "recorder.place" . | nindent 2 }}
data: {{ set $data "kubeconfig" (b64enc $kubeconfig) | toJson }}
{{- end }}
