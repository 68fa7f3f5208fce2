# Two pods with limits: one stays within its memory limit, and one exceeds it.
apiVersion: v1
kind: Pod
metadata:
  name: modest
spec:
  containers:
    - name: probe
      image: registry.local/cluster-os/probe:1
      imagePullPolicy: Never
      args: [fill, "16"]
      resources: { limits: { cpu: 200m, memory: 64Mi } }
---
apiVersion: v1
kind: Pod
metadata:
  name: greedy
spec:
  restartPolicy: Never
  containers:
    - name: probe
      image: registry.local/cluster-os/probe:1
      imagePullPolicy: Never
      args: [fill, "256"]
      resources: { limits: { memory: 64Mi } }
