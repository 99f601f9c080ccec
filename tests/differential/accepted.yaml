# Every accepted difference between Logship and Kubernetes. README.md explains the keys.
# After a change, `tests/differential/run docs` renews the tables in docs/api.md.

- what: group versions and kinds that were removed since 1.20, such as `batch/v1beta1` and PodSecurityPolicies
  group: kept from 1.20
  kubernetes: are not served
  logship: are served
  seen:
    - {scenario: legacy-behavior, step: "GET /apis/*", path: code, recorded: 404, actual: 200}
    - {scenario: legacy-behavior, step: get APIService v1beta1.batch, path: "*"}
    - {scenario: legacy-behavior, step: GET /apis/batch, path: "body.versions[*]", recorded: <absent>}

- what: discovery in its older form
  group: kept from 1.20
  kubernetes: prefers `autoscaling/v2` and the `v1` of `batch`, `discovery.k8s.io` and `policy`; has singular names
  logship: prefers the versions of 1.20, and has no singular names for built-in kinds
  seen:
    - {scenario: legacy-behavior, step: GET /apis/batch, path: "body.preferredVersion.*"}
    - {scenario: legacy-behavior, step: GET /apis/policy/v1, path: "*.singularName"}

- what: requests for Endpoints
  group: kept from 1.20
  kubernetes: get a `Warning` that they are deprecated
  logship: get none, since clients can be told to fail on warnings
  seen:
    - {scenario: "*", step: "* Endpoints*", path: "warnings[0]", actual: <absent>}
    - {scenario: every-kind, step: "v1 endpoints: *", path: "warnings[0]", actual: <absent>}

- what: exec, attach and port-forward with GET, as over the WebSocket protocol `v4.channel.k8s.io`
  group: kept from 1.20
  kubernetes: need the permissions `get` and `create`
  logship: need only `get`, except over the newer protocols that kubectl uses

- what: DELETE of a Service
  group: kept from 1.20
  kubernetes: answers with the Service
  logship: answers with a Status
  seen:
    - {scenario: "*", step: "delete Service *", path: body.kind, recorded: Service, actual: Status}
    - {scenario: every-kind, step: "v1 services: delete", path: "body.*"}

- what: DELETE of a Job without a `propagationPolicy` (`kubectl delete` sends one)
  group: kept from 1.20
  kubernetes: leaves its pods, and says so in a `Warning`
  logship: deletes its pods, as earlier releases of Logship did
  seen:
    - {scenario: legacy-behavior, step: delete Job report, path: "*"}

- what: service accounts
  group: kept from 1.20
  kubernetes: have no token Secret
  logship: have one, and a table column for it. It takes no room in a quota, whose `status.used` shows it only while room is left

- what: pod templates with `hostNetwork`
  group: kept from 1.20
  kubernetes: stay as they are; only pods get a default `hostPort`
  logship: get the default `hostPort` too
  seen:
    - {scenario: legacy-behavior, step: host ports in a template, path: "*.hostPort", recorded: <absent>}

- what: pods with a seccomp or AppArmor profile
  group: kept from 1.20
  kubernetes: have only the field
  logship: also get the annotation that came before the field
  seen:
    - {scenario: legacy-behavior, step: host ports and profiles in a pod, path: body.metadata.annotations}

- what: the status that a client writes into a Job without `managedBy`
  group: kept from 1.20
  kubernetes: must be consistent; for example, `Complete` needs `SuccessCriteriaMet`
  logship: may be one that the Job controller of 1.20 writes
  seen:
    - {scenario: legacy-behavior, step: the status of an older Job controller, path: "*"}

- what: an Event of `events.k8s.io/v1`
  group: kept from 1.20
  kubernetes: only its series and metadata can change
  logship: all of it can change
  seen:
    - {scenario: legacy-behavior, step: change the reason of the event, path: "*"}

- what: server-side apply of a custom resource whose schema has an int-or-string field
  group: kept from 1.20
  kubernetes: refuses unknown fields
  logship: drops them, as other writes do

- what: an `ApplyConfiguration` of a mutating policy with an atomic value, such as a `nodeSelector` or a reference
  group: kept from 1.20
  kubernetes: fails; a `JSONPatch` can change such a value
  logship: is merged into that value, as in earlier releases of Logship

