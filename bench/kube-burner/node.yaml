apiVersion: v1
kind: Node
metadata:
  name: bench-node-{{ .Replica }}
  labels:
    topology.kubernetes.io/zone: zone-{{ mod .Replica 3 }}
status:
  capacity: {cpu: "32", memory: 128Gi, pods: "110"}
  conditions:
  - {type: Ready, status: "True"}
