{{- range list (list "hub" "hub" 8081 "http") (list "proxy-api" "proxy" 8001 "api") (list "proxy-public" "proxy" 80 "http") }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ index . 0 }}
  labels: {{- include "jupyterhub.labels" (index . 1) | nindent 4 }}
spec:
  selector: {{- include "jupyterhub.labels" (index . 1) | nindent 4 }}
  ports:
    - name: http
      port: {{ index . 2 }}
      targetPort: {{ index . 3 }}
{{- end }}
