# bootstrap installs this chart with these values. The image name is filled in when the package is built.
# Settings for all operators: clusternode-operator, slurm-operator and workspace-operator.
operators:
  image:
    # The image is never pulled: the Debian package includes it. It contains all operators.
    repository: registry.local/cluster-os/operators
    # Empty: the chart's appVersion.
    tag: ""
    pullPolicy: IfNotPresent
  # Replicas per operator, at most one per node. One is the leader, and the others are standbys.
  replicas: 2
  # debug, info, warn or error.
  logLevel: info
  # Timeout scale for slow nodes: it multiplies lease durations and request timeouts. bootstrap sets it from the config file
  # (cluster-os.yaml).
  patience: 1
  priorityClassName: system-cluster-critical
  resources:
    requests:
      cpu: 20m
      memory: 64Mi
    limits:
      cpu: "1"
      memory: 192Mi
  # Labels that a node must have to run the operators. Empty: any node, with a preference for servers.
  nodeSelector: {}
  # Added to the default tolerations, which allow servers and shorten the eviction from a failed node.
  extraTolerations: []
addons:
  # metrics-server and the NetworkPolicy controller. The tag is filled in when the package is built.
  image: registry.local/cluster-os/addons
