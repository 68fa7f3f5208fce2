#!/bin/bash
# build.sh [OPTION]: builds the Debian tree that all lab nodes share (infra/lab/README.md), and prints its path. Each tree is
# cached by a hash of its inputs. Building needs root. The lab runs only this host's architecture: if CLUSTER_OS_ARCH selects
# another, the small tree is built and printed instead.
#
#   --base           builds and prints only the base tree, which the lab's trees and the disk images are derived from
#   --packages       builds and prints only the small tree that container images take programs from
#   --path           prints the path of the lab's tree, whether it is built or not
#   --base-path      the same for the base tree
#   --packages-path  the same for the small tree
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
. "$here/lib.sh"

fail() {
  echo "tools/root-tree/build.sh: $*" >&2
  exit 1
}

cache="$caches/root-tree$arch_suffix"
small_packages=$(lines "$repository/infra/containers/packages" | paste -s -d ,)
small="$cache/packages-$({ echo "trixie $small_packages" && cat "$here/packages.sh"; } | hash)"
base_packages=$(lines "$repository"/infra/image/packages/{common,"common-${CLUSTER_OS_ARCH:-amd64}",debian,slurm} | paste -s -d ,)
base="$cache/base-$({ echo "$base_packages" && cat "$here/base.sh"; } | hash)"
lab="$cache/lab-$(lab_tree_key "$base" infra/lab/{masked-units,root} infra/deb/cluster-os-image/root/{etc,usr/lib})"

case "$*" in
  "" | --container) if is_cross_build; then wanted=(small); else wanted=(small base lab); fi ;;
  --packages) wanted=(small) ;;
  --base) wanted=(base) ;;
  --path) echo "$lab" && exit 0 ;;
  --base-path) echo "$base" && exit 0 ;;
  --packages-path) echo "$small" && exit 0 ;;
  *) fail "usage: build.sh [--base | --packages | --path | --base-path | --packages-path]" ;;
esac

build_small() { "$here/packages.sh" "$arch" trixie "$small_packages" "$1"; }
build_base() {
  local sources
  mapfile -t sources < <(debian_sources)
  "$here/base.sh" "$arch" "$base_packages" "$1" "${sources[@]}"
}
build_lab() { derive_lab_tree "$base" "$1" nspawn; }

lock() {
  mkdir -p "$cache"
  exec 9>"$cache/.lock"
  flock "$@" 9
}

for name in "${wanted[@]}"; do
  tree=${!name}
  if [ -d "$tree" ]; then continue; fi
  [ "$(id -u)" = 0 ] || fail "needs root, to create files with their owners and modes"
  enable_emulation
  lock
  if [ -d "$tree" ]; then continue; fi
  # With the lock held, any draft is what a killed build left.
  rm -rf --one-file-system "$cache"/draft.*
  draft=$(mktemp -d "$cache/draft.XXXXXX")
  trap 'rm -rf --one-file-system "$draft"' EXIT
  echo "Building the $name tree (several minutes) ..." >&2
  "build_$name" "$draft/tree" >&2 9>&- || fail "could not build the $name tree (see above)"
  mv -T "$draft/tree" "$tree"
  rmdir "$draft"
done

# Other trees are removed a day after their last use, so that a change of branch does not rebuild them.
if [ "$(id -u)" = 0 ] && lock --nonblock; then
  touch --no-create "$small" "$base" "$lab"
  mapfile -t recent < <(find "$cache" -mindepth 1 -maxdepth 1 -mtime -1)
  "$here/forget-old.sh" "$cache" '????????????????*' 0 "${recent[@]}"
fi
echo "$tree"
