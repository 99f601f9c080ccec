{{- $app := printf "app-%04d" .Index -}}
# An application after ten upgrades with Helm. The Deployment comes last, and adopts the ten old ReplicaSets.
apiVersion: v1
kind: Service
metadata:
  name: {{ $app }}
spec:
  selector: {app.kubernetes.io/name: {{ $app }} }
  ports:
  - {port: 8080}
{{- range $revision := 11 }}
{{- $old := lt $revision 10 }}
{{- $hash := printf "r%09x" (MultiplyInt (AddInt (MultiplyInt $.Index 11) $revision 1) 40503) }}
---
apiVersion: apps/v1
kind: {{ if $old }}ReplicaSet{{ else }}Deployment{{ end }}
metadata:
  name: {{ $app }}{{ if $old }}-{{ $hash }}{{ end }}
  annotations: {deployment.kubernetes.io/revision: "{{ AddInt $revision 1 }}"}
  labels: &labels
    app.kubernetes.io/name: {{ $app }}
    app.kubernetes.io/component: server
    {{- if $old }}
    pod-template-hash: {{ $hash }}
    {{- end }}
spec:
  replicas: {{ if $old }}0{{ else }}2{{ end }}
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
      annotations: {checksum/config: {{ $hash }} }
    spec:
      containers:
      {{- range $sidecar := 2 }}
      - name: part-{{ $sidecar }}
        image: registry.example/{{ $app }}/part-{{ $sidecar }}:1.{{ $revision }}
        env:
        {{- range $i := SubtractInt 20 (MultiplyInt 15 $sidecar) }}
        - {name: SETTING_{{ $i }}, value: {{ $app }}-{{ $i }} }
        {{- end }}
        resources:
          requests: {cpu: 50m, memory: 64Mi}
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
        livenessProbe:
          httpGet: {path: /alive, port: 8080}
        securityContext:
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: config, mountPath: /etc/app}
      {{- end }}
      volumes:
      - name: config
        configMap: {name: {{ $app }} }
{{- end }}
