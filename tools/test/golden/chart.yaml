---
# Source: cluster-os/templates/priority-class.yaml
# The highest priority that is not critical. The kubelet would evict running pods to let a critical pod grow.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: cluster-os-placeholder
  labels:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
value: 1000000000
preemptionPolicy: Never
description: For the pods that request SLURM's part of each node.

---
# Source: cluster-os/templates/pod-disruption-budget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: clusternode-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: clusternode-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: clusternode-operator
      app.kubernetes.io/part-of: cluster-os

---
# Source: cluster-os/templates/pod-disruption-budget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: slurm-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: slurm-operator
      app.kubernetes.io/part-of: cluster-os

---
# Source: cluster-os/templates/pod-disruption-budget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: workspace-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: workspace-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: workspace-operator
      app.kubernetes.io/part-of: cluster-os

---
# Source: cluster-os/templates/addons/metrics-server.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cluster-os-metrics-server
  namespace: kube-system
  labels:
    app.kubernetes.io/name: cluster-os-metrics-server
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"

---
# Source: cluster-os/templates/addons/network-policy.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cluster-os-network-policy
  namespace: kube-system
  labels:
    app.kubernetes.io/name: cluster-os-network-policy
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"

---
# Source: cluster-os/templates/addons/traefik.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cluster-os-traefik
  namespace: kube-system
  labels:
    app.kubernetes.io/name: cluster-os-traefik
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"

---
# Source: cluster-os/templates/rbac/jupyterhub-operator.yaml
# workspace-operator creates the Deployment of jupyterhub-operator when a node has the package cluster-os-jupyter.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: jupyterhub-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
automountServiceAccountToken: false

---
# Source: cluster-os/templates/service-account.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: clusternode-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: clusternode-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
# Only pods that opt in get its token.
automountServiceAccountToken: false

---
# Source: cluster-os/templates/service-account.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: slurm-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
# Only pods that opt in get its token.
automountServiceAccountToken: false

---
# Source: cluster-os/templates/service-account.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: workspace-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: workspace-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
# Only pods that opt in get its token.
automountServiceAccountToken: false

---
# Source: cluster-os/templates/addons/traefik.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-os-traefik
  namespace: kube-system
  labels:
    app.kubernetes.io/name: cluster-os-traefik
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
data:
  # With HTTP/2, a browser would send JupyterHub's requests over an Ingress's connection if one certificate covers both names.
  # Clients that offer only HTTP/2, such as gRPC's, still get it.
  tls.yaml: |
    tls:
      options:
        default:
          alpnProtocols: [http/1.1, h2]

---
# Source: cluster-os/templates/addons/metrics-server.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:metrics-server
  labels:
    app.kubernetes.io/name: cluster-os-metrics-server
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
rules:
  - apiGroups: [""]
    resources: [nodes/metrics]
    verbs: [get]
  - apiGroups: [""]
    resources: [nodes, pods]
    verbs: [get, list, watch]
  # The API server authenticates and authorizes its clients.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [extension-apiserver-authentication]
    verbs: [get, list, watch]
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]

---
# Source: cluster-os/templates/addons/metrics-server.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:metrics-reader
  labels:
    app.kubernetes.io/name: cluster-os-metrics-server
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [metrics.k8s.io]
    resources: [nodes, pods]
    verbs: [get, list]

---
# Source: cluster-os/templates/addons/network-policy.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:network-policy
  labels:
    app.kubernetes.io/name: cluster-os-network-policy
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
rules:
  - apiGroups: [""]
    resources: [namespaces, pods]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [servicecidrs]
    verbs: [get]
  - apiGroups: [cluster-os.dev]
    resources: [clusterconfigurations]
    verbs: [list, watch]

---
# Source: cluster-os/templates/addons/traefik.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:traefik
  labels:
    app.kubernetes.io/name: cluster-os-traefik
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
rules:
  # An Ingress names a Secret with its certificate, and Traefik watches them all.
  - apiGroups: [""]
    resources: [nodes, secrets, services]
    verbs: [list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses, ingresses]
    verbs: [list, watch]

---
# Source: cluster-os/templates/rbac/clusternode-operator.yaml
# Permissions of clusternode-operator. RBAC cannot express "named after a node", so admission-policies.yaml enforces that.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:clusternode-operator
  labels:
    app.kubernetes.io/name: clusternode-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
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
# Source: cluster-os/templates/rbac/jupyterhub-operator.yaml
# admission-policies.yaml limits the names of what it creates.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:jupyterhub-operator
  labels:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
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
# Source: cluster-os/templates/rbac/jupyterhub-operator.yaml
# What Helm needs in the namespace jupyterhub, including the permissions that the release grants to the hub.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:jupyterhub-release
  labels:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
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
# Source: cluster-os/templates/rbac/slurm-operator.yaml
# Permissions of slurm-operator, limited by resource name where possible. RBAC cannot limit a create request by name, so
# admission-policies.yaml restricts what the operator may create.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:slurm-operator
  labels:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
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
# Source: cluster-os/templates/rbac/workspace-operator.yaml
# Permissions of workspace-operator. admission-policies.yaml limits the names of what it creates.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:workspace-operator
  labels:
    app.kubernetes.io/name: workspace-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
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
# Source: cluster-os/templates/addons/metrics-server.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:metrics-server
  labels:
    app.kubernetes.io/name: cluster-os-metrics-server
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "cluster-os:metrics-server" }
subjects:
  - { kind: ServiceAccount, name: cluster-os-metrics-server, namespace: kube-system }

---
# Source: cluster-os/templates/addons/network-policy.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:network-policy
  labels:
    app.kubernetes.io/name: cluster-os-network-policy
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "cluster-os:network-policy" }
subjects:
  - { kind: ServiceAccount, name: cluster-os-network-policy, namespace: kube-system }

---
# Source: cluster-os/templates/addons/traefik.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:traefik
  labels:
    app.kubernetes.io/name: cluster-os-traefik
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "cluster-os:traefik" }
subjects:
  - { kind: ServiceAccount, name: cluster-os-traefik, namespace: kube-system }

---
# Source: cluster-os/templates/rbac/clusternode-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:clusternode-operator
  labels:
    app.kubernetes.io/name: clusternode-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:clusternode-operator
subjects:
  - kind: ServiceAccount
    name: clusternode-operator
    namespace: cluster-os

---
# Source: cluster-os/templates/rbac/jupyterhub-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:jupyterhub-operator
  labels:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:jupyterhub-operator
subjects:
  - kind: ServiceAccount
    name: jupyterhub-operator
    namespace: cluster-os

---
# Source: cluster-os/templates/rbac/slurm-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:slurm-operator
  labels:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:slurm-operator
subjects:
  - kind: ServiceAccount
    name: slurm-operator
    namespace: cluster-os

---
# Source: cluster-os/templates/rbac/workspace-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:workspace-operator
  labels:
    app.kubernetes.io/name: workspace-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:workspace-operator
subjects:
  - kind: ServiceAccount
    name: workspace-operator
    namespace: cluster-os

