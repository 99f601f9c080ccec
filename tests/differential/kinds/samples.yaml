# A sample of each kind that can be written. ../README.md explains the keys.

# These exist before discovery is read, and no webhook sees them.
prepared:
  /api/v1/namespaces: {metadata: {name: diff-every-kind}}
  /api/v1/namespaces/diff-every-kind/serviceaccounts: {metadata: {name: app}, automountServiceAccountToken: false}
  /api/v1/namespaces/diff-every-kind/pods:
    metadata: {name: unbound}
    spec: &pod {schedulerName: nobody, serviceAccountName: app, containers: [{name: main, image: "app:1"}]}
  /apis/apiextensions.k8s.io/v1/customresourcedefinitions:
    metadata: {name: widgets.kinds.example.com}
    spec:
      group: kinds.example.com
      scope: Namespaced
      names: {plural: widgets, kind: Widget}
      versions:
        - &widget
          name: v1
          served: true
          storage: true
          subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}}
          schema:
            openAPIV3Schema:
              type: object
              properties:
                spec: {type: object, properties: {replicas: {type: integer, default: 1}, size: {type: string}}}
                status: {type: object, properties: {replicas: {type: integer}}}
        - {<<: *widget, name: v2, storage: false}

kinds:
  Widget:
    object: {spec: {size: small}}
    change: {spec: {size: large}}
    subresources: &scalable
      status: {status: {replicas: 1}}
      scale: {spec: {replicas: 2}}

  # Pods and workloads
  Pod:
    object: {spec: {<<: *pod, containers: [{name: main, image: "app:1", resources: {requests: {cpu: 100m}}}]}}
    change: {spec: {activeDeadlineSeconds: 600}}
    subresources:  # The connections come before the binding, so that there is no node to which they could lead.
      exec: "?command=ls&command=-l&container=main&stdout=true"
      attach: "?stdin=true&stdout=true&tty=true"
      portforward: "?ports=80,81"
      proxy: /some/path?a=b
      resize: {spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: 200m}}}]}}
      ephemeralcontainers: {spec: {ephemeralContainers: [{name: debug, image: "tools:1"}]}}
      status: {status: {message: waiting}}
      binding: {target: {name: nowhere}}
      eviction: {deleteOptions: {gracePeriodSeconds: 600}}
  Binding: {name: unbound, object: {target: {name: nowhere}}}
  PodTemplate:
    object: {template: &template {metadata: {labels: {app: x}}, spec: {containers: [{name: main, image: "app:1"}]}}}
    change: {template: {spec: {hostname: other}}}
  ReplicationController: {object: {spec: {template: *template}}, change: &slower {spec: {minReadySeconds: 3}}, subresources: *scalable}
  ReplicaSet: &workload
    object: {spec: {selector: &selector {matchLabels: {app: x}}, template: *template}}
    change: *slower
    subresources: *scalable
  Deployment: *workload
  StatefulSet: *workload
  DaemonSet: {<<: *workload, subresources: {status: {status: {numberReady: 1}}}}
  ControllerRevision: {object: {revision: 1, data: {a: 1}}, change: {revision: 2}}
  Job:
    object: &job {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: "app:1"}]}}}}
    change: {spec: {parallelism: 2}}
    subresources: {status: {status: {active: 1, startTime: &time "2020-01-01T00:00:00Z"}}}
  CronJob:
    object: {spec: {schedule: "0 0 1 1 *", jobTemplate: *job}}
    change: {spec: {suspend: true}}
    subresources: {status: {status: {lastScheduleTime: *time}}}
  HorizontalPodAutoscaler:
    object: {spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: x}}}
    change: {spec: {maxReplicas: 4}}
    subresources: {status: {status: {currentReplicas: 1, desiredReplicas: 2}}}
  PodDisruptionBudget:
    object: {spec: {minAvailable: 1, selector: *selector}}
    change: {spec: {minAvailable: 2}}
    subresources: {status: {status: {expectedPods: 1}}}
  PriorityClass: {object: {value: 7}, change: {description: other}}
  RuntimeClass: {object: {handler: runc}}
  node.k8s.io/v1alpha1 RuntimeClass: {object: {spec: {runtimeHandler: runc}}}

  # The cluster and its configuration
  Namespace:
    subresources:
      status: {status: {conditions: [&condition {type: Seen, status: "True", reason: Test, message: seen, lastTransitionTime: *time}]}}
      finalize: {spec: {finalizers: [kubernetes, example.com/keep]}}
  Node:
    change: {spec: {providerID: "example://x"}}
    subresources: {proxy: /some/path, status: {status: {capacity: {cpu: "2"}}}}
  ConfigMap: {object: {data: {a: "1"}}, change: {data: {a: "2"}}}
  Secret: {object: {stringData: {a: "1"}}, change: {stringData: {b: "2"}}}
  LimitRange: {object: {spec: {limits: [{type: Container, max: {cpu: "1"}}]}}}
  ResourceQuota:
    object: {spec: {hard: {pods: "10"}}}
    change: {spec: {hard: {pods: "20"}}}
    subresources: {status: {status: {used: {pods: "1"}}}}
  Lease: {object: {spec: {holderIdentity: me}}, change: {spec: {holderIdentity: you}}}
  v1 Event:
    object: {involvedObject: &regarding {kind: Pod, name: x, namespace: diff-every-kind}, reason: Seen, type: Normal}
    change: {count: 2}
  Event:
    object:
      {regarding: *regarding, eventTime: "2020-01-01T00:00:00.000000Z", reportingController: example.com/agent,
       reportingInstance: one, action: Look, reason: Seen, type: Normal}
    change: {series: {count: 2, lastObservedTime: "2020-01-02T00:00:00.000000Z"}}
  FlowSchema:
    object: {spec: {priorityLevelConfiguration: {name: global-default}}}
    change: {spec: {matchingPrecedence: 7}}
    settled: {"status.conditions[type=Dangling].status": "False"}
    subresources:
      status:  # Any other condition would be corrected at once.
        status:
          conditions:
            - {<<: *condition, type: Dangling, status: "False", reason: Found,
               message: This FlowSchema references the PriorityLevelConfiguration object named "global-default" and it exists}
  PriorityLevelConfiguration:
    object: {spec: {type: Limited, limited: {limitResponse: {type: Reject}}}}
    change: {spec: {limited: {limitResponse: {type: Queue, queuing: {}}}}}
    subresources: &conditions {status: {status: {conditions: [*condition]}}}
  StorageVersion: {name: example.com.things, object: {spec: {}}, subresources: {status: {status: {}}}}

  # Networking
  Service:
    object: {spec: {type: NodePort, ports: [{port: 80}]}}
    change: {spec: {sessionAffinity: ClientIP}}
    subresources: {proxy: /some/path, <<: *conditions}
  Endpoints: {object: {subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{port: 80}]}]}}
  EndpointSlice:
    object: {addressType: IPv4, endpoints: [{addresses: [192.0.2.1]}], ports: [{port: 80}]}
    change: {ports: [{port: 81}]}
  Ingress:
    object: {spec: {ingressClassName: none, rules: [{host: a.example.com}]}}
    change: {spec: {rules: [{host: b.example.com}]}}
    subresources: {status: {status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}}}
  IngressClass: {object: {spec: {controller: example.com/x}}, change: {spec: {parameters: {kind: Thing, name: x}}}}
  NetworkPolicy: {object: {spec: {podSelector: *selector}}, change: {spec: {ingress: [{ports: [{port: 80}]}]}}}
  IPAddress: {name: 192.0.2.7, object: {spec: {parentRef: {group: example.com, resource: things, name: x}}}}
  ServiceCIDR:
    object: {spec: {cidrs: [192.0.2.0/24]}}
    settledHere: {"status.conditions[0].type": Ready}
    subresources: {status: {status: {conditions: [{<<: *condition, type: Ready}]}}}
  GatewayClass: {object: {spec: {controllerName: example.com/x}}, subresources: *conditions}
  Gateway:
    object: {spec: {gatewayClassName: none, listeners: [{name: web, port: 80, protocol: HTTP}]}}
    subresources: *conditions
  HTTPRoute: {object: {spec: {hostnames: [a.example.com]}}, subresources: {status: {status: {parents: []}}}}
  ReferenceGrant:
    object: {spec: {from: [{group: "", kind: Thing, namespace: other}], to: [{group: "", kind: Service}]}}

  # Storage and devices
  PersistentVolume:
    object: {spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: example.com, volumeHandle: x}}}
    change: {spec: {capacity: {storage: 2Gi}}}
    subresources: {status: {status: {message: waiting}}}
  PersistentVolumeClaim:
    object: {spec: {storageClassName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
    change: {spec: {volumeName: other}}
    subresources: *conditions
  StorageClass: {object: {provisioner: example.com/x}, change: {allowVolumeExpansion: true}}
  VolumeAttributesClass: {object: {driverName: example.com, parameters: {iops: "100"}}}
  VolumeAttachment:
    object: {spec: {attacher: example.com, nodeName: nowhere, source: {persistentVolumeName: x}}}
    subresources: {status: {status: {attached: true}}}
  CSIDriver: {object: {spec: {attachRequired: false}}, change: {spec: {requiresRepublish: true}}}
  CSINode: {object: {spec: {drivers: [{name: example.com, nodeID: x}]}}}
  CSIStorageCapacity: {object: {storageClassName: x, capacity: 1Gi}, change: {capacity: 2Gi}}
  DeviceClass: {object: {spec: {}}, change: {spec: {selectors: [{cel: {expression: "true"}}]}}}
  ResourceClaim:
    object: &claim {spec: {devices: {requests: [{name: a, exactly: {deviceClassName: gpu}}]}}}
    subresources: {status: {status: {allocation: {devices: {results: [{request: a, driver: example.com, pool: p, device: d}]}}}}}
  ResourceClaimTemplate: {object: {spec: *claim}}
  ResourceSlice:
    object: {spec: {driver: example.com, nodeName: nowhere, pool: {name: p, generation: 1, resourceSliceCount: 1}}}
    change: {spec: {devices: [{name: d}]}}
  DeviceTaintRule:
    object: {spec: {taint: {key: broken, effect: None}}}
    change: {spec: {deviceSelector: {driver: example.com}}}
    subresources: *conditions

  # Identities and permissions
  ServiceAccount: {change: {automountServiceAccountToken: false}, subresources: {token: {spec: {audiences: [vault]}}}}
  Role: &role
    object: {rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
    change: {rules: [{apiGroups: [""], resources: [pods], verbs: [list]}]}
  ClusterRole: *role
  RoleBinding: &binding
    object: {roleRef: {kind: ClusterRole, name: view}, subjects: [{kind: User, name: me}]}
    change: {subjects: [{kind: Group, name: us}]}
  ClusterRoleBinding: *binding
  CertificateSigningRequest:
    object:
      spec:
        signerName: example.com/me
        usages: [client auth]
        request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTU1FQUNBUUF3RFRFTE1Ba0dBMVVFQXd3Q2JXVXdLakFGQmdNclpYQURJUUM0M1AySVJFbjFoZTBHK0NaagpLdWN6elk0Vkk2aVh4SWQyZGVHRHpYaFp2YUFBTUFVR0F5dGxjQU5CQUlXaWFTRHVyZURtT250U1N3VUN6ekM0CnF5TVA3SEptYlhXQlNmVlVGbWIvLzB1NUhYY0lXK2VPTUNWc1k4Ykd0dklwc0ZFaS9xWVYyMTgrSm5TTWhnMD0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==
    subresources:
      status: {status: {conditions: [*condition]}}
      approval: {status: {conditions: [*condition, {type: Approved, status: "True"}]}}
  ClusterTrustBundle:
    object:
      spec:
        trustBundle: |
          -----BEGIN CERTIFICATE-----
          MIH4MIGroAMCAQICFEYs6erviuqj9aIwiX5WqM7lD6baMAUGAytlcDARMQ8wDQYD
          VQQDDAZzYW1wbGUwIBcNMjcwMTA0MDkwNTU3WhgPMjEyNjEyMTEwOTA1NTdaMBEx
          DzANBgNVBAMMBnNhbXBsZTAqMAUGAytlcAMhAPHF3azlgwQb19GaJGCwGpiR4nxf
          241G/xL+GzLpARdqoxMwETAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBACmXdDNY
          dv0RfOKTaqUYn3gEjSCEJTFMrLOrBckjlnOP77b7mvLy2k5/3SkSa9U3h3szUkPd
          ciMgQydvGEy8Iwg=
          -----END CERTIFICATE-----
  PodCertificateRequest:
    object:
      spec:
        signerName: example.com/me
        podName: p
        podUID: p
        nodeName: nowhere
        nodeUID: u
        serviceAccountName: app
        serviceAccountUID: u
        stubPKCS10Request: MIGMMEACAQAwDTELMAkGA1UEAwwCbWUwKjAFBgMrZXADIQC43P2IREn1he0G+CZjKuczzY4VI6iXxId2deGDzXhZvaAAMAUGAytlcANBAIWiaSDureDmOntSSwUCzzC4qyMP7HJmbXWBSfVUFmb//0u5HXcIW+eOMCVsY8bGtvIpsFEi/qYV218+JnSMhg0=
    subresources:
      status:
        status:
          conditions: [{type: Denied, status: "True", reason: Sample, message: "", lastTransitionTime: "2020-01-01T00:00:00Z"}]
  PodSecurityPolicy:
    object: {spec: {seLinux: &any {rule: RunAsAny}, runAsUser: *any, fsGroup: *any, supplementalGroups: *any}}
  TokenReview: {name: "", object: {spec: {token: wrong}}}
  SelfSubjectReview: {name: ""}
  SubjectAccessReview: &access
    name: ""
    object: {spec: {user: bob, resourceAttributes: &attributes {namespace: diff-every-kind, verb: get, resource: pods}}}
  LocalSubjectAccessReview: *access
  SelfSubjectAccessReview: {name: "", object: {spec: {resourceAttributes: *attributes}}}
  SelfSubjectRulesReview: {name: "", object: {spec: {namespace: diff-every-kind}}, omit: [body.status]}

  # Extensions
  CustomResourceDefinition:
    name: things.sample.example.com
    object:
      spec:
        <<: &things {group: sample.example.com, scope: Cluster, names: {plural: things, kind: Thing}}
        versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
    change: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, title: x}}}]}}
    <<: &definition
      settled: {"status.conditions[type=Established].status": "True"}
      subresources: {status: {status: {storedVersions: [v1]}}}
  apiextensions.k8s.io/v1beta1 CustomResourceDefinition:
    {<<: *definition, name: things.sample.example.com, object: {spec: {<<: *things, version: v1}}}
  StorageVersionMigration: {object: {spec: {resource: {resource: configmaps}}}, subresources: *conditions}
  APIService:
    name: v1.aggregated.example.com
    object:
      spec: {group: aggregated.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 10,
             service: &missing {namespace: diff-every-kind, name: missing}}
    change: {spec: {versionPriority: 11}}
    settled: {"status.conditions[0].reason": ServiceNotFound}
    subresources: {status: {status: {}}}
  MutatingWebhookConfiguration: &webhooks
    exempt: true
    object:
      webhooks: [{name: a.example.com, admissionReviewVersions: [v1], sideEffects: None, clientConfig: {service: *missing}}]
  ValidatingWebhookConfiguration: *webhooks
  ValidatingAdmissionPolicy:
    exempt: true
    object:
      spec:
        matchConstraints: &match
          resourceRules: [{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [things]}]
        validations: [{expression: "true"}]
    subresources: *conditions
  ValidatingAdmissionPolicyBinding: {exempt: true, object: {spec: {policyName: x, validationActions: [Deny]}}}
  MutatingAdmissionPolicy:
    exempt: true
    object:
      spec:
        matchConstraints: *match
        reinvocationPolicy: Never
        mutations: [{patchType: JSONPatch, jsonPatch: {expression: "[]"}}]
  MutatingAdmissionPolicyBinding: {exempt: true, object: {spec: {policyName: x}}}
