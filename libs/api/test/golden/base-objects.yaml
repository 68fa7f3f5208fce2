apiVersion: v1
kind: Namespace
metadata:
  name: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:servers
  labels:
    app.kubernetes.io/managed-by: cluster-os
rules:
  - apiGroups:
      - cluster-os.dev
    resources:
      - clusternodes
      - clusternodes/status
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - cluster-os.dev
    resources:
      - clusterconfigurations
    verbs:
      - get
      - list
      - watch
      - create
  - apiGroups:
      - cluster-os.dev
    resources:
      - clusterconfigurations/status
    verbs:
      - patch
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    verbs:
      - list
  - apiGroups:
      - cluster-os.dev
    resources:
      - jupyterhubs
      - sharedfilesystems
    verbs:
      - get
  - apiGroups:
      - cluster-os.dev
    resources:
      - jupyterhubs/status
      - sharedfilesystems/status
      - slurmclusters/status
    verbs:
      - patch
  - apiGroups:
      - ""
    resources:
      - nodes
    verbs:
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - certificates.k8s.io
    resources:
      - certificatesigningrequests
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - certificates.k8s.io
    resources:
      - certificatesigningrequests/approval
    verbs:
      - update
  - apiGroups:
      - certificates.k8s.io
    resources:
      - signers
    resourceNames:
      - kubernetes.io/kube-apiserver-client
      - kubernetes.io/kubelet-serving
    verbs:
      - approve
  - apiGroups:
      - rbac.authorization.k8s.io
    resources:
      - clusterroles
      - clusterrolebindings
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - cluster-os.dev
    resources:
      - slurmclusters
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - cluster-os.dev
    resources:
      - clusterconfigurations
    verbs:
      - get
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:servers
  labels:
    app.kubernetes.io/managed-by: cluster-os
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:servers
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: cluster-os:servers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:servers
  namespace: default
  labels:
    app.kubernetes.io/managed-by: cluster-os
rules:
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:servers
  namespace: default
  labels:
    app.kubernetes.io/managed-by: cluster-os
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:servers
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: cluster-os:servers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:servers
  namespace: kube-system
  labels:
    app.kubernetes.io/managed-by: cluster-os
rules:
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - coredns
    verbs:
      - get
      - list
      - watch
      - update
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - list
      - patch
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - cluster-os-backup
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:servers
  namespace: kube-system
  labels:
    app.kubernetes.io/managed-by: cluster-os
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:servers
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: cluster-os:servers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:servers
  namespace: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
rules:
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - get
      - list
      - watch
      - create
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - rbac.authorization.k8s.io
    resources:
      - roles
      - rolebindings
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - get
      - list
      - watch
      - update
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - get
      - list
      - watch
      - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:servers
  namespace: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:servers
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: cluster-os:servers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:kubelets
  labels:
    app.kubernetes.io/managed-by: cluster-os
rules:
  - apiGroups:
      - cluster-os.dev
    resources:
      - sharedfilesystems
    resourceNames:
      - default
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: cluster-os:kubelets
  labels:
    app.kubernetes.io/managed-by: cluster-os
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cluster-os:kubelets
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:nodes
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-os:kubelets
  namespace: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
rules:
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - netboot-digests
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-os:kubelets
  namespace: cluster-os
  labels:
    app.kubernetes.io/managed-by: cluster-os
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-os:kubelets
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:nodes
