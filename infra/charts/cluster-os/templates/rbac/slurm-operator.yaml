{{- $it := dict "name" "slurm-operator" "root" $ }}
# Permissions of slurm-operator, limited by resource name where possible. RBAC cannot limit a create request by name, so
# admission-policies.yaml restricts what the operator may create.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:slurm-operator
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [cluster-os.dev]
    resources: [slurmclusters]
    verbs: [create]
  - apiGroups: [cluster-os.dev]
    resources: [slurmclusters]
    resourceNames: [default]
    verbs: [list, watch]
  - apiGroups: [cluster-os.dev]
    resources: [slurmclusters/status]
    resourceNames: [default]
    verbs: [patch]
  - apiGroups: [cluster-os.dev]
    resources: [slurmtokens]
    verbs: [get, list, watch]
  - apiGroups: [cluster-os.dev]
    resources: [slurmtokens/status]
    verbs: [patch]
  # It writes Secrets by server-side apply, without reading them. admission-policies.yaml restricts which ones.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, patch]
  - apiGroups: [cluster-os.dev]
    resources: [clusternodes, clusterusers, jupyterhubs, softwareenvironments]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [nodes, pods]
    verbs: [list, watch]
  # admission-policies.yaml limits this to removing its scheduling gate.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
  # A pod that waits for a loan gets events in its own namespace.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:slurm-operator
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:slurm-operator
subjects:
  - kind: ServiceAccount
    name: slurm-operator
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:slurm-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [slurm-operator]
    verbs: [get, list, watch, update]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [slurm-default-controller]
    verbs: [get, list, watch, update]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [slurm-default-munge]
    verbs: [get, update]
  # A server-side apply includes the name, so resourceNames also works for create.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [slurm-default-config]
    verbs: [get, create, patch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [slurmrestd]
    verbs: [get, create, patch]
  # The placeholder pods.
  - apiGroups: [""]
    resources: [pods]
    verbs: [create, patch, delete]
  - apiGroups: [""]
    resources: [pods/resize]
    verbs: [patch]
  # The ConfigMaps that record node revocations.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:slurm-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:slurm-operator
subjects:
  - kind: ServiceAccount
    name: slurm-operator
    namespace: {{ .Release.Namespace }}
