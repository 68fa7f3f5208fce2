#!/bin/sh
# runc-wrapper.sh TREE WRAPPER MARKER: runs containers with the containerd and runc of the Debian in TREE, and prints the supplementary
# groups of their processes before WRAPPER is installed, while it is, and after it is removed. Needs root.
set -eu
case "${STAGE:-}" in
  "") exec env STAGE=mount unshare --mount --net --pid --fork --kill-child "$0" "$@" ;;
  mount)
    mount --bind -o ro "$1" "$1"
    for directory in run tmp opt var/lib; do mount -t tmpfs tmpfs "$1/$directory"; done
    for directory in dev sys; do mount --rbind "/$directory" "$1/$directory"; done
    mount -t proc proc "$1/proc"
    cp "$0" "$1/tmp/test"
    cp "$2" "$1/tmp/wrapper"
    # In a chroot, `runc exec` would find the wrong root.
    cd "$1"
    pivot_root . mnt
    exec env -i STAGE=run PATH=/usr/sbin:/usr/bin /tmp/test "$3"
    ;;
esac
umount --lazy /mnt
cd /tmp
marker=$1
mkdir -p rootfs/etc
for directory in lib lib64; do ln -s "usr/$directory" "rootfs/$directory"; done
# A group whose name is a number.
echo '1500:x:4000:' >rootfs/etc/group

printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n' >containerd.toml
containerd --config containerd.toml >containerd.log 2>&1 &
until ctr version >/dev/null 2>&1; do kill -0 $! && sleep 0.1; done
trap 'for task in $(ctr tasks list --quiet); do ctr tasks delete --force "$task" 2>/dev/null; done' EXIT

pod=/tmp/kubelet/pods/1
mkdir -p "$pod/volumes/kubernetes.io~downward-api/account" "$pod/volume-subpaths/account/notebook"
printf 'root:x:0:\nnogroup:x:65534:\nada:x:1500:\nlab:x:20000:ada\n' |
  tee "$pod/volumes/kubernetes.io~downward-api/account/group" >"$pod/volume-subpaths/account/notebook/5"

# start NAME GIDS [NAMESPACE [WHERE THE POD'S GROUP FILE IS MOUNTED]]
start() {
  cat >spec.json <<JSON
{
  "ociVersion": "1.1.0",
  "annotations": { "io.kubernetes.cri.sandbox-namespace": "${3:-default}" },
  "root": { "path": "/tmp/rootfs" },
  "process": { "user": { "uid": 1500, "gid": 1500, "additionalGids": [$2] }, "args": ["/usr/bin/sleep", "300"], "cwd": "/" },
  "mounts": [
    { "destination": "/proc", "type": "proc", "source": "proc" },
    { "destination": "/dev", "type": "tmpfs", "source": "tmpfs" },
    { "destination": "${4:-/unused}", "type": "bind", "source": "$pod/volume-subpaths/account/notebook/5", "options": ["bind", "ro"] },
    { "destination": "/usr", "type": "bind", "source": "/usr", "options": ["bind", "ro"] }
  ],
  "linux": {
    "cgroupsPath": "/runc-wrapper-$(cat /proc/sys/kernel/random/uuid)",
    "namespaces": [{ "type": "pid" }, { "type": "mount" }]
  }
}
JSON
  ctr run --detach --null-io --config spec.json "$1"
}
# Prints the groups of the container's first process, and of a new one.
report() {
  # ctr can lose the output of a short process.
  install --mode=666 /dev/null rootfs/found
  ctr tasks exec --exec-id report "$1" /usr/bin/sh -c '/usr/bin/grep -h ^Groups: /proc/1/status /proc/self/status >/found' </dev/null
  found=$(cat rootfs/found)
  # shellcheck disable=SC2086
  echo "$1" $found
}

start early "1500, $marker"
report early
install -D wrapper /opt/containerd/bin/runc
report early
start marked "1500, 3000, $marker"
report marked
start other "3000, 1$marker"
report other
start notebook "1500, 3000, 20000" jupyterhub /etc/group
report notebook
if start renamed 1500 jupyterhub 2>/dev/null; then report renamed; else echo "renamed did not start"; fi
rm -r /opt/containerd
for task in early marked other notebook; do ctr tasks delete --force "$task" 2>/dev/null; done
echo "tasks: $(ctr tasks list --quiet | wc -l)"
