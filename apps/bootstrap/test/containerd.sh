#!/bin/sh
# containerd.sh TREE DIRECTORY: runs containerd from the Debian tree TREE, without a network and without modifying the tree. Its
# socket and data are in DIRECTORY. Needs root.
set -eu
[ "${STAGE:-}" = inside ] || exec env STAGE=inside unshare --mount --net --pid --fork --kill-child "$0" "$@"
for directory in run tmp opt; do mount -t tmpfs tmpfs "$1/$directory"; done
mount --rbind /dev "$1/dev"
mount -t proc proc "$1/proc"
mount --bind "$2" "$1/mnt"
printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n' >"$2/config.toml"
exec env TMPDIR=/tmp chroot "$1" containerd --config /mnt/config.toml --root /mnt/root --address /mnt/socket
