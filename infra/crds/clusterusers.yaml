# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterusers.cluster-os.dev
spec:
  group: cluster-os.dev
  scope: Cluster
  names:
    kind: ClusterUser
    listKind: ClusterUserList
    plural: clusterusers
    singular: clusteruser
    shortNames:
      - cuser
    categories:
      - cluster-os
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: UID
          type: integer
          jsonPath: .status.uid
          description: The UID in force.
        - name: Admin
          type: boolean
          jsonPath: .spec.admin
          description: Whether the user can become root.
        - name: Home
          type: string
          jsonPath: .status.homeUsage
          description: Size of the shared home.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the account is usable on every node that is up.
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of the Ready condition.
        - name: Full name
          type: string
          jsonPath: .spec.fullName
          description: Full name.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A user with the same account and UID on every node. Deleting the object locks the account and keeps the files.
          properties:
            spec:
              type: object
              properties:
                loginName:
                  description: Login name, if it is not the name of this object. Object names cannot contain _ or end with -. Immutable.
                  type: string
                  minLength: 1
                  maxLength: 31
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[a-z]([a-z0-9._-]{0,29}[a-z0-9_-])?$")
                      message: a user name must start with a lowercase letter, have up to 31 lowercase letters, digits, dots, _ and -, and not end with a dot
                    - rule: "!(self in [\"root\",\"daemon\",\"bin\",\"sys\",\"sync\",\"games\",\"man\",\"lp\",\"mail\",\"news\",\"uucp\",\"proxy\",\"www-data\",\"backup\",\"list\",\"irc\",\"nobody\",\"adm\",\"audio\",\"cdrom\",\"dialout\",\"dip\",\"disk\",\"fax\",\"floppy\",\"kmem\",\"nogroup\",\"operator\",\"plugdev\",\"sasl\",\"shadow\",\"src\",\"staff\",\"sudo\",\"tape\",\"tty\",\"users\",\"utmp\",\"video\",\"voice\",\"messagebus\",\"sshd\",\"slurm\",\"munge\",\"etcd\",\"haproxy\",\"chrony\",\"rdma\",\"cluster-os\",\"cluster-os-users\",\"ceph\",\"cephadm\",\"mysql\",\"slurmrestd\",\"jupyterhub\",\"avahi\",\"polkitd\",\"tss\",\"uuidd\",\"dhcpcd\",\"dnsmasq\",\"tcpdump\",\"syslog\",\"nvidia-persistenced\",\"admin\",\"clock\",\"crontab\",\"input\",\"kvm\",\"lxd\",\"netdev\",\"render\",\"sgx\",\"ssh\",\"ssl-cert\"]) && !self.startsWith('systemd-') && !self.startsWith('cluster-os-')"
                      message: this name is reserved for a system user; choose another name
                uid:
                  description: "UID on every node, and GID of the group of the same name. Default: the UID that this name had before, or else an unused one from 10000. Immutable."
                  type: integer
                  minimum: 1000
                  maximum: 59999
                  format: int64
                fullName:
                  description: Full name of the user.
                  type: string
                  minLength: 1
                  maxLength: 128
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[^:,\p{Cc}]*$")
                      message: a full name must be one line without colons or commas
                email:
                  description: The address with which the user logs in to JupyterHub if `authenticator.oidc.matchEmail` is set there. An address that several users have logs no one in.
                  type: string
                  minLength: 1
                  maxLength: 254
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[a-z0-9.!#$%&'*+/=?^_{|}~-]+@[a-z0-9-]+([.][a-z0-9-]+)+$")
                      message: an e-mail address must be in lower case and without accents, for example ada@example.org
                sshKeys:
                  description: Public keys with which the user may log in on any node.
                  x-kubernetes-list-type: set
                  maxItems: 16
                  type: array
                  items:
                    type: string
                    maxLength: 2048
                    pattern: ^(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)|sk-ssh-ed25519@openssh\.com|sk-ecdsa-sha2-nistp256@openssh\.com) [A-Za-z0-9+/]{32,}={0,3}( [A-Za-z0-9@._+-]([A-Za-z0-9 @._+-]*[A-Za-z0-9@._+-])?)?$
                admin:
                  description: Whether the user may run sudo with their password, log in as root with their SSH keys, and administer Kubernetes with their kubeconfig.
                  type: boolean
                groups:
                  description: The ClusterGroups that the user is a member of. A name counts while its group exists.
                  x-kubernetes-list-type: set
                  maxItems: 32
                  type: array
                  items:
                    type: string
                    maxLength: 30
                    pattern: ^[a-z]([a-z0-9-]{0,28}[a-z0-9])?$
                homeQuota:
                  description: "Size limit of the shared home. Default: `spec.defaultHomeQuota` of the SharedFilesystem."
                  type: string
                  minLength: 1
                  maxLength: 8
                  x-kubernetes-validations:
                    - rule: self.matches(r"^[1-9][0-9]{0,5}(Mi|Gi|Ti)$")
                      message: a size is a whole number with Mi, Gi or Ti, for example 50Gi
                disabled:
                  description: Whether new logins are denied and kubeconfigs are revoked. The UID and the files stay.
                  type: boolean
              x-kubernetes-validations:
                - rule: has(self.uid) == has(oldSelf.uid) && (!has(self.uid) || self.uid == oldSelf.uid)
                  message: uid cannot be added, changed or removed, because the user's files are owned by it
                - rule: has(self.loginName) == has(oldSelf.loginName) && (!has(self.loginName) || self.loginName == oldSelf.loginName)
                  message: loginName cannot be added, changed or removed; create another ClusterUser
              default: {}
            status:
              type: object
              properties:
                uid:
                  description: The UID and GID in force. Absent while the user has no account.
                  type: integer
                  minimum: 1000
                  maximum: 59999
                  format: int64
                groups:
                  description: The memberships in force.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 30
                        description: Name of the group.
                      gid:
                        type: integer
                        minimum: 1000
                        maximum: 59999
                        description: Its GID.
                        format: int64
                    required:
                      - name
                      - gid
                homeUsage:
                  description: Size of the shared home, for example 1.5Gi. Absent without shared storage.
                  type: string
                  maxLength: 32
                disabledGeneration:
                  description: The last generation in which the user was disabled. Earlier logins to JupyterHub stay invalid.
                  type: integer
                  minimum: 0
                  format: int64
                conditions:
                  description: Condition Ready is True if the account is in the desired state on every node that is up. Otherwise its message gives the cause.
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
              description: The observed state of the user.
          x-kubernetes-validations:
            - rule: (has(self.spec) && has(self.spec.loginName)) || (self.metadata.name.matches(r"^[a-z]([a-z0-9._-]{0,29}[a-z0-9_-])?$"))
              message: a user name must start with a lowercase letter, have up to 31 lowercase letters, digits, dots, _ and -, and not end with a dot
            - rule: (has(self.spec) && has(self.spec.loginName)) || (!(self.metadata.name in ["root","daemon","bin","sys","sync","games","man","lp","mail","news","uucp","proxy","www-data","backup","list","irc","nobody","adm","audio","cdrom","dialout","dip","disk","fax","floppy","kmem","nogroup","operator","plugdev","sasl","shadow","src","staff","sudo","tape","tty","users","utmp","video","voice","messagebus","sshd","slurm","munge","etcd","haproxy","chrony","rdma","cluster-os","cluster-os-users","ceph","cephadm","mysql","slurmrestd","jupyterhub","avahi","polkitd","tss","uuidd","dhcpcd","dnsmasq","tcpdump","syslog","nvidia-persistenced","admin","clock","crontab","input","kvm","lxd","netdev","render","sgx","ssh","ssl-cert"]) && !self.metadata.name.startsWith('systemd-') && !self.metadata.name.startsWith('cluster-os-'))
              message: this name is reserved for a system user; choose another name
