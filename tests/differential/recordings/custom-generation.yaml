# Written by `tests/differential/run record custom-generation`. Do not edit.
kubernetes: v1.34.3
scenarioDigest: 005c7b655cc54ed9
steps:

  create CustomResourceDefinition boxes.generation.example.com:
    body:
      metadata:
        generation: 1
    code: 201
    warnings: []

  wait CustomResourceDefinition boxes.generation.example.com:
    body:
      metadata:
        generation: 1
    code: 200
    warnings: []

  create Box box:
    body:
      metadata:
        generation: 1
    code: 201
    warnings: []

  patch CustomResourceDefinition boxes.generation.example.com:
    body:
      metadata:
        generation: 2
    code: 200
    warnings: []

  get Box box:
    body:
      metadata:
        generation: 1
    code: 200
    warnings: []

  add a label:
    body:
      metadata:
        generation: 1
    code: 200
    warnings: []

  change the spec:
    body:
      metadata:
        generation: 2
    code: 200
    warnings: []
