about: Certificates of kubelets are approved by roles, and a kubelet has the permissions of a node.
steps:
  - create:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata: {name: diff-kubelet-join}
      roleRef: {kind: ClusterRole, name: "system:node-bootstrapper"}
      subjects: &joining [{kind: User, name: diff-joining}]
    compare: code
  - create:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata: {name: diff-kubelet-approve}
      roleRef: {kind: ClusterRole, name: "system:certificates.k8s.io:certificatesigningrequests:nodeclient"}
      subjects: *joining
    compare: code
  - create:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata: {name: diff-kubelet-renew}
      roleRef: {kind: ClusterRole, name: "system:certificates.k8s.io:certificatesigningrequests:selfnodeclient"}
      subjects: [{kind: User, name: "system:node:diff-k1"}, {kind: User, name: "system:node:diff-k2"}]
    compare: code
  - create:
      apiVersion: certificates.k8s.io/v1
      kind: CertificateSigningRequest
      metadata: {name: diff-first}
      spec: &request # for system:node:diff-k1
        signerName: kubernetes.io/kube-apiserver-client-kubelet
        usages: [digital signature, client auth]
        request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIeE1JR1hBZ0VBTURVeEZUQVRCZ05WQkFvTURITjVjM1JsYlRwdWIyUmxjekVjTUJvR0ExVUVBd3dUYzNsegpkR1Z0T201dlpHVTZaR2xtWmkxck1UQlpNQk1HQnlxR1NNNDlBZ0VHQ0NxR1NNNDlBd0VIQTBJQUJBY0NEc3JaCkdSRU1pSmREcGdwdXdseUNZRW81WURkaDN4V1RrVWhuUGhRNU0vT3Nib01PQkJkak9XT0xvWHhBMk9tQUtBem4KWVIrS3pBQjdVUWh1Q2JlZ0FEQUtCZ2dxaGtqT1BRUURBZ05KQURCR0FpRUF3eEdHUGwvdXFhd3lpSWpHTHFLVwppOGV3MGtjMDdwdHZFcWJqRjVKRVpzZ0NJUUMyVk5BaTNDNDFsT0FtOEtJQTkycEtyMkIxV3QyMTAwK2dSbmsyCko0cldtUT09Ci0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=
    as: diff-joining
    until: {code: 201}
    compare: code
  - create: {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: diff-foreign}, spec: *request}
    as: {user: "system:node:diff-k2", groups: ["system:nodes"]}
    refused: true
    compare: code
  - create: {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: diff-own}, spec: *request}
    as: &node {user: "system:node:diff-k1", groups: ["system:nodes"]}
    compare: code
  - wait: certificates.k8s.io/v1 CertificateSigningRequest diff-first
    until: {body.status.certificate: <any>}
    compare: body.status.conditions
  - wait: certificates.k8s.io/v1 CertificateSigningRequest diff-own
    until: {body.status.certificate: <any>}
    compare: body.status.conditions
  - name: a kubelet deletes its resource slices
    delete: resource.k8s.io/v1 ResourceSlice
    query: {fieldSelector: spec.nodeName=diff-k1}
    as: *node
    compare: code
  - name: but not those of another node
    delete: resource.k8s.io/v1 ResourceSlice
    query: {fieldSelector: spec.nodeName=diff-k2}
    as: *node
    refused: true
    compare: code
  - name: a mirror pod cannot belong to a workload
    create:
      apiVersion: v1
      kind: Pod
      metadata:
        name: mirror
        annotations: {kubernetes.io/config.mirror: x}
        ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: u, controller: true}]
      spec: {nodeName: diff-k1, containers: [{name: main, image: busybox}]}
    as: *node
    refused: true
    compare: code
