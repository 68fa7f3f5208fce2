# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: slurmclusters.cluster-os.dev
spec:
  group: cluster-os.dev
  scope: Cluster
  names:
    kind: SlurmCluster
    listKind: SlurmClusterList
    plural: slurmclusters
    singular: slurmcluster
    shortNames:
      - slurm
      - sc
    categories:
      - cluster-os
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Controller
          type: string
          jsonPath: .status.activeController.node
          description: Node that runs slurmctld.
        - name: Epoch
          type: integer
          jsonPath: .status.activeController.epoch
          description: Number of controller elections.
        - name: Nodes
          type: string
          jsonPath: .status.nodesText
          description: Available nodes out of all nodes.
        - name: Running
          type: integer
          jsonPath: .status.jobs.running
          description: Running jobs.
        - name: Pending
          type: integer
          jsonPath: .status.jobs.pending
          description: Pending jobs.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the cluster accepts and runs jobs.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Failover
          type: string
          jsonPath: .status.conditions[?(@.type=="FailoverReady")].status
          description: Whether another node could take over.
          priority: 1
        - name: Key
          type: integer
          jsonPath: .status.keys.current
          description: Generation of the key in use.
          priority: 1
        - name: Config
          type: string
          jsonPath: .status.conditions[?(@.type=="ConfigApplied")].status
          description: Whether the configuration is in use.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: "The SLURM cluster. It has no head node: the controller fails over to another node automatically."
          properties:
            spec:
              type: object
              properties:
                clusterName:
                  default: cluster
                  description: ClusterName in slurm.conf. Immutable, because the saved state belongs to it.
                  type: string
                  minLength: 1
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[a-z][a-z0-9]{0,39}$")
                      message: a cluster name must start with a lowercase letter and have up to 40 lowercase letters and digits
                nodeLabels:
                  description: Selects the nodes that run SLURM by the labels in their ClusterNode spec. Defaults to all nodes.
                  type: object
                  additionalProperties:
                    type: string
                    maxLength: 63
                  maxProperties: 16
                  x-kubernetes-validations:
                    - rule: self.all(name, name.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"))
                      message: a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash
                partitions:
                  default:
                    - name: all
                      default: true
                      maxTime: UNLIMITED
                      priorityTier: 1
                      exclusive: false
                      state: Up
                  x-kubernetes-validations:
                    - rule: self.filter(partition, partition.default).size() <= 1
                      message: at most one partition can be the default
                    - rule: self.all(one, self.exists_one(other, other.name.lowerAscii() == one.name.lowerAscii()))
                      message: partition names must be unique, ignoring case
                  description: Partitions, in the order in which slurm.conf lists them.
                  minItems: 1
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[A-Za-z][A-Za-z0-9_-]{0,31}$")
                            message: a partition name must start with a letter and have up to 32 letters, digits, _ and -
                          - rule: self.lowerAscii() != 'default'
                            message: DEFAULT is reserved in slurm.conf and cannot be a partition name
                        description: Name of the partition, as used with `--partition`.
                      default:
                        default: false
                        description: Whether jobs that specify no partition use this one. If no partition sets it, the first is the default.
                        type: boolean
                      nodes:
                        description: Nodes of the partition, by name.
                        x-kubernetes-list-type: set
                        minItems: 1
                        maxItems: 1024
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches(r"^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$")
                              message: a node name must be as shown by `kubectl get clusternodes`, for example n-mfzwizltoq
                      nodeLabels:
                        description: Selects the nodes by the labels in their ClusterNode spec. A node must have all of these labels. Without this field and `nodes`, the partition has all nodes.
                        type: object
                        additionalProperties:
                          type: string
                          maxLength: 63
                        maxProperties: 16
                        x-kubernetes-validations:
                          - rule: self.all(name, name.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"))
                            message: a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash
                      maxTime:
                        default: UNLIMITED
                        description: Maximum time limit that a job may request.
                        type: string
                        minLength: 1
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches(r"^(UNLIMITED|[0-9]{1,7}|[0-9]{1,5}:[0-5][0-9](:[0-5][0-9])?|[0-9]{1,4}-[0-9]{1,2}(:[0-5][0-9]){0,2})$")
                            message: a time must be UNLIMITED, minutes (90), hours:minutes:seconds (1:30:00) or days-hours (2-12)
                      defaultTime:
                        description: "Time limit of a job that requests none. Defaults to `maxTime`, but to at most one day with `sharing: Pool`."
                        type: string
                        minLength: 1
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches(r"^(UNLIMITED|[0-9]{1,7}|[0-9]{1,5}:[0-5][0-9](:[0-5][0-9])?|[0-9]{1,4}-[0-9]{1,2}(:[0-5][0-9]){0,2})$")
                            message: a time must be UNLIMITED, minutes (90), hours:minutes:seconds (1:30:00) or days-hours (2-12)
                      maxNodes:
                        description: Maximum number of nodes per job.
                        type: integer
                        minimum: 1
                        maximum: 65533
                        format: int64
                      priorityTier:
                        default: 1
                        description: Jobs in partitions with a higher tier are scheduled first.
                        type: integer
                        minimum: 1
                        maximum: 65533
                        format: int64
                      exclusive:
                        default: false
                        description: Whether a job has its nodes for itself.
                        type: boolean
                      state:
                        default: Up
                        description: "Up: jobs are accepted and started. Down: jobs are accepted but not started. Drain: new jobs are rejected, and pending jobs start. Inactive: jobs are neither accepted nor started."
                        type: string
                        enum:
                          - Up
                          - Down
                          - Drain
                          - Inactive
                    required:
                      - name
                    x-kubernetes-validations:
                      - rule: "!(has(self.nodes) && has(self.nodeLabels))"
                        message: set nodes or nodeLabels, not both
                auth:
                  default: munge
                  description: "How SLURM messages are authenticated. munge: one key, which all nodes switch at the same time. slurm: auth/slurm, which accepts several keys during a rotation and does not need munge. Immutable, because running jobs would fail to authenticate. To change it, let all jobs finish, then delete and recreate the SlurmCluster."
                  type: string
                  enum:
                    - munge
                    - slurm
                keys:
                  description: The keys that sign SLURM's messages.
                  default:
                    rotationInterval: 720h
                  type: object
                  properties:
                    rotationInterval:
                      default: 720h
                      description: Key rotation interval. The key is also rotated when a node is revoked, and when the annotation `cluster-os.dev/rotate-keys` changes.
                      type: string
                      minLength: 2
                      maxLength: 24
                      x-kubernetes-validations:
                        - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("600s")
                          message: an interval must be at least ten minutes, in hours, minutes and seconds, for example 720h or 1h30m
                controller:
                  description: Which node runs slurmctld, and when it fails over.
                  default:
                    preference: []
                    replicas: 3
                    leaseSeconds: 6
                  type: object
                  properties:
                    candidates:
                      description: Nodes that may run the controller and store replicas of its state. Defaults to all nodes.
                      x-kubernetes-list-type: set
                      minItems: 1
                      maxItems: 64
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$")
                            message: a node name must be as shown by `kubectl get clusternodes`, for example n-mfzwizltoq
                    candidateLabels:
                      description: Selects the candidates by the labels in their ClusterNode spec. A node must have all of these labels.
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                      maxProperties: 16
                      x-kubernetes-validations:
                        - rule: self.all(name, name.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"))
                          message: a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash
                    preference:
                      default: []
                      description: Preferred candidates, best first. The controller moves to the first one that is ready and has an up-to-date replica. If empty, the controller stays where it is.
                      x-kubernetes-list-type: atomic
                      maxItems: 64
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$")
                            message: a node name must be as shown by `kubectl get clusternodes`, for example n-mfzwizltoq
                    replicas:
                      default: 3
                      description: "Number of nodes that store the controller's state, including the controller: 1, 3, 5 or 7. Limited by the number of candidates. Failover needs a majority of the replicas."
                      type: integer
                      minimum: 1
                      maximum: 7
                      format: int64
                    submissions:
                      description: "When sbatch prints a job's ID. Fast, the default: at once, and jobs that a failover loses are reported. Durable: once a majority of the replicas has the job, which takes up to about five seconds for each call."
                      type: string
                      enum:
                        - Fast
                        - Durable
                    leaseSeconds:
                      default: 6
                      description: Duration of the controller's lease in seconds. A controller that does not renew it stops, and is replaced one second later. 6 seconds outlast the failure of one API server. With a `timeoutScale`, the lease lasts at least 6 seconds times that scale, up to 60. While no API server is reachable, the controller keeps running and is not replaced.
                      type: integer
                      minimum: 5
                      maximum: 60
                      format: int64
                  x-kubernetes-validations:
                    - rule: "!(has(self.candidates) && has(self.candidateLabels))"
                      message: set candidates or candidateLabels, not both
                    - rule: "!has(self.candidates) || self.preference.all(node, node in self.candidates)"
                      message: every node in preference must be in candidates
                    - rule: self.replicas % 2 == 1
                      message: "replicas must be 1, 3, 5 or 7: an even number tolerates no more failures than the odd number below it"
                users:
                  default: []
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  x-kubernetes-validations:
                    - rule: self.all(one, self.exists_one(other, other.uid == one.uid))
                      message: each user must have a different uid
                  description: Users who get an account on every node.
                  maxItems: 256
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 31
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[a-z]([a-z0-9._-]{0,29}[a-z0-9_-])?$")
                            message: a user name must start with a lowercase letter, have up to 31 lowercase letters, digits, dots, _ and -, and not end with a dot
                          - rule: "!(self in [\"root\",\"daemon\",\"bin\",\"sys\",\"sync\",\"games\",\"man\",\"lp\",\"mail\",\"news\",\"uucp\",\"proxy\",\"www-data\",\"backup\",\"list\",\"irc\",\"nobody\",\"adm\",\"audio\",\"cdrom\",\"dialout\",\"dip\",\"disk\",\"fax\",\"floppy\",\"kmem\",\"nogroup\",\"operator\",\"plugdev\",\"sasl\",\"shadow\",\"src\",\"staff\",\"sudo\",\"tape\",\"tty\",\"users\",\"utmp\",\"video\",\"voice\",\"messagebus\",\"sshd\",\"slurm\",\"munge\",\"etcd\",\"haproxy\",\"chrony\",\"rdma\",\"cluster-os\",\"cluster-os-users\"]) && !self.startsWith('systemd-')"
                            message: this name is reserved for a system user; choose another name
                          - rule: "!self.contains('.')"
                            message: a name in spec.users cannot contain a dot; add this user with `cluster-os user add`
                        description: Login name.
                      uid:
                        type: integer
                        minimum: 1000
                        maximum: 59999
                        description: UID of the user on every node, and GID of the group of the same name. It stays assigned to this user.
                        format: int64
                      fullName:
                        description: Full name of the user.
                        type: string
                        minLength: 1
                        maxLength: 128
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[^:,\p{Cc}]*$")
                            message: a full name must be one line without colons or commas
                      sshKeys:
                        description: Public keys with which the user may log in on any node.
                        x-kubernetes-list-type: set
                        maxItems: 16
                        type: array
                        items:
                          type: string
                          maxLength: 2048
                          pattern: ^(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)|sk-ssh-ed25519@openssh\.com|sk-ecdsa-sha2-nistp256@openssh\.com) [A-Za-z0-9+/]{32,}={0,3}( [A-Za-z0-9@._+-]([A-Za-z0-9 @._+-]*[A-Za-z0-9@._+-])?)?$
                    required:
                      - name
                      - uid
                userLimits:
                  description: Limits on what single users run at once. Further jobs wait with the reason `Licenses`, and a job that exceeds a limit alone is rejected. They need no accounting.
                  maxItems: 256
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 31
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[a-z]([a-z0-9._-]{0,29}[a-z0-9_-])?$")
                            message: a user name must start with a lowercase letter, have up to 31 lowercase letters, digits, dots, _ and -, and not end with a dot
                          - rule: "!(self in [\"root\",\"daemon\",\"bin\",\"sys\",\"sync\",\"games\",\"man\",\"lp\",\"mail\",\"news\",\"uucp\",\"proxy\",\"www-data\",\"backup\",\"list\",\"irc\",\"nobody\",\"adm\",\"audio\",\"cdrom\",\"dialout\",\"dip\",\"disk\",\"fax\",\"floppy\",\"kmem\",\"nogroup\",\"operator\",\"plugdev\",\"sasl\",\"shadow\",\"src\",\"staff\",\"sudo\",\"tape\",\"tty\",\"users\",\"utmp\",\"video\",\"voice\",\"messagebus\",\"sshd\",\"slurm\",\"munge\",\"etcd\",\"haproxy\",\"chrony\",\"rdma\",\"cluster-os\",\"cluster-os-users\"]) && !self.startsWith('systemd-')"
                            message: this name is reserved for a system user; choose another name
                        description: Login name of the user.
                      cpus:
                        description: Maximum number of CPUs that the user's running jobs request in total.
                        type: integer
                        minimum: 0
                        maximum: 1000000
                        format: int64
                      gpus:
                        description: Maximum number of GPUs that the user's running jobs request in total. A shard counts as its fraction of a GPU.
                        type: integer
                        minimum: 0
                        maximum: 1000000
                        format: int64
                      jobs:
                        description: Maximum number of running jobs. Each task of an array is a job.
                        type: integer
                        minimum: 0
                        maximum: 1000000
                        format: int64
                    required:
                      - name
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                resources:
                  description: Share of each node that jobs may use. Pods get the rest.
                  default:
                    gpuPercent: 100
                  type: object
                  properties:
                    cpuPercent:
                      description: Percentage of a node's logical CPUs that jobs may use. Jobs get at least one CPU, and on a node with two or more, pods keep at least one. If absent, `sharing` decides; a fixed split gives jobs up to 75% of what the system, the control plane and storage leave.
                      type: integer
                      minimum: 1
                      maximum: 100
                      format: int64
                    memoryPercent:
                      description: "Percentage of a node's memory that jobs may use. Pods and the system keep the rest: at least 2 GiB, or three quarters on a small node. If absent, `sharing` decides; a fixed split gives jobs 50% to 75% of what the system, the control plane and storage leave."
                      type: integer
                      minimum: 1
                      maximum: 95
                      format: int64
                    gpuPercent:
                      default: 100
                      description: Percentage of a node's GPUs that jobs may use, rounded up. Jobs get the GPUs with the lowest PCI addresses; assign only the others to pods.
                      type: integer
                      minimum: 0
                      maximum: 100
                      format: int64
                    shardsPerGpu:
                      description: "Lets up to this many jobs share a GPU, each with `--gres=shard:1`. They share its memory without isolation. A job with `--gres=gpu:1` still gets a whole GPU. A new value drains each node with GPUs until its jobs have ended. Remove it only while no job has a shard: SLURM would consider that job's GPU free."
                      type: integer
                      minimum: 2
                      maximum: 64
                      format: int64
                sharing:
                  description: "Pool: jobs can use whole nodes and pods borrow from SLURM, unless `resources` sets a percentage of CPUs or memory. Jobs, SSH sessions and users' pods also get default limits. Fixed: each node is split between jobs and pods, without those limits. If absent, the current mode stays: Pool in a new cluster, Fixed in an upgraded one."
                  type: string
                  enum:
                    - Pool
                    - Fixed
                storageCaches:
                  description: "Scaled: each node reserves a sixteenth of its memory above 8 GiB, at most 4 GiB, for the caches of shared storage, unless `resources.memoryPercent` is set. In the pool, a possible server reserves half as much again for backups. A change applies to running jobs, and drains those nodes in turn. If absent, the current mode stays: Scaled in a new cluster, Minimal in an upgraded one."
                  type: string
                  enum:
                    - Scaled
                    - Minimal
                jobConfinement:
                  description: "Whether each job is confined to the memory, cores and GPUs allocated to it. Nodes then also register their CPU topology and GPU types. A change drains all nodes and applies once no job runs. If absent, the current mode stays: Enabled in a new cluster, Disabled in one upgraded from 0.1.0."
                  type: string
                  enum:
                    - Enabled
                    - Disabled
                integratedGpus:
                  description: Whether a node without a usable graphics card offers its integrated graphics to jobs.
                  type: boolean
                topology:
                  description: Network topology of the nodes. If absent, the network is treated as flat.
                  type: object
                  properties:
                    label:
                      type: string
                      minLength: 1
                      maxLength: 316
                      x-kubernetes-validations:
                        - rule: self.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$")
                          message: a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash
                      description: Label in the ClusterNode spec that names the node's switch, for example topology.kubernetes.io/rack. SLURM places each job on as few switches as possible.
                  required:
                    - label
                mpiNetwork:
                  description: "Network for MPI's data. Mesh, the default: encrypted by WireGuard. Direct: the LAN, which is faster but unencrypted; TCP ports 61000-61999 open to the members' addresses. Change it while no MPI job runs."
                  type: string
                  enum:
                    - Mesh
                    - Direct
                gpuDetection:
                  default: Reported
                  description: "How SLURM discovers GPUs. Reported: from the ClusterNode status. NVML: through NVIDIA's library, which also detects links and CPU affinity and must be installed on the nodes."
                  type: string
                  enum:
                    - Reported
                    - NVML
                rest:
                  description: The SLURM REST API, reachable on the mesh only.
                  default: {}
                  type: object
                  properties:
                    enabled:
                      default: false
                      description: Whether slurmrestd runs on the controller's node. It also runs while a JupyterHub exists. Create a SlurmToken to access it.
                      type: boolean
                accounting:
                  default: Managed
                  description: "Managed: if the cluster has shared storage, it runs the database for sacct and sreport there. None: it stops that database and keeps its files. Ignored if `database` is set."
                  type: string
                  enum:
                    - Managed
                    - None
                mail:
                  description: SMTP relay for `--mail-type`. If it needs a login, put `username` and `password` in Secret `slurm-default-mail` in namespace `cluster-os`. If absent, sbatch warns that no mail will be sent.
                  type: object
                  properties:
                    host:
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r"^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$")
                          message: host must be a host name or an IPv4 address
                      description: The SMTP server.
                    port:
                      description: Port of the SMTP server. Defaults to 587 for StartTLS, 465 for TLS and 25 for None.
                      type: integer
                      minimum: 1
                      maximum: 65535
                      format: int64
                    encryption:
                      default: StartTLS
                      description: The server's certificate is verified. With None, a login is never sent.
                      type: string
                      enum:
                        - StartTLS
                        - TLS
                        - None
                    sender:
                      type: string
                      minLength: 1
                      maxLength: 254
                      x-kubernetes-validations:
                        - rule: self.matches(r"^[A-Za-z0-9._+-]+@[A-Za-z0-9.-]+$")
                          message: sender must be a plain mail address, for example slurm@example.org
                      description: Address that the mail comes from.
                    domain:
                      description: Appended to recipients without a domain, such as the user name of a job without `--mail-user`. If absent, they get no mail.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r"^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$")
                          message: domain must be a domain name, for example example.org
                  required:
                    - host
                    - sender
                database:
                  description: An external accounting database, used instead of the managed one. slurmdbd runs on the controller's node and logs in with `username` and `password` from Secret `slurm-default-database` in namespace `cluster-os`.
                  type: object
                  properties:
                    host:
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r"^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$")
                          message: host must be a host name or an IPv4 address
                      description: "Your MariaDB or MySQL server: an address, or a name that every node can resolve."
                    port:
                      default: 3306
                      description: Port of the database server.
                      type: integer
                      minimum: 1
                      maximum: 65535
                      format: int64
                    name:
                      default: slurm_acct_db
                      description: Name of the database. It must exist; slurmdbd creates the tables.
                      type: string
                      minLength: 1
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r"^[A-Za-z][A-Za-z0-9_]{0,63}$")
                          message: a database name must start with a letter and have up to 64 letters, digits and _
                  required:
                    - host
                extraConfiguration:
                  default: []
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  x-kubernetes-validations:
                    - rule: self.all(one, self.exists_one(other, other.name.lowerAscii() == one.name.lowerAscii()))
                      message: each parameter may appear only once; names are case-insensitive
                  description: Additional slurm.conf parameters.
                  maxItems: 64
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 64
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[A-Za-z][A-Za-z0-9]{0,63}$")
                            message: a parameter name must contain only letters and digits, for example SchedulerParameters
                          - rule: '!(self.lowerAscii() in ["accountingstoragehost","accountingstorageport","accountingstoragetype","authaltparameters","authalttypes","authinfo","authtype","backupaddr","backupcontroller","clustername","controladdr","controlmachine","credtype","downnodes","frontendname","grestypes","include","jobcomploc","jobcomptype","launchparameters","maxnodecount","nodename","nodeset","partitionname","plugindir","plugstackconfig","resvprolog","slurmctldaddr","slurmctldhost","slurmctldlogfile","slurmctldparameters","slurmctldpidfile","slurmctldport","slurmctldprimaryoffprog","slurmctldprimaryonprog","slurmdlogfile","slurmdparameters","slurmdpidfile","slurmdport","slurmdspooldir","slurmduser","slurmuser","statesavelocation","switchname","topologyplugin","treewidth"])'
                            message: Cluster-OS writes this parameter itself, and it cannot be overridden
                        description: Parameter of slurm.conf, for example SchedulerParameters.
                      value:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[A-Za-z0-9_.,:;/+%@=()\[\]*-]+$")
                            message: "a value must be one word of letters, digits and _.,:;/+%@=()[]*- without spaces, quotes, # or line breaks"
                        description: Value of the parameter, for example bf_interval=10,sched_min_interval=0.
                    required:
                      - name
                      - value
              x-kubernetes-validations:
                - rule: self.auth == oldSelf.auth
                  message: "auth is immutable: running jobs would fail to authenticate; let all jobs finish, then delete the SlurmCluster and create it again"
                - rule: self.clusterName == oldSelf.clusterName
                  message: clusterName is immutable, because SLURM's saved state belongs to it
              default:
                clusterName: cluster
                partitions:
                  - name: all
                    default: true
                    maxTime: UNLIMITED
                    priorityTier: 1
                    exclusive: false
                    state: Up
                auth: munge
                keys:
                  rotationInterval: 720h
                controller:
                  preference: []
                  replicas: 3
                  leaseSeconds: 6
                users: []
                resources:
                  gpuPercent: 100
                gpuDetection: Reported
                rest:
                  enabled: false
                accounting: Managed
                extraConfiguration: []
            status:
              type: object
              properties:
                activeController:
                  description: The active controller, as recorded in the Lease `slurm-NAME-controller`.
                  type: object
                  properties:
                    node:
                      description: ClusterNode that runs slurmctld in this epoch. Absent during an election.
                      type: string
                      maxLength: 63
                    address:
                      description: Mesh address of the controller. The name `slurmctl` resolves to it on every node.
                      type: string
                      maxLength: 64
                    epoch:
                      type: integer
                      minimum: 1
                      description: Controller epoch, which increases with each election. A higher epoch supersedes a lower one.
                      format: int64
                    since:
                      type: string
                      format: date-time
                      description: When this epoch started.
                  required:
                    - epoch
                replicas:
                  description: Nodes that should store the controller's state.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - node
                  maxItems: 9
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 63
                        description: ClusterNode that stores a replica of the controller's state.
                      address:
                        description: Mesh address of the node.
                        type: string
                        maxLength: 64
                      promised:
                        description: The replica rejects controllers of earlier epochs than this.
                        type: integer
                        minimum: 0
                        format: int64
                      position:
                        description: Position of the replica. Absent if the node has none yet.
                        type: object
                        properties:
                          epoch:
                            type: integer
                            minimum: 0
                            description: Controller epoch in which the state was saved.
                            format: int64
                          sequence:
                            type: integer
                            minimum: 0
                            description: Sequence number of the save within that epoch.
                            format: int64
                        required:
                          - epoch
                          - sequence
                    required:
                      - node
                nodes:
                  description: Node counts, as reported by SLURM.
                  type: object
                  properties:
                    total:
                      type: integer
                      minimum: 0
                      description: Nodes in the SLURM cluster.
                      format: int64
                    available:
                      type: integer
                      minimum: 0
                      description: Nodes that accept jobs.
                      format: int64
                    down:
                      type: integer
                      minimum: 0
                      description: Nodes that SLURM does not reach, or took out of service itself.
                      format: int64
                    drained:
                      type: integer
                      minimum: 0
                      description: Nodes on which no new jobs start.
                      format: int64
                  required:
                    - total
                    - available
                    - down
                    - drained
                nodesText:
                  description: Available nodes out of all nodes as one string, for `kubectl get`.
                  type: string
                  maxLength: 32
                jobs:
                  description: Job counts from the controller's last report.
                  type: object
                  properties:
                    running:
                      type: integer
                      minimum: 0
                      description: Running jobs.
                      format: int64
                    pending:
                      type: integer
                      minimum: 0
                      description: Pending jobs.
                      format: int64
                  required:
                    - running
                    - pending
                savedJobs:
                  description: Which jobs are saved. Nodes use it to find lost jobs.
                  type: object
                  properties:
                    below:
                      type: integer
                      minimum: 0
                      description: Jobs with lower IDs have reached a majority of the replicas, unless they were skipped.
                      format: int64
                    skipped:
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            type: integer
                            minimum: 0
                            description: First skipped ID.
                            format: int64
                          to:
                            type: integer
                            minimum: 0
                            description: First ID after the range.
                            format: int64
                          known:
                            maxItems: 2000
                            type: array
                            items:
                              type: object
                              properties:
                                id:
                                  type: integer
                                  minimum: 0
                                  description: ID of the job or array.
                                  format: int64
                                tasks:
                                  description: Finished tasks, if nothing else is known of an array.
                                  type: integer
                                  minimum: 1
                                  format: int64
                              required:
                                - id
                            description: Jobs in the range that were saved or had finished.
                        required:
                          - from
                          - to
                          - known
                      description: IDs that slurmctld skipped at its latest starts.
                  required:
                    - below
                    - skipped
                lostJobs:
                  description: Jobs of the last 30 days that were acknowledged, and lost when the controller failed.
                  maxItems: 1000
                  type: array
                  items:
                    type: object
                    properties:
                      id:
                        type: integer
                        minimum: 0
                        description: The ID that sbatch printed.
                        format: int64
                      uid:
                        type: integer
                        minimum: 0
                        description: UID of the owner.
                        format: int64
                      user:
                        type: string
                        maxLength: 64
                        description: Name of the owner.
                      name:
                        type: string
                        maxLength: 64
                        description: Start of the job's name.
                      submittedAt:
                        type: string
                        format: date-time
                        description: When the job was submitted.
                    required:
                      - id
                      - uid
                      - user
                      - name
                      - submittedAt
                keys:
                  description: State of the keys that sign SLURM messages. Contains no key material.
                  type: object
                  properties:
                    current:
                      type: integer
                      minimum: 1
                      description: Generation of the key in use.
                      format: int64
                    next:
                      description: Generation of the key that is being distributed.
                      type: integer
                      minimum: 2
                      format: int64
                    switchAt:
                      type: string
                      format: date-time
                      description: When all nodes switch to the next key. Absent until all nodes have it.
                    madeAt:
                      type: string
                      format: date-time
                      description: When the current key was created.
                    nodes:
                      description: Key generations on each node.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - node
                      maxItems: 4096
                      type: array
                      items:
                        type: object
                        properties:
                          node:
                            type: string
                            maxLength: 63
                            description: ClusterNode.
                          current:
                            description: Generation of the key that signs on the node. Absent if it has none yet.
                            type: integer
                            minimum: 0
                            format: int64
                          next:
                            description: Generation of the key that is staged on the node.
                            type: integer
                            minimum: 0
                            format: int64
                        required:
                          - node
                  required:
                    - current
                config:
                  description: State of the SLURM configuration.
                  type: object
                  properties:
                    hash:
                      type: string
                      maxLength: 64
                      description: Hash of the rendered configuration.
                    appliedHash:
                      description: Hash of the configuration that slurmctld is using.
                      type: string
                      maxLength: 64
                  required:
                    - hash
                sharing:
                  description: The sharing mode in effect.
                  type: string
                  enum:
                    - Pool
                    - Fixed
                schedulingGate:
                  description: The gate that new pods with a priority get, and that slurm-operator removes. Only in a pool.
                  type: string
                  maxLength: 64
                storageCaches:
                  description: The mode of storage's caches in effect.
                  type: string
                  enum:
                    - Scaled
                    - Minimal
                jobConfinement:
                  description: Whether each job is confined to its memory, cores and GPUs.
                  type: object
                  properties:
                    mode:
                      type: string
                      enum:
                        - Enabled
                        - Disabled
                      description: The mode in effect.
                    waitingFor:
                      description: What a requested change is waiting for.
                      type: string
                      maxLength: 1024
                  required:
                    - mode
                mpiNetwork:
                  description: Present while `spec.mpiNetwork` is Direct.
                  type: object
                  properties:
                    subnet:
                      description: The LAN that MPI uses. Absent while it uses the mesh.
                      type: string
                      maxLength: 18
                    message:
                      description: Why MPI still uses the mesh, and what to do.
                      type: string
                      maxLength: 1024
                    addresses:
                      maxItems: 16384
                      type: array
                      items:
                        type: string
                        maxLength: 15
                      description: LAN addresses that may connect to the MPI ports.
                  required:
                    - addresses
                drains:
                  description: Nodes that should be drained, with reasons. node-agent on the controller's node applies them.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - node
                  maxItems: 4096
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 63
                        description: ClusterNode on which no new jobs should start.
                      reason:
                        type: string
                        maxLength: 256
                        description: Reason shown by `sinfo -R`. The prefix `cluster-os:` marks drains that Cluster-OS undoes automatically.
                    required:
                      - node
                      - reason
                conditions:
                  description: "Conditions: Ready, ControllerAvailable, StateReplicated, FailoverReady, ConfigApplied, KeysSynced and, with the managed database, AccountingReady."
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        minLength: 1
                        maxLength: 316
                        description: Type of the condition, for example Ready.
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: "Status of the condition: True, False or Unknown."
                      reason:
                        type: string
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        description: Machine-readable reason for the status.
                      message:
                        type: string
                        maxLength: 32768
                        description: Human-readable details. May be empty.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When the status last changed.
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        minimum: 0
                        format: int64
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    description: A standard Kubernetes condition.
                observedGeneration:
                  description: Generation of the spec that the operator last observed.
                  type: integer
                  minimum: 0
                  format: int64
              description: Observed state of the SLURM cluster.
          x-kubernetes-validations:
            - rule: self.metadata.name == 'default'
              message: "there is one SlurmCluster, and its name is default: a node can belong to only one SLURM cluster"
