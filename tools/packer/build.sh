#!/bin/bash
# build.sh: builds dist/packer/cluster-os-$TEMPLATE.qcow2 with Packer. The settings come from the environment, and
# infra/packer/README.md lists them. Needs root.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
PATH="$PWD/node_modules/.bin:$PATH"

template=${TEMPLATE:-debian} accelerator=${ACCELERATOR:-tcg} series=${NVIDIA_SERIES:-550}
base=${BASE_IMAGE:-} checksum=${BASE_CHECKSUM:-}
dist="$PWD/dist"
output="$dist/packer/cluster-os-$template.qcow2"

check_settings() {
  require_template "$template"
  require_nvidia_series "$series"
  case $accelerator in
    tcg) ;;
    kvm) [ -w /dev/kvm ] || fail "/dev/kvm cannot be opened. Leave out ACCELERATOR=kvm to build by emulation." 2 ;;
    *) fail "ACCELERATOR is $accelerator. Use tcg or kvm." 2 ;;
  esac
}

choose_base() {
  case "$template:$base" in
    debian:)
      base=https://cloud.debian.org/images/cloud/trixie/latest/debian-13-generic-amd64.qcow2
      checksum=${checksum:-file:${base%/*}/SHA512SUMS}
      ;;
    gpu:)
      base="$dist/packer/cluster-os-debian.qcow2"
      [ -f "$base" ] || fail "gpu builds on $base. Build that with: make packer-build TEMPLATE=debian" 2
      ;;
    debian:mmdebstrap | ubuntu:) ;;
    *:*://*) [ -n "$checksum" ] || fail "BASE_IMAGE is a URL. Set BASE_CHECKSUM to sha256:DIGITS or file:URL." 2 ;;
    *)
      [ -f "$base" ] || fail "BASE_IMAGE $base does not exist" 2
      base=$(readlink -f "$base")
      ;;
  esac
}

# Ubuntu withdraws the ISOs of older point releases.
choose_newest_ubuntu() {
  local site=https://releases.ubuntu.com/24.04 newest
  newest=$(curl --fail --silent --show-error --location --max-time 60 "$site/SHA256SUMS" |
    grep -E '^[0-9a-f]{64} \*ubuntu-24\.04\.[0-9]+-live-server-amd64\.iso$' | sort --key=2 --version-sort | tail -n 1) ||
    fail "could not find a server ISO in $site/SHA256SUMS. Check the network, or set BASE_IMAGE."
  base="$site/${newest#*\*}" checksum=${checksum:-sha256:${newest%% *}}
}

choose_packages() {
  local version name names advice="make packer-packages"
  version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' package.json)
  names=$(node tools/deb/packages.ts core feature image) || fail "could not list the packages. Run: make deps" 2
  if [ "$template" = ubuntu ]; then
    advice+=" KUBERNETES=k3s"
    names=${names/cluster-os-kubernetes/cluster-os-k3s}
    # Its server tree needs Debian 13's Python.
    names=${names/cluster-os-jupyter/}
  fi
  debs=()
  for name in $names; do
    debs+=("$dist/${name}_${version}_amd64.deb")
    [ -f "${debs[-1]}" ] || fail "${debs[-1]} does not exist. Build it with: $advice" 2
  done
}

# Packer finds these programs in PATH. Debian 12's QEMU crashes Debian 13's kernel under emulation.
use_tools_tree() {
  local program
  step packer-tools "Building the tools tree" tools/vm-image/build.sh tools
  CLUSTER_OS_TOOLS_TREE=$(tools/vm-image/build.sh --path tools)
  export CLUSTER_OS_TOOLS_TREE
  mkdir "$work/bin"
  for program in qemu-system-x86_64 qemu-img xorriso; do ln -s "$PWD/tools/packer/tool.sh" "$work/bin/$program"; done
  PATH="$work/bin:$PATH"
}

check_settings
choose_base
choose_packages
require_packer
require_root "to run QEMU from the tools tree"
if [ -z "$base" ]; then choose_newest_ubuntu; fi

create_work_directory "$dist/packer"
use_tools_tree
prepare "$template"
mkdir "$work/upload/debs"
cp --reflink=auto "${debs[@]}" "$work/upload/debs/"
if [ "$base" = mmdebstrap ]; then
  base="$work/base.qcow2"
  step packer-base "Building the base image" tools/packer/base-image.sh "$base"
fi

mkdir -p "$logs"
PKR_VAR_serial_log=$(readlink -f "$logs/packer-$template-serial.log")
echo "The VM's console goes to $PKR_VAR_serial_log."
PKR_VAR_base_image=$base PKR_VAR_base_checksum=${checksum:-$(checksum_of "$base")} \
  PKR_VAR_accelerator=$accelerator PKR_VAR_nvidia_series=$series \
  packer build -timestamp-ui -only="qemu.$template" infra/packer || fail "the build failed. $output was not changed."
mv "$PKR_VAR_output_directory/image.qcow2" "$output"
echo "$output ($(($(stat --format=%s "$output") / 1000000)) MB, $((SECONDS / 60)) min)"
