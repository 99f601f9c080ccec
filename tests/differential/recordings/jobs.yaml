# Written by `tests/differential/run record jobs`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 542743929ba5b22b
steps:

  create Job report:
    body:
      apiVersion: batch/v1
      kind: Job
      metadata:
        creationTimestamp: <time>
        generation: 1
        labels:
          batch.kubernetes.io/controller-uid: <uid of Job report>
          batch.kubernetes.io/job-name: report
          controller-uid: <uid of Job report>
          job-name: report
        managedFields:
        - apiVersion: batch/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:backoffLimit: {}
              f:completionMode: {}
              f:completions: {}
              f:manualSelector: {}
              f:parallelism: {}
              f:podReplacementPolicy: {}
              f:suspend: {}
              f:template:
                f:spec:
                  f:containers:
                    k:{"name":"work"}:
                      .: {}
                      f:image: {}
                      f:imagePullPolicy: {}
                      f:name: {}
                      f:resources: {}
                      f:terminationMessagePath: {}
                      f:terminationMessagePolicy: {}
                  f:dnsPolicy: {}
                  f:restartPolicy: {}
                  f:schedulerName: {}
                  f:securityContext: {}
                  f:terminationGracePeriodSeconds: {}
          manager: differential
          operation: Update
          time: <time>
        name: report
        namespace: diff-jobs
        resourceVersion: <new version>
        uid: <uid of Job report>
      spec:
        backoffLimit: 6
        completionMode: NonIndexed
        completions: 1
        manualSelector: false
        parallelism: 1
        podReplacementPolicy: TerminatingOrFailed
        selector:
          matchLabels:
            batch.kubernetes.io/controller-uid: <uid of Job report>
        suspend: true
        template:
          metadata:
            labels:
              batch.kubernetes.io/controller-uid: <uid of Job report>
              batch.kubernetes.io/job-name: report
              controller-uid: <uid of Job report>
              job-name: report
          spec:
            containers:
            - image: work:1
              imagePullPolicy: IfNotPresent
              name: work
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            dnsPolicy: ClusterFirst
            restartPolicy: Never
            schedulerName: default-scheduler
            securityContext: {}
            terminationGracePeriodSeconds: 30
      status: {}
    code: 201
    warnings: []

  wait Job report:
    body:
      status:
        conditions:
        - lastProbeTime: <time>
          lastTransitionTime: <time>
          message: Job suspended
          reason: JobSuspended
          status: 'True'
          type: Suspended
        ready: 0
        terminating: 0
        uncountedTerminatedPods: {}
    code: 200
    warnings: []

  resume it:
    body:
      metadata:
        generation: 2
      spec:
        backoffLimit: 6
        completionMode: NonIndexed
        completions: 1
        manualSelector: false
        parallelism: 1
        podReplacementPolicy: TerminatingOrFailed
        selector:
          matchLabels:
            batch.kubernetes.io/controller-uid: <uid of Job report>
        suspend: false
        template:
          metadata:
            labels:
              batch.kubernetes.io/controller-uid: <uid of Job report>
              batch.kubernetes.io/job-name: report
              controller-uid: <uid of Job report>
              job-name: report
          spec:
            containers:
            - image: work:1
              imagePullPolicy: IfNotPresent
              name: work
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            dnsPolicy: ClusterFirst
            restartPolicy: Never
            schedulerName: default-scheduler
            securityContext: {}
            terminationGracePeriodSeconds: 30
    code: 200
    warnings: []

  list Pod:
    body:
      items:
      - metadata:
          finalizers:
          - batch.kubernetes.io/job-tracking
          labels:
            batch.kubernetes.io/controller-uid: <uid of Job report>
            batch.kubernetes.io/job-name: report
            controller-uid: <uid of Job report>
            job-name: report
          name: report-<generated>
          ownerReferences:
          - apiVersion: batch/v1
            blockOwnerDeletion: true
            controller: true
            kind: Job
            name: report
            uid: <uid of Job report>
    code: 200
    warnings: []

  create CronJob nightly:
    body:
      apiVersion: batch/v1
      kind: CronJob
      metadata:
        creationTimestamp: <time>
        generation: 1
        managedFields:
        - apiVersion: batch/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              f:concurrencyPolicy: {}
              f:failedJobsHistoryLimit: {}
              f:jobTemplate:
                f:spec:
                  f:template:
                    f:spec:
                      f:containers:
                        k:{"name":"work"}:
                          .: {}
                          f:image: {}
                          f:imagePullPolicy: {}
                          f:name: {}
                          f:resources: {}
                          f:terminationMessagePath: {}
                          f:terminationMessagePolicy: {}
                      f:dnsPolicy: {}
                      f:restartPolicy: {}
                      f:schedulerName: {}
                      f:securityContext: {}
                      f:terminationGracePeriodSeconds: {}
              f:schedule: {}
              f:successfulJobsHistoryLimit: {}
              f:suspend: {}
          manager: differential
          operation: Update
          time: <time>
        name: nightly
        namespace: diff-jobs
        resourceVersion: <new version>
        uid: <uid of CronJob nightly>
      spec:
        concurrencyPolicy: Allow
        failedJobsHistoryLimit: 1
        jobTemplate:
          metadata: {}
          spec:
            template:
              metadata: {}
              spec:
                containers:
                - image: work:1
                  imagePullPolicy: IfNotPresent
                  name: work
                  resources: {}
                  terminationMessagePath: /dev/termination-log
                  terminationMessagePolicy: File
                dnsPolicy: ClusterFirst
                restartPolicy: Never
                schedulerName: default-scheduler
                securityContext: {}
                terminationGracePeriodSeconds: 30
        schedule: 0 3 * * *
        successfulJobsHistoryLimit: 3
        suspend: true
      status: {}
    code: 201
    warnings: []

  list CronJob:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: The schedule in Cron format, see https://en.wikipedia.org/wiki/Cron.
        format: ''
        name: Schedule
        priority: 0
        type: string
      - description: The time zone name for the given schedule, see https://en.wikipedia.org/wiki/List_of_tz_database_time_zones. If not specified, this will default to the time zone of the kube-controller-manager process. The set of valid time zone names and the time zone offset is loaded from the system-wide time zone database by the API server during CronJob validation and the controller manager during execution. If no system-wide time zone database can be found a bundled version of the database is used instead. If the time zone name becomes invalid during the lifetime of a CronJob or due to a change in host configuration, the controller will stop creating new new Jobs and will create a system event with the reason UnknownTimeZone. More information can be found in https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/#time-zones
        format: ''
        name: Timezone
        priority: 0
        type: string
      - description: This flag tells the controller to suspend subsequent executions, it does not apply to already started executions.  Defaults to false.
        format: ''
        name: Suspend
        priority: 0
        type: boolean
      - description: A list of pointers to currently running jobs.
        format: ''
        name: Active
        priority: 0
        type: integer
      - description: Information when was the last time the job was successfully scheduled.
        format: ''
        name: Last Schedule
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      - description: Names of each container in the template.
        format: ''
        name: Containers
        priority: 1
        type: string
      - description: Images referenced by each container in the template.
        format: ''
        name: Images
        priority: 1
        type: string
      - description: 'A label query over pods that should match the pod count. Normally, the system sets this field for you. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#label-selectors'
        format: ''
        name: Selector
        priority: 1
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - nightly
        - 0 3 * * *
        - <none>
        - 'True'
        - 0
        - <none>
        - <duration>
        - work
        - work:1
        - <none>
        object: null
    code: 200
    warnings: []
