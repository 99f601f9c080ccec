# Written by `tests/differential/run record kubelet`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: cc1310547043bf45
steps:

  create ClusterRoleBinding diff-kubelet-join:
    code: 201
    warnings: []

  create ClusterRoleBinding diff-kubelet-approve:
    code: 201
    warnings: []

  create ClusterRoleBinding diff-kubelet-renew:
    code: 201
    warnings: []

  create CertificateSigningRequest diff-first:
    code: 201
    warnings: []

  create CertificateSigningRequest diff-foreign:
    code: 403
    warnings: []

  create CertificateSigningRequest diff-own:
    code: 201
    warnings: []

  wait CertificateSigningRequest diff-first:
    body:
      status:
        conditions:
        - lastTransitionTime: <time>
          lastUpdateTime: <time>
          message: Auto approving kubelet client certificate after SubjectAccessReview.
          reason: AutoApproved
          status: 'True'
          type: Approved
    code: 200
    warnings: []

  wait CertificateSigningRequest diff-own:
    body:
      status:
        conditions:
        - lastTransitionTime: <time>
          lastUpdateTime: <time>
          message: Auto approving self kubelet client certificate after SubjectAccessReview.
          reason: AutoApproved
          status: 'True'
          type: Approved
    code: 200
    warnings: []

  a kubelet deletes its resource slices:
    code: 200
    warnings: []

  but not those of another node:
    code: 403
    warnings: []

  a mirror pod cannot belong to a workload:
    code: 403
    warnings: []
