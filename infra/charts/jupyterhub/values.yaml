# Keys that the Zero to JupyterHub chart also has mean the same here. `clusterOs` is ours.
# The image tags are in /usr/lib/cluster-os/jupyter-package.json on every node with the package.
hub:
  image:
    name: registry.local/cluster-os/jupyter
    tag: ""
    pullPolicy: IfNotPresent
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 1Gi
  nodeSelector:
    cluster-os.dev/jupyter: installed
    cluster-os.dev/storage: mounted
  tolerations: []
  # Annotations of the pod.
  annotations: {}
  # By name: a string, or an object with valueFrom.
  extraEnv: {}

proxy:
  chp:
    image:
      name: registry.local/cluster-os/jupyterhub-operator
      tag: ""
      pullPolicy: IfNotPresent
    resources:
      requests:
        cpu: 20m
        memory: 48Mi
      limits:
        memory: 512Mi
    nodeSelector:
      cluster-os.dev/jupyter: installed
    tolerations: []
    extraCommandLineFlags: []

singleuser:
  # The image of pod profiles that name none. An empty tag means the hub's image.
  image:
    name: registry.local/cluster-os/jupyter
    tag: ""
  # Keeps notebook pods from each other and from the cluster's internal ports.
  networkPolicy:
    enabled: true

cull:
  enabled: true
  # Seconds without activity after which a server is stopped.
  timeout: 3600

clusterOs:
  # Multiplies the hub's timeouts and the times of the probes, for slow hardware.
  patience: 1
  # As in the ConfigMap cluster-os/address-plan.
  networks:
    mesh: 10.86.0.0/16
    pods: 10.112.0.0/12
  # The hub's configuration. apps/jupyter-hub-config defines the fields.
  config:
    version: 1
    accountsUrl: http://jupyterhub-accounts.cluster-os.svc:8090
    hubConnectUrl: http://hub.jupyterhub.svc:8081
    slurmRestUrl: http://slurmrestd.cluster-os.svc:6820
    nodeSelector:
      cluster-os.dev/jupyter: installed
      cluster-os.dev/storage: mounted
    profiles:
      - name: pod
        displayName: Pod
        description: A notebook server in a Kubernetes pod.
        spawner: kubernetes
        cpus: 1
        memoryMiB: 1024
        gpus: 0
