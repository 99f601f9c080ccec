{{- $app := printf "app-%04d" .Index -}}
# An application's last two Helm releases, and its ConfigMap of 1 KB.
{{- range $i := 2 }}
apiVersion: v1
kind: Secret
type: helm.sh/release.v1
metadata:
  name: sh.helm.release.v1.{{ $app }}.v1{{ $i }}
  labels: {owner: helm, name: {{ $app }}, version: "1{{ $i }}"}
stringData:
  release: "{{ range $k := 500 }}{{ printf "%x" (MultiplyInt (AddInt $k $i $.Index 1) 2654435761) }}{{ end }}"
---
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $app }}
data:
  settings.ini: |
    {{- range $i := 25 }}
    setting_{{ $i }} = value-{{ $i }}-of-{{ $app }}
    {{- end }}
