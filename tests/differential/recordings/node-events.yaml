# Written by `tests/differential/run record node-events`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: a13e7eccd91098ac
steps:

  in the namespace default:
    body:
      regarding:
        kind: Node
        name: some-node
    code: 201
    warnings: []

  in another namespace:
    body:
      apiVersion: v1
      code: 422
      details:
        causes:
        - field: involvedObject.namespace
          message: 'Invalid value: "": does not match event.namespace'
          reason: FieldValueInvalid
        kind: Event
        name: about-a-node
      kind: Status
      message: 'Event "about-a-node" is invalid: involvedObject.namespace: Invalid value: "": does not match event.namespace'
      metadata: {}
      reason: Invalid
      status: Failure
    code: 422
    warnings: []
