apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
bootstrapTokens:
  - token: abcdef.0123456789abcdef
    ttl: 1s
    usages:
      - signing
      - authentication
    groups:
      - system:bootstrappers:kubeadm:default-node-token
localAPIEndpoint:
  advertiseAddress: 10.86.0.1
  bindPort: 6443
skipPhases:
  - addon/coredns
  - show-join-command
  - kubelet-finalize
nodeRegistration:
  name: n-aaaaaaaaa1
  criSocket: unix:///run/containerd/containerd.sock
  imagePullPolicy: Never
  ignorePreflightErrors:
    - NumCPU
  taints: []
  kubeletExtraArgs:
    - name: node-ip
      value: 10.86.0.1
    - name: node-labels
      value: cluster-os.dev/index=1
patches:
  directory: /var/lib/cluster-os/kubernetes/patches
timeouts:
  controlPlaneComponentHealthCheck: 2m0s
  kubeletHealthCheck: 1m0s
  kubernetesAPICall: 1m0s
  etcdAPICall: 1m0s
  tlsBootstrap: 1m0s
  discovery: 30s
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: cluster-os
kubernetesVersion: v1.34.4
controlPlaneEndpoint: kubernetes.cluster-os.internal:7443
imageRepository: registry.local
encryptionAlgorithm: ECDSA-P256
caCertificateValidityPeriod: 15768000m0s
featureGates:
  ControlPlaneKubeletLocalMode: false
networking:
  podSubnet: 10.112.0.0/12
  serviceSubnet: 10.87.0.0/16
  dnsDomain: cluster.local
apiServer:
  extraArgs:
    - name: encryption-provider-config
      value: /etc/kubernetes/pki/secrets-encryption.yaml
    - name: default-not-ready-toleration-seconds
      value: "20"
    - name: default-unreachable-toleration-seconds
      value: "20"
    - name: feature-gates
      value: MutatingAdmissionPolicy=true
    - name: runtime-config
      value: admissionregistration.k8s.io/v1beta1=true
controllerManager:
  extraArgs:
    - name: allocate-node-cidrs
      value: "false"
    - name: node-monitor-grace-period
      value: 20s
    - name: kube-api-qps
      value: "200"
    - name: kube-api-burst
      value: "300"
    - name: leader-elect-lease-duration
      value: 14s
    - name: leader-elect-renew-deadline
      value: 10s
    - name: leader-elect-retry-period
      value: 2s
scheduler:
  extraArgs:
    - name: leader-elect-lease-duration
      value: 14s
    - name: leader-elect-renew-deadline
      value: 10s
    - name: leader-elect-retry-period
      value: 2s
etcd:
  local:
    dataDir: /var/lib/etcd
    extraArgs:
      - name: heartbeat-interval
        value: "250"
      - name: election-timeout
        value: "1500"
      - name: quota-backend-bytes
        value: "2147483648"
      - name: auto-compaction-mode
        value: periodic
      - name: auto-compaction-retention
        value: 30m
certificateValidityPeriod: 129600m0s
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failSwapOn: false
nodeStatusUpdateFrequency: 4s
nodeLeaseDurationSeconds: 20
nodeStatusReportFrequency: 5m0s
evictionHard:
  memory.available: 100Mi
  nodefs.available: 1Gi
  nodefs.inodesFree: 2%
  imagefs.available: 1Gi
shutdownGracePeriod: 30s
shutdownGracePeriodCriticalPods: 10s
cgroupDriver: systemd
clusterDNS:
  - 10.87.0.10
clusterDomain: cluster.local
rotateCertificates: true
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: iptables
clusterCIDR: 10.112.0.0/12
healthzBindAddress: 127.0.0.1:10256
metricsBindAddress: 127.0.0.1:10249
nodePortAddresses:
  - primary
conntrack:
  maxPerCore: 0
  min: 0
