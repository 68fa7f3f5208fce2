# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusternodes.cluster-os.dev
spec:
  group: cluster-os.dev
  scope: Cluster
  names:
    kind: ClusterNode
    listKind: ClusterNodeList
    plural: clusternodes
    singular: clusternode
    shortNames:
      - cn
    categories:
      - cluster-os
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Roles
          type: string
          jsonPath: .status.rolesText
          description: Roles of the node.
        - name: CPU
          type: integer
          jsonPath: .status.capabilities.cpu
          description: Number of logical CPUs.
        - name: Memory
          type: string
          jsonPath: .status.capabilities.memory
          description: Memory.
        - name: GPU
          type: integer
          jsonPath: .status.capabilities.gpus
          description: Number of GPUs.
        - name: Address
          type: string
          jsonPath: .status.addresses[?(@.type=="Mesh")].address
          description: Mesh address.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether node-agent, the mesh and the Kubernetes Node are healthy.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since admission.
        - name: Node ID
          type: string
          jsonPath: .status.nodeID
          description: Public key.
          priority: 1
        - name: Version
          type: string
          jsonPath: .status.versions.clusterOs
          description: Version of Cluster-OS.
          priority: 1
        - name: Kernel
          type: string
          jsonPath: .status.versions.kernel
          description: Kernel release.
          priority: 1
        - name: Arch
          type: string
          jsonPath: .status.capabilities.architecture
          description: CPU architecture.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: A node of the cluster. Its name is derived from its public key.
          properties:
            spec:
              type: object
              properties:
                admission:
                  description: The administrator's decision on the node. `Approved` admits a pending node (condition Member is False, reason Pending). `Revoked` permanently removes the node from the mesh and from Kubernetes, even without its cooperation, and deletes this object.
                  type: string
                  enum:
                    - Approved
                    - Revoked
                description:
                  description: Where to find the PC, for example `room 2, left`. `cluster-os status` and alerts show it.
                  type: string
                  maxLength: 100
                unschedulable:
                  description: Stops new pods and jobs from being scheduled on the node, like `kubectl cordon`. Running work continues.
                  type: boolean
                roles:
                  description: "The roles that the node may have: server, worker, slurm-worker, slurm-controller and storage. If empty or absent, roles are assigned automatically."
                  x-kubernetes-list-type: set
                  maxItems: 16
                  type: array
                  items:
                    type: string
                    pattern: ^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$
                labels:
                  type: object
                  additionalProperties:
                    type: string
                    maxLength: 63
                    pattern: ^([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?)?$
                  description: Labels to set on the Kubernetes Node. Labels from other sources are kept.
                  maxProperties: 64
                  x-kubernetes-validations:
                    - rule: self.all(name, name.matches('^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$'))
                      message: a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash
                    - rule: "!self.exists(name, name.startsWith('kubernetes.io/') || name.startsWith('node-role.kubernetes.io/') || name.startsWith('cluster-os.dev/'))"
                      message: labels under kubernetes.io, node-role.kubernetes.io and cluster-os.dev are written by the system; role labels follow the node's roles
                taints:
                  description: Taints to set on the Kubernetes Node. Taints from other sources are kept.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - key
                    - effect
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      key:
                        type: string
                        minLength: 1
                        maxLength: 316
                        pattern: ^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$
                        description: Taint key.
                      value:
                        description: Taint value. Defaults to empty.
                        type: string
                        maxLength: 63
                        pattern: ^([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?)?$
                      effect:
                        type: string
                        enum:
                          - NoSchedule
                          - PreferNoSchedule
                          - NoExecute
                        description: Effect on pods that do not tolerate the taint.
                    required:
                      - key
                      - effect
                    x-kubernetes-validations:
                      - rule: "!self.key.startsWith('node.kubernetes.io/')"
                        message: taints under node.kubernetes.io are managed by Kubernetes; use unschedulable to take a node out of service
              description: Desired state of the node.
              x-kubernetes-validations:
                - rule: "!has(oldSelf.admission) || oldSelf.admission != 'Revoked' || (has(self.admission) && self.admission == 'Revoked')"
                  message: "a revocation is never taken back: to rejoin, the node needs a new identity"
            status:
              type: object
              properties:
                nodeID:
                  description: The node's public key, which is its identity. Immutable once set.
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: "nodeID never changes: a different key is a different node"
                  type: string
                  pattern: ^ed25519:[0-9a-f]{64}$
                index:
                  description: Node index, from which the mesh address and pod network are derived.
                  type: integer
                  minimum: 1
                  maximum: 4096
                  format: int64
                label:
                  description: Name that the administrator gave the node.
                  type: string
                  maxLength: 63
                roles:
                  description: "Current roles of the node: server or worker, and storage while it holds shared data."
                  x-kubernetes-list-type: set
                  maxItems: 16
                  type: array
                  items:
                    type: string
                    pattern: ^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$
                rolesText:
                  description: The roles as one string, for `kubectl get`.
                  type: string
                  maxLength: 1024
                capabilities:
                  description: Hardware of the node.
                  type: object
                  properties:
                    architecture:
                      description: CPU architecture. Absent on older nodes, which are amd64.
                      type: string
                      enum:
                        - amd64
                        - arm64
                    cpu:
                      type: integer
                      minimum: 0
                      description: Number of logical CPUs.
                      format: int64
                    cpuTopology:
                      description: How the logical CPUs are arranged.
                      type: object
                      properties:
                        sockets:
                          type: integer
                          minimum: 1
                          description: Number of CPU sockets.
                          format: int64
                        cores:
                          type: integer
                          minimum: 1
                          description: Number of physical cores in all packages.
                          format: int64
                      required:
                        - sockets
                        - cores
                    memory:
                      type: string
                      pattern: ^[0-9]+(Ki|Mi|Gi|Ti)?$
                      description: Total memory, for example 64319Mi.
                    tmpDiskMib:
                      description: Size of the file system of the jobs' TMPDIR in MiB, rounded down to whole GiB.
                      type: integer
                      minimum: 1
                      format: int64
                    gpus:
                      type: integer
                      minimum: 0
                      description: Number of compute-capable GPUs, excluding integrated graphics.
                      format: int64
                    gpuDevices:
                      description: GPUs of the node.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - address
                      maxItems: 64
                      type: array
                      items:
                        type: object
                        properties:
                          address:
                            type: string
                            description: PCI address, for example 0000:65:00.0.
                          vendor:
                            type: string
                            enum:
                              - NVIDIA
                              - AMD
                              - Intel
                            description: GPU vendor.
                          device:
                            type: string
                            description: PCI device ID, for example 0x2330.
                          model:
                            description: Model name from the PCI ID database, for example GeForce RTX 3090.
                            type: string
                            maxLength: 128
                          integrated:
                            description: Whether the GPU is integrated into the CPU.
                            type: boolean
                          driver:
                            description: Kernel driver bound to the GPU. Absent if there is none.
                            type: string
                          file:
                            description: Compute device file, for example /dev/nvidia0. If absent, SLURM does not offer the GPU.
                            type: string
                            pattern: ^\/dev\/(nvidia|dri\/renderD)[0-9]{1,4}$
                        required:
                          - address
                          - vendor
                          - device
                    disks:
                      description: Disks, excluding partitions, RAM disks and loop devices.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      maxItems: 256
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            description: Kernel name, for example nvme0n1.
                          sizeBytes:
                            type: integer
                            minimum: 0
                            description: Size in bytes.
                            format: int64
                          rotational:
                            type: boolean
                            description: Whether the disk is rotational.
                          model:
                            description: Model name.
                            type: string
                        required:
                          - name
                          - sizeBytes
                          - rotational
                    links:
                      description: Network interfaces, excluding those of containers and the mesh.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      maxItems: 64
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            description: Interface name, for example eth0.
                          mac:
                            description: MAC address.
                            type: string
                          mtu:
                            type: integer
                            minimum: 0
                            description: MTU in bytes.
                            format: int64
                          speedMbps:
                            description: Link speed in Mbit/s. Absent if the driver does not report it.
                            type: integer
                            minimum: 0
                            format: int64
                        required:
                          - name
                          - mtu
                  required:
                    - cpu
                    - memory
                    - gpus
                addresses:
                  description: Network addresses of the node.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                    - address
                  maxItems: 64
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        enum:
                          - Mesh
                          - Underlay
                        description: "Mesh: the stable address in the encrypted mesh. Underlay: an address on the LAN."
                      address:
                        type: string
                        maxLength: 64
                        description: IP address. A link-local address includes its interface.
                    required:
                      - type
                      - address
                mesh:
                  description: State of the encrypted mesh, as seen from this node.
                  type: object
                  properties:
                    interface:
                      type: string
                      description: Name of the WireGuard interface.
                    implementation:
                      description: "WireGuard implementation: kernel, or userspace if the kernel has no WireGuard."
                      type: string
                      enum:
                        - kernel
                        - userspace
                    peerCount:
                      description: Total number of peers, including those not listed in `peers`.
                      type: integer
                      minimum: 0
                      format: int64
                    peers:
                      description: Up to 64 mesh peers, disconnected peers first.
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
                            description: Name of the peer's ClusterNode.
                          address:
                            type: string
                            description: Mesh address of the peer.
                          connected:
                            type: boolean
                            description: Whether there was a WireGuard handshake within the last three minutes.
                          lastHandshakeTime:
                            description: Time of the last handshake. Set only for a peer that is not connected.
                            format: date-time
                            type: string
                        required:
                          - node
                          - address
                          - connected
                  required:
                    - interface
                versions:
                  description: Software versions on the node.
                  type: object
                  properties:
                    clusterOs:
                      description: Version of Cluster-OS.
                      type: string
                    kernel:
                      description: Kernel release.
                      type: string
                    os:
                      description: Operating system, for example Debian GNU/Linux 13 (trixie).
                      type: string
                timeZone:
                  description: Time zone of the node, for example Europe/Berlin.
                  type: string
                  maxLength: 64
                slurm:
                  description: State of SLURM on the node. Absent if the node does not run SLURM.
                  type: object
                  properties:
                    keyGenerations:
                      description: Key generations on this node.
                      type: object
                      properties:
                        current:
                          description: Generation of the key that signs SLURM messages on this node.
                          type: integer
                          minimum: 1
                          format: int64
                        next:
                          description: Generation of the key that is staged on this node.
                          type: integer
                          minimum: 2
                          format: int64
                    slurmd:
                      description: State of slurmd, which runs jobs.
                      type: object
                      properties:
                        state:
                          type: string
                          enum:
                            - Stopped
                            - Starting
                            - Running
                            - Failed
                          description: State of the unit that runs slurmd.
                        message:
                          description: Error message from SLURM.
                          type: string
                          maxLength: 1024
                      required:
                        - state
                    view:
                      description: State of this node in SLURM.
                      type: object
                      properties:
                        states:
                          maxItems: 16
                          type: array
                          items:
                            type: string
                            maxLength: 32
                          description: SLURM states of the node, for example IDLE and DRAIN. Empty if slurmctld has not responded for a minute.
                        reason:
                          description: Reason that SLURM has recorded for the node being drained or down.
                          type: string
                          maxLength: 256
                      required:
                        - states
                    pool:
                      description: What pods have borrowed from SLURM. Absent if the node has a fixed split.
                      type: object
                      properties:
                        cpus:
                          type: integer
                          minimum: 1
                          description: CPUs that jobs and loans can have.
                          format: int64
                        memoryMib:
                          type: integer
                          minimum: 1
                          description: Memory that jobs and loans can have, in MiB.
                          format: int64
                        allowanceMib:
                          type: integer
                          minimum: 0
                          description: Memory that pods can request without a loan, in MiB.
                          format: int64
                        free:
                          description: What neither jobs nor loans hold. Absent while SLURM cannot lend on this node.
                          type: object
                          properties:
                            cpus:
                              type: integer
                              minimum: 0
                              description: Free CPUs.
                              format: int64
                            memoryMib:
                              type: integer
                              minimum: 0
                              description: Free memory, in MiB.
                              format: int64
                          required:
                            - cpus
                            - memoryMib
                        loans:
                          maxItems: 256
                          type: array
                          items:
                            type: object
                            properties:
                              id:
                                type: string
                                maxLength: 64
                                description: ID of the loan in the node's placeholder pod.
                              granted:
                                type: boolean
                                description: Whether pods may use it. A granted loan is never withdrawn.
                              job:
                                description: The SLURM job that holds it or waits for it.
                                type: integer
                                minimum: 1
                                format: int64
                              reason:
                                description: Why it is not granted yet.
                                type: string
                                maxLength: 256
                            required:
                              - id
                              - granted
                          description: The loans of this node's pods.
                      required:
                        - cpus
                        - memoryMib
                        - allowanceMib
                        - loans
                    submissions:
                      description: Saved and lost jobs.
                      type: object
                      properties:
                        confirms:
                          type: boolean
                          description: "Whether this node-agent supports `submissions: Durable`."
                        saved:
                          description: Which jobs are saved. Reported by the controller.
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
                        lost:
                          description: Lost jobs that the SlurmCluster does not list yet.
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
                      required:
                        - confirms
                    accounting:
                      description: Whether slurmdbd serves the managed accounting database on this node.
                      type: string
                      enum:
                        - Stopped
                        - Running
                    healthProblem:
                      description: Why the node fails its health check and is drained.
                      type: string
                      maxLength: 200
                    lanAddresses:
                      description: "Addresses for `mpiNetwork: Direct`, fastest link first."
                      maxItems: 4
                      type: array
                      items:
                        type: object
                        properties:
                          address:
                            type: string
                            maxLength: 15
                            description: IPv4 address of the node.
                          subnet:
                            type: string
                            maxLength: 18
                            description: Its subnet, as a CIDR.
                        required:
                          - address
                          - subnet
                    configHash:
                      description: Hash of the configuration that slurmctld is using. Reported by the controller.
                      type: string
                      maxLength: 64
                    configRefused:
                      description: The configuration that slurmctld rejected. The previous one stays in use. Reported by the controller.
                      type: object
                      properties:
                        hash:
                          type: string
                          maxLength: 64
                          description: Hash of the rejected configuration.
                        message:
                          type: string
                          maxLength: 4096
                          description: Error message from slurmctld.
                      required:
                        - hash
                        - message
                    controller:
                      description: State of slurmctld, or of the replica of its state, on this node.
                      type: object
                      properties:
                        epoch:
                          type: integer
                          minimum: 0
                          description: Highest controller epoch known to this node. The node rejects controllers of earlier epochs. If it runs slurmctld, this is its epoch.
                          format: int64
                        running:
                          type: boolean
                          description: Whether slurmctld is running on this node.
                        replica:
                          description: Position of this node's replica of the controller's state. Absent if it has no complete replica.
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
                        members:
                          description: Nodes that store the state, as last agreed by the replicas.
                          maxItems: 9
                          type: array
                          items:
                            type: string
                            maxLength: 63
                        replicatedSequence:
                          description: Last save of the current epoch that a majority of the replicas has stored. Reported by the controller, except while replication has stopped.
                          type: integer
                          minimum: 0
                          format: int64
                        tokenKeyGeneration:
                          description: Key generation that slurmctld uses to verify REST API tokens. Reported by the controller.
                          type: integer
                          minimum: 1
                          format: int64
                        jobs:
                          description: Job counts. Reported by the controller.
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
                        jobIds:
                          description: Range of the IDs of unfinished jobs. Array tasks count with the ID of their array. Reported by the controller.
                          type: object
                          properties:
                            lowest:
                              type: integer
                              minimum: 0
                              description: Lowest ID, or 0 without jobs.
                              format: int64
                            highest:
                              type: integer
                              minimum: 0
                              description: Highest ID, or 0 without jobs.
                              format: int64
                          required:
                            - lowest
                            - highest
                        jobEnvironments:
                          description: Versions of software environments that the variables or scripts of unfinished jobs name. Absent if unknown. Reported by the controller.
                          maxItems: 256
                          type: array
                          items:
                            type: string
                            maxLength: 16
                        nodes:
                          description: Node counts. Reported by the controller.
                          type: object
                          properties:
                            total:
                              type: integer
                              minimum: 0
                              description: Nodes registered with SLURM.
                              format: int64
                            available:
                              type: integer
                              minimum: 0
                              description: Nodes that accept jobs.
                              format: int64
                            down:
                              type: integer
                              minimum: 0
                              description: Nodes that are not responding or have failed.
                              format: int64
                            drained:
                              type: integer
                              minimum: 0
                              description: Nodes that are drained or being drained.
                              format: int64
                          required:
                            - total
                            - available
                            - down
                            - drained
                        drains:
                          description: Nodes that are draining or drained in SLURM, for any reason. Reported by the controller.
                          maxItems: 4096
                          type: array
                          items:
                            type: object
                            properties:
                              node:
                                type: string
                                maxLength: 63
                                description: Name of the ClusterNode that is draining or drained.
                              drained:
                                type: boolean
                                description: Whether all jobs on the node have finished.
                              reason:
                                type: string
                                maxLength: 256
                                description: Drain reason recorded in SLURM.
                            required:
                              - node
                              - drained
                              - reason
                      required:
                        - epoch
                        - running
                accounts:
                  description: State of the users' accounts on the node.
                  type: object
                  properties:
                    observedRevision:
                      description: Revision of the Secret user-accounts that the node last applied.
                      type: integer
                      minimum: 0
                      format: int64
                    hasDottedNames:
                      description: Whether the node read names with a dot from that revision. Older nodes skip them.
                      type: boolean
                    problems:
                      description: Users whose account on this node is not in the desired state.
                      maxItems: 512
                      type: array
                      items:
                        type: object
                        properties:
                          user:
                            type: string
                            maxLength: 31
                            description: Login name.
                          message:
                            type: string
                            maxLength: 512
                            description: What failed and how to fix it.
                        required:
                          - user
                          - message
                    groups:
                      description: Present if the node applied ClusterGroups. Older nodes skip them.
                      type: object
                      properties:
                        problems:
                          description: Groups that are not in the desired state on this node.
                          maxItems: 512
                          type: array
                          items:
                            type: object
                            properties:
                              group:
                                type: string
                                maxLength: 30
                                description: Name of the group.
                              message:
                                type: string
                                maxLength: 512
                                description: What failed and how to fix it.
                            required:
                              - group
                              - message
                    retained:
                      description: Managed accounts that belong to no current user, and deleted groups as `@NAME`. Their IDs are not assigned to anyone else.
                      maxItems: 512
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 31
                            description: Login name.
                          uid:
                            type: integer
                            description: UID.
                            format: int64
                        required:
                          - name
                          - uid
                    localIds:
                      description: UIDs and GIDs from 10000 to 59999 that Cluster-OS does not manage. They are never assigned.
                      maxItems: 512
                      type: array
                      items:
                        type: integer
                        format: int64
                    hasLocalFiles:
                      description: Whether a user has files in a home on this node's own disk. Absent if none has.
                      type: boolean
                    message:
                      description: A problem that affects all users.
                      type: string
                      maxLength: 1024
                storage:
                  description: State of shared storage on the node. Absent without the package cluster-os-storage.
                  type: object
                  properties:
                    fsid:
                      description: ID of the Ceph cluster whose data is on this node's disks.
                      type: string
                    desired:
                      description: The desired state that is stored on the node. Set by node-agent.
                      type: object
                      properties:
                        fsid:
                          type: string
                          description: ID of the Ceph cluster.
                        revision:
                          type: integer
                          minimum: 0
                          description: Revision of the membership.
                          format: int64
                        takeover:
                          description: ID of the last `cluster-os recover --storage`.
                          type: integer
                          minimum: 1
                          format: int64
                      required:
                        - fsid
                        - revision
                    stale:
                      description: True if storage-agent is not reporting, so the other fields may be out of date.
                      type: boolean
                    monitor:
                      description: State of the node's Ceph monitor. Absent if it has none.
                      type: string
                      enum:
                        - Starting
                        - InQuorum
                        - OutOfQuorum
                    osd:
                      description: The node's Ceph storage daemon (OSD). Absent if it has none.
                      type: object
                      properties:
                        uuid:
                          type: string
                          description: UUID of the OSD.
                        id:
                          description: Number of the OSD in Ceph.
                          type: integer
                          minimum: 0
                          format: int64
                        state:
                          type: string
                          description: State of the OSD.
                        bytes:
                          type: integer
                          minimum: 0
                          description: Size of the OSD.
                          format: int64
                        device:
                          type: string
                          enum:
                            - partition
                            - file
                          description: Where the OSD keeps its data.
                      required:
                        - uuid
                        - state
                        - bytes
                        - device
                    disks:
                      description: Disks added with `cluster-os storage add-disk`.
                      type: array
                      items:
                        type: object
                        properties:
                          uuid:
                            type: string
                            description: UUID of the disk's OSD.
                          name:
                            type: string
                            description: Model, size and serial number of the disk.
                          bytes:
                            type: integer
                            minimum: 0
                            description: Size of the disk.
                            format: int64
                          id:
                            description: Number of the OSD in Ceph.
                            type: integer
                            minimum: 0
                            format: int64
                          state:
                            type: string
                            description: New, Starting, Up, Down, Missing, Failed, Removing or Stopped.
                        required:
                          - uuid
                          - name
                          - bytes
                          - state
                    diskProblems:
                      description: The node's storage disks that are slow or flapping.
                      type: array
                      items:
                        type: object
                        properties:
                          disk:
                            type: string
                            description: Device, model, size and serial number of the disk.
                          reason:
                            type: string
                            description: "Slow: its requests take too long. Flapping: its OSD keeps restarting."
                        required:
                          - disk
                          - reason
                    ceph:
                      description: Ceph's installed version, and the daemons that must restart.
                      type: object
                      properties:
                        installed:
                          description: Versions of Ceph's Debian packages. Absent while their installation is incomplete.
                          type: string
                        outdated:
                          type: array
                          items:
                            type: object
                            properties:
                              type:
                                type: string
                                enum:
                                  - mon
                                  - mgr
                                  - osd
                                  - mds
                                description: Kind of the daemon.
                              unit:
                                type: string
                                description: Its systemd unit.
                              active:
                                description: True for the metadata server that is not a standby.
                                type: boolean
                            required:
                              - type
                              - unit
                          description: Daemons that run a program that has been replaced.
                        restarted:
                          description: The daemon that was restarted last, until it is back and Ceph is healthy.
                          type: object
                          properties:
                            type:
                              type: string
                              enum:
                                - mon
                                - mgr
                                - osd
                                - mds
                              description: Kind of the daemon.
                            unit:
                              type: string
                              description: Its systemd unit.
                            overdue:
                              type: boolean
                              description: Whether it should be back by now.
                          required:
                            - type
                            - unit
                            - overdue
                        waitingFor:
                          description: What Ceph lacks for the restarts to continue.
                          type: string
                      required:
                        - outdated
                    availableBytes:
                      description: Space that an OSD could get on this node.
                      type: integer
                      minimum: 0
                      format: int64
                    mount:
                      type: object
                      properties:
                        state:
                          type: string
                          enum:
                            - Starting
                            - Mounted
                            - MountFailed
                            - Unavailable
                          description: "MountFailed: a fault of this node. Unavailable: the file system itself is down."
                        client:
                          description: The CephFS client in use.
                          type: string
                          enum:
                            - kernel
                            - fuse
                        id:
                          description: Changes with each new mount.
                          type: string
                        message:
                          description: Why the file system is not mounted.
                          type: string
                      required:
                        - state
                      description: The node's mount of the file system.
                    home:
                      description: Whether /home is local or shared.
                      type: object
                      properties:
                        state:
                          type: string
                          enum:
                            - Local
                            - Waiting
                            - Copying
                            - Shared
                            - Unmounted
                          description: "Local: the node uses local homes. Waiting: the switch to the shared /home is held up. Copying: local homes are being copied. Shared: the shared /home is in use. Unmounted: the node has switched, but the shared /home is not mounted."
                        message:
                          description: What the node is doing or waiting for.
                          type: string
                          maxLength: 1024
                        remountedAt:
                          description: When the node last replaced its mount since it booted. Pods that used the previous mount are deleted.
                          format: date-time
                          type: string
                      required:
                        - state
                    directories:
                      description: Homes and volumes in the file system.
                      type: object
                      properties:
                        observedAt:
                          type: string
                          format: date-time
                          description: Time of this report.
                        hasUserFiles:
                          type: boolean
                          description: Whether there is any file in a home, a volume or /shared, apart from copies of /etc/skel.
                        homes:
                          description: The home directories.
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                          maxItems: 2048
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                maxLength: 63
                                description: Name of the user, the group or the PersistentVolume.
                              usedBytes:
                                description: Total size of the files. Absent if the directory does not exist.
                                type: integer
                                minimum: 0
                                format: int64
                              quotaBytes:
                                description: The quota in force. Absent if there is none.
                                type: integer
                                minimum: 0
                                format: int64
                              message:
                                description: Why the directory is not in the desired state.
                                type: string
                                maxLength: 256
                            required:
                              - name
                        groups:
                          description: The project folders of groups.
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                          maxItems: 2048
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                maxLength: 63
                                description: Name of the user, the group or the PersistentVolume.
                              usedBytes:
                                description: Total size of the files. Absent if the directory does not exist.
                                type: integer
                                minimum: 0
                                format: int64
                              quotaBytes:
                                description: The quota in force. Absent if there is none.
                                type: integer
                                minimum: 0
                                format: int64
                              message:
                                description: Why the directory is not in the desired state.
                                type: string
                                maxLength: 256
                            required:
                              - name
                        volumes:
                          description: The directories of PersistentVolumes.
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                          maxItems: 2048
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                maxLength: 63
                                description: Name of the user, the group or the PersistentVolume.
                              usedBytes:
                                description: Total size of the files. Absent if the directory does not exist.
                                type: integer
                                minimum: 0
                                format: int64
                              quotaBytes:
                                description: The quota in force. Absent if there is none.
                                type: integer
                                minimum: 0
                                format: int64
                              message:
                                description: Why the directory is not in the desired state.
                                type: string
                                maxLength: 256
                            required:
                              - name
                        removedVolumes:
                          description: Volumes whose deletion was requested and whose directories are gone.
                          maxItems: 2048
                          type: array
                          items:
                            type: string
                            maxLength: 63
                        message:
                          description: Why the directories could not be reconciled.
                          type: string
                          maxLength: 1024
                      required:
                        - observedAt
                        - hasUserFiles
                    cluster:
                      description: State of Ceph. Reported by the leading monitor only.
                      type: object
                      properties:
                        observedAt:
                          type: string
                          format: date-time
                          description: When Ceph was queried.
                        created:
                          type: boolean
                          description: Whether the file system exists.
                        available:
                          type: boolean
                          description: Whether the file system serves reads and writes.
                        health:
                          type: string
                          description: "Ceph's health: HEALTH_OK, HEALTH_WARN or HEALTH_ERR."
                        damaged:
                          description: True if Ceph has found corrupt or missing data.
                          type: boolean
                        messages:
                          type: array
                          items:
                            type: string
                          description: Ceph's health messages.
                        capacityBytes:
                          type: integer
                          minimum: 0
                          description: Space for files, after replication.
                          format: int64
                        usedBytes:
                          type: integer
                          minimum: 0
                          description: Space used by files, counting each file once.
                          format: int64
                        replicas:
                          type: integer
                          minimum: 0
                          description: Number of replicas that Ceph is configured to store.
                          format: int64
                        redundant:
                          type: boolean
                          description: Whether all data has that many replicas, and at least two.
                        nearFull:
                          type: boolean
                          description: Whether an OSD is nearly full.
                        full:
                          type: boolean
                          description: Whether writes are rejected for lack of space.
                        quorum:
                          type: array
                          items:
                            type: string
                          description: Monitors in the quorum.
                        osds:
                          type: array
                          items:
                            type: object
                            properties:
                              node:
                                type: string
                                description: Node that runs the OSD.
                              uuid:
                                type: string
                                description: UUID of the OSD.
                              id:
                                type: integer
                                minimum: 0
                                description: Number of the OSD in Ceph.
                                format: int64
                              up:
                                type: boolean
                                description: Whether the OSD is running.
                              in:
                                type: boolean
                                description: Whether Ceph places data on the OSD.
                              okToStop:
                                type: boolean
                                description: Whether all data stays available if the OSD stops.
                              safeToDestroy:
                                type: boolean
                                description: Whether the OSD holds no data that Ceph still needs.
                            required:
                              - node
                              - uuid
                              - id
                              - up
                              - in
                              - okToStop
                              - safeToDestroy
                          description: All OSDs that Ceph knows.
                        removed:
                          type: array
                          items:
                            type: string
                          description: Leaving, dead and revoked members whose daemons and withdrawn keys are gone from Ceph.
                      required:
                        - observedAt
                        - created
                        - available
                        - health
                        - messages
                        - capacityBytes
                        - usedBytes
                        - replicas
                        - redundant
                        - nearFull
                        - full
                        - quorum
                        - osds
                        - removed
                    message:
                      description: A problem that needs attention.
                      type: string
                  required:
                    - mount
                jupyter:
                  description: State of JupyterHub's front door on the node. Absent without the package cluster-os-jupyter.
                  type: object
                  properties:
                    operatorImage:
                      description: Image of jupyterhub-operator in the node's package.
                      type: string
                      maxLength: 256
                    frontDoor:
                      type: string
                      enum:
                        - Off
                        - Serving
                        - PortInUse
                        - Failed
                      description: "State of port 443. Off: the cluster has no JupyterHub. PortInUse: another program listens there."
                    mdns:
                      description: "Set on the node that is elected to announce cluster-os.local. NameInUse: another host has the name."
                      type: string
                      enum:
                        - Announcing
                        - NameInUse
                        - Failed
                    message:
                      description: What is wrong, and how to fix it.
                      type: string
                      maxLength: 1024
                  required:
                    - frontDoor
                ingress:
                  description: Whether the node passes Ingresses on to Traefik.
                  type: object
                  properties:
                    state:
                      type: string
                      enum:
                        - Off
                        - Serving
                        - PortInUse
                        - Failed
                      description: "Off: the cluster has no Ingress. PortInUse: another program listens on port 80 or 443."
                    hasTraefik:
                      type: boolean
                      description: Whether Traefik's pods can run on the node. False on ARM64.
                    message:
                      description: What is wrong, and how to fix it.
                      type: string
                      maxLength: 1024
                  required:
                    - state
                    - hasTraefik
                mounts:
                  description: State of each share of the ClusterConfiguration's `spec.mounts` on the node.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 32
                        description: The share's name.
                      state:
                        type: string
                        enum:
                          - Pending
                          - Mounted
                          - Failed
                          - Unavailable
                        description: "`Failed`: it cannot be mounted. `Unavailable`: it is mounted, but the NAS does not serve it."
                      message:
                        description: The cause of `Failed` or `Unavailable`.
                        type: string
                        maxLength: 1024
                      observedGeneration:
                        type: integer
                        minimum: 0
                        description: The generation of the ClusterConfiguration.
                        format: int64
                    required:
                      - name
                      - state
                      - observedGeneration
                environments:
                  description: State of software environments on the node. Absent without the package cluster-os-environments.
                  type: object
                  properties:
                    images:
                      maxItems: 512
                      type: array
                      items:
                        type: object
                        properties:
                          id:
                            type: string
                            pattern: ^[0-9a-f]{16}$
                            description: ID of the version.
                          state:
                            type: string
                            enum:
                              - Fetching
                              - Mounted
                              - Failed
                            description: State of the node's copy.
                          inUse:
                            description: Whether a process on the node uses the version. Not needed for default versions.
                            type: boolean
                          message:
                            description: Why the image is not mounted.
                            type: string
                            maxLength: 1024
                        required:
                          - id
                          - state
                      description: The images on this node.
                    defaults:
                      description: The version that `module load` gives on this node, by the environment's name.
                      type: object
                      additionalProperties:
                        type: string
                        pattern: ^[0-9a-f]{16}$
                    buildsSources:
                      description: Whether the node can build pip packages from source, and supports constraints.
                      type: boolean
                    build:
                      description: The build that is assigned to this node.
                      type: object
                      properties:
                        id:
                          type: string
                          pattern: ^[0-9a-f]{16}$
                          description: ID of the build attempt.
                        state:
                          type: string
                          enum:
                            - Running
                            - Succeeded
                            - Failed
                          description: State of the attempt.
                        stage:
                          description: The current step, for example Solving.
                          type: string
                          maxLength: 32
                        message:
                          description: Progress, or the error.
                          type: string
                          maxLength: 8192
                        reason:
                          description: Machine-readable cause of the failure.
                          type: string
                          maxLength: 64
                        transient:
                          description: Whether another attempt may succeed without any change.
                          type: boolean
                        solution:
                          description: What the solver chose.
                          type: object
                          properties:
                            packages:
                              maxItems: 64
                              type: array
                              items:
                                type: string
                                maxLength: 128
                              description: The requested packages with their chosen versions, as NAME=VERSION.
                            packageCount:
                              type: integer
                              minimum: 0
                              description: Number of packages, including dependencies.
                              format: int64
                            downloadBytes:
                              description: Total size of the package files.
                              type: integer
                              minimum: 0
                              format: int64
                          required:
                            - packages
                            - packageCount
                        image:
                          description: The image, once it is in the shared file system.
                          type: object
                          properties:
                            id:
                              type: string
                              pattern: ^[0-9a-f]{16}$
                              description: ID of the version. In a cluster with one architecture, it is the hash of the lock.
                            digest:
                              type: string
                              pattern: ^sha256:[0-9a-f]{64}$
                              description: Digest of the image.
                            sizeBytes:
                              type: integer
                              minimum: 0
                              description: Size of the image.
                              format: int64
                            hasKernel:
                              type: boolean
                              description: Whether the image has ipykernel.
                          required:
                            - id
                            - digest
                            - sizeBytes
                            - hasKernel
                      required:
                        - id
                        - state
                    message:
                      description: A problem that affects all environments.
                      type: string
                      maxLength: 1024
                  required:
                    - images
                conditions:
                  description: "Conditions: Ready, SpecApplied, Member, IdentityVerified, RootKeysExposed, HostConfigured, MeshConnected, KubernetesReady, ClockSynchronized, SlurmRegistered, StorageMounted and EnvironmentsReady."
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  maxItems: 32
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
                  description: Generation of the spec that node-agent last observed.
                  type: integer
                  minimum: 0
                  format: int64
              description: Observed state of the node.
              x-kubernetes-validations:
                - rule: "!has(oldSelf.nodeID) || has(self.nodeID)"
                  message: nodeID stays once it is set
