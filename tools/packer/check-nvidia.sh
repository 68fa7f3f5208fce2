#!/bin/bash
# check-nvidia.sh [SERIES]: installs the NVIDIA driver in a new Debian 13 chroot, as on a node. It passes if the kernel module
# compiles. It needs root and several minutes, but neither a GPU nor a VM.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
series=${1:-550}
require_nvidia_series "$series"
require_root "to create a chroot"

create_work_directory /var/tmp
cp infra/systemd/libexec/nvidia-driver "$work/"
sed "s|^URIs: .*/debian$|URIs: $(debian_mirror)|" infra/image/apt/debian.sources >"$work/debian.sources"
in_new_chroot trixie ca-certificates,kmod "
  rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
  cp /build/debian.sources /etc/apt/sources.list.d/
  /build/nvidia-driver install $series"
echo "The NVIDIA $series module compiles."
