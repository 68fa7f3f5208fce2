#!/bin/sh
# on-debian.sh TREE DIRECTORY PROGRAM ...: executes PROGRAM in the Debian root tree TREE, which is not modified, with this host's
# network and DIRECTORY, which must be below /tmp. Needs root.
set -eu
if [ "${ON_DEBIAN:-}" != inside ]; then exec env ON_DEBIAN=inside unshare --mount --propagation private "$0" "$@"; fi
tree=$1 directory=$2
shift 2
mount -t tmpfs tmpfs "$tree/tmp"
mkdir -p "$tree$directory"
mount --bind "$directory" "$tree$directory"
mount --rbind /dev "$tree/dev"
exec chroot "$tree" "$@"
