apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: operator-{{ .Index }}
spec:
  holderIdentity: operator-{{ .Index }}-6d5f7c9b8-x2kqp_0b1c6f0e-52a7-4c1d-9e3b-{{ printf "%012x" .Index }}
  leaseDurationSeconds: 15
  leaseTransitions: 3
  acquireTime: "2026-01-05T08:00:00.000000Z"
  renewTime: "2026-01-05T08:00:00.000000Z"
