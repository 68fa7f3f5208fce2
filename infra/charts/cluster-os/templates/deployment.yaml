{{- range $name := splitList " " (include "cluster-os.operators" $) }}
{{- $it := dict "name" $name "root" $ }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
  # bootstrap and clusternode-operator lower `replicas` to the number of nodes.
  annotations:
    cluster-os.dev/max-replicas: {{ $.Values.operators.replicas | quote }}
spec:
  replicas: {{ $.Values.operators.replicas }}
  revisionHistoryLimit: 3
  # Each replica needs its own node, so an old pod may have to terminate before a new one can be scheduled.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
  selector:
    matchLabels: {{- include "cluster-os.selector" $it | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cluster-os.labels" $it | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      priorityClassName: {{ $.Values.operators.priorityClassName }}
      # Covers the operator's shutdown: 30 s for work in progress, and then the release of its lease.
      terminationGracePeriodSeconds: 40
      securityContext: {{- include "cluster-os.podSecurity" $ | nindent 8 }}
      {{- with $.Values.operators.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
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
                matchLabels: {{- include "cluster-os.selector" $it | nindent 18 }}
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
        {{- with $.Values.operators.extraTolerations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      containers:
        - name: operator
          image: {{ include "cluster-os.image" $ }}
          imagePullPolicy: {{ $.Values.operators.image.pullPolicy }}
          # V8's defaults would spend tens of megabytes on speed that an operator does not need.
          command: [/usr/bin/node, --max-semi-space-size=1, --optimize-for-size]
          args: [/usr/lib/cluster-os/{{ $name }}.js, --log-level, {{ $.Values.operators.logLevel }}]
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
              value: {{ $.Values.operators.patience | quote }}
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
          resources: {{- toYaml $.Values.operators.resources | nindent 12 }}
          securityContext: {{- include "cluster-os.containerSecurity" $ | nindent 12 }}
{{- end }}