---
# Source: cluster-os/templates/rbac/clusternode-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:clusternode-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: clusternode-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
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
# Source: cluster-os/templates/rbac/jupyterhub-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:jupyterhub-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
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
# Source: cluster-os/templates/rbac/slurm-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:slurm-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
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
# Source: cluster-os/templates/rbac/workspace-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:workspace-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: workspace-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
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
# Source: cluster-os/templates/rbac/clusternode-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:clusternode-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: clusternode-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:clusternode-operator
subjects:
  - kind: ServiceAccount
    name: clusternode-operator
    namespace: cluster-os

---
# Source: cluster-os/templates/rbac/jupyterhub-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:jupyterhub-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:jupyterhub-operator
subjects:
  - kind: ServiceAccount
    name: jupyterhub-operator
    namespace: cluster-os

---
# Source: cluster-os/templates/rbac/slurm-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:slurm-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:slurm-operator
subjects:
  - kind: ServiceAccount
    name: slurm-operator
    namespace: cluster-os

---
# Source: cluster-os/templates/rbac/workspace-operator.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:workspace-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: workspace-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:workspace-operator
subjects:
  - kind: ServiceAccount
    name: workspace-operator
    namespace: cluster-os

---
# Source: cluster-os/templates/addons/metrics-server.yaml
# clusternode-operator registers this Service as the metrics API while the pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: cluster-os-metrics-server
  namespace: kube-system
  labels:
    app.kubernetes.io/name: cluster-os-metrics-server
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  selector:
    app.kubernetes.io/name: cluster-os-metrics-server
    app.kubernetes.io/part-of: cluster-os
  ports:
    - { name: https, port: 443, targetPort: https }

---
# Source: cluster-os/templates/addons/traefik.yaml
# Every node's haproxy connects here, with the PROXY protocol.
apiVersion: v1
kind: Service
metadata:
  name: cluster-os-traefik
  namespace: kube-system
  labels:
    app.kubernetes.io/name: cluster-os-traefik
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  selector:
    app.kubernetes.io/name: cluster-os-traefik
    app.kubernetes.io/part-of: cluster-os
  ports:
    - { name: web, port: 80, targetPort: web }
    - { name: websecure, port: 443, targetPort: websecure }

---
# Source: cluster-os/templates/rbac/jupyterhub-operator.yaml
apiVersion: v1
kind: Service
metadata:
  name: jupyterhub-accounts
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  selector:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
  ports:
    - name: http
      port: 8090

---
# Source: cluster-os/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: clusternode-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: clusternode-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  selector:
    app.kubernetes.io/name: clusternode-operator
    app.kubernetes.io/part-of: cluster-os
  ports:
    - name: http
      port: 8080
      targetPort: http

---
# Source: cluster-os/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: slurm-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  selector:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
  ports:
    - name: http
      port: 8080
      targetPort: http

---
# Source: cluster-os/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: workspace-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: workspace-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  selector:
    app.kubernetes.io/name: workspace-operator
    app.kubernetes.io/part-of: cluster-os
  ports:
    - name: http
      port: 8080
      targetPort: http

---
# Source: cluster-os/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: jupyterhub-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  selector:
    app.kubernetes.io/name: jupyterhub-operator
    app.kubernetes.io/part-of: cluster-os
  ports:
    - name: http
      port: 8080
      targetPort: http

---
# Source: cluster-os/templates/service.yaml
# SLURM's REST API. slurmrestd is not a pod, so slurm-operator publishes its node in an EndpointSlice.
apiVersion: v1
kind: Service
metadata:
  name: slurmrestd
  namespace: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  ports:
    - name: http
      port: 6820

---
# Source: cluster-os/templates/addons/network-policy.yaml
# It is idle unless spec.networkPolicies of the ClusterConfiguration is Enabled.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: cluster-os-network-policy
  namespace: kube-system
  labels:
    app.kubernetes.io/name: cluster-os-network-policy
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  revisionHistoryLimit: 3
  # The program exits on a kernel that cannot enforce policies, so its pod never counts as available.
  minReadySeconds: 15
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-os-network-policy
      app.kubernetes.io/part-of: cluster-os
  template:
    metadata:
      labels:
        app.kubernetes.io/name: cluster-os-network-policy
        app.kubernetes.io/part-of: cluster-os
        app.kubernetes.io/managed-by: cluster-os
        app.kubernetes.io/version: "0.3.0"
    spec:
      serviceAccountName: cluster-os-network-policy
      priorityClassName: system-node-critical
      terminationGracePeriodSeconds: 5
      hostNetwork: true
      tolerations:
        - operator: Exists
      containers:
        - name: controller
          image: registry.local/cluster-os/addons
          imagePullPolicy: IfNotPresent
          args: [network-policy]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            # The node's own balancer, as for the operators.
            - { name: KUBERNETES_SERVICE_HOST, value: 127.0.0.1 }
            - { name: KUBERNETES_SERVICE_PORT, value: "7443" }
            - { name: CLUSTER_OS_PATIENCE, value: "1" }
          # No requests: at this priority they could evict a user's pod from a full node.
          resources:
            requests: { memory: "0" }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            seccompProfile: { type: RuntimeDefault }
            capabilities:
              drop: [ALL]
              add: [NET_ADMIN, NET_RAW]

---
# Source: cluster-os/templates/addons/metrics-server.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cluster-os-metrics-server
  namespace: kube-system
  labels:
    app.kubernetes.io/name: cluster-os-metrics-server
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  # No `replicas`, so that an administrator's `kubectl scale` outlasts an upgrade.
  revisionHistoryLimit: 3
  # clusternode-operator resumes it after the operators and JupyterHub have started.
  paused: true
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-os-metrics-server
      app.kubernetes.io/part-of: cluster-os
  template:
    metadata:
      labels:
        app.kubernetes.io/name: cluster-os-metrics-server
        app.kubernetes.io/part-of: cluster-os
        app.kubernetes.io/managed-by: cluster-os
        app.kubernetes.io/version: "0.3.0"
    spec:
      serviceAccountName: cluster-os-metrics-server
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      # A node's name must resolve to its mesh address, not through the LAN's search domain.
      dnsConfig:
        options:
          - { name: ndots, value: "0" }
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      containers:
        - name: metrics-server
          image: registry.local/cluster-os/addons
          imagePullPolicy: IfNotPresent
          args:
            - metrics-server
            - --secure-port=10250
            # With an emptyDir, `kubectl drain` would refuse to evict the pod.
            - --cert-dir=/dev/shm
            - --metric-resolution=30s
            # A kubelet presents a reloaded certificate only to clients that connect by name.
            - --kubelet-preferred-address-types=Hostname
          env:
            # Gives up a connection to a dead API server after 15 s instead of 45 s.
            - { name: HTTP2_READ_IDLE_TIMEOUT_SECONDS, value: "5" }
            - { name: HTTP2_PING_TIMEOUT_SECONDS, value: "10" }
          ports:
            - { name: https, containerPort: 10250 }
          startupProbe:
            httpGet: { path: /readyz, port: https, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          readinessProbe:
            httpGet: { path: /readyz, port: https, scheme: HTTPS }
            periodSeconds: 30
            timeoutSeconds: 10
            failureThreshold: 2
          # No requests: at this priority they could evict a user's pod from a full node.
          resources:
            requests: { memory: "0" }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]

