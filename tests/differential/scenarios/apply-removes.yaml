about: Server-side apply removes what a manifest drops, together with its defaults, and keeps the manifest's order.
defaults: {manager: helm, compare: [body.spec, "body.metadata.managedFields[manager=helm]"]}
steps:
  - name: first release
    apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        replicas: 0
        selector: &selector {matchLabels: {app: web}}
        strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1}}
        template:
          metadata: &labels {labels: {app: web}}
          spec:
            initContainers: [{name: migrate, image: "app:1"}]
            containers:
              - name: app
                image: "app:1"
                env:
                  - {name: URL, value: "db://app:$(PASSWORD)@db"}
                  - {name: HOST, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
                livenessProbe: {httpGet: {port: 80}}
                readinessProbe: {exec: {command: ["true"]}}
                securityContext: {runAsUser: 1}
            volumes:
              - {name: storage, emptyDir: {}}
              - {name: settings, configMap: {name: settings}}
              - {name: host, hostPath: {path: /data}}
  - name: second release
    apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        replicas: 0
        selector: *selector
        strategy: {type: Recreate}
        template:
          metadata: *labels
          spec:
            initContainers: [{name: wait-for-db, image: "app:1"}, {name: migrate, image: "app:1"}]
            containers:
              - name: app
                image: "app:1"
                env:
                  - {name: HOST, value: here}
                  - {name: PASSWORD, value: secret}
                  - {name: URL, value: "db://app:$(PASSWORD)@db"}
                livenessProbe: {tcpSocket: {port: 80}}
                resources: null
                securityContext: {}
            volumes:
              - {name: host, emptyDir: {}}
              - {name: storage, persistentVolumeClaim: {claimName: storage}}
              - {name: settings, secret: {secretName: settings}}
