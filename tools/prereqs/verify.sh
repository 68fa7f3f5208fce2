#!/bin/bash
# verify.sh [PURPOSE...]: lists what this host has and lacks for each purpose: build, lab, images, release and packer. It
# changes nothing and needs no root. The exit status is 1 if something is missing. packer counts only if it is named.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/lib.sh"
. tools/prereqs/host.sh
PATH="$PWD/node_modules/.bin:$PATH"

INSTALL="run as root: make install-prereqs"

programs() { for program in "$@"; do check "$program" "$INSTALL" command -v "$program"; done; }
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

verify_build() {
  echo "Building and testing (make node, make test)"
  check_system
  check_toolchain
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
  check_kernel
  check_capacity 3 all
  needs_root "make cluster"
}

verify_images() {
  echo "Images and emulated machines (make image, make usb, make test-vm)"
  programs mmdebstrap unshare flock
  check "Debian's archive keys" "$INSTALL" test -r /usr/share/keyrings/debian-archive-keyring.gpg
  check_overlay
  note_image_space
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
if [ "$problems" != 0 ]; then echo "Missing prerequisites: $problems." && exit 1; fi
echo "Nothing that is needed is missing."
