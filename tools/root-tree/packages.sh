#!/bin/bash
# packages.sh ARCH SUITE PACKAGES OUT: installs a minimal Debian SUITE with PACKAGES (separated by commas) into the new
# directory OUT. Needs root and the network. The mirror is whatever this system's apt uses for the Debian archive, or
# $CLUSTER_OS_DEBIAN_MIRROR; it is not recorded in the tree.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
arch=$1 suite=$2 packages=$3 out=$4

fail() {
  echo "tools/root-tree/packages.sh: $*" >&2
  exit 1
}

[ "$(id -u)" = 0 ] || fail "needs root, to create files with their owners and modes"
command -v mmdebstrap >/dev/null || fail "needs mmdebstrap; install the package of that name"
mirror=$(debian_mirror)

# _apt may not read the caches of root's home. With its own mount namespace, a killed mmdebstrap leaves no mount behind.
exec nice unshare --mount --propagation slave mmdebstrap \
  --mode=root --variant=minbase --format=directory --architectures="$arch" --include="$packages" \
  --aptopt='APT::Sandbox::User "root"' \
  --aptopt='APT::Install-Recommends "false"' \
  --aptopt='Acquire::Languages "none"' \
  --dpkgopt='force-unsafe-io' \
  --dpkgopt='path-exclude=/usr/share/man/*' \
  --dpkgopt='path-exclude=/usr/share/locale/*' \
  --dpkgopt='path-exclude=/usr/share/doc/*' \
  --dpkgopt='path-include=/usr/share/doc/*/copyright' \
  "$suite" "$out" "deb $mirror $suite main"
