apiVersion: v1
kind: Pod
metadata:
  generateName: spread-
  labels:
    app: spread
spec:
  topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: DoNotSchedule
    labelSelector:
      matchLabels: {app: spread}
  containers:
  - name: main
    image: registry.example/pause:1.0
    resources:
      requests: {cpu: 100m, memory: 64Mi}
