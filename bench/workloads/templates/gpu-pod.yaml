apiVersion: v1
kind: Pod
metadata:
  generateName: gpu-
spec:
  resourceClaims:
  - {name: gpu, resourceClaimTemplateName: one-gpu}
  containers:
  - name: main
    image: registry.example/pause:1.0
    resources:
      requests: {cpu: "1", memory: 4Gi}
      claims: [{name: gpu}]
