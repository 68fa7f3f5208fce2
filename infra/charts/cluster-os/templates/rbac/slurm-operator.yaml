{{- $it := dict "name" "slurm-operator" "root" $ }}
# What slurm-operator may do: by name, but for looking at machines and at who was revoked. What is made has no name yet
# when rights are looked at: admission-policies.yaml says what may be made.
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
    verbs: [list, watch]
  - apiGroups: [cluster-os.dev]
    resources: [slurmtokens/status]
    verbs: [patch]
  # It reads none: an apply makes them what they are to be. Which ones, admission-policies.yaml says.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, patch]
  - apiGroups: [cluster-os.dev]
    resources: [clusternodes, clusterusers, jupyterhubs, softwareenvironments]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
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
  # An apply names what it makes.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [slurm-default-config]
    verbs: [get, create, patch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [slurmrestd]
    verbs: [get, create, patch]
  # Those that say that a node is revoked.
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
---
# Events of objects that have no namespace lie in this one.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:slurm-operator
  namespace: default
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:slurm-operator
  namespace: default
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:slurm-operator
subjects:
  - kind: ServiceAccount
    name: slurm-operator
    namespace: {{ .Release.Namespace }}
