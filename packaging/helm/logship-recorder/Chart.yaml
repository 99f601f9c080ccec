apiVersion: v2
name: logship-recorder
description: Records the history of this Kubernetes cluster, and serves it to the cluster's users
type: application
version: 0.5.0
appVersion: 0.5.0
