#!/bin/bash
# provision-layer.sh SOURCES APT_CACHE DEB... OUT: runs infra/image/provision.sh with those packages on top of $LAYERS, and
# leaves the changes in the new directory OUT. apt reads the file SOURCES and keeps its downloads in APT_CACHE.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
sources=$1 apt_cache=$2 debs=("${@:3:$#-3}") out=${!#}

mount_tree "$out"
mount -t proc proc "$tree/proc"
mount -t tmpfs -o mode=755 tmpfs "$tree/run"
mount -t tmpfs -o mode=1777 tmpfs "$tree/tmp"
# New device nodes, so that no package can change the host's or reach its disks.
mount -t tmpfs -o mode=755 tmpfs "$tree/dev"
for device in null:3 zero:5 full:7 random:8 urandom:9; do mknod -m 666 "$tree/dev/${device%:*}" c 1 "${device#*:}"; done
ln -s /proc/self/fd "$tree/dev/fd"
for stream in stdin:0 stdout:1 stderr:2; do ln -s "/proc/self/fd/${stream#*:}" "$tree/dev/${stream%:*}"; done

# Everything about the build host stays in /run, which is not part of the layer.
build="$tree/run/build"
mkdir -p "$build"/{apt,debs,empty} "$apt_cache"/{lists,cache/archives}/partial "$tree/run/systemd/resolve"
mount --bind "$apt_cache" "$build/apt"
cp -r "$recipe" "$build/image"
cp "${debs[@]}" "$build/debs/"
cp "$sources" "$build/sources.list"
cp /etc/resolv.conf "$tree/run/systemd/resolve/stub-resolv.conf"
ln -sfn ../run/systemd/resolve/stub-resolv.conf "$tree/etc/resolv.conf"
cp /etc/hosts "$tree/etc/hosts"
cat >"$build/apt.conf" <<'END'
Dir::Etc::SourceList "/run/build/sources.list";
Dir::Etc::SourceParts "/run/build/empty";
Dir::State::Lists "/run/build/apt/lists";
Dir::Cache "/run/build/apt/cache";
Acquire::Languages "none";
Acquire::Retries "3";
APT::Sandbox::User "root";
DPkg::Options:: "--force-unsafe-io";
DPkg::Use-Pty "false";
END

# containerd cannot unpack images on an overlay file system. k3s imports its images when it starts.
data=var/lib/containerd
if [ "${KUBERNETES:-}" != k3s ] && [ ! -d "$tree/$data/cluster-os-images" ]; then
  mkdir -p "$tree/$data"
  mkdir -m 711 "$work/containerd"
  mount --bind "$work/containerd" "$tree/$data"
fi

mapfile -t proxies < <(env | grep -E '^(https?|no)_proxy=')
in_tree "${proxies[@]}" APT_CONFIG=/run/build/apt.conf /run/build/image/provision.sh /run/build/debs

umount --recursive "$tree"
if [ -d "$work/containerd" ]; then
  mkdir -p "$(dirname "$out/$data")"
  mv -T "$work/containerd" "$out/$data"
fi
