#!/bin/bash
# build.sh [--path] machine|tools|arm64-pc: builds a Debian tree for emulated nodes (infra/qemu/README.md), and prints its path.
# "machine" is their root file system without the Cluster-OS packages; "slurm-machine" is another name for it. "tools" has
# QEMU, and "arm64-pc" its emulator and firmware for ARM64. Each is cached by a hash of its inputs. With --path, only the path is
# printed, whether the tree is built or not. Building needs root.
set -euo pipefail
# Both trees are for the build host's architecture, also while an ARM64 image is built.
export CLUSTER_OS_ARCH=amd64
. "$(dirname "$(readlink -f "$0")")/../root-tree/lib.sh"
root_tree="$repository/tools/root-tree"
cache="$caches/vm-image"

fail() {
  echo "tools/vm-image/build.sh: $*" >&2
  exit 1
}

path_only=
if [ "${1:-}" = --path ]; then path_only=yes && shift; fi
case "$*" in
  machine | slurm-machine)
    name=machine build=build_machine
    key=$(lab_tree_key "$("$root_tree/build.sh" --base-path)" infra/qemu/{masked-units,packages,root} \
      infra/systemd/cluster-os-emulated.service infra/deb/cluster-os-image/root/usr/lib)
    ;;
  tools | arm64-pc)
    name=$1 build=build_tools
    packages=$(lines "$repository/infra/qemu/${name%s}-packages" | paste -s -d ,)
    key=$({ echo "trixie $packages" && cat "$root_tree/packages.sh"; } | hash)
    ;;
  *) fail "usage: build.sh [--path] machine|tools|arm64-pc" ;;
esac
tree="$cache/$name-$key"
if [ -n "$path_only" ] || [ -d "$tree" ]; then echo "$tree" && exit 0; fi

build_machine() {
  local base
  base=$("$root_tree/build.sh" --base) && derive_lab_tree "$base" "$1" qemu
}
build_tools() {
  "$root_tree/packages.sh" "$(dpkg --print-architecture)" trixie "$packages" "$1" && find "$1/dev" -mindepth 1 -delete
}

[ "$(id -u)" = 0 ] || fail "needs root, to create files with their owners and modes"
mkdir -p "$cache"
exec 9>"$cache/.lock-$name"
flock 9
if [ -d "$tree" ]; then echo "$tree" && exit 0; fi

# With the lock held, any draft is what a killed build left.
rm -rf --one-file-system "$cache/draft-$name".*
draft=$(mktemp -d "$cache/draft-$name.XXXXXX")
trap 'rm -rf --one-file-system "$draft"' EXIT
echo "Building the $name tree (a few minutes) ..." >&2
"$build" "$draft/tree" >&2 9>&- || fail "could not build the $name tree (see above)"
touch "$draft/tree"
mv -T "$draft/tree" "$tree"

# Earlier versions of this script left packages-* and slurm-machine-*.
for pattern in "*$name-????????????????*" 'packages-*'; do "$root_tree/forget-old.sh" "$cache" "$pattern" 0 "$tree"; done
echo "$tree"
