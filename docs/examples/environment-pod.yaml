# Runs Python from the environment in softwareenvironment.yaml. See the result with: kubectl logs science
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: science
  annotations:
    cluster-os.dev/environment: science # or science/VERSION
spec:
  storageClassName: cluster-os-environment
  accessModes: [ReadOnlyMany]
  resources:
    requests: { storage: 1Mi } # required, but not used
---
apiVersion: v1
kind: Pod
metadata:
  name: science
spec:
  restartPolicy: Never
  securityContext: { runAsUser: 65532, runAsGroup: 65532, runAsNonRoot: true }
  containers:
    - name: python
      # Any image with bash and a glibc as new as Debian 13's. Without internet, as in the lab, use the notebook pods' image.
      image: debian:13-slim
      command: [/opt/cluster-os/run, science, python, -c, "import numpy; print(numpy.__version__)"]
      volumeMounts:
        - { name: environment, mountPath: /opt/cluster-os, readOnly: true }
  volumes:
    - name: environment
      persistentVolumeClaim: { claimName: science, readOnly: true }
