about: A pod gets its defaults, its token volume and its tolerations, and most of it cannot be changed later.
steps:
  - create:
      apiVersion: v1
      kind: Pod
      metadata: {name: web}
      spec:
        schedulerName: nobody  # The scheduler would write to the pod between the steps.
        initContainers: [{name: prepare, image: tools}]
        containers:
          - name: app
            image: app:1
            ports: [{containerPort: 8080}]
            resources: {limits: {cpu: "0.5", memory: 1024Mi}}
            readinessProbe: {httpGet: {port: 8080}}
            env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        volumes: [{name: settings, configMap: {name: settings}}]
  - name: change the image
    patch: v1 Pod web
    strategic: {spec: {containers: [{name: app, image: "app:2"}]}}
  - name: change the restart policy
    patch: v1 Pod web
    merge: {spec: {restartPolicy: Never}}
    refused: true
    compare: [body.reason, "body.details.causes[*].field", "body.details.causes[*].reason"]
  - list: v1 Pod
    table: true
