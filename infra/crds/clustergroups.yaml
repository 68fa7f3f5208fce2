# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clustergroups.cluster-os.dev
spec:
  group: cluster-os.dev
  scope: Cluster
  names:
    kind: ClusterGroup
    listKind: ClusterGroupList
    plural: clustergroups
    singular: clustergroup
    shortNames:
      - cgrp
    categories:
      - cluster-os
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: GID
          type: integer
          jsonPath: .status.gid
          description: The GID in force.
        - name: Used
          type: string
          jsonPath: .status.usage
          description: Size of the project folder.
        - name: Quota
          type: string
          jsonPath: .spec.quota
          description: Size limit of the folder.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether it is usable.
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of Ready.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A Unix group on every node, with a project folder and a SLURM account. Deleting the object keeps the files.
          properties:
            spec:
              type: object
              properties:
                gid:
                  description: "GID on every node, for example to match an NFS server's. Default: the GID that this name had before, or else an unused one from 10000. Immutable."
                  type: integer
                  minimum: 1000
                  maximum: 59999
                  format: int64
                quota:
                  description: "Size limit of the project folder. Default: none."
                  type: string
                  minLength: 1
                  maxLength: 8
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[1-9][0-9]{0,5}(Mi|Gi|Ti)$")
                      message: a size is a whole number with Mi, Gi or Ti, for example 50Gi
              x-kubernetes-validations:
                - rule: has(self.gid) == has(oldSelf.gid) && (!has(self.gid) || self.gid == oldSelf.gid)
                  message: gid cannot be added, changed or removed, because the group's files are owned by it
              default: {}
            status:
              type: object
              properties:
                gid:
                  description: The GID on every node. No other name ever gets it.
                  type: integer
                  minimum: 1000
                  maximum: 59999
                  format: int64
                members:
                  description: Login names of the users whose `spec.groups` lists this group.
                  maxItems: 59999
                  type: array
                  items:
                    type: string
                    maxLength: 31
                directory:
                  description: The project folder, while a node reports it.
                  type: string
                  maxLength: 64
                usage:
                  description: Size of the project folder, for example 1.5Gi.
                  type: string
                  maxLength: 32
                conditions:
                  description: If Ready is False, its message gives the cause.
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
              description: The observed state of the group.
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([a-z0-9-]{0,28}[a-z0-9])?$')
              message: a group name must start with a lowercase letter, have up to 30 lowercase letters, digits and -, and not end with -
            - rule: "!(self.metadata.name in [\"root\",\"daemon\",\"bin\",\"sys\",\"sync\",\"games\",\"man\",\"lp\",\"mail\",\"news\",\"uucp\",\"proxy\",\"www-data\",\"backup\",\"list\",\"irc\",\"nobody\",\"adm\",\"audio\",\"cdrom\",\"dialout\",\"dip\",\"disk\",\"fax\",\"floppy\",\"kmem\",\"nogroup\",\"operator\",\"plugdev\",\"sasl\",\"shadow\",\"src\",\"staff\",\"sudo\",\"tape\",\"tty\",\"users\",\"utmp\",\"video\",\"voice\",\"messagebus\",\"sshd\",\"slurm\",\"munge\",\"etcd\",\"haproxy\",\"chrony\",\"rdma\",\"cluster-os\",\"cluster-os-users\",\"ceph\",\"cephadm\",\"mysql\",\"slurmrestd\",\"jupyterhub\",\"avahi\",\"polkitd\",\"tss\",\"uuidd\",\"dhcpcd\",\"dnsmasq\",\"tcpdump\",\"syslog\",\"nvidia-persistenced\",\"admin\",\"clock\",\"crontab\",\"input\",\"kvm\",\"lxd\",\"netdev\",\"render\",\"sgx\",\"ssh\",\"ssl-cert\",\"wheel\",\"docker\",\"podman\",\"lxc\",\"incus\",\"incus-admin\",\"microk8s\",\"libvirt\",\"libvirtd\",\"libvirt-qemu\",\"vboxusers\",\"sbuild\",\"mock\",\"nixbld\",\"lpadmin\",\"sambashare\",\"wireshark\",\"stapdev\",\"stapsys\",\"haclient\",\"postgres\"]) && !self.metadata.name.startsWith('systemd-') && !self.metadata.name.startsWith('cluster-os-')"
              message: this name is reserved for a system group; choose another name
