apiVersion: v1
kind: Pod
metadata:
  name: bare-{{ .JobName }}-{{ .Iteration }}
spec:
  serviceAccountName: burner
  containers:
  - name: main
    image: registry.example/pause:1.0
    resources:
      requests: {cpu: 100m, memory: 64Mi}
