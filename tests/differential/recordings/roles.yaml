# Written by `tests/differential/run record roles`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 191f81b7b6064095
steps:

  list without a role:
    body:
      apiVersion: v1
      code: 403
      details:
        kind: configmaps
      kind: Status
      message: 'configmaps is forbidden: User "ann" cannot list resource "configmaps" in API group "" in the namespace "diff-roles"'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403
    warnings: []

  create Role writer:
    body:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: rbac.authorization.k8s.io/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:rules: {}
          manager: differential
          operation: Update
          time: <time>
        name: writer
        namespace: diff-roles
        resourceVersion: <new version>
        uid: <uid of Role writer>
      rules:
      - apiGroups:
        - ''
        resources:
        - configmaps
        verbs:
        - get
        - create
    code: 201
    warnings: []

  create RoleBinding writers:
    body:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        creationTimestamp: <time>
        managedFields:
        - apiVersion: rbac.authorization.k8s.io/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:roleRef: {}
            f:subjects: {}
          manager: differential
          operation: Update
          time: <time>
        name: writers
        namespace: diff-roles
        resourceVersion: <new version>
        uid: <uid of RoleBinding writers>
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: Role
        name: writer
      subjects:
      - apiGroup: rbac.authorization.k8s.io
        kind: Group
        name: team
    code: 201
    warnings: []

  create as a member of the group:
    body:
      apiVersion: v1
      kind: ConfigMap
      metadata:
        creationTimestamp: <time>
        name: note
        namespace: diff-roles
        resourceVersion: <new version>
        uid: <uid of ConfigMap note>
    code: 201
    warnings: []

  delete as a member of the group:
    body:
      apiVersion: v1
      code: 403
      details:
        kind: configmaps
        name: note
      kind: Status
      message: 'configmaps "note" is forbidden: User "ann" cannot delete resource "configmaps" in API group "" in the namespace "diff-roles"'
      metadata: {}
      reason: Forbidden
      status: Failure
    code: 403
    warnings: []

  create SelfSubjectAccessReview:
    body:
      spec:
        resourceAttributes:
          namespace: diff-roles
          resource: configmaps
          verb: get
      status:
        allowed: true
        reason: 'RBAC: allowed by RoleBinding "writers/diff-roles" of Role "writer" to Group "team"'
    code: 201
    warnings: []

  create SelfSubjectReview:
    body:
      status:
        userInfo:
          extra:
            example.com/site:
            - north
            - south
          groups:
          - team
          - system:authenticated
          uid: '1001'
          username: ann
    code: 201
    warnings: []

  list RoleBinding:
    body:
      apiVersion: meta.k8s.io/v1
      columnDefinitions:
      - description: 'Name must be unique within a namespace. Is required when creating resources, although some resources may allow a client to request the generation of an appropriate name automatically. Name is primarily intended for creation idempotence and configuration definition. Cannot be updated. More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names#names'
        format: name
        name: Name
        priority: 0
        type: string
      - description: RoleRef can reference a Role in the current namespace or a ClusterRole in the global namespace. If the RoleRef cannot be resolved, the Authorizer must return an error.
        format: ''
        name: Role
        priority: 0
        type: string
      - description: 'CreationTimestamp is a timestamp representing the server time when this object was created. It is not guaranteed to be set in happens-before order across separate operations. Clients may not set this value. It is represented in RFC3339 form and is in UTC.


          Populated by the system. Read-only. Null for lists. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata'
        format: ''
        name: Age
        priority: 0
        type: string
      - description: Users in the roleBinding
        format: ''
        name: Users
        priority: 1
        type: string
      - description: Groups in the roleBinding
        format: ''
        name: Groups
        priority: 1
        type: string
      - description: ServiceAccounts in the roleBinding
        format: ''
        name: ServiceAccounts
        priority: 1
        type: string
      kind: Table
      metadata:
        resourceVersion: <version>
      rows:
      - cells:
        - writers
        - Role/writer
        - <duration>
        - ''
        - team
        - ''
        object:
          apiVersion: meta.k8s.io/v1
          kind: PartialObjectMetadata
          metadata:
            creationTimestamp: <time>
            managedFields:
            - apiVersion: rbac.authorization.k8s.io/v1
              fieldsType: FieldsV1
              fieldsV1:
                f:roleRef: {}
                f:subjects: {}
              manager: differential
              operation: Update
              time: <time>
            name: writers
            namespace: diff-roles
            resourceVersion: <same version>
            uid: <uid of RoleBinding writers>
    code: 200
    warnings: []
