apiVersion: v1
kind: ConfigMap
metadata:
  name: node-index-7
  namespace: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
    cluster-os.dev/index: "7"
    cluster-os.dev/node-id: 0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a
data:
  nodeID: ed25519:0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a
immutable: true
---
apiVersion: cluster-os.dev/v1alpha1
kind: ClusterNode
metadata:
  name: n-mfzwizltoq
  labels:
    app.kubernetes.io/managed-by: cluster-os
  annotations:
    cluster-os.dev/apply-roles: "true"
  finalizers:
    - cluster-os.dev/clusternode
spec: {}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: node-n-mfzwizltoq
  namespace: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  holderIdentity: n-mfzwizltoq
  leaseDurationSeconds: 15
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:node:n-mfzwizltoq
  labels:
    app.kubernetes.io/managed-by: cluster-os
rules:
  - apiGroups:
      - cluster-os.dev
    resources:
      - clusternodes
    resourceNames:
      - n-mfzwizltoq
    verbs:
      - get
  - apiGroups:
      - cluster-os.dev
    resources:
      - clusternodes/status
    resourceNames:
      - n-mfzwizltoq
    verbs:
      - get
      - patch
      - update
  - apiGroups:
      - cluster-os.dev
    resources:
      - slurmclusters
    resourceNames:
      - default
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - cluster-os.dev
    resources:
      - clusterconfigurations
    resourceNames:
      - cluster
    verbs:
      - get
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:node:n-mfzwizltoq
  labels:
    app.kubernetes.io/managed-by: cluster-os
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:node:n-mfzwizltoq
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: User
    name: cluster-os:node:n-mfzwizltoq
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:node:n-mfzwizltoq
  namespace: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
rules:
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - node-n-mfzwizltoq
    verbs:
      - get
      - patch
      - update
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - slurm-default-controller
    verbs:
      - get
      - list
      - watch
      - update
  - apiGroups:
      - ""
    resources:
      - pods
    resourceNames:
      - slurm-share-n-mfzwizltoq
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - slurm-default-config
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - slurm-default-munge
      - slurm-default-database
      - slurm-default-mail
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - user-accounts
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - storage-directories
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - storage-node-n-mfzwizltoq
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - storage-recovery-n-mfzwizltoq
    verbs:
      - get
      - list
      - watch
      - update
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - jupyter-front-door
      - jupyterhub-setup
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - software-environments
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - ingress-routes
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - mounts
    verbs:
      - get
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:node:n-mfzwizltoq
  namespace: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:node:n-mfzwizltoq
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: User
    name: cluster-os:node:n-mfzwizltoq
