apiVersion: v1
kind: Pod
metadata:
  generateName: bare-
spec:
  containers:
  - name: main
    image: registry.example/pause:1.0
    resources:
      requests: {cpu: 100m, memory: 64Mi}
