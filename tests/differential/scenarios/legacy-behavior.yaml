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
