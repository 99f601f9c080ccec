about: What mutating and validating webhooks are sent for each sort of request.
defaults:
  as: {user: ann, groups: ["system:masters"], uid: u-1, extra: {team: [a]}}
webhooks:
  early:
    - when: {name: probe}
      response: {warnings: [early]}
  late:
    - when: {name: probe}
      response: {warnings: [late]}
steps:
  - create: {apiVersion: v1, kind: ServiceAccount, metadata: {name: app}, automountServiceAccountToken: false}
    compare: []
  - create:
      apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingWebhookConfiguration
      metadata: {name: "${namespace}"}
      webhooks:
        - &webhook
          name: early.example.com
          clientConfig: ${webhooks.early}
          admissionReviewVersions: [v1]
          sideEffects: None
          namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: "${namespace}"}}
          matchConditions: [{name: ann, expression: "request.userInfo.username == 'ann'"}]
          rules:
            - apiGroups: ["", apps, authorization.k8s.io]
              apiVersions: [v1]
              operations: ["*"]
              resources: [configmaps, pods, pods/binding, pods/eviction, pods/exec, bindings, serviceaccounts/token, services,
                          replicasets, replicasets/scale, localsubjectaccessreviews]
    compare: []
  - create:
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingWebhookConfiguration
      metadata: {name: "${namespace}"}
      webhooks: [{<<: *webhook, name: late.example.com, clientConfig: "${webhooks.late}"}]
    compare: []
  - name: wait for the webhooks
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: probe}}
    dryRun: true
    until: {"warnings[1]": '299 - "late"'}
    compare: []

  - create: {apiVersion: v1, kind: ConfigMap, metadata: {name: letter, finalizers: [example.com/keep]}, data: {a: "1"}}
    manager: writer
  - name: an update that changes nothing
    update: {apiVersion: v1, kind: ConfigMap, metadata: {name: letter, finalizers: [example.com/keep]}, data: {a: "1"}}
    manager: writer
  - delete: v1 ConfigMap letter
    options: {gracePeriodSeconds: 5, propagationPolicy: Background}
  - name: the last finalizer goes
    patch: v1 ConfigMap letter
    merge: {metadata: {finalizers: null}}
    manager: writer
  - {reviews: early, name: early for the ConfigMap, where: {name: letter}, count: 4}
  - {reviews: late, name: late for the ConfigMap, where: {name: letter, operation: UPDATE}, count: 2}

  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: one}
      spec: {schedulerName: nobody, serviceAccountName: app, containers: [{name: main, image: "app:1"}]}
    compare: []
  - create: {apiVersion: v1, kind: Binding, metadata: {name: one, annotations: {a: b}}, target: {name: n1}}
    at: v1 Pod one/binding
  - create: {apiVersion: policy/v1, kind: Eviction, metadata: {name: one}, deleteOptions: {gracePeriodSeconds: 0}}
    at: v1 Pod one/eviction
  - request: POST /api/v1/namespaces/${namespace}/pods/one/exec?command=ls&stdout=true
    refused: true
    compare: []
  - {reviews: early, name: early for the pod, where: {name: one}, count: 4}
  - {reviews: late, name: late for the pod, where: {name: one}, count: 4}

  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: two}
      spec: {schedulerName: nobody, serviceAccountName: app, containers: [{name: main, image: "app:1"}]}
    compare: []
  - name: an eviction whose options make it a dry run
    create: {apiVersion: policy/v1, kind: Eviction, metadata: {name: two}, deleteOptions: {dryRun: [All]}}
    at: v1 Pod two/eviction
  - name: an eviction whose query makes it a dry run
    create: {apiVersion: policy/v1, kind: Eviction, metadata: {name: two}}
    at: v1 Pod two/eviction
    dryRun: true
  - &evictions
    reviews: early
    name: early for the dry evictions
    where: {name: two, subResource: eviction}
    count: 2
    compare: ["body[*].dryRun", "body[*].options", "body[*].object.deleteOptions"]
  - {<<: *evictions, reviews: late, name: late for the dry evictions}

  - create:
      apiVersion: apps/v1
      kind: ReplicaSet
      metadata: {name: web}
      spec:
        replicas: 0
        selector: {matchLabels: {app: web}}
        template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:1"}]}}
    compare: []
  - wait: apps/v1 ReplicaSet web
    until: {body.status.observedGeneration: 1}
  - patch: apps/v1 ReplicaSet web/scale
    merge: {spec: {replicas: 1}}
    dryRun: true
    compare: []
  - {reviews: early, name: early for the ReplicaSet, where: {name: web}, count: 2}
  - {reviews: late, name: late for the ReplicaSet, where: {name: web}, count: 2}

  - create: {apiVersion: v1, kind: Service, metadata: {name: front}, spec: {ports: [{port: 80}]}}
    compare: []
  - {reviews: early, name: early for the Service, where: {name: front}}
  - {reviews: late, name: late for the Service, where: {name: front}}

  - create: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {audiences: [vault]}}
    at: v1 ServiceAccount app/token
    compare: []
  - {reviews: early, name: early for the token, where: {name: app}}
  - {reviews: late, name: late for the token, where: {name: app}}

  - request: POST /apis/authorization.k8s.io/v1/namespaces/${namespace}/localsubjectaccessreviews
    body:
      apiVersion: authorization.k8s.io/v1
      kind: LocalSubjectAccessReview
      spec: {user: bob, resourceAttributes: {namespace: "${namespace}", verb: get, resource: pods}}
    compare: []
  - {reviews: early, name: early for the review, where: {kind.kind: LocalSubjectAccessReview}}
  - {reviews: late, name: late for the review, where: {kind.kind: LocalSubjectAccessReview}}
