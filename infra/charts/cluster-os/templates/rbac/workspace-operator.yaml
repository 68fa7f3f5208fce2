{{- $it := dict "name" "workspace-operator" "root" $ }}
# Permissions of workspace-operator. admission-policies.yaml limits the names of what it creates.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:workspace-operator
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [cluster-os.dev]
    resources: [clusternodes, slurmclusters]
    verbs: [get, list, watch]
  - apiGroups: [cluster-os.dev]
    resources: [clusterusers]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [cluster-os.dev]
    resources: [sharedfilesystems]
    verbs: [get, list, watch, create]
  - apiGroups: [cluster-os.dev]
    resources: [clusterusers/status, sharedfilesystems/status]
    verbs: [update, patch]
  - apiGroups: [cluster-os.dev]
    resources: [clusterconfigurations, clustergroups]
    verbs: [list, watch]
  # It patches only its finalizer.
  - apiGroups: [cluster-os.dev]
    resources: [softwareenvironments]
    verbs: [list, watch, patch]
  - apiGroups: [cluster-os.dev]
    resources: [clustergroups/status, softwareenvironments/status]
    verbs: [update]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [persistentvolumeclaims/status]
    verbs: [patch]
  # After a node has mounted again, its pods that hold the previous mount are deleted.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, delete]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch, create]
  # The access of users who have a kubeconfig.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, watch, create, patch]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingadmissionpolicies, mutatingadmissionpolicybindings]
    resourceNames: [cluster-os-user-pods, cluster-os-user-memory, cluster-os-loan-gate]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list, watch, create, update, delete]
  # The author of a policy must be allowed to get its parameters.
  - apiGroups: [""]
    resources: [limitranges]
    verbs: [get, list, watch, create, delete]
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [list, watch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings, clusterrolebindings]
    verbs: [list, watch, create, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [cluster-admin, edit]
    verbs: [bind]
  # The events of a claim are in the claim's namespace.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:workspace-operator
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:workspace-operator
subjects:
  - kind: ServiceAccount
    name: workspace-operator
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:workspace-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [workspace-operator]
    verbs: [get, list, watch, update]
  # Each node has its own storage Secrets, and RBAC has no name prefixes.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, update, patch, delete]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [user-accounts, user-passwords, user-seed]
    verbs: [list, watch]
  # It watches the revocations by label.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [user-ids, storage-directories, software-environments]
    verbs: [update, patch]
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [jupyterhub-operator]
    verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:workspace-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:workspace-operator
subjects:
  - kind: ServiceAccount
    name: workspace-operator
    namespace: {{ .Release.Namespace }}
