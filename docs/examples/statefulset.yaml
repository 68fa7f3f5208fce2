# A StatefulSet whose claim gets a volume from the default StorageClass. The files in /data follow the pod to any node:
#
#   kubectl exec notes-0 -- /probe write /data/note hello
#   kubectl delete pod notes-0
#   kubectl exec notes-0 -- /probe read /data/note
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: notes
spec:
  serviceName: notes
  selector:
    matchLabels: { app: notes }
  template:
    metadata:
      labels: { app: notes }
    spec:
      securityContext: { runAsUser: 65532, runAsGroup: 65532, runAsNonRoot: true }
      containers:
        - name: probe
          image: registry.local/cluster-os/probe:1
          imagePullPolicy: Never
          args: [sleep]
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 100Mi }
