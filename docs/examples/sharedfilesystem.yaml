# Changes the shared file system that the cluster creates automatically. Every field is optional.
apiVersion: cluster-os.dev/v1alpha1
kind: SharedFilesystem
metadata:
  name: default
spec:
  # The quota of each home whose ClusterUser sets no homeQuota.
  defaultHomeQuota: 50Gi
  # What a node without a data partition sets aside when it starts to store data.
  sharePercent: 50
  maxSizePerNode: 500Gi
  # How long a node may be off before other nodes take over its data.
  replaceAfter: 30m
  # To store data only on nodes whose ClusterNode has this label in spec.labels:
  # nodeSelector:
  #   disk: ssd
