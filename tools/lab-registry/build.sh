#!/bin/sh
# build.sh: prints a directory with the host distribution's docker-registry and tinyproxy, for the lab's router. They are
# unpacked into the cache, because installing docker-registry would start a registry on the host's network.
set -eu
set -- docker-registry tinyproxy-bin
cache="${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}/lab-registry"
mkdir -p "$cache"
work=$(mktemp -d "$cache/work-XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
packages=$(apt-get download --print-uris "$@") || {
  echo "tools/lab-registry/build.sh: apt cannot find $*; run apt-get update" >&2
  exit 1
}
# The list has each package's checksum.
out=$cache/$(echo "$packages" | sha256sum | cut -d ' ' -f 1)
if [ ! -d "$out" ]; then
  apt-get download -qq "$@" >&2
  for file in *.deb; do dpkg-deb --extract "$file" root; done
  mv --no-target-directory root/usr/bin "$out"
fi
echo "$out"
