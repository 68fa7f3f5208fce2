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
  # Each replica is on a machine of its own: a new one may have to wait until an old one made place.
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
      # Its own stop: 30 s for what is under way, and the lease given back.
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
        # A lost machine's replica is made anew elsewhere after this time, instead of five minutes.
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
            # The machine's own balancer instead of the Service's address: it knows within seconds of a server that lost its
            # power, the Service after kube-proxy and the endpoints' leases, which need a server to say so.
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
