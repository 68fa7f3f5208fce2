{{- $it := dict "name" "cluster-os-metrics-server" "root" $ }}
{{ include "cluster-os.addonAccount" $it }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:metrics-server
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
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
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:metrics-reader
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [metrics.k8s.io]
    resources: [nodes, pods]
    verbs: [get, list]
---
# clusternode-operator registers this Service as the metrics API while the pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $it.name }}
  namespace: kube-system
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
spec:
  selector: {{- include "cluster-os.selector" $it | nindent 4 }}
  ports:
    - { name: https, port: 443, targetPort: https }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $it.name }}
  namespace: kube-system
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
spec:
  # No `replicas`, so that an administrator's `kubectl scale` outlasts an upgrade.
  revisionHistoryLimit: 3
  # clusternode-operator resumes it after the operators and JupyterHub have started.
  paused: true
  selector:
    matchLabels: {{- include "cluster-os.selector" $it | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cluster-os.labels" $it | nindent 8 }}
    spec:
      serviceAccountName: {{ $it.name }}
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 5
      securityContext: {{- include "cluster-os.podSecurity" $ | nindent 8 }}
      # A node's name must resolve to its mesh address, not through the LAN's search domain.
      dnsConfig:
        options:
          - { name: ndots, value: "0" }
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      containers:
        - name: metrics-server
          image: {{ .Values.addons.image }}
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
          securityContext: {{- include "cluster-os.containerSecurity" $ | nindent 12 }}
