{{- $it := dict "name" "clusternode-operator" "root" $ }}
# Permissions of clusternode-operator. RBAC cannot express "named after a node", so admission-policies.yaml enforces that.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:clusternode-operator
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [cluster-os.dev]
    resources: [clusternodes]
    verbs: [get, list, watch, patch]
  - apiGroups: [cluster-os.dev]
    resources: [clusternodes/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles, clusterrolebindings]
    verbs: [delete]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  # LoadBalancer Services, the metrics API and the condition NetworkPoliciesEnforced.
  - apiGroups: [cluster-os.dev]
    resources: [clusterconfigurations]
    verbs: [list, watch]
  - apiGroups: [cluster-os.dev]
    resources: [clusterconfigurations/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [services]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [services/status]
    verbs: [patch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [cluster-os-metrics-server, cluster-os-traefik]
    verbs: [list, watch, patch]
  # metrics-server starts after the hub.
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [hub]
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [daemonsets]
    resourceNames: [cluster-os-network-policy]
    verbs: [list, watch]
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    resourceNames: [v1beta1.metrics.k8s.io]
    verbs: [list, watch, create, patch, delete]
  # Ingresses. They cannot have the hub's names, and need permission in users' namespaces.
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses, ingresses]
    verbs: [list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses/status]
    verbs: [patch]
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses]
    resourceNames: [traefik]
    verbs: [create, patch, delete]
  - apiGroups: [cluster-os.dev]
    resources: [jupyterhubs]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:clusternode-operator
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:clusternode-operator
subjects:
  - kind: ServiceAccount
    name: clusternode-operator
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:clusternode-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [clusternode-operator]
    verbs: [update]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list, patch]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [ingress-routes]
    verbs: [watch, create, delete]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [deployments/scale]
    resourceNames: [clusternode-operator, slurm-operator, workspace-operator]
    verbs: [patch]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:clusternode-operator
  namespace: {{ .Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:clusternode-operator
subjects:
  - kind: ServiceAccount
    name: clusternode-operator
    namespace: {{ .Release.Namespace }}