- what: beta versions that are off by default, fields of alpha features, CBOR
  group: deliberate
  logship: unknown
  reason: as in a cluster without them; StorageVersionMigration is one

- what: errors in a definition's schema, columns and subresources
  group: deliberate
  logship: name the version instead of a path such as `spec.validation`, and show a rule's expression instead of the whole rule
  reason: that is what the user wrote

- what: the deprecated seccomp annotations of a pod
  group: deliberate
  logship: set the field `seccompProfile`
  reason: Kubernetes ignores them, so the pod would run with less protection than its author asked for

- what: a deleted namespace
  group: deliberate
  logship: >-
    is emptied at once; [pods go first](scheduling.md#controllers), but one that only waits for a finalizer holds the
    rest back for a minute
  reason: its owner may wait for the deletion of another object

- what: an object that breaks a newer rule
  group: deliberate
  logship: its metadata can be changed even if the rule is at the root, or cannot be evaluated
  reason: earlier releases stored such objects, which must be able to lose their finalizers

- what: a stored object of a built-in kind that breaks a rule
  group: deliberate
  logship: "[can be changed](#invalid-objects) as long as the update adds no mistake"
  reason: Kubernetes makes this exception rule by rule; earlier releases accepted more

- what: >-
    a negative amount or no name in a LimitRange, a variable twice in an admission policy, a webhook's URL with `HTTPS://`, a node's
    pod range that overlaps another's
  group: deliberate
  logship: refused
  reason: Kubernetes stores them, but they are typing errors, and the refusal says what to write

- what: "an autoscaler's `policies: []`"
  group: deliberate
  logship: gets the default policies, where Kubernetes refuses it
  reason: an empty list is the same as none everywhere, as it is in protobuf

- what: >-
    the syntax of a node's annotations `scheduler.alpha.kubernetes.io/*`, of its `configSource` and `declaredFeatures`, of
    device health in a pod's status, and of `fieldRef` in a policy's status
  group: deliberate
  logship: is not checked
  reason: nothing here reads them

- what: the Lease of a node in `kube-node-lease`
  group: deliberate
  logship: a read shows the last heartbeat; a watch does not
  reason: heartbeats are not in the log

- what: a missing service account or priority class
  group: deliberate
  logship: is reported after validation
  reason: only the leader knows; the request is refused either way

- what: errors that show a Go structure, a diff of two, or a Go parser's complaint
  group: deliberate
  logship: show the JSON that was sent, or name the field
  reason: that is what the user wrote

- what: the causes of a refusal, where a mistake breaks several rules
  group: deliberate
  logship: >-
    may be more, fewer or of another type: a missing `roleRef` is one cause, and the mounts of an invalid volume are none.
    A node's taints are at `spec.taints`, not `metadata.taints`
  reason: each part is checked by itself; the request is refused either way
  seen:  # Kubernetes lists the same cause twice.
    - scenario: garbage-collection
      step: add a finalizer during the deletion
      path: body.details.causes[1]
      actual: <absent>

- what: "`Warning`s of advice, such as on a repeated variable or `memory: 100m`"
  group: deliberate
  logship: none
  reason: a `Warning` here says that something has no effect, or is deprecated
  seen:
    - {scenario: stateful-set-template, step: create StatefulSet db, path: "warnings[0]", actual: <absent>}
    - {scenario: template-validation, step: the same in a preferred node affinity, path: "warnings[0]", actual: <absent>}
    - {scenario: kind-validation, step: a volume, path: "warnings[0]", actual: <absent>}
    - {scenario: kind-validation, step: a claim with the annotation of a class, path: "warnings[0]", actual: <absent>}

- what: "admission policies: expressions whose type is only known when they run"
  group: deliberate
  logship: are accepted
  reason: a wrong type is then a failure under `failurePolicy`

- what: ResourceSlices and ResourceClaims
  group: deliberate
  logship: the amounts in `requestPolicy` are not compared
  reason: "[no device is allocated](unsupported.md#kinds-on-which-nothing-acts)"
  seen:
    - {scenario: quota-updates, step: create ResourceClaim many, path: "warnings[0]", recorded: <absent>}

- what: protobuf
  group: deliberate
  logship: only for clients that accept nothing else; their lists need `limit` beyond 16 MiB of JSON
  reason: it is made from JSON, which costs the master less and which the Go client accepts, too

- what: a watch of tables with `sendInitialEvents`
  group: deliberate
  logship: its bookmarks have no row that marks the end of the initial events
  reason: informers watch objects or their metadata

- what: OpenAPI
  group: deliberate
  logship: has no paths of discovery, `exec`, `attach`, `portforward` and `proxy`; descriptions are our own
  reason: clients have these built in

- what: the column `ParamRef` of a policy's binding that has a selector
  group: deliberate
  logship: shows the namespace and the selector, as in `*/app=web`
  reason: Kubernetes prints a Go structure
  seen:
    - {scenario: table-cells, step: "get ValidatingAdmissionPolicyBinding *", path: "body.rows[0].cells[2]"}

- what: a pod whose owner selects it by `topology.kubernetes.io/zone` or `region`
  group: deliberate
  logship: keeps its own value of that label, instead of getting its node's
  reason: the owner would otherwise release the pod and create another, without end

- what: >-
    the Leases `apiserver-*`, the ConfigMap `kube-apiserver-legacy-service-account-token-tracking`, and the
    annotations `node.alpha.kubernetes.io/ttl` and `apf.kubernetes.io/autoupdate-spec`
  group: deliberate
  logship: absent
  reason: they keep the state of parts of kube-apiserver and kube-controller-manager that Logship does not have

- what: many similar Events of one object
  group: deliberate
  logship: stay separate
  reason: Kubernetes combines them into one that keeps only the last message

- what: descriptions of table columns
  group: deliberate
  logship: are our own
  reason: they are help texts, which `kubectl get` does not print
  seen:
    - {scenario: "*", path: "body.columnDefinitions[*].description"}

- what: "`/statusz`, `/flagz`, `/metrics/slis`, `/logs`"
  group: deliberate
  logship: not served
  reason: "they show the insides of kube-apiserver: see [`logship status`](operations.md)"

- what: requests through the proxies to pods and services
  group: deliberate
  logship: bodies up to 3 MiB; links in compressed HTML pages stay as they are
  reason: memory for requests is bounded

- what: the proxy to nodes
  group: deliberate
  logship: shows the node's own pages, not other ports, and cannot run commands; a node without an address is a 503
  reason: the right to it would be one to every pod of the node
  seen:
    - {scenario: every-kind, step: "v1 nodes: * proxy", path: "code", recorded: 500, actual: 503}

- what: "`managedFields` of a status that controllers or nodes write, and of objects that they create"
  group: deliberate
  logship: none; an apply keeps these fields, but has no conflict over such a status
  reason: the log would hold the whole object again for most changes of its status, and equal pods could not share their data
  seen:
    - {scenario: every-kind, path: "*.managedFields[manager=kube-apiserver*]", actual: <absent>}
    - {scenario: every-kind, step: "* flowschemas: *", path: "*.managedFields[manager=api-priority-and-fairness-*]", actual: <absent>}

- what: errors in an Event of `events.k8s.io`
  group: deliberate
  logship: name the fields of that group, such as `regarding`, not those of the core group
  reason: that is what the user wrote
  seen:
    - {scenario: node-events, step: in another namespace, path: "body.details.*"}
    - {scenario: node-events, step: in another namespace, path: body.message}

- what: a write that removes all `managedFields` of a token Secret
  group: deliberate
  logship: keeps them, with a `Warning`
  reason: they tell the Secrets of clients from generated ones, which count against no quota

- what: an owner reference with the uid of an object, but another name
  group: deliberate
  logship: refers to that object, so the dependent stays
  reason: earlier releases kept such dependents, and an upgrade must not delete them

- what: a write of the scale that keeps the number of replicas
  group: deliberate
  logship: changes no owner
  reason: >-
    Kubernetes splits the entry of an updating manager into two with the same name, and loses one of them at the next
    write

- what: empty fields that Kubernetes writes as `null`, such as the `rules` of a role without any
  group: deliberate
  logship: are left out, or are `[]`
  reason: clients read both as the same value
  seen:
    - {scenario: every-kind, path: "*", recorded: null, actual: <absent>}
    - {scenario: every-kind, path: "*.status.conditions", recorded: null, actual: []}

- what: "`metadata.generation` of PodTemplates and CSIDrivers, and of an EndpointSlice whose labels change"
  group: deliberate
  logship: is missing, or stays the same
  reason: these kinds have no `observedGeneration` to compare it with
  seen:
    - {scenario: every-kind, step: "* podtemplates: *", path: "*.metadata.generation"}
    - {scenario: every-kind, step: "* csidrivers: *", path: "*.metadata.generation"}
    - {scenario: every-kind, step: "* endpointslices: *", path: "*.metadata.generation"}

- what: "`metadata.generation` of a CustomResourceDefinition that is being deleted"
  group: deliberate
  logship: rises by one
  reason: it does so for every other kind, here and in Kubernetes
  seen:
    - {scenario: every-kind, step: "* customresourcedefinitions: delete", path: "body.metadata.generation"}

- what: the finalizers of VolumeAttributesClasses and ServiceCIDRs
  group: deliberate
  logship: are not added
  reason: a volume keeps its attributes without the class, and the range of Services is an option of the masters
  seen:
    - {scenario: every-kind, step: "* volumeattributesclasses: *", path: "*.metadata.finalizers", actual: <absent>}
    - {scenario: every-kind, step: "* volumeattributesclasses: delete", path: "body.metadata.deletion*", actual: <absent>}

- what: a write of `[]` or `{}` for a list or map that is already empty
  group: deliberate
  logship: is no change, so it has no conflict, takes the field from no owner and keeps the generation
  reason: Kubernetes stores it as `null` or not at all, and then finds a change in every such write

- what: server-side apply of a malformed quantity or base64 text
  group: deliberate
  logship: is refused with 400, as other writes are, and before any conflict
  reason: Kubernetes answers 500, which makes clients retry

- what: "`status.currentReplicas` of an autoscaler without pods"
  group: deliberate
  logship: is 0, where Kubernetes leaves it out in `autoscaling/v2`
  reason: the other versions require it, and all share one stored object
  seen:
    - {scenario: every-kind, step: "autoscaling/v2 *", path: "*.status.currentReplicas", recorded: <absent>, actual: 0}

- what: server-side apply that leaves an empty object or list in a custom resource
  group: deliberate
  logship: stores it as empty
  reason: Kubernetes makes it `null`, and then refuses its own result as invalid

- what: server-side apply that replaces an empty object without an owner, such as the default `emptyDir` of a volume
  group: deliberate
  logship: removes it, where Kubernetes keeps both
  reason: earlier releases stored no owner for an applied `{}`

- what: pods with a field that nodes cannot honor, such as a volume of a cloud's built-in driver
  group: deliberate
  logship: "[are refused](unsupported.md#pods); templates and persistent volumes with such a field get a `Warning`"
  reason: the pod would never start, or would run without what it asks for

- what: settings without effect here, such as the annotations of another Ingress controller
  group: deliberate
  logship: are stored with a `Warning`
  reason: their author would otherwise rely on them
  seen:
    - {scenario: every-kind, step: "flowcontrol.*", path: "warnings[0]", recorded: <absent>}
    - {scenario: every-kind, step: "resource.k8s.io/*", path: "warnings[0]", recorded: <absent>}
    - {scenario: every-kind, step: "* servicecidrs: *", path: "warnings[0]", recorded: <absent>}

- what: a claim without `storageClassName` in a new cluster
  group: deliberate
  logship: gets the default class [`local-path`](volumes.md#local-directories), which a later update must keep
  reason: claims work without a storage driver; Kubernetes does the same once a default class is installed

- what: the `inlineVolumeSpec` of a VolumeAttachment
  group: deliberate
  logship: gets the default `volumeMode` and reclaim policy of a persistent volume
  reason: they are the values that their absence stands for, and stored attachments, which cannot change, have them

- what: a new pod that fits on a node
  group: deliberate
  logship: "[is placed at once](scheduling.md#scheduler): the answer and the first event of a watch have its node"
  reason: it takes one write instead of two

- what: a list with `limit` and `resourceVersion=0`
  group: deliberate
  logship: comes in pages, where Kubernetes ignores the limit
  reason: the API allows both, and clients follow `continue`

- what: the field selectors `status.podIPs` of pods and `status.replicas` of ReplicaSets
  group: deliberate
  logship: the first is refused, and the second works
  reason: Kubernetes accepts the first but finds no pod by its address, and documents the second but refuses it

- what: "`metadata.uid` of a new object, as validating webhooks and policies see it"
  group: deliberate
  logship: is missing, and the uid in the selector of a new Job is provisional
  reason: the uid follows from the object's place in the log, and a wrong one would mislead them
  seen:
    - {scenario: admission-requests, step: "late for *", path: "body*.object.metadata.uid", actual: <absent>}
    - {scenario: every-kind, step: "*create", path: "validating.object.metadata.uid", actual: <absent>}

- what: a Scale, Binding, Eviction, TokenRequest or review, as webhooks and policies see it
  group: deliberate
  logship: has no `managedFields`, and no fields that are null
  reason: these objects are not stored, so no field of them has an owner
  seen:
    - {scenario: admission-requests, step: "* for the pod", path: "body[1].object.metadata.managedFields", actual: <absent>}
    - {scenario: admission-requests, step: "* for the pod", path: "body[2].object.metadata.managedFields", actual: <absent>}
    - {scenario: admission-requests, step: "early for the ReplicaSet", path: "body[1].*bject.metadata.managedFields", actual: <absent>}
    - {scenario: admission-requests, step: "* for the review", path: "body[0].object.metadata.managedFields", actual: <absent>}
    - {scenario: admission-requests, step: "* for the token", path: "body*.object.metadata.managedFields", actual: <absent>}
    - {scenario: admission-requests, step: "* for the token", path: "body*.object.spec.boundObjectRef", actual: <absent>}
    - {scenario: every-kind, step: "* scale", path: "*.metadata.managedFields", actual: <absent>}
    - {scenario: every-kind, step: "v1 bindings: *", path: "*.metadata.managedFields", actual: <absent>}
    - {scenario: every-kind, step: "*: create binding", path: "*.metadata.managedFields", actual: <absent>}
    - {scenario: every-kind, step: "*: create eviction", path: "*.metadata.managedFields", actual: <absent>}
    - {scenario: every-kind, step: "*: create token", path: "*.metadata.managedFields", actual: <absent>}
    - {scenario: every-kind, step: "*reviews: *", path: "*.metadata.managedFields", actual: <absent>}

- what: the empty `status` of a new object, as mutating webhooks and policies see it
  group: deliberate
  logship: may lack fields that have their zero or default value, such as `replicas` or `phase`
  reason: the server replaces this status afterwards
  seen:
    - {scenario: admission-requests, path: "body*.object.status.*", actual: <absent>}
    - {scenario: every-kind, step: "*: create", path: "mutating.object.status.*", actual: <absent>}
    - {scenario: every-kind, step: "*reviews: *", path: "*ing.object.status.*", actual: <absent>}
    - {scenario: every-kind, step: "*: create token", path: "*ing.object.status.token", actual: <absent>}

- what: errors in the `service` of a webhook
  group: deliberate
  logship: name the field that is missing
  reason: Kubernetes reports a missing `name` at `namespace`, and the reverse

- what: "`managedFields` of a CertificateSigningRequest, of a binding's `validationActions` and of an IPAddress's `parentRef`"
  group: deliberate
  logship: are recorded for the request, where Kubernetes has none; list the actions or fields, but not what holds them
  reason: a request's `spec` cannot change, and conflicts are about single actions or fields
  seen:
    - {scenario: every-kind, step: "* certificatesigningrequests: *", path: "*.metadata.managedFields*"}
    - {scenario: every-kind, path: "*.f:validationActions[\".\"]", actual: <absent>}
    - {scenario: every-kind, path: "*.f:parentRef[\".\"]", actual: <absent>}

- what: owners of a custom object's fields, when its conversion webhook fails or their version was removed
  group: deliberate
  logship: are kept, and server-side apply goes on working
  reason: Kubernetes drops all owners in the first case, and answers an apply with 500 in the second

- what: a dependent whose owner is an object of an [aggregated API](extending.md#details)
  group: deliberate
  logship: stays when the owner is gone
  reason: the garbage collector deletes only on the evidence of the log, which does not have such objects

- what: a deleted namespace that waits for an aggregated API which is down
  group: deliberate
  logship: has the condition `NamespaceDeletionContentFailure`, not `NamespaceDeletionDiscoveryFailure`
  reason: the request to delete its objects is what fails; the namespace waits either way

- what: the `name` in the admission of a `deletecollection`
  group: deliberate
  logship: is that of each object, where Kubernetes leaves it empty
  reason: a rule that protects an object by its name could otherwise be avoided
  seen:
    - {scenario: every-kind, step: "*: try to delete all", path: "*ing.name", recorded: <absent>}

- what: the options in the admission of the deletion of a namespace or CustomResourceDefinition
  group: deliberate
  logship: are those that the client sent
  reason: Kubernetes adds a precondition for its own retries; the uid is in `oldObject`
  seen:
    - {scenario: every-kind, step: "* namespaces: delete", path: "*ing.options.preconditions", actual: <absent>}
    - {scenario: every-kind, step: "* customresourcedefinitions: delete", path: "*ing.options.preconditions", actual: <absent>}

- what: the labels of a new Job and the phase of a new claim, as validating webhooks and policies see them
  group: deliberate
  logship: are already there
  reason: they are shown the object as it will be stored; Kubernetes adds these defaults when it reads the object back
  seen:
    - {scenario: every-kind, step: "* jobs: *create", path: "validating.object.*abels*"}
    - {scenario: every-kind, step: "* persistentvolumeclaims: *create", path: "validating.object.status.phase", recorded: <absent>}

- what: labels and annotations in a write of `namespaces/finalize`, or of the status of a CustomResourceDefinition
  group: deliberate
  logship: are ignored, and `finalize` records no field manager
  reason: a client that sends only the finalizers or the status would otherwise remove them
  seen:
    - {scenario: every-kind, step: "v1 namespaces: *", path: "*.metadata.annotations.admitted", recorded: update finalize}
    - {scenario: every-kind, step: "v1 namespaces: *", path: "*.metadata.labels.through", recorded: finalize}
    - {scenario: every-kind, step: "* customresourcedefinitions: *", path: "*.metadata.annotations.admitted", actual: apply}
    - {scenario: every-kind, step: "* customresourcedefinitions: *", path: "*.metadata.labels.through"}
    - {scenario: every-kind, step: "v1 namespaces: *", path: "*.managedFields[manager=writer,operation=Update,subresource=finalize]", actual: <absent>}
    - {scenario: every-kind, step: "v1 namespaces: *", path: "*subresource=status].fieldsV1.f:metadata", recorded: <absent>}
    - {scenario: every-kind, step: "* customresourcedefinitions: update status", path: "body.metadata.resourceVersion"}

- what: the status of a ValidatingAdmissionPolicy or ServiceCIDR
  group: deliberate
  logship: is written whatever `--controllers` says; that of a policy comes with the write of its `spec`
  reason: its author sees at once whether it works
  seen:
    - {scenario: every-kind, step: "* validatingadmissionpolicies: *", path: "body.status.*", recorded: <absent>}
    - {scenario: every-kind, step: "* servicecidrs: *", path: "*.status.conditions", recorded: <absent>}
    - {scenario: every-kind, step: "* servicecidrs: *", path: "*.fieldsV1.f:status.f:conditions*", actual: <absent>}

- what: "`metadata.generation` of a PriorityClass"
  group: deliberate
  logship: rises when the class changes, where Kubernetes keeps it at 1
  reason: it does so for every other kind that has one
  seen:
    - {scenario: every-kind, step: "* priorityclasses: *", path: "*.metadata.generation", recorded: 1, actual: 2}

- what: an access review with metadata, such as an annotation that a webhook has added
  group: deliberate
  logship: is answered, where Kubernetes refuses it
  reason: a webhook that annotates everything must not break `kubectl auth can-i`
  seen:
    - {scenario: every-kind, step: "*accessreviews: create", path: "code", recorded: 422, actual: 201}
    - {scenario: every-kind, step: "*accessreviews: create", path: "body.*"}
    - {scenario: every-kind, step: "*accessreviews: create", path: "validating", recorded: <absent>}

- what: the answer to a SelfSubjectReview or SelfSubjectRulesReview
  group: deliberate
  logship: repeats the request, as those to the other reviews do, and has no `creationTimestamp`
  reason: clients read only the status
  seen:
    - {scenario: every-kind, step: "* selfsubjectreviews: *", path: "body.metadata*"}
    - {scenario: every-kind, step: "* selfsubjectrulesreviews: *", path: "body.metadata*", recorded: <absent>}
    - {scenario: every-kind, step: "* selfsubjectrulesreviews: *", path: "body.spec.namespace", recorded: <absent>}

- what: "`spec.metadata` of a ResourceClaimTemplate without labels and annotations"
  group: deliberate
  logship: is left out, where Kubernetes has `{}`
  reason: clients read both as the same value, and the `spec` of stored templates cannot change
  seen:
    - {scenario: every-kind, step: "* resourceclaimtemplates: *", path: "*.spec.metadata", actual: <absent>}

- what: the warning about a TLS Secret whose certificate and key are not a pair
  group: deliberate
  logship: has its own words
  reason: those of Kubernetes are the errors of a Go library
  seen:
    - {scenario: secrets, path: "warnings[0]", actual: '299 - "tls: there is no certificate in PEM"'}

- what: "`namespaceObject` in `matchConditions`"
  group: deliberate
  logship: is the namespace
  reason: Kubernetes accepts such a condition, but then fails to evaluate it for every request

- what: a mutation of an autoscaler in `autoscaling/v1` that was sent in `v2`
  group: deliberate
  logship: keeps its metrics as they are
  reason: Kubernetes then stores the metrics that `v1` keeps in an annotation twice

- what: labels in a write of the status of a custom resource, ResourceClaim or ServiceCIDR
  group: deliberate
  logship: do not get the writer as their manager
  reason: the write cannot change them, here or in Kubernetes
  seen:
    - {scenario: every-kind, step: "* widgets: *", path: "*subresource=status].fieldsV1.f:metadata", actual: <absent>}
    - {scenario: every-kind, step: "* resourceclaims: *", path: "*subresource=status].fieldsV1.f:metadata", actual: <absent>}
    - {scenario: every-kind, step: "* servicecidrs: *", path: "*subresource=status].fieldsV1.f:metadata", actual: <absent>}

- what: a webhook or policy with a rule that matches [exempt writes](admission.md#exempt-writes)
  group: deliberate
  logship: is stored with a `Warning`
  reason: its author would otherwise rely on it for these writes
  seen:
    - {scenario: annotated-controllers, step: create MutatingWebhookConfiguration *, path: "warnings[0]", recorded: <absent>}

- what: "`status.terminatingReplicas` of Deployments and ReplicaSets"
  group: newer than the recordings
  reason: the feature DeploymentReplicaSetTerminatingReplicas is on by default since 1.35
  seen:
    - {scenario: "*", path: "*.status.terminatingReplicas", recorded: <absent>, actual: 0}

- what: the cause of a refused eviction when the budget's controller has failed
  group: newer than the recordings
  reason: later releases name the failure in place of numbers that may be out of date
  seen:
    - {scenario: disruption-budgets, step: create Pod web/eviction, path: "body.details.causes[0].message"}

- what: the message when an object or a list breaks a validation rule
  group: newer than the recordings
  reason: since 1.35 it no longer shows the name of the type in place of the value
  seen:
    - scenario: custom-resources
      step: break the rule
      path: body.details.causes[field=spec].message
      actual: "Invalid value: at most five replicas"
    - scenario: custom-resources
      step: break the rule
      path: body.message
      actual: 'Widget.differential.example.com "small" is invalid: spec: Invalid value: at most five replicas'
