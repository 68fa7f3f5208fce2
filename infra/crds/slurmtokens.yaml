# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: slurmtokens.cluster-os.dev
spec:
  group: cluster-os.dev
  scope: Namespaced
  names:
    kind: SlurmToken
    listKind: SlurmTokenList
    plural: slurmtokens
    singular: slurmtoken
    shortNames:
      - stok
    categories:
      - cluster-os
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: User
          type: string
          jsonPath: .spec.user
          description: User of the token.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the Secret has a token signed with the current key.
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of the Ready condition.
        - name: Expires
          type: string
          jsonPath: .status.expiresAt
          description: When the current token expires. It is renewed before then.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: Requests a SLURM REST API token for one user. The token is stored in a Secret of the same name and renewed automatically.
          properties:
            spec:
              type: object
              properties:
                user:
                  type: string
                  minLength: 1
                  maxLength: 31
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[a-z]([a-z0-9._-]{0,29}[a-z0-9_-])?$")
                      message: "user must be the login name of a ClusterUser: a lowercase letter, then lowercase letters, digits, _, - and inner dots"
                  description: "User whose jobs the token may submit, view and cancel: an enabled ClusterUser, or a user of the SlurmCluster."
                lifetime:
                  default: 1h
                  description: How long each token is valid. It is replaced after two thirds of this time.
                  type: string
                  minLength: 2
                  maxLength: 24
                  x-kubernetes-validations:
                    - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("600s") && duration(self) <= duration("86400s")
                      message: lifetime must be between ten minutes and one day, in hours, minutes and seconds, for example 1h or 2h30m
              required:
                - user
            status:
              type: object
              properties:
                user:
                  description: User of the token in the Secret. Absent while there is no token.
                  type: string
                  maxLength: 31
                issuedAt:
                  type: string
                  format: date-time
                  description: When the current token was issued.
                expiresAt:
                  type: string
                  format: date-time
                  description: When the current token expires.
                keyGeneration:
                  description: Generation of the SlurmCluster key that signed the token.
                  type: integer
                  minimum: 1
                  format: int64
                conditions:
                  description: Condition Ready is True if the Secret of the same name has a token signed with the current key. Otherwise its message gives the cause.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  maxItems: 4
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
              description: What is observed of the token; never the token itself.
