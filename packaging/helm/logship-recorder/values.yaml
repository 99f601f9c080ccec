image:
  # The repository of Logship's image. It is required, and a published chart names its own.
  repository: ""
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# How much history is kept, in the syntax of --keep-past. The default is that of `logship record`.
retention: ""

persistence:
  size: 20Gi
  # The volume must be a block volume or a local disk. On a network filesystem, such as NFS, SMB or CephFS, writes can be
  # lost and files damaged.
  storageClass: ""
  existingClaim: ""

secrets:
  # What is recorded of Secrets: "digests" of their values, the encrypted "values", or "nothing". With "nothing", the
  # recorder has no permission to read them, and therefore no history of Helm releases.
  record: digests
  # With "nothing", the role names the API groups that exist at each install or upgrade, and these.
  extraApiGroups: []
  # A Secret whose entry digest.key has at least 32 random bytes. By default, the chart generates one.
  existingDigestKey: ""

# Lets users read container logs through the recorder. `what-broke` uses them as evidence.
containerLogs: true

access:
  # The URL at which users reach the Service. By default, they use `kubectl port-forward`.
  url: ""
  # Who may run `logship connect` and that port-forward. It reaches every port of the pod, also a sidecar's.
  # For example: [{kind: Group, name: developers}]
  subjects: []
  # Who may read the history of all namespaces, for the kinds that they may list.
  historyReaders: []

tls:
  # A Secret with tls.crt and tls.key, for the name RELEASE.NAMESPACE.svc. By default, the chart generates one.
  existingSecret: ""
  # With existingSecret, the certificate of its CA, which is published for `logship connect`.
  ca: ""

service:
  type: ClusterIP
  annotations: {}

auditWebhook:
  # Receives the API server's audit log, which names the users of changes.
  enabled: false
  # The URL at which the API server reaches port 8443 of the Service. API servers rarely use the cluster's DNS.
  url: ""
  # A Secret with tls.crt, tls.key, and the CA of the API server's client certificate as ca.crt.
  existingSecret: ""

# Further options of `logship record`, such as --namespace=shop.
extraArgs: []

resources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 2Gi}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
podAnnotations: {}
priorityClassName: ""
nodeSelector: {kubernetes.io/os: linux}
tolerations: []
affinity: {}
