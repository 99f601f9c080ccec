# Logship's own workloads, in the format of Kubernetes' scheduler_perf. docs/guides/benchmarks.md describes them.
#
# Labels:
#   integration-test   A size that only shows that the workload runs.
#   performance        The sizes that are worth measuring. `logship bench run` selects these by default.
#   table              The rows of `logship bench table`, in the order of this file.
#
# A few pods precede each measurement, so that it does not include a scheduler's start.

# Pods as Helm charts write them, each from one of 500 applications.
- name: ChartPods
  workloadTemplate:
  - opcode: createNodes
    countParam: $nodes
    nodeTemplatePath: templates/node.yaml
  - opcode: createPods
    count: 5
    podTemplatePath: templates/bare-pod.yaml
  - opcode: createPods
    countParam: $pods
    podTemplatePath: templates/chart-pod.yaml
    collectMetrics: true
  workloads:
  - name: 6Nodes_20Pods
    labels: [integration-test]
    params: {nodes: 6, pods: 20}
  - name: 1000Nodes_5000Pods
    labels: [performance, table]
    params: {nodes: 1000, pods: 5000}
  - name: 1000Nodes_20000Pods
    labels: [performance]
    params: {nodes: 1000, pods: 20000}

# Each application is a Deployment of 10 pods and a Service. The measurement ends when all pods are ready endpoints.
- name: Applications
  workloadTemplate:
  - opcode: createNodes
    countParam: $nodes
    nodeTemplatePath: templates/node.yaml
    runPods: true
  - opcode: createAny
    namespace: warm-up
    templatePath: templates/application.yaml
  - opcode: barrier
    stageRequirement: Serving
  - opcode: startCollectingMetrics
    namespaces: [applications]
  - opcode: createAny
    countParam: $applications
    namespace: applications
    templatePath: templates/application.yaml
  - opcode: barrier
    stageRequirement: Serving
  - opcode: stopCollectingMetrics
  workloads:
  - name: 6Nodes_3Applications
    labels: [integration-test]
    params: {nodes: 6, applications: 3}
  - name: 1000Nodes_200Applications
    labels: [performance]
    params: {nodes: 1000, applications: 200}
  - name: 1000Nodes_2000Applications
    labels: [performance, table]
    params: {nodes: 1000, applications: 2000}

# No two pods have the same requests, so a scheduler cannot reuse its work for one pod for the next.
- name: DifferentPods
  workloadTemplate:
  - opcode: createNodes
    countParam: $nodes
    nodeTemplatePath: templates/node.yaml
  - opcode: createPods
    count: 5
    podTemplatePath: templates/bare-pod.yaml
  - opcode: createPods
    countParam: $pods
    podTemplatePath: templates/different-pod.yaml
    collectMetrics: true
  workloads:
  - name: 6Nodes_20Pods
    labels: [integration-test]
    params: {nodes: 6, pods: 20}
  - name: 500Nodes_2000Pods
    labels: [performance]
    params: {nodes: 500, pods: 2000}
  - name: 2000Nodes_2000Pods
    labels: [performance, table]
    params: {nodes: 2000, pods: 2000}
  - name: 5000Nodes_2000Pods
    labels: [performance]
    params: {nodes: 5000, pods: 2000}

# Equal pods with one container and no rules.
- name: BarePods
  workloadTemplate:
  - opcode: createNodes
    countParam: $nodes
    nodeTemplatePath: templates/node.yaml
  - opcode: createPods
    count: 5
    podTemplatePath: templates/bare-pod.yaml
  - opcode: createPods
    countParam: $pods
    podTemplatePath: templates/bare-pod.yaml
    collectMetrics: true
  workloads:
  - name: 6Nodes_20Pods
    labels: [integration-test]
    params: {nodes: 6, pods: 20}
  - name: 1000Nodes_10000Pods
    labels: [performance, table]
    params: {nodes: 1000, pods: 10000}

# While bare pods are scheduled, a node, a Service and a pod are created or deleted ten times a second.
- name: Churn
  workloadTemplate:
  - opcode: createNodes
    countParam: $nodes
    nodeTemplatePath: templates/node.yaml
  - opcode: createPods
    count: 5
    podTemplatePath: templates/bare-pod.yaml
  - opcode: churn
    mode: recreate
    number: 5
    intervalMilliseconds: 100
    templatePaths: [templates/churn-node.yaml, templates/churn-service.yaml, templates/bare-pod.yaml]
  - opcode: createPods
    countParam: $pods
    podTemplatePath: templates/bare-pod.yaml
    collectMetrics: true
  workloads:
  - name: 6Nodes_20Pods
    labels: [integration-test]
    params: {nodes: 6, pods: 20}
  - name: 1000Nodes_10000Pods
    labels: [performance, table]
    params: {nodes: 1000, pods: 10000}

# Equal pods that must be spread evenly over three zones.
- name: ZoneSpread
  workloadTemplate:
  - opcode: createNodes
    countParam: $nodes
    nodeTemplatePath: templates/node.yaml
  - opcode: createPods
    count: 5
    podTemplatePath: templates/bare-pod.yaml
  - opcode: createPods
    countParam: $pods
    podTemplatePath: templates/zone-spread-pod.yaml
    collectMetrics: true
  workloads:
  - name: 6Nodes_20Pods
    labels: [integration-test]
    params: {nodes: 6, pods: 20}
  - name: 2000Nodes_2000Pods
    labels: [performance, table]
    params: {nodes: 2000, pods: 2000}

# Equal pods that must all be in the same zone.
- name: ZoneAffinity
  workloadTemplate:
  - opcode: createNodes
    countParam: $nodes
    nodeTemplatePath: templates/node.yaml
  - opcode: createPods
    count: 5
    podTemplatePath: templates/bare-pod.yaml
  - opcode: createPods
    countParam: $pods
    podTemplatePath: templates/zone-affinity-pod.yaml
    collectMetrics: true
  workloads:
  - name: 6Nodes_20Pods
    labels: [integration-test]
    params: {nodes: 6, pods: 20}
  - name: 2000Nodes_2000Pods
    labels: [performance, table]
    params: {nodes: 2000, pods: 2000}

# Equal pods that must all be on different nodes.
- name: HostAntiAffinity
  workloadTemplate:
  - opcode: createNodes
    countParam: $nodes
    nodeTemplatePath: templates/node.yaml
  - opcode: createPods
    count: 5
    podTemplatePath: templates/bare-pod.yaml
  - opcode: createPods
    countParam: $pods
    podTemplatePath: templates/host-anti-affinity-pod.yaml
    collectMetrics: true
  workloads:
  - name: 6Nodes_6Pods
    labels: [integration-test]
    params: {nodes: 6, pods: 6}
  - name: 2000Nodes_2000Pods
    labels: [performance, table]
    params: {nodes: 2000, pods: 2000}

# Two pods of low priority fill each node, and each measured pod must preempt both pods of one node.
- name: Preemption
  workloadTemplate:
  - opcode: createNodes
    countParam: $nodes
    nodeTemplatePath: templates/node.yaml
  - opcode: createPods
    count: 5
    podTemplatePath: templates/bare-pod.yaml
  - opcode: createPods
    countParam: $nodes
    countMultiplier: 2
    podTemplatePath: templates/victim-pod.yaml
  - opcode: createPods
    countParam: $pods
    podTemplatePath: templates/preemptor-pod.yaml
    collectMetrics: true
  workloads:
  - name: 6Nodes_6Pods
    labels: [integration-test]
    params: {nodes: 6, pods: 6}
  - name: 500Nodes_500Pods
    labels: [performance, table]
    params: {nodes: 500, pods: 500}
