# This node takes no pods, so that its deletion does not remove measured ones.
apiVersion: v1
kind: Node
metadata:
  generateName: churn-node-
status:
  capacity: {cpu: "32", memory: 128Gi, pods: "0"}
  conditions:
  - {type: Ready, status: "True"}
