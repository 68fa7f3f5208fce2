# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sharedfilesystems.cluster-os.dev
spec:
  group: cluster-os.dev
  scope: Cluster
  names:
    kind: SharedFilesystem
    listKind: SharedFilesystemList
    plural: sharedfilesystems
    singular: sharedfilesystem
    shortNames:
      - sfs
    categories:
      - cluster-os
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Capacity
          type: string
          jsonPath: .status.capacity
          description: Space for files.
        - name: Used
          type: string
          jsonPath: .status.used
          description: Space used by files.
        - name: Replicas
          type: integer
          jsonPath: .status.replicas
          description: Replicas of each file.
        - name: Redundant
          type: string
          jsonPath: .status.conditions[?(@.type=="Redundant")].status
          description: Whether every file has all its replicas, and at least two.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the file system is available.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          description: Details of the Ready condition.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: The replicated file system behind /home, /shared and the default StorageClass.
          properties:
            spec:
              type: object
              properties:
                disabled:
                  description: Unmounts the file system and stops Ceph on every node. The data is kept.
                  type: boolean
                sharePercent:
                  default: 50
                  description: Percentage of its disk that a node without a data partition reserves when it starts to store data. A fifth of the disk stays free.
                  type: integer
                  minimum: 5
                  maximum: 90
                  format: int64
                maxSizePerNode:
                  description: Upper limit of the space that such a node reserves, for example 200Gi.
                  type: string
                  minLength: 1
                  maxLength: 8
                  x-kubernetes-validations:
                    - rule: self.matches(r"^([2-9]Gi|[1-9][0-9]{1,5}Gi|[1-9][0-9]{0,5}Ti)$")
                      message: maxSizePerNode must be at least 2Gi, as a whole number with Gi or Ti, for example 200Gi
                nodeSelector:
                  description: Only nodes whose ClusterNode has these labels store data. Every node mounts the file system.
                  type: object
                  additionalProperties:
                    type: string
                    maxLength: 63
                  maxProperties: 16
                  x-kubernetes-validations:
                    - rule: self.all(name, name.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"))
                      message: a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash
                defaultHomeQuota:
                  description: Quota of each home whose ClusterUser sets no `homeQuota`, for example 50Gi.
                  type: string
                  minLength: 1
                  maxLength: 8
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[1-9][0-9]{0,5}(Mi|Gi|Ti)$")
                      message: a size is a whole number with Mi, Gi or Ti, for example 50Gi
                snapshots:
                  description: Scheduled snapshots of all files. New clusters have this field; `{}` turns them on in an upgraded one. Without it, none is taken or expires.
                  type: object
                  properties:
                    hourly:
                      default: 24
                      description: Number of hourly snapshots to keep.
                      type: integer
                      minimum: 0
                      maximum: 48
                      format: int64
                    daily:
                      default: 7
                      description: Number of daily snapshots to keep.
                      type: integer
                      minimum: 0
                      maximum: 14
                      format: int64
                    weekly:
                      default: 4
                      description: Number of weekly snapshots to keep.
                      type: integer
                      minimum: 0
                      maximum: 12
                      format: int64
                replaceAfter:
                  default: 10m
                  description: How long a node must be down before other nodes take over its monitor and, if it fits, its data.
                  type: string
                  minLength: 2
                  maxLength: 24
                  x-kubernetes-validations:
                    - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("30s")
                      message: replaceAfter must be at least 30 seconds, in hours, minutes and seconds, for example 10m or 1h30m
              description: Desired state of the file system.
              default:
                sharePercent: 50
                replaceAfter: 10m
            status:
              type: object
              properties:
                fsid:
                  description: ID of the Ceph cluster.
                  type: string
                capacity:
                  description: Space for files, after replication.
                  type: string
                limitedBy:
                  description: The smallest nodes, if they keep larger ones from using their space. Run `cluster-os storage add-disk` on them.
                  type: array
                  items:
                    type: string
                used:
                  description: Space used by files.
                  type: string
                replicas:
                  description: Number of replicas of each file.
                  type: integer
                  minimum: 0
                  format: int64
                hasUserFiles:
                  description: Whether users have stored any files.
                  type: boolean
                observedAt:
                  description: When Ceph last reported its state.
                  format: date-time
                  type: string
                nodes:
                  description: Nodes that store data, run a monitor or need attention.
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
                        description: Name of the node.
                      monitor:
                        type: boolean
                        description: Whether the node runs a Ceph monitor.
                      stores:
                        type: boolean
                        description: Whether the node stores data.
                      okToStop:
                        type: boolean
                        description: Whether the file system stays available if the node stops now.
                      drained:
                        description: Whether the node is drained. No other storage node may stop then.
                        type: boolean
                      holdsLastCopy:
                        type: boolean
                        description: Whether removing the node could lose data or the monitors' quorum. True if unknown.
                      message:
                        description: What is happening to the node, or why it stores no data.
                        type: string
                    required:
                      - name
                      - monitor
                      - stores
                      - okToStop
                      - holdsLastCopy
                diskProblems:
                  description: Storage disks that are slow or flapping.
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
                      node:
                        type: string
                        description: Node that has the disk.
                    required:
                      - disk
                      - reason
                      - node
                conditions:
                  description: "Conditions: Ready, Redundant, NearFull, Healthy and DaemonsCurrent."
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
                  description: Generation of the spec that was last observed.
                  type: integer
                  minimum: 0
                  format: int64
              description: Observed state of the file system.
          x-kubernetes-validations:
            - rule: self.metadata.name == 'default'
              message: a cluster has one SharedFilesystem, and its name is default
