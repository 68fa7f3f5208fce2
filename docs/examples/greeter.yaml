# Two pods on different nodes. One calls the other through a Service.
apiVersion: v1
kind: Pod
metadata:
  name: greeter
  labels: { app: greeter, side: serving }
spec:
  containers:
    - name: probe
      image: registry.local/cluster-os/probe:1
      imagePullPolicy: Never
      args: [serve, ":8080"]
---
apiVersion: v1
kind: Service
metadata:
  name: greeter
spec:
  selector: { app: greeter }
  ports:
    - port: 80
      targetPort: 8080
---
apiVersion: v1
kind: Pod
metadata:
  name: asker
spec:
  restartPolicy: OnFailure
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector: { matchLabels: { app: greeter } }
  containers:
    - name: probe
      image: registry.local/cluster-os/probe:1
      imagePullPolicy: Never
      args: [get, "http://greeter.default.svc.cluster.local/"]
