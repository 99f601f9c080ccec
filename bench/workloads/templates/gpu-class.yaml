apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: bench-gpu
spec:
  selectors:
  - cel:
      expression: device.driver == "gpu.bench.example"
