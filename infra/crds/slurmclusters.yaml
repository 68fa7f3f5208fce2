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
          description: How often a controller was chosen.
        - name: Nodes
          type: string
          jsonPath: .status.nodesText
          description: Available nodes of all.
        - name: Running
          type: integer
          jsonPath: .status.jobs.running
          description: Jobs that run.
        - name: Pending
          type: integer
          jsonPath: .status.jobs.pending
          description: Jobs that wait.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether jobs are taken and run.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since it was made.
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
          description: "SLURM on the machines of the cluster: no head node, a controller that moves when its machine is lost."
          properties:
            spec:
              type: object
              properties:
                clusterName:
                  default: cluster
                  description: "SLURM's own name of the cluster. It never changes: the saved state belongs to it."
                  type: string
                  minLength: 1
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[a-z][a-z0-9]{0,39}$")
                      message: a cluster's name begins with a small letter and has up to 40 small letters and digits
                nodeLabels:
                  description: "Nodes that take part, by labels in the spec of their ClusterNodes. Absent: every node."
                  type: object
                  additionalProperties:
                    type: string
                    maxLength: 63
                  maxProperties: 16
                  x-kubernetes-validations:
                    - rule: self.all(name, name.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"))
                      message: a label's name has up to 63 letters, digits and -_. with a domain and a slash before them, or none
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
                      message: one partition at most is the default
                    - rule: self.all(one, self.exists_one(other, other.name.lowerAscii() == one.name.lowerAscii()))
                      message: no two partitions have one name, in capitals or not
                  description: In the order in which slurm.conf lists them.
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
                            message: a partition's name begins with a letter and has up to 32 letters, digits, _ and -
                          - rule: self.lowerAscii() != 'default'
                            message: DEFAULT is a word of slurm.conf and no name of a partition
                        description: What users write after `--partition`.
                      default:
                        default: false
                        description: Where jobs go that name no partition. Where none is marked, it is the first.
                        type: boolean
                      nodes:
                        description: Its nodes, by name.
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
                              message: a node is named as in `kubectl get clusternodes`, for example n-mfzwizltoq
                      nodeLabels:
                        description: "Its nodes, by labels in the spec of their ClusterNodes: those that have all of these. Neither this nor `nodes`: every node."
                        type: object
                        additionalProperties:
                          type: string
                          maxLength: 63
                        maxProperties: 16
                        x-kubernetes-validations:
                          - rule: self.all(name, name.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"))
                            message: a label's name has up to 63 letters, digits and -_. with a domain and a slash before them, or none
                      maxTime:
                        default: UNLIMITED
                        description: Longest time that a job may ask for.
                        type: string
                        minLength: 1
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches(r"^(UNLIMITED|[0-9]{1,7}|[0-9]{1,5}:[0-5][0-9](:[0-5][0-9])?|[0-9]{1,4}-[0-9]{1,2}(:[0-5][0-9]){0,2})$")
                            message: a time is UNLIMITED, minutes (90), hours:minutes:seconds (1:30:00) or days-hours (2-12)
                      defaultTime:
                        description: "Time of a job that asks for none. Absent: `maxTime`."
                        type: string
                        minLength: 1
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches(r"^(UNLIMITED|[0-9]{1,7}|[0-9]{1,5}:[0-5][0-9](:[0-5][0-9])?|[0-9]{1,4}-[0-9]{1,2}(:[0-5][0-9]){0,2})$")
                            message: a time is UNLIMITED, minutes (90), hours:minutes:seconds (1:30:00) or days-hours (2-12)
                      maxNodes:
                        description: Most nodes that one job may have.
                        type: integer
                        minimum: 1
                        maximum: 65533
                        format: int64
                      priorityTier:
                        default: 1
                        description: Jobs of a partition with a higher number are looked at first.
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
                        description: "Up: jobs are taken and begun. Down: taken, not begun. Drain: not taken, those that wait begin. Inactive: neither."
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
                        message: a partition has nodes or nodeLabels, not both
                auth:
                  default: munge
                  description: "How SLURM's messages are signed. munge: one key, replaced everywhere at one instant. slurm: SLURM's own auth/slurm, with several keys at a time, replaced without an instant at which both sides must agree; munge is not needed. It never changes: jobs that run would no longer be understood. To choose another one, let the jobs end, delete the SlurmCluster and apply it anew."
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
                      description: The key is replaced after so long; and at once after a node was revoked, and when annotation `cluster-os.dev/rotate-keys` gets another value.
                      type: string
                      minLength: 2
                      maxLength: 24
                      x-kubernetes-validations:
                        - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("600s")
                          message: an interval is hours, minutes and seconds, for example 720h or 1h30m, and ten minutes at least
                controller:
                  description: Which machine runs slurmctld, and when another one takes over.
                  default:
                    preference: []
                    replicas: 3
                    leaseSeconds: 6
                  type: object
                  properties:
                    candidates:
                      description: "Nodes that may run the controller and keep copies of its state. Absent: every node."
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
                            message: a node is named as in `kubectl get clusternodes`, for example n-mfzwizltoq
                    candidateLabels:
                      description: "The same by labels in the spec of their ClusterNodes: nodes that have all of these."
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                      maxProperties: 16
                      x-kubernetes-validations:
                        - rule: self.all(name, name.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"))
                          message: a label's name has up to 63 letters, digits and -_. with a domain and a slash before them, or none
                    preference:
                      default: []
                      description: "Candidates that come first, the best first. The controller moves to the first of them that is ready, once all is saved there. Empty: it stays where it is."
                      x-kubernetes-list-type: atomic
                      maxItems: 64
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$")
                            message: a node is named as in `kubectl get clusternodes`, for example n-mfzwizltoq
                    replicas:
                      default: 3
                      description: "How many nodes keep the controller's state, the controller among them: 1, 3, 5 or 7. With fewer candidates, fewer; failover needs a majority of them."
                      type: integer
                      minimum: 1
                      maximum: 7
                      format: int64
                    leaseSeconds:
                      default: 6
                      description: A controller whose lease was not renewed for so long is replaced a second later, and has stopped by then. In seconds. 6 outlast the loss of an API server. While none answers at all, nobody is replaced and the controller goes on.
                      type: integer
                      minimum: 5
                      maximum: 60
                      format: int64
                  x-kubernetes-validations:
                    - rule: "!(has(self.candidates) && has(self.candidateLabels))"
                      message: a controller policy has candidates or candidateLabels, not both
                    - rule: "!has(self.candidates) || self.preference.all(node, node in self.candidates)"
                      message: every node of preference is one of candidates
                    - rule: self.replicas % 2 == 1
                      message: "replicas is 1, 3, 5 or 7: an even number survives no more losses than the odd one below it"
                users:
                  default: []
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  x-kubernetes-validations:
                    - rule: self.all(one, self.exists_one(other, other.uid == one.uid))
                      message: no two users have one uid
                  description: People who have an account on every node.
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
                          - rule: self.matches(r"^[a-z][a-z0-9_-]{0,30}$")
                            message: a user's name begins with a small letter and has up to 31 small letters, digits, _ and -
                          - rule: "!(self in [\"root\",\"daemon\",\"bin\",\"sys\",\"sync\",\"games\",\"man\",\"lp\",\"mail\",\"news\",\"uucp\",\"proxy\",\"www-data\",\"backup\",\"list\",\"irc\",\"nobody\",\"adm\",\"audio\",\"cdrom\",\"dialout\",\"dip\",\"disk\",\"fax\",\"floppy\",\"kmem\",\"nogroup\",\"operator\",\"plugdev\",\"sasl\",\"shadow\",\"src\",\"staff\",\"sudo\",\"tape\",\"tty\",\"users\",\"utmp\",\"video\",\"voice\",\"messagebus\",\"sshd\",\"slurm\",\"munge\",\"etcd\",\"haproxy\",\"chrony\",\"rdma\",\"cluster-os\",\"cluster-os-users\"]) && !self.startsWith('systemd-')"
                            message: this is a user of the system itself; choose another name
                        description: Login name.
                      uid:
                        type: integer
                        minimum: 1000
                        maximum: 59999
                        description: Number of the user, and of a group of the same name, on every node. It stays the user's.
                        format: int64
                      fullName:
                        description: The person's name.
                        type: string
                        minLength: 1
                        maxLength: 128
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[^:,\p{Cc}]*$")
                            message: a full name is on one line, without colons and commas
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
                resources:
                  description: What of each machine jobs may use; pods get the rest.
                  default:
                    cpuPercent: 75
                    memoryPercent: 75
                    gpuPercent: 100
                  type: object
                  properties:
                    cpuPercent:
                      default: 75
                      description: Share of a node's logical processors that jobs may use, in percent; one at least, and one is left to pods where there are two.
                      type: integer
                      minimum: 1
                      maximum: 100
                      format: int64
                    memoryPercent:
                      default: 75
                      description: "Share of a node's memory that jobs may use, in percent. The rest is for pods and the system: at least 2 GiB, or three quarters of a small machine."
                      type: integer
                      minimum: 1
                      maximum: 95
                      format: int64
                    gpuPercent:
                      default: 100
                      description: "Share of a node's GPUs that jobs may use, in percent, rounded up to whole ones: the first by their PCI addresses. Whoever gives GPUs to pods gives them the others."
                      type: integer
                      minimum: 0
                      maximum: 100
                      format: int64
                topology:
                  description: "How the nodes are wired. Absent: all alike."
                  type: object
                  properties:
                    label:
                      type: string
                      minLength: 1
                      maxLength: 316
                      x-kubernetes-validations:
                        - rule: self.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$")
                          message: a label's name has up to 63 letters, digits and -_. with a domain and a slash before them, or none
                      description: Label in the spec of ClusterNodes that names the switch a node is at, for example topology.kubernetes.io/rack. A job's nodes are chosen at as few switches as possible.
                  required:
                    - label
                gpuDetection:
                  default: Reported
                  description: "Where SLURM's knowledge of GPUs is from. Reported: what ClusterNodes report. NVML: NVIDIA's library, which knows links and cores too, and must be on the nodes."
                  type: string
                  enum:
                    - Reported
                    - NVML
                rest:
                  description: SLURM's REST API, on the mesh only.
                  default: {}
                  type: object
                  properties:
                    enabled:
                      default: false
                      description: Whether slurmrestd runs beside the controller. SlurmTokens give access to it.
                      type: boolean
                database:
                  description: "Accounting in a database, for sacct, sreport and fair shares: slurmdbd runs beside the controller. It logs in there with `username` and `password` of Secret `slurm-default-database` in namespace `cluster-os`. Absent: only a file of the last jobs."
                  type: object
                  properties:
                    host:
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r"^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$")
                          message: a host is a name or an IPv4 address
                      description: "The MariaDB or MySQL server, which the site runs: a name that every node can resolve, or an address."
                    port:
                      default: 3306
                      description: Its port.
                      type: integer
                      minimum: 1
                      maximum: 65535
                      format: int64
                    name:
                      default: slurm_acct_db
                      description: The database there. It has to exist; slurmdbd makes the tables.
                      type: string
                      minLength: 1
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r"^[A-Za-z][A-Za-z0-9_]{0,63}$")
                          message: a database's name begins with a letter and has up to 64 letters, digits and _
                  required:
                    - host
                extraConfiguration:
                  default: []
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  x-kubernetes-validations:
                    - rule: self.all(one, self.exists_one(other, other.name.lowerAscii() == one.name.lowerAscii()))
                      message: a parameter is given once; SLURM does not tell capitals
                  description: Further parameters of slurm.conf.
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
                            message: a parameter is one word of slurm.conf, letters and digits only, for example SchedulerParameters
                          - rule: '!(self.lowerAscii() in ["accountingstoragehost","accountingstorageport","accountingstoragetype","authaltparameters","authalttypes","authinfo","authtype","backupaddr","backupcontroller","clustername","controladdr","controlmachine","credtype","downnodes","frontendname","grestypes","include","jobcomploc","jobcomptype","launchparameters","maxnodecount","nodename","nodeset","partitionname","plugindir","plugstackconfig","resvprolog","slurmctldaddr","slurmctldhost","slurmctldlogfile","slurmctldparameters","slurmctldpidfile","slurmctldport","slurmctldprimaryoffprog","slurmctldprimaryonprog","slurmdlogfile","slurmdparameters","slurmdpidfile","slurmdport","slurmdspooldir","slurmduser","slurmuser","statesavelocation","switchname","topologyplugin","treewidth"])'
                            message: Cluster-OS writes this parameter itself; a second one would break the cluster
                        description: Parameter of slurm.conf, for example SchedulerParameters.
                      value:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[A-Za-z0-9_.,:;/+%@=()\[\]*-]+$")
                            message: "a value is one word: letters, digits and _.,:;/+%@=()[]*- without spaces, quotes, # or new lines"
                        description: Its value, for example bf_interval=10,sched_min_interval=0.
                    required:
                      - name
                      - value
              x-kubernetes-validations:
                - rule: self.auth == oldSelf.auth
                  message: "auth never changes: jobs that run would no longer be understood; let them end, delete the SlurmCluster and apply it anew with the other one"
                - rule: self.clusterName == oldSelf.clusterName
                  message: "clusterName never changes: the state that SLURM saved belongs to it"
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
                  cpuPercent: 75
                  memoryPercent: 75
                  gpuPercent: 100
                gpuDetection: Reported
                rest:
                  enabled: false
                extraConfiguration: []
            status:
              type: object
              properties:
                activeController:
                  description: Who runs slurmctld. The Lease `slurm-NAME-controller` decides; this shows it.
                  type: object
                  properties:
                    node:
                      description: ClusterNode that runs slurmctld in this epoch; absent while one is being chosen.
                      type: string
                      maxLength: 63
                    address:
                      description: "Its mesh address: what `slurmctl` means on every node."
                      type: string
                      maxLength: 64
                    epoch:
                      type: integer
                      minimum: 1
                      description: Grows with every choice. Of two that say they are controller, the higher one is.
                      format: int64
                    since:
                      type: string
                      format: date-time
                      description: When this epoch began.
                  required:
                    - epoch
                replicas:
                  description: Nodes that are to keep the controller's state.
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
                        description: ClusterNode that keeps a copy of the controller's state.
                      address:
                        description: Its mesh address.
                        type: string
                        maxLength: 64
                      promised:
                        description: It takes nothing from controllers of earlier epochs than this.
                        type: integer
                        minimum: 0
                        format: int64
                      position:
                        description: How new its copy is; absent where it has none.
                        type: object
                        properties:
                          epoch:
                            type: integer
                            minimum: 0
                            description: Epoch of the controller that saved it.
                            format: int64
                          sequence:
                            type: integer
                            minimum: 0
                            description: Number of the save within that epoch.
                            format: int64
                        required:
                          - epoch
                          - sequence
                    required:
                      - node
                nodes:
                  description: The nodes, as SLURM sees them.
                  type: object
                  properties:
                    total:
                      type: integer
                      minimum: 0
                      description: Nodes that take part.
                      format: int64
                    available:
                      type: integer
                      minimum: 0
                      description: Nodes that take jobs, as SLURM sees it.
                      format: int64
                    down:
                      type: integer
                      minimum: 0
                      description: Nodes that SLURM does not reach, or took out of service itself.
                      format: int64
                    drained:
                      type: integer
                      minimum: 0
                      description: Nodes on which no new job begins.
                      format: int64
                  required:
                    - total
                    - available
                    - down
                    - drained
                nodesText:
                  description: Available nodes of all, for the column of `kubectl get`, which cannot do sums.
                  type: string
                  maxLength: 32
                jobs:
                  description: Jobs, as the controller last told.
                  type: object
                  properties:
                    running:
                      type: integer
                      minimum: 0
                      description: Jobs that run.
                      format: int64
                    pending:
                      type: integer
                      minimum: 0
                      description: Jobs that wait.
                      format: int64
                  required:
                    - running
                    - pending
                keys:
                  description: The keys that sign SLURM's messages; never the keys themselves.
                  type: object
                  properties:
                    current:
                      type: integer
                      minimum: 1
                      description: Generation of the key in use.
                      format: int64
                    next:
                      description: Generation that is being handed out.
                      type: integer
                      minimum: 2
                      format: int64
                    switchAt:
                      type: string
                      format: date-time
                      description: The instant at which every node changes to the next one; absent until all have it.
                    madeAt:
                      type: string
                      format: date-time
                      description: When the key in use was made.
                    nodes:
                      description: Which node has which.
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
                            description: Generation that signs there; absent where there is none yet.
                            type: integer
                            minimum: 0
                            format: int64
                          next:
                            description: Generation that lies ready there.
                            type: integer
                            minimum: 0
                            format: int64
                        required:
                          - node
                  required:
                    - current
                config:
                  description: The configuration.
                  type: object
                  properties:
                    hash:
                      type: string
                      maxLength: 64
                      description: Of the rendered configuration.
                    appliedHash:
                      description: Of the configuration that slurmctld runs with.
                      type: string
                      maxLength: 64
                  required:
                    - hash
                drains:
                  description: Nodes that are to be drained, and why; the controller's node-agent does it.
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
                        description: ClusterNode on which no new job is to begin.
                      reason:
                        type: string
                        maxLength: 256
                        description: What `sinfo -R` is to show; it begins with its owner, `cluster-os:`, by which it is undone again.
                    required:
                      - node
                      - reason
                conditions:
                  description: Ready, ControllerAvailable, StateReplicated, FailoverReady, ConfigApplied, KeysSynced; all by the operator.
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
                        description: What is observed, for example Ready.
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: Whether it is so.
                      reason:
                        type: string
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        description: "One word for programs: why the status is what it is."
                      message:
                        type: string
                        maxLength: 32768
                        description: A sentence for people; may be empty.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When the status last changed.
                      observedGeneration:
                        description: The generation of the spec this was observed at.
                        type: integer
                        minimum: 0
                        format: int64
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    description: One observation, in the shape of Kubernetes' conditions.
                observedGeneration:
                  description: The generation of the spec that the operator has seen.
                  type: integer
                  minimum: 0
                  format: int64
              description: What is observed of the SLURM cluster.
          x-kubernetes-validations:
            - rule: self.metadata.name == 'default'
              message: "there is one SlurmCluster, and its name is default: a machine takes part in one SLURM cluster"
