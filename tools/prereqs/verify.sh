#!/bin/bash
# verify.sh [PURPOSE...]: lists what this host has and lacks for each purpose: build, lab, images, release and packer. It
# changes nothing and needs no root. The exit status is 1 if something is missing. packer counts only if it is named.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/../deps/lib.sh"
PATH="$PWD/node_modules/.bin:$PATH:/usr/sbin:/sbin"

INSTALL="run as root: make install-prereqs"
cache="${CLUSTER_OS_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/cluster-os}"
missing=0 optional=false

present() { printf '  ok        %s\n' "$1"; }
note() { printf '  note      %s\n' "$1"; }

# absent WHAT REMEDY
absent() {
  if $optional; then printf '  optional  %s: %s\n' "$1" "$2" && return; fi
  printf '  MISSING   %s: %s\n' "$1" "$2"
  missing=$((missing + 1))
}

# check WHAT REMEDY COMMAND...
check() { if "${@:3}" >/dev/null 2>&1; then present "$1"; else absent "$1" "$2"; fi; }

programs() { for program in "$@"; do check "$program" "$INSTALL" command -v "$program"; done; }
at_least() { [ -n "$2" ] && printf '%s\n' "$1" "$2" | sort --version-sort --check=quiet; }
has_overlay() { grep -qw overlay /proc/filesystems || modinfo overlay; }
needs_root() { if [ "$(id -u)" != 0 ]; then note "$1 must be run as root"; fi; }

debian_packages() {
  local installed package found=()
  installed=$(dpkg-query --show --showformat='${db:Status-Status} ${Package}\n' 2>/dev/null || true)
  for package in $(tools/deps/install.sh --list); do
    if grep -qxF "installed $package" <<<"$installed"; then found+=("$package"); else absent "package $package" "$INSTALL"; fi
  done
  if [ ${#found[@]} != 0 ]; then present "packages ${found[*]}"; fi
}

# Running go would write its telemetry files, so this reads the version from the installation.
go_version() {
  local go
  go=$(command -v go) || return 0
  sed -n '1s/^go//p' "$(dirname "$(readlink -f "$go")")/../VERSION" 2>/dev/null || true
}

# free_space GB: a note only, because a warm cache needs much less.
free_space() {
  local directory=$cache free
  until [ -e "$directory" ]; do directory=$(dirname "$directory"); done
  free=$(df --block-size=1G --output=avail "$directory" | tail -n 1 | tr -d ' ')
  if [ "$free" -ge "$1" ]; then present "$free GB free for $cache"; else
    note "only $free GB free for $cache: keep $1 GB free, or set CLUSTER_OS_CACHE"
  fi
}

verify_build() {
  echo "Building and testing (make node, make test)"
  check "Linux on x86-64" "use such a host or VM" test "$(uname -sm)" = "Linux x86_64"
  check "apt" "use Debian 12 or 13" command -v apt-get
  debian_packages
  check "the workspace's npm packages and Node" "$INSTALL" \
    test -x node_modules/.bin/node -a -f node_modules/.package-lock.json -a ! package-lock.json -nt node_modules/.package-lock.json
  local wanted
  wanted=$(sed -n 's/^go \([0-9.]*\)$/\1/p' tools/*/go*.mod | sort --version-sort | tail -n 1)
  check "Go $wanted or later" "$INSTALL" at_least "$wanted" "$(go_version)"
  needs_root "make node"
}

verify_lab() {
  echo "A cluster on this host (make cluster, make test-cluster)"
  programs systemd-nspawn
  check "network, mount and PID namespaces" "use a kernel that has them" ls /proc/self/ns/{net,mnt,pid}
  check "the overlay file system" "use a kernel that has it" has_overlay
  check "/dev/net/tun" "run as root: modprobe tun; in a container, pass the device in" test -c /dev/net/tun
  needs_root "make cluster"
}

verify_images() {
  echo "Images and emulated machines (make image, make usb, make test-vm)"
  programs mmdebstrap unshare flock
  check "Debian's archive keys" "run as root: apt-get install debian-archive-keyring" test -r /usr/share/keyrings/debian-archive-keyring.gpg
  check "the overlay file system" "use a kernel that has it" has_overlay
  free_space 30
  note "the first build downloads QEMU 10 into the cache; KVM is not needed"
  needs_root "make image"
}

verify_release() {
  echo "A release (make release)"
  programs debugfs mcopy qemu-img sfdisk ssh-keygen unsquashfs xorriso
}

verify_packer() {
  echo "Packer images (make packer-validate, make packer-build)"
  local remedy="on Debian 12, $INSTALL; elsewhere, see infra/packer/README.md"
  check packer "$remedy" command -v packer
}

purposes=("$@")
if [ $# = 0 ]; then purposes=(build lab images release packer); fi
for purpose in "${purposes[@]}"; do
  declare -F "verify_$purpose" >/dev/null ||
    { echo "verify.sh: unknown purpose $purpose. Use build, lab, images, release or packer." >&2 && exit 2; }
done
for purpose in "${purposes[@]}"; do
  if [ $# = 0 ] && [ "$purpose" = packer ]; then optional=true; else optional=false; fi
  "verify_$purpose"
  echo
done
if [ "$missing" != 0 ]; then echo "Missing prerequisites: $missing." && exit 1; fi
echo "Nothing that is needed is missing."
