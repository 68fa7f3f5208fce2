#!/bin/bash
# clean.sh: removes the emulated nodes' trees, package layers and disks from the cache. Needs root. The next
# build takes minutes again.
set -euo pipefail

cache="${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}"
for name in vm-image vm-root vm-disk vm-passed disk-image disk-image-arm64; do
  if grep -qsF "$cache/$name/" /proc/[0-9]*/mountinfo; then
    echo "tools/vm-image/clean.sh: emulated nodes use $cache/$name; stop them first (cluster-os down)" >&2
    exit 1
  fi
  rm -rf --one-file-system "${cache:?}/$name"
done
