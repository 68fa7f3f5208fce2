{{- range $name := splitList " " (include "cluster-os.operators" $) }}
{{- $it := dict "name" $name "root" $ }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
# Only pods that opt in get its token.
automountServiceAccountToken: false
{{- end }}
