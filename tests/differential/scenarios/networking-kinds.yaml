about: Ingresses and network policies get their defaults, are validated and have their table columns.
steps:
  - create:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: shop}
      spec:
        ingressClassName: other
        rules:
          - host: shop.example.com
            http: {paths: [{path: /, pathType: Prefix, backend: &web {service: {name: web, port: {number: 80}}}}]}
  - name: a relative path
    create:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: wrong}
      spec: {rules: [{http: {paths: [{path: cart, pathType: Exact, backend: *web}]}}]}
    refused: true
  - list: networking.k8s.io/v1 Ingress
    table: true
  - create:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: {name: web}
      spec: {podSelector: {matchLabels: {app: web}}, egress: [{ports: [{port: 53}]}]}
  - list: networking.k8s.io/v1 NetworkPolicy
    table: true
