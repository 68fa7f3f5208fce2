# Three nodes on one host, with Docker or Podman. "make compose" creates the image and the secret, and starts them.
name: cluster-os

x-node: &node
  image: localhost/cluster-os-node:0.3.0
  # Not a sandbox: a node mounts file systems, creates network interfaces and runs containers. This also gives it /dev/fuse for
  # /home, and loop devices for software environments.
  privileged: true
  # A private cgroup v2 hierarchy, which the container's systemd manages.
  cgroup: private
  # Ceph, Kubernetes and jobs together exceed podman's default of 2048 threads.
  pids_limit: -1
  # Docker would mount /run with noexec, and containerd's shims start from there.
  tmpfs:
    - /run:exec,mode=755
    - /tmp:exec,mode=1777
  networks: [fabric]
  secrets:
    - source: cluster-os.yaml
      target: /etc/cluster-os/cluster-os.yaml
  restart: unless-stopped
  # Unmounting the shared file system can take a minute when the other nodes stop too.
  stop_grace_period: 90s

# Each node publishes JupyterHub to this host only.
services:
  m1:
    <<: *node
    ports: ["127.0.0.1:8443:443"]
    volumes:
      - m1-state:/var/lib/cluster-os
      - m1-environments:/var/lib/cluster-os-environments
      - m1-storage:/var/lib/cluster-os-storage
      - m1-containerd:/var/lib/containerd
      - m1-etcd:/var/lib/etcd
      - m1-kubelet:/var/lib/kubelet
      - m1-slurm:/var/lib/slurm
      - m1-kubernetes:/etc/kubernetes
  m2:
    <<: *node
    ports: ["127.0.0.1:8444:443"]
    volumes:
      - m2-state:/var/lib/cluster-os
      - m2-environments:/var/lib/cluster-os-environments
      - m2-storage:/var/lib/cluster-os-storage
      - m2-containerd:/var/lib/containerd
      - m2-etcd:/var/lib/etcd
      - m2-kubelet:/var/lib/kubelet
      - m2-slurm:/var/lib/slurm
      - m2-kubernetes:/etc/kubernetes
  m3:
    <<: *node
    ports: ["127.0.0.1:8445:443"]
    volumes:
      - m3-state:/var/lib/cluster-os
      - m3-environments:/var/lib/cluster-os-environments
      - m3-storage:/var/lib/cluster-os-storage
      - m3-containerd:/var/lib/containerd
      - m3-etcd:/var/lib/etcd
      - m3-kubelet:/var/lib/kubelet
      - m3-slurm:/var/lib/slurm
      - m3-kubernetes:/etc/kubernetes

# Not internal: an internal network cannot publish ports, and software environments download their packages.
networks:
  fabric:

volumes:
  m1-state:
  m1-environments:
  m1-storage:
  m1-containerd:
  m1-etcd:
  m1-kubelet:
  m1-slurm:
  m1-kubernetes:
  m2-state:
  m2-environments:
  m2-storage:
  m2-containerd:
  m2-etcd:
  m2-kubelet:
  m2-slurm:
  m2-kubernetes:
  m3-state:
  m3-environments:
  m3-storage:
  m3-containerd:
  m3-etcd:
  m3-kubelet:
  m3-slurm:
  m3-kubernetes:

secrets:
  cluster-os.yaml:
    file: ./cluster-os.yaml
