# The pod names its node to keep the setup short. It has no grace period, because no kubelet would end it.
apiVersion: v1
kind: Pod
metadata:
  generateName: victim-
  labels:
    app: victim
spec:
  nodeName: bench-node-{{ DivideInt .Index 2 }}
  terminationGracePeriodSeconds: 0
  containers:
  - name: main
    image: registry.example/pause:1.0
    resources:
      requests: {cpu: 15, memory: 64Mi}
