# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterconfigurations.cluster-os.dev
spec:
  group: cluster-os.dev
  scope: Cluster
  names:
    kind: ClusterConfiguration
    listKind: ClusterConfigurationList
    plural: clusterconfigurations
    singular: clusterconfiguration
    shortNames:
      - cc
    categories:
      - cluster-os
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Admission
          type: string
          jsonPath: .spec.admission.mode
          description: How new nodes are admitted.
        - name: Servers
          type: integer
          jsonPath: .status.servers.answering
          description: Reachable control-plane nodes.
        - name: Wanted
          type: integer
          jsonPath: .status.servers.wanted
          description: Desired control-plane nodes.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the spec is in effect.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Autopilot
          type: string
          jsonPath: .status.conditions[?(@.type=="ServersSettled")].message
          description: The change that autopilot plans, or why it is waiting.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: The settings that all nodes of the cluster share.
          properties:
            spec:
              type: object
              properties:
                admission:
                  description: How new nodes are admitted.
                  default: {}
                  type: object
                  properties:
                    mode:
                      default: Open
                      description: "`Open`: nodes with the join key are admitted automatically. `Approve`: each node waits until an administrator approves it, with `cluster-os approve` or in its ClusterNode."
                      type: string
                      enum:
                        - Open
                        - Approve
                servers:
                  description: How autopilot chooses the control-plane nodes (servers).
                  default: {}
                  type: object
                  properties:
                    maximum:
                      default: 5
                      description: The maximum number of control-plane nodes.
                      type: integer
                      x-kubernetes-validations:
                        - rule: self in [1, 3, 5]
                          message: "write 1, 3 or 5: an even number tolerates no more failures than the odd number below it"
                      format: int64
                    thresholds:
                      description: The cluster sizes at which the control plane grows. Retiring nodes are not counted.
                      default:
                        three: 3
                        five: 7
                      type: object
                      properties:
                        three:
                          default: 3
                          description: The cluster size from which there are three control-plane nodes.
                          type: integer
                          minimum: 3
                          maximum: 4096
                          format: int64
                        five:
                          default: 7
                          description: The cluster size from which there are five control-plane nodes.
                          type: integer
                          minimum: 5
                          maximum: 4096
                          format: int64
                      x-kubernetes-validations:
                        - rule: self.three < self.five
                          message: thresholds.five must be greater than thresholds.three
                    failedServerGrace:
                      default: 5m
                      description: How long a control-plane node must be unreachable before another node replaces it.
                      type: string
                      minLength: 2
                      maxLength: 24
                      x-kubernetes-validations:
                        - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("1s")
                          message: must be a duration of at least 1s in hours, minutes and seconds, for example 90s, 5m or 1h30m
                    zones:
                      default: Spread
                      description: "`Spread`: no zone holds a majority of the control-plane nodes if that can be avoided. A node's zone is the label topology.kubernetes.io/zone in the spec of its ClusterNode. `Ignore`: zones do not affect the choice."
                      type: string
                      enum:
                        - Spread
                        - Ignore
                certificateLife:
                  default: 8760h
                  description: The lifetime of control-plane certificates from their next renewal on (kubeadm only). A node renews its certificates when a third of the lifetime is left and the other control-plane nodes are healthy.
                  type: string
                  minLength: 2
                  maxLength: 24
                  x-kubernetes-validations:
                    - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("86400s")
                      message: must be a duration of at least 24h in hours, minutes and seconds, for example 2160h
                snapshotInterval:
                  default: 1h
                  description: How often an etcd snapshot is taken. Two other nodes store an encrypted copy.
                  type: string
                  minLength: 2
                  maxLength: 24
                  x-kubernetes-validations:
                    - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("1s")
                      message: must be a duration of at least 1s in hours, minutes and seconds, for example 15m or 1h
                timeZone:
                  description: The time zone of shells, jobs and notebooks on every node, such as `Europe/Berlin`. Schedules do not follow it. If absent, each node keeps its zone.
                  type: string
                  maxLength: 64
                  x-kubernetes-validations:
                    - rule: self.matches(r"^(UTC|[A-Z][A-Za-z]+([/][A-Z][A-Za-z0-9_+-]*){1,2})$")
                      message: must be a name from `timedatectl list-timezones`, such as Europe/Berlin, or UTC
                    - rule: timestamp('2000-01-01T00:00:00Z').getHours(self) >= 0
                      message: must be a name from `timedatectl list-timezones`, such as Europe/Berlin, or UTC
                openPorts:
                  description: Ports or port ranges that every node opens to the local network, for example `30080/tcp` for a NodePort or `60000-61000/udp`. Each node also opens the `openPorts` of its own config file. Changes take effect within 30 seconds.
                  maxItems: 64
                  type: array
                  items:
                    type: string
                    maxLength: 32
                    x-kubernetes-validations:
                      - rule: self.matches(r"^[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?[/](tcp|udp)$") && int(self.findAll('[0-9]+')[0]) <= 65535 && (!self.contains('-') || (int(self.findAll('[0-9]+')[0]) <= int(self.findAll('[0-9]+')[1]) && int(self.findAll('[0-9]+')[1]) <= 65535))
                        message: must be a port from 1 to 65535 or an ascending range, with its protocol, for example 443/tcp or 60000-61000/udp
                apiAccess:
                  description: If present, the servers offer the Kubernetes API to the LAN on port 16443. `cluster-os kubeconfig` sets it, and adds the port to `openPorts`.
                  type: object
                  properties:
                    address:
                      description: A floating address on the LAN. One server has it, and another takes it over if that one fails.
                      type: string
                      minLength: 1
                      maxLength: 15
                      x-kubernetes-validations:
                        - rule: self.matches(r"^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])$")
                          message: must be an IPv4 address, for example 192.168.1.250
                    dhcpClientId:
                      description: The client identifier under which the address is leased by DHCP. Absent for a static address.
                      type: string
                      minLength: 1
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r"^([0-9a-f]{2}){2,32}$")
                          message: must be 2 to 32 bytes in lowercase hexadecimal
                monitoring:
                  description: Whether every server runs Prometheus with the cluster's alert rules. Absent means false.
                  type: boolean
                alerts:
                  description: Where alerts are sent, and additional rules. If present, monitoring is on. Logins and URLs are in the Secret `alerts` of the namespace `cluster-os`. `cluster-os alerts setup` writes both.
                  type: object
                  properties:
                    email:
                      description: Sends mail, with the Secret's `smtpUsername` and `smtpPassword` if it has them.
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
                        to:
                          minItems: 1
                          maxItems: 16
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 254
                            x-kubernetes-validations:
                              - rule: self.matches(r"^[A-Za-z0-9._+'=-]+@[A-Za-z0-9.-]+$")
                                message: must be a plain mail address, for example ada@example.org
                          description: The recipients.
                        sender:
                          description: Address that the mail comes from. Defaults to the first recipient.
                          type: string
                          minLength: 1
                          maxLength: 254
                          x-kubernetes-validations:
                            - rule: self.matches(r"^[A-Za-z0-9._+'=-]+@[A-Za-z0-9.-]+$")
                              message: must be a plain mail address, for example ada@example.org
                      required:
                        - host
                        - to
                      x-kubernetes-validations:
                        - rule: "!has(self.port) || (self.port == 465) == (self.encryption == 'TLS')"
                          message: use the encryption TLS on port 465, and StartTLS or None on other ports
                    ntfy:
                      description: Whether to publish to the topic at the Secret's `ntfyUrl`.
                      type: boolean
                    slack:
                      description: Whether to post to the incoming webhook at the Secret's `slackUrl`.
                      type: boolean
                    webhook:
                      description: Whether to post Alertmanager's JSON to the Secret's `webhookUrl`.
                      type: boolean
                    heartbeat:
                      description: Whether to post to the Secret's `heartbeatUrl` about every five minutes.
                      type: boolean
                    rules:
                      description: Additional Prometheus alert rules. An invalid one is skipped, and raises AlertingProblem.
                      maxItems: 100
                      type: array
                      items:
                        type: object
                        properties:
                          alert:
                            type: string
                            minLength: 1
                            maxLength: 100
                            description: The alert's name.
                          expr:
                            type: string
                            minLength: 1
                            maxLength: 4096
                            description: The PromQL expression.
                          for:
                            description: How long it must have a result before the alert fires.
                            type: string
                            maxLength: 32
                          labels:
                            description: "Alerts with `severity: critical` are listed first."
                            type: object
                            additionalProperties:
                              type: string
                              maxLength: 1024
                          annotations:
                            description: "`summary` is the text of the message."
                            type: object
                            additionalProperties:
                              type: string
                              maxLength: 1024
                        required:
                          - alert
                          - expr
                backup:
                  description: The daily backup. Its credentials are in the Secret `cluster-os-backup` of the namespace `kube-system`. `cluster-os backup setup` writes both.
                  type: object
                  properties:
                    target:
                      type: string
                      minLength: 1
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches(r"^(disk|sftp:\w[\w.-]*@[A-Za-z0-9][\w.-]*:[\w./+=, -]*[\w/]|sftp:\/\/\w[\w.-]*@[A-Za-z0-9][\w.-]*(:[1-9][0-9]{0,4})?\/[\w./+=, -]*[\w/]|s3:https?:\/\/[A-Za-z0-9][\w.-]*(:[1-9][0-9]{0,4})?\/\w[\w./-]*)$")
                          message: must be disk, sftp:USER@HOST:PATH, sftp://USER@HOST:PORT//PATH or s3:https://HOST/BUCKET, with no password, and only ASCII letters, digits and ._-/ in the path
                      description: "`disk` for the file system labeled `cos-backup` in any node, or an SFTP or S3 repository as restic names it."
                    schedule:
                      default: 02:00
                      description: When the daily backup starts, in UTC or with an offset such as `02:00-05:00`.
                      type: string
                      minLength: 1
                      maxLength: 11
                      x-kubernetes-validations:
                        - rule: self.matches(r"^([01]?[0-9]|2[0-3]):[0-5][0-9]([+-](0[0-9]|1[0-4]):[0-5][0-9])?$")
                          message: must be a time of day in UTC, such as 02:00, or with an offset from UTC, such as 02:00-05:00
                  required:
                    - target
                debianUpdates:
                  description: When and from where nodes get Debian's updates.
                  type: object
                  properties:
                    schedule:
                      description: "When updates start: daily, such as `03:00`, or weekly, such as `Sun 03:00`, in UTC or with an offset such as `Sun 03:00-05:00`. They can reboot nodes. Absent means never."
                      type: string
                      minLength: 1
                      maxLength: 15
                      x-kubernetes-validations:
                        - rule: self.matches(r"^((Sun|Mon|Tue|Wed|Thu|Fri|Sat) )?([01]?[0-9]|2[0-3]):[0-5][0-9]([+-](0[0-9]|1[0-4]):[0-5][0-9])?$")
                          message: must be a time in UTC such as 03:00 or Sun 03:00, or with an offset from UTC, such as Sun 03:00-05:00
                    mirror:
                      description: The Debian archive to use instead of the nodes' apt sources. Its security archive is at the same URL with `-security` appended.
                      type: string
                      minLength: 1
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches(r"^https?:\/\/[\w.:[\]-]+(\/[\w.~%+=,:@-]+)+\/?$")
                          message: must be the http or https URL of a Debian archive, such as http://mirror.example.org/debian, without a user name, password or query
                    acceptStall:
                      description: Whether a scheduled update may reboot a node although shared storage stalls without it.
                      type: boolean
                hosts:
                  description: "[Packages, files and scripts](../guides/packages-and-files.md) for the nodes. One node applies a change first, and a failure stops the rollout."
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
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[a-z0-9]([a-z0-9-]*[a-z0-9])?$")
                            message: must have only lowercase letters, digits and hyphens, such as site-tools
                        description: Identifies the entry in messages.
                      nodeLabels:
                        description: Selects the nodes that have all of these labels in the spec of their ClusterNode. Absent means all nodes.
                        type: object
                        additionalProperties:
                          type: string
                          maxLength: 63
                        maxProperties: 16
                        x-kubernetes-validations:
                          - rule: self.all(name, name.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"))
                            message: a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash
                      files:
                        description: Written first. When a file is no longer listed, its original returns.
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
                              maxLength: 200
                              x-kubernetes-validations:
                                - rule: self.matches(r"^[/](etc|opt|srv|usr[/]local|usr[/]share[/]keyrings)([/][.]?[\w+@-][\w+@.:=-]*)+$")
                                  message: must be a file below /etc, /opt, /srv, /usr/local or /usr/share/keyrings, with letters, digits and _+@.:=- in its names
                                - rule: '!self.matches(r"cluster[-_]os|^\/etc\/(ceph|chrony|cni|containerd|kubernetes|munge|rancher|slurm|ssh\/authorized_keys[.]d)(\/|$)|^\/etc\/(fstab|g?shadow|group|hostname|hosts|localtime|machine-id|nsswitch[.]conf|passwd|resolv[.]conf|timezone)$|^\/etc\/ssh\/ssh_host_|^\/opt\/(cni|containerd)(\/|$)")'
                                  message: Cluster-OS manages this path; use another file, such as one in a .d directory
                              description: Where the file is written. Missing directories are created.
                            content:
                              type: string
                              maxLength: 65536
                              description: The file's text.
                            mode:
                              description: The permissions, such as `0600` for a secret. The owner is root. Absent means `0644`.
                              type: string
                              minLength: 1
                              maxLength: 4
                              x-kubernetes-validations:
                                - rule: self.matches(r"^0?[0-7]{3}$")
                                  message: must be octal digits in quotes, such as "0600"
                          required:
                            - path
                            - content
                      packages:
                        description: Debian packages, which are installed without the packages that they only recommend.
                        maxItems: 256
                        type: array
                        items:
                          type: string
                          maxLength: 100
                          x-kubernetes-validations:
                            - rule: self.matches(r"^[a-z0-9][a-z0-9+.-]*[a-z0-9+]$")
                              message: must be the name of a Debian package, in lowercase and without a version, such as gnuplot-nox
                            - rule: '!self.matches(r"^cluster-os(-|$)")'
                              message: the packages of Cluster-OS come only from its releases
                      script:
                        description: Runs last, as root, and again only if its text changes. Without a `#!` line, `bash -e` runs it.
                        type: string
                        maxLength: 65536
                      scriptTimeout:
                        description: How long the script may run. Absent means `10m`.
                        type: string
                        minLength: 2
                        maxLength: 24
                        x-kubernetes-validations:
                          - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("1s") && duration(self) <= duration("7200s")
                            message: must be a duration from 1s to 2h, such as 30m
                    required:
                      - name
                loadBalancers:
                  description: Whether Services of type LoadBalancer get the nodes' LAN addresses and open their ports. New clusters start with `Enabled`. Absent means `Disabled`.
                  type: string
                  enum:
                    - Enabled
                    - Disabled
                ingress:
                  description: Whether Traefik serves Ingresses on ports 80 and 443 of every node. New clusters start with `Enabled`. Absent means `Disabled`.
                  type: string
                  enum:
                    - Enabled
                    - Disabled
                networkPolicies:
                  description: Whether NetworkPolicies are enforced. New clusters start with `Enabled`. Absent means `Disabled`.
                  type: string
                  enum:
                    - Enabled
                    - Disabled
                proxy:
                  description: The proxy for downloads from outside the cluster. Image pulls, Debian updates and builds of software environments use it. A change restarts the container runtime; pods keep running.
                  type: object
                  properties:
                    url:
                      type: string
                      minLength: 1
                      maxLength: 256
                      x-kubernetes-validations:
                        - rule: self.matches(r"^https?:\/\/([a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?(\.[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\[[0-9a-fA-F:]{2,39}\])(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?\/?$")
                          message: must be an http or https URL without a user name, password or path, for example http://proxy.example.org:3128
                      description: The proxy for HTTP and HTTPS, for example http://proxy.example.org:3128.
                    noProxy:
                      description: Hosts, domains and IP addresses that are contacted directly.
                      maxItems: 64
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[A-Za-z0-9_.:/*-]+$")
                            message: must be one host name, domain or IP address
                  required:
                    - url
                registries:
                  description: How nodes reach container registries.
                  type: object
                  properties:
                    mirrors:
                      description: Mirrors of registries.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - registry
                      maxItems: 32
                      type: array
                      items:
                        type: object
                        properties:
                          registry:
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r"^([*]|([a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?(\.[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\[[0-9a-fA-F:]{2,39}\])(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?)$")
                                message: must be * or a host with an optional port, for example registry.example.org:5000
                            description: The registry as image names write it, or `*` for all that have no entry.
                          urls:
                            minItems: 1
                            maxItems: 4
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches(r"^https?:\/\/([a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?(\.[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\[[0-9a-fA-F:]{2,39}\])(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?(\/[a-zA-Z0-9._/-]*)?$")
                                  message: must be an http or https URL without a user name, password or query, for example https://mirror.example.org:5000
                            description: Tried in order, before the registry itself. `/v2` is appended unless the path contains it.
                        required:
                          - registry
                          - urls
                    certificateAuthorities:
                      description: PEM certificates of CAs that all image pulls trust, in addition to the system's.
                      maxItems: 8
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 16384
                        x-kubernetes-validations:
                          - rule: self.matches(r"^\s*(-----BEGIN CERTIFICATE-----\s+MI[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*)+$")
                            message: must be certificates in PEM format, without a private key or other text
                importedImages:
                  description: The container images that every node keeps. `cluster-os image` maintains this list.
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
                        maxLength: 255
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[a-z0-9]+(([.]|-+)[a-z0-9]+)*(:[0-9]+)?(\/[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*)+:\w[\w.-]{0,127}$")
                            message: must be a lower-case image name with a tag, for example registry.example.org/lab/app:1
                          - rule: "!self.startsWith('registry.local/')"
                            message: must not start with registry.local/, which is reserved for the cluster's own images
                        description: The full name, with registry and tag.
                      digest:
                        type: string
                        minLength: 1
                        maxLength: 71
                        x-kubernetes-validations:
                          - rule: self.matches(r"^sha256:[0-9a-f]{64}$")
                            message: "must be sha256: and 64 hexadecimal digits"
                        description: The digest of the image's manifest.
                      sizeBytes:
                        type: integer
                        minimum: 0
                        maximum: 68719476736
                        description: The disk space that it takes on each node.
                        format: int64
                      variants:
                        description: The image for each architecture. If absent, there is only one for amd64.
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
                              description: CPU architecture.
                            digest:
                              type: string
                              minLength: 1
                              maxLength: 71
                              x-kubernetes-validations:
                                - rule: self.matches(r"^sha256:[0-9a-f]{64}$")
                                  message: "must be sha256: and 64 hexadecimal digits"
                              description: The digest of the image's manifest.
                            sizeBytes:
                              type: integer
                              minimum: 0
                              maximum: 68719476736
                              description: The disk space that it takes on each node.
                              format: int64
                          required:
                            - architecture
                            - digest
                            - sizeBytes
                    required:
                      - name
                      - digest
                      - sizeBytes
                mounts:
                  description: NFS and SMB shares that every node mounts. A share's password is in the Secret `mounts` of the namespace `cluster-os`, under the share's name. `cluster-os mount add` writes both.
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
                        minLength: 1
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches(r"^[a-z0-9][a-z0-9_-]*$")
                            message: must have only lowercase letters, digits, _ and -, and start with a letter or digit
                        description: The share appears at `/nas/NAME`.
                      source:
                        type: string
                        minLength: 1
                        maxLength: 255
                        x-kubernetes-validations:
                          - rule: self.matches(r"^(([A-Za-z0-9][A-Za-z0-9._-]*|\[[0-9A-Fa-f:]+\]):\/[\p{L}\p{M}\p{N} ._$@+=()&~/-]*|\/\/[A-Za-z0-9][A-Za-z0-9._-]*\/[\p{L}\p{M}\p{N} ._$@+=()&~/-]+)$")
                            message: must be HOST:/PATH for NFS or //HOST/SHARE for SMB, with only letters, digits, spaces and ._$@+=()&~/- in the path
                        description: "`HOST:/PATH` for NFS, or `//HOST/SHARE` for SMB."
                      readOnly:
                        description: Whether writing is refused.
                        type: boolean
                      username:
                        description: "SMB: the account on the NAS that all users share. Default: guest access."
                        type: string
                        minLength: 1
                        maxLength: 128
                        x-kubernetes-validations:
                          - rule: self.matches(r"^([A-Za-z0-9._-]+\\)?[A-Za-z0-9._@ -]+$")
                            message: must be USER or DOMAIN\USER, with only letters, digits, spaces and ._@-
                      group:
                        description: "SMB: the group that may use the share. Default: every user."
                        type: string
                        maxLength: 30
                        pattern: ^[a-z]([a-z0-9-]{0,28}[a-z0-9])?$
                    required:
                      - name
                      - source
                    x-kubernetes-validations:
                      - rule: self.source.startsWith('//') || !(has(self.username) || has(self.group))
                        message: only an SMB share has a username or a group; an NFS server checks each user's own IDs
                environments:
                  description: How software environments are built and kept.
                  type: object
                  properties:
                    mirrors:
                      description: Mirrors of conda channels.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - channel
                      maxItems: 32
                      type: array
                      items:
                        type: object
                        properties:
                          channel:
                            type: string
                            minLength: 1
                            maxLength: 512
                            x-kubernetes-validations:
                              - rule: self.matches(r"^([A-Za-z0-9_][A-Za-z0-9_./-]*|(https?:\/\/[\w.:[\]-]+|file:\/\/)(\/[\w.~%+=,:@/-]*)?)$")
                                message: must be a channel's name, or its URL without a user name, password or query
                            description: The channel's name or URL, as environment files write it.
                          url:
                            type: string
                            minLength: 1
                            maxLength: 512
                            x-kubernetes-validations:
                              - rule: self.matches(r"^https?:\/\/[\w.:[\]-]+(\/[\w.~%+=,:@/-]*)?$")
                                message: must be an http or https URL without a user name, password or query
                            description: The URL that is used instead.
                        required:
                          - channel
                          - url
                    defaultChannels:
                      description: The channels that `defaults` stands for. If absent, it stands for conda-forge.
                      minItems: 1
                      maxItems: 8
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 512
                        x-kubernetes-validations:
                          - rule: self.matches(r"^([A-Za-z0-9_][A-Za-z0-9_./-]*|(https?:\/\/[\w.:[\]-]+|file:\/\/)(\/[\w.~%+=,:@/-]*)?)$")
                            message: must be a channel's name, or its URL without a user name, password or query
                    pipIndexUrl:
                      description: The package index for `pip:` sections that name none.
                      type: string
                      minLength: 1
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches(r"^https?:\/\/[\w.:[\]-]+(\/[\w.~%+=,:@/-]*)?$")
                          message: must be an http or https URL without a user name, password or query
                    maxDownloadSize:
                      default: 10Gi
                      description: An environment whose packages are larger in total is rejected before the download. Its image may be twice this size.
                      type: string
                      minLength: 1
                      maxLength: 8
                      x-kubernetes-validations:
                        - rule: self.matches(r"^[1-9][0-9]{0,5}(Mi|Gi|Ti)$")
                          message: a size is a whole number with Mi, Gi or Ti, for example 50Gi
                    keepUnusedFor:
                      default: 168h
                      description: The minimum time that a replaced version is kept, for example for open shells that have loaded it. Jobs and pods keep it longer.
                      type: string
                      minLength: 2
                      maxLength: 24
                      x-kubernetes-validations:
                        - rule: self.matches(r"^([0-9]{1,6}h)?([0-9]{1,6}m)?([0-9]{1,6}s)?$") && duration(self) >= duration("1s")
                          message: must be a duration of at least 1s in hours, minutes and seconds, for example 30m or 168h
              default:
                admission:
                  mode: Open
                servers:
                  maximum: 5
                  thresholds:
                    three: 3
                    five: 7
                  failedServerGrace: 5m
                  zones: Spread
                certificateLife: 8760h
                snapshotInterval: 1h
            status:
              type: object
              properties:
                servers:
                  description: The number of control-plane nodes.
                  type: object
                  properties:
                    wanted:
                      type: integer
                      minimum: 0
                      description: The desired number for a cluster of this size.
                      format: int64
                    answering:
                      type: integer
                      minimum: 0
                      description: The number that are etcd voters and reachable.
                      format: int64
                  required:
                    - wanted
                    - answering
                conditions:
                  description: Ready (the spec is in effect), IngressesServed (every Ingress works), NetworkPoliciesEnforced (on every Ready node), ServersSettled (autopilot plans no change) and OnlyCluster (no other cluster with the same join key is on the network).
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
                  description: The generation of the spec that the leader last observed.
                  type: integer
                  minimum: 0
                  format: int64
              description: The observed state of the cluster.
          x-kubernetes-validations:
            - rule: self.metadata.name == 'cluster'
              message: there is one ClusterConfiguration, and its name is cluster
