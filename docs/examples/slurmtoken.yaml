# Creates the Secret "ada" with a token for SLURM's REST API. It needs the user ada, and spec.rest.enabled in the SlurmCluster.
apiVersion: cluster-os.dev/v1alpha1
kind: SlurmToken
metadata:
  name: ada
spec:
  user: ada
  lifetime: 2h
