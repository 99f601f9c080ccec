about: A Job gets its selector and labels, and creates pods once it is resumed. A CronJob gets its defaults.
steps:
  - create:
      apiVersion: batch/v1
      kind: Job
      metadata: {name: report}
      spec:
        suspend: true
        manualSelector: false
        template: &template
          spec: {restartPolicy: Never, containers: [{name: work, image: "work:1"}]}
  - wait: batch/v1 Job report
    until: {"body.status.conditions[type=Suspended].status": "True"}
    compare: body.status
  - name: resume it
    patch: batch/v1 Job report
    merge: {spec: {suspend: false}}
    compare: [body.metadata.generation, body.spec]
  - list: v1 Pod
    count: 1
    compare:
      - body.items[*].metadata.name
      - body.items[*].metadata.labels
      - body.items[*].metadata.finalizers
      - body.items[*].metadata.ownerReferences
  - create:
      apiVersion: batch/v1
      kind: CronJob
      metadata: {name: nightly}
      spec: {schedule: "0 3 * * *", suspend: true, jobTemplate: {spec: {template: *template}}}
  - list: batch/v1 CronJob
    table: true
    query: {includeObject: None}
