about: What clients may write into the statuses of Jobs, pods, workloads and signing requests.
defaults:
  compare: [body.reason, "body.details.causes[0].field"]
steps:
  - name: a job of another controller
    create:
      {apiVersion: batch/v1, kind: Job, metadata: {name: x}, spec: {managedBy: example.com/queue, completionMode:
       Indexed, completions: 5, backoffLimitPerIndex: 1, template: {spec: {restartPolicy: Never, containers: [{name: c,
       image: i}]}}}}
    compare: body.kind
  - name: progress
    patch: batch/v1 Job x/status
    merge: {status: {startTime: "2026-01-02T00:00:00Z", succeeded: 2, completedIndexes: "0-1"}}
    compare: body.kind
  - name: fewer successes
    patch: batch/v1 Job x/status
    merge: {status: {succeeded: 1}}
    refused: true
  - name: an index beyond the completions
    patch: batch/v1 Job x/status
    merge: {status: {completedIndexes: "0-5"}}
    refused: true
  - name: an index that has failed and succeeded
    patch: batch/v1 Job x/status
    merge: {status: {failedIndexes: "1,3"}}
    refused: true
  - name: another start
    patch: batch/v1 Job x/status
    merge: {status: {startTime: "2026-01-03T00:00:00Z"}}
    refused: true
  - name: an end before the start
    patch: batch/v1 Job x/status
    merge: {status: {completionTime: "2026-01-01T00:00:00Z", conditions: [{type: SuccessCriteriaMet, status: "True"},
      {type: Complete, status: "True"}]}}
    refused: true
  - name: a pod
    create:
      {apiVersion: v1, kind: Pod, metadata: {name: x}, spec: {restartPolicy: Never, schedulerName: none, containers:
       [{name: c, image: i}]}}
    compare: body.kind
  - name: its container ends
    patch: v1 Pod x/status
    merge: {status: {containerStatuses: [{name: c, state: {terminated: {exitCode: 1}}}]}}
    compare: body.kind
  - name: its container runs again
    patch: v1 Pod x/status
    merge: {status: {containerStatuses: [{name: c, state: {running: {}}}]}}
    refused: true
  - name: an invalid address
    patch: v1 Pod x/status
    merge: {status: {podIP: 10.0.0}}
    refused: true
  - name: another class of quality
    patch: v1 Pod x/status
    merge: {status: {qosClass: Guaranteed}}
    refused: true
  - name: an invalid condition
    patch: v1 Pod x/status
    merge: {status: {conditions: [{type: not ready, status: "True"}]}}
    refused: true
  - name: a budget
    create:
      {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: x}, spec: {minAvailable: 1}}
    compare: body.kind
  - name: a condition without a reason
    patch: policy/v1 PodDisruptionBudget x/status
    merge: {status: {conditions: [{type: A, status: "True", lastTransitionTime: "2026-01-01T00:00:00Z"}]}}
    refused: true
  - name: a namespace that only claims to end
    patch: v1 Namespace ${namespace}/status
    merge: {status: {phase: Terminating}}
    refused: true
  - name: a signing request with any name
    create:
      apiVersion: certificates.k8s.io/v1
      kind: CertificateSigningRequest
      metadata: {name: diff-Status_validation}
      spec:
        signerName: example.com/signer
        usages: [client auth]
        request: "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlIR01HNENBUUF3RERFS01BZ0dBMVVFQXd3QmVEQlpNQk1HQnlx\
          R1NNNDlBZ0VHQ0NxR1NNNDlBd0VIQTBJQQpCRGxMcGtwVVRybnZjQW5pOUR4bXlzTkRaWkV4dk4yWHpzRkdra052MmxhRjlXdVZq\
          OUhnR1pkMnRXaG1FUGQzCnhCa3M0VGhpQ1dvWWROdTB3dTF2L2h5Z0FEQUtCZ2dxaGtqT1BRUURBZ05JQURCRkFpRUE0Zm12ZStN\
          NG5IUTMKVGw4TWo2VDZRTnlxNmVSZUF5Y1p1SFlUbWZQRDNXSUNJR3dFbTVIcHBRYmZ3WHVvRFF5ME1zWjZGNW0vRDVOawpzL2JS\
          U0JJcE05bmEKLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg=="
    compare: body.kind
  - name: approve through the status
    patch: certificates.k8s.io/v1 CertificateSigningRequest diff-Status_validation/status
    merge: {status: {conditions: [{type: Approved, status: "True"}]}}
    refused: true
  - name: a certificate that is none
    patch: certificates.k8s.io/v1 CertificateSigningRequest diff-Status_validation/status
    merge: {status: {certificate: YQ==}}
    refused: true
  - name: sign through the approval
    patch: certificates.k8s.io/v1 CertificateSigningRequest diff-Status_validation/approval
    merge: {status: {certificate: YQ==, conditions: [{type: Approved, status: "True"}]}}
    compare: body.status
  - name: a request that cannot be read
    create:
      apiVersion: certificates.k8s.io/v1
      kind: CertificateSigningRequest
      metadata: {name: diff-unreadable}
      spec:
        signerName: example.com/signer
        usages: [client auth]
        request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KZUE9PQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K
    refused: true
