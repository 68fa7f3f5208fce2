{{- $timeout := mulf 10 .Values.clusterOs.patience | int }}
{{- $second := ceil .Values.clusterOs.patience | int }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: proxy
  labels: {{- include "jupyterhub.labels" "proxy" | nindent 4 }}
spec:
  replicas: 1
  revisionHistoryLimit: 2
  # The routes are in the memory of one process. The hub restores them after a restart.
  strategy:
    type: Recreate
  selector:
    matchLabels: {{- include "jupyterhub.labels" "proxy" | nindent 6 }}
  template:
    metadata:
      labels: {{- include "jupyterhub.labels" "proxy" | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      priorityClassName: {{ include "jupyterhub.priorityClass" . }}
      {{- include "jupyterhub.pod" (merge (pick .Values.clusterOs "patience") .Values.proxy.chp) | nindent 6 }}
      containers:
        - name: chp
          {{- include "jupyterhub.container" .Values.proxy.chp | nindent 10 }}
          terminationMessagePolicy: FallbackToLogsOnError
          args:
            - /usr/lib/cluster-os/node_modules/configurable-http-proxy/bin/configurable-http-proxy
            - --ip=0.0.0.0
            - --port=8000
            - --api-ip=0.0.0.0
            - --api-port=8001
            - --default-target=http://hub.{{ .Release.Namespace }}.svc:8081
            - --error-target=http://hub.{{ .Release.Namespace }}.svc:8081/hub/error
            # The front door sets the X-Forwarded headers.
            - --no-x-forward
            - --log-level=warn
            {{- if .Values.clusterOs.config.subdomainHost }}
            - --host-routing
            {{- end }}
            {{- range .Values.proxy.chp.extraCommandLineFlags }}
            - {{ quote . }}
            {{- end }}
          env:
            - {{- include "jupyterhub.secretEnv" "CONFIGPROXY_AUTH_TOKEN" | nindent 14 }}
            - { name: NODE_OPTIONS, value: --max-semi-space-size=2 }
          ports:
            - name: http
              containerPort: 8000
            - name: api
              containerPort: 8001
          startupProbe:
            httpGet: { path: /_chp_healthz, port: http }
            periodSeconds: {{ $second }}
            timeoutSeconds: {{ $timeout }}
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /_chp_healthz, port: http }
            periodSeconds: {{ mul 3 $timeout }}
            timeoutSeconds: {{ $timeout }}
            failureThreshold: 4
