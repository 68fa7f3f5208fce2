#!/bin/bash
# build.sh image | usb [CONFIG]: builds the disk images of a node, or the stick and the ISO, into dist/ from the packages of
# `make node`, for the architecture CLUSTER_OS_ARCH. See infra/image/README.md. Needs root.
set -euo pipefail
umask 022

fail() {
  echo "tools/disk-image/build.sh: $1" >&2
  exit "${2:-1}"
}

case "${1:-} $#" in
  "image 1" | "usb 1" | "usb 2") target=$1 ;;
  *) fail "usage: build.sh image | build.sh usb [CONFIG]" 2 ;;
esac
# zstd level 15 would save another 4% and take seven times as long.
case "${CLUSTER_OS_IMAGE_QUICK:-0}" in
  0) quick=false level=9 ;;
  1) quick=true level=1 ;;
  *) fail "CLUSTER_OS_IMAGE_QUICK must be 0 or 1" 2 ;;
esac
config=${2:+$(readlink -m -- "$2")}

. "$(dirname "$(readlink -f "$0")")/lib.sh"
. "$here/../root-tree/lib.sh"
. "$here/../deps/lib.sh"
PATH="$PWD/node_modules/.bin:$PATH"

if [ "$target" = usb ] && [ "$arch" != amd64 ]; then
  fail "the stick and the ISO exist only for x86-64. Build a disk image instead: make image ARCH=$arch" 2
fi

# The template's WiFi password is public.
mode=644
if [ -n "$config" ]; then mode=$(node --conditions=@cluster-os/source "$here/check-config.ts" "$config"); fi
[ "$(id -u)" = 0 ] || fail "needs root, to create files with their owners and modes"
enable_emulation

cache="$caches/disk-image$arch_suffix"
mkdir -p "$cache" dist
exec 9>"$cache/.lock"
flock --nonblock 9 || { echo "Waiting for another image build ..." && flock 9; }

# A killed build leaves only these two directories, and the next build removes them. Outputs appear complete or not at all.
export DRAFT="$cache/draft"
outputs="$PWD/dist/.disk-image$arch_suffix"
remove_drafts() { rm -rf --one-file-system "$DRAFT" "$outputs"; }
remove_drafts
trap remove_drafts EXIT
mkdir -m 700 "$DRAFT" "$outputs"

# isolated NAME TITLE COMMAND...: a step whose mounts and processes end with it.
isolated() { step "image-$1" "$2" unshare --mount --propagation private --uts --pid --mount-proc --kill-child "${@:3}" 9>&-; }

hash_files() { openssl dgst -sha256 -r "$@" | cut -d ' ' -f 1 | hash; }

# cached NAME TITLE INPUTS COMMAND...: sets $result to the directory that COMMAND creates at its last argument. The command
# runs only if no earlier build had the same INPUTS.
cached() {
  result="$cache/$1-$(hash <<<"$3")"
  if [ ! -d "$result" ]; then
    isolated "$1" "$2" "${@:4}" "$DRAFT/$1"
    mv -T "$DRAFT/$1" "$result"
    touch "$result"
    tools/root-tree/forget-old.sh "$cache" "$1-*" 0 "$result"
  fi
}

# add_layer NAME TITLE DEB...: provisions the packages on top of $LAYERS.
add_layer() {
  cached "$1" "$2" "$LAYERS $provisioning $(hash_files "${@:3}")" "$here/provision-layer.sh" "$cache/apt" "${@:3}"
  LAYERS="$result:$LAYERS"
}

build_debian() {
  step image-tools "Building the tools tree" tools/vm-image/build.sh tools
  TOOLS=$(tools/vm-image/build.sh --path tools)
  step image-base "Installing Debian (several minutes)" tools/root-tree/build.sh --base

  local base inputs lists=(debian-hardware "debian-hardware-$arch")
  [ "${KUBERNETES:-}" = k3s ] || lists+=(kubeadm)
  base=$(tools/root-tree/build.sh --base-path)
  inputs=$(hash_paths "${lists[@]/#/infra/image/packages/}" infra/image/*.rules tools/disk-image/debian-layer.sh tools/root-tree/{derive,lib}.sh)
  # The week is an input, so that new images get Debian's security updates.
  cached debian "Installing the kernel and firmware" "${base##*/} $inputs $(date -u +%G-%V)" "$here/debian-layer.sh" "${lists[@]}"
  LAYERS=$result
}

build_tree() {
  local version deb packages provisioning
  version=$(node --print 'require("./package.json").version')
  packages=$(node tools/deb/packages.ts core feature)
  local node_debs=()
  for deb in $packages; do node_debs+=("$PWD/dist/${deb}_${version}_$arch.deb"); done
  for deb in "${node_debs[@]}"; do
    [ -f "$deb" ] || fail "$deb does not exist. Build it with: make node${arch_suffix:+ ARCH=$arch}${KUBERNETES:+ KUBERNETES=$KUBERNETES}"
  done
  step cluster-os-image "Building the package cluster-os-image" node tools/deb/build.ts cluster-os-image
  build_debian

  provisioning=$(hash_files "$recipe"/*.{sh,rules} "$recipe"/{apt,packages}/* "$here/provision-layer.sh")
  add_layer node "Installing the node packages" "${node_debs[@]}"
  # Each layer installs the template again, so only the top one depends on it.
  provisioning+=$(hash_files "$recipe/cluster-os.yaml")
  add_layer image "Installing cluster-os-image" "$PWD/dist/cluster-os-image_${version}_$arch.deb"
}

compress() { tool pigz --keep "$@"; }

build_image() {
  local raw="$outputs/cluster-os-node$arch_suffix.raw"
  isolated disk "Writing the disk image" "$here/disk.sh" "$raw"
  step image-qcow2 "Converting it to qcow2" tool qemu-img convert -f raw -O qcow2 "$raw" "${raw%.raw}.qcow2"
  $quick || step image-gzip "Compressing it" compress "$raw"
  publish "cluster-os-node$arch_suffix".{qcow2,raw,raw.gz}
}

build_usb() {
  cached live "Compressing the system" "$LAYERS $level $(hash_files "$here/live.sh" "$recipe"/boot/{*-medium.sh,boot.ipxe})" "$here/live.sh" "$level"
  local inputs=("$result" "${config:-$recipe/cluster-os.yaml}")
  isolated stick "Writing the stick image" "$here/stick.sh" "${inputs[@]}" "$outputs/cluster-os-usb.img"
  $quick || step image-gzip "Compressing it" compress --fast "$outputs/cluster-os-usb.img"
  $quick || isolated iso "Writing the ISO" "$here/iso.sh" "${inputs[@]}" "$outputs/cluster-os-installer.iso"
  publish cluster-os-usb.img{,.gz} cluster-os-installer.iso
}

# publish NAME...: moves the outputs to dist/. An earlier version of a skipped output is removed, because it would not match.
publish() {
  local name
  chmod "$mode" "$outputs"/*
  for name in "$@"; do
    if [ -e "$outputs/$name" ]; then
      mv "$outputs/$name" "dist/$name"
      echo "dist/$name ($(($(stat --format=%s "dist/$name") / 1000000)) MB)"
    else
      rm -f "dist/$name"
    fi
  done
  if [ "$mode" = 600 ]; then echo "These files contain the secrets of $config. Only their owner can read them."; fi
}

export LAYERS TOOLS
build_tree
"build_$target"
