# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: softwareenvironments.cluster-os.dev
spec:
  group: cluster-os.dev
  scope: Cluster
  names:
    kind: SoftwareEnvironment
    listKind: SoftwareEnvironmentList
    plural: softwareenvironments
    singular: softwareenvironment
    shortNames:
      - senv
    categories:
      - cluster-os
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Stage
          type: string
          jsonPath: .status.stage
          description: Progress of the current spec.
        - name: Version
          type: string
          jsonPath: .status.id
          description: ID of the default version.
        - name: Size
          type: string
          jsonPath: .status.size
          description: Size of its image.
        - name: Nodes
          type: string
          jsonPath: .status.nodes
          description: Nodes with the newest version.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the default version matches the spec.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Message
          type: string
          jsonPath: .status.message
          description: Details of the stage.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: A conda environment that is built once for each architecture and mounted read-only on every node.
          properties:
            spec:
              type: object
              properties:
                file:
                  description: The text of a conda environment.yml or a pip requirements.txt.
                  type: string
                  minLength: 1
                  maxLength: 65536
                includes:
                  description: The requirements files that `file` names with -r or -c.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - path
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      path:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        description: The path, relative to the directory of `file`.
                      text:
                        type: string
                        maxLength: 65536
                        description: The file's text.
                    required:
                      - path
                      - text
                uploads:
                  description: The local packages that `cluster-os env create` or `update` has copied to the shared file system.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - path
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      sha256:
                        type: string
                        pattern: ^[0-9a-f]{64}$
                        description: Checksum of the copy.
                      fileName:
                        type: string
                        pattern: ^[A-Za-z0-9_][A-Za-z0-9_.+!-]{0,254}$
                        description: File name of the wheel or archive.
                      path:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        description: The path, relative to the directory of `file`.
                    required:
                      - sha256
                      - fileName
                      - path
                image:
                  description: An x86-64 image that `cluster-os env import` has copied to the shared file system.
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
                  required:
                    - id
                    - digest
                arm64Image:
                  description: The same as `image`, for ARM64.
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
                  required:
                    - id
                    - digest
                cuda:
                  description: The CUDA version that the nodes' drivers support. If absent, packages that need CUDA are not chosen.
                  type: string
                  minLength: 1
                  maxLength: 5
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[0-9]{1,2}(\.[0-9]{1,2})?$")
                      message: cuda must be a version, for example 12.4
                imports:
                  description: Python modules to import as a test. If one fails, the build fails and the previous version stays.
                  maxItems: 32
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 128
                    x-kubernetes-validations:
                      - rule: self.matches(r"^[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)*$")
                        message: must be the name of a Python module
                kernel:
                  default: true
                  description: Offers the environment as a notebook kernel if it has the package ipykernel.
                  type: boolean
                revision:
                  description: "Change this number to solve and build again: to retry after a failure, or to get newer packages."
                  type: integer
                  minimum: 0
                  format: int64
                retry:
                  description: Change this number to repeat unfinished builds, and keep the architectures that are built.
                  type: integer
                  minimum: 0
                  format: int64
              x-kubernetes-validations:
                - rule: has(self.file) != (has(self.image) || has(self.arm64Image))
                  message: set either file (the text of an environment.yml) or image, but not both
              description: Desired state of the environment.
            status:
              type: object
              properties:
                stage:
                  description: "Progress of the current spec: Pending, a step of the build, Retrying, Distributing, Ready, Failed or Deleting."
                  type: string
                message:
                  description: Details of the stage, such as the solver's error.
                  type: string
                id:
                  description: ID of the default version.
                  type: string
                  pattern: ^[0-9a-f]{16}$
                digest:
                  description: Digest of the default version's image.
                  type: string
                  pattern: ^sha256:[0-9a-f]{64}$
                size:
                  description: Size of the default version's image.
                  type: string
                prefix:
                  description: Where the default version is mounted.
                  type: string
                storePath:
                  description: The directory with the default version's image and lock.
                  type: string
                kernel:
                  description: Whether notebooks have a kernel for the environment.
                  type: boolean
                nodes:
                  description: How many of the ready nodes have the newest version, for example 2/3.
                  type: string
                buildNode:
                  description: The node that is building the environment.
                  type: string
                solution:
                  description: What the solver chose for the current spec.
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
                notes:
                  description: Remarks that do not prevent the build.
                  type: array
                  items:
                    type: string
                versions:
                  description: The versions that the nodes mount.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - id
                  maxItems: 256
                  type: array
                  items:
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
                      state:
                        type: string
                        enum:
                          - New
                          - Default
                          - Old
                        description: "New: being distributed. Old: replaced, but still mounted."
                      hasKernel:
                        type: boolean
                        description: Whether the image has ipykernel.
                      message:
                        description: Why an old version is kept.
                        type: string
                    required:
                      - id
                      - digest
                      - sizeBytes
                      - state
                      - hasKernel
                conditions:
                  description: "Conditions: Resolved, Built, Distributed and Ready."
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
                architectures:
                  description: The state of each architecture, unless amd64 is the only one. The other fields describe the first that is neither Failed nor Unused.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - architecture
                  maxItems: 2
                  type: array
                  items:
                    type: object
                    properties:
                      architecture:
                        type: string
                        enum:
                          - amd64
                          - arm64
                        description: The CPU architecture.
                      stage:
                        type: string
                        description: As `status.stage`, or Unused if the cluster has no such node.
                      reason:
                        description: Machine-readable cause, until the version is distributed.
                        type: string
                      message:
                        description: Details of the stage, such as the solver's error.
                        type: string
                      id:
                        description: ID of the default version.
                        type: string
                        pattern: ^[0-9a-f]{16}$
                      nodes:
                        description: How many of the ready nodes have the newest version, for example 2/3.
                        type: string
                      buildNode:
                        description: The node that is building the environment.
                        type: string
                      solution:
                        description: What the solver chose for the current spec.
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
                      versions:
                        description: The versions that the nodes mount.
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - id
                        maxItems: 256
                        type: array
                        items:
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
                            state:
                              type: string
                              enum:
                                - New
                                - Default
                                - Old
                              description: "New: being distributed. Old: replaced, but still mounted."
                            hasKernel:
                              type: boolean
                              description: Whether the image has ipykernel.
                            message:
                              description: Why an old version is kept.
                              type: string
                          required:
                            - id
                            - digest
                            - sizeBytes
                            - state
                            - hasKernel
                    required:
                      - architecture
                      - stage
              description: Observed state of the environment.
          x-kubernetes-validations:
            - rule: self.metadata.name.matches(r"^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$")
              message: an environment's name has up to 63 lowercase letters, digits, hyphens and dots, and starts and ends with a letter or digit
            - rule: has(self.spec)
              message: set spec.file to the text of an environment.yml
