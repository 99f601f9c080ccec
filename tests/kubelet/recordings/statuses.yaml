kubelet: v1.34.3
observation:
  /pods finished metadata.annotations: '{"kubernetes.io/config.seen": "TIME", "kubernetes.io/config.source": "api", "note": "sample"}'
  /pods finished metadata.creationTimestamp: TIME
  /pods finished metadata.generation: 1
  /pods finished metadata.labels: '{"app": "finished"}'
  /pods finished metadata.managedFields: true
  /pods finished metadata.name: finished
  /pods finished metadata.namespace: sample
  /pods finished metadata.resourceVersion: true
  /pods finished metadata.uid: UID
  /pods finished spec fields that differ from the API: '[]'
  /pods finished status.phase: Succeeded
  /pods host metadata.annotations: '{"kubernetes.io/config.seen": "TIME", "kubernetes.io/config.source": "api", "note": "sample"}'
  /pods host metadata.creationTimestamp: TIME
  /pods host metadata.generation: 1
  /pods host metadata.labels: '{"app": "host"}'
  /pods host metadata.managedFields: true
  /pods host metadata.name: host
  /pods host metadata.namespace: sample
  /pods host metadata.resourceVersion: true
  /pods host metadata.uid: UID
  /pods host spec fields that differ from the API: '[]'
  /pods host status.phase: Running
  /pods names: '["app", "crashing", "failed", "finished", "gated", "host", "init-failed", "initializing", "job", "late", "load", "misconfigured", "rejected", "restarted", "terminated", "terminating", "unhealthy", "unmounted", "unready", "unstartable", "waiting"]'
  /pods rejected metadata.annotations: '{"kubernetes.io/config.seen": "TIME", "kubernetes.io/config.source": "api", "note": "sample"}'
  /pods rejected metadata.creationTimestamp: TIME
  /pods rejected metadata.generation: 1
  /pods rejected metadata.labels: '{"app": "rejected"}'
  /pods rejected metadata.managedFields: true
  /pods rejected metadata.name: rejected
  /pods rejected metadata.namespace: troubled
  /pods rejected metadata.resourceVersion: true
  /pods rejected metadata.uid: UID
  /pods rejected spec fields that differ from the API: '[]'
  /pods rejected status.phase: Failed
  /pods terminating metadata.annotations: '{"kubernetes.io/config.seen": "TIME", "kubernetes.io/config.source": "api", "note": "sample"}'
  /pods terminating metadata.creationTimestamp: TIME
  /pods terminating metadata.deletionGracePeriodSeconds: 100000
  /pods terminating metadata.deletionTimestamp: TIME
  /pods terminating metadata.generation: 2
  /pods terminating metadata.labels: '{"app": "terminating"}'
  /pods terminating metadata.managedFields: true
  /pods terminating metadata.name: terminating
  /pods terminating metadata.namespace: troubled
  /pods terminating metadata.resourceVersion: true
  /pods terminating metadata.uid: UID
  /pods terminating spec fields that differ from the API: '[]'
  /pods terminating status.phase: Running
  event app spec.containers{main} Normal Created: '["Created container: main"]'
  event app spec.containers{main} Normal Started: '["Started container main"]'
  event app spec.initContainers{init} Normal Created: '["Created container: init"]'
  event app spec.initContainers{init} Normal Started: '["Started container init"]'
  event app spec.initContainers{sidecar} Normal Created: '["Created container: sidecar"]'
  event app spec.initContainers{sidecar} Normal Started: '["Started container sidecar"]'
  event crashing spec.containers{main} Normal Created: '["Created container: main"]'
  event crashing spec.containers{main} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event crashing spec.containers{main} Normal Started: '["Started container main"]'
  event crashing spec.containers{main} Warning BackOff: '["Back-off restarting failed container main in pod crashing_troubled(UID)"]'
  event failed spec.containers{main} Normal Created: '["Created container: main"]'
  event failed spec.containers{main} Normal Started: '["Started container main"]'
  event fields: '["count", "firstTimestamp", "involvedObject", "lastTimestamp", "message", "metadata", "reason", "reportingComponent", "reportingInstance", "source", "type"]'
  event finished spec.containers{main} Normal Created: '["Created container: main"]'
  event finished spec.containers{main} Normal Started: '["Started container main"]'
  event gated spec.containers{main} Normal Created: '["Created container: main"]'
  event gated spec.containers{main} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event gated spec.containers{main} Normal Started: '["Started container main"]'
  event gated spec.containers{main} Warning ProbeWarning: '["Readiness probe warning: Probe terminated redirects, Response body: moved"]'
  event gated spec.ephemeralContainers{debugger} Normal Created: '["Created container: debugger"]'
  event gated spec.ephemeralContainers{debugger} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event gated spec.ephemeralContainers{debugger} Normal Started: '["Started container debugger"]'
  event host spec.containers{main} Normal Created: '["Created container: main"]'
  event host spec.containers{main} Normal Started: '["Started container main"]'
  event init-failed spec.initContainers{init} Normal Created: '["Created container: init"]'
  event init-failed spec.initContainers{init} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event init-failed spec.initContainers{init} Normal Started: '["Started container init"]'
  event initializing spec.initContainers{first} Normal Created: '["Created container: first"]'
  event initializing spec.initContainers{first} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event initializing spec.initContainers{first} Normal Started: '["Started container first"]'
  event initializing spec.initContainers{sidecar} Normal Created: '["Created container: sidecar"]'
  event initializing spec.initContainers{sidecar} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event initializing spec.initContainers{sidecar} Normal Started: '["Started container sidecar"]'
  event involvedObject: '["apiVersion", "fieldPath", "kind", "name", "namespace", "resourceVersion", "uid"]'
  event job spec.containers{main} Normal Created: '["Created container: main"]'
  event job spec.containers{main} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event job spec.containers{main} Normal Started: '["Started container main"]'
  event job spec.initContainers{sidecar} Normal Created: '["Created container: sidecar"]'
  event job spec.initContainers{sidecar} Normal Killing: '["Stopping container sidecar"]'
  event job spec.initContainers{sidecar} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event job spec.initContainers{sidecar} Normal Started: '["Started container sidecar"]'
  event late Normal DeadlineExceeded: '["Pod was active on the node longer than the specified deadline"]'
  event late spec.containers{main} Normal Created: '["Created container: main"]'
  event late spec.containers{main} Normal Killing: '["Stopping container main"]'
  event late spec.containers{main} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event late spec.containers{main} Normal Started: '["Started container main"]'
  event load spec.containers{main} Normal Created: '["Created container: main"]'
  event load spec.containers{main} Normal Started: '["Started container main"]'
  event misconfigured spec.containers{env} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event misconfigured spec.containers{env} Warning Failed: '["Error: configmap \"absent\" not found"]'
  event misconfigured spec.containers{image} Normal BackOff: '["Back-off pulling image \"localhost:1/absent:1\""]'
  event misconfigured spec.containers{image} Normal Pulling: '["Pulling image \"localhost:1/absent:1\""]'
  event misconfigured spec.containers{image} Warning Failed: '["Error: ErrImagePull", "Error: ImagePullBackOff", "Failed to pull image \"localhost:1/absent:1\": ERROR OF THE RUNTIME"]'
  event node Normal NodeAllocatableEnforced: '["Updated Node Allocatable limit across pods"]'
  event node Normal NodeHasNoDiskPressure: '["Node h1 status is now: NodeHasNoDiskPressure"]'
  event node Normal NodeHasSufficientMemory: '["Node h1 status is now: NodeHasSufficientMemory"]'
  event node Normal NodeHasSufficientPID: '["Node h1 status is now: NodeHasSufficientPID"]'
  event node Normal NodeReady: '["Node h1 status is now: NodeReady"]'
  event rejected Warning OutOfcpu: '["Node didn''t have enough resource: cpu, requested: 10000000, used: N, capacity: N"]'
  event restarted spec.containers{main} Normal Created: '["Created container: main"]'
  event restarted spec.containers{main} Normal Started: '["Started container main"]'
  event terminated spec.containers{main} Normal Created: '["Created container: main"]'
  event terminated spec.containers{main} Normal Killing: '["Stopping container main"]'
  event terminated spec.containers{main} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event terminated spec.containers{main} Normal Started: '["Started container main"]'
  event terminating spec.containers{main} Normal Created: '["Created container: main"]'
  event terminating spec.containers{main} Normal Killing: '["Stopping container main"]'
  event terminating spec.containers{main} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event terminating spec.containers{main} Normal Started: '["Started container main"]'
  event unhealthy spec.containers{main} Normal Created: '["Created container: main"]'
  event unhealthy spec.containers{main} Normal Killing: '["Stopping container main"]'
  event unhealthy spec.containers{main} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event unhealthy spec.containers{main} Normal Started: '["Started container main"]'
  event unhealthy spec.containers{main} Warning Unhealthy: '["Liveness probe failed: unwell\n"]'
  event unmounted Warning FailedMount: '["MountVolume.SetUp failed for volume \"config\" : configmap \"absent\" not found"]'
  event unready spec.containers{unknown-port} Normal Created: '["Created container: unknown-port"]'
  event unready spec.containers{unknown-port} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event unready spec.containers{unknown-port} Normal Started: '["Started container unknown-port"]'
  event unready spec.containers{unknown-port} Warning Unhealthy: '["Liveness probe errored and resulted in unknown state: strconv.Atoi: parsing \"absent\": invalid syntax"]'
  event unready spec.containers{unready} Normal Created: '["Created container: unready"]'
  event unready spec.containers{unready} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event unready spec.containers{unready} Normal Started: '["Started container unready"]'
  event unready spec.containers{unready} Warning Unhealthy: '["Readiness probe failed: unwell\n"]'
  event unready spec.containers{unstarted} Normal Created: '["Created container: unstarted"]'
  event unready spec.containers{unstarted} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event unready spec.containers{unstarted} Normal Started: '["Started container unstarted"]'
  event unready spec.containers{unstarted} Warning Unhealthy: '["Startup probe failed: unwell\n"]'
  event unstartable spec.containers{main} Normal Created: '["Created container: main"]'
  event unstartable spec.containers{main} Normal Pulled: '["Container image \"busybox\" already present on machine"]'
  event unstartable spec.containers{main} Warning Failed: '["Error: ERROR OF THE RUNTIME"]'
  event waiting spec.containers{main} Warning ErrImageNeverPull: '["Container image \"absent\" is not present with pull policy of Never"]'
  event waiting spec.containers{main} Warning Failed: '["Error: ErrImageNeverPull"]'
  node annotations node.alpha.kubernetes.io/ttl: '0'
  node annotations volumes.kubernetes.io/controller-managed-attach-detach: 'true'
  node labels beta.kubernetes.io/arch: true
  node labels beta.kubernetes.io/os: linux
  node labels kubernetes.io/arch: true
  node labels kubernetes.io/hostname: h1
  node labels kubernetes.io/os: linux
  node status.addresses: '[{"address": "IP", "type": "InternalIP"}, {"address": "h1", "type": "Hostname"}]'
  node status.allocatable.cpu: true
  node status.allocatable.ephemeral-storage: true
  node status.allocatable.hugepages-1Gi: true
  node status.allocatable.hugepages-2Mi: true
  node status.allocatable.memory: true
  node status.allocatable.pods: '110'
  node status.capacity.cpu: true
  node status.capacity.ephemeral-storage: true
  node status.capacity.hugepages-1Gi: true
  node status.capacity.hugepages-2Mi: true
  node status.capacity.memory: true
  node status.capacity.pods: '110'
  node status.conditions[DiskPressure].lastHeartbeatTime: TIME
  node status.conditions[DiskPressure].lastTransitionTime: TIME
  node status.conditions[DiskPressure].message: kubelet has no disk pressure
  node status.conditions[DiskPressure].reason: KubeletHasNoDiskPressure
  node status.conditions[DiskPressure].status: 'False'
  node status.conditions[DiskPressure].type: DiskPressure
  node status.conditions[MemoryPressure].lastHeartbeatTime: TIME
  node status.conditions[MemoryPressure].lastTransitionTime: TIME
  node status.conditions[MemoryPressure].message: kubelet has sufficient memory available
  node status.conditions[MemoryPressure].reason: KubeletHasSufficientMemory
  node status.conditions[MemoryPressure].status: 'False'
  node status.conditions[MemoryPressure].type: MemoryPressure
  node status.conditions[PIDPressure].lastHeartbeatTime: TIME
  node status.conditions[PIDPressure].lastTransitionTime: TIME
  node status.conditions[PIDPressure].message: kubelet has sufficient PID available
  node status.conditions[PIDPressure].reason: KubeletHasSufficientPID
  node status.conditions[PIDPressure].status: 'False'
  node status.conditions[PIDPressure].type: PIDPressure
  node status.conditions[Ready].lastHeartbeatTime: TIME
  node status.conditions[Ready].lastTransitionTime: TIME
  node status.conditions[Ready].message: kubelet is posting ready status
  node status.conditions[Ready].reason: KubeletReady
  node status.conditions[Ready].status: 'True'
  node status.conditions[Ready].type: Ready
  node status.daemonEndpoints.kubeletEndpoint: '{"Port": 10250}'
  node status.images[busybox]: '{"fields": ["names", "sizeBytes"], "plausible size": true}'
  node status.nodeInfo.architecture: true
  node status.nodeInfo.bootID: true
  node status.nodeInfo.containerRuntimeVersion: true
  node status.nodeInfo.kernelVersion: true
  node status.nodeInfo.kubeProxyVersion: ''
  node status.nodeInfo.kubeletVersion: true
  node status.nodeInfo.machineID: true
  node status.nodeInfo.operatingSystem: linux
  node status.nodeInfo.osImage: true
  node status.nodeInfo.systemUUID: true
  pod app conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod app conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "ContainersReady"}'
  pod app conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod app conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodReadyToStartContainers"}'
  pod app conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod app conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Ready"}'
  pod app containerStatuses order: '["main"]'
  pod app containerStatuses[main].allocatedResources: '{"cpu": "100m", "memory": "32Mi"}'
  pod app containerStatuses[main].containerID: containerd://ID
  pod app containerStatuses[main].image: docker.io/library/busybox:latest
  pod app containerStatuses[main].imageID: sha256:ID
  pod app containerStatuses[main].lastState: '{}'
  pod app containerStatuses[main].ready: true
  pod app containerStatuses[main].resources: '{"limits": {"cpu": "500m", "memory": "64Mi"}, "requests": {"cpu": "100m", "memory": "32Mi"}}'
  pod app containerStatuses[main].restartCount: 0
  pod app containerStatuses[main].started: true
  pod app containerStatuses[main].state: '{"running": {"startedAt": "TIME"}}'
  pod app containerStatuses[main].volumeMounts: '[{"mountPath": "/scratch", "name": "scratch"}, {"mountPath": "/memory", "name": "memory"}, {"mountPath": "/config", "name": "config"}, {"mountPath": "/secret", "name": "secret"}, {"mountPath": "/downward", "name": "downward"}, {"mountPath": "/projected", "name": "projected"}, {"mountPath": "/data", "name": "data"}, {"mountPath": "/etc/color", "name": "config", "readOnly": true, "recursiveReadOnly": "Disabled"}, {"mountPath": "/part", "name": "scratch"}, {"mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "name": "kube-api-access-X", "readOnly": true, "recursiveReadOnly": "Disabled"}]'
  pod app hostIP: IP
  pod app hostIPs: '[{"ip": "IP"}]'
  pod app initContainerStatuses order: '["init", "sidecar"]'
  pod app initContainerStatuses[init].containerID: containerd://ID
  pod app initContainerStatuses[init].image: docker.io/library/busybox:latest
  pod app initContainerStatuses[init].imageID: sha256:ID
  pod app initContainerStatuses[init].lastState: '{}'
  pod app initContainerStatuses[init].ready: true
  pod app initContainerStatuses[init].resources: '{}'
  pod app initContainerStatuses[init].restartCount: 0
  pod app initContainerStatuses[init].started: false
  pod app initContainerStatuses[init].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 0, "finishedAt": "TIME", "reason": "Completed", "startedAt": "TIME"}}'
  pod app initContainerStatuses[init].volumeMounts: '[{"mountPath": "/scratch", "name": "scratch"}, {"mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "name": "kube-api-access-X", "readOnly": true, "recursiveReadOnly": "Disabled"}]'
  pod app initContainerStatuses[sidecar].containerID: containerd://ID
  pod app initContainerStatuses[sidecar].image: docker.io/library/busybox:latest
  pod app initContainerStatuses[sidecar].imageID: sha256:ID
  pod app initContainerStatuses[sidecar].lastState: '{}'
  pod app initContainerStatuses[sidecar].ready: true
  pod app initContainerStatuses[sidecar].resources: '{}'
  pod app initContainerStatuses[sidecar].restartCount: 0
  pod app initContainerStatuses[sidecar].started: true
  pod app initContainerStatuses[sidecar].state: '{"running": {"startedAt": "TIME"}}'
  pod app initContainerStatuses[sidecar].volumeMounts: '[{"mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "name": "kube-api-access-X", "readOnly": true, "recursiveReadOnly": "Disabled"}]'
  pod app observedGeneration: 1
  pod app phase: Running
  pod app podIP: IP
  pod app podIPs: '[{"ip": "IP"}]'
  pod app qosClass: Burstable
  pod app startTime: TIME
  pod crashing conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod crashing conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [main]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "ContainersReady"}'
  pod crashing conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod crashing conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodReadyToStartContainers"}'
  pod crashing conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod crashing conditions[Ready]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [main]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "Ready"}'
  pod crashing containerStatuses order: '["main"]'
  pod crashing containerStatuses[main].containerID: containerd://ID
  pod crashing containerStatuses[main].image: docker.io/library/busybox:latest
  pod crashing containerStatuses[main].imageID: sha256:ID
  pod crashing containerStatuses[main].lastState: '{"terminated": {"containerID": "containerd://ID", "exitCode": 1, "finishedAt": "TIME", "reason": "Error", "startedAt": "TIME"}}'
  pod crashing containerStatuses[main].ready: false
  pod crashing containerStatuses[main].resources: '{}'
  pod crashing containerStatuses[main].restartCount: varies
  pod crashing containerStatuses[main].started: false
  pod crashing containerStatuses[main].state: '{"waiting": {"message": "back-off DELAY restarting failed container=main pod=crashing_troubled(UID)", "reason": "CrashLoopBackOff"}}'
  pod crashing hostIP: IP
  pod crashing hostIPs: '[{"ip": "IP"}]'
  pod crashing observedGeneration: 1
  pod crashing phase: Running
  pod crashing podIP: IP
  pod crashing podIPs: '[{"ip": "IP"}]'
  pod crashing qosClass: BestEffort
  pod crashing startTime: TIME
  pod failed conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod failed conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodFailed", "status": "False", "type": "ContainersReady"}'
  pod failed conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod failed conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "False", "type": "PodReadyToStartContainers"}'
  pod failed conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod failed conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodFailed", "status": "False", "type": "Ready"}'
  pod failed containerStatuses order: '["main"]'
  pod failed containerStatuses[main].containerID: containerd://ID
  pod failed containerStatuses[main].image: docker.io/library/busybox:latest
  pod failed containerStatuses[main].imageID: sha256:ID
  pod failed containerStatuses[main].lastState: '{}'
  pod failed containerStatuses[main].ready: false
  pod failed containerStatuses[main].resources: '{}'
  pod failed containerStatuses[main].restartCount: 0
  pod failed containerStatuses[main].started: false
  pod failed containerStatuses[main].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 7, "finishedAt": "TIME", "message": "broken\n", "reason": "Error", "startedAt": "TIME"}}'
  pod failed containerStatuses[main].volumeMounts: '[{"mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "name": "kube-api-access-X", "readOnly": true, "recursiveReadOnly": "Disabled"}]'
  pod failed hostIP: IP
  pod failed hostIPs: '[{"ip": "IP"}]'
  pod failed observedGeneration: 1
  pod failed phase: Failed
  pod failed podIP: IP
  pod failed podIPs: '[{"ip": "IP"}]'
  pod failed qosClass: BestEffort
  pod failed startTime: TIME
  pod finished conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod finished conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodCompleted", "status": "False", "type": "ContainersReady"}'
  pod finished conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodCompleted", "status": "True", "type": "Initialized"}'
  pod finished conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "False", "type": "PodReadyToStartContainers"}'
  pod finished conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod finished conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodCompleted", "status": "False", "type": "Ready"}'
  pod finished containerStatuses order: '["main"]'
  pod finished containerStatuses[main].containerID: containerd://ID
  pod finished containerStatuses[main].image: docker.io/library/busybox:latest
  pod finished containerStatuses[main].imageID: sha256:ID
  pod finished containerStatuses[main].lastState: '{}'
  pod finished containerStatuses[main].ready: false
  pod finished containerStatuses[main].resources: '{}'
  pod finished containerStatuses[main].restartCount: 0
  pod finished containerStatuses[main].started: false
  pod finished containerStatuses[main].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 0, "finishedAt": "TIME", "reason": "Completed", "startedAt": "TIME"}}'
  pod finished containerStatuses[main].volumeMounts: '[{"mountPath": "/scratch", "name": "scratch"}, {"mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "name": "kube-api-access-X", "readOnly": true, "recursiveReadOnly": "Disabled"}]'
  pod finished hostIP: IP
  pod finished hostIPs: '[{"ip": "IP"}]'
  pod finished observedGeneration: 1
  pod finished phase: Succeeded
  pod finished podIP: IP
  pod finished podIPs: '[{"ip": "IP"}]'
  pod finished qosClass: BestEffort
  pod finished startTime: TIME
  pod gated conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod gated conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "ContainersReady"}'
  pod gated conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "Initialized"}'
  pod gated conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "PodReadyToStartContainers"}'
  pod gated conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "PodScheduled"}'
  pod gated conditions[Ready]: '{"lastTransitionTime": "TIME", "message": "corresponding condition of pod readiness gate \"example.com/open\" does not exist.", "observedGeneration": 2, "reason": "ReadinessGatesNotReady", "status": "False", "type": "Ready"}'
  pod gated containerStatuses order: '["main"]'
  pod gated containerStatuses[main].containerID: containerd://ID
  pod gated containerStatuses[main].image: docker.io/library/busybox:latest
  pod gated containerStatuses[main].imageID: sha256:ID
  pod gated containerStatuses[main].lastState: '{}'
  pod gated containerStatuses[main].ready: true
  pod gated containerStatuses[main].resources: '{}'
  pod gated containerStatuses[main].restartCount: 0
  pod gated containerStatuses[main].started: true
  pod gated containerStatuses[main].state: '{"running": {"startedAt": "TIME"}}'
  pod gated ephemeralContainerStatuses order: '["debugger"]'
  pod gated ephemeralContainerStatuses[debugger].containerID: containerd://ID
  pod gated ephemeralContainerStatuses[debugger].image: docker.io/library/busybox:latest
  pod gated ephemeralContainerStatuses[debugger].imageID: sha256:ID
  pod gated ephemeralContainerStatuses[debugger].lastState: '{}'
  pod gated ephemeralContainerStatuses[debugger].ready: false
  pod gated ephemeralContainerStatuses[debugger].resources: '{}'
  pod gated ephemeralContainerStatuses[debugger].restartCount: 0
  pod gated ephemeralContainerStatuses[debugger].state: '{"running": {"startedAt": "TIME"}}'
  pod gated hostIP: IP
  pod gated hostIPs: '[{"ip": "IP"}]'
  pod gated observedGeneration: 2
  pod gated phase: Running
  pod gated podIP: IP
  pod gated podIPs: '[{"ip": "IP"}]'
  pod gated qosClass: BestEffort
  pod gated startTime: TIME
  pod host conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod host conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "ContainersReady"}'
  pod host conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod host conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodReadyToStartContainers"}'
  pod host conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod host conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Ready"}'
  pod host containerStatuses order: '["main"]'
  pod host containerStatuses[main].containerID: containerd://ID
  pod host containerStatuses[main].image: docker.io/library/busybox:latest
  pod host containerStatuses[main].imageID: sha256:ID
  pod host containerStatuses[main].lastState: '{}'
  pod host containerStatuses[main].ready: true
  pod host containerStatuses[main].resources: '{}'
  pod host containerStatuses[main].restartCount: 0
  pod host containerStatuses[main].started: true
  pod host containerStatuses[main].state: '{"running": {"startedAt": "TIME"}}'
  pod host hostIP: IP
  pod host hostIPs: '[{"ip": "IP"}]'
  pod host observedGeneration: 1
  pod host phase: Running
  pod host podIP: IP
  pod host podIPs: '[{"ip": "IP"}]'
  pod host qosClass: BestEffort
  pod host startTime: TIME
  pod init-failed conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod init-failed conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodFailed", "status": "False", "type": "ContainersReady"}'
  pod init-failed conditions[Initialized]: '{"lastTransitionTime": "TIME", "message": "containers with incomplete status: [init]", "observedGeneration": 1, "reason": "ContainersNotInitialized", "status": "False", "type": "Initialized"}'
  pod init-failed conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "False", "type": "PodReadyToStartContainers"}'
  pod init-failed conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod init-failed conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodFailed", "status": "False", "type": "Ready"}'
  pod init-failed containerStatuses order: '["main"]'
  pod init-failed containerStatuses[main].image: busybox
  pod init-failed containerStatuses[main].imageID: ''
  pod init-failed containerStatuses[main].lastState: '{}'
  pod init-failed containerStatuses[main].ready: false
  pod init-failed containerStatuses[main].restartCount: 0
  pod init-failed containerStatuses[main].started: false
  pod init-failed containerStatuses[main].state: '{"waiting": {"reason": "PodInitializing"}}'
  pod init-failed hostIP: IP
  pod init-failed hostIPs: '[{"ip": "IP"}]'
  pod init-failed initContainerStatuses order: '["init"]'
  pod init-failed initContainerStatuses[init].containerID: containerd://ID
  pod init-failed initContainerStatuses[init].image: docker.io/library/busybox:latest
  pod init-failed initContainerStatuses[init].imageID: sha256:ID
  pod init-failed initContainerStatuses[init].lastState: '{}'
  pod init-failed initContainerStatuses[init].ready: false
  pod init-failed initContainerStatuses[init].resources: '{}'
  pod init-failed initContainerStatuses[init].restartCount: 0
  pod init-failed initContainerStatuses[init].started: false
  pod init-failed initContainerStatuses[init].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 2, "finishedAt": "TIME", "reason": "Error", "startedAt": "TIME"}}'
  pod init-failed observedGeneration: 1
  pod init-failed phase: Failed
  pod init-failed podIP: IP
  pod init-failed podIPs: '[{"ip": "IP"}]'
  pod init-failed qosClass: BestEffort
  pod init-failed startTime: TIME
  pod initializing conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod initializing conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [main]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "ContainersReady"}'
  pod initializing conditions[Initialized]: '{"lastTransitionTime": "TIME", "message": "containers with incomplete status: [first next]", "observedGeneration": 1, "reason": "ContainersNotInitialized", "status": "False", "type": "Initialized"}'
  pod initializing conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodReadyToStartContainers"}'
  pod initializing conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod initializing conditions[Ready]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [main]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "Ready"}'
  pod initializing containerStatuses order: '["main"]'
  pod initializing containerStatuses[main].image: busybox
  pod initializing containerStatuses[main].imageID: ''
  pod initializing containerStatuses[main].lastState: '{}'
  pod initializing containerStatuses[main].ready: false
  pod initializing containerStatuses[main].restartCount: 0
  pod initializing containerStatuses[main].started: false
  pod initializing containerStatuses[main].state: '{"waiting": {"reason": "PodInitializing"}}'
  pod initializing hostIP: IP
  pod initializing hostIPs: '[{"ip": "IP"}]'
  pod initializing initContainerStatuses order: '["sidecar", "first", "next"]'
  pod initializing initContainerStatuses[first].containerID: containerd://ID
  pod initializing initContainerStatuses[first].image: docker.io/library/busybox:latest
  pod initializing initContainerStatuses[first].imageID: sha256:ID
  pod initializing initContainerStatuses[first].lastState: '{}'
  pod initializing initContainerStatuses[first].ready: false
  pod initializing initContainerStatuses[first].resources: '{}'
  pod initializing initContainerStatuses[first].restartCount: 0
  pod initializing initContainerStatuses[first].started: true
  pod initializing initContainerStatuses[first].state: '{"running": {"startedAt": "TIME"}}'
  pod initializing initContainerStatuses[next].image: busybox
  pod initializing initContainerStatuses[next].imageID: ''
  pod initializing initContainerStatuses[next].lastState: '{}'
  pod initializing initContainerStatuses[next].ready: false
  pod initializing initContainerStatuses[next].restartCount: 0
  pod initializing initContainerStatuses[next].started: false
  pod initializing initContainerStatuses[next].state: '{"waiting": {"reason": "PodInitializing"}}'
  pod initializing initContainerStatuses[sidecar].containerID: containerd://ID
  pod initializing initContainerStatuses[sidecar].image: docker.io/library/busybox:latest
  pod initializing initContainerStatuses[sidecar].imageID: sha256:ID
  pod initializing initContainerStatuses[sidecar].lastState: '{}'
  pod initializing initContainerStatuses[sidecar].ready: true
  pod initializing initContainerStatuses[sidecar].resources: '{}'
  pod initializing initContainerStatuses[sidecar].restartCount: 0
  pod initializing initContainerStatuses[sidecar].started: true
  pod initializing initContainerStatuses[sidecar].state: '{"running": {"startedAt": "TIME"}}'
  pod initializing observedGeneration: 1
  pod initializing phase: Pending
  pod initializing podIP: IP
  pod initializing podIPs: '[{"ip": "IP"}]'
  pod initializing qosClass: BestEffort
  pod initializing startTime: TIME
  pod job conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod job conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodCompleted", "status": "False", "type": "ContainersReady"}'
  pod job conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodCompleted", "status": "True", "type": "Initialized"}'
  pod job conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "False", "type": "PodReadyToStartContainers"}'
  pod job conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod job conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodCompleted", "status": "False", "type": "Ready"}'
  pod job containerStatuses order: '["main"]'
  pod job containerStatuses[main].containerID: containerd://ID
  pod job containerStatuses[main].image: docker.io/library/busybox:latest
  pod job containerStatuses[main].imageID: sha256:ID
  pod job containerStatuses[main].lastState: '{}'
  pod job containerStatuses[main].ready: false
  pod job containerStatuses[main].resources: '{}'
  pod job containerStatuses[main].restartCount: 0
  pod job containerStatuses[main].started: false
  pod job containerStatuses[main].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 0, "finishedAt": "TIME", "reason": "Completed", "startedAt": "TIME"}}'
  pod job hostIP: IP
  pod job hostIPs: '[{"ip": "IP"}]'
  pod job initContainerStatuses order: '["sidecar"]'
  pod job initContainerStatuses[sidecar].containerID: containerd://ID
  pod job initContainerStatuses[sidecar].image: docker.io/library/busybox:latest
  pod job initContainerStatuses[sidecar].imageID: sha256:ID
  pod job initContainerStatuses[sidecar].lastState: '{}'
  pod job initContainerStatuses[sidecar].ready: false
  pod job initContainerStatuses[sidecar].resources: '{}'
  pod job initContainerStatuses[sidecar].restartCount: 0
  pod job initContainerStatuses[sidecar].started: false
  pod job initContainerStatuses[sidecar].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 0, "finishedAt": "TIME", "reason": "Completed", "startedAt": "TIME"}}'
  pod job observedGeneration: 1
  pod job phase: Succeeded
  pod job podIP: IP
  pod job podIPs: '[{"ip": "IP"}]'
  pod job qosClass: BestEffort
  pod job startTime: TIME
  pod late conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod late conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "reason": "PodFailed", "status": "False", "type": "ContainersReady"}'
  pod late conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "Initialized"}'
  pod late conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "False", "type": "PodReadyToStartContainers"}'
  pod late conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "PodScheduled"}'
  pod late conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "reason": "PodFailed", "status": "False", "type": "Ready"}'
  pod late containerStatuses order: '["main"]'
  pod late containerStatuses[main].containerID: containerd://ID
  pod late containerStatuses[main].image: docker.io/library/busybox:latest
  pod late containerStatuses[main].imageID: sha256:ID
  pod late containerStatuses[main].lastState: '{}'
  pod late containerStatuses[main].ready: false
  pod late containerStatuses[main].resources: '{}'
  pod late containerStatuses[main].restartCount: 0
  pod late containerStatuses[main].started: false
  pod late containerStatuses[main].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 137, "finishedAt": "TIME", "reason": "Error", "startedAt": "TIME"}}'
  pod late hostIP: IP
  pod late hostIPs: '[{"ip": "IP"}]'
  pod late message: Pod was active on the node longer than the specified deadline
  pod late observedGeneration: 2
  pod late phase: Failed
  pod late podIP: IP
  pod late podIPs: '[{"ip": "IP"}]'
  pod late qosClass: BestEffort
  pod late reason: DeadlineExceeded
  pod late startTime: TIME
  pod load conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod load conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "ContainersReady"}'
  pod load conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod load conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodReadyToStartContainers"}'
  pod load conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod load conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Ready"}'
  pod load containerStatuses order: '["main"]'
  pod load containerStatuses[main].allocatedResources: '{"cpu": "100m", "memory": "64Mi"}'
  pod load containerStatuses[main].containerID: containerd://ID
  pod load containerStatuses[main].image: docker.io/library/busybox:latest
  pod load containerStatuses[main].imageID: sha256:ID
  pod load containerStatuses[main].lastState: '{}'
  pod load containerStatuses[main].ready: true
  pod load containerStatuses[main].resources: '{"limits": {"cpu": "100m", "memory": "64Mi"}, "requests": {"cpu": "100m", "memory": "64Mi"}}'
  pod load containerStatuses[main].restartCount: 0
  pod load containerStatuses[main].started: true
  pod load containerStatuses[main].state: '{"running": {"startedAt": "TIME"}}'
  pod load containerStatuses[main].volumeMounts: '[{"mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "name": "kube-api-access-X", "readOnly": true, "recursiveReadOnly": "Disabled"}]'
  pod load hostIP: IP
  pod load hostIPs: '[{"ip": "IP"}]'
  pod load observedGeneration: 1
  pod load phase: Running
  pod load podIP: IP
  pod load podIPs: '[{"ip": "IP"}]'
  pod load qosClass: Guaranteed
  pod load startTime: TIME
  pod misconfigured conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod misconfigured conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [env image]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "ContainersReady"}'
  pod misconfigured conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod misconfigured conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodReadyToStartContainers"}'
  pod misconfigured conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod misconfigured conditions[Ready]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [env image]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "Ready"}'
  pod misconfigured containerStatuses order: '["env", "image"]'
  pod misconfigured containerStatuses[env].image: busybox
  pod misconfigured containerStatuses[env].imageID: ''
  pod misconfigured containerStatuses[env].lastState: '{}'
  pod misconfigured containerStatuses[env].ready: false
  pod misconfigured containerStatuses[env].restartCount: 0
  pod misconfigured containerStatuses[env].started: false
  pod misconfigured containerStatuses[env].state: '{"waiting": {"message": "configmap \"absent\" not found", "reason": "CreateContainerConfigError"}}'
  pod misconfigured containerStatuses[image].image: localhost:1/absent:1
  pod misconfigured containerStatuses[image].imageID: ''
  pod misconfigured containerStatuses[image].lastState: '{}'
  pod misconfigured containerStatuses[image].ready: false
  pod misconfigured containerStatuses[image].restartCount: 0
  pod misconfigured containerStatuses[image].started: false
  pod misconfigured containerStatuses[image].state: '{"waiting": {"message": "Back-off pulling image \"localhost:1/absent:1\": ErrImagePull: ERROR OF THE RUNTIME", "reason": "ImagePullBackOff"}}'
  pod misconfigured hostIP: IP
  pod misconfigured hostIPs: '[{"ip": "IP"}]'
  pod misconfigured observedGeneration: 1
  pod misconfigured phase: Pending
  pod misconfigured podIP: IP
  pod misconfigured podIPs: '[{"ip": "IP"}]'
  pod misconfigured qosClass: Burstable
  pod misconfigured startTime: TIME
  pod rejected message: 'Pod was rejected: Node didn''t have enough resource: cpu, requested: 10000000, used: N, capacity: N'
  pod rejected observedGeneration: 1
  pod rejected phase: Failed
  pod rejected qosClass: Burstable
  pod rejected reason: OutOfcpu
  pod rejected startTime: TIME
  pod restarted conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod restarted conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "ContainersReady"}'
  pod restarted conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod restarted conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodReadyToStartContainers"}'
  pod restarted conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod restarted conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Ready"}'
  pod restarted containerStatuses order: '["main"]'
  pod restarted containerStatuses[main].containerID: containerd://ID
  pod restarted containerStatuses[main].image: docker.io/library/busybox:latest
  pod restarted containerStatuses[main].imageID: sha256:ID
  pod restarted containerStatuses[main].lastState: '{"terminated": {"containerID": "containerd://ID", "exitCode": 3, "finishedAt": "TIME", "reason": "Error", "startedAt": "TIME"}}'
  pod restarted containerStatuses[main].ready: true
  pod restarted containerStatuses[main].resources: '{}'
  pod restarted containerStatuses[main].restartCount: 1
  pod restarted containerStatuses[main].started: true
  pod restarted containerStatuses[main].state: '{"running": {"startedAt": "TIME"}}'
  pod restarted containerStatuses[main].volumeMounts: '[{"mountPath": "/scratch", "name": "scratch"}, {"mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "name": "kube-api-access-X", "readOnly": true, "recursiveReadOnly": "Disabled"}]'
  pod restarted hostIP: IP
  pod restarted hostIPs: '[{"ip": "IP"}]'
  pod restarted observedGeneration: 1
  pod restarted phase: Running
  pod restarted podIP: IP
  pod restarted podIPs: '[{"ip": "IP"}]'
  pod restarted qosClass: BestEffort
  pod restarted startTime: TIME
  pod terminated conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod terminated conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "reason": "PodFailed", "status": "False", "type": "ContainersReady"}'
  pod terminated conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "Initialized"}'
  pod terminated conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "False", "type": "PodReadyToStartContainers"}'
  pod terminated conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "PodScheduled"}'
  pod terminated conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "reason": "PodFailed", "status": "False", "type": "Ready"}'
  pod terminated containerStatuses order: '["main"]'
  pod terminated containerStatuses[main].containerID: containerd://ID
  pod terminated containerStatuses[main].image: docker.io/library/busybox:latest
  pod terminated containerStatuses[main].imageID: sha256:ID
  pod terminated containerStatuses[main].lastState: '{}'
  pod terminated containerStatuses[main].ready: false
  pod terminated containerStatuses[main].resources: '{}'
  pod terminated containerStatuses[main].restartCount: 0
  pod terminated containerStatuses[main].started: false
  pod terminated containerStatuses[main].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 137, "finishedAt": "TIME", "reason": "Error", "startedAt": "TIME"}}'
  pod terminated hostIP: IP
  pod terminated hostIPs: '[{"ip": "IP"}]'
  pod terminated observedGeneration: 2
  pod terminated phase: Failed
  pod terminated podIP: IP
  pod terminated podIPs: '[{"ip": "IP"}]'
  pod terminated qosClass: BestEffort
  pod terminated startTime: TIME
  pod terminating conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod terminating conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "ContainersReady"}'
  pod terminating conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "Initialized"}'
  pod terminating conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "PodReadyToStartContainers"}'
  pod terminating conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "PodScheduled"}'
  pod terminating conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 2, "status": "True", "type": "Ready"}'
  pod terminating containerStatuses order: '["main"]'
  pod terminating containerStatuses[main].containerID: containerd://ID
  pod terminating containerStatuses[main].image: docker.io/library/busybox:latest
  pod terminating containerStatuses[main].imageID: sha256:ID
  pod terminating containerStatuses[main].lastState: '{}'
  pod terminating containerStatuses[main].ready: true
  pod terminating containerStatuses[main].resources: '{}'
  pod terminating containerStatuses[main].restartCount: 0
  pod terminating containerStatuses[main].started: true
  pod terminating containerStatuses[main].state: '{"running": {"startedAt": "TIME"}}'
  pod terminating hostIP: IP
  pod terminating hostIPs: '[{"ip": "IP"}]'
  pod terminating observedGeneration: 2
  pod terminating phase: Running
  pod terminating podIP: IP
  pod terminating podIPs: '[{"ip": "IP"}]'
  pod terminating qosClass: BestEffort
  pod terminating startTime: TIME
  pod unhealthy conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod unhealthy conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodFailed", "status": "False", "type": "ContainersReady"}'
  pod unhealthy conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod unhealthy conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "False", "type": "PodReadyToStartContainers"}'
  pod unhealthy conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod unhealthy conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodFailed", "status": "False", "type": "Ready"}'
  pod unhealthy containerStatuses order: '["main"]'
  pod unhealthy containerStatuses[main].containerID: containerd://ID
  pod unhealthy containerStatuses[main].image: docker.io/library/busybox:latest
  pod unhealthy containerStatuses[main].imageID: sha256:ID
  pod unhealthy containerStatuses[main].lastState: '{}'
  pod unhealthy containerStatuses[main].ready: false
  pod unhealthy containerStatuses[main].resources: '{}'
  pod unhealthy containerStatuses[main].restartCount: 0
  pod unhealthy containerStatuses[main].started: false
  pod unhealthy containerStatuses[main].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 137, "finishedAt": "TIME", "reason": "Error", "startedAt": "TIME"}}'
  pod unhealthy hostIP: IP
  pod unhealthy hostIPs: '[{"ip": "IP"}]'
  pod unhealthy observedGeneration: 1
  pod unhealthy phase: Failed
  pod unhealthy podIP: IP
  pod unhealthy podIPs: '[{"ip": "IP"}]'
  pod unhealthy qosClass: BestEffort
  pod unhealthy startTime: TIME
  pod unmounted conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod unmounted conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [main]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "ContainersReady"}'
  pod unmounted conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod unmounted conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "False", "type": "PodReadyToStartContainers"}'
  pod unmounted conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod unmounted conditions[Ready]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [main]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "Ready"}'
  pod unmounted containerStatuses order: '["main"]'
  pod unmounted containerStatuses[main].image: busybox
  pod unmounted containerStatuses[main].imageID: ''
  pod unmounted containerStatuses[main].lastState: '{}'
  pod unmounted containerStatuses[main].ready: false
  pod unmounted containerStatuses[main].restartCount: 0
  pod unmounted containerStatuses[main].started: false
  pod unmounted containerStatuses[main].state: '{"waiting": {"reason": "ContainerCreating"}}'
  pod unmounted containerStatuses[main].volumeMounts: '[{"mountPath": "/config", "name": "config"}]'
  pod unmounted hostIP: IP
  pod unmounted hostIPs: '[{"ip": "IP"}]'
  pod unmounted observedGeneration: 1
  pod unmounted phase: Pending
  pod unmounted qosClass: BestEffort
  pod unmounted startTime: TIME
  pod unready conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod unready conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [unready unstarted]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "ContainersReady"}'
  pod unready conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod unready conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodReadyToStartContainers"}'
  pod unready conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod unready conditions[Ready]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [unready unstarted]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "Ready"}'
  pod unready containerStatuses order: '["unknown-port", "unready", "unstarted"]'
  pod unready containerStatuses[unknown-port].containerID: containerd://ID
  pod unready containerStatuses[unknown-port].image: docker.io/library/busybox:latest
  pod unready containerStatuses[unknown-port].imageID: sha256:ID
  pod unready containerStatuses[unknown-port].lastState: '{}'
  pod unready containerStatuses[unknown-port].ready: true
  pod unready containerStatuses[unknown-port].resources: '{}'
  pod unready containerStatuses[unknown-port].restartCount: 0
  pod unready containerStatuses[unknown-port].started: true
  pod unready containerStatuses[unknown-port].state: '{"running": {"startedAt": "TIME"}}'
  pod unready containerStatuses[unready].containerID: containerd://ID
  pod unready containerStatuses[unready].image: docker.io/library/busybox:latest
  pod unready containerStatuses[unready].imageID: sha256:ID
  pod unready containerStatuses[unready].lastState: '{}'
  pod unready containerStatuses[unready].ready: false
  pod unready containerStatuses[unready].resources: '{}'
  pod unready containerStatuses[unready].restartCount: 0
  pod unready containerStatuses[unready].started: true
  pod unready containerStatuses[unready].state: '{"running": {"startedAt": "TIME"}}'
  pod unready containerStatuses[unstarted].containerID: containerd://ID
  pod unready containerStatuses[unstarted].image: docker.io/library/busybox:latest
  pod unready containerStatuses[unstarted].imageID: sha256:ID
  pod unready containerStatuses[unstarted].lastState: '{}'
  pod unready containerStatuses[unstarted].ready: false
  pod unready containerStatuses[unstarted].resources: '{}'
  pod unready containerStatuses[unstarted].restartCount: 0
  pod unready containerStatuses[unstarted].started: false
  pod unready containerStatuses[unstarted].state: '{"running": {"startedAt": "TIME"}}'
  pod unready hostIP: IP
  pod unready hostIPs: '[{"ip": "IP"}]'
  pod unready observedGeneration: 1
  pod unready phase: Running
  pod unready podIP: IP
  pod unready podIPs: '[{"ip": "IP"}]'
  pod unready qosClass: BestEffort
  pod unready startTime: TIME
  pod unstartable conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod unstartable conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodFailed", "status": "False", "type": "ContainersReady"}'
  pod unstartable conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod unstartable conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "False", "type": "PodReadyToStartContainers"}'
  pod unstartable conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod unstartable conditions[Ready]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "reason": "PodFailed", "status": "False", "type": "Ready"}'
  pod unstartable containerStatuses order: '["main"]'
  pod unstartable containerStatuses[main].containerID: containerd://ID
  pod unstartable containerStatuses[main].image: docker.io/library/busybox:latest
  pod unstartable containerStatuses[main].imageID: sha256:ID
  pod unstartable containerStatuses[main].lastState: '{}'
  pod unstartable containerStatuses[main].ready: false
  pod unstartable containerStatuses[main].resources: '{}'
  pod unstartable containerStatuses[main].restartCount: 0
  pod unstartable containerStatuses[main].started: false
  pod unstartable containerStatuses[main].state: '{"terminated": {"containerID": "containerd://ID", "exitCode": 128, "finishedAt": "TIME", "message": "ERROR OF THE RUNTIME", "reason": "StartError", "startedAt": "1970-01-01T00:00:00Z"}}'
  pod unstartable hostIP: IP
  pod unstartable hostIPs: '[{"ip": "IP"}]'
  pod unstartable observedGeneration: 1
  pod unstartable phase: Failed
  pod unstartable podIP: IP
  pod unstartable podIPs: '[{"ip": "IP"}]'
  pod unstartable qosClass: BestEffort
  pod unstartable startTime: TIME
  pod waiting conditions order: '["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"]'
  pod waiting conditions[ContainersReady]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [main]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "ContainersReady"}'
  pod waiting conditions[Initialized]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "Initialized"}'
  pod waiting conditions[PodReadyToStartContainers]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodReadyToStartContainers"}'
  pod waiting conditions[PodScheduled]: '{"lastTransitionTime": "TIME", "observedGeneration": 1, "status": "True", "type": "PodScheduled"}'
  pod waiting conditions[Ready]: '{"lastTransitionTime": "TIME", "message": "containers with unready status: [main]", "observedGeneration": 1, "reason": "ContainersNotReady", "status": "False", "type": "Ready"}'
  pod waiting containerStatuses order: '["main"]'
  pod waiting containerStatuses[main].image: absent
  pod waiting containerStatuses[main].imageID: ''
  pod waiting containerStatuses[main].lastState: '{}'
  pod waiting containerStatuses[main].ready: false
  pod waiting containerStatuses[main].restartCount: 0
  pod waiting containerStatuses[main].started: false
  pod waiting containerStatuses[main].state: '{"waiting": {"message": "Container image \"absent\" is not present with pull policy of Never", "reason": "ErrImageNeverPull"}}'
  pod waiting containerStatuses[main].volumeMounts: '[{"mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "name": "kube-api-access-X", "readOnly": true, "recursiveReadOnly": "Disabled"}]'
  pod waiting hostIP: IP
  pod waiting hostIPs: '[{"ip": "IP"}]'
  pod waiting observedGeneration: 1
  pod waiting phase: Pending
  pod waiting podIP: IP
  pod waiting podIPs: '[{"ip": "IP"}]'
  pod waiting qosClass: BestEffort
  pod waiting startTime: TIME
