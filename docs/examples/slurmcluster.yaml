# SLURM on every node, with a partition for short jobs and a user. This replaces the SlurmCluster that the cluster
# creates automatically. Every field of the spec is optional.
apiVersion: cluster-os.dev/v1alpha1
kind: SlurmCluster
metadata:
  name: default
spec:
  partitions:
    - name: all
      default: true
    - name: short
      maxTime: "30"
      priorityTier: 10
  users:
    - name: ada
      uid: 2000
      fullName: Ada Lovelace
  extraConfiguration:
    - name: SchedulerParameters
      value: bf_interval=10,batch_sched_delay=1
