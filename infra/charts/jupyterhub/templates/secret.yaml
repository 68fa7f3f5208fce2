# Each value is generated once. The Secret outlives the release, as does the database whose content it encrypts.
{{- $existing := (lookup "v1" "Secret" .Release.Namespace "hub").data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: hub
  labels: {{- include "jupyterhub.labels" "hub" | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
type: Opaque
data:
  {{- range splitList " " (include "jupyterhub.secretKeys" .) }}
  {{ . }}: {{ get $existing . | default (randBytes 32 | sha256sum | b64enc) | quote }}
  {{- end }}
