{{- $app := printf "app-%04d" .Index -}}
# A Deployment and its Service. The applications have 70 different sizes of requests.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $app }}
  labels: {app: {{ $app }} }
spec:
  replicas: 10
  selector:
    matchLabels: {app: {{ $app }} }
  template:
    metadata:
      labels: {app: {{ $app }} }
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: {{ $app }} }
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {app: {{ $app }} }
      containers:
      - name: web
        image: registry.example/shop/{{ $app }}:1.0
        ports:
        - {name: http, containerPort: 8080}
        env:
        {{- range $i := 12 }}
        - {name: SETTING_{{ $i }}, value: value-{{ $i }}-of-{{ $app }} }
        {{- end }}
        resources:
          requests:
            cpu: {{ AddInt 50 (MultiplyInt 50 (Mod .Index 10)) }}m
            memory: {{ AddInt 64 (MultiplyInt 64 (Mod .Index 7)) }}Mi
        readinessProbe:
          httpGet: {path: /ready, port: http}
        volumeMounts:
        - {name: tmp, mountPath: /tmp}
      volumes:
      - name: tmp
        emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $app }}
spec:
  selector: {app: {{ $app }} }
  ports:
  - {name: http, port: 80, targetPort: http}
