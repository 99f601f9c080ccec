apiVersion: v1
kind: Pod
metadata:
  generateName: apart-
  labels:
    app: apart
spec:
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels: {app: apart}
  containers:
  - name: main
    image: registry.example/pause:1.0
    resources:
      requests: {cpu: 100m, memory: 64Mi}
