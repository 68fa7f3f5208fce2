#!/bin/bash
# remove-access.sh PUBLIC_KEY_FILE [ROOT]: removes what gave Packer access to the system at ROOT (default /), and fails if
# that key, a password or an SSH host key is left. It runs after provision.sh.
set -euo pipefail
shopt -s nullglob
read -r _ key _ <"${1:?usage: remove-access.sh PUBLIC_KEY_FILE [ROOT]}"
cd "${2:-/}"

fail() {
  echo "remove-access.sh: $1. The image must not be distributed." >&2
  exit 1
}

rm -f root/.ssh/authorized_keys
# Ubuntu's installer stores the user-data with the key here, and disables cloud-init after the first boot.
rm -f etc/cloud/cloud.cfg.d/{99-installer,90-installer-network,subiquity-disable-cloudinit-networking}.cfg
rm -f etc/cloud/{cloud-init.disabled,ds-identify.cfg}
rm -rf var/log/installer

found=$(grep --recursive --files-with-matches --no-messages --fixed-strings -e "$key" etc root home var/lib/cloud var/log || true)
[ -z "$found" ] || fail "the build's SSH key is still in /${found%%$'\n'*}"
account=$(awk -F : '$2 !~ /^[!*]/ { print $1; exit }' etc/shadow)
[ -z "$account" ] || fail "the account $account of the base image has a password, or needs none"
for file in etc/ssh/ssh_host_*; do fail "/$file is still there"; done
