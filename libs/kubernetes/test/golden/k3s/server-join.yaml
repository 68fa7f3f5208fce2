server: https://kubernetes.cluster-os.internal:7443
token-file: /var/lib/cluster-os/kubernetes/k3s/server-token
agent-token-file: /var/lib/cluster-os/kubernetes/k3s/agent-token
node-name: n-aaaaaaaaa2
node-ip: 10.86.0.2
node-label:
  - cluster-os.dev/index=2
pause-image: registry.local/pause:3.10.1
resolv-conf: /var/lib/cluster-os/kubernetes/k3s/resolv.conf
kube-proxy-arg:
  - proxy-mode=iptables
  - nodeport-addresses=primary
  - healthz-bind-address=127.0.0.1:10256
  - metrics-bind-address=127.0.0.1:10249
  - conntrack-max-per-core=0
  - conntrack-min=0
bind-address: 10.86.0.2
advertise-address: 10.86.0.2
https-listen-port: 6443
tls-san:
  - kubernetes.cluster-os.internal
cluster-cidr: 10.112.0.0/12
service-cidr: 10.87.0.0/16
cluster-dns: 10.87.0.10
cluster-domain: cluster.local
flannel-backend: none
egress-selector-mode: disabled
disable-network-policy: true
disable-helm-controller: true
disable:
  - coredns
  - local-storage
  - metrics-server
  - servicelb
  - traefik
secrets-encryption: true
secrets-encryption-provider: secretbox
write-kubeconfig-mode: "0600"
kube-apiserver-arg:
  - anonymous-auth=true
  - default-not-ready-toleration-seconds=20
  - default-unreachable-toleration-seconds=20
  - feature-gates=MutatingAdmissionPolicy=true
  - runtime-config=admissionregistration.k8s.io/v1beta1=true
kube-controller-manager-arg:
  - allocate-node-cidrs=false
  - node-monitor-grace-period=20s
  - kube-api-qps=200
  - kube-api-burst=300
  - leader-elect-lease-duration=14s
  - leader-elect-renew-deadline=10s
  - leader-elect-retry-period=2s
kube-scheduler-arg:
  - leader-elect-lease-duration=14s
  - leader-elect-renew-deadline=10s
  - leader-elect-retry-period=2s
kube-cloud-controller-manager-arg:
  - leader-elect-lease-duration=14s
  - leader-elect-renew-deadline=10s
  - leader-elect-retry-period=2s
etcd-arg:
  - heartbeat-interval=250
  - election-timeout=1500
  - quota-backend-bytes=2147483648
  - auto-compaction-mode=periodic
  - auto-compaction-retention=30m
  - enable-grpc-gateway=true
  - listen-client-http-urls=https://10.86.0.2:2382
