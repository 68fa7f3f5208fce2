{{- if .Values.singleuser.networkPolicy.enabled }}
# Policies add up: to allow more, create another one that selects the same pods.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cluster-os-notebooks
  labels: {{- include "jupyterhub.labels" "singleuser" | nindent 4 }}
spec:
  podSelector:
    matchLabels: { component: singleuser-server }
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - { key: component, operator: In, values: [hub, proxy] }
  egress:
    - to:
        - podSelector:
            matchExpressions:
              - { key: component, operator: In, values: [hub, proxy] }
      ports:
        - { protocol: TCP, port: 8081 }
        - { protocol: TCP, port: 8000 }
    - ports:
        - { protocol: UDP, port: 53 }
        - { protocol: TCP, port: 53 }
    # Users' own applications.
    - to:
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: NotIn
                values: [{{ .Release.Namespace }}, cluster-os, kube-system]
    # On the nodes: SSH, the hub's public address and SLURM's REST API.
    - to:
        - ipBlock: { cidr: {{ quote .Values.clusterOs.networks.mesh }} }
      ports:
        - { protocol: TCP, port: 22 }
        - { protocol: TCP, port: 443 }
        - { protocol: TCP, port: 6820 }
    # The LAN and the internet.
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except: {{ list .Values.clusterOs.networks.mesh .Values.clusterOs.networks.pods | toJson }}
{{- end }}
