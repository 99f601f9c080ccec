# Prepares a cluster for pods.yaml. docs/run/compare-with-kubernetes.md describes the method.
jobs:
- name: setup
  namespace: burner
  namespacedIterations: false
  jobIterations: 1
  qps: 500
  burst: 64
  cleanup: false
  preLoadImages: false
  waitWhenFinished: false
  objects:
  - {objectTemplate: node.yaml, replicas: 500, namespaced: false}
  - {objectTemplate: account.yaml, replicas: 1}
