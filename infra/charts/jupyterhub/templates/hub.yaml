{{- $timeout := mulf 10 .Values.clusterOs.patience | int }}
{{- $second := ceil .Values.clusterOs.patience | int }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hub
  labels: {{- include "jupyterhub.labels" "hub" | nindent 4 }}
spec:
  replicas: 1
  revisionHistoryLimit: 2
  # The database has one writer. A pod on a dead node is still replaced at once.
  strategy:
    type: Recreate
  selector:
    matchLabels: {{- include "jupyterhub.labels" "hub" | nindent 6 }}
  template:
    metadata:
      labels: {{- include "jupyterhub.labels" "hub" | nindent 8 }}
      annotations:
        checksum/config: {{ include "jupyterhub.config" . | sha256sum | quote }}
        {{- range $name, $value := .Values.hub.annotations }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
    spec:
      serviceAccountName: hub
      terminationGracePeriodSeconds: 20
      priorityClassName: {{ include "jupyterhub.priorityClass" . }}
      {{- include "jupyterhub.pod" (merge (pick .Values.clusterOs "patience") .Values.hub) | nindent 6 }}
      containers:
        - name: hub
          {{- include "jupyterhub.container" .Values.hub | nindent 10 }}
          command: [/usr/bin/tini, --, /usr/lib/cluster-os/jupyter/bin/python, -m, cluster_os_hub]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: HOME
              value: /tmp
            - name: USER
              value: jupyterhub
            - name: CLUSTER_OS_PATIENCE
              value: {{ quote .Values.clusterOs.patience }}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            {{- range splitList " " (include "jupyterhub.secretKeys" .) }}
            - {{- include "jupyterhub.secretEnv" . | nindent 14 }}
            {{- end }}
            {{- range $name, $value := .Values.hub.extraEnv }}
            {{- if kindIs "map" $value }}
            - {{ merge (dict "name" $name) $value | toJson }}
            {{- else }}
            - {{ dict "name" $name "value" (toString $value) | toJson }}
            {{- end }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8081
          # The hub does not listen while it waits for the lock on its database.
          startupProbe:
            httpGet: { path: /hub/health, port: http }
            periodSeconds: {{ $second }}
            timeoutSeconds: {{ $timeout }}
            failureThreshold: 600
          livenessProbe:
            httpGet: { path: /hub/health, port: http }
            periodSeconds: {{ mul 3 $timeout }}
            timeoutSeconds: {{ $timeout }}
            failureThreshold: 4
          volumeMounts:
            - { name: tree, mountPath: /usr/lib/cluster-os/jupyter, readOnly: true }
            - { name: data, mountPath: /srv/jupyterhub }
            - { name: config, mountPath: /etc/jupyterhub, readOnly: true }
            - { name: accounts-token, mountPath: /var/run/secrets/cluster-os, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tree
          hostPath: { path: /usr/lib/cluster-os/jupyter, type: Directory }
        - name: data
          hostPath: { path: /srv/cluster-os/system/jupyterhub, type: Directory }
        - name: config
          configMap: { name: hub }
        - name: accounts-token
          projected:
            sources:
              - serviceAccountToken: { audience: cluster-os-accounts, path: token, expirationSeconds: 3600 }
        - name: tmp
          emptyDir: {}