---
# Source: cluster-os/templates/addons/traefik.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cluster-os-traefik
  namespace: kube-system
  labels:
    app.kubernetes.io/name: cluster-os-traefik
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  # clusternode-operator sets `replicas` and resumes it, so that no pod starts without an Ingress.
  paused: true
  revisionHistoryLimit: 3
  strategy:
    rollingUpdate: { maxSurge: 0, maxUnavailable: 1 }
  selector:
    matchLabels:
      app.kubernetes.io/name: cluster-os-traefik
      app.kubernetes.io/part-of: cluster-os
  template:
    metadata:
      labels:
        app.kubernetes.io/name: cluster-os-traefik
        app.kubernetes.io/part-of: cluster-os
        app.kubernetes.io/managed-by: cluster-os
        app.kubernetes.io/version: "0.3.0"
    spec:
      serviceAccountName: cluster-os-traefik
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 15
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      nodeSelector: { cluster-os.dev/traefik: installed }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: cluster-os-traefik
                  app.kubernetes.io/part-of: cluster-os
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 60 }
      volumes:
        - { name: program, hostPath: { path: /usr/lib/cluster-os/bin/traefik, type: File } }
        - { name: config, configMap: { name: cluster-os-traefik } }
      containers:
        - name: traefik
          # The program needs only this image's dynamic loader.
          image: registry.local/cluster-os/addons
          imagePullPolicy: IfNotPresent
          command: [/traefik]
          args:
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
            - --ping=true
            - --entrypoints.traefik.address=:8080
            - --entrypoints.web.address=:8000
            - --entrypoints.websecure.address=:8443
            - --entrypoints.websecure.http.tls=true
            # Only the cluster's nodes and pods can connect.
            - --entrypoints.web.proxyprotocol.insecure=true
            # The default of one minute would end a large upload.
            - --entrypoints.web.transport.respondingtimeouts.readtimeout=1h
            # Only the cluster's nodes and pods can connect.
            - --entrypoints.websecure.proxyprotocol.insecure=true
            # The default of one minute would end a large upload.
            - --entrypoints.websecure.transport.respondingtimeouts.readtimeout=1h
            - --providers.file.filename=/config/tls.yaml
            - --providers.file.watch=false
            - --providers.kubernetesingress.labelselector=cluster-os.dev/ingress=accepted
            - --providers.kubernetesingress.allowemptyservices=true
            - --providers.kubernetesingress.strictprefixmatching=true
          env:
            # Gives up a connection to a dead API server after 15 s instead of 45 s.
            - { name: HTTP2_READ_IDLE_TIMEOUT_SECONDS, value: "5" }
            - { name: HTTP2_PING_TIMEOUT_SECONDS, value: "10" }
          ports:
            - { name: web, containerPort: 8000 }
            - { name: websecure, containerPort: 8443 }
            - { name: ping, containerPort: 8080 }
          volumeMounts:
            - { name: program, mountPath: /traefik, readOnly: true }
            - { name: config, mountPath: /config, readOnly: true }
          readinessProbe:
            httpGet: { path: /ping, port: ping }
            # It responds before it has read the Ingresses.
            successThreshold: 2
            periodSeconds: 5
            timeoutSeconds: 5
          # No requests: at this priority they could evict a user's pod from a full node.
          resources:
            requests: { memory: "0" }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]

---
# Source: cluster-os/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: clusternode-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: clusternode-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
  # bootstrap and clusternode-operator lower `replicas` to the number of nodes.
  annotations:
    cluster-os.dev/max-replicas: "2"
spec:
  replicas: 2
  revisionHistoryLimit: 3
  # Each replica needs its own node, so an old pod may have to terminate before a new one can be scheduled.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: clusternode-operator
      app.kubernetes.io/part-of: cluster-os
  template:
    metadata:
      labels:
        app.kubernetes.io/name: clusternode-operator
        app.kubernetes.io/part-of: cluster-os
        app.kubernetes.io/managed-by: cluster-os
        app.kubernetes.io/version: "0.3.0"
    spec:
      serviceAccountName: clusternode-operator
      automountServiceAccountToken: true
      enableServiceLinks: false
      priorityClassName: system-cluster-critical
      # Covers the operator's shutdown: 30 s for work in progress, and then the release of its lease.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 50
              preference:
                matchExpressions:
                  - key: node-role.kubernetes.io/control-plane
                    operator: Exists
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: clusternode-operator
                  app.kubernetes.io/part-of: cluster-os
      tolerations:
        - key: node-role.kubernetes.io/control-plane
          operator: Exists
          effect: NoSchedule
        # A replica on a failed node is recreated elsewhere after this time, instead of after five minutes.
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
      containers:
        - name: operator
          image: registry.local/cluster-os/operators:0.2.0-abc
          imagePullPolicy: IfNotPresent
          # V8's defaults would spend tens of megabytes on speed that an operator does not need.
          command: [/usr/bin/node, --max-semi-space-size=1, --optimize-for-size]
          args: [/usr/lib/cluster-os/clusternode-operator.js, --log-level, info]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            # Uses the node's local balancer instead of the Service's address. The balancer detects a powered-off server within
            # seconds. The Service must wait for the endpoint's lease to expire, for a server to remove it, and for kube-proxy.
            - name: KUBERNETES_SERVICE_HOST
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: KUBERNETES_SERVICE_PORT
              value: "7443"
            - name: CLUSTER_OS_PATIENCE
              value: "1"
          ports:
            - name: http
              containerPort: 8080
          # An operator that was ready once stays ready, so it needs no readiness probe.
          startupProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 600
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 30
            timeoutSeconds: 10
            # At least a minute: the standby leads long before, and on a busy node a restart would only add to the load.
            failureThreshold: 3
          resources:
            limits:
              cpu: "1"
              memory: 192Mi
            requests:
              cpu: 20m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]

---
# Source: cluster-os/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: slurm-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: slurm-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
  # bootstrap and clusternode-operator lower `replicas` to the number of nodes.
  annotations:
    cluster-os.dev/max-replicas: "2"
