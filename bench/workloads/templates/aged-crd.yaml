{{- $group := printf "provider%d.bench.example.com" (DivideInt .Index 10) -}}
# One of the CRDs that operators have installed over the years, with 125 documented fields.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: resource{{ .Index }}s.{{ $group }}
spec:
  group: {{ $group }}
  scope: Namespaced
  names: {kind: Resource{{ .Index }}, plural: resource{{ .Index }}s}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              {{- range $section := 25 }}
              section{{ $section }}:
                type: object
                properties:
                  {{- range $field := 5 }}
                  field{{ $field }}:
                    type: string
                    description: Setting {{ $field }} of section {{ $section }}, which the provider
                      passes to the external resource {{ $.Index }} whenever it reconciles the object.
                  {{- end }}
              {{- end }}
