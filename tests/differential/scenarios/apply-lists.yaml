about: Server-side apply merges the containers and variables of a pod template by their names.
defaults:
  compare: [body.template, body.metadata.managedFields]
steps:
  - name: owner creates
    apply:
      apiVersion: v1
      kind: PodTemplate
      metadata: {name: web}
      template:
        spec:
          containers:
            - {name: app, image: "app:1", env: [{name: MODE, value: fast}], ports: [{containerPort: 80}]}
    manager: owner
  - name: injector adds a variable and a container
    apply:
      apiVersion: v1
      kind: PodTemplate
      metadata: {name: web}
      template:
        spec:
          containers:
            - {name: app, env: [{name: PROXY, value: localhost}]}
            - {name: proxy, image: "proxy:1"}
    manager: injector
  - name: owner drops its variable and changes the image
    apply:
      apiVersion: v1
      kind: PodTemplate
      metadata: {name: web}
      template:
        spec:
          containers:
            - {name: app, image: "app:2", ports: [{containerPort: 80}]}
    manager: owner
