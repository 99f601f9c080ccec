about: A role binding gives a user what its role allows and nothing more.
steps:
  - name: list without a role
    list: v1 ConfigMap
    as: ann
    refused: true
  - create:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: writer}
      rules: [{apiGroups: [""], resources: [configmaps], verbs: [get, create]}]
  - create:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: writers}
      roleRef: {kind: Role, name: writer}
      subjects: [{kind: Group, name: team}]
  - name: create as a member of the group
    create: {apiVersion: v1, kind: ConfigMap, metadata: {name: note}}
    as: &member {user: ann, groups: [team]}
    until: {code: 201}
  - name: delete as a member of the group
    delete: v1 ConfigMap note
    as: *member
    refused: true
  - create:
      apiVersion: authorization.k8s.io/v1
      kind: SelfSubjectAccessReview
      spec: {resourceAttributes: {namespace: "${namespace}", verb: get, resource: configmaps}}
    as: *member
    compare: [body.spec, body.status]
  - create: {apiVersion: authentication.k8s.io/v1, kind: SelfSubjectReview}
    as: {user: ann, uid: "1001", groups: [team], extra: {example.com/site: [north, south]}}
    compare: body.status
  - list: rbac.authorization.k8s.io/v1 RoleBinding
    table: true