spec:
  replicas: 2
  revisionHistoryLimit: 3
  # Each replica needs its own node, so an old pod may have to terminate before a new one can be scheduled.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: slurm-operator
      app.kubernetes.io/part-of: cluster-os
  template:
    metadata:
      labels:
        app.kubernetes.io/name: slurm-operator
        app.kubernetes.io/part-of: cluster-os
        app.kubernetes.io/managed-by: cluster-os
        app.kubernetes.io/version: "0.3.0"
    spec:
      serviceAccountName: slurm-operator
      automountServiceAccountToken: true
      enableServiceLinks: false
      priorityClassName: system-cluster-critical
      # Covers the operator's shutdown: 30 s for work in progress, and then the release of its lease.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 50
              preference:
                matchExpressions:
                  - key: node-role.kubernetes.io/control-plane
                    operator: Exists
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: slurm-operator
                  app.kubernetes.io/part-of: cluster-os
      tolerations:
        - key: node-role.kubernetes.io/control-plane
          operator: Exists
          effect: NoSchedule
        # A replica on a failed node is recreated elsewhere after this time, instead of after five minutes.
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
      containers:
        - name: operator
          image: registry.local/cluster-os/operators:0.2.0-abc
          imagePullPolicy: IfNotPresent
          # V8's defaults would spend tens of megabytes on speed that an operator does not need.
          command: [/usr/bin/node, --max-semi-space-size=1, --optimize-for-size]
          args: [/usr/lib/cluster-os/slurm-operator.js, --log-level, info]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            # Uses the node's local balancer instead of the Service's address. The balancer detects a powered-off server within
            # seconds. The Service must wait for the endpoint's lease to expire, for a server to remove it, and for kube-proxy.
            - name: KUBERNETES_SERVICE_HOST
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: KUBERNETES_SERVICE_PORT
              value: "7443"
            - name: CLUSTER_OS_PATIENCE
              value: "1"
          ports:
            - name: http
              containerPort: 8080
          # An operator that was ready once stays ready, so it needs no readiness probe.
          startupProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 600
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 30
            timeoutSeconds: 10
            # At least a minute: the standby leads long before, and on a busy node a restart would only add to the load.
            failureThreshold: 3
          resources:
            limits:
              cpu: "1"
              memory: 192Mi
            requests:
              cpu: 20m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]

---
# Source: cluster-os/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: workspace-operator
  namespace: cluster-os
  labels:
    app.kubernetes.io/name: workspace-operator
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
  # bootstrap and clusternode-operator lower `replicas` to the number of nodes.
  annotations:
    cluster-os.dev/max-replicas: "2"
spec:
  replicas: 2
  revisionHistoryLimit: 3
  # Each replica needs its own node, so an old pod may have to terminate before a new one can be scheduled.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: workspace-operator
      app.kubernetes.io/part-of: cluster-os
  template:
    metadata:
      labels:
        app.kubernetes.io/name: workspace-operator
        app.kubernetes.io/part-of: cluster-os
        app.kubernetes.io/managed-by: cluster-os
        app.kubernetes.io/version: "0.3.0"
    spec:
      serviceAccountName: workspace-operator
      automountServiceAccountToken: true
      enableServiceLinks: false
      priorityClassName: system-cluster-critical
      # Covers the operator's shutdown: 30 s for work in progress, and then the release of its lease.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 50
              preference:
                matchExpressions:
                  - key: node-role.kubernetes.io/control-plane
                    operator: Exists
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: workspace-operator
                  app.kubernetes.io/part-of: cluster-os
      tolerations:
        - key: node-role.kubernetes.io/control-plane
          operator: Exists
          effect: NoSchedule
        # A replica on a failed node is recreated elsewhere after this time, instead of after five minutes.
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
      containers:
        - name: operator
          image: registry.local/cluster-os/operators:0.2.0-abc
          imagePullPolicy: IfNotPresent
          # V8's defaults would spend tens of megabytes on speed that an operator does not need.
          command: [/usr/bin/node, --max-semi-space-size=1, --optimize-for-size]
          args: [/usr/lib/cluster-os/workspace-operator.js, --log-level, info]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            # Uses the node's local balancer instead of the Service's address. The balancer detects a powered-off server within
            # seconds. The Service must wait for the endpoint's lease to expire, for a server to remove it, and for kube-proxy.
            - name: KUBERNETES_SERVICE_HOST
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: KUBERNETES_SERVICE_PORT
              value: "7443"
            - name: CLUSTER_OS_PATIENCE
              value: "1"
          ports:
            - name: http
              containerPort: 8080
          # An operator that was ready once stays ready, so it needs no readiness probe.
          startupProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 600
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 30
            timeoutSeconds: 10
            # At least a minute: the standby leads long before, and on a busy node a restart would only add to the load.
            failureThreshold: 3
          resources:
            limits:
              cpu: "1"
              memory: 192Mi
            requests:
              cpu: 20m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]

---
# Source: cluster-os/templates/pod-disruption-budget.yaml
# A drain takes one replica at a time.

---
# Source: cluster-os/templates/service.yaml
# Health and metrics of each operator.

