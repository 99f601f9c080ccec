apiVersion: v1
kind: Pod
metadata:
  generateName: preemptor-
  labels:
    app: preemptor
spec:
  priority: 1000
  containers:
  - name: main
    image: registry.example/pause:1.0
    resources:
      requests: {cpu: 20, memory: 64Mi}
