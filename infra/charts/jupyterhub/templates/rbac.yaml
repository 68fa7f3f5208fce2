# The admission policies cluster-os-notebook-* limit the pods that the hub creates.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hub
  labels: {{- include "jupyterhub.labels" "hub" | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: hub
  labels: {{- include "jupyterhub.labels" "hub" | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, create, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: hub
  labels: {{- include "jupyterhub.labels" "hub" | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: hub
subjects:
  - kind: ServiceAccount
    name: hub
    namespace: {{ .Release.Namespace }}
