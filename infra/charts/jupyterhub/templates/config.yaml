apiVersion: v1
kind: ConfigMap
metadata:
  name: hub
  labels: {{- include "jupyterhub.labels" "hub" | nindent 4 }}
data:
  cluster-os.json: {{ include "jupyterhub.config" . | quote }}
