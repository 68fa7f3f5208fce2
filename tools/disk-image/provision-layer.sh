#!/bin/bash
# provision-layer.sh APT_CACHE DEB... OUT: runs infra/image/provision.sh with those packages on top of $LAYERS, and
# leaves the changes in the new directory OUT. apt keeps its downloads in APT_CACHE.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
. "$here/../root-tree/lib.sh"
apt_cache=$1 debs=("${@:2:$#-2}") out=${!#}

mount_tree "$out"
prepare_chroot "$tree"
build="$tree/run/build"
mkdir -p "$build/debs" "$apt_cache"/{lists,cache/archives}/partial
mount --bind "$apt_cache" "$build/apt"
cp "${debs[@]}" "$build/debs/"

# containerd cannot unpack images on an overlay file system. k3s imports its images when it starts.
data=var/lib/containerd
if [ "${KUBERNETES:-}" != k3s ] && [ ! -d "$tree/$data/cluster-os-images" ]; then
  mkdir -p "$tree/$data"
  mkdir -m 711 "$work/containerd"
  mount --bind "$work/containerd" "$tree/$data"
fi

in_chroot "$tree" /run/build/infra/image/provision.sh /run/build/debs

umount --recursive "$tree"
if [ -d "$work/containerd" ]; then
  mkdir -p "$(dirname "$out/$data")"
  mv -T "$work/containerd" "$out/$data"
fi
