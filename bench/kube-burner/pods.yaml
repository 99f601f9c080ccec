# Creates the pods of the workload BarePods. The environment has a unique name in JOB, their number in PODS, and their
# rate in QPS. The nodes have no kubelets, so kube-burner must not wait for running pods.
global:
  requestTimeout: 2m
  measurements:
  - name: podLatency  # This adds a watch of all pods, like that of `logship bench`.
jobs:
- name: {{ .JOB }}
  namespace: burner
  namespacedIterations: false
  jobIterations: {{ .PODS }}
  qps: {{ .QPS }}
  burst: 1
  cleanup: false
  preLoadImages: false
  waitWhenFinished: false
  verifyObjects: false  # Its list would count as a cost of the pods.
  objects:
  - {objectTemplate: pod.yaml, replicas: 1}