---
# Source: cluster-os/templates/addons/network-policy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-network-policy
  labels:
    app.kubernetes.io/name: cluster-os-network-policy
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  failurePolicy: Ignore
  paramKind: { apiVersion: cluster-os.dev/v1alpha1, kind: ClusterConfiguration }
  matchConstraints:
    resourceRules:
      - apiGroups: [networking.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [networkpolicies]
  variables:
    - name: conditions
      expression: params.?status.?conditions.orValue([]).filter(c, c.type == "NetworkPoliciesEnforced")
  validations:
    - expression: variables.conditions.exists(c, c.status == "True")
      messageExpression: string(variables.conditions[0].message)
      message: NetworkPolicies are not enforced yet, because the cluster is starting.

---
# Source: cluster-os/templates/admission-policies.yaml
# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-node-agents
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - cluster-os.dev
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - clusternodes
          - clusternodes/status
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - leases
  matchConditions:
    - name: who
      expression: '"cluster-os:node-agents" in request.userInfo.groups'
  validations:
    - expression: request.resource.resource != "clusternodes" || (request.name == request.userInfo.username.replace("cluster-os:node:", "", 1))
      message: a node-agent may write only its own ClusterNode
    - expression: request.resource.resource != "leases" || (request.namespace == "cluster-os" && (request.name == request.userInfo.username.replace("cluster-os:node:", "node-", 1) || request.name == "slurm-default-controller" && request.operation == "UPDATE" && oldObject.?spec.?holderIdentity.orValue("") == request.userInfo.username.replace("cluster-os:node:", "", 1) && object.?spec.?holderIdentity.orValue("") in [request.userInfo.username.replace("cluster-os:node:", "", 1), ""] && object.?spec.?leaseTransitions == oldObject.?spec.?leaseTransitions && object.?spec.?leaseDurationSeconds.orValue(0) <= 60 && object.metadata.?annotations == oldObject.metadata.?annotations))
      message: a node-agent may write only its own Lease, and the SLURM controller's Lease while it holds that
    - expression: request.resource.resource != "clusternodes" || request.?subResource.orValue("") == "status"
      message: a node-agent may write only the status of its ClusterNode
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "Ready") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "Ready")
      message: node-agent may not write the condition Ready
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "SpecApplied") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "SpecApplied")
      message: node-agent may not write the condition SpecApplied
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "Member") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "Member")
      message: node-agent may not write the condition Member
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "IdentityVerified") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "IdentityVerified")
      message: node-agent may not write the condition IdentityVerified
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "RootKeysExposed") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "RootKeysExposed")
      message: node-agent may not write the condition RootKeysExposed

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-clusternode-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - rbac.authorization.k8s.io
        apiVersions:
          - "*"
        operations:
          - DELETE
        resources:
          - clusterroles
          - clusterrolebindings
          - roles
          - rolebindings
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - DELETE
        resources:
          - leases
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - configmaps
      - apiGroups:
          - cluster-os.dev
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - clusternodes
          - clusternodes/status
      - apiGroups:
          - apps
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - deployments
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:clusternode-operator"
  validations:
    - expression: request.resource.resource != "deployments" || dyn(object).spec.template == dyn(oldObject).spec.template
      message: clusternode-operator may not change the pods of a Deployment
    - expression: request.resource.group != "rbac.authorization.k8s.io" || request.name.startsWith("cluster-os:node:")
      message: clusternode-operator may delete only the RBAC objects of node-agents
    - expression: request.resource.resource != "leases" || request.name.startsWith("node-")
      message: clusternode-operator may delete only the Leases of node-agents
    - expression: request.resource.resource != "configmaps" || request.name.matches("^node-index-[0-9]+$") || request.name == "ingress-routes"
      message: clusternode-operator may update only the ConfigMaps of node indexes and Ingress routes
    - expression: request.resource.resource != "clusternodes" || object.?spec == oldObject.?spec
      message: clusternode-operator may not change a ClusterNode's spec
    - expression: request.?subResource.orValue("") != "status" || (object.?status.?conditions.orValue([]).filter(c, !(c.type in ["Ready","SpecApplied"])) == oldObject.?status.?conditions.orValue([]).filter(c, !(c.type in ["Ready","SpecApplied"])) && object.?status.?nodeID == oldObject.?status.?nodeID && object.?status.?roles == oldObject.?status.?roles)
      message: in a ClusterNode's status, clusternode-operator may write only the conditions Ready and SpecApplied

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-revoked-nodes
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
      - apiGroups:
          - "*"
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - "*/*"
  matchConditions:
    - name: who
      expression: '["system:nodes","cluster-os:node-agents","cluster-os:servers"].exists(group, group in request.userInfo.groups)'
  validations:
    - expression: '!(request.userInfo.username in ["system:node:" + params.metadata.labels["cluster-os.dev/revoked"], "cluster-os:node:" + params.metadata.labels["cluster-os.dev/revoked"], "cluster-os:server:" + params.metadata.labels["cluster-os.dev/revoked"]])'
      message: this node is revoked

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-records
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - DELETE
        resources:
          - configmaps
  matchConditions:
    - name: who
      expression: request.namespace == "cluster-os"
  validations:
    - expression: '!["audit-", "node-revoked-"].exists(prefix, oldObject.metadata.name.startsWith(prefix))'
      message: audit log entries and revocations are permanent

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-dissolving
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
      - apiGroups:
          - "*"
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - "*"
  matchConditions:
    - name: who
      expression: '!(request.userInfo.username in ["system:apiserver","system:kube-controller-manager","system:kube-scheduler"]) && !request.userInfo.groups.exists(group, group in ["system:nodes","system:bootstrappers","cluster-os:servers","cluster-os:node-agents","system:serviceaccounts:kube-system","system:serviceaccounts:kube-public","system:serviceaccounts:kube-node-lease","system:serviceaccounts:cluster-os"]) && !(request.?namespace.orValue("") in ["kube-system","kube-public","kube-node-lease","cluster-os"])'
  validations:
    - expression: "false"
      message: "this cluster was empty and is dissolving into another one with the same join key; its nodes join that cluster in a few minutes: repeat the request there"

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-reserved-ports
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - services
  matchConditions:
    - name: who
      expression: object.spec.type == "LoadBalancer" && oldObject.?status.?conditions.orValue([]).exists(c, c.type == "LanPortsAssigned" && c.status == "True")
  validations:
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 22 && p.port <= 22) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 22 && p.port <= 22)'
      message: port 22/tcp is reserved for SSH; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 68 && p.port <= 68) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 68 && p.port <= 68)'
      message: port 68/udp is reserved for DHCP; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 5353 && p.port <= 5353) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 5353 && p.port <= 5353)'
      message: port 5353/udp is reserved for mDNS; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 8686 && p.port <= 8686) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 8686 && p.port <= 8686)'
      message: port 8686/tcp is reserved for gossip; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 8686 && p.port <= 8686) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 8686 && p.port <= 8686)'
      message: port 8686/udp is reserved for gossip; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 51820 && p.port <= 51820) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 51820 && p.port <= 51820)'
      message: port 51820/udp is reserved for WireGuard; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 16443 && p.port <= 16443) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 16443 && p.port <= 16443)'
      message: port 16443/tcp is reserved for the Kubernetes API; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 61000 && p.port <= 61999) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 61000 && p.port <= 61999)'
      message: port 61000-61999/tcp is reserved for MPI; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 296 && p.port <= 296) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 296 && p.port <= 296)'
      message: port 296/tcp is reserved for network boot; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 67 && p.port <= 67) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 67 && p.port <= 67)'
      message: port 67/udp is reserved for network boot; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 69 && p.port <= 69) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 69 && p.port <= 69)'
      message: port 69/udp is reserved for network boot; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 4011 && p.port <= 4011) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 4011 && p.port <= 4011)'
      message: port 4011/udp is reserved for network boot; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 80 && p.port <= 80) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 80 && p.port <= 80)'
      message: port 80/tcp is reserved for JupyterHub; choose another port, or recreate the Service if no node has JupyterHub
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 443 && p.port <= 443) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 443 && p.port <= 443)'
      message: port 443/tcp is reserved for JupyterHub; choose another port, or recreate the Service if no node has JupyterHub

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-workspace-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - leases
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - secrets
          - configmaps
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - DELETE
        resources:
          - persistentvolumes
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:workspace-operator"
  validations:
    - expression: request.resource.resource != "leases" || (request.name in ["workspace-operator"])
      message: workspace-operator creates only its own Lease
    - expression: request.resource.resource != "secrets" || (request.name in ["user-accounts","user-passwords","user-seed","storage-state"] || request.name.startsWith("storage-node-") || request.name.startsWith("storage-recovery-"))
      message: workspace-operator writes only the Secrets of users and storage
    - expression: request.resource.resource != "secrets" || (object == null || object.type == "Opaque")
      message: workspace-operator writes only Secrets of type Opaque
    - expression: request.resource.resource != "configmaps" || (request.name in ["user-ids","storage-directories","software-environments"])
      message: workspace-operator writes only the ConfigMaps of users, storage and environments
    - expression: 'request.resource.resource != "persistentvolumes" || ((object == null ? oldObject : object).?spec.?hostPath.?path.orValue("").matches("^(/srv/cluster-os/volumes/|/run/cluster-os-environments/volumes/[0-9a-f]{16}/root$)"))'
      message: workspace-operator creates and deletes only volumes in the shared file system or of environments
    - expression: object == null || !object.metadata.?labels.orValue({}).exists(label, label in ["cluster-os.dev/join-key","cluster-os.dev/revoked","cluster-os.dev/audit","cluster-os.dev/frozen"])
      message: workspace-operator does not set the labels of the servers' objects

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-slurm-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - leases
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - secrets
      - apiGroups:
          - discovery.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - endpointslices
      - apiGroups:
          - cluster-os.dev
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - slurmclusters
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:slurm-operator"
  validations:
    - expression: request.resource.resource != "leases" || (request.namespace == "cluster-os" && request.name in ["slurm-operator","slurm-default-controller"])
      message: slurm-operator may create only its own Lease and the controller's
    - expression: 'request.resource.resource != "secrets" || (request.namespace == "cluster-os" && request.name == "slurm-default-munge" && object.type == "Opaque" || object.type == "cluster-os.dev/slurm-token" && object.metadata.?ownerReferences.orValue([]).exists(owner, owner.apiVersion == "cluster-os.dev/v1alpha1" && owner.kind == "SlurmToken" && owner.name == request.name) && object.?data.orValue({}).all(entry, entry in ["SLURM_JWT","SLURM_USER_NAME","SLURMRESTD_URL"]) && object.metadata.?labels.orValue({}).all(mark, mark in ["app.kubernetes.io/managed-by"] || mark in (oldObject == null ? {} : oldObject.metadata.?labels.orValue({}))) && object.metadata.?annotations.orValue({}).all(mark, mark in [] || mark in (oldObject == null ? {} : oldObject.metadata.?annotations.orValue({}))))'
      message: slurm-operator may write only the Secrets of SLURM's keys and of SlurmTokens
    - expression: request.resource.resource != "endpointslices" || (object.metadata.?labels.orValue({}).exists(label, label == "kubernetes.io/service-name") && object.metadata.labels["kubernetes.io/service-name"] == "slurmrestd" && object.?ports.orValue([]).all(port, port.?port.orValue(0) == 6820))
      message: slurm-operator may write only the EndpointSlice of its own Service
    - expression: request.resource.resource != "slurmclusters" || (object.?spec.?users.orValue([]).size() == 0 && object.?spec.?extraConfiguration.orValue([]).size() == 0)
      message: slurm-operator may create only the default SlurmCluster

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-placeholders
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - pods
          - pods/resize
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:slurm-operator" || (request.operation == "CREATE" && object.spec.?priorityClassName.orValue("") == "cluster-os-placeholder")
  validations:
    - expression: request.userInfo.username == "system:serviceaccount:cluster-os:slurm-operator"
      message: the priority class cluster-os-placeholder is reserved for slurm-operator; remove priorityClassName
    - expression: (request.namespace == "cluster-os" && request.name.startsWith("slurm-share-") && (object == null || (!has(object.spec.volumes) && !has(object.spec.initContainers) && !has(object.spec.hostNetwork) && !has(object.spec.hostPID) && !has(object.spec.hostIPC) && !has(object.spec.resourceClaims) && object.spec.containers.all(c, c.image == "registry.local/pause:3.10.1" && !has(c.command) && !has(c.args) && !has(c.env) && !has(c.envFrom) && !has(c.ports) && !has(c.lifecycle) && !has(c.securityContext) && !has(c.livenessProbe) && !has(c.readinessProbe) && !has(c.startupProbe)) && object.metadata.?labels.orValue({}).all(label, label in ["app.kubernetes.io/managed-by","cluster-os.dev/placeholder"] || label.startsWith("topology.") || (oldObject != null && label in oldObject.metadata.?labels.orValue({})))))) || (request.operation == "UPDATE" && oldObject.spec.?schedulingGates.orValue([]).map(gate, gate.name) == ["cluster-os.dev/loan"] && dyn(object.spec).all(key, key in ["schedulingGates"] || (key in dyn(object.spec) && key in dyn(oldObject.spec) && dyn(object.spec)[key] == dyn(oldObject.spec)[key])) && dyn(oldObject.spec).all(key, key in ["schedulingGates"] || (key in dyn(object.spec) && key in dyn(oldObject.spec) && dyn(object.spec)[key] == dyn(oldObject.spec)[key])) && dyn(object.metadata).all(key, key in ["managedFields","generation"] || (key in dyn(object.metadata) && key in dyn(oldObject.metadata) && dyn(object.metadata)[key] == dyn(oldObject.metadata)[key])) && dyn(oldObject.metadata).all(key, key in ["managedFields","generation"] || (key in dyn(object.metadata) && key in dyn(oldObject.metadata) && dyn(object.metadata)[key] == dyn(oldObject.metadata)[key])))
      message: slurm-operator may write only placeholder pods, and remove its scheduling gate from others

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-services
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/user
          operator: Exists
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - services
  matchConditions:
    - name: who
      expression: "true"
  validations:
    - expression: "!has(object.spec.externalIPs) || size(object.spec.externalIPs) == 0"
      message: externalIPs are not allowed in a user's namespace, because they divert other traffic; use type LoadBalancer

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-pods
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/user
          operator: Exists
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - pods
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - pods/ephemeralcontainers
  matchConditions:
    - name: who
      expression: "true"
  validations:
    - expression: "!has(object.spec.volumes) || object.spec.volumes.all(v, has(v.configMap) || has(v.downwardAPI) || has(v.emptyDir) || has(v.ephemeral) || has(v.persistentVolumeClaim) || has(v.projected) || has(v.secret))"
      message: "a user's namespace allows only these volume types: configMap, downwardAPI, emptyDir, ephemeral, persistentVolumeClaim, projected, secret"
    - expression: '!object.spec.?priorityClassName.orValue("").startsWith("system-")'
      message: system priority classes are not allowed in a user's namespace, because they evict other pods; remove priorityClassName
    - expression: int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) >= 1000 && int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) <= 59999
      message: this namespace has no valid annotation cluster-os.dev/uid yet; try again in a minute, or ask an administrator to check that its ClusterUser exists and workspace-operator runs
    - expression: '!(request.operation == "CREATE") || (object.spec.?securityContext.?runAsUser.orValue(0) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && object.spec.?securityContext.?runAsGroup.orValue(0) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")))'
      message: a pod in a user's namespace must run as that user; set runAsUser and runAsGroup in spec.securityContext to the owner's UID
      messageExpression: "\"a pod in a user's namespace must run as that user; set runAsUser and runAsGroup in spec.securityContext to \" + string(int(namespaceObject.metadata.?annotations[?\"cluster-os.dev/uid\"].orValue(\"0\"))) + \"\""
    - expression: object.spec.?containers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?containers.orValue([]).exists(old, old.name == c.name)) || (c.?securityContext.?runAsUser.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && c.?securityContext.?runAsGroup.orValue(object.spec.?securityContext.?runAsGroup.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")))) && object.spec.?initContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?initContainers.orValue([]).exists(old, old.name == c.name)) || (c.?securityContext.?runAsUser.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && c.?securityContext.?runAsGroup.orValue(object.spec.?securityContext.?runAsGroup.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")))) && object.spec.?ephemeralContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?ephemeralContainers.orValue([]).exists(old, old.name == c.name)) || (c.?securityContext.?runAsUser.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && c.?securityContext.?runAsGroup.orValue(object.spec.?securityContext.?runAsGroup.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0"))))
      message: a container in a user's namespace must run as that user; set runAsUser and runAsGroup in its securityContext to the owner's UID
      messageExpression: "\"a container in a user's namespace must run as that user; set runAsUser and runAsGroup in its securityContext to \" + string(int(namespaceObject.metadata.?annotations[?\"cluster-os.dev/uid\"].orValue(\"0\"))) + \"\""
    - expression: object.spec.?securityContext.?fsGroup.orValue(int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0"))) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && object.spec.?securityContext.?supplementalGroups.orValue([]).all(gid, gid == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) || gid == 60999)
      message: a pod in a user's namespace may have only that user's group; remove fsGroup or set it to the owner's UID, and set supplementalGroups to [60999]
      messageExpression: "\"a pod in a user's namespace may have only that user's group; remove fsGroup or set it to \" + string(int(namespaceObject.metadata.?annotations[?\"cluster-os.dev/uid\"].orValue(\"0\"))) + \", and set supplementalGroups to [60999]\""
    - expression: '!(request.operation == "CREATE" && !(60999 in object.spec.?securityContext.?supplementalGroups.orValue([])))'
      message: a pod in a user's namespace may not take groups from its image; set spec.securityContext.supplementalGroups to [60999], which removes them
    - expression: object.spec.?containers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?containers.orValue([]).exists(old, old.name == c.name)) || ("ALL" in c.?securityContext.?capabilities.?drop.orValue([]) && size(c.?securityContext.?capabilities.?add.orValue([])) == 0)) && object.spec.?initContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?initContainers.orValue([]).exists(old, old.name == c.name)) || ("ALL" in c.?securityContext.?capabilities.?drop.orValue([]) && size(c.?securityContext.?capabilities.?add.orValue([])) == 0)) && object.spec.?ephemeralContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?ephemeralContainers.orValue([]).exists(old, old.name == c.name)) || ("ALL" in c.?securityContext.?capabilities.?drop.orValue([]) && size(c.?securityContext.?capabilities.?add.orValue([])) == 0))
      message: a container in a user's namespace may have no capabilities; set securityContext.capabilities.drop to [ALL], and remove capabilities.add
    - expression: object.spec.?containers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?containers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?allowPrivilegeEscalation.orValue(true))) && object.spec.?initContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?initContainers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?allowPrivilegeEscalation.orValue(true))) && object.spec.?ephemeralContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?ephemeralContainers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?allowPrivilegeEscalation.orValue(true)))
      message: a container in a user's namespace may not gain privileges; set securityContext.allowPrivilegeEscalation to false
    - expression: object.spec.?containers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?containers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?readOnlyRootFilesystem.orValue(false))) && object.spec.?initContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?initContainers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?readOnlyRootFilesystem.orValue(false))) && object.spec.?ephemeralContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?ephemeralContainers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?readOnlyRootFilesystem.orValue(false)))
      message: a container in a user's namespace may not have a read-only root; remove securityContext.readOnlyRootFilesystem

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-jobs
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/user
          operator: Exists
    resourceRules:
      - apiGroups:
          - batch
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - jobs
  matchConditions:
    - name: who
      expression: "true"
  validations:
    - expression: namespaceObject.metadata.?annotations[?"cluster-os.dev/user-disabled"].orValue("") != "true"
      message: the user of this namespace is disabled or removed, so no new Job starts; enable the user, or use another namespace

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-access
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - DELETE
        resources:
          - namespaces
          - serviceaccounts
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - namespaces
      - apiGroups:
          - rbac.authorization.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - DELETE
        resources:
          - rolebindings
          - clusterrolebindings
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:workspace-operator"
  validations:
    - expression: '"cluster-os.dev/user" in (object == null ? oldObject : object).metadata.?labels.orValue({})'
      message: workspace-operator manages only the access of users
    - expression: request.resource.resource != "namespaces" || request.operation == "UPDATE" || (request.name.startsWith("user-") && object.metadata.labels["pod-security.kubernetes.io/enforce"] == "baseline")
      message: workspace-operator creates only users' namespaces, at the baseline level
    - expression: request.operation != "UPDATE" || (object.metadata.?labels == oldObject.metadata.?labels && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers && object.metadata.?annotations.orValue({}).all(key, key in ["cluster-os.dev/uid", "cluster-os.dev/user-disabled", "cluster-os.dev/default-limits"] || oldObject.metadata.?annotations[?key] == object.metadata.?annotations[?key]) && oldObject.metadata.?annotations.orValue({}).all(key, key in ["cluster-os.dev/uid", "cluster-os.dev/user-disabled", "cluster-os.dev/default-limits"] || object.metadata.?annotations[?key] == oldObject.metadata.?annotations[?key]))
      message: workspace-operator changes only the UID, the lock and the default limits of a user's namespace
    - expression: object == null || !has(dyn(object).subjects) || dyn(object).subjects.all(s, s.kind == "ServiceAccount" && s.namespace == "cluster-os-users")
      message: workspace-operator grants roles only to users

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-limits
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - resourcequotas
          - limitranges
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:workspace-operator"
  validations:
    - expression: request.name == "cluster-os" && "cluster-os.dev/user" in namespaceObject.metadata.?labels.orValue({})
      message: workspace-operator manages only the default limits of users' namespaces

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-storage-recovery
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - secrets
  matchConditions:
    - name: who
      expression: '"cluster-os:node-agents" in request.userInfo.groups'
  validations:
    - expression: object.metadata.?labels == oldObject.metadata.?labels && object.metadata.?annotations == oldObject.metadata.?annotations && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers && object.?data.orValue({}).all(entry, entry == "data.json")
      message: a node-agent may write only the entry data.json of its storage recovery Secret

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-notebook-pods
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/notebooks
          operator: Exists
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - pods
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:jupyterhub:hub"
  validations:
    - expression: object.spec.?securityContext.?runAsUser.orValue(0) >= 1000 && object.spec.?securityContext.?runAsUser.orValue(0) <= 59999 && object.spec.securityContext.?runAsGroup.orValue(0) == object.spec.?securityContext.?runAsUser.orValue(0) && !object.spec.securityContext.?fsGroup.hasValue() && object.spec.containers.all(c, c.?securityContext.?runAsUser.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == object.spec.?securityContext.?runAsUser.orValue(0) && c.?securityContext.?runAsGroup.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == object.spec.?securityContext.?runAsUser.orValue(0))
      message: a notebook pod must run with one user's UID and GID, and no fsGroup
    - expression: object.spec.containers.all(c, !c.?securityContext.?allowPrivilegeEscalation.orValue(true) && !c.securityContext.?privileged.orValue(false) && "ALL" in c.securityContext.?capabilities.?drop.orValue([]) && !c.securityContext.capabilities.?add.hasValue())
      message: a notebook pod must drop all capabilities and forbid privilege escalation
    - expression: object.spec.?securityContext.?seccompProfile.?type.orValue("") == "RuntimeDefault" && !object.spec.securityContext.?appArmorProfile.hasValue() && !object.spec.securityContext.?seLinuxOptions.hasValue() && !object.spec.securityContext.?sysctls.hasValue() && object.spec.containers.all(c, !c.?securityContext.?seccompProfile.hasValue() && !c.?securityContext.?appArmorProfile.hasValue() && !c.?securityContext.?seLinuxOptions.hasValue() && !c.?securityContext.?procMount.hasValue()) && !object.metadata.?annotations.orValue({}).exists(name, name.startsWith("container.apparmor."))
      message: a notebook pod must keep the runtime's default confinement
    - expression: '!object.spec.?hostNetwork.orValue(false) && !object.spec.?hostPID.orValue(false) && !object.spec.?hostIPC.orValue(false) && !object.spec.?initContainers.hasValue() && !object.spec.?nodeName.hasValue() && !object.spec.?resourceClaims.hasValue() && !object.spec.?priorityClassName.orValue("").startsWith("system-") && object.spec.containers.all(c, c.?ports.orValue([]).all(port, port.?hostPort.orValue(0) == 0))'
      message: a notebook pod must not use the host's namespaces or ports, init containers, a node name, resource claims or a system priority
    - expression: object.spec.containers.all(c, !c.?livenessProbe.hasValue() && !c.?readinessProbe.hasValue() && !c.?startupProbe.hasValue() && !c.?lifecycle.?postStart.hasValue() && !c.?lifecycle.?preStop.hasValue())
      message: a notebook pod must not have probes or lifecycle hooks
    - expression: "!object.spec.?automountServiceAccountToken.orValue(true) && object.spec.containers.all(c, !c.?envFrom.hasValue() && c.?env.orValue([]).all(variable, !variable.?valueFrom.?secretKeyRef.hasValue() && !variable.?valueFrom.?configMapKeyRef.hasValue()))"
      message: a notebook pod must not get a service account token, Secrets or ConfigMaps
    - expression: object.spec.?volumes.orValue([]).all(v, has(v.emptyDir) || has(v.downwardAPI) || v.?hostPath.?path.orValue("") in ["/home","/shared","/nas","/opt/cluster-os","/usr/lib/cluster-os/jupyter"])
      message: a notebook pod may mount only emptyDir, downwardAPI and the host paths /home, /shared, /nas, /opt/cluster-os, /usr/lib/cluster-os/jupyter
    - expression: object.spec.containers.all(c, !c.?securityContext.?readOnlyRootFilesystem.orValue(false))
      message: a notebook pod must not have a read-only root
    - expression: object.spec.containers.all(c, c.?volumeMounts.orValue([]).exists(m, m.name == "account" && m.mountPath == "/etc/group" && m.?subPath.orValue("") == "group")) && object.spec.?volumes.orValue([]).exists(v, v.name == "account" && v.?downwardAPI.?items.orValue([]).map(item, item.path + " " + item.?fieldRef.?fieldPath.orValue("")) == ["passwd metadata.annotations['cluster-os.dev/passwd']","group metadata.annotations['cluster-os.dev/group']"]) && object.metadata.?annotations[?"cluster-os.dev/group"].orValue("").startsWith("root:x:0:\nnogroup:x:65534:\n") && object.metadata.?annotations[?"cluster-os.dev/group"].orValue("").substring(27).split("\n").all(line, line == "" || (line.matches("^[^:]+:x:[0-9]+:[^:]*$") && line.split(":")[2] in ([object.spec.?securityContext.?runAsUser.orValue(0)] + object.spec.?securityContext.?supplementalGroups.orValue([])).map(gid, string(gid))))
      message: a notebook pod must mount the hub's /etc/group, with only the pod's own groups

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-notebook-users
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/notebooks
          operator: Exists
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - pods
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:jupyterhub:hub"
  validations:
    - expression: string(object.spec.?securityContext.?runAsUser.orValue(0)) in params.?data.?uids.orValue("").split(" ")
      message: a notebook pod must run with the UID of an enabled ClusterUser
    - expression: object.spec.?securityContext.?supplementalGroups.orValue([]).all(gid, string(gid) in params.?data[?("groups." + string(object.spec.?securityContext.?runAsUser.orValue(0)))].orValue("").split(" "))
      message: a notebook pod may have only the groups that its user is a member of

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-jupyterhub-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - namespaces
          - secrets
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - leases
      - apiGroups:
          - rbac.authorization.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - rolebindings
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:jupyterhub-operator"
  validations:
    - expression: request.resource.resource != "namespaces" || (request.name == "jupyterhub")
      message: jupyterhub-operator creates only the namespace jupyterhub
    - expression: request.resource.resource != "rolebindings" || (request.namespace == "jupyterhub")
      message: jupyterhub-operator binds roles only in the namespace jupyterhub
    - expression: request.resource.resource != "leases" || (request.name == "jupyterhub-operator")
      message: jupyterhub-operator creates only its own Lease
    - expression: request.resource.resource != "secrets" || (request.namespace == "jupyterhub" || (request.name in ["user-passwords","password-links","jupyterhub-setup","jupyter-ca","jupyter-front-door"] && object.type in ["Opaque", "kubernetes.io/tls"]))
      message: jupyterhub-operator creates only the Secrets of passwords and certificates

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-ingresses
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/user
          operator: Exists
    resourceRules:
      - apiGroups:
          - networking.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - ingresses
  matchConditions:
    - name: who
      expression: object.metadata.?labels[?"cluster-os.dev/ingress"].orValue("") != ""
  validations:
    - expression: namespaceObject.metadata.?labels[?"cluster-os.dev/ingress"].orValue("") == "allowed" || authorizer.group("").resource("namespaces").check("patch").allowed()
      message: the label cluster-os.dev/ingress needs an administrator's permission for this namespace; remove the label

