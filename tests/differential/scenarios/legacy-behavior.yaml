about: These answers differ from Kubernetes only while a cluster has legacy behavior.
steps:
  - create: {apiVersion: v1, kind: ServiceAccount, metadata: {name: robot}}
  - name: host ports in a template
    create:
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: agent}
      spec:
        selector: {matchLabels: {app: agent}}
        template:
          metadata: {labels: {app: agent}}
          spec:
            hostNetwork: true
            containers: [{name: agent, image: agent:1, ports: [{containerPort: 9101}]}]
    compare: body.spec.template
  - wait: v1 ServiceAccount default
    until: {code: 200}
  - name: host ports and profiles in a pod
    create:
      apiVersion: v1
      kind: Pod
      metadata: {name: agent}
      spec:
        hostNetwork: true
        securityContext: {seccompProfile: {type: RuntimeDefault}}
        containers: [{name: agent, image: agent:1, ports: [{containerPort: 9101}]}]
    dryRun: true
    compare: [body.metadata, "body.spec.containers[0].ports"]
    omit: body.metadata.managedFields
  - create:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec: {externalIPs: [192.0.2.7], ports: [{port: 80}]}
    compare: body.spec
    omit: warnings  # Only 1.36 and later warn about externalIPs.
  - name: change a field that the update makes inapplicable
    patch: v1 Service web
    merge: {spec: {externalIPs: null, externalTrafficPolicy: Local}}
    dryRun: true
    refused: true
    compare: [body.kind, "body.details.causes[0].field"]
  - delete: v1 Service web
    compare: body.kind
  - apply: {apiVersion: v1, kind: Endpoints, metadata: {name: outside}}
    manager: deployer
    compare: body.kind
  - create:
      apiVersion: batch/v1
      kind: Job
      metadata: {name: report}
      spec: {template: {spec: {restartPolicy: Never, containers: [{name: report, image: report:1}]}}}
    compare: body.kind
  - delete: batch/v1 Job report
    compare: [body.kind, body.metadata.finalizers]
  - request: GET /apis/batch
  - request: GET /apis/policy/v1
  - request: GET /apis/policy/v1beta1
    refused: true
    omit: body
  - request: GET /apis/extensions
    refused: true
    omit: body
  - request: GET /apis/batch/v1beta1/namespaces/${namespace}/cronjobs
    refused: true
    omit: body
  - get: apiregistration.k8s.io/v1 APIService v1beta1.batch
    refused: true
    compare: body.kind
  - name: a quota with room for one Secret
    create:
      {apiVersion: v1, kind: ResourceQuota, metadata: {name: secrets}, spec: {hard: {secrets: "1", services: "0"}}}
    compare: body.spec
  - wait: v1 ResourceQuota secrets
    until: {body.status.used.secrets: <any>}
  - name: the quota is enforced  # Kubernetes charges nothing while its cache lacks the status of the quota.
    create: {apiVersion: v1, kind: Service, metadata: {name: probe}, spec: {ports: [{port: 80}]}}
    dryRun: true
    until:
      code: 403
      body.message: >-
        services "probe" is forbidden: exceeded quota: secrets, requested: services=1, used: services=0,
        limited: services=0
    compare: body.message
  - create: {apiVersion: v1, kind: Secret, metadata: {name: first}}
    compare: body.type
  - create: {apiVersion: v1, kind: Secret, metadata: {name: second}}
    refused: true
  - name: a Job that waits
    create:
      {apiVersion: batch/v1, kind: Job, metadata: {name: old}, spec: {suspend: true, template: {spec: {restartPolicy:
       Never, containers: [{name: c, image: i}]}}}}
    compare: body.kind
  - name: the status of an older Job controller
    patch: batch/v1 Job old/status
    merge: {status: {conditions: [{type: Complete, status: "True"}]}}
    dryRun: true
    refused: true
    compare: body.kind
  - name: an event
    create:
      {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: x}, eventTime: "2026-01-01T00:00:00.000000Z",
       action: a, reason: r, reportingController: a.b/c, reportingInstance: i, regarding: {namespace: "${namespace}"},
       type: Normal}
    compare: body.kind
  - name: change the reason of the event
    patch: events.k8s.io/v1 Event x
    merge: {reason: other}
    refused: true
    compare: [body.kind, "body.details.causes[0].field"]
  - name: a limit for any version
    list: v1 ServiceAccount
    query: {limit: "1", resourceVersion: "0"}
    compare: "body.items[*].metadata.name"
  - name: select by replicas
    list: apps/v1 ReplicaSet
    query: {fieldSelector: status.replicas=0}
    refused: true
    compare: body.message
  - list: v1 Pod
    query: {fieldSelector: status.podIPs=192.0.2.1}
    compare: body.kind
  - name: a review with a name
    create:
      {apiVersion: authorization.k8s.io/v1, kind: SelfSubjectAccessReview, metadata: {name: mine},
       spec: {nonResourceAttributes: {verb: get, path: /api}}}
    refused: true
    compare: [body.kind, "body.details.causes[0].field"]
  - name: an expression of a dynamic type
    create:
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingAdmissionPolicy
      metadata: {name: diff-dynamic}
      spec:
        matchConstraints: {resourceRules: [{apiGroups: [a.test], apiVersions: [v1], resources: [a], operations: [CREATE]}]}
        validations: [{expression: object.spec.valid}]
    dryRun: true
    refused: true
    compare: [body.kind, body.details]
  - name: advice for a template
    create:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: with.dot}
      spec:
        selector: {matchLabels: {app: a}}
        template:
          metadata:
            labels: {app: a}
            annotations:
              scheduler.alpha.kubernetes.io/critical-pod: ""
              container.apparmor.security.beta.kubernetes.io/one: runtime/default
          spec:
            nodeSelector: {beta.kubernetes.io/os: linux}
            topologySpreadConstraints:
              - {maxSkew: 1, topologyKey: failure-domain.beta.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}
            hostAliases: [{ip: "2001:DB8::1", hostnames: [a]}, {ip: "2001:DB8::1", hostnames: [b]}]
            imagePullSecrets: [{name: a}, {name: a}]
            containers:
              - name: one
                image: i
                resources: {limits: {memory: 100m}}
                env: [{name: A, value: a}, {name: A, value: "$(A):b"}, {name: A, value: c}]
                ports: [{name: web, containerPort: 80}]
              - {name: two, image: i, ports: [{name: web, containerPort: 80}, {containerPort: 80, hostPort: 80}]}
    dryRun: true
    compare: body.kind
    unordered: warnings
  - name: advice for a pod
    create:
      apiVersion: v1
      kind: Pod
      metadata: {name: with.dot}
      spec:
        automountServiceAccountToken: false
        affinity:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms: [{matchExpressions: [{key: node-role.kubernetes.io/master, operator: Exists}]}]
          podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}
        containers: [{name: c, image: i}]
        volumes:
          - {name: a, configMap: {name: m, items: [{key: a, path: dir}, {key: b, path: dir/b}, {key: c, path: dirt}]}}
          - name: b
            projected: {sources: [{secret: {name: s, items: [{key: a, path: token}]}}, {serviceAccountToken: {path: token}}]}
    dryRun: true
    compare: body.kind
    unordered: warnings
  - name: advice for a claim
    create:
      apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data, annotations: {volume.beta.kubernetes.io/storage-class: slow}}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 200m}}}
    dryRun: true
    compare: body.kind
  - name: advice for a repeated variable
    create:
      apiVersion: v1
      kind: PodTemplate
      metadata: {name: repeated}
      template:
        spec:
          containers: [{name: c, image: i, env: [{name: A, value: "1"}, {name: B}, {name: A, value: "2"}, {name: C}]}]
    compare: body.kind
  - name: a strategic patch that moves other elements
    patch: v1 PodTemplate repeated
    strategic:
      template:
        spec:
          containers: [{name: c, $setElementOrder/env: [{name: D}], env: [{name: D}, {name: C, $patch: delete}]}]
    dryRun: true
    compare: body.template.spec.containers[0].env
  - name: a strategic patch that leaves a directive behind
    patch: v1 PodTemplate repeated
    strategic: {template: {spec: {volumes: [{name: v, emptyDir: {}, $retainKeys: [emptyDir, name]}]}}}
    dryRun: true
    compare: body.kind
    unordered: warnings
