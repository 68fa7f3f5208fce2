# The highest priority that is not critical. The kubelet would evict running pods to let a critical pod grow.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: cluster-os-placeholder
  labels: {{- include "cluster-os.labels" (dict "name" "slurm-operator" "root" $) | nindent 4 }}
value: 1000000000
preemptionPolicy: Never
description: For the pods that request SLURM's part of each node.