---
# Source: cluster-os/templates/addons/network-policy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-network-policy
  labels:
    app.kubernetes.io/name: cluster-os-network-policy
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
    app.kubernetes.io/version: "0.3.0"
spec:
  policyName: cluster-os-network-policy
  validationActions: [Warn]
  paramRef: { name: cluster, parameterNotFoundAction: Allow }

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-node-agents
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-node-agents
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-clusternode-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-clusternode-operator
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-revoked-nodes
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-revoked-nodes
  validationActions:
    - Deny
  paramRef:
    namespace: cluster-os
    selector:
      matchExpressions:
        - key: cluster-os.dev/revoked
          operator: Exists
    parameterNotFoundAction: Allow

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-records
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-records
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-dissolving
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-dissolving
  validationActions:
    - Deny
  paramRef:
    namespace: cluster-os
    selector:
      matchExpressions:
        - key: cluster-os.dev/frozen
          operator: Exists
    parameterNotFoundAction: Allow

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-reserved-ports
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-reserved-ports
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-workspace-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-workspace-operator
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-slurm-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-slurm-operator
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-placeholders
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-placeholders
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-services
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-services
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-pods
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-pods
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-jobs
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-jobs
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-access
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-access
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-limits
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-limits
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-storage-recovery
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-storage-recovery
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-notebook-pods
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-notebook-pods
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-notebook-users
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-notebook-users
  validationActions:
    - Deny
  paramRef:
    namespace: cluster-os
    selector:
      matchExpressions:
        - key: cluster-os.dev/jupyterhub-users
          operator: Exists
    parameterNotFoundAction: Allow

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-jupyterhub-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-jupyterhub-operator
  validationActions:
    - Deny

---
# Source: cluster-os/templates/admission-policies.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-ingresses
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-ingresses
  validationActions:
    - Deny
