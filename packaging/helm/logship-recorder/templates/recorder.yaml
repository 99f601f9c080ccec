{{- $name := .Release.Name }}
{{- if not (has .Values.secrets.record (list "digests" "values" "nothing")) }}
{{- fail "secrets.record must be digests, values or nothing" }}
{{- end }}
{{- $repository := required "set image.repository to where you have pushed Logship's image" .Values.image.repository }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "recorder.place" . | nindent 2 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "recorder.selector" . | nindent 4 }}
  ports:
    - {name: https, port: 443, targetPort: https}
    {{- if .Values.auditWebhook.enabled }}
    - {name: audit, port: 8443, targetPort: audit}
    {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "recorder.place" . | nindent 2 }}
spec:
  replicas: 1
  serviceName: {{ $name }}
  # With the default policy, an upgrade would not replace a pod that fails.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "recorder.selector" . | nindent 6 }}
  template:
    metadata:
      {{- include "recorder.labels" . | nindent 6 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 40
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
      {{- if index $.Values . }}
      {{ . }}: {{ index $.Values . | toJson }}
      {{- end }}
      {{- end }}
      containers:
        - name: recorder
          image: "{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - record
            - --shared
            - --dir=/var/lib/logship/recording
            - --listen=0.0.0.0:6443
            - --tls-dir=/etc/logship
            - --digest-key=/etc/logship/digest.key
            {{- with .Values.retention }}
            - {{ print "--keep-past=" . | quote }}
            {{- end }}
            {{- if eq .Values.secrets.record "nothing" }}
            - --exclude=secrets
            {{- else if eq .Values.secrets.record "values" }}
            - --keep-secret-values
            {{- end }}
            {{- if .Values.auditWebhook.enabled }}
            - --audit-webhook=0.0.0.0:8443
            - --audit-webhook-tls=/etc/logship/audit
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          ports:
            - {name: https, containerPort: 6443}
            {{- if .Values.auditWebhook.enabled }}
            - {name: audit, containerPort: 8443}
            {{- end }}
          startupProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            timeoutSeconds: 10
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/logship}
            - {name: keys, mountPath: /etc/logship, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: data
          persistentVolumeClaim:
            claimName: {{ .Values.persistence.existingClaim | default $name }}
        - name: keys
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: {{ .Values.tls.existingSecret | default (print $name "-tls") }}
              - secret:
                  name: {{ .Values.secrets.existingDigestKey | default (print $name "-digest-key") }}
              {{- if .Values.auditWebhook.enabled }}
              - secret:
                  name: {{ .Values.auditWebhook.existingSecret | default (print $name "-audit") }}
                  items:
                    {{- range list "tls.crt" "tls.key" "ca.crt" }}
                    - {key: {{ . }}, path: audit/{{ . }}}
                    {{- end }}
              {{- end }}
{{- if not .Values.persistence.existingClaim }}
---
# Unlike a claim template, a separate claim can be enlarged by an upgrade.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  {{- include "recorder.place" . | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.persistence.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ .Values.persistence.size }}
{{- end }}
