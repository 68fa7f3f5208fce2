# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: jupyterhubs.cluster-os.dev
spec:
  group: cluster-os.dev
  scope: Cluster
  names:
    kind: JupyterHub
    listKind: JupyterHubList
    plural: jupyterhubs
    singular: jupyterhub
    shortNames:
      - jhub
    categories:
      - cluster-os
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: URL
          type: string
          jsonPath: .status.url
          description: Address of the page.
        - name: Servers
          type: integer
          jsonPath: .status.servers
          description: Notebook servers.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the hub responds.
        - name: Pods
          type: string
          jsonPath: .status.conditions[?(@.type=="KubeSpawnerReady")].status
          description: Whether a trial server started in a pod.
        - name: SLURM
          type: string
          jsonPath: .status.conditions[?(@.type=="SlurmSpawnerReady")].status
          description: Whether a trial server started in a SLURM job.
        - name: Released
          type: string
          jsonPath: .status.conditions[?(@.type=="Released")].status
          description: Whether the current spec is deployed.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Drifted
          type: string
          jsonPath: .status.conditions[?(@.type=="Drifted")].status
          description: Whether objects of the release were edited by hand.
          priority: 1
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          description: Details of the Ready condition.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: The notebook page, with servers in pods and in SLURM jobs. Deleting the object stops the servers and keeps all data.
          properties:
            spec:
              type: object
              properties:
                authenticator:
                  description: "How ClusterUsers log in. Default: with their password."
                  type: object
                  properties:
                    oidc:
                      description: Log in through an OpenID Connect provider instead of a password.
                      type: object
                      properties:
                        displayName:
                          description: Name of the provider on the login button.
                          type: string
                          minLength: 1
                          maxLength: 100
                        clientId:
                          type: string
                          minLength: 1
                          maxLength: 256
                          description: ID of the client that is registered with the provider.
                        clientSecretName:
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")
                              message: the name of a Secret has lowercase letters, digits, - and .
                          description: Secret in the namespace jupyterhub with the client's secret under the key `client-secret`.
                        authorizeUrl:
                          type: string
                          minLength: 1
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches(r"^https:[/][/][!-~]+$")
                              message: the URL must start with https:// and have no spaces
                          description: The provider's authorization endpoint.
                        tokenUrl:
                          type: string
                          minLength: 1
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches(r"^https:[/][/][!-~]+$")
                              message: the URL must start with https:// and have no spaces
                          description: The provider's token endpoint.
                        userInfoUrl:
                          type: string
                          minLength: 1
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches(r"^https:[/][/][!-~]+$")
                              message: the URL must start with https:// and have no spaces
                          description: The provider's user info endpoint.
                        usernameClaim:
                          default: preferred_username
                          description: Claim that holds the login name of a ClusterUser. Users must not be able to change it.
                          type: string
                          minLength: 1
                          maxLength: 128
                        matchEmail:
                          description: Logs in the ClusterUser whose `email` the provider has verified, and ignores `usernameClaim`.
                          type: boolean
                        scopes:
                          default:
                            - openid
                            - profile
                          description: Scopes to request.
                          maxItems: 16
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 128
                      required:
                        - clientId
                        - clientSecretName
                        - authorizeUrl
                        - tokenUrl
                        - userInfoUrl
                profiles:
                  default:
                    - name: pod
                      displayName: Pod
                      description: A notebook server in a Kubernetes pod.
                      spawner: kubernetes
                      cpus: 1
                      memory: 1Gi
                      max:
                        cpus: 256
                        memory: 1Ti
                    - name: slurm
                      displayName: SLURM job
                      description: A notebook server in a SLURM job, with sbatch and srun in its terminal.
                      spawner: slurm
                      cpus: 1
                      memory: 512Mi
                      timeLimit: 8h
                      max:
                        cpus: 256
                        memory: 1Ti
                        gpus: 8
                        timeLimit: 24h
                  description: What users can start. The first profile is preselected.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  minItems: 1
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 40
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[a-z0-9]([a-z0-9-]*[a-z0-9])?$")
                            message: a profile name has lowercase letters, digits and -, for example gpu-large
                        description: Identifies the profile in the hub's API.
                      displayName:
                        description: "Title on the page. Default: the name."
                        type: string
                        minLength: 1
                        maxLength: 100
                      description:
                        description: Plain text below the title.
                        type: string
                        maxLength: 500
                      spawner:
                        type: string
                        enum:
                          - kubernetes
                          - slurm
                        description: Whether the server runs in a pod or in a SLURM job.
                      cpus:
                        default: 1
                        description: Number of CPUs.
                        type: integer
                        minimum: 1
                        maximum: 4096
                        format: int64
                      memory:
                        default: 1Gi
                        description: Memory, for example 4Gi.
                        type: string
                        minLength: 1
                        maxLength: 8
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[1-9][0-9]{0,5}(Mi|Gi|Ti)$")
                            message: a size is a whole number with Mi, Gi or Ti, for example 50Gi
                      gpus:
                        description: Number of GPUs.
                        type: integer
                        minimum: 0
                        maximum: 64
                        format: int64
                      gpuShards:
                        description: Number of shards of one shared GPU, at most `resources.shardsPerGpu` of the SlurmCluster. Only with the spawner slurm, and without whole GPUs.
                        type: integer
                        minimum: 1
                        maximum: 64
                        format: int64
                      partition:
                        description: "SLURM partition. Default: the default partition. Only with the spawner slurm."
                        type: string
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[A-Za-z0-9][A-Za-z0-9_.-]*$")
                            message: a partition name has letters, digits, _, . and -
                      timeLimit:
                        description: The server is stopped after this time.
                        type: string
                        minLength: 2
                        maxLength: 24
                        x-kubernetes-validations:
                          - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("60s")
                            message: timeLimit must be at least one minute, in hours, minutes and seconds, for example 30m or 8h
                      max:
                        description: Lets users choose their server's size, up to these values and to what one node has. If absent, the size is fixed.
                        type: object
                        properties:
                          cpus:
                            description: "The most CPUs. Default: the profile's."
                            type: integer
                            minimum: 1
                            maximum: 4096
                            format: int64
                          memory:
                            description: "The most memory. Default: the profile's."
                            type: string
                            minLength: 1
                            maxLength: 8
                            x-kubernetes-validations:
                              - rule: self.matches(r"^[1-9][0-9]{0,5}(Mi|Gi|Ti)$")
                                message: a size is a whole number with Mi, Gi or Ti, for example 50Gi
                          gpus:
                            description: "The most GPUs. Default: the profile's."
                            type: integer
                            minimum: 0
                            maximum: 64
                            format: int64
                          timeLimit:
                            description: "The longest time. Default: the profile's."
                            type: string
                            minLength: 2
                            maxLength: 24
                            x-kubernetes-validations:
                              - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("60s")
                                message: max.timeLimit must be at least one minute, in hours, minutes and seconds, for example 30m or 8h
                      image:
                        description: "Container image with jupyterhub-singleuser. Default: the image of the package. Only with the spawner kubernetes."
                        type: string
                        minLength: 1
                        maxLength: 512
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[A-Za-z0-9][A-Za-z0-9._:/@-]*$")
                            message: image must be a container image reference
                    required:
                      - name
                      - spawner
                    x-kubernetes-validations:
                      - rule: "!has(self.partition) || self.spawner == 'slurm'"
                        message: partition needs the spawner slurm
                      - rule: "!has(self.gpuShards) || (self.spawner == 'slurm' && !has(self.gpus) && !(has(self.max) && has(self.max.gpus)))"
                        message: gpuShards needs the spawner slurm, and a profile without gpus and max.gpus
                      - rule: "!has(self.image) || self.spawner == 'kubernetes'"
                        message: image needs the spawner kubernetes
                      - rule: "!has(self.max) || ((!has(self.max.cpus) || self.cpus <= self.max.cpus) && (!has(self.max.gpus) || !has(self.gpus) || self.gpus <= self.max.gpus) && (!has(self.max.memory) || !quantity(self.max.memory).isLessThan(quantity(self.memory))) && (!has(self.max.timeLimit) || !has(self.timeLimit) || duration(self.timeLimit) <= duration(self.max.timeLimit)))"
                        message: a value in max is below the profile's own; raise it, or lower the profile's cpus, memory, gpus or timeLimit
                culling:
                  default:
                    idleTimeout: 1h
                  description: Stops idle servers.
                  type: object
                  properties:
                    disabled:
                      description: Keeps idle servers running.
                      type: boolean
                    idleTimeout:
                      default: 1h
                      description: A server without activity for this long is stopped.
                      type: string
                      minLength: 2
                      maxLength: 24
                      x-kubernetes-validations:
                        - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("60s")
                          message: idleTimeout must be at least one minute, in hours, minutes and seconds, for example 30m or 8h
                tls:
                  type: object
                  properties:
                    secretName:
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                      description: Name of a Secret in the namespace jupyterhub. `tls.crt` holds the certificate followed by its intermediates, and `tls.key` the unencrypted key.
                    hostname:
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                      description: The name that users open. The certificate must cover it, and your DNS must point it at nodes.
                    userDomains:
                      description: Serves each user's server at its own name below `hostname`, so that browsers isolate it. The certificate and your DNS must also cover `*.HOSTNAME`. Logins then work only at `hostname`. Stop all servers before you change it.
                      type: boolean
                  required:
                    - secretName
                    - hostname
                  description: The site's own certificate. Without it, the cluster's CA issues one for cluster-os.local and the nodes' private addresses.
                values:
                  description: Extra values for the Helm chart. They override the values that the operator computes.
                  type: object
                  additionalProperties:
                    x-kubernetes-preserve-unknown-fields: true
              description: Desired state of JupyterHub.
              default:
                profiles:
                  - name: pod
                    displayName: Pod
                    description: A notebook server in a Kubernetes pod.
                    spawner: kubernetes
                    cpus: 1
                    memory: 1Gi
                    max:
                      cpus: 256
                      memory: 1Ti
                  - name: slurm
                    displayName: SLURM job
                    description: A notebook server in a SLURM job, with sbatch and srun in its terminal.
                    spawner: slurm
                    cpus: 1
                    memory: 512Mi
                    timeLimit: 8h
                    max:
                      cpus: 256
                      memory: 1Ti
                      gpus: 8
                      timeLimit: 24h
                culling:
                  idleTimeout: 1h
            status:
              type: object
              properties:
                url:
                  description: Address of the page.
                  type: string
                caFingerprint:
                  description: SHA-256 fingerprint of the cluster's CA.
                  type: string
                servers:
                  description: Number of notebook servers that are running or starting.
                  type: integer
                  minimum: 0
                  format: int64
                release:
                  description: The last Helm release that was attempted.
                  type: object
                  properties:
                    digest:
                      type: string
                      description: Digest of the chart and the values.
                    revision:
                      description: The Helm revision that is deployed.
                      type: integer
                      minimum: 0
                      format: int64
                    failures:
                      description: Number of failed attempts in a row.
                      type: integer
                      minimum: 0
                      format: int64
                    retryAt:
                      description: When a failed release is tried again.
                      format: date-time
                      type: string
                  required:
                    - digest
                trials:
                  description: The last trial spawn of each spawner.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - spawner
                  maxItems: 2
                  type: array
                  items:
                    type: object
                    properties:
                      spawner:
                        type: string
                        enum:
                          - kubernetes
                          - slurm
                        description: The spawner that was tried.
                      revision:
                        type: integer
                        minimum: 0
                        description: The Helm revision that was tried.
                        format: int64
                      failures:
                        description: Number of failed attempts in a row.
                        type: integer
                        minimum: 0
                        format: int64
                      retryAt:
                        description: When a failed trial is repeated.
                        format: date-time
                        type: string
                    required:
                      - spawner
                      - revision
                conditions:
                  description: "Conditions: Ready, Released, Drifted, KubeSpawnerReady, SlurmSpawnerReady, FrontDoorReady and CertificateReady."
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
              description: Observed state of JupyterHub.
          x-kubernetes-validations:
            - rule: self.metadata.name == 'default'
              message: a cluster has one JupyterHub, and its name is default
