apiVersion: v1
kind: Pod
metadata:
  generateName: together-
  labels:
    app: together
spec:
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: topology.kubernetes.io/zone
        labelSelector:
          matchLabels: {app: together}
  containers:
  - name: main
    image: registry.example/pause:1.0
    resources:
      requests: {cpu: 100m, memory: 64Mi}
