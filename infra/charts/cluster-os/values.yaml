# bootstrap installs this chart with these values; the image's name is filled in when the package is built.
# What holds for each operator: clusternode-operator, slurm-operator and workspace-operator.
operators:
  image:
    # Machines pull nothing: the image comes with the Debian package. It has all programs.
    repository: registry.local/cluster-os/operators
    # Empty: the chart's appVersion.
    tag: ""
    pullPolicy: IfNotPresent
  # Of each operator, and at most one per node. One leads, and the others stand by.
  replicas: 2
  # debug, info, warn or error.
  logLevel: info
  # How many times slower than usual the machines are: leases and answers get that much more time. bootstrap sets what
  # the machines' file says.
  patience: 1
  priorityClassName: system-cluster-critical
  resources:
    requests:
      cpu: 20m
      memory: 64Mi
    limits:
      cpu: "1"
      memory: 192Mi
  # Labels a node must have to run it. Empty: any node, servers preferred.
  nodeSelector: {}
  # Laid beside those that let it run on servers and leave a lost machine quickly.
  extraTolerations: []
addons:
  # metrics-server and the NetworkPolicy controller. The tag is filled in when the package is built.
  image: registry.local/cluster-os/addons
