#!/bin/bash
# debian-layer.sh PACKAGES SOURCES OUT: installs Debian 13 with PACKAGES (separated by commas) from the apt sources in the
# file SOURCES into the new directory OUT. This layer is a cache: provision.sh would install the same packages.
set -euo pipefail
packages=$1 sources=$2 out=$3

# INITRD=No defers the initramfs to the last hook, so that it is built once. The mount namespace ends with mmdebstrap.
# shellcheck disable=SC2016
INITRD=No exec unshare --mount --propagation private mmdebstrap \
  --mode=root --variant=minbase --format=directory --include="$packages" \
  --aptopt='APT::Sandbox::User "root"' \
  --aptopt='APT::Install-Recommends "false"' \
  --aptopt='Acquire::Languages "none"' \
  --aptopt='Acquire::Retries "3"' \
  --dpkgopt='force-unsafe-io' \
  --dpkgopt='path-exclude=/usr/share/man/*' \
  --dpkgopt='path-exclude=/usr/share/info/*' \
  --dpkgopt='path-exclude=/usr/share/locale/*' \
  --dpkgopt='path-exclude=/usr/share/doc/*' \
  --dpkgopt='path-include=/usr/share/doc/*/copyright' \
  --dpkgopt='path-include=/usr/share/doc/cluster-os*' \
  --setup-hook='mkdir -p "$1/etc/initramfs-tools/conf.d" && echo RESUME=none >"$1/etc/initramfs-tools/conf.d/resume"' \
  --customize-hook='chroot "$1" update-initramfs -c -k "$(ls "$1/usr/lib/modules")"' \
  trixie "$out" "$sources"
