about: An event about a cluster-scoped object is accepted in the namespace default, where Go's recorder puts it.
steps:
  - name: in the namespace default
    request: POST /apis/events.k8s.io/v1/namespaces/default/events
    body: &event
      metadata: {name: about-a-node}
      eventTime: "2020-01-01T00:00:00.000000Z"
      regarding: {kind: Node, name: some-node}
      reportingController: kube-proxy
      reportingInstance: kube-proxy-1
      action: Start
      reason: Starting
      type: Normal
    query: {dryRun: All}
    compare: body.regarding
  - name: in another namespace
    request: POST /apis/events.k8s.io/v1/namespaces/${namespace}/events
    body: *event
    refused: true
