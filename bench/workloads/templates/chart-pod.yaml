{{- $number := Mod .Index 500 }}
{{- $app := printf "shop-%03d" $number -}}
# A pod as Helm charts write it, about 3 KB as JSON. Only one annotation differs between the pods of an application.
apiVersion: v1
kind: Pod
metadata:
  generateName: {{ $app }}-
  labels:
    app.kubernetes.io/name: {{ $app }}
    app.kubernetes.io/instance: {{ $app }}-production
    app.kubernetes.io/version: 2.{{ Mod $number 20 }}.1
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: web-service-4.{{ Mod $number 7 }}.0
  annotations:
    checksum/config: "{{ printf "%064x" (MultiplyInt (AddInt $number 1) 2654435761) }}"
    prometheus.io/scrape: "true"
    prometheus.io/port: "9102"
    example.com/request-id: request-{{ printf "%012x" (MultiplyInt (AddInt .Index 1) 40503) }}
spec:
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    fsGroup: 10001
    seccompProfile: {type: RuntimeDefault}
  tolerations:
  - {key: example.com/dedicated, operator: Equal, value: web, effect: NoSchedule}
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: {{ $app }}
  topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        app.kubernetes.io/name: {{ $app }}
  containers:
  - name: web
    image: registry.example/shop/{{ $app }}:2.{{ Mod $number 20 }}.1
    ports:
    - {name: http, containerPort: 8080}
    env:
    - {name: SERVICE_NAME, value: {{ $app }} }
    - {name: ENVIRONMENT, value: production}
    - {name: LOG_LEVEL, value: info}
    - {name: LOG_FORMAT, value: json}
    - {name: HTTP_PORT, value: "8080"}
    - {name: DATABASE_HOST, value: {{ $app }}-db.databases.svc.cluster.local}
    - {name: DATABASE_POOL_SIZE, value: "20"}
    - {name: CACHE_URL, value: "redis://{{ $app }}-cache.caches.svc.cluster.local:6379/0"}
    - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector.tracing.svc.cluster.local:4317"}
    - name: DATABASE_PASSWORD
      valueFrom:
        secretKeyRef: {name: {{ $app }}-db, key: password}
    - name: POD_NAME
      valueFrom:
        fieldRef: {fieldPath: metadata.name}
    resources:
      requests:
        cpu: {{ AddInt 100 (MultiplyInt 50 (Mod $number 10)) }}m
        memory: {{ AddInt 128 (MultiplyInt 64 (Mod $number 7)) }}Mi
      limits: {memory: 1Gi}
    readinessProbe:
      httpGet: {path: /ready, port: http}
      periodSeconds: 5
    livenessProbe:
      httpGet: {path: /health, port: http}
      initialDelaySeconds: 15
    securityContext: &restricted
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
    volumeMounts:
    - {name: config, mountPath: /etc/shop, readOnly: true}
    - {name: tmp, mountPath: /tmp}
  - name: metrics
    image: registry.example/monitoring/exporter:0.26.1
    ports:
    - {name: metrics, containerPort: 9102}
    env:
    - {name: SCRAPE_URL, value: "http://localhost:8080/statistics"}
    - {name: LISTEN_ADDRESS, value: ":9102"}
    resources:
      requests: {cpu: 10m, memory: 32Mi}
      limits: {memory: 64Mi}
    securityContext: *restricted
  volumes:
  - name: config
    configMap: {name: {{ $app }}-config}
  - name: tmp
    emptyDir: {}
