# Two pods with limits: one stays below its own, one takes more memory than it may.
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
