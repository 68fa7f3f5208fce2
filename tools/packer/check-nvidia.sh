#!/bin/bash
# check-nvidia.sh [SERIES]: runs the GPU step of the Packer build in a new Debian 13 chroot. It passes if the kernel module
# compiles and the container toolkit starts. It needs root and several minutes, but neither a GPU nor a VM.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
PATH="$PWD/node_modules/.bin:$PATH"
series=${1:-535}
require_nvidia_series "$series"
require_root "to create a chroot"

make_work /var/tmp
tools/packer/nvidia-toolkit/build.sh "$work/toolkit"
cp -r infra/packer/guest "$work/"
sed "s|^URIs: .*/debian$|URIs: $(debian_mirror)|" infra/image/apt/debian.sources >"$work/debian.sources"
in_new_chroot trixie ca-certificates,kmod,systemd "
  rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
  cp /build/debian.sources /etc/apt/sources.list.d/
  /build/guest/install-nvidia.sh $series /build/toolkit
  systemd-analyze verify --man=no /etc/systemd/system/nvidia-*.service /etc/systemd/system/nvidia-*.path"
echo "The NVIDIA $series module compiles."
