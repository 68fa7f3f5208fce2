# Health and metrics of each operator.
{{- range $name := append (splitList " " (include "cluster-os.operators" $)) "jupyterhub-operator" }}
{{- $it := dict "name" $name "root" $ }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
spec:
  selector: {{- include "cluster-os.selector" $it | nindent 4 }}
  ports:
    - name: http
      port: 8080
      targetPort: http
{{- end }}
---
# SLURM's REST API. slurmrestd is not a pod, so slurm-operator publishes its node in an EndpointSlice.
apiVersion: v1
kind: Service
metadata:
  name: slurmrestd
  namespace: {{ $.Release.Namespace }}
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  ports:
    - name: http
      port: 6820
