# Written by `tests/differential/run record legacy-behavior`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: f303e1e4e5562fc1
steps:

  create ServiceAccount robot:
    body:
      apiVersion: v1
      kind: ServiceAccount
      metadata:
        creationTimestamp: <time>
        name: robot
        namespace: diff-legacy-behavior
        resourceVersion: <new version>
        uid: <uid of ServiceAccount robot>
    code: 201
    warnings: []

  host ports in a template:
    body:
      spec:
        template:
          metadata:
            labels:
              app: agent
          spec:
            containers:
            - image: agent:1
              imagePullPolicy: IfNotPresent
              name: agent
              ports:
              - containerPort: 9101
                protocol: TCP
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            dnsPolicy: ClusterFirst
            hostNetwork: true
            restartPolicy: Always
            schedulerName: default-scheduler
            securityContext: {}
            terminationGracePeriodSeconds: 30
    code: 201
    warnings: []

  wait ServiceAccount default:
    code: 200
    warnings: []

  host ports and profiles in a pod:
    body:
      metadata:
        creationTimestamp: <time>
        generation: 1
        name: agent
        namespace: diff-legacy-behavior
        uid: <uid of Pod agent>
      spec:
        containers:
        - ports:
          - containerPort: 9101
            hostPort: 9101
            protocol: TCP
    code: 201
    warnings: []

  create Service web:
    body:
      spec:
        clusterIP: <IPv4 address>
        clusterIPs:
        - <IPv4 address>
        externalIPs:
        - 192.0.2.7
        externalTrafficPolicy: Cluster
        internalTrafficPolicy: Cluster
        ipFamilies:
        - IPv4
        ipFamilyPolicy: SingleStack
        ports:
        - port: 80
          protocol: TCP
          targetPort: 80
        sessionAffinity: None
        type: ClusterIP
    code: 201

  change a field that the update makes inapplicable:
    body:
      details:
        causes:
        - field: spec.externalTrafficPolicy
      kind: Status
    code: 422
    warnings: []

  delete Service web:
    body:
      kind: Service
    code: 200
    warnings: []

  apply Endpoints outside:
    body:
      kind: Endpoints
    code: 201
    warnings:
    - 299 - "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"

  create Job report:
    body:
      kind: Job
    code: 201
    warnings: []

  delete Job report:
    body:
      kind: Job
      metadata:
        finalizers:
        - orphan
    code: 200
    warnings:
    - 299 - "child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning"

  GET /apis/batch:
    body:
      apiVersion: v1
      kind: APIGroup
      name: batch
      preferredVersion:
        groupVersion: batch/v1
        version: v1
      versions:
      - groupVersion: batch/v1
        version: v1
    code: 200
    warnings: []

  GET /apis/policy/v1:
    body:
      apiVersion: v1
      groupVersion: policy/v1
      kind: APIResourceList
      resources:
      - kind: PodDisruptionBudget
        name: poddisruptionbudgets
        namespaced: true
        shortNames:
        - pdb
        singularName: poddisruptionbudget
        storageVersionHash: EVWiDmWqyJw=
        verbs:
        - create
        - delete
        - deletecollection
        - get
        - list
        - patch
        - update
        - watch
      - kind: PodDisruptionBudget
        name: poddisruptionbudgets/status
        namespaced: true
        singularName: ''
        verbs:
        - get
        - patch
        - update
    code: 200
    warnings: []

  GET /apis/policy/v1beta1:
    code: 404
    warnings: []

  GET /apis/extensions:
    code: 404
    warnings: []

  GET /apis/batch/v1beta1/namespaces/${namespace}/cronjobs:
    code: 404
    warnings: []

  get APIService v1beta1.batch:
    body:
      kind: Status
    code: 404
    warnings: []

  a quota with room for one Secret:
    body:
      spec:
        hard:
          secrets: '1'
          services: '0'
    code: 201
    warnings: []

  wait ResourceQuota secrets:
    code: 200
    warnings: []

  the quota is enforced:
    body:
      message: 'services "probe" is forbidden: exceeded quota: secrets, requested: services=1, used: services=0, limited: services=0'
    code: 403
    warnings: []

  create Secret first:
    body:
      type: Opaque
    code: 201
    warnings: []

  create Secret second:
    body:
      apiVersion: v1
      code: 403
      details:
        kind: secrets
        name: second
      kind: Status
      message: 'secrets "second" is forbidden: exceeded quota: secrets, requested: secrets=1, used: secrets=1, limited: secrets=1'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403
    warnings: []

  a Job that waits:
    body:
      kind: Job
    code: 201
    warnings: []

  the status of an older Job controller:
    body:
      kind: Status
    code: 422
    warnings: []

  an event:
    body:
      kind: Event
    code: 201
    warnings: []

  change the reason of the event:
    body:
      details:
        causes:
        - field: reason
      kind: Status
    code: 422
    warnings: []

  a limit for any version:
    body:
      items:
      - metadata:
          name: default
      - metadata:
          name: robot
    code: 200
    warnings: []

  select by replicas:
    body:
      message: '"status.replicas" is not a known field selector: only "metadata.name", "metadata.namespace"'
    code: 400
    warnings: []

  list Pod:
    body:
      kind: PodList
    code: 200
    warnings: []

  a review with a name:
    body:
      details:
        causes:
        - field: metadata
      kind: Status
    code: 422
    warnings: []

  an expression of a dynamic type:
    body:
      details:
        causes:
        - field: spec.validations[0].expression
          message: 'Invalid value: "object.spec.valid": must evaluate to bool but got dyn'
          reason: FieldValueInvalid
        group: admissionregistration.k8s.io
        kind: ValidatingAdmissionPolicy
        name: diff-dynamic
      kind: Status
    code: 422
    warnings: []

  advice for a template:
    body:
      kind: Deployment
    code: 201
    warnings:
    - '299 - "metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended: [must not contain dots]"'
    - '299 - "spec.template.metadata.annotations[container.apparmor.security.beta.kubernetes.io/one]: deprecated since v1.30; use the \"appArmorProfile\" field instead"'
    - '299 - "spec.template.metadata.annotations[scheduler.alpha.kubernetes.io/critical-pod]: non-functional in v1.16+; use the \"priorityClassName\" field instead"'
    - '299 - "spec.template.spec.containers[0].env[2]: hides previous definition of \"A\", which may be dropped when using apply"'
    - '299 - "spec.template.spec.containers[0].resources.limits[memory]: fractional byte value \"100m\" is invalid, must be an integer"'
    - '299 - "spec.template.spec.containers[1].ports[0]: duplicate port definition with spec.template.spec.containers[0].ports[0]"'
    - '299 - "spec.template.spec.containers[1].ports[0]: duplicate port name \"web\" with spec.template.spec.containers[0].ports[0], services and probes that select ports by name will use spec.template.spec.containers[0].ports[0]"'
    - '299 - "spec.template.spec.containers[1].ports[1]: overlapping port definition with spec.template.spec.containers[0].ports[0]"'
    - '299 - "spec.template.spec.containers[1].ports[1]: overlapping port definition with spec.template.spec.containers[1].ports[0]"'
    - '299 - "spec.template.spec.hostAliases[0].ip: IPv6 address \"2001:DB8::1\" should be in RFC 5952 canonical format (\"2001:db8::1\")"'
    - '299 - "spec.template.spec.hostAliases[1].ip: IPv6 address \"2001:DB8::1\" should be in RFC 5952 canonical format (\"2001:db8::1\")"'
    - '299 - "spec.template.spec.hostAliases[1].ip: duplicate ip \"2001:DB8::1\""'
    - '299 - "spec.template.spec.imagePullSecrets[1].name: duplicate name \"a\""'
    - '299 - "spec.template.spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use \"kubernetes.io/os\" instead"'
    - '299 - "spec.template.spec.topologySpreadConstraints[0].labelSelector: a null labelSelector results in matching no pod"'
    - '299 - "spec.template.spec.topologySpreadConstraints[0].topologyKey: failure-domain.beta.kubernetes.io/zone is deprecated since v1.17; use \"topology.kubernetes.io/zone\" instead"'

  advice for a pod:
    body:
      kind: Pod
    code: 201
    warnings:
    - '299 - "metadata.name: this is used in the Pod''s hostname, which can result in surprising behavior; a DNS label is recommended: [must not contain dots]"'
    - '299 - "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].key: node-role.kubernetes.io/master is use \"node-role.kubernetes.io/control-plane\" instead"'
    - '299 - "spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].labelSelector: a null labelSelector results in matching no pod"'
    - '299 - "volume \"a\" (ConfigMap \"m\"): overlapping paths: \"dir/b\" with \"dir\""'
    - '299 - "volume \"b\" (Projected): overlapping paths: \"token\" (ServiceAccountToken) with \"token\" (Secret \"s\")"'

  advice for a claim:
    body:
      kind: PersistentVolumeClaim
    code: 201
    warnings:
    - '299 - "metadata.annotations[volume.beta.kubernetes.io/storage-class]: deprecated since v1.8; use \"storageClassName\" attribute instead"'
    - '299 - "spec.resources.requests[storage]: fractional byte value \"200m\" is invalid, must be an integer"'

  advice for a repeated variable:
    body:
      kind: PodTemplate
    code: 201
    warnings:
    - '299 - "template.spec.containers[0].env[2]: hides previous definition of \"A\", which may be dropped when using apply"'

  a strategic patch that moves other elements:
    body:
      template:
        spec:
          containers:
          - env:
            - name: A
              value: '1'
            - name: A
              value: '2'
            - name: B
            - name: D
    code: 200
    warnings:
    - '299 - "template.spec.containers[0].env[1]: hides previous definition of \"A\", which may be dropped when using apply"'

  a strategic patch that leaves a directive behind:
    body:
      kind: PodTemplate
    code: 200
    warnings:
    - '299 - "template.spec.containers[0].env[2]: hides previous definition of \"A\", which may be dropped when using apply"'
    - 299 - "unknown field \"template.spec.volumes[0].$retainKeys\""
