{{- $name := printf "platform-%03d" .Index }}
{{- $parts := 96 -}}
# A custom resource of 112 KB as JSON. Most of it is the status of the 288 objects that it has deployed.
apiVersion: bench.example.com/v1
kind: Delivery
metadata:
  name: {{ $name }}
spec:
  project: production
  source: &source
    repoURL: https://git.example.com/platform/deployments.git
    path: charts/{{ $name }}
    targetRevision: main
    helm:
      parameters:
      {{- range $i := 12 }}
      - {name: global.setting{{ $i }}, value: value-{{ $i }}-of-{{ $name }} }
      {{- end }}
  destination: &destination {server: "https://kubernetes.default.svc", namespace: {{ $name }} }
  syncPolicy: {prune: true, syncOptions: [CreateNamespace=true]}
status:
  reconciledAt: "2026-01-20T08:05:00Z"
  health: &healthy {status: Healthy}
  sync:
    status: Synced
    revision: &revision "{{ printf "%040x" (MultiplyInt (AddInt .Index 10) 2654435761) }}"
    comparedTo: {source: *source, destination: *destination}
  history:
  {{- range $i := 10 }}
  - id: {{ $i }}
    revision: "{{ printf "%040x" (MultiplyInt (AddInt $.Index $i 1) 2654435761) }}"
    deployedAt: "2026-01-{{ AddInt $i 11 }}T08:00:00Z"
    source: *source
  {{- end }}
  resources:
  {{- range $i := $parts }}
  {{- $fields := printf "version: v1, namespace: %s, name: %s-component-%d, status: Synced" $name $name $i }}
  - {group: apps, kind: Deployment, {{ $fields }}, health: *healthy}
  - {kind: Service, {{ $fields }}, health: *healthy}
  - {kind: ConfigMap, {{ $fields }} }
  {{- end }}
  operationState:
    phase: Succeeded
    startedAt: "2026-01-20T07:59:00Z"
    finishedAt: "2026-01-20T08:00:00Z"
    syncResult:
      revision: *revision
      source: *source
      resources:
      {{- range $i := $parts }}
      {{- $part := printf "%s-component-%d" $name $i }}
      {{- $fields := printf "version: v1, namespace: %s, name: %s, status: Synced, syncPhase: Sync" $name $part }}
      - {group: apps, kind: Deployment, {{ $fields }}, message: deployment.apps/{{ $part }} configured}
      - {kind: Service, {{ $fields }}, message: service/{{ $part }} unchanged}
      - {kind: ConfigMap, {{ $fields }}, message: configmap/{{ $part }} configured}
      {{- end }}
