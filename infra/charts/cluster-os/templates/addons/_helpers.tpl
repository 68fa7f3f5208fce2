{{/* An add-on's service account, bound to its ClusterRole. */}}
{{- define "cluster-os.addonAccount" -}}
{{- $role := replace "cluster-os-" "cluster-os:" .name -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .name }}
  namespace: kube-system
  labels: {{- include "cluster-os.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels: {{- include "cluster-os.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }} }
subjects:
  - { kind: ServiceAccount, name: {{ .name }}, namespace: kube-system }
{{- end }}
