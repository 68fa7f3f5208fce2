{{- $it := dict "name" "jupyterhub-operator" "root" $ }}
# workspace-operator creates the Deployment of jupyterhub-operator when a node has the package cluster-os-jupyter.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: jupyterhub-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Service
metadata:
  name: jupyterhub-accounts
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
spec:
  selector: {{- include "cluster-os.selector" $it | nindent 4 }}
  ports:
    - name: http
      port: 8090
---
# admission-policies.yaml limits the names of what it creates.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:jupyterhub-operator
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [cluster-os.dev]
    resources: [jupyterhubs]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [cluster-os.dev]
    resources: [jupyterhubs/status]
    verbs: [patch]
  - apiGroups: [cluster-os.dev]
    resources: [clusternodes]
    verbs: [list, watch]
  - apiGroups: [cluster-os.dev]
    resources: [clusterusers]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [cluster-os.dev]
    resources: [slurmclusters]
    verbs: [get]
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  # It reads these before the namespace jupyterhub exists.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [services]
    resourceNames: [proxy-public]
    verbs: [get]
  # It creates that namespace, and binds the role below in it.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, create]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [create]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    resourceNames: [jupyterhub-operator]
    verbs: [get]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: ["cluster-os:jupyterhub-release"]
    verbs: [bind]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:jupyterhub-operator
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:jupyterhub-operator
subjects:
  - kind: ServiceAccount
    name: jupyterhub-operator
    namespace: {{ .Release.Namespace }}
---
# What Helm needs in the namespace jupyterhub, including the permissions that the release grants to the hub.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:jupyterhub-release
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [configmaps, pods, secrets, serviceaccounts, services]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:jupyterhub-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [jupyterhub-operator]
    verbs: [get, list, watch, update]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [user-passwords, password-links, jupyterhub-setup]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [slurm-default-munge]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [jupyter-ca, jupyter-front-door]
    verbs: [get, patch]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [jupyter-front-door]
    verbs: [delete]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [jupyterhub-users, jupyterhub-created]
    verbs: [get, create, patch]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [address-plan]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:jupyterhub-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:jupyterhub-operator
subjects:
  - kind: ServiceAccount
    name: jupyterhub-operator
    namespace: {{ .Release.Namespace }}
